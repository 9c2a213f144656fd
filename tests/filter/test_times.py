# SPDX-License-Identifier: BSD-3-Clause
"""AGE, EPOCH, quoted times and FLOOR in the shared library, beside Python's datetime and math."""

import ctypes
import json
import math
import os
import random
import re
import time
from collections import Counter
from ctypes import byref, c_int64, c_size_t, c_void_p
from datetime import datetime, timedelta, timezone
from fractions import Fraction

from seed import IS_LONG, SEED

ROUNDS = 100_000 if IS_LONG else 4000
FALSE, TRUE, UNKNOWN, REFUSED = range(4)
ISO = re.compile(
    r'(?P<local>\d{4}-\d\d-\d\d(?P<clock>[T ]\d\d:\d\d(:\d\d(\.\d+)?)?)?)'
    r'(?(clock)((?P<zone>Z| UTC| ?[+-]\d\d(:?[0-5]\d)?)(\[[\w/+:-]{1,62}\])?)?)',
    re.IGNORECASE,
)
GO = re.compile(r'(.*:[\d.]+ [+-]\d{4}) ([A-Za-z]{3,5}|[+-]\d\d(\d\d)?)( m=[+-]\d+\.\d+)?')

library = ctypes.CDLL(os.environ['TEST_LIBRARY'])
library.sf_schema_new.restype = library.sf_message_new.restype = c_void_p
schema = c_void_p(library.sf_schema_new())
message = c_void_p(library.sf_message_new(schema))


def compile_sql(condition):
    found, text = c_void_p(), f'sql:{condition}'.encode()
    library.sf_compile(schema, None, text, c_size_t(len(text)), byref(found), None)
    return found


def evaluate(compiled, value):
    payload = json.dumps({'t': value}).encode()
    return library.sf_eval_payload(compiled, message, payload, c_size_t(len(payload)))


def verdict(condition, value, now_ms=0):
    compiled = compile_sql(condition)
    if not compiled:
        return REFUSED
    library.sf_message_reset(message)
    library.sf_message_set_time(message, c_int64(now_ms))
    result = evaluate(compiled, value)
    library.sf_filter_unref(compiled)
    return result


def read_time(text):
    """Its form, and the microseconds since 1970."""
    text = text.strip()
    if match := GO.fullmatch(text):
        text = match[1]
    if match := ISO.fullmatch(text):
        text = (match['local'] + (match['zone'] or '').strip()).upper().replace('UTC', 'Z')
        is_leap_second = text[16:19] == ':60'
        try:
            moment = datetime.fromisoformat(text[:17] + '59' + text[19:] if is_leap_second else text)
        except ValueError:
            return 'none', 0
        since = moment.replace(tzinfo=moment.tzinfo or timezone.utc) - datetime(1970, 1, 1, tzinfo=timezone.utc)
        form = 'local' if match['clock'] and not match['zone'] else 'calendar'
        if text[11:13] != '24':  # which Python reads since 3.14
            return form, since // timedelta(microseconds=1) + is_leap_second * 10**6
    if re.fullmatch(r'[+-]?(\d+\.?\d*|\.\d+)', text) and (count := Fraction(text)) >= 0:
        if unit := {10: 1, 13: 10**3, 16: 10**6, 19: 10**9}.get(max(10, len(str(int(count))))):
            return 'count', int(count * 10**6 / unit)
    return 'none', 0


def draw_time(rng):
    """A quarter of them are damaged."""
    pick, between = rng.choice, rng.randint

    def digits(n):
        return ''.join(rng.choices('0123456789', k=n))

    year = pick([between(1960, 2110)] * 3 + [between(0, 9999), between(0, 99) * 100])
    text = f'{year:04}-{pick([2, between(1, 12)]):02}-{between(1, 31):02}'
    if rng.random() < 0.25:
        text = digits(pick([10, 13, 16, 19, between(1, 22)])) + pick(['', '', '.' + digits(6)])
    elif rng.random() < 0.9:
        text += f'{pick("TTT t")}{between(0, 23):02}:{between(0, 59):02}'
        text += pick(['', f':{between(0, 61):02}', f':{between(0, 59):02}.{digits(between(1, 12))}'])
        hours = f'{pick(["+", "-", " +", " -"])}{between(0, 24):02}'
        text += pick(['', 'Z', 'z', ' UTC', ' utc', hours, hours + '30', f'{hours}:{between(0, 60):02}'])
        java = ['[UTC]', '[America/Port_of_Spain]', '[GMT+01:00]', f'[{"a" * between(61, 64)}]']
        go = [' UTC', ' ChST', ' -03', ' +0530 m=+12.000000345', ' ' + 'A' * between(2, 6)]
        text += pick([''] * 6 + java + (go * 4 if re.search(r' [+-]\d{4}$', text) else go[:1]))
    while rng.random() < 0.25:
        at = between(0, len(text))
        text = text[:at] + pick(['', pick('0123456789-+:.TZ ,x[]')]) + text[at + pick([0, 1, 1, 99]) :]
    return text


def near(us, form):
    """Exactly this time, as far as a double can hold it."""
    slack = 2 if form == 'count' else abs(us) >> 51 if abs(us) > 2**53 else 0
    return f'BETWEEN {(us - slack) / 10**6!r} AND {(us + slack) / 10**6!r}'


def test_age_and_epoch():
    rng, forms = random.Random(SEED), Counter()
    for _ in range(ROUNDS):
        text, now_ms = draw_time(rng), rng.randrange(4 * 10**12)
        form, us = read_time(text)
        forms[form] += 1
        assert verdict(f'EPOCH(.t) {near(us, form)}', text) == (UNKNOWN if form == 'none' else TRUE), text
        expected = UNKNOWN if form in ('none', 'local') else TRUE
        assert verdict(f'AGE(.t) {near(now_ms * 1000 - us, form)}', text, now_ms) == expected, text
        assert verdict(f'FLOOR(EPOCH(.t)) = {us // 10**6}', text) == (UNKNOWN if form == 'none' else TRUE), text
        assert verdict(f'floor(age(.t)) = {(now_ms * 1000 - us) // 10**6}', text, now_ms) == expected, text
    assert len(forms) == 4, forms


def test_a_clear_zone_is_read():
    for text in (
        '2026-01-03 08:00:00 UTC',
        '2026-01-03 09:00:00 +0100',
        '2026-01-03 06:00:00 -02',
        '2026-01-03T09:00+01:00[Europe/Berlin]',
        '2026-01-03T08:00Z[Europe/London]',
        '2026-01-03T09:00+01:00[Asia/Tokyo]',
        '2026-01-03 08:00:00 +0000 UTC',
        '2026-01-03 10:00:00 +0200 UTC',
        '2026-01-03 05:00:00 -0300 -03',
        '2026-01-03 09:00:00 +0100 +0100',
        '2026-01-03 09:00:00 +0100 CET m=+0.000012345',
    ):
        assert verdict('AGE(.t) = 5 AND EPOCH(.t) = 1767427200', text, 1767427205000) == TRUE, text
        assert verdict(f".t BETWEEN '{text}' AND '{text}'", 1767427200) == TRUE, text


def test_no_zone_is_guessed():
    for zone in ' CET', ' UTC+1', ' UTC +0100', ' 0100', ' -2', '[Europe/Berlin]', '+01:00[]', 'Z[UTC', 'Z[U\0]':
        assert verdict('EPOCH(.t) > 0', '2026-01-03 08:00:00' + zone) == UNKNOWN, zone
    for zone in ' +0100 PM', ' +0100 CET x', ' +0100 m=+1.5', 'Z CET', ' UTC CET', '+01:00 CET':
        assert verdict('EPOCH(.t) > 0', '2026-01-03 08:00:00' + zone) == UNKNOWN, zone
    assert verdict('EPOCH(.t) > 0', '2026-01-03 -02') == UNKNOWN


def test_a_count_with_a_point_keeps_its_last_microsecond():
    assert verdict('AGE(.t) = -0.000001', '5000000000000001.0', 5 * 10**12) == TRUE


def test_quoted_times():
    rng = random.Random(SEED)
    for _ in range(ROUNDS):
        text = draw_time(rng)
        literal = rng.choice([text, text[:10], draw_time(rng)])
        (form, us), (literal_form, literal_us) = read_time(text), read_time(literal)
        expected = REFUSED if literal_form in ('none', 'count') else UNKNOWN if form == 'none' else us >= literal_us
        assert verdict(f".t >= '{literal}'", text) == expected, (text, literal)


def test_floor():
    rng = random.Random(SEED)
    for _ in range(ROUNDS):
        number = rng.choice([float, int])(round(rng.uniform(-1, 1) * 2 ** rng.randrange(63), rng.randrange(4)))
        assert verdict(f'FLOOR(.t) = {math.floor(number)}', rng.choice([number, str(number)])) == TRUE, number


def test_the_hour_of_a_time_with_a_fraction():
    daytime = 'FLOOR(EPOCH(.t)) MOD 86400 BETWEEN 25200 AND 68400'
    assert [verdict(daytime, f'2026-01-01T{at}Z') for at in ('06:59:59.999', '08:00:00.250')] == [FALSE, TRUE]
    assert verdict('FLOOR(EPOCH(.t)) = -1', '1969-12-31T23:59:59.5Z') == TRUE


def test_a_time_is_not_read_from_a_number_function():
    for call in 'AGE(EPOCH(.t))', 'FLOOR(AGE(AGE(.t)))':
        assert verdict(f'{call} = 1', 1) == REFUSED, call
    assert verdict('FLOOR(age) IS NULL AND FLOOR("AGE(.t)") IS NULL', 1) == TRUE


def test_each_payload_reads_the_clock_again():
    compiled = compile_sql('AGE(.t) BETWEEN 0 AND 3600')
    library.sf_message_reset(message)
    assert all(evaluate(compiled, time.time_ns()) == TRUE for _ in range(100))


def test_a_time_that_was_set_stays_until_the_reset():
    compiled = compile_sql('AGE(.t) < 2')
    library.sf_message_reset(message)
    for now_ms, expected in (2**63 - 1, FALSE), (-(2**63), TRUE), (7000, FALSE), (6999, TRUE):
        library.sf_message_set_time(message, c_int64(now_ms))
        assert [evaluate(compiled, 5), evaluate(compiled, 5)] == [expected, expected], now_ms
    library.sf_message_reset(message)
    assert evaluate(compiled, 5) == FALSE


def test_a_time_that_was_set_outlasts_a_new_filter():
    """The example at the top of subfilter.h makes its message before the filter, and never resets it."""
    own_schema = c_void_p(library.sf_schema_new())
    early, compiled, text = c_void_p(library.sf_message_new(own_schema)), c_void_p(), b'sql:AGE(.t) < 60'
    library.sf_compile(own_schema, None, text, c_size_t(len(text)), byref(compiled), None)
    for now_ms, expected in (6000, TRUE), (7000, TRUE), (65000, FALSE):
        library.sf_message_set_time(early, c_int64(now_ms))
        assert library.sf_eval_payload(compiled, early, b'{"t":5}', c_size_t(7)) == expected, now_ms
