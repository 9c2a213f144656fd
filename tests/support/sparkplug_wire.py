# SPDX-License-Identifier: BSD-3-Clause
"""Sparkplug B payloads, written by hand. All metrics are Int32."""

from collections.abc import Iterable

from proto_wire import f

FORMATS = [{'topic': 'spBv1.0/#', 'format': 'sparkplug'}]
GOOD = 192
NOW_MS = 1_800_000_000_000


def metric(alias: int, value: int, name: str = '', quality: int = GOOD, stored_at: int | None = None) -> bytes:
    """A `name` is for a birth, and `stored_at` for a historical value."""
    definition = f(1, name.encode()) + f(4, 3) if name else b''
    history = b'' if stored_at is None else f(3, stored_at) + f(5, 1)
    properties = b'' if quality == GOOD else f(9, f(1, b'Quality') + f(2, f(1, 3) + f(3, quality)))
    return f(2, definition + f(2, alias) + history + properties + f(10, value))


def payload(metrics: Iterable[bytes], timestamp: int = NOW_MS) -> bytes:
    return f(1, timestamp) + b''.join(metrics)


def birth(names: Iterable[str]) -> bytes:
    """The aliases count from 0, and all values are 0."""
    return payload(metric(alias, 0, name) for alias, name in enumerate(names))
