# SPDX-License-Identifier: BSD-3-Clause
"""An MQTT 5 connection that reads and acknowledges only when it is told to, which client libraries do not allow."""

import socket
import struct
from typing import NamedTuple

import mqtt
from mqtt import PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, SUBSCRIPTION_ID, USER_PROPERTY, packet

PROPERTY_BYTES = {0x01: 1, 0x02: 4}  # Payload Format Indicator, Message Expiry Interval
STRING_PROPERTIES = {0x03, 0x08, 0x09}  # Content Type, Response Topic, Correlation Data
NO_LOCAL, RETAIN_AS_PUBLISHED = 4, 8
YEAR_S = 365 * 86400
PATIENCE_S = 120  # only a failure waits this long


class Received(NamedTuple):
    topic: str
    payload: bytes
    qos: int
    retain: bool
    packet_id: bytes
    subscription_id: int
    properties: dict[bytes, bytes]


def numbered(number: int) -> mqtt.Properties:
    """A message's number travels as the User Property n, so that payloads can be equal."""
    return [('n', str(number))]


def publish_packets(topic: str, payload: bytes, qos: int, retain: bool, number: int) -> bytes:
    return mqtt.publication(topic, payload, numbered(number), retain, qos, number % 65535 + 1)


def read_varint(data: bytes, at: int) -> tuple[int, int]:
    if data[at] < 128:
        return data[at], at + 1
    rest, end = read_varint(data, at + 1)
    return rest << 7 | data[at] & 127, end


def read_string(data: bytes, at: int) -> tuple[bytes, int]:
    end = at + 2 + (data[at] << 8 | data[at + 1])
    return data[at + 2 : end], end


def read_publish(flags: int, body: bytes) -> Received:
    qos = flags >> 1 & 3
    topic, at = read_string(body, 0)
    packet_id = body[at : at + 2] if qos else b''
    length, at = read_varint(body, at + len(packet_id))
    end = at + length
    subscription_id = 0
    properties = {}
    while at < end:
        if body[at] == SUBSCRIPTION_ID:
            subscription_id, at = read_varint(body, at + 1)
        elif body[at] == USER_PROPERTY:
            name, at = read_string(body, at + 1)
            properties[name], at = read_string(body, at)
        elif body[at] in STRING_PROPERTIES:
            _, at = read_string(body, at + 1)
        else:
            at += 1 + PROPERTY_BYTES[body[at]]
    return Received(topic.decode(), body[end:], qos, bool(flags & 1), packet_id, subscription_id, properties)


def open_socket(address: str | int) -> socket.socket:
    """To the path of a Unix socket, or to a port on loopback."""
    if isinstance(address, int):
        link = socket.create_connection(('127.0.0.1', address))
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
    else:
        link = socket.socket(socket.AF_UNIX)
        link.connect(address)
    link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack('ll', PATIENCE_S, 0))
    return link


class Connection:
    def __init__(
        self,
        address: str | int | socket.socket,
        name: str,
        user: str,
        window: int = 20,
        expiry_s: int = YEAR_S,
        will: tuple[str, bytes, int, int] | None = None,
        password: str = '',
        clean_start: bool = False,
        packets_after: bytes = b'',  # in the same write as CONNECT
        keepalive_s: int = 0,
        will_delay_s: int = 0,
        retains_will: bool = False,
    ):
        self.socket = open_socket(address) if isinstance(address, str | int) else address
        self.unread = b''
        self.answers: dict[int, bytes] = {}  # the last of each type
        self.inbox: list[Received] = []
        self.releases: list[bytes] = []  # the packet identifiers of unanswered PUBRELs
        properties = mqtt.session_expiry(expiry_s) + struct.pack('!BH', mqtt.RECEIVE_MAXIMUM, window)
        numbered_will = (*will[:3], numbered(will[3])) if will else None
        body = mqtt.connection(
            name, user, clean_start, properties, numbered_will, password, keepalive_s, will_delay_s, retains_will
        )
        answer = self.ask(packet(mqtt.CONNECT, body) + packets_after, mqtt.CONNACK)
        if answer[1] != 0:
            raise ConnectionError(f'{name} is refused with {answer[1]:#x}')
        self.is_resumed = answer[0] == 1

    def fileno(self) -> int:
        return self.socket.fileno()

    def read(self) -> None:
        more = self.socket.recv(1 << 16)
        if not more:
            raise ConnectionError('the broker has closed a connection')
        data = self.unread + more
        at = 0
        while at < len(data):
            try:
                length, start = read_varint(data, at + 1)
            except IndexError:
                break
            if start + length > len(data):
                break
            self.handle(data[at], data[start : start + length])
            at = start + length
        self.unread = data[at:]

    def handle(self, first_byte: int, body: bytes) -> None:
        if first_byte & 0xF0 == PUBLISH:
            self.inbox.append(read_publish(first_byte, body))
        elif first_byte == PUBREL:
            self.releases.append(body[:2])
        else:
            self.answers[first_byte] = body

    def ask(self, request: bytes, answer_type: int) -> bytes:
        self.socket.sendall(request)
        while answer_type not in self.answers:
            self.read()
        return self.answers.pop(answer_type)

    def ping(self, packets_before: bytes = b'') -> None:
        self.ask(packets_before + packet(mqtt.PINGREQ), mqtt.PINGRESP)

    def subscribe(self, text: str, options: int = 0, identifier: int = 0) -> None:
        if self.ask(packet(mqtt.SUBSCRIBE, mqtt.subscription([text], options, identifier)), mqtt.SUBACK)[-1] > 2:
            raise ConnectionError(f'{text} is refused')

    def unsubscribe(self, text: str) -> int:
        """Returns the reason code."""
        return self.ask(packet(mqtt.UNSUBSCRIBE, b'\0\1\0' + mqtt.text(text)), mqtt.UNSUBACK)[-1]

    def take(self, unreleased: set[bytes]) -> list[Received]:
        """Acknowledge and return the messages that have been read. `unreleased` is the session's state for QoS 2: the packet
        identifiers between PUBREC and PUBCOMP. MQTT tells a client to ignore another PUBLISH with one of them."""
        answers = [packet(PUBCOMP, packet_id) for packet_id in self.releases]
        answers += [packet(PUBACK if m.qos == 1 else PUBREC, m.packet_id) for m in self.inbox if m.qos]
        unreleased.difference_update(self.releases)
        taken = [m for m in self.inbox if m.qos < 2 or m.packet_id not in unreleased]
        unreleased.update(m.packet_id for m in taken if m.qos == 2)
        self.inbox, self.releases = [], []
        if answers:
            self.socket.sendall(b''.join(answers))
        return taken

    def disconnect(self, expiry_s: int = YEAR_S, with_will: bool = False) -> None:
        self.socket.sendall(
            packet(mqtt.DISCONNECT, bytes([4 * with_will]) + mqtt.with_length(mqtt.session_expiry(expiry_s)))
        )
        while self.socket.recv(1 << 16):
            pass
