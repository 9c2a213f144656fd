# SPDX-License-Identifier: BSD-3-Clause
"""Arithmetic in the shared library, beside Python's Fraction and float."""

import math
import operator
import random
from ctypes import c_size_t
from decimal import Decimal
from fractions import Fraction

import pytest
from seed import IS_LONG, SEED
from test_times import FALSE, REFUSED, TRUE, UNKNOWN, compile_sql, library, message

ROUNDS = 50_000 if IS_LONG else 1500
RELATIONS = {'<': operator.lt, '=': operator.eq, '>': operator.gt}


def verdict(condition, **fields):
    """The fields are written into the JSON as they are given."""
    compiled = compile_sql(condition)
    if not compiled:
        return REFUSED
    payload = ('{' + ','.join(f'"{name}":{value}' for name, value in fields.items()) + '}').encode()
    library.sf_message_reset(message)
    result = library.sf_eval_payload(compiled, message, payload, c_size_t(len(payload)))
    library.sf_filter_unref(compiled)
    return result


def relation(formula, **fields):
    """How the formula relates to .limit. Exactly one relation must hold."""
    [found] = [word for word in RELATIONS if verdict(f'{formula} {word} .limit', **fields) == TRUE]
    return found


def relation_of(left, right):
    return next(word for word, holds in RELATIONS.items() if holds(left, right))


def remainder(left, right):
    return left - math.trunc(left / right) * right


def written(number):
    return format(Decimal(number.numerator) / number.denominator, 'f')


def is_short(number):
    digits = number * 10**18
    return digits.denominator == 1 and abs(number) < 10**15 and len(str(abs(digits)).rstrip('0')) <= 15


def decimal(rng, most_digits):
    digits = rng.randint(1, most_digits)
    return Fraction(rng.choice([1, 1, -1]) * rng.randrange(1, 10**digits), 10 ** rng.randint(0, digits + 2))


def neighbours(number):
    """The decimals of 15 digits around a number, and the number itself if it is one."""
    unit = Fraction(10) ** max(-18, Decimal(written(number)).adjusted() - 14)
    return [(round(number / unit) + step) * unit for step in (-1, 0, 1)]


OPERATORS = {'+': operator.add, '-': operator.sub, '*': operator.mul, '/': operator.truediv}


@pytest.mark.parametrize('word', [*OPERATORS, 'MOD'])
def test_one_operation_on_15_digits_is_exact(word):
    rng, n_tried = random.Random(SEED), 0
    while n_tried < ROUNDS:
        a, b = decimal(rng, rng.choice([4, 8, 15])), decimal(rng, rng.choice([4, 8, 15]))
        a = a * b if word == '/' else a
        exact = OPERATORS.get(word, remainder)(a, b)
        if not is_short(a) or not is_short(exact):
            continue
        n_tried += 1
        in_doubles = OPERATORS[word](float(a), float(b)) if word in OPERATORS else None
        for limit in neighbours(exact):
            wanted = '=' if float(limit) == in_doubles else relation_of(exact, limit)
            fields = {'a': written(a), 'b': written(b), 'limit': written(limit)}
            assert relation(f'.a {word} .b', **fields) == wanted, fields


def formula(rng, names):
    """Each name occurs once."""
    if len(names) == 1:
        return rng.choice(['', '', '', '-']) + names[0]
    middle = rng.randrange(1, len(names))
    return f'({formula(rng, names[:middle])} {rng.choice(list(OPERATORS))} {formula(rng, names[middle:])})'


def test_a_formula_is_right_on_paper_or_gives_what_doubles_give():
    rng, n_corrected = random.Random(SEED), 0
    for _ in range(ROUNDS):
        names = 'abcd'[: rng.randint(2, 4)]
        text = formula(rng, [rng.choice(names) for _ in names])
        fields = {
            name: repr(rng.random() * 100) if rng.random() < 0.1 else written(decimal(rng, rng.choice([2, 4, 15])))
            for name in names
        }
        fields = {name: value if '.' in value else value + '.0' for name, value in fields.items()}
        try:
            exact = eval(text, {name: Fraction(value) for name, value in fields.items()})
            in_doubles = eval(text, {name: float(value) for name, value in fields.items()})
        except ZeroDivisionError:
            continue
        of_fields = text.translate({ord(name): '.' + name for name in names})
        of_constants = text.translate({ord(name): f'({value})' for name, value in fields.items()})
        for spelling in of_fields, of_constants:
            assert relation(spelling, **fields, limit=repr(in_doubles)) == '=', (spelling, fields)
        for limit in filter(is_short, neighbours(exact)):
            found = relation(of_fields, **fields, limit=written(limit))
            assert found in (relation_of(exact, limit), relation_of(in_doubles, float(limit))), (text, fields, limit)
            assert found == relation(of_constants, limit=written(limit)), (text, fields, limit)
            n_corrected += found != relation_of(in_doubles, float(limit))
    assert n_corrected > ROUNDS / 50


def test_equal_ratios_are_equal():
    rng = random.Random(SEED)
    for _ in range(ROUNDS):
        a, b, factor = (decimal(rng, 3) for _ in range(3))
        fields = dict(zip('abcd', map(written, (a, b, a * factor, b * factor))))
        assert verdict('.a / .b = .c / .d', **fields) == TRUE or abs(a / b) < 1e-4, fields


def test_each_id_of_64_bits_has_its_remainder():
    rng = random.Random(SEED)
    for _ in range(ROUNDS):
        number = rng.choice([1, 1, -1]) * rng.choice([rng.getrandbits(64), 2**63, 2**64 - 1])
        divisor = rng.randint(1, 2 ** rng.randint(1, 62))
        rest = remainder(Fraction(number), divisor)
        for operand in '.id', 'FLOOR(.id)', 'NUMBER(LOWER(.id))':
            assert relation(f'{operand} MOD .n', id=number, n=divisor, limit=rest) == '=', (operand, number)
        if number != -(2**63):
            assert relation('ABS(FLOOR(.id)) MOD .n', id=number, n=divisor, limit=abs(rest)) == '=', number


@pytest.mark.parametrize(
    'condition, fields, wanted',
    [
        ('.a / .b = 3', {'a': 0.3, 'b': 0.1}, TRUE),
        ('.a + .b > 0.3', {'a': '1e-1', 'b': '2e-1'}, FALSE),
        ('.a > 0.3', {'a': 0.1 + 0.2}, TRUE),
        ('.a - .b + .c = .total', {'a': 19.99, 'b': '2.00', 'c': 3.42, 'total': 21.41}, TRUE),
        ('(.ask - .bid) / .bid * 100 >= 1', {'ask': 2.02, 'bid': 2}, TRUE),
        ('.total - .price * .count = 0', {'price': 193.14, 'count': 9, 'total': 193.14 * 9}, TRUE),
        ('.a BETWEEN 0.1 + 0.2 AND 0.3', {'a': 0.3}, TRUE),
        ('.a * 100 MOD 5 = 0 AND BIT(.a * 100, 0) = 1', {'a': 1.15}, TRUE),
        ('FLOOR(.a * 100) = 115 AND FLOOR(.a * 100) <> 114 AND FLOOR(1.15 * 100) = 115', {'a': 1.15}, TRUE),
        ('ABS(.a - .b) <= 0.01 AND ABS(.a - .b) = .c', {'a': 100, 'b': 100.01, 'c': 100.01 - 100}, TRUE),
        ('ABS(.a) = .b AND ABS(.a) > .c', {'a': 1 - 2**64, 'b': 2**64 - 1, 'c': 2**64 - 2}, TRUE),
        ('ANY(ABS(.l[*]) MOD 10 = 5)', {'l': [2**64 - 2, 1 - 2**64]}, TRUE),
        ('NUMBER(.a) MOD 10 = -5', {'a': f'"-  {2**64 - 1} Wh"'}, TRUE),
        ('.a = 18446744073709551557', {'a': 18446744073709551557}, REFUSED),
        ('0.6 / .b < 6.24187485874131e-15', {'b': 96124964626572.4}, TRUE),
        ('1 / (.a + .b - 0.3) > 0', {'a': 0.1, 'b': 0.2}, UNKNOWN),
        ('NUMBER(.a) - NUMBER(.b) = 0.1', {'a': '"20.3 V"', 'b': '"20.2 V"'}, TRUE),
        ('ANY(.l[*].p * .l[*].n = 0.3)', {'l': '[{"p":1,"n":1},{"p":0.1,"n":3}]'}, TRUE),
        ('.l[*] = .a + .b AND .l[*] = 0.1 + 0.2', {'l': '[1,0.3]', 'a': 0.1, 'b': 0.2}, TRUE),
        ('.l[*] > 0.1 + 0.2', {'l': [0.3, 0.1 + 0.2]}, FALSE),
        ('EPOCH(.t) MOD 86400 = 3600.000251', {'t': '"2026-06-02T01:00:00.000251Z"'}, TRUE),
        ('EPOCH(.t) MOD 86400 BETWEEN 3600 AND 3601', {'t': '"2046-06-02T01:00:00.000251Z"'}, TRUE),
    ],
)
def test_what_users_calculate(condition, fields, wanted):
    assert verdict(condition, **fields) == wanted
