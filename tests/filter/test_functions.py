# SPDX-License-Identifier: BSD-3-Clause
"""Nested functions, SPLIT_PART and ABS in the shared library. The manual and the console list the library's functions."""

import ctypes
import random
import re
from pathlib import Path

import pytest
from seed import IS_LONG, SEED
from test_times import FALSE, REFUSED, TRUE, UNKNOWN, library, schema, verdict

ROOT = Path(__file__).parents[2]
BOXES = "ANY(NUMBER(.t[*].w) > 5 AND LOWER(.t[*].k) = 'box')"

# fmt: off
EXAMPLES = [
    ('FLOOR(.t / 10) = 2', 29, TRUE),
    ('FLOOR(.t / 10) = 2', 30, FALSE),
    ('FLOOR(.t / 10) = -3', -21, TRUE),
    ('FLOOR(.t / 0.1) = 3', 0.3, TRUE),
    ('FLOOR(.other / 10) <> 2', 1, UNKNOWN),
    ('FLOOR(NUMBER(.t)) = 21', '21.7 C', TRUE),
    ('LENGTH(UPPER(.t)) = 5', 'küche', TRUE),
    ('FLOOR(ABS(EPOCH(.t))) = 1767225600', '2026-01-01T00:00:00.5Z', TRUE),
    ('ABS(.t) = 7', -7, TRUE),
    ('ABS(.t) IN (7, 8)', '7', TRUE),
    ('ABS(.t) > 0', -2**63, TRUE),
    ('ABS(.t) MOD 4 = 1', 2**63 + 1, TRUE),
    ('ABS(.t) > 0', 'cold', UNKNOWN),
    ('ABS(.t.now - .t.goal) > 0.1', {'now': 20.1, 'goal': 20.3}, TRUE),
    ('ABS(.t.now - .t.goal) > 0.1', {'now': 20.2, 'goal': 20.3}, FALSE),
    ("ANY(LOWER(.t[*]) = 'urgent')", ['new', 'URGENT'], TRUE),
    ("ANY(LOWER(.t[*]) = 'urgent')", ['not urgent'], FALSE),
    ("ANY(EPOCH(.t[*]) > '2026-06-01')", ['2026-05-02', '2026-06-02'], TRUE),
    (BOXES, [{'w': '9 kg', 'k': 'Bag'}, {'w': '2 kg', 'k': 'Box'}], FALSE),
    (BOXES, [{'w': '9 kg', 'k': 'Bag'}, {'k': 'Box'}], UNKNOWN),
    (BOXES, [{'w': '2 kg', 'k': 'Bag'}, {'w': '9 kg', 'k': 'Box'}], TRUE),
    ("SPLIT_PART(.t, ';', 2) > 25", 'P3;027.5;ok', TRUE),
    ("SPLIT_PART(.t, ';', 2) > 25", 'P3;9.5;ok', FALSE),
    ("SPLIT_PART(.t, ';', 2) = ''", 'P3;;ok', TRUE),
    ("SPLIT_PART(.t, ';', 2) > '2026-06-01'", 'P3;2026-06-02T08:00:00Z', TRUE),
    ("SPLIT_PART(.t, ';', 2) > '2026-06-01'", 'P3;2026-05-02T08:00:00Z', FALSE),
    ("SPLIT_PART(.t, '.', 2) = '50'", '21.50', TRUE),
    ("SPLIT_PART(.t, '@', 2) <> 'spam'", 'root', UNKNOWN),
    ("SPLIT_PART(.t, '@', 2) IS NULL", 'root', TRUE),
    ("SPLIT_PART(.t, '@', -9223372036854775808) IS NULL", 'a@b', TRUE),
    ("LOWER(SPLIT_PART(.t, '@', 2)) = 'büro'", 'desk@BÜRO', TRUE),
    ("SPLIT_PART(LOWER(.t), 'x', 2) = 'ü'", 'aXÜxb', TRUE),
    ("SPLIT_PART(SPLIT_PART(UPPER(SPLIT_PART(.t, 'x', 2)), 'X', -1), 'A', 1) = 'Ü'", 'bxcXüabxd', TRUE),
    ("SPLIT_PART(LOWER(.t), 'x', 1) = ''", '', TRUE),
    ("NUMBER(SPLIT_PART(SPLIT_PART(.t, ' ', 2), '=', 2)) < 3.3", 'id=4 u=3.1V', TRUE),
    ('.t.abs = 1 AND abs IS NULL AND split_part IS NULL', {'abs': 1}, TRUE),
]

REFUSALS = [
    ("SPLIT_PART(.t, '@', 0) = 'a'", 'counts from 1, or from -1'),
    ("SPLIT_PART(.t, '@', 1.5) = 'a'", 'the number of the part'),
    ("SPLIT_PART(.t, '@', .n) = 'a'", 'the number of the part'),
    ("SPLIT_PART(.t, '@') = 'a'", 'the number of the part'),
    ("SPLIT_PART(.t, '', 1) = 'a'", 'a separator of one or more characters'),
    ('SPLIT_PART(.t, "@", 1) = \'a\'', 'in single quotes'),
    ("SPLIT_PART(.t + 1, '.', 1) = 'a'", 'takes a name, or a function that gives a text'),
    ("ABS('5') = 5", 'takes a name or a number'),
    ('ABS(.t, 2) = 5', 'takes nothing more'),
    ('ABS(ROUND(.t)) = 5', 'the functions are'),
    ("LOWER(UPPER(.t)) = 'a'", 'keep one of them'),
    ("LOWER(.t[*]) = 'a'", "ANY(LOWER(.list[*]) = 'a')"),
    ("ANY(.t[*] > '2026-06-01')", 'ANY(EPOCH(.list[*]) >'),
    ('ABS(' * 9 + '.t' + ')' * 9 + ' = 1', 'at most 8 deep'),
    ('SPLIT_PART(' * 8 + '.t' + ", 'a', 1)" * 8 + " > '2026-06-01'", 'a comparison with a time adds EPOCH'),
    (' OR '.join(f"LOWER(SPLIT_PART(.t, 'a', {n})) = 'b'" for n in range(1, 10)), 'at most 16'),
    (' OR '.join(f"SPLIT_PART(.t, 'ninebytes', {n}) = 'b'" for n in range(1, 10)), 'at most 16'),
]
# fmt: on


def refusal(condition):
    text, error = f'sql:{condition}'.encode(), ctypes.create_string_buffer(4096)
    assert library.sf_compile(schema, None, text, ctypes.c_size_t(len(text)), ctypes.byref(ctypes.c_void_p()), error)
    return error.raw.decode(errors='replace')


@pytest.mark.parametrize('condition, value, wanted', EXAMPLES)
def test_examples(condition, value, wanted):
    assert verdict(condition, value) == wanted


@pytest.mark.parametrize('condition, reason', REFUSALS)
def test_refusals_give_their_reason(condition, reason):
    assert verdict(condition, 'a') == REFUSED
    assert reason in refusal(condition)


def test_parts_are_those_of_python():
    """Texts of few letters are long enough for several pieces from the end, and have separators that overlap."""
    r = random.Random(SEED)
    for _ in range(50_000 if IS_LONG else 3000):
        separator = r.choice(['a', 'aa', 'ab', 'aba', 'aaa', 'abab', 'a' * 8, 'a' * 9, 'a' * 20, 'ab' * 20 + 'a', 'äa'])
        letters = r.choice([['a'], ['a', 'b'], ['a'] * 20 + ['b'], ['a'] + ['b'] * 100, [separator, 'a', 'ba']])
        text = ''.join(r.choices(letters, k=r.choice([0, 1, 5, 15, 16, 17, 129, 700])))
        parts = text.split(separator)
        n = r.choice([1, 2, r.randint(1, len(parts)), len(parts), len(parts) + 1]) * r.choice([1, -1])
        test = 'IS NULL' if abs(n) > len(parts) else f"= '{parts[n - 1 if n > 0 else n][:3000]}'"
        if len(test) < 3000:
            assert verdict(f"SPLIT_PART(.t, '{separator}', {n}) {test}", text) == TRUE, (text, separator, n)


def test_a_function_inside_any_reads_long_lists_up_to_the_limit():
    assert verdict("ANY(LOWER(.t[*]) = 'b')", ['A'] * 200_000 + ['B']) == TRUE
    assert verdict("ANY(LOWER(.t[*]) = 'b')", ['A'] * 300_000 + ['B']) == UNKNOWN


def test_the_console_and_the_manual_have_the_functions_of_the_table():
    def names(pattern, path):
        return set(re.findall('[A-Z][A-Z_]+', ' '.join(re.findall(pattern, (ROOT / path).read_text(), re.S))))

    table = set(re.findall('[A-Z][A-Z_]+', re.search('the functions are (.*?);', refusal('ROUND(.t) = 1'))[1]))
    assert {'LOWER', 'ANY'} < table
    assert names(r"label: '(\w+)\(", 'web/js/completion.js') == table
    assert names(r'\nFunctions\n(.*?)\n', 'docs/man/mosquitto-subscription-filter.7.scd') == table
    chapter = re.search(r'\n## Functions\n(.*?)\n## ', (ROOT / 'docs/reference/language.md').read_text(), re.S)[1]
    assert set(re.findall(r'`(\w+)`', ' '.join(re.findall('^### .*', chapter, re.M)))) == table


def test_the_tables_of_the_guide_show_each_way_to_a_value():
    rows = ''.join(re.findall(r'^\|.*', (ROOT / 'docs/guide/filters.md').read_text(), re.M))
    forms = 'SPLIT_PART(', 'NUMBER(SPLIT_PART(', 'ABS(', ' MOD ', '[].', '[json].', 'EXTRACT(', 'AT TIME ZONE'
    assert [form for form in forms if form not in rows] == []
