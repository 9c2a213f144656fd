# SPDX-License-Identifier: BSD-3-Clause
"""Expressions for the model: their verdict, and what docs/reference/options.md says about the end of an alarm."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass

Value = str | None  # a text; None: the null of JSON
Truth = bool | None  # None: unknown
NUMBER = re.compile(r'\s*[+-]?([0-9]+(\.[0-9]*)?|\.[0-9]+)([eE][+-]?[0-9]+)?\s*', re.ASCII)
NO_READINGS = ('nan', 'unavailable', 'unknown')


def number_of(value: Value) -> float | None:
    number = float(value) if value is not None and NUMBER.fullmatch(value) else None
    return None if number == float('inf') else number


@dataclass(frozen=True)
class Comparison:
    text: str
    field: str
    kind: str  # 'order', which includes arithmetic; or what it is compared with: 'number', 'truth', 'string'; or 'presence'
    test: Callable[[str], Truth]  # for a value that is there, and not null

    def truth(self, fields: dict[str, Value], is_readable: bool) -> Truth:
        value = fields.get(self.field)
        if value is None:
            return False if self.kind == 'presence' and is_readable else None
        return self.test(value)

    def keeps_its_value(self, fields: dict[str, Value], truth: Truth, is_waiting: bool) -> bool:
        value = fields.get(self.field)
        if truth is True:
            return False
        if self.kind in ('number', 'truth') and (value is None or value.lower() in NO_READINGS):
            return True
        return truth is None and (self.field not in fields or self.kind == 'order' or (is_waiting and value is None))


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


def read(expression: Expression, fields: dict[str, Value], is_readable: bool) -> dict[Place, Truth]:
    truths = {
        place: (comparison.truth(fields, is_readable), is_negated)
        for place, comparison, is_negated in comparisons(expression)
    }
    return {place: None if truth is None else truth != is_negated for place, (truth, is_negated) in truths.items()}


def verdict(expression: Expression, fields: dict[str, Value], is_readable: bool) -> Truth:
    return join(expression, read(expression, fields, is_readable))


def news(
    expression: Expression, fields: dict[str, Value], is_readable: bool, is_waiting: bool = False
) -> dict[Place, Truth]:
    """The values that a message gives to comparisons. The others keep theirs."""
    values = read(expression, fields, is_readable)
    return {
        place: bool(values[place])
        for place, comparison, _ in comparisons(expression)
        if not comparison.keeps_its_value(fields, values[place], is_waiting)
    }
