# SPDX-License-Identifier: BSD-3-Clause
"""listFilters says how many messages each subscription's filter could not read."""

import pytest
from plugin_broker import CONTROL, PluginBroker

MATCHING, OTHER, RENAMED = b'{"a":1,"b":1}', b'{"a":-1,"b":1}', b'{"b":1}'
CROWD = 12  # an index runs only some of so many filters
with_and_without_index = pytest.mark.parametrize('indexed', [[], ['t']], ids=['ordinary', 'indexed'])


def column(broker, key='unknown', **arguments):
    return {row['clientid']: row.get(key) for row in broker.control('listFilters', **arguments)['filters']}


def add_crowd(broker, text='t?.a={}'):
    return [broker.add_client(f'c{i}', text.format(i)) for i in range(CROWD)]


@with_and_without_index
def test_a_renamed_field_shows_in_the_affected_subscriptions(indexed):
    broker = PluginBroker(CONTROL, config={'indexed': indexed})
    broker.add_client('unaffected', 't?.b=2')
    add_crowd(broker)[1].leave()
    broker.publisher.publish('t', OTHER, *[RENAMED] * 600)
    broker.add_client('late', 't?.a=1')
    broker.publisher.publish('t', b'{"a":null,"b":1}', b'{"A":1,"b":1}', MATCHING)
    counts = list(column(broker, sort='unknown').values())
    assert counts == [602] * CROWD + [2, 0]
    assert sum(counts) == broker.control('getStats')['messages']['unknown']
    assert column(broker, 'dropped')['c5'] == 604
    assert not any(column(broker, 'unknownInexact').values())

    broker.control('resetStats')
    broker.publisher.publish('t', b'{"a":', b'word', b'[' * 201 + b']' * 201)
    assert set(column(broker).values()) == {3}


def test_the_count_lasts_as_long_as_the_filter():
    broker = PluginBroker(CONTROL, config={})
    *_, same, changed = add_crowd(broker)
    for indexed in ['t'], [], ['t'], []:
        broker.publisher.publish('t', *[RENAMED] * 50)
        broker.write_config({'indexed': indexed})
        broker.reload_files()
        assert all(column(broker, 'indexed').values()) == bool(indexed)
    same.subscribe(f't?.a={CROWD - 2}', 1)
    changed.subscribe('t?.b=1', 1)
    counts = column(broker)
    assert counts.pop(changed.name) == 0
    assert set(counts.values()) == {200}


def test_each_kind_of_subscription_counts():
    broker = PluginBroker(CONTROL + 'plugin_opt_retained filter')
    broker.publisher.publish('t', RENAMED, retain=True)
    texts = ['?.a>0/t', 't?every:1h&.a>0', 't?becomes&.a>0', 't?get:.a']
    for text in texts:
        broker.add_client(text, text)
    broker.add_client('worker', '$share/w/t?.a>0')
    broker.publisher.publish('t', MATCHING, OTHER, RENAMED, MATCHING, RENAMED)
    assert column(broker) == {'worker': 2} | dict.fromkeys(texts, 3)


def test_a_count_that_an_index_can_raise_is_marked():
    broker = PluginBroker(CONTROL, config={'indexed': ['t']})
    add_crowd(broker, 't?.a={}&.b=2')
    broker.publisher.publish('t', *[RENAMED] * 10)
    assert any(column(broker).values()), 'each filter is false, but the index has not run all'
    assert all(column(broker, 'unknownInexact').values())
    broker.write_config({})
    broker.reload_files()
    assert all(column(broker, 'unknownInexact').values())
    broker.control('resetStats')
    assert not any(column(broker, 'unknownInexact').values())


@with_and_without_index
@pytest.mark.parametrize('read', ['.b = 2', '.owner = $username'])
def test_messages_that_a_rule_hides_do_not_count(indexed, read):
    broker = PluginBroker(CONTROL, config={'indexed': indexed, 'rules': [{'name': 'r', 'topic': 't', 'read': read}]})
    add_crowd(broker)
    broker.publisher.publish('t', *[RENAMED] * 50)
    assert set(column(broker).values()) == {0}
