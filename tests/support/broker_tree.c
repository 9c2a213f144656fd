/* SPDX-License-Identifier: BSD-3-Clause
 *
 * See the header. There is no tree: for each message the next topic filter is looked for among all. */
#include "tests/support/broker_tree.h"

#include "tests/support/small_broker.h"

#include <stdlib.h>
#include <string.h>

#include <utlist.h>

static struct queue *queues;
static uint64_t queues_made;

static struct queue *get_queue(const char *text) {
    struct queue *queue;
    DL_FOREACH(queues, queue) {
        if (strcmp(queue->text, text) == 0) {
            return queue;
        }
    }
    const char *slash = strncmp(text, "$share/", 7) == 0 ? strchr(text + 7, '/') : NULL;
    queue = mosquitto_malloc(sizeof *queue + strlen(text) + 1);
    if (queue != NULL) {
        *queue = (struct queue){.number = queues_made++};
        queue->topic_offset = slash == NULL ? 0 : (size_t)(slash + 1 - text);
        strcpy(queue->text, text);
        DL_APPEND(queues, queue);
    }
    return queue;
}

static void free_queue_if_empty(struct queue *queue) {
    if (queue->leaves == NULL) {
        DL_DELETE(queues, queue);
        mosquitto_free(queue);
    }
}

static struct leaf **find_place(const struct mosquitto *client, const char *text) {
    for (int i = 0; i < client->n_places; i++) {
        if (client->leaves[i] != NULL && strcmp(client->leaves[i]->queue->text, text) == 0) {
            return &client->leaves[i];
        }
    }
    return NULL;
}

struct leaf *tree_find(const struct mosquitto *client, const char *text) {
    struct leaf **place = find_place(client, text);
    return place == NULL ? NULL : *place;
}

/* A free place among the subscriptions of a client. NULL: out of memory. */
static struct leaf **get_place(struct mosquitto *client) {
    for (int i = 0; i < client->n_places; i++) {
        if (client->leaves[i] == NULL) {
            return &client->leaves[i];
        }
    }
    struct leaf **leaves = realloc(client->leaves, ((size_t)client->n_places + 1) * sizeof *leaves);
    if (leaves == NULL) {
        return NULL;
    }
    client->leaves = leaves;
    return &leaves[client->n_places++];
}

int tree_add_leaf(struct mosquitto *client, const struct mosquitto_subscription *subscription) {
    struct leaf **found = find_place(client, subscription->topic_filter);
    if (found != NULL) {
        (*found)->identifier = subscription->identifier;
        (*found)->options = subscription->options;
        return client->protocol_version == 5 ? MOSQ_ERR_SUB_EXISTS : MOSQ_ERR_SUCCESS;
    }
    struct queue *queue = get_queue(subscription->topic_filter);
    struct leaf **place = queue == NULL ? NULL : get_place(client);
    struct leaf *leaf =
        place == NULL ? NULL : mosquitto_malloc(sizeof *leaf + strlen(queue->text) + 1);
    if (place != NULL) {
        *place = leaf;
    }
    if (leaf == NULL) {
        if (queue != NULL) {
            free_queue_if_empty(queue);
        }
        return MOSQ_ERR_NOMEM;
    }
    *leaf = (struct leaf){.queue = queue,
                          .client = client,
                          .identifier = subscription->identifier,
                          .options = subscription->options};
    strcpy(leaf->text, queue->text);
    DL_APPEND(queue->leaves, leaf);
    client->n_leaves++;
    return MOSQ_ERR_SUCCESS;
}

static void remove_leaf(struct mosquitto *client, struct leaf **place) {
    struct leaf *leaf = *place;
    *place = NULL;
    client->n_leaves--;
    DL_DELETE(leaf->queue->leaves, leaf);
    free_queue_if_empty(leaf->queue);
    mosquitto_free(leaf);
}

void tree_remove_leaf(struct mosquitto *client, const char *text) {
    struct leaf **place = find_place(client, text);
    if (place != NULL) {
        remove_leaf(client, place);
    }
}

void tree_remove_all(struct mosquitto *client) {
    for (int i = 0; i < client->n_places; i++) {
        if (client->leaves[i] != NULL) {
            remove_leaf(client, &client->leaves[i]);
        }
    }
}

/* ---- order ---- */

bool tree_matches(const char *filter, const char *topic) {
    for (; *filter != '#'; filter++, topic++) {
        if (*filter == '+') {
            filter++;
            topic += strcspn(topic, "/");
        }
        while (*filter == *topic && *filter != '\0' && *filter != '/') {
            filter++;
            topic++;
        }
        if (*filter == '\0' || *topic == '\0') {
            return *topic == '\0' && (*filter == '\0' || strcmp(filter, "/#") == 0);
        }
        if (*filter != *topic) {
            return false;
        }
    }
    return true;
}

static bool queue_matches(const struct queue *queue, const char *topic) {
    const char *filter = queue->text + queue->topic_offset;
    return tree_matches(filter, topic) &&
           (*topic != '$' || (queue->topic_offset == 0 && *filter == '$'));
}

/* The order of what two topic filters have where they differ first, if both match (F11). */
static int rank(char c) {
    return c == '#' ? 3 : c == '+' ? 2 : c == '\0' ? 1 : 0;
}

static bool is_before(const struct queue *a, const struct queue *b) {
    if ((a->topic_offset == 0) != (b->topic_offset == 0)) {
        return a->topic_offset == 0;
    }
    const char *x = a->text + a->topic_offset;
    const char *y = b->text + b->topic_offset;
    for (; *x == *y && *x != '\0'; x++) {
        y++;
    }
    return *x == *y ? a->number < b->number : rank(*x) < rank(*y);
}

struct queue *tree_next(const char *topic, const struct queue *last) {
    struct queue *next = NULL;
    struct queue *queue;
    DL_FOREACH(queues, queue) {
        if (queue_matches(queue, topic) && (last == NULL || is_before(last, queue)) &&
            (next == NULL || is_before(queue, next))) {
            next = queue;
        }
    }
    return next;
}
