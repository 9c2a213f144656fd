# SPDX-License-Identifier: BSD-3-Clause
"""Does a pager with `resolve` open each incident, close it, and close none early? Prints TAP.

The histories have bursts, full queues, absences, edits, QoS 2, restarts and crashes, with both kinds of storage.

    scripts/test promises-incidents
    scripts/test promises-incidents '--seed 7 --rounds 1 --shrink'
"""

import argparse
import os
import sys
from collections import Counter
from dataclasses import replace
from typing import Iterator

from ledger import NEVER
from seed import IS_LONG, SEED
from site_history import History, Step, random_history
from site_world import Arrival, Record, Site
from verdict import Breach, Verdict, Wrong

REASONS = ['recovered', 'retired', 'edited', 'replaced']


def judge(history: History, plugin: str) -> list[Verdict]:
    return [Verdict(record) for record in Site(history, plugin).play()]


# ---- the judge's own test ----


def forgeries(record: Record) -> Iterator[tuple[Wrong, list[Arrival]]]:
    """What a faulty plugin would have sent. Each forgery spoils an incident that no excuse covers."""
    for incident, threads in Verdict(record).threads_of.items():
        if len(threads) != 1 or incident.lost_session_at < NEVER or incident.reason != 'recovered':
            continue
        start, end = threads[0].start, threads[0].end
        if not start or not end or start.time >= incident.ended or incident.may_split_at:
            continue
        own = threads[0].arrivals
        others = [each for each in record.arrivals if each.alarm_id != start.alarm_id]
        yield Wrong.MISSED, others
        yield Wrong.UNCLOSED, [each for each in record.arrivals if each not in own or each.state == 'firing']
        yield Wrong.UNCLOSED, [*record.arrivals, start._replace(time=own[-1].time)]
        yield Wrong.EARLY, sorted([*others, start, end._replace(time=start.time)], key=lambda each: each.time)
        # After an edit, one report can belong to two incidents. The other may then have room for a further ID.
        splitting = [each for each in record.incidents if each.alarm == incident.alarm and each.may_split_at]
        if not any(start.number in each.reports for each in splitting):
            yield Wrong.FALSE, [*record.arrivals, start._replace(alarm_id='another')]
        if not any(incident.ended <= crash <= end.time for crash in record.crashes):
            yield Wrong.MISSED, [*others, end]
        return


def unnoticed_forgeries(record: Record) -> Iterator[str]:
    for wrong, arrivals in forgeries(record):
        if all(breach.wrong is not wrong for breach in Verdict(replace(record, arrivals=arrivals)).breaches):
            yield f'the judge does not notice a forgery for {record.pager.name}: {wrong.value}'


# ---- reports ----


def shrink(history: History, plugin: str, verdict: Verdict, breach: Breach) -> tuple[History, Verdict, Breach]:
    """Leave out pagers, alarms, steps and reports as long as the same thing goes wrong."""
    smallest = history, verdict, breach

    def try_out(candidate: History) -> None:
        nonlocal smallest
        for each in judge(candidate, plugin):
            for same in [b for b in each.breaches if b.wrong is breach.wrong][:1]:
                smallest = candidate, each, same

    def try_steps(steps: list[Step]) -> None:
        try_out(smallest[0]._replace(steps=steps))

    def keep_only(level: str) -> list[Step]:
        """The steps, without those of other pagers and with only the reports whose topic begins with `level`."""
        steps = [s for s in history.steps if s[1:2] == (pager.name,) or not any(isinstance(a, str) for a in s[1:])]
        steps = [tuple(a for a in step if getattr(a, 'topic', level).startswith(level)) for step in steps]
        return [step for step in steps if step != ('publish',)]

    pager = verdict.record.pager
    for level in '', breach.topic.split('/')[0], breach.topic:
        try_out(history._replace(pagers=[pager], steps=keep_only(level)))
    for power in reversed(range(len(history.steps).bit_length() - 1)):
        for at in reversed(range(0, len(smallest[0].steps), 1 << power)):
            try_steps(smallest[0].steps[:at] + smallest[0].steps[at + (1 << power) :])
    for at, step in enumerate(smallest[0].steps):
        for left_out in reversed(range(1, len(step))) if step[0] == 'publish' else []:
            steps = list(smallest[0].steps)
            steps[at] = steps[at][:left_out] + steps[at][left_out + 1 :]
            try_steps(steps)
    return smallest


def describe(history: History, record: Record, topic: str) -> Iterator[str]:
    """The steps, with what the pager must see of the topic, and what it has received."""
    pager = record.pager
    yield f'QoS {pager.qos}, Receive Maximum {pager.window}' + ', subscribes on each connection' * pager.subscribes_again
    yield from (str(alarm) for alarm in pager.alarms if topic.startswith(alarm.level))
    incidents = [each for each in record.incidents if each.key.topic == topic]
    for time, (name, *arguments) in enumerate([*history.steps, ('rest',)], 1):
        yield f'{time:3} {name} ' + '; '.join(map(str, arguments))
        yield from (f'        ends: {each.reason}' for each in incidents if each.began < each.ended == time)
        for each in incidents:
            if each.began == time:
                yield '        begins' + f', and ends: {each.reason}' * (each.ended == time)
        for arrival in record.arrivals:
            if arrival.time == time and arrival.topic == topic:
                yield f'        gets {arrival.reason or arrival.state} {arrival.alarm_id[:4]}, message {arrival.number}'


def list_faults(history: History, verdicts: list[Verdict], arguments: argparse.Namespace) -> Iterator[str]:
    shrinks = arguments.shrink
    for verdict in verdicts:
        if not verdict.breaches:
            yield from unnoticed_forgeries(verdict.record)
            continue
        breach = min(verdict.breaches, key=lambda each: list(Wrong).index(each.wrong))
        yield f'FAILED {breach.wrong.value}: {verdict.record.pager.name}, {breach.topic}: {breach.detail}'
        if shrinks:
            shrinks = False  # the other pagers often have the same fault
            small, verdict, breach = shrink(history, arguments.plugin, verdict, breach)
            yield from ('  ' + line for line in describe(small, verdict.record, breach.topic))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--seed', type=int, default=SEED)
    parser.add_argument('--rounds', type=int, default=400 if IS_LONG else 8, help='how many seeds')
    parser.add_argument('--steps', type=int, default=200, help='of each history')
    parser.add_argument('--shrink', action='store_true', help='reduce a failing history to the steps that matter')
    parser.add_argument('--plugin', default=os.environ['TEST_PLUGIN'], help='another module')
    arguments = parser.parse_args()
    reasons: Counter[str] = Counter()
    excuses: Counter[str] = Counter()
    n_failed = 0
    for number, seed in enumerate(range(arguments.seed, arguments.seed + arguments.rounds), 1):
        history = random_history(seed, arguments.steps)
        verdicts = judge(history, arguments.plugin)
        for verdict in verdicts:
            reasons.update(incident.reason for incident in verdict.record.incidents)
            excuses += verdict.excuses
        faults = list(list_faults(history, verdicts, arguments))
        n_failed += bool(faults)
        print(f'# history {seed} --rounds 1', *faults, sep='\n# ')  # see support/sort_failures.py
        title = f'--seed {seed} ({history.store}, max_queued_messages {history.queue})'
        print(f'{"not ok" if faults else "ok"} {number} - {title}', flush=True)
    for excuse, n_uses in excuses.items():
        print(f'# excused {n_uses} times: {excuse}')
    is_idle = arguments.rounds >= 4 and not all(reasons[reason] for reason in REASONS)
    counts = ', '.join(f'{reasons[reason]} {reason}' for reason in REASONS)
    print(f'{"not ok" if is_idle else "ok"} {arguments.rounds + 1} - {reasons.total()} incidents: {counts}')
    print(f'1..{arguments.rounds + 1}')
    return int(n_failed > 0 or is_idle)


if __name__ == '__main__':
    sys.exit(main())
