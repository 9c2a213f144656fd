# SPDX-License-Identifier: BSD-3-Clause
"""Plays histories with faults against a real broker, and checks the five promises of docs/reference/guarantees.md. Prints TAP.

scripts/test promises
scripts/test promises 'queues --seed 7 --rounds 1 --shrink'
scripts/test promises '--prefixes absences'
scripts/test promises '--refuse old-payload --shrink'
scripts/test promises '--messages 1000000 --burst 600'
"""

import argparse
import os
import sys
from collections import Counter
from itertools import count, groupby
from typing import Iterator

import edits
import plant
from callbacks import count_colliding
from excuses import AFTER_FAULTS, CAPS_WITH_PREFIXES, EXCUSES, FIXED_USERS
from forgeries import unnoticed_forgeries
from history import MIXES, SECRET, History, fixed_histories, random_history
from marks import count_needed_marks
from process import STORES
from promises import check, compare
from record import NEVER, Excuses, Record
from seed import IS_LONG, SEED
from stream import Breach
from world import World

TWIN_RULE = 0
ROUNDS = 2  # of the ordinary run
ORDINARY_SEEDS = set(range(1, ROUNDS + 1))
FIXED_NAMES = [*fixed_histories(''), 'edited']
RANDOM_NAMES = [*MIXES, *plant.MIXES, edits.MIX]
SHORT_WITH_PREFIXES = [*EXCUSES, *AFTER_FAULTS, 'queues', 'absences', 'crowd', 'recommended', 'plant-faults']


def judge(history: History, plugin: str, promise: int | None = None) -> tuple[Record, list[Breach]]:
    """With `promise`, leave out the runs that only other promises need."""
    world = plant.Plant if history.is_plant else edits.Editing if history.has_edits else World
    record = world(history, plugin).play()
    breaches = list(check(record))
    if promise in (None, 5) and any(offer.message.topic == SECRET for s in record.subscriptions for offer in s.offers):
        breaches += compare(record, World(history, plugin, with_secrets=False).play(), 5, 'hidden messages change')
    plain = history.only('plain')
    if promise in (None, TWIN_RULE) and plain.subscribers:
        breaches += compare(record, world(plain, None).play(), TWIN_RULE, 'the plugin changes')
    return record, breaches


def describe_shrunk(history: History, plugin: str, record: Record, breach: Breach) -> Iterator[str]:
    """Leave out subscribers, steps and messages as long as the same kind of breach remains."""
    last_failure = [(record, breach)]

    def fails(candidate: History) -> bool:
        record, breaches = judge(candidate, plugin, breach.promise)
        same = [(record, b) for b in breaches if b[:2] == breach[:2]]
        last_failure[:] = same[:1] or last_failure
        return bool(same)

    if breach.stream and fails(alone := history.only(breach.stream.subscription.name)):
        history = alone
    parts = history.parts()
    for power in [*reversed(range(len(parts).bit_length())), 0]:
        for at in reversed(range(0, len(parts), 1 << power)):
            fewer = parts[:at] + parts[at + (1 << power) :]
            if fails(history.with_parts(fewer)):
                parts = fewer
    yield from describe(*last_failure[0])
    for name, *arguments in history.with_parts(parts).steps:
        runs = [(argument, len(list(run))) for argument, run in groupby(arguments)]
        yield f'  step: {name} ' + '; '.join(f'{n} times ' * (n > 1) + str(argument) for argument, n in runs)


def describe(record: Record, breach: Breach) -> Iterator[str]:
    """What happened to the topic around the breach."""
    yield f'{"twin rule" if breach.promise == TWIN_RULE else f"promise {breach.promise}"}: {breach.what}'
    stream, offer = breach.stream, breach.offer
    if not stream or not offer:
        return
    yield f'  message {offer.number} for {stream.subscription.name}, {stream.job.text()} with QoS {stream.subscription.qos}'
    lines = [(time, 0, text) for time, text in record.events]
    lines += [
        (e.time, 0, e.client + f' drops {e.dropped}' * bool(e.dropped) + f' takes {e.added}' * bool(e.added))
        for e in stream.subscription.edits
    ]
    for t in stream.troubles:
        lines.append((t.start, 0, t.fault.value + (f', until {t.end / 1000:.3f}' if t.start < t.end < NEVER else '')))
    lines += [
        (o.time, o.number, f'{"replay" if o.is_replay else "publish"} {o.number}, {o.message}') for o in stream.offers
    ]
    lines += [
        (
            c.time,
            c.offer.number if c.time == c.offer.time else 0,
            f'    {c.client} gets {c.offer.number}'
            + ' retained' * c.retain
            + f' as {c.prefix}{c.topic}' * (c.prefix != stream.job.prefix),
        )
        for c in stream.copies
    ]
    lines.sort(key=lambda line: line[:2])
    middle = sum(line[:2] < offer[:2] for line in lines)
    for i, (time, _, text) in enumerate(lines):
        is_about_it = f'gets {offer.number} ' in text + ' '
        if abs(i - middle) <= 12 or is_about_it:
            yield f'  {">" if i == middle or is_about_it else " "}{time / 1000:9.3f} s  {text}'


def print_for_sorting(name: str, seed: int, breaches: list[Breach]) -> None:
    """See support/sort_failures.py."""
    print(f'# history {seed} {name} --rounds 1')
    for _, what, stream, offer in breaches:
        if stream and offer:
            what += f': message {offer.number} for {stream.subscription.name}, {stream.job.text()}'
        print('# FAILED', what)


def histories(arguments: argparse.Namespace) -> Iterator[tuple[str, int, History]]:
    """With their names and seeds. In four seeds, each mix meets each store with and without upgrade_outgoing_qos."""

    def is_wanted(name: str) -> bool:
        return name in arguments.names or not arguments.names

    yield from (
        (name, arguments.seed, excuse.history)
        for name, excuse in EXCUSES.items()
        if is_wanted(name) and (plant.has_encoder() or not excuse.history.is_plant)
    )
    yield from ((name, arguments.seed, history) for name, history in AFTER_FAULTS.items() if is_wanted(name))
    for turn in count() if arguments.messages else range(arguments.rounds):
        seed = arguments.seed + turn
        store = list(STORES)[seed % len(STORES)]
        fixed = fixed_histories(store) | {'edited': edits.fixed_history(store)} if turn < len(STORES) else {}
        yield from ((name, seed, history) for name, history in fixed.items() if is_wanted(name))
        for i, name in enumerate([*MIXES, *plant.MIXES]):
            upgrades = (i + seed + (seed + 1) // 2) % 2 == 0
            if name in MIXES and is_wanted(name):
                yield name, seed, random_history(
                    name, seed, store, upgrades, arguments.without, arguments.burst, arguments.prefixes
                )
            elif (
                name in plant.MIXES
                and name in (arguments.names or [list(plant.MIXES)[(seed + 1) // 2 % 2]])
                and plant.has_encoder()
            ):
                # The mixes of the plant take turns, unless the arguments name them.
                yield name, seed, plant.random_history(name, seed, store, upgrades, arguments.burst)
        if is_wanted(edits.MIX):
            yield edits.MIX, seed, edits.random_history(seed, store)


def count_excuses(record: Record) -> Counter[str]:
    return Counter(name for name, _ in set(record.excuses.uses))


def flaws_of_judge(name: str, record: Record) -> list[str]:
    if name in EXCUSES and not count_excuses(record)[name]:
        return ['it needs its excuse no more']
    return list(unnoticed_forgeries(name, record))


def needless_excuses(name: str, used: Counter[str]) -> list[str]:
    return [
        f'it must not need {excuse}'
        for excuse, users in FIXED_USERS.items()
        if used[excuse] and name not in users and name in FIXED_NAMES
    ]


def keeps_caps(of_histories: list[Counter[str]], seeds: set[int], has_prefixes: bool) -> bool:
    """With other seeds, a history counts at most the cap of one seed: one restart can hit a burst of any size, and each message is a use."""
    is_ordinary = seeds == ORDINARY_SEEDS and not has_prefixes
    per_seed = {name: excuse.per_seed or excuse.cap for name, excuse in EXCUSES.items()}
    per_seed |= CAPS_WITH_PREFIXES if has_prefixes else {}
    caps = {
        name: excuse.cap if is_ordinary else per_seed[name] * max(len(seeds), 2 * ROUNDS)
        for name, excuse in EXCUSES.items()
    }
    uses = {
        name: sum(each[name] if is_ordinary else min(each[name], per_seed[name]) for each in of_histories)
        for name in EXCUSES
    }
    print('# uses of excuses in the random histories, and their caps:')
    for name, cap in caps.items():
        print(f'# {uses[name]:6} {cap:6}  {name}' + ': too often' * (uses[name] > cap))
    return all(uses[name] <= cap for name, cap in caps.items())


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('names', nargs='*', help='only these kinds of history')
    parser.add_argument('--seed', type=int, default=SEED)
    parser.add_argument('--rounds', type=int, default=50 if IS_LONG else ROUNDS, help='how many seeds')
    parser.add_argument('--messages', type=int, help='go on until so many have been published')
    parser.add_argument('--burst', type=int, default=60, help='the most messages at one time')
    parser.add_argument('--prefixes', action='store_true', help='write all filters as ?filter/topic')
    parser.add_argument('--shrink', action='store_true', help='reduce a failing history to the steps that matter')
    parser.add_argument(
        '--refuse',
        nargs='+',
        default=[],
        choices=EXCUSES,
        metavar='EXCUSE',
        help='fail where one of these excuses is needed',
    )
    parser.add_argument('--indexed', action='store_true', help='all topic filters are "indexed"')
    parser.add_argument('--plugin', default=os.environ['TEST_PLUGIN'], help='another module')
    parser.add_argument(
        '--without', nargs='+', default=[], metavar='TEXT', help='no filters that contain this, for older modules'
    )
    arguments = parser.parse_intermixed_args()
    known = [*EXCUSES, *AFTER_FAULTS, *FIXED_NAMES, *RANDOM_NAMES]
    if not set(arguments.names) <= set(known):
        parser.error('the kinds of history are ' + ', '.join(known))
    arguments.is_whole = not arguments.names
    if arguments.prefixes and not IS_LONG:
        arguments.names = arguments.names or SHORT_WITH_PREFIXES
    return arguments


def main() -> int:
    arguments = parse_arguments()
    if not plant.has_encoder():
        print('# SKIP the Sparkplug histories: scripts/setup has not installed sparkplug-payload')
    Excuses.refused = arguments.refuse
    World.is_indexed = arguments.indexed
    index_matches = 0
    uses: list[Counter[str]] = []  # one counter for each random history
    seeds = set()
    played = failed = published = delivered = marks = colliding = 0
    for played, (name, seed, history) in enumerate(histories(arguments), 1):
        title = f'{name} --seed {seed} ({history.store}{", upgrade_outgoing_qos" * history.upgrades})'
        if arguments.prefixes:
            title, history = '--prefixes ' + title, history.prefixed()
        print('# playing', title, flush=True)
        record, breaches = judge(history, arguments.plugin)
        used = count_excuses(record)
        if used:
            print('# excused:', ', '.join(f'{n} {excuse}' for excuse, n in sorted(used.items())))
        if name in RANDOM_NAMES:
            print_for_sorting(name, seed, breaches)
            uses.append(used)
            seeds.add(seed)
            marks += 0 if history.has_edits else count_needed_marks(record)
        index_matches += record.index_matches
        published += record.published
        delivered += record.delivered
        colliding += count_colliding(record)
        flaws = [] if breaches or arguments.prefixes else flaws_of_judge(name, record) + needless_excuses(name, used)
        failed += bool(breaches or flaws)
        print(f'{"not ok" if breaches or flaws else "ok"} {played} - {title}', *flaws, sep=': ')
        for breach in {b[:2]: b for b in reversed(breaches)}.values():
            for line in (
                describe_shrunk(history, arguments.plugin, record, breach)
                if arguments.shrink
                else describe(record, breach)
            ):
                print('#', line)
        if arguments.messages and published >= arguments.messages:
            break
    print(f'# {published} messages published, {delivered} copies delivered, {failed} of {played} histories failed')
    if arguments.indexed:
        played += 1
        print(f'{"ok" if index_matches else "not ok"} {played} - the index has found {index_matches} matches')
        failed += index_matches == 0
    is_modest = not seeds or keeps_caps(uses, seeds, arguments.prefixes)
    print(f'{"ok" if is_modest else "not ok"} {played + 1} - excuses stay within their caps')
    if arguments.prefixes:
        is_idle = colliding == 0 and arguments.is_whole
        coverage = f'{colliding} copies had the right prefix beside another subscription to their topic filter'
    else:
        is_idle = marks == 0 and seeds >= ORDINARY_SEEDS and arguments.is_whole
        coverage = f'random histories have {marks} marked alarms that follow the recovery'
    print(f'{"not ok" if is_idle else "ok"} {played + 2} - {coverage}\n1..{played + 2}')
    return int(failed > 0 or not is_modest or is_idle)


if __name__ == '__main__':
    sys.exit(main())
