# SPDX-License-Identifier: BSD-3-Clause
"""cooldown: on a broker: what begins a pause, and what ends it. throttle-paced has the rules for single messages."""

import pytest
from plugin_broker import CONTROL, PluginBroker


def ring(broker, *payloads, **options):
    broker.publisher.publish('bell', *(payload.encode() for payload in payloads), qos=1, **options)


def received(client):
    return [message.payload.decode() for message in client.messages() if message.topic != 'noise']


@pytest.mark.parametrize('place', ['bell?cooldown:{}', '?cooldown:{}/bell'])
def test_a_pause_survives_a_reload_and_an_equal_subscribe(place):
    broker = PluginBroker()
    ring(broker, 'old', retain=True)
    client = broker.add_client('c', place.format('1h'))
    ring(broker, 'new', 'repeat')
    assert received(client) == ['old', 'new']
    broker.reload_files()
    client.drop()
    client = broker.add_client('c', place.format('1h'))
    broker.wait(3599)
    ring(broker, 'last in the pause')
    broker.wait(1)
    assert received(client) == []
    ring(broker, 'next', 'repeat')
    assert received(client) == ['next']


def test_a_reload_does_not_make_a_repeat_urgent():
    broker = PluginBroker()
    client = broker.add_client('c', 'bell?cooldown:1h&unless:changed:$payload')
    ring(broker, 'front')
    broker.reload_files()
    ring(broker, 'front', 'back')
    assert received(client) == ['front', 'back']


def test_another_filter_or_a_restart_ends_a_pause():
    broker = PluginBroker()
    client = broker.add_client('c', 'bell?cooldown:1h')
    ring(broker, 'a', 'b')
    client.subscribe('bell?cooldown:2h', 1)
    ring(broker, 'c', 'd')
    assert received(client) == ['a', 'c']
    client.leave()
    broker.restart()
    ring(broker, 'e', 'f')
    assert received(broker.add_client('c')) == ['e']


@pytest.mark.parametrize('is_offline', [False, True])
@pytest.mark.parametrize('rings_while_full', [['dropped'], ['dropped', 'repeat']])
def test_a_copy_that_a_full_queue_drops_hides_no_event(is_offline, rings_while_full):
    broker = PluginBroker('max_queued_messages 3')
    client = broker.add_client('c', 'bell?cooldown:1h', 'noise', window=1)
    if is_offline:
        client.leave()
    broker.publisher.publish('noise', *[b'n'] * 10, qos=1)
    ring(broker, *rings_while_full)
    client = broker.add_client('c') if is_offline else client
    got = received(client)
    ring(broker, 'second', 'third')
    for _ in range(3):  # the plugin waits for the client's queue to become quiet
        broker.wait(1)
    got += received(client)
    assert len(got) == 1 and got != ['dropped']


@pytest.mark.parametrize('text', ['cooldown:1h', 'cooldown:1h&per:$topic[0]', 'cooldown:1h&unless:changed:.state'])
def test_a_deletion_does_not_make_up_for_a_dropped_event(text):
    broker = PluginBroker('max_queued_messages 3')
    client = broker.add_client('c', f'bell?{text}', 'noise', window=1)
    broker.publisher.publish('noise', *[b'n'] * 10, qos=1)
    ring(broker, 'dropped', retain=True)
    assert received(client) == []
    ring(broker, '', retain=True)
    ring(broker, 'second', 'third')
    assert received(client) == ['', 'second']


def test_an_event_in_place_of_a_dropped_deletion_is_deleted_too():
    broker = PluginBroker('max_queued_messages 3')
    client = broker.add_client('c', 'bell?cooldown:1h', 'noise', window=1)
    ring(broker, 'first', retain=True)
    broker.publisher.publish('noise', *[b'n'] * 10, qos=1)
    ring(broker, '', 'second', retain=True)
    got = received(client)
    for _ in range(3):  # the plugin waits for the client's queue to become quiet
        broker.wait(1)
    ring(broker, '', retain=True)
    assert (got + received(client))[-1] == ''


def test_a_group_has_one_pause_which_hidden_messages_do_not_begin():
    broker = PluginBroker(config={'rules': [{'name': 'public', 'topic': '#', 'read': "$payload <> 'secret'"}]})
    workers = [broker.add_client(name, '$share/g/bell?cooldown:1h') for name in 'vw']
    ring(broker, 'secret', 'a', 'b', 'c')
    assert [payload for worker in workers for payload in received(worker)] == ['a']


def test_births_and_deaths_pass():
    broker = PluginBroker()
    client = broker.add_client('c', 'spBv1.0/%23?cooldown:1h')
    for kind in 'NBIRTH', 'NDATA', 'NDEATH', 'NBIRTH':
        broker.publisher.publish(f'spBv1.0/g/{kind}/n', b'', qos=1)
    assert [message.topic.split('/')[2] for message in client.messages()] == ['NBIRTH', 'NDEATH', 'NBIRTH']


def test_ended_pauses_use_no_limit():
    broker = PluginBroker('plugin_opt_max_topics_per_client 2')
    client = broker.add_client('c', 't/%2B?cooldown:1m&unless:changed:$payload')
    for n in range(5):
        broker.publisher.publish(f't/{n}', b'on', b'on', qos=1)
        broker.wait(60)
    assert received(client) == ['on'] * 5


def test_replay_filter_says_why():
    messages = [{'time': time} for time in (10, 20, 70)]
    answer = PluginBroker(CONTROL, config={}).control(
        'replayFilter', expression='cooldown:1m', offset=0, until=999, messages=messages
    )
    assert [result['state'] for result in answer['results']] == ['delivered', 'held back', 'delivered']
    assert 'cooldown, which ends 50 seconds after this message' in answer['results'][1]['optionsReason']
