# SPDX-License-Identifier: BSD-3-Clause
"""The incidents that a pager must see, according to docs/how-to/incidents.md.

The ledger reads only what devices and pagers have done, never what the broker has sent. Times are numbers of steps.
"""

from dataclasses import dataclass, field
from typing import NamedTuple

from site_history import Alarm, Report, Says

NEVER = 10**9


class Key(NamedTuple):
    topic: str
    sensor: int


@dataclass(eq=False)
class Incident:
    alarm: str  # its name
    key: Key
    began: int
    reports: set[int]  # its start carries the message with one of these numbers
    newest: Report  # that has shown the fault
    branches: set[str]  # of the condition, which were true in the last reading
    ended: int = NEVER
    reason: str = ''
    ended_by: int | None = None  # the number of the message that shows the recovery
    lost_session_at: int = NEVER
    # `null` re-arms an alarm without a time, so the next bad reading is a new fault. A restart or an edit in between
    # re-arms it anyway, and the ID may then stay. The numbers of such readings are in `may_split_at`.
    is_rearmed: bool = False
    may_forget_rearming: bool = False
    may_split_at: set[int] = field(default_factory=set)
    may_be_over: bool = False  # a report with a new field has omitted the faults, so the next one is a new incident


@dataclass
class Timer:
    left_s: int
    reports: set[int]
    newest: Report


class Ledger:
    """Of one subscription."""

    def __init__(self, alarm: Alarm):
        self.alarm = alarm
        self.incidents: list[Incident] = []
        self.active: dict[Key, Incident] = {}
        self.timers: dict[Key, Timer] = {}
        self.signs_of_life: dict[Key, set[int]] = {}
        self.unconfirmed: set[Key] = set()  # since a crash, no message has shown their fault

    def begin(self, now: int, key: Key, numbers: set[int], report: Report) -> None:
        self.active[key] = Incident(self.alarm.name, key, now, numbers, report, self.alarm.true_branches(report))
        self.incidents.append(self.active[key])

    def end(self, now: int, key: Key, reason: str, number: int | None = None) -> None:
        if incident := self.active.pop(key, None):
            incident.ended, incident.reason, incident.ended_by = now, reason, number

    # ---- messages ----

    def read(self, now: int, number: int, report: Report) -> None:
        key = Key(report.topic, report.sensor)
        if not report.topic.startswith(self.alarm.level + '/') or self.alarm.ignores(report):
            return
        if self.alarm.true_branches(report):
            self.unconfirmed.discard(key)
        if report.says is Says.RETIREMENT:
            for each in [each for each in {*self.active, *self.timers} if each.topic == report.topic]:
                self.end(now, each, 'retired')
                self.timers.pop(each, None)
        elif self.alarm.is_watchdog:
            self.read_for_silent(now, key, number, report)
        elif key in self.active:
            self.read_during_fault(now, key, number, report)
        else:
            self.read_before_fault(now, key, number, report)

    def read_for_silent(self, now: int, key: Key, number: int, report: Report) -> None:
        if report.says is Says.READING:
            self.end(now, key, 'recovered', number)
        if not self.alarm.fields or self.alarm.true_branches(report):
            left_s = self.timers[key].left_s if report.is_will and key in self.timers else self.alarm.time_s
            self.timers[key] = Timer(left_s, {number}, report)
            self.signs_of_life.setdefault(key, set()).add(number)
        elif report.says is Says.READING:
            self.timers.pop(key, None)

    def read_before_fault(self, now: int, key: Key, number: int, report: Report) -> None:
        if not self.alarm.true_branches(report):
            if report.says is Says.READING:
                self.timers.pop(key, None)
        elif self.alarm.time_s:
            timer = self.timers.setdefault(key, Timer(self.alarm.time_s, set(), report))
            timer.reports.add(number)
            timer.newest = report
        else:
            self.begin(now, key, {number}, report)

    def read_during_fault(self, now: int, key: Key, number: int, report: Report) -> None:
        incident, branches = self.active[key], self.alarm.true_branches(report)
        if self.alarm.is_healthy(report):
            self.end(now, key, 'recovered', number)
        elif report.says is Says.NEW_FIRMWARE:
            incident.may_be_over = True
        elif incident.may_be_over:
            self.read_before_fault(now, key, number, report)
        elif not branches:
            if report.says in (Says.NULL, Says.HEALTHY_WILL) and not self.alarm.time_s:
                incident.is_rearmed = True
                incident.may_forget_rearming |= report.is_will
        elif branches - incident.branches or incident.is_rearmed and not incident.may_forget_rearming:
            self.end(now, key, 'replaced')
            self.begin(now, key, {number}, report)
        else:
            if incident.is_rearmed:
                incident.may_split_at.add(number)
            incident.is_rearmed = incident.may_forget_rearming = False
            incident.reports.add(number)
            incident.newest, incident.branches = report, branches

    def replay(self, now: int, number: int, report: Report) -> None:
        """A retained message follows a SUBSCRIBE. It is news only for a key with neither an incident nor a timer."""
        key = Key(report.topic, report.sensor)
        if key not in self.active and key not in self.timers:
            self.read(now, number, report)
        elif key in self.active and self.alarm.true_branches(report):
            incident = self.active[key]
            incident.reports.add(number)
            if incident.is_rearmed:
                incident.may_split_at.add(number)

    # ---- other events ----

    def pass_time(self, now: int, seconds: int) -> None:
        for key, timer in list(self.timers.items()):
            timer.left_s -= seconds
            if timer.left_s > 0:
                continue
            del self.timers[key]
            if key in self.active and self.active[key].may_be_over:
                self.end(now, key, 'replaced')
            if key in self.active:  # a will has restarted the watchdog
                self.active[key].reports |= timer.reports
            else:
                self.begin(now, key, timer.reports, timer.newest)

    def edit(self, now: int, alarm: Alarm) -> None:
        old, self.alarm = self.alarm, alarm

        def still_holds(report: Report) -> bool:
            return alarm.is_watchdog or alarm.fields == old.fields and bool(alarm.true_branches(report))

        for key, incident in list(self.active.items()):
            if not still_holds(incident.newest):
                self.end(now, key, 'edited')
        self.timers = {key: timer for key, timer in self.timers.items() if still_holds(timer.newest)}
        if old.has_where and not alarm.has_where:  # it may have ignored a sign of life
            for timer in self.timers.values():
                timer.left_s = alarm.time_s
        self.interrupt()

    def interrupt(self) -> None:
        for incident in self.active.values():
            incident.may_forget_rearming = incident.is_rearmed

    def crash(self) -> None:
        """The plugin does not save each report, so an alarm or a timer can come back with an older one."""
        if self.alarm.is_watchdog:
            for key, timer in self.timers.items():
                timer.reports |= self.signs_of_life[key]
        else:
            self.unconfirmed = {*self.active, *self.timers}

    def needed_for_edit(self, alarm: Alarm) -> list[Report]:
        """The reports that a crash may have lost, and without which the plugin cannot know that `alarm` ends an
        incident, or what becomes of a wait. It must keep an incident open without them."""
        waits = [timer.newest for key, timer in self.timers.items() if key in self.unconfirmed]
        faults = [incident.newest for key, incident in self.active.items() if key in self.unconfirmed]
        return waits + [report for report in faults if not alarm.true_branches(report)]

    def lose_session(self, now: int) -> None:
        for incident in self.incidents:
            incident.lost_session_at = min(incident.lost_session_at, now)
        self.active.clear()
        self.timers.clear()
