# SPDX-License-Identifier: BSD-3-Clause
"""EXTRACT and AT TIME ZONE in a broker."""

import json
import shutil
from datetime import datetime
from zoneinfo import ZoneInfo

import manual
import pytest
from plugin_broker import CONTROL
from test_times import NOTES, Site, names, received

BERLIN = "AT TIME ZONE 'Europe/Berlin'"
AT_NIGHT = f'EXTRACT(HOUR FROM .t {BERLIN}) < 6'
NIGHT, DAY = b'{"n":"night","t":"2026-07-06T22:30:00Z"}', b'{"n":"day","t":"2026-07-06T04:30:00Z"}'
PROBLEMS = '$SYS/broker/subscription-filter/problems'


@pytest.fixture
def zones(tmp_path, monkeypatch):
    """The file of Europe/Berlin, in a directory that only this case's broker uses."""
    (tmp_path / 'Europe').mkdir()
    monkeypatch.setenv('TZDIR', str(tmp_path))
    return tmp_path / 'Europe/Berlin', lambda: shutil.copy('/usr/share/zoneinfo/Europe/Berlin', tmp_path / 'Europe')


@pytest.mark.parametrize('crashes', [False, True])
def test_every_kind_of_subscription_before_and_after_a_restart(crashes):
    site, escaped = Site(indexed=['i']), AT_NIGHT.replace('/', '%2F')
    subscriptions = [
        f't?sql:{AT_NIGHT}',
        f'i?sql:{AT_NIGHT}',
        f'i?sql:EXTRACT(HOUR FROM .t {BERLIN}) = 0',
        f'?sql:{escaped}/t',
        f'$share/g/t?sql:{AT_NIGHT}',
        f'$share/?sql:{escaped}/t',
        f't?where:sql:{AT_NIGHT}&cooldown:1s',
    ]
    for text in subscriptions:
        site.connect(text[:60], text).disconnect()
    for _ in range(2):
        clients = [site.connect(text[:60]) for text in subscriptions]
        for topic in 'ti':
            site.publish(DAY, NIGHT, DAY, topic=topic)
        assert [names(client) for client in clients] == [['night']] * len(clients)
        site.restart(crashes)


def test_each_filter_has_its_own_zone_and_the_broker_keeps_its_own(monkeypatch):
    monkeypatch.setenv('TZ', 'Asia/Kathmandu')
    site = Site('log_timestamp true\nlog_timestamp_format offset%z')
    hours = {'Europe/Berlin': 0, 'America/New_York': 18, 'UTC': 22}
    clients = [site.connect(z, f"t?sql:EXTRACT(HOUR FROM .t AT TIME ZONE '{z}') = {h}") for z, h in hours.items()]
    clients.append(site.connect('as written', 't?sql:EXTRACT(HOUR FROM .t) = 22'))
    site.publish(DAY, NIGHT)
    assert [names(client) for client in clients] == [['night']] * 4
    assert {line[:11] for line in site.log().splitlines() if line.startswith('offset')} == {'offset+0545'}


def test_the_age_of_a_time_without_a_zone():
    site = Site()
    client = site.connect('a', "t?sql:AGE(.t AT TIME ZONE 'Asia/Tokyo') BETWEEN 0 AND 60")
    for age in -3600, 30, 90:
        site.publish(site.report(age, t=site.iso(age, 9)[:19]))
    assert names(client) == [30]
    assert 'no time zone' not in site.log()


def test_the_hour_of_arrival():
    site = Site('plugin_opt_publisher true')
    (condition,) = (span for span in manual.code_spans(manual.example('hour-of-received')) if 'EXTRACT(' in span)
    client = site.connect('a', f't?sql:{condition}')
    for _ in range(24):
        site.publish(site.report(datetime.fromtimestamp(site.ago(0), ZoneInfo('Europe/Berlin')).hour))
        site.step_wall_clock(3600_000)
    assert set(names(client)) | {2} == set(range(6))  # one night in spring has no hour 2


def test_a_number_without_a_zone_gets_a_note_among_readable_times():
    site = Site('plugin_opt_notes messages')
    client = site.connect('a', NOTES + 'a', 't?sql:EXTRACT(HOUR FROM .t) > 99')
    site.publish(*[NIGHT] * 25, site.report(1))
    site.wait(2)
    (note,) = received(client)
    assert b'AT TIME ZONE' in note.payload


def test_rules():
    site = Site(rules=[{'name': 'r', 'topic': 'r', 'read': AT_NIGHT}, {'name': 'w', 'topic': 'w', 'write': AT_NIGHT}])
    client = site.connect('a', 'r', 'w')
    others = [json.dumps({'n': 'other', 't': t}).encode() for t in ([0], {'t': 0}, None, 'soon')]
    for topic in 'rw':
        site.publish(DAY, *others, NIGHT, topic=topic)
    assert names(client) == ['night', 'night']


def test_an_alarm_ends_at_a_time_of_the_day_but_not_at_a_gap():
    site = Site()
    client = site.connect('a', f't?becomes&resolve&sql:{AT_NIGHT}')
    site.publish(NIGHT, b'{"t":"unavailable"}', b'{"t":{"error":1}}', b'{}', NIGHT)
    assert names(client) == ['night']
    site.publish(DAY, NIGHT)
    assert names(client) == ['day', 'night']


def test_a_running_broker_needs_the_file_no_more(zones):
    file, install = zones
    install()
    site = Site(CONTROL)
    first = site.connect('a', f't?sql:{AT_NIGHT}')
    file.unlink()
    second = site.connect('b', f't?sql:{AT_NIGHT} AND .n IS NOT NULL')
    site.publish(DAY, NIGHT)
    assert names(first) == names(second) == ['night']
    assert site.control('testFilter', expression=f'sql:{AT_NIGHT}', topic='t', payload=DAY.decode())['reason'].endswith(
        ' is 6'
    )


def test_a_saved_filter_waits_for_its_zone(zones):
    file, install = zones
    install()
    site = Site('sys_interval 1')
    site.connect('a', f't?sql:{AT_NIGHT}').disconnect()
    for change, expected, problems in (file.unlink, [], b'1'), (install, ['night'], b'0'):
        change()
        site.restart()
        site.publish(DAY, NIGHT)
        assert names(site.connect('a')) == expected
        site.wait(2)
        assert received(site.connect('operator', PROBLEMS, expiry_s=0))[-1].payload == problems
    assert 'tzdata' in site.log()
