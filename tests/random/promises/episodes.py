# SPDX-License-Identifier: BSD-3-Clause
"""Which alarms the messages of a stream raise, according to docs/reference/options.md."""

from collections import Counter
from dataclasses import dataclass, field

from jobs import Message
from record import MODEL, NEVER, REPEAT, Copy, Fault, Offer
from stream import HOLD_UPS, SLACK, STARTS, Stream

Question = tuple[int, str]  # its place among the offers or copies, and its text


@dataclass(eq=False)
class Episode:
    """A time in which the expression of becomes is true, or the silence after a message."""

    offers: list[Offer]
    end: int = NEVER
    copies: list[Copy] = field(default_factory=list)
    within_hysteresis: list[Offer] = field(default_factory=list)  # they can be reminders

    def has_lasted(self, duration: int, now: int) -> bool:
        return self.offers[0].time + duration <= min(now, self.end)


def due_time(stream: Stream, episode: Episode) -> int:
    """The latest time for the alarm. A watchdog's time begins anew with each start, and a crash can set a wait back."""
    duration = stream.job.time and stream.job.time + SLACK
    due = episode.offers[0].time + duration
    resets = STARTS if stream.job.kind == 'silent' else (Fault.KILL,)
    for start in stream.during(episode.offers[0].time, episode.end, *resets):
        if start.start < due:
            due = start.end + duration
    return due


class Reading:
    """Finds the episodes. Sometimes it cannot be seen from outside what the options remember, for example whether a wait was over at a restart.
    Then both answers are right. It collects such `questions`, and answers yes to those in `affirmed`."""

    def __init__(self, stream: Stream, affirmed: set[Question]):
        self.stream, self.job, self.affirmed = stream, stream.job, affirmed
        self.questions: list[Question] = []
        self.episodes: list[Episode] = []
        self.seen_at: Counter[int] = Counter()
        self.n_deletions = 0
        self.forget()
        starts = stream.during(0, NEVER, *STARTS)
        for self.place, offer in enumerate(stream.offers):
            while starts and starts[0].start <= offer.time:
                self.restart(starts.pop(0).start)
            if not self.is_ignored(offer):
                self.read(offer)

    def forget(self) -> None:
        self.results: dict[int, bool] = {}  # partial
        self.was_healthy = False  # skip:first
        self.is_blank = True  # no message has had a result
        self.has_null = False  # since the last true message
        self.knows_episode = False  # the options remember the last episode
        self.last_change: Message | None = None  # silent&changed

    def ask(self, text: str, place: int | None = None) -> bool:
        self.questions.append((self.place if place is None else place, text))
        return self.questions[-1] in self.affirmed

    def is_ignored(self, offer: Offer) -> bool:
        """A hidden message counts only for a topic that the options know. They surely know an alarm that it ends,
        and a watchdog that has begun since the last start."""
        if not offer.is_known_hidden:
            return False
        stands = self.job.kind == 'becomes' and self.knows_episode and self.episodes[-1].end == NEVER
        if stands and not self.job.truth(offer.message) or self.job.kind == 'silent' and self.knows_episode:
            return False
        denial = self.stream.during(offer.time, offer.time, Fault.DENIED)
        since = len(self.episodes) + self.n_deletions  # a deletion makes a known topic unknown
        return bool(denial) and self.ask('is the hidden topic unknown?', denial[-1].start + since)

    def may_have_forgotten(self, now: int) -> bool:
        first = self.episodes[-1].offers[0]
        return bool(self.stream.during(first.time + 1, now - 1, Fault.DENIED, *self.stream.forgetting(first)))

    def is_waiting(self, now: int) -> bool:
        """Whether the timer of the last episode is running."""
        if not self.job.time or not self.episodes or self.episodes[-1].end != NEVER:
            return False
        episode = self.episodes[-1]
        if not episode.has_lasted(self.job.time, now):
            return True
        return (now <= due_time(self.stream, episode) or self.may_have_forgotten(now)) and self.ask(
            'is the timer running?'
        )

    def is_doubted(self, now: int) -> bool:
        """Whether the standing alarm may have been denied or lost. If so, it comes again after a restart, even with skip:first."""
        stream, offers = self.stream, self.episodes[-1].offers
        causes: dict[str, object] = {
            MODEL: any(stream.during(offer.time, offer.time + self.job.time, Fault.DENIED) for offer in offers),
            REPEAT: any(stream.has_qos_0(offer) and stream.during(offer.time, now, Fault.BROKEN) for offer in offers),
        }
        return (
            self.job.skips_first
            and any(causes.values())
            and self.ask('is the alarm in doubt?')
            and stream.excuse(offers[0], causes)
        )

    def is_restored(self, now: int) -> bool:
        """Whether a start restores the alarm: it is undelivered, or a crash repeats it."""
        is_repeated = (
            self.job.has_changed
            and self.stream.during(now, now, Fault.KILL)
            and any(c.time == now for c in self.stream.copies)
        )
        return bool(is_repeated or self.stream.during(now, now, *HOLD_UPS)) and self.ask('is the alarm restored?')

    def restart(self, now: int) -> None:
        """A crash keeps only running timers and undelivered alarms. An orderly restart also keeps what partial and skip:first know."""
        last_change, results, was_healthy, is_blank, has_null = (
            self.last_change,
            self.results,
            self.was_healthy,
            self.is_blank,
            self.has_null,
        )
        knows_episode = self.knows_episode
        is_needed = self.job.skips_first or self.job.has_changed
        self.forget()
        if self.job.kind != 'becomes' and not is_needed:
            return
        is_waiting = self.is_waiting(now)
        is_orderly = not self.stream.during(now, now, Fault.KILL)
        if is_waiting or is_orderly:
            self.knows_episode = knows_episode or is_waiting
            stands = self.knows_episode and self.episodes[-1].end == NEVER and not has_null
            self.results, self.is_blank, self.has_null = results, is_blank, has_null and is_waiting
            self.was_healthy = was_healthy and (not stands or self.job.refresh > 0 or self.is_doubted(now))
        if is_needed and (is_waiting or self.is_restored(now)):
            self.was_healthy, self.is_blank, self.last_change, self.knows_episode = (
                True,
                False,
                last_change,
                bool(self.episodes),
            )

    def is_change(self, offer: Offer) -> bool:
        if not self.last_change:
            return True
        if not offer.is_replay and not self.job.same(self.last_change, offer.message):
            return True
        has_crashed = self.stream.during(self.episodes[-1].offers[0].time, offer.time, Fault.KILL)
        return bool(has_crashed or self.may_have_forgotten(offer.time)) and self.ask('is the value forgotten?')

    def complete(self, offer: Offer, comparisons: list[bool | None]) -> bool | None:
        """A replayed retained message counts only for comparisons that have had no result."""
        news = {i: result for i, result in enumerate(comparisons) if result is not None}
        self.results = news | self.results if offer.is_replay else self.results | news
        if any(news.values()) and sum(self.results.values()) == len(comparisons):
            return True
        return False if False in news.values() else None

    def truth(self, offer: Offer) -> bool | None:
        m = offer.message
        if m.is_empty:
            self.n_deletions += 1
            self.forget()
            return False
        truth = self.complete(offer, self.job.comparisons(m)) if self.job.comparisons else self.job.truth(m)
        self.was_healthy |= truth is False and (self.is_blank or not offer.is_replay)
        self.is_blank &= truth is None
        if self.job.skips_first and truth and not self.was_healthy:
            return None
        if self.job.is_rejected_change(m) and self.last_change and not offer.is_replay:
            self.last_change = self.last_change if self.is_waiting(offer.time) else None
        if self.job.has_changed and truth and not self.is_change(offer):
            return None
        return truth

    def read(self, offer: Offer) -> None:
        truth, found = self.truth(offer), self.episodes
        # A retained message is news again only if a restart has made the options forget it.
        is_forgotten = self.job.kind == 'becomes' and self.stream.during(
            self.seen_at[offer.number], offer.time, *STARTS
        )
        if offer.is_replay and not (truth and (is_forgotten or self.job.has_changed)):
            return
        self.seen_at[offer.number] = offer.time
        # A true live message after a replay is a new alarm.
        follows_outdated = truth and found and found[-1].offers[0].is_replay and not offer.is_replay
        follows_null = truth and self.has_null and not offer.is_replay and not self.is_waiting(offer.time)
        adds_branch = (
            truth and found and self.job.branches(offer.message) - self.job.branches(found[-1].offers[-1].message)
        )
        begins_anew = follows_outdated or follows_null or (adds_branch and not offer.is_replay)
        if found and (offer.message.is_empty or truth is (self.job.kind == 'silent') or begins_anew):
            found[-1].end = min(found[-1].end, offer.time)
        if truth and found and found[-1].end == NEVER:
            found[-1].offers.append(offer)
        elif truth:
            found.append(Episode([offer]))
        elif found and found[-1].end == NEVER and self.job.may_remind(offer.message):
            found[-1].within_hysteresis.append(offer)
        self.knows_episode |= bool(truth)
        self.has_null = self.job.is_null(offer.message) or self.has_null and not truth
        self.last_change = offer.message if truth else self.last_change
