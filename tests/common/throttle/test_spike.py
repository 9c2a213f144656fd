# SPDX-License-Identifier: BSD-3-Clause
"""spike: in mosquitto_filter. compare.py has the random logs."""

import json
import os
import subprocess
from pathlib import Path

TOOL = os.environ['TEST_CLI']
BAD_FILTER = 2


def run(*arguments: str, log: str = '') -> 'subprocess.CompletedProcess[str]':
    return subprocess.run([TOOL, *arguments], input=log, capture_output=True, encoding='utf-8', check=False)


def grep(payloads: list[str], *arguments: str) -> 'subprocess.CompletedProcess[str]':
    return run('grep', *arguments, log=''.join(f'a {payload}\n' for payload in payloads))


def test_lives_of_sensors() -> None:
    """The expectations in this file are model-labelled. An empty payload is retained."""
    for case in map(json.loads, (Path(__file__).resolve().parents[2] / 'data/spike.jsonl').read_text().splitlines()):
        log = ''.join(
            json.dumps({'tst': 1767600000 + at, 'topic': topic, 'retain': int(payload == ''), 'payload': payload})
            + '\n'
            for at, topic, payload in case.get('messages', [])
        )
        result = run('grep', case['filter'], log=log)
        got = [[each['topic'], each['payload']] for each in map(json.loads, result.stdout.splitlines())]
        assert (result.returncode == BAD_FILTER, got) == (
            case.get('refused', False),
            case.get('expect', []),
        ), f'{case["name"]}: {result}'


def test_grep_v_prints_the_spikes() -> None:
    assert grep(['21.1', '16.4', '21.2'], '-v', 'spike:$payload:1').stdout == 'a 16.4\n'


def test_each_of_64_fields_has_its_own_limit() -> None:
    text = 'spike:' + ','.join(f'.f{i}:{i + 1}' for i in range(64))
    payloads = [f'{{"f{i}":{number}}}' for i in range(64) for number in (0, i + 1, -1)]
    assert grep(payloads, '-v', text).stdout.split()[1::2] == payloads[2::3]


def test_a_very_long_number_is_a_word() -> None:
    assert grep(['1', '9' * 256, '9' * 255], '-v', 'spike:$payload:1').stdout == f'a {"9" * 255}\n'


def test_a_path_can_have_colons() -> None:
    for path, form in [
        ('.switch:0.apower', '{"switch:0":{"apower":%d}}'),
        ('.e[n:1].v', '{"e":[{"n":1,"v":%d}]}'),
        ('.t%3A0', '{"t:0":%d}'),
    ]:
        assert grep([form % number for number in (1, 9, 2)], '-v', f'spike:{path}:5').stdout == f'a {form % 9}\n', path


def test_the_word_is_still_a_name() -> None:
    for text in ['spike=1', 'spike:.t>5', 'every:1m&spike:.t>5', 'sql:a && spike', 'changed:spike', 'tag:spike']:
        assert run('check', text).returncode == 0, text
    assert 'as in spike:.temperature:5' in run('check', 'spike:.t>5').stderr


def test_a_refusal_names_the_way_out() -> None:
    for text, advice in [
        ('spike:.t:5&becomes&.t>50', 'becomes:30s&.temperature>30'),
        ('spike:.t:5&silent:1m', 'second connection'),
        ('spike:.t:0:2', '%3A'),
        ('spik:.t:5', ', spike'),
        *(
            (text, 'spike:.temperature:5')
            for text in [
                'spike',
                'spike:',
                'spike:5',
                'spike:.t:5%',
                'spike:.t:-5',
                'spike:.t:0,5',
                'spike:.t:5,',
                'spike:$topic[0]:5',
                'outlier:5',
            ]
        ),
    ]:
        result = run('check', text)
        assert result.returncode != 0 and advice in result.stderr, result


def test_a_field_without_a_number_gets_a_note() -> None:
    assert 'the payload has no .t; it has .T' in grep(['{"T":1}'], 'spike:.t:5').stderr
    for field, form in [('.t', '{"t":[%d,2]}'), ('$payload', '[%d,2]')]:
        payloads = [form % number for number in (1, 9, 2)]
        advice = grep(payloads, f'spike:{field}:5').stderr.partition('as in ')[2].strip()
        assert grep(payloads, '-v', advice).stdout == f'a {form % 9}\n', advice


def test_match_says_why_a_payload_is_broken() -> None:
    payload = '{"t":1,"h":}'
    for text in ['every:1m&mean:.t', 'spike:.t:5', 'spike:.t:5&$payload!=x']:
        assert (
            'match says why'
            in run('grep', text, log=json.dumps({'tst': 1767600000, 'topic': 'a', 'payload': payload})).stderr
        ), text
        assert 'a value is expected at offset 11' in run('match', text, '--payload', payload).stdout, text
    assert run('match', 'spike:.t:5&.t>0', '--payload', payload).stdout.count('offset 11') == 1
    assert 'too long' in run('match', 'spike:$payload:5', '--max-payload-bytes=2', '--payload', '111').stdout
