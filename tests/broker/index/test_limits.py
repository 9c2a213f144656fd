# SPDX-License-Identifier: BSD-3-Clause
"""The index at the broker's memory_limit, in deliveries that interrupt each other, and beside bridges."""

import contextlib
import itertools
import json
import os
import random
import struct
from collections import Counter

import mqtt
import pytest
from fleet import ONE, Fleet, got
from stage import new_port
from work_queue import seeds

MEMORY_LIMIT = 9_000_000


def limited(n_devices, limit=MEMORY_LIMIT):
    """The devices are offline and have QoS 0, so their copies need no memory."""
    settings = f'sys_interval 0\nmemory_limit {limit}\nmax_packet_size {MEMORY_LIMIT}\n'
    fleet = Fleet(settings, options='plugin_opt_sys_interval 0\n')
    for k in range(n_devices):
        fleet.worker(f'c{k}', f'cmd?tag:all||d{k}', qos=0).leave()
    fleet.publish([0], 'kept', retain=True)  # the broker would exit if it had to make its table of messages anew
    return fleet


def is_acknowledged(fleet, size, tag):
    publisher = fleet.worker('sender', expiry_s=0)
    with contextlib.suppress(ConnectionError):
        publisher.ping(mqtt.publication('cmd', b'x' * size, [('TAGS', tag)], qos=1))
        publisher.leave()
    publisher.socket.close()
    return publisher.answers.get(mqtt.PUBACK, b'\0\1\x80')[2:3] < b'\x80'


def try_command(fleet, size, tag, n_matches):
    """Returns whether it was acknowledged, and whether the loans have failed."""
    fleet.control('resetStats')
    has_ack = is_acknowledged(fleet, size, tag)
    counts = fleet.control('getStats')['messages']
    assert counts['passed'] == n_matches * has_ack, size
    return has_ack, counts['undecided'] > 0


def largest_payload(fleet, tag, n_matches):
    low, high = 0, MEMORY_LIMIT
    while high - low > 8:
        middle = (low + high) // 2
        low, high = (middle, high) if try_command(fleet, middle, tag, n_matches)[0] else (low, middle)
    return low


def test_a_message_is_acknowledged_only_if_all_its_loans_had_memory():
    with limited(20) as fleet:
        largest = largest_payload(fleet, 'all', 20)
        outcomes = {try_command(fleet, size, 'all', 20) for size in range(largest - 64, largest + 640, 16)}
        assert outcomes == {(True, False), (False, True)}
        assert try_command(fleet, 10, 'all', 20) == (True, False)


@pytest.mark.parametrize('first_limit', [MEMORY_LIMIT, 4 * MEMORY_LIMIT])
def test_the_broker_survives_when_its_table_of_groups_must_grow(first_limit):
    """Smaller payloads leave room for more and more loans, so memory runs out at each size of that table."""
    with limited(1000, first_limit) as fleet:
        assert is_acknowledged(fleet, MEMORY_LIMIT - 100, 'all') == (first_limit > MEMORY_LIMIT)
        lines = (fleet.folder / 'mosquitto.conf').read_text()
        fleet.write('mosquitto.conf', lines.replace(f'memory_limit {first_limit}', f'memory_limit {MEMORY_LIMIT}'))
        fleet.reload()
        largest = largest_payload(fleet, 'd7', 1)
        outcomes = [try_command(fleet, size, 'all', 1000) for size in range(largest, largest - 200_000, -1000)]
        assert outcomes.count((False, True)) > 50
        assert try_command(fleet, 10, 'all', 1000) == (True, False)


# ---- deliveries that interrupt each other ----

TOPICS = ['a/b', 'a/+', '$share/{}/a/b', '$share/{}x/a/+']


def subscribe_at_random(client, topic, identifier, chance):
    """Returns the value of d that it wants, or None for all."""
    wanted = chance.choice([0, 1, 2, 0, 1, 2, None])
    text = topic if wanted is None else f'{topic}?.d={wanted}'.replace('+?', '%2B?')
    client.subscribe(text, chance.randrange(2), identifier)
    return wanted


def release_together(fleet, payloads):
    """These deliveries follow each other without an event. A failed one closes the connection."""
    sender = fleet.worker('sender', expiry_s=0)
    packets = [mqtt.publication('a/b', payload, qos=2, packet_id=n) for n, payload in enumerate(payloads, 1)]
    releases = [mqtt.packet(mqtt.PUBREL, struct.pack('!H', n)) for n in range(1, len(payloads) + 1)]
    with contextlib.suppress(ConnectionError):
        sender.ping(b''.join([*map(bytes.removesuffix, packets, releases), *releases]))
    sender.socket.close()


@pytest.mark.history
@pytest.mark.parametrize('seed', seeds(2))
def test_wills_inside_deliveries_and_deliveries_that_break_off(seed):
    """Each subscription gets exactly its matches. After an error it may get fewer, but no other and none twice."""
    chance, serials = random.Random(seed), itertools.count()

    def new_payload():
        return json.dumps({'d': chance.randrange(3), 'n': next(serials)}).encode()

    with Fleet(f"plugin {os.environ['TEST_PLUGINS_DIR']}/test_trouble.so\n", ['#']) as fleet:
        everything = fleet.worker('all', 'a/b/#')  # the broker serves this topic filter first
        watchers = {f'w{k}': fleet.worker(f'w{k}') for k in range(12)}
        wants, victims, n_wills = {}, {}, 0
        for turn in range(30):
            fleet.publisher.ping(mqtt.publication('trouble', b''))
            for name, watcher in watchers.items():
                identifier = chance.choice([1, 1, 2, 3, 4])
                topic = TOPICS[identifier - 1].format(name)
                if topic.startswith('$share'):
                    watcher.unsubscribe(topic)
                wants[name, identifier] = subscribe_at_random(watcher, topic, identifier, chance)
            for name in [f'v{k}' for k in range(20) if chance.random() < 0.4]:
                options = {'clean_start': chance.random() < 0.5, 'expiry_s': chance.choice([0, 999])}
                victims[name] = fleet.worker(name, will=('a/b', new_payload(), 1, 0), **options)
                subscribe_at_random(victims[name], chance.choice(TOPICS[:2]), 1, chance)
            for client in everything, *watchers.values():
                client.messages()
            has_errors = turn % 3 == 2
            fleet.publisher.ping(mqtt.publication('trouble', b'ke' if has_errors else b'k'))
            release_together(fleet, [new_payload() for _ in range(4)])
            sent = [message.payload for message in everything.messages()]
            n_wills += max(0, len(sent) - 4)
            for name, watcher in watchers.items():
                copies = Counter((message.subscription_id, message.payload) for message in watcher.messages())
                right = Counter(
                    (identifier, payload)
                    for (owner, identifier), wanted in wants.items()
                    for payload in sent
                    if owner == name and wanted in (None, json.loads(payload)['d'])
                )
                assert copies <= right if has_errors else copies == right, (turn, name)
        assert n_wills > 30 and fleet.index()['matches'] > 300


# ---- bridges ----


def await_one(client):
    while not client.inbox:
        client.read()
    return got(client)


@pytest.mark.parametrize('version', ['mqttv50', 'mqttv311'])
def test_bridges_stay_ordinary(version):
    """The hub forwards everything to the cloud. The edge subscribes to the hub with a filter."""
    cloud_port, hub_port = new_port(), new_port()
    bridge = 'connection link\naddress 127.0.0.1:{}\ntopic {}\nnotifications_local_only true\n'
    bridge += f'bridge_protocol_version {version}\n'
    with contextlib.ExitStack() as stack:

        def start(lines, **options):
            fleet = stack.enter_context(Fleet(lines, indexed=[], **options))
            fleet.clocks.start()
            state = fleet.worker('state', '$SYS/broker/connection/+/state')
            while 'connection' in lines and b'1' not in [message.payload for message in state.messages()]:
                state.read()
            return fleet

        cloud = start(f'listener {cloud_port} 127.0.0.1\n')
        hub_lines = f'listener {hub_port} 127.0.0.1\n' + bridge.format(cloud_port, '# out 1')
        hub = start(hub_lines, options='plugin_opt_mqtt3 filter\n')
        edge = start(bridge.format(hub_port, f'{ONE} in 1'))
        above, below, device = cloud.worker('above', 'cmd'), edge.worker('below', 'cmd'), hub.worker('c', ONE)
        while len(hub.rows()) < 2:
            pass
        hub.reload(indexed=['cmd'])
        hub.send('two')
        assert await_one(above) == ['two']
        hub.send('one')
        assert [await_one(client) for client in (above, below, device)] == [['one']] * 3
        assert hub.index()['subscriptions'] == 1
