/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Notes on misspelt fields after mean:, min:, max:, except: and only:. Such a filter still matches, so nothing else shows
 * the mistake. A field is misspelt if no message has it, and one has a field with nearly that name. After per:, it
 * is enough that no message has it.
 */
#ifndef CLI_MISSPELT_H
#define CLI_MISSPELT_H

#include "cli/playback.h"

enum { MISSPELT_MAX_FIELDS = 8 }; /* further ones are not examined */

/* Begin with zeros. */
struct misspelt {
    unsigned n_messages;
    struct misspelt_field {
        bool was_found;
        struct sf_sentence note;
    } fields[MISSPELT_MAX_FIELDS];
    struct misspelt_per {
        uint8_t found;    /* see dryrun/notes.h */
        size_t n_lacking; /* messages since `found` last grew */
        bool names_meant; /* `note` names the field that was probably meant */
        bool is_needed;   /* a message without the field was of the kind that the filter is about */
        struct sf_sentence note;
    } per;
};

/* Look at the message that `playback` has just read. After enough messages, this prints the notes. If it
 * `is_recorded`, that on per: waits for the end. */
void misspelt_watch(struct misspelt *misspelt, struct playback *playback, bool is_recorded);

/* Print the notes that have not been printed yet. */
void misspelt_conclude(struct misspelt *misspelt);

#endif
