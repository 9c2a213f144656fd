# SPDX-License-Identifier: BSD-3-Clause
"""Alarms and `changed:` in random histories with null, nan and missing lists, with and without where:. The model, a broker,
mosquitto_filter grep and the replay that the web console shows must all deliver the same.

    TEST_SEED=<number> TEST_LONG=1 scripts/test broker-gaps_random
"""

import json
import os
import random

import lives
from conditions import ALWAYS, Comparison, Junction, number_of, verdict
from model import Message, Options, replay
from plugin_broker import CONTROL, PluginBroker
from seed import IS_LONG, SEED

N_FILTERS, N_DEVICES, N_STEPS = (1000 if IS_LONG else 50), 4, 30
STEP_S, WAIT_S = 10, 25  # so no alarm is due in the moment of a message
END_S = N_STEPS * STEP_S + WAIT_S
MISSING = None


def above_5(value):
    return None if (number := number_of(value)) is None else number > 5


def is_7(value):
    return None if (number := number_of(value)) is None else number == 7


def is_jam(value):
    return value == 'jam'


# fmt: off
VALUES = {
    't': ['7', '7', '1', 'null', 'nan', '-nan', 'ovf', '+Inf', MISSING],
    's': ['"jam"', '"jam"', '"ok"', 'null', MISSING],
    'e': ['["jam"]', '["jam"]', '["low","jam"]', '["low"]', '[]', '[ ]', 'null', '[null]', MISSING, MISSING, MISSING],
    'd': [
        '[{"id":"a","v":7}]', '[{"id":"a","v":7}]', '[{"id":"b","v":1},{"id":"a","v":7}]', '[{"id":"b","v":1}]', '[{"id":"a"}]',
        '[{"id":"a","v":null}]', '[{"id":"a","v":nan},{"id":"b","v":1}]', '[null]', '[]', 'null', MISSING, MISSING,
    ],
    'o': ['{"s":"jam","n":[7]}', '{"s":"jam","n":[7]}', '{"s":"ok","n":[]}', '{"s":null,"n":[inf]}', '{"n":null}', '{}', 'null', MISSING],
}
# fmt: on
COMPARISONS = [
    Comparison('.t > 5', '.t', 'order', above_5),
    Comparison('.t = 7', '.t', 'number', is_7),
    Comparison(".s = 'jam'", '.s', 'string', is_jam),
    Comparison(".e[*] = 'jam'", '.e', 'string', is_jam, ('*',)),
    Comparison(".e[0] = 'jam'", '.e', 'string', is_jam, (0,)),
    Comparison(".e[1] = 'jam'", '.e', 'string', is_jam, (1,)),
    Comparison('.d[*].v > 5', '.d', 'order', above_5, ('*', 'v')),
    Comparison('.d[0].v = 7', '.d', 'number', is_7, (0, 'v')),
    Comparison(".d[*].id = 'a'", '.d', 'string', lambda value: value == 'a', ('*', 'id')),
    Comparison(".d[id:'a'].v > 5", '.d', 'order', above_5, (('id', 'a'), 'v')),
    Comparison(".o.s = 'jam'", '.o', 'string', is_jam, ('s',)),
    Comparison('.o.n[*] = 7', '.o', 'number', is_7, ('n', '*')),
    Comparison('.o.n[0] > 5', '.o', 'order', above_5, ('n', 0)),
]


SELECTORS = [
    Comparison('.i >= 0', '.i', 'order', lambda _: True),
    Junction('NOT', (Comparison('.rssi IS NOT NULL', '.rssi', 'presence', lambda _: True),)),
    Comparison('.t > 5', '.t', 'order', above_5),
]


def choose_options(choose):
    where = tuple(choose.sample(SELECTORS, choose.choice([0, 0, 1])))
    if choose.random() < 0.2:
        condition = choose.choice([ALWAYS, ALWAYS, COMPARISONS[2], COMPARISONS[3]])
        return Options(condition, changed=choose.choice([('.e',), ('.d', '.e'), ('.e', '.s')]), where=where)
    one, other = choose.sample(COMPARISONS, 2)
    expression = choose.choice(
        [one, one, Junction('NOT', (one,)), Junction('AND', (one, other)), Junction('OR', (one, other))]
    )
    return Options(
        expression,
        becomes=choose.choice([0, WAIT_S, WAIT_S]),
        partial=choose.random() < 0.2,
        skips_first=choose.random() < 0.2,
        where=where,
    )


def write_filter(options):
    words = [
        'changed:' + ','.join(options.changed) if options.changed else 'becomes' + f':{WAIT_S}s' * bool(options.becomes)
    ]
    words += ['where:sql:' + each.text for each in options.where]
    words += ['partial'] * options.partial + ['skip:first'] * options.skips_first
    return '&'.join(words + ['sql:' + options.expression.text] * (options.expression is not ALWAYS))


def choose_messages(choose):
    """Only some values change in each step, so that faults last and reports often have the same names."""
    messages, states = [], [{} for _ in range(N_DEVICES)]
    for step in range(N_STEPS):
        for device, state in enumerate(states):
            state |= {name: choose.choice(VALUES[name]) for name in VALUES if choose.random() < 0.35}
            members = {name: value for name, value in state.items() if value is not MISSING}
            members = members if choose.random() < 0.9 else {'rssi': '-80'}
            members['i'] = str(len(messages))
            payload = '{' + ','.join(f'"{name}":{value}' for name, value in members.items()) + '}'
            fields = {
                f'.{name}': None if value == 'null' else value.strip('"').replace(' ', '')
                for name, value in members.items()
            }
            messages.append((step * STEP_S, f'd/{device}', payload, fields | {'.': payload}))
    return messages


def ask_model(options, messages):
    log = [
        Message(i, at, topic, payload, True, fields, verdict(options.expression, fields, True))
        for i, (at, topic, payload, fields) in enumerate([*messages, (END_S, 'clock', '', {})])
    ]
    return [number for number, _ in replay(options, log)]


def ask_tool(text, messages):
    log = [{'at': at, 'topic': topic, 'payload': payload} for at, topic, payload, _ in messages]
    return lives.play(os.environ['TEST_CLI'], {'subscription': f'd/%2B?{text}', 'messages': log, 'end': END_S})


def ask_replay(broker, text, messages):
    log = [{'time': at, 'topic': topic, 'payload': payload} for at, topic, payload, _ in messages]
    answer = broker.control('replayFilter', expression=text, offset=0, messages=log, until=END_S)
    assert not answer.get('more')
    return [result['index'] for result in answer['results'] if result['state'] == 'delivered']


def ask_broker(broker, texts, messages):
    readers = [broker.add_client(f'reader{i}', f'd/%2B?{text}') for i, text in enumerate(texts)]
    writer = broker.add_client('writer')
    for i, (_, topic, payload, _) in enumerate(messages):
        writer.publish(topic, payload.encode())
        for _ in range(2 * ((i + 1) % N_DEVICES == 0)):
            broker.wait(STEP_S // 2)
    broker.wait(WAIT_S)
    numbers = {payload.encode(): i for i, (_, _, payload, _) in enumerate(messages)}
    return [[numbers[message.payload] for message in reader.messages()] for reader in readers]


def test_all_agree():
    choose = random.Random(SEED)
    all_options, messages = [choose_options(choose) for _ in range(N_FILTERS)], choose_messages(choose)
    texts = [write_filter(options) for options in all_options]
    with PluginBroker(CONTROL) as broker:
        delivered = ask_broker(broker, texts, messages)
        for options, text, got in zip(all_options, texts, delivered):
            expected = sorted(ask_model(options, messages))
            answers = {'broker': got, 'tool': ask_tool(text, messages), 'replay': ask_replay(broker, text, messages)}
            for name, numbers in answers.items():
                wrong = min(set(numbers) ^ set(expected), default=0)
                history = json.dumps([each[2] for each in messages[wrong % N_DEVICES : wrong + 13 : N_DEVICES]])
                assert sorted(numbers) == expected, f'seed {SEED}: {name}, {text}, message {wrong} in {history}'
    assert sum(map(len, delivered)) > N_FILTERS
