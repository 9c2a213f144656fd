/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/dryrun/spelling_notes.h"

#include "filter/base/subscription.h"

#include <stdlib.h>
#include <string.h>

/* Where the advice of a note begins: at "write" or "written". The length of the note: it has none. */
static size_t find_advice(struct sf_text note) {
    size_t at = 0;
    while (at < note.bytes && !sf_text_starts_with(sf_text_from(note, at), " writ")) {
        at++;
    }
    return at;
}

void spelling_notes_write(void *user, const char *text, size_t bytes) {
    const struct spelling_notes *notes = user;
    const struct sf_text note = {text, bytes};
    if (!sf_subscription_has_filter_first(sf_text_of(notes->entry))) {
        notes->write(notes->user, text, bytes);
        return;
    }
    const size_t advice = find_advice(note);
    if (advice > 0 && text[advice - 1] == ';' && sf_subscription_may_be_cut(sf_text_of(notes->entry), false)) {
        bytes = advice - 1; /* the advice would correct only a part of the filter */
    }
    char *escaped = malloc(3 * bytes + 1);
    if (escaped == NULL) {
        return;
    }
    char *end = escaped;
    for (size_t i = 0; i < bytes; i++) {
        if (text[i] == '/' && i > advice) {
            end = stpcpy(end, "%2F");
        } else {
            *end++ = text[i];
        }
    }
    notes->write(notes->user, escaped, (size_t)(end - escaped));
    free(escaped);
}
