/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/admin/reload.h"

#include "config/format_list.h"
#include "plugin/access/provenance.h"
#include "plugin/broker/decoding.h"
#include "plugin/broker/log.h"

#include <stdio.h>
#include <string.h>

enum { CHANGE_BYTES = SETTINGS_ERROR_BYTES + 2 * RULES_ERROR_BYTES };

static void log_notes(const char *kind, const char *name, const char *topic, const json_t *notes) {
    char shown[LOG_TEXT_BYTES];
    for (size_t i = 0; i < json_array_size(notes); i++) {
        log_notice("%s \"%s\" on %s: %s.", kind, name, log_text(shown, topic),
                   json_string_value(json_array_get(notes, i)));
    }
}

static void log_all_notes(const struct rules *rules, const struct default_filters *default_filters) {
    for (size_t i = 0; i < rules->n; i++) {
        log_notes("rule", rules->list[i].name, rules->list[i].topic, rules->list[i].notes);
    }
    for (size_t i = 0; i < default_filters->n; i++) {
        log_notes("subscription", default_filters->list[i].name, default_filters->list[i].topic,
                  default_filters->list[i].notes);
    }
}

static void add_change(char text[CHANGE_BYTES], const char *change) {
    size_t used = strlen(text);
    snprintf(text + used, CHANGE_BYTES - used, "%s%s", used == 0 || change[0] == '\0' ? "" : ", ", change);
}

/* Write the differences between what is in force and what config_file has now. */
static void describe_change(const struct reload *file, const struct live_settings *live, const struct rules *rules,
                            const struct default_filters *default_filters, char text[CHANGE_BYTES]) {
    char about_lists[RULES_ERROR_BYTES];
    settings_describe_change(&file->settings->live, live, text);
    rules_describe_change(file->permissions->rules, rules, about_lists);
    add_change(text, about_lists);
    default_filters_describe_change(file->defaults->default_filters, default_filters, about_lists);
    add_change(text, about_lists);
    add_change(text, format_list_is_same(file->permissions->rules, rules) ? "" : "formats changed");
}

bool reload_can_apply(const struct reload *file, const struct rules *rules, char error[SETTINGS_ERROR_BYTES]) {
    bool has_rules = rules != NULL && rules->n > 0;
    if (has_rules && file->settings->publisher && !provenance_accepts_rules(rules, error)) {
        return false;
    }
    if (!file->is_for_some || !(has_rules || file->settings->publisher)) {
        return true;
    }
    snprintf(error, SETTINGS_ERROR_BYTES,
             "%s the plugin for all clients, not for some listeners: load it with global_plugin",
             has_rules ? "rules need" : "plugin_opt_publisher needs");
    return false;
}

/* `change` says what is different. false: nothing has changed. */
static bool apply(struct reload *file, char change[CHANGE_BYTES], char error[SETTINGS_ERROR_BYTES]) {
    struct live_settings live = file->configured;
    struct rules *rules = NULL;
    struct default_filters *default_filters = NULL;
    bool is_good = settings_read_file(file->settings, &live, &rules, &default_filters, error) &&
                   reload_can_apply(file, rules, error);
    if (is_good) {
        describe_change(file, &live, rules, default_filters, change);
        snprintf(error, SETTINGS_ERROR_BYTES, "out of memory");
        is_good = permissions_set(file->permissions, rules);
    }
    if (!is_good) {
        rules_free(rules);
        default_filters_free(default_filters);
        return false;
    }
    decoding_set_topics(&rules->formats);
    log_all_notes(rules, default_filters);
    defaults_set(file->defaults, default_filters);
    file->settings->live = live;
    return true;
}

bool reload_first(struct reload *file, char error[SETTINGS_ERROR_BYTES]) {
    char ignored[CHANGE_BYTES];
    return file->settings->config_file == NULL || apply(file, ignored, error);
}

bool reload_again(struct reload *file) {
    char change[CHANGE_BYTES];
    char error[SETTINGS_ERROR_BYTES];
    if (file->settings->config_file == NULL) {
        return false;
    }
    file->is_rejected = !apply(file, change, error);
    if (file->is_rejected) {
        log_error("the settings are unchanged: %s.", error);
        return false;
    }
    log_notice("config_file '%s' read: %s.", file->settings->config_file,
               change[0] == '\0' ? "nothing has changed" : change);
    return true;
}

bool reload_set_enabled(struct reload *file, enum filtering enabled, char error[SETTINGS_ERROR_BYTES]) {
    if (file->settings->config_file != NULL && !settings_write_enabled(file->settings, enabled, error)) {
        return false;
    }
    file->settings->live.enabled = enabled;
    return true;
}
