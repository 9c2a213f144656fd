# SPDX-License-Identifier: BSD-3-Clause
"""The check of filters against a Protobuf schema: what it notes, where it runs, and who gets its notes."""

import json
import os
import random
import re
import subprocess
import tempfile
from pathlib import Path

import mqtt
import pytest
from cases import skip_without
from connection import read_varint
from notes_site import tool
from plugin_broker import CONTROL, PluginBroker
from process import STORES
from proto_wire import compiled
from seed import IS_LONG, SEED

skip_without('protoc')

N_RANDOM = 2000 if IS_LONG else 60
SYS = '$SYS/broker/subscription-filter/'
SCHEMA = '''
syntax = "proto3";
package t;
import "google/protobuf/duration.proto";
import "google/protobuf/struct.proto";
import "google/protobuf/timestamp.proto";
import "google/protobuf/wrappers.proto";
enum Mode { option allow_alias = true; IDLE = 0; RUN = 1; GO = 1; MODE_FAULT = 2; REVERSE = -1; }
message M {
  bool on = 1; int32 count = 2; float oil_temp = 3; Mode mode = 4; uint64 id = 5; bytes raw = 6;
  map<string, int32> tags = 7;
  oneof pick { int32 a = 8; int32 b = 9; }
  repeated int32 list = 10; M sub = 11; google.protobuf.Timestamp at = 12; google.protobuf.Struct object = 13;
  optional int32 level = 14; string lastName = 15; google.protobuf.Duration took = 16; repeated M many = 17;
  Extra extra = 18;
}
message Extra {
  map<int32, M> by_id = 1; google.protobuf.Int32Value boxed = 2; google.protobuf.Value any = 3; repeated Mode modes = 4;
  repeated google.protobuf.BytesValue blobs = 5; google.protobuf.NullValue nothing = 6; map<bool, Mode> flags = 7;
  google.protobuf.ListValue anys = 8; Empty empty = 9;
}
message Empty {}
'''
ENTRY = {'topic': 't/#', 'format': 'protobuf', 'schema': 'x.desc', 'message': 't.M'}
COUNT_5, COUNT_50 = b'\x10\x05', b'\x10\x32'

# A filter, and the end of its only note.
# fmt: off
WRONG = {
    '.oilTemp>1':                       't.M has no field oilTemp; it has oil_temp',
    '.last_name=x':                     'it has lastName',
    '.sub.sub.cuont=1':                 'it has count',
    '.pick.a=1':                        'it has on, count, oil_temp, mode, id, raw, tags, a, b, list, sub, at, object, level, lastName, took, many, extra',
    '.extra.empty.x=1':                 't.Empty has no field x; it has none',
    'sql:."" = 1':                      'extra',
    '.mode=FAULT':                      't.Mode has no value FAULT; it has MODE_FAULT',
    '.mode=run':                        'it has RUN',
    "sql:.mode NOT IN ('RUN', 'STOP')": 'no value STOP; it has IDLE, RUN, MODE_FAULT, REVERSE',
    "sql:'Run' = .mode":                'it has RUN',
    '.extra.modes[*]=run':              'it has RUN',
    '.mode!=1':                         'it is never 1, because that value is read as RUN',
    '.mode=GO':                         'read as RUN',
    'sql:.mode = -1':                   'read as REVERSE',
    'sql:.mode IN (7, -1)':             'read as REVERSE',
    '.mode>=1':                         'list the names with IN',
    'sql:.mode BETWEEN 1 AND 2':        'list the names with IN',
    '.many[*].cuont=1':                 'it has count',
    '.many[cuont:1].on=true':           'it has count',
    '.many[mode:run].on=true':          'it has RUN',
    '.many[count:1].cuont=1':           'it has count',
    '.extra.by_id.7.cuont=1':           'it has count',
    '.extra.by_id[].cuont=1':           'it has count',
    '.many[].cuont=1':                  'it has count',
    '.sub[json].cuont=1':               'it has count',
    '.raw[json].t=1':                   'a copy of the .proto',
    '.many.count=1':                    'many is a list, so [*] or [0] must follow',
    '.list!=1':                         'list is a list, so [*] or [0] must follow',
    '.list>1':                          'list is a list, so [*] or [0] must follow',
    '.tags[*]=1':                       'tags is a map, so a dot and a key must follow, or [] for any key',
    '.tags=1':                          'tags is a map, so a dot and a key must follow, or [] for any key',
    '.sub>1':                           'sub is a message, so one of its fields must follow',
    '.count[0]=1':                      'count is not a list',
    '[0].on=true':                      't.M is not a list',
    '.list[id:1].x=1':                  'which has no fields',
    '.extra.boxed.value=1':             'which has no fields',
    '.at.seconds>1':                    'a valid Timestamp is read as text, without fields; in SQL, AGE and EPOCH give seconds',
    '.took.seconds>1':                  'a valid Duration is read as a number of seconds, without fields',
    '.at>1800000000':                   'AGE and EPOCH give seconds',
    '.at=1800000000':                   'AGE and EPOCH give seconds',
    'sql:.count IS NOT NULL':           'Compare it with that',
    'sql:.list IS NULL':                'Compare it with that',
    '.raw=a1b2c3d4e5f6':                'hexadecimal',
    '.raw=A1B2C3D4E5F6':                'hexadecimal',
    '.raw=AQI':                         'hexadecimal',
    '.raw=a:b:':                        'hexadecimal',
    '.raw>5':                           'hexadecimal',
    '.extra.blobs[*]=hello':            'hexadecimal',
    '.count=!0a0b0c0d':                 'it is never !0a0b0c0d, because it is read as a decimal number',
    '.id!=0x0a0b0c0d':                  'a decimal number',
    "sql:.list[*] IN ('1', 'a')":       'a decimal number',
    '.extra.boxed=true':                'a decimal number',
    '.many[count:x].on=true':           'a decimal number',
    '.oil_temp=nan':                    'a decimal number, NaN, Infinity or -Infinity',
    '.took=5s':                         'it is never 5s, because it is read as a number of seconds',
    "sql:.raw CONTAINS 'help'":         'write string in place of bytes in a copy of the .proto',
    "sql:.raw NOT STARTSWITH '40f1'":   'a copy of the .proto',
    "sql:.extra.blobs[*] LIKE '4_'":    'a copy of the .proto',
    '.on=1':                            'a bool is read as true or false',
    '.on>0':                            'a bool is read as true or false',
    'sql:AGE(.cuont) < 9':              'it has count',
    'sql:ANY(.many[*].cuont > 1)':      'it has count',
    'sql:.cuont':                       'it has count',
    'sql:.cuont IN (1, 2) OR .on OR .cuont > 5': 'it has count',
    'get:.cuont':                       'it has count',
    'changed:.on&per:.cuont':           'it has count',
    'changed&except:.cuont':            'it has count',
    'every:1s&mean:.count':             'single samples, as with every: alone',
}
RIGHT = [
    '.tags[]=1', '.sub[]=1', '$payload[]=1', '.lastName[json].t[0]=1', '.many[json][*].count=1',
    '.mode=RUN', '.mode=9', '.mode=9.0', '.mode=-3', '.mode=4294967297', 'sql:.mode = -3', "sql:LOWER(.mode) = 'run'",
    "sql:.mode LIKE 'MODE%'", 'sql:.mode = .sub.mode', '.tags.anyKey=1', 'sql:.tags."a.b" IS NULL', '.object.x.y[*].z=1',
    '.object[k:v].z=1', '.extra.any[0].x=1', '.extra.anys[0].x=1', '.extra.by_id.7.mode=RUN', '.extra.by_id[mode:RUN].count=1',
    '.many[count:1].mode=RUN', '.many[*].many[0].list[*]=1', '[count:1].on=true', 'sql:ANY(.many[*].count * 2 > .count)',
    'sql:.level IS NULL', 'sql:.a IS NULL', 'sql:.sub IS NULL', 'sql:.sub.count IS NULL', 'sql:.list[*] IS NULL',
    'sql:.list[0] IS NULL', 'sql:.extra.boxed IS NULL', 'sql:.extra.nothing IS NULL', 'sql:AGE(.lastName) IS NULL',
    '.extra.boxed>1', "sql:.list = '[]'", "sql:.extra.empty = '{}'", "sql:.at > '2026-01-01T00:00:00Z'",
    "sql:.at BETWEEN '2026-01-01T00:00:00Z' AND '2027-01-01T00:00:00Z'", 'sql:EPOCH(.at) > 5', '.took>1.5', '.raw=AQID',
    '.raw=C50A084A', '.raw=BAABAABAAAEA', '.raw=AQ%3D%3D', "sql:.raw <> ''", 'sql:LENGTH(.raw) > 4', 'sql:NOT .on', 'sql:.on = TRUE',
    '.lastName>5', 'sql:$payload.count = 1', 'sql:."count" = 1', 'get:.', 'changed:.tags,.list&per:$topic[1]',
    '.oil_temp!=NaN', '.oil_temp=-Infinity', '.took=5', "sql:.level <> ''", "sql:.id LIKE '12_'", "sql:.lastName CONTAINS 'a'",
    'every:1s&partial', '$payload=offline', 'room=a', 'tag:a||b',
]
# fmt: on


def encoded(text):
    """A t.M, from Protobuf's text format."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, 'x.proto').write_text(SCHEMA)
        return subprocess.check_output(['protoc', '--encode=t.M', 'x.proto'], cwd=folder, input=text.encode())


class Site(PluginBroker):
    def __init__(self, lines='', schema=SCHEMA, formats=(ENTRY,), store='mosquitto.db', **config):
        acl = 'pattern read $SYS/#\nuser admin\ntopic #\ntopic $CONTROL/#\nuser reader\ntopic read #\n'
        files = {'x.desc': compiled(schema)}
        super().__init__(CONTROL + lines, {'formats': formats, **config}, acl, files, store=store, user='admin')
        self.format = f'--format={self.folder}/x.desc:t.M'
        self.n_clients = 0

    def write_schema(self, schema):
        self.write('x.desc', compiled(schema))

    def reload(self, turns=0):
        """Returns the log of the reload."""
        self.new_log()
        self.reload_files()
        self.settle(turns)
        return self.new_log()

    def connect(self, *subscriptions, user='reader'):
        self.n_clients += 1
        client = self.add_client(f'c{self.n_clients}', user=user)
        if subscriptions:
            codes = client.ask(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription(subscriptions)), mqtt.SUBACK)[3:]
            assert set(codes) == {0}, subscriptions
        return client

    def publish(self, *payloads):
        for payload in payloads:
            self.publisher.publish('t/1', payload)

    def notes(self, client=None):
        """Those for the operator."""
        self.settle()
        return [
            note['text'] for note in self.control('listNotes')['noted'] if not client or note['client'] == client.name
        ]

    def tried(self, **keys):
        answer = self.control('testFilter', **keys)
        assert answer['valid'], keys
        return answer.get('notes', [])


def notes_of_tool(*arguments, text=''):
    return re.findall('note: (.*)', tool(*arguments, text=text).stderr)


def notes_everywhere(site, expression):
    usual = notes_of_tool('check', '--', expression)
    return {
        'SUBSCRIBE': site.notes(site.connect('t/%2B?' + expression)),
        'subscription': site.tried(subscription='$share/g/t/1?' + expression),
        'expression': site.tried(expression=expression, topic='t/1'),
        'check': [note for note in notes_of_tool('check', site.format, '--', expression) if note not in usual],
    }


# ---- what is noted ----


def test_wrong_filters():
    site = Site()
    for expression, end in WRONG.items():
        for place, notes in notes_everywhere(site, expression).items():
            # With a topic, testFilter has a message too, which can get notes of its own.
            notes = [note for note in notes if not note.startswith(('the payload has no', 'results of mean:'))]
            assert len(notes) == 1 and notes[0].endswith(end), (expression, place, notes)


def test_right_filters():
    site = Site()
    for expression in RIGHT:
        assert not any(notes_everywhere(site, expression).values()), expression


def test_the_advice_works():
    site = Site()
    payload = encoded('oil_temp: 2 mode: RUN list: 1 tags { key: "k" value: 1 } at { seconds: 1800000001 }')
    payload += encoded('id: 0x0a0b took { seconds: 5 }')
    for mistake, pattern, form in [
        ('.oilTemp>1', r'it has (\w+)$', '.{}>1'),
        ('.mode=run', r'it has (\w+)$', '.mode={}'),
        ('.mode=1', r'read as (\w+)$', '.mode={}'),
        ('.mode>0', r'names with (\w+)$', "sql:.mode {} ('RUN')"),
        ('.list=1', r'so (\S+) or', '.list{}=1'),
        ('.at>1800000000', r'and (\w+) give', 'sql:{}(.at) > 1800000000'),
        ('.id=0x0a0b', r'as a (decimal) number', '.id=2571'),
        ('.took=5s', r'a number of (seconds)', '.took=5'),
        ('sql:.count IS NULL', r'such as (\w+),', 'sql:.count = {}'),
    ]:
        wrong = tool('match', site.format, mistake, '--payload-hex', payload.hex())
        mended = form.format(re.search(pattern, wrong.stderr, re.M)[1])
        right = tool('match', site.format, mended, '--payload-hex', payload.hex())
        assert (wrong.returncode, right.returncode, right.stderr) == (1, 0, ''), mended


def test_the_advice_on_bytes_works():
    site = Site()
    client = site.connect("t/1?sql:.raw CONTAINS 'help'")
    new, old = re.search(r'write (\w+) in place of (\w+)', site.notes(client)[0]).groups()
    payloads = [encoded(f'raw: "{text}"') for text in ('send help', 'all well', r'\xff')]
    site.publish(*payloads)
    site.write_schema(SCHEMA.replace(f'{old} raw', f'{new} raw'))
    assert 'note' not in site.reload()
    site.publish(*payloads)
    client.ping()
    assert [message.payload for message in client.inbox] == payloads[:1]


def test_presence_in_proto2():
    site = Site(schema='''syntax = "proto2"; package t;
        message M { required M.Id id = 1; optional int32 speed = 2; optional bool gone = 3 [default = true];
                    message Id { required int32 n = 1; } }''')
    noted = [bool(site.tried(subscription=f't/1?sql:{path} IS NULL')) for path in ('.id', '.id.n', '.gone', '.speed')]
    assert noted == [True, True, True, False]


def test_a_struct_as_the_message():
    site = Site(formats=[ENTRY | {'message': 'google.protobuf.Struct'}])
    assert site.tried(subscription='t/1?.any[*].thing=1') == []


def test_notes_are_few_and_short():
    values = ''.join(f'{"LONG_" * 40}{i} = {i};' for i in range(10))
    site = Site(schema=f'syntax = "proto3"; package t; enum E {{ {values} }} message M {{ E e = 1; }}')
    notes = site.tried(subscription='t/1?' + '&'.join(f'.e!={i * "x"}{"é" * 90}' for i in range(9)))
    assert len(notes) == 5 and all(note.endswith(', ...') for note in notes)


def test_the_work_for_a_large_enum_is_limited():
    """The check stops after a few ms, so the last mistake of each kind of request gets no note."""
    values = ''.join(f'CODE_{i} = {i};' for i in range(1000))
    site = Site(schema=f'syntax = "proto3"; package t; enum E {{ {values} }} message M {{ E e = 1; }}')
    costly = f".e = 'x{'_' * 1000}'"
    assert len(site.tried(subscription=f't/1?sql:{costly} AND .last = 1')) == 1
    assert len(site.notes(site.connect(f't/1?sql:{costly}', 't/2?.last=1'))) == 1
    assert len(site.notes(site.connect('t/2?.last=1'))) == 1
    rules = [{'name': f'r{i}', 'topic': 't/#', 'read': text} for i, text in enumerate([costly, '.last=1'])]
    assert len(site.control('testRules', access='read', topic='t/1', rules=rules)['notes']) == 1
    site.write_config({'formats': [ENTRY], 'rules': rules})
    assert site.reload().count('too much') == 2


def random_message(draw, depth=0):
    """A t.M in Protobuf's text format."""

    def text():
        return json.dumps(''.join(draw.choices('aB1 ."\'[*]:%+/', k=draw.randint(0, 4))))

    def raw():
        return (
            '"' + ''.join(f'\\x{draw.choice([0, 1, draw.randrange(256)]):02x}' for _ in range(draw.randint(0, 9))) + '"'
        )

    def number():
        return draw.choice([0, 1, -1, draw.randint(-(2**31), 2**31 - 1)])

    def mode():
        return draw.choice(['IDLE', 'RUN', 'GO', 'MODE_FAULT', 'REVERSE', 7, -9])

    def inner():
        return '{' + (random_message(draw, depth + 1) if depth < 2 else '') + '}'

    def value():
        return draw.choice(
            [
                f'string_value: {text()}',
                'bool_value: true',
                'null_value: 0',
                'list_value { values { number_value: 2 } }',
            ]
        )

    fields = [
        lambda: f'on: true count: {number()} id: {draw.getrandbits(64)} lastName: {text()}',
        lambda: f'oil_temp: {draw.choice([21.3, -1e30, "nan", "inf"])} mode: {mode()} raw: {raw()}',
        lambda: f'tags {{ key: {text()} value: {number()} }} {draw.choice("ab")}: {number()} level: {number()}',
        lambda: f'list: [{number()}, {number()}] sub {inner()}',
        lambda: f'at {{ seconds: {number()} nanos: {draw.choice([0, 5])} }} took {{ seconds: {number()} }}',
        lambda: f'object {{ fields {{ key: {text()} value {{ {value()} }} }} }} many {inner()}',
        lambda: f'''extra {{ by_id {{ key: {number()} value {inner()} }} boxed {{ value: {number()} }} any {{ {value()} }}
            modes: [{mode()}] blobs {{ value: {raw()} }} flags {{ key: true value: {mode()} }}
            anys {{ values {{ {value()} }} }} empty {{}} }}''',
    ]
    return ' '.join(field() for field in fields if draw.random() < 0.4)


class Number(str):
    """A number of JSON, as it is written."""


def quoted(text, quote="'"):
    return (quote + text.replace(quote, 2 * quote) + quote).replace('%', '%25')


def true_conditions(draw, path, value):
    """Conditions in SQL that hold for this value at this path."""
    if isinstance(value, dict):
        for name, member in value.items():
            yield from true_conditions(draw, path + '.' + quoted(name, '"'), member)
    elif isinstance(value, list):
        for i, element in enumerate(value):
            steps = [f'[{i}]'] + ['[*]'] * (len(value) == 1)
            if len(value) == 1 and isinstance(element, dict) and 'mode' in element:
                steps.append(f'[mode:{quoted(element["mode"])}]')
            yield from true_conditions(draw, path + draw.choice(steps), element)
    elif value is None:
        yield f'{path} IS NULL'
    elif isinstance(value, bool):
        yield f'{path} = {draw.choice([value, quoted(str(value).lower())])}'
    elif isinstance(value, Number) and len(value) < 18:
        is_enum = re.search(r'"(mode|modes|flags)"(\[.\]|\."true")?$', path)
        yield f'{path} {"=" if is_enum else draw.choice(["=", "<="])} {value}'
    else:
        yield draw.choice([f'{path} = {quoted(value)}', f'{path} IN ({quoted(value)})'])


def test_no_note_on_filters_that_match_random_messages():
    draw, site, n_conditions = random.Random(SEED), Site('plugin_opt_max_expression_bytes 60000'), 0
    texts = ''.join(f'many {{ {random_message(draw)} }}' for _ in range(N_RANDOM))
    rest = encoded(texts)
    while rest:
        length, start = read_varint(rest, 2)
        message, rest = {'topic': 't/1', 'payloadHex': rest[start : start + length].hex()}, rest[start + length :]
        decoded = site.control('testFilter', expression='get:.', **message)['decoded']
        conditions = list(true_conditions(draw, '', json.loads(decoded, parse_int=Number, parse_float=Number)))
        n_conditions += len(conditions)
        for at in range(0, len(conditions), 4):  # more could exceed the limit on searches
            expression = 'sql:' + ' AND '.join(conditions[at : at + 4])
            answer = site.control('testFilter', expression=expression, **message)
            assert answer.get('match'), (expression, answer)
            usual = site.tried(expression=expression, topic='json', payload=decoded)
            assert answer.get('notes', []) == usual, expression
    print(n_conditions, 'conditions')
    assert n_conditions > 10 * N_RANDOM


# ---- where it runs ----


def test_only_within_one_entry_and_beside_no_sparkplug():
    formats = [
        ENTRY | {'topic': 't/+/m'},
        ENTRY | {'topic': 't/+/x', 'message': 't.Extra'},
        ENTRY | {'topic': 's/#'},
        {'topic': 's/spBv1.0/#', 'format': 'sparkplug'},
    ]
    site = Site(formats=formats, rules=[{'name': 'wide', 'topic': 't/#', 'write': '.boxed IS NULL'}])
    assert 'too much' not in site.new_log()
    for topic in 't/1/x', 't/%23', 't/1/%2B', '%23', 'json/1', 's/%23':
        assert 'no field' not in str(site.notes(site.connect(topic + '?.boxed=1'))), topic
    for topic in 't/%2B/m', '$share/g/t/1/m', 's/1':
        assert 'no field boxed' in str(site.notes(site.connect(topic + '?.boxed=1'))), topic


def test_a_schema_on_the_topics_of_sparkplug():
    schema = 'syntax = "proto3"; package t; message M { repeated int32 metrics = 1; }'
    rule = {'name': 'r', 'topic': 'spBv1.0/#', 'read': '.metrics[*] > 1'}
    site = Site(schema=schema, formats=[ENTRY | {'topic': 'spBv1.0/#'}], rules=[rule])
    site.connect('spBv1.0/%23?.metrics[*]>1')
    assert '"sparkplug"' not in site.new_log()


def test_the_topic_of_a_trial():
    site = Site()
    one, other = {'topic': 't/1'}, {'attributes': {'$topic': 't/2'}}
    for keys in other, {'messages': [one, other]}:
        assert 'read as RUN' in str(site.tried(expression='.mode=1', **keys)), keys
    for keys in {}, {'topic': 'json'}, {'messages': [one, {'topic': 'json'}]}, {'messages': [{}, one]}:
        assert site.tried(expression='.mode=1', **keys) == [], keys
    assert site.tried(subscription='%23?.mode=1', **one) == []


def test_rules_and_default_filters():
    rule = {'name': 'r', 'topic': 't/#', 'write': '.oilTemp IS NULL OR .oilTemp < 5', 'read': ".mode <> 'FAULT'"}
    site = Site(rules=[rule], subscriptions=[{'name': 'd', 'topic': 't/+', 'filter': 'changed:.cuont'}])
    wanted = [
        'warning.*"read" may allow or deny too much: .mode: .* MODE_FAULT$',
        'warning.*"write" may allow or deny too much: .oilTemp: .* oil_temp$',
        'subscription "d" on t/\\+: .cuont: .* count$',
    ]
    for said, counts in [
        (site.new_log(), [1, 1, 1]),
        (site.reload(), [1, 1, 0]),
        (tool('rules', site.config_file).stderr, [1, 1, 1]),
    ]:
        assert [len(re.findall(pattern, said, re.I | re.M)) for pattern in wanted] == counts, said
    assert 'oil_temp' in str(site.control('testRules', access='write', topic='t/1', rules=[rule])['notes'])


def test_a_warning_about_a_schema_is_no_problem():
    """This rule is right: it has the old and the new name of a field."""
    rule = {'name': 'private', 'topic': 't/#', 'read': '.sub IS NULL AND .renamed IS NULL'}
    site = Site('plugin_opt_sys_interval 1\n', rules=[rule])
    assert 'has no field renamed' in site.reload()
    site.pass_time(2000)
    assert [message.payload for message in site.connect(SYS + 'problems').messages()] == [b'0']


def test_a_default_filter_that_is_wider_than_the_entry():
    site = Site('plugin_opt_notes messages', subscriptions=[{'name': 'd', 'topic': '#', 'filter': '.cuont>1'}])
    assert 'cuont' not in site.new_log()
    client = site.connect(SYS + 'notes/#', 't/1')
    assert 'it has count' in site.notes(client)[0]
    assert own_notes(site, client) == []


def test_notes_on_the_topic_of_an_entry():
    sparkplug = {'topic': '#', 'format': 'sparkplug'}
    for topic, others, note in [
        ('t/*', [], '* and > are plain text'),
        ('t/1,t/2', [], 'none of them is decoded'),
        ('t/1?.count>1', [], 'a ? is plain text'),
        ('t/#', [sparkplug], 'not checked'),
        ('t/#', [sparkplug | {'topic': 't/spBv1.0/#'}], None),
    ]:
        site = Site(formats=[ENTRY | {'topic': topic}, *others])
        for said in site.new_log(), tool('rules', site.config_file).stderr:
            found = re.findall(f'format "protobuf" on {re.escape(topic)}: (.*)', said)
            assert [note in text for text in found] == [True] * bool(note), said


def test_an_entry_without_messages_is_logged():
    site = Site(formats=[ENTRY, ENTRY | {'topic': 'typo/#'}])
    site.publish(COUNT_5)
    site.pass_time(61_000)
    assert '1 of the config_file\'s entries yet: format "protobuf" on typo/#.' in site.new_log()


# ---- after a start, and with a new schema ----


def test_a_new_schema():
    site = Site(rules=[{'name': 'r', 'topic': 't/#', 'write': '.level IS NULL'}])
    renamed, numbered, fine = (site.connect('t/1?' + text) for text in ('.count>1', '.mode=3', '.on=true'))
    assert site.notes() == []
    site.write_schema(SCHEMA.replace('count', 'total').replace('level', 'height').replace('GO = 1', 'WASH = 3; GO = 1'))
    assert 'too much: .level' in site.reload()
    assert 'no field count' in site.notes(renamed)[0] and 'read as WASH' in site.notes(numbered)[0]
    assert site.notes(fine) == []
    site.control('resetStats')
    site.write_config({'formats': [ENTRY]})
    site.reload()
    assert site.control('listNotes')['totalCount'] == 0


@pytest.mark.parametrize('store', STORES)
def test_a_restart(store):
    site = Site(store=store)
    site.connect('t/1?.count>1', '$share/g/t/2?.level>1').disconnect()
    site.stop()
    site.write_schema(SCHEMA.replace('count', 'total_count').replace('level', 'oil_level'))
    site.start()
    assert sorted(note.split()[-1] for note in site.notes()) == ['oil_level', 'total_count']


def test_a_common_mistake_hides_no_other_among_thousands_of_filters():
    site = Site(formats=[])
    for n in range(8):
        site.connect(*(f't/{i}?.cuont>1' if i % 2 else f't/{i}?.count>{1000 * n + i}' for i in range(1000)))
    site.connect('t/1?.oilTemp>1')
    site.write_config({'formats': [ENTRY]})
    site.reload(turns=40)
    assert sorted(note.split()[-1] for note in site.notes()) == ['count', 'oil_temp']


def test_a_new_schema_gives_about_100_notes():
    site = Site(formats=[])
    site.connect(*(f't/{i}?.x{i}>1' for i in range(500)))
    site.write_config({'formats': [ENTRY]})
    site.reload()
    assert site.control('listNotes')['totalCount'] == 100


def reload_with(site, schema):
    """The log, without the limits that earlier notes have used up."""
    site.pass_time(11_000)
    site.write_schema(schema)
    return site.reload(turns=10)


def test_the_log_has_all_filters_of_one_client_at_each_try_of_a_schema():
    site = Site()
    site.connect(*(f't/{i}?{".count" if i < 15 else ".level"}>{i}' for i in range(30)))
    for _ in range(2):
        log = reload_with(site, SCHEMA.replace('count', 'total').replace('level', 'height'))
        assert [log.count(words) for words in ('no field count', 'no field level', 'do not fit')] == [15, 15, 0]
        assert 'note' not in reload_with(site, SCHEMA)


@pytest.mark.parametrize(
    'n_filters, left_out',
    [(3, 'of 3 of them. 3 have the same filters, and 0'), (150, 'of 100 of them. 100 have the same filters, and 100')],
)
def test_the_log_says_how_much_it_leaves_out(n_filters, left_out):
    site = Site()
    for _ in range(2):
        site.connect('t/fine?.on=true', *(f't/{i}?.count>{i}' for i in range(n_filters)))
    log = reload_with(site, SCHEMA.replace('count', 'total'))
    assert log.count('no field count') == min(n_filters, 100)
    assert f'{2 * n_filters} subscriptions do not fit their Protobuf schema. The log has the notes {left_out}' in log
    command = re.search(r'(\w+) lists all filters', log)[1]
    flag = re.search(r'mosquitto_filter check (--\w+)', log)[1]
    assert '.count>0' in str(site.control(command, count=1000))
    assert notes_of_tool('check', flag, site.format.split('=')[1], '.count>0')


def test_narrowing_a_sparkplug_entry_starts_the_check():
    site = Site(formats=[ENTRY, {'topic': '#', 'format': 'sparkplug'}])
    assert 'narrow that entry' in site.new_log()
    assert site.notes(site.connect('t/1?.cuont>1')) == []
    site.write_config({'formats': [ENTRY, {'topic': 'spBv1.0/#', 'format': 'sparkplug'}]})
    assert site.reload().count('no field cuont') == 1


# ---- who learns the names ----


def own_notes(site, client):
    site.settle()
    client.ping()
    topic = SYS + 'notes/' + client.name
    return [json.loads(message.payload)['text'] for message in client.inbox if message.topic == topic]


def test_by_default_a_client_learns_no_name():
    """It may read all of $SYS. It subscribes, gets messages of each kind, and publishes one that a rule denies."""
    rule = {'name': 'r', 'topic': 't/w', 'write': '.oil_temp < 5'}
    site = Site(rules=[rule], subscriptions=[{'name': 'd', 'topic': 't/d', 'filter': '.oil_temp=1&.mode=1'}])
    guesses = [
        '.oilTemp>1',
        '.oilTemp>1&.x',
        '.mode=fault',
        '.mode=2',
        '.list=1',
        'get:.oilTemp',
        'changed&per:.oilTemp',
    ]
    clients = [site.connect('$SYS/#', user='admin') for _ in guesses]
    answers = b''
    for client, guess in zip(clients, guesses):
        answers += client.ask(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([f't/1?{guess}', 't/d'])), mqtt.SUBACK)
        for payload in b'\x1a\x01x', b'\x1d\0\0\0\0' * 2:  # oil_temp as a string, and twice
            answers += client.ask(mqtt.publication('t/w', payload, qos=1), mqtt.PUBACK)
    site.publish(*[COUNT_5, b'\x1a\x01x'] * 15)
    site.write_schema(SCHEMA.replace('Empty {}', 'Empty { bool new = 1; }'))
    site.reload()
    site.pass_time(11_000)
    assert 'oil_temp' in str(site.notes())
    for client in clients:
        assert own_notes(site, client) == []
        answers += b''.join(message.topic.encode() + message.payload for message in client.inbox)
    assert b'/refused/c' in answers and not re.search(rb'oil_temp|MODE_FAULT|t\.M', answers)


def test_with_notes_messages_a_client_gets_them():
    site = Site('plugin_opt_notes messages')
    client = site.connect(SYS + 'notes/#', 't/1?.oilTemp>1')
    assert own_notes(site, client) == site.notes(client) == ['.oilTemp: t.M has no field oilTemp; it has oil_temp']


def test_notes_none():
    """Each subscription but the refused one gets another kind of note by default. Nothing else differs."""

    def play(lines):
        site = Site(
            f'plugin_opt_max_payload_bytes 1000\n{lines}',
            rules=[{'name': 'r', 'topic': 't/w', 'write': '.oilTemp < 5'}],
            subscriptions=[{'name': 'd', 'topic': 'd/1', 'filter': '.a=1'}],
        )
        mistakes = [['t/1?.oilTemp>1'], ['j?.a="x"'], ['j?.tmp>1'], ['j?sql:AGE(.t) < 9'], ['long?.v>1'], ['d/+']]
        mistakes += [['j?becomes&.temp>1', 'j?.temp>2'], ['j?get:.temp', '+']]
        clients = [site.connect(SYS + 'notes/#', *texts) for texts in mistakes]
        refused = site.connect(SYS + 'refused/#')
        refused.ask(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription(['j?sql:('])), mqtt.SUBACK)
        for _ in range(25):
            site.publisher.ping(mqtt.publication('j', b'{"temp":5,"t":"08:00"}'))
        site.publisher.ping(mqtt.publication('long', b'{"v":"%s"}' % (b'x' * 1000)))
        site.write_schema(SCHEMA.replace('count', 'total'))
        assert 'too much: .oilTemp' in site.reload()
        refused.ping()
        assert refused.inbox and site.tried(subscription='t/1?.count>1')
        notes = [site.notes(client) + own_notes(site, client) for client in clients]
        assert ('note on subscription' in site.log()) == any(notes)
        delivered = [[message.payload for message in client.inbox if message.topic == 'j'] for client in clients]
        stats = site.control('getStats')
        return notes, (delivered, stats['messages'], re.findall(r'[rR]eplaced\w*.: (\d+)', str(stats)))

    (notes, usual), (none, without) = play(''), play('plugin_opt_notes none')
    assert all(notes) and not any(none)
    assert without == usual and usual[2] == ['1']


def test_but_not_for_a_subscription_that_is_denied():
    acls = [
        {'acltype': kind, 'topic': topic, 'allow': True}
        for kind in ('subscribePattern', 'publishClientReceive', 'publishClientSend')
        for topic in ('$SYS/#', '$CONTROL/#')
    ]
    rights = {
        'defaultACLAccess': {'publishClientReceive': True, 'subscribe': False},
        'clients': [],
        'anonymousGroup': 'g',
        'groups': [{'groupname': 'g', 'roles': [{'rolename': 'r'}]}],
        'roles': [{'rolename': 'r', 'acls': acls}],
    }
    site = Site('plugin_opt_notes messages')
    site.stop()
    site.write('rights.json', json.dumps(rights))
    site.configuration = re.sub('acl_file .*', '', site.configuration) + (
        f'plugin {os.environ["MOSQUITTO_PLUGINS"]}/mosquitto_dynamic_security.so\nplugin_opt_config_file rights.json\n'
    )
    site.user = ''
    site.start()
    client = site.connect(SYS + 'notes/#', user='')
    assert client.ask(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription(['t/1?.oilTemp>1'])), mqtt.SUBACK)[-1] == 0x87
    assert own_notes(site, client) == []


# ---- trying messages ----


def test_the_control_api_decodes():
    site = Site(rules=[{'name': 'r', 'topic': 't/#', 'read': '.count < 10'}])
    client = site.connect('t/1?.count>1')
    for payload, count, result in (COUNT_5, 5, 'delivered'), (b'', 0, 'held back'), (COUNT_50, 50, 'denied'):
        message = {'topic': 't/1', 'payloadHex': payload.hex()}
        tried = site.control('testFilter', expression='get:.count', **message)
        ruled = site.control('testRules', access='read', **message)
        delivery = site.control('testDelivery', clientid=client.name, **message)
        (replayed,) = site.control('replayFilter', expression='get:.count', messages=[message])['results']
        assert [json.loads(answer['decoded'])['count'] for answer in (tried, ruled, delivery, replayed)] == [count] * 4
        assert tried['payload'] == replayed['payload'] == str(count)
        assert (ruled['allowed'], delivery['result']) == (count < 10, result)
    damaged = site.control('testFilter', expression='.count=0', topic='t/1', payload='{"count":0}')
    assert not damaged['match'] and 'JSON' in damaged['undecodable']
    assert site.control('getStats')['messages']['decoded'] == 0


def record(site, payloads, *options):
    """What mosquitto_sub prints."""
    command = [os.environ['MOSQUITTO_BIN'] + '/mosquitto_sub', '--unix', site.address, '-u', 'reader', '-d']
    with subprocess.Popen(
        ['stdbuf', '-oL', *command, '-t', 't/#', '-C', str(len(payloads)), *options], stdout=subprocess.PIPE
    ) as subscriber:
        assert any(line.startswith(b'Subscribed') for line in subscriber.stdout)
        site.publish(*payloads)
        log = site.folder / 'recording'
        log.write_bytes(b''.join(line for line in subscriber.stdout if not line.startswith(b'Client ')))
    return str(log)


def test_grep_reads_what_mosquitto_sub_records():
    site = Site()
    payloads = [
        COUNT_5,
        b'',
        b'\x10\x0a',
        b'\x08\x00' + COUNT_50,
        b'\x10\xc8\x01',
    ]  # with a line feed, a NUL, and not UTF-8
    for options in ['-v'], ['-F', '%j'], ['-F', '%x'], ['-F', '%t %x']:
        result = tool('grep', site.format, 'get:.count', record(site, payloads, *options))
        assert (result.returncode, result.stdout) == (65, ''), options
        form = re.search("Protobuf is binary; record it with mosquitto_sub -F '(.*)'", result.stderr)[1]
    log = record(site, payloads, '-F', form)
    for expression in 'get:.count', 't/%2B?get:.count':
        result = tool('grep', site.format, expression, log)
        assert [json.loads(line)['payload'] for line in result.stdout.splitlines()] == ['5', '0', '10', '50', '200']
        assert result.stderr == ''
    assert notes_of_tool('grep', site.format, '.mode!=1', log) == [f'.mode: {WRONG[".mode!=1"]}']


def test_grep_leaves_the_topics_outside_its_subscription_alone():
    log = '{"topic":"json","payload":"{}"}\n{"topic":"t/1","payloadHex":"1005"}\n'
    result = tool('grep', '-c', Site().format, 't/1?.count=5', text=log)
    assert (result.returncode, result.stdout, result.stderr) == (0, '1\n', '')


def test_match_and_rules_decode():
    site = Site(rules=[{'name': 'r', 'topic': 't/#', 'read': '.count < 10'}])
    for payload, code in (COUNT_5, 0), (b'', 0), (COUNT_50, 1), (b'\x10', 1):
        for command in (
            ['match', site.format, '.count<10'],
            ['match', site.format, '.count<10', '--attr=topic=any/where'],
            ['rules', site.config_file, '--topic=t/1'],
        ):
            result = tool(*command, '--payload-hex', payload.hex())
            assert result.returncode == code, result
            assert ('t.M' in result.stdout) == (payload == b'\x10'), result
    assert notes_of_tool('match', site.format, '.mode=1', '--payload-hex=2001') == [f'.mode: {WRONG[".mode!=1"]}']
    (site.folder / 'FILE').write_bytes(COUNT_5 * 40)
    flag = re.search('use (--payload-hex .*)', tool('match', site.format, '.count=5').stderr)[1]
    subprocess.run(f'"$TEST_CLI" match {site.format} .count=5 {flag}', shell=True, cwd=site.folder, check=True)


def test_a_wrong_format_flag():
    site = Site()
    (site.folder / 'x.proto').write_text(SCHEMA)
    (site.folder / 'a:b.desc').write_bytes(compiled(SCHEMA))
    for value, code, said in [
        ('protobuf', 64, 'FILE:TYPE'),
        (f'{site.folder}/x.desc', 64, 'FILE:TYPE'),
        (f'{site.folder}/x.desc:', 64, 'no message'),
        (f'{site.folder}/x.desc:t.Nope', 64, 't.Nope'),
        (f'{site.folder}/x.proto:t.M', 64, 'protoc --include_imports'),
        (f'{site.folder}/none.desc:t.M', 64, 'none.desc'),
        (f'{site.folder}/a:b.desc:t.M', 0, ''),
    ]:
        result = tool('check', '--format', value, '.count=1')
        assert result.returncode == code and said in result.stderr, result
    assert notes_of_tool('check', site.format, '--format=sparkplug', '.mode=1') == []
    assert notes_of_tool('check', site.format.replace('t.M', 't.Extra'), site.format, '.count=1') == []
