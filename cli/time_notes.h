/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Notes of grep on filters that read a time. The time of a line is the clock for AGE, and can be a field as well.
 */
#ifndef CLI_TIME_NOTES_H
#define CLI_TIME_NOTES_H

#include "cli/playback.h"

/* Begin with zeros. */
struct time_notes {
    bool told_present, told_own_clock, told_change;
};

/* Look at the message that `playback` has just read. `is_recorded`: it is from a regular file. */
void time_notes_watch(struct time_notes *notes, struct playback *playback, bool is_recorded);

/* If the filter seems to mean the time column of this row, but misses it, write why. */
void time_notes_write_column(struct playback *playback, sf_note_fn *write, void *user);

#endif
