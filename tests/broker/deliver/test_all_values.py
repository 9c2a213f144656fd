# SPDX-License-Identifier: BSD-3-Clause
"""zone[*] reads all values of a repeated User Property. The judge is the same filter on a JSON list."""

import itertools
import json
import os
import subprocess

import pytest
from plugin_broker import PluginBroker

# fmt: off
TESTS = [
    "@ = 'a'", "@ <> 'a'", "'a' = @", "@ IN ('a', 'c')", "@ NOT IN ('a', 'c')", "@ IN ('a', 9)", '@ NOT IN (1, 9)',
    "@ LIKE '_b%'", "@ NOT LIKE 'a%'", "@ CONTAINS 'b'", "@ NOT STARTSWITH 'a'", "@ ENDSWITH 'b'",
    '@ = 9', '@ <> 9', '@ > 5', '-2 >= @', '@ > 5 AND @ < 3', "@ = 'a' AND @ = 'c'",
]
# fmt: on
CONDITIONS = TESTS + [f'NOT ({test})' for test in TESTS]
VALUES = ['a', 'ab', 'c', '1', '9.0', '-2', 'nan']
MESSAGES = [zones for n in range(4) for zones in itertools.permutations(VALUES, n)]


def publish(broker, topic, zones):
    payload = json.dumps({'zone': zones} if zones else {}).encode()
    broker.publisher.publish(topic, payload, properties=[('zone', zone) for zone in zones])


def received(client):
    return [tuple(json.loads(message.payload).get('zone', ())) for message in client.messages()]


def tool(*arguments):
    return subprocess.run([os.environ['TEST_CLI'], *arguments], capture_output=True, text=True, check=False)


@pytest.mark.parametrize('start', ['t?sql:', 'indexed?sql:', 't?becomes&sql:'])
def test_filters_agree_with_a_list(start):
    broker = PluginBroker(config={'indexed': ['indexed']})
    clients = {
        (condition, name): broker.add_client(f'{i}{name}', start + condition.replace('@', name), qos=0)
        for i, condition in enumerate(CONDITIONS)
        for name in ('zone[*]', '.zone[*]')
    }
    for zones in MESSAGES:
        publish(broker, start.split('?')[0], zones)
    for condition in CONDITIONS:
        wanted = received(clients[condition, '.zone[*]'])
        assert wanted and received(clients[condition, 'zone[*]']) == wanted, condition


def test_a_rule_hides_a_message_with_one_forbidden_value():
    broker = PluginBroker(config={'rules': [{'name': 'r', 'topic': 't', 'read': "zone[*] <> 'a'"}]})
    readers = [broker.add_client('plain', 't'), broker.add_client('filtered', "t?sql:zone[*] LIKE '%'")]
    for zones in MESSAGES:
        publish(broker, 't', zones)
    for reader in readers:
        assert received(reader) == [zones for zones in MESSAGES if zones and 'a' not in zones]


def test_a_write_rule_denies_a_repeated_name_even_with_a_star():
    broker = PluginBroker(config={'rules': [{'name': 'w', 'topic': 't', 'write': "zone[*] = 'a'"}]})
    reader = broker.add_client('c', 't')
    for zones in MESSAGES:
        publish(broker, 't', zones)
    assert received(reader) == [('a',)]


def test_it_is_another_filter_than_without_the_star_also_after_a_restart():
    broker = PluginBroker()
    filters = {'all': "sql:zone[*] = 'a'", 'last': "sql:zone = 'a'", 'name': 'zone[*]=a'}
    for name, text in filters.items():
        broker.add_client(name, 't?' + text)
    broker.restart()
    clients = [broker.add_client(name) for name in filters]
    publish(broker, 't', ('a', 'b'))
    broker.publisher.publish('t', b'{}', properties=[('zone[*]', 'a')])
    assert [received(client) for client in clients] == [[('a', 'b')], [], [()]]


def test_other_forms_are_refused():
    # fmt: off
    for condition in [
        '@', 'NOT @', '@ IS NULL', '@ IS TRUE', '@ = TRUE', '@ BETWEEN 1 AND 2', '@ = other', '@ = @', '@ = 1 + 1',
        '@ * 2 > 1', '-@ < 1', "@ > '2026-01-01'",
    ]:
        # fmt: on
        said = tool('check', 'sql:' + condition.replace('@', 'zone[*]')).stderr
        assert 'a User Property takes [*] only in tests such as' in said, (condition, said)
    for text in ["sql:LOWER(zone[*]) = 'a'", "sql:ANY(zone[*] = 'a')", 'becomes&by:2&sql:level[*] > 5']:
        assert tool('check', text).returncode != 0, text


@pytest.mark.parametrize('path', ['[*].a', '[*][0]'])
def test_a_longer_path_is_refused_as_a_whole(path):
    assert f'unexpected {path};' in tool('check', f"sql:zone{path} = 'a'").stderr


def test_two_values_at_once_are_no_mistake():
    assert 'two values' in tool('check', "sql:zone = 'a' AND zone = 'b'").stderr
    assert 'two values' not in tool('check', "sql:zone[*] = 'a' AND zone[*] = 'b'").stderr


def test_a_missing_dot_is_still_named():
    refused = tool('check', "sql:payload.tags[*] = 'a'")
    assert refused.returncode != 0 and "write sql:.tags[*] = 'a'" in refused.stderr
    noted = tool('match', "sql:tags[*] = 'a'", '--payload', '{"tags":["a"]}')
    assert 'no User Property tags; its payload has .tags' in noted.stderr


@pytest.mark.parametrize(
    'condition, explanation',
    [
        ("zone[*] IN ('a', 'c')", "is true: zone[*] is 'a'\n"),
        ("zone[*] <> 'c'", "is true: zone[*] is 'a'; '7 dB'\n"),
        ("(zone[*] = 'a') = (zone[*] = '7 dB')", "is true: zone[*] is 'a'; '7 dB'\n"),
        ('zone[*] > 5', "is unknown: zone[*] is 'a', which is not a number; '7 dB', which is not a number\n"),
    ],
)
def test_explanations_name_the_values_and_no_note_drops_the_star(condition, explanation):
    result = tool('match', 'sql:' + condition, 'zone=a', 'zone=7 dB')
    assert result.stdout.endswith(explanation) and result.stderr == ''
