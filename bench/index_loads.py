#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The broker's instructions for one message on an indexed topic, beside a build that looks up no lists, and no pieces of a
text other than its beginning. Pass version 1.17.0 as --old. The exit status is 1 if a load is above its limit.

  gains    the loads that the manual promises to speed up
  few      too few filters of one length for a lookup
  beside   filters with a better guard
  repeats  a message reaches each filter through many keys
"""

import argparse
import random
import sys
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from typing import NamedTuple

from lib.rig import CountedMosquitto, Mosquitto, StoppedClocks, message, prepare, prepare_counting, skip

N_MESSAGES = 10
GAIN, NO_HARM, UNCHANGED = 0.5, 1.5, 1.02
WORDS = 'pump valve motor sensor started stopped failed timeout retry refused pressure above below limit 17 408'.split()
ALARMS = ['panic', 'fatal', 'denied', 'overflow']
FOUR_SEARCHES = ' AND '.join(f".msg CONTAINS '{piece}'" for piece in ('u', 'ur', 'ure', 'sure'))

Expression = Callable[[int], str]  # of subscriber k
Payload = Callable[[int], Mapping[str, object]]  # of message i


class Load(NamedTuple):
    expression: Expression
    payload: Payload
    limit: float = NO_HARM
    n_subscribers: int = 300
    is_indexed: bool = True


def code(k: int, n_bytes: int) -> str:
    return (f'E{k:04}' + '-abcdefghijklmnopqrstuvwxyz' * 10)[:n_bytes]


def search(operator: str, n_bytes: int, n_lengths: int = 1) -> Expression:
    return lambda k: f"sql:.msg {operator} '{code(k, n_bytes + k % n_lengths)}'"


def line(n_bytes: int) -> Payload:
    """A line of a log, in which no search finds its code."""
    return lambda i: {
        'dev': f'd{i}',
        'level': i,
        'msg': ' '.join(random.Random(i).choices(WORDS, k=n_bytes))[:n_bytes],
    }


def receivers(n: int, *more: object) -> Payload:
    return lambda i: {'site': f's{i}', 'to': [*(f'x{j}' for j in range(n)), *more]}


def sightings(n: int) -> Payload:
    return lambda i: {'score': i, 'seen': ['person'] * n}


def device_and_code(k: int) -> str:
    return f"sql:.dev = 'd{k // 10}' AND .msg CONTAINS '{code(k, 8)}'"


def range_and_word(k: int) -> str:
    return f"sql:.level BETWEEN {k} AND {k}.5 AND .msg CONTAINS 'panic'"


def site_and_receiver(k: int) -> str:
    return f'.site=s{k // 10}&.to[*]=dev{k}'


def any_receiver(n: int) -> Expression:
    texts = ','.join(f"'x{j}'" for j in range(n))
    return lambda k: f"sql:.to[*] IN ({texts}) AND .site NOT LIKE 's%25' AND .site <> 'd{k}'"


# fmt: off
LOADS: dict[str, dict[str, Load]] = {
    'gains': {
        **{f'CONTAINS, {n} B': Load(search('CONTAINS', 8), line(n), GAIN) for n in (30, 200, 300)},
        'CONTAINS of 200 B, 300 B': Load(search('CONTAINS', 200), line(300), GAIN),
        'LIKE, 200 B': Load(lambda k: f"sql:.msg LIKE '%25{code(k, 8)}%25'", line(200), GAIN),
        **{f'ENDSWITH of {n} B, 490 B': Load(search('ENDSWITH', n), line(490), GAIN) for n in (8, 36, 200)},
        **{f'[*], {n} elements': Load('.to[*]=dev{}'.format, receivers(n), GAIN) for n in (4, 256)},
    },
    'few': {
        **{f'CONTAINS, {n} B': Load(search('CONTAINS', 8), line(n)) for n in (301, 1000, 5000)},
        **{f'CONTAINS, {m} filters, {n} B': Load(search('CONTAINS', 8), line(n), n_subscribers=m) for m in (5, 30) for n in (30, 200)},
        **{f'CONTAINS of 30 lengths, {n} B': Load(search('CONTAINS', 5, 30), line(n)) for n in (40, 200)},
        **{f'{test} of 250 lengths': Load(search(test, 5, 250), line(200), n_subscribers=250) for test in ('CONTAINS', 'ENDSWITH')},
        '[*], 5 filters, 4 elements': Load('.to[*]=dev{}'.format, receivers(4), n_subscribers=5),
        '[*], 255 elements and null': Load('.to[*]=dev{}'.format, receivers(255, None), n_subscribers=30),
    },
    'beside': {
        '=': Load('.dev=d{}'.format, line(40), UNCHANGED),
        **{f'= AND CONTAINS, {n} B': Load(device_and_code, line(n)) for n in (40, 200, 1000, 5000)},
        '= AND one of 4 words': Load(lambda k: f"sql:.dev = 'd{k // 4}' AND .msg CONTAINS '{ALARMS[k % 4]}'", line(200)),
        **{f'a range AND CONTAINS, {n} B': Load(range_and_word, line(n)) for n in (200, 1000)},
        '4 CONTAINS AND =, no index': Load(lambda k: f"sql:{FOUR_SEARCHES} AND .dev = 'd{k}'", line(200), is_indexed=False),
        '= AND [*], 300 elements': Load(site_and_receiver, receivers(300)),
        '= AND [*], with null': Load(site_and_receiver, receivers(1, None)),
        **{f'[*] AND a range, {n} elements': Load(lambda k: f'.seen[*]=person&.score>{k + 99}', sightings(n)) for n in (20, 256)},
    },
    'repeats': {
        '[*], 256 equal elements': Load("sql:.seen[*] = 'person' AND .score %2B {} < 0".format, sightings(256)),
        **{f'[*] IN, {n} shared elements': Load(any_receiver(n), receivers(n)) for n in (20, 256)},
        'CONTAINS, 250 equal bytes': Load(
            "sql:.msg CONTAINS '000' AND .msg NOT CONTAINS '0' AND .dev <> 'd{}'".format, lambda i: {'dev': 'x', 'msg': '0' * 250}),
    },
}
# fmt: on


def start(stack: ExitStack, arguments: argparse.Namespace, plugin: str) -> Mosquitto:
    config = {'indexed': ['indexed/#']}
    if arguments.smoke:
        return Mosquitto(stack, [arguments.mosquitto], plugin, config=config)
    return CountedMosquitto(stack, [arguments.mosquitto], plugin, config=config, launcher=StoppedClocks(stack).launcher)


def measure(arguments: argparse.Namespace, plugin: str, loads: Mapping[str, Load]) -> dict[str, tuple[float, int]]:
    """For each load: the instructions for a message, and the number of copies."""
    topics = {name: f'{"indexed" if load.is_indexed else "plain"}/{i}' for i, (name, load) in enumerate(loads.items())}
    results = {}
    with ExitStack() as stack:
        broker = start(stack, arguments, plugin)
        for k in range(20 if arguments.smoke else max(load.n_subscribers for load in loads.values())):
            texts = [f'{topics[name]}?{load.expression(k)}' for name, load in loads.items() if k < load.n_subscribers]
            broker.subscribers.append(broker.connect(f'c{k}', texts))
        for name, load in loads.items():
            messages = [message(topics[name], load.payload(i)) for i in range(N_MESSAGES)]
            results[name] = min(broker.publish(messages) for _ in range(3)), broker.delivered()
    return results


def main() -> None:
    arguments = prepare(__doc__, list(LOADS), paths={'old': 'the build to compare with'})
    if not arguments.smoke:
        if not arguments.old:
            skip('the limits need another build: pass the plugin of version 1.17.0 as --old')
        prepare_counting()
    loads = {f'{part}: {name}': load for part in arguments.names for name, load in LOADS[part].items()}
    old, new = (measure(arguments, plugin, loads) for plugin in (arguments.old or arguments.plugin, arguments.plugin))
    print(f'{"":42} {"old":>10} {"new":>10} ratio limit')
    failed = []
    for name, load in loads.items():
        (before, wanted_copies), (after, copies) = old[name], new[name]
        assert copies == wanted_copies, f'{name}: {copies} copies instead of {wanted_copies}'
        print(f'{name:42} {before:10,.0f} {after:10,.0f} {after / max(before, 1e-9):5.2f} {load.limit:5.2f}')
        if after > load.limit * before:
            failed.append(name)
    if failed and not arguments.smoke:
        sys.exit('beyond the limit: ' + '; '.join(failed))


if __name__ == '__main__':
    main()
