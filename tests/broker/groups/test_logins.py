# SPDX-License-Identifier: BSD-3-Clause
"""Offline members of share groups return: with a certificate, over WebSockets, with MQTT 3, and directly after a kick."""

import signal
import ssl
import struct

import mqtt
import pytest
from connection import open_socket
from stage import make_certificates, new_port
from work_queue import COMMANDS, GROUP, JOBS, SKIP, UNFILTERED, WILL, Worker, WorkQueue


class WebSocket:
    """As much of a socket as a Connection needs, for short packets."""

    def __init__(self, link):
        self.link, self.file = link, link.makefile('rb')
        link.sendall(
            b'GET / HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n'
            b'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: mqtt\r\nSec-WebSocket-Key: '
            + b'A' * 22
            + b'==\r\n\r\n'
        )
        while self.file.readline().strip():
            pass

    def sendall(self, data):
        assert len(data) < 126
        self.link.sendall(struct.pack('!BBI', 0x82, 0x80 | len(data), 0) + data)

    def recv(self, _):
        head = self.file.read(2)
        return self.file.read(head[1]) if head.startswith(b'\x82') else b''

    def close(self):
        self.file.close()
        self.link.close()


class Listener:
    """Its lines for mosquitto.conf, and connections to it."""

    def __init__(self, kind):
        self.kind = kind
        self.port = new_port()
        self.lines = f'set_tcp_nodelay true\nlistener {self.port} 127.0.0.1\n'
        if kind == 'websockets':
            self.lines += 'protocol websockets\n'
        if kind == 'certificate':
            lines, files = make_certificates()
            self.lines += lines + 'use_identity_as_username true\n'
            self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            self.context.load_verify_locations(files['cafile'])
            self.context.load_cert_chain(files['certfile'], files['keyfile'])

    def open(self):
        link = open_socket(self.port)
        if self.kind == 'certificate':
            return self.context.wrap_socket(link, server_hostname='127.0.0.1')
        return WebSocket(link) if self.kind == 'websockets' else link

    def worker(self, name, **options):
        return Worker(self.open(), name, 'ann', **options)


@pytest.fixture(params=['tcp', 'certificate', 'websockets'])
def listener(request):
    return Listener(request.param)


def start(listener, setting):
    """Certificates need today's date."""
    return WorkQueue(setting + COMMANDS + listener.lines, has_fixed_date=False)


def test_members_come_and_go(listener):
    with start(listener, SKIP) as queue:
        first, second = queue.add_offline(2)
        for name in first, second, first:
            live = listener.worker(name)
            assert queue.deal(live) == JOBS
            live.leave()
        assert len(queue.deal(second)) == len(queue.collect(first)) == 5


def test_f109_clean_start_takes_over_the_last_connected_member(listener):
    """Without BASIC_AUTH, the will comes before the plugin can unpark a member."""
    with start(listener, SKIP) as queue:
        queue.worker('live', GROUP, will=WILL)
        later = queue.worker('later', '$share/later/orders?.amount<100', 'other')
        queue.worker('dead', GROUP, 'other').leave()
        successor = listener.worker('live', clean_start=True)
        queue.settle()
        assert queue.deal('dead') == ([] if listener.kind == 'certificate' else [-1]) + JOBS
        assert (successor.numbers(), later.numbers()) == ([], list(range(10, 20)))


def test_jobs_in_the_same_round_as_that_takeover_are_filtered(listener):
    with start(listener, SKIP) as queue:
        queue.worker('live', GROUP)
        later = queue.worker('later', '$share/later/orders?.amount<100', 'other')
        queue.worker('dead', GROUP, 'other').leave()
        link = listener.open()
        queue.settle()
        later.socket.sendall(mqtt.publication('$CONTROL/test/v1', b'freeze'))
        queue.await_frozen()
        link.sendall(mqtt.packet(mqtt.CONNECT, mqtt.connection('live', 'ann', True, mqtt.session_expiry(60))))
        assert queue.deal('dead') == JOBS
        assert later.numbers() == list(range(10, 20))


@pytest.mark.parametrize('setting', ['', SKIP], ids=['queue', 'skip'])
@pytest.mark.parametrize(
    'clean_start, denied, jobs', [(False, 'other', JOBS), (False, UNFILTERED, []), (True, 'other', [])]
)
def test_f111_a_kicked_offline_member_connects_at_once(listener, setting, clean_start, denied, jobs):
    with start(listener, setting) as queue:
        other = queue.worker('other', GROUP)
        queue.worker('w', GROUP).leave()
        link = listener.open()
        queue.settle()
        queue.publisher.socket.sendall(mqtt.publication('$CONTROL/test/v1', b'freeze'))
        queue.await_frozen()
        queue.publisher.socket.sendall(mqtt.publication('$CONTROL/test/v1', f'kick w 1 {denied}'.encode()))
        link.sendall(mqtt.packet(mqtt.CONNECT, mqtt.connection('w', 'ann', clean_start, mqtt.session_expiry(60))))
        queue.process.send_signal(signal.SIGCONT)
        assert link.recv(100)[0] == mqtt.CONNACK
        assert 'administrative action' not in queue.log(), 'the kick has come first'
        other.unsubscribe(GROUP)
        assert queue.deal(queue.worker('w')) == jobs


@pytest.mark.parametrize('will', [0, 1])
def test_f111_a_second_kick_can_deny_the_overwritten_text(will):
    with WorkQueue(COMMANDS) as queue:
        queue.worker('w', GROUP).leave()
        queue.command(f'kick w {will}')
        assert queue.deal('w') == JOBS
        queue.command(f'kick w {will} {UNFILTERED}')
        assert queue.is_group_empty()


def test_mqtt_3():
    def connect(name, packets=b''):
        link = open_socket(queue.address)
        link.sendall(mqtt.packet(mqtt.CONNECT, mqtt.text('MQTT') + bytes([4, 0, 0, 0]) + mqtt.text(name)) + packets)
        assert link.recv(4)[0] == mqtt.CONNACK
        return link

    def count_and_leave(link):
        link.sendall(mqtt.packet(mqtt.DISCONNECT))
        return link.makefile('rb').read().count(b'amount')

    with WorkQueue(SKIP + 'plugin_opt_mqtt3 filter\n') as queue:
        for name in 'one', 'two':
            count_and_leave(connect(name, mqtt.packet(mqtt.SUBSCRIBE, b'\0\1' + mqtt.text(GROUP) + b'\0')))
        for name in 'one', 'two', 'one':
            link = connect(name)
            queue.send_jobs()
            assert count_and_leave(link) == 10
