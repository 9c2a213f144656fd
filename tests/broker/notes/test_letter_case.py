# SPDX-License-Identifier: BSD-3-Clause
"""The note on a value that differs only in letter case, and the right filters that must not get it."""

import json
import os
import select
import subprocess

from connection import PATIENCE_S
from notes_site import Site, grep
from plugin_broker import PluginBroker

ON, OFF, LOWER = ({'state': state, 'p': 1, 'room': 'HALL'} for state in ('ON', 'OFF', 'on'))
STATE = ".state is 'ON', and the filter has that in another letter case"
MANY_ROOMS = ', '.join(f"'room-{i}'" for i in range(200))


def notes_of_both(site, expression, messages):
    return site.play(expression, messages)[1], grep(expression, messages)[1]


def test_the_log_and_grep_name_the_field_once():
    site = Site()
    for expression, messages, note in [
        ('.state=on', [ON, OFF] * 25, STATE),
        ('.state=on', [OFF] * 150 + [ON], STATE),
        ('becomes&.state=on', [ON] * 25, STATE),
        ("sql:.state IN ('on', 'idle') AND .p < 5", [ON] * 25, STATE),
        (f"sql:.room NOT IN ({MANY_ROOMS}) AND .state = 'on'", [ON] * 25, STATE),
        ('.room!=hall&.state=on', [ON] * 25, STATE),
        ("sql:.room = 'on' OR .state = 'on'", [ON | {'room': 'x'}] * 25, STATE),
        ('$payload=on', ['ON'] * 25, STATE.replace('.state', '$payload')),
        ('$payload=on', ['"ON"'] * 25, STATE.replace('.state', '$payload')),
        ('state=on', [('1', {'state': 'ON'})] * 25, STATE.replace('.state', 'state')),
    ]:
        wanted = [f'in a message on a/b/c, {note}'], [f'nothing has matched: in one message, {note}']
        assert notes_of_both(site, expression, messages) == wanted, expression


def test_no_note_after_a_match_or_beside_another_obstacle():
    site = Site()
    for expression, messages in [
        ('.state=on', [ON, LOWER] * 25),
        ('.state=on', [ON] * 15 + [LOWER] + [ON] * 25),
        ('.state=ON', [OFF] * 25),
        ('.state=online', [ON] * 25),
        ('.state=on&.p>100', [ON] * 25),
        ('.room=on', [ON] * 25),
        ("sql:LOWER(.state) = 'on' AND .p > 5", [ON] * 25),
        ("sql:.state NOT IN ('on', 'ON')", [ON] * 25),
        ("sql:.state IN ('on', 'ON') AND .p > 5", [ON] * 25),
        ("sql:NOT (.state = 'on' OR .state = 'ON')", [ON] * 25),
    ]:
        assert notes_of_both(site, expression, messages) == ([], []), expression


def test_the_log_says_that_a_number_in_a_string_has_other_digits():
    site = Site()
    charges = [{'charge': charge} for charge in ('97.50', '100.00', '100')] * 20
    for expression, messages, better in [
        ('becomes&.charge=100', charges[:2] * 20, 'becomes&sql:.charge = 100'),
        ('.charge=100.0', charges[2:3] * 25, 'sql:.charge = 100.0'),
    ]:
        (note,) = site.play(expression, messages)[1]
        assert '5 differs from 5.0' in note and better in note
    for expression in '.charge=5', '.charge=100', '.charge=E21', "sql:.charge = '97.5'":
        assert site.play(expression, charges)[1] == [], expression


def test_the_note_hides_no_other():
    messages = [{'unit': 'M', 'v': 1}, {'unit': 'm', 'log': '{"a":1}'}]
    notes = grep("sql:.unit = 'm' AND (.v = 1 OR .log.a = 1)", messages)[1]
    assert any('.log is a string' in note for note in notes), notes


def test_the_client_is_not_told_the_value():
    broker = PluginBroker('plugin_opt_notes messages')
    reader = broker.add_client('me', '$SYS/broker/subscription-filter/+/me', 't?.state=on')
    broker.publisher.publish('t', *[json.dumps(ON).encode()] * 25)
    assert STATE in broker.new_log()
    broker.wait(60)
    broker.settle(40)
    told = [message.payload for message in reader.messages()]
    assert told and not any(b'ON' in note for note in told)


def test_a_default_filter_gets_one_note_for_all_its_clients():
    broker = PluginBroker(config={'subscriptions': [{'name': 'on', 'topic': 't', 'filter': '.state=on'}]})
    readers = [broker.add_client(name, 't') for name in ('a', 'b')]
    broker.publisher.publish('t', *[json.dumps(ON).encode()] * 25)
    assert broker.new_log().count(STATE) == 1 and not any(reader.messages() for reader in readers)


def test_a_pipe_that_stays_open_gets_the_note():
    command = [os.environ['TEST_CLI'], 'grep', '.state=on']
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        print(json.dumps(ON), file=process.stdin, flush=True)
        assert select.select([process.stderr], [], [], PATIENCE_S)[0]
        assert STATE in process.stderr.readline()
