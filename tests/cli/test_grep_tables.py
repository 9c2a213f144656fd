# SPDX-License-Identifier: BSD-3-Clause
"""How grep decides the format of a log: which line is a header, and what its columns are. The counts in tests/data/tables.jsonl are
model-labelled."""

import json
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from test_grep_csv import HEADER, TOOL, check, grep

DATA = Path(__file__).resolve().parent.parent / 'data'
MISFIT = 'the header in line 1 does not fit'


def test_tables_that_people_have() -> None:
    """A case has its count, or one message with one of the words in refused_naming."""
    for case in map(json.loads, (DATA / 'tables.jsonl').read_text('utf-8').splitlines()):
        result = grep(case['input'], '-c', *case['args'])
        is_right = result.status in (0, 1) and result.out == f'{case.get("count")}\n'
        is_refused = result.err.count('\n') == 1 and any(
            word in result.err for word in case.get('refused_naming', '\0').split('|')
        )
        assert is_right or is_refused, f'{case["name"]}: {result}'
    for name in 'quoted.csv', 'spreadsheet.csv', 'unix-times.csv':
        check('', ['-c', 'line/red?.t>30', str(DATA / 'logs' / name)], 0, '1\n')


# ---- columns ----


def test_one_note_names_the_guessed_columns() -> None:
    for header, row, time, topic, payload in [
        ('Zeit;Thema;Wert', '08:00:00;a/b;5', '"Zeit"', '"Thema"', '"Wert" as $payload'),
        ('Zeit;Thema;Wert', '08:00:00;6;5', '"Zeit"', 'no column', 'the other columns as fields'),
        ('Zeit;Thema;Wert', '1767600000;6;{"t":5}', '"Zeit"', '"Thema"', '"Wert" as $payload'),
        (
            'Datum,Uhrzeit,Raum,Wert',
            '05.01.2026,08:00,28-01af,5',
            '"Datum" with "Uhrzeit"',
            '"Raum"',
            '"Wert" as $payload',
        ),
        ('Zeit,Thema,Wert', '08:00:00,1/2/3,5', '"Zeit"', '"Thema"', '"Wert" as $payload'),
        (',received_at,room,t', '0,1767600000,hall,5', '"received_at"', '"room"', '"t" as $payload'),
        (',topic,payload', '2026-01-05 08:00:00,a,5', 'column 1', '"topic"', '"payload" as $payload'),
        ('time,topic,value,damp', '1,a,5,6', '"time"', '"topic"', '"value" as $payload'),
        ('time|id|payload', '1|7|5', '"time"', '"id"', '"payload" as $payload'),
        ('time,t', '1,5', '"time"', 'no column', '"t" as $payload'),
        ('room,serial,t', 'hall,1501234567,5', 'no column', 'no column', 'the other columns as fields'),
        ('serial,t,h', '2190000000,5,6', 'no column', 'no column', 'the other columns as fields'),
        ('mac,topic,value', '08:00:27:12:34:56,a,5', 'no column', '"topic"', '"value" as $payload'),
        *(
            ('time,t,h', f'1,{reading},5', '"time"', 'no column', 'the other columns as fields')
            for reading in ('unavailable', '#DIV/0!', '21.5 °C', '45%', 'true', '')
        ),
    ]:
        result = grep(f'{header}\n{row}\n{header}\n{row}\n', '-c', 'changed')
        note = f'mosquitto_filter: note: {time} is read as the time, {topic} as the topic, and {payload}. '
        assert (
            result[:2] == (0, '1\n') and result.err.startswith(note) and result.err.count('\n') == 1
        ), f'{header} {row}: {result}'
    for log in (
        'Timestamp,Topic,Message\n1,a,5\n',
        'time,value\n1,5\n',
        '# topic,payload\na,5\n',
        'topic,value,payload\na,6,5\n',
        'time,retain,payload\n1,false,5\n',
        'time,qos,payload\n1,0,5\n',
    ):
        check(log, ['-c', '$payload=5'], 0, '1\n')
    check('time,t\n1,5\n', ['.t=5'], 1, '', 'one column is the whole payload, and has no fields; call it $payload')
    check('08:00:00,21.5,40\n', ['-c', 'changed'], 0, '1\n', 'add a header such as time,temperature,humidity')


def test_an_odd_row_does_not_change_the_columns() -> None:
    check(
        'Zeit,t,h\nsoon,error,1\n08:00:00,5,6\n08:00:10,5,7\n',
        ['.t=5'],
        65,
        '08:00:00,5,6\n08:00:10,5,7\n',
        'line 2 is left out: its time',
    )
    check('time,t,h\n,°C,%\n1,5,6\n2,5\nTotal,5,6\n', ['-c', '.t=5'], 65, '1\n', 'line 5 is left out: its time')
    check(
        'topic,payload,last_seen\na,1,never\nb,1,2026-01-05 08:00:00\n',
        ['-c', 'changed'],
        0,
        '2\n',
        '"last_seen" is read as the time',
    )
    check('time,device,payload\n1,a,1\n2,,1\n', ['-c', 'changed'], 0, '2\n', '"device" as the topic')


def test_columns_are_fields() -> None:
    log = 'time,room,"a ""b""",n,id,ok,json,empty,\r\n1,hall,"x,\\",-2.50,007,true,"{""v"":[1]}",,9\r\n'
    fields = '{"room":"hall","a \\u0022b\\u0022":"x,\\u005c","n":-2.50,"id":"007","ok":true,"json":{"v":[1]}}'
    check(log, ['-c', f"sql:$payload = '{fields}' AND $topic = 'hall'"], 0, '1\n', 'as fields')
    check('time;t;h\r\n0;20,5;1\r\n', ['get:.t'], 0, '0;20,5;1;20.5\r\n', 'as fields')
    check(
        'time,t,h\n0,0,1\n0,10,1\n30,20,1\n',
        ['every:1m&mean:.t'],
        0,
        '0,0,1\n30,20,1,"{""t"":15,""h"":1}"\n30,20,1\n',
        'as fields',
    )


def test_numbers_with_a_comma() -> None:
    check('time;topic;value\n1;a;-26,5\n2;a;255,0,0\n', ['$payload<-26'], 0, '1;a;-26,5\n')
    check('time;topic;payload\n1;a;255,0,0\n', ['-c', '$payload=255,0,0'], 0, '1\n')
    for log, number in [
        ('time;topic;payload\n1;a;26,5\n', '26,5'),
        ('time,t,h\n1,"26,5",1\n', '26,5'),
        ('time;topic;payload\n1;a;1.234,5\n', '1.234,5'),
        ('time;t;h\n1;1,234.5;1\n', '1,234.5'),
        ('time,t,h\n1,"1.234,5",1\n', '1.234,5'),
        ('time;topic;t;h\n1;a;52.520,13.405;1\n', '52.520,13.405'),
        ('time;t;h\n1;52.52,13;1\n', '52.52,13'),
        ('time,topic,value\n1,a,21,100.5\n', '21,100.5'),
        ('08:00:00;a;26,5\n', '26,5'),
    ]:
        check(log, ['sql:$payload > 25 OR .t > 25'], 1, '', f'"{number}" has a comma')


def test_numbers_with_both_marks() -> None:
    wanted = ['-c', 'sql:.t IN (1031.5, 26.25, -2001031.125) OR $payload IN (1031.5, 26.25, -2001031.125)']
    for separator, cells in [
        (';', ['1.031,5', '26,25', '-2.001.031,125']),
        (',', ['"1,031.5"', '26.25', '"-2,001,031.125"']),
        ('\t', ['1,031.5', '26.25', '-2,001,031.125']),
    ]:
        for header, row in ('time|topic|t|h', '1|a|{}|1'), ('time|topic|value', '1|a|{}'):
            log = ''.join(line + '\n' for line in [header, *map(row.format, cells)])
            result = grep(log.replace('|', separator), *wanted)
            assert (result.status, result.out) == (0, '3\n') and 'has a comma' not in result.err, result
    check('time;t;h\n1;1.001.031,5;1\n', ['.t>1000'], 0, '1;1.001.031,5;1\n', 'no column as the topic')
    for function in 'NUMBER', 'NUMBER_COMMA':
        check('time;topic;t;h\n1;a;1.031,500;1\n', ['-c', f'sql:{function}(.t) = 1031.5'], 0, '1\n', 'as fields')


def test_a_number_with_one_mark_keeps_its_reading_beside_one_with_both() -> None:
    check('time;t;h\n1;1.031,5;1\n2;1.250;1\n', ['.t=1.25'], 0, '2;1.250;1\n', 'the point in "1.250" is not read')
    check('time,t,h\n1,"1,031.5",1\n2,"1,250",1\n', ['-c', '.t>0'], 0, '1\n', '"1,250" has a comma')


def test_json_that_a_spreadsheet_has_changed() -> None:
    for payload in '"{""t"":\u00a031}"', '{“t”:31}':
        check(f'{HEADER}1,a,{payload}\n2,a,{{"t":1}}\n', ['.t>30'], 1, '', 'line 2: the payload is not JSON')
    check(HEADER + '1,a,{"t":31,"s":"“a\u00a0b”"}\n', ['-c', '.t>30'], 0, '1\n')


def test_bars_and_quotes() -> None:
    check(
        'time|topic|payload\n1|a|"on"\n2|a|"open\n3|a|"{""t"":1}"\n',
        ['-c', 'sql:$payload IN (\'"on"\', \'"open\', \'{"t":1}\')'],
        0,
        '3\n',
    )
    check('"time"|"topic"|"payload"\n1|a|"on"\n', ['-c', '$payload=on'], 0, '1\n')
    check('time|topic|payload\n08:00:00 | a | on\n', ['-c', '$payload=on'], 0, '1\n')


def test_a_stray_quote_is_text() -> None:
    for header in 'time,topic,payload', 'time,topic,message', 'time;sensor;value', 'Zeit\tThema\tWert':
        for n_before in 0, 30:
            payloads = ['ok'] * n_before + ['"open', '"Hi" she said', '"open', '"two\nlines"', '5"', '"open']
            log = header + '\n' + ''.join(header[4].join(['08:00:00', 'a/b', payload]) + '\n' for payload in payloads)
            result = grep(
                log, '-c', """sql:$payload IN ('"open', '"Hi" she said', '5"') OR $payload LIKE 'two_lines'"""
            )
            assert result[:2] == (0, '6\n'), f'{log}: {result}'
    for payload, said in ('"{"t":31}"', 'text follows a closing quote'), ('"{""t"":3', 'a quote is not closed'):
        check(
            f'time,topic,message\n08:00:00,a,{payload}\n08:00:01,a,1\n',
            ['-c', 'changed'],
            65,
            '1\n',
            f'line 2 is left out: {said}',
        )
    check('time,topic,message\n1,a,"open\n2,a,1\n', ['changed'], 65, '', 'lines 2 to 3 are left out')
    check(HEADER + '08:00:00,a,"Door op', ['changed'], 1, '', 'a quote is not closed')
    check('"time","topic","message"\n"08:00:00","a","Door op\n', ['changed'], 65, '', 'a quote is not closed')


def test_quoted_json_needs_no_header() -> None:
    row = '08:00:10,a/b,"{""t"":1}"\n'
    for log in row, '08:00:00,a/b,ON\n' + row, 'Shed export\n' + row, '"08:00:10";"{""t"":1}"\n':
        check(log, ['-c', '.t=1'], 0, '1\n', 'there is no header')
    check('08:00:10 a/b "{\\"t\\":1}"\n', ['-c', '$topic=a/b'], 0, '1\n', 'is read as the topic')
    check('Shed export\n' + row, ['changed'], 0, row, 'there is no header')


# ---- times ----


def test_times_in_a_column() -> None:
    for first, second in [
        ('12:50:00 pm', '1:30:00 pm'),
        ('12:50:00 p.m.', '1:30:00 p. m.'),
        ('1/5/26 12:50PM', '1/5/26 1:30\u202fPM'),
        ('[12:50:00]', '[13:30:00]'),
        ('12:50:00,1', '13:29:00,2'),
        ('1767600000,1', '1767602340,2'),
        ('12:50:00 Central European Time', '13:30:00 Central European Time'),
    ]:
        log = f'time;topic;payload\n{first};a;1\n{second};a;1\n'
        check(log, ['-c', 'silent:39m'], 0, '1\n')
        check(log, ['-c', 'silent:41m'], 1, '0\n')
    check(HEADER + '2026-01-05 19:13.01,a,1\n', ['changed'], 65, '', 'its time cannot be read')


def test_a_step_back_gets_one_note() -> None:
    log = '08:30:00 a 1\n08:29:30 a 2\n08:28:50 a 3\n08:00:00 a 4\n'
    assert grep(log, 'changed').err == (
        'mosquitto_filter: note: line 3 is older than a line above it; for delivery options, sort the lines by time, '
        'the oldest first\n'
    )
    check(log, ['-c', '$payload>0'], 0, '4\n')


def test_a_table_without_a_readable_row_gets_one_message() -> None:
    result = grep(HEADER + '9.00 Uhr,a,1\n' * 9, '-c', 'changed')
    assert (result.status, result.out, result.err.count('\n')) == (
        65,
        '',
        1,
    ) and 'from line 2 to 6 has this fault: its time' in result.err, result
    result = grep(HEADER + '9.00 Uhr,a,1\n' * 4 + '1,a,1\n', '-c', 'changed')
    assert (result.status, result.out, result.err.count('is left out')) == (65, '1\n', 4), result


# ---- headers ----


def test_captions_are_skipped() -> None:
    for top in (
        'Shed export,,\n,,\n',
        'MQTT/CSV export,,\n',
        'Exported by,Ann\nDate,2026-01-05 08:00:00\n',
        '# a comment\n',
        'Export, shed, March\n',
    ):
        for header in HEADER, 'Zeit,Thema,Wert\n':
            result = grep(top + header + '08:00:00,a/b,1\n', 'changed')
            assert result[:2] == (0, '08:00:00,a/b,1\n'), f'{top}{header}: {result}'
    check(
        'lamp ON\n' * 18 + HEADER + '1,a,1\n',
        ['changed'],
        0,
        '1,a,1\n',
        'the lines above the header in line 19 are skipped',
    )
    check('a/b ON\nReceived At,topic,payload\n1,a,1\n', ['-c', '$payload!=0'], 0, '2\n')
    check('lamp ON\n' * 30 + HEADER + '1,a,1\n', ['-c', '$payload!=0'], 0, '31\n')


def test_a_header_above_lines_of_another_form() -> None:
    for header, row in [
        *(
            (header, row)
            for header in (
                'time,topic,payload',
                'Time, Topic, Message',
                '# time, topic, payload',
                'Zeit,Thema,Wert',
                'Received At,Topic,Message',
            )
            for row in ('08:00:00 a/b {}', '08:00:00,123 a/b {}', 'Jan 5, 2026 08:00:00,a/b,{}', '08:00:00;a/b;{}')
        ),
        ('time,topic,payload', 'a/b {}'),
        ('mqtt_topic,payload', 'a/b {}'),
        ('time,value', '08:00:00,a/b,{}'),
        ('time,payload', '08:00:00,a/b,{}'),
        ('topic,payload', '08:00:00,a/b,{}'),
        ('topic,time,payload', '08:00:00,a/b,{}'),
        ('topic,payload', '1767600000,a/b,{}'),
    ]:
        for payload in '1,2,3', '{"t":1,"h":2}':
            check(
                f'{header}\n{row.format(payload)}\n',
                ['-c', f"sql:$topic = 'a/b' AND $payload = '{payload}'"],
                0,
                '1\n',
                MISFIT,
            )
    for top in HEADER, '# recorded today, by Ann\n':
        check(top + '08:00:00 Lamp 255,0,0\n08:00:01 Lamp on,off,on\n', ['-c', '$topic=Lamp'], 0, '2\n', MISFIT)
    check(HEADER + '08:00:00 CET +0100,a,1\n', ['-c', '$topic=a'], 0, '1\n')
    check(HEADER + '08:00:00,5\n', ['-c', '$payload=5'], 0, '1\n', MISFIT)
    check('time,data\n08:00:00,{"topic":"a/b","payload":5}\n', ['-c', 'a/b?$payload=5'], 0, '1\n', MISFIT)
    check('time,payload\n08:00:00,230 V\n', ['-c', '$payload=230 V'], 0, '1\n')
    check('time,value\n08:00:00,21.5 °C\n', ['-c', '$payload=21.5 °C'], 0, '1\n')
    check('time,value\n08:00:00,lamp ON\n', ['-c', '$topic=lamp'], 0, '1\n', MISFIT)
    check('topic,payload\nlamp {"t":1},\n', ['-c', '$topic=lamp'], 0, '1\n', MISFIT)
    check('topic,payload\nlamp : 1,2\n', ['--separator', ' : ', '-c', '$topic=lamp'], 0, '1\n', MISFIT)
    check('lamp ON\n' + HEADER + 'a/b 1\n', ['changed'], 0, 'lamp ON\na/b 1\n', 'the header in line 2 does not fit')
    check('time,room,t,h\n08:00:00,a/b,1,"Hi" she said\n', ['-c', '$topic=a/b'], 0, '1\n', MISFIT)
    check('21\n' + HEADER + 'Connection lost\n22\n', ['changed'], 65, '21\n22\n', 'line 3 is left out')
    check(
        'topic,payload\na,5\n' + HEADER + '08:00:00 a 5\ntopic,payload\na,5\n',
        ['-c', '$topic=a'],
        0,
        '3\n',
        'does not fit',
    )
    check('ts value\n08:00:00 5\n', ['changed'], 0, '08:00:00 5\n')


def test_messages_that_look_like_headers() -> None:
    cases: list[tuple[str, list[str]]] = [
        ('fields id,time,payload\nlamp 1,2,3\n', []),
        ('a/b id,time,payload\na/b 1,08:00:00,3\n', []),
        ('lamp on,off\nlamp on,off\nx 1,2\n', []),
        ('csv date,time,t\ncsv 2026-01-05,08:00:00,5\n', []),
        ('time;data\na/b;5\n', ['--separator', ';']),
        ('a/b;1\ntopic;value\nx;id,time,payload\n', ['--separator', ';']),
        ('a, 1\nb, 2\nx, id,time,payload\n', ['--separator', ', ']),
        ('Jan  5 08:00:00;a;id,time,payload\n', []),
    ]
    for log, flags in cases:
        assert grep(log, *flags, 'sql:TRUE')[:2] == (0, log), log
    check('sensor name,time,t\nsensor 1,08:00:00,5\n', ['-c', '.t=5'], 0, '1\n', 'as fields')
    check('topic,payload\ntime,data\ntopic,value\n', ['-c', 'changed'], 0, '2\n')
    check(
        'Zeit;Thema;Wert\n08:00:00;6;5\n',
        ['--separator', ';', 'changed&$topic=6'],
        0,
        '08:00:00;6;5\n',
        'leave out --separator',
    )
    check('Topic;Message\na;5\n', ['--separator', ';', '-c', 'changed'], 0, '2\n', 'leave out --separator')


def test_separator_holds_unless_a_title_is_payload() -> None:
    check(
        'ts;topic;value\n08:00:00;a;21,5\n',
        ['--separator', ';', '-c', '$payload=21,5'],
        0,
        '1\n',
        'leave out --separator',
    )
    check(
        'ts, topic, value\n08:00:00, a,b, 5\n',
        ['--separator', ', ', '-c', '$topic=a,b'],
        0,
        '1\n',
        'leave out --separator',
    )
    check('payload;topic\n5;a\n', ['--separator', ';', '-c', '$topic=a'], 0, '1\n')


def test_a_header_without_rows_is_no_message() -> None:
    for title in 'Received At', 'received at', 'time (s)', 'Device ID':
        check(f'{title},Topic,Payload\n', ['changed'], 1, '')
        check(f'{title},Topic,Message\n{{"topic":"a","payload":1}}\n', ['-c', 'changed'], 0, '1\n')


def test_a_later_header_starts_a_new_table() -> None:
    for n_rows in 1, 30:
        first = 'time,t,h\n' + '08:00:00,5,6\n' * n_rows
        check(
            first + 'time;h;t\n08:00:01;6;5\nTopic,Message\na,"{""t"":5}"\n',
            ['-c', '.t=5'],
            0,
            f'{n_rows + 2}\n',
            'as fields',
        )
        check(first + HEADER + '08:00:01 a {"t":5}\n', ['-c', '.t=5'], 0, f'{n_rows + 1}\n', 'does not fit')
        check(first + '{"topic":"a","payload":{"t":5}}\n' * 2, ['-c', '.t=5'], 0, f'{n_rows + 2}\n', 'as fields')
        check('{"t":5}\n' * n_rows + 'Time,Topic,Message\n1,a,"{""t"":5}"\n', ['-c', '.t=5'], 0, f'{n_rows + 1}\n')


def test_tables_that_are_easy_to_misread() -> None:
    for log, text in [
        ('time;topic;payload\n8:00:00 a. m.;a;5\n', '$topic=a'),
        ('time;topic;payload\n1:30:00 p. m.;a;5\n', '$topic=a'),
        ('time;topic;payload\n1:30:00 pm CET;a;5\n', '$topic=a'),
        ('1767600000,a,"{""t"":5}"\n', '.t=5'),
        ('date,topic,seen,t\n2026-01-05 08:00:00,a,2026-01-05 07:00:00,5\n', '.seen=2026-01-05 07:00:00'),
        ('date,topic,seen,t\n1767600000,a,2026-01-05 07:00:00,5\n', '.seen=2026-01-05 07:00:00'),
        ('time,due,t\n2026-01-05 08:00:00,2026-02-01,5\n', '.due=2026-02-01'),
        ('id,took,t\n1,08:30,5\n', '.took=08:30'),
        ('time,sent,value\n08:00:00,2026-01-05 07:00:00,5\n', '.value=5'),
        ('time,t,h\n1,+5,6\n', '.h=6'),
        ('time,t,h\n1,1e3,6\n', '.h=6'),
        ('time,t,h\n1,5°C,6\n', '.h=6'),
        ('time,host,t\n1,10.0.0.1,6\n', '$topic=10.0.0.1'),
        ('topic,message,data\na,5,6\n', '$payload=5'),
        ('time,topic,payload\n1, a, ON\n', '$payload_bytes=2'),
        ('time,topic,payload\n1,a, ON\n', '$payload_bytes=3'),
        ('# time\tpayload\tretain\n1\tON\tfalse\n', '$payload=ON'),
        ('Time,Message\n08:00:00,{"t": 5, "h": 4}\n', '.t=5'),
        ('Topic,Payload\nz/Bed room,5\n', '$topic=z/Bed room'),
        ('sep=;\nZeit;t;h\n08:00:00;5;6\n', '.t=5'),
        ('{"topic":"a","payload":1}\ntime,sensor,value\n08:00:00,b,5\n', '$topic=b'),
    ]:
        result = grep(log, '-c', text)
        assert result[:2] == (0, '1\n'), f'{text} on {log!r}: {result}'


def test_lines_that_are_easy_to_take_for_rows() -> None:
    for log, payload in [
        ('08:00:00 a/b x,"{""t"":1}"\n', 'x,"{""t"":1}"'),
        ('time,topic,payload,qos\n08:00:00,a/b,{"t":1,"h":2}\n', '{"t":1,"h":2}'),
        ('time,topic,payload,qos\n08:00:00,a/b,[1,2]\n', '[1,2]'),
        ('time,payload\n08:00:00\ta/b\t1,2\n', '1,2'),
        ('time,payload\n08:00:00 {"t":1,"h":2}\n', '{"t":1,"h":2}'),
        ('time,payload\n08:00:00,123 20\n', '20'),
        ('time,payload\n08:00:00,123 | ON\n', 'ON'),
        ('Topic,Message\n08:00:00,5\n', '5'),
        ('lamp on,off\n08:00:00 a 1\n', 'on,off'),
        ('ts value\na/b 1\n', 'value'),
        ('ts topic value\n[08:00:10] a/b OFF\n', 'OFF'),
    ]:
        result = grep(log, '-c', f"sql:$payload = '{payload}'")
        assert result[:2] == (0, '1\n'), f'{log!r}: {result}'
    check('x;id,time,payload\nx;1,2,3\n', ['--separator', ';', '-c', '$topic=x'], 0, '2\n', 'leave out --separator')


# ---- live pipes ----


@contextmanager
def live(*arguments: str) -> Iterator[subprocess.Popen[str]]:
    with subprocess.Popen(
        ['timeout', '60', TOOL, 'grep', *arguments],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as tool:
        yield tool


def send(tool: subprocess.Popen[str], lines: str) -> None:
    print(lines, end='', file=tool.stdin, flush=True)


def answer(tool: subprocess.Popen[str], lines: str) -> str:
    assert tool.stdout
    send(tool, lines)
    return tool.stdout.readline()


def outlast_held_lines() -> None:
    for _ in range(2):  # each takes as long as a message waits
        with live('changed') as clock:
            answer(clock, 'lamp ON\n')


def test_a_first_message_does_not_wait_for_the_next() -> None:
    for top, line in (
        ('', 'lamp ON\n'),
        ('', 'lamp on,off\n'),
        ('', 'fields id,time,payload\n'),
        (HEADER, '1,a,1\n'),
        ('Zeit,t,h\n', '08:00:00,1,2\n'),
    ):
        with live('changed') as tool:
            assert answer(tool, top + line) == line, line
    for line in 'hall,left ON\n', 'a/b | ON\n', 'csv time,topic,message\n':
        with live('changed') as tool:
            assert answer(tool, line) == line, line
    with live('changed') as tool:
        assert answer(tool, 'lamp ON\non,off\n') == 'lamp ON\n'
    with live('changed') as tool:
        answer(tool, 'fields id,time,payload\n')
        assert tool.communicate('08:00:00 a/b 5\n') == ('08:00:00 a/b 5\n', '')
    with live('-q', 'changed') as tool:
        send(tool, 'lamp ON\n')
        assert tool.wait() == 0


def test_a_header_waits_for_its_first_row() -> None:
    for header in (
        HEADER,
        'Received At,Topic,Message\n',
        'Zeit,Thema,Wert\n',
        'time,room,t (C)\n',
        '# Zeit,Thema,Wert\n',
    ):
        with live('changed') as tool:
            send(tool, header)
            outlast_held_lines()
            assert answer(tool, '08:00:00,a,1\n') == '08:00:00,a,1\n', header
            out, err = tool.communicate()
            assert out == '' and 'line 1' not in err and tool.returncode == 0, header
    with live('changed') as tool:
        answer(tool, 'payload,topic\nConnected now\n')
        assert answer(tool, '1,a\n') == '1,a\n'
    with live('changed') as tool:  # this one could be a message
        answer(tool, 'Taken At,t,h\n')
        send(tool, '08:00:00,5,1\n08:00:01,6,1\n08:00:02,5,1\n')
        assert tool.communicate()[0].count('\n') == 3
