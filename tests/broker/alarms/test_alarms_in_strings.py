# SPDX-License-Identifier: BSD-3-Clause
"""An alarm with [json] or [] judges the member that it compares. A string that is not JSON shows no recovery."""

from json import dumps

import pytest
from incidents import Site

OTHER_LINES = ['[INFO] started', 'started', '{"level":"in', '', 'unavailable']

# Each condition, the payload for a string, and the JSON of a fault and of a healthy report.
IN_FIELD, IN_LIST = (lambda text: {'log': text}), (lambda text: {'r': [{'id': 7, 'log': text}]})
ERROR, INFO = {'level': 'error'}, {'level': 'info'}
ALARMS = [
    ('.log[json].level=error', IN_FIELD, ERROR, INFO),
    ("sql:LOWER(.log[json].level) = 'error'", IN_FIELD, ERROR, INFO),
    ('sql:.log[json].err IS NOT NULL', IN_FIELD, {'err': 1, 't': 1}, {'t': 1}),
    ('sql:EXISTS(.log[json].err)', IN_FIELD, {'err': 1, 't': 1}, {'t': 1}),
    ('.log[json].errors[*]=jam', IN_FIELD, {'errors': ['jam']}, {'errors': []}),
    ('.log[json][*]=jam', IN_FIELD, ['jam'], []),
    ('sql:.log[json][*].err IS NOT NULL', IN_FIELD, [{'err': 1}], [{'t': 1}]),
    ('sql:.s[][json].err IS NOT NULL', lambda text: {'s': {'p': text, 'count': 1}}, {'err': 1}, {'t': 1}),
    ('.r[*].log[json].level=error', IN_LIST, ERROR, INFO),
    ('sql:.r[id:7].log[json].err IS NOT NULL', IN_LIST, {'err': 1, 't': 1}, {'t': 1}),
    ('sql:ANY(.r[*].log[json].err IS NOT NULL)', IN_LIST, {'err': 1, 't': 1}, {'t': 1}),
    ('$payload[json].level=error', dumps, ERROR, INFO),
]


@pytest.mark.parametrize('selector', ['', 'where:$payload_bytes>0&'])
@pytest.mark.parametrize('condition, wrap, fault, healthy', ALARMS, ids=[row[0] for row in ALARMS])
def test_other_lines_cancel_no_wait_and_resolve_nothing(condition, wrap, fault, healthy, selector):
    site = Site(f't/1?becomes:5s&resolve&{selector}{condition}')
    others = [wrap(line) for line in OTHER_LINES]
    site.say(wrap(dumps(fault)), *others)
    assert site.hear(after_s=6) == ['firing A']
    site.say(*others, wrap(dumps(fault)))
    assert site.hear(after_s=6) == []
    site.say(wrap(dumps(healthy)))
    assert site.hear() == ['recovered A']
    site.say(wrap(dumps(fault)))
    assert site.hear(after_s=6) == ['firing B']


@pytest.mark.parametrize('condition, wrap', [('.s[]=fault', lambda value: value), ('.s[json].p=fault', dumps)])
@pytest.mark.parametrize('instead', ['unavailable', {'error': 'timeout'}])
def test_no_reading_in_the_member_resolves_nothing(condition, wrap, instead):
    site = Site(f't/1?becomes&resolve&{condition}')
    site.say({'s': wrap({'p': 'fault'})}, {'s': wrap({'p': instead})})
    assert site.hear() == ['firing A']
    site.say({'s': wrap({'p': 'ok'})})
    assert site.hear() == ['recovered A']


@pytest.mark.parametrize('condition', ['sql:.s[].err IS NOT NULL', 'sql:ANY(.s[].err IS NOT NULL)'])
def test_members_that_are_no_reports_do_not_show_that_a_field_is_gone(condition):
    site = Site(f't/1?becomes&resolve&{condition}')
    site.say({'s': {'p': {'err': 1, 't': 1}}}, {'s': {'p': 'unavailable'}}, {'s': {'error': 'timeout', 'code': 5}})
    site.say({'s': {'p': 'unavailable', 'q': None}})
    assert site.hear() == ['firing A']
    site.say({'s': {'p': {'t': 1}, 'count': 1}})
    assert site.hear() == ['recovered A']


# The path in a member, a member with a fault, one without a reading, and a healthy one.
IN_MEMBERS = [
    ('.motor.err', {'motor': {'err': 1}}, {'motor': 'unavailable'}, {'motor': {'t': 1}}),
    ('.error.code', {'error': {'code': 5}}, {'error': 'timeout'}, {'error': None}),
    ('.faults[*]', {'faults': [1]}, 'unavailable', {'faults': []}),
    ('.faults[*]', {'faults': [1]}, {'faults': 'E42'}, {'faults': ''}),
    ('.faults[*]', {'faults': [1]}, {'faults': {'code': 42}}, {'faults': {}}),
    ('.l[*].err', {'l': [{'err': 1}]}, {'l': [float('nan')]}, {'l': [None]}),
    ('.l[*].err', {'l': [{'err': 1}]}, {'l': 'unavailable'}, {'l': [{'t': 1}]}),
    ('.l[*].err', {'l': [{'err': 1}]}, {'l': ['unavailable']}, {'l': ['ok']}),
    ('.l[*].err', {'l': [{'err': 1}]}, {'l': ['offline', 'nan']}, {'l': ['offline', {'err': None}]}),
    ('.m[].err', {'m': {'a': {'err': 1}}}, {'m': 'unavailable'}, {'m': {}}),
    (".l[n:'x'].err", {'l': [{'n': 'x', 'err': 1}]}, {'l': 'unavailable'}, {'l': [{'n': 'x'}]}),
]


@pytest.mark.parametrize('member', ['.s.p', '.s[]'])
@pytest.mark.parametrize('path, fault, no_reading, healthy', IN_MEMBERS)
def test_only_a_report_shows_that_a_field_of_a_member_is_gone(member, path, fault, no_reading, healthy):
    site = Site(f't/1?becomes&resolve&sql:{member}{path} IS NOT NULL')
    site.say({'s': {'p': fault, 'count': 1}}, {'s': {'p': no_reading, 'count': 1}}, {'s': {'p': no_reading}})
    assert site.hear() == ['firing A']
    site.say({'s': {'p': healthy, 'count': 1}})
    assert site.hear() == ['recovered A']


@pytest.mark.parametrize('step', ['[]', '[*]'])
def test_a_reading_in_one_field_of_any_resolves_beside_a_word(step):
    site = Site(f't/1?becomes&resolve&sql:ANY(.s{step}.t > 30 AND .s{step}.ack.by IS NULL)')
    site.say({'s': [{'t': 40, 'ack': 'unknown'}]}, {'s': [{'t': 20, 'ack': 'unknown'}]})
    assert site.hear() == ['firing A', 'recovered A']


def test_a_healthy_word_in_place_of_a_nested_list_can_be_named():
    site = Site("t/1?becomes&resolve&sql:.s[*].errors[*] IS NOT NULL AND ANY(.s[*].errors <> 'none')")
    site.say({'s': [{'errors': ['jam']}, {'errors': 'none'}]}, {'s': [{'errors': 'jam'}, {'errors': 'none'}]})
    assert site.hear() == ['firing A']
    site.say({'s': [{'errors': 'none'}, {'errors': 'none'}]})
    assert site.hear() == ['recovered A']


def test_a_word_resolves_an_alarm_that_also_compares_the_member_itself():
    site = Site("t/1?becomes&resolve&sql:ANY(.s[] = 'fault' OR .s[].err IS NOT NULL)")
    site.say({'s': {'p': 'fault'}}, {'s': {'p': 'ok'}})
    assert site.hear() == ['firing A', 'recovered A']


def test_no_reading_in_a_part_does_not_show_that_a_part_of_it_is_gone():
    site = Site("t/1?becomes&resolve&sql:SPLIT_PART(SPLIT_PART(.s, ';', 2), ':', 2) IS NOT NULL")
    site.say({'s': 'a;pump:jam'}, {'s': 'a;unavailable'})
    assert site.hear() == ['firing A']
    site.say({'s': 'a;pump'})
    assert site.hear() == ['recovered A']


def test_where_reads_inside_a_string():
    site = Site('t/1?becomes&resolve&where:.m[json].kind=temp&.m[json].v>30')
    site.say({'m': dumps({'kind': 'temp', 'v': 35})}, {'m': dumps({'kind': 'battery', 'v': 20})})
    assert site.hear() == ['firing A']
    site.say({'m': dumps({'kind': 'temp', 'v': 20})})
    assert site.hear() == ['recovered A']


def test_a_number_is_json_but_no_report():
    site = Site('t/1?becomes:5s&resolve&sql:.log[json].err IS NOT NULL')
    site.say({'log': dumps({'err': 1})}, {'log': '42'})
    assert site.hear(after_s=6) == ['firing A']
