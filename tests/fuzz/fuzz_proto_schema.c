/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: a descriptor set, and after "~~" a payload. A schema that is accepted must decode the payload, and an
 * empty one, to JSON or a reason. */
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/proto_world.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const char *text = (const char *)data;
    size_t end = 0;
    while (end < size && !sf_text_starts_with((struct sf_text){text + end, size - end}, "~~")) {
        end++;
    }
    struct proto_schema *schema = proto_world_load((struct sf_text){text, end});
    if (schema != NULL) {
        proto_world_decode(schema, (struct sf_text){"", 0});
    }
    if (schema != NULL && end < size) {
        proto_world_decode(schema, (struct sf_text){text + end + 2, size - end - 2});
    }
    proto_schema_free(schema);
    return 0;
}
