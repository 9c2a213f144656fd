/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A program that was built with the header of version 1.1.0, which is in this folder, and runs with the library of today. It
 * calls the functions that this version added. */
#undef NDEBUG
#include <subfilter.h>

#include <assert.h>
#include <string.h>

static char written[256];

static void write_text(void *user, const char *text, size_t bytes) {
    (void)user;
    assert(strlen(written) + bytes < sizeof written);
    strncat(written, text, bytes);
}

static struct sf_filter *compile(struct sf_schema *schema, const char *text) {
    struct sf_filter *filter = NULL;
    assert(sf_compile_delivery(schema, NULL, text, strlen(text), &filter, NULL) == SF_OK);
    return filter;
}

static void bind(struct sf_message *message, const char *payload) {
    written[0] = '\0';
    assert(sf_message_reset(message) == SF_OK);
    sf_message_set_payload(message, payload, strlen(payload));
}

static void check_values(struct sf_schema *schema, struct sf_message *message) {
    static const struct {
        const char *payload;
        enum sf_content content;
    } rows[] = {
        {"{}", SF_CONTENT_MISSING},         {"{\"a\":1}", SF_CONTENT_NUMBER},
        {"{\"a\":null}", SF_CONTENT_NULL},  {"{\"a\":", SF_CONTENT_UNREADABLE},
        {"{\"a\":\"x\"}", SF_CONTENT_TEXT},
    };
    struct sf_filter *filter = compile(schema, "every:60s&get:.a&.a=x");
    uint32_t field = sf_filter_field(filter, 0);
    const char *text = NULL;
    size_t bytes = 0;
    assert(strcmp(sf_filter_text(filter, NULL), "every:1m&get:.a&kv:.a=x") == 0);
    assert(sf_filter_field(filter, 1) == SF_NO_FIELD);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        bind(message, rows[i].payload);
        assert(sf_read_text(message, field, &text, &bytes) == rows[i].content);
    }
    assert(bytes == 1 && text[0] == 'x');
    assert(sf_read_json(message, field, &text, &bytes) == SF_CONTENT_TEXT && bytes == 3);
    assert(sf_write_payload(filter, message, write_text, NULL) == SF_CONTENT_TEXT);
    assert(strcmp(written, "x") == 0);
    assert(sf_eval_payload(filter, message, "{\"a\":\"y\"}", 9) == SF_FALSE);
    sf_filter_unref(filter);
}

static void check_advice(struct sf_schema *schema, struct sf_message *message) {
    static const char payload[] = "{\"humidity\":85}";
    struct sf_filter *filter = compile(schema, "humidity>80");
    bool reads_message = false;
    bind(message, payload);
    assert(sf_eval(filter, message) == SF_UNKNOWN);
    sf_filter_write_missing(filter, message, payload, strlen(payload), true, write_text, NULL);
    assert(strstr(written, ".humidity") != NULL);
    assert(sf_rule_reads_message(filter, &reads_message) == SF_OK && reads_message);
    sf_filter_unref(filter);
}

int main(void) {
    _Static_assert(SF_VERSION_NUMBER == 10100, "the released header");
    struct sf_schema *schema = sf_schema_new();
    struct sf_message *message = sf_message_new(schema);
    check_values(schema, message);
    check_advice(schema, message);
    sf_message_free(message);
    sf_schema_free(schema);
    return 0;
}
