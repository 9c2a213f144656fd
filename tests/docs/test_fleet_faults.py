# SPDX-License-Identifier: BSD-3-Clause
"""Devices take the steps of docs/how-to/fleet.md, while the back end changes its campaigns and things fail. The judge is
the back end's ledger. The devices do not check the audience themselves, which would hide a wrong delivery."""

import itertools
import json
import os
import random
import socket
import subprocess

import manual
import mqtt
import pytest
from cases import skip_without, to_close
from connection import PATIENCE_S, Connection
from fleet import ALL_CONDITIONS, CAMPAIGN, FILTER, SYNC, ZONE, Fleet
from production import PASSWORD, arrived
from relay import Relay
from seed import IS_LONG, SEED
from stage import ROOT

MODULES = ROOT / '.deps/mqttjs/node_modules'
ROLLBACK = manual.example('fleet-rollback')
COMMANDS = 'down/acme/cmd/all'
N_COMMANDS = 300  # far more than the 20 that the broker sends at once
new_values = (b'%d' % number for number in itertools.count())


class Link(Connection):
    def handle(self, first_byte, body):
        super().handle(first_byte, body)
        if first_byte == mqtt.SUBACK:
            self.n_before_suback = len(self.inbox)


class Device:
    """It has no queue. `group` is its model, or its zone."""

    clean_start = True

    def __init__(self, backend, name, group):
        self.backend, self.name, self.group = backend, name, group
        self.sync = SYNC.replace('d1', name)
        self.version = '20901'
        self.revisions, self.acts = {}, []
        self.commands, self.n_repeats = [], 0  # a command's payload is its ID

    @property
    def filter(self):
        return self.backend.filter.replace('m1', self.group).replace('north', self.group).replace('20901', self.version)

    def connect(self, address=None):
        address = address or self.backend.broker.address
        self.link = Link(address, self.name, 'acme', password=PASSWORD, clean_start=self.clean_start)
        self.waiting = {}

    def request(self):
        return mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([self.sync, self.filter]))

    def subscribe(self):
        assert self.link.ask(self.request(), mqtt.SUBACK)[-2:] == b'\0\0'

    def take(self):
        messages = self.link.take(set())
        for message in messages:
            if message.qos > 0 and message.payload in self.commands:
                self.n_repeats += 1
            elif message.qos > 0:
                self.commands.append(message.payload)
            elif message.topic != self.sync:
                self.waiting[message.topic] = message.payload
        return messages

    def await_sync(self):
        value = next(new_values)
        self.link.socket.sendall(mqtt.publication(self.sync, value))
        while not any((message.topic, message.payload) == (self.sync, value) for message in self.take()):
            self.link.read()

    def wake(self, address=None):
        self.connect(address)
        self.subscribe()
        self.await_sync()

    def act(self):
        """Returns what it does now."""
        campaigns = ((topic, json.loads(payload)['revision']) for topic, payload in self.waiting.items() if payload)
        acts = {topic: revision for topic, revision in campaigns if revision > self.revisions.get(topic, 0)}
        self.revisions |= acts
        self.acts += acts.items()
        return acts

    def read_all(self):
        while True:
            self.link.ping()
            self.link.ping()
            if not self.take():
                return

    def sleep(self):
        self.read_all()
        self.link.disconnect()
        self.link.socket.close()

    def lose_link_after_subscribe(self):
        """The broker reads the request, but cannot write its answers."""
        self.connect()
        self.link.ping()
        self.link.socket.shutdown(socket.SHUT_RD)
        self.link.socket.sendall(self.request() + mqtt.publication(self.sync, next(new_values)))
        self.backend.settle()
        self.link.socket.close()


class WithQueue(Device):
    """Its library tells it which messages came before the SUBACK, so it needs no first message on its sync topic."""

    clean_start = False

    def subscribe(self):
        super().subscribe()
        inbox, n_old = self.link.inbox, self.link.n_before_suback
        inbox[:n_old] = [message for message in inbox[:n_old] if message.qos > 0]


class WithQueueAndTwoSyncs(Device):
    """The page's way, which works in every library."""

    clean_start = False

    def subscribe(self):
        self.link.subscribe(self.sync)
        self.await_sync()
        self.waiting.clear()
        super().subscribe()


class Careless(Device):
    """It keeps its session, and trusts whatever comes."""

    clean_start = False


class Backend(Fleet):
    """`ledger` has the revision and the audience of each campaign that holds."""

    def __init__(self, subscription=FILTER, kinds=(Device, WithQueue, WithQueueAndTwoSyncs)):
        super().__init__()
        self.filter, self.ledger, self.deletions, self.commands = subscription, {}, [], []
        self.devices = [kind(self, kind.__name__ + group, group) for kind in kinds for group in ('m1', 'm2')]
        self.with_queues = [device for device in self.devices if not device.clean_start]
        for device in self.with_queues:
            device.connect()
            device.link.subscribe(COMMANDS, 1)
            device.sleep()

    def settle(self):
        monitor = self.connect('monitor', expiry_s=0)
        arrived(monitor)
        monitor.disconnect(0)

    def topic(self, number):
        return self.filter.split('%2B')[0] + str(number)

    def properties(self, audience):
        return [('zone', group) for group in audience] if self.filter == ZONE else []

    def offer(self, number, revision, *audience):
        fields = {'revision': revision} | ({} if self.filter == ZONE else {'models': audience})
        self.publish(self.topic(number), json.dumps(json.loads(CAMPAIGN) | fields), self.properties(audience))
        self.ledger[self.topic(number)] = revision, audience

    def cancel(self, number):
        _, audience = self.ledger.pop(self.topic(number))
        self.publish(self.topic(number), '', self.properties(audience))
        self.deletions.append((self.topic(number), '', self.properties(audience)))

    def steps_after_a_crash(self):
        """Yields after each message, so that devices can act on it."""
        for deletion in self.deletions:
            yield self.publish(*deletion)
        for topic, (revision, audience) in self.ledger.items():
            yield self.offer(topic.split('/')[-1], revision, *audience)

    def send_commands(self, number=N_COMMANDS):
        self.commands += itertools.islice(new_values, number)
        self.publish_last_commands(number)

    def publish_last_commands(self, number):
        self.connect('backend').ping(
            b''.join(mqtt.publication(COMMANDS, each, qos=1) for each in self.commands[-number:])
        )

    def crash(self):
        self.broker.kill()
        self.start()

    def due(self, device):
        fitting = {topic: revision for topic, (revision, audience) in self.ledger.items() if device.group in audience}
        return dict(fitting.items() - device.acts)

    def judge(self, device):
        due = self.due(device)
        device.await_sync()  # confirms the link
        assert device.act() == due, device.name
        device.sleep()

    def wake_all(self):
        for device in self.devices:
            device.wake()
            self.judge(device)

    def offer_five(self, first):
        for number in range(first, first + 5):
            self.offer(number, 1, *(['m1'] if number == first else ['m1', 'm2']))

    def change_five(self, first):
        """Widen, revise, cancel, narrow, and use a topic again."""
        self.offer(first, 1, 'm1', 'm2')
        self.offer(first + 1, 2, 'm1', 'm2')
        for number in range(first + 2, first + 5):
            self.cancel(number)
        self.offer(first + 3, 1, 'm1')
        self.offer(first + 4, 2, 'm2')


with_both_audiences = pytest.mark.parametrize('subscription', [FILTER, ZONE], ids=['json', 'properties'])


def save_and_crash(backend):
    backend.broker.pass_time(11_000)  # more than autosave_interval
    backend.settle()
    backend.crash()


@with_both_audiences
def test_campaigns_change_after_a_cut_wake_up_and_behind_a_long_queue(subscription):
    backend = Backend(subscription)
    interruptions = [Backend.settle, Backend.reload, Backend.restart, save_and_crash]
    if IS_LONG:
        interruptions += random.Random(SEED).choices(interruptions, k=30)
    for number, interrupt in enumerate(interruptions):
        backend.offer_five(5 * number)
        backend.send_commands()
        for device in backend.devices:
            device.lose_link_after_subscribe()
        backend.change_five(5 * number)
        interrupt(backend)
        backend.wake_all()
    assert all(device.commands == backend.commands for device in backend.with_queues)


def test_a_persistent_session_keeps_a_cancelled_campaign_after_a_cut():
    backend = Backend(kinds=[Careless])
    device = backend.devices[0]
    backend.offer(1, 1, 'm1')
    backend.send_commands()
    device.lose_link_after_subscribe()
    backend.cancel(1)
    backend.restart()
    device.wake()
    assert device.act() == {backend.topic(1): 1}


def test_a_wake_up_is_cut_anywhere():
    backend = Backend()
    relay = Relay(backend.broker.address)
    for number, n_bytes in enumerate(range(1, 602, 10 if IS_LONG else 100)):
        backend.offer_five(5 * number)
        for device in backend.devices:
            relay.cut_after(n_bytes)
            with pytest.raises(ConnectionError):
                device.wake(relay.port)
        backend.change_five(5 * number)
        backend.wake_all()


@with_both_audiences
def test_campaigns_change_while_the_devices_are_awake_and_the_broker_reloads(subscription):
    backend = Backend(subscription)
    backend.offer_five(0)
    for device in backend.devices:
        device.wake()
    backend.reload()
    backend.change_five(0)
    for device in backend.devices:
        device.read_all()
        backend.judge(device)
    backend.wake_all()


@with_both_audiences
def test_a_crash_rolls_no_device_back(subscription):
    """Only a device that has slept through the new revision does the old one."""
    backend = Backend(subscription)
    sleeper = Device(backend, 'sleeper', 'm1')
    backend.offer(1, 1, 'm1')
    backend.restart()
    backend.offer(1, 2, 'm1')
    backend.wake_all()
    backend.crash()
    backend.wake_all()
    sleeper.wake()
    assert sleeper.act() == {backend.topic(1): 1}
    backend.offer(1, 2, 'm1')
    backend.devices.append(sleeper)
    backend.wake_all()


@with_both_audiences
def test_the_steps_after_a_crash_restore_the_campaigns_and_revive_none(subscription):
    """The eager devices act at once on each repeated message. The others still hold what the crash has brought back."""
    backend = Backend(subscription)
    backend.offer_five(0)
    backend.restart()
    backend.change_five(0)
    backend.offer_five(5)
    backend.change_five(5)
    backend.crash()
    eager = [Device(backend, 'eager' + group, group) for group in ('m1', 'm2')]
    for device in backend.devices + eager:
        device.wake()
    for device in eager:
        device.waiting.clear()
    for _ in backend.steps_after_a_crash():
        for device in eager:
            device.read_all()
            due = backend.due(device)
            assert device.act().items() <= due.items()
    assert not any(backend.due(device) for device in eager)
    for device in backend.devices:
        device.read_all()
        backend.judge(device)


def test_a_rollback_reaches_only_updated_devices_even_one_that_was_still_installing():
    backend = Backend(kinds=[])
    updated, installing, holding, asleep = devices = [Device(backend, f'd{number}', 'm1') for number in range(4)]
    backend.offer(1, 1, 'm1')
    for device in updated, installing:
        device.wake()
        backend.judge(device)
    updated.version = '21000'
    for device in updated, holding:
        device.wake()
    backend.cancel(1)
    backend.publish(backend.topic(1), ROLLBACK)
    installing.version = '21000'
    for device in installing, asleep:
        device.wake()
    for device in devices:
        device.read_all()
    assert [device.act() for device in devices] == [{backend.topic(1): 2}] * 2 + [{}] * 2


def test_a_rollback_reaches_the_updated_devices_that_a_narrowed_campaign_has_left_out():
    backend = Backend(ALL_CONDITIONS, kinds=[])
    changes = {
        'inside': ('', ''),
        'model': ('m1', 'm2'),
        'area': ('52.4', '10'),
        'percentage': ('37', '80'),
        'other_model': ('m1', 'm3'),
        'older': ('21000', '20000'),
        'newer': ('21000', '21100'),
    }
    updated = ALL_CONDITIONS.replace('20901', '21000')

    def reached():
        devices = {name: backend.device(updated.replace(*change), name=name) for name, change in changes.items()}
        return [name for name, device in devices.items() if arrived(device)]

    narrowed = {'models': ['m1'], 'box': [{'s': 52, 'n': 53, 'w': 4, 'e': 6}], 'pct': 50}
    backend.publish(backend.topic(1), json.dumps(json.loads(ROLLBACK) | narrowed))
    assert reached() == ['inside']
    backend.publish(backend.topic(1), ROLLBACK)
    assert reached() == ['inside', 'model', 'area', 'percentage']


@with_both_audiences
def test_only_a_device_that_confirms_its_link_notices_a_cancellation_on_a_stalled_link(subscription):
    """The devices read nothing from the cancellation until they are about to act."""
    backend = Backend(subscription)
    trusting = Device(backend, 'trusting', 'm1')
    backend.offer(1, 1, 'm1', 'm2')
    for device in *backend.devices, trusting:
        device.wake()
    backend.cancel(1)
    assert trusting.act() == {backend.topic(1): 1}
    for device in backend.devices:
        backend.judge(device)


@with_both_audiences
def test_a_saved_cancellation_survives_a_crash(subscription):
    backend = Backend(subscription)
    backend.offer_five(0)
    backend.restart()
    backend.change_five(0)
    backend.save()
    backend.crash()
    backend.wake_all()


@with_both_audiences
def test_a_device_reconnects_when_a_fact_changes(subscription):
    """The last device only subscribes again, and so acts on the campaigns for its old group too."""
    backend = Backend(subscription)
    only_subscribes = Device(backend, 'lazy', 'm1')
    backend.offer(1, 1, 'm1')
    backend.offer(2, 1, 'm2')
    for device in *backend.devices, only_subscribes:
        device.wake()
        device.group = 'm2' if device.group == 'm1' else 'm1'
    backend.offer(3, 1, 'm1')
    for device in backend.devices:
        device.link.socket.close()
        device.wake()
        backend.judge(device)
    only_subscribes.subscribe()
    only_subscribes.await_sync()
    assert list(only_subscribes.act()) == [backend.topic(number) for number in (1, 3, 2)]


def test_with_ids_each_command_runs_once_and_in_order_after_a_cut_and_a_crash():
    backend = Backend(kinds=[WithQueue])
    awake, asleep = backend.devices
    backend.send_commands(3)
    backend.restart()
    backend.send_commands(3)  # the crash loses these
    awake.connect()
    awake.link.ping()
    awake.commands += [message.payload for message in awake.link.inbox]
    awake.link.socket.close()  # before it has acknowledged them
    awake.wake()
    awake.sleep()
    assert awake.n_repeats == 6
    backend.crash()
    backend.publish_last_commands(6)
    backend.send_commands(1)
    backend.wake_all()
    assert awake.commands == asleep.commands == backend.commands
    assert (awake.n_repeats, asleep.n_repeats) == (6 + 3 + 6, 3)


def test_the_session_of_a_retired_device_ends_with_clean_start():
    backend = Backend(kinds=[WithQueue])
    name = backend.devices[0].name
    backend.run(f'mosquitto_sub -u acme -P PASSWORD -i {name} -t sync/{name} -E')
    assert not backend.connect('acme', name).is_resumed


def test_mqtt_js_gets_its_campaign_and_its_command_after_it_has_reconnected_by_itself():
    skip_without('node')
    if not MODULES.exists():
        pytest.skip('scripts/setup installs MQTT.js where node and npm are')
    backend = Backend(kinds=[])
    relay = Relay(backend.broker.address)
    backend.offer(1, 1, 'm1')
    options = '{' + manual.example('client-js-session').replace("'my-app'", "'d1'") + '}'
    command = ['node', ROOT / 'tests/docs/fleet_device.js', str(relay.port), options, SYNC, FILTER, COMMANDS]
    environment = os.environ | {'NODE_PATH': str(MODULES)}
    device = subprocess.Popen(['timeout', str(PATIENCE_S), *command], env=environment, stdout=subprocess.PIPE)
    to_close.append(device.terminate)
    assert json.loads(device.stdout.readline()) == [backend.topic(1)]
    relay.cut_after(0)
    backend.send_commands(1)
    assert json.loads(device.stdout.readline()) == [COMMANDS, backend.topic(1)]


def test_a_copied_device_disconnects_its_original_until_it_has_its_own_identifier():
    backend = Backend(kinds=[Device])
    original = backend.devices[0]
    twin, renamed = Device(backend, original.name, 'm2'), Device(backend, 'copy', 'm2')
    backend.offer_five(0)
    original.wake()
    twin.wake()
    with pytest.raises(ConnectionError):
        original.read_all()
    backend.judge(twin)
    original.wake()
    renamed.wake()
    backend.change_five(0)
    for device in original, renamed:
        device.read_all()
        backend.judge(device)


def test_with_qos_1_the_message_on_sync_follows_a_long_queue_and_its_deletions():
    fleet = Fleet()
    device = fleet.device(SYNC, 1)
    device.subscribe(FILTER, 1)
    device.disconnect()
    sent = [(f'down/acme/fw/{number}', payload) for payload in (CAMPAIGN.encode(), b'') for number in range(100)]
    fleet.connect('backend').ping(b''.join(mqtt.publication(*each, retain=True, qos=1) for each in sent))
    device, got = fleet.device(FILTER, 1), []
    device.ping(mqtt.publication(SYNC, b'new', qos=1))
    while messages := arrived(device):
        got += [(message.topic, message.payload) for message in messages]
    assert got == [*sent, (SYNC, b'new')]
