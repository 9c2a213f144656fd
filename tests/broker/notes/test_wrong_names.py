# SPDX-License-Identifier: BSD-3-Clause
"""A wrong name gets its note in every place of a condition. A rare field is no mistake."""

import json

import pytest
from notes_site import Site, grep, tool
from plugin_broker import CONTROL, PluginBroker

LUX = [{'lux': 120}, {'soil': 31}, 'online']
ITEMS = [{'items': []}, {'items': [{'level': 'x'}]}]
LOGS = [{'log': 'started'}, {'log': json.dumps({'level': 'info', 'tags': [{'name': 'a'}]}) + '\n'}]
SENSORS = [{'sensors': {}}, {'sensors': {'a': {'level': 'info'}}}]
NO_LUX = 'the payload has no .Lux; it has .lux'
NO_DOT = 'the message has no User Property lux; its payload has .lux'
TWENTY_FIELDS = ' AND '.join(f'.f{n} IS NULL' for n in range(20))

WRONG = [
    ('sql:EXISTS(lux)', LUX, NO_DOT),
    ('sql:lux IS NOT NULL', LUX, NO_DOT),
    ('sql:lux IS NULL', LUX, NO_DOT),
    ('sql:EXISTS(.Lux)', LUX, NO_LUX),
    ('sql:NOT EXISTS(.Lux)', LUX, NO_LUX),
    ('sql:.Lux IS NULL OR .Lux > 5', LUX, NO_LUX),
    ('sql:.Lux IS DISTINCT FROM 5', LUX, NO_LUX),
    ('sql:.Lux IS NOT DISTINCT FROM 5', LUX, NO_LUX),
    ('sql:(.Lux > 5) IS NOT TRUE', LUX, NO_LUX),
    ('sql:LOWER(.Lux) IS NULL', LUX, NO_LUX),
    ('sql:.Lux > 5 AND .x IS NULL', LUX[:1], NO_LUX),
    ('becomes&sql:EXISTS(.Lux)', LUX, NO_LUX),
    (f'sql:{TWENTY_FIELDS} AND EXISTS(.Lux)', [{'lux': 1} | {f'f{n}': None for n in range(20)}], NO_LUX),
    ('sql:EXISTS(.unit)', [{'data': {'unit': 'C'}}], 'the payload has no .unit; it has .data.unit'),
    ('sql:Site IS NULL', [('', {'site': 'a'})], 'the message has no User Property Site; it has site'),
    (
        "sql:NOT EXISTS(user.muted) OR user.muted <> 'yes'",
        [('x', {'muted': 'yes'})],
        'the message has the User Property muted, which is written without "user."',
    ),
    ('.items[*].levle=x', ITEMS[1:], 'the payload has no .items[*].levle; it has .items[*].level'),
    ('.items[*].levle=x', ITEMS, 'the payload has no .items[*].levle; it has .items[*].level'),
    ('sql:.items[*].levle IS NULL', ITEMS, 'the payload has no .items[*].levle; it has .items[*].level'),
    ("sql:ANY(.items[*].levle = 'x')", ITEMS, 'the payload has no .items[*].levle; it has .items[*].level'),
    *(
        (template.format(wrong), messages, f'the payload has no {wrong}; it has {right}')
        for template in ('{}=error', 'sql:EXISTS({})', 'sql:{} IS NULL')
        for wrong, right, messages in [
            ('.log[json].levle', '.log[json].level', LOGS),
            ('.log[json].levle', '.log[json].level', [{'log': {'level': 'info'}}]),
            ('.Log[json].level', '.log[json].level', LOGS),
            ('.log[json].tags[*].nmae', '.log[json].tags[*].name', LOGS),
            ('[json].levle', '[json].level', [json.dumps('{"level":"info"}')]),
            ('.a[json].log[json].levle', '.a[json].log[json].level', [{'a': json.dumps(LOGS[1])}]),
            ('.sensors[].levle', '.sensors[].level', SENSORS),
            ('.items[].levle', '.items[].level', ITEMS),
            ('[].levle', '[].level', [SENSORS[1]['sensors']]),
        ]
        if 'EXISTS' not in template or ('[]' not in wrong and '*' not in wrong)
    ),
    ('sql:ABS(NUMBER(SPLIT_PART(.Lux, \' \', 1))) > 5', LUX[:1], NO_LUX),
    ("sql:ANY(LOWER(.items[*].levle) = 'x')", ITEMS, 'the payload has no .items[*].levle; it has .items[*].level'),
]

RIGHT = [
    ('.log[json].level=error', LOGS),
    ('sql:EXISTS(.log[json].error)', LOGS),
    ('.sensors[].level=error', SENSORS),
    ('sql:EXISTS(.error)', [{'ok': 1}]),
    ('sql:.error IS NULL', [{'ok': 1}]),
    ('sql:.error IS NOT NULL', [{'error': None, 'errors': 0}]),
    ('sql:EXISTS(.error)', [{'errors': 0}] * 15 + [{'error': 1}]),
    ('sql:EXISTS(.Temp) OR EXISTS(.temp)', [{'temp': 1}]),
    ('sql:EXISTS(Site) OR EXISTS(site)', [('', {'site': 'a'})]),
    ('sql:(.amount > 100) IS NOT TRUE', [{'amount': 1}, {'x': 1}]),
    ("sql:site IS NULL OR site <> 'a'", ['21.5']),
    ('sql:.topic IS NULL', [{'ok': 1}]),
    ('.items[*].level=y', ITEMS),
    ('.items[*].level=y', [{'items': [{'level': None, 'levels': 1}]}, {'items': [{'level': 'x'}]}]),
]


def sixty(messages):
    return (messages * 60)[:60]


@pytest.mark.parametrize('topic_filter', ['a/b/c', 'a/%23'])
def test_the_log_names_the_field_once(topic_filter):
    site = Site()
    for expression, messages, note in WRONG:
        assert site.play(expression, sixty(messages), topic_filter)[1] == [note], expression


def test_grep_and_match_name_the_field():
    for expression, messages, note in WRONG:
        (said,) = grep(expression, sixty(messages))[1]
        assert said.endswith(note), expression
    for expression in 'sql:EXISTS(.Lux)', 'sql:NOT EXISTS(.Lux)':
        assert tool('match', expression, '--payload', '{"lux":1}').stderr.count(NO_LUX) == 1


@pytest.mark.parametrize('topic_filter', ['a/b/c', 'a/%23'])
def test_a_rare_field_is_no_mistake(topic_filter):
    site = Site()
    for expression, messages in RIGHT:
        assert site.play(expression, sixty(messages), topic_filter)[1] == [], expression


def test_match_names_a_string_in_place_of_a_list():
    assert '.tags is a string' in tool('match', '.tags[*]=a', '--payload', json.dumps({'tags': '["a"]'})).stderr


def test_a_late_line_with_the_field_cancels_the_note_of_grep():
    assert grep('sql:NOT EXISTS(.error)', [{'errors': 0}] * 600 + [{'error': 1}])[1] == []


@pytest.mark.parametrize('setting', ['filters', 'messages'])
def test_the_note_comes_with_the_twentieth_message_and_reaches_the_client_only_if_allowed(setting):
    broker = PluginBroker(f'{CONTROL}plugin_opt_notes {setting}\n')
    client = broker.add_client('c', '$SYS/broker/subscription-filter/notes/c', 't?sql:EXISTS(.Lux)')
    broker.publisher.publish('t', *[b'{"lux":1}'] * 19)
    assert NO_LUX not in broker.new_log()
    broker.publisher.publish('t', b'{"lux":1}')
    assert NO_LUX in broker.new_log()
    broker.publisher.publish('t', *[b'{"lux":1}'] * 20)
    assert broker.control('listNotes')['totalCount'] == 1
    assert sum(NO_LUX.encode() in message.payload for message in client.messages()) == (setting == 'messages')


def test_a_client_that_forgot_the_dot_is_told():
    broker = PluginBroker()
    client = broker.add_client('c', '$SYS/broker/subscription-filter/notes/c', 't?humidity>70')
    broker.settle()
    assert any(b'.humidity' in message.payload for message in client.messages())


EQUATIONS = [
    (".s = 'ON'", {'s': 'on'}),
    ("s = 'on'", {'s': 'on'}),
    (".s = 'True'", {'s': True}),
    (".s = 'null'", {'s': None}),
    (".s = 'order*'", {'s': 'order1'}),
    (".s = '^ERR'", {'s': 'ERROR'}),
    ('room = "kitchen"', {}),
    (".s = 'a' AND .s = 'b'", {'s': 'a'}),
    (".s = 'a'", {'s': ['a']}),
    ('.t = 21.5', {'t': '21,5'}),
    ("$topic = 'a/%23'", {}),
    ("$payload = 'home'", '"home"'),
    ("$payload <> 'home'", '"home"'),
    ('$retain = FALSE', {}),
    ("LOWER(.s) = 'ON'", {'s': 'on'}),
    ("'s' = 'on'", {'s': 'on'}),
]


def reasons(notes):
    return [note.partition(';')[0] for note in notes]


@pytest.mark.parametrize('condition, payload', EQUATIONS)
def test_is_distinct_from_gets_the_notes_of_an_equation(condition, payload):
    site = Site()
    other = condition.replace(' = ', ' IS NOT DISTINCT FROM ').replace(' <> ', ' IS DISTINCT FROM ')
    sent = payload if isinstance(payload, str) else json.dumps(payload)
    for notes_of in (
        lambda text: site.play(text, [payload] * 30)[1],
        lambda text: tool('match', text, '--payload', sent).stderr.splitlines(),
    ):
        wanted = [note for note in reasons(notes_of('sql:' + condition)) if 'were held back so far' not in note]
        assert wanted and reasons(notes_of('sql:' + other)) == wanted


def test_a_correction_keeps_is_distinct_from():
    assert tool('check', "sql:.s IS DISTINCT FROM 'True'").stderr.endswith("write sql:.s IS DISTINCT FROM 'true'\n")
    assert 'write' not in tool('check', "sql:.s IS DISTINCT FROM 'order*'").stderr
