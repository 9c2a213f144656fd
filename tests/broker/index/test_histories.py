# SPDX-License-Identifier: BSD-3-Clause
"""Two brokers get the same random history on few topics. One has "indexed" entries, which come and go. Each client must get the
same packets from both, in the same order. Only its copies of one message may change places. The rows of persist-sqlite and of
listFilters must be equal too.

The brokers are stopped and killed, and lose their state file or get an old one. TEST_CLIENTS sets the number of clients.
"""

import json
import os
import random
import select
import signal
import socket
import sqlite3
import struct
from collections import Counter
from contextlib import closing, suppress
from itertools import groupby

import mqtt
import pytest
from connection import Connection, open_socket, read_string, read_varint
from fleet import Fleet
from seed import IS_LONG
from work_queue import seeds

N_CLIENTS = int(os.environ.get('TEST_CLIENTS', 20))
N_STEPS = 1500 if IS_LONG else 500
ENTRIES = [['#']] * 5 + [['a/b'], ['a/+'], []]
TOPIC_FILTERS = ['a/b'] * 6 + ['a/+', 'a/#', '#', 'a/b/#']
DEFAULT_FILTERS = ['.d=d1', '.n>5', '.kind=x&get:.d', 'changed:.n', "sql:.d IN ('d2','d3')"]
EXPRESSIONS = [
    *['.d=d{k}'] * 2,
    '.n={k}',
    '.n>={k}&.n<{next}',
    '.kind=x&.d=d{k}',
    '.kind=y&.n>{k}',
    '.d=d{k}&get:.n',
    '.d!=d{k}',
    'tag:t{k}',
    'tag:t{k}||t0',
    "sql:.d IN ('d{k}','all','d{k}')",
    'sql:.n IN ({k},20,21,22,23,24,25)',
    "sql:.d = 'd{k}' OR .n = {k}",
    'sql:.n IS NULL',
    "sql:.d LIKE '%25{k}'",
    'sql:.n = {k} AND .n = 3',
    'sql:.n = 2.5 OR .n = {k}',
]
ROLES = 'plugin {plugins}/mosquitto_dynamic_security.so\nplugin_opt_config_file {folder}/roles.json\n'
MIXES = {
    'plain': {},
    'database': {'restarts': True},
    'sqlite': {'restarts': True, 'store': 'sqlite'},
    'roles': {'restarts': True, 'lines': ROLES},
    'rules': {},
    'defaults': {'restarts': True},
    'log': {'lines': 'log_dest topic\n'},
    'nested': {},
}


class Client(Connection):
    """Speaks MQTT 5 or 3.1.1, acknowledges at once, and records each packet as (message, first byte, rest)."""

    def __init__(self, address, name, version=5, clean=True, expiry_s=0, will=None):
        self.socket, self.unread, self.answers = open_socket(address), b'', {}
        self.name, self.version, self.will, self.is_open, self.packets = name, version, will, True, []
        body = mqtt.text('MQTT') + bytes([version, 2 * clean | 12 * bool(will), 0, 0])
        body += self.properties(mqtt.session_expiry(expiry_s)) + mqtt.text(name)
        if will:
            body += self.properties() + mqtt.text('a/b') + mqtt.text(will)
        self.send(mqtt.packet(mqtt.CONNECT, body))

    def properties(self, data=b''):
        return mqtt.with_length(data) if self.version == 5 else b''

    def read(self):
        try:
            super().read()
        except ConnectionError:
            self.is_open = False
            self.packets.append((None, 0, b'closed'))
            self.socket.close()

    def write(self, packets):
        with suppress(OSError):
            self.socket.sendall(packets)

    def send(self, packets=b''):
        self.write(packets + mqtt.packet(mqtt.PINGREQ))
        while self.is_open and self.answers.pop(mqtt.PINGRESP, None) is None:
            self.read()

    def handle(self, first_byte, body):
        if first_byte & 0xF0 == mqtt.PUBLISH:
            self.handle_message(first_byte, body)
        elif first_byte == mqtt.PUBREL:
            self.write(mqtt.packet(mqtt.PUBCOMP, body[:2]))
        elif first_byte == mqtt.PINGRESP:
            self.answers[first_byte] = body
        else:
            self.packets.append((None, first_byte, body))

    def handle_message(self, first_byte, body):
        topic, at = read_string(body, 0)
        if first_byte & 6:
            self.write(mqtt.packet(mqtt.PUBACK if first_byte & 2 else mqtt.PUBREC, body[at : at + 2]))
            at += 2
        length, start = read_varint(body, at) if self.version == 5 else (0, at)
        if not topic.startswith(b'$SYS'):
            self.packets.append(((topic, body[start + length :]), first_byte, body[start : start + length]))

    def subscribe(self, text, options=0, identifier=0):
        properties = self.properties(bytes([mqtt.SUBSCRIPTION_ID, identifier]) if identifier else b'')
        options &= 0xFF if self.version == 5 else 3
        self.send(mqtt.packet(mqtt.SUBSCRIBE, b'\0\1' + properties + mqtt.text(text) + bytes([options])))

    def publication(self, topic, payload, qos=0, retain=False, number=1, tags=()):
        properties = mqtt.user_properties([('TAGS', tag) for tag in tags]) if self.version == 5 else b''
        body = mqtt.text(topic) + struct.pack('!H', number) * bool(qos) + properties + payload.encode()
        return mqtt.packet(mqtt.PUBLISH | qos << 1 | retain, body)

    def leave(self, politely=True):
        if self.is_open:
            self.write(mqtt.packet(mqtt.DISCONNECT)) if politely else self.socket.shutdown(socket.SHUT_WR)
        while self.is_open:
            self.read()


def first_roles():
    kinds = 'subscribePattern', 'publishClientSend', 'publishClientReceive'
    acls = [{'acltype': kind, 'topic': topic, 'allow': True} for kind in kinds for topic in ('#', '$CONTROL/#')]
    return {
        'defaultACLAccess': {'publishClientReceive': True, 'unsubscribe': True},
        'anonymousGroup': 'g',
        'clients': [],
        'groups': [{'groupname': 'g', 'roles': [{'rolename': 'r'}]}],
        'roles': [{'rolename': 'r', 'acls': acls}],
    }


class Side(Fleet):
    """One of the two brokers. Its steps use only `self.chance`, so that both do the same."""

    def __init__(self, mix, has_index):
        self.mix, self.has_index, self.clients, self.connections, self.old_state = mix, has_index, {}, [], None
        self.n_matches, self.saved_rows, self.late_wills = 0, [], Counter()
        super().__init__(
            'max_inflight_messages 0\n' + MIXES[mix].get('lines', ''),
            ['#'] * has_index,
            options='plugin_opt_mqtt3 filter\nplugin_opt_retained filter\n',
            store=MIXES[mix].get('store', 'mosquitto.db'),
            user='',
        )

    def start(self):
        if not (self.folder / 'roles.json').exists():
            self.write('roles.json', json.dumps(first_roles()))
        super().start()

    def drain(self):
        """Return when the broker has nothing more to send."""
        while True:
            self.publisher.ping()
            self.publisher.ping()
            ready = select.select([client for client in self.connections if client.is_open], [], [], 0)[0]
            if not ready:
                return
            for client in ready:
                client.read()

    def connect(self, name, *arguments, **options):
        self.clients[name] = Client(self.address, name, *arguments, **options)
        self.connections.append(self.clients[name])
        self.drain()  # copies that changed: has kept for this client would race with its next packet
        return self.clients[name]

    def take_packets(self):
        taken = [(client.name, client.packets) for client in self.connections]
        for client in self.connections:
            client.packets = []
        self.connections = [client for client in self.connections if client.is_open]
        return taken

    def take_rows(self):
        """Where rules depend on the reader, an indexed subscription counts nothing as held back."""
        ignored = {'indexed', 'dropped', 'unknown'} if self.mix in ('rules', 'nested') else {'indexed'}
        rows = {key: {name: row[name] for name in row.keys() - ignored} for key, row in self.rows().items()}
        self.n_matches += self.index()['matches']
        self.control('resetStats')
        return rows

    # ---- what is drawn ----

    def payload(self):
        pick = self.chance.choice
        fields = {
            'd': pick([f'd{self.chance.randrange(12)}'] * 8 + ['all', 3, ['d1', 'd2']]),
            'n': pick([self.chance.randrange(12)] * 8 + [20, '3', 2.5, 3.0, None]),
            'kind': pick('xxy'),
        }
        some = {name: value for name, value in fields.items() if self.chance.random() < 0.9}
        return pick([json.dumps(some | {'serial': self.chance.randrange(10**9)})] * 20 + ['', 'text'])

    def draw_entries(self):
        entries = self.chance.choice(ENTRIES)
        return entries if self.has_index else []

    def draw_settings(self):
        pick = self.chance.choice
        if self.mix == 'rules':
            read = pick([".kind = 'x' OR $clientid LIKE '%1'", ".kind = 'x'"])
            rules = [{'name': 'r', 'topic': pick(['a/b', 'a/b', 'a/c']), 'read': read}]
            return {'enabled': pick([True] * 8 + ['deliver', False]), 'rules': pick([rules] * 4 + [[]])}
        defaults = [
            {'name': f'n{i}', 'topic': 'a/#', 'for': f"$clientid LIKE '%{i}'", 'filter': pick(DEFAULT_FILTERS)}
            for i in self.chance.sample(range(10), 8)
        ]
        return {'subscriptions': defaults} if self.mix == 'defaults' else {}

    # ---- steps ----

    def do_connect(self, name):
        chance = self.chance
        clean = chance.random() < (0.2 if 'restarts' in MIXES[self.mix] else 0.6)
        will = self.payload() if chance.random() < 0.4 and self.mix != 'roles' else None
        old = self.clients.get(name)
        self.late_wills[name] += bool(clean and old and old.is_open and old.will)
        client = self.connect(name, chance.choice([5, 5, 4]), clean, chance.choice([0, 9999, 9999]), will)
        if chance.random() < 0.7:
            self.do_subscribe(client)

    def do_subscribe(self, client):
        chance = self.chance
        topic, k = chance.choice(TOPIC_FILTERS), chance.randrange(12)
        expression = chance.choice(EXPRESSIONS + ['changed:.n'] * (self.mix != 'nested')).format(k=k, next=k + 2)
        text = f'{topic}?{expression}'.replace('+?', '%2B?').replace('#?', '%23?')
        if chance.random() < (0.5 if self.mix == 'defaults' else 0.15):
            text = topic
        no_local = chance.random() < 0.15
        if chance.random() < 0.2:  # a group of its own, so that no turn is left to chance
            text, no_local = f'$share/{client.name}-{chance.randrange(2)}/{chance.choice([topic, text])}', False
        qos = chance.randrange(3) * (self.mix != 'rules')  # a queue that rules deny closes the connection
        options = qos | 4 * no_local | 8 * chance.randrange(2) | 16 * chance.randrange(3)
        client.subscribe(text, options, chance.randrange(100))

    def do_unsubscribe(self, client):
        topic = mqtt.text(self.chance.choice(TOPIC_FILTERS))
        client.send(mqtt.packet(mqtt.UNSUBSCRIBE, b'\0\1' + client.properties() + topic))

    def do_leave(self, client):
        client.leave(self.chance.random() < 0.5)

    def do_publish(self, client):
        chance = self.chance
        qos, numbers, packets = chance.randrange(3), range(1, chance.randint(2, 5)), b''
        for number in numbers:
            tags = [f't{chance.randrange(12)}' for _ in range(chance.choice([0, 1, 1, 1, 2]))]
            topic = chance.choice(['a/b'] * 5 + ['a/c', 'a'])
            packets += client.publication(topic, self.payload(), qos, chance.random() < 0.2, number, tags)
        client.send(packets)  # in one piece: a TICK between them would decide whether changed: defers a copy
        if qos == 2:  # these deliveries follow each other without an event
            client.send(b''.join(mqtt.packet(mqtt.PUBREL, struct.pack('!H', number)) for number in numbers))

    def do_kick(self, client):
        for _ in range(self.chance.choice([1, 1, 2])):
            denied = self.chance.choice([''] * 10 + TOPIC_FILTERS)
            self.command(f'kick {client.name} {self.chance.randrange(2)} {denied}')
            self.drain()

    def do_add_again(self, client):
        """Another plugin repeats a subscription with the same options."""
        topic = self.chance.choice(TOPIC_FILTERS)
        identifier = 7 if client.version == 5 else 0  # MQTT 3 cannot send one
        client.subscribe(topic.replace('+', '%2B').replace('#', '%23') + '?.kind=x', 0, identifier)
        self.publish([{'kind': 'y'}], 'a/b')
        self.command(f'add {client.name} {identifier} 0 {topic}')

    def do_change_role(self, _):
        """This kicks all clients."""
        command = self.chance.choice(['addRoleACL', 'removeRoleACL', 'removeRoleACL'])
        acl = {'rolename': 'r', 'acltype': 'subscribeLiteral', 'topic': self.chance.choice(TOPIC_FILTERS)}
        commands = [{'command': command, 'allow': False, **acl}, {'command': 'setAnonymousGroup', 'groupname': 'g'}]
        with suppress(ConnectionError):
            self.publisher.ping(
                mqtt.publication('$CONTROL/dynamic-security/v1', json.dumps({'commands': commands}).encode())
            )
            self.publisher.ping()
        self.publisher = self.worker('publisher', expiry_s=0)

    def do_reload(self, _):
        self.reload(indexed=self.draw_entries(), **self.draw_settings())

    def do_save(self, _):
        self.signal(signal.SIGUSR1)

    def do_restart(self, _):
        for client in self.connections:
            client.leave()
        self.settle()
        self.n_matches += self.index()['matches']
        self.stop(crashes=self.chance.random() < 0.5)
        if self.store == 'sqlite':
            with closing(sqlite3.connect(self.folder / 'mosquitto.sqlite3')) as database:
                self.saved_rows = sorted(database.execute('SELECT * FROM subscriptions'))
        path = self.folder / 'subscription-filter.jsonl'
        fate, state = self.chance.choice(['kept'] * 6 + ['lost', 'old']), path.read_text()
        if fate == 'lost':
            path.write_text('{"subscription-filter":4}\n')  # as the refused start advises
        elif fate == 'old':
            path.write_text(self.old_state or state)
        self.old_state = state
        self.configure(indexed=self.draw_entries())
        self.start()

    def do_read_log(self, client):
        client.subscribe(self.chance.choice(['$SYS/broker/log/%23?$qos=0', '$SYS/broker/log/#']))

    def do_interrupt(self, client):
        """The will of a victim comes in the middle of a delivery."""
        chance = self.chance
        will = chance.choice(['{"d":"all","n":20}', '{"d":"all","n":3}', '{"d":"d1"}'])
        victim = self.connect('victim', expiry_s=chance.choice([0, 99]), will=will)
        trigger = victim if chance.random() < 0.3 else client
        for subscriber in chance.sample([victim, trigger], 2):
            subscriber.subscribe("a/b?sql:.d IN ('all','v')")
        trigger.send(trigger.publication('$CONTROL/test/v1', 'kick-at 1 victim 1'))
        self.publish([{'d': 'all', 'n': 20}], 'a/b', qos=0)
        self.drain()
        self.connect('victim').leave()
        self.control('resetStats')

    def step(self, seed):
        """Returns the name of the step."""
        self.chance = random.Random(seed)
        restarts = 'restarts' in MIXES[self.mix]
        weights = {
            'connect': 7,
            'subscribe': 20,
            'unsubscribe': 4,
            'leave': 4,
            'publish': 55,
            'kick': 4,
            'add_again': 3 * (self.mix == 'plain'),
            'reload': 2,
            'change_role': 2 * (self.mix == 'roles'),
            'save': 2 * restarts,
            'restart': 2 * restarts,
            'read_log': 2 * (self.mix == 'log'),
            'interrupt': 10 * (self.mix == 'nested'),
        }
        name = f'c{self.chance.randrange(N_CLIENTS)}'
        (step,) = self.chance.choices(list(weights), list(weights.values()))
        if step == 'connect' or name not in self.clients or not self.clients[name].is_open:
            step = 'connect'
            self.do_connect(name)
        else:
            getattr(self, 'do_' + step)(self.clients[name])
        self.drain()
        return step


def comparable(taken, step):
    """A will in the middle of a delivery comes before the indexed copies of that delivery. Its client misses these."""
    if step == 'interrupt':
        return [(name, sorted(packets, key=repr)) for name, packets in taken if name != 'victim']
    return [
        (name, [sorted(copies) if message else list(copies) for message, copies in groupby(packets, lambda p: p[0])])
        for name, packets in taken
    ]


def compare_rows(ordinary, indexed, place):
    """A Clean Start ends the old subscriptions without an event, and then their client's will is published. Indexed ones count
    that as held back. It shows if the client subscribes to the same filter again, however much later: resetStats passes over
    ended subscriptions. So that client's `dropped` may be too high by one for each such will, from then on."""
    wanted, found = ordinary.take_rows(), indexed.take_rows()
    assert (found.keys(), indexed.saved_rows) == (wanted.keys(), ordinary.saved_rows), place
    for (name, topic), row in wanted.items():
        surplus = found[name, topic].pop('dropped', 0) - row.pop('dropped', 0)
        more_unknown = found[name, topic].pop('unknown', 0) - row.pop('unknown', 0)
        is_inexact = found[name, topic].pop('unknownInexact', False)
        assert more_unknown >= 0 and (is_inexact or more_unknown <= surplus), (place, name, topic, more_unknown)
        assert found[name, topic] == row and 0 <= surplus <= indexed.late_wills[name], (place, name, topic, surplus)


@pytest.mark.history
@pytest.mark.parametrize('seed', seeds(1))
@pytest.mark.parametrize('mix', MIXES)
def test_the_index_changes_nothing(mix, seed):
    with Side(mix, has_index=False) as ordinary, Side(mix, has_index=True) as indexed:
        for number in range(N_STEPS):
            step = ordinary.step(f'{mix} {seed} {number}')
            indexed.step(f'{mix} {seed} {number}')
            wanted, found = (comparable(side.take_packets(), step) for side in (ordinary, indexed))
            assert found == wanted, (number, step)
            if number % 20 == 0 and mix != 'log':
                compare_rows(ordinary, indexed, (number, step))
        assert indexed.n_matches + indexed.index()['matches'] > 50
