# SPDX-License-Identifier: BSD-3-Clause
"""Runs the test functions of a module, and prints their results as TAP."""

from typing import Any


def run_tests(names: dict[str, Any]) -> int:
    """Call each test_* in `names`. Returns the exit status."""
    tests = [test for name, test in names.items() if name.startswith('test_')]
    print(f'1..{len(tests)}')
    status = 0
    for number, test in enumerate(tests, 1):
        try:
            test()
            print(f'ok {number} - {test.__name__}')
        except AssertionError as error:
            print(f'not ok {number} - {test.__name__}\n# ' + str(error).replace('\n', '\n# '))
            status = 1
    return status
