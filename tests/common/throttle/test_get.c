/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The payload that get: makes. */
#include "filter/subfilter.h"
#include "tests/support/runner.h"

#include <string.h>

/* clang-format off */

static const struct {
    const char *get;
    const char *payload; /* the message also has the User Property room=A "1" */
    const char *made; /* NULL: the message is not delivered; "=": as it is */
} rows[] = {
    {".t", "{\"t\":21.50}", "21.50"},
    {".t", "{\"t\":\"a\\\"\\u00e9\"}", "a\"é"},
    {".t", "{\"t\":\"\"}", ""},
    {".t", "{\"t\": {\"a\" : [1, 2]} }", "{\"a\" : [1, 2]}"},
    {".t", "{\"t\":null}", NULL},
    {".t", "{\"u\":1}", NULL},
    {".t", "{\"t\":1", "="},
    {"room", "ON", "A \"1\""},
    {"$payload", " ON ", "ON"},
    {"[1]", "[1,2]", "2"},
    {".t,.u", "{\"u\":1.0,\"t\":\"x\\u00e9\\n\"}", "{\"t\":\"x\\u00e9\\n\",\"u\":1.0}"},
    {".t,.u", "{\"u\":1,\"t\":null}", "{\"u\":1}"},
    {".t,.u", "{\"v\":1}", NULL},
    {".t", "{\"t\":NaN}", "NaN"},
    {".t,.u,.v", "{\"t\":nan,\"u\":+Inf,\"v\":ovf}", "{\"t\":null,\"u\":null,\"v\":null}"},
    {".t,.u,.v", "{\"t\":NaN,\"u\":-Infinity,\"v\":-1}", "{\"t\":null,\"u\":null,\"v\":-1}"},
    {".t", "\xEF\xBB\xBF{\"t\":1}", "1"},
    {".t", "ON", NULL},
    {".a.t,.b[0],room", "{\"a\":{\"t\":true},\"b\":[[]]}", "{\"t\":true,\"0\":[],\"room\":\"A \\u00221\\u0022\"}"},
    {".%22x,.a b", "{\"\\\"x\":1,\"a b\":2}", NULL},
    {".%22x,.a%20b", "{\"\\\"x\":1,\"a b\":2}", "{\"\\u0022x\":1,\"a b\":2}"},
    {".", "{\"a\": [1]}", "{\"a\": [1]}"},
    {".", "\"a\"", "\"a\""},
    {".", "ON", NULL},
    {".", "", NULL},
    {".", "[1,", "="},
    {".v[id:C.T1]", "{\"v\":[{\"id\":\"C.T1\"}]}", "{\"id\":\"C.T1\"}"},
    {"[n:temp].v,[n:light].v", "[{\"n\":\"light\",\"v\":\"a\"},{\"n\":\"temp\",\"v\":21}]", "{\"temp_v\":21,\"light_v\":\"a\"}"},
    {".a.x.v,.b.x.v,.v,.a.u", "{\"a\":{\"x\":{\"v\":1},\"u\":4},\"b\":{\"x\":{\"v\":2}},\"v\":3}", "{\"a_x_v\":1,\"b_x_v\":2,\"v\":3,\"u\":4}"},
};

/* clang-format on */

static void add_text(void *user, const char *text, size_t bytes) {
    strncat(user, text, bytes);
}

static const char *make(const char *get, const char *payload, char made[256]) {
    char text[128] = "get:";
    struct sf_schema *schema = sf_schema_new();
    struct sf_filter *filter;
    strcat(text, get);
    made[0] = '\0';
    if (sf_compile_delivery(schema, NULL, text, strlen(text), &filter, NULL) != SF_OK) {
        sf_schema_free(schema);
        return NULL;
    }
    struct sf_message *message = sf_message_new(schema);
    REQUIRE(message != NULL && sf_message_reset(message) == SF_OK, "out of memory");
    sf_message_add(message, "room", 4, "A \"1\"", 5);
    (void)sf_message_set_payload(message, payload, strlen(payload));
    enum sf_content content = sf_write_payload(filter, message, add_text, made);
    sf_message_free(message);
    sf_filter_unref(filter);
    sf_schema_free(schema);
    return content == SF_CONTENT_TEXT ? made : content == SF_CONTENT_MISSING ? NULL : "=";
}

static void test_payloads(void) {
    for (size_t i = 0; i < N_ROWS(rows); i++) {
        char text[256];
        const char *made = make(rows[i].get, rows[i].payload, text);
        const char *expected = rows[i].made;
        CHECK((made == NULL) == (expected == NULL) && (made == NULL || strcmp(made, expected) == 0),
              "get:%s of %s is %s", rows[i].get, rows[i].payload, made == NULL ? "nothing" : made);
    }
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_payloads),
    };
    return run_tests(argc, argv, cases, N_ROWS(cases));
}
