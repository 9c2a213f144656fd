# SPDX-License-Identifier: BSD-3-Clause
"""Jobs of a household and of a farm, done in the web console with clicks and typed numbers alone.

A real client then subscribes to what was copied, on a broker whose clocks the test moves.
"""

import json
import os
from collections.abc import Callable

import pytest
from broker import Broker, Client
from page import (
    IS_LONG,
    browser,
    check_accessibility,
    choose_target,
    has_value,
    open_editor,
    open_snippets,
    save_picture,
    says,
    snippet,
    start,
    texts,
    try_filter,
)
from user import Keyboard, Message, Mouse, Step, check_steps, open_house, settle
from webdriver import ENTER, ESCAPE, RIGHT

pytestmark = pytest.mark.usefixtures('console')


def door(battery: int = 14, contact: bool = True, linkquality: int = 90, name: str = 'door') -> Message:
    return f'zigbee2mqtt/{name}', json.dumps({'battery': battery, 'contact': contact, 'linkquality': linkquality})


def plug(power: int, name: str = 'washer') -> Message:
    return f'tele/{name}/SENSOR', '{"ENERGY":{"Total":12.5,"Power":%s}}' % power


def leak(is_wet: bool | None, name: str = 'cellar/leak') -> Message:
    return f'zigbee2mqtt/{name}', json.dumps({'battery': 100, 'water_leak': is_wet})


def climate(temperature: float, name: str = 'freezer') -> Message:
    return f'zigbee2mqtt/{name}', json.dumps({'battery': 70, 'temperature': temperature})


def esphome(state: object, name: str = 'temperature') -> Message:
    return f'attic/sensor/{name}/state', str(state)


def radio(number: int, temperature: float) -> Message:
    return 'rtl_433/events', json.dumps({'id': number, 'temperature_C': temperature})


# fmt: off
HOUSE = [
    door(), door(80, name='window'), plug(1840), plug(88, 'fridge'), ('tele/washer/LWT', 'Online'),
    ('stat/tv/POWER', 'OFF'), leak(False), leak(None), climate(-19.5), climate(21, 'kitchen'), esphome(18.2),
    esphome(18.4), esphome('unavailable'), esphome(-59, 'wifi'), radio(77, 11.5), radio(12, 3), radio(12, 3.5),
    radio(77, 11.6),
]
# fmt: on


# ---- what the user does, and what a client then gets ----


def low_battery(user: Mouse) -> list[Step]:
    user.value('battery=14', 'battery: 14')
    user.type('#threshold', '20')
    user.type('[data-choice=ends] input', '25')
    user.choose('ends')
    says('#parts', 'warn once × ends only at 25 × .battery is below 20')
    return [
        ([door(21), door(20), plug(3)], 1, []),
        (
            [door(19), door(20), door(18), door(5, name='cellar/door'), door(17)],
            1,
            [door(19), door(5, name='cellar/door')],
        ),
        ([door(25), door(19)], 1, [door(19)]),
    ]


def leak_with_reminder(user: Mouse) -> list[Step]:
    """The battery alarm is still in the editor, and the sensor reports null just now."""
    user.value('cellar/leak', 'water_leak: null')
    user.choose('remind', answer='new')
    says('#replaces', 'would replace %23?becomes&by:5&.battery<20, which you copied before')
    return [
        ([leak(False), leak(None), door()], 1, []),
        ([leak(True), leak(True), leak(True, 'sink')], 3599, [leak(True), leak(True, 'sink')]),
        ([leak(True)], 2, []),
        ([leak(True)], 1, [leak(True)]),
    ]


def only_changes(user: Mouse) -> list[Step]:
    user.value('battery=14', 'linkquality')
    user.click('[name=scope][value="zigbee2mqtt/+"]')
    user.choose('ignore', answer='new')
    assert browser.text('#replaces') == '', 'it has other topics'
    return [
        ([door(), door(name='window'), plug(3)], 1, [door(), door(name='window')]),
        ([door(linkquality=84), door(linkquality=87)], 1, []),
        ([door(contact=False), door(13, contact=False)], 1, [door(contact=False), door(13, contact=False)]),
    ]


def washer_finished(user: Mouse) -> list[Step]:
    user.new_filter()
    user.value('Power=1840', 'Power: 1840')
    user.type('#threshold', '5')
    user.choose('finished')
    return [
        ([plug(0)], 600, []),  # it is idle
        ([plug(1840), plug(2), plug(88, 'fridge'), plug(0, 'fridge')], 120, []),  # a pause
        ([plug(400), plug(1)], 179, []),
        ([], 2, [plug(1)]),
        ([plug(0)], 600, []),
    ]


def plug_quiet(user: Mouse) -> list[Step]:
    user.new_filter()
    user.topic('Power=88')
    user.click('#topic-menu')
    user.type('[data-choice=quiet] input', '10')
    user.choose('quiet')
    return [
        ([plug(88, 'fridge'), plug(0)], 599, []),
        ([plug(89, 'fridge')], 599, []),
        ([], 2, [plug(89, 'fridge')]),
        ([], 3600, []),
    ]


def mean_power(user: Mouse) -> list[Step]:
    user.new_filter()
    user.value('Power=88', 'Power: 88')
    says('#scopes', 'tele/+/SENSOR 2')
    user.click('[name=scope][value="tele/+/SENSOR"]')
    user.choose('mean')
    return [
        ([plug(0), plug(88, 'fridge'), door()], 1000, [plug(0), plug(88, 'fridge')]),
        ([plug(2000)], 6, []),
        ([plug(0)], 54, [plug(200)]),
    ]


def door_left_open(user: Mouse) -> list[Step]:
    user.new_filter()
    user.value('battery=14', 'contact')
    user.click('[name=relation][value="!="]')
    user.choose('lasted')
    user.value('battery=14', 'contact')  # ten minutes are too long
    assert texts('#menu [aria-current]') == ['Use this in the present alarm', 'Warn when it has lasted']
    user.type('[data-choice=lasted] input', '5')
    user.choose('lasted')
    return [
        ([door(), door(contact=False, name='window')], 600, []),
        ([door(contact=False)], 299, []),
        ([], 2, [door(contact=False)]),
    ]


def one_opening_a_minute(user: Mouse) -> list[Step]:
    user.new_filter()
    user.value('battery=14', 'contact')
    user.click('[name=relation][value="!="]')
    user.choose('condition')
    user.value('battery=14', 'contact')
    user.type('[data-choice=cooldown] input', '1')
    user.choose('cooldown')
    opened = door(contact=False)
    return [([door(), opened, door(), opened], 60, [opened]), ([opened], 1, [opened])]


def dead_band(user: Mouse) -> list[Step]:
    user.new_filter()
    user.value('unavailable', 'unavailable')
    browser.wait('document.querySelectorAll("#plot-card:not([hidden]) circle").length == 2')
    user.type('[data-choice=changed] input', '0,5')
    user.choose('changed')
    return [
        ([esphome(18.2), esphome(18.6), esphome(-60, 'wifi'), door(), esphome(18.8)], 1, [esphome(18.2), esphome(18.8)])
    ]


def one_radio_sensor(user: Mouse) -> list[Step]:
    user.new_filter()
    user.value('rtl_433', 'id: 77')
    user.choose('condition')
    line = browser.wait(
        'document.querySelectorAll("#plot circle").length == 4 && document.querySelector("#plot .raw").getAttribute("d")'
    )
    assert line.count('M') == 2, 'each sensor has its own line'
    user.click('#topic-menu')
    says('#each-row', 'For each none id 2')
    user.choose('every')
    return [
        ([radio(12, 3), radio(77, 11), radio(77, 11.5), radio(77, 12), radio(12, 4)], 59, [radio(77, 11)]),
        ([], 2, [radio(77, 12)]),
    ]


def warm_freezer(user: Mouse) -> list[Step]:
    user.new_filter()
    user.value('freezer', 'temperature')
    user.click('[name=relation][value=">"]')
    user.type('#threshold', '-15,5')
    user.choose('once')
    return [
        ([climate(-19), climate(21, 'kitchen'), climate(-16)], 1, []),
        ([climate(-15), climate(-9)], 1, [climate(-15)]),
    ]


JOBS: dict[Callable[[Mouse], list[Step]], str] = {
    low_battery: '%23?becomes&by:5&.battery<20',
    leak_with_reminder: '%23?becomes&refresh:1h&.water_leak=true',
    only_changes: 'zigbee2mqtt/%2B?changed&except:.linkquality',
    washer_finished: 'tele/washer/SENSOR?becomes:3m&skip:first&.ENERGY.Power<5',
    plug_quiet: 'tele/fridge/SENSOR?silent:10m',
    mean_power: 'tele/+/SENSOR?every:1m&mean:.ENERGY.Power&only:.ENERGY.Power',
    door_left_open: 'zigbee2mqtt/door?becomes:5m&.contact!=true',
    one_opening_a_minute: 'zigbee2mqtt/door?cooldown:1m&.contact!=true',
    dead_band: 'attic/sensor/temperature/state?changed:$payload&by:0.5',
    one_radio_sensor: 'rtl_433/events?every:1m&per:.id&.id=77',
    warm_freezer: 'zigbee2mqtt/freezer?becomes&.temperature>-15.5',
}


def test_many_jobs_in_one_visit() -> None:
    open_house(HOUSE)
    broker = start()
    for job, expected in JOBS.items():
        user = Keyboard() if job in (washer_finished, plug_quiet) else Mouse()  # each menu once by keyboard
        steps = job(user)
        subscription = user.copy()
        assert subscription == expected, subscription
        check_steps(broker, subscription, steps)
    open_snippets('Home Assistant')
    says('[data-name="1. Bridge"]', 'topic zigbee2mqtt/freezer in 1')
    choose_target('Node-RED')
    says('[data-name="Node-RED"]', 'switch off "Automatically unsubscribe when disconnecting"')
    says('[data-name="Node-RED"]', 'First set "plugin_opt_mqtt3 filter"')
    says('[data-name="Node-RED"]', 'Leave the protocol at MQTT V3.1.1')
    assert snippet('Node-RED') == '?becomes&.temperature>-15.5/zigbee2mqtt/freezer'


# ---- radio sensors. The field names are those in the documentation of each project ----

Uplink = Callable[[int, float, int], Message]  # of a sensor, with a temperature, in a round of reports


def chirpstack(sensor: int, temperature: float, turn: int) -> Message:
    eui = f'a84041000181c0{sensor:02}'
    return f'application/farm/device/{eui}/event/up', json.dumps(
        {
            'deduplicationId': f'6f1c-{sensor}-{turn}',
            'deviceInfo': {'applicationName': 'farm', 'deviceName': f'store {sensor}', 'devEui': eui},
            'devAddr': f'01ab00{sensor:02}',
            'fCnt': turn,
            'fPort': 2,
            'object': {'temperature': temperature},
            'rxInfo': [
                {
                    'gatewayId': '7276ff0039030716',
                    'uplinkId': 10 * turn + sensor,
                    'rssi': -91,
                    'snr': 7.5,
                    'channel': (sensor + turn) % 2 + 1,
                }
            ],
        }
    )


def things_network(sensor: int, temperature: float, turn: int) -> Message:
    return f'v3/farm@ttn/devices/store-{sensor}/up', json.dumps(
        {
            'end_device_ids': {
                'device_id': f'store-{sensor}',
                'application_ids': {'application_id': 'farm'},
                'dev_eui': f'A84041000181C1{sensor:02}',
            },
            'uplink_message': {
                'f_port': 2,
                'f_cnt': turn,
                'decoded_payload': {'temperature': temperature},
                'rx_metadata': [
                    {'gateway_ids': {'gateway_id': 'barn'}, 'rssi': -91, 'channel_index': (sensor + turn) % 2 + 1}
                ],
            },
        }
    )


def rtl_433(sensor: int, temperature: float, turn: int) -> Message:
    return 'rtl_433/barn/events', json.dumps(
        {
            'time': f'2026-05-04 08:{turn:02}:00',
            'model': 'Nexus-TH',
            'id': 40 + sensor,
            'channel': sensor % 2 + 1,
            'battery_ok': 1,
            'temperature_C': temperature,
        }
    )


def forwarded(uplink: Uplink, topic: str) -> Uplink:
    """All sensors on one topic."""
    return lambda *reading: (topic, uplink(*reading)[1])


def reports(uplink: Uplink, turn: int, *temperatures: float) -> list[Message]:
    return [uplink(sensor, temperature, turn) for sensor, temperature in enumerate(temperatures)]


def check_alarm_and_watchdog(broker: Broker, uplink: Uplink, row: str, scope: str, per: str) -> None:
    """The user leaves "For each" as it is, and `per` is what it should show."""
    user = Mouse()
    user.value(row, 'temperature')
    user.click(f'[name=scope][value="{scope}"]')
    user.click('[name=relation][value=">"]')
    user.type('#threshold', '6')
    has_value('[name=per]:checked', per)
    user.choose('once')
    check_steps(
        broker,
        snippet('Subscription'),
        [
            (reports(uplink, 0, 3, 3, 3), 1, []),
            (reports(uplink, 1, 7, 3, 3) + reports(uplink, 2, 8, 3, 3), 1, [uplink(0, 7, 1)]),
            (
                reports(uplink, 3, 9, 3, 7) + reports(uplink, 4, 3, 3, 8) + reports(uplink, 5, 7, 3, 8),
                1,
                [uplink(2, 7, 3), uplink(0, 7, 5)],
            ),
        ],
    )
    user.click('#topic-menu')
    user.click(f'[name=scope][value="{scope}"]')
    user.choose('quiet', answer='new')
    check_steps(
        broker,
        snippet('Subscription'),
        [
            (reports(uplink, 1, 3, 3, 3), 600, []),
            (reports(uplink, 2, 3, 3, 3), 600, []),
            (reports(uplink, 3, 3, 3), 600, [uplink(2, 3, 2)]),
            (reports(uplink, 4, 3, 3), 600, []),
        ],
    )
    user.new_filter()


def test_alarm_and_watchdog_for_each_radio_sensor() -> None:
    setups = [  # how often each sensor has reported so far, its row in the tree, the topics, and "For each"
        (chirpstack, 3, 'c000/', 'application/farm/device/+/event/up', ''),
        (forwarded(chirpstack, 'chirpstack'), 1, 'chirpstack', 'chirpstack', '.deviceInfo.devEui'),
        (forwarded(things_network, 'things'), 1, 'things', 'things', '.end_device_ids.dev_eui'),
        (rtl_433, 2, 'rtl_433', 'rtl_433/barn/events', '.id'),
    ]
    if IS_LONG:
        setups.append((things_network, 3, 'store-0/', 'v3/farm@ttn/devices/+/up', ''))
    open_house([message for uplink, n, *_ in setups for turn in range(n) for message in reports(uplink, turn, 3, 3, 3)])
    broker = start()
    for uplink, _, row, scope, per in setups:
        check_alarm_and_watchdog(broker, uplink, row, scope, per)


def probe(sensor: int, temperature: float, _turn: int) -> Message:
    return 'probes', json.dumps(
        {'sensor': 'DS18B20' if sensor else 'DHT22', 'id': f'28-0{sensor}', 'temperature': temperature}
    )


def thermometer(sensor: int, temperature: float, _turn: int) -> Message:
    return 'inputs', json.dumps({'data': {'channel': sensor, 'temperature': temperature}})


def test_alarms_for_probes_of_one_type_and_for_inputs() -> None:
    open_house(2 * (reports(probe, 0, 18, 18, 18) + reports(thermometer, 0, 18, 18, 18)))
    broker, user = start(), Mouse()
    user.topic('probes')
    user.click('#topic-menu')
    user.choose('quiet')
    check_steps(
        broker,
        user.copy(),
        [(reports(probe, 0, 18, 18, 18), 600, []), (reports(probe, 1, 18, 18), 600, [probe(2, 18, 0)])],
    )
    user.new_filter()
    user.value('inputs', 'temperature')
    user.click('[name=relation][value=">"]')
    user.type('#threshold', '22')
    user.choose('lasted')
    check_steps(broker, user.copy(), [(reports(thermometer, 0, 30, 18, 18), 599, []), ([], 2, [thermometer(0, 30, 0)])])


# ---- the menu ----


def choices() -> list[str]:
    return browser.run('return [...document.querySelectorAll("#menu[open] form")].map(row => row.dataset.choice)')


def test_menu_offers_what_fits() -> None:
    open_house(HOUSE)
    user = Mouse()
    for row, value, wanted in (
        (
            'battery=14',
            'battery',
            'condition once ends remind lasted finished while changed ignore cooldown every mean get',
        ),
        ('battery=14', 'contact', 'condition once remind lasted finished while changed ignore cooldown every get'),
        ('water_leak', 'water_leak', 'condition once remind lasted changed ignore cooldown every get'),
        ('$payload=OFF', 'OFF', 'condition once remind lasted finished while changed cooldown every'),
    ):
        user.value(row, value)
        assert choices() == wanted.split(), choices()
        browser.press(ESCAPE)
        assert value in browser.run('return document.activeElement.textContent'), 'the focus returns to the value'
    user.value('rtl_433', 'temperature_C')
    check_accessibility()
    user.click('[name=scope][value="#"]')
    user.click('[data-choice=mean] input')
    says(
        '#menu-preview',
        'It also delivers 11 topics without .temperature_C. %23?every:1m&mean:.temperature_C&only:.temperature_C&per:.id (12 topics, 1 with this field)',
    )
    user.click('[name=scope][value="rtl_433/events"]')
    user.click('[name=per][value=""]')
    user.click('[data-choice=mean] input')
    says('#menu-preview', 'It mixes the 2 sensors of this topic.')
    user.type('#threshold', '5')
    user.click('[data-choice=every] button')
    says('.has-question #question', 'It holds back all other messages. It mixes the 2 sensors of this topic.')
    user.click('#keep')
    user.type('[data-choice=mean] input', '0,5' + ENTER)
    says('#menu-hint .bad', 'Type a whole number')
    browser.press(ESCAPE)
    user.topic('$payload=OFF')
    browser.look(375, 740, 'dark')
    browser.run('document.querySelector("#topic-menu").click()')
    assert texts('#choices .code') == ['stat/tv/POWER', 'stat/+/POWER', 'stat/#', '#'], texts('#choices .code')
    check_accessibility()


def lit_while_pointing_at(name: str) -> list[str]:
    return browser.run(
        """document.querySelector(`[data-choice=${arguments[0]}] button`).focus();
        return [...document.querySelectorAll('#menu :is([data-control], form:has(input)):not(.dimmed, [hidden])')]
            .map(({dataset}) => dataset.control ?? dataset.choice)""",
        name,
    )


def test_menu_builds_what_it_shows() -> None:
    open_house(
        [
            ('store', json.dumps({'id': 7, 'temp °C': degrees, 'cells': [3.3, 3.1]}))
            for degrees in (3.1, 3.2, 'unavailable')
        ]
    )
    user = Mouse()
    says('#messages', '.temp °C=unavailable')
    user.value('store', 'temp °C')
    assert texts('#menu-title') == ['.temp °C'] == texts('#plot-field :checked')
    for name, lit in ('once', 'scope per if resolve'), ('condition', 'scope if'), ('every', 'scope per every'):
        assert lit_while_pointing_at(name) == lit.split(), (name, lit_while_pointing_at(name))
    user.click('[name=relation][value="="]')
    has_value('#threshold', 'unavailable')
    user.click('[name=relation][value=">"]')
    user.type('#threshold', '6')
    user.choose('every', answer='new-if')
    has_value('#filter', 'every:1m&.temp%20°C>6')
    says('#parts', '.temp °C is above 6')
    browser.send('POST', '/back')  # the visit's first step
    has_value('#filter', '')
    has_value('#topic', '#')

    try_filter('store', 'becomes&by:2&refresh:15s&.temp%20°C>6')
    settle()
    user.value('store', 'temp °C')
    assert lit_while_pointing_at('condition') == ['scope', 'per', 'if', 'resolve', 'ends', 'remind']
    user.type('#threshold', '8')
    user.type('[data-choice=remind] input', '40')
    user.click('[name=per][value=".id"]')
    user.choose('condition')
    has_value('#filter', 'becomes&by:4&refresh:40s&per:.id&.temp%20°C>8')

    user.value('store', '1: 3.1')
    user.click('[name=element][value=any]')
    user.type('#threshold', '3')
    user.choose('once', answer='new')
    has_value('#filter', 'becomes&per:.id&.cells[*]<3')


def test_conditions_on_the_same_element() -> None:
    def camera(*seen: tuple[str, float]) -> Message:
        return 'cam/door', json.dumps({'d': [{'label': label, 'conf': conf} for label, conf in seen]})

    open_house([camera(('person', 0.4), ('car', 0.9)), camera(('car', 0.5)), camera(('person', 0.9), ('car', 0.95))])
    user = Mouse()
    user.value('cam/door', 'person')
    user.click('[name=element][value=any]')
    user.choose('condition')
    says('#delivered', '2 would')
    user.row('#payload', 'conf')
    user.click('[name=relation][value=">"]')
    user.type('#threshold', '0.8')
    user.choose('condition', answer='add-same')
    says('#delivered', '1 would')
    says('#parts', "in the same element, .d[*].label is 'person' and .d[*].conf is above 0.8")


def test_new_filter_uncovers_the_values() -> None:
    open_house(HOUSE)
    browser.click('#uses-details summary')
    browser.find('#uses-details[open]')
    Mouse().new_filter()
    assert not browser.run('return document.querySelector("#uses-details").open')


def test_enter_builds_only_what_is_previewed() -> None:
    open_house(HOUSE)
    user = Mouse()
    user.value('battery=14', 'battery')
    user.type('[data-choice=remind] input', '5')
    box = browser.run('return document.querySelector("[data-choice=every]").getBoundingClientRect()')
    browser.command('Input.dispatchMouseEvent', type='mouseMoved', x=box['x'] + 50, y=box['y'] + 10)
    says('#menu-result', 'every:1m')
    browser.press(ENTER)
    # The preview returns to the row with the focus.
    assert choices() and texts('#menu-result') == ['%23?becomes&refresh:5h&.battery<14']
    browser.press(ENTER)
    has_value('#filter', 'becomes&refresh:5h&.battery<14')


def test_choice_asks_before_it_joins_or_replaces() -> None:
    open_house(HOUSE)
    user = Mouse()
    try_filter('#', 'becomes&.battery<20')
    settle()
    user.value('battery=14', 'contact')
    user.click('[data-choice=once] button')
    says('.has-question #question', 'Is this a new alarm, or must both be true at once?')
    check_accessibility()
    user.click('#keep')
    has_value('#filter', 'becomes&.battery<20')
    browser.run('document.querySelector("[name=relation]").focus()')
    browser.press(RIGHT)
    user.choose('once', answer='both')
    says('#parts', 'warn once × .battery is below 20 × and .contact is not true')
    user.click('#parts li:last-child button')
    has_value('#filter', 'becomes&.battery<20')
    browser.send('POST', '/back')
    has_value('#filter', 'becomes&.battery<20&.contact!=true')

    try_filter('#', 'every:1m&max:.battery')  # only the plugin knows this conflict
    settle()
    user.value('battery=14', 'battery')
    user.click('[data-choice=mean] button')
    says('.has-question #question', 'The broker would refuse both together')
    assert texts('#answers code') == ['zigbee2mqtt/door?every:1m&mean:.battery&only:.battery'], texts('#answers code')


def test_an_option_that_is_switched_off_is_not_a_conflict() -> None:
    open_house([door()], 'plugin_opt_delivery_options stateless\n')
    user = Mouse()
    try_filter('#', '.battery<20')
    settle()
    user.value('battery=14', 'battery')
    user.click('[data-choice=once] button')
    says('#menu', 'plugin_opt_delivery_options stateless')
    assert texts('.has-question #question') == [], texts('#question')
    says('#menu-hint', 'The broker would refuse this')
    has_value('#filter', '.battery<20')


@pytest.mark.parametrize('n_items', [400, 5000])
def test_a_large_message_has_all_its_fields(n_items: int) -> None:
    def order(total: int) -> Message:
        items = [{'id': f'i{i}', 'n': i, 'v': 1, 'note': 'x' * 50 * (n_items > 400)} for i in range(n_items)]
        return 'orders', json.dumps({'items': items, 'site': 'A', 'total': total})

    def click_value(text: str) -> None:
        user.row('#payload', text)
        browser.find('#menu[open]')

    broker = open_house([order(3), order(7), ('other', '{"site":"B"}')])
    user = Mouse()
    user.topic('orders')
    click_value('total: 7')
    user.click('[name=relation][value=">"]')
    user.type('#threshold', '5')
    user.choose('condition')
    has_value('#plot-field', '.total')
    assert len(texts('#plot-card:not([hidden]) circle')) == 2
    click_value('site: "A"')
    says('#scopes', 'Any topic with this field 2')
    save_picture(f'large-{n_items}')
    user.choose('condition')
    has_value('#filter', '.total>5&.site=A')

    # The console lists neither of these fields, but only one of them is missing.
    try_filter('orders', '.items[id:i399].n>5&.items[id:i399].total>5')
    settle()
    click_value('site: "A"')
    user.click('[data-choice=condition] button')
    says('#question', 'needs .items[id:i399].total, which this topic has not had')
    browser.press(ESCAPE)

    witness = Client(broker)
    witness.subscribe('orders')
    open_editor()
    browser.run('$("message-payload").focus()')
    browser.press(' ')
    user.click('#publish')
    says('#published', 'Published')
    save_picture(f'editor-{n_items}')
    [(_, published)] = witness.received()
    assert published == order(7)[1] + ' '


def test_fields_behind_a_thousand_values_are_plotted_and_tell_sensors_apart() -> None:
    table = [list(range(40))] * 40
    registers = {f'r{i}': i for i in range(1100)}
    open_house(
        [('table', json.dumps({'rows': table, 'device_id': name})) for name in 'abab']
        + [('flat', json.dumps(registers | {'total': total})) for total in (3, 7)]
    )
    user = Mouse()
    user.value('table', 'device_id')
    says('#menu', 'For each none device_id 2')
    browser.press(ESCAPE)
    user.topic('flat')
    for filter in '.total>5', 'changed:.total':
        try_filter('flat', filter)
        settle()
        has_value('#plot-field', '.total')


def test_a_reading_that_is_not_finite_is_no_reading() -> None:
    words = 'nan', '-nan', 'inf', '-Infinity', 'ovf'
    open_house([(f'probe{i}', '{"t":%s}' % t) for i, word in enumerate(words) for t in (21, 22, word)])
    user = Mouse()
    for i, word in enumerate(words):
        user.value(f'probe{i}', f't: {word}')
        browser.find('#menu[open]')
        assert texts('#relations label:has(:checked)') == ['below'], word
        assert len(texts('#plot-card:not([hidden]) circle')) == 2, word
        browser.press(ESCAPE)


def test_a_fault_that_null_has_ended_raises_no_timed_alarm() -> None:
    jam, healthy, other = (('press', payload) for payload in ('{"error":"jam"}', '{"error":null}', '{"bar":2}'))
    open_house([other, healthy])
    user = Mouse()
    user.value('press', 'error: null')
    says('#relations label:has(:checked)', 'is null')
    says('#menu-result', 'press?sql:.error IS NULL')
    says('[data-choice=get]', 'skip null')
    check_accessibility()
    browser.save_picture(f'{os.environ["TEST_PICTURES"]}/menu-null.png')
    user.type('#threshold', 'jam')
    says('#relations label:has(:checked)', 'equals')
    browser.point_at('document.querySelector("[data-choice=lasted] button")')
    browser.find('[data-choice=lasted].pointed')
    assert texts('#menu-hint .no') == ['']
    browser.save_picture(f'{os.environ["TEST_PICTURES"]}/menu-null-lasted.png')
    user.choose('lasted')
    broker = start()
    check_steps(broker, user.copy(), [([healthy, jam], 1, []), ([healthy, other], 700, []), ([jam, other], 700, [jam])])

    user.new_filter()
    user.value('press', 'error: null')
    user.click('[name=relation][value="!="]')
    user.type('#threshold', 'hot')
    browser.point_at('document.querySelector("[data-choice=condition] button")')
    says('#menu-hint', 'Messages in which .error is null are held back too.')
    save_picture('null-is-not')
    user.choose('condition')
    check_steps(broker, user.copy(), [([healthy, jam], 1, [jam])])

    user.value('press', 'error: null')
    browser.point_at('document.querySelector("[data-choice=once] button")')
    says('#menu-hint', 'Null raises no alarm.')
    user.choose('once')
    check_steps(broker, user.copy(), [([healthy, jam, jam, healthy, jam], 1, [jam, jam])])


def test_each_alarm_does_with_null_what_its_menu_says() -> None:
    fault, zero, healthy = (('press', '{"code":%s}' % code) for code in (12, 0, 'null'))
    twice = [healthy, fault, fault, healthy, healthy, fault, healthy]
    open_house([healthy, fault, healthy])
    broker, user = start(), Mouse()
    # fmt: off
    alarms = [
        ('once', '=', '12', '', [(twice, 1, [fault, fault])]),
        ('remind', '=', '12', '', [(twice, 4000, [fault, fault]), ([fault], 4000, [fault]), ([fault], 1, [fault])]),
        ('ends', '>', '5', 'Null does not end this alarm.', [(twice, 1, [fault]), ([zero, fault], 1, [fault])]),
        ('lasted', '=', '12', 'Null does not cancel the wait.', [([fault, healthy], 700, [fault])] * 2),
        ('finished', '=', '12', 'Null does not cancel the wait. Null counts as false, so it begins a new cycle.',
            [([fault], 200, []), ([healthy, fault], 200, [fault]), ([healthy, fault, healthy], 200, [fault])]),
        ('once', 'null', '', 'A message without .code counts as null too.', [(twice, 1, [healthy] * 3)]),
    ]
    # fmt: on
    for item, relation, value, caution, steps in alarms:
        user.value('press', 'code: null')
        user.click(f'[name=relation][value="{relation}"]')
        if value:
            user.type('#threshold', value)
        if item == 'ends':
            user.type('[data-choice=ends] input', '2')
        browser.point_at(f'document.querySelector("[data-choice={item}] button")')
        browser.find(f'[data-choice={item}].pointed')
        assert texts('#menu-hint .no') == [caution], item
        save_picture(f'null-{item}')
        user.choose(item)
        check_steps(broker, snippet('Subscription'), steps)
        user.new_filter()
