#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The whole broker's instructions for loads that take too long for budget.py. It needs valgrind.

    watchdogs   a start with 10,000 watchdogs
    batch       40 batches of 50 KB, for 200 filters with [*]= of which one matches
    groups      2,700 jobs for 100 share groups on one topic, of which one matches

The limits are for gcc 12 on x86-64. The exit status is 1 if a count is beyond its limit.
"""

import argparse
import sys
from contextlib import ExitStack

from lib.devices import room_state
from lib.rig import CountedMosquitto, message, prepare, prepare_counting


def count_watchdogs(stack: ExitStack, arguments: argparse.Namespace) -> float:
    broker = CountedMosquitto(stack, [arguments.mosquitto], arguments.plugin, settings=['persistence true'])
    broker.connect('pager', persistent=True).subscribe(['z/+/state?silent:15m'], qos=1)
    broker.publish([message(f'z/d{i}/state', room_state(i)) for i in range(10_000)])
    instructions = broker.restart()
    assert (broker.folder / 'subscription-filter.jsonl').read_bytes().count(b'"waiting"') >= 10_000
    return instructions


def count_batch(stack: ExitStack, arguments: argparse.Namespace) -> float:
    def batch(wanted: int) -> bytes:
        fields = {'temperature': 21.5, 'humidity': 40, 'battery': 90, 'state': 'online', 'ts': 1767000000}
        devices = [dict(id=f'dev-{i if i == wanted else 500 + i:05}', **fields) for i in range(500)]
        return message('batch', {'gateway': 'g1', 'devices': devices})

    subscriptions = [[f'batch?.devices[*].id=dev-{i * 5 // 2:05}'] for i in range(200)]
    broker = CountedMosquitto(stack, [arguments.mosquitto], arguments.plugin, subscriptions)
    instructions = sum(broker.publish([batch(i * 5 // 2)]) for i in range(0, 200, 5))
    broker.expect(40)
    return instructions


def count_groups(stack: ExitStack, arguments: argparse.Namespace) -> float:
    subscriptions = [[f'$share/g{i}/jobs?.id={i}'] for i in range(100)]
    broker = CountedMosquitto(stack, [arguments.mosquitto], arguments.plugin, subscriptions)
    jobs = [message('jobs', {'id': i % 100, 'amount': i}) for i in range(3000)]
    broker.publish(jobs[:300])  # the plugin examines a new filter's first messages for notes
    instructions = broker.publish(jobs[300:]) * len(jobs[300:])
    broker.expect(len(jobs))
    return instructions


LOADS = {'watchdogs': (count_watchdogs, 850), 'batch': (count_batch, 110), 'groups': (count_groups, 430)}


def main() -> None:
    arguments = prepare(__doc__, list(LOADS))
    prepare_counting()
    is_within = True
    for name in arguments.names:
        count, limit = LOADS[name]
        with ExitStack() as stack:
            millions = count(stack, arguments) / 1e6
        print(f'{name:10}{millions:6.0f} million instructions, limit {limit}', flush=True)
        is_within &= millions <= limit
    sys.exit(not is_within)


if __name__ == '__main__':
    main()
