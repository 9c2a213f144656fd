# SPDX-License-Identifier: BSD-3-Clause
"""Upgrading from 1.11.0, the last version that restores no share groups, and going back to it."""

import os

import builds
import pytest
from work_queue import GROUP, PLUGIN, UNSHARED, WorkQueue


@pytest.fixture(scope='module')
def old():
    """TEST_OLD can name the commit of an earlier version."""
    try:
        return builds.build(os.environ.get('TEST_OLD', 'bf9c8c5d')).plugin
    except builds.MissingCommit as missing:
        if 'CI' in os.environ:
            raise
        pytest.skip(str(missing))


def test_an_upgrade_ends_the_groups_and_names_their_members(old):
    with WorkQueue(plugin=old) as queue:
        queue.worker('w', GROUP)
        queue.switch_to(PLUGIN)
        assert queue.is_group_empty()
        assert 'client w: the restart has ended its filtered subscription' in queue.log()


def test_the_old_version_starts_with_the_new_files(old):
    with WorkQueue() as queue:
        queue.worker('w', GROUP, UNSHARED)
        queue.switch_to(old)
        queue.send_jobs()
        assert queue.worker('w').numbers() == list(range(10))


def test_a_group_that_was_left_under_the_old_version_stays_left(old):
    with WorkQueue() as queue:
        queue.worker('w', GROUP)
        queue.switch_to(old)
        queue.worker('w', GROUP).unsubscribe(GROUP)
        queue.switch_to(PLUGIN)
        assert queue.is_group_empty()
