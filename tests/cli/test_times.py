# SPDX-License-Identifier: BSD-3-Clause
"""What the tool does and says about times, FLOOR and the empty key."""

import json
import os
import re
import subprocess
import tempfile
import time

import pytest

FRESH = 'sql:AGE(.t) < 60'
SENT = '{"t":1700000000}'  # 2023-11-14T22:13:20Z
METER = '{"":{"power":250}}'
SINCE = "sql:.time >= '2026-01-02'"
TABLE = 'time,t,h\n2026-01-01T08:00:00Z,20,50\n2026-01-03T08:00:00Z,20,50\n2026-01-04T08:00:00Z,20,50\n'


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


def count(expression, text, *flags):
    """How many lines grep selects from a pipe, and its notes apart from the one on guessed columns."""
    command = [os.environ['TEST_CLI'], 'grep', '-c', *flags, expression]
    result = subprocess.run(command, input=text, capture_output=True, text=True)
    return int(result.stdout), ''.join(line for line in result.stderr.splitlines(True) if 'To confirm' not in line)


def test_the_note_on_lines_without_a_time_names_the_flag():
    log = '{"version":1}\n' + ''.join(
        f'{{"topic":"t","at":{at},"payload":{SENT}}}\n' for at in (1700000059, 1700000060)
    )
    n, notes = count(FRESH, log)
    assert n == 0 and notes.count('up to the present') == 1 and '--time-column' in notes
    assert count(FRESH, log, '--time-column', 'at') == (1, '')
    assert count(FRESH, SENT + '\n' + log, '--time-column', 'at') == (1, '')


def test_the_flag_is_not_advised_where_it_cannot_help():
    for log, *flags in (
        ('{"t":5,"at":"2023-11-14 22:14:00"}', '--time-column', 'at'),
        (SENT, '--plain'),
        (f't;{SENT}', '--separator', ';'),
        (f't {SENT}', '--last-word'),
    ):
        n, notes = count(FRESH, log + '\n', *flags)
        assert n == 0 and 'up to the present' in notes and '--time-column' not in notes, flags


def test_no_note_on_the_present_where_it_is_right():
    assert count(FRESH, f'2023-11-14T22:13:00 status online\n2023-11-14T22:14:00Z t {SENT}\n') == (1, '')
    assert count('sql:AGE(.t) > 60', f'{time.strftime("%H:%M:%S")} t {SENT}\n') == (1, '')


@pytest.mark.parametrize(
    'header, row, field, flags',
    [
        ('time,t,h', '2026-01-0%dT08:00:00Z,20,50', '.time', ''),
        ('time,t,h', '2026-01-0%dT08:00:00Z,20,50', '.time', '--time-column none'),
        ('# time,t,h', '2026-01-0%d 08:00,20,50', '.time', ''),
        ('created_at,entry_id,field1', '2026-01-0%d 08:00:00 UTC,1,20', '.created_at', ''),
        ('created_at,entry_id,field1', '2026-01-0%d 08:00:00 -02,1,20', '.created_at', ''),
        ('t;"Last Seen";h', '20,5;"2026-01-0%d 08:00:00";50', '."Last Seen"', ''),
        ('date,time,t,h', '2026-01-0%d,08:00,20,50', '.date', ''),
        ('Tag;Zeit;t', '2026-01-0%d;08:00;20', '.Tag', '--time-column Zeit --topic-column none --payload-column none'),
        ('ts,t,h', '1767%d00000,20,50', '.ts', ''),
        ('date,value', '2026-01-0%d,20', '.date', ''),
        ('time,room,t', '2026-01-0%dT08:00:00Z,hall,20', '.time', ''),
        ('time,topic,payload', '2026-01-0%dT08:00:00Z,a/b,20', '.time', '--payload-column none'),
    ],
)
def test_grep_selects_rows_by_date(header, row, field, flags):
    table = '\n'.join([header, row % 1, row % 4, row % 5, ''])
    assert count(f"sql:{field} >= '2026-01-02'", table, *flags.split()) == (2, '')


def test_a_time_is_a_field_only_if_the_condition_names_it():
    for expression in 'changed', 'changed&.t=20', 'changed&sql:.time.zone IS NULL', 'changed&sql:time IS NULL':
        assert count(expression, TABLE)[0] == 1, expression


def test_the_only_column_left():
    assert count(SINCE + ' AND .power > 5', 'time,power\n2026-01-01,9\n2026-01-03,9\n2026-01-04,1\n') == (1, '')
    assert count('sql:.time IS NULL AND $payload = 9', 'time,power\n2026-01-01,9\n')[0] == 1
    assert count(SINCE, 'time,body\n2026-01-03,{"time":"2026-01-01"}\n2026-01-03,{"time":"2026-01-02"}\n') == (1, '')


def test_grep_says_why_the_time_is_not_a_field():
    for table in 'time,topic,payload\n2026-01-03,a,9\n', 'time,power\n2026-01-03,9\n':
        n, notes = count(SINCE + ' AND $payload > 5', table)
        assert n == 0 and 'with --payload-column none' in notes
        title = table.split('\n')[0].split(',')[-1]
        assert count(f'{SINCE} AND .{title} > 5', table, '--payload-column', 'none') == (1, '')
    assert 'the column is .Time\n' in count(SINCE, TABLE.replace('time', 'Time'))[1]
    assert 'time is missing; the column is .time\n' in count(SINCE.replace('.', ''), TABLE)[1]
    spaced = TABLE.replace('time', 'Last Seen')
    assert 'the column is ."Last Seen"\n' in count(SINCE.replace('.time', '"Last Seen"'), spaced)[1]
    assert 'payload-column' not in count(SINCE, 'time,topic,payload\n2026-01-03,a,{"time":"x"}\n')[1]


@pytest.mark.parametrize('title', ['time', 'Timestamp', '"Last Seen"'])
def test_a_time_that_is_a_field_is_a_change(title):
    since = SINCE.replace('time', title)
    table = TABLE.replace('time', title) + '2026-01-05T08:00:00Z,20,50\n'
    for mistake, option, mended, n_mended in (
        ('changed', 'except:', 'changed&except:', 1),
        ('every:9d&only:.t', 'only:', 'every:9d&only:.t,', 2),
    ):
        n, notes = count(f'{mistake}&{since}', table)
        (path,) = re.findall(f'add (.*) to {option}\n', notes)
        assert n == 3 and count(f'{mended}{path}&{since}', table) == (n_mended, '')
    assert count(f'changed:.t&{since}', table) == (1, '')


def test_age_of_the_time_column_gets_a_note():
    table = 't,a,b\n2023-11-14T22:13:20Z,1,2\n2023-11-14T22:13:21Z,1,2\n'
    for log, field in (table, '.t'), (TABLE.replace('2026', '2020'), '.time'):
        n, notes = count(f'sql:AGE({field}) > 60', log)
        assert n == 0 and notes.count('with itself; to count up to the present, use --time-column none') == 1
        assert count(f'sql:AGE({field}) > 60', log, '--time-column', 'none') == (log.count('Z'), '')


def test_age_of_the_time_member_gets_a_note():
    for line, member in (SENT, 't'), (f'a {SENT}', 't'), ('{"topic":"a","payload":{"t":"1700000000"}}', '.payload.t'):
        n, notes = count('sql:AGE(.t) > 60', f'{line}\n' * 2, '--time-column', member)
        assert n == 0 and notes.count('with itself; to count up to the present, leave out --time-column') == 1
        assert count('sql:AGE(.t) > 60', f'{line}\n' * 2)[0] == 2


def test_age_of_another_column_gets_no_note():
    assert count(f"{FRESH} AND .time > '2023-01-01'", 'time,t,h\n1700000000,1700000000,1\n') == (1, '')
    assert count(FRESH, f'{{"topic":"a","t":1700000000,"payload":{SENT}}}\n', '--time-column', 't') == (1, '')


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
        ('AGE(.t)<300', SENT, 'write sql:AGE(.t) < 300'),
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


# ---- local time ----


@pytest.mark.parametrize(
    'call, value, condition',
    [('EXTRACT(HOUR FROM .t)', 1783369800, '= 22'), ('AGE(.t)', '2026-01-01T08:00:00', '> 0')],
)
def test_the_zone_that_a_note_proposes_works(call, value, condition):
    payload = json.dumps({'t': value})
    (zone,) = re.findall(
        'such as (AT TIME ZONE .*)', tool('match', f'sql:{call} {condition}', '--payload', payload).stderr
    )
    result = tool('match', f'sql:{call[:-1]} {zone}) {condition}', '--payload', payload)
    assert (result.returncode, result.stderr) == (0, '')


@pytest.mark.parametrize('text', ['sql:EXTRACT(HOUR FROM NOW()) < 6', 'sql:NOW() > 0', '.time>=CURRENT_TIMESTAMP'])
def test_the_refusal_of_now_names_the_time_of_arrival(text):
    result = tool('check', text)
    assert result.returncode != 0 and 'as received' in result.stderr and 'a quiet topic' in result.stderr


@pytest.mark.parametrize(
    'zone, reason',
    [("'europe/berlin'", 'exact letter case'), ("'Europe%2FBerlin'", 'write /'), ('.zone', 'cannot come from a field')],
)
def test_a_refused_zone_gets_its_reason(zone, reason):
    assert reason in tool('check', f'sql:EXTRACT(HOUR FROM .t AT TIME ZONE {zone}) < 6').stderr


def test_grep_selects_the_rows_of_a_table_by_their_local_time():
    result = tool('grep', "sql:EXTRACT(ISODOW FROM .time AT TIME ZONE 'Pacific/Honolulu') = 5", text=TABLE)
    assert result.stdout == '2026-01-03T08:00:00Z,20,50\n'


def test_the_words_of_extract_are_not_reserved():
    names = 'extract', 'hour', 'minute', 'isodow', 'at', 'time', 'zone', 'from'
    properties = [f'{name}=3600' for name in names]
    for name in names:
        text = f"sql:{name} = 3600 AND EXTRACT(HOUR FROM {name} AT TIME ZONE 'UTC') = 1 AND EPOCH({name}) = {name}"
        assert tool('match', text, *properties).returncode == 0, name
