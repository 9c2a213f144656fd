# SPDX-License-Identifier: BSD-3-Clause
"""The flags that name the columns of a table, and the notes on ambiguous readings.

The results in tests/data/columns.jsonl are model-labelled.
"""

import json
import subprocess

from test_grep_csv import HEADER, TOOL, check, grep
from test_grep_tables import DATA, answer, live, outlast_held_lines, send

SKIPPED = 'the lines above the header in line 2 are skipped'


def named(time: str, topic: str, payload: str) -> list[str]:
    return ['--time-column', time, '--topic-column', topic, '--payload-column', payload]


def count(log: str, arguments: list[str], n: int, said: str = '') -> None:
    check(log, ['-c', *arguments], 0 if n else 1, f'{n}\n', said)


def says_once(log: str, arguments: list[str], said: str) -> None:
    """`said` is a part of the only line on standard error."""
    err = grep(log, *arguments).err
    assert said in err and err.count('\n') == 1, f'{arguments} on {log!r}: {err}'


def test_cases() -> None:
    for case in map(json.loads, (DATA / 'columns.jsonl').read_text('utf-8').splitlines()):
        result = grep(case['input'], '-c', *case['args'])
        wanted = (case['status'], '') if 'status' in case else (int(case['count'] == 0), f'{case["count"]}\n')
        assert result[:2] == wanted and all(
            text in result.err for text in case.get('says', [])
        ), f'{case["name"]}: {result}'
        assert not (case.get('quiet') and result.err), f'{case["name"]}: {result}'


# ---- flags ----


def test_titles_as_people_write_them() -> None:
    for header, title in [
        ('Raum,x', 'raum'),
        ('# Raum,x', 'Raum'),
        ('\ufeff Raum ,x', 'Raum'),
        ('"a ""b"", c",x', 'a "b", c'),
        ('Gerät,x', 'Gerät'),
        ('None,x', 'None'),
        ('Raum,RAUM', 'raum'),
    ]:
        count(f'{header}\r\nhall,5\r\n', [*named('none', title, '2'), '$topic=hall'], 1)
    count('x,#a"b\n5,hall\n', [*named('none', '#a"b', 'x'), '$topic=hall'], 1)
    count('t,Temp,T\n1,2,3\n', ['--payload-column', 'T', '$payload=3'], 1)


def test_flags_overrule_titles() -> None:
    count(HEADER + 'a,5,1\n', [*named('payload', 'time', 'topic'), 'changed&$topic=a&$payload=5'], 1)
    count(HEADER + 'a,b,1\n', [*named('none', 'time', 'none'), '$topic=a&.topic=b&.payload=1'], 1)
    count(HEADER + '1,a,5\n2,,5\n', ['--topic-column', 'none', 'changed'], 1)
    count(
        'time,t,h\nsoon,5,6\n9.00 Uhr,5,6\n', ['--time-column', 'none', 'changed'], 1, 'no column is read as the time'
    )
    count('Zeit,t,h\n08:00:00,5,6\n', [*named('none', 'none', 'none'), '.Zeit=08:00:00'], 1)
    count('time;topic;payload\n1;a;21,5\n', [*named('1', '2', '3'), '$payload=21,5'], 1, 'has a comma')
    count('topic,payload\n08:00:00,"a\nb"\n', ['--topic-column', 'topic', '$topic=08:00:00'], 1)
    count('time,state\nsoon,ON\n', ['--time-column', 'none', 'changed'], 1, '--payload-column state')
    count('date,t\nMonday,5\n', [*named('none', 'date', 'none'), '.date=Monday'], 1)
    count('time;value\n1;21,5\n', [*named('time', 'none', 'value'), '$payload>21'], 1)


def test_a_named_time_of_day_gets_its_date() -> None:
    log = 'Uhr,Tag,room,t\n08:00:00,2026-01-05,hall,5\n'
    flags = named('Uhr', 'room', 't')
    for two in flags[2:], flags[:2] + flags[4:], flags[:4]:
        count(log, [*two, '$topic=hall&$payload=5'], 1, '"Tag" with "Uhr"')
    count(log, [*named('Uhr', 'Tag', 't'), '$topic=2026-01-05'], 1)
    for row in 'x,2026-01-05 08:00:00', '2026-01-05,08:00:00':
        count(f'Tag,Uhr,due\n{row},2026-02-01\n', [*named('Uhr', 'none', 'none'), '.due=2026-02-01'], 1)
    count('Uhr,t\n08:00:00,5\n', [*named('Uhr', 'none', 'none'), '.t=5'], 1)
    count('Uhr,t,due\n' + '08:00:00,5,6\n' * 2 + '08:00:00,2026-02-01,6\n', ['.t=2026-02-01'], 1, 'as fields')


def test_flags_choose_the_header() -> None:
    count('Export,of,the,date\nroom,t\nhall,5\n', [*named('none', 'room', 't'), 'sql:TRUE'], 1, SKIPPED)
    count('2026-01-05 08:00:00 export\nroom,t\nhall,5\n', [*named('none', 'room', 't'), 'sql:TRUE'], 1, SKIPPED)
    count('Export,shed,March\nroom,t,nan\nhall,5,6\n', [*named('none', 'room', 't'), 'sql:TRUE'], 1, SKIPPED)
    count('Export,shed\nZeit,t\n1,5\n', [*named('1', 'none', '2'), 'sql:TRUE'], 1, SKIPPED)
    count('Export,shed,March\nZeit,room,t\n08:00:00,hall,5\n', ['--topic-column', '2', 'sql:TRUE'], 1, SKIPPED)
    check('Export,shed,March\nZeit,room,t\n08:00:00,hall,5\n', ['--topic-column', 'rom', 'changed'], 65, '', '2 "room"')
    count(
        'Export,shed\nsize,"5\nroom,t\nhall,5\n',
        [*named('none', 'room', 't'), 'sql:TRUE'],
        1,
        'above the header in line 3',
    )
    check('room,t\nJan 5 08:00:00,time,payload\n', ['--payload-column', 'payload', 'changed'], 65, '', '1 "room"')
    count('name,state\ndata,ON\n', [*named('none', 'name', 'state'), 'sql:TRUE'], 1)
    count('name,state\nlamp,ON\ndoor,open\n', [*named('none', '1', '2'), 'sql:TRUE'], 2, 'line 1 is read as a header')


def test_wrong_flags() -> None:
    for title in 'roo', 'rooms', '4':
        check(
            'time,room,t\n1,a,5\n',
            ['-c', '--topic-column', title, 'changed'],
            65,
            '',
            'no such column. Write none, or one of these numbers or titles: 1 "time", 2 "room", 3 "t"\n',
        )
    check('title,' * 5000 + '\n1,2\n', ['--topic-column', 'x', 'changed'], 65, '', '...\n')
    check('time,room,t\n1,a,5\ntime,x,y\n2,5,6\n', [*named('time', 'room', 't'), 'changed'], 65, '1,a,5\n', '2 "x"')
    for log in 'a/b 5\n' * 30, '08:00:00,a/b,"{""t"":1}"\n':
        check(log, ['-c', '--topic-column', '2', 'changed'], 65, '', 'need a header')
    check('time,room,t\r1,a,5\r\n', ['--topic-column', 'room', 'changed'], 65, '', 'line feed')
    says_once('room,t\nhall,5\na/b,6\ntime,t\n', ['--topic-column', 'x', 'changed'], '1 "room"')
    says_once('a/b 5\n', ['--time-column', 'none', 'changed'], 'need a header')
    for number in '-1', '9' * 30:
        check('', ['--topic-column', number, 'changed'], 64, '', 'from 1')
    count('topic,payload,x\na,5,b\n', ['--time-column', 'x', 'changed'], 1)
    for log, text in (HEADER + '1,a,5\n', '$qos=1'), ('5\n', '$topic=a'):
        count(log, [text], 0, 'record with mosquitto_sub')
    count('', ['--topic-column', '2', 'changed'], 0)
    count('topic,payload,x\na,5,b\n', ['--time-column', 'x', 'every:1m'], 1, 'line 2 has no time in the column')
    count('time,t,h\n1,5,6\n', ['$topic=5'], 0, 'no $topic; use --topic-column')
    for flag in '--last-word', '--separator=;':
        check('', [flag, '--topic-column', '2', 'changed'], 64, '', 'leave out')
        count('time;room;payload\n1;a;5\n', [flag, 'changed'], 1, 'without --separator and --last-word')
    says_once('room,"t"x\nhall,5\n', ['--topic-column', '1', 'changed'], 'need a header')


def test_flags_of_another_command() -> None:
    flags = (
        '--time-column=1 -H --time --last-word --separator=; --plain -n -m1 -q -v -c --subscribe=a --write --client=a'
    )
    for arguments in [
        *(['check', flag, 'a=1'] for flag in flags.split()),
        ['explain', '--format=sparkplug', 'a=1'],
        ['match', '--jsonl', '--format=sparkplug'],
        ['match', '--topic=a', 'a=1'],
    ]:
        assert (
            subprocess.run([TOOL, *arguments], input=b'', capture_output=True, check=False).returncode == 64
        ), arguments


def test_the_note_on_columns() -> None:
    log = 'time,room_1,t\n1,hall,5\n'
    says_once(
        log,
        ['changed'],
        'use --topic-column none. To confirm or change that: --time-column time --topic-column room_1 ',
    )
    says_once(log, ['--topic-column', '2', 'changed'], '$payload. To confirm')
    says_once('time,topic,t\n1,hall,5\n', ['changed'], '$payload. To confirm')
    says_once('time,t,h\n1,5,6\n', ['--subscription', 'a/b'], 'as fields')
    assert grep('time,t,h\n1,5,6\ntime,u,v\n2,5,6\n', 'changed').err.count('To confirm') == 1
    assert grep(''.join(f'time,t{i}\n1,5\n' for i in range(30)), 'changed').err.count('\n') == 10


def test_a_shell_can_run_the_flags_of_the_note() -> None:
    # fmt: off
    titles = [
        'Raum', 'the room', "Ann's", '"a ""b"""', '$(echo x)', '`echo x`', 'a$HOME', '*', 'none', 'Zeit', 'Gerät',
        'a\x1bb', 'x' * 200, '',
    ]
    # fmt: on
    tables = [(f'Zeit;{title};Wert', '2026-01-0{} 08:00:00;{};21,5') for title in titles] + [
        ('Datum,Uhrzeit,Raum,t,h', '0{}.01.2026,08:00,{},5,6'),
        ('Uhrzeit,Datum,Raum,t', '08:00:00,2026-01-0{},{},5'),
        ('date,time,room,t', '2026-01-0{},08:00:00,{},5'),
        ('date,room,value,h', '2026-01-0{} 08:00:00,{},5,6'),
        ('t,room,h', '{},{},6'),
    ]
    for header, row in tables:
        log = '\n'.join([header, *(row.format(day, room) for day, room in enumerate('abaa', 1)), ''])
        for text in 'changed&get:.', 'silent:30h':
            guessed = grep(log, text)
            flags = guessed.err.partition('To confirm or change that: ')[2].partition('\n')[0]
            done = subprocess.run(
                ['sh', '-c', f'"$0" grep {flags} "$1"', TOOL, text],
                input=log,
                capture_output=True,
                encoding='utf-8',
                check=False,
            )
            assert flags and (done.returncode, done.stdout, done.stderr) == (
                *guessed[:2],
                '',
            ), f'{header}: {guessed} {done}'


def test_named_columns_in_a_slow_pipe() -> None:
    with (
        live(*named('Taken At', 'room', 'none'), '.warmth>4') as tool,
        live('--time-column', 'none', 'changed') as timeless,
    ):
        send(timeless, 'Shed export\n')
        for line in 'Exported by,Ann\nShed export\n', 'Taken At,room,warmth\n':
            send(tool, line)
            outlast_held_lines()
        for row in '08:00:00,7,19\n', '08:00:01,hall,20\n':
            assert answer(tool, row) == row
        assert timeless.communicate(HEADER + '1,a,5\n')[0] == '1,a,5\n'
    with live('--topic-column', 'room', 'changed') as tool:
        assert answer(tool, 'room,t\nhall,5\n') == 'hall,5\n'
    with live('--topic-column', 'room', 'changed') as tool:
        send(tool, 'a/b 5\n')
        assert tool.wait() == 65


# ---- without flags ----


def test_on_and_off_are_topics_for_a_filter_that_reads_the_topic() -> None:
    log = 'time,state,payload\n1,ON,5\n2,off,5\n'
    for text, n in ('$topic=ON', 1), ('ON?$payload=5', 1), ('changed&per:$topic', 2):
        count(log, [text], n, '"state" as the topic')
    count(log, ['%23?changed'], 1, 'these lines have no topic')
    count(log + '3,hall,5\n', ['changed'], 3, '"state" as the topic')


def test_a_row_does_not_replace_the_header() -> None:
    for row in 'hall;;nan', 'hall;unknown;unknown', 'hall;None;None', 'hall;21,5;40,2':
        count(f'room;t;h\n{row}\nhall;5;6\n', ['.room=hall'], 2, 'line 2 is read as a message')
    count('room;lamp;h\nhall;on;nan\nhall;off;6\n', [*named('none', 'none', 'none'), '.room=hall'], 2)
    count('room;t;h;\nhall;nan;nan;\nhall;5;6;\n', ['.room=hall'], 2, 'as fields')
    count('room;t;unit\nhall;5;V\n;low;%\n', ['sql:TRUE'], 2, 'as fields')


def test_a_table_of_words_keeps_its_header() -> None:
    fields = ['--payload-column', 'none']
    for log in [
        'room,state\nhall,open\nattic,closed\n',
        '"room";"state";"remark"\r\n"hall";"open";"left door"\r\n"attic";"closed";"all fine"\r\n',
        'room,state\n' + 'attic,closed\n' * 30 + 'hall,open\n',
        'Doors of the shed\nroom,state\nhall,open\nattic,closed\n',
    ]:
        n_rows = log.count('open') + log.count('closed')
        assert grep(log, '-c', *fields, '.state=open').out == '1\n', log
        assert grep(log, '-c', *fields, 'sql:TRUE').out == f'{n_rows}\n', log
    for last in 'shed,5', 'shed,\nyard,closed', 'shed,data':
        log = f'room,state\nhall,open\nattic,closed\n{last}\n'
        assert grep(log, *fields, '.state=open').out == 'hall,open\n', log
        assert grep(log, '-c', *fields, 'changed:.room').out == f'{log.count(",") - 1}\n', log
    count('room,state,t\nhall,open,low\nattic,closed,5\nshed,open,6\n', ['.state=open'], 2, 'as fields')


def test_a_field_of_the_filter_does_not_make_a_caption_the_header() -> None:
    for log, arguments in [
        ('lamp;state\ndoor;{"state":"open"}\n', ['--separator', ';', '.state=open']),
        ('fields id,state\ndoor {"state":"open"}\n', ['.state=open']),
        ('Sorted by,state\ntime,reading\n08:00:00,{"state":"open"}\n', ['.state=open']),
        ('Sorted by,state,up\nroom,n,state\nhall,1,open\n', ['.state=open']),
        ('Sorted by,state,up\nroom,n,m\nhall,1,2\n', ['sql:.n = 1 OR .state = 2']),
    ]:
        assert grep(log, *arguments).out == log.splitlines(True)[-1], log


def test_a_header_replaces_a_caption() -> None:
    for header, first in [
        ('room;unknown;h', 'hall'),
        ('room;true;false', 'hall'),
        ('room;10 cm;20 cm', 'hall'),
        ('room;°C;%', 'hall'),
        ('room;t;t', 'hall'),
        ('room;t;nan', 'hall'),
        ('room;t;2,5', 'hall'),
        ('Zeit;unknown;unknown', '08:00:00'),
        ('Zeit;0,5;2,5', '08:00:00'),
    ]:
        count(f'Export;shed;March\n{header}\n{first};5;6\n', ['sql:TRUE'], 1, SKIPPED)
    for header in 'room;lamp, left;t1;t2', ';lamp;t1;t2', 'lamp;lamp;t1;t2':
        count(f'Export;of;the;shed\n{header}\nhall;ON;6;7\n', ['.t1=6'], 1, SKIPPED)
    for caption in 'Exported by;Ann;', 'Export;of;the;shed':
        count(f'{caption}\n;t;%\n0;5;6\n', ['.t=5'], 1, SKIPPED)


def test_an_ambiguous_line_gets_a_note() -> None:
    count('Zeit;U;I\n;V;A\n08:00:00;5;6\n', ['.V=5'], 1, SKIPPED)
    count('lamp ON\n' + HEADER + '1,a,5\n', ['sql:TRUE'], 1, SKIPPED)
    for units in ';°C;hPa', ';V;%':
        count(f'Zeit;t;h\n{units}\n08:00:00;5;6\n', ['.t=5'], 1, 'line 2 is read as the units')
    count('time,raw ON\ntime,raw OFF\n', ['sql:TRUE'], 1, 'line 2 is read as a header')
    count('topic,payload\na,5\ntime,topic\n1,a\n', ['sql:TRUE'], 2, 'line 3 is read as a header')
    count('value,sensor name\n', ['sql:TRUE'], 1, 'line 1 is read as a message')
    for caption in 'Shed export', 'Exported by,Ann':
        count(f'{caption}\nvalue,sensor name\n', ['sql:TRUE'], 2, 'line 2 is read as a message')
    count(
        'Export,shed,March\nroom,t,h\nhall,5,6\n',
        [*named('none', '1', 'none'), 'sql:TRUE'],
        2,
        'line 2 is read as a message',
    )
    count('lamp ON\n08:00:00,a,"{""t"":1}"\n', ['sql:TRUE'], 1, 'the lines above line 2 are skipped')
    says_once('08:00:00,a,"{""t"":1}"\n', ['changed'], 'as time, topic and payload')
    says_once('08:00:00,"{""t"":1}"\n', ['changed'], 'as time and payload')
    count('lamp ON\n' + HEADER + '08:00:00 a/b 5\n', ['sql:TRUE'], 1, SKIPPED)


def test_a_header_without_rows_below_other_lines_gets_a_note() -> None:
    said = 'line 2 is read as a header'
    for last in 'a,time\n', 'topic,t\n':
        count('lamp ON\n' + last, ['sql:TRUE'], 1, said)
    assert said in grep('ON\na,time\n', 'changed').err
    with live('changed') as tool:
        answer(tool, 'lamp on,off\n')
        assert said in tool.communicate('a,time\n')[1]


def test_a_topic_with_a_comma() -> None:
    count('data,raw ON\ndata,raw 1,2\ndata,raw 5\n', ["sql:$topic = 'data,raw'"], 3)
    for log in 'a/b 5\ndata,raw ON\n', 'data,raw ON\na/b 5\n':
        count(log, ['sql:TRUE'], 2)
    count('lamp ON\ndata,raw ON\na/b 5\n', ['sql:TRUE'], 3)
    for top in '', 'shed/log export\n':
        count(top + 'value,sensor name\n5 V,hall\n', ['.value=5 V'], 1, 'as fields')
    for header in (
        'value;sensor name',
        'value, sensor name',
        'value,"sensor name"',
        'value,sensor name,time',
        'topic,sensor name',
        '"the room",topic',
    ):
        count(header + '\n', ['sql:TRUE'], 0, 'line 1 is read as a header')


def test_the_advice_on_milliseconds_works() -> None:
    log = '2026-01-05 08:00:00,120,a/b,21\n'
    command = grep(log, 'changed').err.partition('before them: ')[2]
    count(subprocess.check_output(['sh', '-c', command], input=log, text=True), ['$topic=a/b'], 1)
    for line in (
        '08:00:00,120,21',
        '08:00:00,120,[1,2]',
        '08:00:00 120 1,2',
        '08:00:00,rgb,1,2',
        '1767600000,120,1,2',
        '120 1,2',
        '08:00:00,12,1,2',
        'time,qos,topic,payload\n08:00:00,0,120,1,2',
    ):
        assert 'milliseconds' not in grep(line + '\n', 'changed').err, line


def test_only_timers_need_exact_times() -> None:
    for log, said in [
        ('date,value\n2026-01-06,5\n2026-01-05,6\n', 'is older'),
        ('time,value\n08:01,5\n08:02,6\n', ''),
        ('time;value\n;5,5\n;{"t":6}\n', 'line 2 has no time'),
        ('topic,payload,up\na,5,23:00:00\na,6,25:00:00\n', '"up"'),
    ]:
        count(log, ['changed'], 2, said)
        for timer in 'every:1m', 'silent:1m', 'becomes:1m&$payload>1', 'changed&refresh:1m':
            assert grep(log, timer).status == 65, f'{timer} on {log}'
    for log in (
        'time,t,h\n1,5,6\n,55,66\n',
        'time,t,h\nTotal,55,66\n1,5,6\n',
        'time,t,h\n,m3,%\n1,5,6\n',
        'Zeit,t\n08:00:00,5\n1 row,6\n',
    ):
        check(log, ['-c', 'changed'], 65, '1\n', 'its time cannot be read')
    count('topic,payload,received\na,25,08:00:00\na,2', ['changed'], 1, 'line 3 is left out')
    count('time,t,lamp\n,5,ON\n', ['changed'], 1, 'line 2 has no time')
    check('topic,time,t\na,1,5\nTotal,all,5\n', ['-c', 'sql:TRUE'], 65, '1\n', 'its time cannot be read')


def test_a_damaged_row_is_named() -> None:
    for log in (
        'topic,payload,time\na,5,1\na,6\n',
        'topic,qos,value\na,0,5\na,0\n',
        'topic,payload,time\na,"5"\n',
        'topic,payload,time\na,5',
    ):
        assert 'fewer columns' in grep(log, 'changed').err, log
    says_once('payload,topic\n5,a\n5,a,"b"x\n', ['changed'], 'text follows a closing quote')


def test_no_note_on_what_the_filter_does_not_read() -> None:
    count('topic;payload\na;21,5\n', ['--max-payload-bytes', '2', '$topic=a'], 1)
    count('topic;payload\na;21,5\nb;5\n', ['b?$payload=5'], 1)
    count('date,topic,payload,qos\n1,a,5,0\n', ['every:1m'], 1)
    cut = '{"topic":"a","payloadlen":2,"payload":""}\n'
    count(cut, ['$payload=5'], 0, 'cut at its first NUL')
    for text in '$topic=a', 'every:1m':
        result = grep(cut, text)
        assert result[:2] == (0, cut) and 'NUL' not in result.err, result


def test_a_record_gets_no_note_about_the_table_above_it() -> None:
    record = '{"topic":"a","payload":5}\n'
    count('time,qos,payload\n' + record, ['changed'], 1)
    says_once('time,value\n1,5\nTotal,5\n' + record, ['sql:TRUE'], 'line 3 is left out')


def test_rows_fit_their_header() -> None:
    for log, text in [
        ('time,t,h\n1,-5 V,6\n', '.h=6'),
        ('time,t,h\n1,+5 V,6\n', '.h=6'),
        ('time,lamp\n1,open\n', '$payload=open'),
        ('time,payload,x\n1,open,6\n', 'sql:$topic IS NULL'),
        ('time,t,h,value\n1,5,6,7\n', 'sql:$topic IS NULL'),
        ('payload,x\n5,6\n', '$payload=5'),
        ('topic,payload\ntopic,5\n', '$payload=5'),
        ('room,t,h\nthe hall,5,6\n', '.t=5'),
        ('sensor name,payload\nhall,5\n', '$payload=5'),
        ('a/b 1\nsensor name,topic,value\nthe hall,a,5\n', '$payload=5'),
        ('topic,time,t\na/b c,1,5\n', '$payload=5'),
        ('name,t,h\na/b,5,6\n', '.t=5'),
        ('room,t,lamp\nhall,5,ON\n', '.t=5'),
        ('date,time,t\nMonday,1767600000,5\n', '$payload=5'),
        (HEADER + 'soon,a,5\n', '$payload=5'),
        ('json,x\n{"t":1},5\n', '.x=5'),
        ('room,note,t\nhall,"{ open",5\n', '.t=5'),
        ('topic|payload\na|"on"', '$payload_bytes=4'),
        ('time,topic, payload\n1,a, x\n', '$payload_bytes=2'),
        ('time,t,h\n1,5,6\nsensor name,time,u\nhall,2,7\n', '.u=7'),
    ]:
        assert grep(log, '-c', text)[:2] == (0, '1\n'), f'{text} on {log!r}'
    count('time,payload\n2026-01-05 08:00:00,\n', ['--separator', ' ', '$payload_bytes=0'], 1)


def test_messages_near_a_header_stay_messages() -> None:
    far = 'a/b 5\n' * 20
    for log, n in [
        ('value,x\n', 0),
        ('sep=,\na,time\n', 0),
        ('time,payload\n' + HEADER, 0),
        ('fields id,time,payload\n', 1),
        ('lamp ON\ntime payload\n', 2),
        ('a/b 5\nfields id,time\nhall,left ON\n', 3),
        ('fields id,topic,t\nlamp 1,2,3\n', 2),
        (far + 'time,raw ON\n1,raw 5\n1,raw 6\n', 23),
        (far + 'hall,time,raw ON\nhall,1,raw ON\n', 22),
        ('value,sensor name,topic\n', 0),
        (far + 'hall,left id;time;payload\nhall,left 1;08:00:00;3\n', 22),
        ('a/b 5\ndata,raw ON\nlamp ON\n' + HEADER + '1,a,5\n', 4),
    ]:
        count(log, ['sql:TRUE'], n)
    for log, n in [
        ('lamp;ON\n', 1),
        ('a/b;5\ntopic;value\n', 2),
        ('lamp;ON\ntopic;value\n', 2),
        ('time;a;b\n', 1),
        (far.replace(' ', ';') + 'topic;value\n', 21),
    ]:
        count(log, ['--separator', ';', 'sql:TRUE'], n)
    count('time;topic;value\n', ['--separator', ';', 'sql:TRUE'], 0, 'looks like a header')
    count('time;payload\nlamp;ON\n', ['--separator', ';', '$topic=lamp'], 1, 'does not fit')
    count('topic;value\nlamp;a"b\ndoor;"x\nhall;y"\n', ['--separator', ';', '$topic=hall'], 1, 'looks like a header')
