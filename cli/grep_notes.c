/* SPDX-License-Identifier: BSD-3-Clause */
#include "cli/grep_notes.h"

#include "dryrun/property_lint.h"
#include "filter/base/error.h"
#include "filter/host.h"

enum { MAX_EXAMINED = 500 }; /* messages; each is read several times */

/* True once: when `condition` holds for the first time. */
static bool is_news(bool *told, bool condition) {
    bool news = condition && !*told;
    *told |= condition;
    return news;
}

/* Messages that the broker would treat differently, or that filters cannot read. */
static void note_input(struct grep_notes *notes, struct replay *replay, bool is_recorded) {
    const struct log_message *message = &replay->message;
    const struct sf_delivery *options = sf_filter_delivery(replay->subject->filter);
    const size_t line = message->line->number, max_bytes = replay->cli->max_payload_bytes;
    bool reads_payload = sf_schema_reads_payload(replay->subject->schema);
    bool has_timer = options && (options->every_s || options->silent_s || options->becomes_s ||
                                 options->refresh_s);
    bool has_time = message->tst.data || message->prefix.time.kind != TIME_NONE;
    if (is_news(&notes->told_length, reads_payload && message->payload.bytes > max_bytes)) {
        complain("note: line %zu: filters do not read payloads above %zu bytes; use "
                 "--max-payload-bytes if the broker "
                 "has a higher plugin_opt_max_payload_bytes",
                 line, max_bytes);
    }
    if (is_news(&notes->told_binary,
                message->is_incomplete && (reads_payload || (options && options->has_changed)))) {
        complain(
            "note: line %zu: the payload is cut at its first NUL; record binary payloads with %s",
            line, HEX_RECORDING);
    }
    if (is_news(&notes->told_time, has_timer && is_recorded && !has_time)) {
        complain("note: these lines have no time, so all come at once; record with mosquitto_sub "
                 "-F %%j");
    }
    const char *fault = sf_message_decoding_fault(replay->content);
    if (is_news(&notes->told_undecodable, fault != NULL)) {
        complain("note: line %zu is the first that cannot be decoded: %s", line, fault);
    }
}

/* A line with other text before its message can be read, but wrongly. */
static void note_prefix(struct grep_notes *notes, const struct log_message *message) {
    if (notes->told_prefix || message->form != FORM_VERBOSE ||
        !log_prefix_is_suspected(message->topic, message->payload)) {
        return;
    }
    struct sf_quoted topic, payload;
    notes->told_prefix = true;
    complain("note: line %zu is read as the topic \"%s\" and the payload \"%s\". If that is wrong, "
             "remove "
             "all but time, topic and payload; man mosquitto_filter has examples",
             message->line->number, sf_quote(&topic, message->topic),
             sf_quote(&payload, message->payload));
}

static void print_list_note(void *user, const char *text, size_t bytes) {
    struct grep_notes *notes = user;
    notes->n_lists = MAX_EXAMINED;
    print_note(NULL, text, bytes);
}

static void note_list(struct grep_notes *notes, struct replay *replay) {
    const struct sf_filter *filter = replay->subject->filter;
    if (notes->n_lists < MAX_EXAMINED && sf_filter_may_misread(filter, replay->content)) {
        notes->n_lists++;
        sf_filter_write_value_note(filter, replay->content, print_list_note, notes);
    }
}

static void keep_hint(void *user, const char *text, size_t bytes) {
    struct grep_notes *notes = user;
    if (notes->hint[0] == '\0') {
        snprintf(notes->hint, sizeof notes->hint, "%.*s", (int)bytes, text);
    }
}

static void examine(struct grep_notes *notes, struct replay *replay) {
    const struct sf_filter *filter = replay->subject->filter;
    if (sf_eval(filter, replay->content) == SF_FALSE) {
        notes->is_spelt_right = sf_filter_field(filter, 1) == SF_NO_FIELD;
    } else if (notes->hint[0] == '\0' && notes->n_examined < MAX_EXAMINED) {
        notes->n_examined++;
        write_missing(filter, replay->content, &replay->input, keep_hint, notes);
        property_lint(filter, replay->content, log_message_has_property, &replay->message,
                      keep_hint, notes);
    }
}

void grep_notes_watch(struct grep_notes *notes, struct replay *replay, bool is_recorded) {
    notes->is_settled |= replay->has_matched;
    note_prefix(notes, &replay->message);
    if (!replay->subject->filter || !replay->is_subscribed) {
        return;
    }
    note_input(notes, replay, is_recorded);
    note_list(notes, replay);
    if (!notes->is_settled && !notes->is_spelt_right) {
        examine(notes, replay);
    }
}

void grep_notes_conclude(struct grep_notes *notes, const struct subject *subject) {
    if (notes->is_settled) {
        return;
    }
    notes->is_settled = true;
    print_topic_notes(subject);
    if (notes->hint[0] != '\0' && !notes->is_spelt_right) {
        complain("note: nothing has matched: %s", notes->hint);
    }
}
