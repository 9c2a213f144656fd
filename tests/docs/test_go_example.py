# SPDX-License-Identifier: BSD-3-Clause
"""Runs examples/clients/subscriber.go, with Debian's package of paho.mqtt.golang."""

import os
import select
import subprocess
from pathlib import Path

import manual
import mqtt
import pytest
from brokers import Mosquitto, reserve_port
from cases import skip_without, to_close
from connection import PATIENCE_S, Connection

EXAMPLE = (manual.ROOT / 'examples/clients/subscriber.go').read_text()
GOPATH = Path('/usr/share/gocode')
CONFIGURATION = '''
global_plugin {plugin}
plugin_opt_mqtt3 filter
plugin_opt_retained filter
listener {port} 127.0.0.1
allow_anonymous true
log_dest stdout
'''

skip_without('go')
if not (GOPATH / 'src/github.com/eclipse/paho.mqtt.golang').exists():
    pytest.skip('not installed: golang-github-eclipse-paho.mqtt.golang-dev', allow_module_level=True)


@pytest.fixture
def port():
    number, lock = reserve_port()
    with lock:
        yield number


def stop(process):
    process.kill()
    process.communicate()


def start_broker(folder, port):
    broker = Mosquitto(folder, CONFIGURATION.format(plugin=os.environ['TEST_PLUGIN'], port=port))
    to_close.append(broker.stop)
    assert broker.has_started, broker.log
    return broker


def start_example(folder, port, code):
    (folder / 'main.go').write_text(code.replace('1883', str(port)))
    settings = {'GO111MODULE': 'off', 'GOPATH': str(GOPATH), 'CGO_ENABLED': '0'}
    subprocess.run(['go', 'build', '-o', 'example', 'main.go'], cwd=folder, env=os.environ | settings, check=True)
    program = subprocess.Popen([folder / 'example'], stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)
    to_close.append(lambda: stop(program))
    return program


def publish(sensor, number, room, value, retain=False):
    payload = b'{"value":%d}' % value
    sensor.ping(mqtt.publication(f'sensor/{number}/temperature', payload, [('room', room)], retain, qos=1))


def next_line(program):
    assert select.select([program.stdout], [], [], PATIENCE_S)[0], 'the example prints nothing'
    return program.stdout.readline().decode().rstrip()


def check_deliveries(program, port):
    """The retained message shows that the program has subscribed. The others are more than the broker's in-flight window."""
    sensor = Connection(port, 'sensor', 'sensor')
    to_close.append(sensor.socket.close)
    publish(sensor, 1, 'A', 19, retain=True)
    publish(sensor, 2, 'A', 26, retain=True)
    assert next_line(program) == 'sensor/2/temperature {"value":26}'
    for value in range(30, 60):
        publish(sensor, 3, 'B', value)
        publish(sensor, 4, 'A', -value)
        publish(sensor, 5, 'A', value)
        assert next_line(program) == f'sensor/5/temperature {{"value":{value}}}'


def test_it_gets_only_matching_messages_also_after_a_restart(tmp_path, port):
    broker = start_broker(tmp_path, port)
    program = start_example(tmp_path, port, EXAMPLE)
    check_deliveries(program, port)
    broker.stop()
    start_broker(tmp_path, port)
    check_deliveries(program, port)


@pytest.mark.parametrize('prefix', ['', '$share/workers/'])
def test_it_notices_a_refused_filter(tmp_path, port, prefix):
    """Newer versions of the library report the result of a shared subscription without its prefix."""
    start_broker(tmp_path, port)
    code = EXAMPLE.replace('>25', '=>25').replace('"sensor/', f'"{prefix}sensor/')
    program = start_example(tmp_path, port, code)
    assert program.wait(PATIENCE_S) == 1
    assert b'The filter was refused' in program.stderr.read()
