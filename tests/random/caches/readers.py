# SPDX-License-Identifier: BSD-3-Clause
"""Draws histories in which the readers of binary payloads come and go, so that each message gets another excerpt.
Some payloads are damaged, repeat a field, or are near the limit as JSON."""

from random import Random

from proto_wire import SCHEMA, f, nested
from steps import CLIENTS, MAX_PAYLOAD_BYTES, SPARKPLUG, protobuf, spell

# fmt: off
PROTOBUF_PATHS = [
    '.count', '.mode', '.a', '.c.count', '.sub', '.sub.count', '.sub.sub.level', '.many', '.many[0]', '.many[1].count',
    '.many[id:1].count', '.many[*].count', '.many[*].list[*]', '.many[0][id:1].count', '.sub[id:1].count', '[id:1].count',
    '.sub[*].count', '[*].count', '.list[0]', '.tags.a', '.at', '.object.a', '.extra.boxed', '.extra.by_id[id:1].count',
    '.cuont', '.boxed', '.many.count',
]
SPARKPLUG_PATHS = [
    '.metrics.v', '.metrics.w', '.metrics.temp', '.metrics.w.v', '.metrics.ä', '.metrics[v:1].w', '.metrics.v[*]', '[v:1].w',
    '.metrics', '.count', '.quality.v', '.history[*].value', '.metrics.tmep', '.temp',
]
CONDITIONS = ['{} > 0', '{} <> 2', '{} IS NULL', '{} IS NOT NULL', "{} CONTAINS 'id'", "{} STARTSWITH '1'"]
OPTIONS = [
    'get:.', 'get:.', 'get:{}', 'get:{},.id', 'changed:{}', 'changed&except:{}', 'becomes', 'becomes&partial',
    'every:5s&only:{}', 'every:5s&partial', 'every:5s&get:.',
]
# fmt: on
METRICS = [b'v', b'w', b'temp', 'ä'.encode(), b'q"']


class Readers:
    """Each step is the name of a method of Site in test_caches.py, and its arguments."""

    def __init__(self, seed):
        self.r = Random(seed)
        self.is_sparkplug = seed % 3 == 0
        self.paths = SPARKPLUG_PATHS if self.is_sparkplug else PROTOBUF_PATHS
        self.topic_filter = 'spBv1.0/#' if self.is_sparkplug else 't/#'
        self.last = self.new_message()

    def some(self, *fields):
        return b''.join(field * self.r.choices([0, 1, 2], [40, 60, 0.3])[0] for field in fields)

    def text(self):
        """As JSON, each of these bytes takes six."""
        return b'\1' * (MAX_PAYLOAD_BYTES // 6 - self.r.randrange(250)) if self.r.random() < 0.1 else b'a'

    def report(self, depth):
        r = self.r
        own = self.some(*(f(number, r.randrange(3)) for number in (2, 4, 5, 10, 14)), f(3, r.random()))
        if depth == 0:
            return own
        inner = [self.report(r.randrange(depth)) for _ in range(5)]
        extra = self.some(f(1, f(1, 7) + f(2, inner[0])), f(2, f(1, 1)), f(4, self.text()))
        return own + self.some(
            f(7, f(1, b'a') + f(2, r.randrange(3))),
            r.choice([f(8, 1), f(19, inner[1])]) + f(9, 1) * (r.random() < 0.03),
            f(11, inner[2] if r.random() < 0.98 else nested(64)),
            f(12, f(1, r.randrange(3))),
            f(13, f(1, f(1, b'a') + f(2, f(3, b'1')))),
            f(17, inner[3]) + f(17, inner[4]),
            f(18, extra),
        )

    def metrics(self, has_names, depth):
        r = self.r
        payload = b''
        for alias in [*range(len(METRICS)), *[r.randrange(2)] * (r.random() < 0.1)]:
            values = [(3, f(10, r.randrange(3)))] * 4
            values += [(9, f(12, r.random())), (12, f(15, self.text())), (23, f(16, b'\1\0'))]
            kind, value = (19, f(18, self.metrics(True, 0))) if r.random() < 0.2 * depth else r.choice(values)
            flag = r.choice([b''] * 30 + [f(5, 1), f(7, 1), f(9, f(1, b'Quality') + f(2, f(3, 0)))])
            payload += f(2, f(1, METRICS[alias]) * has_names + f(2, alias) + f(4, kind) + value + flag)
        return payload

    def new_message(self):
        """There are many topics, because a topic gets no excerpts for a while after one was in vain."""
        r = self.r
        if self.is_sparkplug:
            verb = r.choice(['NBIRTH'] * 3 + ['NDATA'] * 10 + ['NCMD', 'NDEATH'])
            topic = f'spBv1.0/g/{verb}/{r.randrange(20)}'
            payload = bytearray(self.metrics(verb == 'NBIRTH' or r.random() < 0.7, 1))
        else:
            topic, payload = f't/{r.randrange(100)}', bytearray(self.report(2))
        if payload and r.random() < 0.1:
            payload[r.randrange(len(payload))] = r.randrange(256)
        return topic, bytes(payload), [], r.random() < 0.02, 1

    def condition(self):
        return self.r.choice(CONDITIONS).format(self.r.choice(self.paths))

    def subscription(self):
        r = self.r
        option = r.choice(OPTIONS).format(r.choice(self.paths).replace('*', '0')) + '&'
        return spell(r, self.topic_filter, option * (r.random() < 0.4) + 'sql:' + self.condition())

    def configure(self):
        r = self.r
        condition = '{0} IS NULL OR {0} <> 2'.format(r.choice([path for path in self.paths if '*' not in path]))
        rule = {'name': 'r', 'topic': self.topic_filter, r.choice(['read', 'write']): condition}
        config = {'formats': [protobuf('t/#', 't.M'), SPARKPLUG], 'rules': r.choice([[], [rule]])}
        return 'configure', SCHEMA, config | {'indexed': r.choice([[], [], ['#']])}

    def steps(self, n):
        r = self.r
        for number in range(n // 5):
            if number % 10 == 0:
                yield self.configure()
            yield 'replace', r.choice(CLIENTS), [self.subscription()] * (r.random() < 0.75)
            yield 'publish', [self.last]  # its excerpt was made for other readers
            for _ in range(2):
                self.last = self.new_message()
                yield 'publish', [self.new_message() for _ in range(3)] + [self.last]
            yield 'wait', 3000
