# SPDX-License-Identifier: BSD-3-Clause
"""Does a reconnect, SIGHUP, restart or crash change the alarms? This judge has no model: it compares a real broker with itself. Prints TAP.

Random lives of devices are played without an interruption, and then with one. The second run must lose no alarm. An alarm that it adds or brings
earlier is false, unless it repeats a standing alarm after a start.

    scripts/test interruptions
    scripts/test interruptions '--seed 7 --rounds 20'
"""

import argparse
import os
import random
import sys
from collections import Counter
from enum import Enum
from typing import Iterator, NamedTuple

from devices import BURST, FILTERS, N_PHASES, PHASE, VALUES, WAIT, Life, random_life
from playback import Alarm, Interruption, Playback
from seed import IS_LONG, SEED

LIVES_PER_FILTER = 16
N_SLOTS = N_PHASES * PHASE + 2 * WAIT
KINDS = ['reconnect', 'reload', 'restart', 'restart', 'crash', 'crash']  # of each round
STARTS = ('restart', 'crash')
SHOWN = 3  # faults of one run


class State(Enum):
    QUIET, WAITING, STANDING = range(3)


class Moment(NamedTuple):
    device: int
    slot: int
    n_reports: int


class Difference(NamedTuple):
    device: int
    alarm: Alarm
    is_lost: bool  # or added

    def moment(self) -> Moment:
        """When an added alarm arrived, or just before the report that should have raised a lost one."""
        return Moment(self.device, self.alarm.slot, self.alarm.n_reports - self.is_lost)


def find_states(plugin: str, lives: list[Life], moments: list[Moment]) -> dict[Moment, State]:
    """Play each life up to its moment, without an interruption, and then once more with a true report for each branch
    of its condition. An alarm stands if one of them raises nothing."""
    shortened: list[Life] = []
    places = []
    for device, slot, n_reports in moments:
        life = lives[device]
        probes = [[]] if life.filter.has('silent:') else [[report] for report in life.true_reports(slot)]
        places.append(slice(len(shortened), len(shortened) + 1 + len(probes)))
        shortened += [life._replace(reports=life.reports[:n_reports] + probe) for probe in [[], *probes]]
    alarms = Playback(plugin, shortened, has_reminders=False).play(N_SLOTS + WAIT)

    def state(moment: Moment, plain: list[Alarm], *probed: list[Alarm]) -> State:
        if any(alarm.slot > moment.slot for alarm in plain):
            return State.WAITING
        return State.STANDING if plain and any(len(each) == len(plain) for each in probed) else State.QUIET

    return {moment: state(moment, *alarms[place]) for moment, place in zip(moments, places)}


class Run:
    """All lives with one interruption, beside the alarms that they get without it."""

    def __init__(self, plugin: str, lives: list[Life], wanted: list[list[Alarm]], interruption: Interruption):
        self.lives, self.wanted, self.interruption = lives, wanted, interruption
        self.is_start = interruption.kind in STARTS
        self.got = Playback(plugin, lives).play(N_SLOTS, interruption)
        self.differences = [difference for device in range(len(lives)) for difference in self.compare(device)]

    def compare(self, device: int) -> Iterator[Difference]:
        """After a start, a timed alarm may be late within its pause, and carry another report. One that is early counts as added."""
        may_be_late = self.is_start and self.lives[device].filter.is_timed()
        added = list(self.got[device])
        for alarm in self.wanted[device]:
            in_phase = [other for other in added if may_be_late and other.slot // PHASE == alarm.slot // PHASE]
            same = [other for other in added if other == alarm or other in in_phase and other.slot >= alarm.slot]
            if same:
                added.remove(same[0])
            elif not in_phase:
                yield Difference(device, alarm, is_lost=True)
        yield from (Difference(device, alarm, is_lost=False) for alarm in added)

    def interrupted(self, device: int) -> Moment:
        return Moment(
            device,
            self.interruption.slot,
            sum(report.slot <= self.interruption.slot for report in self.lives[device].reports),
        )

    def moments(self) -> set[Moment]:
        waits = {self.before_wait(each) for each in self.differences if self.may_wait_again(each)}
        return waits | {
            moment for each in self.differences for moment in (each.moment(), self.interrupted(each.device))
        }

    def may_wait_again(self, difference: Difference) -> bool:
        its_filter = self.lives[difference.device].filter
        return self.is_start and its_filter.has('becomes:') and len(its_filter.branches()) > 1

    def before_wait(self, difference: Difference) -> Moment:
        slot = difference.alarm.slot - WAIT
        return Moment(
            difference.device, slot, sum(report.slot < slot for report in self.lives[difference.device].reports)
        )

    def is_repeat_of_or(self, difference: Difference, states: dict[Moment, State]) -> bool:
        """While an alarm stands, another branch begins a wait. After a start, that branch can join the wait for the
        repeat, and come early. If it turns false again, only the run that knows the standing alarm repeats that."""
        if not self.may_wait_again(difference) or states[self.before_wait(difference)] is not State.STANDING:
            return False
        begin, reports = self.before_wait(difference), self.lives[difference.device].reports
        in_wait = reports[begin.n_reports + 1 : difference.alarm.n_reports]
        return not difference.is_lost or any(
            value not in VALUES[field][0] for report in in_wait for field, value in report.values.items()
        )

    def is_repeat(self, difference: Difference, states: dict[Moment, State]) -> bool:
        """A standing alarm comes again after a start, which also shifts the next reminder. With skip:first, only the alarm of a wait that has
        spanned the start does: the outage may have hidden the end of its fault."""
        its_filter, slot = self.lives[difference.device].filter, difference.alarm.slot
        if not self.is_start or states[difference.moment()] is not State.STANDING:
            return False
        if difference.is_lost:
            return its_filter.has('refresh:') and any(
                slot - WAIT < other.slot <= slot for other in self.got[difference.device]
            )
        return not its_filter.has('skip:first') or states[self.interrupted(difference.device)] is State.WAITING

    def added_instead(self, lost: Difference) -> Alarm | None:
        """The added alarm that replaces the lost one. No report has followed it, so it still stands when the lost alarm's wait would begin."""
        n_reports = sum(report.slot < lost.alarm.slot - WAIT for report in self.lives[lost.device].reports)
        return next(
            (
                each.alarm
                for each in self.differences
                if each.device == lost.device
                and not each.is_lost
                and each.alarm.n_reports == n_reports
                and each.alarm.slot < lost.alarm.slot
            ),
            None,
        )

    def limit(self, difference: Difference, states: dict[Moment, State]) -> str | None:
        """The three limits that the manual names."""
        life, (kind, slot) = self.lives[difference.device], self.interruption
        before = states[self.interrupted(difference.device)]
        if kind == 'crash' and life.filter.has('partial', 'skip:first') and before is not State.WAITING:
            return 'a crash forgets partial and skip:first'
        if (
            life.filter.has('silent:')
            and life.filter.has('by:')
            and (kind == 'crash' or kind == 'restart' and before is State.STANDING)
        ):
            return 'by: gets a new base'
        added = self.added_instead(difference) if difference.is_lost else difference.alarm
        has_null = added and any(
            slot < report.slot <= added.slot and None in report.values.values() for report in life.reports
        )
        if self.is_start and life.filter.has('becomes:') and before is not State.QUIET and has_null:
            return 'null in the wait for a repeat'
        return None

    def verdict(self, difference: Difference, states: dict[Moment, State]) -> str:
        if self.is_repeat(difference, states) or self.is_repeat_of_or(difference, states):
            return 'repeat'
        return self.limit(difference, states) or ('lost' if difference.is_lost else 'false')

    def describe(self, difference: Difference) -> Iterator[str]:
        device, alarm, is_lost = difference
        life = self.lives[device]
        yield f'the alarm of slot {alarm.slot} is {"lost" if is_lost else "false"}: {life.filter.text}' + ', with retained reports' * life.retains
        yield f'  reports {[(report.slot, report.values) for report in life.reports[:alarm.n_reports]]}'
        yield f'  slots of alarms without the interruption {[each.slot for each in self.wanted[device]]}, and with it {[each.slot for each in self.got[device]]}'


def random_interruption(chance: random.Random, kind: str) -> Interruption:
    """Mostly within a burst."""
    return Interruption(
        kind, chance.randrange(N_PHASES - 1) * PHASE + chance.randrange(BURST if chance.random() < 0.75 else PHASE)
    )


def judge(plugin: str, seed: int) -> Iterator[tuple[str, list[str]]]:
    """For each run: its title, and what is wrong."""
    chance = random.Random(seed)
    lives = [random_life(chance, each) for each in FILTERS for _ in range(LIVES_PER_FILTER)]
    wanted = Playback(plugin, lives).play(N_SLOTS)
    alarming = {life.filter.text for life, alarms in zip(lives, wanted) if alarms}
    yield f'--seed {seed}: {sum(map(len, wanted))} alarms without an interruption', [
        f'none for {each.text}' for each in FILTERS if each.text not in alarming
    ]
    runs = [Run(plugin, lives, wanted, random_interruption(chance, kind)) for kind in KINDS]
    states = find_states(plugin, lives, sorted(set().union(*(run.moments() for run in runs))))
    for run in runs:
        verdicts = [run.verdict(difference, states) for difference in run.differences]
        faults = [difference for difference, verdict in zip(run.differences, verdicts) if verdict in ('lost', 'false')]
        counts = ''.join(f'; {verdict}: {n}' for verdict, n in sorted(Counter(verdicts).items()))
        yield f'--seed {seed}: {run.interruption.kind} after slot {run.interruption.slot}{counts}', [
            line for each in faults[:SHOWN] for line in run.describe(each)
        ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--seed', type=int, default=SEED)
    parser.add_argument('--rounds', type=int, default=100 if IS_LONG else 2, help='how many seeds')
    parser.add_argument('--plugin', default=os.environ['TEST_PLUGIN'], help='another module')
    arguments = parser.parse_args()
    n_runs = n_failed = 0
    for seed in range(arguments.seed, arguments.seed + arguments.rounds):
        for title, faults in judge(arguments.plugin, seed):
            n_runs += 1
            n_failed += bool(faults)
            print(f'# history {seed} --rounds 1')  # see support/sort_failures.py
            if faults:
                print(f'# FAILED {title}:', *faults)
            print(f'{"not ok" if faults else "ok"} {n_runs} - {title}', *faults, sep='\n# ', flush=True)
    print(f'1..{n_runs}')
    return int(n_failed > 0)


if __name__ == '__main__':
    sys.exit(main())
