# SPDX-License-Identifier: BSD-3-Clause
"""Gives Sparkplug messages with all orders of good, bad, live and historical values to `grep` of two builds."""

import json
from collections.abc import Iterator
from itertools import product
from random import Random

from builds import Build
from difference import Difference
from proto_wire import f
from sparkplug_wire import GOOD, birth, metric, payload
from through_grep import Grep

BAD = 0
FILTERS = ['get:.', 'get:.metrics', '.metrics.a=1', 'sql:.quality.a IS NULL']

Value = tuple[int, int, bool]  # its alias, its quality, and whether it is historical


def grep_of(expression: str, messages: list[tuple[Value, ...]]) -> Grep:
    payloads = [
        payload(
            (metric(alias, i, '', quality, 1 if is_old else None) for i, (alias, quality, is_old) in enumerate(m)), 2
        )
        for m in messages
    ]
    lines = [
        json.dumps({'topic': f'spBv1.0/g/{verb}/n', 'payloadHex': each.hex()})
        for verb, each in [('NBIRTH', birth('ab')), *(('NDATA', each) for each in payloads)]
    ]
    return Grep(f'spBv1.0/g/NDATA/n?{expression}', lines, ('--format', 'sparkplug'))


def reading(verb: str, expression: str) -> Grep:
    """Counts the matches among one message, whose metric a is 1 and has no quality."""
    line = json.dumps(
        {'topic': f'spBv1.0/g/{verb}/n', 'payloadHex': payload([f(2, f(1, b'a') + f(4, 3) + f(10, 1))]).hex()}
    )
    return Grep(f'spBv1.0/g/%23?{expression}', [line], ('--format', 'sparkplug', '--count'))


def situation_of(message: tuple[Value, ...]) -> str:
    live = [(alias, quality) for alias, quality, is_old in message if not is_old]
    if any(quality == BAD and alias in dict(live[i + 1 :]) for i, (alias, quality) in enumerate(live)):
        return 'a bad value that a later one replaces'
    if any(quality == BAD and is_old for _, quality, is_old in message):
        return 'a historical value with bad quality'
    return 'other values'


def sparkplug(old: Build, new: Build, _: Random) -> Iterator[Difference]:
    values = list(product([0, 1], [GOOD, BAD], [False, True]))
    situations: dict[str, list[tuple[Value, ...]]] = {}
    for message in (message for n in range(4) for message in product(values, repeat=n)):
        situations.setdefault(situation_of(message), []).append(message)
    for (situation, messages), expression in product(situations.items(), FILTERS):
        yield from grep_of(expression, messages).differences(old, new, situation)
