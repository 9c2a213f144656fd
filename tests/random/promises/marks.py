# SPDX-License-Identifier: BSD-3-Clause
"""The mark alarm_ended=true: none is false, and a client that ignores marked alarms ends on the present state."""

from typing import Iterator

from jobs import gateways
from record import Copy, Fault, Offer, Record
from stream import Breach, Stream, streams


def proves_end(stream: Stream, alarm: Copy, offer: Offer) -> bool:
    job, m = stream.job, offer.message
    if (
        offer.is_replay
        or offer.number <= alarm.offer.number
        or offer.time > alarm.time
        or m.topic != alarm.topic
        or m.is_empty
        or job.lacks_reading(m)
    ):
        return False
    if job.kind == 'silent':
        if m.retain and m.payload == alarm.offer.message.payload:  # a bridge may have brought it again
            return False
        return bool(job.truth(m)) and not job.has_changed and offer.time >= stream.live(alarm.offer).time + job.time
    return job.kind == 'becomes' and False in (job.comparisons(m) if job.comparisons else [job.truth(m)])


def is_in_doubt(stream: Stream, alarm: Copy, proof: Offer) -> bool:
    """Whether the condition may have returned since `proof`. With per:, an unreadable message may be about any device."""

    def since_proof(offers: list[Offer]) -> list[Offer]:
        return [o for o in offers if proof.number < o.number and o.time <= alarm.time and not o.is_replay]

    job = stream.job
    # Topics that the filter holds back share the state of per:$topic[0], although they have their own streams.
    shares_state = job.key is gateways
    return any(
        not o.message.is_readable
        for o in since_proof(stream.subscription.offers if 'per:' in job.filter else stream.offers)
    ) or any(
        o.message.topic != alarm.topic or job.kind == 'becomes' and job.truth(o.message)
        for o in since_proof(stream.subscription.offers if shares_state else stream.offers)
        if job.covers(o.message.topic)
    )


def needs_mark(stream: Stream, alarm: Copy) -> bool:
    """Whether the alarm follows a newer message of its topic, and is known to have ended by then."""
    if stream.job.kind == 'values' or ' OR ' in stream.job.filter:  # no device has all fields of the OR
        return False
    if (
        alarm.offer.is_replay
        or stream.is_raised_by_replay(alarm)
        or stream.during(alarm.offer.time, alarm.time, Fault.KILL)
    ):
        return False
    # QoS 0 also overtakes alarms in the broker's queue, which the plugin cannot mark.
    newest = max(
        (
            c.offer.number
            for s in stream.subscription.session
            for c in s.copies
            if c.place < alarm.place
            and c.topic == alarm.topic
            and c.client == alarm.client
            and (c.qos > 0 or alarm.qos == 0)
        ),
        default=0,
    )
    proofs = [o for o in stream.offers if alarm.offer.number < o.number <= newest and proves_end(stream, alarm, o)]
    return bool(proofs) and not is_in_doubt(stream, alarm, proofs[-1])


def may_hide_relapse(stream: Stream, alarm: Copy) -> bool:
    """Whether an unreadable message has followed the last proof, while this was the newest alarm and surely waited in the plugin."""
    job = stream.job
    later = [o for o in stream.offers if alarm.offer.number <= o.number and o != alarm.offer and o.time <= alarm.time]
    if (
        job.kind != 'becomes'
        or not job.time
        or stream.subscription.role == 'group'
        or any(job.truth(o.message) for o in later)
    ):
        return False
    proofs = [o for o in later if proves_end(stream, alarm, o)]
    return any(
        not o.message.is_readable and proofs[-1].number < o.number and o.time < away.end
        for away in stream.during(alarm.offer.time, alarm.offer.time, Fault.AWAY)
        for o in later
    )


def has_crashed_since_proof(stream: Stream, alarm: Copy) -> bool:
    """Whether a crash has followed the last proof, while the alarm surely waited in the plugin.

    The crash may have lost a relapse.
    """
    if not stream.job.time or stream.subscription.role == 'group':
        return False
    proofs = [o for o in stream.offers if proves_end(stream, alarm, o)]
    return any(
        proofs[-1].time < crash.start
        for away in stream.during(proofs[0].time, proofs[0].time, Fault.AWAY)
        for crash in stream.during(away.start, away.end, Fault.KILL)
    )


def check_marks(stream: Stream) -> Iterator[Breach]:
    for copy in stream.copies:
        if copy.is_marked and not any(proves_end(stream, copy, offer) for offer in stream.offers):
            yield Breach(2, 'a mark is false', stream, copy.offer)
        elif copy.is_marked and may_hide_relapse(stream, copy):
            yield Breach(2, 'a mark stays after an unreadable message', stream, copy.offer)
        elif copy.is_marked and has_crashed_since_proof(stream, copy):
            yield Breach(2, 'a mark survives a crash', stream, copy.offer)
        if not copy.is_marked and needs_mark(stream, copy):
            yield Breach(2, 'an ended alarm follows the recovery without a mark', stream, copy.offer)


def count_needed_marks(record: Record) -> int:
    return sum(
        needs_mark(stream, copy)
        for s in record.subscriptions
        if any(copy.is_marked for copy in s.copies)
        for stream in streams(s).values()
        for copy in stream.copies
        if copy.is_marked
    )
