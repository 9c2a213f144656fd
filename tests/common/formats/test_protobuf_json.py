# SPDX-License-Identifier: BSD-3-Clause
"""The JSON of Protobuf messages, and schemas that are refused. Random messages are judged by python3-protobuf."""

import base64
import json
import math
import os
import random
import re
import struct
import subprocess
from decimal import Decimal

import pytest
from cases import skip_without
from proto_wire import SCHEMA, compiled, f, nested
from seed import IS_LONG, SEED

skip_without('protoc')
descriptor_pb2, descriptor_pool, message_factory, timestamp_pb2 = (
    pytest.importorskip('google.protobuf.' + name)
    for name in ('descriptor_pb2', 'descriptor_pool', 'message_factory', 'timestamp_pb2')
)
Field = pytest.importorskip('google.protobuf.descriptor').FieldDescriptor
DecodeError = pytest.importorskip('google.protobuf.message').DecodeError


def run(path, message, payloads=()):
    text = ''.join(payload.hex() + '\n' for payload in payloads)
    result = subprocess.run([os.environ['TEST_DECODE'], path, message], input=text.encode(), stdout=subprocess.PIPE)
    return result.returncode, result.stdout.decode().split('\n')[:-1]


@pytest.fixture
def decode(tmp_path):
    def decode(schema, *payloads, message='t.M'):
        (tmp_path / 'x.desc').write_bytes(schema)
        status, lines = run(tmp_path / 'x.desc', message, payloads)
        assert (status, len(lines)) == (0, len(payloads)), lines[-1:]
        return lines

    return decode


@pytest.fixture
def refusal(tmp_path):
    def refusal(schema, message='t.M', name='x.desc'):
        if schema is not None:
            (tmp_path / name).write_bytes(schema)
        status, lines = run(tmp_path / name, message)
        assert status == 1
        assert "'protoc --include_imports --descriptor_set_out=x.desc x.proto'" in lines[0]
        return lines[0]

    return refusal


def proto2(text):
    return compiled(f'syntax = "proto2"; package t; {text}')


# ---- messages ----


def extra(payload):
    return f(18, payload)


def by_id(key, count):
    return f(1, key + f(2, f(2, count)))


EMPTY = '{"on":false,"count":0,"oil_temp":0,"mode":"IDLE","id":0,"raw":"","tags":{},"list":[],"many":[]}'
# Payloads, and a part of their JSON.
VALUES = [
    (b'', EMPTY),
    (f(99, b'new') + f(98, 1) + f(97, 1.0), EMPTY),
    (f(14, 0), '"level":0'),
    (f(11, b''), f'"sub":{EMPTY}'),
    (f(1, 2**28 - 1), '"on":true'),
    (f(2, -1), '"count":-1'),
    (f(2, 2**32 - 1), '"count":-1'),
    (f(2, 2**35 - 2**32 + 5), '"count":5'),
    (f(5, 2**35) + f(99, 2**35), '"id":34359738368'),
    (b'\xb2\x80\x80\x80\0' + b'\x81\x80\x80\x80\0' + b'a', '"raw":"YQ=="'),  # five bytes each
    (f(3, 21.3), '"oil_temp":21.3,'),
    (f(3, math.nan), '"oil_temp":"NaN"'),
    (f(4, 1), '"mode":"RUN"'),
    (f(4, -9), '"mode":-9'),
    (f(5, -1), '"id":18446744073709551615'),
    (f(6, b'\xff\0'), '"raw":"/wA="'),
    (extra(f(4, b'a\xff"')), '"text":"a\ufffd\\""'),
    (f(10, 1) + f(1, 1) + f(10, b'\2\3') + f(10, b'') + f(10, 4), '"list":[1,2,3,4]'),
    (f(7, f(1, b'k')) + f(7, f(2, 1)), '"tags":{"":1,"k":0}'),
    (f(7, f(2, 1) + f(1, b'y')) + f(7, f(1, b'xy')) + f(7, f(1, b'x')), '"tags":{"x":0,"xy":0,"y":1}'),
    (extra(f(1, f(1, 7))), f'"by_id":{{"7":{EMPTY}}}'),
    (f(12, b''), '"at":"1970-01-01T00:00:00Z"'),
    (f(12, f(1, -62135596800) + f(2, 10**6)), '"at":"0001-01-01T00:00:00.001Z"'),
    (f(12, f(1, 253402300799) + f(2, 1)), '"at":"9999-12-31T23:59:59.000000001Z"'),
    (f(12, f(1, 951782400) + f(2, 1000)), '"at":"2000-02-29T00:00:00.000001Z"'),
    (f(12, f(1, 4107542400)), '"at":"2100-03-01T00:00:00Z"'),
    (f(12, f(1, 253402300800)), '"at":{"seconds":253402300800,"nanos":0}'),
    (f(12, f(1, -62135596801)), '"at":{"seconds":-62135596801,"nanos":0}'),
    (f(12, f(2, -1)), '"at":{"seconds":0,"nanos":-1}'),
    (f(12, f(2, 10**9)), '"at":{"seconds":0,"nanos":1000000000}'),
    (f(16, f(2, -5 * 10**8)), '"took":-0.500'),
    (f(16, f(1, 1) + f(2, -1)), '"took":{"seconds":1,"nanos":-1}'),
    (f(16, f(1, -1) + f(2, 1)), '"took":{"seconds":-1,"nanos":1}'),
    (f(13, f(1, f(1, b'door') + f(2, f(3, b'open')))), '"object":{"door":"open"}'),
    (extra(f(2, b'') + f(3, b'')), '"boxed":0,"any":null'),
    # sent twice
    (f(2, 1) + f(2, 2), '"count":null,"count":2'),
    (f(8, 1) + f(9, 2), '"a":null,"a":null,"b":null,"b":2'),
    (f(19, f(1, 1)) + f(8, 1) + f(19, b''), f'"c":null,"c":{EMPTY}'),
    (f(11, f(1, 1)) + f(11, f(2, 3)), '"sub":null,"sub":{"on":true,"count":3'),
    (f(12, f(1, 1)) + f(12, f(1, 2)), '"at":null,"at":"1970-01-01T00:00:02Z"'),
    (f(7, f(1, b'k') + f(2, 5)) + f(7, f(1, b'k')), '"tags":{"k":null,"k":0}'),
    (extra(by_id(f(1, 2**32 - 1), 1) + by_id(f(1, -1), 2)), '{"-1":null,"-1":{"on":false,"count":2'),
    (extra(by_id(f(1, -1), 1) + by_id(f(1, 2**32 - 1), 2)), '{"-1":null,"-1":{"on":false,"count":2'),
    (extra(by_id(b'\x08\x80\0', 1) + by_id(b'', 2)), '{"0":null,"0":{"on":false,"count":2'),
    # within the limits
    (nested(64), EMPTY),
    (f(17, b'') * 500, EMPTY),
    (f(1, 1) * 32768, '"on":true'),
]
# Payloads, and a part of their reason.
UNDECODABLE = [
    (b'{"count":0}', 'not a t.M: it is JSON'),
    (b'online', 'not a t.M: it is cut off, or has another type or format'),
    (f(3, 1.0)[:-1], 'cut off'),
    (f(10, b'\x80'), 'list is cut off'),
    (b'\xa3\x06\xa4\x06', 'another type or format'),  # a group
    (b'\0\0', 'another type or format'),
    (b'\xf8\x80\x80\x80\x80\0' + b'\1', 'another type or format'),  # a tag of six bytes
    (b'\x7a' + b'\x80\x80\x80\x80\x80\0', 'another type or format'),  # such a length
    (f(2, 2**35), 'count is too large for its type'),
    (f(2, 2**63 - 1) + f(2, 1), 'count is too large'),
    (f(4, 2**35), 'mode is too large'),
    (f(1, 2**32), 'on is too large'),
    (f(10, b'\1\x80\x80\x80\x80\x80\0'), 'list is too large'),
    (f(2, b'text'), 'count has another type'),
    (f(17, 1), 'many has another type'),
    (f(19, b'\xff') + f(8, 1), 'cut off'),
    (extra(f(1, f(2, b'\xff')) + f(1, b'')), 'cut off'),
    (f(7, f(1, b'k') + f(2, 1) + f(2, 2)), 'value follows another value'),
    (f(7, f(1, b'k') + f(1, b'j')), 'key follows another value'),
    (f(12, f(1, 1) + f(1, 2)), 'seconds follows another value'),
    (extra(f(3, f(3, b'a') + f(4, 1))), 'bool_value follows another value'),
    (extra(f(2, f(1, 1) + f(1, 2))) + extra(b''), 'value follows another value'),
    (nested(65), 'more than 64 levels'),
    (nested(2000), 'more than 64 levels'),
    (f(17, b'') * 700, 'too long as JSON'),
    (extra(f(1, f(2, b'')) * 700), 'too long as JSON'),  # although only the last entry counts
]


def test_values(decode):
    lines = decode(compiled(SCHEMA), *(payload for payload, _ in VALUES))
    assert [(line, part) for line, (_, part) in zip(lines, VALUES) if part not in line or line[0] != '{'] == []


def test_undecodable(decode):
    lines = decode(compiled(SCHEMA), *(payload for payload, _ in UNDECODABLE))
    assert [(line, part) for line, (_, part) in zip(lines, UNDECODABLE) if part not in line or line[0] != '!'] == []


def test_presence_in_proto2(decode):
    schema = proto2('''enum E { option allow_alias = true; A = 3; B = 4; ALSO_B = 4; }
        message M {
          required int32 id = 1; optional int32 speed = 2; optional E e = 3 [default = ALSO_B];
          optional bytes raw = 4 [default = "a"]; oneof o { int32 x = 5 [default = 1]; }
          optional float large = 6 [default = 1e30]; extensions 100 to 200;
        }
        extend M { optional int32 more = 100; }''')
    assert decode(schema, f(1, 1) + f(100, 1), f(1, 1) + f(3, 9), f(2, 1)) == [
        '{"id":1,"e":"B","large":1e+30}',
        '{"id":1,"e":9,"large":1e+30}',
        '!the payload is not a t.M: id is required',
    ]


def test_missing_fields_count_for_the_limit(decode):
    fields = ''.join(f'optional int32 f{i} = {i};' for i in range(2, 1025))
    within, beyond = decode(proto2(f'message M {{ repeated M m = 1; {fields} }}'), *(f(1, b'') * n for n in (511, 512)))
    assert within.startswith('{"m":[{"m":[]},') and beyond == '!the payload is too long as JSON'


def test_a_well_known_type_as_the_message(decode):
    assert decode(compiled(SCHEMA), f(1, f(1, b'a') + f(2, f(4, 1))), message='google.protobuf.Struct') == [
        '{"a":true}'
    ]


# ---- descriptors by hand: Debian's protoc has no editions ----

EXPLICIT, IMPLICIT, REQUIRED, DELIMITED = f(1, 1), f(1, 2), f(1, 3), f(5, 2)


def declared(name, number, features=b'', more=b'', kind=5):
    return f(2, f(1, name) + f(3, number) + f(4, 1) + f(5, kind) + more + f(8, f(21, features)))


def edition(year, fields, features=b''):
    number = {2023: 1000, 2024: 1001, 2026: 1002, 2028: 1003}[year]
    return f(1, f(2, b't') + f(4, f(1, b'M') + fields) + f(8, f(50, features)) + f(12, b'editions') + f(14, number))


def test_edition_2026_has_the_defaults_of_2024(decode):
    assert decode(edition(2026, declared(b'a', 1) + declared(b'b', 2, IMPLICIT)), b'', f(1, 0)) == [
        '{"b":0}',
        '{"a":0,"b":0}',
    ]


def test_editions(decode):
    a, b, c = declared(b'a', 1), declared(b'b', 2, IMPLICIT), declared(b'c', 3, more=f(7, b'7'))
    assert decode(edition(2023, a + b + c + declared(b'd', 4, REQUIRED)), f(4, 1), b'') == [
        '{"b":0,"c":7,"d":1}',
        '!the payload is not a t.M: d is required',
    ]
    fields = declared(b'a', 1, EXPLICIT) + declared(b'b', 2) + declared(b'm', 3, f(5, 1), f(6, b'.t.M'), kind=11)
    assert decode(edition(2024, fields, IMPLICIT + DELIMITED), b'', f(3, f(1, 0))) == [
        '{"b":0}',
        '{"b":0,"m":{"a":0,"b":0}}',
    ]


# ---- schemas ----


def test_bad_schemas(refusal):
    inner = f(6, b'.t.M')
    for schema, message, cause in [
        (b'', 't.M', 'it is empty'),
        (compiled(SCHEMA)[:-9], 't.M', 'it is damaged'),
        (compiled(SCHEMA, ''), 't.M', 'it lacks google.protobuf.Timestamp'),
        (compiled(SCHEMA), 'm', 'it has no message m, but t.M.'),
        (compiled(SCHEMA), '.t.M', 'it has no message .t.M, but t.M.'),
        (compiled(SCHEMA), 't.Mode', 'it has no message t.Mode; write'),
        (compiled(SCHEMA), 't', 'it has no message t;'),
        (compiled(SCHEMA), '', 'it has no message ;'),
        (compiled(SCHEMA) + proto2('message M {}'), 't.M', 'two different types t.M'),
        (proto2('message M { optional group G = 1 {} }'), 't.M', 't.M has a group'),
        (edition(2023, declared(b'm', 1, DELIMITED, inner, kind=11)), 't.M', 'DELIMITED'),
        (edition(2023, declared(b'm', 1, b'', inner, kind=11), DELIMITED), 't.M', 'DELIMITED'),
        (edition(2028, b''), 't.M', 'an edition after 2026'),
        (edition(2023, declared(b'a"', 1)), 't.M', 'it is damaged'),
        (edition(2023, declared(b'a', 1, kind=19)), 't.M', 'it is damaged'),
        (edition(2023, declared(b'a', 1, more=f(9, 0))), 't.M', 'it is damaged'),
        (edition(2023, declared(b'a', 1, more=f(7, b'1,"b":2'))), 't.M', 'it is damaged'),
        (edition(2023, f(8, b'') * 100_001), 't.M', 'more than 100000 fields'),
    ]:
        assert cause in refusal(schema, message)


def test_bad_files(refusal, tmp_path):
    assert 'No such file' in refusal(None)
    with open(tmp_path / 'x.desc', 'wb') as file:
        file.truncate(2**27 + 1)
    assert 'larger than 128 MB' in refusal(None)
    (tmp_path / 'x.desc').unlink()
    os.mkfifo(tmp_path / 'x.desc')
    assert 'not a regular file' in refusal(None)


@pytest.mark.skipif(not IS_LONG, reason='only in the long run')
def test_too_many_types(refusal):
    assert 'more than 500000 types' in refusal(f(1, b''.join(f(4, f(1, b'M%d' % i)) for i in range(500_001))))


def test_the_advice_for_a_proto_file_works(refusal, tmp_path):
    reason = refusal(b'\xef\xbb\xbf' + SCHEMA.replace('\n', '\r\n').encode(), name='x.proto')
    assert 'it is text, not a descriptor set' in reason
    subprocess.run(re.findall("'(.*)'", reason)[0].split(), cwd=tmp_path, check=True)
    assert run(tmp_path / 'x.desc', 't.M', [b'']) == (0, [EMPTY])


def test_what_the_message_does_not_use_is_not_refused(decode):
    others = 'message G { optional group H = 1 {} optional google.protobuf.Any any = 2; }'
    text = f'syntax = "proto2"; import "google/protobuf/any.proto"; message M {{ message N {{}} }} {others}'
    assert decode(compiled(text, '--include_source_info') * 2, b'', message='M.N') == ['{}']


# ---- random messages ----

KINDS = 'double float int64 uint64 int32 fixed64 fixed32 bool string bytes uint32 sfixed32 sfixed64 sint32 sint64 E'
KNOWN = '''Timestamp Duration Struct Value ListValue Any FieldMask BoolValue BytesValue DoubleValue FloatValue Int32Value
    Int64Value StringValue UInt32Value UInt64Value'''
MAPS = ['string,string', 'sint64,E', 'bool,double', 'uint32,S', 'sfixed32,bytes', 'int32,google.protobuf.Timestamp']
DEFAULTS = '''float=0.1 double=-inf float=nan double=1e30 double=5 int32=-0x10 sint32=-7 sint64=-9223372036854775808
    uint64=18446744073709551615 sfixed32=-1 bool=true bool=false string="a\\"n" E=C E=ALSO_B'''


def every_kind(version):
    single = 'optional ' if version == 2 else ''
    fields = [(label + kind, '') for kind in KINDS.split() for label in (single, 'optional ', 'repeated ')]
    packed = f'[packed = {json.dumps(version == 2)}]'
    fields += [('repeated ' + kind, packed) for kind in KINDS.split() if kind not in ('string', 'bytes')]
    fields += [(f'map<{pair}>', '') for pair in MAPS] + [(single + 'S', ''), ('repeated S', '')]
    fields += [(f'{single}google.protobuf.{name}', '') for name in KNOWN.split()]
    if version == 2:
        fields += [(single + kind, f'[default = {text}]') for kind, text in (d.split('=') for d in DEFAULTS.split())]
    imports = 'timestamp duration struct wrappers any field_mask'.split()
    return compiled(
        f'''syntax = "proto{version}"; package t; {''.join(f'import "google/protobuf/{i}.proto";' for i in imports)}
        enum E {{ option allow_alias = true; A = 0; B = 1; ALSO_B = 1; C = -5; }}
        message S {{
          {single} int32 a = 1; {single} S s = 2; repeated int32 r = 3;
          oneof o {{ S x = 4; bool y = 5; string z = 536870911; }}
        }}
        message M {{
          {''.join(f'{kind} f_{i} = {i + 1 + i // 20 * 9} {more};' for i, (kind, more) in enumerate(fields))}
        }}'''
    )


def class_of(schema):
    pool = descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString(schema).file:
        pool.Add(file)
    return message_factory.MessageFactory(pool).GetPrototype(pool.FindMessageTypeByName('t.M'))


def is_map(field):
    return field.message_type is not None and field.message_type.GetOptions().map_entry


def draw(field, r):
    kind = field.cpp_type
    if kind == Field.CPPTYPE_BOOL:
        return r.random() < 0.5
    if kind == Field.CPPTYPE_ENUM:
        is_unnamed = field.file.syntax == 'proto3' and r.random() < 0.1
        return 7777 if is_unnamed else r.choice(field.enum_type.values).number
    if field.type == Field.TYPE_BYTES:
        return r.randbytes(r.randrange(8))
    if kind == Field.CPPTYPE_STRING:
        return ''.join(r.choices('abc{["\\\n\0é€😀', k=r.randrange(6)))
    if kind in (Field.CPPTYPE_FLOAT, Field.CPPTYPE_DOUBLE):
        code = 'f' if kind == Field.CPPTYPE_FLOAT else 'd'
        any_bits = struct.unpack(code, r.randbytes(struct.calcsize(code)))[0]
        special = r.choice([math.nan, math.inf, -math.inf, -0.0])
        return r.choice([0.0, any_bits, round(r.uniform(-99, 99), 1), r.uniform(-180, 180), special])
    bits = 32 if kind in (Field.CPPTYPE_INT32, Field.CPPTYPE_UINT32) else 64
    low = -(2 ** (bits - 1)) if kind in (Field.CPPTYPE_INT32, Field.CPPTYPE_INT64) else 0
    return r.choice([0, 1, low, low + 2**bits - 1, low + r.getrandbits(bits), r.randrange(300)])


def add_value(message, field, r, depth):
    value = getattr(message, field.name)
    if is_map(field):
        key, inner = field.message_type.fields
        if inner.message_type:
            fill(value[draw(key, r)], r, depth + 1)
        else:
            value[draw(key, r)] = draw(inner, r)
    elif field.message_type:
        fill(value.add() if field.label == Field.LABEL_REPEATED else value, r, depth + 1)
    elif field.label == Field.LABEL_REPEATED:
        value.append(draw(field, r))
    else:
        setattr(message, field.name, draw(field, r))


def fill(message, r, depth=0):
    message.SetInParent()
    descriptor = message.DESCRIPTOR
    if descriptor.name in ('Timestamp', 'Duration') and r.random() < 0.9:
        message.seconds = r.choice([0, r.randrange(2**32), r.randrange(-62135596800, 253402300800)])
        message.nanos = r.choice([0, 5000000, 7000, r.randrange(10**9)])
        if descriptor.name == 'Duration' and message.seconds <= 0:
            message.nanos *= -1
        return message
    for field in descriptor.fields:
        if r.random() < min(0.6, 20 / len(descriptor.fields)) and (depth < 4 or not field.message_type):
            for _ in range(r.randint(1, 3) if field.label == Field.LABEL_REPEATED else 1):
                add_value(message, field, r, depth)
    return message


class Single(float):
    """A float with 32 bits."""


class Members(dict):
    """A JSON object. Members of a oneof that another one has displaced are null twice."""

    def __init__(self, pairs):
        super().__init__(pairs)
        self.displaced = {key for key, value in self.items() if value is None and pairs.count((key, None)) == 2}


def expect_value(field, value):
    if field.message_type:
        return expect(value)
    if field.enum_type:
        name = next((named.name for named in field.enum_type.values if named.number == value), value)
        return None if field.enum_type.name == 'NullValue' else name
    if field.type == Field.TYPE_BYTES:
        return base64.b64encode(value).decode()
    if isinstance(value, float) and not math.isfinite(value):
        return json.dumps(value)
    return Single(value) if field.type == Field.TYPE_FLOAT else value


def expect(message):
    """What the manual says about the values that the library has read."""
    descriptor = message.DESCRIPTOR
    name = descriptor.name if descriptor.file.package == 'google.protobuf' else ''
    if name == 'Timestamp' and 0 <= message.nanos < 10**9 and -62135596800 <= message.seconds < 253402300800:
        return timestamp_pb2.Timestamp(seconds=message.seconds, nanos=message.nanos).ToJsonString()
    if name == 'Duration' and abs(message.nanos) < 10**9 and message.seconds * message.nanos >= 0:
        return message.seconds + Decimal(message.nanos) / 10**9
    members = {}
    for field in descriptor.fields:
        value = getattr(message, field.name)
        if is_map(field):
            inner = field.message_type.fields[1]
            members[field.name] = {
                k if isinstance(k, str) else json.dumps(k): expect_value(inner, value[k]) for k in value
            }
        elif field.label == Field.LABEL_REPEATED:
            members[field.name] = [expect_value(field, element) for element in value]
        elif not field.has_presence or message.HasField(field.name) or field.has_default_value:
            members[field.name] = expect_value(field, value)
    return next(iter(members.values()), None) if name == 'Struct' or name.endswith('Value') else members


def agrees(wanted, found):
    if isinstance(wanted, dict):
        has_keys = isinstance(found, dict) and wanted.keys() | found.displaced == found.keys()
        return has_keys and all(agrees(wanted[key], found[key]) for key in wanted)
    if isinstance(wanted, list):
        return isinstance(found, list) and len(wanted) == len(found) and all(map(agrees, wanted, found))
    if isinstance(wanted, Single):
        return type(found) in (int, Decimal) and wanted == struct.unpack('f', struct.pack('f', float(found)))[0]
    if isinstance(wanted, float):
        return type(found) in (int, Decimal) and wanted == float(found)
    return wanted == found and isinstance(wanted, bool) == isinstance(found, bool)


@pytest.mark.parametrize('version', [2, 3])
def test_random_messages_agree_with_the_library(decode, version):
    """Whole messages, two in one payload, and ones that are cut off."""
    schema, r = every_kind(version), random.Random(SEED)
    message_class = class_of(schema)
    whole = [fill(message_class(), r).SerializeToString() for _ in range(3000 if IS_LONG else 120)]
    payloads = whole + [payload + f(9999, 1) + r.choice(whole) for payload in whole]
    payloads += [payload[: r.randint(0, len(payload))] for payload in whole]
    for payload, line in zip(payloads, decode(schema, *payloads)):
        try:
            wanted = expect(message_class.FromString(payload))
        except DecodeError:
            assert line[0] == '!', payload.hex()
        else:
            assert line[0] == '{', payload.hex()
            assert agrees(wanted, json.loads(line, parse_float=Decimal, object_pairs_hook=Members)), payload.hex()
