/* SPDX-License-Identifier: BSD-3-Clause
 *
 * parse_number: whole numbers in settings and arguments.
 */
#ifndef UTIL_PARSE_NUMBER_H
#define UTIL_PARSE_NUMBER_H

#include <stdbool.h>
#include <stdint.h>

/* Read an unsigned number that consists of digits and is at most `max`. */
bool parse_number(const char *text, uint64_t max, uint64_t *number_out);

#endif
