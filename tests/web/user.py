# SPDX-License-Identifier: BSD-3-Clause
"""A user who builds filters in the web console, and a real client that tries them."""

from broker import ANONYMOUS, CONTROL, WEBSOCKETS, Broker, Client
from page import await_counts, browser, click_row, copy, open_page, pasted, says, snippet, start, texts
from webdriver import DOWN, ENTER, HOME, TAB

Message = tuple[str, str]
Step = tuple[list[Message], int, list[Message]]  # what is published, the seconds that then pass, and what must arrive


def open_house(messages: list[Message], options: str = '') -> Broker:
    broker = start(ANONYMOUS + WEBSOCKETS, CONTROL + options)
    browser.look(1366, 650)
    open_page(broker.address, as_tree=True)
    await_counts()
    Client(broker).publish(messages)
    browser.wait(f'replay.live.all == {len(messages)}')
    settle()
    return broker


def settle() -> None:
    """The page has caught up with its address, so that nothing moves under the pointer."""
    browser.wait(
        '''(given => (given.get("topic") ?? "#") == feed.topic && offered?.filter == (given.get("filter") ?? "") && offered.topic == feed.topic)
        (new URLSearchParams(location.hash.slice(1))) && replay?.feed == feed && !replay.isCounting'''
    )
    browser.run('showMessages()')


class Mouse:
    """A user, and the steps that the jobs need."""

    def row(self, selector: str, text: str) -> None:
        click_row(selector, text)

    def click(self, selector: str) -> None:
        browser.click(selector)

    def type(self, selector: str, text: str) -> None:
        browser.type_keys(selector, text)

    def topic(self, text: str) -> None:
        self.row('#messages', text)
        browser.wait('verdict')

    def value(self, topic: str, text: str) -> None:
        self.topic(topic)
        self.row('#payload', text)

    def choose(self, name: str, answer: str = '') -> None:
        self.click(f'[data-choice={name}] button')
        [shown] = texts('#menu-result')
        if answer:
            browser.find('.has-question')
            assert texts('#answers code')[0] == shown, 'the question begins with the preview'
            [shown] = texts(f'[data-answer={answer}] code')
            self.click(f'[data-answer={answer}]')
        browser.wait('!document.querySelector("#menu").open')
        settle()
        assert snippet('Subscription') == shown, f'the menu has shown {shown}'

    def new_filter(self) -> None:
        self.click('#new-filter')
        settle()

    def copy(self) -> str:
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

    def type(self, selector: str, text: str) -> None:
        self.reach(selector)  # which selects what is there
        browser.press(text)

    def copy(self) -> str:
        self.click('#result button')
        return pasted()


def check_steps(broker: Broker, subscription: str, steps: list[Step]) -> None:
    devices, client = Client(broker), Client(broker)
    client.subscribe(subscription)
    for number, (published, seconds, wanted) in enumerate(steps):
        devices.publish(published)
        client.wait(seconds)
        got = client.received()
        assert got == wanted, (subscription, number, got)
    for each in devices, client:
        each.socket.close()
