# SPDX-License-Identifier: BSD-3-Clause
"""Waits and watchdogs in restarts and crashes: when their alarms come, which report they carry, and what that writes."""

import json
import os
import re
from pathlib import Path

import pytest
from plugin_broker import ALLOW_ALL, PluginBroker
from process import STORES

DOORS, SENSORS = 'd/%2B?becomes:10m&.open=true', 's/%2B?silent:15m'
EACH_FORM = {'suffix': DOORS, 'prefix': '?becomes:10m&.open=true/d/+', 'worker': '$share/g/' + DOORS}
STATE_FILE = 'subscription-filter.jsonl'


class Site(PluginBroker):
    """Its clients subscribe on each connection. `now` counts the seconds in which the broker has run."""

    def __init__(self, subscriptions, lines='', **options):
        self.subscriptions, self.now = subscriptions, 0
        self.alarms = {name: [] for name in subscriptions}
        super().__init__('plugin_opt_retained filter\n' + lines, **options)
        self.save()

    def start(self):
        super().start()
        self.clients = {name: self.add_client(name, text) for name, text in self.subscriptions.items()}

    def report(self, topic, retain=False, **values):
        self.publisher.publish(topic, json.dumps({'at': self.now, **values}).encode(), retain=retain)

    def has_replaced_file(self):
        """The next rewriting waits until the plugin has closed it."""
        files = Path(f'/proc/{self.process.pid}/fd').iterdir()
        return any(os.path.realpath(each).endswith(STATE_FILE + ' (deleted)') for each in files)

    def run_until(self, *times):
        for time in times:
            self.wait(time - self.now)
            self.now = time
            while self.is_rewriting() or self.has_replaced_file():
                self.settle()
            for name, client in self.clients.items():
                self.alarms[name] += [(time, m.topic[-3:], json.loads(m.payload)['at']) for m in client.messages()]

    def autosave_at(self, time):
        self.run_until(time - 1)
        self.save()
        self.run_until(time)

    def interrupt(self, crashes=False, outage_s=0):
        self.settle()
        self.stop(crashes)
        self.step_wall_clock(1000 * outage_s)
        self.start()

    def is_written_by(self, time, has_saves=True):
        self.settle()
        before = self.state_files()
        self.autosave_at(time) if has_saves else self.run_until(time)
        return self.state_files() != before


# ---- waits ----


@pytest.mark.parametrize('store', STORES)
def test_a_restart_does_not_reset_a_wait_and_the_outage_does_not_count(store):
    site = Site(EACH_FORM, store=store)
    for door in 'd/1', 'd/2', 'd/3', 'd/4':
        site.report(door, open=True, retain=door == 'd/2')
    site.run_until(240)
    site.interrupt(outage_s=3600)
    site.run_until(480)
    site.interrupt()
    site.report('d/2', open=True, retain=True)
    site.report('d/3', open=True)
    site.report('d/4', open=False)
    site.run_until(599, 601, 2000)
    for name in EACH_FORM:
        assert sorted(site.alarms[name]) == [(601, 'd/1', 0), (601, 'd/2', 480), (601, 'd/3', 480)], name


@pytest.mark.parametrize('store', STORES)
def test_after_a_crash_a_wait_goes_on_from_its_last_save(store):
    site = Site(EACH_FORM, store=store)
    for door in 'd/1', 'd/2', 'd/3':
        site.report(door, open=True)
    site.autosave_at(10)
    site.autosave_at(400)
    site.run_until(500)
    site.report('d/2', open=False)
    site.report('d/3', open=False)
    site.report('d/3', open=True)
    site.interrupt(crashes=True)
    site.run_until(699, 702, 1099, 1101, 2000)
    for name in EACH_FORM:
        assert site.alarms[name] == [(702, 'd/1', 0), (1101, 'd/3', 500)], name


@pytest.mark.parametrize('crashes', [False, True])
def test_a_wait_whose_end_the_outage_has_lost_hides_no_later_fault(crashes):
    site = Site(EACH_FORM)
    site.report('d/1', open=True)
    site.autosave_at(540)
    site.interrupt(crashes, outage_s=60)  # the door closes meanwhile
    site.run_until(720)
    site.report('d/1', open=True)
    site.run_until(1319, 1321)
    for name in EACH_FORM:
        assert site.alarms[name] == [(720, 'd/1', 0), (1321, 'd/1', 720)], name


def test_a_crash_keeps_the_time_that_a_stop_has_saved():
    site = Site({'pager': DOORS})
    site.report('d/1', open=True)
    site.run_until(300)
    site.interrupt()
    site.run_until(320)
    site.interrupt(crashes=True)
    site.run_until(619, 621)
    assert site.alarms['pager'] == [(621, 'd/1', 0)]


def test_a_wait_that_2_0_0_has_saved_for_a_crash_gets_its_full_time():
    site = Site({'pager': DOORS})
    site.report('d/1', open=True)
    site.run_until(300)
    site.stop(crashes=True)
    text, n_times = re.subn(r'"left_ms":\d+,', '', (site.folder / STATE_FILE).read_text())
    assert n_times == 1
    site.write(STATE_FILE, text)
    site.start()
    site.run_until(899, 901)
    assert site.alarms['pager'] == [(901, 'd/1', 0)]


# ---- watchdogs ----


@pytest.mark.parametrize('first_crashes', [False, True])
def test_a_watchdog_gets_its_full_time_only_once_for_each_silence(first_crashes):
    """The outage may have lost the report of a healthy sensor. But nightly outages must not hide a dead one."""
    site = Site({'pager': SENSORS, 'worker': '$share/g/' + SENSORS})
    site.report('s/1')
    for time, crashes in (800, first_crashes), (1200, True), (1250, False), (1600, True):
        site.autosave_at(time)
        site.interrupt(crashes)
    site.run_until(1699, 1703)
    assert site.alarms == {name: [(1703, 's/1', 0)] for name in site.alarms}


@pytest.mark.parametrize('options', ['', '&changed:.t', '&while&.on=true'])
def test_a_report_between_two_crashes_earns_the_full_time_again(options):
    site = Site({'pager': SENSORS + options})
    site.report('s/1', t=1, on=True)
    site.interrupt(crashes=True)
    site.autosave_at(800)
    site.report('s/1', t=2)
    site.autosave_at(1600)
    site.interrupt(crashes=True)
    site.run_until(2499, 2501)
    assert [time for time, _, _ in site.alarms['pager']] == [2501]


def test_crashes_do_not_hide_a_stuck_sensor():
    """The first report after the first crash may be a change. The later ones are not."""
    site = Site({'pager': SENSORS + '&changed:.t&by:1'})
    site.report('s/1', t=20)
    for time, reading in (400, 20.1), (800, 19.9), (1200, 20.2):
        site.autosave_at(time)
        site.interrupt(crashes=True)
        site.report('s/1', t=reading)
    site.run_until(1299, 1303)
    assert site.alarms['pager'] == [(1303, 's/1', 400)]


def test_a_longer_time_counts_after_a_second_crash():
    site = Site({'pager': SENSORS})
    site.report('s/1')
    site.interrupt(crashes=True)
    site.subscriptions['pager'] = SENSORS.replace('15m', '30m')
    site.clients['pager'].subscribe(site.subscriptions['pager'], 1)
    site.interrupt(crashes=True)
    site.run_until(1799, 1801)
    assert site.alarms['pager'] == [(1801, 's/1', 0)]


@pytest.mark.parametrize('store', STORES)
def test_after_a_crash_a_watchdog_carries_a_recent_report(store):
    site = Site({'pager': SENSORS, 'worker': '$share/g/' + SENSORS}, store=store)
    for time in range(60, 1260, 60):
        site.report('s/1')
        site.autosave_at(time)
    site.interrupt(crashes=True)
    site.run_until(2101)
    for name, [(_, _, reported_at)] in site.alarms.items():
        assert 1200 - 300 - 60 <= reported_at, name


# ---- writes ----


@pytest.mark.parametrize('payload_bytes, pause_s', [(0, 300), (240_000, 500)])
def test_reports_are_written_at_most_every_five_minutes_and_at_1_kb_a_second(payload_bytes, pause_s):
    """The file has two digits for each byte of a payload."""
    site = Site({'pager': SENSORS})
    site.report('s/1', padding='x' * payload_bytes)
    writes = []
    for time in range(50, 1800, 50):
        site.report('s/1', padding='x' * payload_bytes)
        writes += [time] * site.is_written_by(time)
    assert {later - earlier for earlier, later in zip(writes, writes[1:])} == {pause_s}


def test_nothing_is_written_without_newer_reports_or_without_a_save_of_the_broker():
    site = Site({'pager': 's/%2B?silent:1d', 'doors': DOORS, 'dashboard': 't/%2B?every:1d'})
    site.report('s/1')
    assert not site.is_written_by(400), 'the file has the only report'
    site.report('s/1')
    assert not site.is_written_by(800, has_saves=False)
    assert site.is_written_by(1200)
    for _ in range(3):
        site.report('t/1')
        site.report('d/1', open=False)
    assert not site.is_written_by(1600), 'no timer has a newer report'
    site.report('d/1', open=True)
    site.autosave_at(2000)
    site.report('d/1', open=False)
    site.autosave_at(2400)
    assert not site.is_written_by(2800), 'the wait has ended'


# ---- active alarms ----


@pytest.mark.parametrize('crashes', [False, True])
def test_an_alarm_from_before_a_start_does_not_hide_the_next_fault(crashes):
    """The outage may have lost the report that ended it."""
    subscriptions = {'at once': 'd/%2B?becomes&.open=true', **EACH_FORM}
    site = Site(subscriptions)
    for time in 300, 601, 900:
        site.report('d/1', open=True)
        site.report('d/2', open=True, retain=True)
        site.autosave_at(time)
    site.interrupt(crashes)
    site.report('d/1', open=True)
    site.report('d/2', open=True, retain=True)
    site.run_until(1501)
    for name in subscriptions:
        assert {topic for _, topic, reported_at in site.alarms[name] if reported_at == 900} == {'d/1', 'd/2'}, name


def test_a_backup_from_a_sensors_first_death_does_not_hide_its_second():
    site = Site({'pager': SENSORS})
    site.report('s/1', retain=True)
    site.run_until(901)
    site.stop()
    backup = {name: (site.folder / name).read_bytes() for name in ('mosquitto.db', STATE_FILE)}
    site.start()
    site.report('s/1', retain=True)
    site.stop()
    for name, content in backup.items():
        site.write(name, content)
    site.start()
    site.run_until(1802)
    assert site.alarms['pager'] == [(901, 's/1', 0), (1802, 's/1', 0)]


def test_a_retained_fault_arrives_after_a_mistake_in_the_acl_has_dropped_its_queued_alarm():
    site = Site({'pager': 'd/%2B?becomes&.open=true'}, acl=ALLOW_ALL)
    site.clients['pager'].leave()
    site.publisher.publish('d/1', b'{"at":0,"open":true}', retain=True, qos=1)
    for acl in 'pattern readwrite typo/#\n', ALLOW_ALL:
        site.write('acl', acl)
        site.interrupt()
        site.run_until(site.now + 1)
    assert {alarm[1] for alarm in site.alarms['pager']} == {'d/1'}


def test_a_restart_makes_room_if_active_alarms_have_used_up_the_topics():
    site = Site({'pager': DOORS}, 'plugin_opt_max_topics_per_client 3\n')
    for door in 'd/1', 'd/2', 'd/3':
        site.report(door, open=True)
    site.run_until(601)
    site.interrupt()
    site.report('d/4', open=True)
    site.run_until(1202)
    assert site.alarms['pager'][3:] == [(1202, 'd/4', 601)]


def test_another_worker_gets_the_alarm_of_one_that_does_not_return_after_a_restart():
    text = '$share/g/d/%2B?becomes&.open=true'
    site = Site({'returns': text})
    site.clients['returns'].leave()
    site.add_client('replaced', text)  # it acknowledges nothing
    site.report('d/1', open=True)
    site.wait(1)
    site.interrupt()
    site.report('d/1', open=True)
    site.run_until(1)
    assert site.alarms['returns'] == [(1, 'd/1', 0)]
