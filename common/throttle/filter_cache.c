/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/throttle/filter_cache.h"

#include "common/throttle/aggregate.h"
#include "common/throttle/sample.h"
#include "filter/host_evidence.h"

#include <stdlib.h>

static size_t words_for(size_t bytes) {
    return (bytes + sizeof(uint64_t) - 1) / sizeof(uint64_t);
}

bool filter_cache_reserve(struct sf_filter *filter) {
    const struct sf_delivery *delivery = sf_filter_delivery(filter);
    if (delivery->cache != NULL) {
        return true;
    }
    const size_t n_words[N_CACHED_PARTS] = {
        [CACHED_VALUES] = words_for(sizeof(struct cached_values)) + sample_n_words(delivery),
        [CACHED_UPDATES] =
            words_for(sizeof(struct sf_comparison_update)) * sf_comparison_words(delivery),
        [CACHED_LACKING] = sf_comparison_words(delivery),
        [CACHED_EVIDENCE] =
            sf_delivery_needs_evidence(delivery) ? words_for(sizeof(struct sf_evidence)) : 0,
        [CACHED_NAMES] = delivery->may_omit ? words_for(sizeof(struct sf_names)) : 0,
        [CACHED_READINGS] =
            sf_delivery_n_aggregates(delivery) > 0 ? words_for(sizeof(struct readings)) : 0,
        [CACHED_SPIKE] =
            words_for(sizeof(struct spike_numbers)) + sf_delivery_n(delivery, SF_LIST_SPIKE),
    };
    size_t starts[N_CACHED_PARTS + 1] = {0};
    for (size_t i = 0; i < N_CACHED_PARTS; i++) {
        starts[i + 1] = starts[i] + n_words[i];
    }
    struct filter_cache *cache = malloc(sizeof *cache + starts[N_CACHED_PARTS] * sizeof(uint64_t));
    if (cache == NULL) {
        return false;
    }
    for (size_t i = 0; i < N_CACHED_PARTS; i++) {
        cache->parts[i] = (struct cached_part){.data = cache->room + starts[i]};
    }
    sf_filter_set_cache(filter, cache);
    return true;
}
