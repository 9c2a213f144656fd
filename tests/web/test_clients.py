# SPDX-License-Identifier: BSD-3-Clause
"""What the console says about real clients while their messages change."""

import re

import pytest
from broker import ANONYMOUS, CONTROL, WEBSOCKETS, Client
from connection import Connection
from page import (
    await_counts,
    await_in_view,
    browser,
    check_accessibility,
    open_page,
    save_picture,
    says,
    start,
    texts,
    try_filter,
)
from webdriver import TAB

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

# The words of the table that are on two lines.
BROKEN_WORDS = '''const broken = [], range = new Range();
    const walker = document.createTreeWalker($('filters-table'), NodeFilter.SHOW_TEXT);
    for (let node; (node = walker.nextNode());)
        for (const {0: word, index} of node.data.matchAll(/[a-z\\d]+/gi)) {
            range.setStart(node, index);
            range.setEnd(node, index + word.length);
            if (range.getClientRects().length > 1) broken.push(word);
        }
    return broken'''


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
    broker.subscribe('passing', 'orders/%2B?.amount>5', wrong)
    broker.subscribe('both', wrong, 'orders/new?.amount<5')
    broker.subscribe('narrowed', wrong)
    broker.subscribe('moved', wrong)
    broker.run('mosquitto_sub', '-i', 'narrowed and gone', '-E', '-t', wrong)
    broker.run('mosquitto_sub', '-i', 'narrowed and gone', '-E', '-t', 'orders/new?.amount>0')
    broker.clocks.pass_time(1000)
    broker.subscribe('narrowed', 'orders/new?.amount<5')
    broker.subscribe('replacing', '%23?.amount<0')
    broker.subscribe('moved', 'orders/old?.amount>0')
    broker.subscribe('mended', wrong, right)
    broker.subscribe('elsewhere', 'returns?.amount<>0', 'other')
    Client(broker).publish([('orders/new', LARGE)], retain=True)
    open_page(broker.address + '#topic=orders/new')
    for client, verdict, is_told in [
        ('beside', '? its filter was refused', True),
        ('alone', '– its filter was refused', True),
        ('replacing', '– held back', True),
        ('gone', '– its filter was refused', True),
        ('passing', '? passes its filters', True),
        ('both', '– held back', True),
        ('narrowed and gone', '– not connected', False),
        ('narrowed', '– held back', False),
        ('moved', '– its filter was refused', True),
        ('mended', '? passes its filters', False),
        ('elsewhere', '? unknown', False),
    ]:
        browser.type('#client', client)
        says('#client-verdict', verdict)
        card = browser.text('#client-card')
        assert (wrong in card, 'access control' in card) == (is_told, 'passes' in verdict or 'unknown' in verdict), card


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
        save_picture(f'unknown-{width}')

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


def subscriber(broker, name, subscription):
    """A client whose session ends with its connection."""
    client = Connection(broker.port, name, '', expiry_s=0)
    client.subscribe(subscription)
    return client


def test_the_only_matching_worker_gets_the_job():
    broker = start()
    filters = {'small': '.amount<100', 'large': '.amount>=100', 'alarm': 'becomes&.amount>100'}
    workers = {name: Connection(broker.port, name, '') for name in filters}
    for name, worker in workers.items():
        worker.subscribe('$share/w/jobs?' + filters[name])
    open_page(broker.address + '#topic=jobs&client=large', as_tree=True)
    await_counts()
    Client(broker).publish([('jobs', LARGE)] * 3)
    says('#client-verdict', '✓ passes its filters')
    says('#tried', 'No other member takes turns with it')
    workers['large'].ping()
    assert len(workers['large'].inbox) == 3


def test_a_tap_on_a_client_brings_its_card_into_view():
    broker = start()
    broker.subscribe('heating', 'home/%2B?.amount>100')
    browser.look(390, 844, has_touch=True)
    open_page(broker.address + '#filters', as_tree=True)
    Client(broker).publish([(f'home/{i}', LARGE) for i in range(30)], retain=True)
    browser.tap('#filters a')
    says('#client-verdict', 'passes its filters')
    says('#messages', '30 of 30')
    await_in_view('#client-card')


def test_rules_show_a_number_without_quotes():
    files = [
        ('config', '{"rules": [{"name": "cheap", "topic": "orders", "read": ".amount < 100 OR $username IS NULL"}]}')
    ]
    broker = start(plugin_options=CONTROL + 'plugin_opt_config_file {folder}/config\n', files=files)
    Client(broker).publish([('orders', LARGE)], retain=True)
    open_page(broker.address + '#topic=orders', as_tree=True)
    says('#payload', '500')
    browser.click('nav [data-view=rules]')
    browser.type('#access-user', 'guest')
    says('#access-reason', '.amount is 500')


def test_workers_take_turns():
    broker = start()
    filters = {'large': '?.amount>100', 'huge': '?.amount>500', 'any': '', 'rare1': '?.amount<5', 'rare2': '?.amount<5'}
    workers = {name: Connection(broker.port, name, '') for name in filters}
    for name, worker in workers.items():
        worker.subscribe('$share/w/jobs' + filters[name])
    workers.pop('huge').disconnect(3600)  # so that it gets none of the jobs that it matches
    open_page(broker.address + '#topic=$share/w/jobs', as_tree=True)
    await_counts()
    amounts = [1] + [50, 200, 900] * 3
    Client(broker).publish([('jobs', f'{{"amount":{amount}}}') for amount in amounts], qos=1)
    says('#payload', '900')
    says('#caveats', 'takes turns')
    for name in 'large', 'huge', 'any':
        browser.type('#client', name)
        browser.wait(f'$("tried").querySelector("a")?.hash.endsWith("={name}")')
        says('#client-verdict', '? one of the matching members gets it')
        assert not re.search('✓|first check|TRUE', browser.text('#client-card')), name
        reason = browser.text('#client-reason')
        assert ('never gets any, check access control' in reason) == (name in workers), reason
        assert ('takes the turns of this one' in reason) == (name not in workers), reason
        save_picture(f'worker-{name}')
    says('#tried', 'It takes turns with huge (offline), large.')
    browser.type('#client', 'rare1')
    says('#client-verdict', '– held back')
    says('#tried', 'In its share group, the message is for any, huge (offline), large.')

    browser.click('nav [data-view=filters]')
    says('#filters', 'huge offline $share/w/jobs .amount>500 3 taken by other members 0 7 30 % match')
    says('#filters', 'any $share/w/jobs no filter')
    save_picture('workers')
    names = texts('#filters td:first-child a')
    shares = dict(zip(names, texts('#filters td.whole')))
    assert shares == {name: f'{n} % match' for name, n in zip(filters, (60, 30, 100, 10, 10))}
    passed = dict(zip(names, texts('#filters [data-name=passed]')))
    for name, worker in workers.items():
        worker.ping()
        assert passed[name] == str(len(worker.inbox)), name
    browser.type('#search', 'rare2')
    says('#filters', 'none in its turns')


def test_workers_with_different_throttles_take_no_turns():
    broker = start()
    filters = {'paused': 'cooldown:1m', 'changing': 'changed', 'large': '.amount>100'}
    workers = [subscriber(broker, name, f'$share/w/jobs?{filter}') for name, filter in filters.items()]
    Client(broker).publish([('jobs', '{"amount":900}')] * 2)
    for worker in workers:
        worker.ping()
    assert [len(worker.inbox) for worker in workers] == [1, 1, 2]
    open_page(broker.address)
    browser.click('nav [data-view=filters]')
    says('#filters .group', 'each throttle or alarm gets its own copy')
    shares = dict(zip(texts('#filters td:first-child a'), texts('#filters td.whole')))
    assert shares == {'paused': '50 %', 'changing': '50 %', 'large': '100 % match'}


@pytest.mark.parametrize('device', ['pointer', 'keyboard'])
def test_rows_keep_their_places_but_not_their_old_values(device):
    broker = start()
    leaver, stayer = (subscriber(broker, name, 'x?.v>1') for name in ('leaver', 'stayer'))
    open_page(broker.address + '#filters')
    browser.click('[data-order=clientid] button')
    browser.find('[data-order=clientid][aria-sort]')
    if device == 'pointer':
        browser.point_at('document.querySelector("#filters td")')
    else:
        browser.press(TAB * 7)
        browser.find('#filters :focus-visible')
    leaver.disconnect(0)
    newcomers = [subscriber(broker, name, 'x?.v>1') for name in ('early', 'first')]
    stayer.subscribe('x?.v>2')
    Client(broker).publish([('x', '{"v":5}')] * 10)
    says('#filters', 'leaver x .v>1 This subscription has ended. stayer x .v>2 10 0')
    says('#waiting-rows', '2 rows to add, 1 row to remove')
    check_accessibility()
    save_picture(f'waiting-{device}')
    Client(broker).publish(
        [('$CONTROL/subscription-filter/v1', '{"commands":[{"command":"setEnabled","enabled":"bypass"}]}')]
    )
    says('#filters', '.v>2 bypassed')

    if device == 'pointer':
        browser.type('#search', 'early')
    else:
        browser.run('document.activeElement.blur()')
    browser.wait('document.querySelector("#waiting-rows:empty")')
    assert texts('#filters td:first-child') == ['early', 'first', 'stayer'][: 1 if device == 'pointer' else 3]
    assert all(client.ping() or client.inbox for client in newcomers)


def test_the_table_fits_a_narrow_window_and_breaks_no_word():
    broker = start()
    for client, subscription in [
        ('greenhouse-controller', 'zigbee2mqtt/greenhouse/climate?.temperature<18&.contact=false'),
        ('mosq_4f9a1c2b7d3e5a6b8c', "application/%2B/device/%2B/event/up?sql:.deviceInfo.deviceName = 'thermometer'"),
        ('homeassistant', 'tele/%2B/SENSOR?every:1m&mean:.ENERGY.Power'),
        ('worker-1', '$share/g/basement_water_leak_sensor?.measuredRelativeHumidity>80'),
        ('worker-2', '$share/g/basement_water_leak_sensor?.measuredRelativeHumidity>80'),
    ]:
        broker.subscribe(client, subscription)
    topic = 'zigbee2mqtt/greenhouse/climate'
    Client(broker).publish([(topic, '{"temperature":20}'), (topic, '{}')] * 600 + [('tele/a/SENSOR', '{}')] * 2)
    open_page(broker.address + '#filters')
    says('#filters', 'never matched')
    for width in 800, 801, 1050, 1201:
        browser.look(width, 800)
        save_picture(f'clients-{width}')
        assert browser.run('return $("filters-table").scrollWidth <= $("filters-table").clientWidth'), width
        assert browser.run(BROKEN_WORDS) == [], width
        label = browser.run('return getComputedStyle(all("#filters-table thead tr")[0], "::before").content')
        assert (label == '"Sort by"') == (width <= 1200), 'only a wide table has its headings above its columns'


def test_the_card_follows_a_client_that_corrects_its_filter_and_leaves():
    broker = start()
    Client(broker).publish([('t', '{"v":25}')], retain=True)
    client = subscriber(broker, 'dev3', 't?.v>20')
    open_page(broker.address + '#filters')
    browser.click('#filters a')
    says('#client-verdict', '✓ passes its filters')
    assert 'in the editor' not in browser.text('#client-card')
    client.subscribe('t?.v>30')
    with pytest.raises(ConnectionError):
        client.subscribe('t?.v=>30')
    says('#client-reason', 'The broker refused t?.v=>30')
    client.subscribe('t?.v>=30')
    browser.wait('$("tried").innerText.includes(".v>=30") && !$("client-card").innerText.includes("refused")')
    says('#client-card', '– held back')
    says('#client-card', 'not the one in the editor')
    save_picture('card-corrected')
    client.disconnect(0)
    says('#client-verdict', '– the client has left')
    assert not re.search('refused|username', browser.text('#client-card'))
    save_picture('card-left')


def test_a_refused_prefix_is_not_corrected_by_its_neighbour():
    broker = start()
    broker.subscribe('panel', '?.v=>20/t', '?.v<5/t')
    Client(broker).publish([('t', '{"v":25}')], retain=True)
    open_page(broker.address + '#topic=t&client=panel')
    says('#client-verdict', '– held back, and the client is offline')
    says('#client-reason', 'The broker refused ?.v=>20/t')


def test_letter_case_is_named_if_it_is_the_only_obstacle():
    broker = start()
    broker.subscribe('lamp', 't?.state=on')
    note = ".state is 'ON', and the filter has that in another letter case"
    open_page(broker.address + '#topic=t&filter=.state=on&client=lamp', as_tree=True)
    await_counts()
    publisher = Client(broker)
    publisher.publish([('t', '{"state":"ON","p":1}')])
    says('#tried', note)
    says('#summary', note)
    publisher.publish([('t', '{"state":"OFF","p":1}')])
    says('#payload', 'OFF')
    says('#summary', 'Nothing has matched: ' + note)
    save_picture('letter-case')
    for filter_, is_named in ("sql:.state = 'on'", True), ('.state=on&.p>5', False), ('.state=ON', False):
        try_filter('t', filter_)
        browser.wait(f'replay?.expression == {filter_!r} && replay.live.all == 2')
        browser.run('return showTry()')
        assert ('letter case' in browser.text('#summary')) == is_named, filter_
