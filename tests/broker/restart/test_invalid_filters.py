# SPDX-License-Identifier: BSD-3-Clause
"""A saved filter that a new setting refuses is kept, and counts in `problems` meanwhile."""

import re

import pytest
from plugin_broker import CONTROL, PLUGIN, PluginBroker

FILTER = 'sql:.a > 1'
MATCH = b'{"a":5}'
NO_PAYLOADS = 'plugin_opt_max_payload_bytes 0\n'


class Site(PluginBroker):
    def __init__(self, config=None):
        super().__init__(CONTROL, config)

    def forbid_payloads(self):
        self.configuration = self.configuration.replace(CONTROL, CONTROL + NO_PAYLOADS)
        self.restart()

    def problems(self):
        return self.control('getStats')['problems']

    def deliver(self, names):
        """What each of these clients gets of a message that matches FILTER, and one that does not."""
        clients = {name: self.add_client(name) for name in names}
        self.publisher.publish('t', MATCH, b'{"a":-1}', qos=1)
        got = {name: [(m.topic, m.payload) for m in client.messages()] for name, client in clients.items()}
        for client in clients.values():
            client.leave()
        return got


@pytest.mark.parametrize('config', [None, {'indexed': ['t']}], ids=['ordinary', 'indexed'])
def test_filters_work_again_with_the_former_setting(config):
    entries = {
        'own': [f't?{FILTER}'],
        'options': [f't?get:.a&{FILTER}'],
        'prefix': [f'?{FILTER}/t'],
        'second': [f'?{FILTER}/t', f'?{FILTER}0/t', '?$payload_bytes=7/t'],
        'value': [f'?get:.a&{FILTER}/t'],
        'member': [f'$share/g/t?{FILTER}'],
        'other': ['$share/g/t?sql:.a < 0'],
        'named': [f'$share/?{FILTER}/t'],
        'right': ['t?$payload_bytes=7'],
    }
    site = Site(config)
    for name, subscriptions in entries.items():
        site.add_client(name, *subscriptions).leave()
    before = site.deliver(entries)
    assert all(before.values()) and site.problems() == 0
    meanwhile = {name: [] for name in entries} | {'second': [('?$payload_bytes=7/t', MATCH)], 'right': [('t', MATCH)]}
    for step in site.forbid_payloads, site.restart, lambda: site.restart(crashes=True):
        step()
        assert (site.deliver(entries), site.problems()) == (meanwhile, 1)
    site.switch_to(PLUGIN)
    assert (site.deliver(entries), site.problems()) == (before, 0)


@pytest.mark.parametrize('remedy', ['subscribe', 'unsubscribe', 'end the session'])
def test_the_problem_ends_with_the_subscription(remedy):
    site = Site()
    site.add_client('c', f't?{FILTER}').leave()
    site.forbid_payloads()
    assert site.problems() == 1
    if remedy == 'subscribe':
        site.add_client('c', 't?a>1')
    elif remedy == 'unsubscribe':
        site.add_client('c').unsubscribe(f't?{FILTER}')
    else:
        site.add_client('c', expiry_s=0).leave()
    site.wait(1)
    assert site.problems() == 0


def test_the_operator_sees_the_filter():
    site = Site()
    site.add_client('c', f't?{FILTER}').leave()
    site.forbid_payloads()
    assert site.control('listFilters')['filters'][0]['expression'] == FILTER
    answer = site.control('testDelivery', clientid='c', topic='t', payload=MATCH.decode())
    assert answer['result'] == 'held back' and 'not valid now' in str(answer['subscriptions'][0]['notes'])
    site.publisher.publish('t', MATCH, properties=[('k', 'v')] * 257)  # a note parses the filter
    site.wait(1)


def test_a_lost_watchdog_is_reported():
    site = Site()
    site.add_client('c', f't?silent:1h&{FILTER}').leave()
    site.publisher.publish('t', MATCH, qos=1)
    site.forbid_payloads()
    assert re.search('1 deferred messages and watchdogs were not restored .*: their filter is not valid', site.log())
    assert site.control('getStats')['alarms']['lostAtStart'] == 1
