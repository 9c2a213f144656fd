/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/fuzz/proto_world.h"

#include "common/formats/proto_json.h"
#include "filter/base/utf8.h"
#include "tests/fuzz/excerpts.h"
#include "tests/fuzz/fuzz.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { MAX_JSON_BYTES = 4096 };

struct proto_schema *proto_world_load(struct sf_text set) {
    static FILE *file;
    char path[40];
    struct fault fault;
    if (file == NULL && (file = tmpfile()) == NULL) {
        abort();
    }
    if (pwrite(fileno(file), set.data, set.bytes, 0) < 0 ||
        ftruncate(fileno(file), (off_t)set.bytes) != 0) {
        abort();
    }
    snprintf(path, sizeof path, "/dev/fd/%d", fileno(file));
    struct proto_schema *schema = proto_schema_load(path, "t.M", &fault);
    if (schema == NULL && strstr(fault.reason, ".proto'") == NULL) {
        fuzz_fault("a refusal lacks the command", set.data, set.bytes);
    }
    return schema;
}

static bool is_json(const struct json_writer *out) {
    json_error_t error;
    json_t *parsed = json_loadb(out->text, out->used,
                                JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, &error);
    const bool is_good = parsed != NULL || json_error_code(&error) == json_error_null_byte_in_key;
    json_decref(parsed);
    return is_good;
}

struct input {
    const struct proto_schema *schema;
    struct sf_text payload;
    void *scratch;
};

static void decode(struct json_writer *out, const void *user) {
    const struct input *input = user;
    proto_write_json(out, input->schema, input->payload, input->scratch);
}

/* Each buffer is a block of its own, so that the sanitizers see its end. */
void proto_world_decode(const struct proto_schema *schema, struct sf_text payload) {
    struct json_writer out = {.text = malloc(MAX_JSON_BYTES), .capacity = MAX_JSON_BYTES};
    void *scratch = malloc(proto_scratch_bytes(schema, payload.bytes));
    if (out.text == NULL) {
        abort();
    }
    proto_write_json(&out, schema, payload, scratch);
    const char *reason = out.fault.reason;
    if (out.fault.is_set ? !sf_utf8_is_valid((struct sf_text){reason, strlen(reason)})
                         : !is_json(&out)) {
        fuzz_fault("the result is neither JSON nor a reason", payload.data, payload.bytes);
    }
    excerpts_check(payload, decode, &(struct input){schema, payload, scratch});
    free(scratch);
    free(out.text);
}
