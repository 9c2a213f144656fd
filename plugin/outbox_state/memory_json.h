/* SPDX-License-Identifier: BSD-3-Clause
 *
 * memory_json: what alarms have learnt (common/throttle/alarm_memory.h), in the state file. It is written as hexadecimal numbers,
 * with a space between them and a semicolon after the last one of a key.
 *
 * A wait has its flags and results in the line of its message (deferred_json.h). For other keys, an orderly stop writes
 * lines without a message. Their "number" is -1, so versions before 1.6.0 skip them as repetitions. "waiting" has one of:
 *
 *     seed      the key of all hashes, and a check. This line comes before all deferred messages
 *     memory    for each key: its hash, that of its topic, its flags and its results. These lines come last, so that at
 *               a limit the watchdogs get the room. They name filter, group and user as a message does
 *
 * Each start rewrites the file without these lines, so they cannot come back after a later crash.
 */
#ifndef PLUGIN_MEMORY_JSON_H
#define PLUGIN_MEMORY_JSON_H

#include "common/throttle/alarm_memory.h"
#include "common/util/json_text.h"
#include "plugin/outbox/scheduler.h"

/* Add the member "results" to the line of a wait. After each of these writers, check text->failed. */
void memory_json_write_wait(struct json_text *text, const struct alarm_memory *memory);

/* False: the line has no results, or they are damaged. */
bool memory_json_read_wait(const json_t *waiting, struct alarm_memory *memory_out) __attribute__((warn_unused_result));

/* Add the member "seed". */
void memory_json_write_seed(struct json_text *text, const struct throttle_host *host);

/* Let `scheduler` hash as the saved one did. False: it cannot, so the saved keys are useless. */
bool memory_json_adopt_seed(struct scheduler *scheduler, const char *seed) __attribute__((warn_unused_result));

/* Add the member "memory" with some keys, from `first` on (alarm_memory_first). Returns the next key. NULL: none is left. */
struct record *memory_json_write_keys(struct json_text *text, const struct throttle *throttle, struct record *first);

/* Read one key of "memory", and move `*text` behind it. False: it is damaged. */
bool memory_json_read_key(const char **text, struct alarm_memory *memory_out) __attribute__((warn_unused_result));

#endif
