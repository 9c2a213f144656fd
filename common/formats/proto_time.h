/* SPDX-License-Identifier: BSD-3-Clause
 *
 * proto_time: writes Protobuf's Timestamp and Duration as JSON that filters can compare.
 *
 * On the wire, each is a pair of seconds and nanoseconds, which no single comparison could read. Both are written with
 * 0, 3, 6 or 9 decimals. After false, nothing was written, and proto_json.c writes the pair as an ordinary message.
 */
#ifndef FORMATS_PROTO_TIME_H
#define FORMATS_PROTO_TIME_H

#include "common/formats/json_writer.h"

/* ISO text in UTC, such as "2026-01-31T08:00:00.250Z". false: the year is not 1 to 9999, or `nanos` is not 0 to
 * 999,999,999. */
bool proto_write_timestamp(struct json_writer *out, int64_t seconds, int32_t nanos) __attribute__((warn_unused_result));

/* A number of seconds, such as -1.500. false: `nanos` is a second or more, or its sign differs from that of
 * `seconds`. */
bool proto_write_duration(struct json_writer *out, int64_t seconds, int32_t nanos) __attribute__((warn_unused_result));

#endif
