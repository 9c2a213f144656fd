# SPDX-License-Identifier: BSD-3-Clause
"""With default settings, large messages get the same verdicts as small ones, and their memory is given back."""

import os
import re
import resource
import subprocess
import time
from pathlib import Path

import pytest
from plugin_broker import PluginBroker
from proto_wire import SCHEMA, compiled, f
from sparkplug_wire import FORMATS, birth, metric, payload

NO_MEMORY = 'because there is not enough memory to read the payload'
PROTOBUF = {'topic': 'p', 'format': 'protobuf', 'schema': 'x.desc', 'message': 't.M'}
DATA = 'spBv1.0/g/NDATA/n'


def batch(n, last):
    return b'{"id":%d,"l":[%s{"k":"b","v":%d}]}' % (n, b'{"k":"a","v":1},' * n, last)


def samples(n, last):
    return b'{"id":%d,"l":[%s%d]}' % (n, b'1,' * n, last)


def track(n, last):
    """Unsent fields make the JSON 30 times as long."""
    return f(2, n) + f(17, f(2, 1)) * n + f(17, f(2, last))


def history(n, last):
    return payload([metric(0, 1, stored_at=1)] * n + [metric(0, last, stored_at=2)], timestamp=n)


def image(n, last):
    return b'{"id":%d,"image":"%s","label":"L%d"}' % (n, b'QUJD' * n, last)


def start(rules=(), lines=''):
    config = {'formats': [*FORMATS, PROTOBUF], 'indexed': ['i'], 'rules': list(rules)}
    broker = PluginBroker(lines, config, files={'x.desc': compiled(SCHEMA)})
    broker.publisher.publish(DATA.replace('DATA', 'BIRTH'), birth(['Area 1/Motor/Winding temperature']))
    return broker


def payloads(client):
    return [message.payload for message in client.messages()]


@pytest.mark.parametrize(
    'topic, make, n, field, condition',
    [
        ('t', batch, 20000, '.id', '.l[*].v > 90'),
        ('t', batch, 20000, '.id', "ANY(.l[*].k = 'b' AND .l[*].v > 90)"),
        ('t', batch, 20000, '.id', ".l[k:'b'].v > 90"),
        ('t', samples, 30000, '.id', 'ANY(.l[*] * 2 > 180)'),
        ('t', image, 490000, '.id', "LOWER($payload) CONTAINS 'l99' AND LENGTH(.image) < 2000000"),
        ('i', batch, 20000, '.id', '.l[*].v = 99'),
        ('p', track, 8000, '.count', ".many[*].count > 90 AND $payload <> ''"),
        (DATA, history, 8000, '.timestamp', '.history[*].value > 90'),
    ],
    ids=['list', 'ANY', 'selector', 'samples', 'image', 'index', 'Protobuf', 'Sparkplug'],
)
@pytest.mark.parametrize('part', ['filter', 'read', 'write'])
def test_large_and_small_messages_take_turns(topic, make, n, field, condition, part):
    broker = start([] if part == 'filter' else [{'name': 'r', 'topic': topic, part: condition}])
    text = f'sql:{condition}' if part == 'filter' else 'sql:TRUE'
    entries = [f'{topic}?{text}', f'{topic}?get:{field}&{text}', f'?get:{field}&{text}/{topic}']
    whole, *others = [broker.add_client(f'c{i}', entry, qos=0) for i, entry in enumerate(entries)]
    for sizes in [1, n, 2], [n, n], [n]:  # each round ends with a large match, or has one before a small one
        broker.wait(1)  # frees the buffers
        broker.publisher.publish(topic, *[make(size, last) for size in sizes for last in (5, 99)])
        assert payloads(whole) == [make(size, 99) for size in sizes]
        for client in others:
            assert payloads(client) == [b'%d' % size for size in sizes]
    assert 'held back' not in broker.new_log()


@pytest.mark.parametrize('part', ['read', 'write'])
def test_the_same_message_again_after_its_buffers_were_freed(part):
    broker = start([{'name': 'r', 'topic': 't', part: '.l[*].v > 90'}])
    client = broker.add_client('c', 't?get:.id', qos=0)
    for _ in range(2):
        broker.publisher.publish('t', batch(20000, 99))
        assert payloads(client) == [b'20000']
        broker.wait(1)


def test_options_read_large_messages():
    broker = start()
    texts = ['becomes&.l[*].v>90', 'changed:.l[k:b].v', 'silent:1m&.l[*].v>90', 'every:1m&max:.l[k:b].v']
    clients = [broker.add_client(f'c{i}', f't?get:.l[k:b].v&{text}') for i, text in enumerate(texts)]
    broker.publisher.publish('t', *[batch(5000, last) for last in (5, 99, 99, 5)], qos=1)
    broker.wait(61)
    assert [payloads(client) for client in clients] == [[b'99'], [b'5', b'99', b'5'], [b'99'], [b'5', b'99']]


def test_the_tool_agrees():
    lines = [samples(n, last) + b'\n' for n in (1, 990000, 2) for last in (5, 99)]
    result = subprocess.run([os.environ['TEST_CLI'], 'grep', '.l[*]>90'], input=b''.join(lines), capture_output=True)
    assert result.stdout == b''.join(lines[1::2])


def test_a_verdict_does_not_depend_on_other_filters():
    broker = start()
    entries = [f'?get:.id&sql:.l[*] IN (99,{100 + i})/t' for i in range(64)]
    clients = [broker.add_client('a', *entries[:20], qos=0), broker.add_client('b', *entries, qos=0)]
    broker.publisher.publish('t', samples(30000, 99))
    assert [payloads(client) for client in clients] == [[b'30000'] * 20, [b'30000'] * 64]


def test_a_client_reads_more_than_128_mb_of_retained_messages():
    """Each search counts the payload once more."""
    broker = start(lines='plugin_opt_retained filter')
    for i in range(12):
        broker.publisher.publish(f'r/{i}', image(250000, 99), retain=True)
    searches = ' OR '.join(f".label CONTAINS '{99 - i}'" for i in range(16))
    assert len(broker.add_client('c', f'r/%2B?get:.id&sql:{searches}').messages()) == 12


def test_the_json_of_a_short_payload_has_a_limit():
    broker = start()
    broker.publisher.publish(DATA.replace('DATA', 'BIRTH'), birth(['x' * 100000]))
    client = broker.add_client('c', f'{DATA}?get:.timestamp&.history[*].value>90')
    broker.publisher.publish(DATA, history(10, 99), history(20, 99))
    assert payloads(client) == [b'10']
    limit = 2**20 + 1024 * len(history(20, 99))
    assert re.search(f'do not read payloads of more than {limit} bytes as JSON.?\n', broker.new_log())


# ---- payloads that cannot be JSON ----

JPEG = b'\xff\xd8\xff\xe0' + bytes(range(256)) * 400
# fmt: off
WITHOUT_TEXT = [
    '.v>5', 'sql:.v IS NULL', 'sql:NOT (.v > 5)', 'sql:.a[*] > 1', 'sql:(.a[*] > 1) IS NULL', '.a[k:b].v=1', 'get:.', 'get:.v',
    'get:$topic[1]', 'becomes&.v>5', 'becomes&sql:.v IS NULL', 'every:1s', 'silent:1s', 'changed', 'changed&except:.v',
]
WITH_TEXT = [
    "sql:$payload CONTAINS 'end'", "sql:.v > 5 OR $payload CONTAINS 'end'", "sql:UPPER($payload) CONTAINS 'END'", '$payload>5',
    'get:$payload', 'changed:$payload',
]


def scalars_and_files(n):
    return [
        b'\x89PNG' + b'\1' * n + b'end', b'\x89PNG' + b'\1' * n + b'xyz', b'iVBO' * n + b'end', b'\xff' * n + b'end', bytes(n),
        b'12:00 log ' * n + b'end', b'<x>' * n, b'{"v":9,' * n, b'"' + b'a/' * n + b'end"', b' ' * n + b'{"v":9}',
        b'\xef\xbb\xbf{"v":9}' + b' ' * n, b'\xef\xbb\xbf' + b' ' * n + b'9', b'9' + bytes(n), b'-9.5e+1' + b' ' * n,
        b'9.0' + b'0' * n, b'true' + b'\n' * n, b'-Infinity' + b' ' * n, b' ' * 62 + b'true' + b' ' * n,
        '{"v":9}'.encode('utf-16') + b' \0' * n, (' ' * n + '{"v":9}').encode('utf-16'),
        b'\xef\xbb\xbf' * 2 + b'{"v":9}' + b' ' * n,
    ]
# fmt: on


@pytest.mark.parametrize('texts', [WITHOUT_TEXT, WITHOUT_TEXT + WITH_TEXT, WITH_TEXT + WITHOUT_TEXT])
def test_a_long_payload_gets_the_results_of_a_short_one(texts):
    broker = PluginBroker('plugin_opt_retained filter')
    results = []
    for n in 100, 5000:
        entries = [f'{n}/%2B?{text}' for text in texts]
        clients = [broker.add_client(f'live {entry}', entry) for entry in entries]
        for i, message in enumerate(scalars_and_files(n)):
            broker.publisher.publish(f'{n}/{i}', message, qos=1, retain=True)
        clients += [broker.add_client(f'late {entry}', entry) for entry in entries]
        broker.wait(2)
        ends = [sorted((m.topic.split('/')[1], m.payload[:4], m.payload[-3:]) for m in c.messages()) for c in clients]
        results.append(list(zip(2 * texts, ends)))
    assert results[1] == results[0]


def test_retained_images_use_up_the_limit_only_of_filters_that_read_them():
    broker = PluginBroker('plugin_opt_retained filter\nplugin_opt_max_retained_bytes 250000')
    for i, file in enumerate([JPEG, b'iVBO' * 25000, bytes(100000)] * 3):
        broker.publisher.publish(f'site/camera/{i}', file, retain=True)
    for i in range(4):
        broker.publisher.publish(f'site/report/{i}', b'{"text":"fault","pad":"%s"}' % (b'x' * 20000), retain=True)
    readers = [
        "sql:UPPER($payload) CONTAINS 'FAULT'",
        'get:$payload',
        'spike:$payload:1',
        'changed',
        'every:1s&only:.text',
    ]
    for text in [*readers, "sql:.text CONTAINS 'fault'", 'becomes&.text=fault', 'get:.text']:
        messages = broker.add_client(text, f'site/%23?{text}').messages()
        broker.wait(1)
        assert ('held back unread' in broker.new_log()) == (text in readers), text
        assert text in readers or len(messages) == 4


@pytest.mark.parametrize('topic', ['p', DATA])
def test_a_format_tells_apart_payloads_that_begin_alike(topic):
    field, make = ('.many[*].count', track) if topic == 'p' else ('.history[*].value', history)
    broker = start([{'name': 'r', 'topic': topic, 'read': f'{field} > 90'}])
    client = broker.add_client('c', topic, qos=0)
    broker.publisher.publish(topic, *[make(2000, last) for last in (99, 5, 98)])
    assert payloads(client) == [make(2000, 99), make(2000, 98)]


def test_a_rule_on_the_text_tells_apart_files_that_begin_alike():
    broker = start([{'name': 'r', 'topic': 't', 'read': ".v > 5 OR $payload CONTAINS 'end'"}])
    client = broker.add_client('c', 't', qos=0)
    broker.publisher.publish('t', JPEG + b'end', JPEG + b'xyz', JPEG + b'end')
    assert payloads(client) == [JPEG + b'end'] * 2


# ---- memory ----


def address_space(broker):
    folder = Path(f'/proc/{broker.process.pid}')
    if 'libasan' in (folder / 'maps').read_text():
        pytest.skip('the sanitizer has its own allocator')
    return int(re.findall(r'VmSize:\s*(\d+)', (folder / 'status').read_text())[0]) << 10


def leave_memory(broker, mb):
    limit = resource.RLIM_INFINITY if mb is None else address_space(broker) + (mb << 20)
    resource.prlimit(broker.process.pid, resource.RLIMIT_AS, (limit, resource.RLIM_INFINITY))


def await_shrinking(broker, before):
    """This polls, because the plugin logs nothing here, and a ping would wake the broker that must act while idle."""
    large = address_space(broker) - before
    broker.pass_time(900)
    end = time.monotonic() + 60
    while address_space(broker) - before > large / 4:
        assert time.monotonic() < end
        time.sleep(0.01)


@pytest.mark.parametrize(
    'topic, message', [('t', samples(990000, 1)), ('p', track(100000, 1))], ids=['JSON', 'decoded']
)
def test_an_idle_broker_frees_large_buffers(topic, message):
    broker = start() if topic == 'p' else PluginBroker()
    broker.add_client('c', 't?.l[*]>90', 'p?.many[*].count>90')
    broker.wait(1)
    before = address_space(broker)
    broker.publisher.publish(topic, message)
    broker.settle()
    await_shrinking(broker, before)


def test_an_idle_broker_frees_the_values_of_queued_messages():
    broker = PluginBroker()
    broker.add_client('c', 't?get:.image').leave()
    broker.publisher.publish('t', *[image(250000, i) for i in range(7)], qos=1)
    broker.wait(1)
    broker.wait(1)
    before = address_space(broker)
    assert len(broker.add_client('c').messages()) == 7
    await_shrinking(broker, before)


@pytest.mark.parametrize('others', [['%23?get:.v'], ['lamp?$payload=ON']])
def test_a_firmware_file_is_not_copied(others):
    """The plugin would keep its copies until the next second."""
    size = 33 << 20  # malloc returns a block of this size to the system
    broker = PluginBroker(
        f'max_packet_size {2 * size}', {'rules': [{'name': 'r', 'topic': '#', 'write': '.v IS NULL'}]}
    )
    broker.add_client('c', '%23?.v>5', *others)
    before = address_space(broker)
    broker.publisher.publish('firmware', b'\x7fELF' + bytes(size))
    assert address_space(broker) - before < size / 2


def test_the_log_names_a_lack_of_memory():
    broker = start([{'name': 'r', 'topic': 'ruled', 'read': '(.l[*] > 90) IS NULL OR NOT (.l[*] > 90)'}])
    client = broker.add_client('c', 't?get:.id&.l[*]>90', 'ruled', qos=0)
    leave_memory(broker, 24)
    for topic in 't', 'ruled':
        broker.publisher.publish(topic, samples(990000, 99))
    broker.publisher.publish('t', samples(1, 99))
    assert payloads(client) == [b'1']
    broker.wait(1)
    assert f'a message on t was held back, {NO_MEMORY}' in broker.log()
    assert f"to client c on 'ruled', {NO_MEMORY}" in broker.log()
    assert 'max_payload_bytes' not in broker.log()
    leave_memory(broker, None)
    broker.publisher.publish('t', samples(990000, 99))
    assert payloads(client) == [b'990000']


def test_decoding_reserves_what_a_message_needs():
    broker = start()
    client = broker.add_client('c', f'{DATA}?get:.timestamp&.history[*].value>90')
    leave_memory(broker, 24)
    broker.publisher.publish(DATA, history(6000, 99))
    assert payloads(client) == [b'6000']
