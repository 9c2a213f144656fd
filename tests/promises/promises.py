# SPDX-License-Identifier: BSD-3-Clause
"""The five promises of docs/guarantees.md, as checks of a record. They know nothing of how the plugin keeps them."""
from bisect import bisect_right
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from itertools import accumulate
from typing import Hashable, Iterator, NamedTuple

from history import SECRET
from record import NEVER, Copy, Fault, Offer, Record, Subscription, Trouble

SLACK = 2000  # a timer may be this late, because the clocks move in strides
RECOVERY = 70_000  # after a dropped or denied copy, sending it again may take this long
DOUBT = 12_000  # a message may wait this long behind one that is either queued or lost
HOLD_UPS = (Fault.AWAY, Fault.SLOW, Fault.FULL, Fault.DROPPED, Fault.DENIED)
LOSSES = (Fault.DROPPED, Fault.DENIED)
STARTS = (Fault.RESTART, Fault.KILL)


class Stream:
    """The part of a subscription that is about one topic, or one value of per:."""

    def __init__(self, subscription: Subscription, topic: str):
        self.subscription = subscription
        self.job = subscription.job
        self.offers: list[Offer] = []
        self.copies: list[Copy] = []
        self.troubles = sorted((t for t in subscription.troubles if t.topic in (None, topic)), key=lambda t: t.start)
        self.excused: Counter[Trouble] = Counter()

    def during(self, start: int, end: int, *faults: Fault) -> list[Trouble]:
        return [t for t in self.troubles if t.start <= end and start <= t.end and t.fault in faults]

    def deadline(self, start: int, duration: int) -> int:
        """When something that takes `duration` must be over."""
        end = start + duration
        for t in self.troubles:
            if t.start > end:
                break
            recovered = t.end + (RECOVERY if t.fault in LOSSES else SLACK)
            if t.fault in HOLD_UPS and recovered >= start:
                end = max(end, recovered + duration)
        return end

    def has_qos_0(self, offer: Offer) -> bool:
        is_deferred_alarm = self.job.kind != 'values' and self.job.time  # it has the subscription's QoS
        return self.subscription.qos == 0 or offer.message.qos == 0 and not is_deferred_alarm

    def is_retired(self, offer: Offer, until: int) -> bool:
        return any(o.message.is_empty and offer.number < o.number and o.time <= until for o in self.offers)

    def causes_of_repeats(self, first: Offer) -> list[Fault]:
        """What makes delivery options forget (docs/options.md), or doubt that `first` has arrived (docs/guarantees.md)."""
        is_group = self.subscription.role == 'group'
        faults = [*STARTS, Fault.DISSOLVED, Fault.FULL, Fault.DENIED]
        if self.job.kind == 'values':
            faults += [Fault.RELOAD] if is_group else [Fault.RELOAD, Fault.SUBSCRIBE]
        if is_group:
            faults += [Fault.AWAY]
        if is_group or self.has_qos_0(first):
            faults += [Fault.BROKEN]
        return faults

    def resends(self, offer: Offer, t: Trouble) -> bool:
        """Each start makes options forget. It also sends queued alarms again after a crash. If the client has not returned since the start
        before, it sends alarms again, and messages that the client gets as retained."""
        is_queue_unknown = any(len(self.during(away.start, t.start, *STARTS)) > 1 for away in self.during(t.start, t.start, Fault.AWAY))
        is_alarm = self.job.kind != 'values'
        is_retained = self.subscription.as_published and offer.message.retain
        return t.fault is Fault.KILL and is_alarm or t.fault is Fault.RESTART and is_queue_unknown and (is_alarm or is_retained)

    def replays_alarm(self, t: Trouble, end: int) -> bool:
        """After a start, becomes fires for a replayed retained message, and for the next report too."""
        return t.fault in STARTS and self.job.kind == 'becomes' and any(
            o.is_replay and t.start <= o.time <= end and self.job.truth(o.message) for o in self.offers)

    def excuse_repeat(self, first: Offer, start: int, end: int) -> bool:
        """Each cause excuses one copy too many. One that holds up copies excuses one more whenever its duration doubles,
        and one a minute. More is a flood."""
        for t in self.during(start, end, *self.causes_of_repeats(first)):
            if t.fault in (Fault.RELOAD, Fault.SUBSCRIBE) and t.end < first.time:
                continue
            seconds = (min(t.end, end) - t.start) // 1000 if t.fault in HOLD_UPS else 0
            if self.excused[t] < 1 + self.resends(first, t) + self.replays_alarm(t, end) + seconds.bit_length() + seconds // 60:
                self.excused[t] += 1
                return True
        return False


class Breach(NamedTuple):
    promise: int
    what: str
    stream: Stream | None = None
    offer: Offer | None = None


def streams(subscription: Subscription) -> dict[Hashable, Stream]:
    found: dict[Hashable, Stream] = {}
    on_topic = defaultdict(list)

    def concerned(offer: Offer) -> list[Stream]:
        m = offer.message
        key = subscription.job.key(m)
        if key not in found:
            found[key] = Stream(subscription, m.topic)
            on_topic[m.topic].append(found[key])
        return on_topic[m.topic] if m.is_empty else [found[key]]

    for offer in subscription.offers:
        if subscription.job.covers(offer.message.topic) and offer.message.topic != SECRET:
            for stream in concerned(offer):
                stream.offers.append(offer)
    for copy in subscription.copies:
        for stream in concerned(copy.offer):
            stream.copies.append(copy)
    return found


# ---- each copy by itself ----

def right_payloads(stream: Stream, copy: Copy) -> list[bytes]:
    """A queued copy arrives whole if its subscription with get: has ended, or a restart has lost its Sparkplug birth."""
    m = copy.offer.message
    faults = [Fault.DISSOLVED, *STARTS] if m.needs_birth else [Fault.DISSOLVED]
    return [stream.job.payload(m)] + [m.payload] * bool(stream.during(copy.offer.time, copy.time, *faults))


def right_flags(stream: Stream, copy: Copy) -> list[bool]:
    if stream.job.kind == 'silent':  # not a state to retain
        return [False]
    if stream.subscription.as_published:
        return [copy.offer.message.retain]
    if copy.offer.is_for_subscribe:  # if it has waited, it counts as a live message
        return [True, False] if stream.job.time or copy.offer.is_replay or copy.time > copy.offer.time else [True]
    return [False]


def is_overtaken_after_deletion(stream: Stream, copy: Copy) -> bool:
    """QoS 0 overtakes queued messages. The plugin prevents that among alarms, but forgets those of a retired topic."""
    newer = [c for c in stream.copies if c.client == copy.client and c.place < copy.place and c.offer.number > copy.offer.number]
    return copy.qos > 0 and stream.job.kind != 'values' and all(
        c.qos == 0 and any(o.message.is_empty and copy.offer.number < o.number < c.offer.number for o in stream.offers) for c in newer)


def is_late_repeat_after_crash(stream: Stream, copy: Copy) -> bool:
    """With per:, a repeat on another topic stands in for a queued alarm. A crash sends it behind the queue, and then the newest alarm again."""
    if stream.job.kind != 'becomes' or not stream.during(copy.offer.time, copy.time, Fault.KILL):
        return False
    queued = [c for c in stream.copies if c.place < copy.place and c.time >= copy.offer.time]
    newest = max((c.offer.number for c in queued), default=0)
    return (newest > copy.offer.number and any(c.offer.number < copy.offer.number and c.topic != copy.topic for c in queued)
            and any(c.place > copy.place and c.time == copy.time and c.offer.number >= newest for c in stream.copies))


def check_copies(stream: Stream) -> Iterator[Breach]:
    denials = stream.during(0, NEVER, Fault.DENIED)
    newest: Counter[Hashable] = Counter()
    for copy in stream.copies:
        m = copy.offer.message
        if m.topic == SECRET or any(t.start < copy.time < t.end for t in denials):
            yield Breach(5, 'a message arrives that the client may not read', stream, copy.offer)
        if not stream.job.truth(m):
            yield Breach(4, 'a message arrives that the filter excludes', stream, copy.offer)
        if copy.topic != m.topic or copy.payload not in right_payloads(stream, copy):
            yield Breach(1, 'a message is altered', stream, copy.offer)
        if copy.retain not in right_flags(stream, copy):
            yield Breach(1, 'the retain flag is wrong', stream, copy.offer)
        series = copy.client, stream.job.counts(m)  # an event without a value may overtake one
        is_late = copy.offer.number < newest[series] and not copy.offer.is_replay
        if is_late and not is_overtaken_after_deletion(stream, copy) and not is_late_repeat_after_crash(stream, copy):
            yield Breach(1, 'an older message follows a newer one', stream, copy.offer)
        newest[series] = max(newest[series], copy.offer.number)


def may_be_sent_again(stream: Stream, copy: Copy) -> bool:
    """Only then can the plugin not know whether the first copy has arrived."""
    faults = [Fault.FULL, Fault.DENIED]
    if stream.subscription.role == 'group':
        faults += [Fault.AWAY, Fault.BROKEN, *STARTS]
    starts = stream.during(copy.offer.time, copy.time, *STARTS)
    is_queue_unknown = len(starts) > 1  # after a start, until the client returns
    return is_queue_unknown or any(stream.resends(copy.offer, t) for t in starts) or bool(stream.during(copy.offer.time, copy.time, *faults))


def check_exactly_once(stream: Stream) -> Iterator[Breach]:
    seen: set[Offer] = set()
    for copy in stream.copies:
        if copy.qos == 2 and copy.offer in seen and not may_be_sent_again(stream, copy):
            yield Breach(2, 'a message arrives twice with QoS 2', stream, copy.offer)
        seen.add(copy.offer)


def check_order_across(subscriptions: list[Subscription]) -> Iterator[Breach]:
    """A client's filters without timers keep the order of a topic's messages, as its unfiltered subscriptions would."""
    firsts = {(copy.offer, stream): copy for s in subscriptions if not s.job.time for stream in streams(s).values()
              for copy in reversed(stream.copies) if not copy.offer.is_for_subscribe}
    newest: Counter[Hashable] = Counter()
    for (offer, stream), copy in sorted(firsts.items(), key=lambda item: item[1].place):
        series = copy.client, copy.topic, copy.qos
        faults = [Fault.FULL, Fault.DENIED]
        # It was another member's turn. Or the broker keeps nothing, and each subscription sends its own value at the return.
        if stream.subscription.role == 'group' or stream.subscription.qos == 0:
            faults += [Fault.AWAY]
        # After a crash or a second restart, alarms wait behind the restored ones until the client returns.
        is_behind_restored = stream.job.kind != 'values' and any(
            stream.during(away.start, away.end, Fault.KILL) or len(stream.during(away.start, offer.time, *STARTS)) > 1
            for away in stream.during(offer.time, offer.time, Fault.AWAY))
        if offer.number < newest[series] and not is_behind_restored and not is_late_repeat_after_crash(stream, copy):
            # It may have waited behind older messages that a full queue had dropped.
            since = min(c.offer.time for c in firsts.values() if c.topic == copy.topic and c.time >= offer.time and c.offer.number <= offer.number)
            if not stream.during(offer.time, copy.time, *faults) and not stream.during(since, copy.time, Fault.FULL):
                yield Breach(1, 'messages of one topic are swapped', stream, offer)
        newest[series] = max(newest[series], offer.number)


def check_unreadable_order(subscription: Subscription, found: dict[Hashable, Stream]) -> Iterator[Breach]:
    """With per:, a message that cannot be read may be about any device on its topic. MQTT orders only those of one QoS."""
    newest: Counter[Hashable] = Counter()
    newest_unreadable: Counter[Hashable] = Counter()
    for copy in subscription.copies:
        _, number, m, is_replay, _ = copy.offer
        series = copy.client, m.topic, m.qos
        if number < (newest_unreadable if m.is_readable else newest)[series] and not is_replay:
            yield Breach(1, 'an unreadable message is out of order', found[subscription.job.key(m)], copy.offer)
        newest[series] = max(newest[series], number)
        if not m.is_readable and not is_replay:
            newest_unreadable[series] = max(newest_unreadable[series], number)


# ---- values ----

def may_lose_value(stream: Stream, offer: Offer, deadline: int) -> bool:
    """The promise then begins with the device's next report."""
    faults = [*LOSSES, Fault.KILL, Fault.DISSOLVED]
    if stream.has_qos_0(offer):
        faults += [Fault.AWAY, Fault.BROKEN]
    return bool(stream.during(offer.time, deadline, *faults)) or deadline > offer.time and stream.is_retired(offer, deadline)


def check_last_values(stream: Stream, offers: list[Offer], copies: list[Copy], what: str) -> Iterator[Breach]:
    """In due time the client has each value, an equal one, or a newer one."""
    job = stream.job
    arrivals = {copy.offer.number: copy.time for copy in reversed(copies)}
    places = list(accumulate((copy.offer[:2] for copy in copies), max))
    live = sorted((copy for copy in copies if not copy.offer.is_replay), key=lambda copy: copy.offer.number)
    numbers = [copy.offer.number for copy in live]
    known_at = NEVER
    for offer in reversed(offers):
        before = bisect_right(places, (offer.time, offer.number - 1))
        old = copies[before - 1] if before else None
        is_urgent = offer.message.is_readable and job.urgent((old.offer if old else offer).message, offer.message)
        duration = job.time + SLACK if job.time and not is_urgent else 0
        since = old.offer.time if old else 0
        is_queued_at_once = not (duration or stream.has_qos_0(offer) or stream.during(since, offer.time, Fault.FULL, Fault.DENIED))
        if stream.during(since, offer.time, *HOLD_UPS):
            duration += DOUBT
        deadline = stream.deadline(offer.time, duration)
        newer_at = NEVER if is_queued_at_once or deadline == offer.time else known_at  # nothing replaces a message that may not wait
        own_at = arrivals.get(offer.number, NEVER)
        replay = next((copy for copy in copies[before:before + 1] if copy.offer.is_replay), None)
        n = bisect_right(numbers, offer.number)
        overtaken = live[max(0, n - 1):n]  # by a replay, while it waited in the plugin
        for equal in old, replay, *overtaken:
            if equal and not is_urgent and job.same(equal.offer.message, offer.message):
                own_at = min(own_at, max(equal.time, offer.time))
        if min(own_at, newer_at) > deadline and deadline < stream.subscription.end and not may_lose_value(stream, offer, deadline):
            yield Breach(1, what, stream, offer)
        known_at = min(known_at, own_at)


def renews_retained(stream: Stream, old: Copy, new: Copy) -> bool:
    """With Retain As Published, a change of the retain flag is news."""
    flags = (o.message.retain for o in stream.offers if old.offer.number <= o.number <= new.offer.number)
    return stream.subscription.as_published and len(set(flags)) > 1


def follows_lost_change(stream: Stream, old: Copy, new: Copy) -> bool:
    """The change may be lost. Or it was due, but waited for a slow client until `new` replaced it."""
    was_due = 0 < stream.job.time <= new.offer.time - old.offer.time
    is_replaced = was_due and bool(stream.during(new.offer.time, new.offer.time, Fault.SLOW))
    return any(old.offer.number < o.number < new.offer.number and not stream.job.same(old.offer.message, o.message)
               and (is_replaced or may_lose_value(stream, o, new.time)) for o in stream.offers)


def follows_unreadable(stream: Stream, old: Copy, new: Copy) -> bool:
    """With per:, it is in another stream, but may have been about this one."""
    topics = {o.message.topic for o in stream.offers}
    return 'per:' in stream.job.filter and any(
        old.offer.number < o.number < new.offer.number and o.message.topic in topics and not o.message.is_readable for o in stream.subscription.offers)


def check_needless_values(stream: Stream, copies: list[Copy]) -> Iterator[Breach]:
    job = stream.job
    for i, (old, new) in enumerate(zip(copies, copies[1:])):
        a, b = old.offer.message, new.offer.message
        if new.offer.is_replay or not a.is_readable or not b.is_readable:
            continue
        is_news = old.offer.number != new.offer.number and (job.urgent(a, b) or not job.same(a, b))
        if is_news or renews_retained(stream, old, new) or follows_lost_change(stream, old, new) or follows_unreadable(stream, old, new):
            continue
        since = copies[i - 1].offer.time if i else 0  # `old` may stand in for a lost copy
        if not stream.excuse_repeat(old.offer, since, new.time):
            yield Breach(2, 'a value is repeated without cause', stream, new.offer)


def check_values(stream: Stream) -> Iterator[Breach]:
    job = stream.job
    offers = [o for o in stream.offers if not o.is_replay and job.truth(o.message) and job.counts(o.message)]
    copies = [c for c in stream.copies if job.counts(c.offer.message)]
    if stream.subscription.role == 'group':
        copies.sort(key=lambda c: c.offer.number)  # members read at their own pace
    yield from check_needless_values(stream, copies)
    for shape in dict.fromkeys(job.shape(o.message) for o in offers):
        def fits(offer: Offer) -> bool:
            return job.shape(offer.message) == shape or offer.message.is_empty
        yield from check_last_values(stream, list(filter(fits, offers)), [c for c in copies if fits(c.offer)], 'a value does not arrive')
    if stream.subscription.role == 'bridge':
        yield from check_last_values(stream, [o for o in offers if o.message.retain], [c for c in copies if c.retain],
                                     'a bridge does not retain what the hub does')


# ---- alarms ----

@dataclass
class Episode:
    """A time in which the expression of becomes is true, or the silence after a message."""
    offers: list[Offer]
    end: int = NEVER
    copies: list[Copy] = field(default_factory=list)

    def has_lasted(self, duration: int, now: int) -> bool:
        return self.offers[0].time + duration <= min(now, self.end)


def episodes(stream: Stream) -> list[Episode]:
    found: list[Episode] = []
    seen_at: Counter[int] = Counter()
    for offer in stream.offers:
        truth = False if offer.message.is_empty else stream.job.truth(offer.message)
        # A retained message is news again only if a restart has made becomes forget it.
        if offer.is_replay and not (truth and stream.job.kind == 'becomes' and stream.during(seen_at[offer.number], offer.time, *STARTS)):
            continue
        seen_at[offer.number] = offer.time
        follows_outdated = truth and found and found[-1].offers[0].is_replay and not offer.is_replay  # it is a new alarm
        ends = offer.message.is_empty or truth is (stream.job.kind == 'silent') or follows_outdated
        if ends and found:
            found[-1].end = min(found[-1].end, offer.time)
        if truth and found and found[-1].end == NEVER:
            found[-1].offers.append(offer)
        elif truth:
            found.append(Episode([offer]))
    return found


def due_time(stream: Stream, episode: Episode) -> int:
    """The latest time for the alarm. It begins anew with each start of the broker."""
    duration = stream.job.time and stream.job.time + SLACK
    due = episode.offers[0].time + duration
    for start in stream.during(episode.offers[0].time, episode.end, *STARTS):
        if start.start < due:
            due = start.end + duration
    return due


def may_lose_alarm(stream: Stream, offer: Offer, deadline: int) -> bool:
    is_unread = stream.has_qos_0(offer) and any(t.start < t.end for t in stream.during(offer.time, deadline, Fault.BROKEN))
    return is_unread or stream.is_retired(offer, deadline) or bool(stream.during(offer.time, deadline, Fault.DENIED, Fault.DISSOLVED))


def check_alarm_arrives(stream: Stream, episode: Episode) -> Iterator[Breach]:
    """If a fault excuses the loss of an alarm, the next message of the episode must raise it."""
    first = episode.offers[0]
    for i, offer in enumerate(episode.offers):
        due = due_time(stream, Episode(episode.offers[i:], episode.end))
        deadline = stream.deadline(offer.time, due - offer.time)
        if due > episode.end or deadline >= stream.subscription.end:
            return
        may_merge = stream.subscription.role == 'group' or stream.during(first.time, deadline, *STARTS)
        copies = stream.copies if deadline > due and may_merge else episode.copies
        if any(first.time + stream.job.time <= copy.time <= deadline for copy in copies):
            return
        # The broker does not say for which subscription a copy has left (docs/broker.md, F39).
        elsewhere = offer.number in stream.subscription.received and not episode.copies
        if elsewhere and not stream.job.time and stream.during(offer.time, offer.time, Fault.DROPPED):
            return
        is_unsaved = stream.during(offer.time, due, Fault.UNSAVED, Fault.TRUNCATED)
        if not offer.is_replay and not is_unsaved and not may_lose_alarm(stream, offer, deadline):
            yield Breach(3 if stream.job.kind == 'silent' else 2, 'an alarm does not arrive', stream, offer)
            return


def check_alarm_is_true(stream: Stream, episode: Episode) -> Iterator[Breach]:
    start = episode.offers[0].time
    for i, copy in enumerate(episode.copies):
        if not episode.has_lasted(stream.job.time, copy.time):
            yield Breach(2, 'a false alarm', stream, copy.offer)
        elif i > 0 and not is_late_repeat_after_crash(stream, copy) and not stream.excuse_repeat(episode.copies[i - 1].offer, start, copy.time):
            yield Breach(2, 'an alarm is repeated without cause', stream, copy.offer)


def episode_of(stream: Stream, copy: Copy, candidates: list[Episode], found: list[Episode]) -> Episode:
    """The candidates contain the alarm's message. But a watchdog may know only the retained message, or after a kill the one
    that armed it."""
    first = candidates[0]
    if stream.job.kind == 'silent':
        is_old = stream.during(first.offers[0].time, copy.time, Fault.KILL)
        if is_old or copy.offer.is_replay and not first.has_lasted(stream.job.time, copy.time):
            candidates = [episode for episode in found if episode.end >= first.end]
    due = [episode for episode in candidates if episode.has_lasted(stream.job.time, copy.time)] or [first]
    if len(due) > 1:  # a slow client can read it during a later silence, which has an alarm of its own
        others = {c.offer.number for c in stream.copies} - {copy.offer.number}
        due = [episode for episode in due if episode.offers[0].number not in others] or due
    return due[-1]


def check_alarms(stream: Stream) -> Iterator[Breach]:
    found = episodes(stream)
    by_number = defaultdict(list)
    for episode in found:
        for offer in episode.offers:
            by_number[offer.number].append(episode)
    for copy in stream.copies:
        if copy.offer.number in by_number:
            episode_of(stream, copy, by_number[copy.offer.number], found).copies.append(copy)
        elif stream.job.truth(copy.offer.message):
            yield Breach(2, 'an alarm for a retired topic', stream, copy.offer)
    for episode in found:
        yield from check_alarm_arrives(stream, episode)
        yield from check_alarm_is_true(stream, episode)


# ---- whole records ----

def check(record: Record) -> Iterator[Breach]:
    if record.has_needless_writes:
        yield Breach(3, 'healthy sensors cause disk writes')
    for name in dict.fromkeys(s.name for s in record.subscriptions):
        yield from check_order_across([s for s in record.subscriptions if s.name == name])
    for subscription in record.subscriptions:
        found = streams(subscription)
        if subscription.job.kind == 'values' and 'per:' in subscription.job.filter:
            yield from check_unreadable_order(subscription, found)
        for stream in found.values():
            yield from check_copies(stream)
            yield from check_exactly_once(stream)
            yield from check_values(stream) if stream.job.kind == 'values' else check_alarms(stream)


def leftovers_return(subscription: Subscription) -> int:
    """What persist-sqlite has cut from a queue takes room in it after the next start, if another session has it too (docs/broker.md, F69)."""
    cut = min((t.end for t in subscription.troubles if t.fault is Fault.TRUNCATED), default=NEVER)
    return min((t.start for t in subscription.troubles if t.fault in STARTS and t.start > cut), default=NEVER)


def compare(record: Record, twin: Record, promise: int, what: str) -> Iterator[Breach]:
    """The subscribers of the twin get the same messages at the same times, and the same notes."""
    names = {s.name for s in twin.subscriptions}
    if sorted(note for note in record.notes if note[0].startswith(tuple(names))) != sorted(twin.notes):
        yield Breach(promise, f'{what} the notes: {set(record.notes) ^ set(twin.notes)}')
    for ours, theirs in zip((s for s in record.subscriptions if s.name in names), twin.subscriptions):
        # The broker does not tell a denied copy from a queued one. So where copies queue, hidden ones can delay others.
        until = min((t.start for t in ours.troubles if ours.job.filter and t.fault in (Fault.AWAY, Fault.SLOW, Fault.FULL)), default=NEVER)
        if len(twin.subscriptions) < len(record.subscriptions):
            until = min(until, leftovers_return(ours))
        # If a burst makes deferred messages due, its later messages may replace them. That varies from run to run.
        last = {(o.time, o.message.topic): o.number for o in ours.offers} if ours.job.time else {}
        got, expected = (Counter((c.time, c.offer.number, c.retain) for c in s.copies
                                 if c.time < until and c.offer.number >= last.get((c.time, c.topic), 0)) for s in (ours, theirs))
        if got != expected and ours.role != 'group':  # a denied message uses up a member's turn (docs/broker.md, F20)
            _, number, _ = min((got - expected) + (expected - got))
            offer = next(o for o in ours.offers if o.number == number)
            yield Breach(promise, f'{what} whether or when a message arrives', streams(ours)[ours.job.key(offer.message)], offer)
