/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fuzz target: the file of a time zone. Whatever is accepted must convert every time, and move none by a day. */
#include "filter/base/tzif.h"
#include "tests/fuzz/fuzz.h"

#define DAY_US (86400 * SF_US_PER_S)

static const int64_t first_second = INT64_C(-62135596800) - 86400; /* before the year 1 */
static const int64_t last_second = INT64_C(253402300800) + 86400;  /* after the year 9999 */

static bool is_near(struct sf_time time, int64_t us) {
    return time.form != SF_TIME_NONE && time.us > us - DAY_US && time.us < us + DAY_US;
}

static bool converts(const struct sf_zone *zone, int64_t second) {
    if (second < first_second || second > last_second) {
        return true;
    }
    const int64_t us = second * SF_US_PER_S;
    const struct sf_time local = {SF_TIME_LOCAL, .us = us};
    return is_near(sf_zone_clock(zone, (struct sf_time){SF_TIME_COUNT, .us = us}), us) &&
           is_near(sf_zone_complete(zone, local, INT64_MIN), us) &&
           is_near(sf_zone_complete(zone, local, INT64_MAX), us);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct sf_zone_transition transitions[SF_TZIF_MAX_TRANSITIONS];
    struct sf_zone zone;
    if (!sf_tzif_read((struct sf_text){(const char *)data, size}, &zone, transitions)) {
        return 0;
    }
    bool is_right = converts(&zone, first_second) && converts(&zone, last_second);
    for (uint32_t i = 0; i < zone.n_transitions; i++) {
        is_right = is_right && converts(&zone, transitions[i].time);
    }
    for (int64_t day = 36500; day < 36500 + 366; day += 5) {
        is_right = is_right && converts(&zone, day * 86400);
    }
    if (!is_right) {
        fuzz_fault("a time has moved by a day or more", data, size);
    }
    return 0;
}
