# SPDX-License-Identifier: BSD-3-Clause
"""The page with several views of docs/guide/clients.md, in the real MQTT.js, and the helpers that quote a user's text."""

import json
import os
import re
import runpy

import manual
import pytest
from mqttjs import Script
from stage import Broker, new_port

SETTINGS = f'global_plugin {os.environ["TEST_PLUGIN"]}\npersistence true\n'
[SQL_STRING] = re.findall(r'function sqlString.*?\n}\n', ''.join(manual.examples('client-escapes')), re.S)
# The broker answers requests in order, so the answer to the last one shows that it has handled the others.
PAGE = '''
const show = (name) => (payload) => console.log('shown', name, JSON.parse(payload).id);
const [showUrgent, showFound] = [show('urgent'), show('found')];
const opened = {};
function settle() {
    if (!client.connected) return client.once('connect', settle);
    client.unsubscribe('nothing', () => console.log('settled'));
}
'''
# What a browser's tab offers. Its storage begins with the items in %s.
TAB = '''
const stored = new Map(%s);
const sessionStorage = {
    getItem: (key) => stored.get(key) ?? null,
    setItem: (key, value) => stored.set(key, value),
    removeItem: (key) => stored.delete(key),
};
const listeners = {};
const addEventListener = (name, listener) => (listeners[name] = listener);
'''
FORBIDDEN = '\0\t\r\n\x1b\x7f\x85\ufdd0\uffff\U0001fffe'
ODD_TEXTS = ["o'hare", 'a/+/b #1', '50%25 %2f ü?&', "x' or 'a'='a", '/' * 300, *(f'a{c}b' for c in FORBIDDEN)]


def sendable(text):
    return re.sub(f'[{FORBIDDEN}]', ' ', text)


class Desk:
    def __init__(self):
        port = new_port()
        self.broker = Broker(f'{SETTINGS}listener {port} 127.0.0.1\nprotocol websockets\n', 'user', '')
        self.broker.start()
        self.views = manual.example('client-js-views').replace('localhost:9001', f'127.0.0.1:{port}')
        self.open_page()

    def open_page(self, storage='[]'):
        self.page = Script(TAB % storage + SQL_STRING + self.views + PAGE + manual.example('client-js-views-use'))
        self.n_read = 0
        self.do()

    def ask(self, expression):
        [answer] = self.do(f"console.log('shown', JSON.stringify({expression}))")
        return answer

    def do(self, *statements):
        """Returns what the views have shown meanwhile."""
        start = len(self.page.log.lines)
        self.page.run(*statements, 'settle()')
        self.page.log.await_line('settled', start)
        shown = sorted(line.removeprefix('shown ').strip() for line in self.page.log.having('shown', self.n_read))
        self.n_read = len(self.page.log.lines)
        return shown

    def publish(self, number, retain=False, **fields):
        self.broker.publish(json.dumps({'id': number, **fields}), topic='tickets', retain=retain)

    def cut(self, *statements):
        """The page stays offline until `client.reconnect()`."""
        start = len(self.page.log.lines)
        self.page.run(
            'client.options.reconnectPeriod = 0',
            f"client.once('close', () => {{ {';'.join(statements)}; console.log('offline') }})",
            'client.stream.destroy()',
        )
        self.page.log.await_line('offline', start)


def test_each_view_gets_its_own_messages_while_others_open_change_and_close():
    desk = Desk()
    desk.do("onSearch('Printer')", "opened.mine = openView('.queue=it/ann', show('mine'))")
    desk.publish(1, priority=3, subject='The PRINTER burns', queue='it/ann')
    desk.publish(2, priority=1, subject='printer', queue='it/bob')
    desk.publish(3, priority=1, subject='mouse', queue='it/bob')
    assert desk.do() == ['found 1', 'found 2', 'mine 1', 'urgent 1']
    desk.do("onSearch('mouse')", 'closeUrgent()')
    desk.publish(4, priority=3, subject='printer', queue='it/ann')
    desk.publish(5, priority=3, subject='mouse', queue='it/bob')
    assert desk.do() == ['found 5', 'mine 4']
    assert desk.broker.log.having('note on') == []


def test_views_with_the_same_filter_do_not_end_each_other():
    desk = Desk()
    desk.do("openView('.priority>=3', show('second'))", "onSearch('a')", "onSearch('a')")
    desk.publish(1, priority=3, subject='a')
    assert desk.do() == ['found 1', 'second 1', 'urgent 1']
    desk.do('closeUrgent()', "onSearch('b')", "onSearch('a')")
    desk.publish(2, priority=3, subject='a')
    assert desk.do() == ['found 2', 'second 2']


def test_a_broken_connection_loses_nothing_and_views_can_change_meanwhile():
    desk = Desk()
    desk.do("onSearch('old')")
    desk.cut("onSearch('new')")
    desk.publish(1, priority=3, subject='old')
    assert desk.do('client.reconnect()') == ['urgent 1']
    desk.publish(2, priority=1, subject='old')
    desk.publish(3, priority=1, subject='new')
    assert desk.do() == ['found 3']
    assert desk.do("console.log('shown views', views.size)") == ['views 2']


def test_the_views_share_one_queue():
    desk = Desk()
    desk.do("onSearch('a')")
    desk.cut()
    for number in range(700):
        desk.publish(number, priority=3, subject='a')
    desk.do('client.reconnect()')
    desk.publish(700, priority=3, subject='b')
    desk.page.log.await_line('shown urgent 700')
    assert len(desk.page.log.having('shown found')) == 500


def test_a_reload_ends_the_old_views():
    desk = Desk()
    desk.do("onSearch('old')", 'listeners.pagehide()')
    client_id, storage = desk.ask('client.options.clientId'), desk.ask('[...stored]')
    desk.page.stop()
    desk.open_page(storage)
    assert desk.ask('client.options.clientId') == client_id
    desk.do("client.on('message', () => console.log('shown a message'))")
    desk.publish(1, priority=1, subject='old')
    desk.publish(2, priority=3, subject='new')
    assert desk.do() == ['a message', 'urgent 2']


def test_a_duplicated_tab_does_not_take_the_session_of_a_reloaded_one():
    desk = Desk()
    desk.open_page('[["clientId", "reloaded"]]')
    first = desk.page
    desk.open_page(desk.ask('[...stored]'))
    assert desk.ask('client.options.clientId') != '"reloaded"'
    desk.publish(1, priority=3)
    assert desk.do() == ['urgent 1'] and first.log.await_line('shown urgent 1')


def test_a_retained_message_shows_again():
    desk = Desk()
    desk.publish(1, retain=True, priority=3)
    assert desk.do() == ['urgent 1']
    assert desk.do("openView('.priority>=3', show('second'))") == ['second 1', 'urgent 1']
    desk.cut()
    assert desk.do('client.reconnect()') == ['second 1', 'urgent 1']


def test_the_views_return_after_a_restart_of_the_broker():
    desk = Desk()
    desk.do("onSearch('a')")
    desk.cut()
    desk.broker.stop()
    desk.broker.start()
    desk.do('client.reconnect()')
    desk.publish(1, priority=3, subject='b')
    desk.publish(2, priority=1, subject='a')
    assert desk.do() == ['found 2', 'urgent 1']


def test_any_text_can_be_searched_for():
    desk = Desk()
    for text in ODD_TEXTS:
        desk.do(f'onSearch({json.dumps(text)})')
        desk.publish(1, subject=f'({sendable(text)})')
        desk.publish(2, subject='another')
        assert desk.do() == ['found 1'], text
    assert desk.broker.log.having('malformed') == []


def test_the_search_finds_words_of_other_alphabets():
    desk = Desk()
    same_case = [(word, word) for word in ('İstanbul', 'STRAẞE')]  # toLowerCase() converts these unlike LOWER
    for text, subject in [*same_case, ('GRÖßE', 'Größe'), ('Принтер', 'ПРИНТЕР'), ('ΟΔΟΣ', 'οδοστρωμα')]:
        desk.do(f'onSearch({json.dumps(text)})')
        desk.publish(1, subject=subject)
        assert desk.do() == ['found 1'], text


def test_any_text_can_be_quoted_in_python():
    sql_string = runpy.run_path(str(manual.ROOT / 'examples/clients/escape.py'))['sql_string']
    broker = Broker(SETTINGS, 'user', '')
    broker.start()
    client = broker.connect('reader')
    for text in ODD_TEXTS:
        client.subscribe(f'?sql:.s = {sql_string(text)}'.replace('/', '%2F') + '/t', 0, 0)
    payloads = [json.dumps({'s': text}) for text in dict.fromkeys(map(sendable, ODD_TEXTS))]
    broker.publish(*payloads, '{"s":"another"}', topic='t')
    client.ping()
    assert [message.payload.decode() for message in client.inbox] == payloads


def test_the_log_names_a_tab_as_a_cause():
    broker = Broker(SETTINGS, 'user', '')
    broker.start()
    with pytest.raises(ConnectionError):
        broker.connect('page').subscribe("t?sql:.s = 'a\tb'", 0, 0)
    assert 'remove a tab' in broker.log.await_line('disconnected after a malformed packet')
