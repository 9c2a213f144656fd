# SPDX-License-Identifier: BSD-3-Clause
"""An unused plugin skips TICKs, but does nothing later for that."""

import mqtt
import pytest
from work_queue import WorkQueue


def let_it_rest(broker):
    """The state file is synced in a thread, a second after the start. A slow disk only makes a test prove less."""
    for _ in range(3):
        broker.wait(1)


def test_the_first_filter_gets_its_note_at_once():
    with WorkQueue() as broker:
        client = broker.worker('c')
        let_it_rest(broker)
        broker.unread_log.read()
        client.subscribe('orders?.state=on,off', 1)
        broker.settle()
        assert '.state' in broker.unread_log.read()


@pytest.mark.parametrize('step_ms', [1000, -1000])
def test_counters_follow_the_wall_clock(step_ms):
    with WorkQueue('plugin_opt_sys_interval 1\n') as broker:
        client = broker.worker('c', '$SYS/broker/subscription-filter/#')
        let_it_rest(broker)
        client.ask(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription(['orders?sql:('], 1)), mqtt.SUBACK)
        broker.settle()
        client.messages()
        broker.clocks.step_wall_clock(step_ms)
        broker.settle()
        assert any('refused' in message.topic for message in client.messages())


def test_the_state_file_is_checked_at_each_second_of_the_monotonic_clock():
    with WorkQueue() as broker:
        broker.clocks.pass_time(900)
        broker.clocks.step_wall_clock(100)
        let_it_rest(broker)
        broker.unread_log.read()
        (broker.folder / 'subscription-filter.jsonl').unlink()
        broker.clocks.pass_time(100)
        broker.settle()
        assert 'state file' in broker.unread_log.read()


def test_a_rule_logs_its_first_denial_at_once():
    with WorkQueue(rules=[{'name': 'small', 'topic': 'orders', 'write': '.n < 5'}]) as broker:
        broker.publish([{'n': 1}])
        let_it_rest(broker)
        broker.unread_log.read()
        broker.publish([{'n': 9}], qos=0)
        broker.settle()
        assert 'small' in broker.unread_log.read()


def test_a_warning_is_on_time_after_the_last_filter_has_gone():
    with WorkQueue('plugin_opt_max_topics_per_client 1\n', store_lines='persistence false\n') as broker:
        broker.clocks.pass_time(500)
        client = broker.worker('c', 'orders/%2B?changed', expiry_s=0)
        for topic in 'abc':  # the warning for c waits a minute after that for b
            broker.publish([1], f'orders/{topic}')
            broker.settle()
        client.leave()
        for ms in 1000, 1000, 1000, 56900:
            broker.clocks.pass_time(ms)
            broker.settle()
        assert broker.unread_log.read().count('max_topics_per_client') == 1
        broker.clocks.pass_time(100)
        broker.settle()
        assert 'max_topics_per_client' in broker.unread_log.read()
