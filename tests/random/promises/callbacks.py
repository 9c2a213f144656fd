# SPDX-License-Identifier: BSD-3-Clause
"""Whether each copy reaches its own callback.

The other checks go by the Subscription Identifier, which the broker keeps with a copy. A client library goes by the topic, so by the
prefix that the plugin has put there. Both must name the same subscription, unless the plugin has to guess (docs/how-to/prefixes.md).
A copy in which they disagree is lost, because Node-RED drops it.
"""

from typing import Iterator

from episodes import Episode, Reading
from record import Copy, Fault, Record, Subscription
from stream import Breach, Stream


def receivers(subscription: Subscription, copy: Copy) -> list[Subscription]:
    """The subscriptions of the session whose callbacks get the copy."""
    return [s for s in subscription.session if s.job.prefix == copy.prefix and s.job.covers(copy.topic)]


def may_be_guessed(stream: Stream, copy: Copy) -> bool:
    """The message was queued during a crash, or a full queue has dropped a copy of it. Another subscription has the same topic.

    A crash also loses the Sparkplug birth that get: needs. The copy then arrives whole, and without a prefix.
    """
    lacks_value = copy.offer.message.needs_birth and 'get:' in stream.job.filter
    if lacks_value and not copy.prefix and stream.during(copy.offer.time, copy.time, Fault.KILL):
        return True
    overlaps = sum(s.job.covers(copy.topic) for s in stream.subscription.session) > 1
    return overlaps and bool(stream.during(stream.live(copy.offer).time, copy.time, Fault.KILL, Fault.DROPPED))


def reaches_callback(stream: Stream, episode: Episode, deadline: int) -> bool:
    """Only a copy with both the right prefix and the right identifier counts."""
    numbers = {offer.number for offer in episode.offers}
    return any(
        copy.prefix == stream.job.prefix and copy.offer.number in numbers and copy.time <= deadline
        for copy in stream.subscription.copies
    )


def misses_standing_alarm(stream: Stream, copy: Copy) -> bool:
    """The alarm went to another callback, and does not come again although it has not ended."""
    deadline = stream.deadline(copy.time, stream.job.time)
    episodes = [e for e in Reading(stream, set()).episodes if any(o.number == copy.offer.number for o in e.offers)]
    return (
        deadline < stream.subscription.end
        and any(episode.end > deadline for episode in episodes)
        and not any(reaches_callback(stream, episode, deadline) for episode in episodes)
    )


def check_callbacks(stream: Stream) -> Iterator[Breach]:
    for copy in stream.copies:
        if copy.prefix == stream.job.prefix:
            continue
        m = copy.offer.message
        if not stream.excuse(copy.offer, {'guessed-prefix': may_be_guessed(stream, copy)}):
            yield Breach(1, 'a copy has the wrong prefix', stream, copy.offer)
        jobs = [s.job for s in receivers(stream.subscription, copy)]
        if copy.prefix and not any(job.truth(m) for job in jobs):
            yield Breach(4, 'a callback gets a message that its filter excludes', stream, copy.offer)
        elif copy.payload not in ([job.payload(m) for job in jobs] if copy.prefix else [m.payload]):
            yield Breach(1, 'a callback gets the payload of another subscription', stream, copy.offer)
        if stream.job.kind != 'values' and misses_standing_alarm(stream, copy):
            yield Breach(2, 'a standing alarm does not reach its callback', stream, copy.offer)


def count_colliding(record: Record) -> int:
    """The copies with the right prefix whose client has another subscription to the same topic filter."""
    return sum(
        copy.prefix == s.job.prefix
        for s in record.subscriptions
        if s.job.has_prefix and any(other is not s and other.job.topics == s.job.topics for other in s.session)
        for copy in s.copies
    )
