# SPDX-License-Identifier: BSD-3-Clause
"""Two filters and a plain subscription on one topic, each with its own callback, in Paho for Go and Java and in Node-RED.

The programs in programs/ take the broker's port, and then a name and a subscription for each callback.

Debian has no Paho for Java. To test it, set PAHO_JAVA to a class path with its clients for MQTT 3 and 5.
"""

import os
from pathlib import Path

import manual
import pytest
from cases import skip_without
from node_red import flows_of, node_red
from routing import PAYLOADS, SUBSCRIPTIONS, TOPIC, Program, build_go, check_calls, start_broker

PROGRAMS = Path(__file__).resolve().parent / 'programs'
# Beside those of the manual: SQL with characters that regular expressions know, a final #, and a throttle.
ODD_SUBSCRIPTIONS = {
    'sql': "?sql:(.a[0] * 2 %2B 1) %2F 3 = 1 OR $topic LIKE 'x_%'/odd/#",
    'brace': '?.s=a%7B2}/odd/+',
    'slow': '?every:1m/odd/+',
}
ALL = SUBSCRIPTIONS | ODD_SUBSCRIPTIONS
ARGUMENTS = [text for pair in ALL.items() for text in pair]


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
    broker = start_broker()
    source = PROGRAMS / 'callbacks.go'
    check_program(broker, Program(build_go(source, broker.folder), str(broker.port), *ARGUMENTS))


def test_paho_go_with_a_route_for_the_bare_topic_gets_the_queue_after_an_edit():
    broker = start_broker()
    command = [build_go(PROGRAMS / 'callbacks.go', broker.folder), str(broker.port), 'hot']
    old, new = (Program(*command, f'sensor/+/temperature?.value>{limit}') for limit in (25, 10))
    old.start()
    broker.log.await_line('Sending SUBACK to callbacks')
    old.stop()
    broker.log.await_line('Client callbacks [')
    broker.publish(*PAYLOADS, topic=TOPIC)
    new.start()
    broker.log.await_line('Sending SUBACK to callbacks', times=2)
    broker.publish('{"value":5}', '{"value":11}', topic=TOPIC)
    new.log.await_line('{"value":11}')
    assert [line.split()[-1] for line in new.log.lines] == ['{"value":30}', '{"value":11}']


@pytest.mark.parametrize('version', ['3', '5'])
def test_paho_java(version):
    skip_without('java')
    if 'PAHO_JAVA' not in os.environ:
        pytest.skip('PAHO_JAVA is not set')
    broker = start_broker()
    source = PROGRAMS / f'Callbacks{version}.java'
    check_program(broker, Program('java', '-cp', os.environ['PAHO_JAVA'], source, str(broker.port), *ARGUMENTS))


@pytest.mark.parametrize('version', ['4', '5'], ids=['mqtt3', 'mqtt5'])
def test_node_red(version):
    assert manual.example('node-red-topic').strip() == SUBSCRIPTIONS['hot']
    broker = start_broker()
    check_program(broker, node_red(broker, flows_of(broker, ALL, '1', protocolVersion=version)))
