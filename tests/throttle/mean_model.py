# SPDX-License-Identifier: BSD-3-Clause
"""mean:, min: and max: as docs/options-reference.md describes them, and random messages for them.

The model is naive: it keeps every message, and calculates each result from scratch with exact fractions. Times are in ms.
"""
import random
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from fractions import Fraction
from typing import NamedTuple

FIELDS = ('p', 'v', 'i')
NUMBER = r'-?\d+(?:\.(\d+))?'
VALUES = ['0', '0', '5', '2000', '-40', '230.1', '229.95', '0.003', '21.0', '"17"', '"3.5"', '9999', '123456789', 'null', '"off"', 'NaN']


class Options(NamedTuple):
    every_s: int
    kinds: dict[str, str]  # field: mean, min or max
    has_unless: bool
    has_per: bool
    has_condition: bool

    def text(self) -> str:
        lists = [kind + ':' + ','.join('.' + name for name in self.kinds if self.kinds[name] == kind) for kind in sorted(set(self.kinds.values()))]
        more = ['unless:.action'] * self.has_unless + ['per:.id'] * self.has_per + ['.p<9000'] * self.has_condition
        return '&'.join([f'every:{self.every_s}s', *lists, *more])


class Message(NamedTuple):
    topic: str
    members: dict[str, str]  # the values as they are written
    is_broken: bool = False

    def payload(self) -> str:
        return '{' + ', '.join(f'"{name}": {value}' for name, value in self.members.items()) + ('' if self.is_broken else '}')

    def has(self, name: str) -> bool:
        return name in self.members and not self.is_broken

    def number(self, name: str) -> 'Number | None':
        found = re.fullmatch(NUMBER, self.members[name].strip('"')) if self.has(name) else None
        return Number(Fraction(found[0]), len(found[1] or '')) if found else None


class Number(NamedTuple):
    value: Fraction
    decimals: int


class Arrival(NamedTuple):
    message: Message
    results: dict[str, Number]  # the exact ones, with the decimals that they may have

    def matches(self, payload: str) -> bool:
        """All other bytes must stay, and so must quotes."""
        members = self.message.members
        holes = {name: '"@"' if members[name][0] == '"' else '@' for name in self.results}
        pattern = re.escape(self.message._replace(members=members | holes).payload()).replace('@', r'(-?\d+\.?\d*)')
        found = re.fullmatch(pattern, payload)
        results = [self.results[name] for name in members if name in self.results]
        return found is not None and all(abs(Fraction(text) - exact) * 10 ** decimals <= Fraction(501, 1000) and len(text.partition('.')[2]) <= decimals
                                         for text, (exact, decimals) in zip(found.groups(), results))


class Tie(Exception):
    """A result is halfway between the message's own number and the next. It may be rounded either way."""


class Span(NamedTuple):
    """A time that counts, and the messages whose numbers can hold in it."""
    start: int
    stop: int
    indexes: range


@dataclass
class Key:
    """A topic, or with per: one value on it."""
    history: list[tuple[int, Message]] = field(default_factory=list)
    is_new: bool = True
    end: int = 0  # of the interval
    start: tuple[int, int] = (0, 0)  # the time from which numbers count, and the index of the message that held then
    waiting: Message | None = None
    due: int = 0
    unreported: dict[str, list[Span]] = field(default_factory=dict)  # the fields with deferred numbers, and their earlier spans

    def numbers(self, name: str, span: Span) -> Iterator[tuple[Number, int]]:
        """Each with the time for which it held."""
        for i in span.indexes:
            last = next((message for _, message in reversed(self.history[:i + 1]) if message.has(name)), None)
            if last and (number := last.number(name)):
                until = self.history[i + 1][0] if i + 1 in span.indexes else span.stop
                yield number, until - max(self.history[i][0], span.start)

    def result(self, name: str, kind: str, spans: list[Span]) -> Number:
        numbers = [each for span in spans for each in self.numbers(name, span)]
        decimals = max(number.decimals for number, _ in numbers) + 2
        if kind != 'mean':
            return Number((min if kind == 'min' else max)(number.value for number, _ in numbers), decimals)
        ms = sum(ms for _, ms in numbers)
        return Number(sum((number.value * ms for number, ms in numbers), Fraction()) / ms if ms else numbers[-1][0].value, decimals)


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
        key.is_new, key.waiting = False, None

    def send_results(self, key: Key) -> bool:
        """End the interval. False: the results are the numbers of the waiting message, so nothing is sent."""
        assert key.waiting
        span = Span(key.start[0], self.now, range(key.start[1], len(key.history)))
        key.start = (self.now, len(key.history) - 1)
        results = {}
        for name, kind in self.options.kinds.items():
            if own := key.waiting.number(name):
                result = key.result(name, kind, key.unreported.pop(name, []) + [span])
                distance = abs(result.value - own.value) * 10 ** result.decimals
                if distance == Fraction(1, 2):
                    raise Tie
                if distance > Fraction(1, 2):
                    results[name] = result
            elif name in key.unreported:
                key.unreported[name].append(span)
        if results:
            self.arrivals.append(Arrival(key.waiting, results))
        return bool(results)

    def next_due(self) -> int | None:
        return min((key.due for key in self.keys.values() if key.waiting), default=None)

    def wake_at(self, time: int) -> None:
        """Send all that is due by then."""
        self.now = time
        for key in self.keys.values():
            if not key.waiting or key.due > time:
                continue
            if self.send_results(key):
                key.is_new, key.end, key.due = False, time + self.every, time + self.every
            else:
                self.deliver(key, key.waiting)

    def pass_until(self, time: int) -> None:
        while (due := self.next_due()) is not None and due < time:
            self.wake_at(due)
        self.now = time

    def make_way(self, key: Key, message: Message) -> None:
        """`message` arrives at once."""
        if key.waiting:
            names = [name for name in self.options.kinds if key.waiting.number(name)]
            has_results = self.send_results(key)
            if names and not (has_results and all(map(message.number, names))):
                self.deliver(key, key.waiting)
        key.waiting = None

    def publish_broken(self, message: Message) -> None:
        """With per: it may be about any key of its topic, and with unless: it may be urgent."""
        for name in [name for name in self.keys if name[0] == message.topic]:
            key = self.keys[name]
            if not self.options.has_per:
                self.make_way(key, message)
                continue
            if key.waiting:
                self.send_results(key)
                self.deliver(key, key.waiting)
            del self.keys[name]
        self.arrivals.append(Arrival(message, {}))

    def publish(self, message: Message) -> None:
        options, power = self.options, message.number('p')
        if options.has_condition and not (power and power.value < 9000):
            return
        if message.is_broken and (options.has_per or options.has_unless):
            self.publish_broken(message)
            return
        key = self.keys.setdefault((message.topic, message.members['id'] * options.has_per), Key())
        names = [name for name in options.kinds if message.number(name)]
        follows_pause = not key.waiting and (key.is_new or self.now >= key.end)
        if (options.has_unless and message.has('action')) or (follows_pause and (key.is_new or not names)):
            self.make_way(key, message)
            self.deliver(key, message)
            key.start = (self.now, len(key.history))
        else:
            if follows_pause:
                key.start, key.end = (self.now, len(key.history)), self.now + self.every
            key.due = key.due if key.waiting else key.end
            key.waiting = message
            for name in names:
                key.unreported.setdefault(name, [])
        key.history.append((self.now, message))

    def subscribe_again(self) -> None:
        for key in self.keys.values():
            key.is_new = True

    def restart(self) -> None:
        """Only the waiting messages survive it."""
        old, self.keys = self.keys, {}
        for name, key in old.items():
            if key.waiting:
                self.send_results(key)
                self.keys[name] = Key([(self.now, key.waiting)], start=(self.now, 0), waiting=key.waiting, due=key.due,
                                      unreported={each: [] for each in self.options.kinds if key.waiting.number(each)})

    def difference(self, got: list[tuple[str, str]], is_slow: bool = False) -> str:
        """Compare the topics and payloads that have arrived. '': they are right. Those of one key must be in order. A slow
        client may miss messages without numbers, as with every: alone."""
        def key_of(topic: str, payload: str) -> tuple[str, ...]:
            return (topic, *re.findall(r'"id": \d|[^}]$', payload)) if self.options.has_per else (topic,)

        rest = list(got)
        for arrival in self.arrivals:
            message = arrival.message
            first = next((each for each in rest if key_of(*each) == key_of(message.topic, message.payload())), None)
            if first and arrival.matches(first[1]):
                rest.remove(first)
            elif not is_slow or any(map(message.number, self.options.kinds)):
                results = {name: float(result.value) for name, result in arrival.results.items()}
                return f'{first} arrived instead of {message.payload()} with {results}'
        return f'{rest[0]} is one too many' if rest else ''


def choose_options(choose: random.Random) -> Options:
    kinds = {name: choose.choice(['mean', 'mean', 'min', 'max']) for name in choose.sample(FIELDS, choose.randint(1, 3))}
    return Options(choose.choice([5, 20, 60]), kinds, choose.random() < 0.4, choose.random() < 0.3, choose.random() < 0.2)


def choose_message(choose: random.Random, number: int, prefix: str = 'm') -> Message:
    members = {name: choose.choice(VALUES) for name in FIELDS if choose.random() < 0.85}
    members |= {'n': str(number), 'id': choose.choice('12')} | ({'action': '"single"'} if choose.random() < 0.08 else {})
    return Message(f'{prefix}/{choose.choice("ab")}', dict(choose.sample(list(members.items()), len(members))), choose.random() < 0.03)


def choose_pause(choose: random.Random) -> int:
    return choose.choice([0, 1, 1, 1, 2, 2, 5, 12, 40, 150]) * 1000
