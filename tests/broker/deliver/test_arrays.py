# SPDX-License-Identifier: BSD-3-Clause
"""Indexes from the end of an array, and JSON arrays in User Properties."""

import json

import mqtt
import pytest
from plugin_broker import PluginBroker


def payloads(client):
    return [message.payload.decode() for message in client.messages()]


# ---- [-n] ----

BATCHES = [
    '{"d":[{"t":5},{"t":12}]}',
    '{"d":[{"t":13},{"t":7},{"t":6}]}',
    '{"d":[{"t":11}]}',
    '{"d":[]}',
    '{"d":{"t":11}}',
]
SAME_END = ['{"v":[1,2]}', '{"v":[7,8,2]}', '{"v":[2,3]}']

# A filter, what is published, and what arrives: the index of a payload, or another text. A number is a pause.
FROM_THE_END = [
    ('.d[-1].t>10', BATCHES, [0, 2]),
    ('sql:.d[-2].t < 10', BATCHES, [0, 1]),
    ('sql:.d[-2] IS NULL', BATCHES, [2, 3, 4]),
    ('[-1][*]=2', ['[[2],[1]]', '[[1],[1,2]]'], [1]),
    ('sql:ANY([*][-1] = 2)', ['[[2,1]]', '[[1],[1,2]]'], [1]),
    ('get:.v[-1]', SAME_END, ['2', '2', '3']),
    ('get:.v[-1],.v[0]', SAME_END[:1], ['{"-1":2,"0":1}']),
    ('changed:.v[-1]', SAME_END, [0, 2]),
    ('changed&except:.v[-1]', ['{"v":[1,2]}', '{"v":[1,3]}', '{"v":[2,3]}'], [0, 2]),
    ('cooldown:1m&per:.v[-1]', SAME_END, [0, 2]),
    ('every:1s&max:.v[-1]', ['{"v":[0,1]}', '{"v":[0,0,9]}', '{"v":[5,3]}', 2], [0, '{"v":[5,9]}']),
    ('becomes&by:1&.v[-1]>2', ['{"v":[0,3]}', '{"v":[3,1.5]}', '{"v":[4]}', '{"v":[4,0]}', '{"v":[5]}'], [0, 4]),
]


def test_a_negative_index_counts_from_the_end_also_after_a_restart():
    broker = PluginBroker()
    broker.add_client('c', *(f't{n}?{text}' for n, (text, _, _) in enumerate(FROM_THE_END)))
    broker.restart()
    client = broker.add_client('c')
    for n, (text, steps, wanted) in enumerate(FROM_THE_END):
        for step in steps:
            if isinstance(step, str):
                broker.publisher.publish(f't{n}', step.encode(), qos=1)
            else:
                broker.wait(step)
        assert payloads(client) == [steps[each] if isinstance(each, int) else each for each in wanted], text


def test_what_is_no_index_is_refused():
    client = PluginBroker().add_client('c')
    for index in '-0', '-00', '-', '--1', '-*', '-2:-1', '-1234567890':
        for text in f't?.d[{index}]=1', f't?sql:.d[{index}] = 1':
            with pytest.raises(ConnectionError, match='is refused'):
                client.subscribe(text, 1)


def field(number, value):
    """Of Protobuf."""
    if isinstance(value, int):
        return mqtt.varint(number << 3) + mqtt.varint(value)
    return mqtt.varint(number << 3 | 2) + mqtt.varint(len(value)) + value


def test_a_negative_index_in_protobuf(tmp_path):
    # message E {optional int32 t = 1;} message R {repeated E d = 1;}
    e = field(1, b'E') + field(2, field(1, b't') + field(3, 1) + field(4, 1) + field(5, 5))
    r = field(1, b'R') + field(2, field(1, b'd') + field(3, 1) + field(4, 3) + field(5, 11) + field(6, b'.E'))
    schema = tmp_path / 's.desc'
    schema.write_bytes(field(1, field(1, b's.proto') + field(4, e) + field(4, r)))
    broker = PluginBroker(
        config={'formats': [{'topic': 't', 'format': 'protobuf', 'schema': str(schema), 'message': 'R'}]}
    )
    client = broker.add_client('c', 't?get:.d[-1].t&.d[-1].t>10')
    for values in [5, 12], [13, 7, 6], [11], []:
        broker.publisher.publish('t', b''.join(field(1, field(1, t)) for t in values), qos=1)
    assert payloads(client) == ['12', '11']


def test_a_negative_index_in_sparkplug():
    broker = PluginBroker(config={'formats': [{'topic': 'spBv1.0/#', 'format': 'sparkplug'}]})
    client = broker.add_client('c', 'spBv1.0/%23?get:.metrics.w[-1]&.metrics.w[-1]>10')
    for kind, values in ('NBIRTH', [5, 12]), ('NDATA', [13, 7, 6]), ('NDATA', [11]):
        metric = field(1, b'w') + field(4, 26) + field(16, bytes(values))  # a UInt8Array
        broker.publisher.publish(f'spBv1.0/g/{kind}/n', field(1, 1) + field(2, metric), qos=1)
    assert payloads(client) == ['12', '11']


# ---- arrays in User Properties ----


def send(broker, name, *values, topic='t'):
    """A message whose payload is `name`, with these values of the User Property f."""
    broker.publisher.publish(topic, name.encode(), qos=1, properties=[('f', value) for value in values])


VALUES = {
    'both': ['["title","price"]'],
    'other': ['["subtitle",null]'],
    'word': ['title'],
    'empty': ['[]'],
    'repeated': ['z', '["pr\\u0069ce"]', '[7]'],
    'numbers': ['[1, 7.0]'],
    'words': ['y', 'z'],
    'earlier': ['["price"]', 'z'],
    'missing': [],
    'no JSON': ['[title]'],
}
ON_PROPERTIES = {
    "sql:f[*] = 'title'": ['both', 'word'],
    "sql:f[*] = 'price'": ['both', 'repeated', 'earlier'],
    "sql:f[*] NOT IN ('title')": ['other', 'empty', 'repeated', 'numbers', 'words', 'earlier', 'no JSON'],
    "sql:f[*] LIKE 'sub%'": ['other'],
    "sql:f[*] ENDSWITH 'rice'": ['both', 'repeated', 'earlier'],
    'sql:f[*] > 5': ['repeated', 'numbers'],
    'sql:f[*] NOT IN (2, 3)': ['empty', 'numbers'],
    "sql:f[*] = '[]'": ['empty'],
    'sql:f CONTAINS \'"title"\'': ['both'],
    "sql:f = 'title'": ['word'],
    'f=title': ['word'],
    'f!=title': ['both', 'other', 'empty', 'repeated', 'numbers', 'words', 'earlier', 'no JSON'],
    'f=[7]': ['repeated'],
    'f>5': [],
    'tag:title': ['word'],
}


@pytest.mark.parametrize('config', [None, {'indexed': ['t']}], ids=['plain', 'indexed'])
def test_only_sql_with_a_star_reads_the_elements(config):
    broker = PluginBroker('plugin_opt_tag_key f\n', config)
    clients = {text: broker.add_client(f'c{n}', f't?{text}') for n, text in enumerate(ON_PROPERTIES)}
    broker.wait(1)
    for name, values in VALUES.items():
        send(broker, name, *values)
    assert {text: payloads(client) for text, client in clients.items()} == ON_PROPERTIES


def test_an_alarm_follows_the_elements():
    broker = PluginBroker()
    client = broker.add_client('c', 't?becomes&sql:f[*] > 5')
    for values in '[1,7]', '[8]', '[1,"x"]', '[9]', '["x"]', '[10]', '[]', '[11]':
        send(broker, values, values)
    assert payloads(client) == ['[1,7]', '[9]', '[11]']


def test_a_rule_compares_whole_strings_beside_a_filter_with_its_text():
    rules = [{'name': access, 'topic': access, access: "f[*] = 'open'"} for access in ('read', 'write')]
    broker = PluginBroker(config={'rules': rules})
    clients = [broker.add_client('all', '#'), broker.add_client('filtered', "%23?sql:f[*] = 'open'")]
    for topic in 'read', 'write':
        send(broker, f'{topic} word', 'open', topic=topic)
        send(broker, f'{topic} array', '["open","secret"]', topic=topic)
    assert [payloads(client) for client in clients] == [['read word', 'write word']] * 2


def test_beyond_the_limit_only_an_earlier_match_or_a_whole_text_counts():
    broker = PluginBroker('max_packet_size 10000000\n')
    zeros = json.dumps([0] * 32000, separators=(',', ':'))
    texts = ["sql:f[*] = 'first'", "sql:f[*] = 'whole'", "sql:f[*] = 'last'"]
    clients = [broker.add_client(f'c{n}', f't?{text}') for n, text in enumerate(texts)]
    send(broker, 'long', '["first"]', *[zeros] * 125, '["last"]', 'whole')
    assert [payloads(client) for client in clients] == [['long'], ['long'], []]
    broker.wait(1)
    assert 'the list is too long' in broker.new_log()


def test_key_value_with_a_star_gets_the_sql_form_at_once():
    broker = PluginBroker()
    client = broker.add_client('c', '$SYS/broker/subscription-filter/notes/c', 't?f[*]=title')
    broker.settle()
    assert "write sql:f[*] = 'title'" in payloads(client)[0]
    assert "write sql:f[*] = 'title'" in broker.new_log()
