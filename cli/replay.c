/* SPDX-License-Identifier: BSD-3-Clause */
#include "cli/replay.h"

#include "filter/base/buffer.h"
#include "filter/host.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* ---- time stamps ----------------------------------------------------------------------------------------------- */

/* Days since 1970 in the Gregorian calendar. March is the first month, so that leap days are at the end of a year. */
static int64_t days_of(int year, int month, int day) {
    int64_t y = month > 2 ? year : year - 1;
    int64_t m = month > 2 ? month - 3 : month + 9;
    return y * 365 + y / 4 - y / 100 + y / 400 + (153 * m + 2) / 5 + day - 719469;
}

/* Read a time such as 2026-12-17T08:14:13.077448+0100, in milliseconds since 1970. */
static bool parse_time(const char *text, uint64_t *ms_out) {
    int year, month, day, hour, minute, second, bytes = 0;
    int zone_hours = 0, zone_minutes = 0;
    if (sscanf(text, "%4d-%2d-%2dT%2d:%2d:%2d%n", &year, &month, &day, &hour, &minute, &second,
               &bytes) != 6 ||
        year < 1970 || month < 1 || month > 12) {
        return false;
    }
    text += bytes;
    int64_t fraction_ms = 0;
    for (int64_t unit = 100; *text == '.' || (*text >= '0' && *text <= '9'); text++) {
        fraction_ms += *text == '.' ? 0 : (*text - '0') * unit;
        unit /= *text == '.' ? 1 : 10;
    }
    bool has_zone = *text == '+' || *text == '-';
    if (has_zone && sscanf(text + 1, "%2d%*[:]%2d", &zone_hours, &zone_minutes) != 2 &&
        sscanf(text + 1, "%2d%2d", &zone_hours, &zone_minutes) != 2) {
        return false;
    }
    int64_t zone_s = (zone_hours * 60 + zone_minutes) * 60 * (*text == '-' ? -1 : 1);
    int64_t s = days_of(year, month, day) * 86400 + hour * 3600 + minute * 60 + second - zone_s;
    *ms_out = (uint64_t)(s * 1000 + fraction_ms);
    return s >= 0;
}

/* When a message came. Without a time stamp it is now. False: the time stamp is something else. */
static bool read_time(const struct log_record_value *stamp, uint64_t *ms_out) {
    char text[64] = {0};
    if (stamp->json.data) {
        memcpy(text, stamp->text.data, stamp->text.bytes < sizeof text ? stamp->text.bytes : 0);
        return parse_time(text, ms_out);
    }
    struct timespec now = {0};
    clock_gettime(CLOCK_REALTIME, &now);
    *ms_out = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
    return true;
}

/* ---- lines that have changed ----------------------------------------------------------------------------------- */

/* A part of a line, and what stands there instead. */
struct edit {
    struct sf_text old;
    struct sf_buffer new;
};

static int compare_places(const void *a, const void *b) {
    const struct edit *first = a;
    const struct edit *second = b;
    return first->old.data < second->old.data ? -1 : first->old.data > second->old.data;
}

/* A copy of a line, without its line feed. NULL: out of memory. */
static char *copy_with(const struct line *line, struct edit *edits, size_t n_edits) {
    size_t left = line->bytes - (line->text[line->bytes - 1] == '\n' ? 1 : 0);
    size_t bytes = left + 1;
    bool has_failed = false;
    for (size_t i = 0; i < n_edits; i++) {
        bytes += edits[i].new.bytes;
        has_failed |= edits[i].new.failed;
    }
    char *copy = has_failed ? NULL : malloc(bytes);
    if (!copy) {
        return NULL;
    }
    qsort(edits, n_edits, sizeof *edits, compare_places);
    const char *from = line->text;
    char *to = copy;
    for (size_t i = 0; i < n_edits; i++) {
        size_t before = (size_t)(edits[i].old.data - from);
        memcpy(to, from, before);
        memcpy(to + before, edits[i].new.data, edits[i].new.bytes);
        to += before + edits[i].new.bytes;
        from += before + edits[i].old.bytes;
        left -= before + edits[i].old.bytes;
    }
    memcpy(to, from, left);
    to[left] = '\0';
    return copy;
}

static bool is_container(struct sf_text json) {
    return json.data != NULL && (json.data[0] == '{' || json.data[0] == '[');
}

/* Go to the end of an array or object, to add something there. */
static void go_to_end(struct edit *edit, struct sf_text container) {
    const char *end = container.data + container.bytes - 1;
    const char *last = end - 1;
    while (sf_is_space(*last)) {
        last--;
    }
    edit->old = (struct sf_text){end, 0};
    sf_buffer_add_string(&edit->new, last == container.data ? "" : ",");
}

/* Add the User Property silent where mosquitto_sub prints it. */
static void add_silence(struct edit *edit, const struct log_record *record, unsigned seconds) {
    const struct sf_text list = record->values[LOG_USER_PROPERTIES].json;
    const struct sf_text properties = record->values[LOG_PROPERTIES].json;
    const struct sf_text topic = record->values[LOG_TOPIC].json;
    if (is_container(list)) {
        bool is_object = list.data[0] == '{'; /* mosquitto_sub 2.0 */
        go_to_end(edit, list);
        sf_buffer_print(&edit->new, is_object ? "\"silent\":\"%u\"" : "{\"silent\":\"%u\"}",
                        seconds);
    } else if (is_container(properties)) {
        go_to_end(edit, properties);
        sf_buffer_print(&edit->new, "\"user-properties\":[{\"silent\":\"%u\"}]", seconds);
    } else {
        edit->old = (struct sf_text){topic.data + topic.bytes, 0};
        sf_buffer_print(&edit->new, ",\"properties\":{\"user-properties\":[{\"silent\":\"%u\"}]}",
                        seconds);
    }
}

/* ---- the value that get: delivers ------------------------------------------------------------------------------ */

struct value {
    struct sf_buffer *json; /* a string as mosquitto_sub prints it: bytes that are not UTF-8 stay */
    size_t bytes;           /* of the value */
};

static void add_escaped(void *user, const char *text, size_t bytes) {
    static const char letters[] = {['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f',
                                   ['\r'] = 'r', ['"'] = '"',  ['\\'] = '\\'};
    struct value *value = user;
    for (size_t i = 0; i < bytes; i++) {
        unsigned char c = (unsigned char)text[i];
        if (c < sizeof letters && letters[c] != '\0') {
            const char escape[] = {'\\', letters[c]};
            sf_buffer_add(value->json, escape, sizeof escape);
        } else if (c < ' ') {
            sf_buffer_print(value->json, "\\u%04x", c);
        } else {
            sf_buffer_add_char(value->json, text[i]);
        }
    }
    value->bytes += bytes;
}

/* ---- copies of a message --------------------------------------------------------------------------------------- */

/* A message with all that is needed to print it. */
struct own {
    const struct replay *replay;
    const struct line *line;
    const struct log_record *record;
    struct sf_message *message;
};

/* Put the value of get: in the place of the payload. Returns the number of edits. */
static size_t edit_payload(const struct own *own, struct edit edits[2]) {
    const struct sf_text payload = own->record->values[LOG_PAYLOAD].json;
    const struct sf_text topic = own->record->values[LOG_TOPIC].json;
    struct value value = {.json = &edits[0].new};
    edits[0].old = payload.data ? payload : (struct sf_text){topic.data + topic.bytes, 0};
    edits[1].old = own->record->values[LOG_PAYLOAD_BYTES].json;
    sf_buffer_add_string(value.json, payload.data ? "\"" : ",\"payload\":\"");
    if (sf_write_payload(own->replay->filter, own->message, add_escaped, &value) !=
        SF_CONTENT_TEXT) {
        return 0;
    }
    sf_buffer_add_char(value.json, '"');
    sf_buffer_print(&edits[1].new, "%zu", value.bytes);
    return edits[1].old.data ? 2 : 1;
}

/* The line as the subscriber gets it. silent_s 0: without the User Property. NULL: out of memory. */
static char *copy_line(const struct own *own, uint32_t silent_s) {
    max_align_t first[32];
    struct sf_arena arena;
    sf_arena_init(&arena, first, sizeof first, SIZE_MAX);
    struct edit edits[3] = {{.new.arena = &arena}, {.new.arena = &arena}, {.new.arena = &arena}};
    size_t n_edits = 0;
    if (silent_s > 0) {
        add_silence(&edits[n_edits++], own->record, silent_s);
    }
    n_edits += edit_payload(own, edits + n_edits);
    char *copy = copy_with(own->line, edits, n_edits);
    sf_arena_deinit(&arena);
    return copy;
}

/* ---- the host of a throttle -------------------------------------------------------------------------------------- */

static void *copy_waiting(const void *user) {
    const struct own *own = user;
    return copy_line(own, sf_filter_delivery(own->replay->filter)->silent_s);
}

static void print_copy(void *user, void *text, uint64_t at_ms) {
    struct replay *replay = user;
    (void)at_ms;
    replay->has_printed = true;
    puts(text);
}

enum cli_exit replay_line(struct replay *replay, const struct line *line,
                          const struct log_record *record, struct sf_message *message) {
    uint64_t now_ms = 0;
    if (!read_time(&record->values[LOG_TIME], &now_ms)) {
        return CLI_DATA;
    }
    simulator_advance(&replay->simulator, now_ms);
    const struct sf_text retain = record->values[LOG_RETAIN].text;
    const struct own own = {replay, line, record, message};
    const struct simulator_message published = {
        .topic = record->values[LOG_TOPIC].text,
        .payload = log_record_payload(record),
        .is_retained = sf_text_is_word(retain, "true") || sf_text_is_word(retain, "1"),
        .content = message,
        .own = &own,
    };
    if (simulator_publish(&replay->simulator, &published) != THROTTLE_DELIVER) {
        return CLI_OK;
    }
    char *text = copy_line(&own, 0);
    if (!text) {
        return out_of_memory();
    }
    print_copy(replay, text, now_ms);
    free(text);
    return CLI_OK;
}

enum cli_exit replay_finish(struct replay *replay) {
    bool is_paced = sf_filter_delivery(replay->filter)->every_s > 0;
    simulator_advance(&replay->simulator, is_paced ? THROTTLE_NEVER : replay->simulator.now_ms + 1);
    return CLI_OK;
}

bool replay_begin(struct replay *replay, struct sf_filter *filter) {
    *replay = (struct replay){.filter = filter};
    return simulator_init(&replay->simulator, filter, (struct simulator_settings){0},
                          (struct simulator_receiver){copy_waiting, free, print_copy, replay});
}

void replay_end(struct replay *replay) {
    simulator_deinit(&replay->simulator);
}

/* ---- match ----------------------------------------------------------------------------------------------------- */

static void *copy_nothing(const void *own) {
    (void)own;
    return malloc(1);
}

/* What happens to the first message of a topic. */
static enum throttle_answer offer(struct sf_filter *filter, struct sf_message *message) {
    const struct simulator_receiver receiver = {.copy = copy_nothing, .free = free};
    const struct simulator_message published = {
        .topic.data = "", .payload.data = "", .content = message};
    struct simulator simulator;
    enum throttle_answer answer = THROTTLE_DELIVER;
    if (simulator_init(&simulator, filter, (struct simulator_settings){0}, receiver)) {
        answer = simulator_publish(&simulator, &published);
    }
    simulator_deinit(&simulator);
    return answer;
}

bool options_allow(struct sf_filter *filter, struct sf_message *message) {
    return offer(filter, message) != THROTTLE_DROP;
}

/* Count the bytes, too. */
static void print_part(void *user, const char *text, size_t bytes) {
    size_t *n_printed = user;
    text_print(stdout, text, bytes);
    *n_printed += bytes;
}

void print_options(struct sf_filter *filter, struct sf_message *message) {
    enum throttle_answer answer = offer(filter, message);
    if (answer == THROTTLE_DROP) {
        puts("the message has none of the fields that the options need");
        return;
    }
    if (answer == THROTTLE_WAIT) {
        puts("it arrives when the time of the options is over");
    }
    const struct sf_delivery *delivery = sf_filter_delivery(filter);
    if (delivery && sf_delivery_n(delivery, SF_LIST_GET) > 0) {
        size_t n_printed = 0;
        fputs("get: delivers ", stdout);
        enum sf_content content = sf_write_payload(filter, message, print_part, &n_printed);
        puts(content != SF_CONTENT_TEXT ? "the payload as it is"
             : n_printed == 0           ? "an empty payload"
                                        : "");
    }
}
