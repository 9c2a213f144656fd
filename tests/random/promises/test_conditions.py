# SPDX-License-Identifier: BSD-3-Clause
"""The promises under random faults, for filters whose options look into their condition: `changed` on a tested field,
an OR of several faults, and reminders within the hysteresis.

    TEST_SEED=<number> TEST_LONG=1 scripts/test promises-conditions
"""

import os
from dataclasses import replace

import pytest

import jobs
import judge
from history import random_history
from process import STORES
from seed import IS_LONG, SEED


@pytest.mark.history
@pytest.mark.parametrize('seed', range(SEED, SEED + (20 if IS_LONG else 1)))
@pytest.mark.parametrize('mix', ['clients', 'everything', 'recommended'])
def test_the_promises_hold(mix, seed):
    history = random_history(mix, seed, list(STORES)[seed % len(STORES)], True, [], 20)
    subtle = {f'client{i}': job for i, job in enumerate(jobs.WITH_SUBTLE_CONDITIONS)}
    subscribers = [
        replace(each, jobs=(subtle[each.name],)) if each.name in subtle else each for each in history.subscribers
    ]
    record, breaches = judge.judge(replace(history, subscribers=subscribers), os.environ['TEST_PLUGIN'], promise=2)
    assert not breaches, '\n'.join(judge.describe(record, breaches[0]))
