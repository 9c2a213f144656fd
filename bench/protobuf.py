#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Instructions of the whole broker for a Protobuf message, for the JSON that it decodes to, and for the costliest messages.

The exit status is 1 if a ratio is above its limit. To compare JSON with an older version, run "--plugin OLD.so json".
"""

import shutil
import struct
import sys
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from random import Random

import sparkplug
from lib.rig import CountedMosquitto, compact, prepare, prepare_counting, publication, skip

from proto_wire import compiled, f  # rig has put tests/support on the path

WIDE_FIELDS = ''.join(f'optional int32 f{i} = {i};' for i in range(1, 501))
SCHEMA = f'''
syntax = "proto3";
package fleet;
import "google/protobuf/timestamp.proto";
enum Mode {{ PARKED = 0; DRIVING = 1; }}
message Position {{ double lat = 1; double lon = 2; }}
message Report {{
  string id = 1; google.protobuf.Timestamp time = 2; int32 battery = 3; Mode mode = 4; float speed = 5;
  uint32 odometer = 6; bool door_open = 7; Position position = 8; repeated uint32 tyres = 9;
  map<string, string> labels = 10; Extra extra = 11;
}}
message Extra {{
  repeated Report reports = 1; repeated float floats = 2; repeated double doubles = 3; repeated Wide wide = 4;
  map<int32, int32> by_id = 5; repeated google.protobuf.Timestamp times = 6;
  oneof pick {{ Extra inner = 7; bool other = 8; }}
}}
message Wide {{ {WIDE_FIELDS} }}
'''
TOPIC = 'fleet/van7/up0'


def double(number: int, value: float) -> bytes:
    return struct.pack('<Bd', number << 3 | 1, value)


def report(seq: int, battery: int = 80) -> bytes:
    return (
        f(1, b'van7')
        + f(2, f(1, 1800000000 + seq % 60))
        + f(3, battery)
        + f(4, 1)
        + f(5, (300 + seq % 500) / 10)
        + f(6, 120000 + seq)
        + f(8, double(1, (52520008 + seq) / 1e6) + double(2, (13404954 + seq) / 1e6))
        + f(9, bytes([35, 35, 36, 34]))
        + f(10, f(1, b'driver') + f(2, b'd17'))
        + f(10, f(1, b'depot') + f(2, b'north'))
    )


def as_json(seq: int, battery: int = 80) -> bytes:
    return compact(
        {
            'id': 'van7',
            'time': f'2027-01-15T08:00:{seq % 60:02}Z',
            'battery': battery,
            'mode': 'DRIVING',
            'speed': (300 + seq % 500) / 10,
            'odometer': 120000 + seq,
            'door_open': False,
            'position': {'lat': (52520008 + seq) / 1e6, 'lon': (13404954 + seq) / 1e6},
            'tyres': [35, 35, 36, 34],
            'labels': {'depot': 'north', 'driver': 'd17'},
        }
    )


def with_extra(extra: bytes) -> Callable[[int, int], bytes]:
    return lambda seq, battery: f(3, battery) + f(6, seq) + f(11, extra)


def shuffled_map(n: int) -> bytes:
    return b''.join(f(5, f(1, key)) for key in Random(1).sample(range(n), n))


def tiny(code: str, n: int) -> bytes:
    """Numbers with many digits and an exponent take longest to write."""
    r = Random(1)
    return struct.pack(f'<{n}{code}', *(r.uniform(1, 9) * {'f': 1e-37, 'd': 1e-300}[code] for _ in range(n)))


def sparkplug_floats(content: bytes) -> Callable[[int, int], bytes]:
    return lambda seq, _: f(1, seq) + f(2, f(1, b'a') + f(4, 30) + f(16, content))


def largest_birth(seq: int, _: int) -> bytes:
    return f(1, seq) + b''.join(f(2, f(1, b'm%06d' % (seq + i)) + f(2, i) + f(4, 9)) for i in range(100_000))


@dataclass
class Load:
    make: Callable[[int, int], bytes]  # from a number and the battery
    topic: str = TOPIC
    n_entries: int = 1
    n: int = 3
    is_read: bool = True  # whether the filter finds the battery
    filter: str = (
        'sql:.battery < 20 OR .extra = 0 OR .metrics = 0'  # it names the large parts, so that they are written
    )

    def cost(self, mosquitto: str, plugin: str) -> float:
        """Instructions for each message. The filter lets only the first one through."""
        if shutil.which('protoc') is None:
            skip('protoc is not installed')
        messages = [publication(self.topic, self.make(seq, 80 if seq else 5)) for seq in range(1 + self.n)]
        with ExitStack() as stack:
            schema = stack.enter_context(tempfile.NamedTemporaryFile(buffering=0))
            schema.write(compiled(SCHEMA))
            entry = {'format': 'protobuf', 'schema': schema.name, 'message': 'fleet.Report'}
            formats = [{'topic': f'fleet/+/up{i}', **entry} for i in range(self.n_entries)]
            config = sparkplug.FORMATS if self.topic.startswith('spB') else {'formats': formats}
            broker = CountedMosquitto(stack, [mosquitto], plugin, [[f'{self.topic}?{self.filter}']], config)
            # Until an entry has had a message, the watch for idle entries looks for it.
            broker.publish([publication(f'fleet/other/up{i}', b'') for i in range(self.n_entries)] + messages[:1])
            instructions = broker.publish(messages[1:])
            broker.expect(self.is_read)
        return instructions


TYPICAL = partial(Load, n=1000, filter='.battery<20')
UNREAD = partial(Load, is_read=False)
ARRAYS = 'spBv1.0/plant/DDATA/gw1/press1'
COSTLIEST = {
    'floats': Load(with_extra(f(2, tiny('f', 16000)))),
    'doubles': Load(with_extra(f(3, tiny('d', 8000)))),
    'replaced-doubles': Load(with_extra((f(7, f(3, tiny('d', 1000))) + f(8, 1)) * 8)),
    'missing-fields': Load(with_extra(f(4, b'') * 32000)),
    'empty-entries': Load(with_extra(f(5, b'') * 32000)),
    'shuffled-entries': Load(with_extra(shuffled_map(13000))),
    'timestamps': Load(with_extra(f(6, b'') * 32000)),
    'all-at-once': Load(with_extra(f(2, tiny('f', 4500)) + f(4, b'') * 520 + f(5, b'') * 23000)),
}
LOADS = {
    'json': TYPICAL(as_json, 'fleet/van7/json', n_entries=0),
    'json-beside-100': TYPICAL(as_json, 'fleet/van7/json', n_entries=100),
    'protobuf': TYPICAL(report),
    'protobuf-among-100': TYPICAL(report, n_entries=100),
    'list': Load(with_extra(f(1, report(1)) * 25)),
    'list-x10': Load(with_extra(f(1, report(1)) * 250)),
    'map': Load(with_extra(shuffled_map(500))),
    'map-x10': Load(with_extra(shuffled_map(5000))),
    'sparkplug-floats': UNREAD(sparkplug_floats(tiny('f', 16000)), ARRAYS, n_entries=0),
    'sparkplug-birth': UNREAD(largest_birth, ARRAYS.replace('DDATA', 'DBIRTH'), n_entries=0, n=1),
    **COSTLIEST,
}
# The cost of one load, divided by that of another, and the limit for it. budget.py limits the others.
RATIOS = [
    ('list-x10', 'list', 12),
    ('map-x10', 'map', 12),
    ('floats', 'sparkplug-birth', 1),
]


def main() -> int:
    arguments = prepare(__doc__, list(LOADS))
    prepare_counting()
    costs = {}
    for name in arguments.names:
        costs[name] = LOADS[name].cost(arguments.mosquitto, arguments.plugin)
        print(f'{name:22} {costs[name]:10.0f} instructions', flush=True)
    has_failed = False
    for name, other, limit in RATIOS:
        if name in costs and other in costs:
            ratio = costs[name] / costs[other]
            print(f'{name} costs {ratio:.3f} times as much as {other}; the limit is {limit}')
            has_failed |= ratio > limit
    return 1 if has_failed else 0


if __name__ == '__main__':
    sys.exit(main())
