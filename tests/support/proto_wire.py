# SPDX-License-Identifier: BSD-3-Clause
"""Protobuf for tests: schemas by protoc, and payloads by hand, so that they can be what no library writes."""

import functools
import shutil
import struct
import subprocess
import tempfile
from pathlib import Path

from mqtt import varint

SCHEMA = '''
syntax = "proto3";
package t;
import "google/protobuf/duration.proto";
import "google/protobuf/struct.proto";
import "google/protobuf/timestamp.proto";
import "google/protobuf/wrappers.proto";
enum Mode { option allow_alias = true; IDLE = 0; RUN = 1; GO = 1; MODE_FAULT = 2; }
message M {
  bool on = 1; int32 count = 2; float oil_temp = 3; Mode mode = 4; uint64 id = 5; bytes raw = 6;
  map<string, int32> tags = 7;
  oneof pick { int32 a = 8; int32 b = 9; M c = 19; }
  repeated int32 list = 10; M sub = 11; google.protobuf.Timestamp at = 12; google.protobuf.Struct object = 13;
  optional int32 level = 14; google.protobuf.Duration took = 16; repeated M many = 17; Extra extra = 18;
}
message Extra {
  map<int32, M> by_id = 1; google.protobuf.Int32Value boxed = 2; google.protobuf.Value any = 3; string text = 4;
}
'''


def f(number: int, value: int | float | bytes) -> bytes:
    """A field. A float has 32 bits."""
    if isinstance(value, bytes):
        return varint(number << 3 | 2) + varint(len(value)) + value
    if isinstance(value, float):
        return varint(number << 3 | 5) + struct.pack('<f', value)
    return varint(number << 3) + varint(value % 2**64)


def nested(levels: int) -> bytes:
    """A t.M with so many levels of messages."""
    return functools.reduce(lambda inner, _: f(11, inner), range(levels - 1), b'')


@functools.cache
def compiled(text: str, flags: str = '--include_imports') -> bytes:
    if shutil.which('protoc') is None:
        from cases import skip_without  # only here, because the benchmarks use this module without pytest

        skip_without('protoc')
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, 'x.proto').write_text(text)
        subprocess.run(['protoc', *flags.split(), '--descriptor_set_out=x.desc', 'x.proto'], cwd=folder, check=True)
        return Path(folder, 'x.desc').read_bytes()
