# SPDX-License-Identifier: BSD-3-Clause
"""The flags that name the columns of a table, and the notes on doubtful readings. The results in tests/data/columns.jsonl are model-labelled."""
import json
import subprocess
import sys

from grep_csv import HEADER, TOOL, check, grep
from grep_tables import DATA, answer, live, send
from tap import run_tests

SKIPPED = 'the lines above the header in line 2 are skipped'


def named(time: str, topic: str, payload: str) -> list[str]:
    return ['--time-column', time, '--topic-column', topic, '--payload-column', payload]


def count(log: str, arguments: list[str], n: int, said: str = '') -> None:
    check(log, ['-c', *arguments], 0 if n else 1, f'{n}\n', said)


def test_cases() -> None:
    for case in map(json.loads, (DATA / 'columns.jsonl').read_text('utf-8').splitlines()):
        result = grep(case['input'], '-c', *case['args'])
        wanted = (case['status'], '') if 'status' in case else (int(case['count'] == 0), f'{case["count"]}\n')
        assert result[:2] == wanted and all(text in result.err for text in case.get('says', [])), f'{case["name"]}: {result}'
        assert not (case.get('quiet') and result.err), f'{case["name"]}: {result}'


# ---- flags ----

def test_titles_as_people_write_them() -> None:
    for header, title in [('Raum,x', 'raum'), ('# Raum,x', 'Raum'), ('\ufeff Raum ,x', 'Raum'), ('"a ""b"", c",x', 'a "b", c'), ('Gerät,x', 'Gerät'),
                          ('None,x', 'None'), ('Raum,RAUM', 'raum')]:
        count(f'{header}\r\nhall,5\r\n', [*named('none', title, '2'), '$topic=hall'], 1)
    count('t,Temp,T\n1,2,3\n', ['--payload-column', 'T', '$payload=3'], 1)


def test_flags_overrule_titles() -> None:
    count(HEADER + 'a,5,1\n', [*named('payload', 'time', 'topic'), 'changed&$topic=a&$payload=5'], 1)
    count(HEADER + 'a,b,1\n', [*named('none', 'time', 'none'), '$topic=a&.topic=b&.payload=1'], 1)
    count(HEADER + '1,a,5\n2,,5\n', ['--topic-column', 'none', 'changed'], 1)
    count('time,t,h\nsoon,5,6\n9.00 Uhr,5,6\n', ['--time-column', 'none', 'changed'], 1, 'no column is read as the time')
    count('Zeit,t,h\n08:00:00,5,6\n', [*named('none', 'none', 'none'), '.Zeit=08:00:00'], 1)
    count('time;topic;payload\n1;a;21,5\n', [*named('1', '2', '3'), '$payload=21,5'], 1, 'has a comma')
    count('topic,payload\n08:00:00,"a\nb"\n', ['--topic-column', 'topic', '$topic=08:00:00'], 1)


def test_flags_choose_the_header() -> None:
    count('Export,of,the,date\nroom,t\nhall,5\n', [*named('none', 'room', 't'), 'sql:TRUE'], 1, SKIPPED)
    count('2026-01-05 08:00:00 export\nroom,t\nhall,5\n', [*named('none', 'room', 't'), 'sql:TRUE'], 1, SKIPPED)
    count('Export,shed,March\nroom,t,nan\nhall,5,6\n', [*named('none', 'room', 't'), 'sql:TRUE'], 1, SKIPPED)
    count('Export,shed\nZeit,t\n1,5\n', [*named('1', 'none', '2'), 'sql:TRUE'], 1, SKIPPED)
    count('name,state\ndata,ON\n', [*named('none', 'name', 'state'), 'sql:TRUE'], 1)
    count('name,state\nlamp,ON\ndoor,open\n', [*named('none', '1', '2'), 'sql:TRUE'], 2, 'line 1 is read as a header')


def test_wrong_flags() -> None:
    for title in 'roo', 'rooms', '4':
        check('time,room,t\n1,a,5\n', ['-c', '--topic-column', title, 'changed'], 65, '',
              'no such column. Write none, or one of these numbers or titles: 1 "time", 2 "room", 3 "t"\n')
    check('title,' * 5000 + '\n1,2\n', ['--topic-column', 'x', 'changed'], 65, '', '...\n')
    check('time,room,t\n1,a,5\ntime,x,y\n2,5,6\n', [*named('time', 'room', 't'), 'changed'], 65, '1,a,5\n', '2 "x"')
    for log in 'a/b 5\n' * 30, '08:00:00,a/b,"{""t"":1}"\n':
        check(log, ['-c', '--topic-column', '2', 'changed'], 65, '', 'need a header')
    check('time,room,t\r1,a,5\r', ['--topic-column', 'room', 'changed'], 65, '', 'carriage return')
    count('', ['--topic-column', '2', 'changed'], 0)
    count('topic,payload,x\na,5,b\n', ['--time-column', 'x', 'every:1m'], 1, 'line 2 has no time in the column')
    count('time,t,h\n1,5,6\n', ['$topic=5'], 0, 'no $topic; use --topic-column')
    for flag in '--last-word', '--separator=;':
        check('', [flag, '--topic-column', '2', 'changed'], 64, '', 'leave out')
        count('time;room;payload\n1;a;5\n', [flag, 'changed'], 1, 'without --separator and --last-word')
    assert subprocess.run([TOOL, 'check', '--time-column', '1', 'a=1'], capture_output=True, check=False).returncode == 64


def test_released_abbreviations() -> None:
    for flag in '--ti', '--tim', '--time':
        count('2190000000 5\n', [flag, '$topic=2190000000'], 0, 'no $topic')
    for flag in '--to', '--top', '--topi', '--topic':
        check('', [flag, 'a', 'changed'], 64, '', 'work with match and rules only')
    assert subprocess.run([TOOL, 'match', '--payload-', '35', '$payload=5'], capture_output=True, check=False).returncode == 0


def test_a_shell_can_run_the_flags_of_the_note() -> None:
    titles = ['Raum', 'the room', "Ann's", '"a ""b"""', '$(echo x)', '`echo x`', 'a$HOME', '*', 'none', 'Zeit', 'Gerät', 'a\x1bb', 'x' * 200, '']
    tables = [(f'Zeit;{title};Wert', '2026-01-0{} 08:00:00;{};21,5') for title in titles] + [
        ('Datum,Uhrzeit,Raum,t,h', '0{}.01.2026,08:00,{},5,6'), ('Uhrzeit,Datum,Raum,t', '08:00:00,2026-01-0{},{},5'),
        ('date,time,room,t', '2026-01-0{},08:00:00,{},5'), ('date,room,value,h', '2026-01-0{} 08:00:00,{},5,6'), ('t,room,h', '{},{},6')]
    for header, row in tables:
        log = '\n'.join([header, *(row.format(day, room) for day, room in enumerate('abaa', 1)), ''])
        for text in 'changed&get:.', 'silent:30h':
            guessed = grep(log, text)
            flags = guessed.err.partition('To confirm or change that: ')[2].partition('\n')[0]
            done = subprocess.run(['sh', '-c', f'"$0" grep {flags} "$1"', TOOL, text], input=log, capture_output=True, encoding='utf-8', check=False)
            assert flags and (done.returncode, done.stdout, done.stderr) == (*guessed[:2], ''), f'{header}: {guessed} {done}'


def test_named_columns_in_a_slow_pipe() -> None:
    with live(*named('Taken At', 'room', 'none'), '.warmth>4') as tool:
        for line in 'Exported by,Ann\n', 'Taken At,room,warmth\n':
            send(tool, line)
            for _ in range(2):  # each takes as long as a message waits
                with live('changed') as clock:
                    answer(clock, 'lamp ON\n')
        for row in '08:00:00,7,19\n', '08:00:01,hall,20\n':
            assert answer(tool, row) == row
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
    for row in 'hall;on;nan', 'hall;unknown;unknown', 'hall;None;None', 'hall;21,5;40,2':
        count(f'room;t;h\n{row}\nhall;5;6\n', ['.room=hall'], 2, 'as fields')


def test_a_header_replaces_a_caption() -> None:
    for header, first in [('room;unknown;h', 'hall'), ('room;true;false', 'hall'), ('room;10 cm;20 cm', 'hall'), ('room;°C;%', 'hall'),
                          ('room;t;t', 'hall'), ('Zeit;unknown;unknown', '08:00:00'), ('Zeit;0,5;2,5', '08:00:00')]:
        count(f'Export;shed;March\n{header}\n{first};5;6\n', ['sql:TRUE'], 1, SKIPPED)
    for caption in 'Exported by;Ann;', 'Export;of;the;shed':
        count(f'{caption}\n;t;%\n0;5;6\n', ['.t=5'], 1, SKIPPED)


def test_a_doubtful_line_gets_a_note() -> None:
    count('Zeit;U;I\n;V;A\n08:00:00;5;6\n', ['.V=5'], 1, SKIPPED)
    count('lamp ON\n' + HEADER + '1,a,5\n', ['sql:TRUE'], 1, SKIPPED)
    for units in ';°C;hPa', ';V;%':
        count(f'Zeit;t;h\n{units}\n08:00:00;5;6\n', ['.t=5'], 1, 'line 2 is read as the units')
    count('time,raw ON\ntime,raw OFF\n', ['sql:TRUE'], 1, 'line 2 is read as a header')
    count('topic,payload\na,5\ntime,topic\n1,a\n', ['sql:TRUE'], 2, 'line 3 is read as a header')
    count('value,sensor name\n', ['sql:TRUE'], 1, 'line 1 is read as a message')


def test_a_topic_with_a_comma() -> None:
    count('data,raw ON\ndata,raw 1,2\ndata,raw 5\n', ["sql:$topic = 'data,raw'"], 3)
    count('value,sensor name\n5 V,hall\n', ['.value=5 V'], 1, 'as fields')
    for header in 'value;sensor name', 'value, sensor name', 'value,"sensor name"', 'value,sensor name,time', 'topic,sensor name':
        count(header + '\n', ['sql:TRUE'], 0, 'line 1 is read as a header')


def test_the_advice_on_milliseconds_works() -> None:
    log = '2026-01-05 08:00:00,120,a/b,21\n'
    command = grep(log, 'changed').err.partition('before them: ')[2]
    count(subprocess.check_output(['sh', '-c', command], input=log, text=True), ['$topic=a/b'], 1)
    for line in '08:00:00,120,21', '08:00:00,120,[1,2]', '08:00:00 120 1,2', '08:00:00,rgb,1,2', '1767600000,120,1,2', '120 1,2':
        assert 'milliseconds' not in grep(line + '\n', 'changed').err, line


def test_only_timers_need_exact_times() -> None:
    for log, said in [('date,value\n2026-01-06,5\n2026-01-05,6\n', 'is older'), ('time,value\n08:01,5\n08:02,6\n', ''),
                      ('time;value\n;5,5\n;{"t":6}\n', 'line 2 has no time'), ('topic,payload,up\na,5,23:00:00\na,6,25:00:00\n', '"up"')]:
        count(log, ['changed'], 2, said)
        for timer in 'every:1m', 'silent:1m', 'becomes:1m&$payload>1', 'changed&refresh:1m':
            assert grep(log, timer).status == 65, f'{timer} on {log}'
    for log in 'time,t,h\n1,5,6\n,55,66\n', 'time,t,h\nTotal,55,66\n1,5,6\n', 'time,t,h\n,m3,%\n1,5,6\n', 'Zeit,t\n08:00:00,5\n1 row,6\n':
        check(log, ['-c', 'changed'], 65, '1\n', 'its time cannot be read')
    count('topic,payload,received\na,25,08:00:00\na,2', ['changed'], 1, 'line 3 is left out')


if __name__ == '__main__':
    sys.exit(run_tests(globals()))
