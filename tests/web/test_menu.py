# SPDX-License-Identifier: BSD-3-Clause
"""The menus of the web console build no filter that loses messages. A real client tries each."""

import json
import struct

import mqtt
import pytest
from broker import CONTROL, Client
from page import (
    await_counts,
    await_in_view,
    browser,
    has_value,
    open_page,
    open_snippets,
    says,
    snippet,
    start,
    texts,
    try_filter,
)
from user import Mouse, check_steps, open_house, settle

pytestmark = pytest.mark.usefixtures('console')

SPARKPLUG = '{"formats": [{"topic": "spBv1.0/#", "format": "sparkplug"}]}'


def birth(temperature: float) -> bytes:
    """It defines the Float Temp, with the alias 1."""
    payload = b'\x12\x0f\x0a\x04Temp\x10\x01\x20\x09\x65' + struct.pack('<f', temperature)
    return mqtt.publication('spBv1.0/plant/NBIRTH/gw1', payload, (), False, 0, 0)


def data(temperature: float) -> bytes:
    payload = b'\x12\x07\x10\x01\x65' + struct.pack('<f', temperature)
    return mqtt.publication('spBv1.0/plant/NDATA/gw1', payload, (), False, 0, 0)


def test_a_sparkplug_alarm_sees_births_and_arrives_as_json() -> None:
    broker = start(plugin_options=CONTROL + 'plugin_opt_config_file {folder}/formats\n', files=[('formats', SPARKPLUG)])
    node, pager, user = Client(broker), Client(broker), Mouse()
    node.ping(birth(20))
    open_page(broker.address, as_tree=True)
    await_counts()
    node.ping(data(21))
    user.value('.metrics.Temp=21', 'Temp: 21')
    says('#scopes label:has(:checked)', 'This device')
    user.click('[name=relation][value=">"]')
    user.type('#threshold', '80')
    user.choose('once')
    says('#parts', 'warn once × as JSON × .metrics.Temp is above 80')
    pager.subscribe(user.copy())
    node.ping(data(91) + birth(20) + data(92) + data(30) + birth(95))
    assert [json.loads(payload)['metrics']['Temp'] for _, payload in pager.received()] == [91, 92, 95]
    assert browser.run('return ask("listNotes").then(({noted}) => noted)') == []

    try_filter('spBv1.0/#', '.metrics.Temp>80')
    settle()
    open_snippets()
    says('#uses', 'Payloads arrive as the original bytes')
    user.click('#uses a')
    has_value('#filter', 'get:.&.metrics.Temp>80')


@pytest.mark.parametrize(
    'field, healthy, fault, relation', [('t', 21, None, 'null'), ('s', 'ok', None, 'null'), ('s', 'ok', 'err', '!=')]
)
def test_only_changes_delivers_each_recurrence(field: str, healthy: object, fault: object, relation: str) -> None:
    well, faulty = (('press', json.dumps({field: value})) for value in (healthy, fault))
    open_house([well, faulty] if fault is None else [faulty, well])
    user = Mouse()
    user.value('press', f'{field}: ')
    user.click(f'[name=relation][value="{relation}"]')
    user.choose('changed', answer='new-if')
    check_steps(start(), user.copy(), [([well, faulty, faulty] * 4, 1, [faulty] * 4)])


def test_a_click_on_null_asks_for_null_and_never_for_its_value() -> None:
    number, null = ('oven', '{"t":23}'), ('oven', '{"t":null}')
    open_house([number, null])
    user = Mouse()
    user.value('oven', 't: null')
    says('#relations label:has(:checked)', 'is null')
    user.click('[name=relation][value="null"]')
    user.click('[data-choice=get] button')
    says('.has-question #question', 'nothing would arrive')
    assert texts('#answers code') == ['oven?get:.t']
    user.click('#keep')
    user.type('#threshold', '20')
    user.choose('condition')
    assert snippet('Subscription') == 'oven?.t<20'


def test_a_caution_stays_readable_after_a_tap() -> None:
    open_house([('press', '{"s":"ok"}'), ('press', '{"s":null}')])
    browser.look(390, 844, has_touch=True)
    browser.tap('#payload [aria-haspopup]')
    browser.tap('[name=relation][value="!="]')
    browser.type('#threshold', 'ok')
    browser.tap('[data-choice=once] button')
    has_value('#filter', 'becomes&.s!=ok')
    says('#caution:not([hidden])', 'Null raises no alarm.')
    await_in_view('#caution')
    browser.type('#filter', 'becomes&.s=err')
    browser.find('#caution[hidden]')


def test_a_cooldown_says_when_it_ends() -> None:
    open_house([('hall', '{"motion":1}'), ('hall', '{"motion":2}')])
    try_filter('hall', 'cooldown:1h')
    browser.wait(r'/during a cooldown, which ends 3\d\d\d seconds after this message/.test($("reason").innerText)')
