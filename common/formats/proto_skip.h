/* SPDX-License-Identifier: BSD-3-Clause
 *
 * proto_skip: checks a Protobuf field that no filter reads, without writing its JSON.
 *
 * It must never accept what proto_json refuses, and never count less against a limit. Otherwise one client's filter
 * could make a message unreadable for another. It may give up, as it does for a field that is sent twice. */
#ifndef FORMATS_PROTO_SKIP_H
#define FORMATS_PROTO_SKIP_H

#include "common/formats/proto_schema.h"

/* What skipped values take from the limits of a message. */
struct proto_skip {
    uint64_t bytes; /* their JSON has at most this many */
    uint64_t visits_left;
    unsigned levels_left;
};

/* Complete a message type. The enums that it uses must have been read. */
void proto_skip_prepare(struct proto_type *type);

/* Check the content of one record of a field. false: only decoding can tell whether it is valid. */
bool proto_skip_value(struct proto_skip *skip, const struct proto_field *field, struct sf_text content)
    __attribute__((warn_unused_result));

#endif
