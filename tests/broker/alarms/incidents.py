# SPDX-License-Identifier: BSD-3-Clause
"""A broker with a pager, for the tests of `resolve`. The tests move the broker's clocks."""

import json
import os

import mqtt
from connection import open_socket
from plugin_broker import ALLOW_ALL, CONTROL, PluginBroker

HOT = 't/%2B?becomes&resolve&.t>10'
NO_RETAINED = 32  # Retain Handling 2


class Site(PluginBroker):
    """With `has_backend`, an authorization plugin (plugins/backend.c) can deny the pager's messages."""

    def __init__(self, *subscriptions, lines='', has_backend=False, qos=1, **options):
        self.ids = []
        if has_backend:
            lines += f"plugin {os.environ['TEST_PLUGINS_DIR']}/test_backend.so\nplugin_opt_users device pager\n"
            options.update(acl=ALLOW_ALL, files={'answers': ''})
        super().__init__(CONTROL + lines, user='device', **options)
        self.connect(*subscriptions, qos=qos)

    def connect(self, *subscriptions, **options):
        self.pager = self.add_client('pager', *subscriptions, user='pager', **options)

    def come_back(self, *subscriptions, crashes=False):
        self.settle()
        self.restart(crashes)
        self.connect(*subscriptions)

    def deny(self, is_denied=True):
        self.write('answers', 'deny READ t/#\n' if is_denied else '')

    def say(self, *payloads, topic='t/1', **options):
        """A number is the field t, and a string the whole payload."""
        for payload in payloads:
            payload = {'t': payload} if isinstance(payload, int) else payload
            self.publisher.publish(
                topic, (payload if isinstance(payload, str) else json.dumps(payload)).encode(), **options
            )
            self.settle(2)

    def messages(self, client=None):
        taken = []
        while True:
            self.settle(4)
            more = (client or self.pager).messages()
            if not more:
                return taken
            taken += more

    def word(self, message):
        """Such as 'firing A' or 'recovered A'. IDs get letters in the order in which they appear."""
        properties = {name.decode(): value.decode() for name, value in message.properties.items()}
        if 'alarm_id' not in properties:
            return message.payload.decode()
        assert (properties['alarm_state'] == 'resolved') == ('alarm_reason' in properties)
        if properties['alarm_id'] not in self.ids:
            self.ids.append(properties['alarm_id'])
        return f"{properties.get('alarm_reason', properties['alarm_state'])} {letter(self.ids.index(properties['alarm_id']))}"

    def hear(self, after_s=0, client=None):
        if after_s:
            self.wait(after_s)
        return [self.word(message) for message in self.messages(client)]

    def alarms(self, **arguments):
        return self.control('listAlarms', **arguments)['alarms']

    def counter(self, name):
        return self.control('getStats')['alarms'][name]

    def state_bytes(self):
        self.wait(1)
        return (self.folder / 'subscription-filter.jsonl').stat().st_size


def letter(index):
    return chr(ord('A') + index) if index < 26 else str(index)


def pairs(first, end):
    return [f'{word} {letter(i)}' for i in range(first, end) for word in ('firing', 'recovered')]


class OldClient:
    """MQTT 3.1.1 with a persistent session and QoS 0."""

    def __init__(self, address, name):
        self.socket = open_socket(address)
        self.packets = mqtt.read_packets(self.socket.makefile('rb'))
        self.socket.sendall(mqtt.packet(mqtt.CONNECT, mqtt.text('MQTT') + b'\4\0\0\0' + mqtt.text(name)))
        next(self.packets)

    def subscribe(self, text):
        """Returns the code of the SUBACK."""
        self.socket.sendall(mqtt.packet(mqtt.SUBSCRIBE, b'\0\1' + mqtt.text(text) + b'\0'))
        return next(self.packets)[1][-1]

    def payloads(self):
        self.socket.sendall(mqtt.packet(mqtt.PINGREQ))
        taken = []
        for first_byte, body in self.packets:
            if first_byte == mqtt.PINGRESP:
                return taken
            taken.append(body[2 + body[1] :].decode())
