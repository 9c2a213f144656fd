#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The broker's CPU time for one message of 2 MB, and its peak memory.

The loads `crowd-…` have 1,000 subscribers. The others have the worst filters that one client may have, and also run at
ten times the size. No condition matches, so all is read. Limits are multiples of the baseline: the time for one
comparison on a million numbers, in another broker, before and after each load. A load that is beyond its limit is
measured again, because single times can vary twofold. The exit status is 1 if it is beyond its limit both times.

`alternating` compares clients with get: whose copies alternate with the same clients when they get theirs in a row.
It fails the first time that it is beyond its limit.
`small` counts the instructions for short messages, to compare two builds; it needs valgrind.
"""

import argparse
import re
import statistics
import sys
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from lib.rig import Client, CountedMosquitto, Mosquitto, compact, prepare, prepare_counting, publication

SIZE = 1_999_000
CROWD, WORST, BESIDE_GET, GROWTH, ALTERNATING = 10, 45, 60, 25, 5
Payload = Callable[[int], bytes]  # of about this size


@dataclass
class Load:
    payload: Payload
    filters: list[str]  # of one client, or one for each client of a crowd
    limit: float | None = WORST
    read_rule: str = ''
    has_get: bool = False  # the client also has a get: on the topic, so the filters run again for its copy


def array(element: bytes, head: bytes = b'{"a":[', tail: bytes = b']}') -> Payload:
    return lambda size: head + b','.join([element] * (size // (len(element) + 1))) + tail


def string(letter: str, depth: int = 1, tail: str = '') -> Payload:
    return lambda size: ('{"a":' * depth + f'"{letter * (size // len(letter.encode()))}{tail}"' + '}' * depth).encode()


def each(pattern: str, n: int = 64) -> list[str]:
    """Different filters: {} is a number from 100 on."""
    return [pattern.replace('{}', str(100 + i)) for i in range(n)]


def nested(pattern: str, n: int) -> list[str]:
    return [pattern.format('.a' * (depth + 1)) for depth in range(n)]


DIGITS, WORDS, NESTED = array(b'7'), array(b'""'), string('a', depth=30)
READINGS = array(b'{"id":12345,"kind":"temp","value":20.5,"unit":"C"}', b'{"site":1,"a":[')
LOADS = {
    'crowd-field': Load(READINGS, each('.site={}', 1000), CROWD),
    'crowd-objects': Load(READINGS, each('.a[*].value>{}', 1000), CROWD),
    'crowd-rule': Load(READINGS, [''] * 1000, CROWD, read_rule='.a[*].kind = $clientid'),
    'crowd-numbers': Load(DIGITS, each('.a[*]>{}', 1000), limit=None),
    'compare': Load(DIGITS, each('.a[*]>{}')),
    'words': Load(WORDS, each('.a[*]>{}')),
    'alarms': Load(WORDS, each('becomes&.a[*]>{}')),
    'in': Load(DIGITS, each('sql:.a[*] IN ({},' + ','.join(map(str, range(200, 450))) + ')')),
    'arithmetic': Load(DIGITS, each('sql:ANY(.a[*]' + ' * 1' * 12 + ' > {})')),
    'modulo': Load(DIGITS, each('becomes&sql:ANY(.a[*] MOD 11 MOD 13 MOD 17 > {})')),
    'subnormal': Load(DIGITS, each('sql:ANY(.a[*] * 1e-320 %2F 1.5 %2F 1.5 > {})')),
    'subnormal-payload': Load(array(b'1e-320'), each('sql:ANY(.a[*]' + ' * 1.5' * 12 + ' > {})')),
    'fields': Load(array(b'7', b'{"x":1.5,"a":['), each('sql:ANY(.a[*]' + ' %2F .x' * 18 + ' = {})')),
    'bits': Load(array(b'7', b'{"x":%s,"a":[' % (b'9' * 240)), each('sql:ANY(.a[*]' + ' * BIT(.x,63)' * 9 + ' = {})')),
    'members': Load(array(b'{}'), each('.a[*].x{}=1')),
    'selectors': Load(array(b'{"k":1}'), each('.a[k:1].v{}=1')),
    'like-each': Load(array(b'"aaa"'), each("sql:.a[*] LIKE '%25b_{}%25'", 32)),
    'like': Load(string('é'), each("sql:.a LIKE '%25a_b{}%25'")),
    'contains': Load(string('a'), each("sql:.a CONTAINS 'aaaaaaaaaaa{}aa'")),
    'letters': Load(NESTED, nested("sql:LOWER({}) = 'x'", 30) + nested("sql:UPPER({}) CONTAINS 'x'", 16)),
    'zeros': Load(string('0', tail='1' * 30), each(('.a<' + '2' * 27 + '{}&') * 100 + '.x=1', 90)),
    'beside-get': Load(DIGITS, each('sql:ANY(.a[*] MOD 11 MOD 13 MOD 17 > {}) OR $qos = 2'), BESIDE_GET, has_get=True),
    'digests': Load(DIGITS, each('silent:1h&changed&except:.x{}')),
}


def measure(arguments: argparse.Namespace, name: str, size: int) -> tuple[float, int]:
    """Seconds for the slower of two messages, and the peak memory in MB."""
    load = LOADS[name]
    config = {'rules': [{'name': 'r', 'topic': 't', 'read': load.read_rule}]} if load.read_rule else None
    with ExitStack() as stack:
        settings = [f'max_packet_size {size + 1000}']
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, (), config, settings)
        if name.startswith('crowd'):
            broker.add_subscribers([[f't?{text}' if text else 't'] for text in load.filters])
        else:
            client = broker.connect('greedy')
            broker.subscribers.append(client)
            for i, text in enumerate(load.filters):  # together, they can exceed the broker's limit for a SUBSCRIBE
                client.subscribe([f'$share/g{i}/t?{text}' if load.has_get else f'?{text}/t'])
            client.subscribe(['t?get:$topic[0]'] * load.has_get)
        message = publication('t', load.payload(size))
        seconds = max(broker.publish([message]) for _ in range(2)) / 1e6
        broker.expect(2 * load.has_get)
        status = Path(f'/proc/{broker.processes[0].pid}/status').read_text()
    return seconds, int(re.findall(r'VmHWM:\s*(\d+)', status)[0]) >> 10


def measure_against(baseline: Mosquitto, arguments: argparse.Namespace, name: str, size: int) -> tuple[float, str]:
    """The ratio to the baseline, and all figures as text."""
    message = publication('t', DIGITS(min(size, SIZE)))
    baseline_us = [baseline.publish([message]) for _ in range(3)]
    seconds, peak_mb = measure(arguments, name, size)
    baseline_us += [baseline.publish([message]) for _ in range(3)]
    ratio = 1e6 * seconds / statistics.median(baseline_us)
    return ratio, f'{seconds:6.2f} s {ratio:5.1f} baselines {peak_mb:4} MB'


def report(baseline: Mosquitto, arguments: argparse.Namespace, name: str) -> bool:
    """Returns whether the load is within its limits."""
    limit = LOADS[name].limit
    size = 100_000 if arguments.smoke else SIZE
    ratio, line = measure_against(baseline, arguments, name, size)
    is_within = limit is None or ratio <= limit
    if not name.startswith('crowd') and not arguments.smoke:
        larger, figures = measure_against(baseline, arguments, name, 10 * size)
        line += f'    at ten times the size:{figures}, {larger / ratio:4.1f} times'
        is_within = is_within and larger <= GROWTH * ratio
    print(f'{name:18}{line}', '' if is_within or arguments.smoke else '  beyond its limit', flush=True)
    return is_within or arguments.smoke


def measure_copies(arguments: argparse.Namespace, alternates: bool) -> float:
    """Seconds for a message of which four clients get 900 copies each. Their other subscriptions have long searches."""
    searches = ' OR '.join(f'ANY(.a[*] * {factor} > 900)' for factor in range(2, 18))
    heavy = [f'$share/heavy{i}/t?sql:{searches} OR .n = {i}' for i in range(4)]
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, [heavy] * 4)
        clients = [client for client in broker.subscribers if isinstance(client, Client)]
        copies = [(k, i) for k in range(len(clients)) for i in range(900)]
        for k, i in sorted(copies, key=lambda copy: copy[1]) if alternates else copies:
            clients[k].subscribe([f'$share/c{k}-{i}/t?get:.id'])
        seconds = broker.publish([publication('t', array(b'1', b'{"id":7,"a":[')(200_000))]) / 1e6
        broker.expect(len(copies))
    return seconds


def report_alternating(arguments: argparse.Namespace) -> bool:
    """If each copy ran the searches again, the ratio would be in the hundreds."""
    seconds, in_a_row_s = (measure_copies(arguments, alternates) for alternates in (True, False))
    is_within = seconds <= ALTERNATING * in_a_row_s or arguments.smoke
    line = f'alternating       {seconds:6.2f} s {seconds / in_a_row_s:5.1f} times the copies in a row'
    print(line, '' if is_within else '  beyond its limit', flush=True)
    return is_within


def count_small(arguments: argparse.Namespace) -> None:
    prepare_counting()
    for pattern in '.v>{}', '.a[*].r>{}', 'sql:ANY(.a[*].r > {})':
        with ExitStack() as stack:
            subscriptions = [[f't?{text}'] for text in each(pattern, 20)]
            broker = CountedMosquitto(stack, [arguments.mosquitto], arguments.plugin, subscriptions)
            for size in 100, 30_000:
                payload = compact({'v': 1, 'a': [{'r': -60}] * 3, 'pad': 'x' * (size - 52)})
                count = min(broker.publish([publication('t', payload)] * 200) for _ in range(4))
                print(f'{pattern:24}{size:6} bytes, 20 subscribers:{count:9.0f} instructions')


def main() -> None:
    arguments = prepare(__doc__, ['small', 'alternating', *LOADS])
    if 'small' in arguments.names:
        count_small(arguments)
    results = [report_alternating(arguments)] if 'alternating' in arguments.names else []
    with ExitStack() as stack:
        baseline = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, [['t?.a[*]>100']])
        for name in arguments.names:
            if name in LOADS:
                results.append(report(baseline, arguments, name) or report(baseline, arguments, name))
    sys.exit(not all(results))


if __name__ == '__main__':
    main()
