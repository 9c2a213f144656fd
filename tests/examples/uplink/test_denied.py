# SPDX-License-Identifier: BSD-3-Clause
"""A topic that the cloud denies does not starve the others: after three drops, its messages get one try."""

import signal
import socket

from edge import NO_RETRY, Edge, Uplink
from mock_cloud import (
    ACCEPT,
    CLOSE,
    FALL_SILENT,
    IMPLEMENTATION_ERROR,
    NOT_AUTHORIZED,
    QUOTA_EXCEEDED,
    Answer,
    Disconnect,
    MockCloud,
)
from stage import expect, markers, numbers

CAMERA = 'home/camera'


class Site:
    """Its cloud refuses the payloads that begin with "bad"."""

    def __init__(self, **constants: float) -> None:
        self.refusal: Answer = NOT_AUTHORIZED
        self.edge, self.cloud = Edge(), MockCloud(
            lambda payload, _: self.refusal if payload.startswith('bad') else ACCEPT
        )
        self.uplink = Uplink(self.edge, self.cloud, NO_RETRY | {'DENIED_S': 120} | constants, {'keepalive': 3600})

    def tries(self, n: int, topic: str = CAMERA) -> list[int]:
        """How often each of n bad messages is sent, if a good one on another topic follows them."""
        payloads = [f'bad {next(markers)}' for _ in range(n)]
        self.edge.publish(*payloads, topic=topic)
        expect(self.uplink.payloads(), [])
        return [self.cloud.attempts.count(payload) for payload in payloads]

    def deny(self, topic: str = CAMERA) -> None:
        start = len(self.uplink.log.lines)
        expect(self.tries(3, topic), [2, 2, 2])
        self.uplink.log.await_line(
            f'messages on {topic[:200]!r} now get one try: the cloud has refused 3 in a row', start
        )

    def skip_a_minute(self) -> None:
        self.uplink.messages()  # no ping is on its way
        start = len(self.cloud.log.lines)
        self.uplink.skip_a_minute()
        self.cloud.log.await_line('ping', start)


def test_one_try_for_each_kind_of_refusal() -> None:
    site = Site()
    site.deny()
    refusals: list[Answer] = [
        NOT_AUTHORIZED,
        IMPLEMENTATION_ERROR,
        CLOSE,
        Disconnect(b'\x80'),
        Disconnect(b'\x87', first=NOT_AUTHORIZED),
    ]
    for site.refusal in refusals:
        expect((site.refusal, site.tries(3)), (site.refusal, [1, 1, 1]))
    expect(set(site.uplink.pauses()), {0.01})
    expect(len(site.uplink.log.having('now get one try')), 1)
    site.refusal = CLOSE
    expect(site.tries(1, 'home/other'), [6])


def test_a_night_without_good_messages() -> None:
    site = Site()
    site.deny()
    site.edge.publish('bad', topic=CAMERA)
    site.uplink.log.await_line(f"dropped '{CAMERA}'", times=4)
    expect(site.tries(120), [1] * 120)


def test_behind_another_refused_message() -> None:
    """They wait with it, because acknowledgements keep their order. The pauses stay short."""
    site = Site()
    site.deny()
    site.edge.publish('bad', topic='home/other')
    site.uplink.log.await_line("first 'home/other'")
    site.cloud.policy = lambda payload, _: NOT_AUTHORIZED if payload == 'bad' else CLOSE
    expect(site.tries(3), [2, 2, 2])
    expect(set(site.uplink.pauses()), {0.01})
    expect([line.split('Mid: ')[1][0] for line in site.edge.log.having('Received PUBACK from uplink')], numbers(10, 1))


def test_only_drops_beside_a_success_on_another_topic_count() -> None:
    site = Site()
    site.edge.publish('bad', 'bad', 'bad', topic=CAMERA)
    site.uplink.log.await_line('refuses every waiting message (3)')
    site.uplink.process.send_signal(signal.SIGUSR1)
    site.uplink.log.await_line('dropped ', times=3)
    expect(site.tries(2), [2, 2])
    site.edge.publish('bad', 'bad', 'bad', 'good', topic=CAMERA)
    expect(site.uplink.payloads(), ['good'])
    expect([site.tries(1) for _ in range(4)], [[2], [2], [2], [1]])


def test_the_three_drops_may_be_far_apart() -> None:
    """With many denied devices, the uplink needs over ten minutes to try each one's message."""
    site = Site(DENIED_S=60)
    site.tries(2)
    site.skip_a_minute()
    expect([site.tries(1), site.tries(1)], [[2], [1]])


def test_an_accepted_message_ends_it() -> None:
    site, topic = Site(), 'home/\u2028' + 'x' * 5000
    site.deny(topic)
    site.edge.publish('good', topic=topic)
    expect(site.uplink.payloads(), ['good'])
    site.uplink.log.await_line(f'messages on {topic[:200]!r} get all tries again: the cloud has accepted one')
    site.deny(topic)


def test_a_time_without_a_drop_ends_it() -> None:
    site = Site()
    site.deny()
    site.deny('home/quiet')
    for _ in range(2):
        site.skip_a_minute()
        expect(site.tries(1), [1])
    site.uplink.log.await_line("messages on 'home/quiet' get all tries again: none was dropped for 120 s")
    site.deny('home/quiet')


def test_the_topics_are_bounded() -> None:
    site = Site(MAX_TOPICS=2)
    site.deny()
    site.deny('home/quiet')
    site.tries(1)
    site.tries(1, 'home/third')
    site.uplink.log.await_line("messages on 'home/quiet' get all tries again: the uplink remembers only 2 topics")
    expect([site.tries(1), site.tries(1, 'home/quiet')], [[1], [2]])


def test_temporary_failures_drop_nothing() -> None:
    site = Site()
    failures: list[Answer] = [
        QUOTA_EXCEEDED,
        Disconnect(b'\x89'),
        Disconnect(b'\x97'),
        Disconnect(b'', first=QUOTA_EXCEEDED),
    ]
    for failure in failures:
        site.cloud.policy = lambda payload, attempt: (
            NOT_AUTHORIZED if 'bad' in payload else failure if attempt < 5 else ACCEPT
        )
        site.deny()
        site.edge.publish(str(failure), topic=CAMERA)
        expect(site.uplink.payloads(), [str(failure)])


def test_an_outage_drops_nothing() -> None:
    site = Site()
    site.deny()
    site.uplink.messages()
    site.cloud.connacks = [None] * 100_000
    site.cloud.link.shutdown(socket.SHUT_RDWR)
    site.uplink.log.await_line('cannot connect to the cloud')
    site.edge.publish(*numbers(5), topic=CAMERA)
    site.uplink.log.await_line('cannot connect to the cloud', len(site.uplink.log.lines), times=3)
    site.cloud.connacks = [b'\0\x88\0']
    expect(site.uplink.payloads(), numbers(5))


def test_a_silent_link_drops_nothing() -> None:
    site = Site(DENIED_S=600)
    site.deny()
    site.cloud.policy = lambda _, attempt: FALL_SILENT if attempt == 1 else ACCEPT
    site.edge.publish('leak', topic=CAMERA)
    site.cloud.log.await_line('leak is not accepted')
    start = len(site.cloud.log.lines)
    site.uplink.skip_a_minute()
    site.cloud.log.await_line('ping', start)
    site.uplink.skip_a_minute()
    expect(site.uplink.payloads(), ['leak'])
    assert 'has accepted one' in site.uplink.log.await_line('get all tries again'), site.uplink.log.lines
