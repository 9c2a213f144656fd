# SPDX-License-Identifier: BSD-3-Clause
"""Mistakes that are valid get a note, and are read as they were written. What is right gets none."""

import json

from follow_advice import rules, run

# ---- the config_file ----

SUBSCRIPTIONS = ['plant/+/data?.power>10', 't?room=a', 'shelly/switch:0?.on=true', 'living room?sql:.t > 1']
REFUSED = ['plant/%23?changed', 'plant/a?every:1m&.t>1', '$SYS/#?$payload>1', 'a?sql:.t > 1 AND .h > 1']


def default_filter(text, topic='t'):
    return {'subscriptions': [{'name': 'a', 'topic': topic, 'filter': text}]}


def test_a_whole_subscription_as_a_default_filter():
    for text in SUBSCRIPTIONS + REFUSED:
        result = rules(default_filter(text))
        assert result.returncode == (2 if text in REFUSED else 0), result
        assert result.stderr.count('\n') == 1 and 'the topic belongs in "topic"' in result.stderr, result


def test_a_whole_subscription_as_a_rule():
    for text in SUBSCRIPTIONS + REFUSED:
        for part in 'read', 'write':
            result = rules({'rules': [{'name': 'a', 'topic': 't', part: text}]})
            assert result.returncode == 2 and f'"{part}" looks like a whole subscription' in result.stderr, result


def test_other_question_marks():
    for text in 'ready?=true', 'ready? != no', '.a/b?c=1', '$payload.a?b=1', 'a=b?c', 'tag:a?b', "sql:a = 'b/c?d'":
        result = rules(default_filter(text))
        assert (result.returncode, result.stderr) == (0, ''), result
    for text in 'a IN (?, ?)', 'a LIKE ?', '/* why? */ a =', 'admin ? TRUE : FALSE':
        assert 'subscription' not in rules({'rules': [{'name': 'a', 'topic': 't', 'read': text}]}).stderr, text
    assert 'has no operator' in rules(default_filter('ready?&a=1')).stderr


def with_topic(topic):
    return {
        'this rule protects none of them': {'rules': [{'name': 'a', 'topic': topic, 'read': 'FALSE'}]},
        'none of them gets this filter': default_filter('changed', topic),
        'none of them is decoded': {'formats': [{'topic': topic, 'format': 'sparkplug'}]},
    }


def test_several_topics():
    for topic in 'plant/a, plant/b', 'plant/1,plant/2', 'a,b', 'plant/+/a, plant/+/b':
        for effect, config in with_topic(topic).items():
            result = rules(config)
            assert result.returncode == 0 and effect in result.stderr, result
    for config in with_topic('a/#, b/#').values():
        result = rules(config)
        assert result.returncode == 2 and 'give each an entry of its own' in result.stderr, result
    for config in with_topic('geo/52.5,13.4/#').values():
        assert rules(config).stderr == '', config


def test_a_comma_stays_part_of_the_topic():
    config = with_topic('a,b')['this rule protects none of them']
    assert [rules(config, '--topic', topic).returncode for topic in ('a', 'a,b')] == [0, 1]


# ---- filters ----


def test_two_values_in_any_order():
    for text in (
        '.action=single&.battery>5&.action=double',
        '.a=1&.b=1&.a=1.0&.b=2',
        '$topic[1]=a&.b=1&$topic[1]=b',
        "sql:k = 'a' AND .b > 1 AND k = 'b'",
    ):
        result = run('check', text)
        assert result.returncode == 0 and result.stderr.count('cannot have two values') == 1, result
    for text in '.a=1&.b=2&.a=1.0', 'k=a&.b=1&k=b', '.z[*]=a&.b=1&.z[*]=b', 'sql:".a" = 1 AND .a = 2':
        assert 'two values' not in run('check', text).stderr, text


def said(text, *payloads):
    return run('grep', text, text=''.join(f't {json.dumps(payload)}\n' for payload in payloads)).stderr


PARTS = {'parts': {'pump': {'want': 1, 'temp': 90}}}


def test_elements_of_an_object():
    for text in 'sql:.parts[*].want IS NOT NULL', '.parts[*].temp>80', '.on=1&.parts[*].temp>80':
        for payloads in [PARTS], [{'on': 1}, PARTS | {'on': 0}, {'on': 1}]:
            assert said(text, *payloads).count('.parts is an object, not a list') == 1, f'{text} on {payloads}'
    assert 'the payload is an object' in said('[*].temp>80', PARTS['parts'])


def test_an_object_beside_lists():
    for text in 'sql:.parts[*].want IS NOT NULL', '.parts[*].want>0':
        for parts in [], [{'want': 1}]:
            assert said(text, PARTS, {'parts': parts}) == '', text
    assert 'object' not in said('sql:.e[*].v = 1 OR .e.v = 1', {'e': {'v': 2}})
    assert 'object' not in said('[*].v>1', {'device': {'id': 1}, 'state': 'ON'}, {})


# ---- tables ----


def table(text, *rows, separator=';'):
    """The count, and the notes other than that on the columns."""
    lines = [('time', 'power', 'temp'), *((f'2026-03-04 08:0{i}:00', *row) for i, row in enumerate(rows))]
    result = run('grep', '-c', text, text=''.join(separator.join(line) + '\n' for line in lines))
    return int(result.stdout), [line for line in result.stderr.splitlines() if 'is read as the time' not in line]


def test_a_point_beside_decimal_commas():
    for text, rows, count, line in (
        ('.power>1000', [('950', '21,5'), ('1.250', '21,5'), ('1.300', '21,5')], 0, 3),
        ('.power>900', [('1.250', '21'), ('950', '21,5')], 1, 2),
        ('.power>1000', [('" 1.250"', '21,5')], 0, 2),
        ('changed:.power&by:100', [('950', '21,5'), ('1.250', '21')], 2, 3),
    ):
        n, notes = table(text, *rows)
        assert n == count and len(notes) == 1 and f'line {line}: the point in "1.250"' in notes[0], (text, notes)


def test_points_that_are_no_separators():
    for text, rows in (
        ('.power>0', [('1.250', '21.5')]),
        ('.power>0', [('1,250', '21,5')]),
        ('.power>0', [('0.250', '21,5'), ('1.25', '21,5'), ('1250.000', '21,5')]),
        ('.temp>0', [('1.250', '21,5')]),
    ):
        assert table(text, *rows) == (len(rows), []), rows
    result = run('grep', '.ip!=x', text='topic;ip;temp\na;192.168.100.200;21,5\n')
    assert result.returncode == 0 and 'point' not in result.stderr, result


def test_a_decimal_comma_whose_digits_are_in_the_time():
    for row in '04.03.2026 08:00:00;3,202;21,5', '2026-03-04 08:00:01.250;1,250;21,5':
        result = run('grep', '.volts>1', text=f'time;volts;temp\n{row}\n')
        assert result.returncode == 0 and 'point' not in result.stderr, result


def test_a_point_in_another_file(tmp_path):
    for name, power in ('a', '1.250'), ('b', '1,5'):
        (tmp_path / name).write_text(f'time;power;on\n2026-03-04 08:00:00;{power};1\n')
    assert 'point' not in run('grep', '.power>1', str(tmp_path / 'a'), str(tmp_path / 'b')).stderr.replace(
        str(tmp_path), ''
    )


def test_a_column_of_true_and_false():
    rows = [('', '1'), ('False', '1'), ('True', '1')]
    for text in '.power=True', '.power!=False', "sql:.power = 'True'":
        assert table(text, *rows, separator=',') == (1, []), text
    assert run('match', '.run=True', '--payload', '{"run":"True"}').stderr == ''


def test_true_in_another_letter_case_keeps_its_note():
    for text, cells in ('.power=True', ['false', 'true']), ('.power=TRUE', ['True']), ('.power=True', ['7']):
        count, notes = table(text, *((cell, '1') for cell in cells), separator=',')
        assert count == 0 and len(notes) == 1 and notes[0].endswith('write sql:.power = TRUE'), notes
    assert 'quotes are part of the value' in ''.join(table('.power=True&.temp="1"', ('True', '1'))[1])
