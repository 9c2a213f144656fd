/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The reference: LANGUAGE, times. The C library supplies the grammar and the calendar. */
#define _DEFAULT_SOURCE /* timegm */

#include <math.h>
#include <pthread.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tests/support/reference/reference_internal.h"

#define MILLION INT64_C(1000000)

/* The groups of the pattern. */
enum {
    YEAR = 1,
    MONTH,
    DAY,
    CLOCK,
    HOUR,
    MINUTE,
    SECOND = 8,
    FRACTION,
    ZONE,
    ZONE_SIGN = 12,
    ZONE_HOUR,
    ZONE_MINUTE = 15,
    N_GROUPS
};

static regex_t pattern;
static regex_t go_pattern; /* its first group is the time without Go's additions */

static void compile_pattern(void) {
    if (regcomp(&pattern,
                "^([0-9]{4})-([0-9]{2})-([0-9]{2})"
                "([Tt ]([01][0-9]|2[0-3]):([0-5][0-9])(:([0-5][0-9]|60)([.][0-9]+)?)?"
                "(([Zz]| [Uu][Tt][Cc]| ?([+-])([01][0-9]|2[0-3])(:?([0-5][0-9]))?)"
                "([[][A-Za-z0-9/_+:-]{1,62}])?)?)?$",
                REG_EXTENDED) != 0 ||
        regcomp(&go_pattern,
                "^(.*:[0-9.]+ [+-][0-9]{4}) ([A-Za-z]{3,5}|[+-][0-9]{2}|[+-][0-9]{4})"
                "( m=[+-][0-9]+[.][0-9]+)?$",
                REG_EXTENDED) != 0) {
        abort();
    }
}

static bool find_groups(struct ref_text text, regmatch_t groups[N_GROUPS]) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    char *copy = strndup(text.text, text.bytes);
    if (copy == NULL || pthread_once(&once, compile_pattern) != 0) {
        abort();
    }
    const bool has_no_nul = strlen(copy) == text.bytes;
    if (regexec(&go_pattern, copy, 2, groups, 0) == 0) {
        copy[groups[1].rm_eo] = '\0';
    }
    bool found = has_no_nul && regexec(&pattern, copy, N_GROUPS, groups, 0) == 0;
    free(copy);
    return found;
}

/* The first n digits of a group, padded with zeros at the end. */
static int digits_of(struct ref_text text, regmatch_t group, int n) {
    int number = 0;
    for (regoff_t at = group.rm_so; at < group.rm_so + n; at++) {
        number = 10 * number + (at < group.rm_eo ? text.text[at] - '0' : 0);
    }
    return number;
}

static struct ref_time read_iso(struct ref_text text, regmatch_t groups[N_GROUPS]) {
    const int year = digits_of(text, groups[YEAR], 4);
    const int month = digits_of(text, groups[MONTH], 2) - 1;
    struct tm date = {
        .tm_year = year - 1900, .tm_mon = month, .tm_mday = digits_of(text, groups[DAY], 2)};
    const int64_t midnight = timegm(&date); /* this moves February 30 into March */
    const bool has_zone = groups[ZONE].rm_so >= 0;
    const int offset =
        60 * digits_of(text, groups[ZONE_HOUR], 2) + digits_of(text, groups[ZONE_MINUTE], 2);
    const int minutes =
        60 * digits_of(text, groups[HOUR], 2) + digits_of(text, groups[MINUTE], 2) +
        (offset > 0 && text.text[groups[ZONE_SIGN].rm_so] == '-' ? offset : -offset);
    const int seconds = 60 * minutes + digits_of(text, groups[SECOND], 2);
    groups[FRACTION].rm_so++; /* the point */
    return (struct ref_time){
        .known = year > 0 && date.tm_mon == month,
        .is_iso = true,
        .lacks_zone = groups[CLOCK].rm_so >= 0 && !has_zone,
        .is_date = groups[CLOCK].rm_so < 0,
        .offset = 60 * (60 * digits_of(text, groups[HOUR], 2) + digits_of(text, groups[MINUTE], 2) -
                        minutes),
        .us = (midnight + seconds) * MILLION + digits_of(text, groups[FRACTION], 6),
    };
}

static struct ref_time read_count(struct ref_number count) {
    const double real = count.is_integer ? (double)count.integer : count.real;
    int n_digits = 10;
    while (n_digits <= 19 && real >= pow(10, n_digits)) {
        n_digits++;
    }
    if (!count.known || real < 0 || n_digits % 3 != 1) {
        return (struct ref_time){0};
    }
    if (n_digits == 19) {
        return (struct ref_time){true, .us = count.is_integer ? count.integer / 1000
                                                              : llround(real / 1000)};
    }
    const double unit = pow(10, 16 - n_digits);
    return (struct ref_time){true, .us = count.is_integer ? count.integer * llround(unit)
                                                          : llround(real * unit)};
}

struct ref_time ref_time_parse(struct ref_text text) {
    regmatch_t groups[N_GROUPS];
    if (text.text == NULL) {
        return (struct ref_time){0};
    }
    text = ref_trim(text);
    return find_groups(text, groups) ? read_iso(text, groups)
                                     : read_count(ref_number_parse(text.text, text.bytes));
}

struct ref_number ref_seconds(int64_t us) {
    return us % MILLION == 0 ? ref_number_integer(us / MILLION)
                             : ref_number_real((double)us / MILLION);
}
