#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The uplink keeps to the cloud's CONNACK, says why a connection ends, and uploads even if it gets no commands."""
import signal
import struct

from stage import (ACCEPT, CLOSE, FALL_SILENT, NOT_AUTHORIZED, SHORT_PAUSES, Answer, Disconnect, Edge, MockCloud, PlainCloud, Uplink, check, expect,
                   make_certificates, mqtt, numbers, run, start, start_with_backlog)

SERVER_KEEP_ALIVE, REASON_STRING, MAXIMUM_PACKET_SIZE = 0x13, 0x1F, 0x27


def test_maximum_packet_size() -> None:
    properties = [('unit', '°C')]
    for length in 50, 1000, 20000:  # the length of a packet takes one, two and three bytes
        limit = len(mqtt.publication('home/küche', bytes(length), properties, qos=1))
        edge, uplink, cloud = start_with_backlog([], lambda *_: ACCEPT, struct.pack('!BI', MAXIMUM_PACKET_SIZE, limit))
        edge.publish('x' * (length + 1), 'x' * length, topic='home/küche', properties=properties)
        uplink.messages()
        expect([len(payload) for payload in cloud.attempts], [length, len('end')])
        uplink.log.await_line(f'({length + 1} bytes), which the cloud refuses: it takes packets of at most {limit} bytes')


def test_server_keep_alive() -> None:
    """The pings come sooner, but a slow message still has all of keepalive."""
    edge, cloud = Edge(), MockCloud(lambda *_: FALL_SILENT, struct.pack('!BH', SERVER_KEEP_ALIVE, 60))
    uplink = Uplink(edge, cloud, at_edge={'keepalive': 3600}, keepalive=3600)
    uplink.log.await_line('connected to the cloud')
    for minute in range(1, 6):
        if minute == 2:
            edge.publish('slow')
            cloud.log.await_line('slow is not accepted')
        uplink.skip_a_minute()
        cloud.log.await_line('ping', times=minute)
    expect(cloud.attempts, ['slow'])


def test_the_reason_of_a_disconnect() -> None:
    words = bytes([REASON_STRING]) + mqtt.text('line\n' + 'x' * 5000)
    reasons: dict[str, Answer] = {'Administrative action. ': Disconnect(b'\x98'), 'Server moved. ': Disconnect(b'\x9d\0'),
                                  'Normal disconnection. ': Disconnect(b''), 'reason code 0xf0. ': Disconnect(b'\xf0\0'), 'no reason was given. ': CLOSE,
                                  "Server busy ('line\\nxxx": Disconnect(b'\x89' + mqtt.with_length(words))}
    _, uplink, _ = start_with_backlog(list(reasons), lambda payload, attempt: reasons[payload] if attempt == 1 else ACCEPT)
    expect(uplink.payloads(), list(reasons))
    for reason in reasons:
        check(len(uplink.log.await_line(f'the connection to the cloud is lost: {reason}')) < 300, reason)


def test_another_site_with_the_same_client_id() -> None:
    _, uplink, cloud = start()
    Uplink(Edge(), cloud)
    uplink.log.await_line('the connection to the cloud is lost: Session taken over. Another client uses client_id = edge-1. Each site needs its own')


def test_a_refused_certificate() -> None:
    lines, files = make_certificates()
    edge, cloud, folder = Edge(), PlainCloud(lines), files['cafile'].parent
    cloud.start()
    for name, reason in ('expired', 'certificate expired'), ('unknown', 'unknown ca'), ('', 'certificate required'):
        wrong = {'certfile': name and folder / f'{name}.crt', 'keyfile': name and folder / f'{name}.key'}
        uplink = Uplink(edge, cloud, SHORT_PAUSES | {'REFUSED_PAUSE_S': 300}, None, **files | wrong)
        uplink.log.await_line(f'the cloud refuses the certificate of the uplink: {reason}. '
                              'Check certfile, and restart the uplink if you replace it. Next attempt in 300 s')
        uplink.stop()


def test_a_refused_subscription_for_commands() -> None:
    """It holds up neither the messages nor the other subscription, and is made once the policy allows it."""
    refusals: list[Answer] = [NOT_AUTHORIZED, Disconnect(b'', first=NOT_AUTHORIZED), CLOSE]
    for refusal in refusals:
        edge, cloud = Edge(), MockCloud(lambda *_: ACCEPT)
        cloud.subscription_policy = lambda topic: refusal if topic == 'denied/#' else ACCEPT
        uplink = Uplink(edge, cloud, SHORT_PAUSES | {'REFUSED_PAUSE_S': 60}, subscribe='denied/#\ncommands/#')
        edge.publish(*numbers(5))
        expect(uplink.payloads(), numbers(5))
        uplink.log.await_line('subscribe = denied/#')
        cloud.log.await_line('subscription commands/# is granted')
        expect(cloud.log.having('lost in the closing connection'), [])
        cloud.subscription_policy = lambda _topic: ACCEPT
        uplink.skip_a_minute()
        cloud.log.await_line('subscription denied/# is granted')


def test_subscribing_again_during_a_backlog() -> None:
    """The pause ends while a message is on its way."""
    def policy(payload: str, _attempt: int) -> Answer:
        if payload == '2':
            cloud.subscription_policy = lambda _topic: ACCEPT
            uplink.skip_a_minute()
        return ACCEPT

    edge, cloud = Edge(), MockCloud(policy)
    cloud.subscription_policy = lambda _topic: NOT_AUTHORIZED
    uplink = Uplink(edge, cloud, {'FIRST_PAUSE_S': 60}, {'keepalive': 3600}, keepalive=3600, subscribe='commands/#')
    uplink.log.await_line('connected to the cloud')
    uplink.process.send_signal(signal.SIGSTOP)
    edge.publish(*numbers(20))
    uplink.process.send_signal(signal.SIGCONT)
    expect(uplink.payloads(), numbers(20))
    check(cloud.log.lines.index('subscription commands/# is granted') < cloud.log.lines.index('home/event: 19 is accepted'), cloud.log.lines)


run(globals())
