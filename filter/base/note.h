/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A note on a likely mistake. It stays in parts until it is printed, so that no code depends on its wording. */
#ifndef SUBFILTER_NOTE_H
#define SUBFILTER_NOTE_H

struct sf_note {
    const char *reason;   /* what is wrong */
    const char *proposal; /* what to write instead, as it stands after topic?. NULL or "": none */
    enum sf_note_kind {
        SF_NOTE_OTHER,
        SF_NOTE_CORRECTION,  /* the proposal ends with the user's whole filter, corrected */
        SF_NOTE_SQL_EXAMPLE, /* it has an example with sql:, which a rule would refuse */
        SF_NOTE_QUANTITY,    /* a value has a unit or a comma */
        SF_NOTE_BARE_NUMBER, /* the same, and only the publisher can help */
        SF_NOTE_MISSING,     /* the payload lacks `field` */
    } kind;
    const char *field;
    const char *joint; /* between reason and proposal. NULL: a semicolon */
};

/* `note` and its texts are valid until this returns. */
typedef void sf_note_fn(void *user, const struct sf_note *note);

struct sf_sentence {
    char text[768];
};

/* Like printf. A text that is too long is cut after a whole character. */
struct sf_sentence sf_sentence(const char *format, ...) __attribute__((format(printf, 1, 2)));
#define SF_FORMAT(...) (sf_sentence(__VA_ARGS__).text) /* valid until the end of the statement */

/* A note as people read it. */
struct sf_sentence sf_note_sentence(const struct sf_note *note);

/* An sf_note_fn that keeps the last note in a struct sf_sentence. If that is NULL, it ignores notes. */
void sf_note_keep(void *sentence, const struct sf_note *note);

#endif
