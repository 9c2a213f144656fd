# SPDX-License-Identifier: BSD-3-Clause
"""Binary payloads that fit plugin_opt_max_payload_bytes, and whose JSON is near or beyond it."""

import json

import pytest
from cases import skip_without
from plugin_broker import CONTROL, PluginBroker
from proto_wire import SCHEMA, compiled, f
from sparkplug_wire import FORMATS, GOOD, NOW_MS, birth, metric, payload

LIMIT = 2000
TOPIC = 'spBv1.0/plant/DDATA/gw/d'
ADVICE = 'To filter such messages, raise plugin_opt_max_payload_bytes'


def start(lines=''):
    broker = PluginBroker(f'{CONTROL}plugin_opt_max_payload_bytes {LIMIT}\n{lines}', {'formats': FORMATS})
    broker.publisher.publish('spBv1.0/plant/DBIRTH/gw/d', birth(['Temp']))
    return broker


def flush(n, quality=GOOD, live=95):
    return payload([*(metric(0, 20, quality=quality, stored_at=NOW_MS - i) for i in range(n)), metric(0, live)])


def counts(broker):
    messages = broker.control('getStats')['messages']
    return messages['payloadTooLong'], messages['undecodable']


@pytest.mark.parametrize(
    'expression',
    ['get:.', 'get:.history', 'every:1m&partial&unless:.history&get:.', '.metrics.Temp>0', 'becomes&.metrics.Temp>0'],
)
@pytest.mark.parametrize('form', [TOPIC + '?{}', '?{}/' + TOPIC])
@pytest.mark.parametrize('n, reason, expected', [(50, ' as JSON', (1, 1)), (150, '', (1, 0))])
def test_the_loss_is_logged_and_counted_once(expression, form, n, reason, expected):
    broker = start()
    clients = [broker.add_client(name, form.format(expression)) for name in 'ab']
    broker.publisher.publish(TOPIC, flush(1))
    assert [len(client.messages()) for client in clients] == [1, 1]
    broker.publisher.publish(TOPIC, flush(n))
    assert [client.messages() for client in clients] == [[], []]
    assert (
        f'on {TOPIC} was held back, because filters do not read payloads of more than {LIMIT} bytes{reason}. {ADVICE}'
        in (broker.new_log())
    )
    assert counts(broker) == expected
    broker.control('resetStats')
    assert counts(broker) == (0, 0)


def test_it_counts_for_a_named_client_whose_alarm_is_lost():
    broker = start('plugin_opt_sys_clients pager')
    broker.add_client('other', TOPIC + '?.metrics.Temp>81')
    broker.add_client('pager', TOPIC + '?becomes&.metrics.Temp>80')
    broker.publisher.publish(TOPIC, flush(0, live=1), flush(50), flush(0, live=1), flush(50))
    operator = broker.add_client('operator', '$SYS/broker/subscription-filter/clients/pager/payloadTooLong')
    broker.wait(11)
    assert operator.messages()[-1].payload == b'2'


def test_the_same_for_protobuf():
    skip_without('protoc')
    entry = {'topic': 't', 'format': 'protobuf', 'schema': 'x.desc', 'message': 't.M'}
    lines = f'{CONTROL}plugin_opt_max_payload_bytes {LIMIT}'
    broker = PluginBroker(lines, {'formats': [entry]}, files={'x.desc': compiled(SCHEMA)})
    client = broker.add_client('c', 't?get:.')
    broker.publisher.publish('t', b'', f(17, b'') * 100)
    assert len(client.messages()) == 1
    assert f'{LIMIT} bytes as JSON. {ADVICE}' in broker.new_log()
    assert counts(broker) == (1, 1)


def test_bad_quality_makes_no_history_too_long():
    broker = start()
    client = broker.add_client('c', TOPIC + '?get:.')
    broker.publisher.publish(TOPIC, *map(flush, range(30, 45)))
    most = len(json.loads(client.messages()[-1].payload)['history'])
    broker.add_client('d', TOPIC + '?silent:1m&get:.')
    broker.publisher.publish(TOPIC, flush(most + 1, -(2**31)), flush(most, -(2**31)))
    (message,) = client.messages()
    assert len(message.payload) > LIMIT
    assert [entry['quality'] for entry in json.loads(message.payload)['history']] == [-(2**31)] * most
    broker.restart()
    deferring = broker.add_client('d')
    broker.wait(61)
    assert [each.payload for each in deferring.messages()] == [message.payload]


@pytest.mark.parametrize('condition', ["LOWER(.history) CONTAINS 'temp'", 'LENGTH(.history) > 2'])
def test_functions_read_a_history_that_only_its_qualities_make_longer_than_the_limit(condition):
    broker = PluginBroker('plugin_opt_max_payload_bytes 65536', {'formats': FORMATS})
    broker.publisher.publish('spBv1.0/plant/DBIRTH/gw/d', birth(['Temp']))
    client = broker.add_client('c', f'{TOPIC}?get:.history&sql:{condition}')
    broker.publisher.publish(TOPIC, flush(1100, quality=0))
    (message,) = client.messages()
    assert len(message.payload) > 65536
