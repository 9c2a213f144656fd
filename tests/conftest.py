# SPDX-License-Identifier: BSD-3-Clause
"""The fixture that every case has."""

import contextlib

import pytest
from cases import to_close


@pytest.fixture(autouse=True)
def close_after_case():
    yield
    with contextlib.ExitStack() as stack:
        for close in to_close:
            stack.callback(close)
        to_close.clear()
