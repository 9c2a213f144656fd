# SPDX-License-Identifier: BSD-3-Clause
"""Comparisons see the quality 192, which Sparkplug's JSON omits. IS NULL, the JSON and rules do not."""

import json
import os
import subprocess

import pytest
from plugin_broker import CONTROL, PluginBroker
from proto_wire import f
from sparkplug_wire import FORMATS, payload

TOPIC = 'spBv1.0/plant/DDATA/gw/d'


def metric(name, quality=None, key='Quality', members=None, is_null=False):
    """The quality is a code or a word."""
    value = f(4, 3) + (f(7, 1) if is_null else f(10, 1)) if members is None else f(4, 19) + f(18, b''.join(members))
    if quality is not None:
        typed = f(1, 3) + f(3, quality) if isinstance(quality, int) else f(1, 12) + f(8, quality.encode())
        value += f(9, f(1, key.encode()) + f(2, typed))
    return f(2, f(1, name.encode()) + value)


READINGS = {
    'none': payload([metric('T')]),
    '192': payload([metric('T', 192)]),
    '216': payload([metric('T', 216)]),
    '0': payload([metric('T', 0)]),
    'null': payload([metric('T', is_null=True)]),
    'absent': payload([metric('U')]),
    'word': payload([metric('T', 'BAD')]),
    'lower': payload([metric('T', 0, key='quality')]),
    'beside': payload([metric('U', 'BAD'), metric('T'), metric('V', 0), metric('M', members=[metric('T', 'BAD')])]),
}
GOOD = {'none', '192', 'null', 'beside'}
UNSTATED = GOOD | {'absent', 'word', 'lower'}
CASES = {
    '.quality.T=192': GOOD,
    '.quality.T!=192': {'216', '0'},
    'sql:.quality.T BETWEEN 192 AND 255': GOOD | {'216'},
    'sql:.quality.T IN (192, 216)': GOOD | {'216'},
    'sql:.quality.T <> 0': GOOD | {'216'},
    'sql:.quality.T IS NOT DISTINCT FROM 192': GOOD,
    'sql:.quality.T IS DISTINCT FROM 192': set(READINGS) - GOOD,
    'sql:BIT(.quality.T, 7) = 1': GOOD | {'216'},
    'sql:FLOOR(.quality.T / 64) = 3': GOOD | {'216'},
    'sql:ABS(NUMBER(.quality.T)) - 2 = 190': GOOD,
    'sql:.quality.T IS NULL': UNSTATED,
    'sql:.quality.T IS NOT DISTINCT FROM NULL': UNSTATED,
    'sql:.quality.T IS NULL AND .quality.T = 192': GOOD,
    'sql:EXISTS(.quality.T)': {'216', '0'},
    'get:.quality.T&.quality.T>=0': {'216', '0'},
}


def start(**config):
    return PluginBroker(CONTROL, {'formats': FORMATS, **config})


def delivered(broker, clients, readings=READINGS):
    """For each client, the names of the readings that it gets."""
    names = {key: set() for key in clients}
    for name, reading in readings.items():
        broker.publisher.publish(TOPIC, reading)
        for key, client in clients.items():
            names[key] |= {name for _ in client.messages()}
    return names


def subscribers(broker, expressions, topic=TOPIC):
    return {text: broker.add_client(f'c{i}', f'{topic}?{text}') for i, text in enumerate(expressions)}


@pytest.mark.parametrize('config', [{}, {'indexed': [TOPIC]}])
def test_what_sees_the_good_quality(config):
    broker = start(**config)
    assert delivered(broker, subscribers(broker, CASES)) == CASES


def test_the_console_and_the_tool_agree():
    broker = start()
    for name, reading in READINGS.items():
        answer = broker.control('testFilter', expression='.quality.T=192', topic=TOPIC, payloadHex=reading.hex())
        command = ['match', '--format', 'sparkplug', '.quality.T=192', '--attr', f'topic={TOPIC}', '--payload-hex']
        done = subprocess.run([os.environ['TEST_CLI'], *command, reading.hex()], capture_output=True, text=True)
        assert (answer['match'], done.returncode == 0) == (name in GOOD, name in GOOD), name
        for explanation in json.dumps(answer), done.stdout + done.stderr:
            assert name not in GOOD or 'missing' not in explanation and 'has no' not in explanation


def test_a_member_is_good_only_if_its_template_is():
    readings = {
        'good': [metric('M', members=[metric('T')])],
        'bad template': [metric('M', 0, members=[metric('T')])],
        'word for the template': [metric('M', 'BAD', members=[metric('T')])],
        'word': [metric('M', members=[metric('T', 'BAD')])],
        'bad neighbour': [metric('M', members=[metric('T'), metric('U', 0)])],
        'word for a neighbour': [metric('M', members=[metric('T'), metric('U', 'BAD')])],
        'word for a namesake': [metric('T', 'BAD'), metric('M', members=[metric('T')])],
    }
    wanted = {
        '.quality.M.T=192': {'good', 'bad neighbour', 'word for a neighbour', 'word for a namesake'},
        '.quality.M=192': {'good', 'word for a namesake'},
    }
    broker = start()
    payloads = {name: payload(metrics) for name, metrics in readings.items()}
    assert delivered(broker, subscribers(broker, wanted), payloads) == wanted


def test_a_later_filter_reads_a_retained_message_that_was_decoded_without_its_qualities():
    broker = PluginBroker('plugin_opt_retained filter', {'formats': FORMATS})
    broker.add_client('first', TOPIC + '?.metrics.T>0')
    for name in 'word', 'none':
        broker.publisher.publish(TOPIC, READINGS[name], retain=True)
        late = broker.add_client('late', TOPIC + '?.quality.T=192', expiry_s=0)
        assert len(late.messages()) == (name in GOOD)
        late.leave()


def test_a_filter_keeps_its_metric_when_another_filter_on_it_ends():
    broker = start()
    clients = subscribers(broker, ['.metrics.T>0', '.quality.T>0', '.quality.T=192'])
    for text in '.metrics.T>0', '.quality.T>0':
        clients.pop(text).unsubscribe(f'{TOPIC}?{text}')
    broker.restart()
    assert delivered(broker, {'kept': broker.add_client('c2')}) == {'kept': GOOD}


def test_the_json_has_no_good_quality():
    broker = start()
    client = broker.add_client('c', TOPIC + '?get:.&.quality.T=192')
    broker.publisher.publish(TOPIC, READINGS['192'])
    assert [json.loads(each.payload).get('quality') for each in client.messages()] == [None]


def test_a_rule_allows_only_a_stated_quality():
    broker = start(rules=[{'name': 'good', 'topic': TOPIC, 'read': '.quality.T >= 192'}])
    expressions = ['sql:TRUE', 'sql:.quality.T >= 192']
    assert delivered(broker, subscribers(broker, expressions)) == {text: {'216'} for text in expressions}


def test_ordinary_json_has_no_good_quality():
    broker = start()
    client = broker.add_client('c', 't?.quality.T=192')
    broker.publisher.publish('t', b'{"metrics":{"T":1}}', b'{"quality":{"T":192}}')
    assert [each.payload for each in client.messages()] == [b'{"quality":{"T":192}}']


def test_no_note_calls_the_good_quality_missing():
    broker = start()
    broker.add_client('c', TOPIC + '?.metrics.T>80&.quality.T=192')
    broker.add_client('d', TOPIC + '?becomes&.quality.T<192')
    broker.add_client('e', TOPIC + '?becomes&where:.quality.T=192&.metrics.T>80')
    for _ in range(5):
        broker.publisher.publish(TOPIC, *[READINGS['none']] * 50)
        broker.wait(60)
    assert [note['text'] for note in broker.control('listNotes')['noted'] if 'quality' in note['text']] == []
