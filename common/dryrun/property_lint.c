/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/dryrun/property_lint.h"

#include "filter/host.h"

#include <stdio.h>
#include <string.h>

enum { NAME_BYTES = 200, MAX_PREFIXES = 8 /* of a filter; each searches all properties */ };

static bool lacks(struct sf_message *message, uint32_t field) {
    struct sf_text value;
    enum sf_content content = sf_read_text(message, field, &value.data, &value.bytes);
    return content == SF_CONTENT_MISSING || content == SF_CONTENT_UNREADABLE;
}

void property_lint_prefixes(const struct sf_filter *filter, struct sf_message *message, has_property_fn *has,
                            const void *properties, sf_write_fn *write, void *user) {
    uint32_t field;
    for (size_t i = 0, n = 0; n < MAX_PREFIXES && (field = sf_filter_field(filter, i)) != SF_NO_FIELD; i++) {
        bool is_property;
        const struct sf_text written = sf_filter_field_name(filter, field, &is_property);
        if (!is_property || !sf_text_has(written, '.') || written.bytes >= NAME_BYTES || !lacks(message, field)) {
            continue;
        }
        char name[NAME_BYTES], note[2 * NAME_BYTES + 100];
        snprintf(name, sizeof name, "%.*s", (int)written.bytes, written.data);
        for (const char *dot = strchr(name, '.'); dot && n++ < MAX_PREFIXES; dot = strchr(dot + 1, '.')) {
            if (has(properties, dot + 1)) {
                snprintf(note, sizeof note, "the message has the User Property %s, which is written without \"%.*s\"",
                         dot + 1, (int)(dot + 1 - name), name);
                write(user, note, strlen(note));
                break;
            }
        }
    }
}

void property_lint(const struct sf_filter *filter, struct sf_message *message, has_property_fn *has,
                   const void *properties, sf_write_fn *write, void *user) {
    property_lint_prefixes(filter, message, has, properties, write, user);
    uint32_t field;
    for (size_t i = 0; (field = sf_filter_field(filter, i)) != SF_NO_FIELD; i++) {
        bool is_property;
        struct sf_text path = sf_filter_field_name(filter, field, &is_property);
        if (is_property || path.data[0] != '.' || path.bytes > NAME_BYTES || !lacks(message, field)) {
            continue;
        }
        char name[NAME_BYTES], note[NAME_BYTES + 100];
        snprintf(name, sizeof name, "%.*s", (int)path.bytes - 1, path.data + 1);
        if (has(properties, name)) {
            snprintf(note, sizeof note, "the message has the User Property %s, which is written without the dot", name);
            write(user, note, strlen(note));
        }
    }
}
