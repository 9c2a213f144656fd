# SPDX-License-Identifier: BSD-3-Clause
"""The control API, notes, refusals and the log show ?filter/topic as the client wrote it, and never an internal name."""

import json
import os
import re

import pytest
from stage import Broker

CONTROL = '$CONTROL/subscription-filter/v1'
SYS = '$SYS/broker/subscription-filter/'
SETTINGS = f'''global_plugin {os.environ["TEST_PLUGIN"]}
plugin_opt_control true
plugin_opt_control_users *
plugin_opt_notes messages
plugin_opt_sys_interval 1
plugin_opt_sys_clients reader
'''
HOT, COLD = '?sql:.v  >  25/', '?.v<10/'


@pytest.fixture
def broker():
    broker = Broker(SETTINGS, 'user', 'topic $CONTROL/#\ntopic read $SYS/#\n')
    broker.start()
    broker.client.subscribe(f'{CONTROL}/response')
    yield broker
    ours = ''.join(broker.log.having('subscription-filter: '))
    assert not re.search(r'\$share/([\x00-\x1f]|\\x0|\?\d)', ours), ours


def ask(broker, command, **keys):
    broker.publish(json.dumps({'commands': [{'command': command, **keys}]}), topic=CONTROL)
    while not broker.client.inbox:
        broker.client.read()
    return json.loads(broker.client.inbox.pop().payload)['responses'][0]['data']


def reader_of(broker, *subscriptions):
    reader = broker.connect('reader')
    for subscription in subscriptions:
        reader.subscribe(subscription)
    return reader


def notes(broker):
    broker.wait(1)
    return [(note['subscription'], note['text']) for note in ask(broker, 'listNotes')['noted']]


def payloads(reader):
    reader.ping()
    return [message.payload.decode() for message in reader.take(set())]


@pytest.mark.parametrize('order', [1, -1], ids=['plain_last', 'plain_first'])
def test_list_filters(broker, order):
    reader_of(broker, *[f'{HOT}s/#', f'{COLD}s/#', f'$share/g/{COLD}jobs', 'other?.v=1', 's/#'][::order])
    broker.publish('{"v":30}', topic='s/1')
    expected = [
        ('$share/g/jobs', COLD, 'kv:.v<10', 0, 0),
        ('other', None, 'kv:.v=1', 0, 0),
        ('s/#', COLD, 'kv:.v<10', 0, 1),
        ('s/#', HOT, 'sql:.v > 25', 1, 0),
    ]
    for keys in {}, {'clientid': 'reader'}:
        data = ask(broker, 'listFilters', sort='topic', **keys)
        rows = [(r['topic'], r.get('prefix'), r['expression'], r['passed'], r['dropped']) for r in data['filters']]
        assert (data['totalCount'], rows) == (4, expected)
    assert [len(ask(broker, 'listFilters', offset=n)['filters']) for n in range(5)] == [4, 3, 2, 1, 0]
    assert [row['prefix'] for row in ask(broker, 'listFilters', search='v  >')['filters']] == [HOT]
    assert ask(broker, 'getStats')['subscriptions'] == 4
    broker.wait(1)
    assert list(broker.retained(f'{SYS}clients/reader/subscriptions').values()) == [b'4']


def test_the_count_follows_a_plain_subscription_that_comes_and_goes(broker):
    reader = reader_of(broker, 't', f'{HOT}t')
    reader.unsubscribe('t')
    assert ask(broker, 'listFilters')['totalCount'] == 1
    reader.subscribe('t')
    reader.unsubscribe(f'{HOT}t')
    assert ask(broker, 'listFilters') == {'totalCount': 0, 'offset': 0, 'filters': []}


def test_test_delivery(broker):
    reader_of(broker, f'{HOT}s/+', f'{COLD}s/+', 's/+')
    data = ask(broker, 'testDelivery', clientid='reader', topic='s/1', payload='{"v":5}')
    assert (data['result'], data['unfiltered']) == ('delivered', 1)
    rows = sorted((row['prefix'], row['topic'], row['match']) for row in data['subscriptions'])
    assert rows == [(COLD, 's/+', True), (HOT, 's/+', False)]


def test_test_delivery_knows_that_a_prefix_has_only_its_own_get(broker):
    reader = reader_of(broker, 't?get:.a', f'{COLD}t', '?get:.b/t')
    for payload, result in ('{"v":5}', 'delivered'), ('{"v":20}', 'held back'), ('{"b":1}', 'delivered'):
        assert ask(broker, 'testDelivery', clientid='reader', topic='t', payload=payload)['result'] == result
        broker.publish(payload, topic='t')
        assert len(payloads(reader)) == (result == 'delivered')


def test_test_filter_and_a_refusal_point_to_the_same_spot(broker):
    assert ask(broker, 'testFilter', subscription=f'{HOT}s/#', topic='s/1', payload='{"v":30}')['match']
    reader = reader_of(broker)
    for subscription, spot in ('$share/g/?u=m%2Fs&.v=>1/t', '>'), ('?.v=1/$share/g/t', '$'):
        with pytest.raises(ConnectionError):
            reader.subscribe(subscription)
        refusal = ask(broker, 'listRefused')['refused'][0]
        tried = ask(broker, 'testFilter', subscription=subscription)
        assert (refusal['subscription'], refusal['offset']) == (subscription, subscription.index(spot))
        assert (tried['valid'], tried['offset'], tried['text']) == (False, refusal['offset'], refusal['text'])
        broker.log.await_line(f"subscription '{subscription}' refused")


def test_right_subscriptions_get_no_note(broker):
    subscriptions = [
        't',
        f'{HOT}t',
        f'{COLD}t',
        '?get:.v/t',
        '?get:.w/t',
        'u?get:.v',
        '?get:.w/u',
        '?get:.w/x',
        'x?get:.v',
    ]
    reader_of(broker, *subscriptions)
    broker.connect('other').subscribe('t?.v=1')
    for topic in 'tux':
        broker.publish('{"v":30,"w":1}', '{"v":1,"w":1}', topic=topic)
    assert notes(broker) == []


def test_a_note_on_messages_names_the_subscription_as_it_was_written(broker):
    mistake = '?humidity>80/home/#'
    reader_of(broker, 'home/#', mistake)
    broker.publish('{"humidity":85}', topic='home/bath')
    [(subscription, text)] = notes(broker)
    assert subscription == mistake and '.humidity' in text
    broker.log.await_line(f"'{mistake}'")


def test_advice_with_a_slash_can_be_pasted(broker):
    mistake = "?sql:$topic LIKE 'home%2F*'/#"
    reader = reader_of(broker, mistake)
    [(subscription, text)] = notes(broker)
    assert subscription == mistake and ask(broker, 'testFilter', subscription=mistake)['notes'] == [text]
    reader.subscribe(f'?{text.split("; write ")[1]}/#')
    broker.publish('in', topic='home/bath')
    broker.publish('out', topic='homeless')
    assert payloads(reader) == ['in']


def test_an_escaped_wildcard_gets_a_note(broker):
    reader_of(broker, '?.v>1/home/%23')
    [(subscription, text)] = notes(broker)
    assert subscription == '?.v>1/home/%23' and 'write # for %23' in text


@pytest.mark.parametrize('others', [[], ['t']], ids=['alone', 'beside_a_plain_one'])
def test_a_lost_watchdog_is_counted_and_named_as_it_was_written(broker, others):
    broker.lines += 'persistence true\n'
    broker.stop()
    broker.start()
    reader_of(broker, *others).subscribe('?silent:1h/t', 1)
    broker.publish('1', topic='t')
    broker.stop()
    (broker.folder / 'mosquitto.db').unlink()
    broker.start()
    assert "such as '?silent:1h/t' of client reader" in broker.log.await_line(' watchdogs and ')
    broker.client.subscribe(f'{CONTROL}/response')
    assert ask(broker, 'getStats')['alarms']['lostAtStart'] == 1


@pytest.mark.parametrize('topic', ['$SYS/x', 'what%3F'])
def test_no_prefix_is_advised_where_two_cannot_be_had(broker, topic):
    reader_of(broker, f'{topic}?.a=1', f'{topic}?.b=1')
    [(_, text)] = notes(broker)
    assert text.endswith('To have both, use a second connection')
