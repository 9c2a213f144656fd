# SPDX-License-Identifier: BSD-3-Clause
"""Protobuf in a broker: filters, rules, delivery options, reloads and bridges. formats/test_protobuf_json.py has the values."""

import json
import os
import random
import struct

import mqtt
import pytest
from brokers import reserve_port
from cases import skip_without, to_close
from connection import RETAIN_AS_PUBLISHED
from plugin_broker import ALLOW_ALL, CONTROL, PluginBroker
from proto_wire import SCHEMA, compiled, f, nested
from seed import SEED
from stopped_clocks import MONOTONIC, WALL_AHEAD

skip_without('protoc')

ENTRY = {'topic': 't/#', 'format': 'protobuf', 'schema': 'x.desc', 'message': 't.M'}
SPARKPLUG = {'topic': 'spBv1.0/#', 'format': 'sparkplug'}
RENAMED = SCHEMA.replace('count', 'total')
LIMIT = 'plugin_opt_max_payload_bytes 65536\n'


class Site(PluginBroker):
    """It reads t/# as t.M."""

    def __init__(self, lines='', schema=SCHEMA, **config):
        lines = CONTROL + 'plugin_opt_retained filter\n' + lines
        super().__init__(lines, {'formats': [ENTRY], **config}, ALLOW_ALL, {'x.desc': compiled(schema)})

    def reload(self, schema=None, config=None):
        """Returns what is logged."""
        if schema is not None:
            self.write('x.desc', schema)
        if config is not None:
            self.write_config(config)
        self.new_log()
        self.reload_files()
        return self.new_log()

    def connect(self, *subscriptions, name=None, options=1):
        return self.add_client(name or f'c{len(self.added_clients)}', *subscriptions, qos=options)

    def publish(self, *payloads, topic='t/1', **how):
        self.publisher.publish(topic, *payloads, qos=1, **how)

    def play(self, expression, *payloads):
        """What a new subscriber gets."""
        client = self.connect(f't/1?{expression}' if expression else 't/1')
        self.publish(*payloads)
        result = got(client)
        client.disconnect(expiry_s=0)
        return result

    def wait(self, seconds):
        super().wait(seconds + 0.02)  # timers are rounded up


def received(client):
    for _ in range(4):  # each takes a turn of the broker's loop
        client.ping()
    return client.take(set())


def got(client):
    return [message.payload for message in received(client)]


def await_payloads(client, n):
    while len(client.inbox) < n:
        client.read()
    return got(client)


def rule(**parts):
    return [{'name': 'r', 'topic': 't/#', **parts}]


def extra(payload):
    return f(18, payload)


def tag(key, value):
    return f(7, f(1, key) + f(2, value))


# ---- filters ----

# An expression, payloads that it lets through, and payloads that it holds back.
FILTERS = [
    ('.on=false', [f(2, 1), b'', nested(64), f(17, b'') * 500], [f(1, 1), nested(65), f(17, b'') * 700]),
    ('.on=true', [f(1, 1) * 32768], [f(1, 1) * 32769]),
    ('.count=0', [f(1, 1), f(40, b'another type')], [b'{"count":0}', b'online', f(2, b'text'), b'\x1f\x8b\x08\0']),
    ('sql:.level IS NULL', [b''], [f(14, 0), b'\xff']),
    ('.sub.count=0', [f(11, b'')], [b'']),
    ('.list[*]!=1', [b''], [f(10, 1)]),
    ('.oil_temp=21.3', [f(3, 21.3)], [f(3, float('nan'))]),
    ('.mode=RUN', [f(4, 1)], [b'']),
    ('.mode=1', [], [f(4, 1)]),
    ('.mode=9', [f(4, 9)], []),
    ('.raw=AQID', [f(6, b'\1\2\3')], []),
    ('.id=18446744073709551615', [f(5, -1)], [f(5, -2)]),
    ('.id>9007199254740992', [f(5, 2**53 + 1)], [f(5, 2**53)]),
    ('.took>1.4', [f(16, f(1, 1) + f(2, 5 * 10**8))], [f(16, f(1, 1))]),
    ('$payload=offline', [b'offline'], [b'']),
    # sent twice
    ('.count=2', [f(2, 1) + f(2, 2)], [f(2, 2) + f(2, 1)]),
    ('sql:.a IS NULL AND .b = 1', [f(8, 1) + f(9, 1)], [f(9, 1) + f(8, 1)]),
    ('.sub.on=true&.sub.count=3', [f(11, f(1, 1)) + f(11, f(2, 3))], []),
    ('.many[count:2].on=false', [f(17, f(2, 1) + f(2, 2))], [f(17, f(2, 2) + f(2, 1))]),
    ('.many[*].count=2', [f(17, f(2, 1) + f(2, 2))], [f(17, f(2, 2) + f(2, 1))]),
    ('.tags.x=5', [tag(b'x', 1) + tag(b'y', 1) + tag(b'x', 5)], [tag(b'x', 5) + tag(b'x', 1)]),
    ('.extra.by_id[count:1].on=false', [extra(f(1, f(2, f(2, 1))))], [extra(f(1, f(2, f(2, 1))) + f(1, b''))]),
]


def test_filters_deliver_payloads_unchanged():
    site = Site(LIMIT)
    for expression, passing, others in FILTERS:
        assert site.play(expression, *others, *passing) == passing, expression


def test_age():
    site = Site()
    times_ms = site.clocks.times_ms
    now = (times_ms[MONOTONIC] + times_ms[WALL_AHEAD]) // 1000
    fresh, old, in_ms = (f(12, f(1, seconds) + f(2, 123456789)) for seconds in (now, now - 900, now * 1000))
    assert site.play('sql:AGE(.at) < 300', fresh, old, in_ms, b'') == [fresh]


def test_get_and_default_filters():
    site = Site(subscriptions=[{'name': 'd', 'topic': 't/1', 'filter': 'get:.mode&.count>1'}])
    assert site.play('', f(2, 1), f(2, 2) + f(4, 1)) == [b'RUN']
    assert site.play('get:.count', f(2, 5), b'', b'\xff') == [b'5', b'0']
    assert json.loads(site.play('get:.', f(6, b'\xff\0'))[0])['raw'] == '/wA='


def test_an_undecodable_message_gets_a_note_with_its_reason():
    site = Site(LIMIT)
    for payload, reason in (
        (f(2, b'x'), 'count has another type'),
        (b'{}', 'is JSON'),
        (f(17, b'') * 700, 'max_payload_bytes'),
    ):
        assert site.play('.count=0', *[payload] * 25) == []
        site.wait(11)
        assert reason in site.unread_log.read()
    assert len(Site().play('.count=0', f(17, b'') * 700)) == 1


@pytest.mark.parametrize(
    'subscription, rules',
    [
        ('t/1?.count=0', []),
        ('t/1?get:.count', []),
        ('t/1', rule(read='.count = 0')),
        ('t/1', rule(write='.count = 0')),
        ('t/1?get:.on&.count=0', rule(read='.count = 0 OR $qos = 1', write='.count = 0 OR $qos = 1')),
    ],
    ids=['filter', 'get', 'read', 'write', 'all'],
)
def test_each_undecodable_message_counts_once(subscription, rules):
    site = Site(rules=rules)
    clients = [site.connect(subscription) for _ in range(3)]
    site.publish(*[b'{"count":0}'] * 10)
    assert site.control('getStats')['messages']['undecodable'] == 10 and not any(map(got, clients))


def test_sparkplug_wins_on_its_own_topics():
    site = Site(formats=[{**ENTRY, 'topic': '#'}, SPARKPLUG])
    metric, zero = site.connect('%23?get:.metrics.T'), site.connect('%23?.count=0')
    site.publish(f(2, f(1, b'T') + f(4, 3) + f(10, 7)), b'', topic='spBv1.0/g/NBIRTH/n')
    site.publish(f(1, 1), topic='spBv1.0/other')
    assert (got(metric), got(zero)) == ([b'7'], [f(1, 1)])


def test_a_topic_that_only_looks_like_a_sparkplug_death():
    site = Site(formats=[{**ENTRY, 'topic': '#'}])
    client = site.connect('%23?get:.')
    site.publish(b'\xff', topic='spBv1.0/g/NDEATH/n')
    assert got(client) == []


def test_the_control_api_decodes():
    site = Site(rules=rule(read='.count < 10'))
    data = site.control('testFilter', expression='.count=5', topic='t/1', payloadHex='1005')
    assert (data['match'], json.loads(data['decoded'])['count']) == (True, 5)
    data = site.control('testFilter', expression='.count=5', topic='t/1', payloadHex='10')
    assert not data['match'] and 'not a t.M' in data['undecodable']


# ---- rules ----

# A `write` rule, payloads that it allows, and payloads that it denies.
WRITES = [
    ('.count < 10', [f(2, 5), b'', f(2, 5) + f(1, 1) * 2], [f(2, 50), f(2, 50) + f(2, 5), f(2, b'x'), b'{"count":1}']),
    # After the six bytes of this level, protobufjs skips four more, and reads a count of 99.
    ('.count < 10', [f(14, -1) + f(15, b'\0\0' + f(2, 99))], [f(14, 2**35) + f(15, b'\0\0' + f(2, 99))]),
    ('.count IS NULL OR .count >= 5', [f(2, 5)], [b'', b'\xff']),
    ('.count >= 5 OR $payload_bytes = 0', [b''], [f(2, 0)]),
    ('.a IS NULL OR .a < 10', [f(9, 1), f(8, 1)], [f(8, 99) + f(9, 1), f(8, 99) + f(9, 1) + f(8, 1)]),
    (".mode IN ('RUN')", [f(4, 1)], [b'', f(4, 9)]),
    (".mode <> 'IDLE'", [f(4, 1), f(4, 9)], [b'']),
    ('.b = 1', [f(9, 1)], [f(8, 99) + f(9, 1)]),
    ('.c.count IS NULL', [f(8, 1)], [f(19, b'') + f(8, 1)]),
    ('.sub.count > 4', [f(11, f(2, 5))], [f(11, f(2, 5)) + f(11, b'')]),
    ('NOT ANY(.many[*].count > 9)', [f(17, f(2, 5)) * 2], [f(17, f(2, 50) + f(2, 5))]),
    ('.list[*] <> 9', [f(10, 1) + f(10, b'\2\3')], [f(10, 9) + f(10, 1)]),
    ('.extra.boxed < 9', [extra(f(2, f(1, 1)))], [extra(f(2, f(1, 50) + f(1, 1))), extra(f(2, f(1, 1)) + f(2, b''))]),
    ('.tags.k < 9', [tag(b'k', 1)], [tag(b'k', 50) + tag(b'k', 1), f(7, f(1, b'k') + f(2, 50) + f(2, 1))]),
    ('.tags.k IS NULL', [tag(b'j', 1)], [tag(b'k', 0)]),
]


def test_write_rules():
    site = Site()
    for expression, allowed, denied in WRITES:
        site.reload(config={'formats': [ENTRY], 'rules': rule(write=expression)})
        assert site.play('', *denied, *allowed) == allowed, expression


def test_read_rules_also_judge_retained_messages():
    site = Site(rules=rule(read='NOT .on'))
    assert site.play('', f(1, 1), b'\xff', f(2, 1), f(1, 1) + f(1, 0)) == [f(2, 1)]
    for topic, payload in ('t/1', f(1, 1)), ('t/2', f(2, 2)), ('t/3', b'\xff'):
        site.publish(payload, topic=topic, retain=True)
    assert got(site.connect('t/#')) == [f(2, 2)]


# ---- retained messages ----


def test_a_deletion_reads_as_zeros_but_stays_a_deletion():
    site = Site(rules=rule(write='.count < 10'))
    site.publish(f(2, 5), retain=True)
    value, low, sent = (site.connect(f't/1?{e}') for e in ('get:.count', '.count<3', '.count<3&$payload_bytes>0'))
    mirror = site.connect('t/1?get:.count', options=RETAIN_AS_PUBLISHED)
    site.publish(b'', retain=True)
    assert (got(value), got(low), got(sent)) == ([b'5', b'0'], [b''], [])
    site.publish(b'')
    assert [(m.payload, m.retain) for m in received(mirror)] == [(b'5', True), (b'', True), (b'0', False)]


def test_only_a_deletion_passes_a_get_whose_field_is_missing():
    site = Site()
    client = site.connect('t/1?get:.level')
    site.publish(b'')
    assert got(client) == []
    site.publish(b'', retain=True)
    assert got(client) == [b'']


def test_a_deletion_retires_its_topic():
    site = Site()
    clients = [site.connect(f't/1?becomes&.on=false{more}') for more in ('', '&$payload_bytes>=0')]
    site.publish(f(1, 1), b'', retain=True)
    assert [got(client) for client in clients] == [[], [b'']]


@pytest.mark.parametrize('payload, n_read', [(f(2, 1), 40), (f(17, b'') * 500, 9), (f(17, b'') * 700, 7)], ids=range(3))
def test_retained_messages_are_charged_for_their_json(payload, n_read):
    """The last two have 1,500 and 2,100 bytes, and 48 KB of JSON or too much."""
    site = Site(LIMIT + 'plugin_opt_max_retained_bytes 1200000')
    for i in range(40):
        site.publish(payload, topic=f't/{i}', retain=True)
    for _ in range(2):  # each client has its own budget
        site.control('resetStats')
        site.connect('t/%23?.on=true').ping()
        stats = site.control('getStats')
        assert 40 - stats['messages']['retainedHeldBack'] == n_read
        assert stats['messages']['decoded'] <= n_read + 1, 'messages beyond the budget are not decoded'


def test_a_search_does_not_pay_for_decoding_again():
    schema = '''syntax = "proto3"; package t; message M { repeated Sensor sensors = 2; }
        message Sensor { string name = 1; double value = 2; bool ok = 3; }'''
    site = Site('max_queued_messages 0', schema)
    payload = b''.join(f(2, f(1, b'sensor%d' % i) + b'\x11' + struct.pack('<d', 20.5) + f(3, 1)) for i in range(45))
    assert len(payload) > 1000
    site.publisher.ping(b''.join(mqtt.publication(f't/{i}', payload, retain=True) for i in range(5000)))
    client = site.connect("t/%2B?sql:ANY(.sensors[*].name = 'sensor1' AND .sensors[*].value > 0)", options=0)
    assert site.control('getStats')['messages']['retainedHeldBack'] == 0
    assert len(await_payloads(client, 5000)) == 5000


# ---- delivery options ----

OPTIONS = [
    'changed',
    'changed:.on',
    'changed:.count&by:2',
    'changed&except:.count',
    'changed:.count&per:.mode',
    'changed:.mode&unless:.on',
    'becomes&.on=false',
    'becomes&.sub.list[*]=1',
    'becomes&partial&.on=true&.level=1',
    'becomes:2s&.count>0',
    'every:3s',
    'every:3s&spike:.count:3',
    'silent:2s&.on=true',
    'sql:ANY(.list[*] > 1) OR .level IS NULL',
]


def test_options_work_as_for_the_same_json():
    site, r = Site(), random.Random(SEED)
    choices = [[f(1, 1)], [f(2, 1), f(2, 3), f(2, 5)], [f(4, 1)], [f(10, 1), f(10, 2)], [f(11, f(10, 1))], [f(14, 1)]]
    payloads = [b''.join(r.choice(each) for each in choices if r.random() < 0.35) for _ in range(100)]
    texts = site.play('get:.', *payloads)
    pairs = {expression: [site.connect(f'{top}/1?{expression}') for top in 'tj'] for expression in OPTIONS}
    for i, (payload, text) in enumerate(zip(payloads, texts, strict=True)):
        site.publish(payload, properties=[('i', str(i))])
        site.publish(text, topic='j/1', properties=[('i', str(i))])
        site.wait(r.randrange(3))
    for expression, clients in pairs.items():
        binary, plain = ([message.properties[b'i'] for message in received(client)] for client in clients)
        assert binary == plain != [], expression


def test_changed_compares_values_unless_it_is_bare():
    site, r = Site(), random.Random(SEED)
    entries = [tag(key, 1) for key in (b'x', b'y', b'xy', b'')]
    shuffled = [b''.join(r.sample(entries, 4)) for _ in range(20)]
    assert [len(site.play(e, *shuffled)) for e in ('changed:.tags', 'changed&except:.at', 'changed&get:.')] == [1, 1, 1]
    assert len(site.play('changed', f(1, 1), f(1, 1) + f(2, 0))) == 2


def test_a_mean_delivers_single_samples():
    site = Site()
    client = site.connect('t/1?every:1s&mean:.count&get:.count')
    site.publish(f(2, 5), f(2, 9), b'')
    site.wait(1)
    assert got(client) == [b'5', b'0']


# ---- reloads and restarts ----


def test_sighup_reads_the_schema_again():
    site = Site()
    client = site.connect('t/1?get:.total')
    site.publish(f(2, 5))
    assert 'formats changed' in site.reload(compiled(RENAMED))
    site.publish(f(2, 5))
    assert got(client) == [b'5']
    assert 'nothing has changed' in site.reload()
    assert 'nothing has changed' in site.reload(compiled(RENAMED, '--include_imports --include_source_info'))
    assert 'formats changed' in site.reload(config={})
    site.publish(f(2, 6), b'{"total":7}')
    assert got(client) == [b'7']


def test_a_refusal_keeps_all_settings():
    site = Site()
    client, good = site.connect('t/1?get:.count'), compiled(RENAMED)
    named = f"format 1: schema '{site.folder}/x.desc': "
    for schema, formats, *parts in [
        (SCHEMA.encode(), [ENTRY], named + 'it is text', '--descriptor_set_out=x.desc x.proto'),
        (compiled(SCHEMA, ''), [ENTRY], named + 'it lacks google.protobuf.Timestamp', '--include_imports'),
        (good, [{**ENTRY, 'message': 'M'}], named + 'it has no message M, but t.M'),
        (good, [{**ENTRY, 'schema': '/' + 'x' * 5000}], 'File name too long', "FILE.proto'"),
        (good, [{**ENTRY, 'schema': None}], 'it needs a "schema"'),
        (good, [{**ENTRY, 'format': 'proto'}], 'there is "sparkplug" or "protobuf"'),
        (good, [ENTRY, {**ENTRY, 'topic': '+/1'}], 'format 2: a topic can have only one type', "'t/#'"),
    ]:
        log = site.reload(schema, {'formats': formats, 'rules': rule(write='FALSE')})
        assert all(part in log for part in ['the settings are unchanged', *parts]), log
        site.publish(f(2, 6))
        assert got(client) == [b'6']


def test_a_bad_schema_does_not_block_the_switch_but_the_next_start():
    site = Site()
    site.write('x.desc', b'')
    assert 'error' not in site.response('setEnabled', enabled=False)
    site.stop()
    assert not site.try_start() and 'x.desc\': it is empty' in site.log()
    site.process.wait()
    site.write('x.desc', compiled(SCHEMA))
    site.start()


def test_deferred_and_queued_messages_use_the_schema_in_force():
    site = Site()
    site.connect('t/1?get:.', name='away').disconnect()
    whole, raw, old = (site.connect(f't/1?every:1m{more}') for more in ('&get:.', '', '&get:.count'))
    site.publish(f(2, 1), f(2, 2))
    assert [len(got(client)) for client in (whole, raw, old)] == [1, 1, 1]
    site.reload(compiled(RENAMED))
    site.wait(60)
    assert [json.loads(text)['total'] for text in got(whole) + got(site.connect(name='away'))] == [2, 1, 2]
    assert got(raw) == [f(2, 2)]
    assert got(old) == [f(2, 2)], 'a message that has lost its value is not lost itself'


@pytest.mark.parametrize('config', [{'formats': [ENTRY]}, {}], ids=['renamed', 'removed'])
def test_a_rule_judges_a_deferred_message_by_the_schema_in_force(config):
    rules = rule(read='.count < 10')
    site = Site(rules=rules)
    client = site.connect('t/1?every:1m')
    site.publish(f(2, 1), f(2, 2))
    site.reload(compiled(RENAMED), {**config, 'rules': rules})
    site.wait(60)
    assert got(client) == [f(2, 1)]


def test_a_restart_with_another_schema():
    site = Site()
    for name, expression in ('queued', 'get:.&.mode=RUN'), ('deferred', 'get:.&every:5m'):
        site.connect(f't/1?{expression}', name=name).disconnect()
    site.publish(f(2, 1), f(2, 2) + f(4, 1))
    site.stop()
    site.write('x.desc', compiled(RENAMED))
    site.start()
    clients = [site.connect(name=name) for name in ('queued', 'deferred')]
    site.wait(300)
    assert [[json.loads(text)['total'] for text in got(client)] for client in clients] == [[2], [1, 2]]


# ---- several brokers ----


def listening(lines='', **config):
    """A site, and the lines for a bridge to it."""
    port, lock = reserve_port()
    to_close.append(lock.close)
    site = Site(f'{lines}\nlistener {port} 127.0.0.1', **config)
    return site, f'connection a\naddress 127.0.0.1:{port}\nbridge_protocol_version mqttv50\nnotifications false\n'


def test_a_bridge_is_filtered_by_the_remote_schema():
    remote, bridge = listening()
    remote.publish(f(2, 1), topic='t/low', retain=True)
    remote.publish(f(2, 5), retain=True)
    local = Site(bridge + 'topic t/%23?.count>3 in 1', RENAMED)
    client = local.connect('t/%23?get:.total')
    assert await_payloads(client, 1) == [b'5']
    remote.publish(f(2, 2), b'\xff', f(2, 7))
    assert await_payloads(client, 1) == [b'7']


def test_each_node_of_a_cluster_decodes_for_its_own_clients():
    logins = f'plugin {os.environ["BACKEND_PLUGIN"]}\nplugin_opt_users node.b ann'
    a, bridge = listening(f'plugin_opt_cluster a\n{logins}', rules=rule(read='.count < 5'))
    a.publish(f(2, 8), retain=True)
    names = 'local_clientid cluster.a\nremote_clientid node.b\nremote_username node.b\nremote_password secret\n'
    b = Site(f'plugin_opt_cluster b\n{bridge}{names}topic "%23?sql:cluster IS NULL" in 1', RENAMED)
    value, plain = b.connect('t/1?get:.total&.total>3'), b.connect('t/1')
    assert await_payloads(plain, 1) == [f(2, 8)]
    payloads = [f(2, 2), b'\xff', b'', f(2, 7)]
    a.publish(*payloads)
    assert (await_payloads(plain, 4), got(value)) == (payloads, [b'8', b'7'])


def test_the_schema_is_part_of_the_fingerprint():
    site = Site()

    def version(schema):
        site.reload(schema)
        site.wait(60)
        return got(site.connect('$SYS/broker/subscription-filter/config/version'))

    usual = version(compiled(SCHEMA))
    assert version(compiled(RENAMED)) != usual == version(compiled(SCHEMA + 'message Unused {}')) != []


def test_no_note_blames_the_format_of_a_type_without_members():
    site = Site(formats=[ENTRY | {'message': 'google.protobuf.Int32Value'}])
    site.connect('t/a?.v>1')
    site.publisher.ping(mqtt.publication('t/a', f(1, 7)) * 25)
    site.settle()
    assert '.v is missing' in site.log() and 'not a JSON' not in site.log()


def test_a_list_arrives_whole_after_another_client_has_read_a_part_of_it():
    site = Site()
    payload = f(2, 1) + f(17, f(2, 3) + f(5, 4))
    other = site.connect('t/1?get:.count&.many[*].count>0')
    site.publish(payload)
    assert len(got(other)) == 1
    assert [json.loads(text)[0]['id'] for text in site.play('get:.many', payload)] == [4]


@pytest.mark.parametrize('other', ['x', 'x?.level=1'])
def test_the_note_on_a_forgotten_dot_does_not_depend_on_other_clients(other):
    site = Site('plugin_opt_notes messages')
    site.publisher.subscribe(other)
    client = site.connect('$SYS/broker/subscription-filter/notes/me', 't/1?count>1', name='me')
    site.publish(f(2, 5))
    assert b'its payload has .count' in await_payloads(client, 2)[1]  # after the tip on a User Property
