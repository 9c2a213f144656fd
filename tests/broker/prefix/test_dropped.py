# SPDX-License-Identifier: BSD-3-Clause
"""The plugin forgets the copies that the broker has dropped, and no others. Beyond its limits, it guesses."""

import socket

import mqtt
import pytest
from prefix_broker import PrefixBroker, flood, named, restricted
from process import STORES

PREFIXED = '?.v>=0/s/#'
FRESH = ['?sql:.t IS NULL OR AGE(.t) < 3/']
ALARM_AND_CHANGES = ['?becomes&.t>0/', '?changed:.v/']
SMALL_QUEUE = 'max_queued_messages 30\n'
WINDOW = 20  # with more than the queue holds, the broker can drop a PINGRESP
MARGIN, MANY_COPIES = 320, 250_000  # as in dropped_copies.c


def prefixed(numbers):
    return [(f'?.v>=0/s/{n}', n) for n in numbers]


def subscribe_and_leave(broker, prefixes):
    client = broker.client(*[prefix + 's/#' for prefix in prefixes], window=WINDOW)
    while client.messages():
        broker.settle()
    client.leave()


def abandon_sessions(broker):
    """Their copies fill all models together beyond MANY_COPIES."""
    for number in range(100):
        broker.client('?.v>=0/u/#', name=f'gone{number}').leave()
    for at in range(0, 2600, 25):
        broker.publisher.ping(b''.join(mqtt.publication(f'u/{at + n}', b'{"v":1}', (), True, 1) for n in range(25)))
    assert MANY_COPIES <= broker.counter('remembered') <= MANY_COPIES + 1000


def check_queued_reports(broker, prefixes):
    """Ten reports wait for the offline client. A guess would get them wrong, because they are old, and only one is an alarm."""
    for v in range(10):
        broker.publish([{'v': v, 't': broker.clocks.wall_s()}], 's/mine')
        broker.settle()
    broker.wait(5)
    got = [each for each in broker.client(window=WINDOW).got() if each[0].endswith('s/mine')]
    assert got == [(prefix + 's/mine', v) for prefix in prefixes for v in range(1 if 'becomes' in prefix else 10)]


@pytest.mark.parametrize('restarts', [False, True])
def test_copies_with_qos_0_for_an_offline_client(restarts):
    with PrefixBroker() as broker:
        broker.client(PREFIXED, 's/+').leave()
        if restarts:
            broker.restart()
        flood(broker, range(500), qos=0)
        assert broker.counter('remembered') == 0
        client = broker.client()
        broker.retain([1], qos=0)
        assert client.got() == [*prefixed([1]), ('s/1', 1)]


def test_a_reload_makes_the_broker_queue_qos_0():
    with PrefixBroker() as broker:
        broker.client(PREFIXED).leave()
        broker.retain([0], qos=0)
        broker.write('mosquitto.conf', broker.configuration + 'queue_qos0_messages true\n')
        broker.reload_files()
        flood(broker, range(1, 100), qos=0)
        assert named(broker.client().messages()) == prefixed(range(1, 100))
        assert broker.counter('guessed') == 0


def test_the_own_will_of_a_client_keeps_its_prefix_with_qos_0():
    with PrefixBroker() as broker:
        broker.client(PREFIXED, will=('s/1', b'{"v":1}', 0, 0)).disconnect(with_will=True)
        assert broker.client().got() == prefixed([1])


def test_copies_beyond_a_full_queue():
    """With many copies in all, a model grows by at most one queue in each run of the broker."""
    with PrefixBroker('max_queued_messages 1000\n') as broker:
        abandon_sessions(broker)
        broker.client(PREFIXED, 's/+').leave()
        for first in 0, 2000:
            if first:
                broker.restart()
            before = broker.counter('remembered')
            flood(broker, range(first, first + 1000), qos=1)
            broker.reload_files()
            flood(broker, range(first + 1000, first + 2000), qos=1)
            assert 1000 <= broker.counter('remembered') - before <= 1000 + MARGIN + 80
        assert named(m for m in broker.client().messages() if m.subscription_id == 1) == prefixed(range(500))
        assert broker.counter('guessed') == 0


@pytest.mark.parametrize('prefixes', [FRESH, ALARM_AND_CHANGES])
def test_a_queue_has_room_after_an_overflow_with_retained_messages(prefixes):
    with PrefixBroker(SMALL_QUEUE) as broker:
        flood(broker, range(500), qos=1)
        subscribe_and_leave(broker, prefixes)
        check_queued_reports(broker, prefixes)


def test_a_queue_has_room_beside_abandoned_sessions():
    with PrefixBroker(SMALL_QUEUE) as broker:
        abandon_sessions(broker)
        flood(broker, range(500), qos=1)
        subscribe_and_leave(broker, ALARM_AND_CHANGES)
        check_queued_reports(broker, ALARM_AND_CHANGES)


def test_a_queue_has_room_after_a_restart_has_dropped_expired_messages():
    with PrefixBroker('max_queued_messages 400\n') as broker:
        subscribe_and_leave(broker, FRESH)
        expiry_of_1_s = b'\5\2\0\0\0\1'
        broker.publisher.ping(400 * mqtt.packet(mqtt.PUBLISH | 2, mqtt.text('s/1') + b'\0\1' + expiry_of_1_s + b'{}'))
        broker.restart()
        flood(broker, range(380), qos=1)
        check_queued_reports(broker, FRESH)


@pytest.mark.parametrize('prefixes', [FRESH, ALARM_AND_CHANGES])
def test_a_queue_has_room_beside_topics_that_an_acl_hides(prefixes):
    with restricted(['mine'], SMALL_QUEUE) as broker:
        subscribe_and_leave(broker, prefixes)
        flood(broker, range(500), qos=1)
        check_queued_reports(broker, prefixes)


def test_reports_of_an_ended_subscription_do_not_become_alarms_of_a_filter_with_age():
    with PrefixBroker() as broker:
        client = broker.client('s/#')
        broker.publish([{'v': 0, 't': broker.clocks.wall_s()}] * 50, 's/1')
        client.unsubscribe('s/#')
        client.subscribe('?becomes&sql:.v = 1 AND AGE(.t) < 600/s/#', 1)
        client.drop()
        broker.restart()
        assert broker.client().got() == [('s/1', 0)] * 50


@pytest.mark.parametrize('limit', [10, 1000])
@pytest.mark.parametrize('store', STORES)
def test_a_full_queue_keeps_its_prefixes_in_restarts(limit, store):
    with PrefixBroker(f'max_queued_messages {limit}\n', store=store) as broker:
        broker.client(PREFIXED, 's/+').leave()
        for first in 0, 1000:
            flood(broker, range(first, first + 1000), qos=1)
            broker.restart()
        assert named(m for m in broker.client().messages() if m.subscription_id == 1) == prefixed(range(limit // 2))
        assert broker.counter('guessed') == 0


@pytest.mark.parametrize('qos', [0, 1])
def test_a_long_queue_needs_no_guess(qos):
    with PrefixBroker('queue_qos0_messages true\nmax_queued_messages 5000\n') as broker:
        broker.client(PREFIXED).leave()
        flood(broker, range(3000), qos)
        assert 'dropped' not in broker.log()
        broker.restart()
        assert named(broker.client().messages()) == prefixed(range(3000))
        assert broker.counter('guessed') == 0


def test_live_copies_with_qos_0_that_an_acl_denies():
    with restricted([400]) as broker:
        client = broker.client(PREFIXED)
        flood(broker, range(1000), qos=0)
        assert broker.counter('remembered') < 40
        assert client.got() == prefixed([400])


@pytest.mark.parametrize('qos', [0, 1])
def test_retained_messages_that_an_acl_denies_are_forgotten_at_the_next_message(qos):
    with restricted([7]) as broker:
        flood(broker, range(500), qos)
        client = broker.client(PREFIXED)
        broker.retain([7], qos)
        assert client.got() == prefixed([7, 7])
        assert broker.counter('remembered') == 2


def test_denied_copies_make_a_queue_seem_full_beside_many_others():
    with restricted([1, 499], 'max_queued_messages 10\n') as broker:
        abandon_sessions(broker)
        broker.client(PREFIXED, 's/+').leave()
        flood(broker, range(500), qos=1)
        assert broker.client().got() == [*prefixed([1, 499]), ('s/1', 1), ('s/499', 499)]
        assert broker.counter('guessed') == 2


def test_many_copies_with_qos_0_for_a_broken_connection_are_kept():
    with PrefixBroker() as broker:
        broker.client(PREFIXED, qos=0).socket.shutdown(socket.SHUT_RD)
        broker.retain(range(100), qos=0)
        assert named(broker.client().messages()) == prefixed(range(100))
        assert broker.counter('guessed') == 0


def test_a_connected_client_gets_guessed_prefixes_beyond_its_limit():
    """Denied retained messages fill its model."""
    with restricted(['a']) as broker:
        flood(broker, range(2000), qos=1)
        client = broker.client('?becomes&.v>2/s/a', '?.v>1/s/a', 's/#', window=1)
        client.subscribe('?.v>0/+/a', 0)
        broker.send('s/a', 0)
        client.codes(*['s/#'] * 50)
        broker.send('s/a', 1, 2, 3, 4, 0)
        got = client.got()
        alarm = '?becomes&.v>2/s/a', 3
        assert got.count(alarm) in (1, 2), 'an alarm in doubt may be repeated'
        assert [each for each in got if each != alarm] == [
            *[('?.v>0/s/a', v) for v in (1, 2, 3, 4)],
            *[('?.v>1/s/a', v) for v in (2, 3, 4)],
            *[('s/a', v) for v in (0, 0, 1, 2, 3, 4)],
        ]
        assert broker.counter('guessed') > 0


def test_damage_within_a_long_saved_queue_only_causes_guesses():
    with PrefixBroker() as broker:
        broker.client(PREFIXED).leave()
        broker.retain(range(100))
        broker.stop()
        file = broker.folder / 'subscription-filter.jsonl'
        file.write_text(file.read_text().replace('"queue":[[', '"queue":[[x'))
        broker.start()
        assert named(broker.client().messages()) == prefixed(range(100))
        assert broker.counter('guessed') == 100
