/* SPDX-License-Identifier: BSD-3-Clause */
#include "filter/base/zone.h"

enum { DAY = 86400, MEAN_YEAR = 31556952, THURSDAY = 4, MARCH_1 = 60 };

/* The days from 1970 to the day of this change. */
static int64_t day_of(const struct sf_zone_change *change, int year) {
    if (change->kind == SF_CHANGE_WEEKDAY) {
        const int64_t first = sf_time_days_before(year, change->month);
        const int64_t day = first + sf_time_remainder(change->day - (first + THURSDAY), 7) +
                            INT64_C(7) * (change->week - 1);
        return day < sf_time_days_before(year, change->month + 1) ? day : day - 7;
    }
    if (change->kind == SF_CHANGE_DAY) {
        return sf_time_days_before(year, 1) + change->day;
    }
    return change->day < MARCH_1 ? sf_time_days_before(year, 1) + change->day - 1
                                 : sf_time_days_before(year, 3) + change->day - MARCH_1;
}

static int64_t time_of(const struct sf_zone_change *change, int year, int32_t offset_before) {
    return day_of(change, year) * DAY + change->seconds - offset_before;
}

static int year_of(int64_t clock) {
    int year = (int)(1971 + clock / MEAN_YEAR);
    while (clock < (int64_t)sf_time_days_before(year, 1) * DAY) {
        year--;
    }
    return year;
}

static int32_t offset_after_transitions(const struct sf_zone *zone, int64_t time) {
    if (zone->to_summer.kind == SF_CHANGE_NONE) {
        return zone->standard_offset;
    }
    const int year = year_of(time + zone->standard_offset);
    const int64_t start = time_of(&zone->to_summer, year, zone->standard_offset);
    const int64_t end = time_of(&zone->to_standard, year, zone->summer_offset);
    /* South of the equator, summer ends before it starts. */
    const bool is_summer = start < end ? time >= start && time < end : time >= start || time < end;
    return is_summer ? zone->summer_offset : zone->standard_offset;
}

static int32_t offset_at(const struct sf_zone *zone, int64_t time) {
    uint32_t low = 0, high = zone->n_transitions;
    if (high == 0 || time >= zone->transitions[high - 1].time) {
        return offset_after_transitions(zone, time);
    }
    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        if (zone->transitions[middle].time <= time) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return zone->transitions[low].offset_before;
}

static int64_t whole_seconds(int64_t us) {
    return (us - sf_time_remainder(us, SF_US_PER_S)) / SF_US_PER_S;
}

static bool lacks_zone(struct sf_time time) {
    return time.form == SF_TIME_LOCAL || time.form == SF_TIME_DATE;
}

struct sf_time sf_zone_clock(const struct sf_zone *zone, struct sf_time time) {
    if (time.form == SF_TIME_NONE || lacks_zone(time)) {
        return time;
    }
    if (zone == NULL && time.form == SF_TIME_COUNT) {
        return (struct sf_time){SF_TIME_NONE};
    }
    const int32_t offset = zone == NULL ? time.offset : offset_at(zone, whole_seconds(time.us));
    return (struct sf_time){SF_TIME_LOCAL, .us = time.us + offset * SF_US_PER_S};
}

/* No offset reaches a day, and no zone has changed its clocks twice in two days. So the offset is one of two. */
static int32_t offset_of_clock(const struct sf_zone *zone, int64_t clock, int64_t near) {
    const int32_t before = offset_at(zone, clock - DAY), after = offset_at(zone, clock + DAY);
    if (before == after || offset_at(zone, clock - after) != after) {
        return before;
    }
    const bool is_repeated = offset_at(zone, clock - before) == before;
    return is_repeated && near < clock - (before + after) / 2 ? before : after;
}

struct sf_time sf_zone_complete(const struct sf_zone *zone, struct sf_time time, int64_t near_us) {
    if (!lacks_zone(time)) {
        return time;
    }
    const int32_t offset = offset_of_clock(zone, whole_seconds(time.us), near_us / SF_US_PER_S);
    return (struct sf_time){SF_TIME_CALENDAR, offset, time.us - offset * SF_US_PER_S};
}
