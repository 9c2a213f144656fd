# SPDX-License-Identifier: BSD-3-Clause
"""Gives the same logs to `grep` of two builds, with mean:, min: and max:. Each message that arrives differently is a difference."""

from collections import defaultdict
from collections.abc import Iterator
from random import Random
from typing import NamedTuple

import mean_model
from builds import Build
from difference import Difference, Effect
from mean_model import Message, Options
from through_grep import Grep, grep, record

N_FILTERS = 60
N_DEVICES = 200

# The shapes of a message among the others of its key.
NO_NUMBERS = 'it has no numbers, and follows a message with numbers'
SHARED_FIELD = 'it has numbers, and a field that an older message has and a newer one lacks'
OTHER = 'any other message'


class Mean(NamedTuple):
    """A log of one topic. Its result has only the payloads."""

    fields: str
    payloads: dict[int, str]  # by second

    def result(self, build: Build) -> str:
        output = Grep(
            'every:1m&mean:' + self.fields, [f'{1767600000 + at} t {payload}' for at, payload in self.payloads.items()]
        ).run(build)
        return ' '.join(line.split()[-1] for line in output.lines)


class Arrival(NamedTuple):
    line: int  # of the log, from 0
    text: str


def shape_of(options: Options, messages: dict[int, Message], line: int) -> str:
    message = messages[line]
    messages = {at: each for at, each in messages.items() if not options.holds_back(each)}
    older = [each for at, each in messages.items() if at < line]
    newer = [each for at, each in messages.items() if at > line]
    if not any(map(options.has_numbers, older)):
        return OTHER
    if not options.has_numbers(message):
        return NO_NUMBERS
    return SHARED_FIELD if mean_model.corrects(message, older, newer[:1]) else OTHER


def effect_on(before: list[Arrival], after: list[Arrival]) -> Effect:
    """For the arrivals of one message, which differ."""
    if not before or not after:
        return 'more' if after else 'fewer'
    if len(before) == len(after) or before[0] != after[0]:
        return 'other'
    return 'more repeats' if len(after) > len(before) else 'fewer repeats'


def compare_key(
    options: Options, messages: dict[int, Message], before: list[Arrival], after: list[Arrival]
) -> Iterator[tuple[str, Effect]]:
    """`messages` are those of one key, by their lines."""
    same = set()
    for line in messages:
        old, new = ([arrival for arrival in arrivals if arrival.line == line] for arrivals in (before, after))
        if old == new:
            same.add(line)
        else:
            yield shape_of(options, messages, line), effect_on(old, new)
    for lines, shape in ({line for line in same if shape_of(options, messages, line) != NO_NUMBERS}, OTHER), (
        same,
        NO_NUMBERS,
    ):
        if [arrival for arrival in before if arrival.line in lines] != [
            arrival for arrival in after if arrival.line in lines
        ]:
            yield shape, 'order'
            return


def choose_log(random: Random) -> tuple[list[Message], str]:
    """Half the devices are tidy. Each has its own topics."""
    messages, log = [], ''
    for number in range(N_DEVICES):
        device, at_ms = random.choice([mean_model.TIDY, mean_model.choose_device(random)]), number * 10_000_000
        for i in range(random.randint(2, 20)):
            at_ms += mean_model.choose_pause(random)
            messages.append(mean_model.choose_message(random, device, i, str(number)))
            log += record(at_ms, messages[-1].topic, messages[-1].payload(), {}) + '\n'
    return messages, log


def arrivals_by_key(
    build: Build, options: Options, messages: list[Message], log: str
) -> dict[tuple[str, str], list[Arrival]]:
    arrivals = defaultdict(list)
    for printed in grep(build, '-n', options.text(), log=log).lines:
        number, _, text = printed.partition(':')
        arrivals[options.key_of(messages[int(number) - 1])].append(Arrival(int(number) - 1, text))
    return arrivals


def means(old: Build, new: Build, random: Random) -> Iterator[Difference]:
    messages, log = choose_log(random)
    for options in (mean_model.choose_options(random) for _ in range(N_FILTERS)):
        before, after = (arrivals_by_key(build, options, messages, log) for build in (old, new))
        for key in sorted(key for key in before.keys() | after.keys() if before[key] != after[key]):
            own = {line: message for line, message in enumerate(messages) if options.key_of(message) == key}
            details = [
                *(message.payload() for message in own.values()),
                'before:',
                *(each.text for each in before[key]),
                'after:',
                *(each.text for each in after[key]),
            ]
            for shape, effect in compare_key(options, own, before[key], after[key]):
                yield Difference('grep', options.text(), shape, effect, details)
