# SPDX-License-Identifier: BSD-3-Clause
"""Types the commands of docs/guide/tutorial.md, and of the pages that use its broker, and compares their output. Only the
port and the folder differ, and the broker's clocks stand still until the reader would wait."""

import os
import signal
import shlex
import subprocess
from pathlib import Path

import manual
import pytest
from brokers import preload_variables, reserve_port, stop_in_order
from cases import to_close
from process import Broker


class Terminals:
    def __init__(self):
        self.clocks = Broker('', 'mosquitto.db')  # never started: the tutorial's broker uses its folder and clocks
        self.clone = self.clocks.folder
        (self.clone / 'scripts').symlink_to(manual.ROOT / 'scripts')
        (self.clone / 'build').symlink_to(Path(os.environ['TEST_PLUGIN']).parents[1])
        self.port, lock = reserve_port()
        to_close.extend([self.clocks.temporary.cleanup, lock.close])
        self.in_each, configure, start = manual.examples('tutorial-broker')
        self.subscriber = None
        self.run(configure)
        self.start_broker(start)

    def start(self, commands):
        script = (self.in_each + commands).replace('11883', str(self.port))
        script = script.replace('/tmp/tutorial', f'{self.clone}/tutorial')
        shell = subprocess.Popen(
            ['sh', '-ec', script], cwd=self.clone, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        to_close.append(shell.kill)
        return shell

    def run(self, commands):
        shell = self.start(commands)
        assert (shell.stdout.read(), shell.wait()) == ('', 0)

    def await_log(self, text):
        assert any(text in line for line in self.broker.stdout), text

    def start_broker(self, command):
        variables = shlex.join(f'{name}={value}' for name, value in preload_variables().items())
        self.broker = self.start(f'exec env {variables} {command.strip()} -v')
        self.await_log(' running\n')
        to_close.append(lambda: stop_in_order(self.broker))

    def run_clients(self, commands):
        self.run(commands)
        for _ in commands.splitlines():
            self.await_log('Received DISCONNECT')

    def reload(self, commands):
        self.run(commands)
        self.await_log('Reloading config')

    def subscribe(self, command):
        if self.subscriber:
            self.subscriber.kill()
            self.subscriber.wait()
        self.subscriber = self.start(f'exec {command.strip()} -t end')
        self.await_log('Sending SUBACK')

    def wait(self, seconds):
        """A little longer, because the plugin rounds its timers up."""
        self.clocks.pass_time(seconds * 1000 + 500)

    def printed(self):
        """What the subscriber has printed since the last call."""
        self.run_clients('mosquitto_pub -p 11883 -t end -m now')
        lines = ''
        while (line := self.subscriber.stdout.readline()) != 'end now\n':
            assert line, f'the subscriber has ended after {lines}'
            lines += line
        return lines


@pytest.fixture
def terminals():
    return Terminals()


@pytest.mark.parametrize('name', ['tutorial-property', 'tutorial-payload'])
def test_a_filter(terminals, name):
    subscribe, publish, output = manual.examples(name)
    terminals.subscribe(subscribe)
    terminals.run_clients(publish)
    assert terminals.printed() == output


def test_later_pages_can_read_sys(terminals):
    terminals.wait(11)
    check = terminals.start(manual.example('install-check').strip() + ' -p 11883')
    assert check.stdout.read() == '1\n'


def test_an_acl_also_in_a_share_group(terminals):
    allow, subscribe, publish, output, join = manual.examples('tutorial-acl')
    terminals.run('echo pattern read end >> /tmp/tutorial/acl')
    terminals.reload(allow)
    for command in subscribe, join:
        terminals.subscribe(command)
        terminals.run_clients(publish)
        assert terminals.printed() == output


def test_the_switch(terminals):
    subscribe, publish, filtered = manual.examples('tutorial-property')
    switch_off, unfiltered, switch_on = manual.examples('tutorial-switch')
    terminals.subscribe(subscribe)
    for switch, output in (switch_off, unfiltered), (switch_on, filtered):
        terminals.reload(switch)
        terminals.run_clients(publish)
        assert terminals.printed() == output


def test_a_throttle(terminals):
    subscribe, publish, output = manual.examples('tutorial-throttle')
    first, newest = output.splitlines(keepends=True)
    terminals.subscribe(subscribe)
    terminals.run_clients(publish)
    assert terminals.printed() == first
    terminals.wait(5)
    assert terminals.printed() == newest


def test_an_alarm_and_a_watchdog(terminals):
    subscribe, publish, output = manual.examples('tutorial-becomes')
    terminals.subscribe(subscribe)
    terminals.run_clients(publish)
    assert terminals.printed() == output
    subscribe, output = manual.examples('tutorial-silent')
    terminals.subscribe(subscribe)
    terminals.run_clients(publish)
    assert terminals.printed() == ''
    terminals.wait(10)
    assert terminals.printed() == output


@pytest.mark.parametrize('is_slow_reader', [False, True])
def test_an_alarm_survives_a_crash(terminals, is_slow_reader):
    subscribe = "mosquitto_sub -p 11883 -V 5 -v -q 1 -c -i crash-trial -t 'freezer/+/state?silent:1m'"
    start = 'mosquitto -c /tmp/tutorial/mosquitto.conf'
    settings = manual.recommended_lines() + 'persistence_location /tmp/tutorial/\n'
    terminals.run_clients('mosquitto_pub -p 11883 -t ready -n')  # a broker that has just started ignores Ctrl-C
    terminals.broker.send_signal(signal.SIGINT)
    assert terminals.broker.wait() == 0
    terminals.run(f'cat >> /tmp/tutorial/mosquitto.conf << END\n{settings}END\n')
    terminals.start_broker(start)
    terminals.run_clients(subscribe + ' -E')
    terminals.run_clients('mosquitto_pub -p 11883 -t freezer/cellar/state -m cold')
    terminals.wait(11)
    terminals.await_log('Saving in-memory database')
    if is_slow_reader:
        terminals.wait(60)
    terminals.run_clients('mosquitto_pub -p 11883 -t saved -n')  # the broker answers when it has saved
    terminals.run('kill -9 "$(cat /tmp/tutorial/pid)"')
    assert terminals.broker.wait() == -9
    terminals.wait(5)
    terminals.start_broker(start)
    terminals.subscribe(subscribe)
    if not is_slow_reader:
        assert terminals.printed() == ''
        terminals.wait(60)
    assert terminals.printed() == 'freezer/cellar/state cold\n'
