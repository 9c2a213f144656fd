/* SPDX-License-Identifier: BSD-3-Clause
 *
 * default_filters: the filters that the operator gives to clients that cannot write one, "subscriptions" in config_file
 * (docs/how-to/subscriptions.md):
 *
 *     [{"name": "home assistant", "for": "$username = 'homeassistant'", "topic": "zigbee2mqtt/+", "filter": "every:1m"}, …]
 *
 * A subscription without a filter to a topic filter within `topic` gets the filter of the first entry that fits. */
#ifndef CONFIG_DEFAULT_FILTERS_H
#define CONFIG_DEFAULT_FILTERS_H

#include "common/config/rules.h"
#include "filter/subfilter.h"

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

enum { DEFAULT_FILTERS_MAX = 10000 };

struct default_filter {
    json_t *source; /* as the operator wrote it */
    const char *name;
    char *topic;                  /* without invisible characters and outer blanks (topic_clean) */
    struct sf_filter *for_client; /* a rule about $username and $clientid; NULL: for every client */
    struct sf_filter *filter;     /* NULL: these clients get no filter, whatever later entries say */
    json_t *notes;                /* for its author: a list of sentences */
};

/* The entries of one file. They never change; if the file changes, it is read into a new struct. */
struct default_filters {
    struct sf_schema *schema;  /* only for these entries */
    struct sf_message *client; /* has the names of the client that `for_client` is evaluated for */
    json_t *names;             /* for entry_find */
    struct topic_tree *by_topic;
    bool reads_client; /* an entry has `for_client` */
    size_t n;
    struct default_filter list[]; /* in the order of the file */
};

/* Read the value of "subscriptions" (borrowed; NULL: there are none). `options` are for the filters. New; free it with
 * default_filters_free. NULL: `error` names the entry, and says what is wrong and where. */
struct default_filters *default_filters_read(const json_t *value, const struct sf_options *options,
                                             size_t max_payload_bytes, char error[RULES_ERROR_BYTES])
    __attribute__((warn_unused_result));

/* NULL is allowed. */
void default_filters_free(struct default_filters *default_filters);

/* Whether a default filter is for the client of the last search. */
bool default_filter_is_for_client(const struct default_filters *default_filters, const struct default_filter *entry);

/* The first entry that fits a subscription to `topic` by this client; its filter can be NULL. NULL: no entry fits. */
const struct default_filter *default_filters_find(const struct default_filters *default_filters, const char *topic,
                                                  const char *username, const char *clientid);

/* The first entry whose filter this client would get if it subscribed to only a part of `topic`. NULL: there is none. An
 * entry for all clients does not count for #, with which people watch a whole broker. */
const struct default_filter *default_filters_find_missed(const struct default_filters *default_filters,
                                                         const char *topic, const char *username, const char *clientid);

/* Write for the log which entries were added, changed, moved or removed; "" if none. `old` can be NULL. */
void default_filters_describe_change(const struct default_filters *old, const struct default_filters *new,
                                     char text[RULES_ERROR_BYTES]);

#endif
