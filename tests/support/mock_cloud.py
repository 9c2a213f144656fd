# SPDX-License-Identifier: BSD-3-Clause
"""A stand-in for a broker, which gives the answers that a test chooses."""

import contextlib
import socket
import threading
from collections.abc import Callable, Iterator
from typing import NamedTuple

import mqtt
from cases import to_close
from connection import Received, read_publish
from stage import Log, new_port

ACCEPT, CLOSE, IGNORE, FALL_SILENT = 0, -1, -2, -3
IMPLEMENTATION_ERROR, NOT_AUTHORIZED, QUOTA_EXCEEDED = 0x83, 0x87, 0x97


class Disconnect(NamedTuple):
    body: bytes
    first: int | None = None  # the reason code of a PUBACK or SUBACK that comes before it


Answer = int | Disconnect  # a number is one of the above, or another reason code
Policy = Callable[[str, int], Answer]  # from a payload and the number of its attempt


def listen(port: int, take_link: Callable[[socket.socket], None]) -> None:
    """Serve one connection after the other, in a thread, until the case ends."""
    listener = socket.create_server(('127.0.0.1', port))
    to_close.extend([listener.close, lambda: listener.shutdown(socket.SHUT_RDWR)])

    def accept() -> None:
        with contextlib.suppress(OSError):
            while link := listener.accept()[0]:
                with contextlib.suppress(OSError), link:
                    take_link(link)

    threading.Thread(target=accept, daemon=True).start()


def read_subscribe(body: bytes) -> str:
    """The topic filter of a SUBSCRIBE that has only one, and less than 128 bytes of properties."""
    properties_end = 3 + body[2]
    return body[properties_end + 2 : -1].decode()


class MockCloud:
    """It keeps no sessions, and treats each message as its `policy` says. `offer` has the properties of its CONNACK."""

    def __init__(self, policy: Policy, offer: bytes = b'') -> None:
        self.policy, self.offer, self.port, self.log = policy, offer, new_port(), Log()
        self.subscription_policy: Callable[[str], Answer] = lambda _topic: ACCEPT
        self.connacks: list[bytes | None] = []  # the bodies of the next ones; None closes the connection instead
        self.attempts: list[str] = []
        self.accepted: list[Received] = []
        listen(self.port, self.take_link)

    def take_link(self, link: socket.socket) -> None:
        with link.makefile('rb') as file:
            self.serve(link, mqtt.read_packets(file))

    def serve(self, link: socket.socket, packets: Iterator[tuple[int, bytes]]) -> None:
        answer: Answer = ACCEPT
        for first_byte, body in packets:
            if first_byte == mqtt.CONNECT:
                self.link = link
                connack = self.connacks.pop(0) if self.connacks else bytes(2) + mqtt.with_length(self.offer)
                if connack is None:
                    return
                link.sendall(mqtt.packet(mqtt.CONNACK, connack))
            elif first_byte == mqtt.PINGREQ:
                self.log.add('ping')
                link.sendall(b'' if answer == FALL_SILENT else mqtt.packet(mqtt.PINGRESP))
            elif first_byte == mqtt.SUBSCRIBE:
                topic = read_subscribe(body)
                answer = self.subscription_policy(topic)
                self.log.add(f'subscription {topic} is {"granted" if answer == ACCEPT else "refused"}')
                self.send(link, packets, answer, mqtt.SUBACK, body[:2] + b'\0')
            elif first_byte & 0xF0 == mqtt.PUBLISH:
                message = read_publish(first_byte, body)
                answer = self.judge(message)
                self.send(link, packets, answer, mqtt.PUBACK, message.packet_id)

    def send(
        self, link: socket.socket, packets: Iterator[tuple[int, bytes]], answer: Answer, kind: int, head: bytes
    ) -> None:
        if isinstance(answer, Disconnect):
            if answer.first is not None:
                link.sendall(mqtt.packet(kind, head + bytes([answer.first])))
                first_byte, _ = next(packets, (0, b''))  # as on a real link, the client has time to send one more
                self.log.add(
                    'a message is lost in the closing connection' if first_byte & 0xF0 == mqtt.PUBLISH else 'closing'
                )
            link.sendall(mqtt.packet(mqtt.DISCONNECT, answer.body))
        elif answer >= 0:
            link.sendall(mqtt.packet(kind, head + bytes([answer])))
        if isinstance(answer, Disconnect) or answer == CLOSE:
            raise ConnectionAbortedError

    def judge(self, message: Received) -> Answer:
        payload = message.payload.decode()
        self.attempts.append(payload)
        answer = ACCEPT if message.topic.startswith('home/end/') else self.policy(payload, self.attempts.count(payload))
        if answer == ACCEPT:
            self.accepted.append(message)
        self.log.add(f'{message.topic}: {payload} is {"accepted" if answer == ACCEPT else "not accepted"}')
        return answer

    def receive_until(self, topic: str) -> list[Received]:
        self.log.await_line(f'{topic}: end is accepted')
        messages, self.accepted = self.accepted, []
        return messages
