# SPDX-License-Identifier: BSD-3-Clause
"""Encodes and reads MQTT 5 packets, for tests and benchmarks in Python."""

import struct
from collections.abc import Iterator, Sequence
from typing import IO

# The first byte of each packet, with the flags that it must have.
CONNECT, CONNACK, PUBLISH, PUBACK, PUBREC, PUBREL, PUBCOMP = 0x10, 0x20, 0x30, 0x40, 0x50, 0x62, 0x70
SUBSCRIBE, SUBACK, UNSUBSCRIBE, UNSUBACK, PINGREQ, PINGRESP, DISCONNECT = 0x82, 0x90, 0xA2, 0xB0, 0xC0, 0xD0, 0xE0
SUBSCRIPTION_ID, SESSION_EXPIRY, WILL_DELAY, RECEIVE_MAXIMUM, USER_PROPERTY = 0x0B, 0x11, 0x18, 0x21, 0x26

Properties = Sequence[tuple[str, str]]  # User Properties
Will = tuple[str, bytes, int, Properties]  # topic, payload, QoS


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def with_length(data: bytes) -> bytes:
    return varint(len(data)) + data


def binary(data: bytes) -> bytes:
    return struct.pack('!H', len(data)) + data


def text(value: str) -> bytes:
    return binary(value.encode())


def packet(first_byte: int, body: bytes = b'') -> bytes:
    return bytes([first_byte]) + with_length(body)


def user_properties(properties: Properties, others: bytes = b'') -> bytes:
    pairs = b''.join(bytes([USER_PROPERTY]) + text(name) + text(value) for name, value in properties)
    return with_length(others + pairs)


def session_expiry(seconds: int) -> bytes:
    return struct.pack('!BI', SESSION_EXPIRY, seconds)


def connection(
    name: str,
    user: str = '',
    clean_start: bool = False,
    properties: bytes = b'',
    will: Will | None = None,
    password: str = '',
    keepalive_s: int = 0,
    will_delay_s: int = 0,
    retains_will: bool = False,
) -> bytes:
    """The body of a CONNECT."""
    flags, fields = 2 * clean_start, text(name)
    if will:
        topic, payload, qos, will_properties = will
        flags |= 4 | qos << 3 | retains_will << 5
        delay = struct.pack('!BI', WILL_DELAY, will_delay_s) if will_delay_s else b''
        fields += user_properties(will_properties, delay) + text(topic) + binary(payload)
    if user:
        flags |= 0x80
        fields += text(user)
    if password:
        flags |= 0x40
        fields += text(password)
    return text('MQTT') + struct.pack('!BBH', 5, flags, keepalive_s) + with_length(properties) + fields


def subscription(topics: Sequence[str], options: int = 0, identifier: int = 0) -> bytes:
    """The body of a SUBSCRIBE."""
    properties = bytes([SUBSCRIPTION_ID]) + varint(identifier) if identifier else b''
    return b'\0\1' + with_length(properties) + b''.join(text(topic) + bytes([options]) for topic in topics)


def publication(
    topic: str, payload: bytes, properties: Properties = (), retain: bool = False, qos: int = 0, packet_id: int = 1
) -> bytes:
    """A PUBLISH. With QoS 2 its PUBREL follows at once."""
    number = struct.pack('!H', packet_id) if qos else b''
    release = packet(PUBREL, number) if qos == 2 else b''
    return packet(PUBLISH | qos << 1 | retain, text(topic) + number + user_properties(properties) + payload) + release


def read_packets(file: IO[bytes]) -> Iterator[tuple[int, bytes]]:
    """The first byte and the body of each, until the broker closes the connection."""
    while head := file.read(2):
        length, last, shift = head[1] & 127, head[1], 7
        while last > 127:
            last = file.read(1)[0]
            length |= (last & 127) << shift
            shift += 7
        yield head[0], file.read(length)
