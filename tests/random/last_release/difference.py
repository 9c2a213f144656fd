# SPDX-License-Identifier: BSD-3-Clause
"""A difference between two builds, and an entry in the list of intended ones."""

import re
from typing import Literal, NamedTuple, Protocol

from builds import Build

# What the new build does: it accepts or refuses a filter or subscription, or it delivers more, fewer or other messages.
# It can also deliver the same messages in another order, with more or fewer repeats, or with alarm_ended=true
# added or removed.
Effect = Literal[
    'accepted', 'refused', 'more', 'fewer', 'other', 'order', 'more repeats', 'fewer repeats', 'marked', 'unmarked'
]


class Difference(NamedTuple):
    where: str  # grep, or the name of a broker's setting
    filter: str
    situation: str
    effect: Effect
    details: list[str]  # the input and both results


class Key(NamedTuple):
    """One effect on one shape of input. Each text is a regular expression for a whole member of Difference."""

    where: str
    filter: str
    situation: str
    effect: Effect

    def covers(self, difference: Difference) -> bool:
        return difference.effect == self.effect and all(
            re.fullmatch(pattern, text) for pattern, text in zip(self[:3], difference[:3])
        )


class Example(Protocol):
    def result(self, build: Build) -> str: ...


REFUSED = 'refused'  # in the result of an example


class Intended(NamedTuple):
    kind: Literal['new', 'corrected']  # new: it was refused before
    reason: str  # corrected: why the old result was wrong
    example: Example
    before: str
    after: str
    keys: list[Key]
