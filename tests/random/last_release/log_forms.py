# SPDX-License-Identifier: BSD-3-Clause
"""Gives logs of many forms to `grep` of two builds."""

from collections.abc import Iterator
from itertools import product
from random import Random

from builds import Build
from difference import Difference
from through_grep import Grep


def log_forms() -> Iterator[tuple[str, list[str]]]:
    times = {
        'no time': '',
        'a clock time': '08:00:{:02}',
        'an ISO time': '2026-01-05T08:00:{:02}+0100',
        'a Unix time': '17676000{:02}',
        'a Unix time in milliseconds': '17676000{:02}000',
    }
    messages = {
        'topic and JSON': 'a/b_{"t":%d}',
        'topic and number': 'a/b_%d',
        'JSON': '{"t":%d}',
        'a number': '%d',
        'a numeric topic': '1234567890_{"t":%d}',
        'a record': '{"tst":"@","topic":"a/b","payload":{"t":%d}}',
        'a record after its topic': 'a/b_{"tst":"@","topic":"a/b","payload":{"t":%d}}',
        'a record after its topic and QoS': 'a/b(0)_{"tst":"@","topic":"a/b","payload":{"t":%d}}',
        'a record that was forwarded to a longer topic': 'a/b/log_{"tst":"@","topic":"a/b","payload":{"t":%d}}',
        'a record with capitals': '{"Topic":"a/b","Payload":{"t":%d}}',
    }
    for time, message, (separator, blank) in product(times, messages, [('spaces', ' '), ('tabs', '\t')]):
        lines = [
            (times[time].format(s) + '_' + (messages[message] % t))
            .lstrip('_')
            .replace('_', blank)
            .replace('@', f'2026-01-05T08:00:{s:02}+0100')
            for s, t in [(0, 30), (5, 20), (7, 31), (30, 32)]
        ]
        yield f'{time}, {message}, {separator}', lines
        if times[time] and message.startswith('topic'):
            yield f'a header, {time}, {message}, {separator}', ['time topic payload', *lines]
        if times[time] and message in ('JSON', 'a number'):
            yield f'a header without a topic, {time}, {message}, {separator}', ['time payload', *lines]
        if times[time] and message.startswith('topic') and blank == '\t':
            for name, mark in ('commas', ','), ('tabs', '\t'):
                yield f'CSV, {time}, {message}, {name}', [
                    line.replace('\t', mark) for line in ['time\ttopic\tpayload', *lines]
                ]


def headers_that_do_not_fit() -> Iterator[tuple[str, list[str]]]:
    """Somebody has written a header above lines of another form, or a first message looks like a header."""
    headers = {
        'a header with commas': 'time,topic,payload',
        'a header with other titles': 'Timestamp;Topic;Message',
        'a header with unknown titles': 'Zeit,Thema,Wert',
        'a header with a space in a title': 'Received At,Topic,Message',
        'a comment': '# time, topic, payload',
        'a message like a header': 'fields id,time,payload',
    }
    forms = {
        'spaces': '08:00:{:02} a/b {}',
        'no time': 'a/b {1}',
        'a time with a comma': '08:00:{:02},123 a/b {}',
        'a date with a comma': 'Jan 5, 2026 08:00:{:02},a/b,{}',
        'bars': '08:00:{:02}|a/b|{}',
    }
    for header, form in product(headers, forms):
        lines = [forms[form].format(s, '{"t":%d,"h":1}' % t) for s, t in [(0, 30), (5, 20), (7, 31)]]
        yield f'{header}, above lines with {form}', [headers[header], *lines]


TABLES = {
    'ON and OFF among fields': ['time,state,t,h', '1,ON,30,1', '2,OFF,20,1', '3,ON,30,1'],
    'ON and OFF before the only reading': ['time,state,t', '1,ON,30', '2,OFF,20', '3,ON,30'],
    'ids beside payload': ['time,id,payload', '1,a1,30', '2,a2,30'],
    'nan in the first row': ['room,t,h', 'hall,nan,nan', 'hall,30,1'],
    'units below unknown titles': ['Zeit;t;h', ';°C;%', '08:00:00;30;1'],
    'the title unknown below a caption': ['Export,shed,March', 'room,unknown,t', 'hall,1,30'],
    'milliseconds after a comma': ['time,topic,payload', '08:00:00,120,a/b,30'],
    'a row without its guessed time': ['topic,payload,received', 'a,20,08:00:00', 'a,30'],
    'an unreadable guessed time': ['topic,payload,uptime', 'a,20,23:00:00', 'a,30,24:00:00'],
    'dates without times': ['date,t,h', '2026-01-05,30,1'],
    'an empty time column': ['time,t,h', ',30,1'],
    'a topic with a comma': ['data,raw ON', 'data,raw OFF'],
    'no header': ['08:00:00,hall,t,30', '08:00:01,hall,t,20'],
    'spaces in numbers': ['time;t;h', '1;1 250;1', '2;1\u00a0250,5;1', '3;30,5;1'],
    'spaces in numbers, without times': ['time;t;h', ';1 250;x', ';1\u00a0250,5;x'],
    'leading NULs': ['time,t,h', '08:00:00,20,1', '\0' + '08:00:01,30,1'],
}

OBJECTS = ['{"at":1767600000,"id":"a","t":30}', '{"at":1767603600,"id":"b","t":30}']
NAMED = {
    'members of JSON lines': OBJECTS,
    'members of payloads': [f'a/b {line}' for line in OBJECTS],
    'other members': ['{"ts":1767600000,"t":30}'],
    'members inside cells': ['time,topic,payload', *(f'08:00:00,a/b,{line}' for line in OBJECTS)],
    'titles like the members': ['at,id,payload', *(f'08:00:00,c,{line}' for line in OBJECTS)],
    'JSON above a table': [*OBJECTS, 'at,id,t,h', '1,c,30,1'],
    'a record below a table': ['at,id,t,h', '1,c,30,1', '{"tst":2,"at":9000,"id":"d","topic":"c","payload":{"t":30}}'],
}
FLAGS = [(), ('--time-column', 'at'), ('--topic-column', 'id'), ('--payload-column', 't')]

HEX = '{"t":30}'.encode().hex()
RECORDS = {
    'a record with payload and payloadHex': f'"payload":{{"t":30}},"payloadHex":"{HEX}"',
    'a record with only payloadHex': f'"payloadHex":"{HEX}"',
    'a record whose properties are null': '"properties":null,"payload":{"t":30}',
    'a record whose properties are a list': '"properties":[],"payload":{"t":30}',
    'a record whose User Properties are null': '"properties":{"user-properties":null},"payload":{"t":30}',
    'a record without User Properties': '"properties":{},"payload":{"t":30}',
}


def logs(old: Build, new: Build, _: Random) -> Iterator[Difference]:
    for (form, lines), text in product(
        [*log_forms(), *headers_that_do_not_fit()],
        ['sql:.t > 25 OR $payload > 25', 'a/%2B?sql:TRUE', 'a/b/log?get:.payload'],
    ):
        yield from Grep(text, lines).differences(old, new, form)
    for (form, lines), text in product(TABLES.items(), ['.t>25', 'changed', 'changed&per:$topic']):
        yield from Grep(text, lines).differences(old, new, form)
    for (form, lines), flags, text in product(NAMED.items(), FLAGS, ['.t>25', 'changed:.t', 'silent:10m']):
        yield from Grep(text, lines, flags).differences(old, new, ' '.join([form, *flags]))
    for (form, members), text in product(RECORDS.items(), ['.t>25', 'get:.t', 'silent:10m']):
        lines = [f'{{"tst":{time},"topic":"a",{members}}}' for time in (1767600000, 1767603600)]
        yield from Grep(text, lines).differences(old, new, form)
