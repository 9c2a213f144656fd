# SPDX-License-Identifier: BSD-3-Clause
"""A rule protects what its author meant: behind mount points, on topics with placeholders, against repeated fields, false
publishers and payloads of another shape. Each subject also has the messages that must still arrive."""

import socket

import brokers
import mqtt
import pytest
from cases import to_close
from connection import numbered, open_socket
from plugin_broker import CONTROL, Client, PluginBroker
from proto_wire import f
from sparkplug_wire import FORMATS, birth, metric, payload

OWN, FOREIGN = b'{"tenant":"ann"}', b'{"tenant":"bob"}'
TENANTS = '.tenant = $username'
MOUNTED = 'listener 0 {folder}/site\nmount_point site/\n'


def start(*rules, lines='', formats=(), **options):
    """Each rule is its topic and its other keys, or its topic and its `read`."""
    parts = [(topic, {'read': keys} if isinstance(keys, str) else keys) for topic, keys in rules]
    listed = [{'name': f'r{i}', 'topic': topic, **keys} for i, (topic, keys) in enumerate(parts)]
    return PluginBroker(CONTROL + lines, {'rules': listed, 'formats': list(formats)}, **options)


def mounted(broker, name, *subscriptions, user='ann'):
    client = Client(str(broker.folder / 'site'), name, user)
    broker.added_clients.append(client)
    for text in subscriptions:
        client.subscribe(text, 1)
    return client


def numbers(client):
    return [int(message.properties[b'n']) for message in client.messages()]


def assert_arrivals(writer, reader, messages):
    """Each message is its topic, its payload, and whether it arrives."""
    for number, (topic, content, _) in enumerate(messages):
        writer.publish(topic, content, properties=numbered(number), qos=1)
    assert [messages[number] for number in numbers(reader)] == [each for each in messages if each[2]]


def check(broker, messages):
    assert_arrivals(broker.publisher, broker.add_client('reader', '#'), messages)


# ---- mount points ----


def test_a_rule_applies_behind_a_mount_point_whatever_the_listener_of_the_reader():
    broker = start(('sensors/#', TENANTS), ('$aws/#', TENANTS), lines=MOUNTED)
    outside = broker.add_client('outside', 'site/#')
    messages = [
        ('sensors/1', FOREIGN, False),
        ('sensors/1', OWN, True),
        ('a', FOREIGN, True),
        ('$aws/1', FOREIGN, False),
    ]
    assert_arrivals(mounted(broker, 'writer'), mounted(broker, 'inside', '#'), messages)
    assert numbers(outside) == [1, 2]


def test_each_rule_has_its_own_topic_for_one_message():
    broker = start(
        ('meters/+', {'write': '$topic[1] = $username', 'read': "$topic LIKE 'meters/%'"}),
        ('#', {'write': "$topic[0] = 'site'", 'read': "$topic[0] = 'site'"}),
        ('site/meters/#', "$topic[1] = 'meters' AND .v = 1"),
        ('meters/#', "$topic[0] = 'meters'"),
        lines=MOUNTED,
    )
    messages = [('meters/bob', b'{"v":1}', False), ('meters/ann', b'{"v":1}', True), ('meters/ann', b'{"v":2}', False)]
    second = mounted(broker, 'second', '#')
    assert_arrivals(mounted(broker, 'writer'), mounted(broker, 'reader', '#'), messages)
    assert numbers(second) == [1]


def test_a_rule_can_keep_off_mount_points():
    broker = start(('sensors/#', {'read': TENANTS, 'mount_points': False}), lines=MOUNTED)
    check(broker, [('site/sensors/1', FOREIGN, True), ('sensors/1', FOREIGN, False)])


def test_a_mount_point_that_comes_with_a_reload_counts():
    broker = start(('sensors/#', TENANTS), lines='listener 0 {folder}/site\n')
    reader = broker.add_client('reader', '#')
    assert_arrivals(broker.publisher, reader, [('site/sensors/1', FOREIGN, True)])
    lines = broker.configuration.replace('/site\n', '/site\nmount_point site/\n')
    broker.write('mosquitto.conf', f'{brokers.USER_LINE}\n{lines}')
    broker.reload_files()
    assert_arrivals(broker.publisher, reader, [('site/sensors/1', FOREIGN, False), ('site/sensors/1', OWN, True)])


def test_the_control_api_knows_mount_points():
    broker = start(('sensors/#', "$topic = 'sensors/1'"), lines=MOUNTED)
    assert [rule['name'] for rule in broker.control('listRules', topic='site/sensors/1')['rules']] == ['r0']
    for trial in {}, {'rules': [{'name': 'new', 'topic': 'sensors/+', 'read': "$topic[1] = '1'"}]}:
        answers = [broker.control('testRules', access='read', topic=f'site/sensors/{n}', **trial) for n in (1, 2)]
        assert [answer['allowed'] for answer in answers] == [True, False]


@pytest.mark.parametrize(
    'topic, jobs',
    [('jobs/#', 'site/jobs/1'), ('jobs-%u/#', 'jobs-x/1'), ('a, jobs/+', 'jobs/1'), ('a|jobs/+', 'jobs/1')],
)
def test_a_share_group_is_split_wherever_the_rule_applies(topic, jobs):
    broker = start((topic, TENANTS), lines=MOUNTED)
    workers = [broker.add_client(user, f'$share/g/{jobs[:-1]}+', user=user) for user in ('ann', 'bob')]
    broker.publisher.publish(jobs, OWN, OWN, FOREIGN, FOREIGN)
    assert [[job.payload for job in worker.messages()] for worker in workers] == [[OWN, OWN], [FOREIGN, FOREIGN]]


# ---- placeholders and lists ----


def test_placeholders_and_lists():
    topics = 'dev-%u/#', 'dev/{id}/state', 'gw/<gateway_id>', 'plant/a, shed/b', 'caf%c3%a9/#', 'g/{6f96-19ff}'
    covered = 'dev-bob/t', 'dev/7/state', 'gw/1', 'plant/a', 'shed/b', 'caf%c3%a9/1', 'g/{6f96-19ff}', 'site/dev-bob/t'
    other = 'gw-bob/t', 'dev/t', 'dev/7/x', 'shed/c', 'cafe3%a9/1', 'g/other'
    messages = [(topic, content, content == OWN) for topic in covered for content in (FOREIGN, OWN)]
    broker = start(*((topic, TENANTS) for topic in topics), lines=MOUNTED)
    check(broker, messages + [(topic, FOREIGN, True) for topic in other])


def test_a_placeholder_leaves_share_groups_on_other_topics_alone():
    broker = start(('dev-%u/#', '.id = $clientid'))
    workers = [broker.add_client(user, '$share/g/jobs/+', user=user) for user in ('ann', 'bob')]
    broker.publisher.publish('jobs/1', *4 * [OWN])
    assert [len(worker.messages()) for worker in workers] == [2, 2]


# ---- repeated fields ----


def test_read_denies_a_repeat_of_what_it_reads():
    broker = start(('t', TENANTS), ('nested', '.a.b = 1'), ('list', ".e[n:'t'].v = 1"), ('t', '.other IS NULL'))
    check(
        broker,
        [
            ('t', b'{"tenant":"bob","tenant":"ann"}', False),
            ('t', OWN, True),
            ('t', b'{"t\\u0065nant":"bob","tenant":"ann"}', False),
            ('t', b'{"tenant":"ann","v":1,"v":2}', True),
            ('t', b'{"tenant":"ann","a":1,"a":2}', True),
            ('t', b'{"tenant":"ann","other":1,"other":null}', False),
            ('nested', b'{"a":{"b":2},"a":{"b":1}}', False),
            ('nested', b'{"a":{"b":1},"b":2}', True),
            ('list', b'{"e":[{"n":"t","v":2},{"n":"t","v":1}]}', False),
            ('list', b'{"e":[{"n":"u","v":2},{"n":"t","v":1}]}', True),
        ],
    )


@pytest.mark.parametrize('path', ['.e[-1].to', '.e[0].to', ".e[n:'t'].to", '.e[*].to'])
def test_a_repeat_is_denied_after_another_rule_has_read_the_payload(path):
    broker = start(('t', '.kind = 1'), ('t', f"{path} = 'ann'"))
    once, twice = (b'{"kind":1,"e":[{"n":"t",%s}]}' % to for to in (b'"to":"ann"', b'"to":"bob","to":"ann"'))
    check(broker, [('t', twice, False), ('t', once, True)])


@pytest.mark.parametrize(
    'exempt',
    ["$username = 'admin' OR $clientid = 'log'", "$topic[1] = 'a' AND $username = 'admin' OR $clientid = 'log'"],
)
@pytest.mark.parametrize('template', ['.tenant = $username OR {}', '{} OR .tenant = $username'])
def test_only_readers_who_may_read_any_payload_get_a_repeat(template, exempt):
    broker = start(('t/+', template.format(exempt)))
    readers = [('a', 'admin', 2), ('b', 'ann', 0), ('log', 'ann', 2), ('c', '', 0), ('d', 'admin', 2), ('e', 'ann', 0)]
    clients = [broker.add_client(name, 't/a', user=user) for name, user, _ in readers]
    broker.publisher.publish('t/a', *2 * [b'{"tenant":"bob","tenant":"ann"}'])
    assert [len(client.messages()) for client in clients] == [n for _, _, n in readers]


def test_a_rule_that_accepts_an_unknown_condition_exempts_nobody():
    broker = start(('t', '(.level > 5) IS NULL'))
    check(broker, [('t', b'{"level":9,"level":"open"}', False), ('t', b'{"level":"open"}', True)])


def string_field(name, number, oneof=b''):
    return f(2, f(1, name) + f(3, number) + f(4, 1) + f(5, 9) + oneof)


# message R { string tenant = 1; oneof o { string secret = 2; string note = 3; } }
FIELDS = string_field(b'tenant', 1) + string_field(b'secret', 2, f(9, 0)) + string_field(b'note', 3, f(9, 0))
SCHEMA = f(1, f(1, b'r.proto') + f(4, f(1, b'R') + FIELDS + f(8, f(1, b'o'))) + f(12, b'proto3'))


def start_with_protobuf(topic, *rules):
    formats = [{'topic': topic, 'format': 'protobuf', 'schema': 'r.desc', 'message': 'R'}]
    return start(*rules, formats=formats, files={'r.desc': SCHEMA})


def test_read_denies_a_repeated_protobuf_field_and_two_members_of_a_oneof():
    check(
        start_with_protobuf('t/#', ('t/field', TENANTS), ('t/oneof', '.secret IS NULL')),
        [
            ('t/field', f(1, b'bob') + f(1, b'ann'), False),
            ('t/field', f(1, b'ann'), True),
            ('t/oneof', f(2, b'pin') + f(3, b'hi'), False),
            ('t/oneof', f(3, b'hi'), True),
        ],
    )


@pytest.mark.parametrize(
    'name, path', [('Secret', '.metrics.Secret'), ('It\'s "a/b"', '.metrics."It\'s ""a/b"""'), ('7', '.metrics."7"')]
)
def test_read_sees_the_history_of_its_metrics(name, path):
    broker = start(('#', f"{path} IS NULL OR $username = 'historian'"), formats=FORMATS)
    historian = broker.add_client('historian', '#', user='historian')
    data = 'spBv1.0/g/NDATA/n'
    messages = [
        ('spBv1.0/g/NBIRTH/n', birth([name, 'Temp']), False),
        (data, payload([metric(0, 7, stored_at=1)]), False),
        (data, payload([metric(1, 7), metric(0, 7, name, stored_at=1)]), False),
        (data, payload([metric(1, 7, stored_at=1), metric(1, 8)]), True),
        ('json', b'{"metrics":{},"history":[{"name":"Secret"}]}', True),
    ]
    check(broker, messages)
    assert len(historian.messages()) == len(messages)


def test_a_rule_on_all_metrics_sees_any_history():
    broker = start(('spBv1.0/#', ".metrics NOT LIKE '%Secret%'"), formats=FORMATS)
    data = 'spBv1.0/g/NDATA/n'
    check(broker, [(data, payload([metric(0, 7, 'Secret', stored_at=1)]), False), (data, birth(['Temp']), True)])


# ---- the publisher ----

OWN_MESSAGES = ('d/#', 'publisher_user = $username')


def test_a_client_cannot_name_another_publisher():
    broker = start(OWN_MESSAGES, ('r', "received = 'yes'"))
    reader = broker.add_client('reader', '#')
    writers = {user: broker.add_client(f'{user}-1', user=user) for user in ('ann', 'bob', '')}
    ann = ('publisher_user', 'ann')
    messages = [
        ('bob', 'd/1', [ann], False),
        ('', 'd/1', [ann], False),
        ('ann', 'd/1', [ann], True),
        ('bob', 'd/1', [ann, ('publisher_user', 'bob')], False),
        ('ann', 'd/1', [ann, ('publisher', 'bob-1')], False),
        ('ann', 'd/1', [ann, ('publisher', 'ann-1')], True),
        ('ann', 'd/1', [ann, ann], True),
        ('bob', 'books', [('publisher', 'Penguin')], True),
        ('bob', 'r', [('received', 'yes')], True),
    ]
    for number, (user, topic, properties, _) in enumerate(messages):
        writers[user].publish(topic, b'', properties=[*properties, *numbered(number)], qos=1)
    assert [messages[number] for number in numbers(reader)] == [each for each in messages if each[3]]
    assert "from client bob-1 on 'd/1', because the User Property publisher or publisher_user names" in broker.new_log()
    answer = broker.control('testRules', access='write', topic='d/1', username='bob', properties=[list(ann)])
    assert (answer['allowed'], answer['rule']) == (False, 'r0') and 'names another' in answer['reason']
    for first, is_allowed in ('ann', True), ('bob', False):
        properties = [['publisher_user', first], list(ann)]
        answer = broker.control('testRules', access='write', topic='d/1', username='ann', properties=properties)
        assert answer['allowed'] == is_allowed


def test_a_will_cannot_name_another_publisher():
    broker = start(OWN_MESSAGES)
    reader = broker.add_client('reader', '#')
    for user in 'bob', 'ann':
        will = ('d/1', user.encode(), 0, [('publisher_user', 'ann')])
        with open_socket(broker.address) as device:
            device.sendall(mqtt.packet(mqtt.CONNECT, mqtt.connection(user, user, True, b'', will)))
            device.shutdown(socket.SHUT_WR)
            while device.recv(1 << 16):
                pass
    broker.settle()
    assert [message.payload for message in reader.messages()] == [b'ann']


def test_a_true_name_stays_retained():
    broker = start(OWN_MESSAGES)
    writer = broker.add_client('writer', expiry_s=0)
    writer.publish('d/1', b'own', properties=[('publisher', 'writer'), ('publisher_user', 'ann')], retain=True)
    writer.leave()
    assert [message.payload for message in broker.add_client('late', 'd/#').messages()] == [b'own']


# ---- bridges ----


def remote_and_bridge(lines, topic_line):
    port, lock = brokers.reserve_port()
    to_close.append(lock.close)
    remote = PluginBroker(f'{lines}listener {port} 127.0.0.1\n')
    return remote, f'connection c\naddress 127.0.0.1:{port}\nbridge_protocol_version mqttv50\n{topic_line}\n'


def first_payload(client):
    while not client.inbox:
        client.read()
    return client.inbox[0].payload


def test_a_hub_reads_the_names_that_an_edge_has_added():
    edge, bridge = remote_and_bridge('plugin_opt_publisher true\n', 'topic d/# in 1')
    edge.add_client('other', user='bob').publish('d/bob', b'his', retain=True)
    edge.publisher.publish('d/ann', b'hers', retain=True)
    hub = start(OWN_MESSAGES, lines=bridge)
    assert first_payload(hub.add_client('early', 'd/#')) == b'hers'
    assert [message.payload for message in hub.add_client('late', 'd/#').messages()] == [b'hers']


def test_read_does_not_stop_an_uplink():
    remote, bridge = remote_and_bridge('', 'topic s/# out 1')
    reader = remote.add_client('reader', 's/#')
    start(('s/#', TENANTS), lines=bridge).publisher.publish('s/1', FOREIGN, qos=1, retain=True)
    assert first_payload(reader) == FOREIGN


# ---- payloads of another shape ----

HIDING = [
    b'{"secret":1}',
    b'{"secret":1,',
    b'[{"secret":1}]',
    b'[{"secret":1},',
    b'[1,2]',
    b'secret=1',
    b'<secret>1</secret>',
    b'data: {"secret":1}',
    b'"{\\"secret\\":1}"',
    b'\xa1\x66secret\x01',  # CBOR
    f(1, b'ninebytes'),
    33 * b'a',
    bytes(9000),
]
HARMLESS = [b'', b'{}', b' {"a":1}', b'offline', b'true', b'-21.5\n', b'"ON"', b'OFF\0', 32 * b'a']
HARMLESS += [
    text.encode()
    for text in (
        'Connection lost',
        "Didn't stop (timeout)!",
        '[INFO] started',
        '[offline]',
        '[gw1]offline',
        '[gw1] offline [timeout]',
        '2027-01-08T16:00:00Z',
        '21,5 °C',
        '#ff00ff',
    )
]


@pytest.mark.parametrize('part', ['read', 'write'])
def test_is_null_denies_a_payload_of_another_shape(part):
    messages = [('t', each, False) for each in HIDING] + [('t', each, True) for each in HARMLESS]
    check(start(('t', {part: '.secret IS NULL'})), messages)


def test_the_shape_of_a_payload_that_is_too_long():
    broker = start(('t', ".secret IS NULL OR $username = 'admin'"), lines='plugin_opt_max_payload_bytes 8\n')
    admin = broker.add_client('admin', 't', user='admin')
    check(broker, [('t', b'{"secret": 123}', False), ('t', b'[{"secret": 1}]', False), ('t', b'Connection lost', True)])
    assert numbers(admin) == [0, 1, 2]


def test_a_misspelt_format_opens_nothing():
    check(
        start_with_protobuf('flet/#', ('fleet/#', '.secret IS NULL')), [('fleet/1', f(1, b'a') + f(2, b'pin'), False)]
    )


def test_a_rule_can_allow_other_shapes():
    check(
        start(('d/#', ".secret IS NULL OR $topic LIKE '%/log'"), ('both', '.secret IS NULL OR [*].secret IS NULL')),
        [
            ('d/1/log', bytes(9000), True),
            ('d/1/data', bytes(9000), False),
            ('both', b'{"a":1}', True),
            ('both', b'[{"a":1}]', True),
            ('both', b'{"secret":1}', False),
            ('both', b'[{"a":1},{"secret":1}]', False),
            ('both', b'secret=1', False),
        ],
    )


def test_a_will_in_words_arrives_and_stays_retained():
    broker = start(('dev/#', {'read': '.secret IS NULL', 'write': '.t IS NULL OR .t < 400'}))
    live = broker.add_client('live', 'dev/#')
    broker.add_client('device', expiry_s=0, will=('dev/status', b'Connection lost', 1, 0), retains_will=True).drop()
    broker.settle()
    assert (numbers(live), numbers(broker.add_client('late', 'dev/#'))) == ([0], [0])


def test_a_filter_still_takes_the_field_for_missing():
    broker = start(('t', '.other IS NULL OR $qos < 2'))
    messages = [('t', each, True) for each in (b'[1]', b'secret=1', bytes(50))]
    assert_arrivals(broker.publisher, broker.add_client('reader', 't?sql:.secret IS NULL'), messages)
