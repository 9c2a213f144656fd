/* SPDX-License-Identifier: BSD-3-Clause */
#define _GNU_SOURCE /* strptime, timegm, tm_gmtoff */

#include "cli/log/base/log_time.h"

#include "common/util/clock.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { STAMP_BYTES = 64, LEAP_YEAR = 2000, TM_YEAR_ZERO = 1900 };

/* ---- parts of a stamp: each function gets a NUL-terminated text, and returns the end of its part ---- */

static size_t count_digits(const char *text) {
    return strspn(text, "0123456789");
}

/* Add a fraction of a second to *ms. After a comma it must have 3, 6, 9 … digits; other numbers are the next column. */
static const char *read_fraction(const char *at, int64_t *ms) {
    const size_t n = *at == '.' || *at == ',' ? count_digits(at + 1) : 0;
    if (n == 0 ||
        (*at == ',' && (n % 3 != 0 || at[n + 1] == '\0' || !strchr(" ]Z+-", at[n + 1])))) {
        return at;
    }
    for (size_t i = 1, unit = 100; i <= n && unit > 0; i++, unit /= 10) {
        *ms += (at[i] - '0') * (int64_t)unit;
    }
    return at + 1 + n;
}

/* Whether `at` has a blank and this word. */
static bool has_word(const char *at, const char *word) {
    const size_t bytes = strlen(word);
    return at[0] == ' ' && strncmp(at + 1, word, bytes) == 0 &&
           strchr(" \t]+-,;:|", at[1 + bytes]) != NULL;
}

static const char *read_half_of_day(const char *at, struct tm *tm) {
    if (!has_word(at, "AM") && !has_word(at, "PM")) {
        return at;
    }
    tm->tm_hour = tm->tm_hour % 12 + (at[1] == 'P' ? 12 : 0);
    return at + strlen(" AM");
}

/* Read an offset from UTC: +01, +0100 or +01:00. After a blank, +01 does not count, because it may be the payload. */
static const char *read_offset(const char *at, int64_t *offset_ms) {
    const char *sign = at + (*at == ' ');
    const size_t n = *sign == '+' || *sign == '-' ? count_digits(sign + 1) : 0;
    const bool has_colon = n == 2 && sign[3] == ':' && count_digits(sign + 4) == 2;
    if (n != 4 && !has_colon && (n != 2 || sign != at)) {
        return at;
    }
    const char *minutes = n == 4 || has_colon ? sign + 3 + has_colon : NULL;
    const int hour = (sign[1] - '0') * 10 + sign[2] - '0';
    const int minute = minutes ? (minutes[0] - '0') * 10 + minutes[1] - '0' : 0;
    if (sign != at && (hour > 14 || minute % 15 != 0)) {
        return at;
    }
    *offset_ms = (hour * HOUR_MS + minute * HOUR_MS / 60) * (*sign == '-' ? -1 : 1);
    return minutes ? minutes + 2 : sign + 3;
}

/* Read UTC, GMT or Z, and an offset. Both can be there: mosquitto_sub 2.0 prints Z+0100. */
static const char *read_zone(const char *at, int64_t *offset_ms) {
    if (has_word(at, "UTC") || has_word(at, "GMT")) {
        at += strlen(" UTC");
    }
    return read_offset(at + (*at == 'Z'), offset_ms);
}

/* date(1) ends with the name of a zone, or the year, or both. */
static const char *skip_zone_name_and_year(const char *at) {
    const size_t n = *at == ' ' ? strspn(at + 1, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") : 0;
    if (n >= 3 && n <= 5 && at[n] == 'T') {
        at += 1 + n;
    }
    return *at == ' ' && count_digits(at + 1) == 4 && strchr(" \t]:", at[5]) ? at + 5 : at;
}

/* ---- stamps with a time of day ---- */

/* The formats of strptime for what stands before the time of day. */
static const struct date {
    enum log_time_kind kind;
    const char *format;
    const char *month_first; /* the other reading; NULL: there is none */
} dates[] = {
    {TIME_WITH_DATE, "%Y-%m-%d"},
    {TIME_OF_DAY, ""},
    {TIME_WITH_DATE, "%Y/%m/%d"},
    {TIME_WITH_DATE, "%Y.%m.%d"},
    {TIME_WITH_DATE, "%d.%m.%Y"},
    {TIME_WITH_DATE, "%d.%m.%y"},
    {TIME_WITH_DATE, "%d/%m/%Y", "%m/%d/%Y"},
    {TIME_WITH_DATE, "%d/%m/%y", "%m/%d/%y"},
    {TIME_WITH_DATE, "%d-%m-%Y", "%m-%d-%Y"},
    {TIME_WITH_DATE, "%d/%b/%Y"},
    {TIME_WITH_DATE, "%d-%b-%Y"},
    {TIME_WITH_DATE, "%d %b %Y"},
    {TIME_WITH_DATE, "%b %d %Y"},
    {TIME_WITH_DATE, "%b %d, %Y"},
    {TIME_OF_YEAR, "%b %d"},
    {TIME_OF_YEAR, "%d %b"},
};

/* NULL: the text has no date in this format, followed by a time of day. */
static const char *read_date_and_clock(const char *text, const char *format, struct tm *tm) {
    *tm = (struct tm){.tm_mday = 1, .tm_year = LEAP_YEAR - TM_YEAR_ZERO};
    const char *at = strptime(text, format, tm);
    if (!at || tm->tm_year < 1970 - TM_YEAR_ZERO) {
        return NULL;
    }
    const bool has_date = at != text;
    const size_t gap = has_date ? strspn(at, "T_:,- ") : 0;
    if ((has_date && gap == 0) || !sf_is_digit(at[gap])) {
        return NULL;
    }
    const char *end = strptime(at + gap, "%H:%M:%S", tm);
    return end || !has_date ? end : strptime(at + gap, "%H:%M", tm);
}

/* Set both readings of *time, which has its kind. NULL: the text has another format. */
static const char *read_format(const char *text, const char *format, struct log_time *time) {
    struct tm tm;
    int64_t fraction_ms = 0, offset_ms = 0;
    const char *at = read_date_and_clock(text, format, &tm);
    if (!at) {
        return NULL;
    }
    at = read_half_of_day(read_fraction(at, &fraction_ms), &tm);
    const char *end = read_zone(at, &offset_ms);
    time->has_zone = end != at;
    time->ms[0] = time->ms[1] = (int64_t)timegm(&tm) * 1000 + fraction_ms - offset_ms;
    if (time->kind == TIME_OF_YEAR && tm.tm_mon >= 2) {
        time->ms[1] -= DAY_MS; /* without February 29 */
    }
    return end;
}

static const char *read_date(const char *text, const struct date *date, struct log_time *time) {
    struct log_time other = *time = (struct log_time){date->kind};
    const char *end = read_format(text, date->format, time);
    const char *other_end = date->month_first ? read_format(text, date->month_first, &other) : NULL;
    if (!end) {
        *time = other;
        return other_end;
    }
    if (other_end) {
        time->ms[1] = other.ms[0];
    }
    return end;
}

/* Whether the first colon is between digits. This rejects most lines without a time much faster than trying each
 * format. */
static bool has_clock(const char *text) {
    const char *colon = strchr(text, ':');
    return colon && colon != text && sf_is_digit(colon[-1]) && sf_is_digit(colon[1]);
}

static const char *read_calendar(const char *text, struct log_time *time) {
    struct tm ignored = {0};
    if (!has_clock(text)) {
        return NULL;
    }
    const char *after_weekday = sf_is_letter(*text) ? strptime(text, "%a", &ignored) : NULL;
    const bool has_weekday = after_weekday && strspn(after_weekday, ", ") > 0;
    if (has_weekday) {
        text = after_weekday + strspn(after_weekday, ", ");
    }
    for (size_t i = 0; i < sizeof dates / sizeof dates[0]; i++) {
        const bool begins_with_month = strncmp(dates[i].format, "%b", 2) == 0;
        const char *end =
            begins_with_month != sf_is_digit(*text) ? read_date(text, &dates[i], time) : NULL;
        if (end) {
            return has_weekday ? skip_zone_name_and_year(end) : end;
        }
    }
    return NULL;
}

/* ---- stamps that count from 1970 ---- */

/* Seconds, or by their number of digits milliseconds, microseconds or nanoseconds. NULL: there is no number. */
static const char *read_count(const char *text, struct log_time *time) {
    enum { MOST_DIGITS_OF_SECONDS = 11, MOST_DIGITS = 19 };
    const size_t n = count_digits(text);
    if (n == 0 || n > MOST_DIGITS) {
        return NULL;
    }
    uint64_t count = strtoull(text, NULL, 10);
    for (size_t digits = n; digits > MOST_DIGITS_OF_SECONDS + 3; digits -= 3) {
        count /= 1000;
    }
    int64_t fraction_ms = 0;
    const char *end = text[n] == '.' ? read_fraction(text + n, &fraction_ms) : text + n;
    const int64_t ms =
        n > MOST_DIGITS_OF_SECONDS ? (int64_t)count : (int64_t)count * 1000 + fraction_ms;
    *time = (struct log_time){TIME_WITH_DATE, .has_zone = true, .ms = {ms, ms}};
    return end;
}

/* Whether a time is between 2014 and 2039. Other numbers at the start of a line are topics, such as the serial number
 * of a device. */
static bool is_recent(const struct log_time *time) {
    return time->ms[0] >= INT64_C(1400000000000) && time->ms[0] < INT64_C(2200000000000);
}

/* ---- any stamp ---- */

static void copy_start(char stamp[STAMP_BYTES], struct sf_text text) {
    const size_t bytes = text.bytes < STAMP_BYTES ? text.bytes : STAMP_BYTES - 1;
    memcpy(stamp, text.data, bytes);
    stamp[bytes] = '\0';
}

size_t log_time_read_prefix(struct sf_text text, struct log_time *time_out) {
    char stamp[STAMP_BYTES];
    copy_start(stamp, text);
    const char *end = read_count(stamp, time_out);
    if (!end || !is_recent(time_out)) {
        end = read_calendar(stamp, time_out);
    }
    return end ? (size_t)(end - stamp) : 0;
}

/* Write pm, p.m. and the like at `at` as " PM". The space before them can be missing, narrow or unbreakable. */
static void spell_half_of_day(char *at, size_t room) {
    const char *word = at + strspn(at, " \xE2\x80\xAF\xC2\xA0");
    const char half = sf_to_upper(*word);
    if (half != 'A' && half != 'P') {
        return;
    }
    const char *m = word + 1 + strspn(word + 1, ". \xE2\x80\xAF\xC2\xA0");
    if (sf_to_upper(*m) == 'M' && !sf_is_letter(m[1])) {
        char rest[STAMP_BYTES];
        snprintf(rest, sizeof rest, " %cM%s", half, m + 1 + (m[1] == '.'));
        snprintf(at, room, "%s", rest);
    }
}

/* Copy the stamp of a member or cell, and respell it for the parser of line prefixes. That parser is stricter: in a
 * line, pm can be a topic, and a comma can end the time. False: the seconds follow a point, as in 19:13.01, and would
 * be lost. */
static bool copy_member(char stamp[STAMP_BYTES], struct sf_text text) {
    if (sf_text_starts_with(text, "[") && text.data[text.bytes - 1] == ']') {
        text = (struct sf_text){text.data + 1, text.bytes - 2};
    }
    copy_start(stamp, text);
    char *colon = strchr(stamp, ':');
    char *end = colon ? colon + strspn(colon, "0123456789:") : stamp + count_digits(stamp);
    const bool has_fraction = (*end == '.' || *end == ',') && sf_is_digit(end[1]);
    if (has_fraction && colon && end - colon <= (ptrdiff_t)strlen(":13")) {
        return false;
    }
    if (has_fraction) {
        *end = '.';
        end += 1 + count_digits(end + 1);
    }
    spell_half_of_day(end, (size_t)(stamp + STAMP_BYTES - end));
    return true;
}

bool log_time_read_member(struct sf_text text, struct log_time *time_out) {
    char stamp[STAMP_BYTES];
    if (!copy_member(stamp, text)) {
        return false;
    }
    const char *end = read_count(stamp, time_out);
    return (end && *end == '\0') || read_calendar(stamp, time_out);
}

bool log_time_is_stamp(struct sf_text text) {
    char stamp[STAMP_BYTES];
    struct log_time time;
    const char *end = copy_member(stamp, text) ? read_calendar(stamp, &time) : NULL;
    return end && strchr(" [", *end);
}

bool log_time_lacks_date(struct sf_text text) {
    return sf_text_has(text, ':') && sf_text_before(text, ':').bytes <= 2;
}

/* ---- differences ---- */

/* Bring a difference of two times of day into the 24 hours that begin at -`back_ms`. */
static int64_t within_a_day(int64_t ms, int64_t back_ms) {
    return ((ms + back_ms) % DAY_MS + DAY_MS) % DAY_MS - back_ms;
}

int64_t log_time_between(const struct log_time *from, const struct log_time *to) {
    if (from->kind == TIME_OF_DAY || from->kind != to->kind) {
        /* A small step back is a late line or the end of summer time, a larger one is midnight. */
        return within_a_day(to->ms[0] - from->ms[0], 2 * HOUR_MS);
    }
    int64_t steps[2];
    for (int i = 0; i < 2; i++) {
        const int64_t year_ms = (366 - i) * DAY_MS;
        steps[i] = to->ms[i] - from->ms[i];
        if (to->kind == TIME_OF_YEAR && steps[i] < -year_ms / 2) {
            steps[i] += year_ms;
        }
    }
    return steps[llabs(steps[1]) < llabs(steps[0])];
}

static bool is_near(const struct log_time *time, int64_t now_ms, int64_t tolerance_ms) {
    if (time->kind != TIME_WITH_DATE) {
        return within_a_day(time->ms[0] - now_ms, tolerance_ms) < tolerance_ms;
    }
    return llabs(time->ms[0] - now_ms) < tolerance_ms || llabs(time->ms[1] - now_ms) < tolerance_ms;
}

bool log_time_is_now(const struct log_time *time, int64_t tolerance_ms) {
    const int64_t now_ms = clock_wall_ms();
    const time_t now_s = (time_t)(now_ms / 1000);
    struct tm local;
    return is_near(time, now_ms, tolerance_ms) ||
           (!time->has_zone && localtime_r(&now_s, &local) &&
            is_near(time, now_ms + (int64_t)local.tm_gmtoff * 1000, tolerance_ms));
}

bool log_time_is_future(const struct log_time *time) {
    return time->ms[0] > clock_wall_ms() + DAY_MS;
}
