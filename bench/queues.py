#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What does share_groups per_name cost? In the broker's instructions for each message, beside a run without the setting.
The exit status is 1 if a row is beyond its limit.

one     one group of ten members. The limit is 1.01 times with a filter, and 1.2 times without
two     two filters, with 10 and with 400 members
growth  100 and 1,000 filters. The limit is ten times the instructions for ten times the filters
"""

import argparse
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from typing import NamedTuple

from lib.rig import Client, CountedMosquitto, message, prepare, prepare_counting

GROUP = '$share/w/orders'
PER_NAME = 'plugin_opt_share_groups per_name'
GROWTH = 10


class Load(NamedTuple):
    members: list[tuple[str, str]]  # the user and the subscription of each
    amounts: list[int]  # of the messages, in turn
    n_copies: int  # with the setting, for these messages


def one_login(subscriptions: list[str]) -> list[tuple[str, str]]:
    return [('worker', text) for text in subscriptions]


ONE_GROUP = {  # the load, and its limit
    'one filter': (Load(one_login([GROUP + '?amount>100'] * 10), [200, 1], 1), 1.01),
    'no filter': (Load(one_login([GROUP] * 10), [200, 1], 2), 1.2),
}
GROWING: dict[str, Callable[[int], Load]] = {
    'all match': lambda n: Load(one_login([f'{GROUP}?amount>{i}' for i in range(n)]), [5000], 1),
    'one matches': lambda n: Load(one_login([f'{GROUP}?amount={i}' for i in range(n)]), [0, n // 2, n - 1], 3),
    'two for each name': lambda n: Load(
        one_login([f'$share/w{i // 2}/orders?amount>{i % 2}' for i in range(n)]), [5000], n // 2
    ),
    'two for each login': lambda n: Load([(f'u{i // 2}', f'{GROUP}?amount>{i}') for i in range(n)], [5000], n // 2),
}


def count(arguments: argparse.Namespace, load: Load, has_setting: bool, n_rounds: int) -> float:
    messages = [message('orders', 'x', [('amount', str(amount))]) for amount in load.amounts] * n_rounds
    with ExitStack() as stack:
        broker = CountedMosquitto(stack, [arguments.mosquitto], arguments.plugin, settings=[PER_NAME] * has_setting)
        for i, (user, text) in enumerate(load.members):
            client = Client(broker.port, f'w{i}', persistent=False, user=user)
            stack.callback(client.close)
            client.subscribe([text])
            broker.subscribers.append(client)
        broker.publish(messages)
        instructions = broker.publish(messages)
        if has_setting:
            broker.expect(2 * n_rounds * load.n_copies)
    return instructions


def compare(arguments: argparse.Namespace, name: str, load: Load, n_rounds: int) -> tuple[float, float]:
    """Returns the instructions with the setting, and their ratio to those without."""
    without, with_setting = (count(arguments, load, has_setting, n_rounds) for has_setting in (False, True))
    print(f'{name:34} {without:9.0f} without, {with_setting:9.0f} with: {with_setting / without:.3f} times', flush=True)
    return with_setting, with_setting / without


def check_one(arguments: argparse.Namespace) -> Iterator[bool]:
    for name, (load, limit) in ONE_GROUP.items():
        _, ratio = compare(arguments, name, load, 500)
        yield ratio <= limit


def count_for_budget(mosquitto: str, plugin: str) -> dict[str, float]:
    """The rows of `one`, in percent."""
    arguments = argparse.Namespace(mosquitto=mosquitto, plugin=plugin)
    counted = {}
    for name, (load, _) in ONE_GROUP.items():
        without, with_setting = (count(arguments, load, has_setting, 250) for has_setting in (False, True))
        counted[f'per_name/{name}'] = 100 * with_setting / without
    return counted


def check_two(arguments: argparse.Namespace) -> Iterator[bool]:
    for n in [10] if arguments.smoke else [10, 400]:
        load = Load(one_login([GROUP + '?amount>100', GROUP + '?amount>50'] * (n // 2)), [200], 1)
        compare(arguments, f'two filters, {n} members', load, 1000)
        yield True


def check_growth(arguments: argparse.Namespace) -> Iterator[bool]:
    few = 2 if arguments.smoke else 100
    for name, load_of in GROWING.items():
        small, large = (compare(arguments, f'{n} filters, {name}', load_of(n), 20)[0] for n in (few, GROWTH * few))
        print(f'{"":34} {large / small:.2f} times for {GROWTH} times the filters')
        yield large <= GROWTH * small


def main() -> int:
    checks = {'one': check_one, 'two': check_two, 'growth': check_growth}
    arguments = prepare(__doc__, list(checks))
    prepare_counting()
    results = [is_met for name in arguments.names for is_met in checks[name](arguments)]
    return int(not all(results) and not arguments.smoke)


if __name__ == '__main__':
    sys.exit(main())
