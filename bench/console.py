#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The broker's CPU time with an open web console, beside a subscriber to # with QoS 0. It needs Chromium and its driver.
Devices publish 5,000 messages a second.

upgraded  the broker has upgrade_outgoing_qos
filter    the same, while the console tries a filter
ordinary  the broker does not upgrade
qos-2     the same, but the devices publish with QoS 2
"""

import argparse
import statistics
import sys
import threading
import time
from contextlib import ExitStack, closing
from pathlib import Path

from lib.rig import ROOT, Mosquitto, compact, packet, prepare, publication, reading, reserve_port

sys.path.insert(0, str(ROOT / 'tests' / 'web'))
from mqtt import PUBREL  # noqa: E402
from webdriver import Browser  # type: ignore[import]  # noqa: E402

RATE, SECONDS = 5000, 8
AT_ONCE = 5  # messages


def messages(qos: int) -> list[bytes]:
    numbers = range(1, RATE * SECONDS + 1)
    packets = [publication(f'sensor/{n % 100}', compact(reading(n)), (), False, qos, n) for n in numbers]
    if qos == 2:
        return [first + packet(PUBREL, n.to_bytes(2, 'big')) for n, first in zip(numbers, packets)]
    return packets


def start(stack: ExitStack, arguments: argparse.Namespace, name: str) -> tuple[Mosquitto, str]:
    """A broker, and the address of its console."""
    websockets, http = (reserve_port() for _ in range(2))
    for _, lock in websockets, http:
        stack.enter_context(lock)
    settings = [
        'plugin_opt_control true',
        'plugin_opt_control_users *',
        'upgrade_outgoing_qos ' + ('false' if name in ('ordinary', 'qos-2') else 'true'),
        f'listener {websockets[0]} 127.0.0.1\nprotocol websockets',
        f'listener {http[0]} 127.0.0.1\nprotocol http_api\nhttp_dir {Path(arguments.web or ROOT / "web").resolve()}',
    ]
    return Mosquitto(stack, [arguments.mosquitto], arguments.plugin, settings=settings), f'http://127.0.0.1:{http[0]}/'


def publish(broker: Mosquitto, name: str) -> None:
    packets = messages(2 if name == 'qos-2' else 0)
    began = time.monotonic()
    for i in range(0, len(packets), AT_ONCE):
        time.sleep(max(0, began + i / RATE - time.monotonic()))
        broker.publisher.socket.sendall(b''.join(packets[i : i + AT_ONCE]))
    broker.publisher.sync()


def with_subscriber(arguments: argparse.Namespace, name: str) -> float:
    with ExitStack() as stack:
        broker, _ = start(stack, arguments, name)
        subscriber = broker.connect('subscriber', ['#'])
        reader = threading.Thread(target=subscriber.input.read, args=[sum(map(len, messages(0)))])
        reader.start()
        before = broker.cpu_us()
        publish(broker, name)
        reader.join()
        used = broker.cpu_us() - before
    return used


def with_console(arguments: argparse.Namespace, name: str, browser: Browser) -> float:
    with ExitStack() as stack:
        broker, address = start(stack, arguments, name)
        stack.callback(browser.leave)
        browser.open(address + ('#topic=%23&filter=.temperature>25' if name == 'filter' else ''))
        browser.wait('replay && !replay.isCounting')
        before = broker.cpu_us()
        publish(broker, name)
        browser.wait('replay.live.all > 0 && replay.end == feed.end')  # the broker also tries each message
        used = broker.cpu_us() - before
    return used


def main() -> None:
    arguments = prepare(
        __doc__,
        ['upgraded', 'filter', 'ordinary', 'qos-2'],
        {'rounds': '3 by default'},
        {'web': 'the folder of another console'},
    )
    with closing(Browser()) as browser:
        for name in arguments.names:
            rounds = [
                (with_subscriber(arguments, name), with_console(arguments, name, browser))
                for _ in range(arguments.rounds or 3)
            ]
            subscriber, console = (statistics.median(column) / 1e6 for column in zip(*rounds))
            print(
                f'{name:9} subscriber {subscriber:.2f} s, console {console:.2f} s: {console / subscriber:.2f} times',
                flush=True,
            )


if __name__ == '__main__':
    main()
