/* SPDX-License-Identifier: BSD-3-Clause
 *
 * proto_set: the file that `protoc --descriptor_set_out` writes, with its messages and enums by name. A descriptor is
 * itself a Protobuf message, whose fields are defined in google/protobuf/descriptor.proto. */
#ifndef FORMATS_PROTO_SET_H
#define FORMATS_PROTO_SET_H

#include "common/formats/protobuf.h"
#include "filter/base/arena.h"
#include "filter/base/intern.h"

enum { PROTO_MAX_FILE_MB = 128, PROTO_MAX_NAMES = 500000 };

#define PROTO_DAMAGED "it is damaged, or not a descriptor set"

/* The features that change how a message is read. Only a file or a field can set them. */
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
    bool is_ambiguous; /* another declaration has the same name */
};

struct proto_set {
    char *path;
    char *file;
    uint64_t file_hash;
    struct sf_intern names; /* each part of a name, in the scope of the part before. Packages have no owner */
    struct sf_arena declarations;
};

/* New. NULL: `fault` says why. */
struct proto_set *proto_set_open(const char *path, struct fault *fault) __attribute__((warn_unused_result));

/* NULL is allowed. */
void proto_set_free(struct proto_set *set);

/* Whether the file can be read, and still has this proto_set.file_hash. */
bool proto_set_is_current(const char *path, uint64_t file_hash);

/* Find a full name such as shop.Order. NULL: there is none. */
const struct proto_declaration *proto_set_find(const struct proto_set *set, struct sf_text name);

/* Set a fault for a message that the set lacks. It names a message that may be meant. */
void proto_set_refuse_message(const struct proto_set *set, const char *name, struct fault *fault);

/* Add the command that makes the file at `path` to the reason of `fault`. */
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
