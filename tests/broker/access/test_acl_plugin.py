# SPDX-License-Identifier: BSD-3-Clause
"""mosquitto_acl_file.so gives the same results as acl_file, if one file serves all listeners. In other configurations,
the plugin takes no topic for hidden that a client can read."""

import os
import subprocess
from pathlib import Path

import brokers
import pytest
from cases import to_close
from plugin_broker import PluginBroker

ACL = 'user ann\ntopic #\nuser w1\ntopic read #\nuser w2\ntopic read #\nuser blind\ntopic read other\n'
FILE = '{plugins}/mosquitto_acl_file.so\nplugin_opt_acl_file {folder}/first\n'
OTHER_FILE = FILE.replace('first', 'second')
LOAD, USE = 'plugin_load acl ' + FILE, 'plugin_use acl\n'
SECOND_LISTENER = 'listener 0 {folder}/second-socket\n'
PASSWORDS = 'plugin {plugins}/mosquitto_password_file.so\nplugin_opt_password_file {folder}/passwords\n'

# These lines follow the first listener.
ONE_FILE = {
    'acl_file': 'acl_file {folder}/first\n',
    'plugin': 'plugin ' + FILE,
    'global_plugin': 'global_plugin ' + FILE + SECOND_LISTENER,
    'plugin_use': LOAD + USE + SECOND_LISTENER + USE,
    'two instances': LOAD + USE + SECOND_LISTENER + 'plugin_load again ' + FILE + 'plugin_use again\n',
    'option below plugin_use': 'plugin_load acl ' + FILE.replace('\n', '\n' + USE, 1),
}


def start(lines, first=ACL, second=''):
    return PluginBroker(lines, files={'first': first, 'second': second})


def jobs_of_two_workers(broker, second_user, topic='jobs/%23', **login):
    workers = [
        broker.add_client('w1', f'$share/g/{topic}?.n>=0', user='w1', **login),
        broker.add_client('w2', f'$share/g/{topic}?.n<100', user=second_user, **login),
    ]
    broker.add_client('device', **login).publish('jobs/a', *(b'{"n":%d}' % n for n in range(20)), qos=1)
    return sorted(int(message.payload[5:-1]) for worker in workers for message in worker.messages())


@pytest.mark.parametrize('second_user, topic', [('w2', 'jobs/%23'), ('blind', 'jobs/a')])
@pytest.mark.parametrize('loading', ONE_FILE)
def test_each_job_runs_once(loading, second_user, topic):
    assert jobs_of_two_workers(start(ONE_FILE[loading]), second_user, topic) == list(range(20))


def test_each_job_runs_once_beside_the_password_plugin(tmp_path):
    users = tmp_path / 'passwords'
    users.write_text('ann:secret\nw1:secret\nw2:secret\n')
    tool = Path(os.environ['MOSQUITTO_BIN'], 'mosquitto_passwd')
    subprocess.run([tool, '-U', users], check=True, capture_output=True)
    broker = start('plugin ' + FILE)
    broker.stop()
    broker.write('passwords', users.read_text())
    broker.configuration += PASSWORDS.format(folder=broker.folder, plugins=os.environ['MOSQUITTO_PLUGINS'])
    assert broker.try_start()
    broker.publisher = broker.add_client('publisher', password='secret')
    assert jobs_of_two_workers(broker, 'w2', password='secret') == list(range(20))


def test_each_job_runs_once_with_per_listener_settings():
    broker = start('allow_anonymous true\nplugin ' + FILE + SECOND_LISTENER + 'plugin ' + FILE)
    broker.configuration = 'per_listener_settings true\n' + broker.configuration.replace(
        'allow_anonymous true\n', '', 1
    )
    broker.restart()
    assert jobs_of_two_workers(broker, 'w2') == list(range(20))


def watchdog_and_twin(broker):
    """How many messages the user `blind` gets with a watchdog, and without a filter."""
    clients = [broker.add_client(f'c{n}', text, user='blind') for n, text in enumerate(['t?silent:1m', 't'])]
    broker.publisher.publish('t', b'1', qos=1)
    broker.wait(61)
    return [len(client.messages()) for client in clients]


@pytest.mark.parametrize(
    'lines',
    [
        LOAD + SECOND_LISTENER + USE,
        'plugin_load mine ' + OTHER_FILE + 'plugin_use mine\n' + SECOND_LISTENER + LOAD + USE,
        'plugin ' + OTHER_FILE + 'plugin ' + FILE,
        'plugin ' + OTHER_FILE + ONE_FILE['acl_file'],
        'plugin_load empty {plugins}/mosquitto_acl_file.so\nplugin_use empty\n' + SECOND_LISTENER + LOAD + USE,
    ],
    ids=['another listener', 'a file each', 'two files', 'beside acl_file', 'an instance without a file'],
)
def test_a_file_that_does_not_apply_hides_nothing(lines):
    assert watchdog_and_twin(start(lines, second='pattern readwrite #\n')) == [1, 1]


def test_the_file_hides_nothing_on_the_default_listener():
    broker = start(LOAD + USE)
    port, lock = brokers.reserve_port()
    to_close.append(lock.close)
    broker.configuration = f'port {port}\nbind_address 127.0.0.1\n' + broker.configuration
    broker.address = port
    broker.restart()
    assert watchdog_and_twin(broker) == [1, 1]


# ---- reloads ----


def test_a_reload_reads_the_file_of_the_start_again():
    broker = start('plugin ' + FILE)
    broker.write('first', ACL + 'topic read t\n')
    broker.write('mosquitto.conf', broker.configuration.replace('/first', '/second'))
    broker.reload_files()
    assert watchdog_and_twin(broker) == [1, 1]
    assert jobs_of_two_workers(broker, 'w2') == list(range(20))


def test_a_reload_drops_the_acl_file_of_all_but_the_last_configuration_file():
    broker = start('')
    broker.write('earlier.conf', f'acl_file {broker.folder}/first\n')
    broker.arguments = ['-c', 'earlier.conf']
    broker.restart()
    assert watchdog_and_twin(broker) == [0, 0]
    broker.reload_files()
    assert watchdog_and_twin(broker) == [1, 1]
