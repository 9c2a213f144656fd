/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Reads TZif (RFC 8536), the format of the files in tzdata, from version 2 on. A file has a list of transitions twice,
 * with times of 32 and of 64 bits. Then a *footer* such as CET-1CEST,M3.5.0,M10.5.0/3 gives the rule for all later
 * years. */
#ifndef SUBFILTER_TZIF_H
#define SUBFILTER_TZIF_H

#include "filter/base/zone.h"

enum { SF_TZIF_MAX_TRANSITIONS = 1024 }; /* three times as many as any zone has */

/* Read `file` into *zone_out, which then points to `transitions`. False: the file is not TZif, is damaged, has too many
 * transitions, or counts leap seconds. */
bool sf_tzif_read(struct sf_text file, struct sf_zone *zone_out,
                  struct sf_zone_transition transitions[SF_TZIF_MAX_TRANSITIONS])
    __attribute__((warn_unused_result));

#endif
