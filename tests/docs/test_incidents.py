# SPDX-License-Identifier: BSD-3-Clause
"""The examples and statements of docs/how-to/incidents.md, on a broker with the recommended configuration."""

import getopt
import json
import shlex

import manual
import pytest
from plugin_broker import ALLOW_ALL, CONTROL, PluginBroker

OPTIONS = dict(getopt.getopt(shlex.split(manual.example('incident-client'))[1:], 'V:q:ci:F:t:')[0])
FREEZERS = OPTIONS['-t']
RETAIN_HANDLING_NEVER = 0x20


def table_rows(name):
    return [[cell.strip(' `') for cell in line.split('|')[1:-1]] for line in manual.example(name).splitlines()[2:]]


class Site:
    """A broker and one pager. Messages read as 'firing A' or 'recovered A': IDs get letters as they appear."""

    def __init__(self, subscription=FREEZERS):
        self.broker = PluginBroker(CONTROL, acl=ALLOW_ALL, store_lines=manual.recommended_lines())
        self.subscription, self.letters = subscription, {}
        self.connect()
        self.broker.save()

    def connect(self, **options):
        self.pager = self.broker.add_client(OPTIONS['-i'], self.subscription, qos=int(OPTIONS['-q']), **options)

    def restart(self, crashes=False):
        self.broker.restart(crashes)
        self.connect()

    def report(self, payload, device=1, **options):
        text = payload if isinstance(payload, str) else json.dumps(payload)
        self.broker.publisher.publish(f'freezer/{device}', text.encode(), **options)

    def die(self, will):
        self.broker.add_client('device', will=('freezer/1', will.encode(), 1, 0), expiry_s=0).drop()

    def hear(self, pager=None):
        self.broker.settle()
        words = []
        for message in (pager or self.pager).messages():
            marks = {name.decode(): value.decode() for name, value in message.properties.items()}
            assert (marks['alarm_state'] == 'resolved') == ('alarm_reason' in marks)
            letter = self.letters.setdefault(marks['alarm_id'], chr(ord('A') + len(self.letters)))
            words.append(f'{marks.get("alarm_reason", marks["alarm_state"])} {letter}')
        return words


def test_the_first_subscription():
    assert OPTIONS['-V'] == '5' and '-c' in OPTIONS
    site = Site()
    for reading, heard in (-9, ['firing A']), (-8, []), (None, []), (-17, ['recovered A']), (-9, ['firing B']):
        site.report({'t': reading})
        assert site.hear() == heard, reading


# ---- recipes ----

# What a device sends during the fault, which must open and keep one incident; and the reports that each must close it.
# Numbers are seconds that pass.
STORIES = {
    'becomes:5m&by:2&resolve&.t>-10': ([{'t': -9}, 301, {'t': -11}, {'t': None}, {'t': -9}, 301], [{'t': -12}]),
    'becomes:10m&resolve&.contact=false': ([{'contact': False}, 601, {'battery': 90}], [{'contact': True}]),
    'becomes&resolve&sql:.trapped IS NOT NULL AND .trapped = TRUE': (
        [{'floor': 3, 'trapped': True}, {'battery': 90}],
        [{'floor': 3}, {'floor': 3, 'trapped': None}, {'floor': 3, 'trapped': False}],
    ),
    'becomes&resolve&sql:.faults IS NOT NULL AND .faults[*] = 40': (
        [{'floor': 3, 'faults': [40]}, {'floor': 3, 'faults': [7, 40]}, {'battery': 90}],
        [{'floor': 3}, {'floor': 3, 'faults': None}, {'floor': 3, 'faults': []}, {'floor': 3, 'faults': [7]}],
    ),
    'silent:15m&resolve': ([{'t': -18}, 901], [{'t': -18}]),
    'silent:10m&changed:.wh&resolve&while&.state=Charging': (
        [{'wh': 1, 'state': 'Charging'}, 601, {'wh': 1, 'state': 'Charging'}, {'wh': None, 'state': 'Charging'}],
        [{'wh': 2, 'state': 'Charging'}, {'wh': 1, 'state': 'Idle'}],
    ),
}


@pytest.mark.parametrize('recipe', sorted({*STORIES, *(row[1] for row in table_rows('incident-recipes'))}))
@pytest.mark.parametrize('interruption', ['nothing', 'restart', 'crash'])
def test_only_a_recovery_closes_the_incident_of_a_recipe(recipe, interruption):
    site = Site(f'freezer/%2B?{recipe}')
    fault, recoveries = STORIES[recipe]
    for letter, recovery in zip('ABCD', recoveries):
        site.report('', retain=True)
        for event in fault:
            site.broker.wait(event) if isinstance(event, int) else site.report(event)
        assert set(site.hear()) == {f'firing {letter}'}
        site.broker.save()
        if interruption != 'nothing':
            site.restart(crashes=interruption == 'crash')
        site.report('unavailable')
        site.die('offline')
        site.die(json.dumps(recovery))
        assert set(site.hear()) <= {f'firing {letter}'}
        site.report(recovery)
        assert site.hear() == [f'recovered {letter}'], recovery


# ---- reasons ----


def test_a_fault_that_returns_after_null_replaces_its_id():
    site = Site()
    for value in -9, None, -9:
        site.report({'t': value})
    assert site.hear() == ['firing A', 'firing B', 'replaced A']
    site.report('', retain=True)
    assert site.hear() == ['retired B']


def test_a_new_threshold_keeps_the_ids_of_faults_that_satisfy_it():
    site = Site()
    site.report({'t': -1}, device=1)
    site.report({'t': -9}, device=2)
    assert site.hear() == ['firing A', 'firing B']
    site.pager.subscribe(FREEZERS.replace('-10', '-5'), 1)
    assert set(site.hear()) == {'firing A', 'edited B'}
    site.pager.subscribe(FREEZERS.replace('.t>', '.typo>'), 1)
    assert site.hear() == ['edited A']


def test_the_edit_of_a_prefix_leaves_one_incident_open():
    old, new = '?becomes&resolve&.t>-10/freezer/+', '?becomes&resolve&.t>-5/freezer/+'
    site = Site(old)
    site.report({'t': -1}, retain=True)
    site.pager.subscribe(new, 1)
    site.pager.unsubscribe(old)
    last_words = {letter: word for word, letter in map(str.split, site.hear())}
    (letter,) = [letter for letter, word in last_words.items() if word == 'firing']
    site.report({'t': -18}, retain=True)
    assert site.hear() == [f'recovered {letter}']


# ---- what is open ----


def test_a_subscribe_repeats_the_open_incidents_and_disturbs_no_timer():
    site = Site('freezer/%2B?silent:15m&resolve')
    site.report({'t': -18}, device=1)
    site.broker.wait(600)
    site.report({'t': -18}, device=2)
    site.broker.wait(301)
    assert site.hear() == ['firing A']
    site.pager.subscribe(site.subscription, 1 | RETAIN_HANDLING_NEVER)
    assert site.hear() == []
    site.pager.subscribe(site.subscription, 1)
    assert site.hear() == ['firing A']
    site.broker.wait(600)
    assert site.hear() == ['firing B']
    assert [site.letters[row['id']] for row in site.broker.control('listAlarms')['alarms']] == ['A', 'B']


@pytest.mark.parametrize('event', ['unsubscribe', 'clean start'])
def test_an_incident_gets_no_end_without_its_subscription(event):
    site = Site()
    site.report({'t': -9})
    assert site.hear() == ['firing A']
    if event == 'unsubscribe':
        site.pager.unsubscribe(FREEZERS)
    site.connect(clean_start=event == 'clean start')
    for value in -9, -18:
        site.report({'t': value})
    assert site.hear() == ['firing B', 'recovered B']


# ---- variations ----


def test_two_pagers_get_the_same_id():
    site = Site()
    second = site.broker.add_client('second', FREEZERS)
    site.report({'t': -9})
    assert site.hear() == site.hear(second) == ['firing A']


def test_an_unchanged_retained_heartbeat_closes_late():
    site = Site('freezer/%2B?silent:15m&resolve')
    site.report('online', retain=True)
    site.broker.wait(901)
    site.report('online', retain=True)
    assert site.hear() == ['firing A']
    for _ in range(2):
        site.broker.wait(600)
        site.report('online', retain=True)
    assert site.hear() == ['recovered A']
