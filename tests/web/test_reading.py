# SPDX-License-Identifier: BSD-3-Clause
"""Reading messages in the web console, on a broker with the slow and mixed traffic of a home. Prints TAP.

    scripts/test web-reading pictures

saves docs/page-light.png and docs/page-dark.png anew in build/tests/web. With TEST_LONG=1 it adds a small laptop and a phone.
"""
import json
import os

from broker import CONTROL, Broker, Client
from cases import check
from page import IS_LONG, browser, check_accessibility, main, open_editor, open_page, open_snippets, says, snippet, start, texts, try_filter
from webdriver import DOWN, ENTER, LEFT, RIGHT, TAB

LONG_TOPIC = 'esphome/garage/sensor/outside_north_wall_temperature/calibrated/state'
WORDS = [('zigbee2mqtt/bridge/state', '{"state":"online"}'), ('tele/washer/LWT', 'Online'), ('stat/washer/POWER', 'ON'), (LONG_TOPIC, '4.5')]


def tasmota(power: int = 45) -> str:
    return ('{"Time":"2026-12-26T08:30:28","ENERGY":{"TotalStartTime":"2024-01-01T00:00:00","Total":123.456,"Yesterday":1.20,"Today":0.4,'
            '"Period":0,"Power":%d,"ApparentPower":%d,"ReactivePower":21,"Factor":0.90,"Voltage":231,"Current":%.3f},'
            '"AM2301":{"Temperature":21.5,"Humidity":48.0},"TempUnit":"C"}' % (power, power / 0.9, power / 231 / 0.9))


def zigbee(temperature: float = 22.82) -> str:
    return json.dumps({'last_seen': 1766737828000, 'battery': 87, 'linkquality': 120, 'temperature': temperature, 'action': None})


def open_home(address: str = '', n_retained: int = 0) -> tuple[Broker, Client]:
    """Each device has spoken once since the console was opened."""
    broker = start(plugin_options=CONTROL + 'plugin_opt_retained filter\n')
    client = Client(broker)
    client.publish(WORDS[:1] + [(f'homeassistant/sensor/device{i}/config', '{"name":"d%d","qos":%d}' % (i, i % 5)) for i in range(n_retained)], retain=True)
    open_page(broker.address + address)
    await_counts()
    client.publish(WORDS[1:] + [('tele/washer/SENSOR', tasmota()), ('zigbee2mqtt/kitchen', zigbee())])
    return broker, client


def await_counts() -> None:
    browser.wait('feed.topic == document.querySelector("#topic").value && replay?.feed == feed && !replay.isCounting')


def click_row(selector: str, text: str) -> None:
    """Point first, as a user does: until then, each new message moves the texts down by a row."""
    row = f'[...document.querySelectorAll("{selector} button")].find(row => row.textContent.includes({text!r}))'
    box = browser.run('arguments[0].scrollIntoView({block: "nearest"}); return arguments[0].getBoundingClientRect()', browser.wait(row))
    browser.command('Input.dispatchMouseEvent', type='mouseMoved', x=box['x'] + box['width'] / 2, y=box['y'] + box['height'] / 2)
    browser.send('POST', f'/element/{list(browser.wait(row).values())[0]}/click')


def has_value(selector: str, value: str) -> None:
    browser.wait(f'document.querySelector({selector!r}).value == {value!r}')


def enter(selector: str, text: str) -> None:
    """Like browser.type, but at once: the console would count anew for each key."""
    browser.run('const field = document.querySelector(arguments[0]); field.focus(); field.select()', selector)
    browser.command('Input.insertText', text=text)


def offers(field: str) -> list[str]:
    return browser.wait(f'document.querySelector("#{field}-offers") && [...document.querySelectorAll("#{field}-offers .code")].map(o => o.textContent)')


# ---- the message ----

def test_whole_message_is_in_view_and_builds_the_filter() -> None:
    browser.look(1366, 650)
    broker, _ = open_home()
    for warning in ('#vulnerable', '#open-to-all'):
        if browser.text(warning):
            browser.click(warning + ' button')
    click_row('#messages', 'SENSOR')
    says('#facts', 'QoS 0 · not retained')
    says('#payload', 'Yesterday: 1.20')
    check(len(texts('#payload button')) == 17, texts('#payload button'))
    check(browser.run('return document.querySelector("#payload").getBoundingClientRect().bottom <= innerHeight'), 'all of it is in view')
    click_row('#payload', 'Power: 45')
    has_value('#filter', '.ENERGY.Power>=45')
    says('#reason', 'is true')
    browser.press(DOWN * 4 + ENTER)
    has_value('#filter', '.ENERGY.Power>=45&.ENERGY.Voltage>=231')
    says('#reason', 'Voltage')
    marked = texts('#payload [data-read=true] .key')
    check(marked == ['Power: ', 'Voltage: '], marked)
    browser.press(LEFT * 2)
    check(texts('#payload [data-read=true]') == ['ENERGY: {11 fields}'], 'it is folded, and stands for what the filter reads in it')
    try_filter('#', 'every:1m&.TempUnit=F')
    says('#reason', 'is false')
    says('#payload', '{11 fields}')
    click_row('#payload', 'TempUnit')
    has_value('#filter', 'every:1m&.TempUnit=C')
    click_row('#payload', 'ENERGY')
    browser.press(LEFT + RIGHT)
    says('#payload', 'Power: 45')

    broker.run('mosquitto_pub', '-r', '-q', '2', '-t', 'request', '-m', '{"2":0,"1":0}', '-D', 'publish', 'user-property', 'room', 'bath',
               '-D', 'publish', 'content-type', 'application/json', '-D', 'publish', 'response-topic', 'reply', '-D', 'publish', 'correlation-data', 'ab')
    browser.command('Input.dispatchMouseEvent', type='mouseMoved', x=0, y=0)
    click_row('#messages', 'request')
    says('#facts', 'QoS 2 · retained · 13 bytes')
    says('#payload', '2: 0 1: 0')
    says('#properties', 'room: bath Content Type: application/json Response Topic: reply Correlation Data: 0x6162')
    click_row('#properties', 'Content Type')
    has_value('#filter', 'every:1m&.TempUnit=C&$content_type=application/json')


def test_only_whole_names_are_marked() -> None:
    _, client = open_home()
    client.publish([('names', '{"temp":1,"temp-max":2,"温度":3,"温度上限":4,"室外":{"温度":5}}')])
    click_row('#messages', 'names')
    for path, row in (('.temp-max', 'temp-max: 2'), ('.温度上限', '温度上限: 4'), ('.室外.温度', '温度: 5')):
        enter('#filter', path + '>0')
        says('#reason', path)
        marked = texts('#payload [data-read=true]')
        check(marked == [row + ', read by the filter'], marked)


def test_enter_takes_no_outdated_offer() -> None:
    open_home()
    says('#messages', 'kitchen')
    for rest, expected in (('ery<20', '.battery<20'), ('er', '.battery')):
        enter('#filter', '.batt')
        check(offers('filter') == ['.battery'], offers('filter'))
        # A busy page gets the last keys at once, before it can renew the offers.
        value = browser.run("""document.execCommand('insertText', false, arguments[0]);
            document.activeElement.dispatchEvent(new KeyboardEvent('keydown', {key: 'Enter'}));
            return document.activeElement.value""", rest)
        check(value == expected, value)


def test_long_messages_are_drawn_in_parts() -> None:
    _, client = open_home()
    client.publish([('devices', json.dumps([{'name': f'lamp{i}', 'power': i, 'note': 'x' * 60} for i in range(1500)])),
                    ('samples', json.dumps({'v': [i % 10 for i in range(30000)]}, separators=(',', ':')))])
    for topic, first in (('samples', 'v: [30,000 elements]'), ('devices', 'lamp0:')):
        click_row('#messages', topic)
        says('#payload', first)
        check(len(texts('#payload button')) < 300, len(texts('#payload button')))
    click_row('#payload', 'Show more of 1,500')
    says('#payload', 'lamp199')


def test_publishing_is_deliberate() -> None:
    broker = start()
    door = Client(broker)
    open_page(broker.address)
    await_counts()
    door.publish([('door/set', '{"state":"UNLOCK"}')])
    door.subscribe('door/set')
    says('#payload', 'UNLOCK')
    check(browser.text('#publish') == '', 'there is nothing to click by mistake')
    open_editor()
    door.publish([('window/set', 'OPEN')])
    says('#messages', 'OPEN')
    has_value('#message-topic', 'sensor/1/temperature')
    browser.click('#publish')
    says('#messages', '26.5')
    door.send()
    check(door.n_live == 0, 'the door got a command')
    click_row('#messages', 'door/set')
    check(browser.text('#publish') == '', 'choosing a message closes the editor')
    browser.press(TAB + ENTER)
    has_value('#message-topic', 'door/set')
    browser.press(TAB * 4 + ENTER)
    says('#published', 'Published')
    door.send()
    check(door.n_live == 1, 'the chosen message')


# ---- finding things ----

def test_finding_among_many_topics() -> None:
    broker, client = open_home('#topic=%23&filter=.qos=0', n_retained=2500)
    says('#delivered', 'Of 2,501 retained messages, 500 would be delivered')
    says('#delivered', 'Of 5 messages')
    enter('#topic-search', 'KITCH')
    check(texts('#messages .name') == ['zigbee2mqtt/kitchen'], texts('#messages .name'))
    check(texts('#messages .content')[0].startswith('.battery=87'), 'timestamps come last')
    enter('#topic-search', 'washer sens')
    check(texts('#messages .content')[0].startswith('.ENERGY.Total=123.456'), 'timestamps come last')
    enter('#topic-search', 'garage')
    check(texts('#messages .name') == ['…/calibrated/state'], 'it is cut between levels')
    browser.click('#as-tree')
    enter('#topic-search', 'ice2499')
    says('#messages', 'device2499/config')
    enter('#topic-search', 'cellar')
    says('#no-messages', 'No topic contains this.')
    enter('#topic-search', ' ')
    browser.click('#as-list')

    for typed, expected in (('.ENERGY.Po', ['.ENERGY.Power']), ('every:1m&batt', ['.battery']), ('sql:.a = 1 OR .link', ['.linkquality']),
                            ('chan', ['changed', 'changed:']), ('changed:.battery,humi', ['.AM2301.Humidity'])):
        enter('#filter', typed)
        browser.wait(f'document.querySelector("#filter-offers .code")?.textContent == {expected[0]!r}')
        check(offers('filter')[:2] == expected, (typed, offers('filter')))
    check_accessibility()
    browser.press(ENTER)
    has_value('#filter', 'changed:.battery,.AM2301.Humidity')
    enter('#topic', 'kitchen')
    browser.wait('document.querySelector("#topic-offers")?.children.length == 1')
    browser.press(ENTER)
    has_value('#topic', 'zigbee2mqtt/kitchen')
    await_counts()
    says('#messages', '.battery=87')

    # The line stalls after the first verdicts.
    browser.run('''const receive = mqtt.onmessage, held = [];
        mqtt.onmessage = message => (replay.feed.topic == 'homeassistant/#' && replay.stored.all ? held.push(message) : receive(message));
        window.release = () => held.forEach(mqtt.onmessage = receive)''')
    try_filter('homeassistant/#', '.qos=1')
    browser.wait('replay.feed.topic == "homeassistant/#" && replay.stored.all && (showMessages(), true)')
    says('#delivered', 'Still counting: of 200 retained messages so far, 40')
    browser.run('release()')
    says('#delivered', 'Of 2,500 retained messages, 500 would be delivered')


def test_another_topic_filter_keeps_the_messages() -> None:
    _, client = open_home('#topic=%23&filter=.battery>0')
    says('#delivered', 'Of 5 messages')
    try_filter('zigbee2mqtt/#', '.battery>0')
    await_counts()
    client.publish([('zigbee2mqtt/hall', zigbee())])
    says('#delivered', 'Of 2 messages')
    says('#delivered', 'Of 1 retained message,')  # it has come twice
    check(texts('#messages .name') == ['zigbee2mqtt/hall', 'zigbee2mqtt/kitchen', 'zigbee2mqtt/bridge/state'], texts('#messages .name'))
    check(browser.text('#gaps') == '', 'nothing was missed')
    try_filter('#', '.battery>0')
    says('#delivered', 'Of 6 messages')
    says('#gaps', 'Some earlier messages may be missing')
    browser.click('#anew')
    browser.wait('document.querySelectorAll("#messages button").length == 1 && document.querySelector("#gaps").hidden')


# ---- why ----

def test_says_why() -> None:
    _, client = open_home()
    says('#shown-topic', 'zigbee2mqtt/bridge/state')
    for filter, hint in (('battery<20', 'its payload has .battery'), ('.batery<20', 'it has .battery')):
        try_filter('#', filter)
        says('#summary', hint)
    client.publish([('zigbee2mqtt/kitchen', zigbee(22.9))])
    says('#messages li', 'kitchen')
    browser.wait('listed.length == 7')
    browser.click('#messages button')
    for filter, reason in (('changed:.temperature&by:0.2', '22.9 differs by 0.08 from 22.82, the last value delivered'),
                           ('becomes&.battery<90', 'the alarm is already raised'), ('every:1h', 'it waits for the end of the interval')):
        try_filter('#', filter)
        says('#reason', reason)


# ---- no harm ----

def test_entry_warns_if_it_covers_discovery() -> None:
    open_page(start().address + '#topic=t&filter=.v>1')
    open_snippets()
    for topic, warns in (('#', True), ('zigbee2mqtt/+', False), ('homeassistant/#', True), ('homeassistant/light/+/config', True),
                         ('homeassistant/sensor/+/state', False), ('+/+/+/+/config', True)):
        try_filter(topic, '.v>1')
        says('[data-name="Default filter"]', f'"topic": "{topic}"')
        check(('discovery' in browser.text('#uses')) == warns, topic)
    browser.type('#snippet-user', 'admin')
    says('#uses', '-u admin')
    check("'homeassistant'" in snippet('Default filter'), snippet('Default filter'))


def test_warnings_stay_closed() -> None:
    broker = start()
    open_page(broker.address)
    browser.run('showVersion("2.1.1")')
    says('#open-to-all', 'Every user')
    for warning in ('#vulnerable', '#open-to-all'):
        browser.send('POST', f'/element/{browser.find(warning + " button")}/value', {'text': ENTER})
    open_page(broker.address)
    says('#passed', '0')
    browser.run('showVersion("2.1.1")')
    check(browser.text('#vulnerable') + browser.text('#open-to-all') == '', 'they are back')
    browser.run('showVersion("2.1.0")')
    says('#vulnerable', '2.1.0')


def test_console_is_no_problem() -> None:
    given = '{"subscriptions": [{"name": "all", "topic": "#", "filter": "changed"}]}'
    broker = start(plugin_options=CONTROL + 'plugin_opt_config_file {folder}/given\n', files=[('given', given)])
    open_page(broker.address)
    for topic in ('#', 'spBv1.0/#', 'what?', '#'):
        try_filter(topic, '')
        await_counts()
    broker.subscribe('last', 'n?hum=1', 'n?hum=2')
    browser.click('[data-view=refused]')
    says('#noted', 'last')
    check('filters-page' not in browser.text('#app') + ''.join(line for line in broker.log if 'note on' in line), browser.text('#app'))


# ---- how it looks ----

def test_pictures() -> None:
    def save(name: str) -> None:
        browser.run('showMessages()')
        check(browser.run('return document.documentElement.scrollWidth <= innerWidth'), f'{name}: too wide')
        browser.save_picture(f'{os.environ["TEST_PICTURES"]}/{name}.png')

    broker, client = open_home('#topic=tele/%2B/SENSOR&filter=.ENERGY.Power>100')
    browser.run('document.querySelectorAll(".warning").forEach(warning => warning.style.display = "none")')
    broker.subscribe('display', 'tele/%2B/SENSOR?.ENERGY.Power>100')
    browser.run('const real = Date.now; window.late = 0; Date.now = () => real() + late')
    for i, power in enumerate((3, 2, 160, 1840, 1910, 1890, 240, 180, 75, 420, 510, 60)):
        browser.run('late += 10000')
        client.publish([('tele/fridge/SENSOR', tasmota(88 + i % 3)), ('tele/washer/SENSOR', tasmota(power))], qos=1)
        browser.wait(f'feed.end == {3 + 2 * i}')
    click_row('#messages', 'Power=510')
    says('#reason', '510')
    browser.command('Input.dispatchMouseEvent', type='mouseMoved', x=0, y=0)
    says('header', '8 passed')
    browser.run('document.querySelector("#client-card").hidden = true')  # it would be cut
    for name, width, height in [('page', 1366, 836)] + IS_LONG * [('laptop', 1366, 650), ('phone', 375, 740)]:
        for theme in ('light', 'dark'):
            browser.look(width, height, theme)
            if name == 'phone':
                browser.run('document.querySelector("#message-card").scrollIntoView()')
            save(f'{name}-{theme}')
    check_accessibility()
    browser.look(375, 740)
    open_editor()
    check_accessibility()


if __name__ == '__main__':
    main(globals())
