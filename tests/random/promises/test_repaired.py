# SPDX-License-Identifier: BSD-3-Clause
"""Histories that have failed through a fault of the plugin or of the judge. They must pass."""

import os
from dataclasses import replace

import pytest

import interruptions
import edits
import jobs
import judge
import plant
from excuses import ALL_CHANGES, KILL, LEAVE, RESTART, client, report
from history import random_history

needs_sparkplug = pytest.mark.skipif(
    not plant.has_encoder(), reason='scripts/setup has not installed sparkplug-payload'
)


def breaches_of(history):
    return [(each.what, each.offer) for each in judge.judge(history, os.environ['TEST_PLUGIN'])[1]]


@pytest.mark.parametrize('seed', [699720479, 699720513, 478903739])
def test_null_cancels_the_wait_for_a_repeat_after_a_restart(seed):
    """Otherwise the repeat stays active, and hides the next alarm."""
    assert [lines for _, lines in interruptions.judge(os.environ['TEST_PLUGIN'], seed) if lines] == []


def test_a_first_prefix_meets_a_retained_message_in_the_queue():
    retained = report(28, topic='d/3', retain=True), report(30, retain=True)
    history = client([jobs.PLAIN, jobs.CHANGED_VALUE], *retained, ('new_session', 'client'), qos=1, window=1)
    assert breaches_of(history.prefixed()) == []


def test_a_partial_alarm_keeps_its_prefix_in_a_crash():
    steps = report(None, rssi=0), LEAVE, report(34, rssi=0), KILL
    assert breaches_of(client([jobs.HOT_WHILE_RUNNING], *steps).prefixed()) == []


def test_a_partial_alarm_reaches_its_callback_after_a_crash_and_a_restart():
    alarm = 'publish', jobs.Message('d/1', v=31, rssi=0, qos=1), jobs.Message('d/1', v=None, rssi=1, qos=1)
    crash = 'kill', jobs.Message('d/5', v=40, state=1, rssi=0, qos=1)
    steps = LEAVE, report(20, id=7, rssi=1, state=1, qos=1), alarm, crash, RESTART
    second = replace(jobs.STAYS, filter='becomes:10s&skip:first&.v>30', skips_first=True, topics='d/#')
    assert breaches_of(client([jobs.HOT_WHILE_RUNNING, second], *steps, qos=1).prefixed()) == []


@needs_sparkplug
def test_a_sparkplug_alarm_reaches_its_callback_after_a_restart_and_a_crash():
    assert breaches_of(plant.random_history('plant-faults', 723874585, 'sqlite', True, 60).prefixed()) == []


def test_a_message_that_is_held_back_may_remove_the_mark_of_another_topic():
    """With per:$topic[0], d/3 shares the state of d/5."""
    steps = LEAVE, report(1, topic='d/5'), ('wait', 13_500), report(2, topic='d/5'), report(3, topic='d/3')
    assert breaches_of(client([jobs.SILENT_GATEWAYS, ALL_CHANGES], *steps)) == []


@needs_sparkplug
def test_a_members_queued_message_is_not_taken_for_a_leftover():
    assert breaches_of(plant.random_history('plant-faults', 591285049, 'sqlite', True, 60)) == []


def test_a_plain_clients_queued_messages_are_not_taken_for_leftovers():
    assert breaches_of(random_history('everything', 563929771, 'sqlite', False, [], 60)) == []


def test_a_watchdog_has_its_last_report_after_a_crash():
    """With an older report, the judge took the alarm of a later replay for a late one."""
    assert breaches_of(random_history('recommended', 573298879, 'mosquitto.db', True, [], 60)) == []


def test_a_second_member_does_not_postpone_the_watchdog_of_its_new_group():
    """Its old filter may have ignored signs of life, but that of the first member has not."""
    plain, gets, hot = edits.alarm('silent', 10), edits.alarm('silent', 10, gets=True), edits.alarm('silent', 10, 30)
    moves = ('edit', hot, 'clienta'), ('edit', hot, 'clientb')
    steps = [('edit', gets, 'clientb'), report(40), ('wait', 9000), *moves, ('wait', 4500), report(41)]
    assert breaches_of(edits.history('mosquitto.db', [edits.subscriber('client', 'group', plain, 20)], steps)) == []


def test_a_second_member_brings_its_earlier_watchdog_to_its_new_group():
    """The first member has shortened its time, which counts from the change."""
    short, gets = edits.alarm('silent', 5), edits.alarm('silent', 5, gets=True)
    moves = ('edit', gets, 'clienta'), ('edit', gets, 'clientb')
    steps = [('edit', edits.alarm('silent', 10), 'clienta'), report(40), ('wait', 4500), *moves]
    steps += [('wait', 3000), report(41)]
    assert breaches_of(edits.history('mosquitto.db', [edits.subscriber('client', 'group', short, 20)], steps)) == []


def test_a_new_prefix_takes_an_undelivered_alarm_whose_last_report_it_has_seen():
    """It has missed the beginning of the fault, so its own wait is not over when the fault ends."""

    def all_report(value):
        return 'publish', *[jobs.Message(f'd/{i}', v=value) for i in range(4)]

    old, new = edits.alarm('becomes', 10, 30), edits.alarm('becomes', 10, 33)
    overlap = (
        ('edit', new, 'client'),
        LEAVE,
        all_report(41),
        ('wait', 4500),
        all_report(20),
        ('drop_old_prefix', 'client'),
    )
    steps = [all_report(40), ('wait', 9000), *overlap]
    assert breaches_of(edits.history('mosquitto.db', [edits.subscriber('client', 'prefix', old, 1)], steps)) == []
