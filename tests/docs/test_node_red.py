# SPDX-License-Identifier: BSD-3-Clause
"""Node-RED with the manual's settings loses no retained message and no alarm.

The plugin's job is hardest with MQTT 5 and one broker node, because Node-RED then drops a copy that has another node's
prefix.
"""

import contextlib
import http.client
import json
import select
import socket
import threading

import manual
import mqtt
import pytest
from cases import to_close
from connection import PATIENCE_S, open_socket, read_varint
from node_red import flows_of, node_red, nodes_of
from routing import SETTINGS, SUBSCRIPTIONS, table
from stage import Broker, new_port

FIELDS = dict(table('node-red-session'))
SESSION = {
    'protocolVersion': {'MQTT V3.1.1': '4', 'MQTT V5': '5'}[FIELDS['Protocol']],
    'clientid': 'red',
    'cleansession': FIELDS['Use clean session'] != 'off',
    'autoUnsubscribe': FIELDS['Automatically unsubscribe when disconnecting'] != 'off',
}
SESSION_V5 = SESSION | {'protocolVersion': '5', 'sessionExpiry': '4294967295'}
NODES = {
    'any': SUBSCRIPTIONS['any'],
    'hot': SUBSCRIPTIONS['hot'],
    'alarm': '?becomes&.value>50/sensor/+/temperature',
    'fire': '?becomes&.value>80/sensor/+/temperature',
}
WATCHDOG = '?silent:1m/sensor/+/temperature'
both_orders = pytest.mark.parametrize(
    'nodes', [NODES, dict(reversed(NODES.items()))], ids=['plain_first', 'plain_last']
)


def start_broker():
    broker = Broker(SETTINGS + 'plugin_opt_retained filter\n' + manual.recommended_lines(), 'user', '')
    broker.start()
    return broker


def report(broker, sensors, value, **options):
    for sensor in sensors:
        broker.publish(f'{{"value":{value}}}', topic=f'sensor/{sensor}/temperature', **options)


def sensors_of(program, node):
    return sorted(int(line.split('/')[1]) for line in program.log.having(f'{node} sensor/') if '/end/' not in line)


@both_orders
@pytest.mark.parametrize('qos', ['1', '2'])
def test_each_node_gets_all_retained_messages_and_standing_alarms(nodes, qos):
    broker = start_broker()
    report(broker, range(50), 90, retain=True)
    report(broker, range(50, 2000), 30, retain=True)
    program = node_red(broker, flows_of(broker, nodes, qos, **SESSION_V5))
    program.start()
    broker.log.await_line('Sending SUBACK to red', times=len(nodes))
    program.calls(broker)
    assert program.log.having(' sensor/')[0].split()[0] == next(iter(nodes))
    for node in 'any', 'hot':
        assert sensors_of(program, node) == list(range(2000)), node
    for node in 'alarm', 'fire':  # the second alarm of a topic can wait in the plugin until the first has left
        program.log.await_line(f'{node} sensor/', times=50)
        assert sensors_of(program, node) == list(range(50)), node


def with_editor(broker, flows, port):
    return node_red(broker, flows, httpAdminRoot='/', disableEditor=True, uiHost='127.0.0.1', uiPort=port)


def deploy(port, flows, kind):
    editor = http.client.HTTPConnection('127.0.0.1', port, timeout=PATIENCE_S)
    editor.request(
        'POST', '/flows', json.dumps(flows), {'Content-Type': 'application/json', 'Node-RED-Deployment-Type': kind}
    )
    assert editor.getresponse().status == 204


@pytest.mark.parametrize('kind', ['full', 'nodes'])
def test_a_filter_is_added_after_a_restart_and_changed_as_the_manual_says(kind):
    broker, port = start_broker(), new_port()
    flows = flows_of(broker, {'any': NODES['any']}, '1', **SESSION)
    program = with_editor(broker, flows, port)
    program.start()
    broker.log.await_line('Sending SUBACK to red')
    broker.stop()
    broker.start()
    broker.log.await_line('Sending CONNACK to red', times=2)
    flows.append(flows[1] | {'id': 'own', 'clientid': 'filtered'})
    for n, name in enumerate(['hot', 'alarm'], 1):
        receiver, *others = nodes_of(name, NODES[name], '1')
        deploy(port, [*flows, receiver | {'broker': 'own'}, *others], kind)
        broker.log.await_line('Sending SUBACK to filtered', times=n)
    report(broker, [1], 90)
    program.log.await_line('alarm sensor/1/')
    program.calls(broker)
    assert not broker.log.having('refused')
    assert len(broker.log.having('Sending PUBLISH to filtered')) == 1


def check_queued_alarms(broker, program, nodes):
    """Stop Node-RED, let 15 sensors overheat and then die, and start it."""
    start = len(broker.log.lines)
    program.stop()
    broker.log.await_line('Received DISCONNECT from red', start)
    report(broker, range(15), 90)
    broker.wait(61)
    program.start()
    for node in nodes:
        program.log.await_line(f'{node} sensor/', times=15)
        assert sensors_of(program, node) == list(range(15)), node


def test_every_queued_alarm_arrives_after_an_edit_a_stop_and_a_start():
    broker, port = start_broker(), new_port()
    untouched = {'alarm': NODES['alarm'], 'dead': WATCHDOG}
    program = with_editor(broker, flows_of(broker, {'hot': NODES['hot']} | untouched, '1', **SESSION), port)
    program.start()
    broker.log.await_line('Sending SUBACK to red', times=3)
    edited = untouched | {'fire': NODES['fire']}
    deploy(port, flows_of(broker, edited, '1', **SESSION), 'nodes')
    broker.log.await_line('Sending SUBACK to red', times=4)
    check_queued_alarms(broker, program, edited)


def test_with_mqtt_5_restarting_the_flows_after_an_edit_saves_the_alarms():
    broker, port = start_broker(), new_port()
    program = with_editor(broker, flows_of(broker, {'alarm': NODES['alarm']}, '1', **SESSION_V5), port)
    program.start()
    broker.log.await_line('Sending SUBACK to red')
    for n, kind in enumerate(['nodes', 'reload'], 2):
        deploy(port, flows_of(broker, {'fire': NODES['fire']}, '1', **SESSION_V5), kind)
        broker.log.await_line('Sending SUBACK to red', times=n)
    check_queued_alarms(broker, program, ['fire'])


def test_a_session_keeps_its_watchdogs_when_it_leaves_mqtt_5():
    broker, port = start_broker(), new_port()
    nodes = {'alarm': NODES['alarm'], 'dead': WATCHDOG}
    program = with_editor(broker, flows_of(broker, nodes, '1', **SESSION_V5), port)
    program.start()
    broker.log.await_line('Sending SUBACK to red', times=2)
    report(broker, [1], 20)
    deploy(port, flows_of(broker, nodes, '1', **SESSION), 'nodes')
    broker.log.await_line('Sending SUBACK to red', times=4)
    broker.wait(61)
    program.log.await_line('dead sensor/1/')


class Link:
    """The network between Node-RED and the broker. It carries packets only while the test waits in `carry`."""

    def __init__(self, broker):
        self.broker, self.listener = broker, socket.create_server(('127.0.0.1', 0))
        self.listener.settimeout(PATIENCE_S)
        self.port = self.listener.getsockname()[1]
        to_close.append(self.listener.close)

    def accept(self):
        self.near, self.far = self.listener.accept()[0], open_socket(self.broker.port)
        self.near.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
        to_close.extend([self.near.close, self.far.close])

    def next_packet(self):
        head = self.near.recv(2, socket.MSG_WAITALL)
        while head[-1] >= 128:
            head += self.near.recv(1)
        return head + self.near.recv(read_varint(head, 1)[0], socket.MSG_WAITALL)

    def carry(self, kind, n):
        """Until Node-RED has sent n packets of this kind."""
        while n > 0:
            ready, _, _ = select.select([self.near, self.far], [], [], PATIENCE_S)
            assert ready
            if self.far in ready:
                self.near.sendall(self.far.recv(1 << 16))
            if self.near in ready:
                packet = self.next_packet()
                self.far.sendall(packet)
                n -= packet[0] == kind

    def cut(self):
        self.near.close()
        self.far.shutdown(socket.SHUT_WR)
        while self.far.recv(1 << 16):
            pass

    def carry_all(self):
        """From now on, in the background."""

        def run():
            with contextlib.suppress(OSError, IndexError, ValueError):  # the case has ended
                self.carry(mqtt.DISCONNECT, 1)

        threading.Thread(target=run, daemon=True).start()


@both_orders
def test_no_standing_alarm_is_missed_through_40_cuts(nodes):
    broker = start_broker()
    link = Link(broker)
    program = node_red(broker, flows_of(broker, nodes, '2', port=link.port, **SESSION_V5))
    program.start()
    link.accept()
    link.carry(mqtt.SUBSCRIBE, len(nodes))
    broker.log.await_line('Sending SUBACK to red', times=len(nodes))
    for cut in range(40):
        report(broker, range(5 * cut, 5 * cut + 5), 90)
        link.carry(mqtt.PUBREC if cut % 4 else mqtt.PUBCOMP, 1 + 7 * cut % 19)
        link.cut()
        broker.wait(1)
        link.accept()
    link.carry_all()
    for node in 'alarm', 'fire':
        for sensor in range(200):
            program.log.await_line(f'{node} sensor/{sensor}/')
        print(node, 'repeats:', len(sensors_of(program, node)) - 200)
