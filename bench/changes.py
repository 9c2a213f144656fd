#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What it costs to change a filter, as a map does again and again. budget.py limits the instructions.

counted    instructions of the whole broker for one change, without and with 1,000 retained positions
disk       bytes that the broker writes for ten changes a second
watchdogs  CPU time of an edit that keeps many watchdogs, against one that discards them
rollout    CPU time for 100 workers to change a filter with 50,000 watchdogs

The exit status is 1 if one of the last two takes ten times its published figure.
"""

import argparse
import os
import re
import signal
import statistics
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from lib.rig import CountedMosquitto, Mosquitto, StoppedClocks, message, prepare, prepare_counting, reading
from lib.times import is_in_time, ratio_of, record

SETTINGS = ['persistence true', 'plugin_opt_retained filter']
CHANGES_PER_S = 10
DAY_S = 86400
WATCHDOG = 'silent:1h'
PUBLISHED_MS = {'topic?filter': 230, 'default filter': 670, 'rollout': 190}


def area(step: int) -> str:
    """The subscription of a map that has been panned this many times. No retained position is inside."""
    lat, lon = 48 + step / 1000, 11 + step / 1000
    return f'fleet/+/pos?lat>={lat:.4f}&lat<{lat + 1:.4f}&lon>={lon:.4f}&lon<{lon + 1:.4f}'


def count_change(mosquitto: str, plugin: str, n_retained: int, n: int) -> float:
    with ExitStack() as stack:
        command = [os.path.abspath(mosquitto)]
        broker = CountedMosquitto(stack, command, plugin, settings=SETTINGS, launcher=StoppedClocks(stack).launcher)
        position = [('lat', '40.5'), ('lon', '11.5')]
        for i in range(n_retained):
            broker.publisher.socket.sendall(message(f'fleet/{i}/pos', {'speed': 50}, position, retain=True))
        broker.publisher.sync()
        client = broker.connect('map', persistent=True)
        for first in 0, n:  # the first change also gets a note
            start = broker.cpu_us()
            for step in range(first, first + n):
                client.subscribe([area(step)])
        instructions = (broker.cpu_us() - start) / n
    return instructions


def count_edit(mosquitto: str, plugin: str) -> float:
    """For each of 2,000 watchdogs that an edit keeps."""
    n = 2000
    with ExitStack() as stack:
        command = [os.path.abspath(mosquitto)]
        broker = CountedMosquitto(stack, command, plugin, settings=SETTINGS, launcher=StoppedClocks(stack).launcher)
        client = broker.connect('pager', [f'd/%2B?{WATCHDOG}'], persistent=True)
        broker.publish([message(f'd/{i}', reading(i, t=20)) for i in range(n)])
        start = broker.cpu_us()
        client.subscribe([f'd/%2B?{WATCHDOG}&.t>0'])
        instructions = (broker.cpu_us() - start) / n
    return instructions


def count(mosquitto: str, plugin: str) -> dict[str, float]:
    """For budget.py."""
    return {
        'change/alone': count_change(mosquitto, plugin, n_retained=0, n=200),
        'change/retained': count_change(mosquitto, plugin, n_retained=1000, n=10),
        'change/watchdogs': count_edit(mosquitto, plugin),
    }


def counted(arguments: argparse.Namespace) -> None:
    prepare_counting()
    for name, instructions in count(arguments.mosquitto, arguments.plugin).items():
        print(f'{name:16} {instructions:9.0f} instructions')


def written_bytes(broker: Mosquitto) -> int:
    """What the kernel sends to the disk for the broker. That is whole pages, and nothing on a tmpfs."""
    counters = Path(f'/proc/{broker.processes[0].pid}/io').read_text()
    return int(re.findall(r'^write_bytes: (\d+)', counters, re.MULTILINE)[0])


def disk(arguments: argparse.Namespace) -> None:
    n = 3 if arguments.smoke else 300
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, settings=SETTINGS)
        client = broker.connect('map', [area(0)], persistent=True)
        start = written_bytes(broker)
        for step in range(1, n + 1):
            client.subscribe([area(step)])
            time.sleep(1 / CHANGES_PER_S)
        per_s = (written_bytes(broker) - start) / n * CHANGES_PER_S
    print(f'the disk gets {per_s / 1e3:.1f} kB a second, or {per_s * DAY_S / 1e9:.2f} GB a day')


def edit_ms(arguments: argparse.Namespace, new: str, is_default: bool) -> float:
    """One client has 100,000 watchdogs and subscribes again, or 100 clients have 3,000 each and the operator reloads."""

    def config(text: str) -> object:
        return {'subscriptions': [{'name': 'watch', 'topic': 'd/+', 'filter': text}]}

    n_clients, n_devices = (100, 3000) if is_default else (1, 100000)
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, config=config(WATCHDOG), settings=SETTINGS)
        topic = 'd/+' if is_default else f'd/%2B?{WATCHDOG}'
        clients = [broker.connect(f'c{i}', [topic], persistent=True) for i in range(n_clients)]
        broker.publish([message(f'd/{i}', reading(i, t=20)) for i in range(10 if arguments.smoke else n_devices)])
        start = broker.cpu_us()
        if is_default:
            broker.reload(config(new))
        else:
            clients[0].subscribe([f'd/%2B?{new}'])
        used_ms = (broker.cpu_us() - start) / 1000
        broker.stop(signal.SIGKILL)  # an orderly stop would save all watchdogs
    return used_ms


def check_pause(arguments: argparse.Namespace, name: str, ms: float) -> None:
    record(name, ms)
    if not arguments.smoke and not is_in_time(name, ms, PUBLISHED_MS[name]):
        sys.exit(1)


def watchdogs(arguments: argparse.Namespace) -> None:
    for name, is_default in ('topic?filter', False), ('default filter', True):
        rounds = [
            [edit_ms(arguments, new, is_default) for new in (f'{WATCHDOG}&.t>0', 'becomes&.t>30')]
            for _ in range(1 if arguments.smoke else 5)
        ]
        kept_ms, discarded_ms = (statistics.median(times) for times in zip(*rounds))
        ratio = statistics.median(ratio_of(kept, discarded) for kept, discarded in rounds)
        print(f'{name:16} keeps in {kept_ms:.0f} ms, discards in {discarded_ms:.0f} ms: {ratio:.2f} times')
        check_pause(arguments, name, kept_ms)


def rollout(arguments: argparse.Namespace) -> None:
    """The workers change the time and the condition, one after the other."""
    n_workers, n_devices = (3, 10) if arguments.smoke else (100, 50000)
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, settings=SETTINGS)
        workers = [broker.connect(f'w{i}', [f'$share/g/d/%2B?{WATCHDOG}'], persistent=True) for i in range(n_workers)]
        broker.publish([message(f'd/{i}', reading(i, t=20)) for i in range(n_devices)])
        start = broker.cpu_us()
        for worker in workers:
            worker.subscribe(['$share/g/d/%2B?silent:2h&.t>0'])
        used_s = (broker.cpu_us() - start) / 1e6
        broker.stop(signal.SIGKILL)
    print(f'the rollout takes {used_s:.2f} s')
    check_pause(arguments, 'rollout', 1000 * used_s)


def main() -> None:
    parts = {part.__name__: part for part in (counted, disk, watchdogs, rollout)}
    arguments = prepare(__doc__, list(parts))
    for name in arguments.names:
        parts[name](arguments)


if __name__ == '__main__':
    main()
