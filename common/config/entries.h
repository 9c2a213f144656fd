/* SPDX-License-Identifier: BSD-3-Clause
 *
 * entries: how the lists in config_file are read: "rules", and "subscriptions" (default_filters.h). Each entry is an object with a name
 * and a topic filter. Whatever is wrong with one becomes an error that names it. */
#ifndef CONFIG_ENTRIES_H
#define CONFIG_ENTRIES_H

#include "common/config/rules.h"

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

struct entry_reader {
    const char *kind;           /* what errors call an entry: "rule" */
    const json_t *list;         /* an array */
    const char *const *members; /* the keys that an entry can have; the last one is "comment" */
    json_t *names;              /* gets the index of each entry, by its name; NULL: entries have no names */
    size_t index;               /* of the present entry */
    const char *name;           /* of this entry; NULL: it has no valid one */
    char *error;                /* RULES_ERROR_BYTES */
};

/* Begin with the entry reader->index: read its name, and refuse members that it cannot have. NULL: refused. */
json_t *entry_begin(struct entry_reader *reader) __attribute__((warn_unused_result));

/* The "topic" of the present entry, without invisible characters and outer blanks (topic_clean). New, for free(). NULL:
 * refused. */
char *entry_read_topic(const struct entry_reader *reader) __attribute__((warn_unused_result));

/* Whether two filters (NULL: none) mean the same. */
bool entry_has_same_filter(const struct sf_filter *a, const struct sf_filter *b);

/* The index of the entry with this name, from entry_reader.names. false: there is none. */
bool entry_find(const json_t *names, const char *name, size_t *index_out);

/* Add to a list of changes for the log: rule "a" added. A full list ends with "and more". */
void entry_add_change(char text[RULES_ERROR_BYTES], const char *kind, const char *name, const char *what);

/* Add a sentence to the notes of an entry. It is left out if memory runs out. */
__attribute__((format(printf, 2, 3))) void entry_note(json_t *notes, const char *format, ...);

/* Say what is wrong with the present entry. Returns false. */
__attribute__((format(printf, 2, 3))) bool entry_refuse(const struct entry_reader *reader, const char *format, ...);

#endif
