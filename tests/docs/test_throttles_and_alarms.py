# SPDX-License-Identifier: BSD-3-Clause
"""The recipes of docs/how-to/throttling.md and docs/how-to/alarms.md on the broker of Production, through each fault, and judged by
what the devices have sent. Each drill has two copies of its subscriber, and runs with JSON and with User Properties."""

import json
import re
import shlex
import signal
from contextlib import suppress
from itertools import product

import manual
import mqtt
import pytest
from connection import YEAR_S, Connection
from production import PASSWORD, RECOMMENDED, SYS, Site, arrived
from relay import Relay
from seed import IS_LONG

RIGHTS = 'user billing\ntopic read #\nuser shop\ntopic write #\n'
THROTTLE = shlex.split(manual.example('throttle-shared-topic'))[-1]
WATCHDOG = shlex.split(manual.example('recommended-client'))[-1]
ALARM = shlex.split(manual.examples('tutorial-becomes')[0])[-1]
ORDERS = manual.example('passing-topics').strip()
SENSORS = [
    {'model': 'A', 'channel': 1, 'id': 49},
    {'model': 'A', 'channel': 2, 'id': 49},
    {'model': 'B', 'channel': 1, 'id': 49},
    {'model': 'C', 'id': 7},
    {'model': 'C', 'id': 8},
    {'model': 'C', 'channel': 7},
]

FAULTS = ['cut', 'reload', 'restart', 'crash']
SERIES = [' '.join(faults) for faults in product(FAULTS[1:], repeat=3)] if IS_LONG else []

each_fault = pytest.mark.parametrize('fault', FAULTS)
each_format = pytest.mark.parametrize('has_properties', [False, True], ids=['JSON', 'User Properties'])


class Reader:
    """Connects through a network of its own, and subscribes at each connection, as mosquitto_sub does."""

    def __init__(self, plant, name, subscription, keeps_session):
        self.plant, self.name, self.subscription, self.keeps_session = plant, name, subscription, keeps_session
        self.network = Relay(plant.broker.address)
        self.connect()

    def connect(self):
        session = {'expiry_s': YEAR_S * self.keeps_session, 'clean_start': not self.keeps_session}
        self.client = Connection(self.network.port, self.name, 'billing', password=PASSWORD, **session)
        self.client.subscribe(self.subscription, int(self.keeps_session))

    def reports(self):
        """The fields of each message since the last call. Reconnects if it must."""
        with suppress(ConnectionError):
            return self.take()
        self.connect()  # what it has not acknowledged is lost with the connection
        return self.take()

    def take(self):
        messages = arrived(self.client)
        self.client.ping()  # the broker has the acknowledgements
        return [self.fields(message) for message in messages]

    def fields(self, message):
        if self.plant.has_properties:
            return {name.decode(): json.loads(text) for name, text in message.properties.items()}
        return json.loads(message.payload)


class Plant(Site):
    def __init__(self, has_properties=False, setting=''):
        super().__init__(setting, RECOMMENDED)
        self.add_rights(RIGHTS)
        self.reload()
        self.has_properties = has_properties

    def reader(self, name, subscription, keeps_session=True):
        if self.has_properties:
            subscription = re.sub(r'(?<=[:,&])\.', '', subscription)
        return Reader(self, name, subscription, keeps_session)

    def publish(self, reports):
        """Each is a topic and its fields. With User Properties, the payload is empty."""
        packets = [
            (
                mqtt.publication(topic, b'', [(name, json.dumps(value)) for name, value in fields.items()])
                if self.has_properties
                else mqtt.publication(topic, json.dumps(fields).encode())
            )
            for topic, fields in reports
        ]
        self.connect('shop', expiry_s=0).ping(b''.join(packets))

    def wait(self, seconds):
        self.broker.pass_time(1000 * seconds)
        arrived(self.connect('monitor', expiry_s=0))

    def save(self):
        self.broker.process.send_signal(signal.SIGUSR1)
        self.wait(0)

    def suffer(self, fault, readers):
        """A cut comes in the middle of each reader's next message."""
        if fault == 'cut':
            for reader in readers:
                reader.network.cut_after(20)
        elif fault == 'crash':
            self.broker.kill()
            self.start()
        else:
            {'reload': self.reload, 'restart': self.restart}[fault]()

    def counter(self, name):
        self.wait(11)
        monitor = self.connect('monitor', expiry_s=0)
        monitor.subscribe(SYS + name)
        return int(arrived(monitor)[-1].payload)


# ---- Throttling ----


def readings(t):
    return [sensor | {'t': t} for sensor in SENSORS]


@each_format
@each_fault
def test_each_sensor_gets_its_last_value_through_unless_the_page_says_otherwise(fault, has_properties):
    plant = Plant(has_properties)
    topic = THROTTLE.partition('?')[0]
    kept, plain = plant.reader('kept', THROTTLE), plant.reader('plain', THROTTLE, keeps_session=False)
    plant.save()
    plant.publish((topic, reading) for t in (1, 2, 3) for reading in readings(t))
    assert kept.reports() == plain.reports() == readings(1)

    plant.suffer(fault, [kept, plain])
    plant.wait(61)
    assert kept.reports() == ([] if fault == 'crash' else readings(3))
    assert plain.reports() == (readings(3) if fault == 'reload' else [])

    plant.wait(61)
    plant.publish((topic, reading) for t in (4, 5) for reading in readings(t))
    assert kept.reports() == plain.reports() == readings(4)


def test_a_weather_station_needs_partial():
    plant = Plant()
    whole, partial = plant.reader('whole', THROTTLE), plant.reader('partial', THROTTLE + '&partial')
    reports = [SENSORS[0] | fields for fields in ({'t': 1}, {'rain': 2}, {'t': 3})]
    plant.publish((THROTTLE.partition('?')[0], report) for report in reports)
    plant.wait(61)
    assert (whole.reports(), partial.reports()) == (reports[::2], reports)


def test_changed_sees_a_user_property_only_by_name():
    plant = Plant(has_properties=True)
    bare, named = plant.reader('bare', 'lamp?changed'), plant.reader('named', 'lamp?changed:state')
    for state in 1, 1, 2:
        plant.connect('shop', expiry_s=0).ping(mqtt.publication('lamp', b'x', [('state', str(state))]))
    assert (bare.reports(), named.reports()) == ([{'state': 1}], [{'state': 1}, {'state': 2}])


def test_production_keeps_the_topics_of_gateways_apart():
    plant = Plant()
    reader = plant.reader('reader', 'gateway/%2B?changed:.value&per:.value&refresh:2s')
    plant.publish((f'gateway/{name}', {'value': 1}) for name in 'aab')
    assert len(reader.reports()) == 2


# ---- Alarms ----


def freezers(**temperatures):
    return [(f'freezer/{name}', {'name': name, 't': t}) for name, t in temperatures.items()]


def names(reader):
    return {report['name'] for report in reader.reports()}


@each_format
@pytest.mark.parametrize('faults', FAULTS + SERIES)
def test_each_copy_gets_the_alarms_of_the_warm_and_the_dead_and_no_others(faults, has_properties):
    plant = Plant(has_properties)
    alarms = [plant.reader(f'alarm-{n}', ALARM) for n in (1, 2)]
    watchdogs = [plant.reader(f'watchdog-{n}', WATCHDOG) for n in (1, 2)]
    plant.save()
    plant.publish(freezers(good=-18, early=-18, late=-18, dead=-18))
    plant.publish(freezers(early=-5))
    for reader in alarms:
        reader.client.ping()  # this alarm is sent, but not acknowledged, when the fault comes
    for fault in faults.split():
        plant.suffer(fault, alarms + watchdogs)
    plant.wait(600)
    plant.publish(freezers(good=-18, late=-5) + [('freezer/early', {'name': 'early'})])
    plant.wait(301)
    for reader in alarms:
        assert names(reader) == {'early', 'late'}
    for reader in watchdogs:
        assert names(reader) == {'dead'}
    assert all(reader.network.has_cut.is_set() == (faults == 'cut') for reader in alarms + watchdogs)


def test_a_copy_with_the_same_identifier_takes_the_alarms_away():
    plant = Plant()
    first = plant.reader('freezer-alarms', WATCHDOG)
    plant.publish(freezers(dead=-18))
    copy = plant.reader('freezer-alarms', WATCHDOG)
    plant.wait(901)
    assert (names(copy), names(first)) == ({'dead'}, set())


ROOM = 100
PER = ORDERS[ORDERS.index('&per:') :]


def pass_orders(plant, subscription):
    """Returns a reader with room for ROOM topics, when more orders than that have come and gone."""
    reader = plant.reader('pager', WATCHDOG)
    reader.client.subscribe(subscription, 1)
    plant.publish(freezers(old=-18))
    for month in range(3):
        plant.publish((f'order/{month}-{n}', {'state': 'new', 't': 1}) for n in range(ROOM // 2))
        for seconds in 61, 30 * 86400, 61:
            plant.wait(seconds)
            while reader.reports():
                pass
    return reader


@pytest.mark.parametrize(
    'subscription, is_remedied',
    [
        (ORDERS, True),
        (ORDERS.removesuffix(PER), False),
        ('order/%2B?changed:.state&refresh:1d', True),
        ('order/%2B?becomes&refresh:1d&.state=new', False),
        (f'order/%2B?becomes{PER}&.state=new', True),
        (f'order/%2B?becomes{PER}&skip:first&.state=done', True),
        (f'order/%2B?every:1m&only:.t{PER}', True),
        (f'order/%2B?every:1m&mean:.t{PER}', True),
    ],
)
def test_topics_that_never_return_leave_room_for_a_watchdog(subscription, is_remedied):
    plant = Plant(setting=f'plugin_opt_max_topics_per_client {ROOM}')
    reader = pass_orders(plant, subscription)
    plant.publish(freezers(new=-18))
    plant.wait(901)
    assert names(reader) == {'new'}
    assert (plant.counter('messages/beyondLimit') == 0, plant.counter('problems')) == (is_remedied, 0)


@pytest.mark.parametrize('per', [PER, ''], ids=['with per', 'without'])
def test_the_remedy_leaves_room_for_other_clients_when_the_orders_are_restored(per):
    plant = Plant(setting=f'plugin_opt_max_topics {ROOM}')
    pass_orders(plant, f'order/%2B?becomes{per}&skip:first&.state=done')
    other = plant.reader('other', WATCHDOG.replace('freezer', 'cooler'))
    plant.restart()
    plant.publish([('cooler/new', {'name': 'new'})])
    plant.wait(901)
    assert names(other) == ({'new'} if per else set())


@pytest.mark.parametrize(
    'subscription, state, delivered',
    [(ORDERS, 'new', 'forgotten'), (f'order/%2B?becomes{PER}&skip:first&.state=done', 'done', 'recent')],
    ids=['changed repeats', 'skip:first misses'],
)
def test_a_forgotten_order_counts_as_new(subscription, state, delivered):
    plant = Plant(setting=f'plugin_opt_max_topics_per_client {ROOM}')
    reader = pass_orders(plant, subscription)
    orders = {'recent': 'order/2-40', 'forgotten': 'order/0-0'}
    plant.publish((topic, {'name': name, 'state': state}) for name, topic in orders.items())
    assert names(reader) == {delivered}
