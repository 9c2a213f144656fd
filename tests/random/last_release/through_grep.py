# SPDX-License-Identifier: BSD-3-Clause
"""Gives the same filters and logs to `grep` of two builds. Compares standard output and exit status."""

import json
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta
from itertools import combinations, product
from random import Random
from typing import NamedTuple

import compare
from builds import Build
from conditions import comparisons
from difference import REFUSED, Difference, Effect

MATCH, NO_MATCH, BAD_FILTER = range(3)  # exit status
BAD_INPUT = 65


class Output(NamedTuple):
    status: int
    lines: list[str]
    is_refused: bool  # the filter, or the whole log because of the flags

    def __str__(self) -> str:
        if self.is_refused:
            return REFUSED
        return ' | '.join(self.lines + [f'exit {self.status}'] * (self.status != 0))


def grep(build: Build, *arguments: str, log: str = '') -> Output:
    done = subprocess.run(
        [build.tool, 'grep', *arguments],
        input=log,
        capture_output=True,
        encoding='utf-8',
        errors='replace',
        check=False,
    )
    names_columns = any(argument.endswith('-column') for argument in arguments)
    is_refused = done.returncode == BAD_FILTER or (names_columns and done.returncode == BAD_INPUT and not done.stdout)
    return Output(done.returncode, done.stdout.splitlines(), is_refused)


def effect_of_counts(before: int, after: int) -> Effect:
    if before == after:
        return 'other'
    return 'more' if after > before else 'fewer'


def effect_of(before: Output, after: Output) -> Effect:
    if before.is_refused != after.is_refused:
        return 'accepted' if before.is_refused else 'refused'
    return effect_of_counts(len(before.lines), len(after.lines))


class Grep(NamedTuple):
    filter: str
    lines: list[str]
    flags: tuple[str, ...] = ()

    def run(self, build: Build) -> Output:
        return grep(build, *self.flags, self.filter, log=''.join(line + '\n' for line in self.lines))

    def result(self, build: Build) -> str:
        return str(self.run(build))

    def differences(self, old: Build, new: Build, situation: str) -> Iterator[Difference]:
        before, after = self.run(old), self.run(new)
        if before != after:
            yield Difference(
                'grep',
                self.filter,
                situation,
                effect_of(before, after),
                [*self.lines, f'before: {before}', f'after:  {after}'],
            )


class Jsonl(NamedTuple):
    """An example for `match --jsonl`."""

    line: str

    def result(self, build: Build) -> str:
        return subprocess.check_output([build.tool, 'match', '--jsonl'], input=self.line, encoding='utf-8').strip()


def record(at_ms: int, topic: str, payload: str, properties: dict[str, str], retain: bool = False) -> str:
    """As mosquitto_sub -F %j prints it."""
    return json.dumps(
        {
            'tst': (compare.START + timedelta(milliseconds=at_ms)).strftime('%Y-%m-%dT%H:%M:%S.%f+0000'),
            'topic': topic,
            'retain': retain,
            'properties': {'user-properties': [{name: value} for name, value in properties.items()]},
            'payload': payload,
        },
        separators=(',', ':'),
    )


# ---- histories with odd values ----

N_HISTORIES = 500  # in a log
N_RANDOM_FILTERS = 120
MAX_PAYLOAD_BYTES = 100
EMPTY_RETAINED = '(empty and retained)'
ORDINARY = {
    '.t': ['0', '19', '20.5', '25'],
    '.s': ['"on"', '"off"', 'true', 'false', '0'],
    '.x': ['1', '1', '2'],
    '.id': ['"p"', '"q"'],
    'room': ['1', '1', 'hall'],
    '$payload': ['0', '1', '25', 'on', 'off'],
}
# fmt: off
ODD_WORDS = [
    'null', 'nan', 'NaN', 'unavailable', 'Unknown', 'None', 'error', '', 'False', 'ON', '1.0', '-0', '1e999', ' 25',
    '20,5',
]
ODD_IN_JSON = [
    'null', 'NaN', '-Infinity', '1.0', '99999999999999999999', '[]', '[1]', '[null]', '{}',
    *map(json.dumps, ['1', *ODD_WORDS]),
]
# fmt: on
ODD = {
    '.t': ODD_IN_JSON,
    '.s': ODD_IN_JSON,
    '.x': ODD_IN_JSON,
    '.id': ['null', '""', '1', '[]', '"unknown"'],
    'room': ODD_WORDS,
    '$payload': [
        *ODD_WORDS,
        EMPTY_RETAINED,
        '{"t":25,"x":1',
        '[{"t":25}]',
        '{"t":25,"x":1,"id":"p","long":"' + 'x' * MAX_PAYLOAD_BYTES + '"}',
    ],
}
# The text, the field that it reads, and its kind as in tests/common/throttle/conditions.py.
COMPARISONS = [
    ('.t=0', '.t', 'number'),
    ('.t!=0', '.t', 'number'),
    ('.s=true', '.s', 'truth'),
    ('.t<20', '.t', 'order'),
    ('sql:BIT(.x, 0) = 1', '.x', 'order'),
    ('.x[*]=1', '.x', 'number'),
    ('room=1', 'room', 'number'),
    ('room=hall', 'room', 'string'),
    ('$payload=0', '$payload', 'number'),
    ('$payload!=1', '$payload', 'number'),
    ('$payload<5', '$payload', 'order'),
    ('$payload=on', '$payload', 'string'),
    *((c.text, c.field, c.kind) for c in compare.CLAUSES),
    *(('sql:' + c.text, c.field, c.kind) for c in compare.SQL),
]
BEFORE_A_COMPARISON = ['', 'becomes&', 'becomes:10s&', 'silent:10s&', 'becomes:10s&per:.id,$topic[0]&', 'changed:{}&']


class Filter(NamedTuple):
    text: str
    comparisons: set[tuple[str, str]]  # their fields and kinds
    get: tuple[str, ...] = ()


class History(NamedTuple):
    """A few messages, in which one field sometimes has one odd value. All histories are in one log, and share no state."""

    field: str
    odd: str
    lines: list[str]
    always_sent: set[str]  # the fields that have a readable value in each message

    def situation(self, filter_: Filter) -> str:
        kinds = sorted(kind for field, kind in filter_.comparisons if field == self.field)
        text = f'{self.field} is {self.odd or "empty"}, compared as {" and ".join(kinds) or "nothing"}'
        return text + ', and get: lacks a field' * (not self.always_sent >= set(filter_.get))


def choose_history(random: Random, number: int, field: str, odd: str) -> History:
    at_ms = number * 1_000_000  # by then, all timers of the history before have ended
    is_bare = field == '$payload' and random.random() < 0.7
    values = {name: random.choice(choices) for name, choices in ORDINARY.items()}
    lines = []
    always_sent = set(ORDINARY)
    for _ in range(random.randint(2, 6)):
        at_ms += random.choice([1, 1, 3, 12, 40]) * 1000 + 1  # no two timers end together
        values |= {name: random.choice(choices) for name, choices in ORDINARY.items() if random.random() < 0.3}
        sent = {
            name: value for name, value in values.items() if random.random() < 0.9 and (name != '$payload' or is_bare)
        }
        if random.random() < 0.4:
            sent[field] = odd
        payload = sent.get(
            '$payload', '{' + ','.join(f'"{name[1:]}":{value}' for name, value in sent.items() if name[0] == '.') + '}'
        )
        properties = {name: value for name, value in sent.items() if name == 'room'}
        fields = properties if '$payload' in sent else sent
        always_sent &= {name for name, value in fields.items() if value != 'null'}
        topic = f'{number}/{random.choice("aaaaab")}'
        lines.append(record(at_ms, topic, payload.replace(EMPTY_RETAINED, ''), properties, payload == EMPTY_RETAINED))
    return History(field, odd, lines, always_sent)


def choose_filter(random: Random) -> Filter:
    options = compare.choose_options(random)
    options = replace(
        options,
        expression=compare.choose_expression(random, options),
        per=options.per and tuple(dict.fromkeys([*options.per, '$topic[0]'])),
    )
    return Filter(
        compare.write_filter(options, random),
        {(c.field, c.kind) for _, c, _ in comparisons(options.expression)},
        options.get,
    )


def by_history(output: Output) -> dict[int, list[str]]:
    lines = defaultdict(list)
    for line in output.lines:
        lines[int(line.partition('"topic":"')[2].partition('/')[0])].append(line)
    return lines


def explain(filter_: Filter, histories: list[History], before: Output, after: Output) -> Iterator[Difference]:
    old, new = by_history(before), by_history(after)
    if old == new or not {before.status, after.status} <= {MATCH, NO_MATCH}:
        yield Difference(
            'grep',
            filter_.text,
            'the whole log',
            effect_of(before, after),
            [f'exit {before.status} before, {after.status} after'],
        )
        return
    for number in sorted(old.keys() | new.keys()):
        if old[number] != new[number]:
            history = histories[number]
            details = [*history.lines, 'before:', *old[number], 'after:', *new[number]]
            yield Difference(
                'grep',
                filter_.text,
                history.situation(filter_),
                effect_of_counts(len(old[number]), len(new[number])),
                details,
            )


def replay(old: Build, new: Build, filters: list[Filter], histories: list[History]) -> Iterator[Difference]:
    with tempfile.NamedTemporaryFile('w', prefix='subfilter-log-') as log:
        print(*(line for history in histories for line in history.lines), sep='\n', file=log, flush=True)
        for filter_ in filters:
            before, after = (
                grep(build, '--max-payload-bytes', str(MAX_PAYLOAD_BYTES), filter_.text, log.name)
                for build in (old, new)
            )
            if before != after:
                yield from explain(filter_, histories, before, after)


def choose_histories(random: Random, fields: list[str]) -> list[History]:
    odds = [(field, odd) for field in fields for odd in ODD[field]]
    return [choose_history(random, number, *odds[number % len(odds)]) for number in range(N_HISTORIES)]


def odd_values(old: Build, new: Build, random: Random) -> Iterator[Difference]:
    """Each comparison with the odd values of its field; then random filters with all odd values."""
    for field in ODD:
        filters = [
            Filter(options.format(field) + text, {(field, kind)})
            for options in BEFORE_A_COMPARISON
            for text, read, kind in COMPARISONS
            if read == field
        ]
        yield from replay(old, new, filters, choose_histories(random, [field]))
    filters = []
    while len(filters) < N_RANDOM_FILTERS:
        filter_ = choose_filter(random)
        if grep(old, filter_.text).status != BAD_FILTER:  # the generator knows today's options
            filters.append(filter_)
    yield from replay(old, new, filters, choose_histories(random, list(ODD)))


# ---- the words of the language ----

# fmt: off
OPTIONS = [
    'every:10s', 'changed', 'changed:.t', 'becomes', 'becomes:10s', 'silent:10s', 'by:2', 'except:.t', 'only:.t',
    'partial', 'refresh:10s', 'unless:.s', 'unless:changed:.s', 'per:.s', 'per:$topic[0]', 'get:.t', 'get:.',
    'skip:first', 'mean:.t', 'min:.t', 'max:.t', 'avg:.t', '$topic[0]=a', 'spike:.t:5', 'cooldown:10s',
    'resolve', 'while', 'where:.s=0',
]
# fmt: on
WORDS = sorted(
    {word for option in OPTIONS for word in option.split(':') if word.isalpha()} | {'average', 'sum', 'topic'}
)
# fmt: off
AS_NAMES = [
    '{}=1', '{}!=2', '{}:temp>5', '{}:first=1', '{}:.t=1', '.{}=1', 'x=1&{}=1', 'every:10s&{}=1', 'every:10s&{}:temp>5',
    'becomes&{}=1', 'becomes&{}:first=1', 'changed:{}', 'every:10s&per:{}', 'get:{}', 'sql:{} = 1', 'sql:"{}:temp" > 5',
    'sql:x = 1 && {}', 'sql:x = 1 && {} = 1', 'every:10s&sql:x = 1 && {}', 'tag:{}', 'tag:a || {}',
]
# fmt: on


def log_with_names(word: str) -> list[str]:
    names = [word, word + ':temp', word + ':first', word + ':.t', 'x']
    return [
        record(
            at_s * 1001,
            'a/b',
            f'{{"t":{18 + value},"s":0,"{word}":{value}}}',
            {name: str(value) for name in names} | {'TAGS': word},
        )
        for at_s, value in [(0, 1), (2, 9), (4, 6), (20, 6), (22, 1), (24, 2), (50, 1)]
    ]


def words(old: Build, new: Build, _: Random) -> Iterator[Difference]:
    """A new option takes no name away from User Properties and fields. Each pair of options keeps its meaning."""
    for word, form in product(WORDS, AS_NAMES):
        yield from Grep(form.format(word), log_with_names(word)).differences(old, new, f'{word} is a name')
    log = log_with_names('a')
    for options in [*combinations(OPTIONS, 1), *combinations(OPTIONS, 2)]:
        yield from Grep('&'.join([*options, '.t>20']), log).differences(old, new, 'options')
