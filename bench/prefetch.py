#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Crowds on one topic, beside another build of the plugin: shows what prefetching the broker's clients gains.

Prefetching pays only if the processor's cache does not hold the crowd. In the rows cold-…, a broker therefore has 16
topics with 10,000 subscribers each, and each message goes to another topic. Only 160 of these clients are online.
Figures are CPU time, from the median burst of messages. The exit status is 1 if a ratio is above its limit. Without
--old, both brokers have the same build, which shows the noise.
"""

import argparse
import random
import statistics
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, replace

from crowd import BURST, hand_over
from lib.rig import Client, Mosquitto, message, prepare, reading

N_MESSAGES, MOST_CONNECTED = 160, 10000
SAME, COLD, COLD_NS = 1.05, 0.65, 150  # limits: no slower, within the noise; and where the old build waits for memory


@dataclass(frozen=True)
class Load:
    n_subscribers: int  # of each topic
    n_topics: int = 1
    filter: Callable[[int], str] = '.device={}'.format  # of subscriber k. Each message has the device of one reader
    is_scattered: bool = False  # clients subscribe in another order than they connect
    copies: str = 'one'  # of each message: 'one', 'all', or 'none' because every: defers them
    cold_limit: float = SAME


def kinds(prefix: str, load: Load) -> dict[str, Load]:
    return {
        prefix + 'guard': replace(load, cold_limit=COLD),
        prefix + 'scattered': replace(load, is_scattered=True, cold_limit=COLD),
        prefix + 'no-guard': replace(load, filter='sql:.device * 2 = {} * 2'.format, cold_limit=COLD),
        prefix + 'every': replace(load, filter=lambda k: 'every:1h', copies='none'),
    }


LOADS = {
    '100': Load(100),
    '1000': Load(1000),
    '3000': Load(3000),
    '1000-all': Load(1000, filter='.seq>{}'.format, copies='all'),
    '10000-all': Load(10000, filter='.seq>{}'.format, copies='all'),
    **kinds('', Load(10000)),
    'scattered-every': Load(10000, filter=lambda k: 'every:1h', copies='none', is_scattered=True),
    **kinds('cold-', Load(10000, n_topics=16)),
}


class Crowd:
    """Its readers count their copies. The others only listen, or are offline if there are too many."""

    def __init__(self, stack: ExitStack, mosquitto: str, plugin: str, load: Load) -> None:
        self.load = load
        no_limits = ['plugin_opt_max_topics 0', 'plugin_opt_max_waiting_bytes 0']
        self.broker = Mosquitto(stack, [mosquitto], plugin, settings=no_limits)
        n_messages = BURST if load.copies == 'all' else N_MESSAGES
        self.devices = random.Random(1).sample(
            range(load.n_subscribers), min(load.n_subscribers, n_messages // load.n_topics)
        )
        self.readers: list[Client] = []
        for topic in range(load.n_topics):
            self.add_subscribers(stack, f't{topic}')
        messages = [
            message(f't{topic}', reading(0, device=device)) for device in self.devices for topic in range(load.n_topics)
        ]
        self.bursts = [messages[i : i + BURST] for i in range(0, len(messages), BURST)]
        for burst in self.bursts:  # the first messages make the plugin's arrays, and pass every:
            self.broker.publish(burst)
        self.count_copies()

    def add_subscribers(self, stack: ExitStack, topic: str) -> None:
        load, port = self.load, self.broker.port
        stays = load.n_topics * load.n_subscribers <= MOST_CONNECTED
        order = random.Random(2).sample(range(load.n_subscribers), load.n_subscribers) if load.is_scattered else []
        early = {k: Client(port, f'{topic}-{k}', True) for k in order}
        listeners = []
        for k in range(load.n_subscribers):
            client = early.pop(k, None) or Client(port, f'{topic}-{k}', True)
            client.subscribe([f'{topic}?{load.filter(k)}'])
            if k in self.devices:
                self.readers.append(client)
                stack.callback(client.close)
            elif stays:
                listeners.append(client)
            else:
                client.close()
            if len(listeners) == 1000:
                hand_over(stack, listeners)
        hand_over(stack, listeners)

    def count_copies(self) -> set[int]:
        counts = set()
        for reader in self.readers:
            reader.sync()
            counts.add(reader.received)
            reader.received = 0
        return counts

    def check_copies(self) -> None:
        counts = self.count_copies()
        wanted = {'one': 1, 'all': sum(map(len, self.bursts)), 'none': 0}[self.load.copies]
        assert counts == {wanted}, f'readers have got {counts} messages instead of {wanted}'


def take_turns(old: Crowd, new: Crowd) -> list[tuple[float, float]]:
    """Returns the CPU time per message in each burst, as (old, new).

    The machine's speed drifts, so each burst goes to both brokers before the next one starts.
    """
    costs = []
    for burst in old.bursts:
        cost = {crowd: crowd.broker.publish(burst) for crowd in random.sample([old, new], 2)}
        costs.append((cost[old], cost[new]))
    old.check_copies()
    new.check_copies()
    return costs


def measure(arguments: argparse.Namespace, name: str, load: Load) -> bool:
    """Print one row, and return whether it is within its limit."""
    # Even two brokers of one build differ in speed by a few percent. Use several per build, unless the load is slow.
    is_slow = load.n_topics > 1 or load.copies == 'all'
    n_pairs = 1 if is_slow or arguments.smoke else 24 if load.n_subscribers <= 100 else 3
    n_rounds = 1 if arguments.smoke else 7 if load.n_subscribers > 3000 else 31
    with ExitStack() as stack, ThreadPoolExecutor(1 if load.is_scattered else 2) as pool:
        plugins = [arguments.old or arguments.plugin, arguments.plugin] * n_pairs
        crowds = list(pool.map(lambda plugin: Crowd(stack, arguments.mosquitto, plugin, load), plugins))
        pairs = list(zip(crowds[::2], crowds[1::2]))
        bursts = [costs for _ in range(n_rounds) for pair in pairs for costs in take_turns(*pair)]
    old, new = (statistics.median(costs[i] for costs in bursts) for i in (0, 1))
    ratios = sorted(after / max(before, 1e-9) for before, after in bursts)
    low, ratio, high = (ratios[len(ratios) * quarter // 4] for quarter in (1, 2, 3))
    old_ns = 1000 * old / load.n_subscribers
    limit = load.cold_limit if arguments.old and old_ns > COLD_NS else SAME
    print(f'{name:15} {old:9.1f} {old_ns:6.0f} {new:9.1f}  {ratio:.2f} ({low:.2f} to {high:.2f})   {limit}', flush=True)
    return ratio <= limit


def main() -> None:
    arguments = prepare(__doc__, list(LOADS), paths={'old': 'the build to compare with; default: the same build'})
    print(f"{'':15} {'old µs':>9} {'ns':>6} {'new µs':>9}  ratio (quartiles)     limit")
    failed = []
    for name in arguments.names:
        load = replace(LOADS[name], n_subscribers=20) if arguments.smoke else LOADS[name]
        if not measure(arguments, name, load):
            failed.append(name)
    if failed and not arguments.smoke:
        sys.exit('beyond the limit: ' + ', '.join(failed))


if __name__ == '__main__':
    main()
