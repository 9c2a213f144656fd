# SPDX-License-Identifier: BSD-3-Clause
"""An operator switches filters off and on in the web console."""

import json
import os
from pathlib import Path

import pytest
from broker import CONTROL, Broker, Client
from page import browser, check_accessibility, open_page, says, start, texts
from webdriver import ENTER

pytestmark = pytest.mark.usefixtures('console')

WITH_FILE = CONTROL + 'plugin_opt_config_file {folder}/settings.json\n'
HIGH, LOW = ('t', '{"v":9}'), ('t', '{"v":1}')


def open_clients(broker: Broker) -> None:
    open_page(broker.address + '#filters', 'document.querySelector("#passed").textContent', as_tree=True)


def offered() -> list[str]:
    return [direction for direction in ('off', 'on') if browser.text(f'#switch-{direction}')]


def await_closed_dialog() -> None:
    browser.wait('!document.querySelector("#switch").open')


def switch(direction: str) -> None:
    browser.click(f'#switch-{direction}')
    browser.click('#switch-confirm')
    await_closed_dialog()
    browser.wait(f'!document.querySelector("#switch-{direction}").checkVisibility()')


def delivered(broker: Broker) -> list[tuple[str, str]]:
    """What a connected client with a condition gets of a matching message and another one."""
    client = Client(broker)
    client.subscribe('t?.v>5')
    client.publish([HIGH, LOW])
    return client.received()


def save_picture(name: str) -> None:
    assert browser.run('return document.documentElement.scrollWidth <= innerWidth'), f'{name}: too wide'
    browser.save_picture(f'{os.environ["TEST_PICTURES"]}/{name}.png')


def await_focus(selector: str) -> None:
    browser.wait(f'document.activeElement.matches({selector!r})')


def test_the_focus_stays_with_the_switch() -> None:
    open_clients(start())
    switch('off')
    await_focus('#switch-on')
    switch('on')
    await_focus('#switch-off')
    switch('off')
    browser.click('nav [data-view=rules]')
    switch('on')
    await_focus('nav [data-view=rules]')


def test_off_and_on_until_a_restart() -> None:
    broker = start()
    open_clients(broker)
    assert offered() == ['off']
    browser.click('#switch-off')
    says('#switch', 'Clients that act on every message will get all of them.')
    says('#switch', 'These stay filtered: alarms, throttles')
    says('#switch', 'A restart undoes the switch.')
    assert 'is saved' not in browser.text('#switch')
    check_accessibility()
    save_picture('switch-off')
    browser.press(ENTER)
    await_closed_dialog()
    assert delivered(broker) == [HIGH], 'Enter cancels'

    switch('off')
    assert offered() == ['on']
    assert delivered(broker) == [HIGH, LOW]
    check_accessibility()
    switch('on')
    assert offered() == ['off']
    assert delivered(broker) == [HIGH]

    switch('off')
    broker.stop()
    says('#notice', 'connection to the broker is lost')
    assert offered() == []
    broker.start()
    assert delivered(broker) == [HIGH]


def test_a_bypass_does_not_hide_that_a_filter_has_never_matched() -> None:
    def check_shares() -> None:
        assert texts('#filters td.whole') == ['never matched', '50 %', 'not tried yet']

    broker = start()
    client = Client(broker)
    client.subscribe('lamp?.state=on')
    client.subscribe('t?.v>5')
    client.subscribe('quiet?.v>5')
    client.publish([('lamp', '{"state":"ON"}')] * 2 + [HIGH, LOW])
    open_clients(broker)
    switch('off')
    client.publish([('lamp', '{"state":"ON"}'), LOW, ('quiet', '{"v":1}')] * 7)
    browser.wait('all("#filters tr").filter(row => row.textContent.includes("7 in a bypass")).length == 3')
    assert texts('#filters .bypassed') == ['bypassed'] * 3
    check_shares()
    check_accessibility()
    save_picture('bypass')
    switch('on')
    browser.wait('!document.querySelector("#filters .bypassed")')
    check_shares()


def test_the_config_file_keeps_the_switch() -> None:
    broker = start(plugin_options=WITH_FILE + 'plugin_opt_enabled bypass\n', files=[('settings.json', '{}')])
    browser.look(375, 740, 'dark')
    open_page(broker.address)
    says('#bypass', 'Filters are bypassed.')
    save_picture('bypass-phone')
    browser.click('#switch-on')
    says('#switch', 'config_file, which then overrides plugin_opt_enabled')
    assert 'restart undoes' not in browser.text('#switch')
    save_picture('switch-on-phone')
    browser.click('#switch-confirm')
    await_closed_dialog()
    assert json.loads(Path(broker.folder, 'settings.json').read_text()) == {'enabled': True}
    broker.stop()
    broker.start()
    assert delivered(broker) == [HIGH]


def test_a_failure_shows_the_error_and_the_other_ways() -> None:
    broker = start(plugin_options=WITH_FILE, files=[('settings.json', '{}')])
    Path(broker.folder, 'settings.json').write_text('{')  # a read-only file would not stop root
    open_clients(broker)
    browser.click('#switch-off')
    browser.click('#switch-confirm')
    says('#switch-error', 'settings.json')
    check_accessibility()
    save_picture('switch-failed')
    address = browser.run('return document.querySelector("#switch-failure a").hash')
    assert address == '#settings.md#switching-filters-off'
    assert delivered(broker) == [HIGH]

    Path(broker.folder, 'settings.json').write_text('{}')
    browser.click('#switch-confirm')
    says('#bypass', 'Filters are bypassed.')
    browser.click('#switch-on')
    assert 'failed' not in browser.text('#switch')


@pytest.mark.parametrize('value', [False, 'deliver'])
def test_no_switch_from_the_other_values(value: bool | str) -> None:
    """Also if another administrator has set the value since the console's last refresh."""
    broker = start()
    open_clients(broker)
    browser.click('#switch-off')
    browser.run('Object.defineProperty(document, "hidden", {value: true})')  # the console stops refreshing
    command = {'command': 'setEnabled', 'enabled': value}
    broker.publish('$CONTROL/subscription-filter/v1', json.dumps({'commands': [command]}))
    browser.run('document.querySelector("#switch-confirm").click()')
    await_closed_dialog()
    stats = browser.run('return ask("getStats")')
    assert (stats['enabled'], stats['bypass']) == (False, False)
    assert offered() == []
