# SPDX-License-Identifier: BSD-3-Clause
"""The menus of the web console build no filter that loses messages. A real client tries each."""

import json
import struct

import mqtt
import pytest
from broker import CONTROL, Client
from connection import Connection
from page import (
    await_counts,
    await_in_view,
    browser,
    check_accessibility,
    has_value,
    open_page,
    open_snippets,
    save_picture,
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


def reading(temperature: float | None, quality: int) -> bytes:
    value = b'\x38\x01' if temperature is None else b'\x65' + struct.pack('<f', temperature)
    code = bytes([quality & 127 | 128, quality >> 7])
    metric = b'\x10\x01\x4a\x10\x0a\x07Quality\x12\x05\x08\x03\x18' + code + value
    return mqtt.publication('spBv1.0/plant/NDATA/gw1', bytes([0x12, len(metric)]) + metric, (), False, 0, 0)


def alarm_states(client: Client) -> list[bytes]:
    client.wait(1)
    return [message.properties[b'alarm_state'] for message in client.take(set())]


def test_a_null_sparkplug_metric_gets_an_alarm_on_its_quality() -> None:
    broker = start(plugin_options=CONTROL + 'plugin_opt_config_file {folder}/formats\n', files=[('formats', SPARKPLUG)])
    node, pager, user = Client(broker), Client(broker), Mouse()
    without_temp = mqtt.publication('spBv1.0/plant/NDATA/gw1', b'\x12\x07\x0a\x01V\x20\x03\x50\x05', (), False, 0, 0)
    node.ping(birth(20))
    open_page(broker.address, as_tree=True)
    await_counts()
    node.ping(data(21) + reading(None, 0))
    user.value('.metrics.Temp=null', 'Temp: null')
    assert 'is null' not in browser.text('#relations')
    user.click('#resolves')
    browser.point_at('document.querySelector("[data-choice=quality] button")')
    save_picture('menu-quality')
    user.choose('quality')
    pager.subscribe(user.copy())
    for published, wanted in [
        (data(21) + without_temp + reading(22, 216) + without_temp + birth(20), []),
        (reading(None, 0) + without_temp + reading(None, 0) + without_temp, [b'firing']),
        (data(21), [b'resolved']),
        (reading(21, 500), [b'firing']),
        (reading(21, 216), [b'resolved']),
    ]:
        node.ping(published)
        assert alarm_states(pager) == wanted


def gateway(**fields: object) -> tuple[str, str]:
    return 'gateway', json.dumps(fields)


def test_an_alarm_on_null_ignores_the_messages_without_its_field() -> None:
    number, null, battery = gateway(t=21), gateway(t=None), gateway(battery=80)
    open_house([number, battery, null])
    user = Mouse()
    user.value('gateway', 't: null')
    user.choose('once')
    says('#parts', 'only look at messages in which .t is present')
    check_steps(start(), user.copy(), [([number, battery, number, battery], 0, []), ([null, battery, null], 0, [null])])


@pytest.mark.parametrize('width', [1366, 390])
def test_an_alarm_for_one_of_several_sensors_on_a_topic(width: int) -> None:
    hot, cool = (gateway(type='temp', value=value) for value in (35, 20))
    damp, dry = (gateway(type='hum', value=value) for value in (80, 10))
    messages = [cool, damp, hot, dry, gateway(battery=80), hot, damp, cool]
    broker = open_house(messages)
    browser.look(width, 800)
    user = Mouse()
    user.value('gateway', 'value: 20')
    user.click('[name=relation][value=">"]')
    user.type('#threshold', '30')
    user.click('#resolves')
    user.choose('once')
    says('#delivered', '2 would start an alarm, and 2 would end one')
    user.row('#payload', 'temp')
    browser.point_at('document.querySelector("[data-choice=where] button")')
    says('[data-choice=where]', 'Only look at messages like this one')
    save_picture(f'menu-where-{width}')
    user.choose('where')
    says('#parts', 'only look at messages in which .type is temp')
    says('#delivered', '1 would start an alarm, and 1 would end one. where: ignores 4 of them.')
    browser.click('#as-list')
    browser.wait('all("#messages .sign > :first-child").map(({textContent}) => textContent).join("") == "▼∅–∅∅▲∅–"')
    user.row('#messages', '.battery')
    says('#verdict', '∅ ignored')
    assert browser.run('return $("unknown").hidden && document.documentElement.scrollWidth <= innerWidth')
    user.row('#messages', '35')
    browser.wait('all("#plot [data-state=ignored]").length == 3')
    save_picture(f'preview-where-{width}')
    check_accessibility()

    pager = Connection(broker.port, 'pager', '')
    pager.subscribe(user.copy())
    user.row('#messages', 'hum')
    browser.type('#client', 'pager')
    says('#client-verdict', '– held back')
    says('#tried', 'where: does not select this message')
    Client(broker).publish(messages)
    Client(broker).wait(1)
    pager.ping()
    assert [(message.topic, message.payload.decode()) for message in pager.take(set())] == [hot, cool]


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


def test_a_string_with_json_unfolds_and_offers_only_what_works_there() -> None:
    def line(level: str, ms: int) -> tuple[str, str]:
        return 'logs', json.dumps({'log': json.dumps({'level': level, 'calls': [{'ms': ms}]}) + '\n', 'host': 'a'})

    slow, quick, failed = line('info', 900), line('info', 5), line('error', 7)
    plain = 'logs', '{"log":"[INFO] started"}'
    open_house([plain, slow])
    user = Mouse()
    user.value('logs', 'ms: 900')
    says('#menu-title', '.log[json].calls[0].ms')
    items = browser.run(
        'return [...document.querySelectorAll("#more-choices form")].map((form) => form.dataset.choice)'
    )
    assert items == ['changed', 'get']
    user.click('[name=relation][value=">"]')
    user.click('[name=element][value=any]')
    user.type('#threshold', '500')
    user.choose('condition')
    assert user.copy() == 'logs?.log[json].calls[*].ms>500'
    says('#payload [aria-haspopup][data-read=true]', 'ms: 900')
    check_accessibility()
    check_steps(start(), user.copy(), [([quick, plain, slow], 0, [slow])])

    user.new_filter()
    user.value('logs', 'level: "info"')
    user.choose('changed')
    check_steps(start(), user.copy(), [([slow, quick, plain, failed], 0, [slow, failed])])
    user.row('#payload', 'ms: 900')
    browser.find('[data-choice=where]')
