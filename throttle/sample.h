/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What the options of a filter read from a message: the key that it belongs to, and the values that are compared with
 * those delivered last. */
#ifndef THROTTLE_SAMPLE_H
#define THROTTLE_SAMPLE_H

#include "filter/host.h"
#include "throttle/throttle.h"

enum { MAX_WORDS = 2 * SF_MAX_OPTION_FIELDS + 1, WORD_MISSING = 0 };

/* The bit in throttle_ticket.fields for all of a message that has no bit of its own. */
#define FIELDS_REST (UINT64_C(1) << 63)

/* Each value is one word. First come those of `changed`; without fields it has one, for the whole payload. Then come
 * those whose change is an event: the fields of unless:changed, and one for all that only: does not name. */
struct sample {
    uint64_t key;
    uint64_t fields; /* for its ticket; with `partial` they are equal for messages of one shape */
    bool is_event;   /* whatever was delivered before */
    uint64_t words[MAX_WORDS];
};

enum { N_CACHED = 16 };

/* What subscriptions have calculated from one message, for the next ones. */
struct sample_cache {
    const struct sf_filter *filter; /* whose values are in `last`; NULL: nobody's */
    uint64_t shape;                 /* sf_digest_shape; 0: not needed yet */
    size_t n_hashes;
    size_t n_digests;
    struct cached_hash { /* of a long value, which is known by its address */
        struct sf_text text;
        uint64_t kind;
        uint64_t hash;
    } hashes[N_CACHED];
    struct cached_digest { /* sf_digest_values */
        const uint32_t *ignored;
        size_t n_ignored;
        uint64_t digest;
    } digests[N_CACHED];
    size_t n_words; /* of `last` */
    struct sample last;
    const struct sf_delivery *compared; /* whose comparisons are in `updates`; NULL: nobody's */
    struct sf_comparison_update updates[SF_MAX_COMPARISON_WORDS];
};

/* Call this for each message, and when a filter was freed. Returns `cache`. */
static inline struct sample_cache *sample_cache_clear(struct sample_cache *cache) {
    cache->filter = NULL;
    cache->compared = NULL;
    cache->shape = 0;
    cache->n_hashes = 0;
    cache->n_digests = 0;
    return cache;
}

/* The number of values of `changed`, and of all. */
size_t sample_n_changed(const struct sf_delivery *delivery);
size_t sample_n_words(const struct sf_delivery *delivery);

/* Whether these options treat the message as a birth or death. */
enum format_role sample_role(const struct sf_delivery *delivery, const struct throttle_host *host,
                             const struct throttle_message *message);

/* The slow part of sample_topic. */
uint64_t sample_hash_topic(const struct sf_delivery *delivery, const struct throttle_host *host,
                           struct throttle_message *message);

/* The hash of the topic, or for a birth or death that of its DATA topic. Without per: this is the key. */
static inline uint64_t sample_topic(const struct sf_delivery *delivery,
                                    const struct throttle_host *host,
                                    struct throttle_message *message) {
    return message->topic_hash != 0 ? message->topic_hash
                                    : sample_hash_topic(delivery, host, message);
}

/* Find out to which key a message belongs. False: the payload cannot be read. */
bool sample_key(const struct sf_delivery *delivery, const struct throttle_host *host,
                struct throttle_message *message, uint64_t *key_out);

/* A key for a message without one. Only an equal message has the same. */
uint64_t sample_own_key(const struct sf_delivery *delivery, const struct throttle_host *host,
                        struct throttle_message *message);

/* Read all values. False: the payload cannot be read. */
bool sample_values(const struct sf_filter *filter, const struct throttle_host *host,
                   struct throttle_message *message, struct sample *sample_out);

/* Make the sample of a message that cannot be read. It keeps its key, and has a shape of its own. */
void sample_unreadable(const struct sf_delivery *delivery, const struct throttle_host *host,
                       struct throttle_message *message, struct sample *sample_out);

/* Whether one of `n` values is there and differs from the old one. */
static inline bool sample_differs(const uint64_t *words, const uint64_t *old_words, size_t n) {
    for (size_t i = 0; i < n; i++) {
        if (words[i] != old_words[i] && words[i] != WORD_MISSING) {
            return true;
        }
    }
    return false;
}

/* The same for the values of `changed`, where numbers must differ by as much as by: says. */
bool sample_has_changed(const struct sf_delivery *delivery, const uint64_t *words,
                        const uint64_t *old_words);

/* The number in a word of `changed` with by:. NaN: it has another value. */
double sample_number(uint64_t word);

/* Update the remembered values of the comparisons of `becomes` with what the message says. */
void sample_update_comparisons(const struct sf_delivery *delivery, struct throttle_message *message,
                               uint64_t *values);

/* Hysteresis: whether a message for which the expression is false is still closer to its threshold than by: says. */
bool sample_is_near_threshold(const struct sf_filter *filter, struct sf_message *message);

#endif
