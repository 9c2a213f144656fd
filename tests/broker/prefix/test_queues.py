# SPDX-License-Identifier: BSD-3-Clause
"""Queued copies keep their prefixes: through reconnects, expiry, full queues and orderly restarts."""

import itertools
import json
import random
import socket
import struct

import mqtt
import pytest
from connection import NO_LOCAL
from prefix_broker import PrefixBroker, named
from process import STORES
from stage import new_port
from work_queue import COMMANDS, seeds

MESSAGE_EXPIRY = 0x02
CONTROL_TOPIC = '$CONTROL/subscription-filter/v1'
ACL = 'acl_file {folder}/rights\n'
MAX_SENT, MAX_UNSENT = 256, 100_000  # as in queue_model.h


def expiring(topic, value, seconds, properties=()):
    all_properties = mqtt.user_properties(properties, struct.pack('!BI', MESSAGE_EXPIRY, seconds))
    return mqtt.packet(
        mqtt.PUBLISH | 2, mqtt.text(topic) + b'\0\1' + all_properties + json.dumps({'v': value}).encode()
    )


def identified(messages):
    return [(message.topic, message.subscription_id) for message in messages]


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('n_restarts', [0, 2])
def test_a_queue_with_overlaps_needs_no_guess(store, n_restarts):
    with PrefixBroker(store=store) as broker:
        broker.client('s/#', '?.v>1/s/+', '?get:.v&.v<9/s/+').leave()
        broker.send('s/1', 0, 9, 9, 5)
        for _ in range(n_restarts):
            broker.restart()
        messages = broker.client().messages()
        assert sorted(named(messages)) == [
            *[('?.v>1/s/1', v) for v in (5, 9, 9)],
            *[('?get:.v&.v<9/s/1', v) for v in (0, 5)],
            *[('s/1', v) for v in (0, 5, 9, 9)],
        ]
        assert set(identified(messages)) == {('s/1', 1), ('?.v>1/s/1', 2), ('?get:.v&.v<9/s/1', 3)}
        assert {m.payload for m in messages if m.subscription_id == 3} == {b'0', b'5'}
        assert broker.counter('guessed') == 0


def test_plain_subscriptions_with_qos_0_shift_no_prefix():
    with PrefixBroker() as broker:
        client = broker.client()
        for identifier, (entry, qos) in enumerate([('s/1', 0), ('?.v>0/s/+', 1), ('+/1', 1), ('#', 0)]):
            client.subscribe(entry, qos, identifier)
        client.leave()
        broker.send('s/1', 1)
        assert identified(broker.client().messages()) == [('?.v>0/s/1', 1), ('s/1', 2)]
        assert broker.counter('guessed') == 0


def test_a_will_that_is_upgraded_during_the_start_gets_its_prefix():
    with PrefixBroker('upgrade_outgoing_qos true\n', store='sqlite') as broker:
        client = broker.client('t', qos=0)
        client.subscribe('?.v>0/t', 1, 2)
        client.leave()
        broker.client(name='device', will=('t', b'{"v":1}', 0, 0))
        broker.restart()
        assert set(identified(broker.client().messages())) == {('?.v>0/t', 2)}


def test_a_will_in_the_middle_of_a_delivery_does_not_end_no_local():
    with PrefixBroker(COMMANDS) as broker:
        client = broker.client('t', '?.v>0/t', qos=1 | NO_LOCAL)
        broker.client(name='device', will=('t', b'{"v":1}', 1, 0))
        broker.worker('kicker', 't').command('kick-at 1 device 1')
        client.ping(mqtt.publication('t', b'{"v":2}'))
        assert client.got() == [('?.v>0/t', 1), ('t', 1)]


def test_expired_copies_shift_no_prefix():
    with PrefixBroker() as broker:
        broker.client('s/#', '?.v>1/s/+').leave()
        broker.publisher.ping(expiring('s/1', 2, 1))
        broker.send('s/1', 0, 3)
        broker.wait(3)
        assert broker.client().got() == [('?.v>1/s/1', 3), ('s/1', 0), ('s/1', 3)]


@pytest.mark.parametrize('n', [10, MAX_SENT + 100])
def test_unacknowledged_copies_come_again_with_their_prefix(n):
    with PrefixBroker() as broker:
        client = broker.client('?.v>1/t')
        broker.send('t', *range(2, n + 2))
        first = named(client.unacknowledged())
        client.leave()
        assert named(broker.client().messages()) == first == [('?.v>1/t', v) for v in range(2, n + 2)]
        assert broker.counter('guessed') == max(n - MAX_SENT, 0)


def test_a_copy_with_qos_0_that_could_not_be_written_keeps_its_prefix():
    with PrefixBroker() as broker:
        client = broker.client('?.v>1/t', qos=0)
        client.socket.shutdown(socket.SHUT_RD)
        broker.send('t', 2)
        assert broker.client().got() == [('?.v>1/t', 2)]


@pytest.mark.parametrize('window', [1, 2, 4, 20])
@pytest.mark.parametrize('n_before', [0, 1])
def test_copies_for_a_broken_connection_keep_their_prefixes(window, n_before):
    """The broker tries the first of them again and again, and those with QoS 0 overtake the queue."""
    wrong = []
    with PrefixBroker() as broker:
        for number, all_qos in enumerate(itertools.product(range(3), repeat=3)):
            topics = [f'{prefix}{number}' for prefix in ('', '?.v>0/', '?.v>1/')]
            client = broker.client(name=f'c{number}', window=window)
            for identifier, (topic, qos) in enumerate(zip(topics, all_qos), 1):
                client.subscribe(topic, qos, identifier)
            broker.send(topics[0], *[2] * n_before, qos=2)
            client.unacknowledged()
            client.socket.shutdown(socket.SHUT_RD)
            broker.send(topics[0], 3, 4, 5, 6, qos=2)
            got = identified(broker.client(name=f'c{number}', window=window).messages())
            if set(got) != {(topic, identifier) for identifier, topic in enumerate(topics, 1)}:
                wrong.append((all_qos, got))
    assert wrong == []


def test_a_listener_with_a_lower_qos_shifts_no_prefix():
    port = new_port()
    with PrefixBroker(f'listener {port} 127.0.0.1\nmax_qos 1\n') as broker:
        client = broker.client('?.v>0/s/1', '?.v>1/s/+', qos=2)
        client.subscribe('?.v>2/s/#', 1, 3)
        client = broker.client(address=port)
        broker.send('s/1', 3, qos=2)
        first = identified(client.unacknowledged())
        client.leave()
        again = identified(broker.client(address=port).messages())
        assert again == first == [('?.v>0/s/1', 1), ('?.v>1/s/1', 2), ('?.v>2/s/1', 3)]


@pytest.mark.parametrize('denied', ['s/#', 's/1'])
@pytest.mark.parametrize('has_filter', [False, True])
def test_a_plain_subscription_that_a_kick_has_removed_shifts_no_prefix(denied, has_filter):
    with PrefixBroker(COMMANDS) as broker:
        client = broker.client('u?.v>0' if has_filter else 'u')
        client.subscribe(denied, 0)
        client.subscribe('+/1', 1, 2)
        broker.command(f'kick c 0 {denied}')
        client = broker.client()
        client.subscribe('?.v>0/+/+', 1, 3)
        client.leave()
        broker.send('s/1', 1)
        assert identified(broker.client().messages()) == [('s/1', 2), ('?.v>0/s/1', 3)]
        assert broker.counter('guessed') == 0


@pytest.mark.parametrize('restarts', [False, True])
def test_acknowledged_in_order_the_second_copy_comes_again(restarts):
    with PrefixBroker() as broker:
        client = broker.client('s/#', '?.v>1/s/+')
        broker.send('s/1', 2)
        first, second = client.unacknowledged()
        client.acknowledge(first)
        client.leave()
        if restarts:
            broker.restart()
        assert identified(broker.client().messages()) == identified([second])


def test_acknowledged_out_of_order_it_is_a_guess_that_passes_its_filter():
    with PrefixBroker() as broker:
        client = broker.client('s/#', '?.v>1/s/+', '?.v>5/s/+')
        broker.send('s/1', 2)
        client.acknowledge(client.unacknowledged()[1])
        client.leave()
        assert broker.client().got() in ([('s/1', 2)], [('?.v>1/s/1', 2)])
        assert broker.counter('guessed') == 1


def test_a_choice_between_two_qos_of_one_prefix_is_a_guess():
    with PrefixBroker() as broker:
        client = broker.client('?.v>1/s/+', qos=2)
        client.subscribe('?.v>1/s/#', 1)
        broker.send('s/1', 2, qos=2)
        client.acknowledge(client.unacknowledged()[1])
        client.leave()
        assert broker.client().got() == [('?.v>1/s/1', 2)]
        assert broker.counter('guessed') == 1


def test_a_full_queue_counts_a_guess():
    with PrefixBroker('max_queued_messages 1\n') as broker:
        client = broker.client('s/#', '?.v>1/s/+', '?.v>2/s/+', window=1)
        broker.send('s/1', 0, 3)
        assert len(client.messages()) < 4
        broker.send('s/1', 0)
        client.messages()
        assert broker.counter('guessed') > 0


@pytest.mark.parametrize('is_away', [False, True])
def test_an_alarm_that_a_full_queue_has_dropped_comes_again(is_away):
    with PrefixBroker('max_queued_messages 2\n') as broker:
        client = broker.client('?.v>30/d/+', '?becomes&.v>30/d/#', 'other', window=1)
        if is_away:
            client.leave()
        broker.send('other', *[0] * (1 if is_away else 2))
        broker.send('d/1', 40)
        client = broker.client() if is_away else client
        got = client.got()
        broker.wait(1)
        assert sorted(got + client.got())[:2] == [('?.v>30/d/1', 40), ('?becomes&.v>30/d/1', 40)]


def test_an_unacknowledged_alarm_keeps_its_prefix_over_a_restart():
    with PrefixBroker() as broker:
        client = broker.client('t', '?silent:1s/t')
        broker.send('t', 1)
        client.messages()
        broker.wait(2)
        assert named(client.unacknowledged()) == [('?silent:1s/t', 1)]
        client.leave()
        broker.restart()
        assert broker.client().got() == [('?silent:1s/t', 1)]


@pytest.mark.parametrize('option, values', [('silent:1s', {2}), ('every:1s', {1, 2})])
def test_deferred_copies_for_an_absent_client_keep_their_prefix_over_a_restart(option, values):
    with PrefixBroker() as broker:
        broker.client('t', f'?{option}/t').leave()
        broker.send('t', 1, 2)
        broker.wait(2)
        broker.restart()
        client = broker.client()
        broker.wait(2)
        got = client.got()
        assert [v for topic, v in got if topic == 't'] == [1, 2]
        assert {v for topic, v in got if topic == f'?{option}/t'} == values


def test_copies_of_an_ended_subscription_keep_their_prefix_over_a_restart():
    with PrefixBroker() as broker:
        client = broker.client('?.v>1/t')
        broker.send('t', 2)
        client.unsubscribe('?.v>1/t')
        client.subscribe('?.v<1/t', 1)
        client.leave()
        broker.restart()
        assert broker.client().got() == [('?.v>1/t', 2)]


def test_equal_payloads_are_told_apart_by_their_properties_after_a_restart():
    with PrefixBroker() as broker:
        broker.client('?room=a/t', '?room=b/t').leave()
        broker.publisher.ping(expiring('t', 1, 3600, [('room', 'a')]) + expiring('t', 1, 1, [('room', 'b')]))
        broker.restart()
        assert [(m.topic, m.properties) for m in broker.client().messages()] == [('?room=a/t', {b'room': b'a'})]


def test_the_answer_of_a_plugin_does_not_get_the_prefix_of_a_denied_copy():
    rights = 'pattern readwrite $CONTROL/#\nuser ann\ntopic #\n'
    with PrefixBroker(ACL, files={'rights': rights}) as broker:
        client = broker.client('?.v>1/#', CONTROL_TOPIC + '/response')
        for n in range(30, 60):  # one of these topics is as long as that of the answer, and leaves it its address
            broker.send('x' * n, 2)
            client.ping(mqtt.publication(CONTROL_TOPIC, b'{"commands":[{"command":"getStats"}]}'))
        assert {message.topic for message in client.messages()} == {CONTROL_TOPIC + '/response'}


@pytest.mark.parametrize('qos', [0, 1])
@pytest.mark.parametrize('is_live', [False, True])
def test_a_retained_message_that_was_denied_once_gets_the_prefix_of_each_new_subscription(qos, is_live):
    rights = 'pattern readwrite $CONTROL/#\nuser ann\ntopic #\n'
    with PrefixBroker(ACL, files={'rights': rights}) as broker:
        broker.send('t', 9, retain=True)
        client = broker.client('?.v>1/x' if is_live else '?.v>1/t', 't', qos=qos)
        if is_live:
            broker.send('t', 9, retain=True)
        assert client.got() == []
        broker.write('rights', rights + 'user c\ntopic t\n')
        broker.reload_files()
        broker.wait(1)
        for entry in '?.v>2/t', 't', '?.v>1/t':
            client.subscribe(entry, qos)
            assert client.got() == [(entry, 9)]


def test_retained_messages_that_a_full_queue_has_dropped_shift_no_later_prefix():
    with PrefixBroker('max_queued_messages 5\n') as broker:
        for n in range(30):
            broker.send(f't/{n // 10}/{n}', n, retain=True)
        client = broker.client('?.v>=0/t/#', window=5)
        assert len(client.got()) < 20
        broker.wait(1)
        client.subscribe('?.v>1/t/2/+', 1)  # more than the window takes at once
        assert client.got() == [(f'?.v>1/t/2/{n}', n) for n in range(20, 30)]
        assert broker.counter('guessed') == 10


def test_retained_messages_that_still_wait_keep_their_prefix():
    with PrefixBroker() as broker:
        broker.send('first', 1, retain=True)
        broker.send('t', 9, retain=True)
        client = broker.client('first', '?.v>1/t', window=1)
        broker.wait(1)
        client.subscribe('?.v>2/t', 1, 3)
        broker.settle()
        assert identified(client.messages()) == [('first', 1), ('?.v>1/t', 2), ('?.v>2/t', 3)]


@pytest.mark.parametrize('n_levels', [3, 5])
def test_many_overlapping_plain_subscriptions_shift_no_prefix(n_levels):
    with PrefixBroker() as broker:
        topic = '/'.join('t' * n_levels)
        client = broker.client(window=1)
        expected = []
        for n, levels in enumerate(itertools.product('t+', repeat=n_levels)):
            prefix = '?.v>1/' if n % 3 == 2 else ''
            client.subscribe(prefix + '/'.join(levels), n % 2, n + 1)
            expected.append((prefix + topic, n + 1))
        broker.send(topic, 2, 3)
        assert sorted(identified(client.messages())) == sorted(2 * expected)


# ---- memory ----


def test_nothing_is_remembered_for_clients_without_a_prefix_or_for_ended_sessions():
    with PrefixBroker() as broker:
        broker.send('t', 1, retain=True)
        broker.client('t', 'u?.v>0', name='plain').leave()
        assert broker.counter('remembered') == 0
        broker.client('?.v>0/t', name='ends').disconnect(0)
        broker.client('?.v>0/t', name='expires').disconnect(5)
        broker.send('t', 2)
        assert broker.counter('remembered') == 2
        for _ in range(2):
            broker.wait(10)
        assert broker.counter('remembered') == 0


def test_a_client_that_reads_leaves_only_its_last_copies_behind():
    with PrefixBroker() as broker:
        client = broker.client('?.v>0/t')
        broker.send('t', *range(1, 1001))
        assert len(client.messages()) == 1000
        assert broker.counter('remembered') == MAX_SENT


def test_lost_copies_keep_only_so_many_ended_prefixes_alive():
    with PrefixBroker('max_queued_messages 5\nplugin_opt_max_expression_bytes 65535\n') as broker:
        broker.send('t', 9, retain=True)
        client = broker.client(window=1)
        for n in range(200):
            entry = f"?get:.v&sql:.v = 9 OR a = '{n:060000}'/t"
            client.subscribe(entry, 1)
            client.unsubscribe(entry)
            broker.wait(1)
        assert broker.control('getStats')['filters'] < 150
        assert broker.counter('guessed') > 0
        assert [m.topic[-5:] for m in client.messages()][:5] == [f"0{n}'/t" for n in range(5)]
        client.subscribe('?.v>1/t', 1)
        assert client.got() == [('?.v>1/t', 9)]


def test_a_queue_beyond_the_limit_is_guessed():
    with PrefixBroker() as broker:
        n_prefixes = 50
        n_messages = MAX_UNSENT // n_prefixes + 10
        broker.client(*(f'?.v>-{n}/t' for n in range(1, n_prefixes + 1))).leave()
        broker.send('t', *range(n_messages))
        assert broker.counter('remembered') <= MAX_UNSENT + 1
        assert broker.counter('guessed') > 0


@pytest.mark.parametrize('prefix', ['?changed/', '?becomes&.v>1/', '?every:1h/'])
def test_a_dropped_repeat_does_not_hide_a_queued_copy_after_a_restart(prefix):
    """Only the plain subscription gets the repeats, and the broker does not queue its copies with QoS 0."""
    with PrefixBroker() as broker:
        client = broker.client(prefix + 't')
        client.subscribe('t', 0)
        client.leave()
        broker.send('t', 5, 5, 5)
        broker.restart()
        assert broker.client().got() == [(prefix + 't', 5)]
        assert broker.counter('guessed') == 0


def test_queued_repeats_with_qos_0_keep_their_prefixes_through_a_restart():
    with PrefixBroker('queue_qos0_messages true\n') as broker:
        client = broker.client('?changed/t')
        client.subscribe('?.v>1/t', 0)
        client.leave()
        broker.send('t', 5, 5, 5)
        broker.restart()
        assert broker.client().got() == [('?.v>1/t', 5)] * 3 + [('?changed/t', 5)]


@pytest.mark.parametrize('seed', seeds(1))
@pytest.mark.parametrize('hundreds', range(2, 8))
def test_deferred_messages_that_differ_only_in_the_middle(hundreds, seed):
    """They leave in one turn of the broker's loop. Those for connected clients are freed at once, and later ones get their address."""
    kinds = random.Random(seed * hundreds).choices(['connected', 'away', 'no prefix', 'no prefix'], k=120)
    topic = 't' * (1 + 100 * hundreds)  # with some lengths, the broker reuses addresses more often
    entries = [
        f'{topic}?every:1s&.k={k}' if kind == 'no prefix' else f'?every:1s&.k={k}/{topic}'
        for k, kind in enumerate(kinds, 100)
    ]
    away = [i for i, kind in enumerate(kinds) if kind == 'away']
    with PrefixBroker() as broker:
        clients = [broker.client(entry, name=f'c{i}', qos=int(i in away)) for i, entry in enumerate(entries)]
        for i in away:
            clients[i].leave()
        for value in 1, 2:
            broker.publish([{'a': 'x' * 20, 'k': 100 + i, 'v': value, 'z': 'x' * 20} for i in range(len(kinds))], topic)
        broker.wait(2)
        for i in away:
            assert broker.client(name=f'c{i}').got() == [(entries[i], 1), (entries[i], 2)]
