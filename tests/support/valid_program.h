/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A check of what the compiler has made. */
#ifndef TESTS_VALID_PROGRAM_H
#define TESTS_VALID_PROGRAM_H

#include "filter/compile/program.h"

/* Whether a program only refers to data, registers and slots (below n_slots) that exist. */
bool program_is_valid(const struct sf_program *program, uint32_t n_slots);

#endif
