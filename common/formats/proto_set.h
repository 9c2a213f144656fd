/* SPDX-License-Identifier: BSD-3-Clause
 *
 * proto_set: reads the operator's schema file, and finds its messages and enums by name.
 *
 * A Protobuf payload has only the numbers of its fields, so filters need a schema to know their names and types. We do
 * not parse .proto text. The operator compiles it with `protoc --descriptor_set_out` into a *descriptor set*. That has
 * a *descriptor* for each file, message, field and enum. Each is itself a Protobuf message, whose fields are defined in
 * google/protobuf/descriptor.proto.
 *
 * A set can be large, and most of it unused. So opening it only indexes the names. proto_schema.h then reads the types
 * that one message needs, and the set can be freed.
 */
#ifndef FORMATS_PROTO_SET_H
#define FORMATS_PROTO_SET_H

#include "common/formats/protobuf.h"
#include "filter/base/arena.h"
#include "filter/base/intern.h"

enum { PROTO_MAX_FILE_MB = 128, PROTO_MAX_NAMES = 500000 };

#define PROTO_DAMAGED "it is damaged, or not a descriptor set"

/* The *features* of Protobuf's editions that change how a message is read; proto2 and proto3 imply theirs. Only a file
 * or a field can set them. `presence` says what a field is if it is not sent: missing, zero, or a fault.
 * `is_delimited`: a nested message is encoded as a group, which we refuse. */
struct proto_features {
    enum { PRESENCE_EXPLICIT = 1, PRESENCE_IMPLICIT, PRESENCE_REQUIRED } presence;
    bool is_delimited;
};

/* A message or enum in the file. */
struct proto_declaration {
    uint32_t id; /* in proto_set.names */
    struct sf_text descriptor;
    uint64_t edition;               /* 0: proto2 or proto3 */
    struct proto_features features; /* of its .proto file */
    bool is_enum;
    bool is_ambiguous; /* a different declaration has the same name; an equal one may be repeated */
};

struct proto_set {
    char *path;
    char *file; /* its bytes, into which all descriptors point */
    uint64_t file_hash;
    struct sf_intern names; /* each part of a name, in the scope of the part before. Packages have no owner */
    struct sf_arena declarations;
};

/* Read and index the file. The caller frees the result with proto_set_free. NULL: `fault` says why, and how to make
 * such a file. */
struct proto_set *proto_set_open(const char *path, struct fault *fault) __attribute__((warn_unused_result));

/* NULL is allowed. */
void proto_set_free(struct proto_set *set);

/* Whether the file can be read, and still has this proto_set.file_hash. This reads all of it. A reload asks, because a
 * schema can change while the config_file stays the same. */
bool proto_set_is_current(const char *path, uint64_t file_hash);

/* Find a message or enum by its full name, such as shop.Order, without a leading dot. NULL: there is none. */
const struct proto_declaration *proto_set_find(const struct proto_set *set, struct sf_text name);

/* Set a fault for a message that the set lacks. It names a message that may be meant. */
void proto_set_refuse_message(const struct proto_set *set, const char *name, struct fault *fault);

/* Add the protoc command that makes the file at `path` to the reason of `fault`, which must be set. Nothing is added
 * for a lack of memory. */
void proto_set_propose(const char *path, struct fault *fault);

/* ---- descriptors ---- */

/* Take the next field with this number. false: there is none, or there is a fault. */
bool descriptor_next(struct sf_text *rest, uint32_t number, struct pb_field *field_out, struct fault *fault);

/* The first field with this number. If there is none, the result is empty and has the number 0. */
struct pb_field descriptor_get(struct sf_text descriptor, uint32_t number, struct fault *fault);

/* The features of a file or field. `number` is that of `features` in its options. */
struct proto_features descriptor_features(struct sf_text descriptor, uint32_t number, struct proto_features inherited,
                                          struct fault *fault);

#endif
