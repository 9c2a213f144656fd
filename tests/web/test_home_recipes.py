# SPDX-License-Identifier: BSD-3-Clause
"""The manual's advice for Home Assistant, on a real broker. Its entities must end on the same states as without a filter."""

import itertools
import json
import os
import re
import signal
import subprocess

import manual
import pytest
from home_assistant import CLIMATE, LEAK, PASSWORD, PLUG, ZIGBEE, Entity, House, config_file, use_zigbee_devices


def config_for(topic, filter):
    return config_file(
        json.dumps({'name': 'r', 'for': "$username = 'homeassistant'", 'topic': topic, 'filter': filter})
    )


def recipe(program):
    [row] = [row for row in manual.example('default-recipes').splitlines() if row.startswith(f'| {program} |')]
    return config_for(*manual.code_spans(row)[:2])


# ---- fewer messages ----


def test_zigbee2mqtt():
    first_example = manual.example('first-default-filter').replace('telegraf', 'homeassistant')
    for config in (manual.example('ha-zigbee'), first_example):
        house = House(config, ZIGBEE)
        use_zigbee_devices(house)
        house.check_throttled()


def test_entry_for_a_trigger_on_all_topics():
    house = House(manual.example('ha-zigbee').replace('zigbee2mqtt/+', 'zigbee2mqtt/#'), ZIGBEE)
    for client in (house.home, house.twin):
        client.connection.subscribe('zigbee2mqtt/#')
    use_zigbee_devices(house)
    house.check_throttled()


def test_plug_shows_a_short_peak():
    power = Entity('measurement', 'power', (PLUG,))
    house = House(config_file(manual.example('ha-plug')), [power, Entity('state', 'state', (PLUG,))])
    for state, watts in [('ON', 3), ('ON', 4)] * 10 + [('ON', 2000), ('ON', 3), ('OFF', 3)] + [('OFF', 0)] * 13:
        house.report(PLUG, {'state': state, 'power': watts})
        assert abs(house.home.history[power][-1] - watts) < 20
        house.wait(5)
    house.check_throttled()


def check_tasmota(config, period_s=300):
    """A lamp is switched just after each twelfth report."""
    lamp = Entity('state', 'POWER', ('tele/lamp/STATE', 'stat/lamp/RESULT'))
    house = House(config, [lamp, Entity('state', '', ('tele/lamp/LWT',))])
    house.report('tele/lamp/LWT', 'Online')
    uptimes = itertools.count(step=period_s)
    for before, after in (('OFF', 'ON'), ('ON', 'OFF')):
        for uptime in itertools.islice(uptimes, 12):
            house.wait(period_s)
            noise = {'Time': str(uptime), 'UptimeSec': uptime, 'Wifi': {'RSSI': uptime % 7}}
            house.report('tele/lamp/STATE', {'POWER': before, **noise})
        house.report('stat/lamp/RESULT', {'POWER': after})
        house.wait(1)
    house.report('tele/lamp/LWT', 'Offline')
    return house


def test_tasmota():
    check_tasmota(recipe('Tasmota')).check_throttled()


def test_filter_of_the_uplink():
    [filter] = re.findall(r'^subscribe = .*\?(.*)', (manual.ROOT / 'examples/uplink/uplink.ini').read_text(), re.M)
    config = config_for('#', filter.replace('only:', 'only:.Time,.Wifi,'))
    check_tasmota(config, period_s=5).check_last_states()
    house = House(config, ZIGBEE)
    use_zigbee_devices(house)
    house.check_throttled()


def test_every_is_overtaken_by_another_topic():
    with pytest.raises(AssertionError, match=r"has had \['OFF', 'ON', 'OFF'\]"):
        check_tasmota(config_for('tele/+/STATE', 'every:1h&only:.Time,.UptimeSec,.Wifi'))


def test_shelly():
    status, flood, events = 'shelly/status/switch:0', 'shelly/status/flood:0', 'shelly/events/rpc'
    entities = [
        Entity('state', 'output', (status,)),
        Entity('measurement', 'apower', (status,)),
        Entity('state', 'alarm', (flood,)),
        Entity('event', 'params.events', (events,)),
        Entity('state', '', ('shelly/online',)),
    ]
    house = House(recipe('Shelly'), entities)
    house.report('shelly/online', 'true')
    for is_on in (False, True, False, True):
        house.report(events, {'params': {'events': [{'event': 'single_push'}]}})
        house.report(flood, {'id': 0, 'alarm': is_on})
        for i in range(20):
            house.report(status, {'id': 0, 'output': is_on, 'apower': i, 'aenergy': {'total': i}})
            house.wait(1)
    house.report('shelly/online', 'false')
    house.wait(60)
    house.check_throttled()


def test_meter_of_the_add_on():
    meter = 'tele/meter/SENSOR'
    config = manual.example('addon-meter').replace("'ha'", "'homeassistant'")
    house = House(config, [Entity('measurement', 'ENERGY.Power', (meter,))])
    for watts in range(25):
        house.report(meter, {'ENERGY': {'Power': watts}})
        house.wait(1)
    house.wait(10)
    house.check_throttled()


def test_frigate_reports_each_person_once():
    house = House(recipe('Frigate'), [])
    house.home.connection.subscribe('frigate/events')
    for name, label in [('a', 'person'), ('b', 'car'), ('c', 'person')] * 2:
        house.devices.publish('frigate/events', json.dumps({'after': {'id': name, 'label': label}}))
    house.home.connection.send()
    assert [json.loads(payload)['after']['id'] for _, payload in house.home.connection.inbox] == ['a', 'c']


@pytest.mark.parametrize(
    'program, topic, payload, path',
    [
        ('ChirpStack', 'application/a/device/d/event/up', '{"object":%s,"deviceInfo":{"devEui":"d"}}', 'temperature'),
        ('The Things Network', 'v3/a/devices/d/up', '{"uplink_message":{"decoded_payload":%s}}', ''),
    ],
    ids=['ChirpStack', 'TTN'],
)
def test_adapted_template(program, topic, payload, path):
    sensor = Entity('measurement', path, (topic,))
    house = House(recipe(program), [sensor])
    for readings in ('{"temperature":21.5}', '{"temperature":0}', '{"battery":3}'):
        house.report(topic, payload % readings)
    assert [float(value) for value in house.home.history[sensor]] == [21.5, 0]


# ---- alarms ----

WET, DRY = '{"water_leak": true}', '{"water_leak": false}'
LEAK_ALARM = f'$alarm/quiet/{LEAK}: {WET}'


def house_with_alarm(filter='silent:2h', more='', **options):
    entry = manual.example('ha-bridge-entry').replace('silent:2h', filter)
    bridge = manual.example('ha-bridge').replace(':1883', ':{port}') + more
    return House(config_file(entry), ZIGBEE, bridge, manual.example('ha-automation'), **options)


def test_watchdog_beside_live_entities():
    house = house_with_alarm()
    use_zigbee_devices(house)
    house.check_last_states()
    house.restart_broker()
    house.broker.process.send_signal(signal.SIGHUP)
    house.wait(3600)
    house.report(CLIMATE, {'temperature': 5})
    assert house.home.take_notifications() == []
    house.wait(3620)
    topics = sorted(text.split(':')[0] for text in house.home.take_notifications())
    assert topics == [f'$alarm/quiet/zigbee2mqtt/{name}' for name in ('button', 'leak', 'plug')]


def test_ended_alarm_does_not_fire_at_a_reconnect():
    house = house_with_alarm('becomes&.water_leak=true')
    house.report(LEAK, WET, retain=True)
    assert house.home.take_notifications() == [LEAK_ALARM]
    house.restart_broker()
    assert house.home.take_notifications() == [LEAK_ALARM]
    house.report(LEAK, DRY, retain=True)
    house.home.reconnect()
    house.restart_broker()
    assert house.home.take_notifications() == []


def test_reminder_replaces_an_alarm_of_the_downtime():
    house = house_with_alarm('becomes&refresh:10m&.water_leak=true')
    house.home.connection.close()
    house.devices.publish(LEAK, WET, retain=True)
    house.await_broker()
    house.home.reconnect()
    house.wait(600)
    assert house.home.take_notifications() == []
    house.report(LEAK, WET, retain=True)
    assert house.home.take_notifications() == [LEAK_ALARM]


def test_alarm_with_passwords_and_an_acl(tmp_path):
    passwords = tmp_path / 'passwords'
    passwords.write_text(''.join(f'{user}:{PASSWORD}\n' for user in ('alarms', 'homeassistant', 'devices')))
    passwords.chmod(0o600)
    subprocess.run([os.path.join(os.environ['MOSQUITTO_BIN'], 'mosquitto_passwd'), '-U', passwords], check=True)
    house = house_with_alarm(
        'becomes&.water_leak=true',
        more=manual.example('ha-bridge-login') + 'plugin_opt_per_topic true\n',
        access=f'password_file {passwords}\nacl_file {{folder}}/acl\n',
        files=[('acl', manual.example('ha-acl') + 'user devices\ntopic readwrite #\n')],
    )
    house.report(LEAK, WET, retain=True)
    house.restart_broker()
    house.report(LEAK, DRY, retain=True)
    house.home.reconnect()
    assert house.home.take_notifications() == [LEAK_ALARM] * 2
