# SPDX-License-Identifier: BSD-3-Clause
"""In each recipe with a bridge, a late subscriber gets the retained messages that the bridge has fetched, under an ACL."""

import os
import re
from pathlib import Path

import manual
import pytest
from brokers import reserve_port
from cases import to_close
from plugin_broker import PluginBroker

EXAMPLES = Path(os.environ['TEST_SOURCE_DIR'], 'examples')
ONE_PEER = (EXAMPLES / 'cluster/node.conf').read_text().split('\nconnection c\n')[0]

# The lines of the broker that has the bridge, and a topic that it fetches.
RECIPES = {
    'second broker': ((EXAMPLES / 'beside/beside.conf').read_text(), 'home/lamp'),
    'edge': ((EXAMPLES / 'bridge/edge.conf').read_text(), 'sensors/1/temp'),
    'cluster': ('plugin_opt_cluster a\n' + ONE_PEER, 'lamp'),
    'star': (manual.example('star-edge'), 'edge-b/lamp'),
    'RabbitMQ': (manual.example('rabbitmq-bridge'), 'edge-b/lamp'),
}


def adapted(lines, port):
    """The test's broker has its own listener and storage."""
    lines = re.sub(r'(?m)^(listener|persistence|plugin|plugin_opt_flush_period) .*\n', '', lines)
    return re.sub(r'(?m)^address .*', f'address 127.0.0.1:{port}', lines) + '\n'


@pytest.mark.parametrize('recipe', RECIPES)
def test_a_late_subscriber_gets_a_fetched_retained_message(recipe):
    lines, topic = RECIPES[recipe]
    port, lock = reserve_port()
    to_close.append(lock.close)
    remote = PluginBroker(f'listener {port} 127.0.0.1')
    local = PluginBroker(adapted(lines, port), acl='user ann\ntopic #\n')
    early = local.add_client('early', topic)
    remote.publisher.publish(topic, b'on', qos=1, retain=True, properties=[('region', 'EU')])
    while not early.inbox:
        early.read()
    assert [message.payload for message in local.add_client('late', topic).messages()] == [b'on']
