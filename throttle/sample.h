/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What the options of a filter read from a message: the key that it belongs to, and the values that are compared with
 * those delivered last. */
#ifndef THROTTLE_SAMPLE_H
#define THROTTLE_SAMPLE_H

#include "filter/host.h"
#include "throttle/records.h"
#include "throttle/throttle.h"

enum { MAX_WORDS = 32 };
_Static_assert(MAX_WORDS <= 32, "struct marks has a bit for each");

/* The values of `changed`, then those of unless:changed. `changed` without fields has one value: the whole payload. */
struct sample {
    uint64_t key;
    bool is_event; /* a field of unless: is there and says something */
    struct marks marks;
    uint64_t words[MAX_WORDS];
};

/* The number of values of `changed`, and of all. */
size_t sample_n_changed(const struct sf_delivery *delivery);
size_t sample_n_words(const struct sf_delivery *delivery);

/* The hash of the topic. Without per: this is the key. */
uint64_t sample_topic(const struct throttle_host *host, struct throttle_message *message);

/* Find out to which key a message belongs. False: the payload cannot be read. */
bool sample_key(const struct sf_delivery *delivery, const struct throttle_host *host,
                struct throttle_message *message, uint64_t *key_out);

/* Read all values. False: the payload cannot be read. */
bool sample_values(const struct sf_filter *filter, const struct throttle_host *host,
                   struct throttle_message *message, struct sample *sample_out);

/* Whether a value from `first` to `end` - 1 is there and differs from the old one. `by`: how much numbers must differ; 0:
 * at all. */
bool sample_differs(struct marks marks, const uint64_t *words, struct marks old_marks,
                    const uint64_t *old_words, size_t first, size_t end, double by);

#endif
