# SPDX-License-Identifier: BSD-3-Clause
"""A worker's broken connection repeats only what that worker may have lost."""

import pytest
from plugin_broker import PluginBroker

DEVICES = {f'd/{i}' for i in range(6)}


def report(broker, workers):
    """All devices report a fault. Returns the topics that each worker gets."""
    for topic in sorted(DEVICES):
        broker.publisher.publish(topic, b'{"v":20,"w":1}', qos=1)
    broker.wait(2)
    return [{message.topic for message in worker.messages()} for worker in workers]


@pytest.mark.parametrize('end', ['drop', 'take over'])
@pytest.mark.parametrize(
    'text', ['becomes&.v>10', 'becomes:1s&.v>10', 'cooldown:1h&.v>10', 'changed:.v', 'changed:.v,.w']
)
def test_the_messages_of_the_other_worker_are_not_repeated(text, end):
    broker = PluginBroker()
    workers = [broker.add_client(name, f'$share/g/d/%2B?{text}') for name in 'ab']
    shares = report(broker, workers)
    assert all(shares) and set.union(*shares) == DEVICES
    for i in 0, 1:
        if end == 'drop':
            workers[i].drop()
        workers[i] = broker.add_client(workers[i].name)
        repeats = report(broker, workers)
        assert set.union(*repeats) == shares[i]
        shares[1] |= repeats[1]


@pytest.mark.parametrize(
    'text',
    ['changed:.a,.b', 'changed:.a&unless:.b', 'cooldown:1h&unless:.b', 'becomes&sql:.a = 1 OR .b = 1'],
)
def test_what_the_broken_worker_had_is_repeated_although_another_has_a_later_message(text):
    broker = PluginBroker()
    workers = [broker.add_client(name, f'$share/g/d?{text}') for name in 'ab']
    broker.publisher.publish('d', b'{"a":1}', qos=1)
    first, other = workers if workers[0].messages() else reversed(workers)
    broker.publisher.publish('d', b'{"b":1}', qos=1)
    assert [message.payload for message in other.messages()] == [b'{"b":1}']
    first.drop()
    first = broker.add_client(first.name)
    broker.publisher.publish('d', b'{"a":1}', qos=1)
    assert b'{"a":1}' in [message.payload for worker in (first, other) for message in worker.messages()]
