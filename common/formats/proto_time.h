/* SPDX-License-Identifier: BSD-3-Clause
 *
 * proto_time: Protobuf's Timestamp and Duration as JSON. Both have 0, 3, 6 or 9 decimals. */
#ifndef FORMATS_PROTO_TIME_H
#define FORMATS_PROTO_TIME_H

#include "common/formats/json_writer.h"

/* ISO text in UTC. false: the year is not 1 to 9999, or `nanos` is invalid. Nothing was written. */
bool proto_write_timestamp(struct json_writer *out, int64_t seconds, int32_t nanos) __attribute__((warn_unused_result));

/* A number of seconds. false: `nanos` is invalid, and nothing was written. */
bool proto_write_duration(struct json_writer *out, int64_t seconds, int32_t nanos) __attribute__((warn_unused_result));

#endif
