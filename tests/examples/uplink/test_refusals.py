# SPDX-License-Identifier: BSD-3-Clause
"""The uplink and a cloud that limits, refuses or ignores messages. It may drop only what the cloud refuses while it accepts others."""

import os
import signal
import threading

from edge import NO_RETRY, SHORT_PAUSES, VERSIONS, Edge, PlainCloud, Uplink, start, start_with_backlog
from mock_cloud import (
    ACCEPT,
    CLOSE,
    FALL_SILENT,
    IGNORE,
    IMPLEMENTATION_ERROR,
    NOT_AUTHORIZED,
    QUOTA_EXCEEDED,
    Answer,
    Disconnect,
    MockCloud,
)
from stage import Broker, Log, expect, numbers


def test_a_rate_limit() -> None:
    _, uplink, _ = start_with_backlog(
        numbers(200),
        lambda payload, attempt: (
            QUOTA_EXCEEDED
            if payload.endswith('00') and attempt < 9 or payload.endswith('5') and attempt == 1
            else ACCEPT
        ),
    )
    expect(uplink.payloads(), numbers(200))
    uplink.log.await_line('the cloud says: Quota exceeded')


def test_one_bad_message_and_five_in_a_row() -> None:
    backlog = ['0', 'bad', '1', *(f'bad {n}' for n in range(5)), '2', '3']
    for refusal in NOT_AUTHORIZED, IMPLEMENTATION_ERROR, CLOSE:
        _, uplink, _ = start_with_backlog(
            backlog, lambda payload, _: refusal if 'bad' in payload else ACCEPT, constants=NO_RETRY
        )
        expect(uplink.payloads(), numbers(4))
        uplink.log.await_line('to the cloud 5 messages')
        expect(len(uplink.log.having("dropped 'home/event'")), 6)
        expect(len(uplink.log.having('add this to the filter: &$topic!=home/event')), 1)


def test_a_bad_message_waits_for_a_later_one() -> None:
    edge, uplink, cloud = start_with_backlog(
        ['bad'], lambda payload, _: NOT_AUTHORIZED if payload == 'bad' else ACCEPT, constants=NO_RETRY
    )
    uplink.log.await_line('refuses every waiting message (1)')
    edge.publish('alarm')
    expect(uplink.payloads(), ['alarm'])
    expect(cloud.attempts, ['bad', 'alarm', 'bad', 'end'])
    acknowledged = [line.split('Mid: ')[1][0] for line in edge.log.having('Received PUBACK from uplink')]
    expect(acknowledged, ['1', '2', '3'])


def test_a_dropped_topic_is_escaped_and_cut() -> None:
    edge, uplink, _ = start_with_backlog([], lambda *_: NOT_AUTHORIZED)
    edge.publish('bad', topic='home/\u2028\u202e' + 'x' * 5000)
    expect(uplink.payloads(), [])
    line = uplink.log.await_line("dropped 'home/\\u2028\\u202exxx")
    assert len(line) < 300 and line.endswith('(3 bytes), which the cloud refuses: Not authorized\n'), line


def test_the_advice_for_a_retained_message() -> None:
    for retain in True, False:
        edge, uplink, _ = start_with_backlog([], lambda *_: NOT_AUTHORIZED, constants=NO_RETRY, retain=retain)
        for is_retained, n_drops in (False, 2), (True, 4):
            edge.publish('on', 'off', retain=is_retained)
            expect(uplink.payloads(), [])
            uplink.log.await_line('dropped ', times=n_drops)
            expect(len(uplink.log.having('set retain = false in [cloud]')), int(retain and is_retained))


def test_messages_that_mosquitto_finds_too_large() -> None:
    for limit, mqtt3, reason in [
        ('message_size_limit', False, 'the connection ends (Packet too large)'),
        ('max_packet_size', False, 'it takes packets of at most 1000 bytes'),
        ('max_packet_size', True, 'the connection ends'),
    ]:
        edge, uplink, _ = start(f'{limit} 1000\n', mqtt3=mqtt3)
        edge.publish('0', 'x' * 2000, '1')
        expect(uplink.payloads(), numbers(2))
        expect(
            uplink.log.await_line('dropped'), f"dropped 'home/event' (2000 bytes), which the cloud refuses: {reason}\n"
        )


def test_a_policy_that_is_corrected_later() -> None:
    for refusal, n in (NOT_AUTHORIZED, 150), (CLOSE, 5):
        _, uplink, cloud = start_with_backlog(numbers(n), lambda *_: refusal)
        uplink.log.await_line(f'refuses every waiting message ({min(n, 100)})')
        uplink.stop(signal.SIGKILL)
        uplink.start()
        corrected_at = cloud.attempts.count('0') + 5
        cloud.policy = lambda *_: ACCEPT if cloud.attempts.count('0') >= corrected_at else refusal
        cloud.log.await_line(': 0 is accepted')
        expect(uplink.payloads(), numbers(n))
        expect(uplink.log.having('dropped'), [])


def test_a_policy_that_is_corrected_between_two_messages() -> None:
    """The last value must come last, or the cloud would retain an older one."""
    _, uplink, _ = start_with_backlog(
        ['0', '1', 'bad', '2', '3'],
        constants=NO_RETRY,
        policy=lambda payload, attempt: (
            NOT_AUTHORIZED if payload == 'bad' or payload < '2' and attempt == 1 else ACCEPT
        ),
    )
    expect(uplink.payloads(), ['2', *numbers(4)])


def test_an_acl_of_mosquitto_that_is_corrected_later() -> None:
    edge, uplink, cloud = start()
    for access in 'read', 'readwrite':
        cloud.write('acl', f'topic #\nuser edge-1\ntopic {access} #\n')
        cloud.reload()
        if access == 'read':
            edge.publish(*numbers(120))
            uplink.log.await_line('refuses every waiting message (100)')
    assert uplink.payloads()[-120:] == numbers(120), 'messages are missing'


def test_discarding_as_the_log_says() -> None:
    _, uplink, cloud = start_with_backlog(
        [*(f'bad {n}' for n in range(100)), 'good'],
        lambda payload, _: NOT_AUTHORIZED if 'bad' in payload else ACCEPT,
        constants=NO_RETRY,
    )
    advice = uplink.log.await_line('refuses every waiting message (100)')
    expect(len(cloud.attempts), 100)
    expect(advice.split('run: ')[1], f'sudo kill -USR1 {uplink.process.pid}\n')
    os.kill(uplink.process.pid, signal.SIGUSR1)
    expect(uplink.payloads(), ['good'])
    uplink.log.await_line('dropped ', times=100)


def test_discarding_while_the_messages_are_tried_again() -> None:
    log, may_answer = Log(), threading.Event()

    def policy(_payload: str, attempt: int) -> int:
        if attempt == 2:
            log.add('second attempt')
            may_answer.wait()
        return NOT_AUTHORIZED

    _, uplink, cloud = start_with_backlog(numbers(5), policy)
    log.await_line('second attempt')
    n_refused = len(set(cloud.attempts))
    uplink.process.send_signal(signal.SIGUSR1)
    uplink.log.await_line('dropped ', times=n_refused)
    may_answer.set()
    expect(uplink.payloads(), [])


def test_discarding_during_the_last_tries() -> None:
    """Each can take seconds, and later messages wait for all of them."""
    _, uplink, _ = start_with_backlog(
        ['bad 1', 'bad 2', 'bad 3', 'leak', 'open'],
        constants=NO_RETRY | {'PATIENCE_S': 3600},
        policy=lambda payload, attempt: (
            ACCEPT if 'bad' not in payload else NOT_AUTHORIZED if attempt == 1 else IMPLEMENTATION_ERROR
        ),
    )
    uplink.log.await_line('the cloud says: Implementation specific error')
    uplink.process.send_signal(signal.SIGUSR1)
    uplink.log.await_line("dropped 'home/event' (5 bytes)", times=3)
    expect(uplink.payloads(), ['leak', 'open'])


def test_a_cloud_that_disconnects_after_each_refusal() -> None:
    """As HiveMQ does."""
    refusal = Disconnect(bytes([NOT_AUTHORIZED]), first=NOT_AUTHORIZED)
    for n in 3, 5:
        _, uplink, cloud = start_with_backlog(
            [*(f'bad {i}' for i in range(n)), 'leak', 'open', 'closed'],
            lambda payload, _: refusal if 'bad' in payload else ACCEPT,
            constants=NO_RETRY,
        )
        expect(uplink.payloads(), ['leak', 'open', 'closed'])
        expect(cloud.log.having('lost in the closing connection'), [])


def test_a_message_is_not_blamed_for_the_breaks_of_another() -> None:
    _, uplink, _ = start_with_backlog(
        ['bad', 'leak', 'open'],
        constants=NO_RETRY,
        policy=lambda payload, attempt: CLOSE if payload == 'bad' or payload == 'leak' and attempt < 3 else ACCEPT,
    )
    expect(uplink.payloads(), ['leak', 'open'])


def test_each_last_try_is_a_whole_one() -> None:
    """The leak is refused once, and fails twice more in its last try. The failures of the message before it do not count."""
    for failure, n_failures in (CLOSE, 5), (IMPLEMENTATION_ERROR, 3):
        _, uplink, _ = start_with_backlog(
            ['bad', 'leak', 'open'],
            constants=NO_RETRY,
            policy=lambda payload, attempt: (
                failure if payload == 'bad' or payload == 'leak' and attempt <= n_failures else ACCEPT
            ),
        )
        expect(uplink.payloads(), ['open', 'leak', 'open'])


def test_the_pauses_in_a_row_of_messages_that_end_the_connection() -> None:
    """They grow with each message, so that a passing fault can end. They do not grow with each try, which would stall the rest."""
    _, uplink, _ = start_with_backlog(
        ['bad 1', 'bad 2', 'bad 3', 'good'],
        lambda payload, _: CLOSE if 'bad' in payload else ACCEPT,
        constants=NO_RETRY | {'MAX_PAUSE_S': 60},
    )
    uplink.log.await_line('Next attempt in', times=11)
    expect(uplink.pauses()[:11], [0.01, 0.02, 0.04, 0.01, 0.01, 0.08, 0.01, 0.01, 0.16, 0.01, 0.02])


def test_a_passing_error() -> None:
    """RabbitMQ answers like this while a queue is full."""
    _, uplink, _ = start_with_backlog(
        numbers(20), lambda payload, attempt: IMPLEMENTATION_ERROR if '5' in payload and attempt < 4 else ACCEPT
    )
    expect(uplink.payloads(), numbers(20))
    expect(uplink.pauses()[-6:], [0.01, 0.02, 0.04] * 2)


def test_an_error_for_all_messages() -> None:
    """Only the oldest waits. Otherwise a queue that drains slowly would take a later one, and the oldest would fail its last try."""
    _, uplink, cloud = start_with_backlog(
        numbers(3),
        lambda payload, attempt: IMPLEMENTATION_ERROR if attempt < (5 if payload == '0' else 2) else ACCEPT,
        constants=NO_RETRY,
    )
    cloud.log.await_line(': 2 is accepted')
    expect(uplink.payloads(), numbers(3))
    expect(cloud.attempts, [*'0000', *'12', *'012', 'end'])


def test_temporary_reasons_never_count() -> None:
    """Server unavailable, busy and shutting down, keep alive timeout, session taken over, message rate, quota and connection rate."""
    answers: dict[str, Answer] = {
        f'{code:x} {rest.hex()}': Disconnect(bytes([code]) + rest)
        for code in b'\x88\x89\x8b\x8d\x8e\x96\x97\x9f'
        for rest in (b'', b'\0', b'\4\x1f\0\1x')
    }
    answers['PUBACK'] = QUOTA_EXCEEDED
    _, uplink, _ = start_with_backlog(
        list(answers),
        lambda payload, attempt: answers[payload] if attempt < 4 else ACCEPT,
        constants=NO_RETRY | {'MAX_PAUSE_S': 0.01, 'MAX_BREAKS': 1, 'PATIENCE_S': 0},
    )
    expect(uplink.payloads(), list(answers))


def test_another_disconnect_is_one_break() -> None:
    """A cloud also says "not authorized" when a token has expired."""
    _, uplink, _ = start_with_backlog(
        numbers(3),
        lambda _, attempt: Disconnect(bytes([NOT_AUTHORIZED])) if attempt < 3 else ACCEPT,
        constants=NO_RETRY,
    )
    expect(uplink.payloads(), numbers(3))


def discard_the_blocker(uplink: Uplink, reason: str) -> None:
    expect(
        uplink.log.await_line('blocks the rest'),
        f"'home/event' (5 bytes) blocks the rest: {reason}. To discard it, run: sudo kill -USR1 {uplink.process.pid}\n",
    )
    uplink.process.send_signal(signal.SIGUSR1)
    uplink.log.await_line("dropped 'home/event' (5 bytes)")


def test_discarding_a_message_that_always_exceeds_a_quota() -> None:
    answers: list[Answer] = [QUOTA_EXCEEDED, Disconnect(bytes([QUOTA_EXCEEDED, 0]))]
    for answer in answers:
        _, uplink, _ = start_with_backlog(
            ['0', 'stuck', '1'], lambda payload, _: answer if payload == 'stuck' else ACCEPT
        )
        discard_the_blocker(uplink, 'Quota exceeded')
        expect(uplink.payloads(), numbers(2))


def test_discarding_a_message_that_is_too_slow_for_the_link() -> None:
    edge, cloud = Edge(), MockCloud(lambda payload, _: FALL_SILENT if payload == 'stuck' else ACCEPT)
    uplink = Uplink(edge, cloud, at_edge={'keepalive': 3600})
    edge.publish('stuck', 'leak')
    for attempt in range(1, 5):
        cloud.log.await_line('stuck is not accepted', times=attempt)
        if attempt == 4:
            discard_the_blocker(uplink, 'Keep alive timeout')
        uplink.skip_a_minute()
        cloud.log.await_line('ping', times=attempt)
        uplink.skip_a_minute()
    expect(uplink.payloads(), ['leak'])


def test_the_signal_spares_a_message_that_the_log_has_not_named() -> None:
    def policy(_payload: str, attempt: int) -> Answer:
        if attempt == 2:
            uplink.process.send_signal(signal.SIGUSR1)
        return QUOTA_EXCEEDED if attempt < 3 else ACCEPT

    edge, uplink, _ = start_with_backlog([], policy)
    edge.publish('leak')
    expect(uplink.payloads(), ['leak'])


def test_a_cloud_without_qos_1() -> None:
    edge, cloud = Edge(), PlainCloud('max_qos 0\n')
    Broker.start(cloud)
    uplink = Uplink(edge, cloud)
    edge.publish('waits')
    uplink.log.await_line('the cloud allows only QoS 0, but the uplink needs QoS 1')
    cloud.stop()
    cloud.lines = cloud.lines.replace('max_qos 0', '')
    uplink.stop()
    cloud.start()
    uplink.start()
    expect(uplink.payloads(), ['waits'])


def test_tls_at_a_plain_port() -> None:
    edge, cloud = Edge(), PlainCloud()
    cloud.start()
    Uplink(edge, cloud, tls=True).log.await_line(
        f'cannot connect to the cloud at 127.0.0.1, port {cloud.port}, with TLS'
    )


def test_a_link_that_keeps_breaking() -> None:
    _, uplink, _ = start_with_backlog(numbers(20), lambda _, attempt: CLOSE if attempt <= 2 else ACCEPT)
    expect(uplink.payloads(), numbers(20))


def test_a_silent_link_is_not_the_fault_of_the_message() -> None:
    _, uplink, _ = start_with_backlog(
        numbers(2),
        lambda payload, attempt: FALL_SILENT if (payload, attempt) == ('0', 1) else ACCEPT,
        constants=SHORT_PAUSES | {'MAX_BREAKS': 1},
        keepalive=1,
    )
    expect(list(dict.fromkeys(uplink.payloads())), numbers(2))


def test_a_message_that_gets_no_answer() -> None:
    edge, cloud = Edge(), MockCloud(lambda payload, attempt: IGNORE if (payload, attempt) == ('0', 1) else ACCEPT)
    uplink = Uplink(edge, cloud, at_edge={'keepalive': 3600}, keepalive=19)
    edge.publish(*numbers(2))
    cloud.log.await_line(': 0 is not accepted')
    uplink.skip_a_minute()
    expect(uplink.payloads(), numbers(2))
    uplink.log.await_line('the connection to the cloud is lost: a message got no answer')


def test_a_refused_login() -> None:
    edge, cloud = Edge(), PlainCloud()
    cloud.start()
    for settings in VERSIONS:
        uplink = Uplink(edge, cloud, {}, None, password='new', **settings)
        uplink.log.await_line(
            'the cloud refuses the login: Not authorized. Check the settings in [cloud]. Next attempt in 300 s'
        )
        uplink.stop()
    uplink = Uplink(edge, cloud, password='new')
    edge.publish(*numbers(5))
    uplink.log.await_line('refuses the login')
    cloud.set_password('edge-1', 'new')
    cloud.reload()
    expect(uplink.payloads(), numbers(5))


def test_the_edge_refuses_a_login_or_a_filter() -> None:
    edge, cloud = Edge(), PlainCloud()
    Uplink(edge, cloud, at_edge={'password': 'wrong'}).log.await_line('the edge refuses the login')
    Uplink(edge, cloud, at_edge={'subscribe': 'home/a?every:often'}).log.await_line(
        'the edge refuses subscribe = home/a?every:often'
    )
