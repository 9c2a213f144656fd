# SPDX-License-Identifier: BSD-3-Clause
"""Alarms on Sparkplug metrics respect their quality, and ignore commands."""

import pytest
from incidents import Site
from proto_wire import f
from sparkplug_wire import FORMATS, payload

ALL = 'spBv1.0/plant/%23?'
HOT = '.metrics.T>80'
HOT_AND_GOOD = 'sql:.metrics.T > 80 AND .quality.T IS NULL'
FAILED = 'sql:.quality.T NOT BETWEEN 192 AND 255'
MARKS = {'firing': '+', 'recovered': '-', 'replaced': '/'}


def encode(reading):
    """Such as T=91, T=0@500 with a quality, or T=null. M.T is a member of the template M."""
    text, _, code = reading.partition('@')
    name, value = text.split('=')
    if '.' in name:
        template, member = reading.split('.')
        return f(2, f(1, template.encode()) + f(4, 19) + f(18, encode(member)))
    quality = f(9, f(1, b'Quality') + f(2, f(1, 3) + f(3, int(code)))) if code else b''
    return f(2, f(1, name.encode()) + f(4, 3) + quality + (f(7, 1) if value == 'null' else f(10, int(value))))


class Plant(Site):
    def __init__(self, *subscriptions, **options):
        super().__init__(*subscriptions, **options, config={'formats': FORMATS})

    def send(self, readings, verb='DDATA'):
        self.publisher.publish(f'spBv1.0/plant/{verb}/n/d', payload(map(encode, readings.split(','))))

    def play(self, story):
        """A step is a message, `wait` or `restart`. In the result it has a mark for each message that it brings: - for a
        recovery, / for a replaced ID, and + for any other."""
        told = []
        for step in story.split():
            step = step.rstrip('+-/')
            if step == 'wait':
                self.wait(11)
            elif step == 'restart':
                self.come_back()
            else:
                self.send(*reversed(step.split(':')))
            labels = [message.properties.get(b'alarm_reason', b'firing').decode() for message in self.messages()]
            told.append(step + ''.join(MARKS[label] for label in labels))
        return ' '.join(told)


def check(expression, story):
    assert Plant(ALL + expression).play(story) == story


@pytest.mark.parametrize(
    'expression, story',
    [
        (f'becomes&resolve&{HOT}', 'T=91+ T=0@0 T=null@500 T=0@191 T=0@256 DBIRTH:T=0@0 restart T=0@0 T=20-'),
        (f'becomes&resolve&{HOT}', 'T=91@500+ T=20@216- T=91+ T=20,S=0@0-'),
        (f'becomes&resolve&{HOT}', 'T=91+ T=0@0 T=92+ T=20-'),  # the repeat has the same ID
        (f'becomes&resolve&by:5&{HOT}', 'T=91+ T=0@0 T=78 T=70-'),
        (f'becomes&resolve&{HOT_AND_GOOD}', 'T=91@0 T=91+ T=91@500 T=null@0 T=91@216 S=1 T=20-'),
        (f'becomes&resolve&{HOT}&.quality.T>=192', 'T=91@216+ T=91@0 T=0@0 T=91+ T=20-'),
        (f'becomes&resolve&{HOT}&.quality.T=216', 'T=91@216+ T=91@0 T=20@216-'),
        (f'becomes&resolve&partial&{HOT}&.metrics.S>0', 'T=91 S=1+ S=0@0 T=0@0 S=0-'),
        (f'becomes&partial&{HOT}&.metrics.S>0', 'T=20,S=5 S=0@0 T=90+'),
        (
            'becomes&resolve&sql:.metrics.T < 5 AND (.quality.T IS NULL OR .quality.T BETWEEN 192 AND 255)',
            'T=0@0 T=1@216+ T=9@0 S=1 T=9@216- T=1+ T=0@500 T=9-',
        ),
        ('becomes&resolve&.metrics.M.T>80', 'M.T=91+ M.T=0@0 M.T=20-'),
        (f'becomes&{HOT}', 'T=91+ T=92 T=0@0 T=92+'),
        (f'becomes:10s&{HOT}', 'T=91 T=0@0 wait+ T=20 T=91 T=20@216 wait'),
        (f'becomes:10s&{HOT_AND_GOOD}', 'T=91 T=91@500 wait+'),
        (f'becomes:10s&partial&{HOT_AND_GOOD}', 'T=91 T=0@0 S=1 wait+'),
        ('silent:10s&while&.metrics.S>0', 'S=1 S=0@0 wait+ S=1 S=0 wait'),
        ('silent:10s&resolve&while&.metrics.S>0', 'S=1 wait+ S=0@0 S=1@500 S=0-'),
        ('silent:10s&resolve&changed:.metrics.T', 'T=20 wait+ T=0@0 T=20 T=21-'),
    ],
)
def test_a_bad_reading_is_no_evidence(expression, story):
    check(expression, story)


@pytest.mark.parametrize(
    'expression, story',
    [
        ('becomes&resolve&sql:.quality.T IS NOT NULL', 'T=20 T=0@0+ S=2 T=0@0 T=20- T=20@500+ DBIRTH:T=20,S=1-'),
        ('becomes&resolve&.quality.T!=192', 'T=0@0+ S=2 T=0@0 T=20- T=20@500+'),
        (f'becomes&resolve&{FAILED}', 'T=0@0+ T=0@500 T=null T=20@216- T=0@500+ restart S=1 T=20-'),
        ('becomes&resolve&.quality.T<192', 'T=0@0+ T=0@500 T=20@216-'),
        ('becomes&resolve&sql:BIT(.quality.T, 7) = 0', 'T=0@0+ S=1 T=20-'),
        ('becomes&resolve&.quality.T=0', 'T=0@0+ T=21@64 T=0@500 T=0@0+ T=21@216-'),
        ('becomes:10s&.quality.T=0', 'T=0@0 T=0@500 wait+'),
        ('becomes&.quality.T=0', 'T=0@0+ S=1 T=0@0 T=20 T=0@0+'),
        ('becomes:10s&sql:.quality.T IS NOT NULL', 'T=0@0 S=1 wait+ T=20 T=0@0 T=20 wait'),
        ('becomes:10s&.quality.T<192', 'T=0@0 T=21@216 wait'),
        ('changed:.metrics.T,.quality.T', 'T=20+ T=20@0+ S=1 T=20@0 T=20+ T=20 T=20@0+'),
        ('changed:.quality.T&.quality.T=0', 'T=0@0+ T=0@0 T=20 T=0@0+'),
        ('changed&get:.quality.T', 'T=0@0+ S=1 T=0@0 T=20 T=0@0+ T=0@0'),
        ('changed&get:.quality.T&.quality.T=0', 'T=0@0+ S=1 T=0@0 T=20 T=0@0+'),
        ('changed:.quality.T,.quality.S&get:.quality', 'T=0@0,S=1+ S=2 T=0@0 T=20 T=0@0+'),
        ('every:1m&unless:changed:.quality.T', 'T=20+ T=21 T=0@0+ T=20+ T=21'),
    ],
)
def test_quality_can_be_watched(expression, story):
    check(expression, story)


@pytest.mark.parametrize('time, wait', [('', ''), (':10s', ' wait')])
@pytest.mark.parametrize(
    'condition, story',
    [
        ('.metrics.T < 5 AND .quality.T IS NULL', 'T=20 T=0@0 S=7{} T=1{}+'),
        ('.metrics.T > 80 AND .metrics.S > 0 AND .quality.S IS NULL', 'T=20,S=5 S=0@0 T=90{} S=5{}+'),
    ],
)
def test_partial_raises_no_alarm_with_an_excluded_reading(time, wait, condition, story):
    check(f'becomes{time}&partial&sql:{condition}', story.format(wait, wait))


@pytest.mark.parametrize(
    'expression, story',
    [
        (f'becomes&resolve&{HOT}&.quality.T=192', 'T=91@0 T=91+ T=0@0 S=1 restart T=20-'),
        (f'becomes&resolve&where:.quality.T=192&{HOT}', 'T=91@0 T=91@192+ T=0@0 T=92 T=20-'),
        (f'becomes:10s&{HOT}&.quality.T=192', 'T=91 restart T=0@0 wait+'),
        (f'becomes&partial&{HOT}&.metrics.S>0&.quality.S=192', 'T=20,S=5 S=5@0 T=90 S=5+'),
        ('becomes&resolve&sql:.quality.T IS DISTINCT FROM 192', 'DBIRTH:T=20 T=0@0+ T=20- T=21'),
        ('becomes&resolve&sql:ABS(.quality.T - 200) > 60', 'T=20 T=0@0+ S=1 T=20-'),
        (f'becomes&resolve&{FAILED}', 'T=0@0+ T=null T=0@0 T=20-'),
        ('silent:10s&resolve&.quality.T=192', 'T=20 T=0@0 wait+ T=0@0 S=1 T=20-'),
        ('silent:10s&resolve', 'T=20 wait+ T=0@0-'),  # the node is alive
    ],
)
def test_an_alarm_can_ask_for_good_quality(expression, story):
    check(expression, story)


def test_other_topics_have_no_quality():
    site = Site(f't/1?becomes&resolve&{HOT}')
    site.say({'metrics': {'T': 91}}, {'metrics': {'T': 0}, 'quality': {'T': 0}})
    assert site.hear() == ['firing A', 'recovered A']


def test_an_end_without_the_metric_of_get_is_null():
    plant = Plant(ALL + f'becomes&resolve&get:.metrics.T&{HOT}&.metrics.S>0')
    plant.send('T=91,S=2')
    plant.send('S=0')
    assert [message.payload for message in plant.messages()] == [b'91', b'null']


# ---- commands ----


@pytest.mark.parametrize(
    'expression, story',
    [
        (f'becomes&resolve&{HOT}', 'DCMD:T=95 T=91+ DCMD:T=5 T=20-'),
        (f'becomes:10s&{HOT}', 'DCMD:T=95 wait'),
        (f'becomes&resolve&per:$topic[3]&{HOT}', 'DCMD:T=95 T=91+ DCMD:T=5 DCMD:T=95 T=92 restart DCMD:T=5 T=20-'),
        (f'becomes&partial&per:$topic[3]&{HOT}&.metrics.S>0', 'T=91,S=0 DCMD:S=5 S=5+'),
        (f'becomes&$topic[3]=n&{HOT}', 'DCMD:T=95'),
        (f'becomes&where:$topic[3]=n&{HOT}', 'DCMD:T=95'),
        ("becomes&sql:$topic LIKE 'sp%25' AND .metrics.T > 80", 'DCMD:T=95'),
        (f'becomes&resolve&per:$topic[3]&$topic[4]=d&{HOT}', 'T=91+ DCMD:T=20 T=20-'),
        ('becomes&resolve&per:$topic[3]&$topic[2]=DDEATH', 'DDEATH:T=0+ DCMD:T=1 DBIRTH:T=1-'),
        ('becomes&$topic[4]=d&.metrics.ValveCmd>0', 'DCMD:ValveCmd=1 ValveCmd=1+'),
        ("becomes&sql:.metrics.T > 80 OR .metrics.Last = 'DCMD'", 'DCMD:T=95'),
        (f'becomes&resolve&$topic[2]=DCMD&{HOT}', 'DCMD:T=95+ DCMD:T=20-'),
        (f'becomes&where:$topic[2]=DCMD&{HOT}', 'DCMD:T=95+'),
        ("becomes&sql:$topic[2] ENDSWITH 'CMD' AND .metrics.T > 80", 'DCMD:T=95+'),
        ("becomes&sql:LOWER($topic) LIKE '%25cmd%25' AND .metrics.T > 80", 'DCMD:T=95+'),
    ],
)
def test_a_command_is_no_reading_unless_the_filter_asks_for_commands(expression, story):
    check(expression, story)


def test_an_alarm_that_names_the_level_audits_commands():
    plant = Plant(f'spBv1.0/plant/DCMD/%23?becomes&resolve&{HOT}')
    assert plant.play('DCMD:T=95 DCMD:T=5') == 'DCMD:T=95+ DCMD:T=5-'
    assert 'ignored' not in plant.log()


def test_a_command_still_ends_an_incident_that_a_command_has_opened():
    plant = Plant(ALL + f'becomes&resolve&$topic[2]=DCMD&{HOT}')
    assert plant.play('DCMD:T=95') == 'DCMD:T=95+'
    plant.pager.subscribe(ALL + f'becomes&resolve&{HOT}')
    plant.messages()
    assert plant.play('DCMD:T=5 DCMD:T=95') == 'DCMD:T=5- DCMD:T=95'


@pytest.mark.parametrize('lines', ['', 'plugin_opt_notes none\n'])
def test_the_log_says_once_that_a_command_would_have_raised_the_alarm(lines):
    plant = Plant(ALL + f'becomes&get:.&{HOT}', lines=lines)
    plant.play('T=91 DCMD:T=5 wait')
    assert 'ignored a Sparkplug command' not in plant.log()
    plant.play('DCMD:T=95 wait DCMD:T=5 DCMD:T=96 wait')
    assert plant.log().count('ignored a Sparkplug command') == 1
