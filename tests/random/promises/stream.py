# SPDX-License-Identifier: BSD-3-Clause
"""A record, split into the streams that the checks look at."""

from collections import Counter
from typing import Hashable, NamedTuple

from history import SECRET
from jobs import device, gateways
from record import MODEL, REPEAT, Copy, Fault, Offer, Subscription, Trouble

SLACK = 2000  # a timer may be this late, because the clocks move in strides
RECOVERY = 70_000  # after a dropped or denied copy, sending it again may take this long
HOLD_UPS = (Fault.AWAY, Fault.SLOW, Fault.FULL, Fault.DROPPED, Fault.DENIED)
LOSSES = (Fault.DROPPED, Fault.DENIED)
STARTS = (Fault.RESTART, Fault.KILL)
RESETS = (*STARTS, Fault.RELOAD, Fault.SUBSCRIBE)  # see "What survives" in docs/reference/guarantees.md
# A start can repeat a message from the state file, and with the next report. A retained message can raise an alarm too.
REPEATS_PER_START = {'values': 2, 'becomes': 3, 'silent': 3}


class Stream:
    """The part of a subscription that is about one topic, or one value of per:."""

    def __init__(self, subscription: Subscription, topic: str):
        self.subscription = subscription
        self.job = subscription.job
        self.keeps_qos = self.job.kind == 'values' or not self.job.time  # a deferred alarm has the subscription's QoS
        self.offers: list[Offer] = []
        self.copies: list[Copy] = []
        self.troubles = sorted((t for t in subscription.troubles if t.topic in (None, topic)), key=lambda t: t.start)
        self.repeats: Counter[Trouble] = Counter()  # that each trouble has explained
        self.stand_ins: set[Copy] = set()  # each has explained the loss of an equal alarm

    def excuse(self, offer: Offer, causes: dict[str, object]) -> bool:
        return self.subscription.excuses.grant((self.subscription, offer.number), causes)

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

    def lost_by(self, offer: Offer, deadline: int, copies: list[Copy]) -> int:
        """A missing message is lost once a newer one of `copies` has arrived. A later fault cannot excuse that."""
        if self.subscription.role == 'group':
            return deadline
        newer = [c for c in copies if c.offer.number > offer.number and not c.offer.is_for_subscribe]
        # QoS 0 overtakes queued messages.
        return min([deadline, *(c.time for c in newer if c.qos > 0 or self.has_qos_0(offer))])

    def ordered_copies(self) -> list[Copy]:
        """The members of a group read at their own pace, so their copies count in the order of publication."""
        return sorted(self.copies, key=lambda c: c.offer.number) if self.subscription.role == 'group' else self.copies

    def has_qos_0(self, offer: Offer) -> bool:
        return (
            self.subscription.qos == 0
            or offer.message.qos == 0
            and self.keeps_qos
            and not self.subscription.is_upgraded
        )

    def losses(self, offer: Offer) -> tuple[Fault, ...]:
        """What loses this message without a filter too."""
        return (*LOSSES, Fault.AWAY, Fault.BROKEN) if self.has_qos_0(offer) else LOSSES

    def live(self, offer: Offer) -> Offer:
        """The live offer of the same message, or else `offer`.
        A live message that has waited gets the identifier of the last SUBSCRIBE, so it looks like its own replay."""
        return next((o for o in self.offers if o.number == offer.number and not o.is_replay), offer)

    def is_raised_by_replay(self, copy: Copy) -> bool:
        """After a start, a replay begins a timer. Its alarm gets the identifier of the last SUBSCRIBE, and so can look like the live message."""
        return (
            self.job.kind != 'values'
            and self.job.time > 0
            and any(
                o.is_replay
                and o.number == copy.offer.number
                and o.time + self.job.time <= copy.time
                and self.during(copy.offer.time, o.time, *STARTS)
                for o in self.offers
            )
        )

    def is_retired(self, offer: Offer, until: int) -> bool:
        return any(o.message.is_empty and offer.number < o.number and o.time <= until for o in self.offers)

    def is_same(self, old: Offer, new: Offer) -> bool:
        """Whether `changed` takes `new` for a repeat of `old`."""
        if not self.job.same(old.message, new.message):
            return False
        return not self.job.tests_watched or not any(
            old.number < o.number < new.number and self.job.is_rejected_change(o.message) for o in self.offers
        )

    def forgetting(self, first: Offer) -> list[Fault]:
        """What makes delivery options forget `first`, or doubt that it has arrived."""
        faults = [*STARTS, Fault.FULL]
        if self.job.kind == 'values':
            faults.append(Fault.RELOAD)
        if self.subscription.role == 'group':
            return [*faults, Fault.AWAY, Fault.BROKEN]
        if self.job.kind == 'values':
            faults.append(Fault.SUBSCRIBE)
        if self.has_qos_0(first):
            faults.append(Fault.BROKEN)
        if self.has_qos_0(first) and self.job.kind == 'values':
            faults.append(Fault.AWAY)
        return faults

    def misses_message(self, away: Trouble) -> bool:
        """Whether a message was published, or may have been deferred, while the client was away."""
        duration = self.job.time and self.job.time + SLACK
        return any(o.time <= away.end and away.start <= self.deadline(o.time, duration) for o in self.offers)

    def allowed_repeats(self, t: Trouble, end: int) -> int:
        """A trouble that holds up copies allows one more whenever its duration doubles, and one a minute. More is a flood."""
        if t.fault in STARTS:
            return REPEATS_PER_START[self.job.kind]
        seconds = (min(t.end, end) - t.start) // 1000 if t.fault in HOLD_UPS else 0
        return 1 + seconds.bit_length() + seconds // 60

    def may_repeat(self, first: Offer, start: int, repeat: Copy) -> bool:
        """Charges the repeat to the oldest trouble since `start` that allows another one."""
        troubles = [
            t
            for t in self.during(start, repeat.time, *self.forgetting(first))
            if t.fault not in (Fault.RELOAD, Fault.SUBSCRIBE) or t.end >= first.time
            if t.fault is not Fault.AWAY or self.subscription.role == 'group' or self.misses_message(t)
            if self.repeats[t] < self.allowed_repeats(t, repeat.time)
        ]
        has_forgotten = any(
            t.fault in RESETS and not self.repeats[t] and t.start <= repeat.offer.time for t in troubles
        )
        self.repeats.update(troubles[:1])
        return self.excuse(repeat.offer, {MODEL: has_forgotten, REPEAT: troubles})

    def is_late_repeat_after_crash(self, copy: Copy) -> bool:
        """With per:, a repeat on another topic stands in for a queued alarm. A crash sends it behind the queue, and then the newest alarm again."""
        if self.job.kind != 'becomes' or not self.during(copy.offer.time, copy.time, Fault.KILL):
            return False
        queued = [c for c in self.copies if c.place < copy.place and c.time >= copy.offer.time]
        newest = max((c.offer.number for c in queued), default=0)
        return (
            newest > copy.offer.number
            and any(c.offer.number < copy.offer.number and c.topic != copy.topic for c in queued)
            and any(c.place > copy.place and c.time == copy.time and c.offer.number >= newest for c in self.copies)
        )


class Breach(NamedTuple):
    promise: int
    what: str
    stream: Stream | None = None
    offer: Offer | None = None


def streams(subscription: Subscription) -> dict[Hashable, Stream]:
    found: dict[Hashable, Stream] = {}
    last_topics: dict[Stream, str] = {}

    def concerned(offer: Offer) -> list[Stream]:
        m = offer.message
        key = subscription.job.key(m)
        if key not in found:
            found[key] = Stream(subscription, m.topic)
            last_topics[found[key]] = m.topic
        if m.is_empty:
            return [stream for stream, topic in last_topics.items() if topic == m.topic]
        last_topics[found[key]] = m.topic
        return [found[key]]

    joins = subscription.job.key in (device, gateways)
    for offer in subscription.offers:
        if joins and offer.is_known_hidden:
            continue
        if subscription.job.covers(offer.message.topic) and offer.message.topic != SECRET:
            for stream in concerned(offer):
                stream.offers.append(offer)
    for copy in subscription.copies:
        for stream in concerned(copy.offer):
            stream.copies.append(copy)
    return found
