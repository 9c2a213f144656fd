# SPDX-License-Identifier: BSD-3-Clause
"""Helpers for test cases that pytest runs."""

import shutil
from collections.abc import Callable

import pytest

# tests/conftest.py calls these at the end of each case, the last one first.
to_close: list[Callable[[], object]] = []
# What a case had to go without. If its other checks pass, it counts as skipped.
not_installed: set[str] = set()


def check(value: object, what: object) -> None:
    """For web/test_page.py. New cases use assert, whose values pytest can show."""
    __tracebackhide__ = True
    if not value:
        raise AssertionError(what)


def skip_without(*programs: str) -> None:
    """Skip the case, or the file that is being imported, unless these programs are installed."""
    missing = [name for name in programs if not shutil.which(name)]
    if missing:
        pytest.skip(f'not installed: {", ".join(missing)}', allow_module_level=True)
