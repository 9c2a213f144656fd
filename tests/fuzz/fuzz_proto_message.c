/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: a Protobuf payload, for a type with each kind and shape of field. */
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/proto_world.h"
#include "tests/support/protobuf_text.h"

/* clang-format off */
#define FIELD(number, kind, more) " 2{1:'f" #number "' 3:" #number " 5:" #kind " " more "}"
#define MESSAGE(number, type, more) FIELD(number, 11, "6:'" type "' " more)
#define ENTRY(name, key_kind, value) " 4{1:'" name "'" FIELD(1, key_kind, "") value " 7{7:1}}"
#define REQUIRED "4:2"
#define LIST     "4:3"
#define ONEOF    "9:0"
#define KNOWN    ".google.protobuf."

static const char set[] =
    "1{2:'t' 4{1:'M' 8{}"
        FIELD(1, 1, LIST) FIELD(2, 2, "7:'0.5'") FIELD(3, 17, LIST) FIELD(4, 9, ONEOF) FIELD(5, 12, LIST)
        FIELD(6, 14, "6:'.t.E'") MESSAGE(7, ".t.M", "") MESSAGE(8, ".t.M", ONEOF) MESSAGE(9, ".t.M", LIST)
        MESSAGE(10, ".t.ByInt", LIST) MESSAGE(11, ".t.ByBool", LIST) MESSAGE(12, KNOWN "Timestamp", "")
        MESSAGE(13, KNOWN "Duration", LIST) MESSAGE(14, KNOWN "Value", ONEOF) MESSAGE(16, ".t.Numbers", "") "}"
    " 4{1:'Numbers'"
        FIELD(1, 3, REQUIRED) FIELD(2, 4, "") FIELD(3, 6, "") FIELD(4, 7, LIST) FIELD(5, 13, "") FIELD(6, 15, "")
        FIELD(7, 16, "") FIELD(99, 18, "") "}"
    ENTRY("ByInt", 5, MESSAGE(2, ".t.M", "")) ENTRY("ByBool", 8, FIELD(2, 9, ""))
    " 5{1:'E' 2{1:'A' 2:0} 2{1:'B' 2:-1}}}"
    " 1{2:'google.protobuf' 12:'proto3'"
    " 4{1:'Timestamp'" FIELD(1, 3, "") FIELD(2, 5, "") "} 4{1:'Duration'" FIELD(1, 3, "") FIELD(2, 5, "") "}"
    " 4{1:'Value' 8{}"
        FIELD(1, 14, "6:'" KNOWN "NullValue' " ONEOF) FIELD(3, 9, ONEOF) MESSAGE(5, KNOWN "Struct", ONEOF)
        MESSAGE(6, KNOWN "ListValue", ONEOF) "}"
    " 4{1:'ListValue'" MESSAGE(1, KNOWN "Value", LIST) "} 4{1:'Struct'" MESSAGE(1, KNOWN "Entry", LIST) "}"
    ENTRY("Entry", 9, MESSAGE(2, KNOWN "Value", "")) " 5{1:'NullValue' 2{1:'NULL_VALUE' 2:0}}}";
/* clang-format on */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct proto_schema *schema;
    if (schema == NULL && (schema = proto_world_load(protobuf(set))) == NULL) {
        fuzz_fault("the schema is refused", set, sizeof set - 1);
    }
    proto_world_decode(schema, (struct sf_text){(const char *)data, size});
    return 0;
}
