# SPDX-License-Identifier: BSD-3-Clause
"""sort_failures.py LOG…: sorts the failures in meson's JSON logs into new ones, and those that the last release has too.

A random test takes part by printing these comments before a result. tests/README.md has the rules.

    # history SEED ARGUMENTS    with TEST_SEED=SEED and these arguments, the test plays this history again
    # FAILED TEXT               one line for each thing that went wrong

The two lists go to stderr, and the number of old failures to stdout. The exit status is 1 if the run has failed.
"""

import json
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

import builds

MAX_OLD_PERCENT = 1
MAX_REPLAYS = 10  # some histories fail only now and then; once a failure is new, each gets one replay
REPLAY_TIMEOUT_S = 1800
SHOWN_CHARACTERS = 200

Test = dict[str, Any]  # a line of meson's log


class History(NamedTuple):
    seed: str
    arguments: str


class Case(NamedTuple):
    title: str
    has_passed: bool = False
    history: History | None = None
    faults: tuple[str, ...] = ()


def read_cases(output: str) -> Iterator[Case]:
    history, faults = None, []
    for line in output.splitlines():
        if found := re.match(r'# history (\d+) (.*)', line):
            history = History(*found.groups())
        elif line.startswith('# FAILED '):
            faults.append(line.removeprefix('# FAILED '))
        elif found := re.match(r'(ok|not ok)\b[ \d]*(?:- )?(.*)', line):
            yield Case(found[2], found[1] == 'ok', history, tuple(faults))
            history, faults = None, []


def cases_of(test: Test) -> list[Case]:
    """A failure outside the cases, such as a crash or a timeout, counts as one more case."""
    output = test.get('stdout', '')
    cases = list(read_cases(output))
    if any(word.startswith(('--seed', '--plugin')) for word in test['command']):
        # A fixed seed must pass, and TEST_PLUGIN cannot replace a module that the command names.
        cases = [case._replace(history=None) for case in cases]
    has_ended = test['returncode'] == 1 and test['result'] != 'TIMEOUT' and f'1..{len(cases)}' in output.splitlines()
    is_explained = has_ended and not all(case.has_passed for case in cases)
    if test['result'] not in ('OK', 'SKIP', 'EXPECTEDFAIL') and not is_explained:
        cases.append(Case(f'{test["result"]}, with exit status {test["returncode"]}'))
    return cases


def last_release() -> str:
    """Its module. The first call may build it, for the broker of build/."""
    prefix = (builds.ROOT / 'build/broker-prefix').read_text().strip()
    os.environ['MOSQUITTO'] = f'{prefix}/sbin/mosquitto'
    return builds.build(builds.last_release()).plugin


def faults_with(module: str, test: Test, history: History) -> set[str]:
    output = subprocess.run(
        test['command'] + shlex.split(history.arguments),
        env=os.environ | test['env'] | {'TEST_SEED': history.seed, 'TEST_PLUGIN': module},
        capture_output=True,
        encoding='utf-8',
        errors='replace',
        timeout=REPLAY_TIMEOUT_S,
        check=False,
    ).stdout
    return {fault for case in read_cases(output) if case.history == history for fault in case.faults}


def is_old(test: Test, case: Case, find_module: Callable[[], str], n_replays: int) -> bool:
    if not case.history or not case.faults:
        return False
    try:
        module = find_module()
        return any(set(case.faults) <= faults_with(module, test, case.history) for _ in range(n_replays))
    except (builds.MissingCommit, OSError, subprocess.TimeoutExpired) as error:
        print(f'The last release cannot repeat "{case.title}", so it counts as new: {error}', file=sys.stderr)
        return False


def describe(test: Test, case: Case) -> str:
    name = test['name'].split(' / ')[-1]
    lines = [f'  {name}: {case.title}', *(fault[:SHOWN_CHARACTERS] for fault in case.faults[:1])]
    if case.history:
        seed, arguments = case.history
        lines.append(f'TEST_LONG=1 TEST_SEED={seed} scripts/test {name} {shlex.quote(arguments)}')
    return '\n    '.join(lines)


def main(logs: list[str], find_module: Callable[[], str] = last_release) -> int:
    tests = [json.loads(line) for log in logs for line in Path(log).read_bytes().splitlines()]
    cases = [(test, case) for test in tests for case in cases_of(test)]
    old, new = [], []
    for test, case in cases:
        if not case.has_passed:
            n_replays = 1 if new else MAX_REPLAYS  # one new fault can fail hundreds of histories
            (old if is_old(test, case, find_module, n_replays) else new).append(describe(test, case))
    n_histories = sum(case.history is not None for _, case in cases)
    has_too_many = 100 * len(old) > MAX_OLD_PERCENT * n_histories
    heading = f'Failures that the last release has too: {len(old)} of {n_histories} random histories'
    if has_too_many:
        heading += f'. That is more than {MAX_OLD_PERCENT} %, and fails the run'
    print('', heading, *old, f'New failures: {len(new)}', *new, sep='\n', file=sys.stderr)
    print(len(old))
    return int(bool(new) or has_too_many)


if __name__ == '__main__':
    sys.exit(main(sys.argv[1:]))
