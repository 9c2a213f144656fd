# SPDX-License-Identifier: BSD-3-Clause
"""Whether the alarms of an edited subscription have arrived, according to "Change an alarm" in docs/how-to/alarms.md.

An edit may repeat an alarm, so repeats are not judged. A model follows each topic, and lists the alarms that must come, each at its
latest time. A second check, which shares nothing with the model, finds alarms that no filter of the client explains.
"""

from dataclasses import dataclass, field, replace
from itertools import takewhile
from typing import Any, Iterator

from record import NEVER, Copy, Edit, Fault, Offer, Trouble
from stream import HOLD_UPS, SLACK, STARTS, Breach, Stream

PREFIX_TIME = 60_000  # a new prefix takes over from one that is dropped this soon


@dataclass(frozen=True)
class Timer:
    """A wait, a watchdog, or an alarm that needs neither."""

    due: int
    reports: list[Offer]  # those of its fault, or the last sign of life
    stored: list[Offer]  # an edit tests the new filter on one of these; only a crash makes them several
    first: int  # its alarm has this message or a later one …
    since: int  # … and does not arrive before this time
    is_raised: bool = False
    is_by_replay: bool = False  # the next live report may begin it anew


@dataclass
class Watch:
    """One filter, from its first SUBSCRIBE until its last client has another."""

    job: Any  # edits.Alarm
    start: int
    end: int = NEVER
    clients: set[str] = field(default_factory=set)
    timer: Timer | None = None


class Model:
    def __init__(self, stream: Stream):
        self.stream = stream
        self.watches: list[Watch] = []
        self.reports: list[Offer] = []  # so far
        self.alarms: list[tuple[Watch, Timer]] = []  # that must come
        self.ends: list[tuple[int, Watch | None]] = []  # of prefixes and groups, each with its heir
        live = [offer for offer in stream.offers if not offer.is_for_subscribe]
        events = [(offer.time, self.read, offer) for offer in live]
        events += [(edit.time, self.edit, edit) for edit in stream.subscription.edits]
        events += [(start.start, self.restart, start) for start in stream.during(0, NEVER, *STARTS)]
        for time, handle, event in sorted(events, key=lambda each: each[0]):
            self.raise_due(time)
            handle(event)
        self.raise_due(stream.subscription.end)

    def in_force(self) -> list[Watch]:
        return [watch for watch in self.watches if watch.clients]

    def running(self) -> list[tuple[Watch, Timer]]:
        return [(watch, watch.timer) for watch in self.in_force() if watch.timer and not watch.timer.is_raised]

    def raise_due(self, now: int) -> None:
        for watch, timer in self.running():
            if timer.due + SLACK * (watch.job.time > 0) <= now:
                self.alarms.append((watch, timer))
                watch.timer = replace(timer, is_raised=True)

    def saved_reports(self, watch: Watch) -> list[Offer]:
        """Those that the timer of `watch` may ever have held: the true ones, for a wait back to the last false one."""
        job, latest_first = watch.job, reversed(self.reports)
        run = takewhile(lambda o: job.kind == 'silent' or job.truth(o.message) is not False, latest_first)
        return [offer for offer in run if job.truth(offer.message)]

    def begin(self, watch: Watch, offer: Offer, now: int) -> Timer:
        """If the fault is older than the filter, a repeat of its alarm can come sooner. That is enough."""
        first = offer if watch.job.kind == 'silent' else self.saved_reports(watch)[-1]
        return Timer(now + watch.job.time, [offer], [offer], first.number, max(first.time, watch.start))

    def read(self, offer: Offer) -> None:
        self.reports.append(offer)
        for watch in self.in_force():
            timer, truth = watch.timer, watch.job.truth(offer.message)
            if truth and (not timer or watch.job.kind == 'silent' or timer.is_by_replay and not timer.is_raised):
                watch.timer = self.begin(watch, offer, offer.time)
            elif truth and timer:
                watch.timer = replace(timer, reports=[*timer.reports, offer], stored=[offer])
            elif truth is False and watch.job.kind == 'becomes':
                watch.timer = None

    def restart(self, start: Trouble) -> None:
        for watch, timer in self.running():
            if start.fault is Fault.KILL:
                timer = replace(timer, stored=self.saved_reports(watch))
            if start.fault is Fault.KILL or watch.job.kind == 'silent':
                watch.timer = replace(timer, due=start.end + watch.job.time)

    def inherit(self, old: Watch, new: Watch, now: int) -> None:
        timer, own = old.timer, new.timer
        if not timer or old.job.subject != new.job.subject:
            return
        if timer.is_raised:  # it may be repeated. With another condition, the next true report is a new fault
            if not own and (new.job.kind == 'silent' or old.job.condition == new.job.condition):
                new.timer = timer
            return
        if old.job.time != new.job.time or old.job.kind == 'silent' and old.job.condition:
            timer = replace(timer, due=max(timer.due, now + new.job.time))
        # A timer of its own gives way only to a fault that the new filter would have seen from its beginning.
        tested = timer.stored + timer.reports * bool(own)
        if all(new.job.truth(offer.message) for offer in tested):
            if not own or not own.is_raised and timer.due < own.due and own.stored[-1] in timer.stored:
                new.timer = timer

    def watch_of(self, job: Any) -> Watch | None:
        return next((watch for watch in self.in_force() if watch.job.filter == job.filter), None)

    def heir_of_prefix(self, old: Watch, now: int) -> Watch | None:
        [new] = [watch for watch in self.in_force() if watch is not old]
        is_soon = now - new.start < PREFIX_TIME - SLACK and not self.stream.during(new.start, now, *STARTS)
        return new if is_soon else None

    def replay(self, watch: Watch, now: int) -> None:
        last = self.reports[-1] if self.reports else None
        if last and last.message.retain and watch.job.truth(last.message) and not watch.timer:
            watch.timer = replace(self.begin(watch, last, now), is_by_replay=True)

    def edit(self, edit: Edit) -> None:
        is_group = self.stream.subscription.role == 'group'
        old = edit.dropped and self.watch_of(edit.dropped)
        if edit.added:
            new = self.watch_of(edit.added)
            if not new:
                self.watches.append(new := Watch(edit.added, edit.time))
            new.clients.add(edit.client)
        else:
            assert old
            new = self.heir_of_prefix(old, edit.time)
        if old and new:
            self.inherit(old, new, edit.time)
        if old:
            old.clients.remove(edit.client)
        if old and not old.clients:
            old.end = edit.time
            if is_group or not edit.added:
                self.ends.append((edit.time, new if new and new.job.subject == old.job.subject else None))
        if edit.added and new and not is_group:
            self.replay(new, edit.time)


def is_taken(stream: Stream, heir: Watch | None, watch: Watch, timer: Timer) -> bool:
    """Whether an undelivered alarm outlives its prefix or group. A new prefix that has seen the message decides by its own
    filter: a warning must not arrive as an escalation. Only a wait can have begun too early for it to see."""
    if not heir or stream.subscription.role == 'group':
        return bool(heir)
    seen = [offer for offer in timer.reports if offer.time > heir.start]
    waits_no_longer = heir.job.kind == 'becomes' and 0 < heir.job.time <= watch.job.time
    return not seen or waits_no_longer and all(heir.job.truth(offer.message) for offer in seen)


def has_arrived(model: Model, watch: Watch, timer: Timer) -> bool:
    """The alarm of a later fault does not count. After a crash, a watchdog can have any older report."""
    stream, job, last = model.stream, watch.job, timer.reports[-1]
    is_silent = job.kind == 'silent'
    first = 0 if is_silent and stream.during(last.time, timer.due, Fault.KILL) else timer.first
    ends = (o.number for o in model.reports if o.number > last.number and job.truth(o.message) is is_silent)
    end, deadline = next(ends, NEVER), stream.deadline(timer.due, SLACK)
    if any(first <= copy.offer.number < end and timer.since <= copy.time <= deadline for copy in stream.copies):
        return True
    return any(
        timer.since <= time <= deadline and stream.during(time, time, *HOLD_UPS)
        for time, heir in model.ends
        if not is_taken(stream, heir, watch, timer)
    )


def explains(watch: Watch, watches: list[Watch], reports: list[Offer], copy: Copy) -> bool:
    """Whether the message can have raised this filter's alarm. A wait may have begun under another filter of its kind."""
    job, number = watch.job, copy.offer.number
    if not job.truth(copy.offer.message):
        return False
    if job.kind == 'silent':
        times = [o.time for o in reports if o.number >= number and job.truth(o.message)]
        faults = list(zip(times, [*times[1:], NEVER]))
    else:
        alike = [each.job for each in watches if each.job.subject == job.subject]
        healthy = [o for o in reports if all(each.truth(o.message) is False for each in alike)]
        after = max((o.number for o in healthy if o.number < number), default=0)
        start = next(o.time for o in reports if o.number > after)
        faults = [(start, next((o.time for o in healthy if o.number > number), NEVER))]
    return any(max(start + job.time, watch.start) <= min(end, watch.end, copy.time) for start, end in faults)


def check_edited_alarms(stream: Stream) -> Iterator[Breach]:
    model = Model(stream)
    for watch, timer in model.alarms:
        if not has_arrived(model, watch, timer):
            yield Breach(3 if watch.job.kind == 'silent' else 2, 'an alarm does not arrive', stream, timer.reports[-1])
    for copy in stream.copies:
        if not any(explains(watch, model.watches, model.reports, copy) for watch in model.watches):
            yield Breach(2, 'a false alarm', stream, copy.offer)
