# SPDX-License-Identifier: BSD-3-Clause
"""NUMBER and NUMBER_COMMA in the shared library."""

import pytest
from test_times import REFUSED, TRUE, UNKNOWN, verdict

READABLE = [
    (21.5, 21.5),
    ('21.5', 21.5),
    ('20.6 ℃', 20.6),
    ('-43dBm', -43),
    ('93%', 93),
    (' +5 V ', 5),
    ('-  0.250kg', -0.25),
    ('+ 15,5 kg', 15.5),
    ('- 9223372036854775808', -(2**63)),
    ('120 seconds', 120),
    ('500,20', 500.2),
    ('0,125 A', 0.125),
    ('1234,567', 1234.567),
    ('1.250 W', 1.25),
    ('1.2 kW', 1.2),
    ('1e3 Pa', 1000),
    ('5 EUR', 5),
    ('4 m3/h', 4),
    ('7 m²', 7),
    ('12AB', 12),
    ('9.81 m/s2', 9.81),
    ('-1,2500', -1.25),
    ('1,2e3', 1200),
    ('5\u00a0V', 5),
    ('5 V\0', 5),
    ('9007199254740993 Wh', 9007199254740993),
    ('1' + '0' * 20 + ' J', 1e20),
    (' 1,5' + 'x' * 61 + '\r\n', 1.5),
    ('0' * 99 + '5', 5),
]
AMBIGUOUS = [('1,250', 1.25), ('2,950 V', 2.95), ('40,125 W', 40.125), ('-999,000', -999), ('- 1,250', -1.25)]
UNREADABLE = [
    '1.250,5',
    '1,250.5 W',
    '1 250 W',
    '2026-01-01',
    '12:30',
    '1.2.3',
    '1h 30min',
    '0xFF',
    '5-',
    '$5',
    '−5 V',
    'unavailable',
    '',
    None,
    True,
    [5],
    '1,250,000',
    '-0XF',
    '5,',
    ',5',
    '5 +',
    '5 m4',
    '5 A2',
    '5 m2x',
    '-',
    '- kg',
    '- - 5',
    '- 0x5',
    '1e999 W',
    '1,5' + 'x' * 62,
]


@pytest.mark.parametrize('value, number', READABLE)
def test_readable(value, number):
    for function in 'NUMBER', 'NUMBER_COMMA':
        assert verdict(f'{function}(.t) = {number}'.replace('e+', 'e'), value) == TRUE


@pytest.mark.parametrize('value', UNREADABLE)
def test_unreadable(value):
    assert verdict('NUMBER(.t) = 0', value) == verdict('NUMBER_COMMA(.t) = 0', value) == UNKNOWN


@pytest.mark.parametrize('value, number', AMBIGUOUS)
def test_only_number_comma_reads_three_decimals(value, number):
    assert verdict('NUMBER(.t) = 0', value) == UNKNOWN
    assert verdict(f'number_comma(.t) = {number} AND number_comma IS NULL', value) == TRUE


def test_it_is_a_function_like_the_others():
    assert verdict('number(.t) * 2 = 10 AND number IS NULL AND NUMBER(.missing) IS NULL', '5 V') == TRUE
    for call in 'NUMBER(.t[*])', 'NUMBER(FLOOR(.t))', "NUMBER('5')":
        assert verdict(f'{call} > 1', 5) == REFUSED
