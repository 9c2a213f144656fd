# SPDX-License-Identifier: BSD-3-Clause
"""An operator who has only the console sees where messages are lost."""

import json
import re
import signal

import pytest
from broker import ANONYMOUS, CONTROL, WEBSOCKETS, Client
from connection import Connection
from page import await_counts, browser, check_accessibility, click_row, open_page, says, start, texts, try_filter

pytestmark = pytest.mark.usefixtures('console')

SMALL_QUEUES = ANONYMOUS + WEBSOCKETS + 'sys_interval 1\nmax_queued_messages 50\n'
SIGNS = '#messages .sign [aria-hidden]'

# The lines into which the browser has broken the text of an element.
LINES = '''const lines = new Map(), range = new Range();
    const walker = document.createTreeWalker(document.querySelector(arguments[0]), NodeFilter.SHOW_TEXT);
    for (let node; (node = walker.nextNode());)
        for (let i = 0; i < node.length; i++) {
            range.setStart(node, i);
            range.setEnd(node, i + 1);
            const top = Math.round(range.getBoundingClientRect().top);
            lines.set(top, (lines.get(top) ?? '') + node.data[i]);
        }
    return [...lines.values()]'''


def test_one_renamed_sensor_among_18_stands_out():
    broker = start()
    open_page(broker.address + '#topic=plant/%2B&filter=.temp>25', as_tree=True)
    await_counts()
    sensors = Client(broker)
    sensors.publish([(f'plant/dev{i}', '{"temp":30}') for i in range(18)])
    says('#messages .branch', '18 of 18 topics would pass')
    assert 'unknown' not in browser.text('[data-view=try].columns').lower()

    sensors.publish([(f'plant/dev{i}', '{"t":20}' if i == 5 else '{"temp":20}') for i in range(18)] * 2)
    says('#unknown', '2 unknown on plant/dev5. The last one: .temp>25 is unknown: .temp is missing')
    assert 'unreadable' not in browser.text('[data-view=try].columns').lower()
    says('#messages .branch', '1 unknown 0 of 18 topics would pass · 17 passed earlier')
    assert texts(SIGNS) == ['–'] * 5 + ['?'] + ['–'] * 12
    check_accessibility()

    browser.click('#delivered-only')
    browser.click('#n-unknown')
    assert texts('#messages .name') == ['plant/dev5']
    browser.click('#as-list')
    assert texts(SIGNS) == ['?', '?']
    browser.click('#messages button')
    says('#verdict', '? unknown, so held back')

    try_filter('plant/+', 'sql:.temp IS NOT NULL')
    says('#no-messages', 'No message counts as unknown.')
    browser.click('#unknown-only')
    says('#messages', 'plant/dev17')
    assert '?' not in texts(SIGNS)


def test_the_text_on_clicking_a_value_can_be_followed():
    broker = start()
    Client(broker).publish([('hall', '{"lux":5}'), ('orders', '{"amount":500}')], retain=True)
    open_page(broker.address, as_tree=True)
    says('#summary', 'Click a row, then a value in the message that opens.')
    click_row('#messages', 'orders')
    says('#shown-topic', 'orders')
    click_row('#payload', '500')
    says('#menu[open]', '.amount')


def test_the_console_says_why_a_filter_is_unknown():
    broker = start()
    publisher = Client(broker)
    open_page(broker.address + '#topic=t')
    await_counts()
    publisher.publish([('t', '{"v":"low"}')])
    for expression, cause in [
        ('location=hall', 'there is no User Property location'),
        ('.v>5', ".v is 'low', which is not a number"),
        ('sql:.a IS NULL AND .b > 5', '.b is missing'),
        ('get:.w', 'none of the fields that get: asks for'),
        ('.c>5', '.c is missing'),
    ]:
        try_filter('t', expression)
        says('#unknown-cause', cause)
    publisher.publish([('t', '{"c":')])
    says('#unknown-cause', 'the payload is not JSON')


def test_fields_in_separate_messages_and_deletions_are_not_unknown():
    broker = start()
    open_page(broker.address + '#topic=oven&filter=becomes%26partial%26.t>80%26.mode=run')
    await_counts()
    Client(broker).publish([('oven', '{"t":90}'), ('oven', '{"mode":"run"}')])
    says('#messages', '.mode=run')
    assert texts(SIGNS) == ['✓', '–']
    try_filter('oven', '.t>80')
    says('#unknown', '1 unknown')
    Client(broker).publish([('oven', '')], retain=True)
    says('#delivered', 'Of 3 messages')
    assert texts(SIGNS) == ['–', '?', '✓']


def test_a_full_queue_is_a_problem_but_the_tests_of_its_limit_are_not():
    broker = start(SMALL_QUEUES)
    publisher, pager, monitor = (Client(broker) for _ in range(3))
    slow = Connection(broker.port, 'slow', '')
    pager.subscribe('door?silent:1s')
    monitor.subscribe('$SYS/broker/publish/messages/dropped')
    slow.subscribe('orders?.amount>100', 1)  # it never reads again
    for _ in range(3):
        broker.process.send_signal(signal.SIGHUP)
        publisher.wait(1)
        publisher.publish([('door', 'open')])
        publisher.wait(2)
    n_test_drops = int(monitor.received()[-1][1])
    assert n_test_drops >= 3
    publisher.publish([('orders', '{"amount":500}')], retain=True)
    open_page(broker.address + '#topic=orders&client=slow')
    says('#client-verdict', '✓ passes its filters')
    browser.wait('drops.lost !== undefined')
    assert 'queue' not in browser.text('#client-card') and texts('.badge.loss') == []

    for _ in range(4):
        publisher.publish([('orders', '{"amount":500}')] * 25, qos=1)
        browser.run('return ask("getStats")')  # the console's own queue stays short
    publisher.wait(1)
    dropped = f'has dropped {int(monitor.received()[-1][1]) - n_test_drops} messages for a full queue'
    says('#client-reason', dropped)
    assert browser.text('#client-verdict') == '✓ passes its filters', 'the counter does not say whose queue is full'
    assert 'access control' in texts('#client-card p')[0]

    open_page(broker.address + '#refused', 'document.querySelector(".badge.loss")')  # an operator who comes later
    says('#drops:not([hidden])', dropped)
    says('#drops', "the console's own connection")
    assert browser.run('return mqtt.id').startswith(texts('#drops code')[1]), 'the name to look for in the log'
    check_accessibility()


def test_the_console_says_that_it_cannot_see_full_queues():
    broker = start(ANONYMOUS + WEBSOCKETS + 'sys_interval 0\n')
    open_page(broker.address + '#refused', 'document.querySelector("#passed").textContent')
    assert 'cannot tell' in browser.text('#drops-unknown')


def test_a_repeated_refusal_has_one_row():
    broker = start()
    broker.subscribe('billing', 'orders?.amount=>100')
    broker.login = ['-u', 'shop']
    for i in range(5):
        broker.subscribe(f'web-{i}', *['cart?.id==5 and .n=1'] * 30)
    open_page(broker.address + '#refused', 'document.querySelector("#refused tr")')
    assert texts('#refused td.code') == ['cart?.id==5 and .n=1', 'orders?.amount=>100']
    says('#refused tr', '150 times web-4 web-3 web-2 and others user shop')
    assert re.fullmatch(r'\d+ \w+ \d{4}, \d\d:\d\d:\d\d150 times', texts('#refused td')[0]), 'a clock of 24 hours'


def test_the_badge_counts_rows_until_the_counters_are_reset():
    broker = start()
    for _ in range(3):
        broker.subscribe('app', *['power?.w=>500'] * 5)
        broker.subscribe('replacer', 'n?a=1', 'n?b=2')
    open_page(broker.address + '#filters', 'document.querySelector("#n-refused").textContent')
    assert browser.text('#n-refused') == '2' and len(texts('#refused tr, #noted tr')) == 2

    browser.click('nav [data-view=refused]')
    says('#refused tr', '15 times app power?.w=>500 a second operator; write .w>=500')
    broker.publish('$CONTROL/subscription-filter/v1', '{"commands":[{"command":"resetStats"}]}')
    browser.wait('document.querySelector("#n-refused").textContent == ""')
    with pytest.raises(ConnectionError):
        Client(broker).subscribe('home/+?.t>5')  # a malformed packet has a row, but no counter
    says('#n-refused', '1')


def test_a_broken_payload_is_not_the_mistake_of_a_filter():
    files = [('config', '{"formats": [{"topic": "spBv1.0/#", "format": "sparkplug"}]}')]
    broker = start(plugin_options=CONTROL + 'plugin_opt_config_file {folder}/config\n', files=files)
    broken = {f'nan{i}?.t>5': '{"t":n/a}' for i in range(11)}  # the eleventh gets only the note on all its messages
    broken |= {'comma?.t>5': '{"t":"21,5"}', 'spBv1.0/g/NDATA/n?get:.&.metrics.t>5': 'garbage'}
    payloads = broken | {'misspelt?.t>5': '{"T":21}'}
    client = Client(broker)
    for subscription in payloads:
        client.subscribe(subscription)
    for _ in range(30):
        client.publish([(subscription.split('?')[0], payload) for subscription, payload in payloads.items()])
    open_page(broker.address + '#refused', 'document.querySelector("#noted tr")')
    assert texts('#noted td.code') == ['misspelt?.t>5']
    assert sorted(texts('#unread-card:not([hidden]) td.code')) == sorted(broken)
    says('#n-refused', '14')


def test_on_a_phone_the_messages_come_before_the_caveats():
    broker = start()
    Client(broker).publish([('a', '{"v":1}')], retain=True)
    open_page(broker.address + '#topic=a&filter=.v>5')
    says('#caveats', 'does not filter retained messages')
    says('#verdict', '✓ not filtered')
    for width, order in (390, '>'), (1280, '<'):
        browser.look(width, 800)
        browser.wait(f'$("caveats").getBoundingClientRect().top {order} $("messages").getBoundingClientRect().top')
        assert browser.text('#caveats')


def test_no_dot_covers_the_label_of_a_limit():
    broker = start()
    open_page(broker.address + '#topic=a&filter=.v>50')
    await_counts()
    Client(broker).publish([('a', f'{{"v":{v}}}') for v in (51, 52, 53, 0, 100)])
    browser.wait('all("#plot circle").length == 5')
    assert texts('#plot > :last-child') == ['above 50'], 'SVG paints its last element on top'


def test_topics_break_after_a_slash():
    topic = 'building-north/first-floor/meeting-room/air-quality/measurements'
    broker = start()
    broker.subscribe('hvac', topic + '?.co2>1000')
    open_page(broker.address + '#filters')
    for width in 1280, 390:
        browser.look(width, 800)
        lines = browser.run(LINES, '#filters td.code')
        assert len(lines) > 1 and all(line.endswith('/') for line in lines[:-1]), lines
        assert ''.join(lines) == topic


def test_a_client_with_a_wrong_topic_is_not_judged_on_an_invented_message():
    broker = start()
    broker.subscribe('pager', 'cold/temp?.celsius>8')
    open_page(broker.address)
    await_counts()
    Client(broker).publish([('cold/a1/temp', '{"celsius":9}'), ('warm/temp', '{}'), ('door', 'open')])
    says('#messages', 'cold/a1/temp')
    browser.click('nav [data-view=filters]')
    browser.click('#filters a[href*="client=pager"]')
    for card in '#reason', '#client-reason':
        says(card, 'Nothing has arrived on cold/temp')
    says('#no-messages', 'the console has seen messages on cold/a1/temp.')
    assert not re.search('missing|held back|26.5', browser.text('[data-view=try].columns'))
    check_accessibility()
    browser.click('nav [data-view=rules]')
    says('#access-reason', 'Nothing has arrived on cold/temp')

    browser.click('nav [data-view=try]')
    Client(broker).publish([('cold/temp', '{"renamed":9}')])
    says('#client-card', '.celsius is missing')


def test_the_full_queue_of_another_client_is_no_gap_in_the_watching():
    broker = start(SMALL_QUEUES)
    publisher, slow = Client(broker), Connection(broker.port, 'slow', '')
    slow.subscribe('orders', 1)  # it never reads again
    publisher.wait(2)
    open_page(broker.address)
    await_counts()
    browser.wait('drops.lost !== undefined')
    for _ in range(4):
        publisher.publish([('orders', '{"amount":500}')] * 25, qos=1)
        browser.run('return ask("getStats")')  # the console's own queue stays short
    publisher.wait(2)
    says('#caveats', 'full queue')
    try_filter('orders', '.amount>100')
    says('#delivered', 'Of 100 messages')
    says('#caveats', 'cannot tell whether these counts are complete')
    says('#caveats', f"only if the broker's log names {browser.run('return mqtt.id')}")
    assert browser.text('#gaps') == ''


def test_a_large_payload_leaves_the_page_short_on_a_phone():
    payloads = {
        'name': {'k' * 70000: 1},
        'many': {f'v{i}': 'x' * 700 for i in range(100)},
        'value': {'v': 'ab' * 35000},
    }
    broker = start()
    broker.subscribe('billing', *[f'{topic}?.v=1' for topic in payloads])
    Client(broker).publish([(topic, json.dumps(fields)) for topic, fields in payloads.items()], retain=True)
    browser.look(390, 800)
    open_page(broker.address + '#topic=name&filter=.v%3D1&client=billing')
    for topic in payloads:
        browser.run('location.hash = arguments[0]', f'topic={topic}&filter=.v%3D1&client=billing')
        browser.wait(f'chosen != example && chosen.topic == "{topic}" && judgedMessages.get("client-card") == chosen')
        says('#shown-topic', topic)
        says('#client-verdict', 'held back')
        assert browser.run('return document.documentElement.scrollHeight') < 4 * 800, topic
    says('#payload', ' … (70,000 characters)')


def test_problems_show_a_filter_as_its_client_wrote_it() -> None:
    broker = start()
    client = Client(broker)
    written = [
        'a?becomes&resolve&.Temperature>10',
        'b?becomes&where:.kind=1&.Temperature>10',
        '?becomes&.Temperature>10/c',
    ]
    for subscription in written:
        client.subscribe(subscription)
    for _ in range(60):
        client.publish([(topic, '{"kind":1,"temperature":21}') for topic in 'abc'])
    open_page(broker.address + '#refused', 'document.querySelector("#noted tr")')
    says('#noted', 'it has .temperature')
    assert set(texts('#noted td.code')) == set(written)
