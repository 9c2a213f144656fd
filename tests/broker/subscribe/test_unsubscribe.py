# SPDX-License-Identifier: BSD-3-Clause
"""An UNSUBSCRIBE ends a subscription unless it names another filter, as the second half of an edit does."""

import pytest
from plugin_broker import PluginBroker

NO_SUBSCRIPTION = 0x11
GOES_ON = 'it goes on, because the UNSUBSCRIBE named another filter'
DEFAULT = {'subscriptions': [{'name': 'd', 'topic': 't', 'filter': '.v>2'}]}
RULE = {'rules': [{'name': 'r', 'topic': 't', 'read': "$username = 'ann'"}]}
SPELLINGS = ['t?{}', '$share/?{}/t', '$share/g/t?{}', '$share/g?{}/t']


def arrivals(broker, client):
    """Which of the values 1, 2 and 3 the client gets without a prefix."""
    broker.publisher.publish('t', *(b'{"v":%d}' % v for v in (1, 2, 3)), qos=1)
    return [int(message.payload[5:-1]) for message in client.messages() if message.topic == 't']


def bare(text):
    return '$share/g/t' if text.startswith('$share/g') else 't'


def reconnect(broker, client):
    client.leave()
    return broker.add_client('c')


@pytest.mark.parametrize('config', [None, RULE], ids=['no rule', 'rule'])
def test_an_edit_keeps_the_new_subscription(config):
    broker = PluginBroker(config=config)
    for spelling in SPELLINGS:
        old = spelling.format('.v>1')
        for new, wanted in (
            (spelling.format('.v>2'), [3]),
            (spelling.format('sql:TRUE'), [1, 2, 3]),
            (bare(old), [1, 2, 3]),
        ):
            client = broker.add_client('c', old, new)
            assert client.unsubscribe(old) == NO_SUBSCRIPTION, new
            client = reconnect(broker, client)
            assert client.unsubscribe(old) == NO_SUBSCRIPTION, new
            assert arrivals(broker, client) == wanted, new
            assert client.unsubscribe(new) == 0, new
            assert arrivals(broker, client) == [], new
            client.leave()


def test_an_edit_back_to_the_default_filter():
    broker = PluginBroker(config=DEFAULT)
    client = broker.add_client('c', 't?.v>1', 't')
    assert client.unsubscribe('t?.v>1') == NO_SUBSCRIPTION
    assert arrivals(broker, client) == [3]
    broker.write_config({})
    broker.reload_files()
    assert client.unsubscribe('t?.v>1') == NO_SUBSCRIPTION
    assert arrivals(broker, client) == [1, 2, 3]


@pytest.mark.parametrize('texts', [('t', '?.v>1/t'), ('?.v>1/t', 't')])
def test_a_filter_that_moves_into_a_prefix_leaves_the_plain_subscription(texts):
    broker = PluginBroker()
    client = broker.add_client('c', 't?.v>1', *texts)
    assert client.unsubscribe('t?.v>1') == NO_SUBSCRIPTION
    assert arrivals(broker, client) == [1, 2, 3]


def test_a_refused_filter_ends_nothing():
    broker = PluginBroker()
    client = broker.add_client('c', 't?.v>2')
    assert client.unsubscribe('t?sql:.v >') == NO_SUBSCRIPTION
    assert arrivals(broker, client) == [3]


def test_the_bare_topic_and_each_spelling_of_the_filter_end_it():
    broker = PluginBroker(config={'subscriptions': [{'name': 'd', 'topic': 'default', 'filter': '.v>5'}]})
    client = broker.add_client('c')
    for subscribed, named in [
        ('t?.v>1', 't?.v>1'),
        ('t?.v>1', 't'),
        ('t?.v>1', '$share/?kv: .v > 1/t'),
        ('t?.v>1&.v<9', 't?.v<9&.v>1'),
        ("t?sql:.v='2'", "t?sql: (.v = '2')"),
        ('t?every:60s&.v>1', 't?.v>1&every:1m'),
        ('t?becomes&.v>1&.v<9', 't?becomes&.v<9&.v>1'),
        ('t?sql:TRUE', 't?sql:TRUE'),
        ('?.v>1/t', '?.v>1/t'),
        ('$share/g/t?.v>1', '$share/g/t'),
        ('$share/g/t?sql:TRUE', '$share/g/t?sql:TRUE'),
        ('$share/g/t', '$share/g/t?sql:TRUE'),
        ('a%3Fb?.v>1', 'a%3Fb?'),
        ('default', 'default'),
        ('default', 'default?.v>5'),
    ]:
        client.subscribe(subscribed, 1)
        assert [client.unsubscribe(named), client.unsubscribe(subscribed)] == [0, NO_SUBSCRIPTION], (subscribed, named)
    assert GOES_ON not in broker.new_log()


def test_other_options_are_another_filter():
    broker = PluginBroker()
    client = broker.add_client('c', 't?becomes&.v>1')
    for other in 't?.v>1', 't?becomes:1s&.v>1', 't?becomes&.v>2', 't?becomes&get:.v&.v>1':
        assert client.unsubscribe(other) == NO_SUBSCRIPTION, other
    assert arrivals(broker, client) == [2]


@pytest.mark.parametrize('crashes', [False, True])
def test_after_a_restart_only_the_present_filter_ends_it(crashes):
    broker = PluginBroker()
    broker.add_client('c', 't?.v>1', 't?.v>2')
    broker.save()
    broker.restart(crashes)
    client = broker.add_client('c')
    assert client.unsubscribe('t?.v>1') == NO_SUBSCRIPTION
    assert arrivals(broker, client) == [3]
    assert client.unsubscribe('t?.v>2') == 0


@pytest.mark.parametrize('config', [{}, DEFAULT], ids=['plain', 'default filter'])
def test_a_program_can_repeat_its_edit_after_a_restart(config):
    broker = PluginBroker(config=config)
    broker.add_client('c', 't')
    broker.restart()
    assert broker.add_client('c', 't').unsubscribe('t?.v>1') == NO_SUBSCRIPTION


def test_a_filter_beyond_lowered_limits_ends_its_subscription():
    text = 't?sql:.v > 1 AND .v < 1000000'
    broker = PluginBroker(config={})
    client = broker.add_client('c', text)
    broker.write_config({'max_expression_bytes': 16, 'dialects': 'kv'})
    broker.reload_files()
    with pytest.raises(ConnectionError, match='is refused'):
        client.subscribe('u?sql:TRUE', 1)
    assert client.unsubscribe(text) == 0


@pytest.mark.parametrize(
    'text, config, restarts',
    [
        ('t?.v>1', {}, False),
        ('t?.v>1', DEFAULT, True),
        ('$share/g/t?.v>1', {}, False),
        ('$share/g/t?.v>1', RULE, False),
    ],
)
def test_a_filter_that_was_taken_off_ends_its_subscription(text, config, restarts):
    broker = PluginBroker(config=config)
    client = broker.add_client('c', bare(text))
    for enabled, texts in ('deliver', [text]), (True, []):
        broker.write_config({**config, 'enabled': enabled})
        broker.reload_files()
        for each in texts:
            client.subscribe(each, 1)
    other = broker.add_client('other', 't')
    assert other.unsubscribe('t?.v>1') == NO_SUBSCRIPTION
    if restarts:
        broker.restart()
        client = broker.add_client('c')
    assert client.unsubscribe(text) == 0
    assert arrivals(broker, client) == []


def test_a_filter_that_a_restart_has_lost_ends_its_subscription():
    broker = PluginBroker()
    broker.add_client('c', 't?.v>2')
    broker.stop()
    state_file = next(broker.folder.rglob('subscription-filter.jsonl'))
    state_file.write_text('{"subscription-filter":4}\n')
    broker.start()
    client = broker.add_client('c')
    assert client.is_resumed and client.unsubscribe('t?.v>2') == 0
    assert arrivals(broker, client) == []


@pytest.mark.parametrize('notes', ['filters', 'none'])
def test_the_log_names_each_worker_that_stays(notes):
    broker = PluginBroker(f'plugin_opt_notes {notes}\n')
    for name, text, named, way_out in (
        ('suffix', '$share/g/t?.v>2', '$share/g/t?.v>1', 'without a filter'),
        ('prefix', '$share/g/?.v>2/t', '$share/g/?.v>1/t', 'with the prefix ?.v>2/'),
        ('bare', '$share/g/?.v>2/t', '$share/g/t', 'with the prefix ?.v>2/'),
    ):
        assert broker.add_client(name, text).unsubscribe(named) == NO_SUBSCRIPTION
        broker.wait(1)
        [line] = [line for line in broker.new_log().splitlines() if 'it goes on' in line]
        assert f'client {name}' in line and '$share/g/t' in line and line.endswith(f'unsubscribe {way_out}')


@pytest.mark.parametrize('notes', ['filters', 'none'])
def test_a_client_that_keeps_editing_does_not_fill_the_log(notes):
    broker = PluginBroker(f'plugin_opt_notes {notes}\n')
    client = broker.add_client('c', 't?.v>0')
    for n in range(30):
        client.subscribe(f't?.v>{n + 1}', 1)
        client.unsubscribe(f't?.v>{n}')
        broker.wait(1)
    assert broker.new_log().count(GOES_ON) == 1
