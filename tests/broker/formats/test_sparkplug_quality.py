# SPDX-License-Identifier: BSD-3-Clause
"""Sparkplug's "quality" is decoded only if somebody can read it. Whoever comes later must find it all the same."""

import json

import pytest
from plugin_broker import PluginBroker
from sparkplug_wire import FORMATS, metric, payload

TOPIC = 'spBv1.0/plant/DDATA/gw/d'
BAD = payload([metric(0, 5, 'Temp'), metric(1, 7, 'Level', quality=0)])


def start(lines=''):
    """A filter that reads no quality decodes each message first."""
    broker = PluginBroker(lines, {'formats': FORMATS})
    broker.add_client('first', TOPIC + '?.metrics.Temp>0')
    return broker


@pytest.mark.parametrize(
    'expression', ['.quality.Level=0', 'sql:.quality IS NOT NULL', '[Level:0].Level=0', 'get:.quality']
)
def test_a_later_filter_reads_it_in_retained_and_new_messages(expression):
    """The new one has another topic, because one that was decoded twice is decoded whole for a while."""
    broker = start('plugin_opt_retained filter')
    broker.publisher.publish(TOPIC, BAD, retain=True)
    late = broker.add_client('late', f'spBv1.0/%23?{expression}')
    broker.publisher.publish(TOPIC + '2', payload([metric(1, 8, 'Level', quality=0)]))
    assert len(late.messages()) == 2


@pytest.mark.parametrize('options', ['every:5s', 'every:5s&partial'])
def test_a_deferred_message_has_it(options):
    broker = start()
    client = broker.add_client('slow', f'{TOPIC}?{options}&get:.')
    broker.publisher.publish(TOPIC, payload([metric(0, 4, 'Temp')]), BAD)
    broker.wait(6)
    assert [json.loads(each.payload).get('quality') for each in client.messages()] == [None, {'Level': 0}]


def test_a_later_rule_reads_it_in_a_queued_message():
    broker = start()
    broker.add_client('reader', TOPIC + '?.metrics.Temp>1').leave()
    broker.publisher.publish(TOPIC, BAD, qos=1)
    rule = {'name': 'quality', 'topic': 'spBv1.0/#', 'read': '.quality.Level = 0'}
    broker.write_config({'formats': FORMATS, 'rules': [rule]})
    broker.reload_files()
    assert [each.payload for each in broker.add_client('reader').messages()] == [BAD]


def test_it_counts_for_the_limit_although_nobody_reads_it():
    """Or a message would become too long when another client subscribes."""
    counts = []
    for others in [], ['?get:.']:
        broker = start('plugin_opt_max_payload_bytes 2000')
        broker.add_client('other', *(TOPIC + other for other in others))
        client = broker.add_client('c', TOPIC + '?.count>0')
        for n in range(10, 30):
            broker.publisher.publish(TOPIC, payload(metric(i, 1, f'{i:40}', quality=0) for i in range(n)))
        counts.append(len(client.messages()))
    assert 0 < counts[0] == counts[1] < 20
