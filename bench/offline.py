#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What do offline members of share groups cost? The exit status is 1 if a pause is ten times the published one.

crowd     the longest pause in ms of CPU time, while one worker comes and goes beside 5,000 offline members
groups    the same for a worker in 1,000 groups, each with two offline members
"""

import argparse
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack

from lib.probe import Probed
from lib.rig import DISCONNECT, Client, CountedMosquitto, Mosquitto, message, packet, prepare
from lib.times import is_in_time

PUBLISHED_PAUSE_MS = 12
GROUP = '$share/w/orders?.amount>100'
SETTINGS = {value: [f'plugin_opt_offline_members {value}'] for value in ('queue', 'skip')}
JOB, OTHER = (message('orders', {'amount': amount}) for amount in (500, 5))


def leave(client: Client) -> None:
    client.socket.sendall(packet(DISCONNECT))
    client.input.read()
    client.close()


def add_offline(broker: Mosquitto, n: int, groups: Sequence[str] = (GROUP,)) -> None:
    for i in range(n):
        leave(broker.connect(f'offline{i}', groups, persistent=True))


def pauses(arguments: argparse.Namespace, n_offline: int, groups: Sequence[str]) -> Iterator[tuple[str, float]]:
    """At first no member is parked, as after a restart. Messages have shuffled them."""
    with ExitStack() as stack:
        broker = Probed(stack, arguments, settings=[*SETTINGS['skip'], 'persistence true'])
        broker.share_core()
        add_offline(broker, n_offline + 1, groups)
        broker.restart()
        broker.publish([JOB, OTHER] * 5 * n_offline)
        for event in 'connects after a restart', 'returns':
            with broker.measured():
                worker = broker.connect('offline0', persistent=True)
            yield event, broker.cost.pause
            broker.subscribers = [worker]
            broker.publish([JOB] * 10)
            broker.expect(10)
            with broker.measured():
                leave(worker)
            yield 'leaves', broker.cost.pause


def check_pauses(arguments: argparse.Namespace, n_offline: int, n_groups: int) -> Iterator[bool]:
    groups = [GROUP, *(f'$share/w/{i}?.amount>100' for i in range(1, n_groups))]
    for event, pause in pauses(arguments, n_offline, groups):
        print(f'{pause:7.1f} ms  a worker {event}; groups: {n_groups}, offline members: {n_offline}', flush=True)
        yield is_in_time(event, pause, PUBLISHED_PAUSE_MS)


def count(command: Sequence[str], plugin: str, settings: Sequence[str], n_online: int, n_offline: int) -> float:
    """For budget.py: the instructions for each job."""
    jobs = [JOB] * 960
    with ExitStack() as stack:
        broker = CountedMosquitto(stack, command, plugin, [[GROUP]] * n_online, settings=settings)
        add_offline(broker, n_offline)
        broker.publish(jobs)
        instructions = broker.publish(jobs)
        n_turns = n_online if settings == SETTINGS['skip'] else n_online + n_offline
        broker.expect(2 * len(jobs) * n_online // n_turns)
    return instructions


def main() -> int:
    arguments = prepare(__doc__, ['crowd', 'groups'])
    checks = {
        'crowd': check_pauses(arguments, 50 if arguments.smoke else 5000, 1),
        'groups': check_pauses(arguments, 2, 10 if arguments.smoke else 1000),
    }
    results = [is_met for name in arguments.names for is_met in checks[name]]
    return int(not all(results) and not arguments.smoke)


if __name__ == '__main__':
    sys.exit(main())
