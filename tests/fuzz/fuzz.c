/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What several fuzz targets need. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "filter/base/utf8.h"
#include "tests/fuzz/fuzz.h"

_Noreturn void fuzz_fault(const char *what, const void *data, size_t size) {
    const unsigned char *bytes = data;
    fprintf(stderr, "FAULT: %s\ninput: \"", what);
    for (size_t i = 0; i < size; i++) {
        if (bytes[i] >= 0x20 && bytes[i] < 0x7F && bytes[i] != '"' && bytes[i] != '\\') {
            fputc(bytes[i], stderr);
        } else {
            fprintf(stderr, "\\%03o",
                    bytes[i]); /* never more than three digits: can be pasted into C */
        }
    }
    fputs("\"\n", stderr);
    abort();
}

static void check_note(void *user, const char *text, size_t bytes) {
    if (bytes == 0 || sf_utf8_valid_bytes(text, bytes) < bytes ||
        memchr(text, '\n', bytes) != NULL) {
        *(const char **)user = "a note is empty, not UTF-8, or more than a line";
    }
}

const char *fuzz_check_notes(const struct sf_filter *filter, const char *text, size_t bytes,
                             struct sf_message *message, const char *payload,
                             size_t payload_bytes) {
    const char *wrong = NULL;
    sf_filter_write_notes(filter, text, bytes, true, check_note, (void *)&wrong);
    (void)sf_eval(filter, message);
    sf_filter_write_missing(filter, message, payload, payload_bytes, true, check_note,
                            (void *)&wrong);
    return wrong;
}
