# SPDX-License-Identifier: BSD-3-Clause
"""What docs/how-to/prefixes.md promises to a program with a callback for each subscription.

Such a program prints a line for each call: the callback's name, the real topic and the payload.
"""

import os
import subprocess
from pathlib import Path

import manual
import pytest
from cases import skip_without
from stage import Broker, Log, Process

GOPATH = Path(os.environ.get('PAHO_GO', '/usr/share/gocode'))
NAMES = ['any', 'hot', 'cold']
TOPIC = 'sensor/1/temperature'
SETTINGS = f'global_plugin {os.environ["TEST_PLUGIN"]}\nplugin_opt_mqtt3 filter\npersistence true\n'


def table(name):
    """The rows of a table in the manual, its head first. Each is a list of cells, without backquotes around them."""
    lines = [line for line in manual.example(name).splitlines() if not line.startswith('|---')]
    return [[cell.strip().removeprefix('`').removesuffix('`') for cell in line.split('|')[1:-1]] for line in lines]


HEAD, *ROWS = table('client-two-filters')
PAYLOADS = HEAD[1:]
SUBSCRIPTIONS = {name: row[0] for name, row in zip(NAMES, ROWS, strict=True)}
CALLS = [
    f'{name} {TOPIC} {payload}'
    for name, row in zip(NAMES, ROWS)
    for payload, answer in zip(PAYLOADS, row[1:])
    if answer == 'yes'
]
REAL_TOPIC = dict(table('prefix-real-topic')[1:])


def start_broker():
    broker = Broker(SETTINGS, 'user', '')
    broker.start()
    return broker


def build_go(source, folder):
    """Returns the program's path."""
    skip_without('go')
    if not (GOPATH / 'src/github.com/eclipse/paho.mqtt.golang').exists():
        pytest.skip('not installed: golang-github-eclipse-paho.mqtt.golang-dev')
    settings = {'GO111MODULE': 'off', 'GOPATH': str(GOPATH), 'CGO_ENABLED': '0'}
    subprocess.run(['go', 'build', source], cwd=folder, env=os.environ | settings, check=True)
    return folder / source.stem


class Program(Process):
    def __init__(self, *command, env=None):
        self.command, self.env, self.log = command, os.environ | (env or {}), Log()
        self.n_read = 0

    def start(self):
        process = subprocess.Popen(
            self.command, env=self.env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        self.watch(process, process.stdout)

    def calls(self, broker):
        """The calls since the last time. A last message, for the plain subscription, shows that no more will come."""
        broker.publish('end', topic='sensor/end/temperature')
        last = self.log.await_line('any sensor/end/temperature end', self.n_read)
        lines = self.log.lines[self.n_read : self.log.lines.index(last, self.n_read)]
        self.n_read += len(lines) + 1
        return [line.strip() for line in lines if ' sensor/' in line]


def by_callback(calls):
    """Only the calls of one callback have an order."""
    return sorted(calls, key=lambda call: call.split()[0])


def check_calls(broker, program, rounds=1):
    broker.publish(*PAYLOADS * rounds, topic=TOPIC)
    expected = [call for name in sorted(NAMES) for call in CALLS * rounds if call.startswith(name)]
    assert by_callback(program.calls(broker)) == expected
