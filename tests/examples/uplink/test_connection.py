# SPDX-License-Identifier: BSD-3-Clause
"""The uplink keeps to the cloud's CONNACK, says why a connection ends, and uploads even if it gets no commands."""

import signal
import socket
import struct

import mqtt
from edge import NO_RETRY, SHORT_PAUSES, Edge, PlainCloud, Relay, Uplink, start, start_with_backlog
from mock_cloud import ACCEPT, CLOSE, FALL_SILENT, IGNORE, NOT_AUTHORIZED, Answer, Disconnect, MockCloud
from stage import expect, make_certificates, numbers

SERVER_KEEP_ALIVE, REASON_STRING, MAXIMUM_PACKET_SIZE = 0x13, 0x1F, 0x27


def test_maximum_packet_size() -> None:
    properties = [('unit', '°C')]
    for length in 50, 1000, 20000:  # the length of a packet takes one, two and three bytes
        limit = len(mqtt.publication('home/küche', bytes(length), properties, qos=1))
        edge, uplink, cloud = start_with_backlog([], lambda *_: ACCEPT, struct.pack('!BI', MAXIMUM_PACKET_SIZE, limit))
        edge.publish('x' * (length + 1), 'x' * length, topic='home/küche', properties=properties)
        uplink.messages()
        expect([len(payload) for payload in cloud.attempts], [length, len('end')])
        uplink.log.await_line(
            f'({length + 1} bytes), which the cloud refuses: it takes packets of at most {limit} bytes'
        )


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
    reasons: dict[str, Answer] = {
        'Administrative action. ': Disconnect(b'\x98'),
        'Server moved. ': Disconnect(b'\x9d\0'),
        'Normal disconnection. ': Disconnect(b''),
        'reason code 0xf0. ': Disconnect(b'\xf0\0'),
        'no reason was given. ': CLOSE,
        "Server busy ('line\\nxxx": Disconnect(b'\x89' + mqtt.with_length(words)),
    }
    _, uplink, _ = start_with_backlog(
        list(reasons), lambda payload, attempt: reasons[payload] if attempt == 1 else ACCEPT
    )
    expect(uplink.payloads(), list(reasons))
    for reason in reasons:
        assert len(uplink.log.await_line(f'the connection to the cloud is lost: {reason}')) < 300, reason


def test_another_site_with_the_same_client_id() -> None:
    _, uplink, cloud = start()
    Uplink(Edge(), cloud)
    uplink.log.await_line(
        'the connection to the cloud is lost: Session taken over. Another client uses client_id = edge-1. Each site needs its own'
    )


def test_a_refused_certificate() -> None:
    lines, files = make_certificates()
    edge, cloud, folder = Edge(), PlainCloud(lines), files['cafile'].parent
    cloud.start()
    for name, reason in ('expired', 'certificate expired'), ('unknown', 'unknown ca'), ('', 'certificate required'):
        wrong = {'certfile': name and folder / f'{name}.crt', 'keyfile': name and folder / f'{name}.key'}
        uplink = Uplink(edge, cloud, SHORT_PAUSES | {'REFUSED_PAUSE_S': 300}, None, **files | wrong)
        uplink.log.await_line(
            f'the cloud refuses the certificate of the uplink: {reason}. '
            'Check certfile, and restart the uplink if you replace it. Next attempt in 300 s'
        )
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
    lines = cloud.log.lines
    assert lines.index('subscription commands/# is granted') < lines.index('home/event: 19 is accepted'), lines


def test_connack_errors_that_are_not_about_the_login() -> None:
    edge, cloud = Edge(), MockCloud(lambda *_: ACCEPT)
    cloud.connacks = [b'\0\x80\0', b'\0\x9c\0']
    uplink = Uplink(edge, cloud)
    uplink.log.await_line('connected to the cloud')
    expect(
        uplink.log.having('Next attempt'),
        [
            'the cloud says: Unspecified error. Next attempt in 0.01 s\n',
            'the cloud says: Use another server. Next attempt in 0.02 s\n',
        ],
    )


def test_a_session_that_a_failed_attempt_may_have_begun() -> None:
    """It would be present, but empty. A needless SUBSCRIBE can repeat retained commands."""
    lost, present, busy, new_with_qos_0 = None, b'\1\0\0', b'\0\x89\0', b'\0\0\2\x24\0'
    edge, cloud = Edge(), MockCloud(lambda *_: ACCEPT)
    uplink = Uplink(edge, cloud, subscribe='commands/#')
    uplink.log.await_line('connected to the cloud')
    cases: list[tuple[list[bytes | None], int]] = [
        ([lost], 1),
        ([], 0),
        ([busy], 0),
        ([lost, busy], 1),
        ([new_with_qos_0], 1),
    ]
    for attempts, n_subscribes in cases:
        at_cloud, at_uplink = len(cloud.log.lines), len(uplink.log.lines)
        cloud.connacks = [*attempts, present]
        cloud.link.shutdown(socket.SHUT_RDWR)
        uplink.log.await_line('connected to the cloud', at_uplink)
        expect((attempts, len(cloud.log.having('is granted', at_cloud))), (attempts, n_subscribes))
        expect(len(uplink.log.having('subscribing again', at_uplink)), n_subscribes)


def test_a_lost_connack_hides_a_lost_session_at_the_edge() -> None:
    edge = Edge()
    relay = Relay(edge)
    _, uplink, _ = start(edge=edge, at_edge={'port': relay.port})
    relay.loses_connack = True
    edge.run_client('mosquitto_pub -i uplink -u uplink -P PASSWORD -t none -n')  # ends the session
    uplink.log.await_line('connected to the edge', times=2)
    edge.publish('leak')
    expect(uplink.payloads(), ['leak'])


def test_a_deferred_message_survives_a_lost_connack() -> None:
    edge = Edge()
    relay = Relay(edge)
    _, uplink, _ = start(edge=edge, at_edge={'port': relay.port})
    edge.publish('{"power":1}', '{"power":2}', retain=True)
    expect(uplink.payloads(), ['{"power":1}'])
    relay.loses_connack = True
    edge.run_client('mosquitto_pub -i uplink -c -u uplink -P PASSWORD -t none -n')  # ends only the connection
    uplink.log.await_line('connected to the edge', times=2)
    edge.publish('{"power":3}', '{"power":4}')
    expect(uplink.payloads(), ['{"power":2}', '{"power":3}'])


def test_a_closed_port_begins_no_session() -> None:
    """A needless SUBSCRIBE would make the filter forget what it has delivered."""
    edge, uplink, _ = start()
    edge.stop()
    uplink.log.await_line('Connection refused')
    # Attempts get no answer while the edge is stopping.
    n_unanswered = sum('Connection refused' not in line for line in uplink.log.having('cannot connect'))
    edge.start()
    uplink.log.await_line('connected to the edge', times=2)
    assert len(uplink.log.having('subscribing again')) <= n_unanswered, uplink.log.lines


def start_with_an_unanswered_subscribe() -> tuple[Edge, Uplink, MockCloud]:
    edge, cloud = Edge(), MockCloud(lambda *_: ACCEPT)
    cloud.subscription_policy = lambda topic: IGNORE if topic == 'slow/#' else ACCEPT
    uplink = Uplink(
        edge,
        cloud,
        NO_RETRY | {'SUBACK_S': 0.05, 'REFUSED_PAUSE_S': 60},
        {'keepalive': 3600},
        keepalive=3600,
        subscribe='slow/#\ncommands/#',
    )
    edge.log.await_line('Sending SUBACK to uplink')
    uplink.log.await_line('the cloud has not answered subscribe = slow/#. Its log may say why. Next attempt in 60 s')
    edge.publish(*numbers(5))
    expect(uplink.payloads(), numbers(5))
    expect(cloud.log.having('subscription'), ['subscription slow/# is refused', 'subscription commands/# is granted'])
    cloud.subscription_policy = lambda _topic: ACCEPT
    return edge, uplink, cloud


def test_an_unanswered_subscribe_is_repeated_later() -> None:
    _, uplink, cloud = start_with_an_unanswered_subscribe()
    uplink.skip_a_minute()
    uplink.log.await_line('the cloud has now answered subscribe = slow/#')
    cloud.link.sendall(mqtt.packet(mqtt.SUBACK, b'\0\1\0\1'))  # for the first one
    expect(uplink.payloads(), [])
    expect(len(cloud.log.having('subscription slow/#')), 2)


def test_an_unanswered_subscribe_is_repeated_on_the_next_connection() -> None:
    _, _, cloud = start_with_an_unanswered_subscribe()
    cloud.link.shutdown(socket.SHUT_RDWR)
    cloud.log.await_line('subscription slow/# is granted')


def test_a_late_suback_is_not_taken_for_a_puback() -> None:
    edge, uplink, cloud = start_with_an_unanswered_subscribe()
    cloud.policy = lambda _, attempt: IGNORE if attempt == 1 else ACCEPT
    edge.publish('leak')
    cloud.log.await_line('leak is not accepted')
    cloud.link.sendall(mqtt.packet(mqtt.SUBACK, b'\0\1\0\1'))
    uplink.log.await_line('the cloud has now answered subscribe = slow/#')
    cloud.connacks = [b'\1\0\0']
    cloud.link.shutdown(socket.SHUT_RDWR)
    expect(uplink.payloads(), ['leak'])
    expect(len(cloud.log.having('subscription slow/#')), 1)
