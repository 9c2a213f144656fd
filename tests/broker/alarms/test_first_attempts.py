# SPDX-License-Identifier: BSD-3-Clause
"""Filters that a user writes at first sight lose no fault on a real broker. tests/common/throttle has the details."""

import pytest
from plugin_broker import PluginBroker

JAM, FINE = b'{"e":"jam"}', b'{"e":"none"}'
LOW, LEAK = b'{"leak":false,"low":true}', b'{"leak":true,"low":true}'
LEAK_OR_LOW = 'becomes&sql:.leak = TRUE OR .low = TRUE'
REMINDS = 'becomes&by:2&refresh:1m&.b<20'
FORMS = {'suffix': 't?{}', 'prefix': '?{}/t', 'group': '$share/g/t?{}', 'default': 't', 'indexed': 't?{}'}

# The filter, the payloads with pauses in seconds between them, and what arrives.
STORIES = [
    ('changed:.e&.e!=none', [JAM, JAM, FINE, JAM, JAM], [JAM, JAM]),
    ('changed&.e=jam', [JAM, JAM, FINE, JAM, JAM], [JAM, JAM]),
    ('silent:1m&changed:.e&.e=jam', [JAM, 30, FINE, JAM, 31, FINE, JAM, 61], [JAM, JAM]),
    (LEAK_OR_LOW, [LOW, LOW, LEAK, LEAK, LOW, LEAK], [LOW, LEAK, LEAK]),
    (REMINDS, [b'{"b":19}', 61, b'{"b":21}', b'{"b":20}', 61, b'{"b":22}', b'{"b":21}'], [b'{"b":19}', b'{"b":21}']),
]


def payloads(client):
    return [message.payload for message in client.messages()]


@pytest.mark.parametrize('form', FORMS)
@pytest.mark.parametrize('text, steps, expected', STORIES, ids=[story[0] for story in STORIES])
def test_each_fault_arrives(text, steps, expected, form):
    configs = {
        'default': {'subscriptions': [{'name': 'd', 'topic': 't', 'filter': text}]},
        'indexed': {'indexed': ['t']},
    }
    broker = PluginBroker(config=configs.get(form))
    client = broker.add_client('c', FORMS[form].format(text))
    broker.wait(1)
    for step in steps:
        if isinstance(step, int):
            broker.wait(step)
        else:
            broker.publisher.publish('t', step, qos=1)
    assert payloads(client) == expected


def test_both_faults_of_an_or_wait_for_a_client_whose_queue_holds_one():
    broker = PluginBroker('max_queued_messages 1')
    broker.add_client('c', f't?{LEAK_OR_LOW}').leave()
    for payload in LOW, LEAK:
        broker.publisher.publish('t', payload, qos=1)
    client, received = broker.add_client('c'), []
    for _ in range(3):
        received += payloads(client)
        broker.wait(1)
    assert received == [LOW, LEAK]


@pytest.mark.parametrize('restarts', [False, True])
@pytest.mark.parametrize('form', ['suffix', 'prefix'])
def test_a_queued_reminder_that_fails_the_condition_keeps_its_get_and_prefix(form, restarts):
    broker = PluginBroker()
    text = REMINDS.replace('&.b', '&get:.b&.b')
    broker.add_client('c', FORMS[form].format(text), '%23?.other=1').leave()
    broker.publisher.publish('t', b'{"b":19}', qos=1)
    broker.wait(61)
    broker.publisher.publish('t', b'{"b":21}', qos=1)
    if restarts:
        broker.restart()
    topic = f'?{text}/t' if form == 'prefix' else 't'
    assert [message[:2] for message in broker.add_client('c').messages()] == [(topic, b'19'), (topic, b'21')]


def test_reminders_within_the_hysteresis_go_on_after_a_broken_connection():
    broker = PluginBroker()
    client = broker.add_client('c', f't?{REMINDS}', qos=0)
    broker.publisher.publish('t', b'{"b":19}')
    client.drop()
    client = broker.add_client('c')
    broker.wait(61)
    broker.publisher.publish('t', b'{"b":21}')
    assert payloads(client) == [b'{"b":21}']
