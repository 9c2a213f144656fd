# SPDX-License-Identifier: BSD-3-Clause
"""What Filters, Clients, Bridges and Production say about filters on retained state, and the first bridge."""

import json
import re

import manual
from brokers import reserve_port
from cases import to_close
from plugin_broker import PluginBroker

SETTINGS = 'plugin_opt_retained filter\n'
RETAIN_HANDLING_1 = 0x10


def state(site, status):
    return json.dumps({'site': site, 'status': status}).encode()


def report(broker, device, payload, **options):
    broker.publisher.publish(f'plant/{device}/state', payload, retain=True, qos=1, **options)


def update(table, client):
    """Like a simple page, which shows whatever arrives."""
    for message in client.messages():
        table[message.topic.split('/')[1]] = message.payload
    return {device: payload for device, payload in table.items() if payload}


def fresh_table(broker, subscription='plant/+/state'):
    return update({}, broker.add_client('fresh', subscription, expiry_s=0, clean_start=True))


def switch(broker, enabled):
    broker.write_config({'enabled': enabled})
    broker.reload_files()


def test_a_filter_on_the_status_keeps_recovered_and_deleted_devices():
    broker = PluginBroker(SETTINGS)
    client = broker.add_client('page', 'plant/+/state?.status=fault')
    for device, later in ('1', state('north', 'ok')), ('2', b''):
        report(broker, device, state('north', 'fault'))
        report(broker, device, later)
    assert list(update({}, client)) == ['1', '2']
    assert fresh_table(broker, 'plant/+/state?.status=fault') == {}


def test_only_a_filter_that_asks_for_deletions_gets_them():
    broker = PluginBroker(SETTINGS)
    plain = broker.add_client('plain', 'offers/%2B?.region=north')
    asking = broker.add_client('asking', manual.example('filters-deletions').strip())
    north = b'{"region":"north"}'
    for topic, payload in ('offers/1', north), ('offers/2', b'{"region":"south"}'):
        broker.publisher.publish(topic, payload, b'', retain=True, qos=1)
    assert [message.payload for message in plain.messages()] == [north]
    assert [message.payload for message in asking.messages()] == [north, b'', b'']


def test_a_changed_filter_judges_no_queued_message_and_gets_retained_ones_only_with_retain_handling_0():
    broker = PluginBroker(SETTINGS)
    broker.add_client('page', 'plant/+/state?.site=north').leave()
    for site in 'north', 'south', 'west':
        report(broker, site, state(site, 'ok'))
    client = broker.add_client('page')
    client.subscribe('plant/+/state?.site=south', 1 | RETAIN_HANDLING_1)
    assert list(update({}, client)) == ['north']
    client.subscribe('plant/+/state?.site=west', 1)
    assert list(update({}, client)) == ['west']


def test_a_table_is_right_after_a_bypass_if_it_is_rebuilt_or_tests_the_fields():
    broker = PluginBroker(SETTINGS, config={})
    subscription = 'plant/+/state?.site=north'
    client = broker.add_client('page', subscription)
    switch(broker, 'bypass')
    report(broker, '1', state('north', 'fault'))
    report(broker, '2', state('south', 'fault'))
    switch(broker, True)
    report(broker, '1', state('north', 'ok'))
    report(broker, '2', state('south', 'ok'))
    table = update({}, client)
    right = {'1': state('north', 'ok')}
    assert table == right | {'2': state('south', 'fault')}
    assert {device: row for device, row in table.items() if json.loads(row)['site'] == 'north'} == right
    client.subscribe(subscription, 1)
    assert update({}, client) == right


class Bridged:
    """An edge that fetches from a hub with the `topic` line `line`."""

    def __init__(self, line, hub_settings=''):
        port, lock = reserve_port()
        to_close.append(lock.close)
        self.hub = PluginBroker(f'{SETTINGS}{hub_settings}listener {port} 127.0.0.1', config={})
        self.hub.publisher.publish('end', b'1', retain=True, qos=1)
        self.edge = PluginBroker(
            f'connection hub\naddress 127.0.0.1:{port}\nbridge_protocol_version mqttv50\nnotifications false\n'
            f'bridge_session_expiry_interval 157680000\n{line}\ntopic end in 1',
            plugin=None,
        )
        self.reader = self.edge.add_client('reader', 'plant/+/state', 'end')
        self.read_to_end()

    def read_to_end(self):
        while not any(message.topic == 'end' for message in self.reader.inbox):
            self.reader.read()
        return [message.payload for message in self.reader.messages() if message.topic != 'end']

    def crossed(self):
        """The payloads that have reached the edge since the last call."""
        self.hub.publisher.publish('end', b'1', qos=1)
        return self.read_to_end()


def test_the_first_bridge_fetches_what_has_matched_during_an_outage():
    port, lock = reserve_port()
    to_close.append(lock.close)
    plant = PluginBroker(
        f'log_type all\n{manual.example("first-bridge-remote")}\nlistener {port} 127.0.0.1',
        acl=manual.example('first-bridge-acl') + '\nuser ann\ntopic #\n',
    )
    bridge = manual.example('first-bridge').replace('plant.example.net:1883', f'127.0.0.1:{port}')
    office = PluginBroker(bridge, plugin=None)
    office.add_client('reader', 'plant/#').leave()
    while 'Sending SUBACK to office' not in plant.log():
        office.settle()
    office.stop()
    for topic, payload in re.findall(r"-t (\S+) -m '(.*)'", manual.example('first-bridge-try')):
        plant.publisher.publish(topic, payload.encode(), qos=0)
    plant.settle()
    office.start()
    reader = office.add_client('reader')
    while not reader.inbox:
        reader.read()
    printed = [f'{message.topic} {message.payload.decode()}' for message in reader.messages()]
    assert printed == manual.example('first-bridge-output').splitlines()


def test_a_bridge_follows_recoveries_and_deletions_by_a_fixed_field():
    pair = Bridged(manual.example('bridge-fixed-fields'))
    for device, site in ('1', 'north'), ('2', 'north'), ('3', 'south'):
        report(pair.hub, device, state(site, 'fault'))
    report(pair.hub, '1', state('north', 'ok'))
    report(pair.hub, '2', b'')
    pair.crossed()
    assert fresh_table(pair.edge) == {'1': state('north', 'ok')}


def test_an_edge_keeps_the_states_that_a_bypass_has_let_through_until_they_are_deleted_there():
    pair = Bridged(manual.example('bridge-fixed-fields'))
    switch(pair.hub, 'bypass')
    report(pair.hub, '3', state('south', 'fault'))
    switch(pair.hub, True)
    report(pair.hub, '3', state('south', 'ok'))
    pair.crossed()
    assert fresh_table(pair.edge) == {'3': state('south', 'fault')}
    report(pair.edge, '3', b'')
    assert fresh_table(pair.edge) == {}
    assert fresh_table(pair.hub) == {'3': state('south', 'ok')}


def test_changed_saves_repeats_and_compares_only_payloads():
    pair = Bridged(manual.example('bridge-fixed-fields').replace('?', '?changed&'))
    fault, ok = state('north', 'fault'), state('north', 'ok')
    for payload in fault, fault, ok, ok, b'', ok:
        report(pair.hub, '1', payload)
    report(pair.hub, '1', ok, properties=[('firmware', '2')])
    pair.hub.publisher.publish('plant/button/state', b'pressed', b'pressed', qos=1)
    assert pair.crossed() == [fault, ok, b'', ok, b'pressed']
    assert fresh_table(pair.edge) == {'1': ok}


def test_stateless_refuses_changed():
    line = manual.example('bridge-fixed-fields').replace('?', '?changed&')
    pair = Bridged(line, 'plugin_opt_delivery_options stateless\n')
    report(pair.hub, '1', state('north', 'ok'))
    assert pair.crossed() == []
    assert 'stateless' in pair.hub.log()
