# SPDX-License-Identifier: BSD-3-Clause
"""What get: delivers of random messages, compared with what Python's own reader of JSON finds: the characters of the payload.

values.py FILTER        compares mosquitto_filter grep
values.py --list N      prints N payloads for the test of the broker; after each, what get:.a and get:.a,.b[0],.c deliver,
                        in hexadecimal (-: nothing arrives)

TEST_SEED=<number> TEST_LONG=1 scripts/test throttle-values
"""

import json
import random
import subprocess
import sys
from collections.abc import Iterator

from seed import IS_LONG, SEED

Step = str | int
Field = list[Step]

NAMES = ['a', 'b', 'c', 'd e', 'é']
NUMBERS = ['0', '-0', '21.50', '1E+5', '-1.5e-07', '18446744073709551617', '0.1000000000000000055', 'NaN', '-Infinity']
# fmt: off
LETTERS = [
    'a', 'é', '°', '😀', ' ', '/', '&', '\\/', '\\"', '\\\\', '\\n', '\\t', '\\u00e9', '\\ud83d\\ude00', '{', '}', ',',
    ':', '[1]',
]
# fmt: on


# ---- the reader ----


def skip(text: str, at: int) -> int:
    while text[at] in ' \t\r\n':
        at += 1
    return at


def members(text: str, at: int) -> Iterator[tuple[Step, int]]:
    """The name or number of each member of the object or array that begins here, and where its value begins."""
    is_object, number = text[at] == '{', 0
    at = skip(text, at + 1)
    while text[at] not in '}]':
        name: Step = number
        if is_object:
            name, at = json.JSONDecoder().raw_decode(text, at)
            at = skip(text, skip(text, at) + 1)
        yield name, at
        at = skip(text, json.JSONDecoder().raw_decode(text, at)[1])
        at = skip(text, at + 1) if text[at] == ',' else at
        number += 1


def find(text: str, field: Field) -> str:
    """The characters of a value; null if there is none."""
    at = skip(text, 0)
    for step in field:
        places = dict(members(text, at)) if text[at] in '{[' else {}
        if step not in places:
            return 'null'
        at = places[step]
    return text[at : json.JSONDecoder().raw_decode(text, at)[1]]


def text_of(value: str) -> str:
    if json.loads(value) in ([], {}):
        return value[0] + value[-1]
    return str(json.loads(value)) if value[0] == '"' else value


def deliver(text: str, fields: list[Field]) -> str | None:
    try:
        json.loads(text)
    except ValueError:
        return text
    found = {str(field[-1]): value for field in fields if (value := find(text, field)) != 'null'}
    if len(fields) == 1:
        return next(map(text_of, found.values()), None)
    values = (
        f'{json.dumps(name, ensure_ascii=False)}:{"null" if value[-1] in "Ny" else value}'
        for name, value in found.items()
    )
    return '{' + ','.join(values) + '}' if found else None


# ---- random messages ----


def choose_value(choose: random.Random, depth: int) -> str:
    kind = choose.randrange(4 if depth == 0 else 7)
    if kind == 0:
        return choose.choice(NUMBERS)
    if kind == 1:
        return choose.choice(['true', 'false', 'null'])
    if kind <= 3:
        return '"' + ''.join(choose.choices(LETTERS, k=choose.randrange(12))) + '"'
    blank = choose.choice(['', '', ' ', '\t '])
    if kind == 4:
        return '[' + f'{blank},'.join(choose_value(choose, depth - 1) for _ in range(choose.randrange(4))) + blank + ']'
    return choose_object(choose, depth - 1, blank)


def choose_object(choose: random.Random, depth: int, blank: str) -> str:
    names = choose.sample(NAMES, choose.randint(2, len(NAMES)))
    texts = [json.dumps(name, ensure_ascii=choose.random() < 0.5) for name in names]
    return (
        '{'
        + blank
        + f',{blank}'.join(f'{text}{blank}:{blank}{choose_value(choose, depth)}' for text in texts)
        + blank
        + '}'
    )


def choose_payload(choose: random.Random) -> str:
    text = choose_object(choose, 3, choose.choice(['', ' ']))
    return text if choose.random() < 0.98 else text[: choose.randint(1, len(text))]


def choose_fields(choose: random.Random) -> list[Field]:
    fields: dict[Step, Field] = {}
    for _ in range(choose.choice([1, 1, 2, 3])):
        rest: list[Step] = choose.choices([*NAMES, 0, 1], k=choose.choice([0, 0, 1, 2]))
        field = [choose.choice(NAMES), *rest]
        fields[str(field[-1])] = field
    return list(fields.values())


def write_fields(fields: list[Field]) -> str:
    texts = (
        ''.join(f'[{step}]' if isinstance(step, int) else '.' + step.replace(' ', '%20') for step in field)
        for field in fields
    )
    return 'get:' + ','.join(texts)


# ---- the comparison ----


def compare(program: str, choose: random.Random, n: int) -> str | None:
    """Compare n messages with one filter. Returns what is wrong."""
    fields = choose_fields(choose)
    payloads = [choose_payload(choose) for _ in range(n)]
    log = ''.join(
        json.dumps({'topic': 't', 'mid': number, 'payload': payload}) + '\n' for number, payload in enumerate(payloads)
    )
    run = subprocess.run(
        [program, 'grep', write_fields(fields)], input=log, capture_output=True, encoding='utf-8', check=False
    )
    arrived = {line['mid']: line['payload'] for line in map(json.loads, run.stdout.splitlines())}
    for number, payload in enumerate(payloads):
        expected = deliver(payload, fields)
        if arrived.get(number) != expected:
            return f'{write_fields(fields)} of {payload}\n# expected {expected!r}\n# arrived  {arrived.get(number)!r}\n# {run.stderr}'
    return None


def main() -> None:
    choose = random.Random(SEED)
    if sys.argv[1] == '--list':
        for payload in (choose_payload(choose) for _ in range(int(sys.argv[2]))):
            values = deliver(payload, [['a']]), deliver(payload, [['a'], ['b', 0], ['c']])
            print(payload, *('-' if value is None else value.encode().hex() for value in values), sep='\n')
        return
    n = 100_000 if IS_LONG else 5_000
    print(f'# seed {SEED}\n1..1')
    for _ in range(n // 500):
        if wrong := compare(sys.argv[1], choose, 500):
            print(f'not ok 1 - {wrong}')
            sys.exit(1)
    print(f'ok 1 - {n} messages')


if __name__ == '__main__':
    main()
