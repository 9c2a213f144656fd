/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The header of a table: the line that has a title for each column. Known titles give their columns a role;
 * log_columns.h guesses the other roles from the first rows.
 */
#ifndef CLI_LOG_HEADER_H
#define CLI_LOG_HEADER_H

#include "cli/log/base/log_options.h"
#include "cli/log/table/log_cells.h"

#define TABLE_SEPARATORS "\t;,|" /* if a header can be read with several, the first one counts */

/* How much a line looks like a header. */
enum header_rank {
    HEADER_NONE,
    HEADER_WORDS, /* Zeit;Thema;Wert          two titles or more, and no number, time or JSON */
    HEADER_KNOWN, /* time,warmth,damp         one title is known */
    HEADER_LIKELY, /* Time,Topic,Message       as the next, but with another word for payload, or with | */
    HEADER_CERTAIN, /* time,topic,payload       a payload, and a topic or a time */
};

struct log_header {
    enum header_rank rank;
    struct sf_text line; /* borrowed */
    struct cell_syntax syntax;
    size_t n_columns;
    size_t n_titles;   /* that are not empty */
    size_t last_title; /* the column of the last of them */
    /* The column of each role, or NO_COLUMN.
     * In a table without a column for the payload, the columns without a role are its fields. */
    size_t column_of[N_ROLES];
    /* No column has the role's exact title. For example, the payload's title is "value", or only a flag gives the
     * role. */
    bool is_guessed[N_ROLES];
    bool is_named[N_ROLES]; /* by a flag, so no guess changes it */
    /* --time-column none. A column with the title time keeps its role: as a field, it would make each row a change. */
    bool ignores_time;
    /* The filter's condition names the date or the time, so that column is a field too. */
    bool is_in_filter[N_ROLES];
};

/* What a line would be as a header. */
struct log_header log_header_read(struct sf_text line);

/* Whether a word is the title of a column of times. */
bool log_header_names_a_time(struct sf_text word);

/* Give a role to a column, or to NO_COLUMN, as a guess. A named role stays as it is. */
void log_header_guess(struct log_header *header, enum column_role role, size_t column);

/* The first column with this title, or else with it in another letter case, or else NO_COLUMN. */
size_t log_header_find(const struct log_header *header, const char *title);

/* Give the named columns their roles. Returns NULL, or a name whose column is missing or named twice. */
const struct column_name *log_header_name(struct log_header *header,
                                          const struct log_options *options);

/* Report a name that log_header_name returned, with the titles to choose from. */
void log_header_complain(const struct log_header *header, const struct column_name *wrong);

/* The title of a role's column. It is empty if no column has that role. */
struct sf_text log_header_title(const struct log_header *header, enum column_role role);

/* Whether a path such as .time or ."Created At" is the title of a role's column. */
bool log_header_is_path(const struct log_header *header, enum column_role role,
                        struct sf_text path);

/* Whether the filter's condition or options read a field that has one of the titles. */
bool log_header_has_field_of(const struct log_header *header, const struct sf_filter *filter);

/* Set is_in_filter, once the date and the time have their columns. `filter` may be NULL. */
void log_header_find_in_filter(struct log_header *header, const struct sf_filter *filter);

/* N_ROLES: it has none. */
enum column_role log_header_role_of(const struct log_header *header, size_t column);

/* The number of cells that a row must have. Ignored columns at its end may be missing. */
size_t log_header_n_needed(const struct log_header *header, bool needs_guessed_time);

/* The number of columns that have a role. */
size_t log_header_n_roles(const struct log_header *header);

/* Whether any role was guessed. Taking "Message" beside "Topic" as the payload does not count, if no other column is
 * left. */
bool log_header_has_guess(const struct log_header *header);

static inline bool log_header_has(const struct log_header *header, enum column_role role) {
    return header->column_of[role] != NO_COLUMN;
}

static inline bool log_header_has_time_in_filter(const struct log_header *header) {
    return header->is_in_filter[ROLE_TIME] || header->is_in_filter[ROLE_DATE];
}

static inline bool log_header_has_time(const struct log_header *header) {
    return log_header_has(header, ROLE_TIME) || log_header_has(header, ROLE_DATE);
}

#endif
