/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/throttle/names.h"

enum { N_LEVELS = 16 }; /* deeper objects use the same places again */

/* Returns whether the name was in the set. */
static bool set_name(struct names *names, uint32_t hash, bool is_member) {
    const uint32_t place = hash >> (32 - NAMES_HASH_BITS);
    const uint64_t bit = UINT64_C(1) << place % 64;
    uint64_t *word = &names->words[place / 64];
    const bool was_member = (*word & bit) != 0;
    *word = is_member ? *word | bit : *word & ~bit;
    return was_member;
}

/* The hash has no random key, so that results do not vary. */
static bool set_names(struct names *names, struct sf_text payload, bool is_member) {
    uint32_t paths[N_LEVELS] = {0}; /* the hash of the current member at each depth */
    uint32_t string = 0;            /* the hash of the last string, as a name at this depth */
    size_t depth = 0;
    bool had_one = false;
    for (size_t at = 0; at < payload.bytes; at++) {
        const char c = payload.data[at];
        if (c == '"') {
            string = paths[(depth - 1) % N_LEVELS] + 1;
            for (at++; at < payload.bytes && payload.data[at] != '"'; at++) {
                string = (string + (uint8_t)payload.data[at]) * UINT32_C(0x9E3779B1);
                at += payload.data[at] == '\\';
            }
        } else if (c == ':' && depth > 0) {
            paths[depth % N_LEVELS] = string;
            had_one |= set_name(names, string, is_member);
        } else if (c == '{') {
            depth++;
        } else if (c == '}' && depth > 0) {
            depth--;
        }
    }
    return had_one;
}

void names_add(struct names *names, struct sf_text payload) {
    (void)set_names(names, payload, true);
}

bool names_remove(struct names *names, struct sf_text payload) {
    return set_names(names, payload, false);
}
