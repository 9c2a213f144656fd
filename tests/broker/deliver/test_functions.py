# SPDX-License-Identifier: BSD-3-Clause
"""Nested functions, SPLIT_PART and ABS in a broker: with the index, prefixes and restarts, in rules, alarms and notes."""

import json

import pytest
from plugin_broker import PluginBroker

DOMAIN = "SPLIT_PART(.to, '@', 2)"
FAULT = "SPLIT_PART(.s, ',', 2) = 'FAULT'"
ANY_FAULT = "ANY(SPLIT_PART(.s[*], ':', 2) = 'fault')"


def encode(payload):
    return (payload if isinstance(payload, str) else json.dumps(payload)).encode()


def payloads(client):
    return [message.payload for message in client.messages()]


def s(*values):
    return [{'s': value} for value in values]


# ---- filters ----

# A filter, a message that it delivers, and one that it holds back.
FORMS = [
    ('FLOOR(.a / 10) = 2', {'a': 25}, {'a': 35}),
    ('ABS(.v) = 7', {'v': -7}, {'v': 8}),
    ("SPLIT_PART(.s, ';', 2) = 'd7'", {'s': 'x;d7'}, {'s': 'd7;x'}),
    ("SPLIT_PART(.s, ';', -1) STARTSWITH 'e'", {'s': 'x;y;e1'}, {'s': 'e1;y'}),
    ("LOWER(SPLIT_PART(.m, '''/', 2)) IN ('ü', 'b')", {'m': "a'/Ü"}, {'m': "Ü'/a"}),
    ("SPLIT_PART(.e, '%2B%25&%23?', 2) = 'b'", {'e': 'a+%&#?b'}, {'e': 'b+%&#?a'}),
    ("ANY(LOWER(.tags[*]) = 'urgent')", {'tags': ['new', 'URGENT']}, {'tags': ['new']}),
]


def test_each_form_works_with_the_index_in_a_prefix_and_after_a_restart():
    broker = PluginBroker(config={'indexed': ['indexed']})
    wanted = {
        text: [encode(delivered)]
        for condition, delivered, _ in FORMS
        for text in (
            f'plain?sql:{condition}',
            f'indexed?sql:{condition}',
            f"?sql:{condition.replace('/', '%2F')}/plain",
        )
    }
    for i, text in enumerate(wanted):
        broker.add_client(f'c{i}', text).leave()
    for when in 'at first', 'after a restart':
        clients = {text: broker.add_client(f'c{i}') for i, text in enumerate(wanted)}
        for topic in 'plain', 'indexed':
            broker.publisher.publish(topic, *(encode(message) for _, *pair in FORMS for message in pair), qos=1)
        assert {text: payloads(client) for text, client in clients.items()} == wanted, when
        broker.restart()


# ---- rules ----

CONTAINERS = [{'to': ['a@b', 'c@secret']}, {'to': {'x': 'a@b', 'y': 'c@secret'}}, {'to': ['a']}, {'to': {'x': 'a'}}]

# A rule, a message that it allows, and some that it denies.
RULES = [
    (f"{DOMAIN} <> 'secret'", {'to': 'a@b'}, [{'to': 'a@secret'}, {'to': 'a'}, *CONTAINERS]),
    (f"{DOMAIN} NOT CONTAINS 'secret'", {'to': 'a@b'}, CONTAINERS),
    (f"{DOMAIN} <> '{{}}'", {'to': 'a@b'}, CONTAINERS),
    (f'{DOMAIN} IS NULL', {'to': 'a'}, CONTAINERS),
    (f'LENGTH({DOMAIN}) < 20', {'to': 'a@b'}, CONTAINERS),
    (f"LOWER({DOMAIN}) = SPLIT_PART($username, '@', 2)", {'to': 'x@Sales'}, [{'to': 'x@other'}, *CONTAINERS]),
    ('ABS(.to - 1) < 2', {'to': 0}, [{'to': 3}, {'to': [0]}]),
    ('FLOOR(.to / 10) IS NULL', {'to': 'none'}, [{'to': [90]}, {'to': {'n': 90}}]),
    ('ABS(.to) IS NULL', {'to': 'none'}, [{'to': [90]}, {'to': {'n': 90}}]),
    (
        "NOT ANY(LOWER(.to[*]) = 'secret')",
        {'to': ['a']},
        [{'to': ['a', 'Secret']}, {'to': ['a', ['secret']]}, {'to': [{'is': 'secret'}]}],
    ),
    ("NOT ANY(SPLIT_PART(.to[*], '@', 2) CONTAINS 'secret')", {'to': ['a@b']}, [{'to': [['a@b', 'c@secret']]}]),
]


def test_no_array_or_object_gets_past_a_rule_under_a_function():
    rules = [{'name': f'r{i}', 'topic': f't/{i}', 'read': rule} for i, (rule, _, _) in enumerate(RULES)]
    broker = PluginBroker(config={'rules': rules})
    reader = broker.add_client('reader', 't/#', user='ann@sales')
    for i, (rule, allowed, denied) in enumerate(RULES):
        broker.publisher.publish(f't/{i}', *map(encode, [*denied, allowed]), qos=1)
        assert payloads(reader) == [encode(allowed)], rule


# ---- alarms ----

# A condition, a fault, messages that leave the incident open, and one that ends it.
INCIDENTS = [
    (FAULT, *s('a,FAULT'), s('a,unavailable', 'a, offline', 'a', {'err': 1, 'why': 'x'}, ['a', 'FAULT']), *s('a,OK')),
    ("SPLIT_PART($payload, ',', 2) = 'FAULT'", 'a,FAULT', ['{"state":"offline","why":1}', 'a,nan', 'a'], 'a,OK'),
    ("SPLIT_PART(.s, ',', 2) = 'offline'", *s('a,offline'), s('offline', 'a,unknown'), *s('a,online')),
    ("SPLIT_PART(.s, 'a', 1) = 'b'", *s('bad'), s('unavailable'), *s('fair')),
    ("LOWER(SPLIT_PART(.s, ',', -1)) = 'fault'", *s('a,Fault'), s('a,Unknown', {'a': 1, 'b': 2}), *s('a,ok')),
    ("SPLIT_PART(.s, ',', 1) = SPLIT_PART(.s, ',', 2)", *s('a,a'), s('unknown,b', 'a,unknown'), *s('a,b')),
    ("SPLIT_PART(.s, ',', 2) > 80", *s('a,90'), s('a,', 'a,error', [1, 2, 3]), *s('unknown,70')),
    (ANY_FAULT, *s(['p:fault']), s(['p:unavailable'], ['p'], [{'err': 1}]), *s(['q:unavailable', 'p:ok'])),
    ("ANY(LOWER(.s[*]) = 'fault')", *s(['Fault']), s(['unavailable']), *s(['ok'])),
    ('ABS(.s - 20) > 5', *s(10), s('unavailable', None, {'err': 1}), *s(20)),
    ("SPLIT_PART($payload, ',', 3) IS NOT NULL", 'B7,21,E5', ['rebooting', 'offline'], 'B7,21'),
    ("SPLIT_PART(.s, ',', 3) IS NOT NULL", *s('B7,21,E5'), s('rebooting', {'a': 1, 'b': 2}), *s('B7,21')),
    ("SPLIT_PART(.s, ',', 2) IS NOT NULL", *s('B7,E5'), s('unavailable'), *s('B7')),
    ("ANY(SPLIT_PART(.s[*], ',', 3) IS NOT NULL)", *s(['B7,21,E5']), s(['rebooting']), *s(['B7,21'])),
    ("SPLIT_PART(SPLIT_PART($payload, '\"v\":', 2), ',', 1) > 20", '{"v":25,n:1}', ['{"err":1,n:2}'], '{"v":18,n:3}'),
]


@pytest.mark.parametrize('condition, fault, others, end', INCIDENTS)
def test_an_alarm_judges_the_part_that_it_compares(condition, fault, others, end):
    broker = PluginBroker()
    pager = broker.add_client('pager', f't?becomes&resolve&sql:{condition}')
    for message, is_delivered in (fault, True), *((other, False) for other in others), (end, True), (fault, True):
        broker.publisher.publish('t', encode(message), qos=1)
        broker.settle()
        assert payloads(pager) == [encode(message)] * is_delivered, message


def test_a_fault_in_another_part_is_a_new_fault():
    """As it is in another field. Two values of one part are alternatives, like two of one field."""
    broker = PluginBroker()
    parts = "t?becomes&sql:.on AND (SPLIT_PART(.s, ',', 1) = 'x' OR SPLIT_PART(.s, ',', 2) = 'x')"
    pager, twin = broker.add_client('a', parts), broker.add_client('b', "t?becomes&sql:.on AND (.a = 'x' OR .b = 'x')")
    for a, b in 'xo', 'ox':
        broker.publisher.publish('t', encode({'on': True, 's': f'{a},{b}', 'a': a, 'b': b}), qos=1)
    broker.settle()
    assert len(payloads(pager)) == len(payloads(twin)) == 2


# ---- notes ----

# A condition, its messages, and what the note says. None: there is no note.
NOTES = [
    ('ANY(NUMBER(.s[*]) > 5)', s(['2 kg', '1,250 kg']), '.s[*] has a comma that may separate thousands'),
    ('ANY(AGE(.s[*]) < 60)', s(['2026-01-01T08:00:00']), '.s[*] has no time zone'),
    ("NUMBER(SPLIT_PART(.s, ';', 2)) > 5", s('a;1,250 kg'), 'a part of .s has a comma'),
    ("SPLIT_PART(.s, ';', 2) = 'ok'", s('a,ok'), '.s has too few parts for SPLIT_PART'),
    ("SPLIT_PART(.s, ';', 2) > 5", s('a;7 kg'), "NUMBER(SPLIT_PART(.s, ';', 2))"),
    ('.s[*] > 5', s(['7 kg']), 'inside ANY, NUMBER(.s[*])'),
    ('ABS(.s) > 5', s('-7 kg'), 'NUMBER(.s) reads it'),
    ("ANY(LOWER(.s[*]) = 'Urgent')", s(['Urgent']), "ANY(LOWER(.s[*]) = 'urgent')"),
    ("SPLIT_PART(.s, ';', 3) IS NOT NULL", s('a;1', 'a;2'), None),
    ("SPLIT_PART(.s, ';', 2) > 5", s('a;1', 'a;unavailable', 'unavailable', 'a;7'), None),
    ('ANY(NUMBER(.s[*]) > 5)', s(['unavailable'], ['2 kg', 'unknown'], ['7 kg']), None),
]


@pytest.mark.parametrize('condition, messages, note', NOTES)
def test_notes(condition, messages, note):
    broker = PluginBroker()
    broker.add_client('reader', f't?sql:{condition}', qos=0)
    for _ in range(60):
        broker.publisher.publish('t', *map(encode, messages))
    notes = [line for line in broker.new_log().splitlines() if 'client reader: note' in line]
    assert any(note in line.split('": ', 1)[-1] for line in notes) if note else notes == [], notes
