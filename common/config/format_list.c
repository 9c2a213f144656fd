/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/config/format_list.h"

#include "common/config/entries.h"
#include "common/config/rule_lint.h"
#include "common/util/log_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

static bool read_format(const struct entry_reader *reader, const json_t *entry) {
    const char *name = json_string_value(json_object_get(entry, "format"));
    char shown[LOG_TEXT_BYTES];
    if (name == NULL) {
        return entry_refuse(reader, "it needs \"format\": \"" FORMAT_SPARKPLUG "\"");
    }
    return strcasecmp(name, FORMAT_SPARKPLUG) == 0 ||
           entry_refuse(reader, "\"%s\" is not a format; there is \"" FORMAT_SPARKPLUG "\"", log_text(shown, name));
}

static bool read_list(struct rules *rules, const json_t *value, char error[RULES_ERROR_BYTES]) {
    static const char *const members[] = {"topic", "format", "comment"};
    if (value == NULL) {
        return true;
    }
    if (!json_is_array(value) || json_array_size(value) > FORMATS_MAX) {
        snprintf(error, RULES_ERROR_BYTES,
                 "\"formats\" takes a list of at most %d entries such as {\"topic\": \"spBv1.0/#\", \"format\": "
                 "\"sparkplug\"}",
                 FORMATS_MAX);
        return false;
    }
    struct entry_reader reader = {.kind = "format", .list = value, .members = members, .error = error};
    struct format_topics *topics = &rules->formats;
    topics->filters = calloc(FORMATS_MAX, sizeof *topics->filters);
    if (topics->filters == NULL) {
        return entry_refuse(&reader, "out of memory");
    }
    for (; reader.index < json_array_size(value); reader.index++) {
        const json_t *entry = entry_begin(&reader);
        char *topic = entry != NULL && read_format(&reader, entry) ? entry_read_topic(&reader) : NULL;
        if (topic == NULL) {
            return false;
        }
        topics->filters[topics->n++] = topic;
    }
    return true;
}

bool format_list_read(struct rules *rules, const json_t *value, char error[RULES_ERROR_BYTES]) {
    if (!read_list(rules, value, error)) {
        return false;
    }
    rule_lint_formats(rules, &rules->formats);
    return true;
}

bool format_list_is_same(const struct rules *old, const struct rules *new) {
    const size_t n = old == NULL ? 0 : old->formats.n;
    bool is_same = n == new->formats.n;
    for (size_t i = 0; is_same && i < n; i++) {
        is_same = strcmp(old->formats.filters[i], new->formats.filters[i]) == 0;
    }
    return is_same;
}
