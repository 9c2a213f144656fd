# SPDX-License-Identifier: BSD-3-Clause
"""Five jobs of a household, done in the web console with clicks and typed numbers alone. Prints TAP.

A real client then subscribes to what was copied, on a broker whose clocks the test moves.
"""
import json
from collections.abc import Callable

from broker import Client
from cases import check
from page import (IS_LONG, await_counts, browser, check_accessibility, click_row, copy, has_value, main, open_page, pasted, says, start, texts,
                  try_filter)
from webdriver import DOWN, ENTER, ESCAPE, HOME, RIGHT, TAB, UP

Message = tuple[str, str]


def door(battery: int = 14, contact: bool = True, linkquality: int = 90, name: str = 'door') -> Message:
    return f'zigbee2mqtt/{name}', json.dumps({'battery': battery, 'contact': contact, 'linkquality': linkquality})


def plug(power: int, name: str = 'washer') -> Message:
    return f'tele/{name}/SENSOR', '{"ENERGY":{"Total":12.5,"Power":%s}}' % power


HOUSE = [door(), door(80, name='window'), plug(1840), plug(88, 'fridge'), ('tele/washer/LWT', 'Online'), ('tele/washer/STATE', '{"POWER":"ON"}'),
         ('stat/tv/POWER', 'OFF'), ('zigbee2mqtt/cellar/leak', '{"water_leak":false}')]


def open_house() -> None:
    broker = start()
    browser.look(1366, 650)
    open_page(broker.address, as_tree=True)
    await_counts()
    Client(broker).publish(HOUSE)
    browser.wait(f'replay.live.all == {len(HOUSE)} && document.querySelector("#messages").textContent.includes("water_leak")')


class Mouse:
    """A user, and the steps that the jobs need."""

    def row(self, selector: str, text: str) -> None:
        click_row(selector, text)

    def click(self, selector: str) -> None:
        browser.click(selector)

    def number(self, selector: str, text: str) -> None:
        browser.type(selector, text)

    def only_this_topic(self) -> None:
        browser.click('#scope option:first-child')

    def choose(self, name: str) -> None:
        self.click(f'[data-choice={name}] button')
        browser.wait('!document.querySelector("#menu").open')

    def copy(self) -> str:
        await_subscription()
        return copy('Subscription')


class Keyboard(Mouse):
    def press_until(self, key: str, condition: str) -> None:
        for _ in range(40):
            if browser.run(f'const element = document.activeElement; return {condition}'):
                return
            browser.press(key)
        raise AssertionError(f'the keyboard does not reach {condition}')

    def reach(self, selector: str) -> None:
        browser.find(selector)
        self.press_until(TAB, f'element.matches({selector!r})')

    def row(self, selector: str, text: str) -> None:
        says(selector, text)
        self.reach(selector + ' button')
        browser.press(HOME)
        self.press_until(DOWN, f'element.textContent.includes({text!r})')
        browser.press(ENTER)

    def click(self, selector: str) -> None:
        self.reach(selector)
        browser.press(ENTER)

    def number(self, selector: str, text: str) -> None:
        self.reach(selector)  # which selects what is there
        browser.press(text)

    def only_this_topic(self) -> None:
        self.reach('#scope')
        browser.press(HOME)

    def copy(self) -> str:
        await_subscription()
        self.click('#result button')
        return pasted()


def await_subscription() -> None:
    """The page has caught up with its address."""
    browser.wait('''(given => document.querySelector("#result pre").textContent == subscriptionOf(given.get("topic"), given.get("filter")).text)
        (new URLSearchParams(location.hash.slice(1)))''')


# ---- what the user does ----

def low_battery(user: Mouse) -> str:
    user.row('#messages', 'battery=14')
    user.row('#payload', 'battery: 14')
    user.number('#threshold', '20')
    user.choose('once')
    return user.copy()


def only_changes(user: Mouse) -> str:
    user.row('#messages', 'battery=14')
    user.click('#topic-menu')
    user.choose('like')
    user.row('#payload', 'linkquality')
    user.choose('ignore')
    return user.copy()


def washer_finished(user: Mouse) -> str:
    user.row('#messages', 'Power=1840')
    user.row('#payload', 'Power: 1840')
    user.number('#threshold', '5')
    user.only_this_topic()
    user.choose('finished')
    return user.copy()


def plug_quiet(user: Mouse) -> str:
    user.row('#messages', 'Power=88')
    user.click('#topic-menu')
    user.number('[data-choice=quiet] input', '10')
    user.choose('quiet')
    return user.copy()


def mean_power(user: Mouse) -> str:
    user.row('#messages', 'Power=88')
    user.click('#topic-menu')
    user.choose('like')
    user.row('#payload', 'Power: 88')
    user.choose('mean')
    return user.copy()


SUBSCRIPTIONS: dict[Callable[[Mouse], str], str] = {
    low_battery: '%23?becomes&.battery<20',
    only_changes: 'zigbee2mqtt/%2B?changed&except:.linkquality',
    washer_finished: 'tele/washer/SENSOR?becomes:3m&skip:first&.ENERGY.Power<5',
    plug_quiet: 'tele/fridge/SENSOR?silent:10m',
    mean_power: 'tele/+/SENSOR?every:1m&mean:.ENERGY.Power',
}


# ---- what a client gets ----

def check_job(job: Callable[[Mouse], str], *steps: tuple[list[Message], int, list[Message]]) -> None:
    """Each step has the messages that are published, the seconds that then pass, and the messages that must arrive."""
    open_house()
    subscription = job(Mouse())
    check(subscription == SUBSCRIPTIONS[job], subscription)
    broker = start(stops_clocks=True)
    client, devices = Client(broker), Client(broker)
    client.subscribe(subscription)
    for number, (published, seconds, wanted) in enumerate(steps):
        devices.publish(published)
        client.wait(seconds)
        got = client.received()
        check(got == wanted, (number, got))


def test_one_warning_for_any_low_battery() -> None:
    check_job(low_battery,
              ([door(21), door(20), plug(3)], 1, []),
              ([door(19), door(18), door(5, name='cellar/leak'), door(17)], 1, [door(19), door(5, name='cellar/leak')]),
              ([door(100), door(19)], 1, [door(19)]))


def test_only_changes_without_the_link_quality() -> None:
    check_job(only_changes,
              ([door(), door(name='window'), plug(3)], 1, [door(), door(name='window')]),
              ([door(linkquality=84), door(linkquality=87)], 1, []),
              ([door(contact=False), door(13, contact=False)], 1, [door(contact=False), door(13, contact=False)]))


def test_washing_machine_has_finished() -> None:
    check_job(washer_finished,
              ([plug(0)], 600, []),  # it is idle
              ([plug(1840), plug(2), plug(88, 'fridge'), plug(0, 'fridge')], 120, []),  # a pause
              ([plug(400), plug(1)], 179, []),
              ([], 2, [plug(1)]),
              ([plug(0)], 600, []))


def test_plug_has_gone_quiet() -> None:
    check_job(plug_quiet,
              ([plug(88, 'fridge'), plug(0)], 599, []),
              ([plug(89, 'fridge')], 599, []),
              ([], 2, [plug(89, 'fridge')]),
              ([], 3600, []))


def test_mean_power_of_each_minute() -> None:
    check_job(mean_power,
              ([plug(0), plug(88, 'fridge'), door()], 1000, [plug(0), plug(88, 'fridge')]),
              ([plug(2000)], 6, []),
              ([plug(0)], 54, [plug(200)]))


def test_jobs_by_keyboard() -> None:
    for job in SUBSCRIPTIONS if IS_LONG else (washer_finished, plug_quiet):  # each menu once
        open_house()
        subscription = job(Keyboard())
        check(subscription == SUBSCRIPTIONS[job], subscription)


# ---- the menu ----

def choices() -> list[str]:
    return browser.run('return [...document.querySelectorAll("#menu[open] form")].map(row => row.dataset.choice)')


def test_menu_offers_what_fits() -> None:
    open_house()
    for row, value, wanted in (('battery=14', 'battery', 'condition once lasted finished changed ignore mean get'),
                               ('battery=14', 'contact', 'condition once lasted finished changed ignore get'),
                               ('water_leak', 'water_leak', 'condition once lasted changed ignore get'),
                               ('$payload=OFF', 'OFF', 'condition once lasted finished changed')):
        click_row('#messages', row)
        click_row('#payload', value)
        check(choices() == wanted.split(), choices())
        if value == 'battery':
            check_accessibility()
        browser.press(ESCAPE)
        check(value in browser.run('return document.activeElement.textContent'), 'the focus returns to the value')
    browser.look(375, 740, 'dark')
    browser.click('#topic-menu')
    check(texts('#choices .code') == ['stat/tv/POWER', 'stat/+/POWER', 'stat/#', '#'], texts('#choices .code'))
    check_accessibility()


def test_choice_asks_before_it_replaces() -> None:
    open_house()
    user = Mouse()
    try_filter('#', 'every:5m')
    says('#parts', 'one message in 5 minutes')
    click_row('#messages', 'battery=14')
    for button, filter in (('#keep', 'every:5m'), ('#replace', 'becomes&.battery<14')):
        click_row('#payload', 'battery')
        browser.click('[data-choice=once] button')
        says('.has-conflict #conflict', 'For both, subscribe twice. This choice can replace every:5m.')
        if button == '#keep':
            check_accessibility()
        browser.click(button)
        browser.press(ESCAPE)
        has_value('#filter', filter)

    click_row('#payload', 'battery')  # the threshold is edited
    browser.press(UP + ENTER + DOWN + DOWN + TAB + '2' + TAB + DOWN)
    says('#menu-result', '%23?becomes:2h&.battery<15')
    user.choose('lasted')
    says('#parts', 'warn when it has lasted 2 hours × .battery is below 15')
    browser.click('#parts li:last-child button')
    has_value('#filter', '')
    browser.send('POST', '/back')
    has_value('#filter', 'becomes:2h&.battery<15')

    try_filter('#', 'becomes&by:2&.battery<20')  # only the plugin knows this conflict
    says('#parts', 'by at least 2')
    click_row('#payload', 'contact')
    user = Keyboard()
    user.reach('[name=relation]')
    browser.press(RIGHT)
    user.click('[data-choice=once] button')
    says('.has-conflict #conflict', 'The broker would refuse both together: becomes with by: needs one field')
    says('#menu-result', '%23?becomes&.contact!=true')


# The filter, the options and the condition of a choice, the new filter, and what it replaces.
COMBINATIONS = [
    ('every:1m&changed:', 'changed:.t', '', 'every:1m&changed:.t', ''),
    ('changed:.h&by:5%', 'changed:.t by:0.5', '', 'changed:.h,.t&by:5%&by:0.5', ''),
    ('changed&except:', 'changed except:.t', '', 'changed&except:.t', ''),
    ('changed&except:.rssi', 'changed except:.rssi', '', 'changed&except:.rssi', ''),
    ('get:.h', 'get:.t', '', 'get:.h,.t', ''),
    ('becomes', '', '< 5', 'becomes&.t<5', ''),
    ('room=a&.t', '', '< 5', 'room=a&.t<5', ''),
    ('skip:first=1', 'becomes', '< 5', 'becomes&skip:first=1&.t<5', ''),
    ('.t>1', '', '< 5', '.t>1&.t<5', ''),
    ('.t<9&.h=1', '', '< 5', '.h=1&.t<5', ''),
    ('.t>9', '', '< 5', '.t<5', '.t>9'),
    ('.t=ON', '', '= OFF', '.t=OFF', '.t=ON'),
    ('.t!=ON', '', '!= OFF', '.t!=ON&.t!=OFF', ''),
    ("sql:.t < 9 AND .s = 'a AND b'", '', '< 5', "sql:.s = 'a AND b' AND .t < 5", ''),
    ('every:1m&sql:.t < 9 OR .h > 1', '', '= ON', "every:1m&sql:(.t < 9 OR .h > 1) AND .t = 'ON'", ''),
    ('sql:.t BETWEEN 1 AND 9', '', '> 5', 'sql:.t BETWEEN 1 AND 9 AND .t > 5', ''),
    ('tag:a', 'every:1m mean:.t', '', 'every:1m&mean:.t&tag:a', ''),
    ('tag:a', '', '< 5', '.t<5', 'a'),
    ('every:5m&max:.h&.h>0', 'every:1m mean:.t', '', 'every:1m&max:.h&mean:.t&.h>0', ''),
    ('becomes&refresh:1h&.t<5', 'becomes:3m skip:first', '< 5', 'becomes:3m&refresh:1h&skip:first&.t<5', ''),
    ('becomes:3m&skip:first&per:.id&.t<5', 'becomes', '< 5', 'per:.id&becomes&.t<5', 'becomes:3m skip:first'),
    ('becomes:3m&skip:first&.t<5', 'becomes:9m', '< 5', 'becomes:9m&.t<5', 'skip:first'),
    ('becomes:3m&skip:first&get:.t&.t<5', 'silent:1m', '', 'get:.t&silent:1m', 'becomes:3m skip:first .t<5'),
    ('changed:.t&by:1&.h>0', 'becomes', '< 5', 'becomes&.h>0&.t<5', 'changed:.t by:1'),
    ('changed:.t&by:1&refresh:1h', 'changed except:.h', '', 'refresh:1h&changed&except:.h', 'changed:.t by:1'),
    ('changed&except:.h&unless:.a', 'changed:.t', '', 'unless:.a&changed:.t', 'changed except:.h'),
    ('changed&except:.h', 'get:.t', '', 'changed&get:.t', 'except:.h'),
    ('every:1m&changed:.t', 'every:1m mean:.t', '', 'every:1m&mean:.t', 'changed:.t'),
]


def test_choices_add_to_the_filter() -> None:
    open_page(start().address)
    outcomes = browser.run('''return Promise.all(arguments[0].map(async ([filter, options, comparison]) => {
            const [relation, value] = comparison.split(' ');
            const condition = value && {field: {name: 't', path: '.t', sql: '.t', value, json: value}, relation};
            const outcome = withChoice(filter, {options: options.split(' ').filter(Boolean), condition});
            return [outcome.filter, outcome.replaced.join(' '), await faultOf(outcome.filter) ?? ''];
        }))''', COMBINATIONS)
    wrong = [(row[:3], outcome) for row, outcome in zip(COMBINATIONS, outcomes) if outcome != [*row[3:], '']]
    check(not wrong, wrong)


if __name__ == '__main__':
    main(globals())
