/* SPDX-License-Identifier: BSD-3-Clause
 *
 * prefetch: asks the processor for the memory that the next copies of a message will need. With thousands of
 * subscribers, the broker and READ mostly wait for memory, and the section says who comes next. bench/prefetch.py
 * measures the gain.
 *
 * Call these only after tracker_is_expected has said yes, because the section's arrays are valid then. They must be
 * inlined: gcc takes a function that only prefetches for one without effect, and removes its calls.
 */
#ifndef PLUGIN_PREFETCH_H
#define PLUGIN_PREFETCH_H

#include "plugin/broker/client_layout.h"
#include "plugin/store/tracker.h"

/* The Bloom filter of a later recipient's guard: Bloom filters lie outside the array of recipients. That guard probably
 * compares the same key. */
__attribute__((always_inline)) static inline void prefetch_list(const struct fan_out *now, const struct sf_key *key) {
    if (now->next->guard.n_words != 0 && now->end - now->next > PREFETCH_AHEAD &&
        now->next[PREFETCH_AHEAD].guard.n_words != 0) {
        __builtin_prefetch(sf_guard_word(&now->next[PREFETCH_AHEAD].guard, key));
    }
}

/* In a large section: what the broker will read of a later client. */
__attribute__((always_inline)) static inline void prefetch_client(const struct fan_out *now) {
    if (now->next < now->prefetch_end) {
        client_prefetch(now->next[PREFETCH_AHEAD].client);
    }
}

/* In a large section: a later subscription, and the filter of a nearer one, which an earlier call has prefetched. Call
 * this when a guard has not sufficed: the next members probably need their filters too. */
__attribute__((always_inline)) static inline void prefetch_filter(const struct fan_out *now) {
    enum { LINE_BYTES = 64 };
    if (now->next < now->prefetch_end) {
        struct subscription *const *members = &now->section->listed[now->next - now->section->recipients];
        __builtin_prefetch(&members[PREFETCH_AHEAD]->filter_id);
        __builtin_prefetch(&members[PREFETCH_AHEAD]->dropped);
        __builtin_prefetch(&members[PREFETCH_AHEAD]->terms);
        /* The program begins about one line into the filter's memory. */
        const uintptr_t filter = (uintptr_t)members[PREFETCH_AHEAD / 2]->terms.filter;
        __builtin_prefetch((const void *)(filter + LINE_BYTES));
        __builtin_prefetch((const void *)(filter + 2 * LINE_BYTES));
        __builtin_prefetch((const void *)(filter + 3 * LINE_BYTES));
    }
}

#endif
