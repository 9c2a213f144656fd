/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: a log as `mosquitto_filter grep -c --format sparkplug` reads it. The first line is the filter. Lines are
 * edited for get: and silent:, and examined for hints, as if they were printed. */
#include <stdlib.h>
#include <string.h>

#include "cli/grep_notes.h"
#include "cli/log/log_detect.h"
#include "cli/playback.h"
#include "tests/fuzz/fuzz.h"

struct run {
    struct playback playback;
    struct grep_notes notes;
    size_t n_messages;
    bool lacks_reason;
};

static enum cli_exit take_line(void *user, const struct line *line) {
    struct run *run = user;
    enum cli_exit result = playback_line(&run->playback, line);
    if (result == CLI_OK) {
        run->n_messages++;
        grep_notes_watch(&run->notes, &run->playback, true);
    }
    run->lacks_reason |= result == CLI_DATA && run->playback.message.fault == NULL;
    return result == CLI_DATA || result == CLI_NO ? CLI_OK : result;
}

static void note_format(void *user, enum format_note note, size_t line) {
    struct run *run = user;
    grep_notes_tell_format(&run->notes, note, line, &run->playback.message);
}

/* Returns what is wrong, or NULL. */
static const char *search(const struct cli *cli, const struct subject *subject, char *log,
                          size_t bytes) {
    struct run run = {0};
    FILE *in = fmemopen(log, bytes, "r");
    if (in == NULL || playback_begin(&run.playback, cli, subject, NULL) != CLI_OK) {
        abort();
    }
    struct log_detector detector = {&run.playback.message, take_line, note_format, &run};
    (void)read_rows(in, log_detector_row_end, log_detector_take, &detector);
    (void)log_detector_end(&detector);
    fclose(in);
    if (playback_end(&run.playback) != CLI_OK) {
        return "a line is lost for lack of memory";
    }
    if (run.lacks_reason) {
        return "a line is left out without a reason";
    }
    return run.playback.n_selected > run.n_messages ? "a line is printed twice" : NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const uint8_t *feed = size == 0 ? NULL : memchr(data, '\n', size - 1);
    if (feed == NULL) {
        return 0;
    }
    const size_t start = (size_t)(feed - data) + 1;
    char *copy = malloc(size);
    if (copy == NULL) {
        abort();
    }
    memcpy(copy, data, size);
    copy[start - 1] = '\0';
    const struct cli cli = {.options = SF_OPTIONS_INIT,
                            .max_payload_bytes = SF_MAX_PAYLOAD_BYTES,
                            .format = &format_all_topics,
                            .count = true,
                            .arguments = &copy,
                            .n_arguments = 1};
    struct subject subject = {0};
    const char *wrong = subject_compile(&subject, &cli, CLI_BAD_FILTER) == CLI_OK
                            ? search(&cli, &subject, copy + start, size - start)
                            : NULL;
    if (wrong != NULL) {
        fuzz_fault(wrong, data, size);
    }
    subject_free(&subject);
    free(copy);
    return 0;
}
