/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Tries a path on a payload, so that a note proposes only a path that has a value. */
#include "filter/eval/message.h"
#include "filter/explain/notes.h"

bool sf_path_test_open(struct sf_text payload, const struct sf_buffer *path,
                       struct sf_path_test *test) {
    if (path->failed || path->bytes > SF_MAX_TESTED_PATH_BYTES) {
        return false;
    }
    struct sf_buffer text = {.arena = path->arena};
    sf_buffer_add_string(&text, "sql:");
    for (size_t i = 0; i < path->bytes; i++) {
        sf_buffer_add_char(&text, path->data[i]);
        sf_buffer_add_string(&text, path->data[i] == '%' ? "25" : "");
    }
    sf_buffer_add_string(&text, " IS NOT NULL");
    test->schema = sf_schema_new();
    if (text.failed || test->schema == NULL ||
        sf_compile(test->schema, NULL, text.data, text.bytes, &test->filter, NULL) != SF_OK) {
        return false;
    }
    test->message = sf_message_new(test->schema);
    if (test->message == NULL || sf_message_reset(test->message) != SF_OK) {
        return false;
    }
    (void)sf_message_set_payload(test->message, payload.data, payload.bytes);
    return true;
}

void sf_path_test_close(struct sf_path_test *test) {
    sf_message_free(test->message);
    sf_filter_unref(test->filter);
    sf_schema_free(test->schema);
}

bool sf_notes_has_path(struct sf_arena *arena, struct sf_message *message, struct sf_text path) {
    message = sf_message_whole(message);
    const struct sf_text payload = {message->json.text, message->json.bytes};
    struct sf_buffer text = {.arena = arena};
    struct sf_path_test test = {0};
    sf_buffer_add(&text, path.data, path.bytes);
    const bool has_value =
        sf_path_test_open(payload, &text, &test) && sf_eval(test.filter, test.message) == SF_TRUE;
    sf_path_test_close(&test);
    return has_value;
}
