#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""How long another client waits while 40 tabs return to a restarted broker with 20,000 retained states. Each tab has five
widgets of 200 rows. It needs Node.js. The exit status is 1 if the example's wait is ten times the published one.

prefixes  a prefix for each widget, and the reconnect of MQTT.js after one second
example   examples/dashboard: one subscription, and a random delay of at most ten seconds
"""

import argparse
import os
import select
import shutil
import statistics
import subprocess
import sys
import time
from contextlib import ExitStack
from typing import NamedTuple

from lib.probe import Probed
from lib.rig import ROOT, TIMEOUT_S, message, prepare, reading, reserve_port, skip
from lib.times import is_in_time

MODULES = ROOT / '.deps/mqttjs/node_modules'
SITES, PUBLISHED_WAIT_MS = 100, 19
PING_INTERVAL_S = 0.005


class Result(NamedTuple):
    wait_ms: float  # the longest for an answer to a ping
    pause_ms: float  # the most CPU time of the broker between two answers
    cpu_s: float
    return_s: float  # until all tabs have all their rows


class Tabs:
    def __init__(self, stack: ExitStack, name: str, port: int, count: int, rows: int) -> None:
        command = ['node', str(ROOT / 'bench/lib/tabs.js'), name, f'ws://127.0.0.1:{port}', str(count), str(rows)]
        environment = os.environ | {'NODE_PATH': str(MODULES)}
        process = subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        stack.enter_context(process)
        stack.callback(process.kill)
        assert process.stdin and process.stdout
        self.questions, self.answers = process.stdin, process.stdout

    def ask(self, state: str) -> None:
        self.questions.write(f'{state}\n'.encode())

    def has_answered(self, within_s: float) -> bool:
        if not select.select([self.answers], [], [], within_s)[0]:
            return False
        assert self.answers.readline(), 'tabs.js has ended'
        return True

    def await_state(self, state: str) -> None:
        self.ask(state)
        assert self.has_answered(TIMEOUT_S), f'the tabs are not {state}'


def ping_until_loaded(broker: Probed, tabs: Tabs) -> Result:
    began = time.monotonic()
    start_us = broker.last_us = broker.cpu_us()
    wait_s = 0.0
    tabs.ask('loaded')
    while not tabs.has_answered(PING_INTERVAL_S):
        sent = time.monotonic()
        assert sent < began + TIMEOUT_S, 'the tabs lack rows'
        broker.ping()
        wait_s = max(wait_s, time.monotonic() - sent)
    return Result(1000 * wait_s, broker.pause_us / 1000, (broker.cpu_us() - start_us) / 1e6, time.monotonic() - began)


def measure(arguments: argparse.Namespace, name: str) -> Result:
    n_tabs, n_states = (2, 1000) if arguments.smoke else (40, 20_000)
    with ExitStack() as stack:
        port, lock = reserve_port()
        stack.enter_context(lock)
        settings = ['plugin_opt_retained filter', 'persistence true', f'listener {port} 127.0.0.1\nprotocol websockets']
        broker = Probed(stack, arguments, settings=settings)
        broker.publish(
            [message(f'plant/d{n}/state', reading(n, site=f's{n % SITES}'), retain=True) for n in range(n_states)]
        )
        tabs = Tabs(stack, name, port, n_tabs, n_states // SITES)
        tabs.await_state('loaded')
        broker.stop()
        tabs.await_state('offline')
        broker.start(broker.command)
        broker.publisher = broker.connect('publisher')
        result = ping_until_loaded(broker, tabs)
    return result


def main() -> int:
    arguments = prepare(__doc__, ['prefixes', 'example'], {'rounds': '5 by default'})
    if not shutil.which('node') or not MODULES.exists():
        skip('scripts/setup installs MQTT.js where node and npm are')
    n_rounds = arguments.rounds or (1 if arguments.smoke else 5)
    rounds = [[measure(arguments, name) for name in arguments.names] for _ in range(n_rounds)]
    waits_ms = {}
    for name, results in zip(arguments.names, zip(*rounds)):
        median = Result._make(statistics.median(column) for column in zip(*results))
        waits_ms[name] = median.wait_ms
        print(
            f'{name:8} longest wait {median.wait_ms:.0f} ms ({min(results).wait_ms:.0f} to {max(results).wait_ms:.0f}), '
            f'pause {median.pause_ms:.0f} ms, CPU {median.cpu_s:.1f} s, all are back after {median.return_s:.1f} s'
        )
    return int(not arguments.smoke and not is_in_time('example', waits_ms.get('example', 0), PUBLISHED_WAIT_MS))


if __name__ == '__main__':
    sys.exit(main())
