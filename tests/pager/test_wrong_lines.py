# SPDX-License-Identifier: BSD-3-Clause
"""One wrong line in pager.ini never stops the other alarms, and never fails in silence."""

import mqtt
from connection import PATIENCE_S, read_publish
from mock_cloud import MockCloud
from paging import LEAKS, WATCHDOG, Broker, Pager, expect_result, start, together


def a_quoted_line_pages():
    broker, pager = start(subscribe=f"'{LEAKS}'")
    broker.report(1, 'leak')
    assert pager.pages(1) == ['alarm freezer/1 leak']


def a_pasted_line_fails_the_check():
    broker, pager = start(subscribe=f'{LEAKS}\n- a?b=1')
    assert pager.log.having('write a?b=1')
    broker.report(1, 'leak')
    assert pager.pages(1) == ['alarm freezer/1 leak']
    expect_result(broker, r'CRITICAL: the test alarm: - a\?b=1 looks pasted.* write a\?b=1$')


def each_start_pages_beside(wrong, reason):
    """The unit restarts the pager. An alarm is paged once, although its message is retained."""
    broker, pager = start(subscribe=f'{wrong}\n{LEAKS}')
    assert pager.process.wait(PATIENCE_S) == 1
    broker.client.subscribe('pagertest/done', 1, 0)
    broker.client.subscribe('pagertest/alarm?silent:3s', 1, 0)
    broker.publish('token', topic='pagertest/alarm')
    broker.report(1, 'bad')
    broker.publish('leak', topic='freezer/2', retain=True)
    broker.receive_until('pagertest/alarm')
    for _ in range(2):
        pager.start()
        assert pager.process.wait(PATIENCE_S) == 1
        pager.stop()
        pager.set('mended')
    assert pager.log.having('page: alarm') == ['page: alarm freezer/2 leak\n', 'page: alarm freezer/1 bad\n']
    assert pager.log.having('the connection has ended') == []
    broker.client.ping()
    (answer,) = broker.client.inbox
    assert reason in answer.payload.decode()


def a_second_line_for_a_topic_filter_keeps_the_watchdogs():
    broker, pager = start(subscribe=WATCHDOG)
    broker.report(1, 'ok')
    pager.stop()
    Pager(broker, subscribe=f'freezer/%2B?becomes&.t>5\n{WATCHDOG}')
    expect_result(broker, 'OK: 1 watchdogs', 1, TEST='')


def it_exits_without_a_broker():
    broker = Broker()
    broker.stop()
    pager = Pager(broker, until='is invalid', subscribe=f'{LEAKS}\na/+?b=1')
    assert pager.process.wait(PATIENCE_S) == 1


def test_wrong_lines():
    closing_the_connection = ['a/+?b=1', 'a?b=\t1', 'a?b=\uffff', 'a' + '/' * 201, 'a' * 65536]
    together(
        a_quoted_line_pages,
        a_pasted_line_fails_the_check,
        lambda: each_start_pages_beside('b?silent:15', 'the broker refuses b?silent:15'),
        lambda: each_start_pages_beside('\n'.join(closing_the_connection), 'a/+?b=1 is invalid'),
        a_second_line_for_a_topic_filter_keeps_the_watchdogs,
        it_exits_without_a_broker,
    )


def test_a_test_alarm_that_is_paged_before_the_refusal_arrives():
    class SlowRefuser(MockCloud):
        def serve(self, link, packets):
            link.sendall(mqtt.packet(mqtt.CONNACK, bytes(3)))
            link.sendall(mqtt.publication('pagertest/alarm', b'token', [('silent', '3')]))
            self.log.await_line('paged')
            for first_byte, body in packets:
                if first_byte == mqtt.SUBSCRIBE:
                    link.sendall(mqtt.packet(mqtt.SUBACK, body[:2] + b'\0\x87'))
                elif first_byte == mqtt.PUBLISH:
                    self.log.add(read_publish(first_byte, body).payload.decode())

    broker = SlowRefuser(None)
    Pager(broker, until=': paged')
    broker.log.add('paged')
    assert broker.log.await_line('token').startswith('token the broker refuses')
