/* SPDX-License-Identifier: BSD-3-Clause
 *
 * projection_cache: the results of get: for large payloads, kept for up to a second.
 *
 * The copies of a live message are sent one after another, so projection.c parses it once. Deferred and queued copies
 * are sent client by client, so without the cache each copy would be parsed again. A result is reused only if the
 * content is the same (content.h).
 */
#ifndef PLUGIN_PROJECTION_CACHE_H
#define PLUGIN_PROJECTION_CACHE_H

#include "common/util/map.h"
#include "filter/base/text.h"
#include "plugin/message/message.h"

#include <stddef.h>
#include <stdint.h>

enum {
    PROJECTION_CACHE_MIN_PAYLOAD = 1024, /* smaller ones are cheap to parse */
    PROJECTION_CACHE_BYTES = 16 << 20,
};

/* Zero it, then set `schema` and `key`. */
struct projection_cache {
    const struct sf_schema *schema;
    uint64_t key[2];           /* random, for hashes */
    struct map by_hash;        /* (cache, hash) -> struct projected */
    struct projected *results; /* list of all results, even those no longer in the map */
    size_t bytes;
};

/* What the get: of `filter` delivers for a message. Valid until the cache is cleared. NULL: not cached. */
const struct sf_text *projection_cache_find(const struct projection_cache *cache, const struct sf_filter *filter,
                                            const struct mosquitto_evt_acl_check *check);

/* Keep a copy of `text`, if there is room. `message` must be bound to `check`. */
void projection_cache_add(struct projection_cache *cache, const struct sf_filter *filter,
                          const struct mosquitto_evt_acl_check *check, const struct message *message,
                          struct sf_text text);

/* Free all results. */
void projection_cache_clear(struct projection_cache *cache);

#endif
