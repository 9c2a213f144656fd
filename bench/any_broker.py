#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Measures any MQTT 5 broker on this machine that understands topic?key=value, and verifies every delivery.

Start the broker yourself. It must listen on 127.0.0.1, ask for no password, and have nothing else to do.
"""

import argparse
import contextlib
import itertools
import math
import os
import selectors
import statistics
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Literal, NamedTuple, NoReturn

from lib import rig

TOPIC = 'any_broker'
PAYLOAD_BYTES = 64
ROUNDS = 3
MAX_UNDELIVERED = 100  # messages. Far fewer than a broker's default queue holds, so it has no reason to drop any.
MAX_UNACKNOWLEDGED = 20  # Mosquitto's default Receive Maximum
IDLE_S = 0.25  # a broker is idle once it has used less than IDLE_LOAD of one core for this long
IDLE_LOAD = 0.1


class Failure(Exception):
    """The broker cannot be measured."""


class Load(NamedTuple):
    """The User Property k of the messages runs through `values` numbers. Each subscriber wants one of them."""

    subscribers: int
    values: int
    qos: int = 0
    selects_by: Literal['equality', 'range', 'topic'] = 'equality'

    def topic(self, value: int) -> str:
        return f'{TOPIC}/{value}' if self.selects_by == 'topic' else TOPIC

    def subscription(self, value: int) -> str:
        filters = {'equality': f'?k={value}', 'range': f'?k>={value}&k<{value + 1}', 'topic': ''}
        return self.topic(value) + filters[self.selects_by]

    def copies(self, value: int) -> int:
        return len(range(value, self.subscribers, self.values))

    def header(self, value: int) -> bytes:
        """A PUBLISH up to its payload. QoS 1 needs at least MAX_UNACKNOWLEDGED values, or packet identifiers clash."""
        whole = rig.publication(self.topic(value), payload(0), [('k', str(value))], qos=self.qos, packet_id=value + 1)
        return whole[:-PAYLOAD_BYTES]


LOADS = {
    'select_1': Load(1, values=10),
    'select_10': Load(10, values=100),
    'select_100': Load(100, values=100),
    'select_1000': Load(1000, values=100),
    'one_of_10000': Load(10_000, values=10_000),
    'all_100': Load(100, values=1),
    'qos1_100': Load(100, values=100, qos=1),
    'ranges_100': Load(100, values=100, selects_by='range'),
    'topics_1000': Load(1000, values=100, selects_by='topic'),
}


class Figures(NamedTuple):
    cpu_us: float  # of the broker, for each published message
    rate: float  # published messages a second
    own_load: float  # the part of one core that this program has used


def payload(number: int) -> bytes:
    return b'%0*d' % (PAYLOAD_BYTES, number)


class Client(rig.Connection):
    """Unlike rig.Client, it has its own buffer, so that a selector can wait for many clients."""

    numbers = itertools.count()

    def __init__(self, port: int, timeout_s: float) -> None:
        super().__init__(port)
        self.socket.settimeout(timeout_s)
        self.unread = b''
        name = f'bench-{os.getpid()}-{next(self.numbers)}'
        if code := self.request(rig.CONNECT, rig.connection(name, clean_start=True), rig.CONNACK)[1]:
            raise Failure(f'the broker refuses a client with code {code:#x}. Allow anonymous clients, without a limit')

    def packets(self) -> Iterator[tuple[int, bytes]]:
        """Wait for input. Yields the first byte and the body of each complete packet."""
        data = self.socket.recv(65536)
        if not data:
            raise ConnectionError('closed by the broker')
        self.unread += data
        while found := split_packet(self.unread):
            first_byte, body, self.unread = found
            yield first_byte, body

    def request(self, kind: int, body: bytes, answer: int) -> bytes:
        """Returns the body of the answer. Any other packet is a failure."""
        self.socket.sendall(rig.packet(kind, body))
        answers: list[bytes] = []
        while not answers:
            for first_byte, received in self.packets():
                if first_byte == answer:
                    answers.append(received)
                else:
                    reject(first_byte)
        return answers[0]

    def subscribe(self, subscription: str, qos: int = 0) -> None:
        code = self.request(rig.SUBSCRIBE, rig.subscription([subscription], qos), rig.SUBACK)[-1]
        if code != qos:
            raise Failure(f'the broker refuses {subscription} with code {code:#x}. Its log may say why')

    def sync(self) -> None:
        self.request(rig.PINGREQ, b'', rig.PINGRESP)


def split_packet(data: bytes) -> tuple[int, bytes, bytes] | None:
    """The first byte, the body, and what follows the packet. None: it is incomplete."""
    length = 0
    for i, byte in enumerate(data[1:5]):
        length |= (byte & 127) << 7 * i
        if byte < 128:
            start = i + 2
            end = start + length
            return (data[0], data[start:end], data[end:]) if end <= len(data) else None
    return None


def reject(first_byte: int) -> NoReturn:
    if first_byte & 0xF0 == rig.PUBLISH:
        raise Failure('wrong delivery: a client got a message when none was due')
    raise ConnectionError(f'unexpected packet {first_byte:#x}')


class Subscriber(Client):
    def __init__(self, port: int, timeout_s: float, load: Load, value: int) -> None:
        super().__init__(port, timeout_s)
        self.load = load
        self.topic = rig.text(load.topic(value))
        self.subscription = load.subscription(value)
        self.expected = itertools.count(value, load.values)
        self.subscribe(self.subscription, load.qos)

    def verify(self, first_byte: int, body: bytes) -> int:
        """Check that this packet is the subscriber's next message, and acknowledge it. Returns its number."""
        if first_byte & 0xF0 != rig.PUBLISH:
            reject(first_byte)
        number = next(self.expected)
        if not body.endswith(payload(number)):
            got = body[-PAYLOAD_BYTES:]
            name = f'message {int(got)}' if got.isdigit() else 'a damaged payload'
            raise Failure(f'wrong delivery: {self.subscription} got {name} instead of message {number}')
        if first_byte != rig.PUBLISH | self.load.qos << 1 or not body.startswith(self.topic):
            raise Failure(f'wrong delivery: {self.subscription} got message {number} with another topic or flags')
        if self.load.qos:
            packet_id = body[len(self.topic) :][:2]
            self.socket.sendall(rig.packet(rig.PUBACK, packet_id))
        return number


class Traffic:
    """One publisher with a sliding window, and the subscribers of a load. Their connections end with `stack`."""

    def __init__(self, stack: contextlib.ExitStack, port: int, timeout_s: float, load: Load) -> None:
        self.load = load
        self.timeout_s = timeout_s
        self.messages = itertools.cycle([(load.header(value), load.copies(value)) for value in range(load.values)])
        self.published = 0
        self.unacknowledged = 0
        self.undelivered: dict[int, int] = {}  # for a message's number, the copies that have not arrived yet
        self.selector = stack.enter_context(selectors.DefaultSelector())
        self.publisher = Client(port, timeout_s)
        self.subscribers = [Subscriber(port, timeout_s, load, i % load.values) for i in range(load.subscribers)]
        for client in self.publisher, *self.subscribers:
            stack.callback(client.close)
            self.selector.register(client.socket, selectors.EVENT_READ, client)

    def fill_window(self) -> None:
        batch = []
        while len(self.undelivered) < MAX_UNDELIVERED and self.unacknowledged < MAX_UNACKNOWLEDGED:
            header, copies = next(self.messages)
            batch.append(header + payload(self.published))
            if copies:
                self.undelivered[self.published] = copies
            if self.load.qos:
                self.unacknowledged += 1
            self.published += 1
        if batch:
            self.publisher.socket.sendall(b''.join(batch))

    def receive(self) -> None:
        events = self.selector.select(self.timeout_s)
        if not events:
            missing = f'message {min(self.undelivered)}' if self.undelivered else 'a PUBACK'
            raise Failure(f'{missing} is missing after {self.timeout_s:g} s. If the broker is slow, raise --timeout')
        for key, _ in events:
            client = key.data
            for first_byte, body in client.packets():
                if client is not self.publisher:
                    self.count_copy(client.verify(first_byte, body))
                elif first_byte == rig.PUBACK:
                    self.unacknowledged -= 1
                else:
                    reject(first_byte)

    def count_copy(self, number: int) -> None:
        self.undelivered[number] -= 1
        if not self.undelivered[number]:
            del self.undelivered[number]

    def run(self, seconds: float) -> int:
        """Publish for this long, but at least one window. Returns the number of messages, once all have arrived."""
        first = self.published
        end = time.monotonic() + seconds
        self.fill_window()
        while self.undelivered or self.unacknowledged:
            self.receive()
            if time.monotonic() < end:
                self.fill_window()
        return self.published - first


def check_filtering(port: int, timeout_s: float) -> None:
    with contextlib.closing(Client(port, timeout_s)) as client:
        client.subscribe(f'{TOPIC}?k=1')
        client.subscribe(f'{TOPIC}/end')
        client.socket.sendall(
            rig.publication(TOPIC, b'0', [('k', '0')])
            + rig.publication(TOPIC, b'1', [('k', '1')])
            + rig.publication(f'{TOPIC}/end', b'.')
        )
        payloads: list[bytes] = []
        while b'.' not in payloads:
            payloads += [body[-1:] for _, body in client.packets()]
    if b'0' in payloads or b'1' not in payloads:
        got = 'a message with k=0' if b'0' in payloads else 'nothing'
        raise Failure(f'the broker does not filter: {TOPIC}?k=1 got {got}. Switch filters on, or run only topics_1000')


def await_idle(pid: int, timeout_s: float) -> None:
    """A broker can still be removing the clients of the load before. Nothing tells when it has finished."""
    for _ in range(math.ceil(timeout_s / IDLE_S)):
        start = rig.cpu_us(pid)
        time.sleep(IDLE_S)
        if rig.cpu_us(pid) - start < IDLE_LOAD * IDLE_S * 1e6:
            return
    raise Failure(f'process {pid} is still busy after {timeout_s:g} s. Stop its other clients, or raise --timeout')


def measure_round(traffic: Traffic, pid: int, seconds: float) -> Figures:
    start = time.monotonic()
    own_start = time.process_time()
    broker_start = rig.cpu_us(pid)
    messages = traffic.run(seconds)
    broker_us = rig.cpu_us(pid) - broker_start
    elapsed = time.monotonic() - start
    return Figures(broker_us / messages, messages / elapsed, (time.process_time() - own_start) / elapsed)


def measure(name: str, arguments: argparse.Namespace) -> None:
    load = LOADS[name]
    await_idle(arguments.pid, arguments.timeout)
    start = rig.cpu_us(arguments.pid)
    if load.selects_by != 'topic':
        check_filtering(arguments.port, arguments.timeout)
    with contextlib.ExitStack() as stack:
        traffic = Traffic(stack, arguments.port, arguments.timeout, load)
        traffic.run(arguments.seconds)  # to warm up
        rounds = [measure_round(traffic, arguments.pid, arguments.seconds) for _ in range(ROUNDS)]
        memory_mb = rig.memory_mb(arguments.pid)
        for subscriber in traffic.subscribers:
            subscriber.sync()  # fails if a further copy has followed the last expected one
    if rig.cpu_us(arguments.pid) == start:
        raise Failure(f'process {arguments.pid} has used no CPU time, so it is not the broker. Check --pid')
    cpu_us, rate, own_load = (statistics.median(column) for column in zip(*rounds))
    print(f'{name:14}{cpu_us:16,.1f}{rate:12,.0f}{memory_mb:8.0f}{own_load:15.0%}', flush=True)


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('names', nargs='*', default=LOADS, metavar='NAME', help='run only these: ' + ', '.join(LOADS))
    parser.add_argument('--port', type=int, required=True, help="the broker's port")
    parser.add_argument('--pid', type=int, required=True, help="the broker's process. Its children are not measured")
    parser.add_argument(
        '--seconds',
        type=float,
        default=3,
        help='how long a round publishes. It ends when all messages have arrived (default: %(default)s)',
    )
    parser.add_argument(
        '--timeout', type=float, default=30, help='seconds to wait for the broker (default: %(default)s)'
    )
    arguments = parser.parse_args()
    for name in set(arguments.names) - set(LOADS):
        parser.error(f"{name} is not one of {', '.join(LOADS)}")
    if not 0 < arguments.port < 65536:
        parser.error('--port must be from 1 to 65535')
    if not 0 <= arguments.seconds <= 3600:
        parser.error('--seconds must be from 0 to 3600')
    if not 0 < arguments.timeout <= 3600:
        parser.error('--timeout must be above 0, and at most 3600')
    if not Path(f'/proc/{arguments.pid}').exists():
        parser.error(f'there is no process {arguments.pid}')
    return arguments


def main() -> None:
    arguments = read_arguments()
    rig.allow_many_connections()
    program = Path(f'/proc/{arguments.pid}/comm').read_text().strip()
    print(f'# {program}, process {arguments.pid}; the median of {ROUNDS} rounds')
    print(f'{"load":14}{"CPU µs/message":>16}{"messages/s":>12}{"RSS MB":>8}{"generator CPU":>15}', flush=True)
    for name in arguments.names:
        try:
            measure(name, arguments)
        except Failure as failure:
            raise SystemExit(f'{name}: {failure}')
        except ConnectionRefusedError:
            raise SystemExit(f'{name}: nothing listens on 127.0.0.1:{arguments.port}. Check --port')
        except OSError as error:
            raise SystemExit(
                f"{name}: a connection failed: {error}. Check the broker's log. Both programs need "
                f'a limit of open files (ulimit -n) well above {LOADS[name].subscribers:,}'
            )


if __name__ == '__main__':
    main()
