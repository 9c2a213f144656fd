/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What test_protobuf_json.py cannot show: which topics have a type, a schema's hash, and failing allocations.
 *
 * A set has 1 files. A file has 2 package, 4 messages and 5 enums. A message has 1 name and 2 fields. A field has 1 name,
 * 3 number, 5 kind, 6 type and 7 default. */
#include "common/config/format_list.h"
#include "common/formats/formats.h"
#include "common/util/topics.h"
#include "tests/support/failing_memory.h"
#include "tests/support/protobuf_text.h"
#include "tests/support/runner.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SET(fields, more) "1{2:'t' 4{1:'M' " fields "} 5{1:'E' 2{1:'A' 2:0} 2{1:'B' 2:1}}" more "}"
#define FIELD_A           "2{1:'a' 3:1 5:5}"
#define FIELD_E           "2{1:'e' 3:2 5:14 6:'.t.E' 7:'B'}"

static char path[] = "/tmp/subfilter-schema-XXXXXX";

static void write_set(struct sf_text bytes) {
    FILE *file = fopen(path, "wb");
    REQUIRE(file != NULL && fwrite(bytes.data, bytes.bytes, 1, file) == 1 && fclose(file) == 0, "%s", path);
}

/* ---- topics ---- */

enum { TOPIC_BYTES = 64 };

/* Long ones begin alike, so that they differ only in their last levels. */
static void draw_topic(uint64_t *random, bool has_wildcards, char text[TOPIC_BYTES]) {
    static const char *const levels[] = {"a", "b", "c", "", "$d", "+", "#"};
    const char *start = test_random(random) % 3 == 0 ? "a/a/a/a/a/a/" : "";
    size_t used = (size_t)snprintf(text, TOPIC_BYTES, "%s", start);
    for (uint64_t n = 1 + test_random(random) % 4; n > 0; n--) {
        const size_t n_choices = !has_wildcards ? 5 : n > 1 ? 6 : 7;
        used += (size_t)snprintf(text + used, TOPIC_BYTES - used, "%s%s", levels[test_random(random) % n_choices],
                                 n > 1 ? "/" : "");
    }
}

static void test_a_topic_has_the_type_of_the_entry_that_covers_it(void) {
    static struct proto_schema schemas[FORMATS_MAX];
    char filters[FORMATS_MAX][TOPIC_BYTES], topic[TOPIC_BYTES];
    struct typed_topic typed[FORMATS_MAX];
    uint64_t random = test_seed();
    for (size_t n = 1; n <= FORMATS_MAX; n++) {
        struct format_topics topics = {.n_typed = n, .typed = typed};
        for (size_t i = 0; i < n; i++) {
            draw_topic(&random, n < 20 || i % 16 == 0, filters[i]);
            typed[i] = (struct typed_topic){filters[i], &schemas[i]};
            REQUIRE(format_topics_index(&topics, &typed[i]), "%s", filters[i]);
        }
        for (int round = 0; round < 200; round++) {
            draw_topic(&random, round % 2, topic);
            size_t first = 0;
            while (first < n && !topic_filter_is_within(topic, filters[first])) {
                first++;
            }
            CHECK(format_topics_find(&topics, topic) == (first < n ? &schemas[first] : NULL), "%s", topic);
        }
        free(topics.index);
    }
}

/* ---- schemas ---- */

static uint64_t hash_of(const char *set) {
    struct fault fault;
    write_set(protobuf(set));
    struct proto_schema *schema = proto_schema_load(path, "t.M", &fault);
    REQUIRE(schema != NULL, "%s: %s", set, fault.reason);
    const uint64_t hash = schema != NULL ? schema->hash : 0;
    proto_schema_free(schema);
    return hash;
}

/* With an equal hash, the broker would keep the JSON of the last message across a reload. */
static void test_the_hash_changes_only_with_the_meaning(void) {
    static const char *const others[] = {
        SET(FIELD_A, ""),
        SET("2{1:'b' 3:1 5:5}" FIELD_E, ""),
        SET("2{1:'a' 3:3 5:5}" FIELD_E, ""),
        SET("2{1:'a' 3:1 5:17}" FIELD_E, ""),
        SET("2{1:'a' 3:1 4:3 5:5}" FIELD_E, ""),
        SET("2{1:'a' 3:1 5:5 9:0} 8{}" FIELD_E, ""),
        SET(FIELD_A "2{1:'e' 3:2 5:14 6:'.t.E' 7:'A'}", ""),
        SET(FIELD_A FIELD_E, "12:'proto3'"),
    };
    const uint64_t usual = hash_of(SET(FIELD_A FIELD_E, ""));
    CHECK(hash_of(SET(FIELD_A FIELD_E, "1:'other.proto' 4{1:'Unused'} 9{1{3:'a comment'}}")) == usual, "the same");
    for (size_t i = 0; i < N_ROWS(others); i++) {
        CHECK(hash_of(others[i]) != usual, "%s", others[i]);
    }
}

/* ---- memory ---- */

static json_t *two_entries(void) {
    write_set(protobuf(SET(FIELD_A FIELD_E, "")));
    return json_pack("[{ssssssss}{ssssssss}]", "topic", "a/#", "format", "protobuf", "schema", path, "message", "t.M",
                     "topic", "b/+", "format", "Protobuf", "schema", path, "message", "t.M");
}

static void test_entries_without_memory_are_refused(void) {
    json_t *list = two_entries();
    bool has_failed = true;
    for (size_t n = 0; has_failed; n++) {
        struct rules rules = {0};
        char error[RULES_ERROR_BYTES] = "";
        const long n_living = memory.n_living;
        memory_arm_one(n);
        const bool is_read = format_list_read(&rules, list, "config.json", error);
        has_failed = memory_disarm();
        CHECK(is_read != has_failed, "allocation %zu", n);
        CHECK(is_read || (strstr(error, "out of memory") != NULL && strstr(error, "protoc") == NULL), "%s", error);
        format_topics_deinit(&rules.formats);
        CHECK(memory.n_living == n_living, "allocation %zu leaks", n);
    }
    json_decref(list);
}

static void test_a_message_without_memory_is_undecodable_until_there_is_some(void) {
    json_t *list = two_entries();
    struct rules rules = {0};
    char error[RULES_ERROR_BYTES];
    REQUIRE(format_list_read(&rules, list, "config.json", error), "%s", error);
    bool has_failed = true;
    for (size_t n = 0; has_failed; n++) {
        const struct sf_text wanted = {"{\"a\":5,\"e\":\"B\"}", 15};
        struct formats formats;
        formats_init(&formats, 100, 0);
        formats.topics = &rules.formats;
        const struct format_input input = {&formats, "a/1", protobuf("1:5")};
        memory_arm_one(n);
        struct sf_decoded got = formats_decode(&input, NULL);
        has_failed = memory_disarm();
        CHECK(got.reason == NULL ? sf_text_equal(got.json, wanted) : got.reason == sf_no_memory, "allocation %zu", n);
        got = formats_decode(&input, NULL);
        CHECK(got.reason == NULL && sf_text_equal(got.json, wanted), "after allocation %zu", n);
        formats_deinit(&formats);
    }
    format_topics_deinit(&rules.formats);
    json_decref(list);
}

int main(int argc, char **argv) {
    static const struct test_case cases[] = {
        TEST(test_a_topic_has_the_type_of_the_entry_that_covers_it),
        TEST(test_the_hash_changes_only_with_the_meaning),
        TEST(test_entries_without_memory_are_refused),
        TEST(test_a_message_without_memory_is_undecodable_until_there_is_some),
    };
    const int fd = mkstemp(path);
    if (fd < 0) {
        return 1;
    }
    close(fd);
    const int status = run_tests(argc, argv, cases, N_ROWS(cases));
    unlink(path);
    return status;
}
