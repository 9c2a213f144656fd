# SPDX-License-Identifier: BSD-3-Clause
"""A stand-in for Home Assistant, and a house in which it lives beside a twin that has no filter.

Like the real one, it uses MQTT 3.1.1 with QoS 0 and no session, subscribes to each topic of its entities, and gives a
message to everything whose topic matches, whichever subscription has brought it.
"""

import json
import socket
from collections import defaultdict
from dataclasses import dataclass

import manual
import mqtt
import pytest
from broker import ANONYMOUS, Broker
from cases import to_close

jinja2 = pytest.importorskip('jinja2')
yaml = pytest.importorskip('yaml')
topic_matches_sub = pytest.importorskip('paho.mqtt.client').topic_matches_sub

PASSWORD = 'its-password'
STEP_S = 20  # a longer step of the clocks would exceed a bridge's Keep Alive


@dataclass(frozen=True)
class Entity:
    """`kind` is 'state' if each change counts, 'event' if repeats count too, or 'measurement' if it may be late."""

    kind: str
    path: str  # '': the whole payload
    topics: tuple[str, ...]

    def read(self, payload):
        if not self.path:
            return payload
        value = json.loads(payload)
        for name in self.path.split('.'):
            value = (value or {}).get(name)
        return value


class Connection:
    def __init__(self, broker, user):
        self.socket = socket.create_connection(('127.0.0.1', broker.port), timeout=60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile('rb')
        self.inbox = []
        to_close.append(self.close)
        login = mqtt.text('') + mqtt.text(user) + mqtt.text(PASSWORD)
        self.send(mqtt.packet(mqtt.CONNECT, mqtt.text('MQTT') + bytes([4, 0xC2, 0, 0]) + login))

    def close(self):
        self.file.close()
        self.socket.close()

    def send(self, packet=b''):
        """Returns when the broker has handled the packet."""
        self.socket.sendall(packet + mqtt.packet(mqtt.PINGREQ))
        for first_byte, body in mqtt.read_packets(self.file):
            if first_byte == mqtt.PINGRESP:
                return
            if first_byte & 0xF0 == mqtt.PUBLISH:
                end = 2 + int.from_bytes(body[:2], 'big')
                self.inbox.append((body[2:end].decode(), body[end:].decode()))
        raise AssertionError('the broker has closed the connection')

    def subscribe(self, topic):
        self.send(mqtt.packet(mqtt.SUBSCRIBE, b'\0\1' + mqtt.text(topic) + b'\0'))

    def publish(self, topic, payload, retain=False):
        self.send(mqtt.packet(mqtt.PUBLISH | retain, mqtt.text(topic) + payload.encode()))


class HomeAssistant:
    def __init__(self, broker, user, entities, automation=''):
        self.broker = broker
        self.user = user
        self.entities = entities
        self.automation = yaml.safe_load(automation) or {'triggers': []}
        self.history = defaultdict(list)  # by entity
        self.notifications = []
        self.n_messages = 0
        self.connect()

    def connect(self):
        self.connection = Connection(self.broker, self.user)
        for topic in sorted({topic for entity in self.entities for topic in entity.topics}):
            self.connection.subscribe(topic)
        for trigger in self.automation['triggers']:
            self.connection.subscribe(trigger['topic'])

    def reconnect(self):
        self.connection.close()
        self.connect()
        self.catch_up()

    def catch_up(self):
        self.connection.send()
        while self.connection.inbox:
            topic, payload = self.connection.inbox.pop(0)
            self.n_messages += 1
            for entity in self.entities:
                if topic in entity.topics:
                    self.update(entity, entity.read(payload))
            if any(topic_matches_sub(trigger['topic'], topic) for trigger in self.automation['triggers']):
                self.run_automation({'topic': topic, 'payload': payload})

    def update(self, entity, value):
        values = self.history[entity]
        if value is not None and (entity.kind == 'event' or values[-1:] != [value]):
            values.append(value)

    def run_automation(self, trigger):
        def render(template):
            return jinja2.Template(template).render(trigger=trigger)

        if render(self.automation['conditions']) != 'True':
            return
        for action in self.automation['actions']:
            data = action['data']
            if action['action'] == 'mqtt.publish':
                self.connection.publish(render(data['topic']), render(data['payload']), data['retain'])
            else:
                self.notifications.append(render(data['message']))

    def take_notifications(self):
        taken = self.notifications
        self.notifications = []
        return taken


def config_file(*entries):
    return '{"subscriptions": [%s]}' % ','.join(entries)


class House:
    """A broker with stopped clocks. After each step, all states and events must be those of the twin."""

    def __init__(self, config, entities, bridge='', automation='', access=ANONYMOUS, files=()):
        self.broker = Broker(
            text=access
            + manual.recommended_lines()
            + 'persistence_location {folder}/\nset_tcp_nodelay true\nlistener {port} 127.0.0.1\n'
            + 'global_plugin {plugin}\nplugin_opt_config_file {folder}/config.json\n'
            + bridge,
            files=[('config.json', config), *files],
        )
        to_close.append(self.broker.close)
        self.devices = Connection(self.broker, 'devices')
        self.home = HomeAssistant(self.broker, 'homeassistant', entities, automation)
        self.twin = HomeAssistant(self.broker, 'devices', entities)
        self.settle()

    def await_broker(self):
        """Each round trip is a turn of the broker's loop. A deferred message and a bridge need a few."""
        for _ in range(8):
            self.devices.send()

    def settle(self):
        self.await_broker()
        self.home.catch_up()
        self.twin.catch_up()
        for entity in self.home.entities:
            if entity.kind != 'measurement':
                got, wanted = self.home.history[entity], self.twin.history[entity]
                assert got == wanted, f'{entity} has had {got}, but without a filter {wanted}'

    def report(self, topic, payload, retain=False):
        self.devices.publish(topic, payload if isinstance(payload, str) else json.dumps(payload), retain)
        self.settle()

    def wait(self, seconds):
        for passed in range(0, seconds, STEP_S):
            self.broker.clocks.pass_time(1000 * min(STEP_S, seconds - passed))
            self.settle()

    def restart_broker(self):
        self.broker.stop()
        self.broker.start()
        self.devices = Connection(self.broker, 'devices')
        self.home.reconnect()
        self.twin.reconnect()
        self.settle()

    def check_last_states(self):
        for entity in self.home.entities:
            got, wanted = self.home.history[entity][-1], self.twin.history[entity][-1]
            assert got == wanted, f'{entity} ends on {got}, but without a filter on {wanted}'

    def check_throttled(self):
        self.check_last_states()
        assert self.home.n_messages < self.twin.n_messages / 2, 'the filter saves too little'


# ---- devices of Zigbee2MQTT ----

PLUG, BUTTON, LEAK, CLIMATE = (f'zigbee2mqtt/{name}' for name in ('plug', 'button', 'leak', 'living room'))
ZIGBEE = [
    Entity('state', 'state', (PLUG,)),
    Entity('measurement', 'power', (PLUG,)),
    Entity('state', 'state', (PLUG + '/availability',)),
    Entity('event', 'action', (BUTTON,)),
    Entity('event', '', (BUTTON + '/action',)),
    Entity('state', 'water_leak', (LEAK,)),
    Entity('measurement', 'temperature', (CLIMATE,)),
]


def use_zigbee_devices(house):
    """Toggles, equal presses, a leak of one second and an outage, among many measurements."""
    house.report(LEAK, {'water_leak': False, 'battery': 90})
    for state, power in (('ON', 60), ('OFF', 0), ('ON', 40)):
        house.report(PLUG + '/availability', {'state': 'online'})
        for i in range(20):
            house.report(PLUG, {'state': state, 'power': power + i // 10, 'linkquality': 80 + i})
            house.report(CLIMATE, {'temperature': 20 + i / 10, 'humidity': 50, 'linkquality': 80 + i})
            house.wait(2)
        house.report(PLUG + '/availability', {'state': 'offline'})
    for _ in range(5):
        house.report(BUTTON, {'action': 'single', 'linkquality': 80})
        house.report(BUTTON + '/action', 'single')
    house.report(LEAK, {'water_leak': True, 'battery': 90})
    house.wait(1)
    house.report(LEAK, {'water_leak': False, 'battery': 90})
    house.wait(120)
