# SPDX-License-Identifier: BSD-3-Clause
"""Beside each plugin in Mosquitto's source, a client without a filter sees the same with and without our plugin."""

import json
import os
import re
import signal
import subprocess
import time
from pathlib import Path

import mqtt
import pytest
from brokers import reserve_port
from cases import to_close
from connection import PATIENCE_S, Connection
from process import Broker

ROOT = Path(__file__).resolve().parents[3]
SOURCE = ROOT / '.deps/mosquitto-source'
PLUGINS = {file.parent.name: file.parent for file in sorted(SOURCE.glob('plugins/**/*.c'))}
if not PLUGINS and 'CI' not in os.environ:
    pytest.skip("Mosquitto's source is missing: run scripts/broker --source", allow_module_level=True)

OURS = f'global_plugin {os.environ["TEST_PLUGIN"]}\n'
USER, PASSWORD = 'wildcard', 'secret'  # wildcard-temp lets only this user subscribe to #
SYS_INTERVAL_MS = 10_000
DISCARDED = '$subscription-filter/discarded'
WINDOW = 20  # the unacknowledged messages of a bridge
OPTIONS = {
    'acl-file': 'plugin_opt_acl_file acl',
    'deny-protocol-version': 'password_file passwords',
    'dynamic-security': 'plugin_opt_config_file dynsec.json',
    'password-file': 'plugin_opt_password_file passwords',
    'tick-interval': 'plugin_opt_interval 1',
}
# delayed-auth waits for seconds, and refuses random clients. With these edits it admits each at the next tick.
PROMPT_AUTH = {'secs > 5': 'true', 'random()': '0', 'next_s = 1': 'next_s = 0'}
# Some plugins act only on one of these.
TOPICS = 't/1', 'input/1', 'device/1/data/uplink', 'spBv1.0/g/NBIRTH/n'
# These figures count hidden sessions, our own messages or the bytes of filters. Only their topics are compared.
COUNTERS = re.compile(
    r'\$SYS/broker/(clients/(disconnected|inactive|maximum|total)|(shared_)?subscriptions/|retained messages/'
    r'|heap/|store/|messages/stored|plugin/events/|(load/)?bytes/|(load|messages|publish)/.*sent)'
)


def build(name, folder):
    if PLUGINS[name].parent.name != 'examples':
        return Path(os.environ['MOSQUITTO_PLUGINS'], f'mosquitto_{name.replace("-", "_")}.so')
    module = folder / f'{name}.so'
    files = list(PLUGINS[name].glob('*.c'))
    if name == 'delayed-auth':
        text = files[0].read_text()
        for old, new in PROMPT_AUTH.items():
            assert old in text
            text = text.replace(old, new)
        files = [folder / 'prompt.c']
        files[0].write_text(text)
    includes = [f'-I{SOURCE / part}' for part in ('.', 'include', 'deps')]
    subprocess.run(['cc', '-shared', '-fPIC', *includes, *files, '-o', module], check=True)
    return module


def write_access_files(broker):
    broker.write('acl', f'user {USER}\ntopic #\ntopic $SYS/#\n')
    broker.write('passwords', '')
    program = Path(os.environ['MOSQUITTO_BIN'], 'mosquitto_passwd')
    subprocess.check_output([program, '-H', 'sha512-pbkdf2', '-b', 'passwords', USER, PASSWORD], cwd=broker.folder)
    user = {'username': USER, 'encoded_password': (broker.folder / 'passwords').read_text().strip().split(':')[1]}
    access = dict.fromkeys(['publishClientSend', 'publishClientReceive', 'subscribe', 'unsubscribe'], True)
    broker.write('dynsec.json', json.dumps({'defaultACLAccess': access, 'clients': [user]}))


def start(lines):
    broker = Broker('', 'mosquitto.db')
    broker.port, lock = reserve_port()
    broker.configuration = f'''
log_dest stdout
log_dest stderr
set_tcp_nodelay true
allow_anonymous true
listener {broker.port} 127.0.0.1
persistence_location {broker.folder}/
{lines}
'''
    write_access_files(broker)
    to_close.extend([lock.close, broker.close])
    assert broker.try_start(), broker.log()
    return broker


def connect(broker, name):
    client = Connection(broker.port, name, USER, expiry_s=0, password=PASSWORD)
    to_close.append(client.socket.close)
    return client


def subscribe(client, *topics):
    codes = client.ask(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription(topics)), mqtt.SUBACK)[-len(topics) :]
    assert not any(codes)


def turn_loop(client):
    """Let the broker's loop run until the plugins have sent what is due."""
    for _ in range(8):
        client.ping()


def view(client):
    """The messages of each topic, in order."""
    topics = {}
    for message in client.inbox:
        if COUNTERS.match(message.topic):
            topics[message.topic] = 'any'
        elif not message.topic.startswith('$SYS/broker/subscription-filter/'):
            topics.setdefault(message.topic, []).append(message)
    return topics


def observe(lines, subscriptions):
    """What an early and a late subscriber see, while another client has these subscriptions."""
    broker = start(lines)
    early, other = connect(broker, 'early'), connect(broker, 'other')
    turn_loop(early)
    subscribe(early, '#', '$SYS/#')
    subscribe(other, *subscriptions)
    for topic in TOPICS:
        for payload in b'1', b'22':
            early.ask(mqtt.publication(topic, payload, retain=payload == b'1', qos=1), mqtt.PUBACK)
    broker.pass_time(SYS_INTERVAL_MS)
    turn_loop(other)
    assert any(b'22' in message.payload for message in other.inbox)
    other.disconnect(expiry_s=0)
    if 'delayed-auth' not in lines:  # it would disconnect everybody
        broker.process.send_signal(signal.SIGHUP)
    turn_loop(early)
    broker.pass_time(SYS_INTERVAL_MS)
    turn_loop(early)
    late = connect(broker, 'late')
    subscribe(late, '#', '$SYS/#')
    turn_loop(late)
    broker.process.terminate()
    assert broker.process.wait(PATIENCE_S) == 0, broker.log()
    return view(early), view(late)


@pytest.mark.parametrize('name', PLUGINS)
def test_a_client_without_a_filter_sees_no_difference(name, tmp_path, monkeypatch):
    monkeypatch.setenv('MOSQUITTO_PASSWORD', PASSWORD)
    lines = f'global_plugin {build(name, tmp_path)}\n{OPTIONS.get(name, "")}\n'
    if name != 'persist-sqlite':
        lines += 'persistence true\n'
    without = observe(lines, ['#', '$share/g/u/+'])
    beside = observe(OURS + lines, ['%23?every:1s', '$share/g/u/%2B?x=1'])
    for wanted, seen in zip(without, beside):
        assert {'t/1', '$SYS/broker/version'} <= wanted.keys()
        assert seen == wanted


def test_a_bridge_forwards_no_hidden_identifier(tmp_path):
    remote = start('')
    reader = connect(remote, 'reader')
    subscribe(reader, 'edge/#')
    local = start(f'''{OURS}
global_plugin {build('connection-state', tmp_path)}
connection up
address 127.0.0.1:{remote.port}
topic # out 0 $SYS/broker/connection/client/ edge/
''')
    for name in 'first', 'second':
        turn_loop(connect(local, name))
        while not any(message.topic == f'edge/{name}/state' for message in reader.inbox):
            reader.read()
    assert 'disconnected' not in remote.log()


# The remote ACL denies DISCARDED. With MQTT 5 and QoS 2, each denial would keep a place in the window (docs/internals/broker.md, F36).
@pytest.mark.parametrize(
    'qos, protocol, acl',
    [(1, 'mqttv311', ''), (2, 'mqttv50', ''), (2, 'mqttv311', 'acl_file acl'), (1, 'mqttv50', 'acl_file acl')],
)
def test_hidden_identifiers_do_not_stall_a_bridge(qos, protocol, acl, tmp_path):
    remote = start(f'log_type all\n{acl}')
    reader = connect(remote, 'reader')
    subscribe(reader, '#')
    local = start(f'''{OURS}
global_plugin {build('connection-state', tmp_path)}
upgrade_outgoing_qos true
connection up
address 127.0.0.1:{remote.port}
remote_clientid up
remote_username {USER}
bridge_protocol_version {protocol}
notifications false
topic # out {qos} $SYS/broker/connection/client/ edge/
topic data out {qos}
''')
    # Each arrangement of wildcards has a hidden session. More of them end than the bridge's window has places.
    device = connect(local, 'device')
    for depth in range(WINDOW + 1):
        other = connect(local, 'other')
        subscribe(other, 'a/' * depth + '+/t?x=1')
        other.disconnect(expiry_s=0)
    deadline = time.monotonic() + PATIENCE_S
    while (log := remote.log()).count(DISCARDED) <= WINDOW:
        assert 'disconnected' not in log and time.monotonic() < deadline, log[-2000:]
        local.pass_time(100)
        turn_loop(device)
    device.ask(mqtt.publication('data', b'x', qos=1), mqtt.PUBACK)
    while not any(message.topic == 'data' for message in reader.inbox):
        reader.read()

    # A copy that got the prefix would leak its topic in the local broker (docs/internals/broker.md, F39).
    assert {message.topic for message in reader.inbox} <= {'data', 'edge/device/state', 'edge/other/state'}
    late = connect(remote, 'late')
    subscribe(late, DISCARDED)
    late.ping()
    assert late.inbox == []
