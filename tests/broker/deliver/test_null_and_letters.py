# SPDX-License-Identifier: BSD-3-Clause
"""IS DISTINCT FROM, EXISTS, LOWER and UPPER in a broker: in filters, under an index, in rules and in alarms."""

import mqtt
import pytest
from connection import Connection
from plugin_broker import PluginBroker


def start(config):
    return PluginBroker('', config, 'pattern readwrite #\n', user='örjan')


def publish(broker, topic, payloads):
    broker.publisher.ping(b''.join(mqtt.publication(topic, payload.encode()) for payload in payloads))


def reader_of(broker, name, subscription, user='reader'):
    reader = Connection(broker.address, name, user)
    reader.subscribe(subscription, 1)
    return reader


def received(reader):
    reader.ping()
    return [message.payload.decode() for message in reader.inbox]


CHANGES = ['{"old":1,"new":2}', '{"old":null,"new":2}', '{"old":1}']
SAME = ['{"old":1,"new":1.0}', '{"old":null}']
TEXTS = ['{"s":"Re: Überweisung"}', '{"s":"ÖSTERREICH"}', '{"s":"Ошибка"}']
ALL = CHANGES + SAME + TEXTS + ['{"old":1,"new":']


@pytest.mark.parametrize('indexed', [[], ['t']])
def test_filters(indexed):
    broker = start({'indexed': indexed})
    wanted = {
        '.old IS DISTINCT FROM .new': CHANGES,
        '.old IS NOT DISTINCT FROM .new': SAME + TEXTS,
        '.new IS DISTINCT FROM 2': CHANGES[2:] + SAME + TEXTS,
        '.old = 1 AND .new IS NOT DISTINCT FROM NULL': CHANGES[2:],
        'EXISTS(.old)': CHANGES + SAME,
        'EXISTS(.old) AND .old IS NULL': [CHANGES[1], SAME[1]],
        '.new = 1 OR NOT EXISTS(.old)': SAME[:1] + TEXTS,
        "LOWER(.s) CONTAINS 'überweisung'": TEXTS[:1],
        "LOWER(.s) = 'Österreich'": TEXTS[1:2],
        "LOWER(.s) STARTSWITH 'Öst'": TEXTS[1:2],
        "UPPER(.s) IN ('X', 'ошибка')": TEXTS[2:],
    }
    readers = {each: reader_of(broker, f'r{i}', f't?sql:{each}') for i, each in enumerate(wanted)}
    publish(broker, 't', ALL)
    assert {each: received(reader) for each, reader in readers.items()} == wanted


RULES = [
    (
        ".level IS DISTINCT FROM 'secret'",
        ['{"level":"open"}', '{"level":null}', '{}'],
        ['{"level":"secret"}', '{"level":"secret"', '[{"level":"secret"}]', '{"level":"secret","level":null}'],
    ),
    ('.level IS DISTINCT FROM 3', ['{"level":2}', '{}'], ['{"level":3.0}', '{"level":3', '[{"level":3}]']),
    ('NOT EXISTS(.secret)', ['{"t":1}'], ['{"secret":null}', '{"secret":1', '[{"secret":1}]']),
    ("LOWER(.city) <> 'Örebro'", ['{"city":"Lund"}'], ['{"city":"Örebro"}', '{"city":"ÖREBRO"}']),
    ('LOWER(.owner) = $username', ['{"owner":"öRJAN"}'], ['{"owner":"Örjan"}']),
]


@pytest.mark.parametrize('part', ['read', 'write'])
def test_rules(part):
    broker = start({'rules': [{'name': f'r{i}', 'topic': f't{i}', part: row[0]} for i, row in enumerate(RULES)]})
    for i, (rule, allowed, denied) in enumerate(RULES):
        reader = reader_of(broker, f'r{i}', f't{i}', 'örjan')
        publish(broker, f't{i}', denied + allowed)
        assert received(reader) == allowed, rule


def test_alarms():
    broker = start({})
    # fmt: off
    stories = {  # ! marks the reports that raise the alarm
        ".s IS DISTINCT FROM 'ok'": ['{"s":"ok"}', '!{"s":null}', '{"s":"jam"}', '{"s":', '{}', '{"s":"ok"}', '!{}'],
        '.is IS DISTINCT FROM .set': ['{}', '!{"set":1}', '{"is":0,"set":1}', '{"is":1,"set":1}', '!{"is":1}'],
        'EXISTS(.error)': ['{"t":1}', '!{"error":null}', '{"error":"jam"}', '{"t":1}', '!{"error":"jam"}'],
    }
    # fmt: on
    for i, (condition, story) in enumerate(stories.items()):
        reader = reader_of(broker, f'r{i}', f't{i}?becomes&sql:{condition}')
        publish(broker, f't{i}', [report.lstrip('!') for report in story])
        broker.wait(1)
        assert received(reader) == [report[1:] for report in story if report[0] == '!'], condition


def test_incidents_end():
    broker = start({})
    for i, (condition, fault, healthy) in enumerate(
        [
            (".s IS DISTINCT FROM 'ok'", '{"s":null}', '{"s":"ok"}'),
            ('.is IS DISTINCT FROM .set', '{"is":null,"set":1}', '{"is":1,"set":1}'),
            ('EXISTS(.error)', '{"t":1,"error":null}', '{"t":1}'),
            ('NOT EXISTS(.t)', '{"id":1}', '{"id":1,"t":null}'),
        ]
    ):
        reader = reader_of(broker, f'r{i}', f't{i}?becomes&resolve&sql:{condition}')
        for report in fault, healthy:
            publish(broker, f't{i}', [report])
            broker.wait(1)
        assert received(reader) == [fault, healthy], condition
