/* SPDX-License-Identifier: BSD-3-Clause
 *
 * text_hash: FNV-1a, where a collision does no harm. */
#ifndef UTIL_TEXT_HASH_H
#define UTIL_TEXT_HASH_H

#include <stddef.h>
#include <stdint.h>

#define TEXT_HASH_START    2166136261U
#define TEXT_HASH_64_START UINT64_C(14695981039346656037)

static inline uint32_t text_hash_add(uint32_t hash, uint8_t byte) {
    return (hash ^ byte) * 16777619U;
}

/* Add a text and its end, so that "a", "bc" differs from "ab", "c". */
static inline uint32_t text_hash(uint32_t hash, const char *text) {
    for (; *text != '\0'; text++) {
        hash = text_hash_add(hash, (uint8_t)*text);
    }
    return text_hash_add(hash, 0xFF);
}

/* A hash of the first 256 bytes of a name. Clients can choose names of 65,535 bytes. */
static inline uint32_t text_hash_name(const char *name) {
    uint32_t hash = TEXT_HASH_START;
    for (int i = 0; i < 256 && name[i] != '\0'; i++) {
        hash = text_hash_add(hash, (uint8_t)name[i]);
    }
    return hash;
}

/* Add some bytes to a hash of 64 bits. Saved files contain these hashes, so they must never change. */
static inline uint64_t text_hash_64(uint64_t hash, const char *text, size_t bytes) {
    for (size_t i = 0; i < bytes; i++) {
        hash = (hash ^ (uint8_t)text[i]) * UINT64_C(1099511628211);
    }
    return hash;
}

#endif
