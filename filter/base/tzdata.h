/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The time zones of this machine, by name. Their files are in /usr/share/zoneinfo, or in $TZDIR.
 *
 * A zone is read when a filter first names it, and stays until the code is unloaded. So a filter that has been accepted
 * can be parsed again whatever becomes of the file, all filters agree, and the number of files bounds the memory.
 * Any thread can call this at any time, because schemas have separate locks. */
#ifndef SUBFILTER_TZDATA_H
#define SUBFILTER_TZDATA_H

#include "filter/base/zone.h"

enum sf_tzdata_outcome {
    SF_TZDATA_FOUND,
    SF_TZDATA_UNKNOWN,
    SF_TZDATA_UNREADABLE, /* it has a file, which is damaged or cannot be opened now */
    SF_TZDATA_NO_MEMORY,
};

/* Find the zone with a name like Europe/Berlin, which may come from a client. UTC needs no file. */
enum sf_tzdata_outcome sf_tzdata_find(struct sf_text name, const struct sf_zone **zone_out)
    __attribute__((warn_unused_result));

#endif
