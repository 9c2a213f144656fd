/* SPDX-License-Identifier: BSD-3-Clause
 *
 * spelling_notes: the engine's notes advise a filter as it stands after the topic. If the client has put its filter
 * first, a / in that advice would end it, so it must be written as %2F.
 */
#ifndef DRYRUN_SPELLING_NOTES_H
#define DRYRUN_SPELLING_NOTES_H

#include "filter/subfilter.h"

struct spelling_notes {
    const char *entry; /* the subscription as the client sent it, NUL-terminated */
    sf_write_fn *write;
    void *user;
};

/* An sf_write_fn for a struct spelling_notes. It passes each note on, with its advice in the spelling of the entry. */
void spelling_notes_write(void *user, const char *text, size_t bytes);

#endif
