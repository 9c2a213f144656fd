# SPDX-License-Identifier: BSD-3-Clause
"""An operator on call asks the web console what is in alarm."""

import json
import signal

import pytest
from broker import ANONYMOUS, CONTROL, LISTENERS, REST, WEBSOCKETS, Broker, Client
from connection import Connection
from page import (
    await_counts,
    await_in_view,
    browser,
    check_accessibility,
    has_value,
    open_page,
    save_picture,
    says,
    start,
    texts,
    try_filter,
)
from user import Keyboard, Message, Mouse, open_house, settle
from webdriver import TAB

pytestmark = pytest.mark.usefixtures('console')

WARM = 'freezer/%2B?becomes&resolve&.t>-10'
LISTED = "document.querySelector('#no-active:not(:empty)') != null"


def freezer(name: object, degrees: int) -> Message:
    return f'freezer/f{name}', json.dumps({'t': degrees})


def pager(broker: Broker, name: str, subscription: str) -> Connection:
    client = Connection(broker.port, name, '')
    client.subscribe(subscription)
    return client


def open_alarms(broker: Broker) -> None:
    open_page(broker.address + '#alarms', LISTED, as_tree=True)


def await_devices(*names: object) -> None:
    topics = json.dumps([freezer(name, 0)[0] for name in names], separators=(',', ':'))
    browser.wait(f'JSON.stringify(all("#active .device").map((cell) => cell.textContent)) == {topics!r}')


def night_shift(option: str) -> Broker:
    """Before anybody opens the console, f2 and f5 get warm, f3 recovers, and f4, f5 and f6 die."""
    broker = start()
    devices = Client(broker)
    pagers = [
        pager(broker, 'pager-warm', f'freezer/%2B?becomes{option}&.t>-10'),
        pager(broker, 'pager-quiet', f'freezer/%2B?silent:10s{option}'),
    ]
    devices.publish([freezer(4, -19), freezer(5, -2)])
    devices.publish([freezer(6, -18)], retain=True)
    for second in range(0, 16, 2):
        devices.publish([freezer(1, -20), freezer(2, -4), freezer(3, -5 if second < 6 else -21)])
        devices.wait(2)
    for each in pagers:
        each.disconnect()
    return broker


def test_the_tab_names_each_freezer_in_alarm() -> None:
    open_alarms(night_shift('&resolve'))
    says('#alarms-shown', '5 active alarms')
    says('#n-alarms', '5')
    found = sorted(zip(texts('#active [data-name=client] a'), texts('#active .device')))
    quiet, warm = ([(f'pager-{kind}', f'freezer/f{n}') for n in ns] for kind, ns in (('quiet', '456'), ('warm', '25')))
    assert found == quiet + warm
    says('#active', 'freezer/f5 freezer/+?becomes&resolve&.t>-10 pager-warm offline 16 s since')
    assert 'incomplete' not in browser.text('main > [data-view=alarms]')
    check_accessibility()

    browser.type('#alarm-search', 'f5')
    await_devices(5, 5)
    browser.type('#alarm-search', 'f1')
    says('#no-active:not([hidden])', 'No active alarm contains this.')
    browser.type('#alarm-search', 'warm')
    await_devices(5, 2)
    browser.type('#alarm-search', 'f4')
    await_devices(4)
    browser.click('#active [data-name=client] a')
    has_value('#client', 'pager-quiet')
    browser.click('#client-alarms')
    says('#alarms-of:not([hidden])', 'Only pager-quiet')
    says('#alarms-shown', '3 active alarms')
    browser.click('#alarms-of a')
    says('#alarms-shown', '5 active alarms')


def test_without_resolve_neither_the_tab_nor_the_preview_looks_complete() -> None:
    broker = night_shift('')
    broker.subscribe('display', 'freezer/%2B?every:1m')
    open_page(broker.address + '#filters', as_tree=True)
    says('#filters', '3 watched')
    for name in 'pager-warm', 'pager-quiet':
        browser.click('nav [data-view=filters]')
        browser.click(f'#filters a[href$={name}]')
        says('#only-preview:not([hidden])', 'This preview knows only the messages since')
        browser.find(f'#client-alarms[href$={name}]:not([hidden])')
    browser.click('#only-preview a')
    says('#unlisted-card:not([hidden])', 'This list is incomplete: it lacks the alarms of 2 subscriptions')
    assert texts('#unlisted a') == ['freezer/+?silent:10s', 'pager-quiet', 'freezer/+?becomes&.t>-10', 'pager-warm']
    says('#no-active', 'No subscription has resolve, so the broker cannot say what is in alarm.')
    check_accessibility()
    broker.subscribe('doors', 'door?becomes&resolve&.open=true')
    says('#no-active', 'No alarm is known among the subscriptions that have resolve.')
    browser.run('location.hash = "#alarms&of=pager-warm"')
    says('#no-active', 'No subscription of this client has resolve')

    try_filter('nothing/+', 'silent:10s')
    says('#no-messages', 'No message has arrived yet')
    assert 'knows only the messages' in browser.text('#subscription-card')
    try_filter('nothing/+', 'every:10s')
    browser.find('#only-preview[hidden]')


def test_rows_stay_current_but_do_not_move_under_the_pointer() -> None:
    broker = start()
    devices, client = Client(broker), pager(broker, 'pager', WARM)
    open_alarms(broker)
    says('#no-active', 'No alarm is known.')
    devices.publish([freezer(1, 0), freezer(2, 0)])
    await_devices(1, 2)
    row = 'document.querySelector("#active tr:nth-child(2) a")'
    browser.point_at(row)
    place = browser.run(f'return {row}.getBoundingClientRect().toJSON()')

    devices.wait(3 * 3600 + 300)
    devices.publish([freezer(1, -20), freezer(3, 0)])
    broker.subscribe('siren', 'freezer/%2B?silent:1h')
    says('#waiting-alarms', '1 row to add, 1 row to remove')
    says('#active .departed', 'No longer active')
    says('#active tr:nth-child(2)', '3 h 5 min')
    assert browser.run(f'return {row}.getBoundingClientRect().toJSON()') == place
    browser.point_at('$("alarm-search")')
    await_devices(2, 3)
    says('#unlisted', 'siren')

    client.subscribe(WARM.replace('-10', '-5'))
    says('#active tr:nth-child(2)', 'unconfirmed')
    says('#about-unconfirmed:not([hidden])', 'no report has shown the fault')
    devices.publish([freezer(2, 1), freezer(3, 1)])
    browser.wait('all("#active .unconfirmed").length == 0')

    broker.stop()
    browser.wait('$("active").innerText == ""')
    broker.start()


def test_rows_do_not_move_under_a_finger() -> None:
    """The first row also loses its mark "unconfirmed", and the buttons for pages are no longer needed."""
    broker = start()
    devices, client = Client(broker), pager(broker, 'pager', WARM)
    devices.publish([freezer(i, 0) for i in range(51)])
    client.subscribe(WARM.replace('-10', '-5'))
    browser.look(390, 844, has_touch=True)
    open_alarms(broker)
    place = 'return document.querySelector("#active tr:nth-child(2)").getBoundingClientRect().top'
    browser.touch('#active tr:nth-child(2) .since b')
    before = browser.run(place)
    devices.publish([freezer(0, -20)])
    says('#waiting-alarms', '1 row to add, 1 row to remove')
    says('#active .departed', 'No longer active')
    assert browser.run(place) == before
    browser.lift_finger()
    await_devices(*range(1, 51))


def test_very_long_topics_hide_no_alarm() -> None:
    """An answer has room for only some of them."""
    broker = start()
    devices, client = Client(broker), pager(broker, 'pager', WARM)
    devices.publish([freezer(f'{i}-' + 60000 * 'x', 0) for i in range(20)] + [freezer('-last', 0)])
    client.ping()
    open_alarms(broker)
    says('#alarms-shown', 'of 21 active alarms')
    assert browser.run('return $("active").firstChild.offsetHeight < innerHeight')
    browser.click('#newer-alarms')
    says('#active', 'freezer/f-last')


def test_a_row_tells_the_sensors_of_one_topic_apart() -> None:
    broker = start()
    pager(broker, 'pager', '?becomes&resolve&per:.id&.t>30/radio').disconnect()
    client = pager(broker, 'display', '?becomes&resolve&per:.id&.t>30/radio')
    Client(broker).publish([('radio', json.dumps({'id': name, 't': 40})) for name in ('<img src=x>', 77)])
    open_page(broker.address + '#alarms&of=display', LISTED, as_tree=True)
    assert texts('#active .device div') == ['.id=<img src=x>', '.id=77']
    browser.type('#alarm-search', '.id=77')
    says('#alarms-shown', '1 active alarm')
    browser.click('#active .code a')
    has_value('#filter', 'becomes&resolve&per:.id&.t>30')
    client.ping()


def test_twenty_thousand_alarms_by_keyboard_and_on_a_phone() -> None:
    broker = start()
    devices, client = Client(broker), pager(broker, 'pager', WARM)
    for first in range(0, 20000, 500):
        devices.publish([freezer(i, 0) for i in range(first, first + 500)])
        client.ping()
    open_alarms(broker)
    says('#alarms-shown', '1–50 of 20,000 active alarms')
    user = Keyboard()
    user.click('#newer-alarms')
    await_devices(*range(50, 100))
    user.click('#newest-alarms')
    await_devices(*range(19950, 20000))
    browser.press(TAB)
    assert browser.run('return $("active").contains(document.activeElement)')
    browser.run('document.activeElement.blur()')
    devices.publish([freezer(i, -20) for i in range(60)])
    says('#alarms-shown', '19,901–19,940 of 19,940')

    browser.look(360, 740, 'dark', has_touch=True)
    browser.tap('#oldest-alarms')
    await_devices(*range(60, 110))
    assert browser.run('return document.documentElement.scrollWidth <= innerWidth')
    browser.type('#alarm-search', 'f12345')
    await_devices(12345)
    check_accessibility()


def test_the_tab_says_that_a_limit_has_left_alarms_out() -> None:
    broker = start(plugin_options=CONTROL + 'plugin_opt_max_waiting_bytes_per_client 4000\n')
    client = pager(broker, 'pager', WARM)
    devices = Client(broker)
    for i in range(40):
        devices.publish([freezer(i, 0)])
        client.ping()
    open_alarms(broker)
    n_missing = 40 - len(texts('#active tr'))
    says(
        '#alarms-missing:not([hidden])',
        f'This list may lack {n_missing} alarms, because a client has reached its limit',
    )


def test_without_the_control_api_the_tab_says_how_to_enable_it() -> None:
    browser.open(start(plugin_options='').address + '#alarms')
    says('#problem', 'The control API is off. Write "plugin_opt_control true"')


# ---- no false all-clear ----


def test_the_tab_says_that_a_restart_has_lost_alarms() -> None:
    broker = start()
    client = pager(broker, 'pager', WARM)
    Client(broker).publish([freezer(i, 0) for i in range(4)])
    open_alarms(broker)
    await_devices(0, 1, 2, 3)
    says('#unsaved:not([hidden])', 'would lose the alarms of 1 subscription. It does not save the session of pager.')
    browser.run('window.first = mqtt; mqtt.close()')
    browser.wait('mqtt && mqtt != first && !$("app").matches(".is-lost") && !isRefreshing')
    assert browser.run('return $("restarted").hidden'), 'a broken connection is no restart'

    browser.click('nav [data-view=filters]')
    client.ping()
    broker.stop()
    broker.start()
    says('#n-alarms', '?')
    client = pager(broker, 'pager', WARM)
    browser.click('nav [data-view=alarms]')
    says('#restarted:not([hidden])', 'Devices that have not reported since are missing')
    says('#no-active', 'No alarm is known. A fault last reported before')
    check_accessibility()
    save_picture('alarms-restarted')
    browser.click('#devices-checked')
    says('#no-active', 'No alarm is known.')
    browser.find('#restarted[hidden]')


def says_since() -> str:
    """The empty tab must name the broker's present time."""
    now = browser.run("return ask('listAlarms').then(({now}) => dateAndClockOf(1000 * now))")
    says('#no-active:not([hidden])', f'No alarm is known. A fault last reported before {now} may be missing.')
    return now


def test_a_subscriber_that_has_lost_its_alarms_gives_no_all_clear() -> None:
    broker = start()
    devices = Client(broker)
    open_alarms(broker)

    def subscribe_anew() -> Connection:
        client = Connection(broker.port, 'pager', '', expiry_s=0, clean_start=True)
        client.subscribe(WARM)
        return client

    client = subscribe_anew()
    first = says_since()
    devices.publish([freezer(i, 0) for i in range(4)])
    await_devices(0, 1, 2, 3)
    devices.wait(5)
    client.disconnect(expiry_s=0)
    client = subscribe_anew()
    assert says_since() != first
    check_accessibility()


def test_a_reload_after_a_restart_gives_no_all_clear() -> None:
    broker = start()
    client = pager(broker, 'pager', WARM)
    devices = Client(broker)
    devices.publish([freezer(i, 0) for i in range(4)])
    open_alarms(broker)
    await_devices(0, 1, 2, 3)
    devices.wait(5)
    client.ping()
    broker.stop()
    broker.start()
    client = pager(broker, 'pager', WARM)
    browser.run('window.isOld = true; location.reload()')
    browser.wait(f'!window.isOld && {LISTED}')
    says_since()


def test_a_restart_is_no_loss_if_the_sessions_are_saved() -> None:
    saving = 'persistence true\npersistence_location {folder}\n' + REST.replace('plugin_opt_state_file none\n', '')
    broker = start(text=ANONYMOUS + WEBSOCKETS + LISTENERS + saving + CONTROL)
    broker.subscribe('pager', WARM)
    Client(broker).publish([freezer(1, 0)])
    board = Connection(broker.port, 'board', '', expiry_s=0, clean_start=True)
    board.subscribe(WARM)
    open_alarms(broker)
    says('#unsaved:not([hidden])', 'the alarms of 1 subscription. It does not save the session of board.')
    board.disconnect()
    browser.find('#unsaved[hidden]')
    broker.stop()
    broker.start()
    says('#active', 'unconfirmed')
    assert browser.run('return [$("restarted").hidden, $("n-alarms").textContent]') == [True, '1']

    # The plugin takes this session for saved, and learns better at the next start.
    board = Connection(broker.port, 'board', '', expiry_s=0)
    board.subscribe(WARM)
    Client(broker).publish([freezer(2, 0)])
    says('#n-alarms', '3')
    broker.stop()
    broker.start()
    says('#alarms-missing:not([hidden])', 'This list may lack alarms')


def test_a_frozen_broker_gives_no_all_clear() -> None:
    broker = start()
    broker.subscribe('pager', WARM)
    open_alarms(broker)
    broker.process.send_signal(signal.SIGSTOP)
    try:
        says('#connection', 'No answer from')
        assert browser.text('#no-active') == ''
    finally:
        broker.process.send_signal(signal.SIGCONT)
    says('#connection', 'Connected to')
    says('#no-active', 'No alarm is known.')


def test_a_share_group_is_not_told_to_add_resolve() -> None:
    broker = start()
    broker.subscribe('worker', '$share/g/freezer/%2B?becomes&.t>-10')
    open_alarms(broker)
    says('#unlisted', 'A share group cannot have resolve')
    assert 'How to add it' not in browser.text('#unlisted-card')


def test_a_phone_shows_a_clients_alarms_from_the_top() -> None:
    broker = start()
    broker.subscribe('pager', WARM)
    Client(broker).publish([freezer(i, 0) for i in range(30)])
    browser.look(390, 844, has_touch=True)
    open_alarms(broker)
    browser.tap('#active [data-name=client] a')
    browser.wait('!$("client-alarms").hidden && scrollY > 0')
    browser.tap('#client-alarms')
    says('#alarms-of:not([hidden])', 'Only pager')
    await_in_view('#active tr')
    assert browser.run('return scrollY') == 0


GREEN = """const green = getComputedStyle($('passed')).color;
    return all(arguments[0]).filter((part) => part.getClientRects().length)
        .filter((part) => getComputedStyle(part)[part instanceof SVGElement ? 'fill' : 'color'] == green).length"""


@pytest.mark.parametrize('width', [1280, 390])
def test_only_a_recovery_is_green(width: int) -> None:
    broker = start()
    browser.look(width, 800)
    open_page(broker.address + '#topic=freezer/%2B&filter=becomes%26resolve%26.t>-10', as_tree=True)
    await_counts()
    devices, marks = Client(broker), '#messages span, #verdict span, #plot *'
    devices.publish([freezer(1, degrees) for degrees in (-5, None, -4)])
    says('#verdict', '▲ starts an alarm, in place of the open one')
    says('#delivered', '2 would start an alarm, and 0 would end one')
    says('#messages', '▲')
    assert browser.run('return all("#plot [data-alarm]").map(({dataset}) => dataset.alarm)') == ['firing', 'firing']
    assert browser.run(GREEN, marks) == 0
    assert browser.run('return document.documentElement.scrollWidth <= innerWidth && $("topic-menu").offsetHeight < 30')
    save_picture(f'preview-replaced-{width}')

    devices.publish([('freezer/f1', '')], retain=True)
    says('#delivered', '1 would end one')
    browser.click('#as-list')
    browser.point_at('$("delivered")')  # the list pauses under the pointer, and the layout has moved it
    says('#messages', '▽ ends the alarm as retired')
    assert browser.run(GREEN, marks) == 0
    devices.publish([freezer(1, -5), freezer(1, -20)])
    says('#messages', '▼ ends the alarm')
    assert browser.run(GREEN, '#messages .sign') == 1


# ---- building such an alarm ----


def states(client: Client) -> list[tuple[str, bytes]]:
    client.ping()
    return [(message.payload.decode(), message.properties[b'alarm_state']) for message in client.take(set())]


def test_the_menu_builds_an_alarm_with_an_end_and_the_preview_shows_both() -> None:
    readings = [freezer(1, degrees) for degrees in (-20, -5, -4, -18, -19, -3)] + [freezer(2, -5), freezer(2, -20)]
    broker = open_house(readings)
    user = Mouse()
    user.value('f1', 't: -3')
    user.click('[name=relation][value=">"]')
    user.type('#threshold', '-10')
    user.click('[name=scope][value="freezer/+"]')
    user.click('#resolves')
    check_accessibility()
    save_picture('menu-resolve')
    user.choose('once')
    says('#parts', 'warn once × tell me when it is over')
    says('#delivered', '3 would start an alarm, and 2 would end one')
    says('#verdict', '▲ starts an alarm')
    says('#messages', '▼ ends the alarm')
    assert texts('#messages button:has(> .in-alarm) .name') == ['f1']
    marks = browser.run('return all("#plot [data-alarm]").map(({dataset}) => dataset.alarm)')
    assert marks == ['firing', 'resolved', 'firing']
    save_picture('preview-resolve')

    client = Client(broker)
    client.subscribe(user.copy())
    Client(broker).publish(readings[:6])
    client.wait(1)
    assert states(client) == [('{"t": -5}', b'firing'), ('{"t": -18}', b'resolved'), ('{"t": -3}', b'firing')]


def test_the_menu_builds_no_alarm_that_could_never_end() -> None:
    open_house([('radio', json.dumps({'id': number})) for number in (77, 12, 77)])
    user = Mouse()
    user.value('radio', 'id: 77')
    user.click('#resolves')
    user.click('[data-choice=once] button')
    says('#menu[open] #menu-hint', 'The broker would refuse this: resolve needs a condition')


def test_the_menu_builds_a_watchdog_that_runs_only_while_the_pump_does() -> None:
    running, stopped = (('pump', json.dumps({'state': state})) for state in ('running', 'stopped'))
    broker = open_house([running])
    user = Mouse()
    user.value('pump', 'running')
    user.click('#resolves')
    user.choose('while')
    says('#parts', 'warn when quiet for 15 minutes × only while × tell me when it is over × .state is running')
    devices, client = Client(broker), Client(broker)
    client.subscribe(user.copy())
    for published, wanted in [
        ([running, stopped], []),
        ([running], [(running[1], b'firing')]),
        ([stopped], [(stopped[1], b'resolved')]),
    ]:
        devices.publish(published)
        client.wait(1000)
        assert states(client) == wanted


def test_the_preview_keeps_the_end_of_a_watchdog_alarm() -> None:
    """The message that ends the alarm also starts the next watchdog, so the plugin reports on it twice."""
    broker = start()
    open_page(broker.address + '#topic=freezer/f1&filter=silent:1s%26resolve')
    await_counts()
    devices = Client(broker)
    devices.publish([freezer(1, -20)])
    says('#messages li', 'starts an alarm')
    devices.publish([freezer(1, -21), freezer(1, -22)])
    says('#delivered', '2 would start an alarm, and 1 would end one')
    settle()
    browser.click('#delivered-only')
    browser.wait('all("#messages .sign > :first-child").map(({textContent}) => textContent).join("") == "▲▼▲"')
