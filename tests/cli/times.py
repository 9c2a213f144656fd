# SPDX-License-Identifier: BSD-3-Clause
"""What the tool does and says about times, FLOOR and the empty key."""

import json
import os
import subprocess
import tempfile
import time

import pytest

FRESH = 'sql:AGE(.t) < 60'
SENT = '{"t":1700000000}'  # 2023-11-14T22:13:20Z
METER = '{"":{"power":250}}'


def tool(*arguments, text=''):
    with tempfile.TemporaryFile('w+') as file:
        file.write(text)
        file.seek(0)
        return subprocess.run([os.environ['TEST_CLI'], *arguments], stdin=file, capture_output=True, text=True)


@pytest.mark.parametrize(
    'header, line',
    [
        ('', '{"tst":"2023-11-14T23:%d:00.000000+0100","topic":"t","payload":%s}'),
        ('', '2023-11-14T22:%d:00Z t %s'),
        ('time;topic;payload\n', '2023-11-14 17:%d:00-05:00;t;%s'),
    ],
)
def test_grep_counts_up_to_the_time_of_each_line(header, line):
    result = tool('grep', '-c', FRESH, text=header + ''.join(line % (minute, SENT) + '\n' for minute in (14, 15, 14)))
    assert (result.stdout, result.stderr) == ('2\n', '')


@pytest.mark.parametrize('stamp', ['', '2023-11-14 22:14:00 ', '22:14:00Z ', '01/02/2023 22:14:00Z '])
def test_grep_counts_up_to_the_present_without_a_date_and_a_zone(stamp):
    recent = f'{stamp}t {{"t":{time.time()}}}\n'
    result = tool('grep', 'sql:AGE(.t) < 3600', text=f'{stamp}t {SENT}\n{recent}')
    assert result.stdout == recent and result.stderr.count('up to the present') == 1


@pytest.mark.parametrize(
    'expression, payload, words',
    [
        (FRESH, '{"t":"2026-01-01T08:00:00"}', "is '2026-01-01T08:00:00', which has no time zone"),
        (FRESH, '{"t":20260101080000}', 'which is not a time like'),
        (FRESH, '{"t":null}', '.t is null'),
        (FRESH, '{"T":5}', 'it has .T'),
        ("sql:.t > '2026-01-01'", '{"t":"1.2.2026"}', 'which is not a time like'),
        ("sql:.t > '2026-01-01'", '{"t":"2025-01-01"}', "EPOCH(.t) > '2026-01-01' is false"),
        ('sql:FLOOR(.t) = 1', '{"t":"x"}', ".t is 'x', which is not a number"),
        ('becomes&by:5&sql:AGE(.t) > 60', SENT, 'by: needs one field'),
        ('sql:AGE(.t) < 5m', SENT, 'AGE counts seconds'),
        ('AGE(.t)<300', SENT, 'sql:AGE(.time) < 300'),
        *((f'sql:.t > {word}() - 300', SENT, 'sql:AGE(.time) < 300') for word in ('NOW', 'UTC', 'timestamp')),
        ('..power>100', METER, 'as in sql:."".power > 100'),
        ('."".power>100', METER, 'as in sql:."".power > 100'),
        ('sql:..power > 100', METER, 'an empty key is .""'),
        ('sql:.power > 100', METER, 'it has ."".power\n'),
        ('.power>100', METER, 'it has ."".power, which only sql: can name'),
        ('sql:."".power > 100', METER, 'is true'),
    ],
)
def test_match_says_why(expression, payload, words):
    result = tool('match', expression, '--payload', payload)
    assert words in result.stdout + result.stderr


def test_check_says_that_age_is_no_watchdog():
    assert 'use silent:' in tool('check', 'sql:AGE(.t) > 60').stderr
    assert tool('check', FRESH).stderr == tool('check', 'sql:AGE(.t) > 5 AND AGE(.t) < 60').stderr == ''


@pytest.mark.parametrize(
    'kind, entry',
    [('rules', {'read': 'AGE(.t) < 2'}), ('subscriptions', {'for': 'AGE($username) < 2', 'filter': 'a=1'})],
)
def test_read_and_for_refuse_age(kind, entry):
    config = json.dumps({kind: [{'name': 'n', 'topic': 't', **entry}]})
    result = tool('rules', '/dev/stdin', text=config)
    assert result.returncode != 0 and 'cannot use AGE' in result.stderr
    assert tool('rules', '/dev/stdin', text=config.replace('AGE', 'EPOCH')).returncode == 0
