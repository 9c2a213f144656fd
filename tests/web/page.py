# SPDX-License-Identifier: BSD-3-Clause
"""What the tests of the web console share: a browser, and the steps that a user takes in it."""

import atexit
import os
from pathlib import Path
from typing import Any

import pytest
from broker import Broker
from cases import not_installed, skip_without, to_close
from seed import IS_LONG
from webdriver import PROGRAMS, Browser

SOURCE = os.environ['TEST_SOURCE_DIR']
READY = "document.querySelector('#summary:not(:empty), #shown:not(:empty), #rules tr') != null"  # the plugin has answered, so messages come too

skip_without(*PROGRAMS)
browser = Browser()
atexit.register(browser.close)

only_long = pytest.mark.skipif(not IS_LONG, reason='only in long runs')


def start(*arguments: Any, **options: Any) -> Broker:
    broker = Broker(*arguments, **options)
    to_close.append(broker.close)
    return broker


def open_page(address: str, condition: str = READY, as_tree: bool = False) -> None:
    """The console begins with the topic tree. Most cases read the list of messages."""
    browser.open(address)
    if not as_tree:
        browser.run('document.querySelector("#as-list").click()')
    browser.wait(condition)


def says(selector: str, text: str) -> None:
    """Wait until a part of the page contains a text. Any white space counts as one blank."""
    browser.wait(f'document.querySelector({selector!r})?.innerText.replace(/\\s+/g, " ").includes({text!r})')


def await_in_view(selector: str) -> None:
    """Wait until an element is in the window from its top to its bottom."""
    browser.wait(
        f'(box => box.height > 0 && box.top > -1 && box.bottom < innerHeight + 1)(document.querySelector({selector!r}).getBoundingClientRect())'
    )


def prepare() -> None:
    browser.leave()  # the last page would try to reconnect
    browser.errors()
    browser.look(1280, 800)
    browser.command('Input.dispatchMouseEvent', type='mouseMoved', x=0, y=0)  # a list under the pointer stands still


def texts(selector: str) -> list[str]:
    return browser.run(
        'return [...document.querySelectorAll(arguments[0])].map(element => element.textContent)', selector
    )


def try_filter(topic: str, filter: str) -> None:
    browser.run('location.hash = new URLSearchParams({topic: arguments[0], filter: arguments[1]})', topic, filter)


def await_counts() -> None:
    browser.wait('feed.topic == withoutGroup(input("topic").value) && replay?.feed == feed && !replay.isCounting')


def click_row(selector: str, text: str) -> None:
    """Point first, as a user does: until then, each new message moves the texts down by a row."""
    row = f'[...document.querySelectorAll("{selector} button")].find(row => row.textContent.includes({text!r}))'
    browser.point_at(row)
    browser.click_on(row)


def has_value(selector: str, value: str) -> None:
    browser.wait(f'document.querySelector({selector!r}).value == {value!r}')


def pasted() -> str:
    """What the clipboard has."""
    browser.run(
        'document.body.append(Object.assign(document.createElement("textarea"), {id: "elsewhere", style: "position: fixed; top: 0"}))'
    )
    browser.paste('#elsewhere')
    return browser.run('const field = document.getElementById("elsewhere"); field.remove(); return field.value')


def copy(name: str) -> str:
    """Click a button Copy, and return what can then be pasted."""
    choose_target(name)
    browser.click(f'[data-name="{name}"] button')
    says(f'[data-name="{name}"] button', 'Copied')
    return pasted()


def check_errors(but: str | None = None) -> None:
    errors = browser.errors(but)
    assert not errors, errors


def finish() -> None:
    """An error of the page fails every case. Only connections may fail: some cases stop the broker, or lack a listener."""
    check_errors(but='network')


def choose_target(name: str) -> None:
    """Show the tab that has this snippet, even if the snippets are closed."""
    if name != 'Subscription':
        tab = 'Home Assistant' if name in ('Default filter', 'Trigger or entity') or name[0].isdigit() else name
        browser.wait(f"""(tab => (tab?.click(), tab))(document.querySelector('#targets [name="{tab}"]'))""")


def snippet(name: str) -> str:
    choose_target(name)
    return browser.wait(f'document.querySelector(`[data-name="{name}"] pre`)?.textContent')


def open_snippets(target: str = 'mosquitto_sub') -> None:
    browser.click('#uses-details summary')
    choose_target(target)


def close_snippets() -> None:
    browser.click('#uses-details .close')


def open_editor() -> None:
    browser.click('#edit')


def save_picture(name: str) -> None:
    browser.save_picture(f'{os.environ["TEST_PICTURES"]}/{name}.png')


def check_accessibility() -> None:
    axe = Path(SOURCE, '.deps/axe/node_modules/axe-core/axe.min.js')
    if not axe.exists():
        not_installed.add('axe-core')
        return
    if not browser.run('return "axe" in window'):
        browser.command('Runtime.evaluate', expression=axe.read_text())
    found = browser.run(
        """Object.defineProperty(document, 'hidden', {value: true, configurable: true}); // the console stops drawing
        return axe.run({resultTypes: ['violations'], preload: false}).finally(() => delete document.hidden)
            .then(({violations}) => violations.flatMap(({id, nodes}) => nodes.slice(0, 2).map(node => [id, node.html, node.failureSummary])))"""
    )
    # The filter is a text area, so that it wraps. ARIA's list of elements for the role combobox has only <input>.
    found = [fault for fault in found if not (fault[0] == 'aria-allowed-role' and 'id="filter"' in fault[1])]
    assert not found, found
