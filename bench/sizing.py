#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The bytes that an operator has to plan for. crowd.py has those of a filtered subscription.

prefix      memory for a client with a prefix and QoS 1, beyond that with topic?filter
index       memory for an indexed topic filter, and for each further value in its IN list
remembered  memory for a topic that a throttle or an alarm remembers
queued      memory for a queued message, without its payload
dropped     memory and state file for ten offline clients with a prefix, whose full queues drop 30,000 retained reports
disk        what the broker writes for an alarm and its end. The temporary folder must be on a disk
"""

import argparse
import re
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from alarms import SETTINGS, add_pager
from indexed import INDEXED
from lib.rig import Mosquitto, compact, message, prepare, publication, reading
from offline import leave
from prefix import CROWDS, FIRST, LAST, PERSISTENCE, QUEUE, acknowledge

Load = Callable[[Mosquitto, int], None]


def bytes_for_each(arguments: argparse.Namespace, load: Load, n: int, config: object = None) -> float:
    """The growth of a new broker's memory under a load of `n` things."""
    n = 2 if arguments.smoke else n
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, config=config)
        before = broker.memory_mb()
        load(broker, n)
        after = broker.memory_mb()
    return (after - before) * 2**20 / n


def report(size: float, subject: str) -> None:
    print(f'{size:6.0f} bytes for {subject}', flush=True)


def prefix(arguments: argparse.Namespace) -> None:
    def measure(spelling: list[str]) -> float:
        def load(broker: Mosquitto, n: int) -> None:
            crowd = CROWDS['all match, QoS 1']
            clients = crowd.subscribe(broker, spelling, n)
            for _ in range(25):  # more messages than the plugin remembers
                crowd.cost(broker, clients)

        return bytes_for_each(arguments, load, 300)

    report(measure(FIRST) - measure(LAST), 'a client with a prefix')


def index(arguments: argparse.Namespace) -> None:
    def measure(n_values: int) -> float:
        def load(broker: Mosquitto, n: int) -> None:
            values = ','.join(f"'d{i}'" for i in range(n_values))
            broker.add_subscribers([[f't/{i}?sql:.id IN ({values})' for i in range(n)]])
            broker.publish([message(f't/{i}', reading(i, id='d0')) for i in range(n)])
            broker.expect(n)

        return bytes_for_each(arguments, load, 1000, INDEXED) - bytes_for_each(arguments, load, 1000, {})

    with_one = measure(1)
    report(with_one, 'an indexed topic filter')
    report((measure(101) - with_one) / 100, 'a further value in its list')


def remembered(arguments: argparse.Namespace) -> None:
    def measure(options: str) -> float:
        def load(broker: Mosquitto, n: int) -> None:
            broker.add_subscribers([['t/%2B?' + options]])
            for first in range(0, n, 100):
                messages = [message(f't/{i}', reading(i)) for i in range(first, first + 100)]
                broker.publish(messages)
                broker.expect(len(messages))

        return bytes_for_each(arguments, load, 20_000)

    for options in 'every:1h', 'changed:.state', 'becomes&.temperature>0':
        report(measure(options), f'a topic with {options}')


def queued(arguments: argparse.Namespace) -> None:
    payload = compact(reading(0))

    def load(broker: Mosquitto, n: int) -> None:
        leave(add_pager(broker, 'away', 't?.temperature>0'))
        for _ in range(n):
            broker.publish([publication('t', payload, qos=1)])

    report(bytes_for_each(arguments, load, 20_000) - len(payload), 'a queued message')


def dropped(arguments: argparse.Namespace) -> None:
    n_reports = 1100 if arguments.smoke else 30_000
    reports = [publication(f's/{i}/t', compact(reading(i)), retain=True, qos=1) for i in range(n_reports)]
    for text in FIRST + LAST:
        with ExitStack() as stack:
            settings = [*PERSISTENCE, f'max_queued_messages {QUEUE}']
            broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, settings=settings)
            for i in range(10):
                client = broker.connect(f'c{i}', persistent=True)
                client.subscribe([text.format('.temperature>0')], 1)
                leave(client)
            for at in range(0, n_reports, 100):
                broker.publish(reports[at : at + 100])
            memory_mb = broker.memory_mb()
            broker.stop()
            file_mb = (broker.folder / 'subscription-filter.jsonl').stat().st_size / 2**20
        print(f'{memory_mb:6.0f} MB, and a state file of {file_mb:.1f} MB, for {text.format("filter")}', flush=True)


def written_bytes(broker: Mosquitto) -> int:
    counters = Path(f'/proc/{broker.processes[0].pid}/io').read_text()
    return int(re.findall(r'^write_bytes: (\d+)', counters, re.MULTILINE)[0])


def disk(arguments: argparse.Namespace) -> None:
    def publish(temperature: int) -> None:
        broker.publish([message('freezer', reading(0, temperature=temperature))])
        acknowledge(pager, int(temperature > 0))
        time.sleep(1.5)  # the plugin joins the writes of one second

    n = 1 if arguments.smoke else 4
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, settings=SETTINGS)
        pager = add_pager(broker, 'pager', 'freezer?becomes&.temperature>0')
        publish(-20)
        before = written_bytes(broker)
        for temperature in [5, -20] * n:
            publish(temperature)
        report((written_bytes(broker) - before) / n, 'an alarm and its end, on the disk')


def main() -> None:
    parts = {part.__name__: part for part in (prefix, index, remembered, queued, dropped, disk)}
    arguments = prepare(__doc__, list(parts))
    for name in arguments.names:
        parts[name](arguments)


if __name__ == '__main__':
    main()
