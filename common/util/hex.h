/* SPDX-License-Identifier: BSD-3-Clause
 *
 * hex: bytes as hexadecimal digits, which JSON can carry. */
#ifndef UTIL_HEX_H
#define UTIL_HEX_H

#include "filter/base/text.h"

#include <jansson.h>

/* Write digits.bytes / 2 bytes to `out`, which may be digits.data. false: these are not pairs of hexadecimal digits. */
bool hex_decode(struct sf_text digits, char *out) __attribute__((warn_unused_result));

/* Write 2 * n digits to `out`. */
void hex_write(const void *data, size_t n, char *out);

/* A new JSON string. NULL: out of memory. */
json_t *hex_encode(const void *data, size_t n) __attribute__((warn_unused_result));

#endif
