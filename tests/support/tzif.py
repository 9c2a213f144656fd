# SPDX-License-Identifier: BSD-3-Clause
"""Writes the files of time zones (RFC 8536)."""

import struct


def block(time_format, offsets, transitions):
    header = b'TZif2' + bytes(15) + struct.pack('>6I', 0, 0, 0, len(transitions), len(offsets), 4)
    times = b''.join(struct.pack(time_format, time) for time, _ in transitions)
    types = b''.join(struct.pack('>iBB', offset, 0, 0) for offset in offsets)
    return header + times + bytes(index for _, index in transitions) + types + b'ABC\0'


def tzif(footer, offsets=(0,), transitions=()):
    """A transition is a time and an index into `offsets`."""
    return block('>i', [0], []) + block('>q', offsets, transitions) + f'\n{footer}\n'.encode()
