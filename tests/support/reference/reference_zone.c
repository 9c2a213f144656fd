/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The reference: AGE, EPOCH and EXTRACT, with AT TIME ZONE. The C library reads the zones, so this changes the TZ of the
 * test's process. */
#define _DEFAULT_SOURCE /* putenv, tm_gmtoff */

#include <pthread.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>

#include "tests/support/reference/reference_internal.h"

#define MILLION INT64_C(1000000)

static char variable[80] = "TZ=UTC0";
static regex_t name_pattern;

/* The variable is then changed in place, because setenv could move the environment under another thread. */
static void prepare(void) {
    if (putenv(variable) != 0 ||
        regcomp(&name_pattern, "^/usr/share/zoneinfo(/[A-Z][A-Za-z0-9_+-]*)+$", REG_EXTENDED) !=
            0) {
        abort();
    }
    tzset(); /* or timegm would, outside our lock */
}

static bool is_utc(struct ref_text name) {
    return name.bytes == 3 && strncasecmp(name.text, "UTC", 3) == 0;
}

bool ref_is_zone(struct ref_text name) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, prepare);
    char path[128];
    snprintf(path, sizeof path, "/usr/share/zoneinfo/%.*s", (int)name.bytes, name.text);
    struct stat file;
    return is_utc(name) || (regexec(&name_pattern, path, 0, NULL, 0) == 0 &&
                            stat(path, &file) == 0 && S_ISREG(file.st_mode));
}

static int64_t offset_at(struct ref_text zone, int64_t second) {
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    if (is_utc(zone)) {
        return 0;
    }
    struct tm local;
    pthread_mutex_lock(&lock);
    snprintf(variable + 3, sizeof variable - 3, ":%.*s", (int)zone.bytes, zone.text);
    tzset();
    localtime_r(&(time_t){second}, &local);
    pthread_mutex_unlock(&lock);
    return local.tm_gmtoff;
}

/* Tries the offsets of the hours around `clock`. If none fits, the clocks have skipped it, and the first counts. */
static int64_t offset_of_clock(struct ref_text zone, int64_t clock, bool is_age) {
    enum { HOUR = 3600 };
    const int64_t now = REF_NOW_MS / 1000;
    int64_t best = offset_at(zone, clock - 24 * HOUR);
    bool has_fitted = false;
    for (int64_t hours = -24; hours <= 24; hours += 12) {
        const int64_t offset = offset_at(zone, clock + hours * HOUR);
        const bool is_nearer = llabs(clock - offset - now) <= llabs(clock - best - now);
        if (offset_at(zone, clock - offset) == offset && (!has_fitted || !is_age || is_nearer)) {
            best = offset;
            has_fitted = true;
        }
    }
    return best;
}

static struct ref_number extract(enum ref_op unit, int64_t clock) {
    struct tm parts;
    gmtime_r(&(time_t){clock}, &parts);
    const int weekday = parts.tm_wday == 0 ? 7 : parts.tm_wday;
    return ref_number_integer(unit == REF_OP_HOUR     ? parts.tm_hour
                              : unit == REF_OP_MINUTE ? parts.tm_min
                                                      : weekday);
}

struct ref_number ref_time_function(const struct ref_node *function, struct ref_text text) {
    const struct ref_text zone = function->text;
    const struct ref_time time = ref_time_parse(text);
    const bool is_age = function->op == REF_OP_AGE;
    const bool is_extract = !is_age && function->op != REF_OP_EPOCH;
    const bool needs_zone = (is_age && time.lacks_zone) || (is_extract && !time.is_iso);
    if (!time.known || (needs_zone && zone.text == NULL)) {
        return (struct ref_number){0};
    }
    const int64_t second = time.us / MILLION - (time.us % MILLION < 0);
    const bool is_clock = time.lacks_zone || time.is_date;
    if (is_extract) {
        const bool is_as_written = is_clock || zone.text == NULL;
        return extract(function->op,
                       second + (is_as_written ? time.offset : offset_at(zone, second)));
    }
    const int64_t offset =
        is_clock && zone.text != NULL ? offset_of_clock(zone, second, is_age) : 0;
    const int64_t us = time.us - offset * MILLION;
    return ref_seconds(is_age ? REF_NOW_MS * 1000 - us : us);
}
