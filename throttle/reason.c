/* SPDX-License-Identifier: BSD-3-Clause */
#include "throttle/reason.h"

#include "filter/base/error.h"
#include "throttle/state.h"

#include <math.h>
#include <stdio.h>

/* A reason names at most MAX_NAMED fields of `changed`, with at most FIELD_BYTES of text for each. */
enum { MAX_NAMED = 3, FIELD_BYTES = 180 };
_Static_assert((FIELD_BYTES + sizeof "; ") * MAX_NAMED + sizeof "and so on" <=
                   THROTTLE_REASON_BYTES,
               "a reason is never cut");

static bool lacks_values(const struct throttle *throttle, const struct throttle_message *message) {
    return sf_delivery_n(throttle->delivery, SF_LIST_GET) > 0 &&
           sf_write_payload(throttle->filter, message->content, sf_write_nothing, NULL) ==
               SF_CONTENT_MISSING;
}

/* ---- changed ---- */

static void describe_field(const struct throttle *throttle, size_t index, uint64_t word,
                           uint64_t old_word, char text[FIELD_BYTES]) {
    const struct sf_delivery *delivery = throttle->delivery;
    uint32_t slot = delivery->slots[delivery->starts[SF_LIST_CHANGED] + index];
    struct sf_quoted name;
    bool is_property;
    sf_quote(&name, sf_filter_field_name(throttle->filter, slot, &is_property));
    if (word == old_word) {
        snprintf(text, FIELD_BYTES, "%s is the same as the last value delivered", name.text);
        return;
    }
    /* Only by: lets different words count as unchanged, so both are numbers. */
    double number = sample_number(word);
    double old = sample_number(old_word);
    snprintf(text, FIELD_BYTES, "%s: %.15g differs by %.6g from %.15g, the last value delivered",
             name.text, number, fabs(number - old), old);
}

static void write_unchanged_fields(const struct throttle *throttle,
                                   struct throttle_message *message,
                                   char reason[THROTTLE_REASON_BYTES]) {
    const struct record *record = records_find(&throttle->records, throttle->ticket.key);
    struct sample sample;
    if (record == NULL ||
        !sample_values(throttle->filter, throttle->records.host, message, &sample)) {
        return;
    }
    size_t used = 0;
    for (size_t i = 0, n_named = 0; i < throttle->n_changed && n_named <= MAX_NAMED; i++) {
        char text[FIELD_BYTES] = "and so on";
        if (sample.words[i] == WORD_MISSING) {
            continue;
        }
        if (n_named++ < MAX_NAMED) {
            describe_field(throttle, i, sample.words[i], record->words[i], text);
        }
        used += (size_t)snprintf(reason + used, THROTTLE_REASON_BYTES - used, "%s%s",
                                 used == 0 ? "" : "; ", text);
    }
}

/* ---- all options ---- */

static const char *why_repeat(const struct sf_delivery *delivery) {
    if (delivery->has_becomes) {
        return "the alarm is already raised";
    }
    if (sf_delivery_n(delivery, SF_LIST_EXCEPT) > 0) {
        return "apart from the fields of except:, it is the same as the last message delivered";
    }
    return "it is the same as the last message delivered";
}

static const char *why_deferred(const struct sf_delivery *delivery) {
    if (delivery->silent_s > 0) {
        return "it arrives only if no other message follows in the time of silent:";
    }
    if (delivery->has_becomes) {
        return "the alarm waits until the condition has been true for the time of becomes:";
    }
    return "it waits for the end of the interval of every:, and a newer message can replace it";
}

/* Whether `changed` names fields, and the message has none of them. */
static bool lacks_changed(const struct throttle *throttle, const struct throttle_message *message) {
    const struct sf_delivery *delivery = throttle->delivery;
    const size_t first = delivery->starts[SF_LIST_CHANGED];
    const size_t n = sf_delivery_n(delivery, SF_LIST_CHANGED);
    for (size_t i = first; i < first + n; i++) {
        struct sf_text text;
        if (sf_read_text(message->content, delivery->slots[i], &text.data, &text.bytes) !=
            SF_CONTENT_MISSING) {
            return false;
        }
    }
    return n > 0;
}

static const char *why_dropped(const struct throttle *throttle, struct throttle_message *message) {
    uint64_t key;
    if (throttle->ticket.is_repeat) {
        return why_repeat(throttle->delivery);
    }
    if (throttle_retires(throttle->delivery, message, SF_TRUE)) {
        return "an empty retained message retires its topic, and is no alarm";
    }
    if (lacks_values(throttle, message)) {
        return "it has none of the fields of get:";
    }
    if (lacks_changed(throttle, message)) {
        return "it has none of the fields of changed:";
    }
    if (!sample_key(throttle->delivery, throttle->records.host, message, &key)) {
        return "the fields of per: cannot be read";
    }
    if (is_no_sign_of_life(throttle, message)) {
        return "a Sparkplug death or command is no sign of life";
    }
    if (message->is_replay && records_find(&throttle->records, key) != NULL) {
        return "it is a retained message, and another one is already remembered in its place";
    }
    return "the limit of remembered topics is reached";
}

void throttle_write_reason(const struct throttle *throttle, struct throttle_message *message,
                           enum throttle_answer answer, char reason[THROTTLE_REASON_BYTES]) {
    const struct sf_delivery *delivery = throttle->delivery;
    if (answer == THROTTLE_DEFER) {
        snprintf(reason, THROTTLE_REASON_BYTES, "%s", why_deferred(delivery));
        return;
    }
    snprintf(reason, THROTTLE_REASON_BYTES, "%s", why_dropped(throttle, message));
    if (throttle->ticket.is_repeat && sf_delivery_n(delivery, SF_LIST_CHANGED) > 0) {
        write_unchanged_fields(throttle, message, reason);
    }
}

const char *throttle_reason_to_replace(const struct throttle *throttle,
                                       const struct throttle_message *newer, enum sf_truth truth) {
    if (throttle_retires(throttle->delivery, newer, truth)) {
        return "while it waited, an empty retained message retired the topic";
    }
    if (throttle->delivery->silent_s > 0) {
        return "another message followed in the time of silent:";
    }
    if (truth != SF_TRUE || lacks_values(throttle, newer)) {
        return "the condition ended before the time of becomes: was over";
    }
    return "while it waited, a newer message replaced it";
}
