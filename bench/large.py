#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The broker's CPU time for one message of 2 MB, and its peak memory.

The loads `crowd-…` have 1,000 subscribers. The others have the worst filters that one client may have, and also run at
ten times the size. No condition matches, so all is read. The exit status is 1 if a pause is ten times the published one.
budget.py limits the instructions.

`alternating` compares clients with get: whose copies alternate with the same clients when they get theirs in a row.
"""

import argparse
import sys
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass

from lib.extremes import peak_mb
from lib.rig import CountedMosquitto, Mosquitto, prepare, publication
from lib.times import is_in_time

SIZE = 1_999_000
CROWD_S, NUMBERS_S, WORST_S, TEN_TIMES_S = 0.4, 6.5, 4, 13  # the published pauses
Payload = Callable[[int], bytes]  # of about this size


@dataclass
class Load:
    payload: Payload
    filters: list[str]  # of one client, or one for each client of a crowd
    published_s: float = WORST_S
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
QUOTED_DIGITS = array(b'7', b'{"a":"[', b']"}')
READINGS = array(b'{"id":12345,"kind":"temp","value":20.5,"unit":"C"}', b'{"site":1,"a":[')
LOADS = {
    'crowd-field': Load(READINGS, each('.site={}', 1000), CROWD_S),
    'crowd-objects': Load(READINGS, each('.a[*].value>{}', 1000), CROWD_S),
    'crowd-rule': Load(READINGS, [''] * 1000, CROWD_S, read_rule='.a[*].kind = $clientid'),
    'crowd-numbers': Load(DIGITS, each('.a[*]>{}', 1000), NUMBERS_S),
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
    'inner-last': Load(QUOTED_DIGITS, each('.a[json][-{}]=1', 32)),
    'inner-members': Load(QUOTED_DIGITS, each('.a[json][].x{}=1', 32)),
    'like-each': Load(array(b'"aaa"'), each("sql:.a[*] LIKE '%25b_{}%25'", 32)),
    'like': Load(string('é'), each("sql:.a LIKE '%25a_b{}%25'")),
    'contains': Load(string('a'), each("sql:.a CONTAINS 'aaaaaaaaaaa{}aa'")),
    'letters': Load(NESTED, nested("sql:LOWER({}) = 'x'", 30) + nested("sql:UPPER({}) CONTAINS 'x'", 16)),
    'parts': Load(string(','), each("sql:SPLIT_PART(.a, ',', -9999{}) = 'x'")),
    'last-parts': Load(string(','), each("sql:SPLIT_PART(.a, ',', -{}) = 'x'")),
    'overlapping-parts': Load(string(','), each("sql:SPLIT_PART(.a, ',,', -9{}00) = 'x'")),
    'function-each': Load(array(b'"a,b"'), each("sql:ANY(SPLIT_PART(.a[*], ',', -1) = '{}')", 32)),
    'zeros': Load(string('0', tail='1' * 30), each(('.a<' + '2' * 27 + '{}&') * 100 + '.x=1', 90)),
    'beside-get': Load(DIGITS, each('sql:ANY(.a[*] MOD 11 MOD 13 MOD 17 > {}) OR $qos = 2'), has_get=True),
    'digests': Load(DIGITS, each('silent:1h&changed&except:.x{}')),
}
COUNTED = ['crowd-field', 'crowd-objects', 'crowd-rule', 'compare', 'alarms', 'in', 'like-each', 'like', 'digests']
COUNTED += ['parts', 'last-parts', 'function-each']


def start(stack: ExitStack, kind: type[Mosquitto], mosquitto: str, plugin: str, name: str, n_filters: int) -> Mosquitto:
    """With the load's first `n_filters` filters."""
    load = LOADS[name]
    config = {'rules': [{'name': 'r', 'topic': 't', 'read': load.read_rule}]} if load.read_rule else None
    broker = kind(stack, [mosquitto], plugin, (), config, [f'max_packet_size {11 * SIZE}'])
    if name.startswith('crowd'):
        broker.add_subscribers([[f't?{text}' if text else 't'] for text in load.filters[:n_filters]])
        return broker
    client = broker.connect('greedy')
    broker.subscribers.append(client)
    for i, text in enumerate(load.filters[:n_filters]):  # together, they can exceed the broker's limit for a SUBSCRIBE
        client.subscribe([f'$share/g{i}/t?{text}' if load.has_get else f'?{text}/t'])
    client.subscribe(['t?get:$topic[0]'] * load.has_get)
    return broker


def slower_of_two(broker: Mosquitto, load: Load, size: int) -> float:
    message = publication('t', load.payload(size))
    cost = max(broker.publish([message]) for _ in range(2))
    broker.expect(2 * load.has_get)
    return cost


def report(arguments: argparse.Namespace, name: str, size: int, published_s: float) -> bool:
    with ExitStack() as stack:
        broker = start(stack, Mosquitto, arguments.mosquitto, arguments.plugin, name, len(LOADS[name].filters))
        seconds = slower_of_two(broker, LOADS[name], size) / 1e6
        print(f'{name:18}{size / 1e6:5.1f} MB {seconds:6.2f} s, peak {peak_mb(broker):4.0f} MB', flush=True)
    return is_in_time(name, 1000 * seconds, 1000 * published_s)


def cost_of_copies(broker: Mosquitto, n_copies: int, size: int, alternates: bool) -> float:
    """For a message of which four clients get `n_copies` each. Their other subscriptions have long searches. If each copy
    ran those again, alternating copies would cost hundreds of times as much."""
    searches = ' OR '.join(f'ANY(.a[*] * {factor} > 900)' for factor in range(2, 18))
    heavy = [f'$share/heavy{i}/t?sql:{searches} OR .n = {i}' for i in range(4)]
    clients = [broker.connect(f'c{k}', heavy) for k in range(4)]
    broker.subscribers += clients
    copies = [(k, i) for k in range(len(clients)) for i in range(n_copies)]
    for k, i in sorted(copies, key=lambda copy: copy[1]) if alternates else copies:
        clients[k].subscribe([f'$share/c{k}-{i}/t?get:.id'])
    cost = broker.publish([publication('t', array(b'1', b'{"id":7,"a":[')(size))])
    broker.expect(len(copies))
    return cost


def report_alternating(arguments: argparse.Namespace) -> None:
    for alternates in True, False:
        with ExitStack() as stack:
            us = cost_of_copies(Mosquitto(stack, [arguments.mosquitto], arguments.plugin), 900, 200_000, alternates)
        print(f"{'alternating' if alternates else 'in a row':18}  0.2 MB {us / 1e6:6.2f} s", flush=True)


def count(mosquitto: str, plugin: str) -> dict[str, float]:
    """For budget.py: the whole broker's instructions for a message of 100 KB, with 100 subscribers or two filters of one."""
    counted = {}
    for name in COUNTED:
        with ExitStack() as stack:
            broker = start(stack, CountedMosquitto, mosquitto, plugin, name, 100 if name.startswith('crowd') else 2)
            counted[f'large/{name}'] = slower_of_two(broker, LOADS[name], 100_000)
    with ExitStack() as stack:
        counted['large/alternating'] = cost_of_copies(CountedMosquitto(stack, [mosquitto], plugin), 25, 2000, True)
    return counted


def main() -> None:
    arguments = prepare(__doc__, ['alternating', *LOADS])
    results = []
    for name in arguments.names:
        if name == 'alternating':
            report_alternating(arguments)
            continue
        results.append(report(arguments, name, 100_000 if arguments.smoke else SIZE, LOADS[name].published_s))
        if not name.startswith('crowd') and not arguments.smoke:
            results.append(report(arguments, name, 10 * SIZE, TEN_TIMES_S))
    sys.exit(not all(results) and not arguments.smoke)


if __name__ == '__main__':
    main()
