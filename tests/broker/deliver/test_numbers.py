# SPDX-License-Identifier: BSD-3-Clause
"""Prices, large IDs and long lists in a broker: in filters, in rules, and with the index."""

import json

import manual
import pytest
from plugin_broker import ALLOW_ALL, PluginBroker

WATCHLIST = '.s IN (' + ','.join(f"'S{number}'" for number in range(2000)) + ')'
ORDER = {'price': 193.14, 'count': 9}
# A condition, the messages that satisfy it, and others.
CASES = {
    'spreads': (
        '.ask - .bid <= 0.01',
        [{'bid': cents / 100, 'ask': (cents + 1) / 100} for cents in range(10000, 10050)],
        [{'bid': 100, 'ask': 100.02}],
    ),
    'totals': (
        '.price * .count = .total',
        [ORDER | {'total': 1738.26}, ORDER | {'total': 193.14 * 9}],
        [ORDER | {'total': 1738.25}],
    ),
    'constant': ('.total <= 1.1 * 3', [{'total': 3.3}, {'total': 1.1 * 3}], [{'total': 3.31}]),
    'shard': ('.id MOD 4 = 3', [{'id': 3}, {'id': 2**64 - 1}], [{'id': 2**64 - 2}]),
    'scale': ('NUMBER(.w) < 0', [{'w': '-  0.250kg'}], [{'w': '+  0.250kg'}]),
    'watchlist': (WATCHLIST, [{'s': 'S0'}, {'s': 'S1999'}], [{'s': 'S2000'}]),
}


def received(broker, client, messages):
    broker.publisher.publish('t', *(json.dumps(message).encode() for message in messages), qos=1)
    return [json.loads(message.payload) for message in client.messages()]


@pytest.mark.parametrize('config', [{}, {'indexed': ['t']}], ids=['plain', 'indexed'])
@pytest.mark.parametrize('name', CASES)
def test_in_a_filter(name, config):
    condition, wanted, others = CASES[name]
    broker = PluginBroker('', config)
    assert received(broker, broker.add_client('reader', f't?sql:{condition}'), others + wanted) == wanted


@pytest.mark.parametrize('name', CASES)
def test_in_a_rule(name):
    condition, wanted, others = CASES[name]
    broker = PluginBroker('', {'rules': [{'name': name, 'topic': 't', 'read': condition}]}, ALLOW_ALL)
    assert received(broker, broker.add_client('reader', 't'), others + wanted) == wanted


def test_untrusted_subscribers_get_shorter_lists():
    client = PluginBroker(manual.example('untrusted-subscribers')).add_client('reader')
    with pytest.raises(ConnectionError, match='is refused'):
        client.subscribe(f't?sql:{WATCHLIST}', 1)
