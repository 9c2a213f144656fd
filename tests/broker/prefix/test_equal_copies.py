# SPDX-License-Identifier: BSD-3-Clause
"""The plugin has noted several copies that could be the one that leaves. That one gets its own prefix."""

import mqtt
from prefix_broker import PrefixBroker

FIRST, SECOND = '?.v>1/t', '?.v>2/t'
SHORT_QUEUE = 'max_queued_messages 1\n'


def identified(messages):
    return [(message.topic, message.subscription_id) for message in messages]


def subscription(entry, identifier):
    return mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([entry], 1, identifier))


def acknowledge_all(client):
    """Those in flight. The copies that follow them stay unacknowledged."""
    for message in client.unacknowledged():
        client.acknowledge(message)


def test_a_repeat_with_qos_0_does_not_take_the_prefix_of_a_change_after_a_restart():
    with PrefixBroker() as broker:
        client = broker.client('?changed/t')
        client.subscribe('t', 0)
        broker.send('t', 5, 5)
        assert len(client.unacknowledged()) == 3
        client.leave()
        broker.restart()
        assert identified(broker.client().messages()) == [('?changed/t', 1)]


def test_a_copy_with_qos_0_is_not_taken_for_the_one_that_comes_again():
    with PrefixBroker() as broker:
        client = broker.client(FIRST)
        client.subscribe('#', 0)
        broker.send('t', 5)
        assert identified(client.unacknowledged()) == [(FIRST, 1), ('t', 0)]
        client.leave()
        assert identified(broker.client().messages()) == [(FIRST, 1)]


def test_a_copy_behind_an_unacknowledged_message_comes_again_and_its_dropped_twin_does_not():
    with PrefixBroker(SHORT_QUEUE) as broker:
        client = broker.client(FIRST, SECOND, 'u', window=2)
        broker.send('u', 1, 2, 3, 4)
        broker.send('t', 5)  # the queue has room only for the first copy
        acknowledge_all(client)
        client.acknowledge(client.unacknowledged()[0])
        assert identified(client.unacknowledged()) == [(FIRST, 1)]
        client.leave()
        assert identified(broker.client().messages()) == [('u', 3), (FIRST, 1)]


def test_an_acknowledgement_directly_after_a_subscribe_releases_the_older_copy():
    with PrefixBroker() as broker:
        broker.send('u', 1, retain=True)
        broker.send('t', 5, retain=True)
        client = broker.client('u', 't', window=1)
        [in_flight] = client.unacknowledged()
        broker.settle()
        client.ping(subscription(FIRST, 3) + mqtt.packet(mqtt.PUBACK, in_flight.packet_id))
        assert identified(client.messages()) == [('t', 2), (FIRST, 3)]


def test_a_retained_message_from_before_the_first_prefix_does_not_take_the_prefix_of_another_topic():
    with PrefixBroker() as broker:
        broker.send('w', 1, retain=True)
        broker.send('t', 5, retain=True)
        client = broker.client(window=1)
        for entry in 'w', 't', '?.v>1/u':  # without identifiers, so that the plugin does not follow the queue earlier
            client.subscribe(entry, 1)
        broker.send('u', 5)
        client.subscribe(FIRST, 1)
        broker.settle()
        assert sorted(message.topic for message in client.messages()) == [FIRST, '?.v>1/u', 't', 'w']


def test_a_retained_message_does_not_get_the_prefix_of_its_dropped_live_copy():
    with PrefixBroker(SHORT_QUEUE) as broker:
        client = broker.client(FIRST, 'u', window=1)
        broker.send('u', 1, 2, 3)
        broker.send('t', 5, retain=True)  # the queue is full
        acknowledge_all(client)
        acknowledge_all(client)
        [in_flight] = client.unacknowledged()
        client.subscribe(SECOND, 1, 3)
        broker.settle()
        client.acknowledge(in_flight)
        assert identified(client.messages()) == [(SECOND, 3)]


def test_a_retained_message_does_not_lose_its_prefix_to_a_copy_that_was_dropped_earlier():
    with PrefixBroker(SHORT_QUEUE) as broker:
        broker.send('t', 5, retain=True)
        client = broker.client('?.v>0/u', window=1)
        broker.send('u', 1, 2, 3)
        client.subscribe('t', 1, 2)  # the queue is full
        assert [message.topic for message in client.messages()] == ['?.v>0/u'] * 3
        broker.wait(2)
        client.subscribe(FIRST, 1, 3)
        assert identified(client.messages()) == [(FIRST, 3)]


def test_a_message_that_is_released_directly_after_a_subscribe_is_not_taken_for_a_retained_one():
    with PrefixBroker() as broker:
        client = broker.client('u', 't', '?.v>1/#', window=1)
        broker.send('u', 0)
        [in_flight] = client.unacknowledged()
        release = mqtt.packet(mqtt.PUBREL, b'\0\1')
        client.ask(mqtt.publication('t', b'{"v":5}', retain=True, qos=2).removesuffix(release), mqtt.PUBREC)
        client.ping(subscription('x', 4) + release)
        client.acknowledge(in_flight)
        assert identified(client.messages()) == [('t', 2), (FIRST, 3)]
