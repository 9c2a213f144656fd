/* SPDX-License-Identifier: BSD-3-Clause
 *
 * note_queue: what is worth knowing about a subscription, although nothing was refused. The client gets its notes on
 * $SYS/broker/subscription-filter/notes/<client identifier> (client_topics.h), the operator in the log and from listNotes.
 * The two share no list and no limit, so a client cannot tell what the operator was told.
 *
 * Memory is bounded, and so is what one client can cause: 20 of the 100 notes in each list, 10 of the 100 lines that the
 * log gets in ten seconds. The log gets the same note only once. NOTE_ALWAYS is for notes that the operator has caused.
 *
 * Correct clients can cause many *minor* notes, which must not displace the others. So minor notes have their own count
 * of lines, and in a full list they keep only a fifth of the places.
 */
#ifndef PLUGIN_NOTE_QUEUE_H
#define PLUGIN_NOTE_QUEUE_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include <jansson.h>

enum { NOTES_KEPT = 100, NOTES_LOGGED = 1024, NOTES_CLIENTS = 256 };

enum note_audience {
    NOTE_FOR_CLIENT = 1,
    NOTE_FOR_OPERATOR = 2,
    NOTE_URGENT = 4, /* with NOTE_FOR_OPERATOR: the first such note in ten seconds is logged even beyond the limits */
    NOTE_ALWAYS = 8, /* with NOTE_FOR_OPERATOR: it is logged beyond the limits, and again. The caller bounds these */

    NOTE_UNREADABLE = 16, /* with NOTE_FOR_OPERATOR: a message could not be read, so the filter may be right */
    NOTE_MINOR = 32,
    NOTE_EVEN_IF_OFF = 64, /* it is no guess, so plugin_opt_notes does not apply */
};

struct note {
    time_t at_s;
    bool is_sent;             /* to the log */
    bool is_urgent;           /* NOTE_URGENT */
    bool is_unreadable;       /* NOTE_UNREADABLE */
    bool is_minor;            /* NOTE_MINOR */
    char *client;             /* in `texts`, like those below */
    char *subscription;       /* topic?expression; a long one is cut */
    char *text;               /* without control characters */
    struct note *prev, *next; /* utlist: note_queue.for_log */
    char texts[];
};

struct note_list {
    struct note *at[NOTES_KEPT]; /* the oldest first */
    uint32_t n;
    uint8_t n_made_of[NOTES_CLIENTS]; /* since the last TICK, by the hash of the client's identifier */
};

/* Lines in the log since note_queue.since_s. */
struct note_lines {
    unsigned n;
    uint8_t n_of[NOTES_CLIENTS]; /* by the hash of the client's identifier */
};

struct note_queue {
    bool is_off;                   /* plugin_opt_notes none */
    bool is_sending;               /* drop new notes: log lines are messages too, and could cause more */
    bool publish;                  /* clients get their notes on $SYS */
    uint64_t count;                /* of the operator's notes, since the start or the last resetStats */
    struct note_list kept;         /* for the operator */
    struct note_list for_clients;  /* until the next TICK */
    struct note *for_log;          /* those with NOTE_ALWAYS, until the next TICK */
    uint32_t logged[NOTES_LOGGED]; /* hashes of notes that the log has; new ones replace old ones */
    time_t since_s;                /* when the counts of lines began */
    struct note_lines lines;       /* of notes that are not minor */
    struct note_lines minor_lines;
    bool has_urgent_line; /* among them */
};

/* Free everything. */
void note_queue_deinit(struct note_queue *notes);

/* Say something about a subscription. `text` is one sentence without a full stop. All arguments are borrowed.
 * `audience` is a sum of enum note_audience. It is sent in the next TICK, so this can be called in the middle of a
 * delivery. Without memory there is no note. */
void note_queue_add(struct note_queue *notes, const char *client_id, const char *subscription, const char *text,
                    unsigned audience);

/* Send the new notes. Call this at each TICK. */
void note_queue_tick(struct note_queue *notes, time_t now_s);

/* A note as JSON: client, subscription, text and perhaps unreadable. New; NULL: out of memory. */
json_t *note_json(const struct note *note);

#endif
