/* SPDX-License-Identifier: BSD-3-Clause */
#include "throttle/sample.h"

#include "filter/base/hash.h"
#include "filter/base/number.h"

#include <float.h>
#include <math.h>
#include <string.h>

/* ---- hashes ---------------------------------------------------------------------------------------------------- */

/* The hash of a text. Equal texts with another `kind` have another hash. */
static uint64_t hash(const struct throttle_host *host, uint64_t kind, const void *text,
                     size_t bytes) {
    const uint64_t key[2] = {host->key[0] ^ kind, host->key[1]};
    return sf_hash(key, (struct sf_text){text, bytes});
}

/* The same for a value of the message. A long one is hashed once for all subscriptions. */
static uint64_t hash_value(const struct throttle_host *host, struct throttle_message *message,
                           uint64_t kind, struct sf_text text) {
    enum { LONG_BYTES = 64 };
    if (text.bytes < LONG_BYTES) {
        return hash(host, kind, text.data, text.bytes);
    }
    for (size_t i = 0; i < message->n_hashes; i++) {
        const struct throttle_hash *known = &message->hashes[i];
        if (known->text == text.data && known->bytes == text.bytes && known->kind == kind) {
            return known->hash;
        }
    }
    uint64_t result = hash(host, kind, text.data, text.bytes);
    if (message->n_hashes < THROTTLE_N_HASHES) {
        message->hashes[message->n_hashes++] =
            (struct throttle_hash){text.data, text.bytes, kind, result};
    }
    return result;
}

/* A value as a word. Most are short, and need no hash: the last byte says how long they are. */
static uint64_t word_of(const struct throttle_host *host, struct throttle_message *message,
                        bool is_null, struct sf_text text) {
    char bytes[sizeof(uint64_t)] = {0};
    uint64_t word;
    if (text.bytes >= sizeof bytes) {
        return hash_value(host, message, 0, text);
    }
    memcpy(bytes, text.data, text.bytes);
    bytes[sizeof bytes - 1] = (char)(is_null ? sizeof bytes : text.bytes);
    memcpy(&word, bytes, sizeof word);
    return word;
}

static uint64_t hash_payload(const struct throttle_host *host, struct throttle_message *message) {
    if (message->payload_hash == 0) {
        message->payload_hash = hash(host, 0, message->payload, message->payload_bytes);
    }
    return message->payload_hash;
}

uint64_t sample_topic(const struct throttle_host *host, struct throttle_message *message) {
    if (message->topic_hash == 0) {
        message->topic_hash = hash(host, 0, message->topic, message->topic_bytes);
    }
    return message->topic_hash;
}

/* ---- the key --------------------------------------------------------------------------------------------------- */

bool sample_key(const struct sf_delivery *delivery, const struct throttle_host *host,
                struct throttle_message *message, uint64_t *key_out) {
    uint64_t key = 0;
    bool is_whole =
        sf_delivery_n(delivery, SF_LIST_PER) > 0 && !delivery->is_per_topic && !host->per_topic;
    for (size_t i = delivery->starts[SF_LIST_PER]; i < delivery->starts[SF_LIST_PER + 1]; i++) {
        struct sf_text text;
        enum sf_content content =
            sf_read_text(message->content, delivery->slots[i], &text.data, &text.bytes);
        if (content == SF_CONTENT_UNREADABLE) {
            return false;
        }
        if (content == SF_CONTENT_MISSING) {
            is_whole = false;
        } else {
            /* null differs from the text "null", and the first field from the second */
            uint64_t kind = key + 2 * i + (content == SF_CONTENT_NULL ? 1 : 0);
            key = hash_value(host, message, ~kind, text);
        }
    }
    /* without one of the fields, other topics may mean something else */
    *key_out = is_whole ? key : key ^ sample_topic(host, message);
    return true;
}

/* ---- values ---------------------------------------------------------------------------------------------------- */

size_t sample_n_changed(const struct sf_delivery *delivery) {
    size_t n = sf_delivery_n(delivery, SF_LIST_CHANGED);
    return n == 0 && delivery->has_changed ? 1 : n;
}

size_t sample_n_words(const struct sf_delivery *delivery) {
    return sample_n_changed(delivery) + sf_delivery_n(delivery, SF_LIST_UNLESS_CHANGED);
}

/* False: the text is not a number. */
static bool read_number(struct sf_text text, double *number_out) {
    struct sf_number number = sf_number_parse(text);
    bool is_number = number.kind != SF_NUMBER_NONE;
    *number_out = is_number ? sf_number_to_real(number) : 0;
    return is_number;
}

/* Read value `i`. Numbers are only needed for by:. False: the payload cannot be read. */
static bool read_word(const struct throttle_host *host, struct throttle_message *message,
                      uint32_t slot, bool wants_number, size_t i, struct sample *sample) {
    struct sf_text text;
    double number;
    enum sf_content content = sf_read_text(message->content, slot, &text.data, &text.bytes);
    if (content == SF_CONTENT_MISSING || content == SF_CONTENT_UNREADABLE) {
        return content == SF_CONTENT_MISSING;
    }
    sample->marks.present |= 1u << i;
    if (wants_number && content != SF_CONTENT_NULL && read_number(text, &number)) {
        sample->marks.numbers |= 1u << i;
        memcpy(&sample->words[i], &number, sizeof number);
    } else {
        sample->words[i] = word_of(host, message, content == SF_CONTENT_NULL, text);
    }
    return true;
}

/* Whether a text is a list or object without anything in it. */
static bool is_empty_container(struct sf_text text) {
    char first = text.data[0];
    char last = text.data[text.bytes - 1];
    return text.bytes > 1 && ((first == '[' && last == ']') || (first == '{' && last == '}')) &&
           sf_text_trim((struct sf_text){text.data + 1, text.bytes - 2}).bytes == 0;
}

/* An empty text, list or object, false, 0 and null say nothing. */
static bool says_something(enum sf_content content, struct sf_text text) {
    double number;
    bool is_there = content == SF_CONTENT_TEXT || content == SF_CONTENT_NUMBER;
    return is_there && text.bytes > 0 && !sf_text_equal(text, (struct sf_text){"false", 5}) &&
           !is_empty_container(text) && (!read_number(text, &number) || number != 0);
}

/* False: the payload cannot be read. */
static bool read_events(const struct sf_delivery *delivery, struct sf_message *message,
                        struct sample *sample) {
    for (size_t i = delivery->starts[SF_LIST_UNLESS]; i < delivery->starts[SF_LIST_UNLESS + 1];
         i++) {
        struct sf_text text;
        enum sf_content content =
            sf_read_text(message, delivery->slots[i], &text.data, &text.bytes);
        if (content == SF_CONTENT_UNREADABLE) {
            return false;
        }
        sample->is_event |= says_something(content, text);
    }
    return true;
}

struct hasher {
    const struct throttle_host *host;
    struct throttle_message *message;
    uint64_t hash;
};

static void add_to_hash(void *user, const char *text, size_t bytes) {
    struct hasher *hasher = user;
    hasher->hash =
        hash_value(hasher->host, hasher->message, hasher->hash, (struct sf_text){text, bytes});
}

/* `changed` without fields compares what is delivered: with get: that is not the whole payload. */
static void read_payload(const struct sf_filter *filter, const struct throttle_host *host,
                         struct throttle_message *message, struct sample *sample) {
    struct hasher hasher = {.host = host, .message = message};
    enum sf_content content =
        sf_delivery_n(sf_filter_delivery(filter), SF_LIST_GET) == 0
            ? SF_CONTENT_UNREADABLE
            : sf_write_payload(filter, message->content, add_to_hash, &hasher);
    sample->words[0] = content == SF_CONTENT_TEXT ? hasher.hash : hash_payload(host, message);
    sample->marks.present |= 1;
}

bool sample_values(const struct sf_filter *filter, const struct throttle_host *host,
                   struct throttle_message *message, struct sample *sample_out) {
    const struct sf_delivery *delivery = sf_filter_delivery(filter);
    const uint16_t *starts = delivery->starts;
    size_t n = 0;
    sample_out->is_event = false;
    sample_out->marks = (struct marks){0};
    if (delivery->has_changed && sf_delivery_n(delivery, SF_LIST_CHANGED) == 0) {
        read_payload(filter, host, message, sample_out);
        n++;
    }
    for (size_t i = starts[SF_LIST_CHANGED]; i < starts[SF_LIST_CHANGED + 1]; i++, n++) {
        if (!read_word(host, message, delivery->slots[i], delivery->by > 0, n, sample_out)) {
            return false;
        }
    }
    for (size_t i = starts[SF_LIST_UNLESS_CHANGED]; i < starts[SF_LIST_UNLESS_CHANGED + 1];
         i++, n++) {
        if (!read_word(host, message, delivery->slots[i], false, n, sample_out)) {
            return false;
        }
    }
    return read_events(delivery, message->content, sample_out);
}

/* ---- comparing ------------------------------------------------------------------------------------------------- */

/* Whether two doubles differ by at least `by`, which allows for their rounding: 12345678.1 and 12345678.2 differ by 0.1. */
static bool differs_by(uint64_t word, uint64_t old_word, double by) {
    double new_number;
    double old_number;
    memcpy(&new_number, &word, sizeof word);
    memcpy(&old_number, &old_word, sizeof word);
    double rounding = (fabs(new_number) + fabs(old_number)) * DBL_EPSILON;
    return new_number != old_number && fabs(new_number - old_number) + rounding >= by;
}

bool sample_differs(struct marks marks, const uint64_t *words, struct marks old_marks,
                    const uint64_t *old_words, size_t first, size_t end, double by) {
    for (size_t i = first; i < end; i++) {
        uint32_t bit = 1u << i;
        bool are_numbers = (marks.numbers & old_marks.numbers & bit) != 0;
        if ((marks.present & bit) == 0) {
            continue;
        }
        if ((old_marks.present & bit) == 0 || ((marks.numbers ^ old_marks.numbers) & bit) != 0 ||
            (are_numbers ? differs_by(words[i], old_words[i], by) : words[i] != old_words[i])) {
            return true;
        }
    }
    return false;
}
