# SPDX-License-Identifier: BSD-3-Clause
"""What the web console offers to users of Home Assistant. The copied texts then run on a real broker."""

import json

import manual
import pytest
from broker import CONTROL, Client
from home_assistant import (
    BUTTON,
    CLIMATE,
    LEAK,
    PLUG,
    ZIGBEE,
    Connection,
    Entity,
    House,
    config_file,
    use_zigbee_devices,
)
from page import (
    await_counts,
    browser,
    check_accessibility,
    choose_target,
    click_row,
    close_snippets,
    copy,
    has_value,
    open_page,
    open_snippets,
    says,
    snippet,
    start,
    texts,
    try_filter,
)

pytestmark = pytest.mark.usefixtures('console')

SMOKE = 'zigbee2mqtt/smoke'


def await_filter(filter):
    """The page has caught up, so that nothing moves under the pointer."""
    browser.wait(f'offered?.filter == {filter!r} && replay?.expression == offered.expression')
    await_counts()
    browser.run('showMessages()')


def open_devices():
    broker = start()
    open_page(broker.address + '#topic=zigbee2mqtt/%2B', as_tree=True)
    await_counts()
    messages = [
        (PLUG, '{"state":"ON","power":60}'),
        (BUTTON, '{"action":"single"}'),
        (BUTTON, '{"linkquality":80}'),
        (LEAK, '{"water_leak":false}'),
    ]
    Client(broker).publish(messages)
    browser.wait(f'replay.live.all == {len(messages)}')
    await_filter('')
    return broker


def choose(device, field, item):
    click_row('#messages', device)
    browser.wait('verdict')
    click_row('#payload', field)
    browser.click(f'[data-choice={item}] button')


def follow_advice(button, path):
    click_row('#delays', button)
    says('#filter-offers', path)
    browser.click(f'#filter-offers > :nth-child({texts("#filter-offers .code").index(path) + 1})')


def report(broker, messages):
    n_before = browser.run('return replay.live.all')
    Client(broker).publish([(topic, json.dumps(payload)) for topic, payload in messages])
    browser.wait(f'replay.live.all == {n_before + len(messages)}')
    browser.run('showMessages()')


def warns():
    """Whether the default filter has the warning, once."""
    choose_target('Home Assistant')
    row = browser.run('return document.querySelector(\'[data-name="Default filter"]\').textContent')
    assert row.count('leak or smoke') <= 1, row
    return 'This filter can hold back a leak or smoke alarm' in row


def let_changes_wait(paths):
    says('#unnamed', f'Each change of {paths} arrives at once.')
    browser.click('#unnamed button')
    browser.wait('document.querySelector("#unnamed").hidden')


def test_throttle_keeps_switches_and_buttons_quick():
    broker = open_devices()
    choose('plug', 'power', 'every')
    await_filter('every:1m')
    says('#delays', 'This throttle can hide a short alarm, delay switches, and lose presses of a button.')
    check_accessibility()
    follow_advice('switch', '.state')
    await_filter('every:1m&unless:changed:.state')
    says('#delays', 'This throttle can hide a short alarm and lose presses of a button.')
    choose('leak', 'water_leak', 'quick')
    await_filter('every:1m&unless:changed:.state,.water_leak')
    follow_advice('button', '.action')
    await_filter('every:1m&unless:changed:.state,.water_leak&unless:.action')
    says('#parts', 'changes of .state, .water_leak at once')
    assert warns(), 'a smoke alarm would still wait'
    follow_advice('may wait', '.power')
    await_filter('every:1m&unless:changed:.state,.water_leak&unless:.action&only:.power')
    assert browser.text('#delays') == ''
    report(broker, [(CLIMATE, {'temperature': 20 + i, 'linkquality': 80 + i}) for i in range(2)])
    let_changes_wait('.linkquality, .temperature')
    open_snippets('Home Assistant')
    says('#uses', 'If a device confirms its switch on another topic')
    house = House(config_file(copy('Default filter')), ZIGBEE)
    use_zigbee_devices(house)
    house.check_throttled()


def check_short_leak(entry):
    """With this default filter, Home Assistant sees a leak of two seconds. Returns the house."""
    house = House(config_file(entry), [*ZIGBEE, Entity('state', 'smoke', (SMOKE,))])
    for is_wet in False, True, False:
        house.report(LEAK, {'water_leak': is_wet, 'battery': 90, 'linkquality': 80})
        house.report(SMOKE, {'smoke': int(is_wet), 'power': 3})
        house.wait(2)
    return house


def test_mean_hides_no_leak():
    """The recipe of the manual, for a plug whose other readings change too."""

    def plug(i, power):
        seen = f'2026-12-17T08:00:{i:02}Z'
        return {'state': 'ON', 'power': power, 'voltage': 230 + i, 'linkquality': 80 + i, 'last_seen': seen}

    broker = open_devices()
    report(broker, [(PLUG, plug(i, 60)) for i in range(2)])
    report(broker, [('zigbee2mqtt/siren', {'alarm': i, 'gas': 5 + i, 'mode': f'm{i}'}) for i in range(2)])
    choose('plug', 'power', 'mean')
    await_filter('every:1m&mean:.power&only:.power')
    open_snippets('Home Assistant')
    check_short_leak(copy('Default filter'))
    close_snippets()
    says('#unnamed', 'Each change of .last_seen, .linkquality, .voltage arrives at once.')
    check_accessibility()
    choose('plug', 'voltage', 'waits')
    await_filter('every:1m&mean:.power&only:.power,.voltage')
    let_changes_wait('.last_seen, .linkquality')
    open_snippets('Home Assistant')
    house = check_short_leak(copy('Default filter'))
    for i, (power, seconds) in enumerate([(0, 1000), (2000, 6), (0, 54)]):
        house.report(PLUG, plug(i, power))
        house.wait(seconds)
    assert house.home.history[ZIGBEE[1]] == [0, 200]


def offer(topic, filter):
    """The default filter that the console has for this subscription."""
    try_filter(topic, filter)
    says('[data-name="Default filter"]', f'"topic": "{topic}", "filter": "{filter}"')
    return snippet('Default filter')


def test_throttle_without_a_warning_hides_no_leak():
    open_devices()
    examples = [text for text in texts('#examples button') if 'every:' in text]
    harmless = ['', '&changed', '&partial', '&per:.id', '&unless:.action']
    hiding = ['&get:.power', '&changed:.battery', '&.battery>95', '&sql:.power > 1']
    others = ['every:1m&mean:.power', 'every:1m&unless:changed:.water_leak', 'spike:.power:5&every:1m', '.battery<20']
    open_snippets('Home Assistant')
    for filter in *others, *('every:1m&only:.power' + ending for ending in hiding):
        offer('zigbee2mqtt/+', filter)
        assert warns(), filter
    for filter in *examples, *('every:1m&only:.power' + ending for ending in harmless):
        entry = offer('zigbee2mqtt/+', filter)
        assert warns() == ('only:' not in filter), filter
        if not warns():
            check_short_leak(entry)


def open_retained(messages):
    broker = start()
    Client(broker).publish(messages, retain=True)
    open_page(broker.address)
    open_snippets('Home Assistant')
    return broker


def test_only_changes_hides_no_leak():
    """A leak sensor seldom reports, so the console has not seen it."""
    open_retained([(PLUG, '{"state":"ON","power":60}')])
    for filter in 'changed', 'changed:$payload', 'changed&except:.power,.linkquality':
        entry = offer('zigbee2mqtt/+', filter)
        assert not warns(), filter
        check_short_leak(entry)
    for filter in 'changed:.power', 'changed:$payload&by:5', 'changed&.power>5', 'changed&get:.power':
        offer('zigbee2mqtt/+', filter)
        assert warns(), filter


@pytest.mark.parametrize(
    'topic, payload, filter, has_warning',
    [
        ('dsmr/gas', '1234.5', 'every:1m', True),
        ('tele/air/SENSOR', '{"Time":"08:00","BME680":{"Gas":52.1}}', 'changed&except:.Time,.BME680.Gas', False),
        ('zwave/kitchen/smoke', '{"value":21.5}', 'every:1m&mean:.value&only:.value', False),
        ('home/hall/temperature', '21.5', 'every:1m', True),
        ('home/lamp/power', 'OFF', 'every:1m', True),
    ],
    ids=['gas_meter', 'gas_field', 'general_field', 'temperature', 'word'],
)
def test_names_decide_neither_the_offer_nor_the_warning(topic, payload, filter, has_warning):
    open_retained([(topic, payload)])
    for chosen in topic, topic.rsplit('/', 1)[0] + '/+', 'home/cellar/unseen':
        offer(chosen, filter)
        assert warns() == has_warning, chosen


def test_advice_fits_the_filter():
    open_devices()
    for filter, advice in (
        ('every:1m&only:.power', ['button']),
        ('every:1m&unless:.action', ['may', 'switch']),
        ('every:1m&get:.power', []),
        ('spike:.power:5&every:1m', []),
        ('changed', []),
        ('every:1m&mean:.power&sql:.power < 9000', ['may', 'switch', 'button']),
    ):
        try_filter('zigbee2mqtt/+', filter)
        await_filter(filter)
        assert [text.split()[2] for text in texts('#delays button')] == advice, filter
    follow_advice('switch', '.state')
    has_value('#filter', 'every:1m&mean:.power&unless:changed:.state&sql:.power < 9000')
    browser.send('POST', '/back')
    has_value('#filter', filter)


@pytest.mark.parametrize(
    'topic, filter, device',
    [('#', 'becomes&.water_leak=true', LEAK), (CLIMATE, 'silent:1m', CLIMATE)],
    ids=['all_topics', 'topic_with_a_space'],
)
def test_alarm_reaches_an_automation(topic, filter, device):
    broker = open_devices()
    try_filter(topic, filter)
    await_filter(filter)
    open_snippets('Home Assistant')
    says('#uses', 'Alarms that come while Home Assistant is down are lost')
    assert not texts('[data-name="Default filter"]')
    says('[data-name="1. Bridge"] a', 'configuration for alarms')
    says('[data-name="1. Bridge"]', 'check_retain_source false')
    bridge = copy('1. Bridge')
    assert f'address 127.0.0.1:{broker.port}\n' in bridge
    browser.send('POST', '/refresh')  # the parts of two visits fit together
    open_snippets('Home Assistant')
    entry, automation = copy('2. Its default filter'), copy('3. Automation')
    house = House(config_file(entry), ZIGBEE, bridge.replace(f':{broker.port}', ':{port}'), automation)
    use_zigbee_devices(house)
    house.check_last_states()
    [notification] = house.home.take_notifications()
    assert f'/{device}: ' in notification

    house.report(LEAK, {'water_leak': True}, retain=True)
    house.restart_broker()
    house.report(LEAK, {'water_leak': False}, retain=True)
    house.home.take_notifications()
    house.home.reconnect()
    assert house.home.take_notifications() == []


def test_alarm_has_the_texts_of_the_manual():
    broker = start()
    open_page(broker.address)
    try_filter('zigbee2mqtt/+', 'silent:2h')
    await_filter('silent:2h')
    open_snippets('Home Assistant')
    name = json.loads(snippet('2. Its default filter'))['name']
    for part, example in (
        ('1. Bridge', 'ha-bridge'),
        ('2. Its default filter', 'ha-bridge-entry'),
        ('3. Automation', 'ha-automation'),
    ):
        wanted = manual.example(example).replace('quiet', name).replace(':1883', f':{broker.port}')
        assert snippet(part) == wanted.strip()


def test_bridge_names_its_obstacles():
    open_page(start().address)
    open_snippets('Home Assistant')
    for i, topic in enumerate(('a/"b c"', 'a/b?', 'a/b ', 'a/{{b}}', '$alarm/#')):
        try_filter(topic, f'becomes&.n={i}')
        await_filter(f'becomes&.n={i}')
        says('#uses', 'A bridge cannot carry these topics')
        assert not texts('[data-name="1. Bridge"]')
    browser.run('listeners = [{protocol: "mqtt", port: 8883, tls: true}]')
    try_filter('a', 'silent:1m')
    says('[data-name="1. Bridge"]', 'Also add "listener 1883 127.0.0.1"')
    says('[data-name="1. Bridge"]', 'address 127.0.0.1:1883')


def start_with_entries(entries):
    files = [('config', json.dumps({'subscriptions': entries}))]
    return start(plugin_options=CONTROL + 'plugin_opt_config_file {folder}/config\n', files=files)


def test_default_filter_that_no_client_has():
    entries = [
        {'name': 'exception', 'topic': 'other/#'},
        {'name': 'zigbee', 'for': "$username = 'ha'", 'topic': 'zigbee2mqtt/+', 'filter': 'every:1m'},
    ]
    broker = start_with_entries(entries)
    Connection(broker, 'homeassistant').subscribe(PLUG)
    open_page(broker.address + '#filters')
    assert texts('#unused td') == ['zigbee', "$username = 'ha'", 'zigbee2mqtt/+', 'every:1m']
    says('#unused-card', 'Default filters that no client has')
    check_accessibility()
    Connection(broker, 'ha').subscribe(PLUG)
    says('#filters', 'given by zigbee')
    browser.wait('document.querySelector("#unused-card").hidden')


def test_unused_default_filter_shows_its_note():
    entries = [{'name': name, 'topic': 'a', 'filter': 'changed'} for name in ('first', 'second')]
    open_page(start_with_entries(entries).address + '#filters')
    says('#unused', 'it is never used, because "first" stands before it')
