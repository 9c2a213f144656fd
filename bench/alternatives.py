#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The plugin beside its alternatives: CPU time of brokers and republishers for each published message.

One publisher sends 1,000 messages a second (for the mean 4,000), in bursts of ten. The systems of a task take turns, and the median round
counts. Delivered copies are counted. The output is a table with tabs, which docs/images/performance.gp draws.
ActiveMQ and the republisher are left out unless Debian's activemq and python3-paho-mqtt are installed.
"""

import argparse
import math
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from lib.rig import Connection, Mosquitto, System, compact, message, prepare, reading
from lib.times import record

ACTIVEMQ = Path('/usr/share/activemq')
PYTHON = '/usr/bin/python3'  # which has Debian's packages
RATE, BURST, N_KEYS = 1000, 10, 100


class Stomp(Connection):
    def __init__(self, port: int) -> None:
        super().__init__(port)
        self.unread = b''
        self.request('CONNECT\naccept-version:1.2\nhost:bench', b'CONNECTED')

    def request(self, frame: str, answer: bytes = b'RECEIPT') -> None:
        self.socket.sendall(frame.encode() + b'\nreceipt:1\n\n\0')
        kinds: list[bytes] = []
        while answer not in kinds:
            data = self.socket.recv(1 << 16)
            *frames, self.unread = (self.unread + data).split(b'\0')
            kinds = [frame.split(None, 1)[0] for frame in frames]
            assert data and b'ERROR' not in kinds, f'ActiveMQ has refused: {frames}'
            self.received += kinds.count(b'MESSAGE')

    def sync(self) -> None:
        self.request('SEND\ndestination:/topic/nobody')


class ActiveMQ(System):
    """Without persistence, JMX and advisories. Selectors cannot read JSON, so the key is also in a header."""

    def __init__(self, stack: ExitStack, n: int) -> None:
        super().__init__(stack)
        self.start(
            [
                'java',
                '-Xmx512M',
                f'-Dactivemq.home={ACTIVEMQ}',
                f'-Dactivemq.base={self.folder}',
                '-jar',
                ACTIVEMQ / 'bin/activemq.jar',
                'start',
                f'broker:(stomp://127.0.0.1:{self.port})?persistent=false&useJmx=false&advisorySupport=false',
            ]
        )
        self.publisher = self.connect()
        for i in range(n):
            client = self.connect()
            client.request(f"SUBSCRIBE\nid:1\ndestination:/topic/in\nselector:device = '{key(i)}'")
            self.subscribers.append(client)
        for _ in range(4 + 400 // n):  # until Java has compiled its code
            self.publish([self.message(i) for i in range(5000)])
            self.expect(5000 * n // N_KEYS)

    def connect(self) -> Stomp:
        client = Stomp(self.port)
        self.stack.callback(client.close)
        return client

    @staticmethod
    def message(i: int) -> bytes:
        return f'SEND\ndestination:/topic/in\ndevice:{key(i)}\n\n'.encode() + compact(reading(i, id=key(i))) + b'\0'


@dataclass
class Contender:
    name: str
    system: System
    messages: list[bytes]  # of a round
    copies: int  # of a round; if it is throttled, of each second
    is_throttled: bool = False
    rate: int = RATE
    costs: list[float] = field(default_factory=list)
    delivered: int = 0

    def run(self) -> None:
        start, start_us = time.monotonic(), self.system.cpu_us()
        for i in range(0, len(self.messages), BURST):
            time.sleep(max(0, start + i / self.rate - time.monotonic()))
            self.system.publisher.socket.sendall(b''.join(self.messages[i : i + BURST]))
        self.system.publisher.sync()
        time.sleep(2.3 if self.is_throttled else 0.1)  # for the last copies, and for the interval after them
        self.costs.append((self.system.cpu_us() - start_us) / len(self.messages))
        if self.is_throttled:
            intervals = math.ceil(len(self.messages) / self.rate)
            self.delivered += self.system.expect(
                self.copies * intervals, self.copies * math.ceil(time.monotonic() - start)
            )
        else:
            self.delivered += self.system.expect(self.copies)


def key(i: int) -> str:
    return f'd{i % N_KEYS}'


def mosquitto(stack: ExitStack, arguments: argparse.Namespace, n: int, topic: str, config: object = None) -> Mosquitto:
    """With `n` subscribers, and with the plugin if they have a filter. {} stands for each one's key."""
    return Mosquitto(
        stack,
        [arguments.mosquitto],
        arguments.plugin if '?' in topic else None,
        [[topic.format(key(i))] for i in range(n)],
        config,
    )


def floor(stack: ExitStack, arguments: argparse.Namespace, n: int, messages: list[bytes], one_in: int) -> Contender:
    """The broker's own cost: it calls an empty plugin for `n` subscribers, and delivers one copy in `one_in`."""
    broker = Mosquitto(
        stack, [arguments.mosquitto], arguments.floor, [['in/#']] * n, settings=[f'plugin_opt_one_in {one_in}']
    )
    return Contender('empty plugin', broker, messages, len(messages) * n // one_in)


def has_paho() -> bool:
    return (
        Path(PYTHON).exists()
        and subprocess.run([PYTHON, '-c', 'import paho.mqtt'], stderr=subprocess.DEVNULL).returncode == 0
    )


def with_republisher(broker: Mosquitto, job: str) -> Mosquitto:
    broker.start([PYTHON, Path(__file__).parent / 'lib/republisher.py', broker.port, job], 'subscribed')
    return broker


def select(n: int, stack: ExitStack, arguments: argparse.Namespace) -> Iterator[Contender]:
    """Each message is for 1 % of `n` subscribers."""
    broker = partial(mosquitto, stack, arguments, n)
    numbers = range(100 if arguments.smoke else 1000)
    messages = [message('in', reading(i, id=key(i))) for i in numbers]
    copies = len(numbers) * n // N_KEYS
    yield Contender('plugin', broker('in?.id={}'), messages, copies)
    yield Contender('plugin, indexed', broker('in?.id={}', {'indexed': ['in']}), messages, copies)
    yield floor(stack, arguments, n, messages, N_KEYS)
    yield Contender(
        'key in the topic', broker('in/{}'), [message(f'in/{key(i)}', reading(i, id=key(i))) for i in numbers], copies
    )
    if has_paho():
        yield Contender('republisher', with_republisher(broker('out/{}'), 'route'), messages, copies)
    if ACTIVEMQ.exists() and not arguments.smoke:
        yield Contender('ActiveMQ', ActiveMQ(stack, n), [ActiveMQ.message(i) for i in numbers], copies)
    yield Contender('clients filter', broker('in'), messages[:100], 100 * n)


def throttle(n: int, shared: bool, stack: ExitStack, arguments: argparse.Namespace) -> Iterator[Contender]:
    """Subscribers want one temperature a second: each from one of 100 topics, or all from the same ten."""
    broker = partial(mosquitto, stack, arguments, n)
    n_topics, copies = (10, 10 * n) if shared else (N_KEYS, n)
    messages = [message(f'in/{key(i % n_topics)}', reading(i)) for i in range(200 if arguments.smoke else 3900)]
    yield Contender(
        'plugin', broker(('in/%2B' if shared else 'in/{}') + '?every:1s&get:.temperature'), messages, copies, True
    )
    if shared:
        per_topic = math.ceil(len(messages) / RATE) + 1  # the first message, and one at the end of each interval
        yield floor(stack, arguments, n, messages, len(messages) // (n_topics * per_topic))
    if has_paho():
        yield Contender(
            'republisher', with_republisher(broker('out/+' if shared else 'out/{}'), 'throttle'), messages, copies, True
        )


def mean(n: int, stack: ExitStack, arguments: argparse.Namespace) -> Iterator[Contender]:
    """Each subscriber wants the mean temperature of each second, from a topic of its own that has four messages in that time."""

    def broker(topic: str, plugin: str | None) -> Mosquitto:
        return Mosquitto(stack, [arguments.mosquitto], plugin, [[topic.format(i)] for i in range(n)])

    n = 50 if arguments.smoke else n
    messages = [
        message(f'in/{i % n}', reading(i, temperature=20 + i % 7 / 4))
        for i in range(200 if arguments.smoke else 15 * n)
    ]
    yield Contender('plugin', broker('in/{}?every:1s&mean:.temperature', arguments.plugin), messages, n, True, 4 * n)
    if has_paho():
        yield Contender('republisher', with_republisher(broker('out/{}', None), 'mean'), messages, n, True, 4 * n)


TASKS: dict[str, Callable[[ExitStack, argparse.Namespace], Iterator[Contender]]] = {
    'select_100': partial(select, 100),
    'select_1000': partial(select, 1000),
    'throttle_1000': partial(throttle, 1000, False),
    'throttle_shared_1000': partial(throttle, 1000, True),
    'mean_1000': partial(mean, 1000),
}


def main() -> None:
    arguments = prepare(__doc__, list(TASKS))
    if not (ACTIVEMQ.exists() and has_paho()):
        print('for all rows: apt install activemq python3-paho-mqtt', file=sys.stderr)
    print('# task', 'system', 'µs', 'least', 'most', 'MB', 'copies', sep='\t')
    for name in arguments.names:
        with ExitStack() as stack:
            contenders = list(TASKS[name](stack, arguments))
            rounds = 1 if arguments.smoke else 3 if contenders[0].is_throttled else 5  # short rounds vary more
            for contender in contenders * rounds:
                contender.run()
            for contender in contenders:
                costs = contender.costs
                figures = statistics.median(costs), min(costs), max(costs), contender.system.memory_mb()
                print(
                    name,
                    f'{contender.name:16}',
                    *(f'{figure:.1f}' for figure in figures),
                    contender.delivered,
                    sep='\t',
                    flush=True,
                )
                if contender.name.startswith('plugin'):
                    record(f'{name}, {contender.name}', figures[0])


if __name__ == '__main__':
    main()
