# SPDX-License-Identifier: BSD-3-Clause
"""Delivery options on random nested payloads, compared with a model: [key:value], equal names in get:, except: and partial.

TEST_SEED=<number> TEST_LONG=1 scripts/test cli-nested_fields
"""

import json
import random
import subprocess
import sys
from collections import Counter
from collections.abc import Callable
from typing import Any

from seed import IS_LONG, SEED

Step = str | int | tuple[str, str]  # a name, an index, or [key:value]
Path = tuple[Step, ...]
Case = tuple[str, list[Any], list[Any]]  # a filter, payloads, and those that arrive

NAMES = ['a', 'b', 'n']
SCALARS = [1, 2, 'x', 'y', True, None]
STEPS: list[Step] = [*NAMES, *NAMES, 0, 1, ('n', 'x'), ('n', 'y'), ('a', '1')]


# ---- the model ----


def items(value: Any) -> list[tuple[Any, Any]]:
    if isinstance(value, dict):
        return list(value.items())
    return list(enumerate(value)) if isinstance(value, list) else []


def as_text(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value)


def locate(value: Any, path: Path) -> tuple[Path, Any]:
    """The names and indexes that lead to a field, and its value. Empty if it is missing."""
    place: Path = ()
    for step in path:
        if isinstance(step, tuple):
            found = [
                (key, item)
                for key, item in items(value)
                if isinstance(item, dict) and as_text(item.get(step[0])) == step[1]
            ]
        else:
            found = [(key, item) for key, item in items(value) if key == step]
        if not found:
            return (), None
        key, value = found[-1]
        place += (key,)
    return place, value


def names_of(paths: list[Path]) -> list[str] | None:
    """None: they cannot be told apart."""
    words = [[step[1] if isinstance(step, tuple) else str(step) for step in path] for path in paths]
    lengths = [1] * len(paths)
    while True:
        names = ['_'.join(steps[-n:]) for steps, n in zip(words, lengths)]
        counts = Counter(names)
        longer = [min(n + (counts[name] > 1), len(steps)) for name, steps, n in zip(names, words, lengths)]
        if longer == lengths:
            return names if len(counts) == len(names) else None
        lengths = longer


def without(value: Any, ignored: list[Path], place: Path = ()) -> Any:
    """The other elements of a list move up."""
    rest = {key: without(item, ignored, (*place, key)) for key, item in items(value) if (*place, key) not in ignored}
    return rest if isinstance(value, dict) else list(rest.values()) if isinstance(value, list) else value


def contents(value: Any, place: Path = ()) -> set[tuple[Path, str]]:
    """Members have no order."""
    if not isinstance(value, (dict, list)):
        return {(place, as_text(value))}
    return {(place, type(value).__name__)}.union(*(contents(item, (*place, key)) for key, item in items(value)))


def shape(value: Any) -> set[Path]:
    return {tuple(step for step in place if isinstance(step, str)) for place, _ in contents(value)}


# ---- random cases ----


def choose_value(choose: random.Random, depth: int) -> Any:
    if depth == 0 or choose.random() < 0.3:
        return choose.choice(SCALARS)
    if choose.random() < 0.3:
        return [choose_value(choose, depth - 1) for _ in range(choose.randrange(4))]
    if choose.random() < 0.3:
        return [{'n': choose.choice('xy'), 'a': choose.choice(SCALARS)} for _ in range(3)]
    return choose_object(choose, depth - 1)


def choose_object(choose: random.Random, depth: int) -> dict[str, Any]:
    return {name: choose_value(choose, depth) for name in choose.sample(NAMES, choose.randint(1, 3))}


def vary(choose: random.Random, value: Any) -> Any:
    """A copy with its members in another order, and now and then another or a missing value."""
    if isinstance(value, dict):
        return {
            key: vary(choose, item) for key, item in choose.sample(items(value), len(value)) if choose.random() < 0.98
        }
    if isinstance(value, list):
        return [vary(choose, item) for item in value]
    return value if choose.random() < 0.9 else choose.choice(SCALARS)


def choose_series(choose: random.Random, n: int) -> list[Any]:
    first = choose_object(choose, 3)
    return [vary(choose, first) for _ in range(n)]


def choose_paths(choose: random.Random, payload: Any) -> list[Path]:
    """Those that the payload has come first."""
    paths = dict.fromkeys(tuple(choose.choices(STEPS, k=choose.randint(1, 3))) for _ in range(60))
    return sorted(paths, key=lambda path: not locate(payload, path)[0])[: choose.randint(2, 5)]


def write_step(step: Step) -> str:
    if isinstance(step, tuple):
        return f'[{step[0]}:{step[1]}]'
    return f'[{step}]' if isinstance(step, int) else '.' + step


def write_paths(paths: list[Path]) -> str:
    return ','.join(''.join(map(write_step, path)) for path in paths)


def case_of_get(choose: random.Random) -> Case:
    payloads = choose_series(choose, 20)
    paths = choose_paths(choose, payloads[0])
    names = names_of(paths) or []  # the filter is refused, so nothing arrives
    objects = [
        {name: value for name, path in zip(names, paths) if (value := locate(payload, path)[1]) is not None}
        for payload in payloads
    ]
    return 'get:' + write_paths(paths), payloads, [values for values in objects if values]


def case_of_except(choose: random.Random) -> Case:
    payloads = choose_series(choose, 40)
    paths = choose_paths(choose, payloads[0])
    seen = [contents(without(payload, [locate(payload, path)[0] for path in paths])) for payload in payloads]
    return (
        'changed&except:' + write_paths(paths),
        payloads,
        [payload for i, payload in enumerate(payloads) if i == 0 or seen[i] != seen[i - 1]],
    )


def case_of_partial(choose: random.Random) -> Case:
    payloads = choose_series(choose, 16)
    shapes = [shape(payload) for payload in payloads]
    return (
        'every:1m&partial',
        payloads,
        [payload for i, payload in enumerate(payloads) if i == 0 or shapes[i] not in shapes[i + 1 :]],
    )


# ---- the comparison ----


def compare(program: str, case: Case) -> str | None:
    """Returns what is wrong."""
    text, payloads, expected = case
    log = ''.join(
        json.dumps({'tst': '2026-01-01T00:00:00Z', 'topic': 't', 'payload': json.dumps(payload)}) + '\n'
        for payload in payloads
    )
    run = subprocess.run([program, 'grep', text], input=log, capture_output=True, encoding='utf-8', check=False)
    arrived = [json.loads(json.loads(line)['payload']) for line in run.stdout.splitlines()]
    if json.dumps(arrived) == json.dumps(expected):
        return None
    return f'{text} of {payloads}\n# expected {expected}\n# arrived  {arrived}\n# {run.stderr}'


def main() -> int:
    choose = random.Random(SEED)
    kinds: list[Callable[[random.Random], Case]] = [case_of_get, case_of_except, case_of_partial]
    print(f'# seed {SEED}\n1..{len(kinds)}')
    status = 0
    for number, kind in enumerate(kinds, 1):
        wrong = next(filter(None, (compare(sys.argv[1], kind(choose)) for _ in range(2000 if IS_LONG else 100))), None)
        print(f'not ok {number} - {wrong}' if wrong else f'ok {number} - {kind.__name__}')
        status |= wrong is not None
    return status


if __name__ == '__main__':
    sys.exit(main())
