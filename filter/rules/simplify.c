/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Simplifies a rule for one client. Conditions that read only $username and $clientid are evaluated, and AND, OR and
 * NOT are simplified. In all other conditions, the two names are replaced by their values. */
#include <stddef.h>
#include <stdlib.h>

#include "filter/base/cache.h"
#include "filter/base/hash.h"
#include "filter/compile/compile.h"
#include "filter/eval/eval.h"
#include "filter/eval/filter.h"
#include "filter/eval/message.h"
#include "filter/host.h"
#include "filter/model/operator.h"
#include "filter/parse/canonical.h"

enum {
    FIRST_BYTES = 4096,
    MAX_CONDITIONS = 32, /* about the client, in a rule that is cached: each takes two bits */
    CACHED_RESTS = 4,
};

struct folder {
    const struct sf_filter *rule;
    struct sf_message *client; /* a message with $username and $clientid only */
    struct sf_arena *arena;
    bool has_clientid;
    bool has_client; /* a name of the client was put in */
    bool failed;     /* out of memory */
    size_t n_conditions;
    const struct sf_program *conditions[MAX_CONDITIONS]; /* the first ones that were evaluated */
};

/* The attribute of the client that `node` reads, perhaps through a function. SF_N_ATTRIBUTES: none. */
static enum sf_attribute attribute_of_client(const struct sf_node *node) {
    const struct sf_field *field = sf_field_without_function(&node->field);
    bool is_of_client = node->type == SF_NODE_FIELD && field->source == SF_SOURCE_ATTRIBUTE &&
                        sf_attribute_is_of_client(field->attribute);
    return is_of_client ? field->attribute : SF_N_ATTRIBUTES;
}

static bool is_field_of_message(const struct sf_node *node) {
    return node->type == SF_NODE_FIELD && attribute_of_client(node) == SF_N_ATTRIBUTES;
}

/* Replace `node` by a constant. Its siblings stay. */
static void set_truth(struct sf_node *node, enum sf_truth truth) {
    struct sf_node *next = node->next;
    *node = (struct sf_node){.type = truth == SF_UNKNOWN ? SF_NODE_NULL : SF_NODE_TRUTH,
                             .is_true = truth == SF_TRUE,
                             .next = next};
}

static bool is_truth(const struct sf_node *node, enum sf_truth truth) {
    return truth == SF_UNKNOWN ? node->type == SF_NODE_NULL
                               : node->type == SF_NODE_TRUTH && node->is_true == (truth == SF_TRUE);
}

static void evaluate(struct folder *folder, struct sf_node *node) {
    struct sf_node alone = *node;
    alone.next = NULL;
    const struct sf_program *program = sf_compile_part(folder->arena, &folder->rule->schema->fields,
                                                       folder->rule->strict_integers, &alone);
    if (program == NULL) {
        folder->failed = true;
        return;
    }
    if (folder->n_conditions < MAX_CONDITIONS) {
        folder->conditions[folder->n_conditions] = program;
    }
    folder->n_conditions++;
    set_truth(node, sf_run(program, folder->client));
}

/* Whether an operand is the user name of a client that has none. Then a comparison is unknown for all messages. */
static bool has_null(const struct sf_node *node) {
    for (const struct sf_node *child = node->first; child != NULL; child = child->next) {
        if (child->type == SF_NODE_NULL ||
            (sf_node_kind(child) != SF_KIND_CONDITION && has_null(child))) {
            return true;
        }
    }
    return false;
}

/* Replace a field by its value for the client. */
static void put_value_in(struct folder *folder, struct sf_node *node) {
    const unsigned absent = SF_VALUE_ABSENT | SF_VALUE_NOT_NUMBER;
    uint32_t slot = sf_fields_find(&folder->rule->schema->fields, &node->field);
    unsigned state = sf_message_value(folder->client, slot, 0)->state;
    struct sf_buffer text = {.arena = folder->arena};
    if ((state & absent) == absent) {
        node->type = SF_NODE_NULL;
    } else if ((state & SF_VALUE_ABSENT) != 0) { /* a length */
        char number[SF_NUMBER_TEXT_BYTES];
        sf_buffer_add(&text, number,
                      sf_number_write(sf_message_number(folder->client, slot), number));
        node->type = SF_NODE_NUMBER;
    } else {
        struct sf_text value = sf_message_text(folder->client, slot);
        sf_buffer_add(&text, value.data, value.bytes);
        node->type = SF_NODE_STRING;
    }
    node->text = sf_buffer_text(&text);
    folder->failed |= text.failed;
}

static bool is_string_beyond_ascii(const struct sf_node *node) {
    return node->type == SF_NODE_STRING &&
           sf_text_skip(node->text, 0, sf_is_ascii) < node->text.bytes;
}

/* LOWER(a) = $username allows less than LOWER(a) = 'Örjan' (letter_case.h), so their rests must differ. The first keeps
 * the function's own name, "lower(a)", in a node whose text is written as it is. */
static void keep_ascii_function_apart(struct sf_node *node) {
    for (struct sf_node *child = node->first; child != NULL; child = child->next) {
        if (child->type == SF_NODE_FIELD && sf_field_converts_only_ascii(&child->field) &&
            sf_node_find(node, is_string_beyond_ascii) != NULL) {
            child->type = SF_NODE_NUMBER;
            child->text = child->field.name;
        }
    }
}

/* Replace the fields of the client by their values. */
static void put_client_in(struct folder *folder, struct sf_node *node) {
    enum sf_attribute attribute = attribute_of_client(node);
    if (attribute != SF_N_ATTRIBUTES) {
        folder->has_clientid |= attribute == SF_ATTRIBUTE_CLIENTID;
        folder->has_client = true;
        put_value_in(folder, node);
    }
    for (struct sf_node *child = node->first; child != NULL; child = child->next) {
        put_client_in(folder, child);
    }
    keep_ascii_function_apart(node);
}

/* Simplify an AND or OR with simplified children: remove those that do not matter, and all but one that are unknown. */
static void fold_junction(struct sf_node *node) {
    enum sf_truth deciding = node->type == SF_NODE_AND ? SF_FALSE : SF_TRUE;
    enum sf_truth neutral = node->type == SF_NODE_AND ? SF_TRUE : SF_FALSE;
    bool has_unknown = false;
    struct sf_node **link = &node->first;
    while (*link != NULL) {
        if (is_truth(*link, deciding)) {
            set_truth(node, deciding);
            return;
        }
        bool is_unknown = is_truth(*link, SF_UNKNOWN);
        if (is_truth(*link, neutral) || (is_unknown && has_unknown)) {
            *link = (*link)->next;
        } else {
            has_unknown |= is_unknown;
            link = &(*link)->next;
        }
    }
    if (node->first == NULL) {
        set_truth(node, neutral);
    } else if (node->first->next == NULL) {
        struct sf_node *next = node->next;
        *node = *node->first;
        node->next = next;
    }
}

static void fold(struct folder *folder, struct sf_node *node) {
    if (folder->failed) {
        return;
    }
    if (sf_node_find(node, is_field_of_message) == NULL) {
        evaluate(folder, node);
        return;
    }
    if (node->type != SF_NODE_AND && node->type != SF_NODE_OR && node->type != SF_NODE_NOT) {
        put_client_in(folder, node);
        if (node->type == SF_NODE_COMPARE && has_null(node)) {
            set_truth(node, SF_UNKNOWN);
        }
        return;
    }
    for (struct sf_node *child = node->first; child != NULL; child = child->next) {
        fold(folder, child);
    }
    if (node->type != SF_NODE_NOT) {
        fold_junction(node);
    } else if (node->first->type == SF_NODE_TRUTH) {
        set_truth(node, node->first->is_true ? SF_FALSE : SF_TRUE);
    } else if (node->first->type == SF_NODE_NULL) {
        set_truth(node, SF_UNKNOWN);
    }
}

enum sf_status sf_rule_reads_message(const struct sf_filter *rule, bool *reads_out) {
    SF_ARENA_ON_STACK(arena, FIRST_BYTES);
    const struct sf_node *root = sf_filter_parse(rule, &arena);
    *reads_out = root != NULL && sf_node_find(root, is_field_of_message) != NULL;
    sf_arena_deinit(&arena);
    return root == NULL ? SF_E_NOMEM : SF_OK;
}

/* The text of the simplified rule, in the arena. Look at folder->failed afterwards. */
static struct sf_text simplify(struct folder *folder) {
    struct sf_node *root =
        folder->client == NULL ? NULL : sf_filter_parse(folder->rule, folder->arena);
    struct sf_buffer text = {.arena = folder->arena};
    if (root != NULL) {
        fold(folder, root);
        sf_canonical_write(&text, SF_DIALECT_SQL, root);
    }
    folder->failed |= root == NULL || text.failed;
    return sf_buffer_text(&text);
}

enum sf_status sf_rule_write_for(const struct sf_filter *rule, const char *username,
                                 const char *clientid, sf_write_fn *write, void *user,
                                 bool *has_clientid_out) {
    SF_ARENA_ON_STACK(arena, FIRST_BYTES);
    struct folder folder = {.rule = rule, .client = sf_message_new(rule->schema), .arena = &arena};
    if (folder.client != NULL) {
        sf_message_set_client(folder.client, username, clientid);
    }
    struct sf_text text = simplify(&folder);
    *has_clientid_out = folder.has_clientid;
    if (!folder.failed) {
        write(user, text.data, text.bytes);
    }
    sf_message_free(folder.client);
    sf_arena_deinit(&arena);
    return folder.failed ? SF_E_NOMEM : SF_OK;
}

/* ---- one rule for many clients ---- */

struct sf_rule_cache {
    size_t n_added; /* rests; a new one replaces the oldest */
    struct {
        uint64_t truths; /* of the conditions */
        struct sf_rule_rest rest;
    } known[CACHED_RESTS];
    size_t n_conditions;
    struct sf_program *conditions[];
};

void sf_rule_cache_free(struct sf_rule_cache *cache) {
    for (size_t i = 0; cache != NULL && i < cache->n_conditions; i++) {
        free(cache->conditions[i]);
    }
    free(cache);
}

/* A cache with copies of the conditions that `folder` has evaluated. NULL: out of memory. */
static struct sf_rule_cache *new_cache(const struct folder *folder) {
    struct sf_rule_cache *cache =
        calloc(1, sizeof *cache + folder->n_conditions * sizeof(struct sf_program *));
    for (size_t i = 0; cache != NULL && i < folder->n_conditions; i++) {
        struct sf_program *copy = sf_program_copy(folder->conditions[i]);
        if (copy == NULL) {
            sf_rule_cache_free(cache);
            return NULL;
        }
        cache->conditions[cache->n_conditions++] = copy;
    }
    return cache;
}

static uint64_t find_truths(const struct sf_rule_cache *cache, struct sf_message *client) {
    uint64_t truths = 0;
    for (size_t i = 0; i < cache->n_conditions; i++) {
        truths = truths << 2 | (uint64_t)sf_run(cache->conditions[i], client);
    }
    return truths;
}

static bool recall(const struct sf_rule_cache *cache, struct sf_message *client,
                   struct sf_rule_rest *rest_out) {
    uint64_t truths = find_truths(cache, client);
    for (size_t i = 0; i < cache->n_added && i < CACHED_RESTS; i++) {
        if (CACHE_HIT(cache->known[i].truths == truths)) {
            *rest_out = cache->known[i].rest;
            return true;
        }
    }
    return false;
}

/* Without memory nothing is remembered. */
static void remember(struct sf_rule_cache **cache, const struct folder *folder,
                     const struct sf_rule_rest *rest) {
    if (folder->has_client || folder->n_conditions > MAX_CONDITIONS) {
        return; /* the truths do not determine the rest */
    }
    if (*cache == NULL && (*cache = new_cache(folder)) == NULL) {
        return;
    }
    size_t i = (*cache)->n_added++ % CACHED_RESTS;
    (*cache)->known[i].truths = find_truths(*cache, folder->client);
    (*cache)->known[i].rest = *rest;
}

static struct sf_rule_rest shorten(const struct folder *folder, struct sf_text text) {
    uint64_t of_rule = sf_hash((const uint64_t[2]){0, 0}, sf_filter_canonical(folder->rule));
    return (struct sf_rule_rest){
        .hash = {sf_hash((const uint64_t[2]){of_rule, 1}, text),
                 sf_hash((const uint64_t[2]){of_rule, 2}, text)},
        .allows_all = sf_text_equal(text, sf_text_of("sql:TRUE")),
        .has_clientid = folder->has_clientid,
    };
}

enum sf_status sf_rule_find_rest(const struct sf_filter *rule, struct sf_message *client,
                                 struct sf_rule_cache **cache, struct sf_rule_rest *rest_out) {
    if (*cache != NULL && recall(*cache, client, rest_out)) {
        return SF_OK;
    }
    SF_ARENA_ON_STACK(arena, FIRST_BYTES);
    struct folder folder = {.rule = rule, .client = client, .arena = &arena};
    struct sf_text text = simplify(&folder);
    if (!folder.failed) {
        *rest_out = shorten(&folder, text);
        remember(cache, &folder, rest_out);
    }
    sf_arena_deinit(&arena);
    return folder.failed ? SF_E_NOMEM : SF_OK;
}
