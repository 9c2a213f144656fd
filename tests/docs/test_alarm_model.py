# SPDX-License-Identifier: BSD-3-Clause
"""Each example of docs/reference/how-an-alarm-works.md, on a real broker."""

import json

import manual
import pytest
from plugin_broker import PluginBroker
from stopped_clocks import MONOTONIC, WALL_AHEAD


class Will(str):
    pass


class Old(dict):
    """A report whose field `ts` is this many seconds before the broker's clock."""


class Site:
    """A broker, and one device on its own topic for each alarm."""

    def __init__(self):
        self.broker = PluginBroker()
        self.n_alarms = 0

    def watch(self, expression):
        self.n_alarms += 1
        self.topic = f'device/{self.n_alarms}'
        self.client = self.broker.add_client(f'pager{self.n_alarms}', f'{self.topic}?{expression}')

    def play(self, *events):
        """A number is minutes that pass. Returns what the client gets: a state, a reason, or 'alarm' without `resolve`."""
        for event in events:
            if isinstance(event, int):
                self.broker.wait(60 * event + 1)
            elif isinstance(event, Will):
                self.broker.add_client('device', will=(self.topic, event.encode(), 1, 0), expiry_s=0).drop()
            else:
                self.broker.publisher.publish(self.topic, self.text_of(event).encode())
        self.broker.settle()
        marks = [message.properties for message in self.client.messages()]
        return [mark.get(b'alarm_reason', mark.get(b'alarm_state', b'alarm')).decode() for mark in marks]

    def text_of(self, event):
        if isinstance(event, Old):
            times_ms = self.broker.clocks.times_ms
            event = event | {'ts': (times_ms[MONOTONIC] + times_ms[WALL_AHEAD]) // 1000 - event['ts']}
        return event if isinstance(event, str) else json.dumps(event)


def rows_of(table):
    return [[cell.strip() for cell in line.split('|')[1:-1]] for line in table.splitlines()[2:]]


def pairs_of(name):
    """Each table, with the line above it."""
    blocks = manual.examples(name)
    return [pytest.param(line, table, id=line.strip()) for line, table in zip(blocks[::2], blocks[1::2], strict=True)]


@pytest.mark.parametrize('expression, table', pairs_of('alarm-story'))
def test_story(expression, table):
    site = Site()
    site.watch(expression.strip())
    now = 0
    for minute, published, wanted, _ in rows_of(table):
        if int(minute) > now + 1:
            assert site.play(int(minute) - now - 1) == [], f'before minute {minute}'
        payloads = map(Will if published.startswith('the will') else str, manual.code_spans(published))
        assert site.play(min(int(minute) - now, 1), *payloads) == manual.code_spans(wanted), f'minute {minute}'
        now = int(minute)


def effects_of(site, condition, fault, report):
    """Whether the report re-arms, cancels a wait, and resolves."""
    site.watch(f'becomes&{condition}')
    assert site.play(fault) == ['alarm']
    rearms = site.play(report, fault) == ['alarm']
    site.watch(f'becomes:1m&resolve&{condition}')
    cancels = site.play(fault, report, 1) == []
    site.watch(f'becomes&resolve&{condition}')
    assert site.play(fault) == ['firing']
    return [rearms, cancels, site.play(report) == ['recovered']]


@pytest.mark.parametrize('sentence, table', pairs_of('alarm-evidence'))
def test_evidence(sentence, table):
    site = Site()
    (fault,) = manual.code_spans(sentence)
    for condition, report, *answers in rows_of(table):
        effects = effects_of(site, condition.strip('`'), fault, report.strip('`'))
        assert effects == [answer == 'yes' for answer in answers[:3]], (condition, report)


# Further cases of the rules in "Special messages": a condition, a fault, a report, and its effects.
SPECIAL = [
    ('.count=0', '{"count":0}', '{"count":{"a":1}}', [True, True, False]),
    ('.t>30', '{"t":40}', '{"t":"open"}', [False, False, False]),
    ('.on=true', '{"on":true}', '{"on":"nan"}', [False, False, False]),
    ('$payload=0&$payload!=unavailable', '0', 'unavailable', [True, True, True]),
]


def test_special_messages():
    site = Site()
    found = [(*example, effects_of(site, *example)) for *example, _ in SPECIAL]
    assert found == SPECIAL


@pytest.mark.parametrize('options', ['', 'partial&', 'where:.on=true&'])
@pytest.mark.parametrize(
    'condition, spelt_out, fault',
    [
        ('.c IS NOT DISTINCT FROM 7', '.c IS NOT NULL AND .c = 7', 7),
        ('7 IS NOT DISTINCT FROM .c', '.c IS NOT NULL AND .c = 7', 7),
        ('NOT (.c IS DISTINCT FROM 7)', '.c IS NOT NULL AND .c = 7', 7),
        ('.c IS NOT DISTINCT FROM TRUE', '.c IS NOT NULL AND .c = TRUE', True),
        (".c IS NOT DISTINCT FROM 'jam'", ".c IS NOT NULL AND .c = 'jam'", 'jam'),
        ('.c IS NOT DISTINCT FROM .limit', '.c IS NOT NULL AND .c = .limit', 7),
    ],
)
def test_not_distinct_weighs_a_report_as_its_long_form_does(options, condition, spelt_out, fault):
    def report(**fields):
        return json.dumps({'on': True, 'limit': 7} | fields)

    site = Site()
    values = [0, False, 'ok', None, [7], {'v': 7}, [], 'unavailable', 'unknown', 'nan', 'inf', 'offline']
    for text in [report(c=value) for value in values] + [report(), report(battery=9)]:
        found, wanted = (
            effects_of(site, f'{options}sql:{sql}', report(c=fault), text) for sql in (condition, spelt_out)
        )
        assert found == wanted, text


@pytest.mark.parametrize(
    'words, effects',
    [
        ('unavailable Unknown nan -nan', [False, False, False]),
        ('inf -Infinity ovf', [True, False, False]),
        ('OFFLINE null', [True, True, False]),
    ],
)
def test_words_that_are_not_readings(words, effects):
    site = Site()
    for word in words.split():
        assert effects_of(site, '.code=7', {'code': 7}, {'code': word}) == effects, word
        assert effects_of(site, '.state=jam', {'state': 'jam'}, {'state': word}) == [True, True, False], word


@pytest.mark.parametrize('value', [None, 'offline', 'unavailable', 'ovf'])
def test_a_missing_reading_is_a_new_value_only_without_resolve_and_while(value):
    site = Site()
    for options, wanted in ('', []), ('&resolve', ['firing']), ('&while&.on=true', ['alarm']):
        site.watch(f'silent:15m&changed:.t{options}')
        assert site.play({'on': True, 't': 7}, 10, {'on': True, 't': value}, 5) == wanted, options


def test_an_alarm_in_doubt_keeps_its_id_only_with_a_time():
    site = Site()
    site.watch('becomes&resolve&.t>30')
    assert site.play({'t': 40}) == ['firing']
    assert site.play({'t': None}, {'t': 40}) == ['firing', 'replaced']
    site.watch('becomes:1m&resolve&.t>30')
    assert site.play({'t': 40}, 1) == ['firing']
    assert site.play({'t': None}, {'t': 40}) == []
    assert site.play(1) == ['firing']


def test_the_next_fault_after_a_firmware_update_gets_a_new_id():
    site = Site()
    site.watch('becomes:1m&resolve&.faults[*]=40')
    assert site.play({'t': 1, 'faults': [40]}, 1) == ['firing']
    assert site.play({'t': 2, 'fw': 2}) == []
    assert site.play({'t': 3, 'fw': 2, 'faults': [40]}, 1) == ['firing', 'replaced']


def tags(**values):
    return {'tags': [{'n': name, 'v': value} for name, value in values.items()]}


OFFLINE = Will('{"state":"offline"}')
# For each recipe, steps of events and what the client then gets.
RECIPES = {
    'becomes&by:2&resolve&where:sql:.t BETWEEN -100 AND 100&.t>55': [
        ([{'t': 999}], []),
        ([{'t': 60}], ['firing']),
        ([{'t': -999}, {'t': None}, {'battery': 9}, {'t': 54}, {'t': 60}], []),
        ([{'t': 53}], ['recovered']),
    ],
    'becomes&resolve&where:sql:.defrost IS NOT TRUE&.t>-10': [
        ([{'t': 5, 'defrost': True}], []),
        ([{'t': 5}], ['firing']),
        ([{'t': -18}], ['recovered']),
        ([{'t': 5, 'defrost': False}], ['firing']),
    ],
    'becomes&resolve&where:sql:AGE(.ts) < 300 OR .t > 55&.t>55': [
        ([Old(ts=3600, t=60)], ['firing']),
        ([Old(ts=3600, t=20), {'ts': 0, 't': 20}], []),
        ([Old(ts=240, t=20)], ['recovered']),
    ],
    'becomes:5m&resolve&where:sql:AGE(.ts) < 300&.t>55': [
        ([Old(ts=3600, t=60), {'ts': 0, 't': 60}, 6], []),
        ([Old(ts=1, t=60), 6], ['firing']),
        ([Old(ts=3600, t=20)], []),
        ([Old(ts=240, t=20)], ['recovered']),
    ],
    'silent:15m&resolve&where:sql:AGE(.ts) < 300': [
        ([Old(ts=1, t=20), 10, {'ts': 0, 't': 20}], []),
        ([5], ['firing']),
        ([Old(ts=1, t=20)], ['recovered']),
    ],
    'becomes&resolve&where:sql:.power IS NOT NULL&.faults[*]=40': [
        ([{'state': 'run', 'power': 0, 'faults': [40]}], ['firing']),
        ([{'state': 'sleep'}, {'state': 'run', 'power': None}], []),
        ([{'state': 'run', 'power': 500, 'firmware': 2}], ['recovered']),
    ],
    'silent:15m&resolve&while&where:.state!=offline&.state!=sleep': [
        ([{'state': 'run'}, 10, {'rssi': -60}, 5], ['firing']),
        ([{'state': 'run'}], ['recovered']),
        ([{'state': 'run'}, {'state': 'sleep'}, OFFLINE, 600], []),
        ([{'state': 'run'}, OFFLINE, 15], ['firing']),
        ([{'state': 'run'}], ['recovered']),
    ],
    'becomes:5m&where:.state!=offline&.state=jam': [
        ([{'state': 'jam'}, {'state': 'run'}, 5], []),
        ([{'state': 'jam'}, OFFLINE, 5], ['alarm']),
    ],
    'becomes&resolve&where:.type=status&sql:.fault IS NOT NULL AND .fault = TRUE': [
        ([{'type': 'status', 'fault': True}], ['firing']),
        ([{'type': 'battery'}], []),
        ([{'type': 'status', 'firmware': 2}], ['recovered']),
        ([{'type': 'status', 'fault': True}], ['firing']),
        ([{'type': 'status', 'fault': None}], ['recovered']),
    ],
    'becomes&resolve&per:.id&where:.type=temp&.value>30': [
        ([{'id': 5, 'type': 'temp', 'value': 35}], ['firing']),
        ([{'id': 6, 'type': 'temp', 'value': 20}, {'id': 5, 'type': 'battery', 'value': 20}], []),
        ([{'id': 6, 'type': 'temp', 'value': 35}], ['firing']),
        ([{'id': 5, 'type': 'temp', 'value': 20}], ['recovered']),
    ],
    'becomes&resolve&where:.id=5&.value>30': [
        ([{'id': 6, 'value': 35}], []),
        ([{'id': 5, 'value': 35}], ['firing']),
        ([{'id': 6, 'value': 20}], []),
        ([{'id': 5, 'value': 20}], ['recovered']),
    ],
    'becomes&resolve&partial&.tags[n:Temp].v>80': [
        ([tags(Temp=90, Speed=1)], ['firing']),
        ([tags(Speed=2), tags(Temp=91)], []),
        ([tags(Speed=3, Temp=70)], ['recovered']),
    ],
}


@pytest.mark.parametrize('recipe', [block.strip() for block in manual.examples('alarm-recipe')])
def test_recipe(recipe):
    site = Site()
    site.watch(recipe)
    for events, wanted in RECIPES[recipe]:
        assert site.play(*events) == wanted, events


def test_the_recipes_are_needed():
    """What the page says goes wrong without them."""
    site = Site()
    site.watch('becomes:5m&.state=jam')
    assert site.play({'state': 'jam'}, OFFLINE, 5) == []
    site.watch('becomes:5m&resolve&.state=jam')
    assert site.play({'state': 'jam'}, OFFLINE, 5) == ['firing']
    site.watch('becomes&.fault=true')
    assert site.play({'t': 1, 'fault': True}, {'t': 2}, {'t': 3, 'fault': True}) == ['alarm']
    site.watch('becomes&.tags[n:Temp].v>80')
    assert site.play(tags(Temp=90), tags(Speed=2), tags(Temp=91)) == ['alarm', 'alarm']
    site.watch('becomes&resolve&.tags[n:Temp].v>80')
    assert site.play(tags(Temp=90)) + site.play(tags(Speed=2)) == ['firing', 'recovered']
