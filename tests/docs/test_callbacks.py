# SPDX-License-Identifier: BSD-3-Clause
"""Two filters and a plain subscription on one topic, each with its own callback, in Paho for Go and Java and in Node-RED.

The programs in programs/ take the broker's port, and then a name and a subscription for each callback. REAL_TOPIC in
them stands for the expression in docs/prefix.md.

Debian has no Paho for Java. To test it, set PAHO_JAVA to a class path with its clients for MQTT 3 and 5.
"""

import json
import os
import subprocess
from pathlib import Path

import manual
import pytest
from cases import skip_without
from routing import REAL_TOPIC, SUBSCRIPTIONS, Program, check_calls, start_broker
from stage import ROOT

GOPATH = Path('/usr/share/gocode')
NODE_RED = Path(os.environ.get('NODE_RED', ROOT / '.deps/node-red/node_modules/node-red/red.js'))
NODE_RED_SETTINGS = {
    'httpAdminRoot': False,  # without these two, it would open a port
    'httpNodeRoot': False,
    'telemetry': {'enabled': False},
    'nodesIncludes': ['10-mqtt.js', '15-change.js', '10-function.js'],
}
# Beside those of the manual: SQL with characters that regular expressions know, a final #, and a throttle.
ODD_SUBSCRIPTIONS = {
    'sql': "?sql:(.a[0] * 2 %2B 1) %2F 3 = 1 OR $topic LIKE 'x_%'/odd/#",
    'brace': '?.s=a%7B2}/odd/+',
    'slow': '?every:1m/odd/+',
}
ALL = SUBSCRIPTIONS | ODD_SUBSCRIPTIONS
ARGUMENTS = [text for pair in ALL.items() for text in pair]


def write_program(folder, name, language):
    source = (Path(__file__).parent / 'programs' / name).read_text()
    (folder / name).write_text(source.replace('REAL_TOPIC', REAL_TOPIC[language]))
    return folder / name


def check_program(broker, program):
    program.start()
    broker.log.await_line('Sending SUBACK to ', times=len(ALL))
    check_calls(broker, program, rounds=10)  # more than the broker's in-flight window
    payloads = ['{"a":[2]}', '{"a":[1]}', '{"s":"a{2}"}']
    start = program.n_read
    broker.publish(*payloads, topic='odd/1')
    assert program.calls(broker) == []
    calls = sorted(line.strip() for line in program.log.lines[start:] if ' odd/1 ' in line)
    assert calls == [f'{name} odd/1 {payloads[i]}' for name, i in [('brace', 2), ('slow', 0), ('sql', 1)]]


def test_paho_go():
    skip_without('go')
    if not (GOPATH / 'src/github.com/eclipse/paho.mqtt.golang').exists():
        pytest.skip('not installed: golang-github-eclipse-paho.mqtt.golang-dev')
    broker = start_broker()
    source = write_program(broker.folder, 'callbacks.go', 'Go')
    settings = {'GO111MODULE': 'off', 'GOPATH': str(GOPATH), 'CGO_ENABLED': '0'}
    subprocess.run(['go', 'build', source], cwd=broker.folder, env=os.environ | settings, check=True)
    check_program(broker, Program(broker.folder / 'callbacks', str(broker.port), *ARGUMENTS))


@pytest.mark.parametrize('version', ['3', '5'])
def test_paho_java(version):
    skip_without('java')
    if 'PAHO_JAVA' not in os.environ:
        pytest.skip('PAHO_JAVA is not set')
    broker = start_broker()
    source = write_program(broker.folder, f'Callbacks{version}.java', 'Java')
    check_program(broker, Program('java', '-cp', os.environ['PAHO_JAVA'], source, str(broker.port), *ARGUMENTS))


def nodes_of(name, subscription):
    """An "mqtt in" node, the manual's change node, and a function that prints the call."""
    pattern = manual.code_spans(REAL_TOPIC['Node-RED'])[-1]
    rule = {'t': 'change', 'p': 'topic', 'pt': 'msg', 'from': pattern, 'fromt': 're', 'to': '', 'tot': 'str'}
    nodes = [
        {'type': 'mqtt in', 'broker': 'broker', 'topic': subscription, 'qos': '1', 'datatype': 'utf8'},
        {'type': 'change', 'rules': [rule]},
        {'type': 'function', 'func': f'console.log("{name}", msg.topic, msg.payload);'},
    ]
    return [
        node | {'id': f'{name}{i}', 'z': 'flow', 'x': 0, 'y': 0, 'wires': [[f'{name}{i + 1}']] if i < 2 else []}
        for i, node in enumerate(nodes)
    ]


@pytest.mark.parametrize('version', ['4', '5'], ids=['mqtt3', 'mqtt5'])
def test_node_red(version):
    if not NODE_RED.exists():
        pytest.skip('scripts/setup installs Node-RED where node and npm are')
    assert manual.example('node-red-topic').strip() == SUBSCRIPTIONS['hot']
    broker = start_broker()
    flows = [
        {'id': 'flow', 'type': 'tab'},
        {'id': 'broker', 'type': 'mqtt-broker', 'broker': '127.0.0.1', 'port': broker.port, 'protocolVersion': version},
        *(node for name, subscription in ALL.items() for node in nodes_of(name, subscription)),
    ]
    broker.write('flows.json', json.dumps(flows))
    broker.write('settings.js', f'module.exports = {json.dumps(NODE_RED_SETTINGS)};')
    check_program(broker, Program('node', NODE_RED, '--userDir', broker.folder, 'flows.json'))
