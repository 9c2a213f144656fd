# SPDX-License-Identifier: BSD-3-Clause
"""Plays the manual's timelines on brokers with the settings that it recommends."""

import os
import re
import shlex

import manual
import pytest
from cases import to_close
from connection import Connection, publish_packets
from process import Broker

TOLERANCE_MS = 500  # the timelines show whole seconds
FOR_ALARMS = 'persistence_location /var/lib/mosquitto/\n' + manual.recommended_lines()


def start(more=''):
    """A broker that loads the plugin and has these further lines. Only its paths and its listener differ."""
    broker = Broker('', 'mosquitto.db')
    lines = manual.example('install-loading') + 'listener 1883\nallow_anonymous true\n' + more
    for setting, value in (
        ('global_plugin', os.environ['TEST_PLUGIN']),
        ('persistence_location', broker.folder),
        ('listener', f'0 {broker.address}'),
    ):
        lines = re.sub(f'(?m)^{setting} .*', f'{setting} {value}', lines)
    broker.configuration = lines + 'log_dest stdout\n'
    broker.start()
    to_close.append(broker.close)
    return broker


def subscriber(broker, subscription):
    client = Connection(broker.address, 'reader', 'reader')
    client.subscribe(subscription, 1, 1)
    return client


def arrived(client):
    for _ in range(3):  # the broker runs its timers between two packets
        client.ping()
    return [message.payload.decode() for message in client.take(set())]


def cells(row):
    return row.strip('|').split('|')


def play(broker, table, column, subscription):
    """A row has a time, the device's payload if it publishes, and in `column` the payload that arrives then."""
    topic = subscription.partition('?')[0]
    client = subscriber(broker, subscription)
    now_ms = -2 * TOLERANCE_MS
    for row in map(cells, table.splitlines()[2:]):
        minutes, seconds = map(int, row[0].split(':'))
        row_ms = (60 * minutes + seconds) * 1000
        broker.pass_time(row_ms - TOLERANCE_MS - now_ms)
        assert arrived(client) == [], f'{subscription} before {row[0]}'
        broker.pass_time(TOLERANCE_MS)
        for payload in manual.code_spans(row[1]):
            client.ping(publish_packets(topic, payload.encode(), 0, False, row_ms))
        broker.pass_time(TOLERANCE_MS)
        now_ms = row_ms + TOLERANCE_MS
        assert arrived(client) == manual.code_spans(row[column]), f'{subscription} at {row[0]}'


TIMELINES = [
    pytest.param(table, column, option, id=option)
    for table in manual.examples('option-timelines')
    for column, title in enumerate(cells(table.splitlines()[0]))
    for option in manual.code_spans(title)
]


@pytest.mark.parametrize('table, column, option', TIMELINES)
def test_timeline(table, column, option):
    play(start(FOR_ALARMS), table, column, f'device?{option}')


def test_a_zigbee_plug():
    command, table = manual.examples('zigbee-plug')
    play(start(), table, 2, shlex.split(command)[-1])


def test_an_alarm_survives_a_crash():
    broker = start(FOR_ALARMS)
    subscription = shlex.split(manual.example('recommended-client'))[-1]
    client = subscriber(broker, subscription)
    broker.pass_time(20_000)
    client.ping(publish_packets('freezer/1', b'-18', 0, False, 1))
    assert arrived(client) == []
    broker.kill()
    broker.start()
    client = subscriber(broker, subscription)
    assert arrived(client) == []
    broker.pass_time(15 * 60_000 + TOLERANCE_MS)
    assert arrived(client) == ['-18']


def test_the_reader_can_count_the_watchdogs():
    broker = start(FOR_ALARMS)
    client = subscriber(broker, shlex.split(manual.example('recommended-client'))[-1])
    for topic in 'freezer/cellar', 'freezer/kitchen', 'freezer/garage/state':
        client.ping(publish_packets(topic, b'-18', 0, False, 1))
    broker.pass_time(10_000 + TOLERANCE_MS)
    assert arrived(client) == []
    command = shlex.split(manual.example('count-watchdogs'))
    client.subscribe(command[command.index('-t') + 1], 1, 2)
    assert arrived(client) == ['2']
