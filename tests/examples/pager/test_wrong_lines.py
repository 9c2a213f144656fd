# SPDX-License-Identifier: BSD-3-Clause
"""One wrong line in pager.ini never stops the other alarms, and never fails in silence."""

import mqtt
from connection import read_publish
from mock_cloud import NOT_AUTHORIZED, MockCloud, read_subscribe
from paging import EXAMPLE, LEAKS, WATCHDOG, Broker, Pager, expect_result, start, together
from stage import new_folder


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


def it_pages_beside(wrong, reason):
    """It keeps its connection, so a plain filter pages a retained message only once."""
    broker = Broker()
    broker.publish('open', topic='freezer/door', retain=True)
    pager = Pager(broker, subscribe=f'{wrong}\nfreezer/door?$payload=open\nfreezer/1\nfreezer/end/#')
    expect_result(broker, f'CRITICAL: the test alarm: {reason}')
    broker.report(1, 'leak')
    assert [page for page in pager.pages(3) if 'pagertest' not in page] == [
        'alarm freezer/door open',
        'alarm freezer/1 leak',
    ]
    assert len(pager.log.having('connected')) == 1


def a_wrong_successor_keeps_the_old_watchdogs(wrong, reason):
    old = 'freezer/1?silent:1h'
    broker, pager = start(subscribe=old)
    broker.report(1, 'ok')
    pager.stop()
    pager = Pager(broker, subscribe=wrong, unsubscribe=old)
    expect_result(broker, f'CRITICAL: the test alarm: {reason}')
    assert broker.log.having('UNSUBSCRIBE') == []
    expect_result(broker, 'OK: 1 watchdogs', 1, TEST='', CLIENT='pager')

    pager.stop()
    Pager(broker, subscribe=WATCHDOG, unsubscribe=old)
    broker.log.await_line('Sending UNSUBACK')


def a_second_line_for_a_topic_filter_keeps_the_watchdogs():
    broker, pager = start(subscribe=WATCHDOG)
    broker.report(1, 'ok')
    pager.stop()
    Pager(broker, subscribe=f'freezer/%2B?becomes&.t>5\n{WATCHDOG}')
    expect_result(broker, 'OK: 1 watchdogs', 1, TEST='')


def test_wrong_lines():
    closing_the_connection = ['a/+?b=1', 'a?b=\t1', 'a?b=\uffff', 'a' + '/' * 201, 'a' * 65536]
    together(
        a_quoted_line_pages,
        a_pasted_line_fails_the_check,
        lambda: it_pages_beside('b?silent:15', r'the broker refuses b\?silent:15: .*unit'),
        lambda: it_pages_beside('\n'.join(closing_the_connection), r'a/\+\?b=1 is invalid'),
        a_second_line_for_a_topic_filter_keeps_the_watchdogs,
        lambda: a_wrong_successor_keeps_the_old_watchdogs('freezer/%2B?silent:1', 'the broker refuses'),
        lambda: a_wrong_successor_keeps_the_old_watchdogs(f'- {WATCHDOG}', '.* looks pasted'),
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


class Refuser(MockCloud):
    """It grants QoS 1, except to the lines in `codes`."""

    def __init__(self, codes):
        super().__init__(None)
        self.codes = codes

    def serve(self, link, packets):
        self.link = link
        link.sendall(mqtt.packet(mqtt.CONNACK, bytes(3)))
        for first_byte, body in packets:
            if first_byte == mqtt.SUBSCRIBE:
                line = read_subscribe(body)
                link.sendall(mqtt.packet(mqtt.SUBACK, body[:2] + bytes([0, self.codes.get(line, 1)])))
                self.log.add(f'subscribe {line}')
            elif first_byte == mqtt.UNSUBSCRIBE:
                self.log.add(f'remove {body[5:].decode()}')
            elif first_byte == mqtt.PUBLISH:
                self.log.add(read_publish(first_byte, body).payload.decode())

    def answer_to_test(self):
        start = len(self.log.lines)
        self.link.sendall(mqtt.publication('pagertest/alarm', b'token', [('silent', '3')]))
        return self.log.await_line('token', start).removeprefix('token ')


def impatient_pager():
    program = new_folder() / 'pager'
    program.write_text((EXAMPLE / 'pager').read_text().replace('RESEND_PAUSE_S = 60', 'RESEND_PAUSE_S = 0.05'))
    return program


def test_a_refused_line_is_sent_again_until_the_broker_accepts_it():
    broker = Refuser({'new': NOT_AUTHORIZED})
    Pager(broker, program=impatient_pager(), subscribe='good\nnew', unsubscribe='old')
    broker.log.await_line('subscribe new', times=3)
    assert broker.answer_to_test() == 'the broker refuses new with QoS 1: Not authorized'
    assert broker.log.having('remove') == []
    broker.codes.clear()
    broker.log.await_line('remove old')
    assert broker.answer_to_test() == 'ok'
    assert len(broker.log.having('subscribe good')) == 1


def test_a_line_that_has_got_qos_0_is_not_sent_again():
    """Each time, it would page its retained messages."""
    broker = Refuser({'weak': 0, 'refused': NOT_AUTHORIZED})
    Pager(broker, program=impatient_pager(), subscribe='weak\nrefused')
    broker.log.await_line('subscribe refused', times=3)
    assert broker.answer_to_test() == 'the broker refuses weak with QoS 1: Granted QoS 0'
    assert len(broker.log.having('subscribe weak')) == 1


def test_only_a_readable_report_about_the_line_gives_the_reason():
    broker = Refuser({'a': NOT_AUTHORIZED})
    Pager(broker, subscribe='a')

    def report(kind, payload):
        broker.link.sendall(mqtt.publication(f'$SYS/broker/subscription-filter/{kind}/pager', payload))

    for payload in b'', b'\xff', b'null', b'[]', b'{"subscription":"a"}', b'{"subscription":"b","text":"other"}':
        report('refused', payload)
    report('notes', b'{"subscription":"a","text":"a note"}')
    assert broker.answer_to_test() == 'the broker refuses a with QoS 1: Not authorized'
    report('refused', b'{"subscription":"a","text":"the reason"}')
    assert broker.answer_to_test() == 'the broker refuses a: the reason'
