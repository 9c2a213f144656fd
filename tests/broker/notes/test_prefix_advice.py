# SPDX-License-Identifier: BSD-3-Clause
"""A / ends a filter that comes first, so every front end escapes it in a proposal. Each proposal is pasted and tried."""

import json
import re

import pytest
from notes_site import tool
from plugin_broker import CONTROL, PluginBroker

# fmt: off
# A mistake, the part of it that the proposal replaces (None: all), where the note has the proposal, and a wanted message.
MISTAKES = [
    ('.id=12,56,78&.unit=km%2Fh', None, 'write (.*)', {'id': 56, 'unit': 'km/h'}),
    ('.old!=.new&.unit=km%2Fh', None, 'write (.*)', {'old': 'on', 'new': 'off', 'unit': 'km/h'}),
    ('.motor%2Ftemp>5', '.motor%2Ftemp', 'it has (.*)', {'Motor/Temp': 7}),
    ('.in%2Fout=a', '.in%2Fout', r'(\S+) stands for', {'in/out': ['a']}),
    ('sql:."m%2Fs" > 5', '."m%2Fs"', r'in SQL, (\S+) reads it', {'m/s': '7 m/s'}),
    ('site%2Froon=a', 'site%2Froon', 'it has (.*)', {}),
]
# fmt: on
PROPERTIES = {'site/room': 'a'}


def publish(broker, payload):
    broker.publisher.publish('t', payload.encode(), properties=list(PROPERTIES.items()))


def answers(broker, subscription, payload):
    client = broker.add_client('wrong', subscription, expiry_s=0)
    for _ in range(25):
        publish(broker, payload)
    yield 'log', broker.log()
    message = {'topic': 't', 'payload': payload, 'properties': PROPERTIES}
    yield 'testFilter', '\n'.join(broker.control('testFilter', subscription=subscription, **message)['notes'])
    [tried] = broker.control('testDelivery', clientid='wrong', **message)['subscriptions']
    yield 'testDelivery', '\n'.join(tried['notes'])
    client.leave()
    yield 'match', tool('match', subscription, '--payload', payload, 'site/room=a').stderr
    record = json.dumps(message | {'properties': {'user-properties': [PROPERTIES]}})
    yield 'grep', tool('grep', subscription, text=record + '\n').stderr


@pytest.mark.parametrize('mistake, part, pattern, message', MISTAKES)
def test_each_proposal_can_be_pasted(mistake, part, pattern, message):
    broker, payload = PluginBroker(CONTROL), json.dumps(message)
    for who, said in answers(broker, f'?{mistake}/t', payload):
        pasted = mistake.replace(part or mistake, re.search(pattern, said)[1])
        reader = broker.add_client(who, f'?{pasted}/t', expiry_s=0)
        publish(broker, payload)
        assert len(reader.messages()) == 1, (who, pasted)
        reader.leave()


@pytest.mark.parametrize(
    'mistake, log, proposal',
    [
        ('every:1m&mean:.m%2Fsek', 't {"m/sec":1}\n', 'it has .m%2Fsec'),
        ('changed&per:.site%2Fid', 't {"site/ID":1}\n', 'it has .site%2FID'),
        (
            "changed&sql:.\"Date%2FTime\" > '2026-01-01'",
            'Date/Time,v\n2026-02-01 08:00:00,1\n',
            'add .Date%2FTime to except:',
        ),
    ],
)
def test_notes_that_only_grep_gives(mistake, log, proposal):
    flags = ['--time-column', 'Date/Time', '--payload-column', 'none'] if log.startswith('Date') else []
    assert re.search(proposal, tool('grep', *flags, f'?{mistake}/t', text=log).stderr)
