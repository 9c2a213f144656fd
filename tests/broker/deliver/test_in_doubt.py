# SPDX-License-Identifier: BSD-3-Clause
"""Each way into the steps of a delivery gives the same result, also for a copy whose subscription is in doubt."""

import pytest
from plugin_broker import CONTROL
from work_queue import COMMANDS, WorkQueue

ALARM = 'becomes&partial&.t>80&.mode=run'


def move(broker, topic):
    """Another plugin moves the subscription out of its markers, so the next copy is in doubt."""
    broker.command(f'remove c {topic}')
    broker.command(f'add c 0 1 {topic}')


def payloads(client):
    return [message.payload for message in client.messages()]


@pytest.mark.parametrize(
    'texts', [[f't?{ALARM}'], [f'$share/g/t?{ALARM}'], [f'?{ALARM}/t'], ['?.other=1/t', f'?{ALARM}/t']], ids=str
)
def test_an_unknown_message_that_completes_a_partial_alarm_arrives(texts):
    broker = WorkQueue()
    client = broker.add_client('c', *texts)
    broker.publish([{'mode': 'run'}, {'t': 90}, {'t': 91}, {'t': 20}, {'t': 92}], 't')
    assert payloads(client) == [b'{"t": 90}', b'{"t": 92}']


def test_it_also_arrives_in_doubt():
    broker = WorkQueue(COMMANDS)
    client = broker.add_client('c', f't?{ALARM}')
    broker.publish([{'mode': 'run'}], 't')
    move(broker, 't')
    broker.publish([{'t': 90}], 't')
    broker.publish([{'t': 91}], 't')
    assert payloads(client) == [b'{"t": 90}']


def test_a_copy_in_doubt_counts_for_the_first_subscription_that_passes_it():
    """If none does, it counts for the first one, with the answer of the last."""
    broker = WorkQueue(CONTROL + COMMANDS)
    client = broker.add_client('c', 't?.a=1', '%2B?.b=1')
    for payload, n_copies, counters in [  # passed, dropped and unknown, of .a=1 and of .b=1
        ({'a': 1, 'b': 1}, 2, [(0, 0, 0), (2, 0, 0)]),
        ({'a': 0, 'b': 1}, 2, [(0, 0, 0), (2, 0, 0)]),
        ({'a': 1, 'b': 0}, 2, [(2, 0, 0), (0, 0, 0)]),
        ({'a': 0}, 0, [(0, 0, 0), (0, 2, 0)]),
        ({'b': 0}, 0, [(0, 0, 0), (0, 2, 2)]),
    ]:
        broker.publish([{'a': 0, 'b': 0}], 't')  # places the end markers
        broker.control('resetStats')
        move(broker, 't')
        move(broker, '+')
        broker.publish([payload], 't')
        filters = broker.control('listFilters', sort='expression')['filters']
        assert [(f['passed'], f['dropped'], f['unknown']) for f in filters] == counters, payload
        assert len(client.messages()) == n_copies, payload


def test_a_subscription_without_a_filter_gets_an_unreadable_message_beside_a_prefix():
    broker = WorkQueue()
    client = broker.add_client('c', 't', '?.a=1/t')
    for payload, n_properties in (b'first', 0), (b'many', 300), (b'many again', 300), (b'last', 0):
        broker.publisher.publish('t', payload, properties=[('p', 'v')] * n_properties, qos=1)
    assert payloads(client) == [b'first', b'many', b'many again', b'last']
