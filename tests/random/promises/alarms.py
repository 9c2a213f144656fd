# SPDX-License-Identifier: BSD-3-Clause
"""Promises 2 and 3: whether the alarms of a stream have arrived, and no others."""

from collections import defaultdict
from typing import Iterator

from callbacks import reaches_callback
from causes import (
    equals_in_queue,
    follows_timed_alarm,
    is_corrected_through_overlap,
    repeats_doubted_alarm,
    was_denied_while_away,
)
from episodes import Episode, Question, Reading, due_time
from record import MODEL, Copy, Fault, Offer
from stream import STARTS, Breach, Stream

MAX_REPEATS = 8  # how often one step of the search in check_alarms follows the same question


def may_lose_alarm(stream: Stream, episode: Episode, offer: Offer, due: int, deadline: int) -> bool:
    lost = stream.lost_by(offer, deadline, stream.copies)
    return lost >= stream.subscription.end or stream.excuse(
        offer,
        {
            MODEL: offer.is_replay
            or (deadline > offer.time and stream.is_retired(offer, lost))
            or stream.during(offer.time, lost, Fault.DENIED),
            'dead-connection-loss': stream.has_qos_0(offer)
            and any(t.start < t.end for t in stream.during(offer.time, lost, Fault.BROKEN)),
            'unsaved-alarm': stream.during(offer.time, due, Fault.UNSAVED) and episode.end <= deadline,
            'truncated-queue': stream.during(offer.time, due, Fault.TRUNCATED),
            'denied-while-away': was_denied_while_away(stream, episode, offer),
        },
    )


def take_stand_in(stream: Stream, episode: Episode, offer: Offer, others: list[Copy], deadline: int) -> bool:
    """Whether a start may have taken an equal queued message for this alarm. Each message explains one loss."""
    since = episode.offers[0].time
    equals = [
        copy
        for copy in others
        if copy.offer.message.payload == offer.message.payload
        if stream.during(since, copy.time, *STARTS) and stream.during(since, copy.time, Fault.FULL, Fault.KILL)
    ]
    if episode.end <= deadline:
        equals += equals_in_queue(stream, offer)
    unused = [copy for copy in equals if copy not in stream.stand_ins]
    if not stream.job.refresh:  # check_reminders demands a lost reminder again with each later report
        stream.stand_ins.update(unused[:1])
    return bool(unused)


def check_alarm_arrives(stream: Stream, episode: Episode) -> Iterator[Breach]:
    """If a fault excuses the loss of an alarm, the next message of the episode must raise it."""
    first = episode.offers[0]
    for i, offer in enumerate(episode.offers):
        due = due_time(stream, Episode(episode.offers[i:], episode.end))
        deadline = stream.deadline(offer.time, due - offer.time)
        if due > episode.end:
            return
        if any(first.time + stream.job.time <= copy.time <= deadline for copy in episode.copies):
            return
        if may_lose_alarm(stream, episode, offer, due, deadline):
            continue
        others = [
            copy for copy in stream.copies if first.time + stream.job.time <= copy.time <= deadline and deadline > due
        ]
        # The broker does not say for which subscription a copy has left (docs/internals/broker.md, F39).
        is_elsewhere = stream.subscription.copies_elsewhere(offer.number) and not episode.copies and not stream.job.time
        if stream.job.has_prefix and episode.end > deadline:
            is_elsewhere = is_elsewhere and reaches_callback(stream, episode, deadline)
        if not stream.excuse(
            offer,
            {
                'group-merges-alarms': others
                and stream.subscription.role == 'group'
                and stream.during(first.time, deadline, Fault.DROPPED),
                'equal-alarms-merge': take_stand_in(stream, episode, offer, others, deadline),
                'alarm-through-overlap': is_elsewhere and stream.during(offer.time, offer.time, Fault.DROPPED),
            },
        ):
            yield Breach(3 if stream.job.kind == 'silent' else 2, 'an alarm does not arrive', stream, offer)
        return


def check_reminders(stream: Stream, episode: Episode) -> Iterator[Breach]:
    """A value within the hysteresis raises no alarm, so it reminds only of one that the options cannot have forgotten."""
    first = episode.offers[0]
    forgetting = Fault.DENIED, Fault.DROPPED, *stream.forgetting(first)
    sure = [offer for offer in episode.within_hysteresis if not stream.during(first.time, offer.time, *forgetting)]
    for offer in [*episode.offers, *sure]:
        last = next((copy for copy in reversed(episode.copies) if copy.offer.number <= offer.number), None)
        if not last or offer.is_replay:
            continue
        # The interval begins when the broker gets the alarm, which may be as late as its arrival.
        # The alarm can wait behind an older one.
        since = min(copy.offer.time for copy in stream.copies if copy.time >= last.offer.time)
        # After a start, an absent client's queue counts as full.
        since = min([since, *(away.start for away in stream.during(since, since, Fault.AWAY))])
        is_held = (
            stream.has_qos_0(offer)
            or stream.subscription.role == 'group'
            or stream.during(since, last.time, Fault.FULL, *STARTS)
            or follows_timed_alarm(stream, last)
        )
        if (
            offer.time >= (last.time if is_held else last.offer.time) + stream.job.refresh
            and last.offer.number != offer.number
        ):
            yield from check_alarm_arrives(
                stream, Episode([offer], episode.end, [c for c in episode.copies if c.offer.number > last.offer.number])
            )


def check_alarm_is_true(stream: Stream, episode: Episode) -> Iterator[Breach]:
    for copy in episode.copies:
        if not episode.has_lasted(stream.job.time, copy.time):
            yield Breach(2, 'a false alarm', stream, copy.offer)
    for old, new in zip(episode.copies, episode.copies[1:]):
        # `old` only looks like a replay, which would follow `new`.
        is_live = old.offer.number < new.offer.number and new.offer.time < old.offer.time
        is_reminder = 0 < stream.job.refresh <= new.offer.time - (stream.live(old.offer) if is_live else old.offer).time
        older = (c for c in stream.copies if old.place < c.place < new.place and c.offer.number < old.offer.number)
        causes: dict[str, object] = {
            'alarm-on-two-topics': stream.is_late_repeat_after_crash(new),
            'old-alarm-in-overlap': any(is_corrected_through_overlap(stream, c) for c in older),
        }
        # A replay repeats a message from before the start.
        since = stream.live(episode.offers[0]).time
        if is_reminder or stream.excuse(new.offer, causes) or stream.may_repeat(old.offer, since, new):
            continue
        if not stream.excuse(new.offer, {'doubted-alarm': repeats_doubted_alarm(stream, new, episode.end)}):
            yield Breach(2, 'an alarm is repeated without cause', stream, new.offer)


def episode_of(stream: Stream, copy: Copy, candidates: list[Episode], reading: Reading) -> Episode:
    """The candidates contain the alarm's message. But a watchdog may know only the retained message, or after a kill the one
    that armed it."""

    def one_due(among: list[Episode]) -> Episode:
        due = [episode for episode in among if episode.has_lasted(stream.job.time, copy.time)] or among[:1]
        if len(due) > 1:  # a slow client can read it during a later silence, which has an alarm of its own
            others = {c.offer.number for c in stream.copies} - {copy.offer.number}
            due = [episode for episode in due if episode.offers[0].number not in others] or due
        return due[0] if len(due) > 1 and reading.ask('is it the earliest alarm?', copy.place) else due[-1]

    found = reading.episodes
    first, own = candidates[0], one_due(candidates)
    causes: dict[str, object] = {
        MODEL: copy.offer.is_replay and not first.has_lasted(stream.job.time, copy.time),
        'old-payload': stream.during(first.offers[0].time, copy.time, Fault.KILL),
    }
    if stream.job.kind != 'silent' or not any(causes.values()):
        return own
    later = one_due(
        [
            episode
            for episode in found[found.index(first) :]
            if causes[MODEL] or episode in candidates or stream.during(episode.offers[0].time, episode.end, Fault.KILL)
        ]
    )
    return later if later is not own and stream.excuse(copy.offer, causes) else own


def check_episodes(stream: Stream, reading: Reading) -> Iterator[Breach]:
    by_number = defaultdict(list)
    for episode in reading.episodes:
        for offer in [*episode.offers, *episode.within_hysteresis]:
            by_number[offer.number].append(episode)
    for copy in stream.ordered_copies():
        if copy.offer.number in by_number:
            episode_of(stream, copy, by_number[copy.offer.number], reading).copies.append(copy)
        elif stream.job.may_deliver(copy.offer.message):
            yield Breach(2, 'an alarm that the messages before it rule out', stream, copy.offer)
    for episode in reading.episodes:
        yield from check_alarm_arrives(stream, episode)
        yield from check_alarm_is_true(stream, episode)
        if stream.job.refresh:
            yield from check_reminders(stream, episode)


def check_alarms(stream: Stream) -> list[Breach]:
    """With the reading that fits best."""
    uses = stream.subscription.excuses.uses
    n_uses = len(uses)

    def attempt(affirmed: set[Question]) -> tuple[list[Breach], list[Question]]:
        del uses[n_uses:]
        stream.repeats.clear()
        stream.stand_ins.clear()
        reading = Reading(stream, affirmed)
        return list(check_episodes(stream, reading)), reading.questions

    def changes(affirmed: set[Question], questions: list[Question]) -> Iterator[set[Question]]:
        """Flips the answer to one question, and then also says yes to its repeats, one by one.
        A question repeats with each null in a wait, and with each restart while the client is away."""
        for place, text in questions:
            each = affirmed ^ {(place, text)}
            for _ in range(MAX_REPEATS):
                yield each
                repeats = [q for q in attempt(each)[1] if q[0] > place and q[1] == text and q not in each]
                if not repeats:
                    break
                each = each | {repeats[0]}

    affirmed: set[Question] = set()
    breaches, questions = attempt(affirmed)
    while breaches and questions:
        best = min(changes(affirmed, questions), key=lambda each: len(attempt(each)[0]))
        if len(attempt(best)[0]) >= len(breaches):
            break
        affirmed = best
        breaches, questions = attempt(affirmed)
    return breaches
