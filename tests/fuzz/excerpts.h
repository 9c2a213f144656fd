/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Shared by the fuzz targets for binary payloads. */
#ifndef TESTS_FUZZ_EXCERPTS_H
#define TESTS_FUZZ_EXCERPTS_H

#include "common/formats/json_writer.h"

typedef void excerpts_decode_fn(struct json_writer *out, const void *user);

/* Decode a payload for some filters on its own fields. Each must find in its excerpt what it finds in the whole JSON. If
 * the whole JSON has a fault, or is one byte too long, there must be no excerpt. */
void excerpts_check(struct sf_text payload, excerpts_decode_fn *decode, const void *user);

#endif
