/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/util/topic_tree.h"

#include "filter/base/hash.h"
#include "filter/base/intern.h"

#include <stdlib.h>
#include <string.h>

#include <utlist.h>

struct item {
    void *value;
    struct item *prev; /* utlist */
    struct item *next;
};

struct node {
    struct item *exact; /* topic filters that end here */
    struct item *below; /* those that go on with #, or beyond TOPIC_TREE_LEVELS */
    struct node *parent;
    struct node *children; /* utlist */
    struct node *plus;     /* the child for +; NULL: none */
    struct node *prev;
    struct node *next;
    uint32_t id; /* in topic_tree.levels */
};

struct topic_tree {
    struct sf_intern levels; /* the name of each node, in the scope of its parent's id */
    struct node root;
};

/* Take the first level from *rest, which is NULL after the last one. */
static struct sf_text take_level(const char **rest) {
    struct sf_text level = {*rest, strcspn(*rest, "/")};
    *rest = level.data[level.bytes] == '\0' ? NULL : level.data + level.bytes + 1;
    return level;
}

static struct node *find_child(const struct topic_tree *tree, const struct node *parent, struct sf_text level) {
    return sf_intern_owner(&tree->levels, parent->id, level);
}

/* ---- adding and removing ---- */

/* Find or add a child. NULL: out of memory. */
static struct node *get_child(struct topic_tree *tree, struct node *parent, struct sf_text level) {
    struct node *child = find_child(tree, parent, level);
    if (child != NULL) {
        return child;
    }
    child = calloc(1, sizeof *child);
    if (child == NULL || sf_intern_acquire_in(&tree->levels, parent->id, level, &child->id) != SF_OK) {
        free(child);
        return NULL;
    }
    sf_intern_at(&tree->levels, child->id)->owner = child;
    child->parent = parent;
    DL_APPEND(parent->children, child);
    if (level.data[0] == '+') {
        parent->plus = child;
    }
    return child;
}

/* Find or add the list for a topic filter. *node_out is the last node on the way. NULL: out of memory. */
static struct item **get_list(struct topic_tree *tree, const char *rest, struct node **node_out) {
    *node_out = &tree->root;
    for (int depth = 0; rest != NULL && rest[0] != '#' && depth < TOPIC_TREE_LEVELS; depth++) {
        struct node *child = get_child(tree, *node_out, take_level(&rest));
        if (child == NULL) {
            return NULL;
        }
        *node_out = child;
    }
    return rest == NULL ? &(*node_out)->exact : &(*node_out)->below;
}

/* Free a node and its ancestors, as far as they are empty. */
static void prune(struct topic_tree *tree, struct node *node) {
    while (node->parent != NULL && node->exact == NULL && node->below == NULL && node->children == NULL) {
        struct node *parent = node->parent;
        DL_DELETE(parent->children, node);
        if (parent->plus == node) {
            parent->plus = NULL;
        }
        (void)sf_intern_release(&tree->levels, node->id);
        free(node);
        node = parent;
    }
}

static struct topic_tree *new_tree(void) {
    struct topic_tree *tree = calloc(1, sizeof *tree);
    if (tree != NULL) {
        uint64_t key[2];
        sf_hash_make_key(key);
        sf_intern_init(&tree->levels, key);
        tree->root.id = SF_NO_ID;
    }
    return tree;
}

bool topic_tree_add(struct topic_tree **tree, const char *topic_filter, void *value) {
    if (*tree == NULL && (*tree = new_tree()) == NULL) {
        return false;
    }
    struct node *node;
    struct item **list = get_list(*tree, topic_filter, &node);
    struct item *item = list == NULL ? NULL : malloc(sizeof *item);
    if (item == NULL) {
        prune(*tree, node);
        return false;
    }
    item->value = value;
    DL_APPEND(*list, item);
    return true;
}

void topic_tree_remove(struct topic_tree *tree, const char *topic_filter, const void *value) {
    struct node *node;
    struct item **list = get_list(tree, topic_filter, &node);
    for (struct item *item = list == NULL ? NULL : *list; item != NULL; item = item->next) {
        if (item->value == value) {
            DL_DELETE(*list, item);
            free(item);
            break;
        }
    }
    prune(tree, node);
}

static void free_items(struct item *list) {
    struct item *item, *next;
    DL_FOREACH_SAFE(list, item, next) {
        free(item);
    }
}

static void clear_node(struct node *node) {
    struct node *child, *next;
    DL_FOREACH_SAFE(node->children, child, next) {
        clear_node(child);
        free(child);
    }
    free_items(node->exact);
    free_items(node->below);
}

void topic_tree_free(struct topic_tree *tree) {
    if (tree != NULL) {
        clear_node(&tree->root);
        sf_intern_deinit(&tree->levels);
        free(tree);
    }
}

/* ---- searching ---- */

struct search {
    const struct topic_tree *tree;
    bool expands_wildcards; /* + and # in the searched text match any level */
    topic_visit_fn *visit;
    void *user;
};

static void visit_items(const struct search *search, const struct item *item) {
    for (; item != NULL; item = item->next) {
        search->visit(search->user, item->value);
    }
}

/* `rest`: the levels after those that have led to `node`; NULL: none. */
static void visit_node(const struct search *search, const struct node *node, const char *rest) {
    bool wants_all = search->expands_wildcards && rest != NULL && rest[0] == '#';
    visit_items(search, node->below);
    if (rest == NULL || wants_all) {
        visit_items(search, node->exact);
    }
    if (rest == NULL || node->children == NULL) {
        return;
    }
    struct sf_text level = take_level(&rest);
    if (wants_all || (search->expands_wildcards && level.data[0] == '+')) {
        for (const struct node *child = node->children; child != NULL; child = child->next) {
            visit_node(search, child, wants_all ? "#" : rest);
        }
        return;
    }
    const struct node *named = find_child(search->tree, node, level);
    if (named != NULL && named != node->plus) {
        visit_node(search, named, rest);
    }
    if (node->plus != NULL) {
        visit_node(search, node->plus, rest);
    }
}

void topic_tree_visit_covering(const struct topic_tree *tree, const char *topic, topic_visit_fn *visit, void *user) {
    if (tree != NULL) {
        visit_node(&(struct search){tree, false, visit, user}, &tree->root, topic);
    }
}

void topic_tree_visit_overlapping(const struct topic_tree *tree, const char *topic_filter, topic_visit_fn *visit,
                                  void *user) {
    if (tree != NULL) {
        visit_node(&(struct search){tree, true, visit, user}, &tree->root, topic_filter);
    }
}
