# SPDX-License-Identifier: BSD-3-Clause
"""An ordinary edit of a filter logs nothing. A replacement that looks like a second view does."""

import pytest
from plugin_broker import CONTROL, PluginBroker


def logged(broker):
    return [line for line in broker.new_log().splitlines() if 'note on subscription' in line]


@pytest.mark.parametrize('unsubscribes', [False, True])
@pytest.mark.parametrize('spelling', ['t?{}', '$share/g/t?{}'])
def test_an_application_with_edits_and_reconnects(spelling, unsubscribes):
    broker = PluginBroker(CONTROL)
    texts = [spelling.format(f"sql:.s IN ('^GSPC', 'A{n}')") for n in range(7)]
    client = broker.add_client('app', texts[0])
    for n, (old, new) in enumerate(zip(texts, texts[1:])):
        if n % 2:
            client.drop()
            client = broker.add_client('app', old)
        broker.wait(3)
        client.subscribe(new, 1)
        if unsubscribes:
            client.unsubscribe(old)
    assert logged(broker) == [] and broker.control('listNotes')['totalCount'] == 0


def test_an_edit_across_a_reconnect():
    broker = PluginBroker()
    broker.add_client('app', 't?.a=1').leave()
    broker.add_client('app', 't?.a=2').unsubscribe('t?.a=1')
    assert logged(broker) == []


def test_the_subscribes_of_other_clients_do_not_count():
    broker = PluginBroker()
    client = broker.add_client('app', *(f't{n}?.a=1' for n in range(20)))
    broker.wait(3)
    for crowd in range(10):
        broker.add_client(f'other{crowd}', *(f't{n}' for n in range(200)))
    for n in range(20):
        client.subscribe(f't{n}?.a=2', 1)
    assert logged(broker) == []


def test_a_client_that_listens_is_told():
    broker = PluginBroker()
    client = broker.add_client('app', '$SYS/broker/subscription-filter/notes/app', 't?.a=1')
    broker.wait(10)
    client.subscribe('t?.a=2', 1)
    assert logged(broker) == []
    assert sum(b'has replaced' in message.payload for message in client.messages()) == 1


@pytest.mark.parametrize(
    'first, second, seconds, identifiers',
    [
        ('t?.a=1', 't?.a=2', 2, (0, 0)),
        ('t', 't?.a=2', 2, (0, 0)),
        ('t?.a=1', 't?.a=2', 10, (1, 2)),
        ('t?becomes&.a>1', 't?becomes&.a>2', 10, (0, 0)),
    ],
)
def test_a_second_view_or_a_replaced_alarm_is_logged(first, second, seconds, identifiers):
    broker = PluginBroker(CONTROL)
    client = broker.add_client('app')
    client.subscribe(first, 1, identifiers[0])
    broker.wait(seconds)
    client.subscribe(second, 1, identifiers[1])
    [line] = logged(broker)
    assert 'has replaced' in line
    assert broker.control('getStats')['alarms']['replaced'] == ('becomes' in first)


def test_an_edit_hides_no_later_view():
    broker = PluginBroker()
    client = broker.add_client('app', 't?.a=1')
    for text, identifier in ('t?.a=2', 0), ('t?.b=1', 7):
        broker.wait(10)
        client.subscribe(text, 1, identifier)
    [line] = logged(broker)
    assert "'t?.b=1': it has replaced" in line


def test_a_late_unsubscribe_from_the_old_filter_is_logged():
    broker = PluginBroker()
    client = broker.add_client('app', 't?.a=1')
    broker.wait(10)
    client.subscribe('t?.a=2', 1)
    broker.wait(10)
    client.unsubscribe('t?.a=1')
    [line] = logged(broker)
    assert 'it goes on' in line
