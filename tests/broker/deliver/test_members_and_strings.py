# SPDX-License-Identifier: BSD-3-Clause
"""The steps [] and [json] in a broker: in filters, options and rules. test_alarms_in_strings.py has the alarms."""

import json
from json import dumps

import mqtt
import pytest
from plugin_broker import CONTROL, PluginBroker
from proto_wire import f
from sparkplug_wire import FORMATS, metric, payload

PARTS = {'parts': {'fan': {'temp': 40, 'on': True}, 'pump': {'temp': 90, 'on': False}}}
DOORS = {'doors': {'front': 'shut', 'back': 'open'}}
PLAIN_LINES = [{'log': line} for line in ('started', '[INFO] started', '{"level":"err', '', 'nan')]


def log(**fields):
    return {'log': dumps(fields) + '\n'}


def publish(broker, documents, topic='t'):
    broker.publisher.publish(topic, *(dumps(document).encode() for document in documents))


def received(client):
    return [json.loads(message.payload) for message in client.messages()]


# Each filter, what it delivers, and what it holds back.
FILTERS = [
    ('.parts[].temp>80', [PARTS, {'parts': [{'temp': 90}]}], [{'parts': {}}, {'parts': {'temp': 90}}, {'parts': 90}]),
    ('sql:.parts[].temp > 90', [{'parts': {'': {'temp': 91}}}], [PARTS]),
    ('sql:ANY(.parts[].temp > 80 AND .parts[].on = FALSE)', [PARTS], []),
    ('sql:ANY(.parts[].temp > 80 AND .parts[].on = TRUE)', [], [PARTS]),
    ('sql:$payload[] > 20', [{'a': 3, 'b': 25}, [25]], [{'a': 3}, 25]),
    ('.doors[]!=open', [{'doors': {'front': 'shut'}}, {'doors': {}}], [DOORS, {}]),
    ("sql:ANY(.doors[] <> 'open')", [DOORS], [{'doors': {'back': 'open'}}]),
    ('.m[][].id=7', [{'m': {'a': [{'id': 1}], 'b': {'c': {'id': 7}}}}], [{'m': {'a': {'id': 7}}}]),
    (
        '.log[json].level=error',
        [log(level='error'), {'log': {'level': 'error'}}, {'log': '\ufeff {"level":"error"}\r\n'}],
        [log(level='info', msg='"level":"error"'), *PLAIN_LINES],
    ),
    ('sql:.log[json].http.ms > 2000', [log(http={'ms': 2000.5})], [log(http={'ms': 2000})]),
    ("sql:LOWER(.log[json].city) = 'zürich'", [log(city='ZÜRICH')], [log(city='Bern')]),
    ('.log[json].tags[*]=db', [log(tags=['net', 'db'])], [log(tags=['net'])]),
    ('.log[json].e[n:t].v>5', [log(e=[{'n': 't', 'v': 6}])], [log(e=[{'n': 'h', 'v': 6}])]),
    ('.r[*].log[json].n=1', [{'r': [*PLAIN_LINES, log(n=1)]}], [{'r': [*PLAIN_LINES, log(n=2)]}]),
    ('.log[json].body[json].n=1', [log(body=dumps({'n': 1})), log(body={'n': 1})], [log(body=dumps({'n': 2}))]),
    ('sql:$payload[json].n = 1', [dumps({'n': 1}), {'n': 1}], [dumps({'n': 2}), 'n']),
    ('sql:.log[json] IS NULL', [*PLAIN_LINES, {'log': 'null'}], [log(), {'log': '5'}]),
    ("sql:.log[json].level IS DISTINCT FROM 'debug'", PLAIN_LINES, [log(level='debug')]),
    # Without these steps, a path opens neither objects nor strings.
    ('[*].temp>30', [[{'temp': 40}]], [{'temp': 20, 'limits': {'temp': 40}}]),
    ('.doors[*]=open', [], [DOORS]),
    ('.a.*.b=1', [{'a': {'*': {'b': 1}}}], [{'a': {'x': {'b': 1}}}]),
    ('.log.level=error', [], [log(level='error')]),
]


@pytest.mark.parametrize('spelling, indexed', [('t/{i}?{text}', []), ('t/{i}?{text}', ['t/#']), ('?{text}/t/{i}', [])])
def test_filters_before_and_after_a_restart(spelling, indexed):
    broker = PluginBroker(config={'indexed': indexed})
    for i, (text, _, _) in enumerate(FILTERS):
        broker.add_client(f'c{i}', spelling.format(i=i, text=text))
    for _ in range(2):
        for i, (text, delivered, held_back) in enumerate(FILTERS):
            client = broker.add_client(f'c{i}')
            publish(broker, held_back + delivered, f't/{i}')
            assert received(client) == delivered, text
        broker.restart()


def test_properties_with_such_names_keep_their_meaning():
    broker = PluginBroker()
    client = broker.add_client('c', 't?a[]=1&json=2&b[json]=3')
    broker.publisher.ping(mqtt.publication('t', b'1', [('a[]', '1'), ('json', '2'), ('b[json]', '3')]))
    assert received(client) == [1]


def envelope(**fields):
    return {'m': dumps(fields), 'key': 'k7'}


def test_changed_per_and_get_read_inside_a_string():
    broker = PluginBroker()
    client = broker.add_client('c', 't?changed:.m[json].t&per:.m[json].id&get:.m[json].id,.m[json].t')
    readings = [{'id': 1, 't': 5}, {'id': 1, 't': 5}, {'id': 2, 't': 5}, {'id': 1, 't': 6}]
    publish(broker, [envelope(**reading, uptime=i) for i, reading in enumerate(readings)])
    assert received(client) == readings[1:]


def test_get_unwraps_a_string_and_takes_more_fields_than_a_filter_has_searches():
    broker = PluginBroker()
    fields = {f'f{i}': i for i in range(30)}
    whole = broker.add_client('whole', 't?get:.m[json],.key')
    single = broker.add_client('single', 't?get:' + ','.join(f'.m[json].{name}' for name in fields))
    publish(broker, [envelope(**fields, other=1)])
    assert received(whole) == [{'m': {**fields, 'other': 1}, 'key': 'k7'}]
    assert received(single) == [fields]


@pytest.mark.parametrize(
    'options, n',
    [
        ('get:.m[json].t', 0),
        ('changed:.m[json].t', 0),
        ('cooldown:1h&per:.m[json].id', 1),
        ('becomes&per:.m[json].id&.key=k7', 1),
    ],
)
def test_a_line_that_only_begins_like_json_bypasses_no_option(options, n):
    broker = PluginBroker()
    client = broker.add_client('c', 't?' + options)
    publish(broker, [{'m': '[INFO] started', 'key': 'k7'}] * 5)
    assert len(received(client)) == n


@pytest.mark.parametrize(
    'text, reason',
    [
        ('every:1m&mean:.m[json].t', 'cannot use [json]'),
        ('changed&except:.m[json].t', 'do not look inside strings'),
        ('every:1m&only:.m[json].t', 'do not look inside strings'),
        ('changed:.parts[].temp', '[] stands for several'),
        ('.a[json].b[json].c[json].d=1', 'at most twice'),
        ('.a[JSON].b=1', 'lower case'),
        ('sql:.errors = []', "'[]', with quotes"),
        ('&'.join(f'.m{i}[json].t=1' for i in range(17)), 'at most 16 searches'),
    ],
)
def test_refusals_give_their_reason(text, reason):
    answer = PluginBroker(CONTROL).control('testFilter', expression=text)
    assert not answer['valid']
    assert reason in answer['text']


def test_sparkplug_decodes_what_the_steps_need():
    broker = PluginBroker(config={'formats': FORMATS})
    topic = 'spBv1.0/g/NDATA/n'
    members = broker.add_client('members', topic + '?.metrics[]>80')
    inner = broker.add_client('inner', topic + '?.metrics.Job[json].state=failed')

    def job(state):
        return payload([f(2, f(1, b'Job') + f(4, 12) + f(15, dumps({'state': state}).encode()))])

    hot, cold = (payload([metric(0, 20, 'A'), metric(1, value, 'B')]) for value in (90, 70))
    broker.publisher.publish(topic, cold, hot, job('done'), job('failed'))
    assert [message.payload for message in members.messages()] == [hot]
    assert [message.payload for message in inner.messages()] == [job('failed')]


@pytest.mark.parametrize('step', ['[]', '[json]'])
def test_a_rule_refuses_the_step(step):
    broker = PluginBroker(config={'rules': [{'name': 'r', 'topic': 't', 'read': ".level = 'open'"}]})
    client = broker.add_client('c', 't')
    broker.write_config({'rules': [{'name': 'r', 'topic': 't', 'read': f".m{step}.level <> 'secret'"}]})
    broker.reload_files()
    assert f'a rule cannot use {step}' in broker.new_log()
    publish(broker, [{'m': {'level': 'a', 'b': {'level': 'a'}}}, {'level': 'open'}])
    assert received(client) == [{'level': 'open'}]
