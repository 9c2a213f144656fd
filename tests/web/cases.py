# SPDX-License-Identifier: BSD-3-Clause
"""Runs the functions test_… of a module, or those that the arguments name, and prints TAP."""

import re
import sys
import traceback
from collections.abc import Callable
from typing import Any

to_close: list[Callable[[], object]] = []  # at the end of a case, the last one first


def check(value: object, what: object) -> None:
    if not value:
        raise AssertionError(what)


def run(case: Callable[[], None], finish: Callable[[], object]) -> bool:
    try:
        case()
        finish()
        return True
    except Exception:  # whatever it is, the next case can run
        print(re.sub('^', '# ', traceback.format_exc(), flags=re.MULTILINE))
        return False
    finally:
        while to_close:
            to_close.pop()()


def run_cases(
    names: dict[str, Any],
    missing: list[str],
    prepare: Callable[[], object] = lambda: None,
    finish: Callable[[], object] = lambda: None,
) -> bool:
    """Whether a case has failed. With `missing` programs all are skipped. `finish` has checks for the end of every case."""
    if missing:
        print(f'1..0 # SKIP not installed: {", ".join(missing)}')
        return False
    cases = {
        name: case
        for name, case in names.items()
        if name.startswith('test_') and any(part in name for part in sys.argv[1:] or [''])
    }
    failed = False
    print(f'1..{len(cases)}')
    for number, (name, case) in enumerate(cases.items(), 1):
        prepare()
        good = run(case, finish)
        failed |= not good
        print('ok' if good else 'not ok', number, '-', name, flush=True)
    return failed
