/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Reads standard input line by line. */
#include "cli/cli.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum cli_exit bad_line(const struct line *line, const char *format, ...) {
    char text[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    complain("line %zu: %s", line->number, text);
    return CLI_DATA;
}

struct sf_text line_content(const struct line *line) {
    struct sf_text text = {line->text, line->bytes};
    text.bytes -= text.data[text.bytes - 1] == '\n';
    text.bytes -= text.bytes > 0 && text.data[text.bytes - 1] == '\r';
    return text;
}

/* More than the largest message of MQTT takes, with every character escaped. */
#define MAX_LINE_BYTES ((size_t)2 << 30)

/* The program that unpacks a file which begins with this line. NULL: it is not compressed. */
static const char *find_unpacker(const struct line *line) {
    static const struct {
        const char *magic, *program;
    } formats[] = {
        {"\x1F\x8B", "zcat"},
        {"BZh91AY", "bzcat"},
        {"\xFD"
         "7zXZ",
         "xzcat"},
        {"PK\x03\x04", "funzip"},
        {"\x28\xB5\x2F\xFD", "zstdcat"},
        {"\x04\x22\x4D\x18", "lz4cat"},
    };
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        if (sf_text_starts_with((struct sf_text){line->text, line->bytes}, formats[i].magic)) {
            return formats[i].program;
        }
    }
    return NULL;
}

/* Pass a line on as its author sees it. Windows programs write a byte order mark before the first one, or UTF-16. If files
 * were joined, each can have one. */
static enum cli_exit take_line(const struct line *sent, take_line_fn *take, void *user) {
    static const char mark[] = "\xEF\xBB\xBF";
    struct line line = *sent;
    if (line.number == 1 &&
        (strncmp(line.text, "\xFF\xFE", 2) == 0 || strncmp(line.text, "\xFE\xFF", 2) == 0)) {
        return bad_line(&line, "this is UTF-16, as PowerShell writes it; save it as UTF-8");
    }
    const char *unpacker = line.number == 1 ? find_unpacker(&line) : NULL;
    if (unpacker) {
        return bad_line(&line, "this is compressed; pipe it through %s", unpacker);
    }
    if (line.bytes > MAX_LINE_BYTES) {
        return bad_line(&line, "this is longer than any message; are there no line feeds?");
    }
    if (strncmp(line.text, mark, strlen(mark)) == 0) {
        line.text += strlen(mark);
        line.bytes -= strlen(mark);
    }
    return strspn(line.text, " \t\r\n") == line.bytes ? CLI_OK : take(user, &line);
}

enum cli_exit read_lines(FILE *in, take_line_fn *take, void *user) {
    struct line line = {0};
    size_t capacity = 0;
    enum cli_exit result = CLI_OK;
    ssize_t bytes;
    /* stop if the output fails; main() reports that */
    while (result == CLI_OK && output_error() == 0 &&
           (bytes = getline(&line.text, &capacity, in)) >= 0) {
        line.number++;
        line.bytes = (size_t)bytes;
        result = take_line(&line, take, user);
    }
    if (result == CLI_OK && output_error() == 0 && !feof(in)) {
        complain("line %zu: %s", line.number + 1, strerror(errno));
        result = errno == ENOMEM ? CLI_NOMEM : CLI_IO;
    }
    free(line.text);
    return result;
}
