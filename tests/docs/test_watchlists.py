# SPDX-License-Identifier: BSD-3-Clause
"""The recipes of docs/how-to/watchlists.md, with the page's code in the real MQTT.js."""

import json
import os
import signal

import manual
import pytest
from mqttjs import Script
from stage import Broker, new_port

SETTINGS = f'global_plugin {os.environ["TEST_PLUGIN"]}\nplugin_opt_retained filter\n' + manual.recommended_lines()
CONDITION = '.size>=900'
# The broker answers requests in order, so the answer to the last one shows that it has handled the others.
PAGE = '''
client.options.reconnectPeriod = 0;
client.on('message', (topic, payload) => console.log('got', topic.slice('trades/'.length), JSON.parse(payload).size));
client.on('close', () => console.log('offline'));
function settle() {
    if (!client.connected) return client.once('connect', settle);
    client.unsubscribe('nothing', () => console.log('settled'));
}
'''


class Market(Broker):
    def __init__(self):
        self.websockets_port = new_port()
        super().__init__(f'{SETTINGS}listener {self.websockets_port} 127.0.0.1\nprotocol websockets\n', 'user', '')
        self.start()

    def trade(self, symbol, size):
        payload = json.dumps({'symbol': symbol, 'size': size})
        self.publish(payload, topic=f'trades/{symbol}', retain=True, properties=[('size', str(size))])


class Page(Script):
    def __init__(self, market, condition=CONDITION):
        code = manual.example('watchlist-js').replace('localhost:9001', f'127.0.0.1:{market.websockets_port}')
        assert CONDITION in code
        super().__init__(code.replace(CONDITION, condition) + PAGE)
        self.n_read = 0

    def do(self, *statements):
        """Returns the trades that have arrived meanwhile."""
        start = len(self.log.lines)
        self.run(*statements, 'settle()')
        self.log.await_line('settled', start)
        trades = sorted(line.removeprefix('got ').strip() for line in self.log.having('got', self.n_read))
        self.n_read = len(self.log.lines)
        return trades


@pytest.mark.parametrize('condition', [CONDITION, 'size>=900'])
def test_an_edit_sends_only_the_snapshot_of_the_new_symbol(condition):
    market = Market()
    for symbol, size in ('ACME', 900), ('EUR/USD', 901), ('^GSPC', 902), ('TINY', 1):
        market.trade(symbol, size)
    page = Page(market, condition)
    assert page.do("watch('ACME')", "watch('TINY')") == ['ACME 900']
    assert page.do("watch('EUR/USD')") == ['EUR/USD 901']
    assert page.do("unwatch('ACME')", "watch('^GSPC')") == ['^GSPC 902']
    for symbol, size in ('ACME', 1000), ('EUR/USD', 5), ('TINY', 1001), ('OTHER', 1002):
        market.trade(symbol, size)
    assert page.do() == ['TINY 1001']
    assert page.do("watch('ACME')") == ['ACME 1000']


def test_two_copies_of_the_page_have_their_own_lists():
    market = Market()
    ann, bob = Page(market), Page(market)
    ann.do("watch('A')", "watch('B')")
    bob.do("watch('B')")
    ann.do("unwatch('B')")
    market.trade('A', 900)
    market.trade('B', 901)
    assert (ann.do(), bob.do()) == (['A 900'], ['B 901'])


@pytest.mark.parametrize('fault', ['cut', 'restart', 'crash'])
def test_a_long_list_returns_with_the_edits_of_an_outage(fault):
    market = Market()
    page = Page(market)
    page.do("for (let i = 0; i < 300; i++) watch('S' + i)")
    market.save()
    if fault == 'cut':
        page.run('client.stream.destroy()')
    else:
        market.stop(signal.SIGKILL if fault == 'crash' else signal.SIGTERM)
        market.start()
    page.log.await_line('offline')
    for symbol in 'S0', 'S299', 'NEW':
        market.trade(symbol, 900)
    assert page.do("unwatch('S0')", "watch('NEW')", 'client.reconnect()') == ['NEW 900', 'S299 900']
    market.reload()
    for symbol, size in ('S0', 901), ('S1', 902), ('S2', 3):
        market.trade(symbol, size)
    assert page.do() == ['S1 902']


def test_an_edit_keeps_the_deferred_prices_of_other_symbols():
    market = Market()
    page = Page(market, 'every:1s')
    page.do("watch('A')")
    market.trade('A', 1)
    market.trade('A', 2)
    assert page.do("watch('B')") == ['A 1']
    market.wait(1)
    assert page.do() == ['A 2']


def test_one_list_sends_all_snapshots_again_and_cannot_be_empty():
    market = Market()
    for symbol, size in ('ACME', 900), ('INIT', 1), ('NEW', 900):
        market.trade(symbol, size)
    one_list = manual.example('watchlist-in').strip()
    page = Page(market)

    def subscribe(symbols):
        text = one_list.replace("'ACME', 'INIT'", symbols)
        return page.do(f'client.subscribe({json.dumps(text)}, () => {{}})')

    page.do()
    assert subscribe("'ACME', 'INIT'") == ['ACME 900']
    assert subscribe("'ACME', 'INIT', 'NEW'") == ['ACME 900', 'NEW 900']
    assert subscribe('') == []
    market.trade('INIT', 901)
    assert page.do() == ['INIT 901']
