/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Hashes of whole JSON payloads, for the delivery options except:, only: and partial. A digest is a sum with one hash
 * for each field, so the order of members does not count. In doubt two digests differ, which delivers a message. */
#include <stdlib.h>

#include "filter/base/hash.h"
#include "filter/eval/message.h"
#include "filter/json/json_walk.h"

enum { MAX_PLACES = 4096 };

/* The kinds of things that are hashed. For an element of a list, its index is added to the list's hash. */
enum kind { OF_MEMBER = 1, OF_CONTAINER, OF_VALUE, OF_NULL };

struct digest {
    const struct sf_json *json;
    const uint64_t *key;
    uint64_t sum;
    const char *const *ignored; /* where the values begin that do not count: in order, then NULL */
    uint64_t n_repeated;
    /* The paths that were seen: a hash table, of which only n_places are cleared and used. */
    size_t n_places;
    size_t n_paths;
    uint64_t paths[MAX_PLACES];
};

static void digest_init(struct digest *digest, const struct sf_json *json, const uint64_t key[2]) {
    digest->json = json;
    digest->key = key;
    digest->sum = 0;
    digest->n_repeated = 0;
    digest->n_paths = 0;
    digest->n_places = 8;
    /* a member takes at least four bytes, and the table is at most half full */
    while (digest->n_places < json->bytes / 2 && digest->n_places < MAX_PLACES) {
        digest->n_places *= 2;
    }
    memset(digest->paths, 0, digest->n_places * sizeof digest->paths[0]);
}

static uint64_t hash(const struct digest *digest, uint64_t path, enum kind kind,
                     struct sf_text text) {
    const uint64_t key[2] = {digest->key[0] ^ path, digest->key[1] ^ kind};
    return sf_hash(key, text);
}

enum sighting { PATH_NEW, PATH_SEEN, PATH_NO_ROOM };

static enum sighting see_path(struct digest *digest, uint64_t path) {
    const size_t mask = digest->n_places - 1;
    size_t at = (size_t)path & mask;
    for (; digest->paths[at] != 0; at = (at + 1) & mask) {
        if (digest->paths[at] == path) {
            return PATH_SEEN;
        }
    }
    if (2 * digest->n_paths == digest->n_places) {
        return PATH_NO_ROOM;
    }
    digest->paths[at] = path;
    digest->n_paths++;
    return PATH_NEW;
}

enum sf_content sf_message_structure(struct sf_message *message) {
    if (!sf_message_is_bound(message) ||
        (sf_message_unreadable(message) & (SF_PART_MEMBERS | SF_PART_ELEMENTS)) != 0) {
        return SF_CONTENT_UNREADABLE;
    }
    bool has_fields = sf_message_has_json(message) &&
                      sf_json_is_container(sf_json_skip_space(message->json.text));
    return has_fields ? SF_CONTENT_TEXT : SF_CONTENT_MISSING;
}

/* ---- values ------------------------------------------------------------------------------------------------------ */

static bool is_ignored(struct digest *digest, const char *value) {
    while (*digest->ignored != NULL && *digest->ignored < value) {
        digest->ignored++;
    }
    return *digest->ignored == value;
}

/* The hash of a member's path. If a name is repeated, filters read the last member, so order matters: each repeat gets
 * a different hash. */
static uint64_t path_of_member(struct digest *digest, uint64_t object, struct sf_text name) {
    uint64_t path = hash(digest, object, OF_MEMBER, name);
    return see_path(digest, path) == PATH_NEW ? path : path + ++digest->n_repeated;
}

/* Add the value at `at`. Returns its end. Recursive, at most SF_JSON_MAX_DEPTH deep. */
static const char *add_values(struct digest *digest, const char *at, uint64_t path) {
    if (!sf_json_is_container(at)) {
        const char *end = sf_json_skip_value(digest->json, at);
        digest->sum += hash(digest, path, sf_json_is_null(at) ? OF_NULL : OF_VALUE,
                            sf_json_value_text(digest->json, at, end));
        return end;
    }
    uint64_t inside = hash(digest, path, OF_CONTAINER, (struct sf_text){at, 1});
    struct sf_json_cursor item = sf_json_enter(at);
    digest->sum += inside;
    while (sf_json_next(digest->json, &item)) {
        if (is_ignored(digest, item.at)) {
            item.at = sf_json_skip_value(digest->json, item.at);
        } else {
            item.at =
                add_values(digest, item.at,
                           item.is_object ? path_of_member(digest, inside, item.name) : inside++);
        }
    }
    return item.at;
}

static int compare_places(const void *a, const void *b) {
    const char *left = *(const char *const *)a;
    const char *right = *(const char *const *)b;
    return (left > right) - (left < right);
}

uint64_t sf_digest_values(struct sf_message *message, const uint64_t key[2],
                          const uint32_t *ignored, size_t n_ignored) {
    message = sf_message_whole(message);
    const char *places[2 * SF_MAX_OPTION_FIELDS + 1];
    size_t n = 0;
    for (size_t i = 0; i < n_ignored; i++) {
        size_t bytes = 0;
        (void)sf_read_json(message, ignored[i], &places[n], &bytes);
        n += places[n] != NULL ? 1 : 0;
    }
    qsort(places, n, sizeof places[0], compare_places);
    places[n] = NULL;
    struct digest digest;
    digest_init(&digest, &message->json, key);
    digest.ignored = places;
    (void)add_values(&digest, sf_json_skip_space(message->json.text), 0);
    return digest.sum;
}

/* ---- shapes ------------------------------------------------------------------------------------------------------ */

/* Add the paths of the members in the value at `at`. Returns its end. Recursive like add_values. */
static const char *add_paths(struct digest *digest, const char *at, uint64_t path) {
    if (!sf_json_is_container(at)) {
        return sf_json_skip_value(digest->json, at);
    }
    struct sf_json_cursor item = sf_json_enter(at);
    while (sf_json_next(digest->json, &item)) {
        uint64_t own = item.is_object ? hash(digest, path, OF_MEMBER, item.name) : path;
        if (item.is_object && see_path(digest, own) != PATH_SEEN) {
            digest->sum += own;
        }
        item.at = add_paths(digest, item.at, own);
    }
    return item.at;
}

uint64_t sf_digest_shape(struct sf_message *message, const uint64_t key[2]) {
    message = sf_message_whole(message);
    struct digest digest;
    digest_init(&digest, &message->json, key);
    (void)add_paths(&digest, sf_json_skip_space(message->json.text), 0);
    return digest.sum;
}
