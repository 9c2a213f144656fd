# SPDX-License-Identifier: BSD-3-Clause
"""EXTRACT and AT TIME ZONE in the shared library, beside Python's zoneinfo."""

import os
import random
import shutil
import subprocess
import threading
import zoneinfo
from ctypes import byref, c_int64, c_size_t, c_void_p
from datetime import datetime, timedelta, timezone
from pathlib import Path
from zoneinfo import ZoneInfo, _common

import cases
import pytest
from seed import IS_LONG, SEED
from test_times import REFUSED, TRUE, UNKNOWN, compile_sql, draw_time, evaluate, library, message, read_time, verdict
from tzif import tzif

TZDATA = Path('/usr/share/zoneinfo')
NAMES = sorted(name for name in zoneinfo.available_timezones() if name[0].isupper())
START = datetime(1970, 1, 1)
DAY_S, YEAR_S = 86400, 31556952
UNITS = {'HOUR': lambda clock: clock.hour, 'MINUTE': lambda clock: clock.minute, 'ISODOW': datetime.isoweekday}


def at(name):
    return f" AT TIME ZONE '{name}'"


def utc_text(second):
    return (START + timedelta(seconds=second)).isoformat() + 'Z'


def clock_at(zone, second):
    return (START + timedelta(seconds=second)).replace(tzinfo=timezone.utc).astimezone(zone)


def moment_of(zone, clock):
    """When the clocks have shown this, at the latest. In a gap, the offset from before counts."""
    return max(round(clock.replace(tzinfo=zone, fold=fold).timestamp()) for fold in (0, 1))


def find_changes(zone, year):
    """The seconds at which the offset changes, found by halving."""
    start = (year - 1970) * YEAR_S
    for low in range(start, start + YEAR_S, 20 * DAY_S):
        high = low + 20 * DAY_S
        if (offset := clock_at(zone, low).utcoffset()) != clock_at(zone, high).utcoffset():
            while high - low > 1:
                middle = (low + high) // 2
                low, high = (middle, high) if clock_at(zone, middle).utcoffset() == offset else (low, middle)
            yield high


def compare(name, zone, seconds):
    """Both directions, just before and at each of these seconds."""
    forward = compile_sql(
        ' AND '.join(f'EXTRACT({unit} FROM .t[0]{at(name)}) = .t[{i}]' for i, unit in enumerate(UNITS, 1))
    )
    back = compile_sql(f'EPOCH(.t[0]{at(name)}) = .t[1]')
    assert forward and back, name
    library.sf_message_reset(message)
    for second in seconds:
        for moment, step in (second - 1, 1), (second, -1):
            clock = clock_at(zone, moment).replace(tzinfo=None)
            parts = [part(clock) for part in UNITS.values()]
            assert evaluate(forward, [utc_text(moment), *parts]) == TRUE, (name, utc_text(moment), clock)
            for shown in clock, clock + timedelta(seconds=step):  # at a change, the second is skipped or repeated
                assert evaluate(back, [shown.isoformat(), moment_of(zone, shown)]) == TRUE, (name, shown)
    library.sf_filter_unref(forward)
    library.sf_filter_unref(back)


def seconds_to_try(name, zone, rng):
    with open(TZDATA / name, 'rb') as file:
        transitions = [second for second in _common.load_data(file)[1] if second > -1900 * YEAR_S]
    years = range(2038, 2438) if IS_LONG else [rng.randrange(2038, 2100), rng.randrange(2100, 9998)]
    changes = [second for year in years for second in find_changes(zone, year)]
    return transitions + changes + [rng.randrange(-1900 * YEAR_S, 8000 * YEAR_S) for _ in range(5)]


def test_every_zone():
    rng = random.Random(SEED)
    assert len(NAMES) > 300
    for name in NAMES:
        compare(name, ZoneInfo(name), seconds_to_try(name, ZoneInfo(name), rng))


@pytest.fixture
def directory(tmp_path, monkeypatch):
    """The library keeps what it has read, so each case needs names of its own."""
    monkeypatch.setenv('TZDIR', str(tmp_path))
    return tmp_path


def test_slim_files(directory):
    """Debian's files list the transitions up to 2037. Slim ones, as elsewhere, leave the present to the footer."""
    zic = shutil.which('zic') or '/usr/sbin/zic'
    cases.skip_without(zic)
    subprocess.run([zic, '-b', 'slim', '-d', directory / 'Slim', TZDATA / 'tzdata.zi'], check=True)
    rng = random.Random(SEED)
    for name in NAMES if IS_LONG else rng.sample(NAMES, 60) + ['Europe/Berlin', 'Europe/Dublin', 'America/Nuuk']:
        with open(directory / 'Slim' / name, 'rb') as file:
            zone = ZoneInfo.from_file(file)
        compare(f'Slim/{name}', zone, [second for year in range(2025, 2032) for second in find_changes(zone, year)])


@pytest.mark.parametrize(
    'name, footer, hours',
    [
        ('Always', 'EST5EDT,0/0,J365/25', {'2028-01-01T04:30': 0, '2028-01-01T05:30': 1, '2028-12-31T12:00': 8}),
        ('Common', 'AAA0BBB,J60,J300', {'2028-02-29T12:00': 12, '2028-03-01T12:00': 13, '2029-03-01T12:00': 13}),
        ('Early', 'AAA0BBB,J59,J300', {'2028-02-27T12:00': 12, '2028-02-28T12:00': 13}),
        ('Leap', 'AAA0BBB,59,300', {'2028-02-28T12:00': 12, '2028-02-29T12:00': 13, '2029-02-28T12:00': 12}),
        ('Seconds', 'AAA-0:59:59', {'2028-01-01T12:00:00': 12, '2028-01-01T12:00:01': 13}),
        ('Empty', '', {'1969-01-01T12:00': 12, '2028-01-01T12:00': 14}),
    ],
)
def test_footers_that_no_zone_has_today(directory, name, footer, hours):
    (directory / name).write_bytes(tzif(footer, [0, 7200], [(0, 1)]))
    for time, hour in hours.items():
        assert verdict(f'EXTRACT(HOUR FROM .t{at(name)}) = {hour}', time + 'Z') == TRUE, time


def test_damaged_files_are_refused(directory):
    whole = tzif('CET-1CEST,M3.5.0,M10.5.0/3', [0, 3600], [(0, 1)])
    files = [whole[:bytes] for bytes in range(len(whole))] + [
        (TZDATA / 'zone.tab').read_bytes(),
        whole.replace(b'M10', b'M13'),
        whole.replace(b'M3.5', b'M3.6'),
        tzif('AAA24'),
        tzif('', [DAY_S]),
        tzif('', []),
        tzif('', [0], [(0, 1)]),
        tzif('', [0], [(1, 0), (0, 0)]),
        tzif('', [0], [(second, 0) for second in range(1025)]),
    ]
    for content in files:
        (directory / 'Damaged').write_bytes(content)
        assert verdict(f'EPOCH(.t{at("Damaged")}) = 0', 0) == REFUSED, content
    os.mkfifo(directory / 'Pipe')
    assert verdict(f'EPOCH(.t{at("Pipe")}) = 0', 0) == REFUSED
    (directory / 'Damaged').write_bytes(whole)
    assert verdict(f'EPOCH(.t{at("Damaged")}) = 0', 0) == TRUE


def test_only_the_name_of_a_zone_opens_a_file(directory, monkeypatch):
    for name in 'Outside', 'zones/Area/Town', 'zones/localtime', 'zones/right/Town', 'zones/A.b', 'zones/' + 'A' * 64:
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes(tzif('AAA0'))
    monkeypatch.setenv('TZDIR', str(directory / 'zones'))
    paths = ['../Outside', 'Area/../../Outside', directory / 'Outside', '/Area/Town', 'Area//Town', 'Area/./Town']
    others = ['', 'Area', 'Area/', 'Area/Town/', 'Area/Town/X', 'area/town', 'localtime', 'right/Town', 'A.b', 'A' * 64]
    for name in paths + others:
        assert verdict(f'EPOCH(.t{at(name)}) = 0', 0) == REFUSED, name
    for name in 'Area/Town', 'UTC', 'utc':
        assert verdict(f'EPOCH(.t{at(name)}) = 0', 0) == TRUE, name


def test_a_zone_is_read_once(directory):
    (directory / 'Once').write_bytes(tzif('AAA-3'))
    assert verdict(f'EXTRACT(HOUR FROM .t{at("Once")}) = 3', 0) == TRUE
    (directory / 'Once').unlink()
    assert verdict(f'EXTRACT(HOUR FROM .t{at("Once")}) = 3', 0) == TRUE


def test_threads_with_their_own_schemas_read_the_same_zones(directory):
    for i in range(200):
        (directory / f'Race{i}').write_bytes(tzif(f'AAA-{i % 24}'))

    def work():
        schema = c_void_p(library.sf_schema_new())
        own = c_void_p(library.sf_message_new(schema))
        for i in range(200):
            found, text = c_void_p(), f'sql:EXTRACT(HOUR FROM .t{at(f"Race{i}")}) = {i % 24}'.encode()
            library.sf_compile(schema, None, text, c_size_t(len(text)), byref(found), None)
            results.append(found and library.sf_eval_payload(found, own, b'{"t":0}', c_size_t(7)))

    results, threads = [], [threading.Thread(target=work) for _ in range(4)]
    for step in threading.Thread.start, threading.Thread.join:
        for thread in threads:
            step(thread)
    assert results == [TRUE] * 800


def test_every_form_of_timestamp():
    rng, zone = random.Random(SEED), ZoneInfo('America/New_York')
    for _ in range(2000):
        text = draw_time(rng)
        form, us = read_time(text)
        if not -1900 * YEAR_S < us // 10**6 < 8000 * YEAR_S:
            continue
        is_clock = form == 'local' or (form == 'calendar' and ':' not in text)
        clock = clock_at(timezone.utc if is_clock else zone, us // 10**6)
        expected = UNKNOWN if form == 'none' else TRUE
        for unit, part in UNITS.items():
            assert verdict(f'EXTRACT({unit} FROM .t{at(zone.key)}) = {part(clock)}', text) == expected, text
        second = moment_of(zone, clock) if is_clock else us // 10**6
        assert verdict(f'FLOOR(EPOCH(.t{at(zone.key)})) = {second}', text) == expected, text


@pytest.mark.parametrize('zone', ['', 'Z', '-05:00', '+1345', ' +0200 CEST', '+01:00[Asia/Tokyo]'])
def test_without_a_zone_the_clock_is_read_as_written(zone):
    condition = 'EXTRACT(HOUR FROM .t) = 23 AND extract(minute from .t) = 30 AND Extract(IsoDow From .t) = 1'
    assert verdict(condition, '2026-07-06 23:30:59.9' + zone) == TRUE
    assert verdict(condition, '1969-12-29 23:30:59.9' + zone) == TRUE


def test_without_a_zone_a_number_has_no_hour():
    assert [verdict('EXTRACT(HOUR FROM .t) = 0', value) for value in (0, '0', '2026-07-06')] == [UNKNOWN, UNKNOWN, TRUE]


def test_a_fresh_message_stays_fresh_while_the_clocks_change():
    """In autumn they show the same hour twice."""
    zone, compiled = ZoneInfo('Europe/Berlin'), compile_sql(f'AGE(.t[0]{at("Europe/Berlin")}) = .t[1]')
    library.sf_message_reset(message)
    for change in find_changes(zone, 2026):
        for sent in range(change - 7200, change + 7200, 300):
            for age in -1700, 0, 1700:
                library.sf_message_set_time(message, c_int64(1000 * (sent + age)))
                clock = clock_at(zone, sent).isoformat()[:19]
                assert evaluate(compiled, [clock, age]) == TRUE, (clock, age)
