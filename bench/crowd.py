#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Thousands of subscribers on one topic, each with a filter of its own. Each message is for one of them.

  filters  10,000 subscribers: ordinary filters beside the cheapest.
  growth   100 to 30,000 subscribers: a message, subscribing, and a start from mosquitto.db.
  memory   100,000 subscriptions on many topics.

The brokers take turns, and the median round counts. Figures are their CPU time. In a round, each of 200 subscribers must get
exactly one message. The others only listen; beyond 10,000 they are persistent sessions that are offline.
"""

import argparse
import math
import random
import statistics
import subprocess
import uuid
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, replace

from lib.rig import Client, Mosquitto, message, prepare, reading
from lib.times import ratio_of, record

BURST, N_READERS, MOST_CONNECTED = 10, 200, 10000


@dataclass
class Shape:
    suffix: Callable[[int], str]  # of the topic that subscriber k subscribes to
    device: Callable[[int], object]  # in the message for subscriber k
    property: str = ''  # the device is in this User Property too
    plugin: str | None = 'plugin'  # the argument that has its path; None: the suffix is part of the topic
    config: object = None  # the content of config_file
    has_churn: bool = False  # a subscriber is replaced before each burst
    # Clients connect in random order before they subscribe, so the broker's list jumps through memory.
    is_scattered: bool = False
    base: str = 'short text'  # the row that it is compared with

    def subscription(self, k: int, topic: str = 't') -> str:
        return topic + self.suffix(k)

    def message(self, k: int, topic: str = 't') -> bytes:
        properties = [(self.property, str(self.device(k)))] if self.property else []
        return message(
            topic if self.plugin else self.subscription(k, topic), reading(k, device=self.device(k)), properties
        )


def equal(device: Callable[[int], object]) -> Shape:
    return Shape(lambda k: f'?.device={device(k)}', device)


def watch_list(k: int) -> str:
    return '?sql:.device IN (' + ','.join(f"'S{20 * k + i}'" for i in range(20)) + ')'


TOPIC = Shape('/d{}'.format, 'd{}'.format, plugin=None)
CHEAPEST = equal('d{}'.format)
EMPTY = replace(CHEAPEST, suffix=lambda k: '', plugin='floor')
WITH_INDEX = replace(CHEAPEST, config={'indexed': ['t']})
FILTERS = {
    'short text': CHEAPEST,
    'long text': equal('vehicle-{:08}'.format),
    'UUID': equal(lambda k: str(uuid.uuid5(uuid.NAMESPACE_OID, str(k)))),
    'number': equal(int),
    'digits as text': equal(lambda k: str(356938030000000 + k)),
    'range': Shape(lambda k: f'?.device>={k}&.device<{k + 1}', int),
    'list of 2': Shape("?sql:.device IN ('d{}','all')".format, 'd{}'.format),
    'list of 20': Shape(watch_list, lambda k: f'S{20 * k + k % 19}'),
    'two tags': Shape('?tag:d{}||all'.format, 'd{}'.format, 'TAGS'),
    'second clause': Shape('?.state=ON&.device=d{}'.format, 'd{}'.format),
    # The broker searches all subscribers to remove or add one (docs/internals/broker.md, F76), also for the end marker. That alone
    # gives 1.1 to 1.3: see the row "churn, empty", in which the empty plugin makes the same calls.
    'churn': replace(CHEAPEST, has_churn=True),
}


def hand_over(stack: ExitStack, clients: list[Client]) -> None:
    """Let another process keep connections open: this one may not have enough files for all brokers."""
    keeper = subprocess.Popen(['cat'], stdin=subprocess.PIPE, pass_fds=[client.socket.fileno() for client in clients])
    stack.enter_context(keeper)
    while clients:
        clients.pop().close()


class Crowd:
    def __init__(
        self, stack: ExitStack, arguments: argparse.Namespace, shape: Shape, n: int, persistent: bool = False
    ) -> None:
        self.shape, self.n_replaced = shape, 0
        step = max(1, n // N_READERS)
        settings = ['persistence true'] * persistent
        if shape.plugin == 'floor':
            settings += [
                f'plugin_opt_one_in {n + shape.has_churn}',
                f'plugin_opt_step {step}',
                *['plugin_opt_marker t'] * shape.has_churn,
            ]
        self.broker = Mosquitto(
            stack,
            [arguments.mosquitto],
            shape.plugin and getattr(arguments, shape.plugin),
            config=shape.config,
            settings=settings,
        )
        self.readers: dict[int, Client] = {}
        listeners: list[Client] = []
        start = self.broker.cpu_us()
        early = {
            k: Client(self.broker.port, f'c{k}', persistent)
            for k in random.Random(1).sample(range(n), n * shape.is_scattered)
        }
        for k in range(n):
            client = early.get(k) or Client(self.broker.port, f'c{k}', persistent)
            client.subscribe([shape.subscription(k)])
            if k % step == 0:
                self.readers[k] = client
                stack.callback(client.close)
            elif k % math.ceil(n / MOST_CONNECTED) == 0:
                listeners.append(client)
            else:
                client.close()
            if len(listeners) == 1000 or k == n - 1:
                hand_over(stack, listeners)
        self.subscribing_s = (self.broker.cpu_us() - start) / 1e6
        self.messages = [shape.message(k) for k in self.readers]

    def replace_reader(self, k: int) -> None:
        self.n_replaced += 1
        self.readers[k].close()
        self.readers[k] = self.broker.connect(f'new{self.n_replaced}', [self.shape.subscription(k)])

    def round(self) -> float:
        """Returns the CPU time for each message."""
        keys = list(self.readers)
        start = self.broker.cpu_us()
        for i in range(0, len(keys), BURST):
            if self.shape.has_churn:
                self.replace_reader(keys[i + self.n_replaced * BURST // len(keys) % BURST])
            self.broker.publish(self.messages[i : i + BURST])
        cost = (self.broker.cpu_us() - start) / len(keys)
        # The empty plugin picks subscribers by their place in the list, and churn changes the places.
        is_aimed = not (self.shape.has_churn and self.shape.plugin == 'floor')
        for k, reader in self.readers.items():
            reader.sync()
            assert (
                reader.received == 1 or not is_aimed
            ), f'{self.shape.subscription(k)} has got {reader.received} messages'
            reader.received = 0
        return cost


def take_turns(crowds: Sequence[Crowd], rounds: int) -> list[tuple[float, ...]]:
    """The costs of each crowd, without its first round."""
    return list(zip(*[[crowd.round() for crowd in crowds] for _ in range(1 + rounds)][1:]))


def filters(arguments: argparse.Namespace) -> None:
    # Two crowds are made at a time. The scattered ones are far apart, because each needs 10,000 files meanwhile.
    shapes = {
        'scattered, empty': replace(EMPTY, is_scattered=True),
        'key in the topic': TOPIC,
        'empty plugin': EMPTY,
        **FILTERS,
        'churn, empty': replace(EMPTY, has_churn=True, base='empty plugin'),
        'scattered': replace(CHEAPEST, is_scattered=True),
    }
    with ExitStack() as stack, ThreadPoolExecutor(2) as pool:
        crowds = list(
            pool.map(lambda shape: Crowd(stack, arguments, shape, 20 if arguments.smoke else 10000), shapes.values())
        )
        costs = dict(zip(shapes, take_turns(crowds, 1 if arguments.smoke else 15)))
    print(f"{'10,000 subscribers':18}       µs  ratio (quartiles)")
    for name, own in costs.items():
        ratios = sorted(ratio_of(cost, base) for cost, base in zip(own, costs[shapes[name].base]))
        low, ratio, high = (ratios[len(ratios) * quarter // 4] for quarter in (1, 2, 3))
        print(
            f'{name:18} {statistics.median(own):8.1f}  {ratio:5.2f} ({low:.2f} to {high:.2f}) / {shapes[name].base}',
            flush=True,
        )


def growth(arguments: argparse.Namespace) -> None:
    print(
        'subscribers; then µs for a message, s to subscribe, s to start: plugin, empty plugin, key in the topic, index'
    )
    for n in [20] if arguments.smoke else [100, 1000, 10000, 30000]:
        # Fill two brokers at a time, which saves minutes.
        with ExitStack() as stack, ThreadPoolExecutor(2) as pool:
            crowds = list(
                pool.map(
                    lambda shape: Crowd(stack, arguments, shape, n, persistent=True),
                    (CHEAPEST, EMPTY, TOPIC, WITH_INDEX),
                )
            )
            figures = [statistics.median(costs) for costs in take_turns(crowds, 1 if arguments.smoke else 7)]
            figures += [crowd.subscribing_s for crowd in crowds]
            figures += pool.map(lambda crowd: crowd.broker.restart() / 1e6, crowds)
        print(f'{n:6}', *(f'{figure:8.2f}' for figure in figures), flush=True)
        for at, row in (0, 'a message'), (3, 'a message, index'), (8, 'a start'), (11, 'a start, index'):
            record(f'{n} subscribers, {row}', figures[at])


def memory(arguments: argparse.Namespace) -> None:
    n_clients = 2 if arguments.smoke else 1000
    print('each of 100,000 subscriptions: bytes, µs to subscribe')
    for name, pattern in {
        '100 expressions': 'plant/{site}/sensor/{k}?location=room{k}',
        'all different': 'plant/{site}/sensor/{i}/{k}?location=room{i}-{k}',
    }.items():
        for plugin in None, arguments.plugin:
            with ExitStack() as stack:
                broker = Mosquitto(stack, [arguments.mosquitto], plugin)
                clients = [broker.connect(f'c{i}') for i in range(n_clients)]
                topics = [
                    [(pattern if plugin else pattern.split('?')[0]).format(site=i % 70, i=i, k=k) for k in range(100)]
                    for i in range(n_clients)
                ]
                before, start = broker.memory_mb(), broker.cpu_us()
                for client, own in zip(clients, topics):
                    client.subscribe(own)
                cost = (broker.cpu_us() - start) / (100 * n_clients)
                if plugin:  # the first message on a topic needs memory too
                    broker.publish(
                        [message(topic, 0) for topic in {text.split('?')[0] for own in topics for text in own}]
                    )
                grown = (broker.memory_mb() - before) * 2**20 / (100 * n_clients)
            print(f"{name:16} {'plugin' if plugin else 'no plugin':10} {grown:6.0f} {cost:6.1f}", flush=True)


def main() -> None:
    parts = {'growth': growth, 'memory': memory, 'filters': filters}
    arguments = prepare(__doc__, list(parts))
    for name in arguments.names:
        parts[name](arguments)


if __name__ == '__main__':
    main()
