/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A time zone, and what its clocks show. The C library has only one zone for the whole process, and changing that would
 * change the broker's log too.
 *
 * A *time* counts from the start of 1970 in UTC. A *clock* is what a zone's clocks show, counted as if that were UTC.
 * An *offset* is how many seconds the clock is ahead of the time. Times and clocks lie within a few days of the years 1
 * to 9999. */
#ifndef SUBFILTER_ZONE_H
#define SUBFILTER_ZONE_H

#include "filter/base/timestamp.h"

/* A yearly change of the clocks, such as "the last Sunday in March at 02:00". */
struct sf_zone_change {
    enum {
        SF_CHANGE_NONE,
        SF_CHANGE_WEEKDAY,    /* `day` 0 is Sunday, and `week` 5 is the last of `month` */
        SF_CHANGE_DAY,        /* `day` 0 is January 1 */
        SF_CHANGE_COMMON_DAY, /* `day` 1 is January 1, and February 29 does not count */
    } kind;
    int32_t month, week, day;
    int32_t seconds; /* after the start of that day, on the clock before the change */
};

/* Zeroed, it is UTC. */
struct sf_zone {
    /* These hold from the last transition on. */
    int32_t standard_offset, summer_offset;
    struct sf_zone_change to_summer, to_standard;

    uint32_t n_transitions;
    const struct sf_zone_transition {
        int64_t time; /* in seconds; each is later than the one before */
        int32_t offset_before;
    } * transitions;
};

/* The clock of `zone` at `time`. A time whose text has named no zone is that clock already.
 * Without a `zone`, the clock is that of the text, so a number since 1970 has none: the result is SF_TIME_NONE. */
struct sf_time sf_zone_clock(const struct sf_zone *zone, struct sf_time time);

/* Give `zone` to a time whose text has named none. If the clocks have shown it twice, as at the end of summer time,
 * take the moment that is nearer to `near_us`. If they have skipped it, read it with the offset from before. */
struct sf_time sf_zone_complete(const struct sf_zone *zone, struct sf_time time, int64_t near_us);

#endif
