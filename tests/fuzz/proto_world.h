/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Shared by the fuzz targets for Protobuf. */
#ifndef TESTS_FUZZ_PROTO_WORLD_H
#define TESTS_FUZZ_PROTO_WORLD_H

#include "common/formats/proto_schema.h"

/* The message t.M of a descriptor set. NULL: it was refused. */
struct proto_schema *proto_world_load(struct sf_text set);

/* Decode a payload. The result must be JSON for jansson, or a reason, and excerpts must agree with it. */
void proto_world_decode(const struct proto_schema *schema, struct sf_text payload);

#endif
