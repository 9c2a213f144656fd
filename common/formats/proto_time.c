/* SPDX-License-Identifier: BSD-3-Clause
 *
 * gmtime_r and snprintf would cost as much as the rest of a message, and a time_t of 32 bits ends in 2038. */
#include "common/formats/proto_time.h"

enum { NANOS = 1000000000, DAY_S = 86400, DAYS_IN_4_YEARS = 1461, DAYS_IN_400_YEARS = 146097 };

static const int64_t year_1_s = INT64_C(-62135596800), year_10000_s = INT64_C(253402300800);

struct date {
    uint32_t year, month, day;
};

/* `days` count from 0001-01-01. The calculation lets years begin in March, so that a leap day is the last one. */
static struct date date_of(uint32_t days) {
    enum { MARCH_TO_JANUARY = 306, DAYS_IN_5_MONTHS = 153 };
    const uint32_t quarter_days = 4 * (days + MARCH_TO_JANUARY) + 3;
    const uint32_t in_century = quarter_days % DAYS_IN_400_YEARS / 4 * 4 + 3;
    const uint32_t year = 100 * (quarter_days / DAYS_IN_400_YEARS) + in_century / DAYS_IN_4_YEARS;
    const uint32_t fifth_days = in_century % DAYS_IN_4_YEARS / 4 * 5 + 2;
    const uint32_t month = fifth_days / DAYS_IN_5_MONTHS + 3;
    const uint32_t day = fifth_days % DAYS_IN_5_MONTHS / 5 + 1;
    if (month > 12) {
        return (struct date){year + 1, month - 12, day};
    }
    return (struct date){year, month, day};
}

static inline void put_digits(char *text, size_t n, uint32_t number) {
    for (; n > 0; number /= 10) {
        text[--n] = (char)('0' + number % 10);
    }
}

static void write_fraction(struct json_writer *out, uint32_t nanos) {
    char text[] = ".000000000";
    size_t decimals = 9;
    if (nanos == 0) {
        return;
    }
    for (; nanos % 1000 == 0; nanos /= 1000) {
        decimals -= 3;
    }
    put_digits(text + 1, decimals, nanos);
    writer_add_bytes(out, text, 1 + decimals);
}

bool proto_write_timestamp(struct json_writer *out, int64_t seconds, int32_t nanos) {
    if (seconds < year_1_s || seconds >= year_10000_s || nanos < 0 || nanos >= NANOS) {
        return false;
    }
    const uint64_t since_year_1 = (uint64_t)(seconds - year_1_s);
    const struct date date = date_of((uint32_t)(since_year_1 / DAY_S));
    const uint32_t in_day = (uint32_t)(since_year_1 % DAY_S);
    char text[] = "\"YYYY-MM-DDThh:mm:ss";
    put_digits(text + 1, 4, date.year);
    put_digits(text + 6, 2, date.month);
    put_digits(text + 9, 2, date.day);
    put_digits(text + 12, 2, in_day / 3600);
    put_digits(text + 15, 2, in_day / 60 % 60);
    put_digits(text + 18, 2, in_day % 60);
    writer_add_bytes(out, text, sizeof text - 1);
    write_fraction(out, (uint32_t)nanos);
    writer_add(out, "Z\"");
    return true;
}

bool proto_write_duration(struct json_writer *out, int64_t seconds, int32_t nanos) {
    if (nanos <= -NANOS || nanos >= NANOS || (seconds < 0 && nanos > 0) || (seconds > 0 && nanos < 0)) {
        return false;
    }
    if (seconds == 0 && nanos < 0) {
        writer_add(out, "-");
    }
    writer_add_signed(out, seconds);
    write_fraction(out, (uint32_t)(nanos < 0 ? -nanos : nanos));
    return true;
}
