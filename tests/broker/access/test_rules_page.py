# SPDX-License-Identifier: BSD-3-Clause
"""The warnings of docs/how-to/rules.md: repeated User Properties, broken JSON, and a new rule."""

import json

import manual
import pytest
from plugin_broker import PluginBroker

HEAD, _, *ROWS = [line.strip('| ').split(' | ') for line in manual.example('rule-repeated-properties').splitlines()]
MESSAGES = [[value for value in manual.code_spans(column) if value != 'zone'] for column in HEAD[1:]]


def rule(**parts):
    return {'rules': [{'name': 'r', 'topic': 'news/#', **parts}]}


def allowed(config, messages=MESSAGES, name='zone'):
    """The messages that the user ann gets, each as the list of its values."""
    broker = PluginBroker(config=config)
    reader = broker.add_client('reader', 'news/#')
    for values in messages:
        broker.publisher.publish('news/1', json.dumps(values).encode(), properties=[(name, value) for value in values])
    return [json.loads(message.payload) for message in reader.messages()]


@pytest.mark.parametrize('row', ROWS, ids=lambda row: row[0].strip('`'))
def test_the_table(row):
    read, *verdicts = row
    wanted = [values for values, verdict in zip(MESSAGES, verdicts, strict=True) if 'allowed' in verdict]
    assert allowed(rule(read=read.strip('`'))) == wanted


def test_a_write_part_makes_a_required_value_safe():
    assert allowed(json.loads(manual.example('rule-required-value'))) == [['public']]


def test_the_first_rule_needs_its_write_part():
    (first,) = json.loads(manual.example('first-rule'))['rules']
    tenants = [[], ['ann'], ['bob'], ['bob', 'ann'], ['ann', 'bob'], ['ann', 'ann']]
    assert allowed(rule(read=first['read'], write=first['write']), tenants, 'tenant') == [['ann']]
    assert ['bob', 'ann'] in allowed(rule(read=first['read']), tenants, 'tenant')


def test_all_values_cannot_be_compared_with_the_user_name():
    broker = PluginBroker(config={})
    broker.stop()
    broker.write_config(rule(read='tenant[*] = $username'))
    assert not broker.try_start()
    assert 'a User Property takes [*] only in tests such as' in broker.log()
    broker.write_config({})
    broker.start()


def test_is_null_denies_a_broken_object_but_allows_a_broken_list_and_text():
    broker = PluginBroker(config=rule(read='.secret IS NULL'))
    reader = broker.add_client('reader', 'news/#')
    broker.publisher.publish('news/1', b'{"secret":1,', b'[{"secret":1},', b'secret')
    assert [message.payload for message in reader.messages()] == [b'[{"secret":1},', b'secret']


def test_a_new_read_rule_disconnects_a_returning_client_once():
    broker = PluginBroker(config={})
    broker.add_client('device', 'news/#').leave()
    for zone in 'secret', 'public':
        broker.publisher.publish('news/1', zone.encode(), properties=[('zone', zone)], qos=1)
    broker.write_config(rule(read="zone[*] <> 'secret'"))
    broker.reload_files()
    device = broker.add_client('device', window=1)
    with pytest.raises(ConnectionError):
        while True:
            device.read()
    assert device.inbox == []
    assert [message.payload for message in broker.add_client('device', window=1).messages()] == [b'public']


def test_a_long_rule_can_be_split_as_its_error_says():
    customers = [f'c{number}' for number in range(120)]
    whole = ' OR '.join(f"(.customer = '{name}' AND $username LIKE '{name}-%')" for name in customers)
    broker = PluginBroker('plugin_opt_max_expression_bytes 65535\n', {})
    broker.stop()
    broker.write_config(rule(read=whole))
    assert not broker.try_start()
    assert 'no setting allows more than 4096' in broker.log() and 'a rule can be split at AND' in broker.log()
    assert 'max_expression_bytes' not in broker.log()

    known, first, _ = json.loads(manual.example('rule-split'))['rules']
    rules = [known | {'read': known['read'].replace("'a', 'b'", ', '.join(map(repr, customers)))}]
    rules += [first | {'name': name, 'read': first['read'].replace("'a", f"'{name}")} for name in customers]
    broker.write_config({'rules': rules})
    broker.start()
    reader = broker.add_client('reader', 'vehicles/#', user='c7-app')
    broker.publisher.publish('vehicles/1', b'{"customer":"c70"}', b'{"customer":"new"}', b'{}', b'{"customer":"c7"}')
    assert [message.payload for message in reader.messages()] == [b'{"customer":"c7"}']
