# SPDX-License-Identifier: BSD-3-Clause
"""What a subscriber of mean:, min: and max: relies on. This judge looks only at what was published and what has arrived, so it also finds a
rule that the product and its model both get wrong. Times are in ms.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from fractions import Fraction
from typing import NamedTuple

from mean_model import Message, Options

SLACK_MS = 30  # a broker's timers are late


class Event(NamedTuple):
    """A message was published, or has arrived."""

    at: int
    message: Message

    @property
    def serial(self) -> int:
        return int(self.message.members['n'])


def read_arrival(at: int, topic: str, payload: str) -> Event:
    return Event(at, Message(topic, dict(re.findall(r'"(\w+)": ([^,}]+)', payload)), not payload.endswith('}')))


class Judge(NamedTuple):
    """For the messages of one key."""

    options: Options
    published: list[Event]
    arrived: list[Event]
    cuts: list[int]  # the times at which an interval may have ended early, and numbers may be forgotten

    @property
    def every(self) -> int:
        return self.options.every_s * 1000

    def passed(self) -> list[Event]:
        return [event for event in self.published if not self.options.holds_back(event.message)]

    def messages_without_numbers(self) -> Iterator[str]:
        """Each arrives at most once, and no older message follows it."""
        for i, event in enumerate(self.arrived):
            if not self.options.has_numbers(event.message):
                yield from (
                    f'{later.message.payload()} follows {event.message.payload()}'
                    for later in self.arrived[i + 1 :]
                    if later.serial <= event.serial
                )

    def merged_fields(self) -> Iterator[str]:
        """Once a device is quiet, a client that merges all fields has the newest value that has arrived, and the true last numbers."""
        passed = self.passed()
        originals = {event.serial: event.message for event in passed}
        for last, after in zip(passed, [*passed[1:], None]):
            if after and after.at <= last.at + 2 * self.every + SLACK_MS:
                continue
            got = [event for event in self.arrived if event.serial <= last.serial]
            merged = {name: value for event in got for name, value in event.message.members.items()}
            newest = {
                name: value
                for serial in sorted(event.serial for event in got)
                for name, value in originals[serial].members.items()
            }
            sent = {
                name: event.message
                for event in passed
                if event.serial <= last.serial
                for name in self.options.kinds
                if name in event.message.members
            }
            newest |= {name: message.members[name] for name, message in sent.items() if message.number(name)}
            for name, value in newest.items():
                number = Message('', merged).number(name), Message('', newest).number(name)
                # A newer message has replaced the field's gap, as with every: alone.
                is_outdated_number = name in sent and not sent[name].number(name) and all(number)
                if (
                    merged.get(name) != value
                    and not (all(number) and number[0] == number[1])
                    and not is_outdated_number
                ):
                    yield f'after {last.message.payload()}, {name} stays {merged.get(name)} instead of {value}'
            if not after and (not got or got[-1].serial != last.serial):
                yield f'{last.message.payload()} does not arrive last'

    def delays(self) -> Iterator[str]:
        """A message that stays the newest for an interval arrives within two."""
        passed = self.passed()
        for event, after in zip(passed, [*passed[1:], None]):
            if not after or after.at > event.at + self.every + SLACK_MS:
                if not any(
                    got.serial == event.serial and got.at <= event.at + 2 * self.every + SLACK_MS
                    for got in self.arrived
                ):
                    yield f'{event.message.payload()} is late'

    def results(self) -> Iterator[str]:
        """Each number is followed within one interval by the right result of its field."""
        for name in self.options.kinds:
            for event in (event for event in self.passed() if event.message.number(name)):
                got = next(
                    (got for got in self.arrived if got.serial >= event.serial and got.message.number(name)), None
                )
                if not got or got.at > event.at + self.every + SLACK_MS:
                    yield f'no result follows {name} in {event.message.payload()} in time'
                elif got.at > event.at and not self.is_cut(name, got.at) and not self.is_result(name, got):
                    yield f'{name} in {got.message.payload()} at {got.at} is not the result'

    def is_cut(self, name: str, end: int) -> bool:
        """Whether the interval may be shorter, or the number that held at its start may be forgotten."""
        since = [
            event.at for event in self.passed() if event.message.has(name) and event.at < end - self.every - SLACK_MS
        ][-1:]
        return any(min([end - 2 * self.every, *since]) <= cut <= end for cut in self.cuts)

    def held(self, name: str, start: int, end: int) -> list[tuple[Fraction, int]]:
        """The numbers of a field in a time, each with the time for which it has held."""

        def counts(message: Message) -> bool:
            return message.has(name) and (
                not self.options.holds_back(message) or (name == 'p' and not message.number(name))
            )

        values = [
            (event.at, event.message.number(name))
            for event in self.published
            if event.at <= end and counts(event.message)
        ]
        ends = [at for at, _ in values[1:]] + [end]
        return [
            (number.value, until - max(at, start))
            for (at, number), until in zip(values, ends)
            if number and until >= start
        ]

    def is_result(self, name: str, got: Event) -> bool:
        """A number that has held for no time at an end of the interval may count or not."""
        number, kind = got.message.number(name), self.options.kinds[name]
        assert number
        start = got.at - self.every
        perhaps = [value for value, _ in self.held(name, start - SLACK_MS, got.at)]
        if not min(perhaps) - Fraction(1, 100) <= number.value <= max(perhaps) + Fraction(1, 100):
            return False
        if kind != 'mean':
            surely = [value for value, _ in self.held(name, start + SLACK_MS, got.at - SLACK_MS)]
            return number.value in perhaps and number.value == (min if kind == 'min' else max)([number.value, *surely])
        held = self.held(name, start, got.at)
        error = sum(((value - number.value) * ms for value, ms in held), Fraction())
        return abs(error) <= Fraction(self.every, 100) + (max(perhaps) - min(perhaps)) * SLACK_MS


def faults(
    options: Options, published: list[Event], arrived: list[Event], restarts: list[int], is_prompt: bool
) -> Iterator[str]:
    """`is_prompt`: the client has read each message at once, so the times of arrival are exact."""
    if options.has_get:
        return  # a bare value does not tell its message
    cuts = restarts + [
        event.at
        for event in published
        if event.message.is_broken or (options.has_unless and event.message.has('action'))
    ]
    judges: dict[tuple[str, str], Judge] = defaultdict(lambda: Judge(options, [], [], cuts))
    for event in published:
        judges[options.key_of(event.message)].published.append(event)
    for event in arrived:
        judges[options.key_of(event.message)].arrived.append(event)
    for judge in judges.values():
        yield from judge.messages_without_numbers()
        yield from judge.merged_fields()
        if is_prompt:
            yield from judge.delays()
            yield from judge.results()
