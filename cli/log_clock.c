/* SPDX-License-Identifier: BSD-3-Clause */
#include "cli/log_clock.h"

#include "util/clock.h"

#include <stdio.h>
#include <stdlib.h>

enum { PRESENT_MS = 60000 }; /* mosquitto_sub may run on another machine */

/* Days since 1970 in the Gregorian calendar. March is the first month, so that leap days are at the end of a year. */
static int64_t days_of(int year, int month, int day) {
    int64_t y = month > 2 ? year : year - 1;
    int64_t m = month > 2 ? month - 3 : month + 9;
    return y * 365 + y / 4 - y / 100 + y / 400 + (153 * m + 2) / 5 + day - 719469;
}

/* Read a time such as 2026-12-17T08:14:13.077448+0100, in milliseconds since 1970. */
static bool parse_time(const char *text, uint64_t *ms_out) {
    int year, month, day, hour, minute, second, bytes = 0;
    int zone_hours = 0, zone_minutes = 0;
    if (sscanf(text, "%4d-%2d-%2dT%2d:%2d:%2d%n", &year, &month, &day, &hour, &minute, &second,
               &bytes) != 6 ||
        year < 1970 || month < 1 || month > 12) {
        return false;
    }
    text += bytes;
    int64_t fraction_ms = 0;
    for (int64_t unit = 100; *text == '.' || (*text >= '0' && *text <= '9'); text++) {
        fraction_ms += *text == '.' ? 0 : (*text - '0') * unit;
        unit /= *text == '.' ? 1 : 10;
    }
    text += *text == 'Z'; /* mosquitto_sub 2.0 prints Z+0100 */
    bool has_zone = *text == '+' || *text == '-';
    if (has_zone && sscanf(text + 1, "%2d%*[:]%2d", &zone_hours, &zone_minutes) != 2 &&
        sscanf(text + 1, "%2d%2d", &zone_hours, &zone_minutes) != 2) {
        return false;
    }
    int64_t zone_s = (zone_hours * 60 + zone_minutes) * 60 * (*text == '-' ? -1 : 1);
    int64_t s = days_of(year, month, day) * 86400 + hour * 3600 + minute * 60 + second - zone_s;
    *ms_out = (uint64_t)(s * 1000 + fraction_ms);
    return s >= 0;
}

uint64_t log_clock_now(const struct log_clock *clock) {
    return clock->line_ms + (clock->is_live ? (uint64_t)(clock_ms() - clock->read_ms) : 0);
}

bool log_clock_set(struct log_clock *clock, struct sf_text stamp) {
    const int64_t read_ms = clock_ms();
    const uint64_t running_ms =
        clock->line_ms + (clock->is_live ? (uint64_t)(read_ms - clock->read_ms) : 0);
    if (!stamp.data) {
        *clock = (struct log_clock){true, running_ms, read_ms};
        return true;
    }
    char text[64] = {0};
    uint64_t stamp_ms;
    memcpy(text, stamp.data, stamp.bytes < sizeof text ? stamp.bytes : 0);
    if (!parse_time(text, &stamp_ms)) {
        return false;
    }
    bool is_live = llabs((int64_t)stamp_ms - clock_wall_ms()) < PRESENT_MS;
    bool was_set_back = is_live && stamp_ms + PRESENT_MS < clock->line_ms;
    *clock = (struct log_clock){is_live, was_set_back ? running_ms : stamp_ms, read_ms};
    return true;
}
