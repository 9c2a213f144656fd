/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/admin/option_lines.h"

#include "common/util/text_hash.h"
#include "plugin/broker/conf_files.h"
#include "plugin/broker/log.h"

#include <string.h>

/* The hashes for one name are added, because files come in no fixed order. */
static void add_line(void *user, const struct conf_line *line) {
    static const char prefix[] = "plugin_opt_";
    json_t **lines = user;
    if (strncmp(line->name, prefix, strlen(prefix)) != 0) {
        return;
    }
    const json_int_t before = json_integer_value(json_object_get(*lines, line->name));
    json_t *sum = json_integer(before + text_hash(TEXT_HASH_START, line->value));
    if (json_object_set_new_nocheck(*lines, line->name, sum) != 0) {
        json_decref(*lines);
        *lines = NULL;
    }
}

json_t *option_lines_read(void) {
    json_t *lines = json_object();
    struct conf_failure ignored;
    if (!conf_files_read(add_line, &lines, &ignored)) {
        json_decref(lines);
        return NULL;
    }
    return lines;
}

/* The value is not logged, because that of another plugin can be a password. */
static void warn(const char *name) {
    char shown[LOG_TEXT_BYTES];
    log_warning("the line %s was added, changed or removed since the start. This needs a restart of the broker: SIGHUP "
                "does not reload plugin_opt_ lines. See \"Changing settings\" in docs/settings.md.",
                log_text(shown, name));
}

void option_lines_warn_of_edits(json_t *at_start) {
    json_t *now = at_start == NULL ? NULL : option_lines_read();
    if (now == NULL) {
        return;
    }
    const char *name;
    json_t *hash;
    json_object_foreach(now, name, hash) {
        if (!json_equal(hash, json_object_get(at_start, name))) {
            warn(name);
        }
    }
    json_object_foreach(at_start, name, hash) {
        if (json_object_get(now, name) == NULL) {
            warn(name);
        }
    }
    json_decref(now);
}
