# SPDX-License-Identifier: BSD-3-Clause
"""mosquitto_filter grep with options, compared with the model on random logs.

    TEST_SEED=<number> TEST_LONG=1 meson test -C build --no-rebuild -v throttle-model
"""
import json
import os
import random
import subprocess
import sys
from datetime import datetime, timedelta, timezone
from typing import Any

from model import Message, Options, Value, number_of, replay

START = datetime(2026, 1, 1, tzinfo=timezone.utc)
EXPRESSIONS = ['', '.t>20', '.s=on', '.s!=on']
# As they stand in the payload: devices write one number in several ways.
VALUES = {
    '.t': ['0', '18', '19.5', '20', '20.5', '20.50', '2.05e1', '"20.5"', ' 21', '22.5', 'null', 'NaN', '9999999999999999999', '99999999999999999999'],
    '.s': ['"on"', '"off"', '"\\u006fn"', '""', 'false', '"False"', '0', '0.0', '[]', '"null"', 'null',
           '"a text of many letters"', '"a text of many digits"'],
    '.x': ['1', '2', '"a"', '"1"', '{"a":1}', '{"a": 1}'],
    '.id': ['"p"', '"q"', 'null'],
}
PROPERTIES = {'room': ['1', '1.0', '', 'null', 'hall']}
OTHER_PAYLOADS = ['ON', '', '21.5', '[1]', '[{"a":1}]', '[{"a":1},{"a":2}]']
LIST_NOTE = 'mosquitto_filter: note: .s is a list, and is compared as one text; for its elements write .s[*]\n'


def choose_fields(choose: random.Random) -> tuple[str, ...]:
    return tuple(sorted(choose.sample(['.t', '.s', '.x', 'room'], choose.randint(1, 2))))


def choose_paths(choose: random.Random) -> tuple[str, ...]:
    """Mostly many, so that the other fields are often equal."""
    return tuple(choose.sample(list(VALUES), choose.choice([0, 0, 0, 2, 3, 3])))


def choose_per(choose: random.Random) -> tuple[str, ...]:
    return choose.choice([(), (), ('.id',), ('$topic', '.id'), ('.s', 'room')])


def choose_get(choose: random.Random) -> tuple[str, ...]:
    return choose.choice([(), (), ('.t',), ('room',)])  # values.py compares several


def choose_paced(choose: random.Random) -> Options:
    has_every, has_changed = choose.choice([(True, False), (False, True), (True, True)])
    changed = choose.choice([(), choose_fields(choose)]) if has_changed else None
    excepted = choose_paths(choose) if changed == () else ()
    return Options(
        excepted=excepted,
        only=choose_paths(choose) if has_every else (),
        partial=has_every and choose.random() < 0.4,
        percent=choose.choice([0, 0, 2.5, 10]) if changed else 0,
        every=choose.randint(1, 30) if has_every else 0,
        changed=changed,
        by=choose.choice([0, 0.5, 2]) if changed else 0,
        refresh=choose.choice([0, choose.randint(1, 60)]) if has_changed else 0,
        unless=choose.choice([(), choose_fields(choose)]),
        unless_changed=choose.choice([(), choose_fields(choose)]),
        per=choose_per(choose),
        get=() if excepted else choose_get(choose))


def choose_options(choose: random.Random) -> Options:
    kind = choose.randrange(5)
    if kind == 0 and choose.random() < 0.3:
        return Options(becomes=0, by=choose.choice([0.5, 2]), threshold=('.t', 20), per=choose_per(choose))
    if kind == 0:
        return Options(becomes=choose.choice([0, choose.randint(1, 20)]), per=choose_per(choose), get=choose_get(choose))
    return Options(silent=choose.randint(1, 30), per=choose_per(choose), get=choose_get(choose)) if kind == 1 else choose_paced(choose)


def write_filter(options: Options, expression: str, choose: random.Random) -> str:
    words = [expression] if expression else []
    if options.every:
        words.append(f'every:{options.every}s')
    if options.changed is not None:
        words.append('changed' + (':' + ','.join(options.changed) if options.changed else ''))
    if options.becomes is not None:
        words.append('becomes' + (f':{options.becomes}s' if options.becomes else ''))
    if options.silent:
        words.append(f'silent:{options.silent}s')
    if options.by:
        words.append(f'by:{options.by}')
    if options.refresh:
        words.append(f'refresh:{options.refresh}s')
    if options.percent:
        words.append(f'by:{options.percent}%')
    if options.partial:
        words.append('partial')
    lists = {'unless': options.unless, 'unless:changed': options.unless_changed, 'per': options.per, 'get': options.get,
             'except': options.excepted, 'only': options.only}
    words += [f'{name}:' + ','.join(fields) for name, fields in lists.items() if fields]
    choose.shuffle(words)
    return '&'.join(words)


def read_value(text: str) -> Value:
    value: Value = json.loads(text) if text[0] in '"n' else text.strip()
    return value


def choose_values(choose: random.Random, values: dict[str, list[str]]) -> dict[str, str]:
    names = choose.sample(list(values), len(values))
    return {name: choose.choice(values[name]) for name in names if choose.random() < 0.7}


def judge(expression: str, fields: dict[str, Value]) -> bool | None:
    if expression == '':
        return True
    if expression in ('.s=on', '.s!=on'):
        return (fields['.s'] == 'on') == (expression == '.s=on') if fields.get('.s') is not None else None
    number = number_of(fields.get('.t'))
    return None if number is None else number > 20


def choose_message(choose: random.Random, expression: str, number: int, at: float) -> tuple[Message, dict[str, str]]:
    """A message and its User Properties."""
    values = choose_values(choose, VALUES) if choose.random() < 0.95 else {}
    properties = choose_values(choose, PROPERTIES)
    is_readable = not values or choose.random() < 0.97
    text = '{' + ','.join(f'"{name[1:]}":{value}' for name, value in values.items()) + ('}' if is_readable else '')
    fields = {name: read_value(value) for name, value in values.items()} if is_readable else {}
    payload = text if values else choose.choice(OTHER_PAYLOADS)
    topic = choose.choice(['a', 'b'])
    return Message(number, at, topic, payload, is_readable, fields | properties, judge(expression, fields)), properties


def choose_log(choose: random.Random, expression: str) -> tuple[list[Message], str]:
    """All times end in different milliseconds, so nothing is due in the moment of a message."""
    at = 0.0
    messages, lines = [], []
    for number in range(choose.randint(1, 60)):
        at += choose.choice([0, 1, 1, 2, 5, 12, 40]) + 0.001
        message, properties = choose_message(choose, expression, number, at)
        messages.append(message)
        time = START + timedelta(seconds=round(at, 3))
        lines.append(json.dumps({
            'tst': time.strftime('%Y-%m-%dT%H:%M:%S.%f+0000'), 'topic': message.topic, 'mid': number,
            'properties': {'user-properties': [{name: value} for name, value in properties.items()]}, 'payload': message.payload}))
    return messages, '\n'.join(lines) + '\n'


def read_result(text: str) -> list[tuple[int, bool]]:
    result = []
    for line in text.splitlines():
        message: dict[str, Any] = json.loads(line)
        result.append((message['mid'], 'silent' in json.dumps(message.get('properties', {}))))
    return result


def main() -> None:
    program = sys.argv[1]
    is_long = os.environ.get('TEST_LONG', '0') not in ('', '0')
    seed = int(os.environ.get('TEST_SEED', random.SystemRandom().randrange(1 << 31) if is_long else 1))
    print(f'# seed {seed}')
    choose = random.Random(seed)
    n = 5000 if is_long else 600
    for i in range(n):
        options = choose_options(choose)
        expression = choose.choice(EXPRESSIONS[1:] if options.becomes is not None and not options.per else EXPRESSIONS)
        expression = '.t>20' if options.threshold[0] else expression
        text = write_filter(options, expression, choose)
        messages, log = choose_log(choose, expression)
        run = subprocess.run([program, 'grep', text], input=log, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, check=False)
        got, expected = read_result(run.stdout), replay(options, messages)
        is_quiet = run.stderr in ('', LIST_NOTE)
        if got != expected or not is_quiet:
            print(f'not ok 1 - log {i}: {text}\n{log}# expected {expected}\n# got      {got}\n# {run.stderr}\n1..1')
            sys.exit(1)
    print(f'ok 1 - {n} logs\n1..1')


if __name__ == '__main__':
    main()
