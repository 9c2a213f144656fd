# SPDX-License-Identifier: BSD-3-Clause
"""Retained messages reach the right callbacks, in either order of subscribing, and clients without a prefix keep no model."""

import mqtt
import pytest
from connection import RETAIN_AS_PUBLISHED
from prefix_broker import PrefixBroker, flood, restricted, value_of
from process import STORES
from work_queue import COMMANDS

PLAIN, PREFIXED, ALARM = 's/+', '?.v>=0/s/+', '?becomes&.v>=0/s/+'
OPTIONS = 2 | RETAIN_AS_PUBLISHED  # those of Node-RED
WINDOW = 20
MAX_IDLE_S, MAX_COPIES = 3600, 200_000  # as in provisional.c and renaming.c


def request(entry):
    """A SUBSCRIBE. Its identifier is 2 for a prefix, and otherwise 1."""
    return mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([entry], OPTIONS, 2 if entry[0] == '?' else 1))


def connect(broker, *entries, **options):
    client = broker.client(window=WINDOW, **options)
    client.ping(b''.join(map(request, entries)))
    return client


def routed(messages):
    """How many copies the plain and the prefixed callback get. Node-RED demands both the topic and the identifier."""
    kinds = [(message.topic[0], message.subscription_id) for message in messages]
    return kinds.count(('s', 1)), kinds.count(('?', 2))


@pytest.mark.parametrize('order', [1, -1])
@pytest.mark.parametrize(
    'entries, n',
    [
        ((PLAIN, PREFIXED), WINDOW + 1),
        ((PLAIN, PREFIXED), 2000),
        ((PLAIN, ALARM), 50),
        (('s/#', PREFIXED), 50),
        (('s/%23?.v>=0', PREFIXED), 50),
    ],
)
def test_more_retained_messages_than_the_window_holds(entries, n, order):
    with PrefixBroker('upgrade_outgoing_qos true\n') as broker:
        broker.retain(range(n), qos=0)
        assert routed(connect(broker, *entries[::order]).messages()) == (n, n)
        assert broker.counter('guessed') == 0


def test_a_slow_client_gets_its_first_prefix_hours_later():
    with PrefixBroker() as broker:
        broker.retain(range(100))
        client = connect(broker, PLAIN)
        messages = []
        for _ in range(3):
            broker.wait(MAX_IDLE_S)
            messages += client.take(set())
            client.ping()
        broker.retain(range(90, 110))
        client.ping(request(PREFIXED))
        assert routed(messages + client.messages()) == (120, 110)


@pytest.mark.parametrize('first, second', [(PLAIN, PREFIXED), (PREFIXED, PLAIN)])
@pytest.mark.parametrize('allowed', [range(100), range(1, 100, 2)])
def test_acknowledgements_directly_follow_the_second_subscribe(first, second, allowed):
    with restricted(allowed) as broker:
        broker.retain(range(100))
        client = connect(broker, first)
        messages = client.unacknowledged()
        broker.wait(2)
        client.ping(request(second) + b''.join(mqtt.packet(mqtt.PUBACK, m.packet_id) for m in messages))
        assert routed(messages + client.messages()) == (len(allowed), len(allowed))


@pytest.mark.parametrize('first', [PLAIN, 's/%2B?.v>=0'])
@pytest.mark.parametrize('order', [1, -1])
def test_a_first_prefix_beside_the_backlog_of_a_session(first, order):
    with PrefixBroker() as broker:
        connect(broker, first).leave()
        broker.wait(2 * MAX_IDLE_S)
        broker.send('s/live', *range(30))
        broker.retain(range(50))
        assert routed(connect(broker, *[first, PREFIXED][::order]).messages()) == (130, 50)
        assert broker.counter('guessed') == 0


@pytest.mark.parametrize('store', STORES)
def test_a_first_prefix_beside_a_backlog_from_before_a_restart(store):
    with PrefixBroker(store=store) as broker:
        connect(broker, PLAIN).leave()
        broker.retain(range(50))
        broker.restart()
        assert routed(connect(broker, PLAIN, PREFIXED).messages()) == (100, 50)


@pytest.mark.parametrize('connections', [[[PLAIN], [PREFIXED]], [[PLAIN, PREFIXED], []], [[PLAIN], [], [PREFIXED], []]])
def test_the_client_reconnects_before_it_has_acknowledged_anything(connections):
    with PrefixBroker() as broker:
        broker.retain(range(50))
        clients = [connect(broker, *entries) for entries in connections]
        assert routed(clients[-1].messages()) == (50, 50)


def test_a_backlog_that_only_waits_for_pubcomp_takes_no_prefix():
    with PrefixBroker() as broker:
        broker.retain([1], qos=2)
        client = connect(broker, PLAIN)
        client.take(set())
        client.leave()
        assert routed(connect(broker, PREFIXED).messages()) == (0, 1)


def test_all_that_a_full_queue_takes_reaches_its_callback():
    with PrefixBroker('max_queued_messages 1000\n') as broker:
        flood(broker, range(1500), qos=1)
        messages = connect(broker, PLAIN, PREFIXED).messages()
        assert sum(routed(messages)) == len(messages) > 1000


@pytest.mark.parametrize('pause_s', [0, 2])
@pytest.mark.parametrize('least', [55, 70])
def test_plain_copies_that_a_full_queue_has_dropped_take_no_later_prefix(pause_s, least):
    with PrefixBroker('max_queued_messages 20\n') as broker:
        broker.retain(range(100))
        client = connect(broker, PLAIN)
        assert max(map(value_of, client.messages())) == 59
        broker.wait(pause_s)
        client.ping(request(f'?.v>={least}/s/+'))
        assert routed(client.messages()) == (0, 100 - least)


def test_a_plain_copy_that_a_full_queue_has_dropped_takes_no_prefix_after_a_reconnect():
    with PrefixBroker('max_queued_messages 20\n') as broker:
        broker.retain(range(100))
        client = connect(broker, PLAIN)
        client.messages()
        client.ping(request('?.v>=90/s/+'))
        assert routed(connect(broker).messages()) == (0, 10)


def test_a_second_reconnect_during_a_backlog_with_several_copies_of_each_message():
    with PrefixBroker() as broker:
        broker.retain(range(30))
        connect(broker, PLAIN, PLAIN, PLAIN)
        client = connect(broker, '?.v<10/s/+')
        messages = client.take(set())
        client.ping()
        messages += client.take(set())
        for message in client.unacknowledged()[:10]:
            client.acknowledge(message)
            messages.append(message)
        assert routed(messages + connect(broker).messages()) == (90, 10)


def test_a_restart_while_both_copies_are_queued():
    with PrefixBroker() as broker:
        broker.retain(range(50))
        connect(broker, PLAIN, '?.v>=10/s/+')
        broker.restart()
        assert routed(connect(broker).messages()) == (50, 40)


# ---- clients without a prefix ----


@pytest.mark.parametrize('ending', ['messages', 'leave'])
def test_the_model_ends_when_the_client_has_its_retained_messages_or_leaves(ending):
    with PrefixBroker() as broker:
        broker.retain(range(50))
        getattr(connect(broker, PLAIN), ending)()
        broker.wait(2)
        broker.retain(range(50))
        assert broker.counter('remembered') == 0


def test_a_client_without_identifiers_gets_no_model():
    with PrefixBroker() as broker:
        broker.retain(range(50))
        for _ in range(2):
            broker.client(window=WINDOW).subscribe(PLAIN, OPTIONS)
            assert broker.counter('remembered') == 0


@pytest.mark.parametrize('has_traffic', [False, True])
def test_denied_retained_messages_are_not_awaited_for_ever(has_traffic):
    with restricted([0]) as broker:
        broker.retain(range(50))
        connect(broker, PLAIN)
        broker.wait(2)
        if has_traffic:
            broker.send('s/0', 1)
        broker.wait(2 if has_traffic else MAX_IDLE_S + 1)
        assert broker.counter('remembered') == 0


def test_a_crowd_with_denied_retained_messages_takes_limited_memory_and_leaves_room():
    with restricted(range(30)) as broker:
        flood(broker, range(5000), qos=1)
        for n in range(MAX_COPIES // 5000 + 5):
            connect(broker, PLAIN, name=f'c{n}')
        assert broker.counter('remembered') <= MAX_COPIES
        assert routed(connect(broker, PLAIN, PREFIXED).messages()) == (30, 30)
        assert broker.counter('guessed') == 0


@pytest.mark.parametrize('expiry_s', [0, 60])
def test_a_client_that_is_kicked_in_its_subscribe_leaves_no_model(expiry_s):
    with PrefixBroker(COMMANDS) as broker:
        broker.retain(range(50))
        broker.command('kick-at-subscribe c')
        with pytest.raises(ConnectionError):
            connect(broker, PLAIN, expiry_s=expiry_s)
        broker.wait(MAX_IDLE_S + 1)
        assert broker.counter('remembered') == 0


def test_the_model_is_not_saved():
    with PrefixBroker() as broker:
        broker.retain(range(50))
        broker.client('?.v>0/t', name='other')
        connect(broker, PLAIN)
        broker.restart()
        assert broker.counter('remembered') == 0
