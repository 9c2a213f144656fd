/* SPDX-License-Identifier: BSD-3-Clause
 *
 * subscription_text: the texts that a subscription has, and how one becomes another. Parameters have these names:
 *
 *     entry   as a client sends it           $share/workers/orders/%23?amount>5
 *     plain   without the filter             $share/workers/orders/#
 *     text    in the broker's tree           $share/workers<0x02>kv:amount>5/orders/#
 *     topic   the topic filter of all these  orders/#
 *
 * Only share groups have different ones for the last three: the name of a group in the broker contains the filter
 * (sections.h). '/', '+', '#' and '%' in the filter are written as %HH there, because a group name cannot contain them.
 *
 * The byte 0x02 separates the client's group name from the filter. The broker closes the connection of a client that
 * sends this byte, so no client can join such a group by its name in the broker.
 */
#ifndef PLUGIN_SUBSCRIPTION_TEXT_H
#define PLUGIN_SUBSCRIPTION_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Where the topic filter begins in a shared subscription (NUL-terminated); 0: it is not shared. */
size_t share_topic_offset(const char *text);

/* Whether the broker accepts `text` as a subscription: it closes the connection for "$share/workers" without a topic
 * filter, and for wildcards in the name of a group. An empty name, as in "$share//t", also gives false. MQTT forbids
 * it, but the broker grants it, and the plugin leaves such a subscription alone. */
bool subscription_text_is_possible(const char *text);

/* Whether `text` is a share group with a filter in its name. */
bool share_has_filter(const char *text);

/* Whether two shared subscriptions have the same group and topic filter. Ignores their filters. */
bool share_is_same(const char *a, const char *b);

/* Whether two share groups on one topic filter have the same name and filter. Ignores their numbers. */
bool share_has_same_filter(const char *a, const char *b);

/* The text of a share group in the broker's tree, with this filter and number (0: no number). New; free it with free.
 * NULL: out of memory. */
char *share_with_filter(const char *plain, const char *filter, unsigned number);

/* The number in the name of a share group; 0: none. */
unsigned share_number(const char *text);

/* Bytes of "$share/" and the group's own name. `text` must be a shared subscription. */
size_t share_head_bytes(const char *text);

/* Write the plain form of `text`. `plain` needs strlen(text) + 1 bytes, and can be `text`. */
void subscription_write_plain(const char *text, char *plain);

/* The same in a new text; free it with free. NULL: out of memory. */
char *subscription_new_plain(const char *text) __attribute__((warn_unused_result));

/* An entry that gives a client `plain` with this filter. New; free it with free. NULL: out of memory. */
char *subscription_entry(const char *plain, const char *filter);

/* The same with the filter first. `topic` must not be shared, nor contain a '?'. */
char *subscription_prefixed_entry(const char *topic, const char *filter);

/* A hash of what share_is_same compares; 0 if `text` is not shared. */
uintptr_t share_hash(const char *text);

/* A hash of a client identifier and the plain form of a shared subscription. It must never change (witnesses.h). */
uint64_t share_member_hash(const char *client_id, const char *text);

/* The place of a subscription in the broker's order, among those that match one topic (docs/internals/broker.md, F11). A lower rank
 * comes first. It has two bits for each of the first 31 levels. */
uint64_t subscription_rank(const char *text);

#define RANK_SHARED (UINT64_C(1) << 62)

enum level_kind { LEVEL_LITERAL, LEVEL_PLUS, LEVEL_HASH, LEVEL_END };

static inline uint64_t level_rank(size_t level, enum level_kind kind) {
    return level <= 30 ? (uint64_t)kind << (60 - 2 * level) : 0;
}

/* The plain text of a new secondary subscription (slots.h). State files contain it. New; NULL: out of memory.
 *
 *     $share/<0x06><number>/<topic> */
char *share_secondary_text(const char *topic, uint64_t number);

/* Recognize such a text, with or without a filter in its name. */
bool share_is_secondary(const char *text);

/* 0: it is no such text. */
uint64_t share_secondary_number(const char *text);

/* Replace /, + and # by 0x03 to 0x05 in place, and the reverse. */
void topic_to_level(char *text);
void topic_from_level(char *text);

/* The text of a parked member (parking.h) of the group `text`. New; NULL: out of memory. Each `number` gives a group
 * of its own, so that the broker never searches a long list:
 *
 *     $share/<0x03><number><`text`, with 0x03 to 0x05 for /, + and #>/$subscription-filter<0x02> */
char *share_parked_text(const char *text, uint64_t number);

/* Recognize such a text, and turn it back in place. */
bool share_is_parked(const char *text);
void share_write_unparked(char *text);

#endif
