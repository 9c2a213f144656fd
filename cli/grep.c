/* SPDX-License-Identifier: BSD-3-Clause
 *
 * grep: reads what `mosquitto_sub -F %j` prints, and writes the lines whose message matches an expression.
 *
 *     {"topic":"t","qos":0,"retain":false,"payloadlen":2,"payload":"hi",
 *      "properties":{"content-type":"text/plain","user-properties":[{"room":"A"},{"room":"B"}]}}
 *
 * mosquitto_sub 2.0 differs: "retain" is 0 or 1, and "user-properties" is one object.
 */
#define _GNU_SOURCE /* memmem */

#include "cli/cli.h"
#include "cli/log_record.h"
#include "cli/replay.h"
#include "filter/host.h"

#include <jansson.h>

#include <stdlib.h>
#include <string.h>

enum { MAX_NAMED = 5 }; /* lines that are left out */

struct search {
    const struct sf_filter *filter; /* NULL: all messages match */
    struct sf_message *message;
    struct log_record record; /* the line of the message */
    struct replay *replay;    /* NULL: the filter has no options */
    bool found;
    bool notes_length; /* the filter reads payloads, and none was too long so far */
    size_t n_read;
    size_t n_left_out;
    const char *fault; /* of a line that cannot be read */
    bool is_wrong;     /* there was such a line, and it was not only cut off */
};

/* This is ordinary: the end of a log that is being written, or of a recording that was killed. */
static const char cut_off[] = "the message is cut off";
static const char not_printed[] = "this is not what mosquitto_sub -F %j prints";

/* ---- the message ---- */

static void set_text(struct sf_message *message, const struct log_record_value *value,
                     void (*set)(struct sf_message *message, const char *text, size_t bytes)) {
    if (log_record_is_string(value)) {
        set(message, value->text.data, value->text.bytes);
    }
}

static void add_properties(struct sf_message *message, json_t *members) {
    const char *name;
    json_t *value;
    json_object_foreach(members, name, value) {
        if (json_is_string(value)) {
            sf_message_add(message, name, strlen(name), json_string_value(value),
                           json_string_length(value));
        }
    }
}

/* `properties` must live as long as the message. */
static void bind_message(struct sf_message *message, const struct log_record *record,
                         json_t *properties) {
    const struct log_record_value *values = record->values;
    const struct sf_text retain = values[LOG_RETAIN].text;
    const struct sf_text payload = log_record_payload(record);
    size_t i;
    json_t *members;
    set_text(message, &values[LOG_TOPIC], sf_message_set_topic);
    set_text(message, &values[LOG_CONTENT_TYPE], sf_message_set_content_type);
    set_text(message, &values[LOG_RESPONSE_TOPIC], sf_message_set_response_topic);
    sf_message_set_qos(message, (int)log_record_number(&values[LOG_QOS]));
    sf_message_set_retain(message, sf_text_is_word(retain, "true") || sf_text_is_word(retain, "1"));
    /* mosquitto_sub prints a payload up to its first NUL. Mostly this is the end of a text, so the rest is not missed. */
    sf_message_set_payload_bytes(message, values[LOG_PAYLOAD_BYTES].json.data
                                              ? log_record_number(&values[LOG_PAYLOAD_BYTES])
                                              : payload.bytes);
    add_properties(message, properties);
    json_array_foreach(properties, i, members) {
        add_properties(message, members);
    }
    sf_message_set_payload(message, payload.data, payload.bytes);
}

/* ---- the search ---- */

static void write_line(const struct line *line) {
    fwrite(line->text, 1, line->bytes, stdout);
    if (line->text[line->bytes - 1] != '\n') {
        putchar('\n');
    }
}

static enum cli_exit print_if_it_matches(struct search *search, const struct line *line) {
    if (!search->filter || sf_eval(search->filter, search->message) == SF_TRUE) {
        write_line(line);
        search->found = true;
    }
    return CLI_OK;
}

/* Read the message of a line. If that is CLI_DATA, `fault` says why. */
static enum cli_exit read_message(struct search *search, const struct line *line,
                                  json_t **properties_out) {
    const struct log_record_value *values = search->record.values;
    enum cli_exit result = log_record_read(&search->record, line);
    const struct sf_text list = values[LOG_USER_PROPERTIES].json;
    *properties_out = list.data ? json_loadb(list.data, list.bytes, 0, NULL) : json_array();
    search->fault =
        result == CLI_DATA && log_record_is_cut_off(&search->record) ? cut_off : not_printed;
    if (result == CLI_OK && (!*properties_out || !log_record_is_string(&values[LOG_TOPIC]))) {
        return CLI_DATA;
    }
    return result == CLI_OK && sf_message_reset(search->message) != SF_OK ? out_of_memory()
                                                                          : result;
}

/* Such a message may be missing in what is printed, so say it once. */
static void note_length(struct search *search, const struct line *line) {
    if (search->notes_length && log_record_payload(&search->record).bytes > SF_MAX_PAYLOAD_BYTES) {
        search->notes_length = false;
        complain(
            "note: line %zu: filters do not read payloads above %d bytes, unless the broker has a "
            "higher plugin_opt_max_payload_bytes",
            line->number, SF_MAX_PAYLOAD_BYTES);
    }
}

static enum cli_exit search_message(struct search *search, const struct line *line) {
    json_t *properties = NULL;
    enum cli_exit result = read_message(search, line, &properties);
    if (result == CLI_OK) {
        bind_message(search->message, &search->record, properties);
        note_length(search, line);
        search->fault = "\"tst\" is not a time as mosquitto_sub prints it";
        result = search->replay
                     ? replay_line(search->replay, line, &search->record, search->message)
                     : print_if_it_matches(search, line);
    }
    search->n_read += result == CLI_OK;
    json_decref(properties);
    return result;
}

/* ---- damaged lines ---- */

/* Name a line that is left out. It says nothing about the others, unless none can be read. */
static enum cli_exit leave_out(struct search *search, const struct line *line) {
    bool is_open = strspn(line->text, "{[ \r\n") == line->bytes;
    search->is_wrong |= search->fault != cut_off || is_open;
    if (++search->n_left_out <= MAX_NAMED) {
        complain("line %zu is left out: %s", line->number,
                 is_open ? "a message must be on one line, as jq -c writes it" : search->fault);
    }
    return search->n_read == 0 && (is_open || search->n_left_out == MAX_NAMED) ? CLI_DATA : CLI_OK;
}

/* The length of the text up to where another recording begins. */
static size_t length_of_recording(const char *text, size_t bytes) {
    static const char start[] = "{\"tst\":";
    const char *next = bytes > 0 ? memmem(text + 1, bytes - 1, start, sizeof start - 1) : NULL;
    return next ? (size_t)(next - text) : bytes;
}

/* A recording that was killed may end in the middle of a line, and the next one goes on there. */
static enum cli_exit search_line(void *user, const struct line *line) {
    struct search *search = user;
    struct line part = *line;
    enum cli_exit result = search_message(search, line);
    if (result != CLI_DATA) {
        return result;
    }
    result = CLI_OK;
    for (size_t left = line->bytes; left > 0 && result == CLI_OK; left -= part.bytes) {
        part.text = line->text + line->bytes - left;
        part.bytes = length_of_recording(part.text, left);
        result = search_message(search, &part);
        result = result == CLI_DATA ? leave_out(search, &part) : result;
    }
    return result;
}

/* Search standard input. With options, replay it. */
static enum cli_exit search_input(struct search *search, struct sf_filter *filter) {
    struct replay replay;
    if (!filter || !sf_filter_delivery(filter)) {
        return read_lines(stdin, search_line, search);
    }
    enum cli_exit result = replay_begin(&replay, filter) ? CLI_OK : out_of_memory();
    search->replay = &replay;
    result = result == CLI_OK ? read_lines(stdin, search_line, search) : result;
    result = result == CLI_OK ? replay_finish(&replay) : result;
    search->found = replay.has_printed;
    replay_end(&replay);
    return result;
}

static enum cli_exit end_search(const struct search *search) {
    if (search->n_left_out > MAX_NAMED) {
        complain("%zu lines are left out", search->n_left_out);
    }
    return search->is_wrong ? CLI_DATA : search->found ? CLI_OK : CLI_NO;
}

enum cli_exit command_grep(const struct cli *cli) {
    struct subject subject = {0};
    struct search search = {0};
    enum cli_exit result = subject_compile(&subject, cli, CLI_BAD_FILTER);
    if (result == CLI_OK) {
        search.filter = subject.filter;
        search.notes_length = sf_schema_reads_payload(subject.schema);
        search.message = sf_message_new(subject.schema);
        result = search.message ? log_record_init(&search.record) : out_of_memory();
    }
    if (result == CLI_OK) {
        result = search_input(&search, subject.filter);
    }
    if (result == CLI_OK) {
        result = end_search(&search);
    }
    log_record_deinit(&search.record);
    sf_message_free(search.message);
    subject_free(&subject);
    return result;
}
