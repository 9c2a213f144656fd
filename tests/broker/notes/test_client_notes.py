# SPDX-License-Identifier: BSD-3-Clause
"""What a client is told with `plugin_opt_notes messages`, which the demo has."""

import json

import pytest
from plugin_broker import PluginBroker

NOTES = '$SYS/broker/subscription-filter/notes/me'


def notes_after(seconds, broker, client):
    broker.wait(seconds)
    broker.settle(40)  # each round of the broker looks at one of the last 32 subscriptions
    return [json.loads(message.payload)['text'] for message in client.messages() if message.topic == NOTES]


@pytest.mark.parametrize('order', [1, -1], ids=['notes first', 'filter first'])
def test_messages_gives_every_note_of_filters_at_once(order):
    told = {}
    for setting in 'filters', 'messages':
        broker = PluginBroker(f'plugin_opt_notes {setting}')
        texts = [NOTES, 'a?humidity>80', 'b?$payload=0', 'c?x=a,b', 'd?get:power', "e?room='a'"]
        told[setting] = notes_after(0, broker, broker.add_client('me', *texts[::order]))
    assert any('write .humidity' in note for note in told['filters'])
    assert told['messages'] == told['filters']


@pytest.mark.parametrize('reconnects', [False, True])
def test_nothing_has_come_waits_anew_after_a_new_filter(reconnects):
    broker = PluginBroker('plugin_opt_notes messages')
    client = broker.add_client('me', NOTES, 't?.humdity>80', expiry_s=0)
    assert notes_after(9, broker, client) == []
    if reconnects:
        client.leave()
        client = broker.add_client('me', NOTES, expiry_s=0)
    client.subscribe('t?.humidity>80', 1)
    assert 'nothing has come' not in str(notes_after(9, broker, client))
    (note,) = notes_after(2, broker, client)
    assert note.startswith('nothing has come on t ')
