# SPDX-License-Identifier: BSD-3-Clause
"""The alarms in state files of released versions open whole. tests/data/state/make has written the files."""

import shutil
from pathlib import Path

import pytest
from incidents import HOT, Site
from plugin_broker import ALLOW_ALL

SAVED = Path(__file__).parents[2] / 'data/state'


def start_with(name, **options):
    site = Site(**options)
    site.stop()
    shutil.copytree(SAVED / name, site.folder, dirs_exist_ok=True, copy_function=shutil.copyfile)
    site.start()
    return site


def test_3_0_0_with_an_ended_alarm_and_watchdogs():
    site = start_with('3.0.0/flags', acl=ALLOW_ALL)
    [door] = site.messages(site.add_client('door'))
    assert (door.payload, door.properties) == (b'{"open":1}', {b'alarm_ended': b'true'})
    site.wait(3601)
    assert [m.topic for name in ('tank', 'rooms') for m in site.messages(site.add_client(name))] == [
        'tank',
        'rooms/attic/t',
    ]


@pytest.mark.parametrize('end', ['stopped', 'crashed'])
def test_4_0_0_with_active_alarms(end):
    site = start_with(f'4.0.0/active/{end}')
    saved = (SAVED / f'4.0.0/active/{end}/subscription-filter.jsonl').read_text()
    assert sorted(row['topic'] for row in site.alarms()) == ['t/known', 't/new']
    site.connect()
    assert [(site.word(m), m.topic) for m in site.messages()] == [('recovered A', 't/ended'), ('firing B', 't/new')]
    site.pager.subscribe(HOT, 1)
    assert sorted(site.hear()) == ['firing B', 'firing C']
    site.say(5, topic='t/known')
    assert site.hear() == ['recovered C'] and all(f'"id":"{each}"' in saved for each in site.ids)


@pytest.mark.parametrize('end', ['stopped', 'crashed'])
def test_4_1_0_with_selectors_functions_and_an_edited_incident(end):
    site = start_with(f'4.1.0/selected/{end}')
    saved = (SAVED / f'4.1.0/selected/{end}/subscription-filter.jsonl').read_text()
    site.connect()
    prefix = '?becomes&resolve&where:.type=temp&.t>11/'
    assert {m.topic for m in site.messages()} - {prefix + 't/1'} == {prefix + 't/2'}  # a crash repeats the first
    site.say({'type': 'battery', 't': 5})
    site.wait(3601)
    assert site.hear() == []
    assert [m.topic for name in ('wait', 'watchdog') for m in site.messages(site.add_client(name))] == ['t/1', 't/1']
    for topic in 't/1', 't/2':
        site.say({'type': 'temp', 't': 5}, topic=topic)
    assert site.hear() == ['recovered A', 'recovered B'] and all(f'"id":"{each}"' in saved for each in site.ids)
