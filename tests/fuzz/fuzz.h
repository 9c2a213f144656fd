/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Shared by the fuzz targets. Each target is a function that takes any bytes. libFuzzer calls it (option `fuzz`),
 * and corpus.c calls it with all files of a corpus, as an ordinary test. */
#ifndef TESTS_FUZZ_FUZZ_H
#define TESTS_FUZZ_FUZZ_H

#include <stddef.h>
#include <stdint.h>

#include "filter/subfilter.h"

/* Returns 0. If something is wrong, the process ends. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Print `what` and the input to standard error, and abort. */
_Noreturn void fuzz_fault(const char *what, const void *data, size_t size);

/* Ask for all notes on a filter, which was compiled from `text`, and on a message with this payload. NULL, or what is
 * wrong with one. */
const char *fuzz_check_notes(const struct sf_filter *filter, const char *text, size_t bytes,
                             struct sf_message *message, const char *payload, size_t payload_bytes);

#endif
