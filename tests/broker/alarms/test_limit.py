# SPDX-License-Identifier: BSD-3-Clause
"""At max_topics, a new alarm takes the place of a topic whose loss only repeats a message."""

import mqtt
import pytest
from plugin_broker import PluginBroker

LIMIT = 20
LIMITS = [f'plugin_opt_max_topics_per_client {LIMIT}', f'plugin_opt_max_topics {LIMIT}']


def report(broker, name, n, payload=b'{"a":1}'):
    broker.publisher.ping(b''.join(mqtt.publication(f'{name}/{i}', payload) for i in range(n)))


def count(client, name):
    return sum(each.topic.startswith(name) for each in client.messages())


@pytest.mark.parametrize('limit', LIMITS)
@pytest.mark.parametrize('alarm', ['silent:1s', 'becomes:1s&.a=1', 'becomes&.a=1', 'becomes&partial&.a=1&.b=1'])
def test_order_numbers_do_not_stop_new_alarms(alarm, limit):
    broker = PluginBroker(limit)
    client = broker.add_client('c', 'order/%2B?changed', f'door/%2B?{alarm}')
    report(broker, 'order', LIMIT)
    for payload in [b'{"a":1}', b'{"b":1}'] * 2:
        report(broker, 'door', 3, payload)
    broker.wait(2)
    assert count(client, 'door') == 3
    assert limit.split()[0] in broker.new_log()


def test_the_larger_table_makes_room():
    broker = PluginBroker(LIMITS[0])
    client = broker.add_client('c', 'order/%2B?changed', 'm/%2B?becomes&partial&per:.id&.a=1&.b=1', 'w/%2B?silent:1h')
    report(broker, 'm', 2)
    report(broker, 'order', LIMIT - 2)
    report(broker, 'w', 5)
    report(broker, 'm', 2, b'{"b":1}')
    assert count(client, 'm') == 2


@pytest.mark.parametrize('orders', ['changed', 'changed&per:$topic[1]'])
@pytest.mark.parametrize('options', ['partial&.a=1&.b=1', 'skip:first&sql:.a=0 OR .b=1'])
def test_order_numbers_do_not_evict_what_an_alarm_knows_of_its_ids(options, orders):
    broker = PluginBroker(LIMITS[0])
    client = broker.add_client('c', f'order/%2B?{orders}', f'm/%2B?becomes&per:$topic[1]&{options}')
    report(broker, 'm', LIMIT - 5, b'{"a":1,"b":0}')
    report(broker, 'order', LIMIT)
    report(broker, 'm', LIMIT - 5, b'{"b":1}')
    assert count(client, 'm') == LIMIT - 5


def test_ever_new_ids_make_room_for_themselves_and_for_other_alarms():
    broker = PluginBroker(LIMITS[0])
    alarms = 'job/%2B?becomes&partial&per:$topic[1]&.a=1&.b=1', 'door/%2B?becomes&per:$topic[1]&.a=1', 'w/%2B?silent:1s'
    client = broker.add_client('c', *alarms)
    report(broker, 'door', 3)
    report(broker, 'job', 2 * LIMIT)
    report(broker, 'w', 2)
    report(broker, 'door', 3)
    broker.publisher.publish(f'job/{2 * LIMIT - 1}', b'{"b":1}')
    broker.wait(2)
    assert [each.topic.split('/')[0] for each in client.messages()] == ['door'] * 3 + ['job'] + ['w'] * 2


@pytest.mark.parametrize(
    'options, before, after',
    [
        ('silent:1s', [1], []),
        ('becomes:1s&.a=1', [1], []),
        ('every:1s', [0, 1], []),
        ('becomes&partial&.a=1&.b=1', [1], [b'{"b":1}']),
        ('becomes&skip:first&.a=1', [0], [b'{"a":1}']),
    ],
)
def test_nothing_is_evicted_that_a_message_depends_on(options, before, after):
    broker = PluginBroker(LIMITS[0])
    client = broker.add_client('c', f'old/%2B?{options}', 'new/%2B?silent:1h')
    for value in before:
        report(broker, 'old', LIMIT, b'{"a":%d}' % value)
    client.messages()
    report(broker, 'new', 5)
    for payload in after:
        report(broker, 'old', LIMIT, payload)
    broker.wait(2)
    assert count(client, 'old') == LIMIT


@pytest.mark.parametrize('other', ['changed', 'becomes&.a=1'])
@pytest.mark.parametrize('n_known', [2, LIMIT // 2])
def test_a_table_that_is_not_larger_keeps_its_topics(other, n_known):
    broker = PluginBroker(f'plugin_opt_max_topics_per_client {LIMIT - 1}')
    client = broker.add_client('c', f'lamp/%2B?{other}', 'job/%2B?becomes&.a=1')
    for _ in range(3):
        report(broker, 'lamp', n_known)
        report(broker, 'job', 2 * LIMIT)
    assert count(client, 'lamp') == n_known
