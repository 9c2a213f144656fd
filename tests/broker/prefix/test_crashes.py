# SPDX-License-Identifier: BSD-3-Clause
"""After a crash the plugin guesses prefixes. No copy then fails its filter, and a standing alarm reaches its callback."""

import mqtt
import pytest
from prefix_broker import PrefixBroker, named, value_of
from process import STORES

PARTIAL = '?becomes&partial&.v>30&.mode=0/t'


def got_after_return(broker):
    client = broker.client()
    broker.wait(2)
    return client.got()


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('n_restarts', [0, 1, 2])
def test_the_filters_tell_the_copies_apart(store, n_restarts):
    with PrefixBroker(store=store) as broker:
        broker.client('s/#', '?.v>1/s/+', '?.v<9/s/+', '?.v!=7/s/+').leave()
        for _ in range(n_restarts):
            broker.restart()
        broker.send('s/1', 0, 9)
        broker.crash()
        assert sorted((m.subscription_id, m.topic, value_of(m)) for m in broker.client().messages()) == [
            (1, 's/1', 0),
            (1, 's/1', 9),
            (2, '?.v>1/s/1', 9),
            (3, '?.v<9/s/1', 0),
            (4, '?.v!=7/s/1', 0),
            (4, '?.v!=7/s/1', 9),
        ]
        assert broker.counter('guessed') == 6


def test_a_message_that_has_grown_too_old_for_its_filter_keeps_the_prefix():
    high, low, plain = '?sql:AGE(.t) < 60 AND .v > 5/t', '?sql:AGE(.t) BETWEEN 0 AND 60 AND .v < 5/t', '?.v<2/t'
    with PrefixBroker() as broker:
        broker.client(high, low, plain).leave()
        now = broker.clocks.wall_s()
        broker.publish([{'v': v, 't': now - age} for v, age in [(9, 0), (3, 0), (1, 0), (0, 99)]], 't')
        broker.wait(99)
        broker.crash()
        got = sorted((m.subscription_id, m.topic, value_of(m)) for m in broker.client().messages())
        assert got == [(1, high, 9), (2, low, 1), (2, low, 3), (3, plain, 0), (3, plain, 1)]


def test_a_copy_that_passes_no_filter_gets_no_prefix():
    with PrefixBroker() as broker:
        client = broker.client('?.v>1/t')
        broker.send('t', 2)
        client.unsubscribe('?.v>1/t')
        client.codes('?.v<1/t', '?get:.a/t', '?silent:1h/t')
        client.leave()
        broker.crash()
        assert broker.client().got() == [('t', 2)]
        assert broker.counter('guessed') == 1


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('entry', ['?get:.v/t', '?changed:.v&get:.v/t', '?changed/t', '?every:1s&get:.v/t'])
def test_the_deletion_of_a_retained_message_keeps_its_prefix(store, entry):
    """It arrives although it lacks the value for get:."""
    with PrefixBroker(store=store) as broker:
        broker.client(entry, '?.v>1/t').leave()
        broker.publisher.ping(mqtt.publication('t', b'', retain=True, qos=1))
        broker.crash()
        assert [(m.topic, m.payload) for m in broker.client().messages()] == [(entry, b'')]


def test_deferred_copies_keep_their_prefixes_and_properties():
    entries = ['t', '?every:1s/t', '?every:2s/t']
    with PrefixBroker() as broker:
        broker.client(*entries).leave()
        for value in b'1', b'2':
            broker.publisher.ping(mqtt.publication('t', value, [('a', 'b')], qos=1))
        broker.wait(3)
        broker.crash()
        client = broker.client()
        messages = client.messages()
        assert {(m.topic, m.subscription_id, m.payload) for m in messages} == {
            (entry, identifier, value) for identifier, entry in enumerate(entries, 1) for value in (b'1', b'2')
        }
        assert all(message.properties == {b'a': b'b'} for message in messages)


def test_the_tag_of_a_deferred_copy_is_removed_even_without_the_state_file():
    with PrefixBroker() as broker:
        client = broker.client()
        client.subscribe('?every:1s/t', 1)
        client.leave()
        broker.send('t', 1, 2)
        broker.wait(2)
        broker.stop()
        (broker.folder / 'subscription-filter.jsonl').write_text('{"subscription-filter":4}\n')
        broker.start()
        assert [(m.topic, m.subscription_id) for m in broker.client().messages()] == [('t', 0)] * 2


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('others', [[], ['t'], ['#']])
def test_an_unacknowledged_alarm_of_a_watchdog(store, others):
    with PrefixBroker(store=store) as broker:
        client = broker.client(*others, '?silent:1s/t')
        broker.send('t', 1)
        client.messages()
        broker.wait(2)
        assert named(client.unacknowledged()) == [('?silent:1s/t', 1)]
        client.leave()
        broker.wait(2)
        broker.crash()
        assert ('?silent:1s/t', 1) in got_after_return(broker)


@pytest.mark.parametrize('others', [[], ['t']])
@pytest.mark.parametrize('alarm', ['?silent:1s/t', '?becomes&.v>5/t'])
def test_an_alarm_that_the_broker_has_not_saved(others, alarm):
    with PrefixBroker() as broker:
        client = broker.client(*others, alarm)
        broker.save()
        broker.send('t', 9)
        broker.wait(2)
        assert (alarm, 9) in named(client.unacknowledged())
        broker.restart(crashes=True)
        assert (alarm, 9) in got_after_return(broker)


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('topic_filter', ['t', '#'])
def test_an_alarm_whose_plain_copy_was_acknowledged(store, topic_filter):
    with PrefixBroker(store=store) as broker:
        client = broker.client('t', f'?becomes&.v>5/{topic_filter}')
        broker.send('t', 9)
        plain, _ = client.unacknowledged()
        assert plain.topic == 't'
        client.acknowledge(plain)
        client.leave()
        broker.save()
        broker.wait(2)
        broker.crash()
        assert ('?becomes&.v>5/t', 9) in got_after_return(broker)


def test_a_saved_alarm_of_a_sole_subscription_is_not_repeated():
    with PrefixBroker() as broker:
        client = broker.client('?becomes&.v>5/t')
        broker.send('t', 9)
        assert client.got() == [('?becomes&.v>5/t', 9)]
        client.leave()
        broker.save()
        broker.wait(2)
        broker.crash()
        assert got_after_return(broker) == []


def test_queued_alarms_beside_a_plain_subscription_with_qos_0():
    with PrefixBroker() as broker:
        client = broker.client('?becomes&.v>5/t')
        client.subscribe('#', 0)
        client.leave()
        broker.send('t', 1, 7, 1, 8, 1, 9)
        broker.wait(2)
        broker.crash()
        assert {v for topic, v in got_after_return(broker) if topic != 't'} == {7, 8, 9}


@pytest.mark.parametrize('store', STORES)
def test_a_wrong_guess_for_a_throttle_is_counted_and_passes_the_filter(store):
    with PrefixBroker(store=store) as broker:
        client = broker.client('?every:1s&.v>1/t')
        client.subscribe('#', 0)
        client.leave()
        broker.send('t', 1, 2, 3)
        broker.wait(2)
        broker.crash()
        got = got_after_return(broker)
        assert sorted(v for _, v in got) == [2, 3]
        assert {topic for topic, _ in got} <= {'t', '?every:1s&.v>1/t'}
        assert broker.counter('guessed') == 2


def test_secondary_subscriptions_end_if_the_broker_has_not_saved_their_topic_filter():
    with PrefixBroker() as broker:
        client = broker.client('other')
        broker.save()
        client.codes('t', '?.v>1/t', '?.v>2/t')
        broker.restart(crashes=True)
        broker.send('t', 3)
        assert broker.client().got() == []


def test_an_unsubscribed_secondary_subscription_stays_ended():
    with PrefixBroker() as broker:
        client = broker.client('?.v>1/t', '?.v>2/t')
        broker.save()
        client.unsubscribe('?.v>1/t')
        broker.restart(crashes=True)
        broker.send('t', 3)
        assert broker.client().got() == [('?.v>2/t', 3)]


def test_a_partial_alarm_keeps_its_prefix_in_a_restart_and_a_crash():
    with PrefixBroker() as broker:
        broker.client(PARTIAL).leave()
        broker.publish([{'mode': 0}, {'v': 40}], 't')
        broker.restart()
        broker.crash()
        assert got_after_return(broker) == [(PARTIAL, 40)]


def test_a_restart_does_not_forget_the_crash_before_it():
    with PrefixBroker() as broker:
        broker.client(PARTIAL, '?becomes&.w>0/t').leave()
        broker.publish([{'mode': 0}, {'v': 40}, {'w': 1}], 't')
        broker.wait(2)
        broker.crash()
        broker.restart()
        assert (PARTIAL, 40) in got_after_return(broker)


@pytest.mark.parametrize('entry, value', [(PARTIAL, 2), ('?becomes&.v>30&.mode=0/t', 40)])
def test_the_copy_of_an_ended_subscription_does_not_become_an_alarm_that_it_fails(entry, value):
    with PrefixBroker() as broker:
        client = broker.client('t')
        broker.send('t', value)
        client.unsubscribe('t')
        client.subscribe(entry, 1)
        client.leave()
        broker.crash()
        assert got_after_return(broker) == [('t', value)]


def test_a_will_at_the_start_gets_its_prefix_beside_a_subscription_whose_qos_is_unknown():
    with PrefixBroker('upgrade_outgoing_qos true\n', store='sqlite') as broker:
        client = broker.client('t', qos=0)
        client.subscribe('?.v>0/#', 1, 2)
        client.leave()
        broker.client(name='device', will=('t', b'{"v":1}', 0, 0))
        broker.crash()
        assert broker.client().got() == [('?.v>0/t', 1)]
