/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/formats/proto_set.h"

#include "common/util/log_text.h"
#include "filter/base/hash.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

/* Field numbers in descriptors. */
enum { SET_FILE = 1, NAME = 1, OPTIONS = 8 };
enum { FILE_PACKAGE = 2, FILE_MESSAGE = 4, FILE_ENUM = 5, FILE_SYNTAX = 12, FILE_EDITION = 14, FILE_FEATURES = 50 };
enum { MESSAGE_MESSAGE = 3, MESSAGE_ENUM = 4 };
enum { FEATURE_PRESENCE = 1, FEATURE_ENCODING = 5 };

enum {
    ENCODING_DELIMITED = 2,
    MAX_NESTING = 100, /* of declarations; protoc allows fewer */
    SHOWN_NAME_BYTES = 80,
};

/* ---- descriptors ---- */

bool descriptor_next(struct sf_text *rest, uint32_t number, struct pb_field *field_out, struct fault *fault) {
    while (rest->bytes > 0 && !fault->is_set) {
        if (!pb_take_field(rest, field_out)) {
            fault_set(fault, PROTO_DAMAGED);
        } else if (field_out->number == number) {
            return true;
        }
    }
    return false;
}

struct pb_field descriptor_get(struct sf_text descriptor, uint32_t number, struct fault *fault) {
    struct pb_field field;
    if (descriptor_next(&descriptor, number, &field, fault)) {
        return field;
    }
    return (struct pb_field){.content = {"", 0}};
}

struct proto_features descriptor_features(struct sf_text descriptor, uint32_t number, struct proto_features inherited,
                                          struct fault *fault) {
    const struct sf_text options = descriptor_get(descriptor, OPTIONS, fault).content;
    const struct sf_text own = descriptor_get(options, number, fault).content;
    const uint64_t presence = descriptor_get(own, FEATURE_PRESENCE, fault).bits;
    const uint64_t encoding = descriptor_get(own, FEATURE_ENCODING, fault).bits;
    struct proto_features features = inherited;
    if (presence > PRESENCE_REQUIRED || encoding > ENCODING_DELIMITED) {
        fault_set(fault, PROTO_DAMAGED);
    } else if (presence != 0) {
        features.presence = (unsigned)presence;
    }
    if (encoding != 0) {
        features.is_delimited = encoding == ENCODING_DELIMITED;
    }
    return features;
}

/* ---- the file ---- */

static void read_exactly(int fd, char *bytes, size_t left, struct fault *fault) {
    while (left > 0 && !fault->is_set) {
        const ssize_t n = read(fd, bytes, left);
        if (n > 0) {
            bytes += n;
            left -= (size_t)n;
        } else if (n == 0) {
            fault_set(fault, "it has changed while it was read");
        } else if (errno != EINTR) {
            fault_set(fault, "%s", strerror(errno));
        }
    }
}

/* 0: `fault` says why the file cannot be a descriptor set. */
static size_t size_of(int fd, struct fault *fault) {
    struct stat status;
    if (fd < 0 || fstat(fd, &status) != 0) {
        fault_set(fault, "%s", log_file_error(errno));
    } else if (!S_ISREG(status.st_mode)) {
        fault_set(fault, "it is not a regular file");
    } else if (status.st_size == 0) {
        fault_set(fault, "it is empty");
    } else if (status.st_size > PROTO_MAX_FILE_MB << 20) {
        fault_set(fault, "it is larger than %d MB; compile only the .proto file of the message", PROTO_MAX_FILE_MB);
    } else {
        return (size_t)status.st_size;
    }
    return 0;
}

/* The result is for free(), also after a fault. */
static char *read_bytes(const char *path, size_t *bytes_out, struct fault *fault) {
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    *bytes_out = size_of(fd, fault);
    char *file = *bytes_out == 0 ? NULL : malloc(*bytes_out);
    if (file == NULL) {
        fault_set_no_memory(fault);
    } else {
        read_exactly(fd, file, *bytes_out, fault);
    }
    if (fd >= 0) {
        close(fd);
    }
    return file;
}

static uint64_t hash_of(struct sf_text file) {
    return sf_hash((const uint64_t[2]){0, 0}, file);
}

bool proto_set_is_current(const char *path, uint64_t file_hash) {
    struct fault fault = {0};
    size_t bytes;
    char *file = read_bytes(path, &bytes, &fault);
    const bool is_current = !fault.is_set && hash_of((struct sf_text){file, bytes}) == file_hash;
    free(file);
    return is_current;
}

/* Most tags and lengths in a descriptor are control characters. */
static bool is_text(struct sf_text file) {
    for (size_t i = 0; i < file.bytes; i++) {
        const uint8_t byte = (uint8_t)file.data[i];
        if (byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r') {
            return false;
        }
    }
    return true;
}

/* ---- names ---- */

/* Returns its id, unless there is a fault. */
static uint32_t add_part(struct proto_set *set, uint32_t scope, struct sf_text part, struct fault *fault) {
    uint32_t id = SF_NO_ID;
    if (set->names.n_living == PROTO_MAX_NAMES) {
        fault_set(fault, "it has more than %d types; compile only the .proto file of the message", PROTO_MAX_NAMES);
    } else if (sf_intern_acquire_in(&set->names, scope, part, &id) != SF_OK) {
        fault_set_no_memory(fault);
    }
    return id;
}

/* Add `declared` to a scope, and return its id. Sets that were joined with cat can repeat a declaration. */
static uint32_t declare(struct proto_set *set, uint32_t scope, struct proto_declaration declared, struct fault *fault) {
    declared.id = add_part(set, scope, descriptor_get(declared.descriptor, NAME, fault).content, fault);
    if (fault->is_set) {
        return SF_NO_ID;
    }
    struct sf_interned *name = sf_intern_at(&set->names, declared.id);
    struct proto_declaration *earlier = name->owner;
    if (earlier != NULL) {
        earlier->is_ambiguous |= !sf_text_equal(earlier->descriptor, declared.descriptor);
    } else if ((name->owner = sf_arena_alloc(&set->declarations, sizeof declared)) != NULL) {
        memcpy(name->owner, &declared, sizeof declared);
    } else {
        fault_set_no_memory(fault);
    }
    return declared.id;
}

/* Add the enums and messages inside `outer`, which is a file at depth 0, and otherwise a message. */
static void declare_inner(struct proto_set *set, struct proto_declaration outer, unsigned depth, struct fault *fault) {
    struct proto_declaration inner = outer;
    struct pb_field each;
    if (depth > MAX_NESTING) {
        fault_set(fault, PROTO_DAMAGED);
    }
    inner.is_enum = true;
    for (struct sf_text rest = outer.descriptor;
         descriptor_next(&rest, depth == 0 ? FILE_ENUM : MESSAGE_ENUM, &each, fault);) {
        inner.descriptor = each.content;
        declare(set, outer.id, inner, fault);
    }
    inner.is_enum = false;
    for (struct sf_text rest = outer.descriptor;
         descriptor_next(&rest, depth == 0 ? FILE_MESSAGE : MESSAGE_MESSAGE, &each, fault);) {
        inner.descriptor = each.content;
        inner.id = declare(set, outer.id, inner, fault);
        declare_inner(set, inner, depth + 1, fault);
    }
}

static void declare_file(struct proto_set *set, struct sf_text descriptor, struct fault *fault) {
    const struct sf_text syntax = descriptor_get(descriptor, FILE_SYNTAX, fault).content;
    const struct proto_features usual = {sf_text_is_word(syntax, "proto3") ? PRESENCE_IMPLICIT : PRESENCE_EXPLICIT};
    struct proto_declaration file = {
        .id = SF_NO_ID,
        .descriptor = descriptor,
        .edition = descriptor_get(descriptor, FILE_EDITION, fault).bits,
        .features = descriptor_features(descriptor, FILE_FEATURES, usual, fault),
    };
    struct sf_text package = descriptor_get(descriptor, FILE_PACKAGE, fault).content;
    while (package.bytes > 0 && !fault->is_set) {
        file.id = add_part(set, file.id, sf_text_take_until(&package, '.'), fault);
    }
    declare_inner(set, file, 0, fault);
}

static void read_set(struct proto_set *set, struct fault *fault) {
    size_t bytes;
    set->file = read_bytes(set->path, &bytes, fault);
    if (fault->is_set) {
        return;
    }
    struct sf_text rest = {set->file, bytes};
    if (is_text(rest)) {
        fault_set(fault, "it is text, not a descriptor set");
    }
    set->file_hash = hash_of(rest);
    for (struct pb_field each; descriptor_next(&rest, SET_FILE, &each, fault);) {
        declare_file(set, each.content, fault);
    }
}

struct proto_set *proto_set_open(const char *path, struct fault *fault) {
    struct proto_set *set = calloc(1, sizeof *set);
    fault->is_set = false;
    if (set == NULL || (set->path = strdup(path)) == NULL) {
        fault_set_no_memory(fault);
        free(set);
        return NULL;
    }
    sf_intern_init(&set->names, (const uint64_t[2]){0, 0}); /* the operator chooses the names */
    sf_arena_init(&set->declarations, NULL, 0, SIZE_MAX);
    read_set(set, fault);
    if (fault->is_set) {
        proto_set_propose(path, fault);
        proto_set_free(set);
        return NULL;
    }
    return set;
}

void proto_set_free(struct proto_set *set) {
    if (set != NULL) {
        sf_arena_deinit(&set->declarations);
        sf_intern_deinit(&set->names);
        free(set->file);
        free(set->path);
        free(set);
    }
}

const struct proto_declaration *proto_set_find(const struct proto_set *set, struct sf_text name) {
    uint32_t id = SF_NO_ID;
    do {
        id = sf_intern_find_in(&set->names, id, sf_text_take_until(&name, '.'));
    } while (id != SF_NO_ID && name.bytes > 0);
    return id == SF_NO_ID ? NULL : sf_intern_at(&set->names, id)->owner;
}

/* ---- proposals ---- */

/* Write a full name at the end of `text`, and return its start. NULL: it is too long. */
static const char *write_name(const struct proto_set *set, uint32_t id, char text[SHOWN_NAME_BYTES]) {
    size_t start = SHOWN_NAME_BYTES;
    for (char after = '\0'; id != SF_NO_ID; after = '.') {
        const struct sf_interned *part = sf_intern_at(&set->names, id);
        if (part->bytes >= start) {
            return NULL;
        }
        text[--start] = after;
        start -= part->bytes;
        memcpy(text + start, part->text, part->bytes);
        id = part->scope;
    }
    return text + start;
}

/* The first message whose name ends like `name`, in any letter case. SF_NO_ID: there is none. */
static uint32_t find_similar(const struct proto_set *set, const char *name) {
    const char *dot = strrchr(name, '.');
    const char *last_part = dot == NULL ? name : dot + 1;
    for (uint32_t id = 0; id < set->names.n_used; id++) {
        const struct sf_interned *part = sf_intern_at(&set->names, id);
        const struct proto_declaration *declared = part->owner;
        if (declared != NULL && !declared->is_enum && strcasecmp(part->text, last_part) == 0) {
            return id;
        }
    }
    return SF_NO_ID;
}

void proto_set_refuse_message(const struct proto_set *set, const char *name, struct fault *fault) {
    char text[SHOWN_NAME_BYTES];
    const uint32_t id = find_similar(set, name);
    const char *similar = id == SF_NO_ID ? NULL : write_name(set, id, text);
    if (similar != NULL) {
        fault_set(fault, "it has no message %.80s, but %s", name, similar);
    } else {
        fault_set(fault, "it has no message %.80s; write the name with its package, as in shop.Order", name);
    }
}

void proto_set_propose(const char *path, struct fault *fault) {
    if (fault->kind == FAULT_NO_MEMORY) {
        return;
    }
    const char *slash = strrchr(path, '/');
    const char *name = slash == NULL ? path : slash + 1;
    if (name[0] == '\0' || strlen(name) > SHOWN_NAME_BYTES / 2) {
        name = "FILE.desc";
    }
    const char *dot = strrchr(name, '.');
    const int stem = (int)(dot == NULL ? strlen(name) : (size_t)(dot - name));
    const char *extension = strcmp(name + stem, ".proto") == 0 ? ".desc" : name + stem;
    const size_t used = strlen(fault->reason);
    snprintf(fault->reason + used, sizeof fault->reason - used,
             ". Make the schema with 'protoc --include_imports --descriptor_set_out=%.*s%s %.*s.proto'", stem, name,
             extension, stem, name);
}
