/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/support/fixture.h"
#include "tests/support/runner.h"

#include <string.h>

struct fixture fixture;

static void close_fixture(void *user) {
    (void)user;
    if (fixture.schema == NULL) {
        return;
    }
    sf_message_free(fixture.message);
    for (size_t i = 0; i < fixture.n_filters; i++) {
        sf_filter_unref(fixture.filters[i]);
    }
    CHECK(sf_schema_names(fixture.schema) == 0 && !sf_schema_reads_payload(fixture.schema), "%s",
          "something is still read");
    sf_schema_free(fixture.schema);
    fixture = (struct fixture){0};
}

void open_fixture(void) {
    close_fixture(NULL);
    fixture.schema = sf_schema_new();
    REQUIRE(fixture.schema != NULL, "%s", "memory");
    fixture.message = sf_message_new(fixture.schema);
    test_defer(close_fixture, NULL);
    REQUIRE(fixture.message != NULL, "%s", "memory");
}

struct sf_filter *compile(const char *text) {
    struct sf_filter *filter = NULL;
    struct sf_error error = {.text = ""};
    enum sf_status status = sf_compile(fixture.schema, NULL, text, strlen(text), &filter, &error);
    REQUIRE(status == SF_OK, "%s: %s", text, error.text);
    fixture.filters[fixture.n_filters++] = filter;
    return filter;
}

void reset(void) {
    REQUIRE(sf_message_reset(fixture.message) == SF_OK, "%s", "memory");
}
