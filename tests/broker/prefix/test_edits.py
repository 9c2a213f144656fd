# SPDX-License-Identifier: BSD-3-Clause
"""A client edits its filter: it subscribes to the new string, and perhaps unsubscribes from the old one."""

import itertools

import pytest
from prefix_broker import NO_SUBSCRIPTION, REFUSED, PrefixBroker
from process import STORES

# A member's string, and what it gets of the values 1, 2 and 3.
MEMBERS = {
    '$share/g/?.v>1/t': [('?.v>1/t', 2), ('?.v>1/t', 3)],
    '$share/g/?.v>2/t': [('?.v>2/t', 3)],
    '$share/g/t?.v>2': [('t', 3)],
    '$share/g/t': [('t', 1), ('t', 2), ('t', 3)],
}
PREFIX_EDITS = [(old, new) for old, new in itertools.permutations(MEMBERS, 2) if '/?' in old + new]


def arrivals(broker, client):
    broker.send('t', 1, 2, 3)
    return client.got()


def reconnect(broker, client):
    client.leave()
    return broker.client()


# ---- a prefix in a share group ----


@pytest.mark.parametrize('rules', [None, []], ids=['no config_file', 'config_file'])
def test_a_new_prefix_replaces_that_of_an_earlier_connection(rules):
    broker = PrefixBroker('plugin_opt_max_filters_per_client 1\n', rules=rules)
    client = broker.client()
    for old, new in PREFIX_EDITS:
        client.subscribe(old, 1)
        client = reconnect(broker, client)
        assert client.codes(new) == [1], (old, new)
        assert client.unsubscribe(old) == NO_SUBSCRIPTION
        assert arrivals(broker, client) == MEMBERS[new], (old, new)
        assert client.unsubscribe(new) == 0
        assert arrivals(broker, client) == []
    notes = [line for line in broker.log().splitlines() if 'note on' in line]
    assert [line for line in notes if 'it goes on, because the UNSUBSCRIBE' not in line] == []


def test_a_new_prefix_replaces_that_of_the_same_connection():
    broker = PrefixBroker('plugin_opt_max_filters_per_client 1\n')
    client = broker.client()
    for old, new in PREFIX_EDITS:
        assert client.codes(old, new) == [1, 1], (old, new)
        assert client.unsubscribe(old) == NO_SUBSCRIPTION
        assert arrivals(broker, client) == MEMBERS[new], (old, new)
        assert client.unsubscribe(new) == 0


def test_a_program_that_wanted_both_prefixes_is_told_how():
    broker = PrefixBroker()
    broker.client('$share/g/?.v>1/t', '$share/g/?.v>2/t')
    assert (
        "has replaced the client's other filter for this topic filter. To have both, give each its own share name"
        in broker.new_log()
    )
    client = broker.client('$share/a/?.v>1/t', '$share/b/?.v>2/t', name='both')
    assert arrivals(broker, client) == [('?.v>1/t', 2), ('?.v>1/t', 3), ('?.v>2/t', 3)]


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('crashes', [False, True])
def test_a_prefix_is_replaced_after_a_restart_and_survives_the_next(store, crashes):
    broker = PrefixBroker(store=store)
    edits = {f'c{i}': edit for i, edit in enumerate(PREFIX_EDITS) if '$share/g/t' not in edit}
    for name, (old, _) in edits.items():
        broker.client(old.replace('/g/', f'/{name}/'), name=name).leave()
    broker.restart()
    for name, (_, new) in edits.items():
        broker.client(new.replace('/g/', f'/{name}/'), name=name).leave()
    broker.settle()
    broker.restart(crashes)
    clients = {name: broker.client(name=name) for name in edits}
    broker.send('t', 1, 2, 3)
    assert {name: client.got() for name, client in clients.items()} == {
        name: MEMBERS[new] for name, (_, new) in edits.items()
    }


def test_queued_jobs_survive_the_edit_with_their_old_prefix():
    broker = PrefixBroker()
    broker.client('$share/g/?.v>1/t').leave()
    broker.send('t', 2, 3, 4)
    client = broker.client('$share/g/?.v>2/t', window=1)
    broker.send('t', 2, 5)
    assert client.got() == [('?.v>1/t', 2), ('?.v>1/t', 3), ('?.v>1/t', 4), ('?.v>2/t', 5)]


def test_a_deferred_message_gets_the_new_prefix_of_the_same_filter():
    broker = PrefixBroker()
    client = broker.client('$share/g/t?every:1m')
    assert arrivals(broker, client) == [('t', 1)]
    client = reconnect(broker, client)
    client.subscribe('$share/g/?every:1m/t', 1)
    broker.wait(61)
    assert client.got() == [('?every:1m/t', 3)]


# ---- what stays ----


@pytest.mark.parametrize('spelling', ['t?{}', '$share/?{}/t', '?{}/t', '$share/g/t?{}', '$share/g/?{}/t'])
def test_a_refused_edit_leaves_the_old_filter_in_force(spelling):
    broker = PrefixBroker()
    client = reconnect(broker, broker.client(spelling.format('.v>2')))
    assert client.codes(spelling.format('sql:.v >')) == [REFUSED]
    assert [value for _, value in arrivals(broker, client)] == [3]


def test_a_prefix_outside_a_group_stays_although_it_is_not_repeated():
    """Node-RED does this if one of two nodes is edited after a reconnect."""
    broker = PrefixBroker()
    client = reconnect(broker, broker.client('?.v=1/t', '?.v=2/t'))
    client.unsubscribe('?.v=2/t')
    client.subscribe('?.v=3/t', 1)
    broker.wait(3600)
    assert arrivals(broker, client) == [('?.v=1/t', 1), ('?.v=3/t', 3)]
