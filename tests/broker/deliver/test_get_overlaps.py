# SPDX-License-Identifier: BSD-3-Clause
"""get: cuts a message only if no other subscription of the client wants that message in another form."""

import pytest
from connection import RETAIN_AS_PUBLISHED
from plugin_broker import PluginBroker

GET = 'home/%2B?get:.t'
SHUT, OPEN = b'{"t":5,"door":"shut"}', b'{"t":9,"door":"open"}'
UNRELATED = [f'x/{i}?.a=1' for i in range(12)]  # with this many, the plugin caches its choice
IDLE = [  # none of these takes SHUT
    '%23?silent:1h',
    '%23?.door=open',
    '%23?.leak=true',
    '%23?room=hall',
    '%23?becomes&.t>8',
    '%23?becomes&partial&.t>8&.mode=run',
    '%23?every:1s&.t>8',
    '%23?get:.h',
    '%23?$retain=false&.door=open',
    '$share/g/%23?.door=open',
]


def payloads(client):
    return [message.payload for message in client.messages()]


def check(broker, other, messages, expected):
    """In both orders of subscribing, and beside many other subscriptions."""
    orders = [GET, other], [other, GET], [GET, other, *UNRELATED]
    for texts in orders:
        client = broker.add_client('c', *texts, expiry_s=0)
        broker.publisher.publish('home/k', *messages, qos=1)
        assert payloads(client) == expected, texts[:2]
        client.leave()


def test_a_subscription_without_a_filter_loses_nothing():
    broker = PluginBroker()
    for other in '#', '$share/g/#', '%23?sql:TRUE':
        check(broker, other, [SHUT, b'{"h":50}', b'offline'], [SHUT, SHUT, b'{"h":50}', b'offline'])


def test_only_the_messages_that_both_take_stay_whole():
    broker = PluginBroker()
    for other in '%23?.door=open', '%23?becomes&.door=open', '$share/g/%23?.door=open', '%23?get:.door&.t>8':
        check(broker, other, [SHUT, OPEN, SHUT], [b'5', OPEN, OPEN, b'5'])
    check(broker, '%23?.door=open', [b'{"door":"open"}'], [b'{"door":"open"}'])
    check(broker, '%23?$qos=1', [SHUT], [SHUT, SHUT])
    check(broker, '%23?becomes&partial&.t>80&.mode=run', [b'{"mode":"run"}', b'{"t":90}'], [b'{"t":90}'] * 2)
    check(
        broker,
        '%23?sql:AGE(.at) < 60',
        [b'{"t":5,"at":"2200-01-01T00:00:00Z"}'],
        [b'{"t":5,"at":"2200-01-01T00:00:00Z"}'] * 2,
    )


def test_no_value_arrives_in_place_of_another():
    broker = PluginBroker()
    both = b'{"t":5,"h":40}'
    check(broker, '%23?get:.h', [both, SHUT, b'{"h":40}'], [both, both, b'5', b'40'])
    check(broker, '%23?get:.t&.h=40', [both], [b'5', b'5'])


def test_a_deletion_does_not_get_the_value_of_another_subscription():
    broker = PluginBroker()
    client = broker.add_client('c', GET, '%23?get:$topic[1]')
    broker.publisher.publish('home/k', b'', qos=1, retain=True)
    assert payloads(client) == [b'', b'']


def test_a_subscription_that_does_not_take_the_message_changes_nothing():
    broker = PluginBroker()
    for other in IDLE:
        check(broker, other, [SHUT], [b'5'])
    assert 'get: had no effect' not in broker.new_log()


def test_equal_payloads_with_other_properties():
    broker = PluginBroker()
    client = broker.add_client('c', GET, '%23?room=hall', *UNRELATED)
    client.leave()
    for room in 'hall', 'bath', 'hall':
        broker.publisher.publish('home/k', SHUT, properties=[('room', room)], qos=1)
    assert payloads(broker.add_client('c')) == [SHUT, SHUT, b'5', SHUT, SHUT]


def test_equal_messages_for_a_replaced_filter():
    broker = PluginBroker()
    client = broker.add_client('c', GET, 'x?.door=open')
    for door in 'open', 'shut', 'ajar', 'shut':
        client.subscribe(f'%23?.door={door}&.t>0', 1)
        broker.publisher.publish('home/k', SHUT, qos=1)
        assert payloads(client) == ([SHUT, SHUT] if door == 'shut' else [b'5'])


@pytest.mark.parametrize('other, n_cut', [('.l[*]=2', 4), ('.l[*]=2&$qos=1', 0)])
def test_conditions_run_again_only_within_the_limit_for_retained_messages(other, n_cut):
    """The second condition runs for each QoS and retain flag. What exceeds the limit stays whole."""
    broker = PluginBroker('plugin_opt_max_retained_bytes 500000')
    broker.add_client('c', GET, f'%23?{other}').leave()
    large = [b'{"t":5,"l":[%d],"pad":"%s"}' % (10 + i, b'x' * 45000) for i in range(6)]
    broker.publisher.publish('home/k', *large, qos=1)
    client = broker.add_client('c')
    assert payloads(client) == [b'5'] * n_cut + large[n_cut:]
    broker.publisher.publish('home/k', b'{"t":5,"l":[1],"pad":"%s"}' % (b'x' * 20000), qos=1)
    assert payloads(client) == [b'5']


def test_a_watchdog_needs_only_its_alarm_whole():
    broker = PluginBroker()
    client = broker.add_client('c', GET, '%23?silent:1s', *UNRELATED)
    broker.publisher.publish('home/k', SHUT, qos=1)
    broker.wait(1.5)
    assert payloads(client) == [b'5', SHUT]


def test_a_prefix_keeps_its_value():
    broker = PluginBroker()
    client = broker.add_client('c', '#', '?get:.t/home/+')
    broker.publisher.publish('home/k', SHUT, qos=1)
    assert sorted((m.topic, m.payload) for m in client.messages()) == [('?get:.t/home/k', b'5'), ('home/k', SHUT)]


def test_a_retained_message_that_a_condition_gets_unfiltered_is_whole():
    broker = PluginBroker()
    broker.publisher.publish('home/k', SHUT, qos=1, retain=True)
    client = broker.add_client('c', GET)
    assert payloads(client) == [b'5']
    client.subscribe('%23?.door=open', 1)
    assert payloads(client) == [SHUT]
    client.subscribe(GET, 1)
    assert payloads(client) == [b'5']


@pytest.mark.parametrize('n_others', [0, len(UNRELATED)])
def test_so_are_those_beyond_the_window(n_others):
    broker = PluginBroker()
    client = broker.add_client('c', GET, *UNRELATED[:n_others], window=2)
    for i in range(5):
        broker.publisher.publish(f'home/{i}', SHUT, qos=1, retain=True)
    assert payloads(client) == [b'5'] * 5
    client.subscribe('%23?.door=open', 1)
    client.subscribe('x?get:.a', 1)
    broker.publisher.publish('home/4', SHUT, qos=1, retain=True)
    assert payloads(client) == [SHUT] * 5 + [b'5']
    client.subscribe(GET, 1)
    assert payloads(client) == [b'5'] * 5


def test_a_live_message_with_the_retain_flag_is_cut():
    broker = PluginBroker()
    client = broker.add_client('c', GET, '%23?.door=open', qos=1 | RETAIN_AS_PUBLISHED)
    broker.publisher.publish('home/k', SHUT, qos=1, retain=True)
    assert payloads(client) == [b'5']


def test_a_bypassed_filter_takes_every_message():
    check(PluginBroker('plugin_opt_enabled bypass'), '%23?.door=open', [SHUT], [SHUT, SHUT])


@pytest.mark.parametrize('store', ['mosquitto.db', 'sqlite'])
@pytest.mark.parametrize('crashes', [False, True])
def test_queued_copies_after_a_restart(store, crashes):
    broker = PluginBroker(store=store)
    expected = {other: [b'5'] for other in IDLE} | {'#': [SHUT, SHUT], '%23?.door=shut': [SHUT, SHUT]}
    for i, other in enumerate(expected):
        broker.add_client(f'c{i}', GET, other).leave()
    broker.publisher.publish('home/k', SHUT, qos=1)
    broker.wait(6)
    broker.save()
    broker.restart(crashes)
    assert {other: payloads(broker.add_client(f'c{i}')) for i, other in enumerate(expected)} == expected
