# SPDX-License-Identifier: BSD-3-Clause
"""The fixture for cases that use the browser of page.py."""

import pytest


@pytest.fixture
def console():
    # The import starts a browser, which not every file in this folder needs.
    import page

    page.prepare()
    yield
    page.finish()
