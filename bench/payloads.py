#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""CPU time in µs for payloads of real shapes: the whole broker beside the empty plugin, and the engine beside simdjson.

simdjson needs Debian's g++ and libsimdjson-dev; without them, its columns are empty.
It fails only if verdicts differ; budget.py has the limits, in instructions.
"""

import argparse
import json
import os
import shutil
import subprocess
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from random import Random
from statistics import mean

from lib.devices import (
    WORDS,
    batch,
    escaped_batch,
    frigate,
    metrics,
    mixed_batch,
    nested_batch,
    quote,
    rows,
    samples,
    track,
    ttn,
    zigbee,
)
from lib.rig import ROOT, Mosquitto, prepare, publication
from lib.times import record
from sparkplug import FORMATS

TOPIC = 'spBv1.0/plant/DDATA/gw1/press1'
COLUMNS = ['broker', 'old broker', 'empty', 'engine', 'old engine', 'dom', 'on-demand']
Round = Callable[[], tuple[float, int]]  # returns the cost of a message, and the number of matches


@dataclass
class Load:
    make: Callable[[Random], bytes]
    filters: list[str]  # one for each subscriber
    birth: bytes = b''  # of Sparkplug
    readers: Sequence[str] = ('engine', 'old engine', 'dom', 'on-demand')  # those that understand it
    for_simdjson: Sequence[str] = ()  # filters with the same verdicts, if it does not understand `filters`

    def payloads(self, total_bytes: int) -> list[bytes]:
        r = Random(1)
        return [self.make(r) for _ in range(max(2, min(1000, total_bytes // len(self.make(r)))))]

    def start(self, stack: ExitStack, command: list[str], plugin: str, kind: type[Mosquitto] = Mosquitto) -> Mosquitto:
        subscriptions = [[f'{TOPIC}?{text}'] for text in self.filters]
        config = FORMATS if self.birth else None
        broker = kind(stack, command, plugin, subscriptions, config, ['plugin_opt_max_payload_bytes 200000'])
        broker.publish([publication(TOPIC.replace('DDATA', 'DBIRTH'), self.birth)])
        return broker


def selectors(prefix: str = 'sensor-', step: int = 3) -> list[str]:
    return [f'.readings[n:{prefix}{step * i + 1}].v>99' for i in range(50)]


def same_element(make: Callable[[Random], bytes], sensors: Sequence[int]) -> Load:
    """ANY. Each name is there once, so a selector finds the same."""
    filters = [f"sql:ANY(.readings[*].n = 'sensor-{i}' AND .readings[*].v > 99)" for i in sensors]
    return Load(make, filters, for_simdjson=[f'.readings[n:sensor-{i}].v>99' for i in sensors])


def sparkplug(n: int, is_double: bool) -> Load:
    make = partial(metrics, n=n, is_double=is_double)
    return Load(make, ['.metrics.M3>90'], make(Random(1), is_birth=True), readers=())


def in_string(make: Callable[[Random], bytes]) -> Callable[[Random], bytes]:
    """As a container's log driver wraps a line."""
    return lambda r: json.dumps({'log': make(r).decode() + '\n', 'stream': 'stdout'}).encode()


PATH = ['.load>90']
ANY = ['.readings[*].v>99.93']
SEARCHES = [f"sql:.readings CONTAINS 'sensor-{7 * i}x'" for i in range(49)] + ['sql:.load > 90']
ENGINES = ('engine', 'old engine')
LOADS = {
    'zigbee': Load(zigbee, ['.battery>90']),
    'ttn': Load(ttn, ['.uplink_message.decoded_payload.temperature>90']),
    'ttn-any': Load(ttn, ['.uplink_message.rx_metadata[*].rssi>-63']),
    'frigate': Load(frigate, ['.after.score>0.9']),
    'spread': Load(quote, ['sql:.ask - .bid < 0.015'], readers=ENGINES),
    'turnover': Load(quote, ['sql:.ask * .size / 100 > 5000'], readers=ENGINES),
    'tick-size': Load(quote, ['sql:.ask MOD 0.05 = 0'], readers=('engine',)),
    'shard': Load(quote, ['sql:.id MOD 4 = 0'], readers=('engine',)),
    'samples': Load(samples, PATH),
    'integers': Load(partial(samples, least=0), PATH),
    'track': Load(track, PATH),
    'rows': Load(rows, PATH),
    'path': Load(batch, PATH),
    'path-x10': Load(partial(batch, n=1500), PATH),
    'path-60k': Load(partial(batch, n=880), PATH),
    'pretty': Load(partial(batch, n=65, indent=4), PATH),
    'pretty-60k': Load(partial(batch, n=385, indent=4), PATH),
    'non-ascii': Load(partial(batch, n=70, quality=WORDS), PATH),
    'non-ascii-60k': Load(partial(batch, n=410, quality=WORDS), PATH),
    'escaped': Load(escaped_batch, PATH),
    'mixed': Load(mixed_batch, PATH),
    'any': Load(batch, ANY),
    'any-x10': Load(partial(batch, n=1500), ANY, readers=ENGINES),
    'any-unrounded': Load(partial(batch, digits=17), ANY),
    'selector': Load(batch, ['.readings[n:sensor-75].v>90']),
    'same-element': same_element(batch, [75]),
    'nested-path': Load(nested_batch, PATH),
    'nested-any': Load(nested_batch, ANY),
    'nested-pretty': Load(partial(nested_batch, n=7, indent=4), ANY),
    'nested-selector': Load(nested_batch, ['.readings[n:sensor-12].v>90']),
    'nested-same': same_element(nested_batch, [12]),
    'nested-same-x10': same_element(partial(nested_batch, n=250), [120]),
    '50-same-element': same_element(batch, range(0, 150, 3)),
    '50-equal': Load(batch, ['.readings[n:sensor-1].v>100'] * 50, readers=ENGINES),  # delivers nothing
    '50-selectors': Load(batch, selectors()),
    '50-selectors-x10': Load(partial(batch, n=1500), selectors(step=30)),
    '50-numeric': Load(partial(batch, has_numeric_keys=True), selectors(''), readers=ENGINES),
    'text-on-numbers': Load(partial(batch, digits=17), ['.readings[v:none].n=x'], readers=ENGINES),
    '50-in-object': Load(partial(batch, is_object=True), selectors(), readers=ENGINES),
    'any-member': Load(partial(batch, is_object=True), ['.readings[].v>99.93'], readers=['engine']),
    'any-member-x10': Load(partial(batch, n=1500, is_object=True), ['.readings[].v>99.93'], readers=['engine']),
    'line-in-string': Load(in_string(zigbee), ['.log[json].battery>90'], readers=['engine']),
    'in-string': Load(in_string(batch), ['.log[json].load>90'], readers=['engine']),
    'in-string-x10': Load(in_string(partial(batch, n=1500)), ['.log[json].load>90'], readers=['engine']),
    '50-in-string': Load(
        in_string(batch), [f'.log[json].readings[{3 * i}].v>99' for i in range(50)], readers=['engine']
    ),
    '50-searches': Load(batch, SEARCHES, readers=ENGINES),
    '50-decoded': Load(escaped_batch, SEARCHES, readers=['engine']),
    'get-10': Load(batch, ['get:' + ','.join(f'.readings[n:sensor-{15 * i}].v' for i in range(10))], readers=()),
    'floats': sparkplug(100, is_double=False),
    'doubles': sparkplug(100, is_double=True),
    'doubles-x10': sparkplug(1000, is_double=True),
}
# The broker's time for one load, divided by that for another.
RATIOS = [
    *((name, '50-equal') for name in ('50-selectors', '50-numeric', '50-in-object')),
    *((name, name.removesuffix('-x10')) for name in LOADS if name.endswith('-x10')),
]


def build_simdjson(program: Path) -> bool:
    source = ROOT / 'bench/reader_simdjson.cpp'
    if not Path('/usr/include/simdjson.h').exists() or not shutil.which('g++'):
        return False
    if not program.exists() or program.stat().st_mtime < source.stat().st_mtime:
        flags = ['-std=c++17', '-O3', '-march=native', '-DNDEBUG']
        subprocess.run(['g++', *flags, '-o', program, source, '-lsimdjson'], check=True)
    return True


def find_readers(arguments: argparse.Namespace) -> dict[str, list[str]]:
    """Their commands. The build has them beside the empty plugin."""
    engine = str(Path(arguments.floor).with_name('reader'))
    readers = {'engine': [engine]}
    if arguments.old:
        library = Path(arguments.old, 'filter/libsubfilter.so').resolve(strict=True)
        readers['old engine'] = ['env', f'LD_LIBRARY_PATH={library.parent}', f'LD_PRELOAD={library.name}', engine]
    if not arguments.smoke and build_simdjson(Path(engine + '_simdjson')):
        readers |= {mode: [engine + '_simdjson', mode] for mode in ('dom', 'on-demand')}
    return readers


def read(command: list[str], payloads: list[bytes]) -> tuple[float, int]:
    _, matches, us = subprocess.check_output(command, input=b'\0'.join(payloads)).split()
    return float(us), int(matches)


def publish(broker: Mosquitto, payloads: list[bytes]) -> tuple[float, int]:
    return broker.publish([publication(TOPIC, payload) for payload in payloads]), broker.delivered()


def prepare_rounds(stack: ExitStack, load: Load, arguments: argparse.Namespace) -> dict[str, Round]:
    """Start all that is compared, and check that it finds equally many matches."""
    payloads = load.payloads(100_000 if arguments.smoke or load.birth else 400_000)
    plugins = {'broker': arguments.plugin}
    if arguments.old:
        plugins['old broker'] = f'{arguments.old}/plugin/mosquitto_subscription_filter.so'
    rounds: dict[str, Round] = {}
    for column, plugin in plugins.items():
        rounds[column] = partial(publish, load.start(stack, [arguments.mosquitto], plugin), payloads)
    for column, command in find_readers(arguments).items():
        if column in load.readers:
            filters = load.for_simdjson if load.for_simdjson and column not in ENGINES else load.filters
            rounds[column] = partial(read, [*command, *filters], payloads)
    matches = {column: run()[1] for column, run in rounds.items()}
    assert len(set(matches.values())) == 1, f'{load.filters[0]}: {matches}'
    one_in = round(len(payloads) * len(load.filters) / matches['broker']) if matches['broker'] else 10**9
    subscriptions = [[TOPIC]] * len(load.filters)
    empty = Mosquitto(
        stack, [arguments.mosquitto], arguments.floor, subscriptions, settings=[f'plugin_opt_one_in {one_in}']
    )
    return rounds | {'empty': partial(publish, empty, payloads)}


def measure(arguments: argparse.Namespace) -> dict[tuple[str, str], float]:
    """The mean time of each load and column. All take turns on one core, because a machine's speed changes."""
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    times: dict[tuple[str, str], list[float]] = {}
    with ExitStack() as stack:
        loads = {name: prepare_rounds(stack, LOADS[name], arguments) for name in arguments.names}
        for _ in range(1 if arguments.smoke else 15):
            for name, rounds in loads.items():
                for column, run in rounds.items():
                    times.setdefault((name, column), []).append(run()[0])
    return {key: mean(values) for key, values in times.items()}


def main() -> None:
    arguments = prepare(__doc__, list(LOADS), paths={'old': 'the build folder of another version, to compare with'})
    times = measure(arguments)
    print(' ' * 16, *(f'{title:>10}' for title in ['bytes', *COLUMNS, 'engine/old', 'engine/dom']))
    for name in arguments.names:
        cells = [str(len(LOADS[name].make(Random(1))))]
        for column in COLUMNS:
            cells.append(f'{times[name, column]:.2f}' if (name, column) in times else '')
        for column in 'old engine', 'dom':
            cells.append(f'{times[name, "engine"] / times[name, column]:.2f}' if (name, column) in times else '')
        print(f'{name:16}', *(f'{cell:>10}' for cell in cells))
        record(name, times[name, 'broker'])
    for hard, easy in RATIOS:
        if {hard, easy} <= set(arguments.names):
            print(
                f'{hard} costs the broker {times[hard, "broker"] / times[easy, "broker"]:.1f} times as much as {easy}'
            )


if __name__ == '__main__':
    main()
