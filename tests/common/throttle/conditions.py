# SPDX-License-Identifier: BSD-3-Clause
"""Expressions for the model: their verdict, and what docs/reference/options.md says about the end of an alarm."""

import json
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any

Value = str | None  # a text; None: the null of JSON
Truth = bool | None  # None: unknown
NUMBER = re.compile(r'\s*[+-]?([0-9]+(\.[0-9]*)?|\.[0-9]+)([eE][+-]?[0-9]+)?\s*', re.ASCII)
INFINITE = re.compile('[+-]?(inf|infinity|ovf)', re.IGNORECASE)
NO_READING = re.compile('[+-]?(nan|inf|infinity|ovf)|unavailable|unknown', re.IGNORECASE)
Step = str | int | tuple[str, str]  # a name or *, an index, or a selector


class Gap(Enum):
    """Why a path has no value."""

    NULL = auto()  # in place of the value, or of the list that [*] reads
    NULL_ABOVE = auto()
    EMPTY_LIST = auto()
    NO_ELEMENT = auto()
    OTHER = auto()


class Doubt(Enum):
    """A result that is false, but cancels no wait."""

    NULL = auto()
    GONE = auto()


Result = bool | Doubt


def number_of(value: Value) -> float | None:
    number = float(value) if value is not None and NUMBER.fullmatch(value) else None
    return None if number == float('inf') else number


def follow(value: Any, steps: tuple[Step, ...]) -> list[str | Gap]:
    """What a path finds in a value of JSON, whose numbers are strings."""
    if value is None:
        return [Gap.NULL if not steps or steps[0] == '*' else Gap.NULL_ABOVE]
    if not steps:
        return [value if isinstance(value, str) else json.dumps(value)]
    step, rest = steps[0], steps[1:]
    if is_name(step):
        chosen = [value[step]] if isinstance(value, dict) and step in value else []
    elif not isinstance(value, list):
        chosen = []
    elif isinstance(step, tuple):
        chosen = [each for each in value if isinstance(each, dict) and each.get(step[0]) == step[1]][-1:]
    else:
        chosen = value[step : step + 1] if isinstance(step, int) else value
    if chosen or (step == '*' and value == []):
        return [found for each in chosen for found in follow(each, rest)]
    if all(map(is_name, steps)) or not isinstance(value, (dict, list)):
        return [Gap.OTHER]
    return [Gap.EMPTY_LIST if value == [] and not is_name(step) else Gap.NO_ELEMENT]


def is_name(step: Step) -> bool:
    return isinstance(step, str) and step != '*'


@dataclass(frozen=True)
class Comparison:
    text: str
    field: str  # a top-level member
    kind: str  # 'order', which includes arithmetic; or what it is compared with: 'number', 'truth', 'string'; or 'presence'
    test: Callable[[str], Truth]  # for a value that is there, and not null
    steps: tuple[Step, ...] = ()  # after `field`

    def find(self, fields: dict[str, Value]) -> list[str | Gap]:
        """With `steps`, fields['.'] must have the payload if that is a JSON object."""
        if not self.steps:
            value = fields.get(self.field, Gap.OTHER)
            return [Gap.NULL if value is None else value]
        if not (payload := fields.get('.')):
            return [Gap.OTHER]
        quoted = re.sub(r'(?<=[:,\[])([-+]?(nan|inf|ovf))', r'"\1"', payload, flags=re.IGNORECASE)
        return follow(json.loads(quoted, parse_int=str), (self.field[1:], *self.steps))

    def truth(self, fields: dict[str, Value], is_readable: bool) -> Truth:
        truths = [None if isinstance(each, Gap) else self.test(each) for each in self.find(fields)]
        if self.kind == 'presence':
            return True in truths if is_readable else None
        return True if True in truths else None if None in truths else False

    def result(self, fields: dict[str, Value], truth: Truth, is_negated: bool) -> Result | None:
        """None: it keeps its last one. `truth` includes the negation."""
        if truth:
            return True
        found = self.find(fields)
        values = [each for each in found if isinstance(each, str)]
        gaps = {each for each in found if isinstance(each, Gap)}
        readings = [each for each in values if self.kind in ('string', 'presence') or not NO_READING.fullmatch(each)]
        without_reading = Doubt.NULL if self.kind != 'order' and any(map(INFINITE.fullmatch, values)) else None
        if truth is False:
            return without_reading if values and not readings and self.kind != 'order' else False
        if not is_negated and any(self.test(each) is not None for each in readings):
            return False
        if gaps & {Gap.NULL, Gap.NULL_ABOVE}:
            others = gaps & {Gap.NULL_ABOVE} if values else gaps - {Gap.NULL}
            return False if self.kind == 'string' and not others else Doubt.NULL
        if not values and gaps & {Gap.EMPTY_LIST, Gap.NO_ELEMENT}:
            return False if gaps == {Gap.EMPTY_LIST} else Doubt.GONE
        return without_reading if not readings or self.kind == 'order' else False


@dataclass(frozen=True)
class Junction:
    word: str  # AND, OR, or NOT with one operand
    operands: tuple['Junction | Comparison', ...]

    @property
    def text(self) -> str:
        return 'NOT ' * (self.word == 'NOT') + f' {self.word} '.join(f'({operand.text})' for operand in self.operands)


Expression = Junction | Comparison
Place = tuple[int, ...]  # of a comparison: the indexes on the way to it
ALWAYS = Junction('AND', ())


def comparisons(
    expression: Expression, place: Place = (), is_negated: bool = False
) -> Iterator[tuple[Place, Comparison, bool]]:
    if isinstance(expression, Comparison):
        yield place, expression, is_negated
        return
    for i, operand in enumerate(expression.operands):
        yield from comparisons(operand, (*place, i), is_negated != (expression.word == 'NOT'))


def join(expression: Expression, values: dict[Place, Truth], place: Place = (), is_negated: bool = False) -> Truth:
    """`values` are those of the comparisons, with NOT moved into them."""
    if isinstance(expression, Comparison):
        return values.get(place, False)
    truths = [
        join(operand, values, (*place, i), is_negated != (expression.word == 'NOT'))
        for i, operand in enumerate(expression.operands)
    ]
    deciding = (expression.word == 'OR') != is_negated
    return deciding if deciding in truths else None if None in truths else not deciding


def ands_above(expression: Expression, place: Place) -> list[tuple[Junction, Place, bool]]:
    """The junctions that act as AND on the way to a comparison, from the outside in, with their places and negations."""
    found, is_negated = [], False
    for depth, i in enumerate(place):
        assert isinstance(expression, Junction)
        if expression.word == ('OR' if is_negated else 'AND'):
            found.append((expression, place[:depth], is_negated))
        expression, is_negated = expression.operands[i], is_negated != (expression.word == 'NOT')
    return found


def adds_branch(expression: Expression, before: dict[Place, Truth], after: dict[Place, Truth]) -> bool:
    """Whether another branch of an OR turns true. Below an AND, a field that moves to another value opens none."""

    def branch(place: Place, comparison: Comparison) -> object:
        ands = ands_above(expression, place)
        return (place[: len(ands[-1][1]) + 1], comparison.field, comparison.steps) if ands else place

    branches = {place: branch(place, comparison) for place, comparison, _ in comparisons(expression)}
    left = {branches[place] for place in before if before[place] and not after[place]}
    return any(
        all(join(junction, after, at, is_negated) for junction, at, is_negated in ands_above(expression, place))
        for place in after
        if after[place] and not before.get(place) and branches[place] not in left
    )


def read(expression: Expression, fields: dict[str, Value], is_readable: bool) -> dict[Place, Truth]:
    truths = {
        place: (comparison.truth(fields, is_readable), is_negated)
        for place, comparison, is_negated in comparisons(expression)
    }
    return {place: None if truth is None else truth != is_negated for place, (truth, is_negated) in truths.items()}


def verdict(expression: Expression, fields: dict[str, Value], is_readable: bool) -> Truth:
    return join(expression, read(expression, fields, is_readable))


def news(
    expression: Expression, fields: dict[str, Value], is_readable: bool, is_partial: bool, has_by: bool, is_whole: bool
) -> dict[Place, Result]:
    """The results that a message gives to comparisons. The others keep theirs. `is_whole`: where: has selected it."""
    truths, results = read(expression, fields, is_readable), {}
    for place, comparison, is_negated in comparisons(expression):
        result = comparison.result(fields, truths[place], is_negated)
        lacks_list = result is Doubt.GONE or comparison.find(fields) == [Gap.EMPTY_LIST]
        if (
            is_whole
            and set(comparison.find(fields)) == {Gap.NO_ELEMENT}
            and not (is_negated and '*' in comparison.steps)
        ):
            result = False
        if result is not None and not (is_partial and lacks_list) and not (has_by and result is Doubt.NULL):
            results[place] = result
    return results


def omitted_lists(expression: Expression, fields: dict[str, Value], waiting: dict[str, Value]) -> set[Place]:
    """The comparisons whose list is the only top-level member that a message lacks, compared with the waiting one.
    Not those that an empty list satisfies."""
    names, before = ({name for name in each if name[0] == '.' and name != '.'} for each in (fields, waiting))
    return {
        place
        for place, comparison, is_negated in comparisons(expression)
        if names
        and not (is_negated and '*' in comparison.steps)
        and comparison.steps
        and not is_name(comparison.steps[0])
        and names == before - {comparison.field} != before
    }
