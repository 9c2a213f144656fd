# SPDX-License-Identifier: BSD-3-Clause
"""The fixture that every case has."""

import contextlib

import pytest
from cases import not_installed, to_close


@pytest.fixture(autouse=True)
def close_after_case():
    not_installed.clear()
    yield
    with contextlib.ExitStack() as stack:
        for close in to_close:
            stack.callback(close)
        to_close.clear()
    if not_installed:
        pytest.skip(f'ran only in part. Not installed: {", ".join(sorted(not_installed))}')
