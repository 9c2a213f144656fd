# SPDX-License-Identifier: BSD-3-Clause
"""mean:, min: and max: as docs/reference/options.md describes them, and random messages for them.

The model is naive: it keeps every message, and calculates each result from scratch with exact fractions. Times are in ms.
"""

import math
import random
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from fractions import Fraction
from typing import NamedTuple

FIELDS = ('p', 'v', 'i')
NUMBER = r'-?\d+(?:\.(\d+))?'
NUMBERS = ['0', '0', '5', '2000', '-40', '230.1', '229.95', '0.003', '21.0', '"17"', '"3.5"', '9999', '123456789']
GAPS = ['null', 'null', '"off"', 'NaN']


class Options(NamedTuple):
    every_s: int
    kinds: dict[str, str]  # field: mean, min or max
    has_unless: bool
    has_per: bool
    has_condition: bool
    has_get: bool

    def text(self) -> str:
        lists = [
            kind + ':' + ','.join('.' + name for name in self.kinds if self.kinds[name] == kind)
            for kind in sorted(set(self.kinds.values()))
        ]
        more = (
            ['unless:.action'] * self.has_unless
            + ['per:.id'] * self.has_per
            + ['get:.p'] * self.has_get
            + ['.p<9000'] * self.has_condition
        )
        return '&'.join([f'every:{self.every_s}s', *lists, *more])

    def has_numbers(self, message: 'Message') -> bool:
        return any(map(message.number, self.kinds))

    def holds_back(self, message: 'Message') -> bool:
        power = message.number('p')
        if self.has_condition and not (power and power.value < 9000):
            return True
        return self.has_get and not message.is_broken and message.members.get('p', 'null') == 'null'

    def key_of(self, message: 'Message') -> tuple[str, str]:
        return message.topic, ('broken' if message.is_broken else message.members['id']) * self.has_per


class Message(NamedTuple):
    topic: str
    members: dict[str, str]  # the values as they are written
    is_broken: bool = False

    def payload(self) -> str:
        return (
            '{'
            + ', '.join(f'"{name}": {value}' for name, value in self.members.items())
            + ('' if self.is_broken else '}')
        )

    def has(self, name: str) -> bool:
        return name in self.members and not self.is_broken

    def number(self, name: str) -> 'Number | None':
        found = re.fullmatch(NUMBER, self.members[name].strip('"')) if self.has(name) else None
        return Number(Fraction(found[0]), len(found[1] or '')) if found else None


class Number(NamedTuple):
    value: Fraction
    decimals: int


def is_rounded(result: Fraction, exact: Fraction, decimals: int) -> bool:
    """The plugin calculates with doubles. So it may round either way within a few of their steps from a tie."""
    return abs(result - exact) <= Fraction(501, 1000) / 10**decimals + 4 * Fraction(math.ulp(exact))


class Arrival(NamedTuple):
    message: Message
    results: dict[str, Number]  # the exact ones, with the decimals that they may have

    def matches(self, payload: str, has_get: bool) -> bool:
        """All other bytes must stay, and so must quotes."""
        members = self.message.members
        holes = {name: '"@"' if members[name][0] == '"' else '@' for name in self.results}
        message = self.message._replace(members=members | holes)
        text = message.members['p'].strip('"') if has_get and not message.is_broken else message.payload()
        pattern = re.escape(text).replace('@', r'(-?\d+\.?\d*)')
        found = re.fullmatch(pattern, payload)
        results = [self.results[name] for name in members if name in self.results]
        return found is not None and all(
            is_rounded(Fraction(text), exact, decimals) and len(text.partition('.')[2]) <= decimals
            for text, (exact, decimals) in zip(found.groups(), results)
        )


class Tie(Exception):
    """A result is halfway between the message's own number and the next. It may be rounded either way."""


class Span(NamedTuple):
    """A time that counts, and the messages whose numbers can hold in it."""

    start: int
    stop: int
    indexes: range


def corrects(message: Message, overdue: list[Message], newer: list[Message]) -> bool:
    """Whether it is the newest message with a field that an overdue one brings."""
    return any(
        any(name in each.members for each in overdue) and not any(name in each.members for each in newer)
        for name in message.members
    )


@dataclass
class Key:
    """A topic, or with per: one value on it."""

    history: list[tuple[int, Message]] = field(default_factory=list)
    is_new: bool = True
    end: int = 0  # of the interval
    start: tuple[int, int] = (0, 0)  # the time from which numbers count, and the index of the message that held then
    waiting: list[Message] = field(default_factory=list)  # those that may arrive again, and then all of this interval
    n_old: int = 0  # how many of them have no results to bring
    n_overdue: int = 0  # how many of them are left from an earlier interval, or from before a restart
    unsettled: set[str] = field(default_factory=set)  # the fields whose last number must arrive again
    gaps: set[str] = field(default_factory=set)  # the fields that have had a gap in this interval's messages
    due: int = 0

    def has_had_numbers(self, names: Iterable[str]) -> bool:
        return any(message.number(name) for name in names for _, message in self.history)

    def due_messages(self, options: Options) -> list[Message]:
        """The newest message, and for each field the last with a number, if that is new or must bring the true value. Also those without
        numbers that have waited, and corrections."""
        chosen = {len(self.waiting) - 1} | {
            i for i in range(self.n_overdue) if not options.has_numbers(self.waiting[i])
        }
        for name in options.kinds:
            for i in [i for i, message in enumerate(self.waiting) if message.number(name)][-1:]:
                if i >= self.n_old or name in self.unsettled - self.gaps:
                    chosen.add(i)
        for i, message in enumerate(self.waiting):
            if corrects(
                message, [self.waiting[k] for k in chosen if k < min(i, self.n_overdue)], self.waiting[i + 1 :]
            ):
                chosen.add(i)
        return [self.waiting[i] for i in sorted(chosen)]

    def is_overdue(self, message: Message) -> bool:
        return any(message is overdue for overdue in self.waiting[: self.n_overdue])

    def wait_again(self, messages: list[Message], unsettled: set[str]) -> None:
        self.waiting, self.unsettled, self.gaps = messages, unsettled, set()
        self.n_old = self.n_overdue = len(messages)

    def numbers(self, name: str, span: Span) -> Iterator[tuple[Number, int]]:
        """Each with the time for which it held."""
        for i in span.indexes:
            last = next((message for _, message in reversed(self.history[: i + 1]) if message.has(name)), None)
            if last and (number := last.number(name)):
                until = self.history[i + 1][0] if i + 1 in span.indexes else span.stop
                yield number, until - max(self.history[i][0], span.start)

    def result(self, name: str, kind: str, span: Span) -> Number | None:
        numbers = list(self.numbers(name, span))
        if not numbers:
            return None
        decimals = max(number.decimals for number, _ in numbers) + 2
        if kind != 'mean':
            return Number((min if kind == 'min' else max)(number.value for number, _ in numbers), decimals)
        ms = sum(ms for _, ms in numbers)
        return Number(
            sum((number.value * ms for number, ms in numbers), Fraction()) / ms if ms else numbers[-1][0].value,
            decimals,
        )


class Model:
    def __init__(self, options: Options) -> None:
        self.options = options
        self.every = options.every_s * 1000
        self.now = 0
        self.keys: dict[tuple[str, str], Key] = {}
        self.arrivals: list[Arrival] = []

    def deliver(self, key: Key, message: Message) -> None:
        self.arrivals.append(Arrival(message, {}))
        if key.is_new or self.now >= key.end:
            key.end = self.now + self.every
        key.is_new = False

    def close(self, key: Key) -> list[tuple[Arrival, set[str]]]:
        """End the interval. Returns what arrives for it, each with the fields of which it has the last value, a number."""
        span = Span(key.start[0], self.now, range(key.start[1], len(key.history)))
        key.start = (self.now, len(key.history) - 1)
        messages, closed = key.due_messages(self.options), []
        for i, message in enumerate(messages):
            results = {}
            for name, kind in self.options.kinds.items():
                if (own := message.number(name)) and (result := key.result(name, kind, span)):
                    distance = abs(result.value - own.value) * 10**result.decimals
                    if distance == Fraction(1, 2):
                        raise Tie
                    is_finer = (own.value * 10**result.decimals).denominator > 1  # than a result can be
                    if distance > Fraction(1, 2) or (distance and is_finer):
                        results[name] = result
            last = {
                name
                for name in self.options.kinds
                if message.number(name) and not any(newer.has(name) for newer in messages[i + 1 :])
            }
            closed.append((Arrival(message, results), last))
        return closed

    def next_due(self) -> int | None:
        return min((key.due for key in self.keys.values() if key.waiting), default=None)

    def wake_at(self, time: int) -> None:
        """Send all that is due by then."""
        self.now = time
        for key in self.keys.values():
            if not key.waiting or key.due > time:
                continue
            closed = self.close(key)
            again: list[Message] = []
            unsettled: set[str] = set()
            for i, (arrival, last) in enumerate(closed):
                if again and not self.options.has_numbers(arrival.message):
                    again.append(arrival.message)
                    continue
                self.arrivals.append(arrival)
                is_new = not any(arrival.message is old for old in key.waiting[: key.n_old])
                owed = {
                    name
                    for name in last
                    if (is_new and name in arrival.results) or any(older.number(name) for older in again)
                }
                unsettled |= owed
                newer = [each.message for each, _ in closed[i + 1 :]]
                if owed or (again and not newer) or corrects(arrival.message, again, newer):
                    again.append(arrival.message)
            key.wait_again(again, unsettled)
            if key.has_had_numbers(self.options.kinds):
                key.end = key.due + self.every
            elif key.is_new or time >= key.end:
                key.end = time + self.every
            key.is_new, key.due = False, key.end

    def pass_until(self, time: int) -> None:
        while (due := self.next_due()) is not None and due < time:
            self.wake_at(due)
        self.now = time

    def make_way(self, key: Key, message: Message) -> None:
        """`message` arrives at once. The results so far come first, and then the true values that it lacks."""
        closed = self.close(key) if key.waiting else []
        overdue = [arrival.message for arrival, _ in closed if key.is_overdue(arrival.message)]
        for arrival, last in closed:
            if arrival.results:
                self.arrivals.append(arrival)
                must_arrive = bool(last & arrival.results.keys()) and not all(map(message.number, last))
            else:
                must_arrive = (
                    self.options.has_numbers(arrival.message)
                    or key.is_overdue(arrival.message)
                    or corrects(arrival.message, overdue, [])
                    or (message.is_broken and self.options.has_per)
                )
            if must_arrive:
                self.deliver(key, arrival.message)
        key.wait_again([], set())

    def publish_broken(self, message: Message) -> None:
        """With per: it may be about any key of its topic, with unless: it may be urgent, and get: cannot read it."""
        for name in [name for name in self.keys if name[0] == message.topic]:
            self.make_way(self.keys[name], message)
            if self.options.has_per:
                del self.keys[name]
        self.arrivals.append(Arrival(message, {}))

    def publish(self, message: Message) -> None:
        options, key_name = self.options, self.options.key_of(message)
        if options.holds_back(message):
            if key_name in self.keys and message.has('p') and not message.number('p'):
                self.keys[key_name].history.append((self.now, Message(message.topic, {'p': 'null'})))
            return
        if message.is_broken and (options.has_per or options.has_unless or options.has_get):
            self.publish_broken(message)
            return
        key = self.keys.setdefault(key_name, Key())
        names = [name for name in options.kinds if message.number(name)]
        key.is_new &= not key.has_had_numbers(options.kinds)
        follows_pause = not key.waiting and (key.is_new or self.now >= key.end)
        if (options.has_unless and message.has('action')) or (follows_pause and (key.is_new or not names)):
            self.make_way(key, message)
            self.deliver(key, message)
            key.start = (self.now, len(key.history))
        else:
            if follows_pause:
                key.start, key.end = (self.now, len(key.history)), self.now + self.every
            key.due = key.due if key.waiting else key.end
            key.waiting.append(message)
            key.gaps |= {name for name in options.kinds if message.has(name) and name not in names}
        key.history.append((self.now, message))

    def subscribe_again(self) -> None:
        for key in self.keys.values():
            key.is_new = True

    def restart(self) -> None:
        """Only the waiting messages survive it."""
        old, self.keys = self.keys, {}
        for name, key in old.items():
            if key.waiting:
                closed = [arrival for arrival, _ in self.close(key)]
                while len(closed) > 1 and not self.options.has_numbers(closed[0].message):
                    self.arrivals.append(closed.pop(0))
                self.arrivals += [arrival for arrival in closed if arrival.results]
                self.keys[name] = Key(
                    [(self.now, arrival.message) for arrival in closed],
                    start=(self.now, len(closed) - 1),
                    waiting=[arrival.message for arrival in closed],
                    due=key.due,
                    n_overdue=len(closed) * self.options.has_numbers(closed[0].message),
                )

    def difference(self, got: list[tuple[str, str]], is_slow: bool = False) -> str:
        """Compare the topics and payloads that have arrived. '': they are right. Those of one key must be in order. A slow
        client may miss messages without numbers, as with every: alone."""

        def key_of(topic: str, payload: str) -> tuple[str, ...]:
            return (topic, *re.findall(r'"id": \d|[^}]$', payload)) if self.options.has_per else (topic,)

        rest = list(got)
        for arrival in self.arrivals:
            message = arrival.message
            first = next((each for each in rest if key_of(*each) == key_of(message.topic, message.payload())), None)
            if first and arrival.matches(first[1], self.options.has_get):
                rest.remove(first)
            elif not is_slow or self.options.has_numbers(message):
                results = {name: float(result.value) for name, result in arrival.results.items()}
                return f'{first} arrived instead of {message.payload()} with {results}'
        return f'{rest[0]} is one too many' if rest else ''


def choose_options(choose: random.Random) -> Options:
    kinds = {
        name: choose.choice(['mean', 'mean', 'min', 'max']) for name in choose.sample(FIELDS, choose.randint(1, 3))
    }
    options = Options(
        choose.choice([5, 20, 60]), kinds, choose.random() < 0.4, choose.random() < 0.3, choose.random() < 0.2, False
    )
    if choose.random() < 0.1:
        return options._replace(kinds={'p': choose.choice(['mean', 'max'])}, has_per=False, has_get=True)
    return options


class Device(NamedTuple):
    """How often its messages are untidy."""

    gaps: float = 0
    missing_fields: float = 0
    status_messages: float = 0
    broken: float = 0
    has_separate_fields: bool = False
    doors: float = 0  # a field that messages of any kind can have


TIDY = Device()


def choose_device(choose: random.Random) -> Device:
    return choose.choice(
        [
            TIDY,
            Device(gaps=0.3),
            Device(status_messages=0.4),
            Device(gaps=0.1, has_separate_fields=True),
            Device(0.2, 0.15, 0, 0.03),
            Device(0.2, 0.4, 0.2, 0.03),
            Device(status_messages=0.5, doors=0.4),
            Device(has_separate_fields=True, doors=0.4),
            Device(0.2, 0.5, 0.3, doors=0.3),
        ]
    )


def choose_message(choose: random.Random, device: Device, number: int, prefix: str = 'm') -> Message:
    names = (
        [choose.choice(FIELDS)]
        if device.has_separate_fields
        else [name for name in FIELDS if choose.random() >= device.missing_fields]
    )
    members = {name: choose.choice(GAPS if choose.random() < device.gaps else NUMBERS) for name in names}
    if choose.random() < device.status_messages:
        members = {'battery': '80'}
    if choose.random() < device.doors:
        members['door'] = choose.choice(['"open"', '"ajar"', '"closed"'])
    members |= {'n': str(number), 'id': choose.choice('12')} | (
        {'action': '"single"'} if choose.random() < 0.08 else {}
    )
    return Message(
        f'{prefix}/{choose.choice("ab")}',
        dict(choose.sample(list(members.items()), len(members))),
        choose.random() < device.broken,
    )


def choose_pause(choose: random.Random) -> int:
    return choose.choice([0, 1, 1, 1, 2, 2, 5, 12, 40, 150]) * 1000
