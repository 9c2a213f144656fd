/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/base/note.h"

#include <stdarg.h>
#include <stdio.h>

#include "filter/base/utf8.h"

struct sf_sentence sf_sentence(const char *format, ...) {
    struct sf_sentence out;
    va_list arguments;
    va_start(arguments, format);
    if (vsnprintf(out.text, sizeof out.text, format, arguments) >= (int)sizeof out.text) {
        out.text[sf_utf8_valid_bytes(out.text, sizeof out.text - 1)] = '\0';
    }
    va_end(arguments);
    return out;
}

struct sf_sentence sf_note_sentence(const struct sf_note *note) {
    if (note->proposal == NULL || note->proposal[0] == '\0') {
        return sf_sentence("%s", note->reason);
    }
    const char *joint = note->joint == NULL ? "; " : note->joint;
    return sf_sentence("%s%s%s", note->reason, joint, note->proposal);
}

void sf_note_keep(void *sentence, const struct sf_note *note) {
    if (sentence != NULL) {
        *(struct sf_sentence *)sentence = sf_note_sentence(note);
    }
}
