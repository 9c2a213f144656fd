/* SPDX-License-Identifier: BSD-3-Clause
 *
 * member_description: the text that says which messages a member of a share group gets. It is the member's filter. If
 * rules restrict what the member reads, a tab and a hash of those restrictions follow. State files depend on this form.
 */
#ifndef UTIL_MEMBER_DESCRIPTION_H
#define UTIL_MEMBER_DESCRIPTION_H

#include <inttypes.h>
#include <string.h>

/* For printf, with the filter and the two halves of the hash. */
#define MEMBER_DESCRIPTION_FORMAT "%s\t%016" PRIx64 "%016" PRIx64

/* The end of a description that stands for the rules. It is empty if they allow everything. */
static inline const char *rules_in_description(const char *description) {
    enum { HASH_BYTES = 1 + 2 * 16 }; /* with its tab */
    const char *tab = strrchr(description, '\t');
    return tab != NULL && strlen(tab) == HASH_BYTES ? tab : "";
}

#endif
