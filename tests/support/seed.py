# SPDX-License-Identifier: BSD-3-Clause
"""The seed of random tests. It is the same in each ordinary run, and new in a long run. TEST_SEED chooses it."""

import os
import random

IS_LONG = os.environ.get('TEST_LONG', '') not in ('', '0')


def seed_or(usual: int) -> int:
    """For a test that has a seed of its own in ordinary runs."""
    return int(os.environ.get('TEST_SEED') or (random.SystemRandom().randrange(10**9) if IS_LONG else usual))


SEED = seed_or(1)
