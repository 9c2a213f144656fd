# SPDX-License-Identifier: BSD-3-Clause
"""The causes of excuses that need several conditions. Each function says whether a record shows one case of docs/reference/guarantees.md."""

from episodes import Episode, Reading
from record import NEVER, Copy, Fault, Offer
from stream import RECOVERY, SLACK, STARTS, Stream, streams

# ---- order ----


def follows_newer(copy: Copy, others: list[Copy]) -> bool:
    return any(
        c.place < copy.place and c.offer.number > copy.offer.number
        for c in others
        if c.topic == copy.topic and c.qos == copy.qos and not c.offer.is_for_subscribe
    )


def follows_newer_alarm(stream: Stream, copy: Copy) -> bool:
    """A client's alarms of one topic wait behind each other, so no wait explains that two of them are swapped."""
    if stream.job.kind == 'values' or stream.subscription.role == 'group':
        return False
    alarms = [c for s in stream.subscription.session if s.job.kind != 'values' and not s.job.time for c in s.copies]
    return follows_newer(copy, alarms)


def follows_timed_alarm(stream: Stream, copy: Copy) -> bool:
    """An alarm with a timer is due, and waits for its client. The topic's next alarms wait behind it."""
    now = copy.offer.time

    def is_waiting(timed: Stream, episode: Episode) -> bool:
        numbers = {o.number for o in episode.offers if o.message.topic == copy.topic}
        if not numbers or not episode.has_lasted(timed.job.time, now):
            return False
        if alarms := [c for c in timed.copies if c.offer.number in numbers]:
            return any(now < c.time and c.place < copy.place for c in alarms)
        # The alarm has never arrived. It was waiting if a deletion has cancelled it.
        return any(
            o.message.is_empty and max(numbers) < o.number and since <= o.time <= copy.time for o in timed.offers
        )

    absences = stream.during(now, now, Fault.AWAY, Fault.SLOW)
    if stream.job.kind == 'values' or not absences or follows_newer_alarm(stream, copy):
        return False
    since = absences[0].start
    return any(
        is_waiting(timed, episode)
        for s in stream.subscription.session
        if s.job.time and s.job.kind != 'values'
        for timed in streams(s).values()
        for episode in Reading(timed, set()).episodes
    )


def is_overtaken_after_deletion(stream: Stream, copy: Copy) -> bool:
    """QoS 0 overtakes queued messages. The plugin prevents that among alarms, but forgets those of a retired topic."""
    newer = [
        c
        for c in stream.copies
        if c.client == copy.client and c.place < copy.place and c.offer.number > copy.offer.number
    ]
    return (
        copy.qos > 0
        and stream.job.kind != 'values'
        and all(
            c.qos == 0
            and any(o.message.is_empty and copy.offer.number < o.number < c.offer.number for o in stream.offers)
            for c in newer
        )
    )


def is_overtaken_in_group(stream: Stream, copy: Copy) -> bool:
    """QoS 0 overtakes queued messages. The plugin prevents that among alarms, but forgets a member's alarm when another member gets a newer one."""
    newer = [c for c in stream.copies if c.offer.number > copy.offer.number]
    return (
        copy.qos > 0
        and stream.job.kind != 'values'
        and all(
            c.qos == 0 and any(other.client != copy.client and other.offer.number < c.offer.number for other in newer)
            for c in newer
            if c.client == copy.client and c.place < copy.place
        )
    )


def follows_denied_burst(stream: Stream, offer: Offer) -> bool:
    """A burst has just had a denied message of another topic. Its copy looks queued, which delays deferred messages."""
    recent = [
        o for o in stream.subscription.offers if o.number < offer.number and offer.time - SLACK <= o.time <= offer.time
    ]
    denials = [t for t in stream.subscription.troubles if t.fault is Fault.DENIED and t.topic != offer.message.topic]
    return (
        stream.job.time > 0
        and not stream.has_qos_0(offer)
        and len(recent) > 1
        and any(t.topic == o.message.topic and t.start <= o.time <= t.end for t in denials for o in recent)
    )


# ---- repeats ----


def is_corrected_through_overlap(stream: Stream, copy: Copy) -> bool:
    """With overlapping subscriptions, a crash repeats an old alarm behind the queue. The newest follows at once, through either of them."""
    if stream.job.kind != 'becomes' or not stream.during(copy.offer.time, copy.time, Fault.KILL):
        return False
    subscription = stream.subscription
    newest = max(c.offer.number for c in stream.copies if c.place <= copy.place)
    corrections = subscription.copies_elsewhere(newest)
    # With a prefix, a crash repeats all queued alarms. Or the plugin has taken the queued copy for another subscription's equal alarm.
    if stream.job.has_prefix or any(
        (c.topic, c.payload, c.time) == (copy.topic, copy.payload, copy.time)
        for s in subscription.session
        if s is not subscription and s.job.kind != 'values'
        for c in s.copies
    ):
        corrections += [c for c in stream.copies if c.offer.number >= newest]
    return newest > copy.offer.number and any(c.place > copy.place and c.time == copy.time for c in corrections)


def repeats_doubted_alarm(stream: Stream, copy: Copy, alarm_end: int = NEVER) -> bool:
    """The alarm's message has a copy for another prefix, and the connection broke while one of the two was in flight.

    Each such break allows one repeat, unless the alarm ends before the client returns.
    """
    job, subscription, number = stream.job, stream.subscription, copy.offer.number
    if job.kind != 'becomes' or job.time or subscription.role == 'group' or copy.qos == 0:
        return False
    others = [c for s in subscription.session if s.job.prefix != job.prefix for c in s.copies]
    breaks = [t for t in stream.during(0, copy.time, Fault.BROKEN) if number in t.in_flight and t.end <= copy.time]
    returns = [min([copy.time, *(time for time in subscription.resumed if time >= t.end)]) for t in breaks]
    n_earlier = sum(c.offer.number == number and c.place < copy.place for c in stream.copies)
    overlaps = any(c.offer.number == number and c.qos > 0 for c in others)
    return overlaps and 0 < n_earlier <= sum(time <= alarm_end for time in returns)


def repeats_standing_alarm(stream: Stream, copy: Copy) -> bool:
    """Beside a second subscription, a crash repeats an alarm with a prefix. Its repeats with QoS 0 have not replaced it."""
    earlier = [c for c in stream.copies if c.place < copy.place]
    newer = [c for c in earlier if c.offer.number > copy.offer.number]
    if not (newer and stream.job.has_prefix and stream.job.kind == 'becomes' and len(stream.subscription.session) > 1):
        return False
    numbers = {c.offer.number for c in (copy, *newer)}
    return (
        all(c.qos == 0 for c in newer)
        and bool(stream.during(newer[-1].time, copy.time, Fault.KILL))
        and any(numbers <= {o.number for o in episode.offers} for episode in Reading(stream, set()).episodes)
    )


def follows_retained_press(stream: Stream, changes: list[Offer], new: Copy) -> bool:
    """A retained press makes a deferred change due. Before the change is sent, `new` replaces it in the same burst."""
    presses = [
        c.offer
        for c in stream.copies
        if c.retain and c.offer.time == new.offer.time and stream.job.urgent(new.offer.message, c.offer.message)
    ]
    return new.retain and any(
        change.number < press.number < new.offer.number for change in changes for press in presses
    )


# ---- losses ----


def has_equal_elsewhere(stream: Stream, offer: Offer, old: Copy | None) -> bool:
    """A full queue has dropped this value, but not its copy for an overlapping subscription. The plugin takes one for the other (docs/internals/broker.md, F39)."""
    return any(
        stream.job.same(o.message, offer.message)
        and stream.during(o.time, o.time, Fault.DROPPED)
        and stream.subscription.copies_elsewhere(o.number)
        and not stream.during(o.time, offer.time, Fault.RELOAD, Fault.SUBSCRIBE, *STARTS)
        for o in stream.offers
        if (old.offer.number if old else 0) < o.number < offer.number
    )


def equals_in_queue(stream: Stream, offer: Offer) -> list[Copy]:
    """A full queue has dropped this alarm. At the next start, the queue has these older messages with the same topic and payload.
    The plugin takes one of them for the alarm, even if it is for another subscription."""
    return [
        c
        for drop in stream.during(offer.time, offer.time, Fault.DROPPED)
        for s in stream.subscription.session
        for c in s.copies
        if (c.topic, c.payload) == (offer.message.topic, offer.message.payload)
        if c.offer.number < offer.number and stream.during(offer.time, min(c.time, drop.end), *STARTS)
    ]


def may_wait_in_plugin(stream: Stream, offer: Offer) -> bool:
    """Whether a value that is due at once may wait: for a member of its group, or behind a copy that is deferred or may have been dropped."""
    absences = stream.during(offer.time, offer.time, Fault.AWAY, Fault.SLOW)
    since = min((t.start for t in absences), default=offer.time)
    # A newer message does not replace a retained or partial one. After a start, an absent client's queue counts as full.
    keeps_older = stream.subscription.as_published or 'partial' in stream.job.filter
    return stream.job.has_options and bool(
        stream.subscription.role == 'group'
        or stream.during(since - RECOVERY, offer.time, Fault.FULL, Fault.DENIED)
        or (keeps_older and (stream.job.time or stream.during(since, offer.time, *STARTS)))
    )


def was_denied_while_away(stream: Stream, episode: Episode, offer: Offer) -> bool:
    """An absent client's denied alarm looks queued. It is not sent again if a start or the topic's next alarm comes
    before the client returns.

    An alarm with a timer or with QoS 0 never looks queued: it waits in the plugin, and is authorized when it is sent.
    """
    if stream.job.time:
        return False
    denied = [
        o
        for o in episode.offers
        if o.number < offer.number and not stream.has_qos_0(o) and stream.during(o.time, o.time, Fault.DENIED)
    ]
    next_alarms = [
        c.offer
        for s in stream.subscription.session
        if s.job.kind != 'values'
        for c in s.copies
        if c.topic == offer.message.topic and c.offer.number > episode.offers[-1].number
    ]
    return any(
        any(o.time < away.end for o in next_alarms) or stream.during(offer.time, away.end, *STARTS)
        for away in stream.during(offer.time, offer.time, Fault.AWAY)
        if any(away.start <= o.time for o in denied)
    )
