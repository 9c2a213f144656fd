/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Many filters with selectors and [*] on one message, beside the reference. They read lists in the members "a" and "b"
 * or at the root, and mostly compare the key "a" and the value "b". */
#ifndef TESTS_SUPPORT_LIST_REFERENCE_H
#define TESTS_SUPPORT_LIST_REFERENCE_H

#include <stddef.h>

/* A filter whose verdict or repeated names differ from the reference's; NULL: none. */
const char *list_disagreement(const char *payload, size_t bytes);

#endif
