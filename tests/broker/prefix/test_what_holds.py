# SPDX-License-Identifier: BSD-3-Clause
"""Seeded histories for docs/how-to/prefixes.md, "When the plugin must guess".

Without overlap, each copy gets its prefix. With overlap, it does if the subscriptions have QoS 0 or 1, the client
acknowledges in order, its queue is never full, queue_qos0_messages is off, and the broker does not crash.

The broker gives each copy the identifier of its real subscription, so that shows whether its prefix is right.
"""

import random

import mqtt
import pytest
from prefix_broker import PrefixBroker
from work_queue import seeds


def play(broker, draw, entries, qualities, faults, is_in_order):
    def check(copies):
        for copy in copies:
            assert copy.topic.split('s/')[0] == entries[copy.subscription_id - 1].split('s/')[0]

    def publish():
        for _ in range(draw.randrange(8)):
            topic = f's/{draw.randrange(3)}'
            broker.send(topic, draw.randrange(5), qos=draw.randrange(3), retain=draw.random() < 0.3)

    options = [draw.choice(qualities) for _ in entries]
    for _ in range(12):
        publish()
        client = broker.client(window=5)
        for identifier, entry in enumerate(entries, 1):
            client.subscribe(entry, options[identifier - 1], identifier)
        publish()
        for _ in range(draw.randrange(8)):
            check(client.take(set()))
            client.ping()
        copies = client.unacknowledged()
        check(copies)
        if not is_in_order:
            draw.shuffle(copies)
        for copy in copies[: draw.randrange(5)]:
            if copy.qos > 0:
                client.ping(mqtt.packet(mqtt.PUBREC if copy.qos == 2 else mqtt.PUBACK, copy.packet_id))
        client.socket.close()
        broker.wait(1)
        draw.choice([broker.settle] * 3 + faults)()
    check(broker.client().messages())


@pytest.mark.parametrize('seed', seeds(4))
def test_without_overlap_each_copy_gets_its_prefix(seed):
    with PrefixBroker(store_lines='persistence true\nmax_queued_messages 6\n') as broker:
        entries = ['s/0', '?.v>1/s/1', '?.v<3/s/2']
        play(broker, random.Random(seed), entries, [0, 1, 2], [broker.restart, broker.crash], is_in_order=False)


@pytest.mark.parametrize('seed', seeds(4))
def test_with_overlap_that_needs_acknowledgements_in_order(seed):
    with PrefixBroker('upgrade_outgoing_qos true\n' if seed % 2 else '') as broker:
        entries = ['s/+', '?.v>1/s/+', '?.v<3/s/#']
        play(broker, random.Random(seed), entries, [0, 1, 1], [broker.restart], is_in_order=True)


def test_a_reply_reaches_the_device_only_without_the_prefix():
    with PrefixBroker() as broker:
        device, client = broker.client('s/1/set', name='device'), broker.client('?.v>0/s/+')
        broker.send('s/1', 1)
        topic = client.messages()[0].topic
        client.ping(mqtt.publication(topic + '/set', b'1') + mqtt.publication(topic.split('/', 1)[1] + '/set', b'2'))
        assert device.got() == [('s/1/set', 2)]
