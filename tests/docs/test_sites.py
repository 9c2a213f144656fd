# SPDX-License-Identifier: BSD-3-Clause
"""The blocks of "Hub and edges" in examples/bridge/README.md, on Production's broker with TLS, logins and ACLs. The edges are made
by copying, as the page says. A ledger of what was published decides what must arrive."""

import contextlib
import getpass
import grp
import json
import os
import pwd
import random
import re
import shutil
import signal
import socket
import subprocess
import time

import brokers
import manual
import mqtt
import pytest
from brokers import reserve_port
from cases import skip_without, to_close
from connection import PATIENCE_S, RETAIN_AS_PUBLISHED, Connection
from process import Broker
from production import PLAIN, Site, arrived
from relay import Relay
from seed import IS_LONG, SEED

skip_without('openssl')

EDGES = ['edge-a', 'edge-b', 'edge-c']
HIGH, LOW = [('severity', 'high')], [('severity', 'low')]
EDGE_LIMIT, HUB_LIMIT = (
    int(re.search(r'max_queued_messages (\d+)', lines)[1]) for lines in (PLAIN, manual.example('sites-hub-queue'))
)
LINKS = [manual.code_spans(row) for row in manual.example('sites-links').splitlines()[2:]]
RIGHTS = 'user shop\ntopic readwrite #\ntopic read $SYS/#\n'
CERTIFICATE = '''openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 36500 -subj /CN=test \
    -addext subjectAltName=IP:127.0.0.1 -keyout broker.key -out broker.crt && cp broker.crt ca.crt'''


@pytest.fixture(scope='module')
def certs(tmp_path_factory):
    folder = tmp_path_factory.mktemp('certs')
    subprocess.run(CERTIFICATE, shell=True, cwd=folder, check=True, capture_output=True)
    return folder


class Link(Relay):
    """The way of one bridge. It can be cut, or swallow everything."""

    def __init__(self, port):
        self.state, self.clients = 'up', []
        super().__init__(port)

    def serve(self, client):
        self.clients.append(client)
        with client:
            if self.state != 'cut':
                super().serve(client)

    def carry(self, source, target, to_broker):
        if self.state == 'up':
            return super().carry(source, target, to_broker)
        return bool(source.recv(1 << 16))

    def cut(self):
        self.state = 'cut'
        while self.clients:
            with contextlib.suppress(OSError):  # it has ended already
                self.clients.pop().shutdown(socket.SHUT_RDWR)

    def break_in_a_packet(self):
        self.cut_after(333)

    def fall_silent(self):
        self.state = 'silent'

    def heal(self):
        if self.state != 'up':
            self.cut()
            self.state = 'up'


class Place(Site):
    """A broker after step 1. Its `client` stands for the devices or applications there."""

    def __init__(self, certs):
        self.certs, self.client, self.got = certs, None, []
        self.port, lock = reserve_port()
        to_close.append(lock.close)
        lines = manual.example('sites-each-broker').replace('8884', f'{self.port} 127.0.0.1')
        super().__init__(configuration=PLAIN + lines)
        self.add_rights(RIGHTS)
        behind_s = int(time.time()) - self.broker.clocks.wall_s()
        self.broker.step_wall_clock(1000 * max(0, behind_s))  # or the certificate would not be valid yet

    def localize(self, text):
        return super().localize(text.replace('/etc/mosquitto/certs', str(self.certs)))

    def add_bridge(self, lines, link):
        self.broker.configuration += self.localize(re.sub('address .*', f'address 127.0.0.1:{link.port}', lines))

    def limit_queues(self, limit):
        self.broker.configuration = re.sub(r'(?<=max_queued_messages )\d+', str(limit), self.broker.configuration)

    def protect(self):
        (self.etc / 'mosquitto.conf').touch()
        owner = f'{getpass.getuser()}:{grp.getgrgid(os.getgid()).gr_name}'
        self.run(manual.example('sites-protect').replace('root:mosquitto', owner))

    def start(self):
        super().start()
        self.client = self.connect('shop')

    def read(self):
        self.got += arrived(self.client)

    def publish(self, topic, payload, properties=(), qos=1, retain=False):
        self.client.ping(mqtt.publication(topic, payload, properties, retain, qos))

    def retained(self, topic_filter):
        reader = self.connect('shop', 'reader', window=1000, expiry_s=0)
        reader.subscribe(topic_filter, 0)
        messages = {message.topic: message.payload for message in arrived(reader) if message.retain}
        reader.disconnect(0)
        return messages


class Sites:
    """`edit` changes a block for an edge, after it has been copied."""

    def __init__(self, certs, names=EDGES, edit=lambda block, name: block):
        self.hub, self.edges = Place(certs), {name: Place(certs) for name in names}
        self.places, self.links = [self.hub, *self.edges.values()], []
        self.due, self.states, self.number = set(), {}, 0
        self.hub.limit_queues(HUB_LIMIT)
        for name in names:
            self.connect_edge(name, edit)
        self.hub.settings.write_text(manual.example('sites-rules'))
        for place in self.places:
            place.protect()
        self.hub.client.subscribe('+/events/#', 1)
        for edge in self.edges.values():
            edge.client.subscribe('+/commands/#', 1)
        self.await_flow()

    def connect_edge(self, name, edit=lambda block, name: block):
        def copied(marker):
            return edit(manual.example(marker).replace('edge-a', name), name)

        edge = self.edges[name]
        self.links += [Link(edge.port), Link(self.hub.port)]
        self.hub.add_bridge(copied('sites-hub'), self.links[-2])
        edge.add_bridge(copied('sites-edge'), self.links[-1])
        self.hub.run(copied('sites-hub-login'))
        edge.run(copied('sites-edge-login'))

    def link_states(self):
        """Of the first edge's two links, as the hub reports them."""
        return [
            self.hub.retained(wildcard)[topic.replace('HOSTNAME', socket.gethostname())] for wildcard, topic in LINKS
        ]

    def pass_time(self, seconds):
        for place in self.places:
            place.broker.pass_time(1000 * seconds)
            place.read()

    def await_flow(self):
        """Send test messages each way. They arrive behind all that has waited."""
        self.number += 1
        probe, deadline = b'probe %d' % self.number, time.monotonic() + PATIENCE_S
        ways = [(edge, self.hub, f'{name}/events/probe') for name, edge in self.edges.items()]
        ways += [(self.hub, edge, f'{name}/commands/probe') for name, edge in self.edges.items()]
        for source, target, topic in ways:
            while not any(message[:2] == (topic, probe) for message in reversed(target.got)):
                assert time.monotonic() < deadline, f'{topic} does not arrive:\n{source.broker.log()[-3000:]}'
                source.publish(topic, probe, HIGH)
                self.pass_time(1)

    def send(self, source, target, topic, value, properties, qos, is_due):
        self.number += 1
        payload = json.dumps({'number': self.number, 'value': value}).encode()
        source.publish(topic, payload, properties, qos)
        if is_due:
            self.due.add((target, topic, payload, properties[0][1]))

    def traffic(self, chance, n=4):
        for name, edge in self.edges.items():
            for _ in range(n):
                value, properties, qos = chance.choice([7, 8]), chance.choice([HIGH, LOW]), chance.randrange(2)
                self.send(
                    edge, self.hub, f'{name}/events/door', value, properties, qos, value > 7 or properties == HIGH
                )
                self.send(self.hub, edge, f'{name}/commands/door', value, properties, qos, True)
            topic, state = f'{name}/state/{chance.randrange(3)}', chance.choice([b'', b'%d' % self.number])
            edge.publish(topic, state, qos=chance.randrange(2), retain=True)
            self.states[topic] = state

    def arrivals(self):
        """When the links are up again."""
        for link in self.links:
            link.heal()
        self.await_flow()
        self.await_flow()  # behind the retained messages, which come after a bridge's queue
        return {
            (place, message.topic, message.payload, message.properties[b'severity'].decode())
            for place in self.places
            for message in place.got
            if not message.topic.endswith('/probe')
        }


def play(sites, history, chance):
    """Each step happens to some of the links or brokers, and is followed by traffic."""
    for step, share in history:
        things = sites.places if step in ('reload', 'restart') else sites.links
        if step == 'flow':
            sites.arrivals()
        else:
            for thing in (thing for thing in things if chance.random() < share):
                getattr(thing, step)()
        for seconds in 1, 1, 70 if step == 'fall_silent' else 1:  # a silent link ends by its keepalive
            sites.traffic(chance)
            sites.pass_time(seconds)


def pass_time_until(places, condition):
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < deadline, [place.broker.log()[-3000:] for place in places]
        for place in places:
            place.broker.pass_time(1000)
            place.read()


def whole(steps):
    return [(step, 1) for step in steps.split()]


SHORT = whole('cut flow restart cut restart flow reload cut flow reload fall_silent flow cut reload break_in_a_packet')


def drawn(chance):
    steps = ['cut', 'break_in_a_packet', 'fall_silent', 'heal', 'flow', 'reload', 'restart']
    return [(chance.choice(steps), chance.choice([0.3, 1])) for _ in range(60)]


@pytest.mark.history
@pytest.mark.parametrize('seed', range(SEED, SEED + (10 if IS_LONG else 1)))
def test_nothing_is_lost(certs, seed):
    chance, sites = random.Random(seed), Sites(certs)
    play(sites, drawn(chance) if IS_LONG else SHORT, chance)
    assert sites.arrivals() == sites.due
    assert sites.hub.retained('+/state/#') == {topic: state for topic, state in sites.states.items() if state}
    for place in sites.places:
        assert 'Warning: subscription-filter' not in place.broker.log()
    print(len(sites.due), 'messages were due')


def with_out_line(block, name):
    """The hub sends the commands, and the edge no longer fetches them."""
    if block.startswith(f'connection {name}'):
        return block + f'topic {name}/commands/# out 1\n'
    block = block.replace(f'topic {name}/commands/# in', f'topic {name}/nothing in')
    return block.replace('user hub\n', f'user hub\ntopic write {name}/commands/#\n')


@pytest.mark.parametrize(
    'steps, loses',
    [('cut', False), ('reload cut', True), ('cut reload', True), ('reload restart cut', False)],
)
def test_an_out_line_loses_commands_after_sighup_until_a_restart(certs, steps, loses):
    sites = Sites(certs, EDGES[:1], with_out_line)
    play(sites, whole(steps), random.Random(SEED))
    lost = {topic for _, topic, *_ in sites.due - sites.arrivals()}
    assert lost == ({'edge-a/commands/door'} if loses else set())
    assert ('SIGHUP makes Mosquitto discard' in sites.hub.broker.log()) == ('reload' in steps)


def test_an_edge_with_a_copied_identifier_takes_no_commands(certs):
    sites = Sites(
        certs, EDGES[:2], lambda block, _: block.replace('connection hub\n', 'connection hub\nclientid same\n')
    )
    play(sites, whole('cut flow'), random.Random(SEED))
    assert sites.arrivals() == sites.due


@pytest.mark.parametrize('is_tied', [False, True])
def test_an_edge_takes_the_identifier_of_another_on_another_port(certs, is_tied):
    sites = Sites(certs, EDGES[:2])
    if is_tied:
        listener = f'listener 0 {sites.hub.broker.address}\n'
        tied = listener + manual.example('sites-other-listeners')
        sites.hub.broker.configuration = sites.hub.broker.configuration.replace(listener, tied)
    play(sites, whole('restart flow cut'), random.Random(SEED))
    sites.hub.connect('edge-b', 'edge-a').disconnect(0)
    lost = {topic for _, topic, *_ in sites.due - sites.arrivals()}
    assert ('edge-a/commands/door' in lost) != is_tied


def test_a_copy_with_the_same_name_spares_the_database(certs):
    hub = Place(certs)
    hub.restart()
    hub.publish('kept', b'1', retain=True)
    hub.stop()
    assert not hub.broker.try_start(
        2 * hub.localize(manual.example('sites-hub').replace('edge-a.example.net', '127.0.0.1'))
    )
    hub.broker.process.wait(PATIENCE_S)
    hub.start()
    assert hub.retained('kept') == {'kept': b'1'}


@pytest.mark.parametrize('has_rules', [False, True])
def test_only_the_rules_keep_an_edge_to_its_topics(certs, has_rules):
    """The edge adds subscriptions to the session of the hub's bridge."""
    sites = Sites(certs, EDGES[:1])
    hub, edge = sites.places
    if not has_rules:
        hub.settings.write_text('{}')
    edge.add_rights('user hub\ntopic read edge-b/#\ntopic read $SYS/#\nuser shop\ntopic write $SYS/#\n')
    play(sites, whole('cut reload'), random.Random(SEED))
    session = edge.connect('hub')
    for topic_filter in 'edge-b/#', '$SYS/broker/connection/#':
        session.subscribe(topic_filter, 1 | RETAIN_AS_PUBLISHED)
    session.disconnect()
    edge.publish('edge-b/door', b'open', retain=True)
    edge.publish('$SYS/broker/connection/edge-b/state', b'1', retain=True)
    assert sites.arrivals() == sites.due
    assert hub.retained('edge-b/#') == ({} if has_rules else {'edge-b/door': b'open'})
    assert len(hub.retained('$SYS/broker/connection/+/state')) == (1 if has_rules else 2)


@pytest.mark.skipif(os.geteuid() != 0, reason='only root can start a broker that becomes another user')
@pytest.mark.parametrize('marker', ['sites-protect', 'fleet-install', None])
def test_a_protected_file_survives_sighup(marker, monkeypatch):
    """Without the commands, only root can read the file, and the broker crashes."""
    monkeypatch.setattr(brokers, 'USER_LINE', 'user nobody')
    broker = Broker('include_dir {folder}/conf.d\n', 'mosquitto.db')
    to_close.append(broker.close)
    port, lock = reserve_port()
    to_close.append(lock.close)
    bridge = f'connection hub\naddress 127.0.0.1:{port}\ntopic t in 1\n'
    (broker.folder / 'conf.d').mkdir()
    for name in 'acl', 'passwords':
        broker.write(name, '')
    for path in broker.folder, *broker.folder.iterdir():
        shutil.chown(path, 'nobody')
    if marker == 'fleet-install':
        broker.write('edge-17.conf', bridge)
    else:
        broker.write('mosquitto.conf', '')
        broker.configuration += bridge
    commands = re.sub('sudo (systemctl.*)?', '', manual.example(marker)) if marker else ''
    commands = commands.replace('/etc/mosquitto/', './').replace('chown mosquitto:', 'chown nobody')
    group = grp.getgrgid(pwd.getpwnam('nobody').pw_gid).gr_name
    subprocess.run(['sh', '-ec', re.sub(r'mosquitto(?= )', group, commands)], cwd=broker.folder, check=True)
    broker.start()
    client = Connection(broker.address, 'c', '')
    broker.process.send_signal(signal.SIGHUP)
    if marker:
        assert arrived(client) == []
    else:
        assert broker.process.wait(PATIENCE_S) != 0


def test_a_refused_filter_leaves_the_previous_one_in_force(certs):
    sites = Sites(certs, EDGES[:1])
    sites.hub.broker.configuration = sites.hub.broker.configuration.replace('> 7', '> > 8')
    play(sites, whole('restart flow'), random.Random(SEED))
    assert sites.arrivals() == sites.due
    assert 'refused' in sites.edges['edge-a'].broker.log()


def test_the_state_of_a_link(certs):
    sites = Sites(certs, EDGES[:1])
    topic = f'$SYS/broker/connection/{socket.gethostname()}.edge-a/state'
    assert sites.hub.retained('$SYS/broker/connection/+/state') == {topic: b'1'}
    play(sites, whole('cut'), random.Random(SEED))
    assert sites.hub.retained('$SYS/broker/connection/+/state') == {topic: b'0'}


def test_the_hub_reports_a_broken_command_link_except_after_its_own_crash(certs):
    sites = Sites(certs, EDGES[:1])
    hub, commands = sites.hub, sites.links[1]
    assert sites.link_states() == [b'1', b'1']
    commands.cut()
    pass_time_until(sites.places, lambda: sites.link_states() == [b'1', b'0'])

    sites.arrivals()
    pass_time_until(sites.places, lambda: sites.link_states() == [b'1', b'1'])
    commands.fall_silent()
    hub.restart()
    assert sites.link_states()[1] == b'0'

    sites.arrivals()
    sites.pass_time(11)  # more than autosave_interval
    commands.fall_silent()
    hub.broker.kill()
    hub.start()
    assert sites.link_states()[1] == b'1'


@pytest.mark.parametrize('hub_limit, loses', [(EDGE_LIMIT, True), (HUB_LIMIT, False)])
def test_the_queue_of_a_slow_application_must_hold_the_backlogs_of_all_edges(certs, hub_limit, loses):
    scale, sites = 200, Sites(certs)
    for place in sites.places:
        place.limit_queues((hub_limit if place is sites.hub else EDGE_LIMIT) // scale)
    play(sites, whole('restart flow cut'), random.Random(SEED))
    slow = sites.hub.connect('shop', 'slow')
    slow.subscribe('+/events/meter', 1)
    backlogs = {(f'{name}/events/meter', b'%d' % n) for name in EDGES for n in range(EDGE_LIMIT // scale * 3 // 4)}
    for topic, payload in backlogs:
        sites.edges[topic.split('/')[0]].publish(topic, payload, HIGH)
    sites.arrivals()
    got = set()
    while messages := arrived(slow):
        got |= {message[:2] for message in messages}
    assert (got != backlogs) == loses


def test_a_reload_of_the_hub_adds_an_edge(certs):
    sites = Sites(certs, EDGES[:1])
    edge = sites.edges['edge-b'] = Place(certs)
    sites.places.append(edge)
    sites.connect_edge('edge-b')
    edge.protect()
    edge.client.subscribe('+/commands/#', 1)
    sites.hub.broker.write('mosquitto.conf', f'{brokers.USER_LINE}\n{sites.hub.broker.configuration}')
    sites.hub.reload()
    play(sites, whole('flow cut flow cut'), random.Random(SEED))
    assert sites.arrivals() == sites.due


def test_only_the_log_of_the_hub_explains_a_wrong_local_username(certs):
    sites = Sites(certs, EDGES[:1])
    hub, edge = sites.places
    hub.broker.configuration = hub.broker.configuration.replace('local_username edge-a', 'local_username edge-b')
    hub.restart()
    edge.publish('edge-a/events/door', b'denied', HIGH)
    pass_time_until(sites.places, lambda: 'rule "edges keep to their topics" denied' in hub.broker.log())
    assert sites.link_states()[0] == b'1' and 'denied' not in edge.broker.log()


def test_a_certificate_for_a_host_name_does_not_match_an_ip_address(tmp_path):
    subprocess.run(
        CERTIFICATE.replace('IP:127.0.0.1', 'DNS:localhost'), shell=True, cwd=tmp_path, check=True, capture_output=True
    )
    hub, edge = Place(tmp_path), Place(tmp_path)
    hub.run(manual.example('sites-hub-login'))
    hub.restart()
    edge.add_bridge(manual.example('sites-edge'), Link(hub.port))
    edge.restart()
    pass_time_until([hub, edge], lambda: 'certificate verify failed' in edge.broker.log())
    edge.broker.configuration = edge.broker.configuration.replace('address 127.0.0.1', 'address localhost')
    edge.restart()
    pass_time_until([hub, edge], lambda: ' as edge-a ' in hub.broker.log())


def test_the_session_of_a_removed_edge_is_ended(certs):
    sites = Sites(certs, EDGES[:1])
    play(sites, whole('cut'), random.Random(SEED))
    command = manual.example('sites-end-session').replace('hub.example.net -p 8884', f'127.0.0.1 -p {sites.hub.port}')
    sites.hub.run(command.replace('ca.crt', f'{certs}/ca.crt'), address=' ')
    assert not sites.hub.connect('edge-a').is_resumed
