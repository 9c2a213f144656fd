# SPDX-License-Identifier: BSD-3-Clause
"""Notes on a repeated User Property without [*], on input that is not UTF-8, and on fields that grep cannot use."""

import os
import re
import subprocess

from notes_site import Site, grep, tool


class Labels(tuple):
    """The values of a repeated User Property."""

    def items(self):
        return [('labels', value) for value in self]


VIP, BOTH, OTHERS = (('{}', Labels(values)) for values in (['vip'], ['vip', 'billing'], ['new', 'billing']))
REASON = 'labels has several values, and an earlier one would match, but SQL reads only the last unless you add [*]'


def test_an_earlier_value_that_would_match_gets_one_note():
    site = Site()
    for expression, messages, better in [
        ("sql:labels = 'vip'", [BOTH] * 5, "sql:labels[*] = 'vip'"),
        ("sql:labels IS NOT DISTINCT FROM 'vip'", [BOTH] * 5, "sql:labels[*] = 'vip'"),
        ("sql:labels = 'vip'", [VIP, OTHERS] * 20 + [BOTH], "sql:labels[*] = 'vip'"),
        ("sql:labels IN ('vip', 'x') OR .a = 1", [BOTH, '{"a":1}'], "sql:labels[*] IN ('vip', 'x') OR .a = 1"),
    ]:
        note = f'{REASON}; write {better}'
        assert site.play(expression, messages)[1] == [note]
        assert grep(expression, messages)[1] == [f'line {messages.index(BOTH) + 1}: {note}']
        assert site.play(better, [BOTH]) == (['{}'], [])
    assert REASON in tool('match', "sql:labels = 'vip'", 'labels=vip', 'labels=billing').stderr


def test_no_note_if_the_earlier_values_change_nothing():
    site = Site()
    for expression in (
        'labels=vip',
        "sql:labels = 'billing'",
        "sql:labels = 'x'",
        "sql:labels <> 'billing'",
        "sql:NOT labels = 'billing'",
        "sql:labels = 'vip' AND $qos = 2",
    ):
        assert site.play(expression, [BOTH] * 3)[1] == grep(expression, [BOTH] * 3)[1] == [], expression


def grep_bytes(expression, log, *flags):
    result = subprocess.run([os.environ['TEST_CLI'], 'grep', *flags, expression], input=log, capture_output=True)
    return result.stdout, result.stderr.decode()


def test_grep_names_the_first_line_that_is_not_utf8_and_converts_nothing():
    flags = '--time-column none --topic-column none --payload-column none'.split()
    table = 'room;t\r\n' + 'Bad;19\r\nKüche;21\r\n' * 3
    selected, notes = grep_bytes('.room=Küche', table.encode(), '-c', *flags)
    assert selected == b'3\n' and 'UTF-8' not in notes
    selected, notes = grep_bytes('.t>20', table.encode('cp1252'), *flags)
    assert selected.count(b'K\xfcche;21') == 3
    assert notes.count('not UTF-8') == 1 and 'line 3 is not UTF-8' in notes
    notes = grep_bytes('.température>20', 'room;température\na;21\n'.encode('cp1252'), *flags)[1]
    assert 'the header above line 2 is not UTF-8' in notes
    assert 'line 1 is not UTF-8' in grep_bytes('.room=Küche', b'a/b {"room":"K\xfcche"}\n')[1]


def test_grep_names_the_fields_that_no_line_has():
    lines = [{'temperature': 25, 'cleared': None, 'list': [{'v': 1}], 'empty': []}] * 300 + [{'late': 1}]
    for expression, names in [
        ('.heat>20', '.heat'),
        ('sql:.heat > 20 OR .temperature > 20', '.heat'),
        ("sql:.temperature > 20 OR NUMBER(.heat) > 1 OR site = 'a'", '.heat or the User Property site'),
        ('sql:.temperature > 20 OR .list[*].heat > 1 OR .none[*] = 1', '.list[*].heat or .none[*]'),
        ('changed:.heat,.temperature', '.heat'),
        ('sql:.late = 1 OR .cleared = 1 OR .empty[*].v = 1 OR .list[*].v = 2', None),
    ]:
        assert grep(expression, lines)[1] == ([f'no line has {names}'] if names else []), expression
    assert grep('sql:.temperature > 20 OR .late = 1', lines, ['-m', '1'])[1] == []
    assert grep('.heat>20', [])[1] == []
    (note,) = grep('.temperatur>20', lines)[1]
    assert '.temperature' in note


def test_grep_explains_an_empty_result_by_values_that_are_not_numbers():
    words = [{'id': 'dev1', 'v': f'about {n}'} for n in range(85, 125)]
    for expression, lines, start in [
        ('.v>80', words, "in line 1, .v is 'about 85'"),
        ('.id=dev1&.v>80', [{'id': 'dev1', 'v': 1}] + words, "in line 2, .v is 'about 85'"),
        ('sql:.v * 2 > 80', [{'w': 1}] * 600 + words, "in line 601, .v is 'about 85'"),
        ('.v[*]>80', [{'v': [1, 'about 85']}] * 40, "in line 1, .v[*] is 'about 85'"),
        ('sql:NUMBER($payload) > 24', ['T=26.5C'] * 40 + ['21.0'], "in line 1, $payload is 'T=26.5C'"),
    ]:
        note = f'nothing has matched: {start}, which is not a number. Such lines: 40 of {len(lines)}'
        assert grep(expression, lines) == ([], [note]), expression
    for expression, lines in [
        ('.v>80', [{'v': 1}] * 40),
        ('.v>80', [{'v': 'unavailable'}] + [{'v': 1}] * 99),
        ('.v>80', [{'v': None}, {'w': 1}, {'v': 1}]),
        ('.v>80', words + [{'v': 90}]),
        ('.id=dev1&.v>80', [{'id': 'dev1', 'v': 'unavailable'}, {'id': 'dev1', 'v': 1}]),
        ('.id=dev2&.v>80', words),
    ]:
        assert grep(expression, lines)[1] == [], (expression, lines[0])


def test_grep_proposes_the_column_with_a_unit_before_a_similar_name():
    table = 'time;L1P;L1V [V];Flow (l/min)\n2026-03-02 08:00:00;3;241;9\n2026-03-02 08:00:01;4;229;2\n'
    for wrong, name in ('.L1V>240', '.L1V'), ('sql:.L1V > 240', '.L1V'), ('.Flow>5', '.Flow'):
        meant = re.search('it has (.*)', tool('grep', wrong, text=table).stderr)[1]
        assert tool('grep', '-c', wrong.replace(name, meant), text=table).stdout == '1\n', meant
