#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Instructions of the whole broker for a message of 10 metrics, as Sparkplug B and as the JSON that it decodes to.

budget.py limits their ratio. To compare JSON with an older version, run "--plugin OLD.so json".
"""

import struct
from contextlib import ExitStack
from dataclasses import dataclass

from cluster import text
from lib.rig import PUBLISH, CountedMosquitto, message, prepare, publication, with_length

FORMATS = {'formats': [{'topic': 'spBv1.0/#', 'format': 'sparkplug'}]}
NAMES = ['Temp', 'Pressure', 'Flow', 'Level', 'Current', 'Voltage', 'Speed', 'Count', 'Running', 'Alarm']
TYPES = {float: 9, int: 3, bool: 11}
NOW_MS = 1800000000000


def metrics(seq: int) -> dict[str, float]:
    return dict(
        zip(NAMES, [*((2011 + 730 * i + 10 * (seq % 90)) / 100 for i in range(6)), 1450, 10000 + seq, True, False])
    )


def varint(value: int) -> bytes:
    *lower, highest = [value >> shift & 127 for shift in range(0, value.bit_length() or 1, 7)]
    return bytes([*(bits | 128 for bits in lower), highest])


def field(number: int, value: float | bytes) -> bytes:
    """Protobuf."""
    if isinstance(value, bytes):
        return varint(number << 3 | 2) + with_length(value)
    if isinstance(value, float):
        return varint(number << 3 | 5) + struct.pack('<f', value)
    return varint(number << 3) + varint(value)


def as_sparkplug(seq: int, verb: str = 'DDATA', n_bad: int = 0) -> bytes:
    """The first `n_bad` metrics have a bad quality."""
    payload = field(1, NOW_MS + seq)
    bad = field(9, field(1, b'Quality') + field(2, field(1, 3) + field(3, 0)))
    for alias, (name, value) in enumerate(metrics(seq).items()):
        definition = field(1, name.encode()) + field(4, TYPES[type(value)]) if verb == 'DBIRTH' else b''
        payload += field(
            2,
            definition
            + field(2, alias)
            + field(3, NOW_MS + seq)
            + (bad if alias < n_bad else b'')
            + field({float: 12, int: 10, bool: 14}[type(value)], value),
        )
    return bytes([PUBLISH]) + with_length(
        text(f'spBv1.0/plant/{verb}/gw1/press1') + b'\0' + payload + field(3, seq % 256)
    )


def as_json(seq: int) -> bytes:
    return message(
        'factory/plant/DDATA/gw1/press1',
        {'timestamp': NOW_MS + seq, 'seq': seq % 256, 'metrics': metrics(seq), 'count': 10},
    )


@dataclass
class Load:
    is_sparkplug: bool
    config: object = None
    readers: int = 1  # each has a filter of its own, which lets only message 0 through
    n_bad: int = 0

    def cost(self, mosquitto: str, plugin: str, n: int) -> float:
        """Instructions for each of n messages."""
        filters = [[f'+/plant/DDATA/%23?.metrics.Count<10000.{i + 1:03}'] for i in range(self.readers)]
        messages = [as_sparkplug(i, n_bad=self.n_bad) if self.is_sparkplug else as_json(i) for i in range(10 + n)]
        with ExitStack() as stack:
            broker = CountedMosquitto(
                stack, [mosquitto], plugin, filters or [['+/plant/DDATA/%23?$qos=1', 'other?.a=1']], self.config
            )
            broker.publish([as_sparkplug(0, 'DBIRTH'), *messages[:10]])
            instructions = broker.publish(messages[10:])
            broker.expect(self.readers)
        return instructions


LOADS = {
    'json': Load(False),
    'json-beside-formats': Load(False, FORMATS),
    'sparkplug': Load(True, FORMATS),
    'sparkplug-one-bad': Load(True, FORMATS, n_bad=1),
    'json-20-filters': Load(False, readers=20),
    'sparkplug-20-filters': Load(True, FORMATS, readers=20),
    'json-unread': Load(False, readers=0),
    'sparkplug-unread': Load(True, FORMATS, readers=0),
}


def count_templates(mosquitto: str, plugin: str) -> float:
    """For budget.py: instructions for a message with 50 historical templates of five members, all of good quality."""
    members = b''.join(field(2, field(1, b'm%d' % i) + field(4, TYPES[int]) + field(10, 0)) for i in range(5))
    historical_template = field(4, 19) + field(3, 5) + field(5, True) + field(18, members)
    history = b''.join(field(2, field(1, b'U%d' % i) + historical_template) for i in range(50))
    messages = [publication('spBv1.0/g/NDATA/n', history + field(3, seq)) for seq in range(60)]
    with ExitStack() as stack:
        broker = CountedMosquitto(stack, [mosquitto], plugin, [['spBv1.0/%23?.metrics.X>5']], FORMATS)
        broker.publish(messages)
        instructions = broker.publish(messages)
    return instructions


def main() -> None:
    arguments = prepare(__doc__, list(LOADS))
    n = 500 if arguments.smoke else 4000
    costs = {}
    for name in arguments.names:
        costs[name] = LOADS[name].cost(arguments.mosquitto, arguments.plugin, n)
        print(f'{name:22} {costs[name]:8.0f} instructions', flush=True)
    if 'json' in costs and 'sparkplug' in costs:
        print(f"Sparkplug costs {costs['sparkplug'] / costs['json']:.2f} times as much as JSON")


if __name__ == '__main__':
    main()
