# SPDX-License-Identifier: BSD-3-Clause
"""Delivery options know Sparkplug's messages by their topics. test_sparkplug_state.c has the cases with get:."""

import json

import pytest
from plugin_broker import PluginBroker
from sparkplug_wire import FORMATS, metric, payload

ALL = 'spBv1.0/%23?'


def publish(broker, *steps):
    """A step is a verb and the value of the metric S. A death has none."""
    for verb, *value in map(str.split, steps):
        metrics = [metric(1, int(value[0]), 'S') if value else metric(0, 0, 'bdSeq')]
        broker.publisher.publish(f'spBv1.0/g/N{verb}/n', payload(metrics), qos=1)


def verbs(client):
    return [each.topic.split('/')[-2][1:] for each in client.messages()]


def test_every_needs_no_format_to_keep_the_order():
    broker = PluginBroker()
    client = broker.add_client('c', ALL + 'every:10s')
    publish(broker, 'BIRTH 1', 'DEATH', 'BIRTH 2', 'DEATH', 'BIRTH 3', 'DATA 4', 'DATA 5', 'DATA 6')
    broker.wait(11)
    assert verbs(client) == ['BIRTH', 'DEATH', 'BIRTH', 'DEATH', 'BIRTH', 'DATA']


def test_silent_needs_no_format_to_spare_a_healthy_node():
    broker = PluginBroker()
    client = broker.add_client('c', ALL + 'silent:10s')
    publish(broker, 'DEATH', 'BIRTH 1', 'CMD 1')
    for _ in range(2):
        broker.wait(6)
        publish(broker, 'DATA 1')
    assert verbs(client) == []
    broker.wait(11)
    assert verbs(client) == ['DATA']


@pytest.mark.parametrize(
    'options, expected',
    [
        ('changed:.metrics.S', 'BIRTH DEATH BIRTH DATA'),
        ('changed:.metrics.S&get:.', 'BIRTH DEATH BIRTH DATA'),
        ('every:1s&changed:.metrics.S&get:.', 'BIRTH DEATH BIRTH DATA'),
        ('every:1s&partial&changed:.metrics.S&get:.', 'BIRTH DEATH BIRTH DATA'),
        ('changed:.metrics.S&sql:.metrics.S IS NOT NULL', 'BIRTH BIRTH DATA'),
        ('changed&get:.metrics.S', 'BIRTH DATA'),
    ],
)
def test_changed_passes_births_and_deaths(options, expected):
    broker = PluginBroker(config={'formats': FORMATS})
    broker.add_client('c', ALL + options).leave()
    publish(broker, 'BIRTH 5', 'DEATH', 'BIRTH 5', 'DATA 5', 'DATA 6')
    broker.restart()
    broker.wait(2)
    assert verbs(broker.add_client('c')) == expected.split()


def test_a_birth_that_an_earlier_version_has_deferred_arrives():
    """Under per_topic true a birth is still deferred, as it was without a format."""
    broker = PluginBroker('plugin_opt_per_topic true')
    broker.add_client('c', ALL + 'every:10s').leave()
    publish(broker, 'BIRTH 1', 'DATA 2', 'BIRTH 3', 'DATA 4')
    broker.configuration = broker.configuration.replace('per_topic true', 'per_topic false')
    broker.restart()
    broker.wait(11)
    assert verbs(broker.add_client('c')) == ['BIRTH', 'DATA', 'BIRTH', 'DATA']


def test_silent_reports_a_host_only_if_asked():
    host, mounted = 'spBv1.0/STATE/scada', 'site/spBv1.0/STATE/scada'
    others = ['spBv1.0/STATE/NDATA/n', 'tele/plug/STATE', 'Barn/STATE/pump', 'STATE/pump']
    rows = {
        '%23?silent:1s': others,
        'spBv1.0/%2B/%23?silent:1s': others[:1],
        'spBv1.0/%23?silent:1s&$topic[1]!=STATE': [],
        'spBv1.0/STATE/%2B?silent:1s': [host],
        'spBv1.0/%2B/scada?silent:1s': [host],
        'site/spBv1.0/%2B/%2B?silent:1s': [mounted],
        'site/%23?silent:1s&$topic[-2]=STATE': [mounted],
    }
    broker = PluginBroker()
    clients = {text: broker.add_client(f'c{i}', text) for i, text in enumerate(rows)}
    for topic in [host, mounted, *others]:
        broker.publisher.publish(topic, b'ONLINE' if topic in others else json.dumps({'online': True}).encode())
    broker.wait(2)
    assert {text: [each.topic for each in client.messages()] for text, client in clients.items()} == rows


@pytest.mark.parametrize(
    'group, condition, expected',
    [
        ('UPSTATE', '', 'DATA'),
        ('STATE', '', 'DATA'),
        ('RUNCMD', '', 'DATA'),
        ('g', '&sql:$qos = 1 OR .metrics.RUNCMD = 1', 'DATA'),
        ('g', '&$topic[2]=NCMD', 'CMD'),
        ('g', "&sql:$topic LIKE '%25NCMD%25'", 'CMD'),
    ],
)
def test_only_a_whole_level_asks_silent_to_watch_commands(group, condition, expected):
    broker = PluginBroker(config={'formats': FORMATS})
    client = broker.add_client('c', f'spBv1.0/{group}/%23?silent:10s{condition}')
    for verb in 'DATA', 'CMD':
        broker.publisher.publish(f'spBv1.0/{group}/N{verb}/n', payload([metric(1, 1, 'S')]), qos=1)
    broker.wait(11)
    assert verbs(client) == expected.split()
