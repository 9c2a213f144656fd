# SPDX-License-Identifier: BSD-3-Clause
"""Gives logs of many forms to `grep` of two builds."""
from collections.abc import Iterator
from itertools import product
from random import Random

from builds import Build
from difference import Difference
from through_grep import Grep


def log_forms() -> Iterator[tuple[str, list[str]]]:
    times = {'no time': '', 'a clock time': '08:00:{:02}', 'an ISO time': '2026-01-05T08:00:{:02}+0100', 'a Unix time': '17676000{:02}',
             'a Unix time in milliseconds': '17676000{:02}000'}
    messages = {'topic and JSON': 'a/b_{"t":%d}', 'topic and number': 'a/b_%d', 'JSON': '{"t":%d}', 'a number': '%d',
                'a numeric topic': '1234567890_{"t":%d}', 'a record': '{"tst":"@","topic":"a/b","payload":{"t":%d}}',
                'a record after its topic': 'a/b_{"tst":"@","topic":"a/b","payload":{"t":%d}}',
                'a record after its topic and QoS': 'a/b(0)_{"tst":"@","topic":"a/b","payload":{"t":%d}}',
                'a record that was forwarded to a longer topic': 'a/b/log_{"tst":"@","topic":"a/b","payload":{"t":%d}}',
                'a record with capitals': '{"Topic":"a/b","Payload":{"t":%d}}'}
    for time, message, (separator, blank) in product(times, messages, [('spaces', ' '), ('tabs', '\t')]):
        lines = [(times[time].format(s) + '_' + (messages[message] % t)).lstrip('_').replace('_', blank).replace('@', f'2026-01-05T08:00:{s:02}+0100')
                 for s, t in [(0, 30), (5, 20), (7, 31), (30, 32)]]
        yield f'{time}, {message}, {separator}', lines
        if times[time] and message.startswith('topic'):
            yield f'a header, {time}, {message}, {separator}', ['time topic payload', *lines]
        if times[time] and message in ('JSON', 'a number'):
            yield f'a header without a topic, {time}, {message}, {separator}', ['time payload', *lines]
        if times[time] and message.startswith('topic') and blank == '\t':
            for name, mark in ('commas', ','), ('tabs', '\t'):
                yield f'CSV, {time}, {message}, {name}', [line.replace('\t', mark) for line in ['time\ttopic\tpayload', *lines]]


def headers_that_do_not_fit() -> Iterator[tuple[str, list[str]]]:
    """Somebody has written a header above lines of another form, or a first message looks like a header."""
    headers = {'a header with commas': 'time,topic,payload', 'a header with other titles': 'Timestamp;Topic;Message',
               'a header with unknown titles': 'Zeit,Thema,Wert', 'a header with a space in a title': 'Received At,Topic,Message',
               'a comment': '# time, topic, payload', 'a message like a header': 'fields id,time,payload'}
    forms = {'spaces': '08:00:{:02} a/b {}', 'no time': 'a/b {1}', 'a time with a comma': '08:00:{:02},123 a/b {}',
             'a date with a comma': 'Jan 5, 2026 08:00:{:02},a/b,{}', 'bars': '08:00:{:02}|a/b|{}'}
    for header, form in product(headers, forms):
        lines = [forms[form].format(s, '{"t":%d,"h":1}' % t) for s, t in [(0, 30), (5, 20), (7, 31)]]
        yield f'{header}, above lines with {form}', [headers[header], *lines]


def logs(old: Build, new: Build, _: Random) -> Iterator[Difference]:
    for (form, lines), text in product([*log_forms(), *headers_that_do_not_fit()], ['sql:.t > 25 OR $payload > 25', 'a/%2B?sql:TRUE', 'a/b/log?get:.payload']):
        yield from Grep(text, lines).differences(old, new, form)
