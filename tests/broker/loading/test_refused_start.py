# SPDX-License-Identifier: BSD-3-Clause
"""If the plugin refuses to load, a broker with saved sessions exits with an error, and loses nothing."""

import os

import pytest
from brokers import reserve_port
from cases import to_close
from connection import PATIENCE_S
from plugin_broker import PLUGIN, PluginBroker

LOAD = f'global_plugin {PLUGIN}\n'
LISTENER = 'listener PORT 127.0.0.1\n'
FOR_LISTENERS = 'it is loaded for listeners'
FILES = {
    'broken.json': '{"rules":',
    'acl': '',
    'damaged.jsonl': 'no state file\n',
}
# The lines that load the plugin, and a part of its reason.
REFUSALS = {
    'option': (LOAD + 'plugin_opt_enabled perhaps\n', 'plugin_opt_enabled'),
    'sys_clients': (LOAD + f'plugin_opt_sys_clients {"a" * 9000}\n', 'plugin_opt_sys_clients'),
    'missing config_file': (LOAD + 'plugin_opt_config_file missing.json\n', 'missing.json'),
    'broken config_file': (LOAD + 'plugin_opt_config_file broken.json\n', 'broken.json'),
    'state file': (LOAD + 'plugin_opt_state_file damaged.jsonl\n', 'damaged.jsonl'),
    'twice': (LOAD + LOAD, 'loaded twice'),
    'second': (
        'global_plugin {plugins}/mosquitto_acl_file.so\nplugin_opt_acl_file acl\n' + LOAD,
        'is loaded before it',
    ),
    'per_listener_settings': (f'per_listener_settings true\n{LISTENER}plugin {PLUGIN}\n', FOR_LISTENERS),
    'plugin_use': (f'plugin_load ours {PLUGIN}\n{LISTENER}plugin_use ours\n', FOR_LISTENERS),
}


@pytest.mark.parametrize('refusal', REFUSALS)
def test_a_refused_start_with_saved_sessions(refusal):
    lines, reason = REFUSALS[refusal]
    port, lock = reserve_port()
    to_close.append(lock.close)
    broker = PluginBroker(f'listener {port} 127.0.0.1', files=FILES)
    broker.address = port  # only a port tells the broker to which listener a saved session belongs
    broker.add_client('filtered', 't?.a>5', '$share/g/s?.a>5').leave()
    broker.add_client('plain', 't').leave()
    broker.publisher.publish('t', b'{"a":9}', qos=1)
    broker.stop()

    folder = broker.folder
    lines = lines.replace('{plugins}', os.environ['MOSQUITTO_PLUGINS']).replace('PORT', str(port))
    broker.configuration = f'{lines}log_dest file {folder}/log\npersistence true\npersistence_location {folder}/\n'
    broker.configuration += f'listener 0 {folder}/socket\n'
    has_started = broker.try_start()
    if has_started:
        broker.kill()
    assert not has_started
    assert broker.process.wait(PATIENCE_S) > 0
    assert reason in broker.log().split('not loaded: ')[1].splitlines()[0]

    broker.use(PLUGIN)
    broker.start()
    broker.publisher.publish('t', b'{"a":1}', qos=1)
    assert [len(broker.add_client(name).messages()) for name in ('filtered', 'plain')] == [1, 2]
    broker.publisher.publish('s', b'{"a":1}', b'{"a":9}', qos=1)
    assert [message.payload for message in broker.add_client('filtered').messages()] == [b'{"a":9}']


def test_no_client_id_stops_the_start():
    """At its start, the plugin adds and deletes a session with almost this ID."""
    broker = PluginBroker()
    broker.add_client('subscription-filter looks for its place', 't?.a>5').leave()
    broker.restart()
    broker.publisher.publish('t', b'{"a":1}', b'{"a":9}', qos=1)
    client = broker.add_client('subscription-filter looks for its place')
    assert [message.payload for message in client.messages()] == [b'{"a":9}']
