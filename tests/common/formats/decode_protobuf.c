/* SPDX-License-Identifier: BSD-3-Clause
 *
 * decode_protobuf SCHEMA MESSAGE: reads payloads as lines of hexadecimal, and prints for each its JSON, or "!" and the
 * reason why there is none. All buffers have their exact size, for the sanitizers. A schema that is refused gives its
 * reason and the exit status 1. */
#include "common/formats/proto_json.h"
#include "common/util/hex.h"

#include <stdio.h>
#include <stdlib.h>

enum { MAX_PAYLOAD_BYTES = 65536 };

static void decode(const struct proto_schema *schema, struct sf_text hex) {
    const size_t bytes = hex.bytes / 2;
    char *payload = malloc(bytes);
    void *scratch = malloc(proto_scratch_bytes(schema, bytes));
    struct json_writer out = {.text = malloc(MAX_PAYLOAD_BYTES), .capacity = MAX_PAYLOAD_BYTES};
    if (out.text == NULL || !hex_decode(hex, payload)) {
        abort();
    }
    proto_write_json(&out, schema, (struct sf_text){payload, bytes}, scratch);
    if (out.fault.is_set) {
        printf("!%s\n", out.fault.reason);
    } else {
        printf("%.*s\n", (int)out.used, out.text);
    }
    free(out.text);
    free(scratch);
    free(payload);
}

int main(int argc, char **argv) {
    struct fault fault;
    if (argc != 3) {
        return 2;
    }
    struct proto_schema *schema = proto_schema_load(argv[1], argv[2], &fault);
    if (schema == NULL) {
        puts(fault.reason);
        return 1;
    }
    char *line = NULL;
    for (size_t capacity = 0; getline(&line, &capacity, stdin) > 0;) {
        decode(schema, (struct sf_text){line, strcspn(line, "\n")});
    }
    free(line);
    proto_schema_free(schema);
    return 0;
}
