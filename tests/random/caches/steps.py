# SPDX-License-Identifier: BSD-3-Clause
"""Draws histories that would meet a stale cache: most messages differ from the one before in a single respect, and
the settings, schemas and subscriptions change between them."""

import json
from random import Random

from proto_wire import f

MAX_PAYLOAD_BYTES = 4096
CLIENTS = ['c0', 'c1', 'c2', 'c3']
# A throttle's copy with QoS 0 is in doubt while its client is offline. If a subscription overlaps with that one, the
# broker's reuse of addresses can decide whether the copy is repeated, and two runs of one build would differ. So a
# client that goes offline has no filter that remembers (c0), or only its first subscriptions (c3). A kick during a
# delivery counts too, because its client is offline for the rest of that step's messages.
GOING_OFFLINE = ['c0', 'c3']
SUBSCRIBING = ['c0', 'c1', 'c2']

SCHEMA = '''
syntax = "proto2"; package t;
enum E { A = 0; B = 1; }
message S { optional string n = 1; optional int32 v = 2; }
message M {
  optional int32 v = 1; optional string s = 2; optional E e = 3; repeated S l = 4;
  optional int32 d = 5 [default = 7]; optional string pad = 9;
}
message N {
  optional sint32 w = 1; optional string v = 2; optional int32 e = 3;
  optional int32 d = 5 [default = 9]; optional string pad = 9;
}
'''
EDITS = [('', ''), ('default = 7', 'default = 3'), ('B = 1', 'C = 1'), ('int32 v = 1', 'sint32 v = 1')]


def protobuf(topic, message):
    return {'topic': topic, 'format': 'protobuf', 'schema': 'x.desc', 'message': message}


SPARKPLUG = {'topic': 'spBv1.0/#', 'format': 'sparkplug'}
FORMATS = [
    [],
    [SPARKPLUG],
    [protobuf('t/a/#', 't.M'), protobuf('t/b/#', 't.N'), SPARKPLUG],
    [protobuf('t/a/#', 't.N'), protobuf('t/b/#', 't.M'), SPARKPLUG],
    [protobuf('t/#', 't.M')],
]
RULES = [
    [],
    [{'name': 'r', 'topic': 't/#', 'read': '.v IS NULL OR .v <> 2'}],
    [{'name': 'r', 'topic': 't/a/#', 'write': '.d IS NULL OR .d > 3'}],
    [{'name': 'r', 'topic': 'spBv1.0/#', 'read': '.metrics.v IS NULL OR .metrics.v <> 2'}],
    [
        {'name': 'r', 'topic': 't/#', 'read': "k IS NULL OR k <> $username OR $username = 'c2'"},
        {'name': 'w', 'topic': 't/j/#', 'write': '.s IS NULL OR .v < 3'},
    ],
]
DEFAULT_FILTERS = [
    [],
    [{'name': 'd', 'for': "$username IN ('c0', 'c1')", 'topic': 't/#', 'filter': 'get:.v'}],
    [{'name': 'd', 'for': "$username = 'c2'", 'topic': 't/#', 'filter': 'changed:.v'}],
]

# fmt: off
TOPICS = ['t/a/1', 't/a/2', 't/b/1', 't/j/1', 't/j/2']
TOPIC_FILTERS = [
    't/#', 't/a/#', 't/a/1', 't/+/1', 't/+/+', 't/b/1', 't/j/+', '#', '+/a/1', '+/+/1', 't/a/1/#', 't/j/1', '+/+/+', 't/b/#',
]
STATELESS = [
    'get:.v', 'get:.', 'get:.s', 'get:.d', 'get:.v,.e', 'get:k', 'get:k,.v', 'get:$topic,.v', 'get:$payload', 'get:.l[n:a].v',
    '.v>1', '.v=1', '.v=3', '.s=a', '.e=B', '.d=7', 'k=c1', 'k=c2', '.l[1].v=2', 'sql:.v IS NULL',
    "sql:ANY(.l[*].n = 'a' AND .l[*].v > 1)", 'sql:AGE(.at) < 60 OR .v = 0',
]
REMEMBERING = [
    'changed', 'changed:.v', 'changed:.pad', 'changed:.v&by:2', 'changed&get:.v', 'changed&except:.pad', 'changed&except:.v',
    'every:5s', 'every:5s&get:.v', 'every:5s&get:.', 'every:5s&unless:.e', 'every:5s&partial', 'every:5s&mean:.v',
    'every:5s&max:.v&get:.v', 'every:5s&only:.v', 'every:5s&per:.s', 'spike:.v:1', 'spike:.v:1&every:5s&mean:.v',
    'becomes&.v>1', 'becomes&by:1&.v>1', 'becomes:3s&.v>1&get:.', 'becomes&partial&.v>1&.e=B',
    'becomes&per:.s&sql:.v > 1 OR .d = 7', 'silent:4s', 'silent:4s&get:.v', 'silent:4s&changed:.v',
]
METRIC_FILTERS = ['.metrics.v>1', '.metrics.w=2', 'get:.metrics.v', 'get:.', 'changed:.metrics.v', 'every:5s&get:.metrics']
# fmt: on
BROKEN = [b'', b'unavailable', b'{"v":', *(start + b' ' * MAX_PAYLOAD_BYTES for start in (b'{', b'[', b'x'))]


def draw_payloads(r):
    """The same values as Protobuf and as JSON. Long ones differ only in the middle, which no quick hash sees."""
    v, s, e = r.randrange(5), r.choice('ab'), r.randrange(2)
    elements = [(r.choice('ab'), r.randrange(4)) for _ in range(r.randrange(3))]
    pad = r.choice(['', '', 'p' * 700, 'p' * 699 + 'q'])
    fields = [field for field in (f(1, v), f(2, s.encode()), f(3, e)) if r.random() < 0.8]
    fields += [f(4, f(1, name.encode()) + f(2, value)) for name, value in elements]
    members = {'pad': pad, 'v': v, 's': s, 'e': 'AB'[e], 'l': [{'n': n, 'v': x} for n, x in elements], 'z': pad}
    return [
        f(9, pad.encode()) + b''.join(fields) + f(10, pad.encode()),
        json.dumps({name: value for name, value in members.items() if r.random() < 0.8}).encode(),
    ]


def draw_sparkplug(r):
    """A birth gives the two aliases to the names in either order, so equal DATA can mean something else."""
    device, verb = r.choice('12'), r.choice(['DBIRTH', 'DDATA', 'DDATA', 'DDATA', 'DDATA', 'DDEATH'])
    names = r.sample([b'v', b'w'], 2)
    definitions = [f(1, name) + f(4, 3) if verb == 'DBIRTH' else b'' for name in names]
    metrics = [f(2, definition + f(2, alias) + f(10, 1 + alias)) for alias, definition in enumerate(definitions)]
    return f'spBv1.0/g/{verb}/n/{device}', b''.join(metrics), [], False, 1


def as_suffix(topic_filter, text):
    return topic_filter.replace('#', '%23').replace('+', '%2B') + '?' + text


def spell(r, topic_filter, text):
    return f'?{text}/{topic_filter}' if r.random() < 0.25 else as_suffix(topic_filter, text)


class History:
    """Each step is the name of a method of Site in test_caches.py, and its arguments."""

    def __init__(self, seed):
        self.r = r = Random(seed)
        self.payloads = BROKEN + [payload for _ in range(7) for payload in draw_payloads(r)]
        self.stateless = r.sample(STATELESS, r.choice([2, 4, len(STATELESS)])) + ['get:.v']
        self.filters = self.stateless + r.sample(REMEMBERING, r.choice([2, 4, len(REMEMBERING)]))
        self.last = self.new_message()

    def filter_for(self, client):
        """c0 has many overlapping subscriptions, and is in GOING_OFFLINE."""
        return self.r.choice(self.stateless if client == 'c0' else self.filters)

    def new_message(self):
        r = self.r
        properties = r.choice([[], [('k', 'c1')], [('k', 'c2')]])
        return r.choice(TOPICS), r.choice(self.payloads), properties, r.random() < 0.15, r.choice([0, 1, 1])

    def message(self):
        if self.r.random() < 0.2:
            return draw_sparkplug(self.r)
        new = self.new_message()
        if self.r.random() < 0.6:
            changed = self.r.randrange(len(new) + 1)
            new = tuple(new[i] if i == changed else old for i, old in enumerate(self.last))
        self.last = new
        return new

    def configure(self):
        r = self.r
        config = {'formats': r.choice(FORMATS), 'rules': r.choice(RULES), 'subscriptions': r.choice(DEFAULT_FILTERS)}
        config['indexed'] = r.choice([[], ['#']])
        return 'configure', SCHEMA.replace(*r.choice(EDITS)), config

    def subscribe(self):
        r = self.r
        client, topic_filter = r.choice(SUBSCRIBING), r.choice(TOPIC_FILTERS)
        group = f'$share/{client}/' * (r.random() < 0.12)
        text = spell(r, topic_filter, self.filter_for(client)) if r.random() < 0.85 else topic_filter
        return 'subscribe', client, group + text, r.choice([0, 1, 1, 9])

    def change_the_get(self):
        """Only a client with more than eight filters has its choice of get: cached. The exact topic wins that choice."""
        r = self.r
        topic, again = self.last[0], ('publish', [self.last])
        for topic_filter in r.sample(TOPIC_FILTERS, 10):
            yield 'subscribe', 'c0', as_suffix(topic_filter, self.filter_for('c0')), 1
        yield from (again, ('subscribe', 'c0', as_suffix(topic, r.choice(STATELESS[:4])), 1), again)
        yield from (('kick_in_delivery', 'c0', topic), ('publish', [self.last] * 2))

    def step(self):
        r = self.r
        client = r.choice(CLIENTS)
        weighted = [
            (60, lambda: ('publish', [self.message() for _ in range(r.choice([1, 1, 2, 4]))])),
            (13, self.subscribe),
            (6, self.configure),
            (6, lambda: ('toggle', r.choice(GOING_OFFLINE))),
            (6, lambda: ('wait', r.choice([300, 1100, 3000, 6000]))),
            (4, lambda: ('unsubscribe', client, r.choice(TOPIC_FILTERS))),
            (2, lambda: ('kick', r.choice([client, 'c0']), r.choice(TOPIC_FILTERS))),
            (2, lambda: ('kick_in_delivery', r.choice(GOING_OFFLINE), r.choice(TOPIC_FILTERS))),
            (0.5, lambda: ('restart',)),
        ]
        return r.choices([draw for _, draw in weighted], [weight for weight, _ in weighted])[0]()

    def steps(self, n):
        r = self.r
        yield self.configure()
        crowded = r.choice(self.filters)
        for client in CLIENTS[1:]:
            yield 'subscribe', client, spell(r, 'spBv1.0/#', r.choice(METRIC_FILTERS)), 1
            yield 'subscribe', client, spell(r, '+/+/#', r.choice([crowded, 'every:5s', '.v=1', '.v=3'])), 1
        for client in 'c1', 'c2':  # one of the rules divides this group
            yield 'subscribe', client, '$share/pair/t/%23?sql:TRUE', 1
        for number in range(n):
            if number % 40 == 0:
                yield from self.change_the_get()
            yield self.step()
