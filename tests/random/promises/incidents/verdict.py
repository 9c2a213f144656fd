# SPDX-License-Identifier: BSD-3-Clause
"""Compares what a pager has received with the incidents of its ledgers.

The pager is one without any state of its own: an ID is open from a start until an end, and may be opened again.
A repeat of either is always allowed. There are two excuses, and no others.
"""

from collections import Counter
from dataclasses import dataclass, field
from enum import Enum
from typing import Iterator, NamedTuple

from ledger import NEVER, Incident
from site_world import Arrival, Record

LONE_END = 'an end without its start after a crash'
UNSAVED_SESSION = 'an ID that was lost with an unsaved session'


class Wrong(Enum):
    MISSED = 'an incident is missed'
    UNCLOSED = 'an incident stays open'
    EARLY = 'an incident is closed early'
    FALSE = 'an ID belongs to no incident, or to one that has another'
    LABEL = 'a message has a wrong topic, payload, QoS, state or reason'
    LIST = 'listAlarms differs from what the pager has open'


class Breach(NamedTuple):
    wrong: Wrong
    topic: str
    detail: str


@dataclass
class Thread:
    """All messages with one ID."""

    arrivals: list[Arrival] = field(default_factory=list)

    @property
    def start(self) -> Arrival | None:
        return next((each for each in self.arrivals if each.state == 'firing'), None)

    @property
    def end(self) -> Arrival | None:
        return next((each for each in self.arrivals if each.state == 'resolved'), None)

    def is_open(self, time: int) -> bool:
        return [each.state for each in self.arrivals if each.time <= time][-1:] == ['firing']


class Verdict:
    def __init__(self, record: Record):
        self.record = record
        self.excuses: Counter[str] = Counter()
        self.threads: dict[str, Thread] = {}
        for arrival in record.arrivals:
            self.threads.setdefault(arrival.alarm_id, Thread()).arrivals.append(arrival)
        self.threads_of: dict[Incident, list[Thread]] = {incident: [] for incident in record.incidents}
        self.breaches = [*self.check_labels(), *self.assign_threads(), *self.check_lists()]
        for incident in record.incidents:
            self.breaches += [
                Breach(
                    wrong, incident.key.topic, f'it begins in step {incident.began}, with {sorted(incident.reports)}'
                )
                for wrong in self.check_incident(incident)
            ]

    def check_labels(self) -> Iterator[Breach]:
        for each in self.record.arrivals:
            is_labelled = each.alarm_id and each.state == ('resolved' if each.reason else 'firing')
            first = self.threads[each.alarm_id].arrivals[0]
            is_right = each.has_right_payload and each.qos == self.record.pager.qos and each.topic == first.topic
            if not is_labelled or not is_right:
                yield Breach(Wrong.LABEL, each.topic, str(each))

    def may_belong(self, thread: Thread, incident: Incident) -> bool:
        first, start, end = thread.arrivals[0], thread.start, thread.end
        if (first.alarm, first.topic) != (incident.alarm, incident.key.topic):
            return False
        if not incident.began <= first.time <= incident.lost_session_at:
            return False
        has_room = len(self.threads_of[incident]) <= len(incident.may_split_at)
        if start:
            return has_room and start.number in incident.reports
        return has_room and end is not None and (end.reason != 'recovered' or end.number == incident.ended_by)

    def assign_threads(self) -> Iterator[Breach]:
        """One message can open several incidents in turn, as a retained one does under edits. The end then decides."""
        for thread in sorted(self.threads.values(), key=lambda each: each.start is None):
            end = thread.end

            def misfit(incident: Incident) -> tuple[bool, ...]:
                return (
                    (end.reason if end else '') != incident.reason,
                    bool(end and end.reason == 'recovered' and end.number != incident.ended_by),
                    bool(self.threads_of[incident]),
                )

            candidates = [each for each in self.record.incidents if self.may_belong(thread, each)]
            if candidates:
                self.threads_of[min(candidates, key=misfit)].append(thread)
            else:
                yield Breach(Wrong.FALSE, thread.arrivals[0].topic, str(thread.arrivals[0]))

    def check_lists(self) -> Iterator[Breach]:
        lost_at = {id(t): each.lost_session_at for each, threads in self.threads_of.items() for t in threads}
        for time, listed in self.record.rests.items():
            shown = {name for name, t in self.threads.items() if t.is_open(time) and time < lost_at.get(id(t), NEVER)}
            for name in sorted(listed ^ shown):
                topic = self.threads[name].arrivals[0].topic if name in self.threads else ''
                yield Breach(Wrong.LIST, topic, f'in step {time}, it {"has" if name in listed else "lacks"} {name}')

    def check_incident(self, incident: Incident) -> Iterator[Wrong]:
        threads = self.threads_of[incident]
        yield from self.check_ends(incident, threads)
        rests = [time for time in self.record.rests if incident.began <= time < incident.lost_session_at]
        for time in rests:
            n_open = sum(thread.is_open(time) for thread in threads)
            n_wanted = int(time < incident.ended)
            if n_open != n_wanted:
                yield Wrong.UNCLOSED if n_open > n_wanted else Wrong.MISSED
        has_start = any(thread.start for thread in threads)
        if incident.lost_session_at < NEVER and (not has_start or any(each.is_open(NEVER) for each in threads)):
            self.excuses[UNSAVED_SESSION] += 1
        elif not has_start:
            if any(self.is_end_after_crash(incident, thread) for thread in threads):
                self.excuses[LONE_END] += 1
            else:
                yield Wrong.MISSED

    def is_end_after_crash(self, incident: Incident, thread: Thread) -> bool:
        return any(incident.ended <= crash <= thread.arrivals[0].time for crash in self.record.crashes)

    def check_ends(self, incident: Incident, threads: list[Thread]) -> Iterator[Wrong]:
        ends = [thread.end for thread in threads if thread.end]
        for _ in threads[1:]:  # each further ID replaces one
            ends = [end for end in ends if end is not next((e for e in ends if e.reason == 'replaced'), None)]
        for end in ends:
            is_other_evidence = end.reason == incident.reason == 'recovered' and end.number != incident.ended_by
            if end.time < incident.ended or is_other_evidence and end.number < (incident.ended_by or 0):
                yield Wrong.EARLY
            elif is_other_evidence:
                yield Wrong.UNCLOSED
            elif end.reason != incident.reason:
                yield Wrong.LABEL
