/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/dryrun/per_lint.h"

#include "filter/base/error.h"
#include "filter/host.h"

#include <stdio.h>

enum { MEANT_BYTES = 400 };

bool per_lint_watch(const struct sf_filter *filter, struct sf_message *message, enum sf_truth truth, uint8_t *found) {
    const struct sf_delivery *options = sf_filter_delivery(filter);
    bool is_missing = false;
    for (size_t i = 0; i < PER_LINT_FIELDS; i++) {
        enum sf_content content = SF_CONTENT_TEXT;
        struct sf_text value;
        if (i < sf_delivery_n(options, SF_LIST_PER) && (*found >> i & 1) == 0) {
            content =
                sf_read_text(message, options->slots[options->starts[SF_LIST_PER] + i], &value.data, &value.bytes);
        }
        if (content == SF_CONTENT_MISSING) {
            is_missing = true;
        } else if (content != SF_CONTENT_UNREADABLE) {
            *found |= (uint8_t)(1u << i);
        }
    }
    return is_missing && (truth == SF_TRUE || (truth == SF_FALSE && options->has_becomes));
}

static void keep_meant(void *meant, const char *text, size_t bytes) {
    snprintf(meant, MEANT_BYTES, ": %.*s", (int)bytes, text);
}

bool per_lint_write(const struct sf_filter *filter, uint8_t found, struct sf_message *message, struct sf_text payload,
                    struct property_names names, sf_write_fn *write, void *user) {
    const struct sf_delivery *options = sf_filter_delivery(filter);
    const uint32_t field = options->slots[options->starts[SF_LIST_PER] + __builtin_ctz(~(unsigned)found)];
    char meant[MEANT_BYTES] = "", note[MEANT_BYTES + sizeof(struct sf_shown) + 100];
    property_lint_field(filter, message, field, names, keep_meant, meant);
    sf_filter_write_meant(filter, message, payload, field, keep_meant, meant);
    snprintf(note, sizeof note, "no message so far has %s, so per: cannot tell devices apart by it%s",
             sf_show(sf_filter_field_name(filter, field, &(bool){false})).text, meant);
    write(user, note, strlen(note));
    return meant[0] != '\0';
}
