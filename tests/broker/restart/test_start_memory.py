# SPDX-License-Identifier: BSD-3-Clause
"""A broker whose queues fill its memory_limit starts again (F128 in docs/internals/broker.md)."""

import contextlib

import mqtt
import pytest
from plugin_broker import PluginBroker

LIMIT = 3_000_000
SYS = '$SYS/broker/subscription-filter/'


def full_broker(size, lines=''):
    """It is stopped, and the queue of the client c has taken all memory. Returns it, and the length of that queue."""
    broker = PluginBroker(f'memory_limit {LIMIT}\n{lines}', config={})
    broker.add_client('c', 't').leave()
    n = 0
    with contextlib.suppress(ConnectionError):
        while broker.publisher.ask(mqtt.publication('t', bytes(size), qos=1), mqtt.PUBACK)[2:3] < b'\x80':
            n += 1
    broker.stop()
    return broker, n


def fetch_queue(broker):
    """The client takes the place of the publisher, because there is room for only one connection."""
    assert broker.try_start()
    broker.publisher = broker.add_client('c', window=1)
    n = len(broker.publisher.messages())
    broker.wait(11)
    return n


def is_retained(broker, topic):
    return len(broker.add_client('monitor', SYS + topic, expiry_s=0).messages()) == 1


@pytest.mark.parametrize('interval', [0, 10])
@pytest.mark.parametrize('size', [3000, 4000])
def test_the_client_fetches_its_queue_and_then_all_works(size, interval):
    broker, n = full_broker(size, f'plugin_opt_sys_interval {interval}')
    assert fetch_queue(broker) == n
    client = broker.add_client('throttled', 'u?every:1m&.v>5')
    broker.publisher.publish('u', b'{"v":1}', b'{"v":8}', b'{"v":9}')
    broker.wait(61)
    assert [message.payload for message in client.messages()] == [b'{"v":8}', b'{"v":9}']
    assert is_retained(broker, 'uptime') == (interval > 0)


@pytest.mark.parametrize('last_topic', ['rules/r299/denied', 'clients/n99/subscriptions'])
def test_many_new_topics_wait_for_room_too(last_topic):
    broker, n = full_broker(3000)
    broker.configuration = broker.configuration.replace(str(LIMIT), str(LIMIT + 150_000))
    if last_topic.startswith('rules'):
        broker.write_config({'rules': [{'name': f'r{i}', 'topic': f'r/{i}', 'read': '.a>5'} for i in range(300)]})
    else:
        broker.configuration += 'plugin_opt_sys_clients ' + ','.join(f'n{i}' for i in range(100)) + '\n'
    assert fetch_queue(broker) == n
    assert is_retained(broker, last_topic)
