/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Protobuf messages for tests, written as text: field numbers and their values, with spaces between.
 *
 *     1:5  1:-5  12:f21.3  13:d21.3  15:'text'  16:x00ff  2{1:'nested'}  !ff (bytes without a field) */
#ifndef TESTS_SUPPORT_PROTOBUF_TEXT_H
#define TESTS_SUPPORT_PROTOBUF_TEXT_H

#include "filter/base/text.h"

/* Valid until the next call. */
struct sf_text protobuf(const char *text);

#endif
