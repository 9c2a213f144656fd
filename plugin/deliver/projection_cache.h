/* SPDX-License-Identifier: BSD-3-Clause
 *
 * projection_cache: what get: has made of large payloads in the last second.
 *
 * The copies of a live message leave one after another, so projection.c reads it once. Deferred and queued copies leave
 * client by client, and each would be read again. A result is used only for the same content (content.h).
 */
#ifndef PLUGIN_PROJECTION_CACHE_H
#define PLUGIN_PROJECTION_CACHE_H

#include "filter/base/text.h"
#include "plugin/broker/message.h"
#include "util/map.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    PROJECTION_CACHE_MIN_PAYLOAD = 1024, /* smaller ones are read as quickly */
    PROJECTION_CACHE_BYTES = 16 << 20,
};

/* Set `schema` and `key`; the rest begins with zeros. */
struct projection_cache {
    const struct sf_schema *schema;
    uint64_t key[2];           /* random, for hashes */
    struct map by_hash;        /* (cache, hash) -> struct projected */
    struct projected *results; /* by next; also those that have lost their place in the map */
    size_t bytes;
};

/* What the get: of `filter` delivers for a message. Valid until the cache is cleared. NULL: it is not known. */
const struct sf_text *projection_cache_find(const struct projection_cache *cache, const struct sf_filter *filter,
                                            const struct mosquitto_evt_acl_check *check);

/* Keep a copy of `text`, if there is room. `message` is bound to `check`. */
void projection_cache_add(struct projection_cache *cache, const struct sf_filter *filter,
                          const struct mosquitto_evt_acl_check *check, const struct message *message,
                          struct sf_text text);

/* Free all results. */
void projection_cache_clear(struct projection_cache *cache);

#endif
