# SPDX-License-Identifier: BSD-3-Clause
"""Watchdogs that fill the memory or the state file do not disarm those of other clients, and a start erases none."""

import pytest
from plugin_broker import CONTROL, PluginBroker
from process import STORES

STATE = 'subscription-filter.jsonl'
MB = 1 << 20


def report(broker, kind, n, size):
    for i in range(n):
        broker.publisher.publish(f'{kind}/{i}', bytes(size))


def alarms(broker, name):
    """Let the timers run out."""
    client = broker.add_client(name)
    broker.wait(61)
    return sorted(message.topic for message in client.messages())


def test_one_client_watches_5000_devices_of_4_kb():
    broker = PluginBroker(CONTROL + 'plugin_opt_state_file none')
    broker.add_client('c', 'device/%2B?silent:1m')
    report(broker, 'device', 5000, 4096)
    assert broker.control('getStats')['alarms']['watchdogs'] == 5000


@pytest.mark.parametrize('form', ['{}', '$share/g/{}'])
@pytest.mark.parametrize('size, seconds', [(3, 0), (100_000, 0), (MB, 1)])
def test_a_watchdog_is_saved_before_the_backlog_of_another_client(size, seconds, form):
    broker = PluginBroker()
    broker.add_client('cameras', form.format('camera/%2B?silent:1h'))
    broker.add_client('pager', form.format('freezer/%2B?silent:1m'))
    broker.save()
    report(broker, 'camera', 10, MB)
    report(broker, 'freezer', 1, size)
    broker.wait(seconds)
    broker.restart(crashes=True)
    assert alarms(broker, 'pager') == ['freezer/0']


def test_the_backlog_follows_and_its_messages_are_stored_once():
    broker = PluginBroker()
    for name in 'abc':
        broker.add_client(name, 'camera/%2B?silent:1m').leave()
    broker.add_client('pager', 'freezer/%2B?silent:1m')
    broker.save()
    report(broker, 'camera', 6, MB)
    report(broker, 'freezer', 1, 3)
    broker.wait(1)
    assert (broker.folder / STATE).stat().st_size // MB == 12
    broker.restart(crashes=True)
    assert alarms(broker, 'c') == [f'camera/{i}' for i in range(6)]


@pytest.mark.parametrize('store', STORES)
def test_a_start_without_memory_for_the_watchdogs_fails_and_changes_nothing(store):
    broker = PluginBroker(store=store)
    broker.add_client('c', '$share/g/camera/%2B?silent:1m')
    for i in range(8):  # memory_limit counts the properties of a watchdog
        broker.publisher.publish(f'camera/{i}', b'on', properties=[('image', 'x' * 60_000)] * 5)
    broker.stop()
    saved = {path: path.read_bytes() for name in (STATE, 'mosquitto.db') for path in broker.folder.glob(name)}
    assert not broker.try_start('memory_limit 1500000\n')
    assert broker.process.wait() == 1 and 'cannot start: out of memory while restoring watchdogs' in broker.log()
    assert all(path.read_bytes() == content for path, content in saved.items())
    broker.start()
    assert alarms(broker, 'c') == [f'camera/{i}' for i in range(8)]


@pytest.mark.parametrize('store', STORES)
def test_a_damaged_watchdog_stops_the_start_without_advice_on_memory(store):
    broker = PluginBroker(store=store)
    broker.add_client('c', 'camera/%2B?silent:1m')
    report(broker, 'camera', 1, 3)
    broker.stop()
    path = broker.folder / STATE
    sound = path.read_text()
    for damage in (',"waiting":{{', ',"other":1,"waiting":{'):
        damaged = sound.replace(',"waiting":{', damage)
        path.write_text(damaged)
        assert not broker.try_start() and broker.process.wait() == 1
        error = [line for line in broker.log().splitlines() if f'{path}, line ' in line][-1]
        assert 'Restore the file from a copy' in error and 'memory' not in error
        assert path.read_text() == damaged
    path.write_text(sound)
    broker.start()
    assert alarms(broker, 'c') == ['camera/0']


def test_a_lower_limit_lets_it_start_with_some_watchdogs_as_the_error_says():
    broker = PluginBroker()
    broker.add_client('c', 'camera/%2B?silent:1m')
    for i in range(8):
        broker.publisher.publish(f'camera/{i}', b'on', properties=[('image', 'x' * 60_000)] * 5)
    broker.stop()
    broker.configuration += 'memory_limit 2000000\n'
    assert not broker.try_start() and broker.process.wait() == 1
    broker.configuration += 'plugin_opt_max_waiting_bytes_per_client 400000\n'
    broker.start()
    assert len(alarms(broker, 'c')) == 1
