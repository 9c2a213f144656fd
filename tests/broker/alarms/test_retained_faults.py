# SPDX-License-Identifier: BSD-3-Clause
"""Under an OR, retained messages hide no fault: neither each other's, nor a later one."""

import pytest
from incidents import Site

HOUSE = 'd/%2B?{}&per:$topic[0]&sql:.leak = TRUE OR .smoke = TRUE'
EITHER = 't/1?{}&resolve&sql:.t > 20 OR .u > 20'


def house_with_two_faults(options, leak, smoke):
    site = Site(lines='plugin_opt_retained filter\n')
    site.say(leak, topic='d/a', retain=True)
    site.say(smoke, topic='d/b', retain=True)
    site.pager.subscribe(HOUSE.format(options), 1)
    return site


@pytest.mark.parametrize('first, second', [('leak', 'smoke'), ('smoke', 'leak')])
@pytest.mark.parametrize('options', ['becomes', 'becomes&partial', 'becomes:1m'])
def test_an_incident_of_two_retained_faults_ends_with_the_second(options, first, second):
    site = house_with_two_faults(options + '&resolve', {'leak': True}, {'smoke': True})
    heard = site.hear(after_s=61)
    assert heard == (['firing A'] if '1m' in options else ['firing A', 'firing B', 'replaced A'])
    site.say({first: False}, topic='d/c')
    assert site.hear() == []
    site.say({second: False}, topic='d/c')
    assert site.hear() == ['recovered A' if '1m' in options else 'recovered B']


def test_both_retained_faults_arrive_once():
    site = house_with_two_faults('becomes', {'leak': True}, {'smoke': True})
    assert sorted(site.hear()) == ['{"leak": true}', '{"smoke": true}']
    site.pager.subscribe(HOUSE.format('becomes'), 1)
    assert site.hear() == []


def test_a_retained_message_takes_back_no_fault_of_another_topic():
    """Nobody knows which of the two is newer."""
    site = house_with_two_faults('becomes&resolve', {'leak': True, 'smoke': False}, {'leak': False, 'smoke': True})
    assert site.hear() == ['firing A', 'firing B', 'replaced A']
    site.say({'smoke': False}, topic='d/b')
    assert site.hear() == []


@pytest.mark.parametrize('report', [{'leak': True, 'smoke': False}, {'smoke': False}])
def test_a_live_report_outdates_the_retained_fault(report):
    site = house_with_two_faults('becomes&resolve', {'leak': True}, {'smoke': True})
    site.say(report, topic='d/b')
    site.hear()
    site.pager.subscribe(HOUSE.format('becomes&resolve'), 1)
    site.say({'leak': False}, topic='d/a')
    assert site.hear() == ['firing B', 'recovered B']


@pytest.mark.parametrize('restarts', [False, True])
@pytest.mark.parametrize('options', ['becomes:1m', 'becomes&partial'])
def test_an_outdated_retained_fault_hides_no_later_one(options, restarts):
    text = EITHER.format(options)
    site = Site(text)
    site.say({'t': 0, 'u': 25}, retain=True)
    site.hear(after_s=61)
    site.say({'t': 25, 'u': 0})
    assert site.hear(after_s=61) == ['firing B', 'replaced A']
    site.come_back(text) if restarts else site.pager.subscribe(text.replace('20', '21'), 1)
    if 'partial' in options:
        site.say({'t': 25})
    assert set(site.hear(after_s=61)) <= {'firing B'}
    site.say({'u': 26} if 'partial' in options else {'t': 25, 'u': 26})
    assert site.hear(after_s=61) == ['firing C', 'replaced B']


def test_a_current_retained_fault_starts_no_second_incident():
    text = EITHER.format('becomes:1m')
    site = Site(text)
    site.say({'t': 25, 'u': 25}, retain=True)
    assert site.hear(after_s=61) == ['firing A']
    site.come_back(text)
    heard = site.hear(after_s=61)
    site.say({'t': 26, 'u': 26}, retain=True)
    assert set(heard + site.hear(after_s=61)) == {'firing A'}
