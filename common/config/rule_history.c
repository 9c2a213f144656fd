/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/config/rule_history.h"

#include "filter/base/buffer.h"
#include "filter/host.h"

#define NO_HISTORY ".history IS NULL"

/* The metrics that a rule reads. */
struct metrics {
    struct sf_buffer conditions; /* one for each name, each with AND after it */
    bool has_any;
    bool has_unnamed; /* as in .metrics[*], which may be any metric */
};

/* Write the name of a step as a string of SQL. In the step, double quotes are doubled. */
static void add_string(struct sf_buffer *out, struct sf_text name) {
    sf_buffer_add_string(out, "'");
    for (size_t at = 0; at < name.bytes; at += name.data[at] == '"' ? 2 : 1) {
        sf_buffer_add(out, &name.data[at], 1);
        if (name.data[at] == '\'') {
            sf_buffer_add_string(out, "'");
        }
    }
    sf_buffer_add_string(out, "'");
}

static void add_path(struct metrics *metrics, struct sf_text path) {
    if (!sf_text_starts_with(path, ".metrics") || !sf_text_equal(sf_use_take_step(&path).name, sf_text_of("metrics"))) {
        return;
    }
    metrics->has_any = true;
    const struct sf_use_step step = path.bytes == 0 ? (struct sf_use_step){SF_USE_ELEMENT} : sf_use_take_step(&path);
    if (step.kind != SF_USE_MEMBER) {
        metrics->has_unnamed = true;
        return;
    }
    sf_buffer_add_string(&metrics->conditions, ".history[name:");
    add_string(&metrics->conditions, step.name);
    sf_buffer_add_string(&metrics->conditions, "] IS NULL AND ");
}

static enum sf_status compile(struct sf_schema *schema, struct sf_text text, struct sf_filter **filter_out) {
    struct sf_options options = SF_OPTIONS_INIT;
    options.is_rule = true;
    options.max_expression_bytes = UINT16_MAX;
    return sf_compile(schema, &options, text.data, text.bytes, filter_out, NULL);
}

static enum sf_status compile_metrics(struct sf_schema *schema, struct metrics *metrics,
                                      struct sf_filter **filter_out) {
    sf_buffer_add_string(&metrics->conditions, "TRUE");
    if (metrics->conditions.failed) {
        return SF_E_NOMEM;
    }
    if (!metrics->has_unnamed) {
        const enum sf_status status = compile(schema, sf_buffer_text(&metrics->conditions), filter_out);
        if (status == SF_OK || status == SF_E_NOMEM) {
            return status;
        }
    }
    return compile(schema, sf_text_of(NO_HISTORY), filter_out); /* also if there are too many names for one filter */
}

bool rule_history_compile(struct sf_schema *schema, const struct sf_filter *read, struct sf_filter **filter_out) {
    SF_ARENA_ON_STACK(arena, 1024);
    struct metrics metrics = {.conditions.arena = &arena};
    sf_buffer_add_string(&metrics.conditions, NO_HISTORY " OR "); /* which is quick, and true for most messages */
    const char *path;
    for (size_t i = 0; read != NULL && (path = sf_filter_path(read, i, NULL)) != NULL; i++) {
        add_path(&metrics, sf_text_of(path));
    }
    const bool is_done = !metrics.has_any || compile_metrics(schema, &metrics, filter_out) == SF_OK;
    sf_arena_deinit(&arena);
    return is_done;
}
