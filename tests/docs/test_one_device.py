# SPDX-License-Identifier: BSD-3-Clause
"""The recipe "One device on a shared topic" of docs/how-to/rules.md, with devices that speak MQTT 3.1.1."""

import os
from itertools import takewhile

import manual
import mqtt
from cases import to_close
from connection import Connection, open_socket
from process import Broker

RULES = manual.example('rule-one-device')
TOPIC = 'fleet/commands'
# Each is a payload, and then the devices that get it.
COMMANDS = [
    ['{"deviceId":"pump-1","do":"stop"}', 'pump-1'],
    ['{"deviceId":"pump-2","do":"start"}', 'pump-2'],
    ['{"deviceId":"all","do":"report"}', 'pump-1', 'pump-2'],
    ['{"do":"stop"}'],
]
PAYLOADS = [payload for payload, *_ in COMMANDS]


class Device:
    def __init__(self, broker, identifier, user):
        self.socket = open_socket(broker.address)
        to_close.append(self.socket.close)
        self.packets = mqtt.read_packets(self.socket.makefile('rb'))
        login = mqtt.text('MQTT') + b'\4\x82\0\0' + mqtt.text(identifier) + mqtt.text(user)
        self.socket.sendall(mqtt.packet(mqtt.CONNECT, login))
        self.socket.sendall(mqtt.packet(mqtt.SUBSCRIBE, b'\0\1' + mqtt.text(TOPIC) + b'\0'))
        assert self.received() == []

    def received(self):
        self.socket.sendall(mqtt.packet(mqtt.PINGREQ))
        packets = takewhile(lambda packet: packet[0] != mqtt.PINGRESP, self.packets)
        return [body.removeprefix(mqtt.text(TOPIC)).decode() for kind, body in packets if kind == mqtt.PUBLISH]


def play(rules, logins):
    """What arrives for each pair of a client identifier and a user name."""
    plugin = f'global_plugin {os.environ["TEST_PLUGIN"]}\nplugin_opt_config_file {{folder}}/devices.json\n'
    broker = Broker(plugin, 'mosquitto.db')
    broker.write('acl', 'pattern readwrite #\n')
    broker.write('devices.json', rules)
    broker.start()
    to_close.append(broker.close)
    devices = [Device(broker, *login) for login in logins]
    office = Connection(broker.address, 'office', 'office')
    office.ping(b''.join(mqtt.publication(TOPIC, payload.encode(), []) for payload in PAYLOADS))
    assert 'note on' not in broker.log()
    return [device.received() for device in devices]


def commands_for(device):
    return [payload for payload, *receivers in COMMANDS if device in receivers]


def test_each_device_gets_its_commands_and_the_broadcast():
    first, second = play(RULES, [('pump-1', 'fleet'), ('pump-2', 'fleet')])
    assert (first, second) == (commands_for('pump-1'), commands_for('pump-2'))
    assert first != second


def test_with_user_names_a_false_identifier_gains_nothing():
    assert play(RULES.replace('$clientid', '$username'), [('pump-1', 'pump-2')]) == [commands_for('pump-2')]


def test_a_logger_gets_all_commands():
    rules = RULES.replace("'all'", "'all' OR $username = 'logger'")
    assert play(rules, [('archive', 'logger'), ('pump-1', 'fleet')]) == [PAYLOADS, commands_for('pump-1')]
