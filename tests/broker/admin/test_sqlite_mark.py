# SPDX-License-Identifier: BSD-3-Clause
"""persist-sqlite has sessions with filters, and the state file is missing: the broker does not start, and harms no session."""

import contextlib
import pathlib
import re
import sqlite3

import pytest
from plugin_broker import PLUGIN
from test_start_warnings import LOCATION, SQLITE, STATE, Site
from test_state_place import MATCHING, is_filtered, refusal, with_filter

LINES = LOCATION + SQLITE + 'plugin_opt_flush_period 0\n'


def problems(site):
    site.wait(11)
    monitor = site.add_client('monitor', '$SYS/broker/subscription-filter/problems', expiry_s=0)
    return int(monitor.messages()[-1].payload)


def n_saved_messages(site):
    """Of the stopped broker."""
    with contextlib.closing(sqlite3.connect(site.folder / 'mosquitto.sqlite3')) as database:
        return [
            database.execute(f'SELECT count(*) FROM {table}').fetchone()[0] for table in ('client_msgs', 'base_msgs')
        ]


@pytest.mark.parametrize('crashes', [False, True])
@pytest.mark.parametrize('text, clean_start', [('t?.a>5', False), ('t?.a>5', True), ('$share/g/t?.a>5', False)])
def test_no_start_until_the_file_is_back(text, clean_start, crashes):
    site = Site(LINES)
    site.add_client('reader', text, clean_start=clean_start).leave()
    site.wait(1)
    site.stop(crashes)
    away = (site.folder / STATE).rename(site.folder / 'away')
    for _ in range(2):
        assert 'is missing, but saved sessions had filters' in refusal(site)
    away.rename(site.folder / STATE)
    site.start()
    assert is_filtered(site) and site.warnings() == [] and problems(site) == 0


def test_the_way_out_counts_as_a_problem_once():
    site = with_filter(LINES)
    site.stop()
    (site.folder / STATE).unlink()
    place, line = re.search("'(.*?)' is missing.* create it with the one line (.*?), ", refusal(site)).groups()
    pathlib.Path(place).write_text(line + '\n')
    site.start()
    assert 'filters may be lost' in site.warning() and problems(site) == 1
    site.restart()
    assert site.warnings() == [] and problems(site) == 0


def test_a_missing_file_of_the_setting_is_only_a_problem():
    site = with_filter('plugin_opt_state_file {folder}/state\n' + LINES)
    site.stop()
    (site.folder / 'state').unlink()
    site.start()
    assert problems(site) == 1


def test_a_database_without_a_mark_gets_one_at_the_start():
    site = with_filter(LINES)
    site.stop()
    with contextlib.closing(sqlite3.connect(site.folder / 'mosquitto.sqlite3')) as database:
        database.executescript('DELETE FROM client_msgs; DELETE FROM base_msgs')
    site.start()
    site.stop()
    away = (site.folder / STATE).rename(site.folder / 'away')
    assert 'is missing' in refusal(site)
    away.rename(site.folder / STATE)
    site.start()
    assert is_filtered(site)


@pytest.mark.parametrize('history', ['no filter', 'not saved', 'unsubscribed', 'expired', 'uninstalled'])
def test_the_file_may_be_missing_if_no_saved_session_has_a_filter(history):
    site = Site(LINES)
    site.add_client('plain', 't', '$share/g/s').leave()
    if history != 'no filter':
        client = site.add_client('c', 't?.a>5', expiry_s={'not saved': 0, 'expired': 5}.get(history, 1000))
        site.wait(1)
    if history == 'unsubscribed':
        client.unsubscribe('t')
    elif history == 'expired':
        client.leave()
        site.wait(10)
    elif history == 'uninstalled':
        site.switch_to(None)
        site.use(PLUGIN)
    site.wait(2)
    site.stop()
    (site.folder / STATE).unlink()
    site.start()
    assert 'filters may be lost' not in site.log() and problems(site) == 0


def test_starts_and_reloads_leave_one_saved_message():
    site = with_filter('upgrade_outgoing_qos true\n' + LINES)
    site.add_client('pager', 'u?becomes&.a>5').leave()
    for _ in range(2):
        site.reload_files()
        site.wait(2)
        site.restart()
    site.wait(2)
    site.stop()
    assert n_saved_messages(site)[0] == 1
    site.start()
    assert site.got(site.add_client('reader')) == MATCHING
