#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What does a reload cost if a share group has 1,000 members with a filter of 512 clauses? All figures are ms of the broker's CPU time.

A reload puts each member into the group for its filter and rules. Groups are found by the sorted text of a filter, and version 1.10.0
did not sort. With --old, a broker with that version takes turns with this one. The exit status is 1 if the median ratio is above 1.2.
"""

import argparse
import random
import statistics
import sys
from contextlib import ExitStack
from itertools import cycle, islice
from typing import NamedTuple

from rig import Mosquitto, message, prepare

LIMIT = 1.2
CLAUSES = [f'a>-{i}' for i in range(512)]


class Load(NamedTuple):
    has_one_order: bool
    read: str  # the rule of every second reload
    description: str


LOADS = {
    'stay': Load(True, 'a > 1', 'one order, and the members stay in their group'),
    'move': Load(True, "a > 1 OR $username = 'admin'", 'one order, and all members move'),
    'orders-stay': Load(False, 'a > 1', 'each has another order, and they stay'),
    'orders-move': Load(False, "a > 1 OR $username = 'admin'", 'each has another order, and all move'),
}


def rules(read: str) -> object:
    return {'rules': [{'name': 'r', 'topic': 't', 'read': read}]}


def start(stack: ExitStack, arguments: argparse.Namespace, plugin: str, load: Load) -> Mosquitto:
    draw = random.Random(1)
    orders = [
        CLAUSES if load.has_one_order else draw.sample(CLAUSES, len(CLAUSES))
        for _ in range(20 if arguments.smoke else 1000)
    ]
    subscriptions = [['$share/w/t?' + '&'.join(order)] for order in orders]
    return Mosquitto(stack, [arguments.mosquitto], plugin, subscriptions, rules('a > 0'))


def reload_ms(broker: Mosquitto, load: Load) -> float:
    """The mean of a reload that changes the rule, and one that changes it back."""
    before = broker.cpu_us()
    broker.reload(rules(load.read))
    broker.reload(rules('a > 0'))
    return (broker.cpu_us() - before) / 2000


def take_turns(brokers: list[Mosquitto], load: Load, n_rounds: int) -> list[list[float]]:
    """The times of all brokers for each round. Every second round begins with the last broker."""
    return [
        [reload_ms(broker, load) for broker in brokers[::step]][::step] for step in islice(cycle([1, -1]), n_rounds)
    ]


def is_within_limit(arguments: argparse.Namespace, load: Load) -> bool:
    with ExitStack() as stack:
        brokers = [start(stack, arguments, plugin, load) for plugin in (arguments.plugin, arguments.old) if plugin]
        rounds = take_turns(brokers, load, 1 if arguments.smoke else 21)
        brokers[0].publish([message('t', 0, [('a', '1')])] * 10)
        brokers[0].expect(10)  # each job runs once
    medians = ' '.join(f'{statistics.median(times):7.1f}' for times in zip(*rounds))
    if not arguments.old:
        print(f'{medians}  {load.description}', flush=True)
        return True
    ratio = statistics.median(new / old for new, old in rounds)
    print(f'{medians} {ratio:7.2f}  {load.description}', flush=True)
    return ratio <= LIMIT or bool(arguments.smoke)


def main() -> int:
    arguments = prepare(
        __doc__, list(LOADS), paths={'old': 'the plugin of version 1.10.0, built with the same options'}
    )
    print('    now' + '  1.10.0   ratio' * bool(arguments.old))
    results = [is_within_limit(arguments, LOADS[name]) for name in arguments.names]
    return int(not all(results))


if __name__ == '__main__':
    sys.exit(main())
