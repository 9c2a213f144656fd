# SPDX-License-Identifier: BSD-3-Clause
"""Follows the advice for a Telegraf with a persistent session. programs/consumer.go stands in for one of its inputs.

Telegraf stalls on messages that no route takes, but the old Paho of Debian 12 does not. So each case checks that the
broker sends no such message. To use another Paho, put its GOPATH into PAHO_GO.
"""

import tomllib
from pathlib import Path

import manual
import pytest
from routing import TOPIC, Program, build_go, start_broker

PLAIN, PREFIXED = 'sensor/+/temperature', '?.value>25/sensor/+/temperature'
HOT = [f'{{"value":{value}}}' for value in range(100, 200)]


def inputs_of(example):
    return tomllib.loads(manual.example(example))['inputs']['mqtt_consumer']


[ADVISED] = inputs_of('telegraf-input')


@pytest.fixture(scope='module')
def consumer(tmp_path_factory):
    return build_go(Path(__file__).parent / 'programs/consumer.go', tmp_path_factory.mktemp('go'))


class Input(Program):
    def __init__(self, consumer, broker, topics, client_id='telegraf', persistent_session=True, **_):
        server = f'-server=tcp://127.0.0.1:{broker.port}'
        super().__init__(
            consumer, server, f'-client_id={client_id}', f'-persistent_session={persistent_session}', *topics
        )
        self.broker, self.name, self.since = broker, client_id, len(broker.log.lines)
        self.start()
        self.log.await_line('subscribed')

    def rows(self, n):
        """Stop after n messages, and return their topics and payloads."""
        if n:
            self.log.await_line('row ', times=n)
            self.broker.log.await_line(f'Received PUBACK from {self.name} ', self.since, times=n)
        self.stop()
        self.broker.log.await_line(f'Client {self.name} [', self.since)
        assert len(self.broker.log.having(f'Sending PUBLISH to {self.name} ', self.since)) == n
        return [tuple(line.split()[1:]) for line in self.log.having('row ')]


@pytest.mark.parametrize('old', [PLAIN, f'$share/?.value>5/{PLAIN}', f'{PLAIN}?.value>25'])
def test_a_new_filter_replaces_the_old_subscription_and_gets_its_backlog(consumer, old):
    broker = start_broker()
    Input(consumer, broker, [old]).rows(0)
    broker.publish(*HOT[:50], topic=TOPIC)
    edited = Input(consumer, broker, **ADVISED)
    broker.publish('{"value":20}', *HOT[50:], topic=TOPIC)
    assert edited.rows(100) == [(TOPIC, payload) for payload in HOT]


@pytest.mark.parametrize('earlier', [PLAIN, f'$share/?.value>5/{PLAIN}', f'?.value>5/{PLAIN}', f'{PLAIN}?.value>25'])
def test_a_session_with_a_prefix_moves_without_a_loss(consumer, earlier):
    broker = start_broker()
    for topic in earlier, PREFIXED:
        Input(consumer, broker, [topic]).rows(0)
    broker.publish(*HOT[:50], topic=TOPIC)

    old, new = inputs_of('telegraf-move')
    old['topics'][old['topics'].index(PLAIN)] = earlier.replace(f'{PLAIN}?.value>25', f'$share/{PREFIXED}')
    old_input, new_input = Input(consumer, broker, **old), Input(consumer, broker, **new)
    assert sorted(payload for _, payload in old_input.rows(100)) == sorted(HOT[:50] * 2)
    new_input.rows(0)
    broker.publish('{"value":20}', *HOT[50:], topic=TOPIC)
    Input(consumer, broker, **old | {'persistent_session': False}).rows(0)
    assert Input(consumer, broker, **new).rows(50) == [(TOPIC, payload) for payload in HOT[50:]]
    assert not broker.connect(old['client_id']).is_resumed
