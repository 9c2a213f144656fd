# SPDX-License-Identifier: BSD-3-Clause
"""What the console says about real clients while their messages change."""

import os
import re

import pytest
from broker import ANONYMOUS, CONTROL, WEBSOCKETS, Client
from connection import Connection
from page import await_counts, browser, open_page, says, start, texts

pytestmark = pytest.mark.usefixtures('console')

LARGE, SMALL, RENAMED = '{"amount":500}', '{"amount":70}', '{"total":500}'

# Collects every pair of a payload and an answer that the page shows together, however briefly.
RECORD = '''window.pairs = new Set();
    new MutationObserver(() => {
        const amount = $('payload').innerText.match(/\\d+/);
        for (const id of ['verdict', 'client-verdict', 'access-verdict'])
            if ($(id).offsetParent && /^[✓–]/.test($(id).innerText)) pairs.add(`${amount} ${$(id).innerText[0]}`);
    }).observe(document.body, {subtree: true, childList: true, characterData: true, attributes: true})'''

# The user clicks the row of a topic just after the console has asked about the present message.
CLICK_WHILE_ASKING = '''const [topic, original] = [arguments[0], ask];
    ask = (command, ...rest) => {
        if (command == 'testDelivery') {
            ask = original;
            queueMicrotask(() => all('#messages button').find((row) => row.textContent.includes(topic)).click());
        }
        return original(command, ...rest);
    };
    refresh()'''


def test_each_answer_is_about_the_message_that_is_shown():
    broker = start()
    billing, publisher = Connection(broker.port, 'billing', ''), Client(broker)
    billing.subscribe('%2B?.amount>100')
    publisher.publish([('orders', LARGE)], retain=True)
    open_page(broker.address + '#topic=%2B&filter=.amount>100&client=billing', as_tree=True)
    await_counts()
    says('#client-verdict', '✓ passes its filters')
    browser.click('nav [data-view=rules]')
    browser.type('#access-rule', '.amount > 100')
    says('#access-verdict', 'allowed')
    browser.click('nav [data-view=try]')
    browser.run(RECORD)

    for payload, answer in (SMALL, 'held back'), (LARGE, 'passes'):
        publisher.publish([('orders', payload)])
        says('#client-verdict', answer)
    publisher.publish([('returns', SMALL)])
    says('#messages', 'returns')
    browser.run(CLICK_WHILE_ASKING, 'returns')
    says('#client-verdict', 'held back')
    browser.click('nav [data-view=rules]')
    says('#access-verdict', 'denied')
    assert sorted(browser.run('return [...pairs]')) == ['500 ✓', '70 –']


def test_a_client_that_the_acl_denies_is_not_said_to_get_the_message():
    acl = 'topic readwrite #\ntopic readwrite $CONTROL/#\nuser billing\ntopic read invoices\n'
    broker = start(ANONYMOUS + WEBSOCKETS + 'acl_file {folder}/acl\n', files=[('acl', acl)])
    billing = Connection(broker.port, 'billing', 'billing')
    billing.subscribe('orders?.amount>100')
    open_page(broker.address + '#topic=orders&filter=.amount>100&client=billing', as_tree=True)
    await_counts()
    Client(broker).publish([('orders', LARGE)] * 2)
    says('#verdict', '✓ passes the filter')
    says('#client-card', '✓ passes its filters If it does not arrive, first check access control')
    says('#plot-card:not([hidden])', 'passes')
    billing.ping()
    assert not billing.inbox
    assert not re.search('deliver|would arrive', browser.text('[data-view=try].columns'), re.IGNORECASE)


def test_a_client_whose_filter_was_refused_is_told_so():
    broker = start()
    wrong, right = 'orders/%2B?.amount<>0', 'orders/%2B?.amount>0'
    broker.subscribe('beside', wrong, 'other')
    broker.subscribe('alone', '$share/g/' + wrong)
    broker.subscribe('replacing', 'orders/%2B?.amount<5', wrong)
    broker.run('mosquitto_sub', '-i', 'gone', '-E', '-t', wrong)
    broker.subscribe('mended', wrong, right)
    broker.subscribe('elsewhere', 'returns?.amount<>0', 'other')
    Client(broker).publish([('orders/new', LARGE)], retain=True)
    open_page(broker.address + '#topic=orders/new')
    for client, verdict, is_told in [
        ('beside', '? its filter was refused', True),
        ('alone', '– its filter was refused', True),
        ('replacing', '– held back', True),
        ('gone', '– its filter was refused', True),
        ('mended', '? passes its filters', False),
        ('elsewhere', '? unknown', False),
    ]:
        browser.type('#client', client)
        says('#client-verdict', verdict)
        card = browser.text('#client-card')
        assert (wrong in card, 'access control' not in card) == (is_told, is_told), card


def test_an_offline_client_gets_no_green_tick():
    broker = start()
    broker.subscribe('billing', 'orders?.amount>100')
    Client(broker).publish([('orders', LARGE)], retain=True)
    open_page(broker.address + '#topic=orders&client=billing')
    says('#client-verdict', 'passes its filters, but the client is offline')
    says('#client-reason', 'QoS 1 or 2')
    assert texts('#client-card .yes') == []


def test_a_renamed_field_shows_until_it_is_repaired():
    files = [('config', '{"indexed": ["orders/+"]}')]
    broker = start(plugin_options=CONTROL + 'plugin_opt_config_file {folder}/config\n', files=files)
    broker.subscribe('billing', 'orders/new?.amount>100')
    broker.subscribe('indexed', 'orders/%2B?.amount=500&.region=EU')
    broker.subscribe('audit', 'orders/new?$payload_bytes>100')
    publisher = Client(broker)

    def send(payloads):
        publisher.publish([('orders/new', payload) for payload in payloads])
        browser.run('refresh()')

    publisher.publish([('orders/new', LARGE), ('orders/new', SMALL)] * 100)
    open_page(broker.address + '#filters')
    browser.click('[data-order=unknown] button')
    browser.find('[data-order=unknown][aria-sort=descending]')
    browser.run('Object.defineProperty(document, "hidden", {value: true})')  # no refresh may divide a batch
    browser.wait('!isRefreshing')
    send([LARGE, SMALL, RENAMED] * 12)
    says('#filters', 'up to 124')
    assert texts('#filters td:first-child a') == ['indexed', 'billing', 'audit']
    assert texts('.unknown .no') == ['33 % of the last 36']
    for width in 390, 1280:
        browser.look(width, 800)
        assert browser.run('return document.documentElement.scrollWidth <= innerWidth')
        browser.save_picture(f'{os.environ["TEST_PICTURES"]}/unknown-{width}.png')

    send([LARGE] * 30)
    says('#filters', 'up to 154')
    assert texts('.unknown')[1] == '12'


def test_a_dead_letter_subscriber_without_letters_is_no_fault():
    broker = start()
    broker.subscribe('billing', 'orders?.amount>100')
    broker.subscribe('unread', 'orders?sql:(.amount > 100) is unknown')
    Client(broker).publish([('orders', SMALL)])
    open_page(broker.address)
    browser.click('nav [data-view=filters]')
    says('#filters', 'never matched')
    assert sorted(texts('#filters td.whole')) == ['never matched', 'nothing yet']
