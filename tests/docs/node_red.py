# SPDX-License-Identifier: BSD-3-Clause
"""The real Node-RED, with an "mqtt in" node for each subscription. It prints its calls as routing.py expects."""

import json
import os
from pathlib import Path

import manual
import pytest
from routing import REAL_TOPIC, Program
from stage import ROOT

NODE_RED = Path(os.environ.get('NODE_RED', ROOT / '.deps/node-red/node_modules/node-red/red.js'))
NODE_RED_SETTINGS = {
    'httpAdminRoot': False,  # without these two, it would open a port
    'httpNodeRoot': False,
    'mqttReconnectTime': 20,
    'telemetry': {'enabled': False},
    'nodesIncludes': ['10-mqtt.js', '15-change.js', '10-function.js'],
}


def nodes_of(name, subscription, qos):
    """An "mqtt in" node, the manual's change node, and a function that prints the call."""
    pattern = manual.code_spans(REAL_TOPIC['Node-RED'])[-1]
    rule = {'t': 'change', 'p': 'topic', 'pt': 'msg', 'from': pattern, 'fromt': 're', 'to': '', 'tot': 'str'}
    nodes = [
        {'type': 'mqtt in', 'broker': 'broker', 'topic': subscription, 'qos': qos, 'datatype': 'utf8'},
        {'type': 'change', 'rules': [rule]},
        {'type': 'function', 'func': f'console.log("{name}", msg.topic, msg.payload);'},
    ]
    return [
        node | {'id': f'{name}{i}', 'z': 'flow', 'x': 0, 'y': 0, 'wires': [[f'{name}{i + 1}']] if i < 2 else []}
        for i, node in enumerate(nodes)
    ]


def flows_of(broker, subscriptions, qos, **broker_node):
    """The nodes subscribe in the order of `subscriptions`, whose keys are their names."""
    return [
        {'id': 'flow', 'type': 'tab'},
        {'id': 'broker', 'type': 'mqtt-broker', 'broker': '127.0.0.1', 'port': broker.port} | broker_node,
        *(node for name, subscription in subscriptions.items() for node in nodes_of(name, subscription, qos)),
    ]


def node_red(broker, flows, **settings):
    if not NODE_RED.exists():
        pytest.skip('scripts/setup installs Node-RED where node and npm are')
    broker.write('flows.json', json.dumps(flows))
    broker.write('settings.js', f'module.exports = {json.dumps(NODE_RED_SETTINGS | settings)};')
    return Program('node', NODE_RED, '--userDir', broker.folder, 'flows.json')
