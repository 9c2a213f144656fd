#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What does it cost to give each job to one member of a share name? In the broker's instructions for each message.
The exit status is 1 if a row is beyond its limit.

one     ten members without a filter, held for offline_members skip. The limit is 1.2 times the default
two     two filters, with 10 and with 400 members, beside a share name for each filter
growth  100 and 1,000 filters, the same. The limit is ten times the instructions for ten times the filters.
        With --smoke, they are 20 and 200
"""

import argparse
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from typing import NamedTuple

from lib.rig import Client, CountedMosquitto, message, prepare, prepare_counting

GROUP = '$share/w/orders'
SKIP = 'plugin_opt_offline_members skip'
GROWTH = 10


class Load(NamedTuple):
    members: list[tuple[str, str]]  # the user and the subscription of each
    amounts: list[int]  # of the messages, in turn
    n_copies: int  # for these messages; 0: they are not checked


def one_login(subscriptions: list[str]) -> list[tuple[str, str]]:
    return [('worker', text) for text in subscriptions]


UNFILTERED = Load(one_login([GROUP] * 10), [200, 1], 2)
UNFILTERED_LIMIT = 1.2
GROWING: dict[str, Callable[[int], Load]] = {
    'all match': lambda n: Load(one_login([f'{GROUP}?amount>{i}' for i in range(n)]), [5000], 1),
    'one matches': lambda n: Load(one_login([f'{GROUP}?amount={i}' for i in range(n)]), [0, n // 2, n - 1], 3),
    'two for each name': lambda n: Load(
        one_login([f'$share/w{i // 2}/orders?amount>{i % 2}' for i in range(n)]), [5000], n // 2
    ),
    'a login each': lambda n: Load([(f'u{i}', f'$share/w/%2B?amount>{i}') for i in range(n)], [5000], 1),
}


def count(arguments: argparse.Namespace, load: Load, n_rounds: int, skips: bool = False) -> float:
    messages = [message('orders', 'x', [('amount', str(amount))]) for amount in load.amounts] * n_rounds
    with ExitStack() as stack:
        broker = CountedMosquitto(stack, [arguments.mosquitto], arguments.plugin, settings=[SKIP] * skips)
        for i, (user, text) in enumerate(load.members):
            client = Client(broker.port, f'w{i}', persistent=False, user=user)
            stack.callback(client.close)
            client.subscribe([text])
            broker.subscribers.append(client)
        broker.publish(messages)
        instructions = broker.publish(messages)
        if load.n_copies:
            broker.expect(2 * n_rounds * load.n_copies)
    return instructions


def compare(arguments: argparse.Namespace, name: str, load: Load, n_rounds: int) -> float:
    """Returns the instructions for `load`."""
    numbers = {text: i for i, (_, text) in enumerate(load.members)}
    members = [(user, text.replace('$share/', f'$share/{numbers[text]}-')) for user, text in load.members]
    apart, together = (count(arguments, each, n_rounds) for each in (Load(members, load.amounts, 0), load))
    print(f'{name:34} {apart:9.0f} apart, {together:9.0f} together: {together / apart:.3f} times', flush=True)
    return together


def cost_of_holding(arguments: argparse.Namespace, n_rounds: int) -> float:
    return count(arguments, UNFILTERED, n_rounds, skips=True) / count(arguments, UNFILTERED, n_rounds)


def check_one(arguments: argparse.Namespace) -> Iterator[bool]:
    ratio = cost_of_holding(arguments, 500)
    print(f'no filter, with skip: {ratio:.3f} times')
    yield ratio <= UNFILTERED_LIMIT


def count_for_budget(mosquitto: str, plugin: str) -> dict[str, float]:
    """The row `one`, in percent."""
    return {'held-members': 100 * cost_of_holding(argparse.Namespace(mosquitto=mosquitto, plugin=plugin), 250)}


def check_two(arguments: argparse.Namespace) -> Iterator[bool]:
    for n in 10, 400:
        load = Load(one_login([GROUP + '?amount>100', GROUP + '?amount>50'] * (n // 2)), [200], 1)
        compare(arguments, f'two filters, {n} members', load, 1000)
        yield True


def check_growth(arguments: argparse.Namespace) -> Iterator[bool]:
    few = 20 if arguments.smoke else 100
    for name, load_of in GROWING.items():
        small, large = (compare(arguments, f'{n} filters, {name}', load_of(n), 20) for n in (few, GROWTH * few))
        print(f'{"":34} {large / small:.2f} times for {GROWTH} times the filters')
        yield large <= GROWTH * small


def main() -> int:
    checks = {'one': check_one, 'two': check_two, 'growth': check_growth}
    arguments = prepare(__doc__, list(checks))
    prepare_counting()
    results = [is_met for name in arguments.names for is_met in checks[name](arguments)]
    return int(not all(results))


if __name__ == '__main__':
    sys.exit(main())
