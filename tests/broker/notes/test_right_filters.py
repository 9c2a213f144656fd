# SPDX-License-Identifier: BSD-3-Clause
"""Right filters get no note from the broker or the tool, although their topic has several kinds of message.

The filters are all that the manual and the examples show. If a page shows a mistake on purpose, add it to MISTAKES."""

import json
import re
import shlex
from contextlib import suppress
from datetime import datetime, timezone
from functools import cache

import manual
from connection import Connection
from notes_site import Site, grep, tool

MISTAKES = {
    '.id=1,2',
    '.a[*].x=1&.a[*].y=2',
    "sql:a LIKE '%25'",
}
# mixed_messages cannot make their values.
WITHOUT_MESSAGES = {
    '$correlation_data=req-1',
    '$correlation_data=node2:17',
    "sql:$correlation_data STARTSWITH 'node1:'",
    'sql:x',
}
FILES = {
    *manual.PAGES,
    *manual.ROOT.glob('examples/*/*.conf'),
    *manual.ROOT.glob('examples/*/*.ini'),
    *manual.ROOT.glob('examples/*/try'),
} - {manual.ROOT / 'CHANGELOG-1.x.md'}
LIKE_A_FILTER = re.compile(
    r'(sql|tag|every|cooldown|silent|get|spike|per):|changed\b|becomes\b|[.$\[]\S*[=<>]|\w+[=<>]\S*&'
)
NUMBER = 1767268800  # it also serves as a time
OTHER_KINDS = [{'heartbeat': 1}, 'online', {}, '21.5', [{'friendly_name': 'lamp'}], {'log': {'lines': ['a', 'b']}}]


def candidates(line):
    """Code spans, quoted words, and lines of examples."""
    yield from (span.replace('\\|', '|') for span in manual.code_spans(line))
    yield from re.findall(r'^ {4}(\S+\?.*?)(?:  .*)?$', line)
    yield from re.findall(r'"filter": *"([^"]*)"', line)
    if re.search(r'mosquitto_(sub|filter) |^\s*(-t|topic|subscri\w+) ', line) and '`' not in line:
        with suppress(ValueError):
            yield from (word.replace('\\$', '$') for word in shlex.split(line.rstrip('\\')))


@cache
def shown_filters():
    found = set()
    for file in FILES:
        for line in file.read_text(encoding='utf-8').splitlines():
            for text in candidates(line):
                if match := re.match(r'\$share/\w*\?([^/]*)/|[^\s?=]+\?(.+)', text):
                    found.add(match[1] or match[2])
                elif LIKE_A_FILTER.match(text):
                    found.add(text)
    texts = sorted(text for text in found if text and '…' not in text)
    lines = ''.join(json.dumps({'expr': 't?' + text}) + '\n' for text in texts)
    answers = tool('match', '--subscription', '--jsonl', text=lines).stdout.splitlines()
    return [text for text, answer in zip(texts, answers, strict=True) if answer in ('match', 'nomatch')]


def fields_of(expression):
    """The paths and the User Properties that the conditions and the options read."""
    options = re.findall(
        r'\b(?:changed|get|per|mean|min|max|only|except|unless(?::changed)?|spike):([^&]+)', expression
    )
    keys = [re.sub(r':[\d.]+$', '', key) for option in options for key in option.split(',')]
    said = tool('explain', '--', expression).stdout
    if clauses := '&'.join(key + '=1' for key in keys if key != '.'):
        said += tool('explain', '--', clauses).stdout
    for selector in re.findall(r'\bwhere:([^&]+)', expression):
        said += tool('explain', '--', selector).stdout
    return (
        [name for line in re.findall(f'^{label} +(.*)', said, re.M) for name in line.split(', ')]
        for label in ('payload', 'reads')
    )


def put(document, path, value):
    """The document with this value at this path."""
    if not path:
        return document or value
    name, inner, rest = re.match(r'(?:\.("[^"]*"|[^.\[]+)|\[(.*?)\])(.*)', path).groups()
    if name:
        members = document if isinstance(document, dict) else {}
        return members | {name.strip('"'): put(members.get(name.strip('"')), rest, value)}
    elements = document if isinstance(document, list) else []
    if ':' in inner:
        key, wanted = (part.strip('"\'') for part in inner.split(':', 1))
        old = next((element for element in elements if element.get(key) == wanted), {key: wanted})
        return [element for element in elements if element != old] + [put(old, rest, value)]
    return [put(elements[0] if elements else None, rest, value)] * max(
        len(elements), 1 if inner == '*' else int(inner) + 1
    )


def as_read_by(expression, number):
    """The number in the form that the functions of the filter expect."""
    if separator := re.search(r"SPLIT_PART\([^()]*?, '([^']+)'", expression):
        return number and separator[1].join([str(number)] * 4)
    if 'EXTRACT(' in expression and 'AT TIME ZONE' not in expression:
        return number and datetime.fromtimestamp(number, timezone.utc).isoformat()
    return number


def mixed_messages(expression):
    """Messages with all fields of the filter, among others, and among some in which these fields are null."""
    paths, properties = fields_of(expression)
    selected = dict(re.findall(r'\bwhere:(\.\w+)=([^&]+)', expression))
    selected |= {path: int(low) for path, low in re.findall(r'\bwhere:sql:(\.\w+) BETWEEN (\S+)', expression)}

    def message(value):
        document = None
        for path in paths:
            is_truth = value and re.search(re.escape(path) + ' ?= ?(true|false)', expression, re.I)
            content = value and selected.get(path, value > NUMBER if is_truth else as_read_by(expression, value))
            document = put(document, path.removeprefix('$payload').replace('[json]', '').replace('[]', '[*]'), content)
        return document or as_read_by(expression, value), dict.fromkeys(properties, str(value or NUMBER))

    return (OTHER_KINDS + [message(None), message(NUMBER), message(NUMBER + 1)]) * 25


def test_the_filters_of_the_manual():
    site = Site()
    noted = {}
    for expression in shown_filters():
        if expression not in MISTAKES:
            messages = [] if expression in WITHOUT_MESSAGES else mixed_messages(expression)
            if notes := site.play(expression, messages)[1] + grep(expression, messages)[1]:
                noted[expression] = notes
    assert len(shown_filters()) > 150
    assert not noted, '\n'.join(f'{expression}    {notes}' for expression, notes in noted.items())


def test_the_settings_for_untrusted_subscribers():
    site = Site(settings=manual.example('untrusted-subscribers'))

    def accepts(*expressions):
        client = Connection(site.address, 'visitor', 'visitor', clean_start=True)
        try:
            for i, expression in enumerate(expressions):
                client.subscribe(f't/{i}?{expression}')
        except ConnectionError:
            return False
        finally:
            client.socket.close()
        return True

    remembers = re.compile(r'(^|&)(every:|cooldown:|silent:|spike:|(changed|becomes)(:|&|$))')
    assert [text for text in shown_filters() if accepts(text) == bool(remembers.search(text))] == []
    assert accepts(*['a=1'] * 20) and not accepts(*['a=1'] * 21)
    assert not accepts(*(f'.a[*]={i}' for i in range(17)))
    assert not accepts('sql:ANY(.a[*]' + ' - .x' * 48 + ' = 7)')


# Right filters that are close to a mistake, with messages. The last message arrives.
CLOSE_CALLS = [
    ('.ext=.jpg', [{'ext': 'none'}, {'ext': '.png', 'jpg': 1}, {'ext': '.jpg'}]),
    ('.v=.5', [{'v': 1, '5': 1}, {'v': 0.5}]),
    ('.price=$5', [{'price': 'free'}, {'price': '$5'}]),
    ('.rgb=255,0,0', [{'rgb': '0,0,0'}, {'rgb': '255,0,0'}]),
    ('.v=1,5&.type=place', [{'type': 'level', 'v': 1}, {'v': 2}, {'type': 'place', 'v': '1,5'}]),
    ('.lot=00123', [{'lot': '123'}, {'lot': '00123'}]),
    ('.lot!=123', [{'lot': '00123'}, {'lot': '123'}]),
    ('.lot=120E10', [{'lot': '1200E9'}, {'lot': '1200000000000'}, {'lot': '120E10'}]),
    ("sql:.phone LIKE '%2B44%' OR .phone LIKE '%3F%25'", [{'phone': '+447700900123'}]),
    ("sql:.type = 'rgb' OR .value = 'on'", [{'type': 'rgb', 'value': [1, 2]}, {'value': 'on'}]),
    ('per:.id&becomes&.type=leak', [{'type': 'beat'}] * 6 + [{'type': 'leak', 'id': 1}]),
    (r"sql:.user LIKE 'CORP\%' OR .user LIKE 'PC1\%'", [{'user': r'CORP\bob'}]),
    ('.t[*]>80&.t[*]<10', [{'t': [5, 90]}]),
    ('.t[*]>5&.t[*]<5', [{'t': [4, 6]}]),
    ('sql:ANY(.t[*] >= 18 AND .t[*] <= 24)', [{'t': [20]}]),
    ('changed&except:.seen', [{'config': {'advanced': {'seen': 'ISO'}}}, {'on': 1}]),
    ('changed&except:.seen', [{'devices': [{'seen': 1}]}, {'on': 1}]),
    ('changed&except:.temp', [{'temp': 1, 'limits': {'temp': 9}}, {'limits': {'temp': 8}}]),
    ('changed&except:.temp,.v.temp', [{'v': {'temp': 1}, 'on': 1}, {'temp': 1, 'on': 0}]),
    ('changed&except:.temp,.v', [{'v': {'temp': 1}, 'on': 1}]),
    ("sql:$payload CONTAINS 'home'", ['"away"', '"home"']),
    ('sql:.x > 2048/8/4', [{'x': 65}]),
    ('sql:.room IN (101, 102)', [{'room': 103}, {'room': '101B'}, {'room': '101,102'}, {'room': 101}]),
    ('sql:.room = 101 AND .t > 20', [{'room': 101, 't': 5}, {'room': '101 B', 't': 25}, {'room': 101, 't': 25}]),
    ('sql:.v IN (1.5, 2)', [{'v': 3}, {'v': '1.5b'}, {'v': '2,0'}, {'v': '1,2'}, {'v': 1.5}]),
    (
        '.cables[*].length>5',
        [{'cables': [{'length': 1}]}, {'cables': []}, {'cables': [{'ends': []}]}, {'cables': [{'length': 6}]}],
    ),
    ('sql:.room <> 101', [{'room': 101}, {'room': '101B'}, {'room': 102}]),
    ('sql:.rooms[*] NOT IN (101)', [{'rooms': [101]}, {'rooms': ['101B']}, {'rooms': [102]}]),
    ('changed:.brightness,.hs&by:5', [{'brightness': 80, 'hs': '30,50'}, {'brightness': None, 'hs': '30,60'}]),
    ('changed:.brightness,.hs&by:5', [{'brightness': 80, 'hs': [30, 50]}, {'hs': [30, 60]}]),
    ('sql:(.paid) IS UNKNOWN AND ($retain AND $payload_bytes = 0) IS NOT TRUE', [{'paid': True}, {'payed': True}]),
    ('sql:.paid IS NOT UNKNOWN', [{'paid': 'soon'}, {'paid': False}]),
]


def test_filters_that_are_close_to_a_mistake():
    site = Site()
    for expression, kinds in CLOSE_CALLS:
        messages = [message for message in kinds for _ in range(40)]
        for play in site.play, grep:
            arrived, notes = play(expression, messages)
            assert arrived and notes == [], expression


def test_payloads_in_quotes_beside_others():
    site = Site()
    for expression in '$payload=home', "sql:$payload IN ('home', 'away')":
        assert site.play(expression, ['"a remark"', '"'] * 20 + ['away', '"a remark"', 'home'] * 20)[1] == []
    assert site.play("sql:$payload <> 'offline' AND .v IS NULL", ['online'] + ['"a remark"'] * 40)[1] == []
    assert site.play('$topic[2]=d&$payload=home', ['"home"'] * 40)[1] == []


def test_an_arrow_in_a_topic():
    for topic, is_cut in ('a->b', False), ('a<-b', False), ('2>1/t', True), ('2<-1/t', True):
        assert ('%2F' in tool('check', '--subscription', '$share/?.a=1/' + topic).stderr) == is_cut, topic
