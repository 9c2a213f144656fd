# SPDX-License-Identifier: BSD-3-Clause
"""A start lists the subscriptions that mosquitto.db has restored, in a child process."""

import pytest
from plugin_broker import CONTROL
from work_queue import GROUP, SCARCE_MEMORY, WorkQueue


def test_sessions_notice_nothing_of_a_list_that_is_longer_than_a_pipe():
    with WorkQueue() as queue:
        queue.worker('w', 'orders', *(f'{i:01000}' for i in range(100))).leave()
        queue.restart()
        queue.send_jobs()
        assert queue.queued('w') == 20 and 'administrative' not in queue.log()


@pytest.mark.parametrize('fault', ['FAILED_FORKS', 'HANGING_CHILDREN'])
def test_filters_return_without_the_list(monkeypatch, fault):
    with WorkQueue(CONTROL, plugin=SCARCE_MEMORY) as queue:
        queue.worker('w', GROUP).leave()
        monkeypatch.setenv(fault, '1')
        queue.restart()
        queue.send_jobs()
        assert (queue.queued('w'), queue.control('getStats')['problems']) == (10, 0)
