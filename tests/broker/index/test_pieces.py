# SPDX-License-Identifier: BSD-3-Clause
"""Random filters on pieces of texts and on lists get the same messages with an index as without one. Their counters are equal
too, unless `unknown` is marked as inexact.

A lookup needs many different filters of one field and length, so each history has few fields, lengths and letters.
"""

import json
import random

import mqtt
import proto_wire
import pytest
from fleet import Fleet
from work_queue import seeds

N_FILTERS, N_MESSAGES = 200, 100
LETTERS = ['a', 'b', 'ab', 'A', 'é', '€', '😀', '1', '2', '.0', '_', '%', '"', '\\', ' ', "'"]
LONG = 'x' * 256  # the index compares no more of a piece
WORDS = ['a', 'b', 'ab', 'é', '', '1', '2', '1.0', '1e0', ' 1', 'true', '[1]', '😀', '-0', '0', '9007199254740993']
WORDS += [LONG + 'x', LONG + 'y']
NUMBERS = ['1', '2', '1.0', '0', '9007199254740993']
ODD_ELEMENTS = [*NUMBERS, '1e0', '-0.0', '9007199254740992', 'true', '[1]', '{}', '"\\ud800"']
FIELDS = ['.t', 'u', 'LOWER(.s)', 'UPPER(u)', '$payload', '.l', '.l[0]', '$topic[-1]', '.n', '.o[k:a].v']
LISTS = ['.m[*][*]', '.o[*].v', '[*]', '.o[*].w[*]']
SCHEMA = 'syntax = "proto3"; message M { string s = 1; optional string t = 2; repeated string l = 3; int32 n = 4; }'
PROTOBUF = {'topic': 't/#', 'format': 'protobuf', 'schema': 'm.desc', 'message': 'M'}


def quoted(text):
    return "'" + text.replace("'", "''").replace('%', '%25') + "'"


class History(random.Random):
    def __init__(self, seed):
        super().__init__(seed)
        self.letters = self.sample(LETTERS, self.choice([3, 5, 16]))
        self.lengths = self.choice([[1], [2], [1, 2, 3], [0, 1, 2, 3, 4]])
        self.fields = ['.s', '.s', *self.sample(FIELDS, 2)]
        self.lists = ['.l[*]', '.l[*]', self.choice(LISTS)]

    def text(self, n_letters):
        return ''.join(self.choices(self.letters, k=n_letters))

    # ---- filters ----

    def piece(self):
        if self.random() < 0.04:
            return self.choice([LONG, LONG + 'x', LONG + 'y', 'a' + LONG])
        return self.text(self.choice(self.lengths))

    def literal(self):
        return quoted(self.choice(WORDS)) if self.random() < 0.7 else self.choice(NUMBERS)

    def comparison(self):
        field, elements, literal = self.choice(self.fields), self.choice(self.lists), self.literal()
        no = self.choice(['', '', '', '', 'NOT '])
        piece = quoted(self.piece())
        pattern = ''.join(self.choice(['%', '%', '_', self.piece(), self.piece()]) for _ in range(self.randint(1, 4)))
        escape = self.choice(['', '', " ESCAPE 'b'"])
        literals = ', '.join(self.literal() for _ in range(self.randint(1, 4)))
        # fmt: off
        for_the_index = [
            f'{field} {no}CONTAINS {piece}', f'{field} CONTAINS {piece}', f'{field} {no}ENDSWITH {piece}',
            f'{field} {no}LIKE {quoted(pattern)}{escape}', f'{elements} = {literal}', f'{literal} = {elements}',
            f'{elements} {no}IN ({literals})',
        ]
        others = [
            f'{field} STARTSWITH {piece}', f'{field} = {literal}', '.n > 1', '.n <> 2', f'{elements} <> {literal}',
            f'{elements} = .n', f'{elements} > 1', f'{elements} IS NULL', f'{elements} CONTAINS {piece}',
            f'ANY({elements} = {literal})', f'ANY({elements} = 1 AND {field} CONTAINS {piece})',
        ]
        # fmt: on
        return self.choice(for_the_index if self.random() < 0.75 else others)

    def condition(self, depth):
        draw = self.random()
        if depth == 0 or draw < 0.45:
            return self.comparison()
        if draw < 0.88:
            operands = [self.condition(depth - 1) for _ in range(self.choice([2, 2, 3, 5]))]
            return '(' + self.choice([' AND ', ' OR ']).join(operands) + ')'
        around = self.choice(['NOT ({})', 'NOT (NOT ({}))', '({}) IS TRUE', '({}) IS NOT FALSE', '({}) IS UNKNOWN'])
        return around.format(self.condition(depth - 1))

    def clause(self):
        return self.choice([*self.lists, 'u']) + self.choice(['=', '=', '!=']) + self.choice(WORDS).replace('[', '%5B')

    def expression(self):
        if self.random() < 0.15:
            return '&'.join(self.clause() for _ in range(self.choice([1, 1, 2])))
        return 'sql:' + self.condition(self.choice([0, 1, 2]))

    # ---- messages ----

    def value(self):
        odd = [self.text(40), self.text(2000), 'a' + LONG + self.choice(['', 'x', 'y']), self.choice(WORDS)]
        return self.text(self.randrange(8)) if self.random() < 0.7 else self.choice(odd)

    def string(self, text):
        if text.isascii() and self.random() < 0.2:
            return json.dumps(text).replace('a', '\\u0061')
        return json.dumps(text, ensure_ascii=self.random() < 0.5)

    def element(self):
        if self.random() < 0.03:
            return 'null'
        return self.string(self.choice(WORDS)) if self.random() < 0.5 else self.choice(ODD_ELEMENTS)

    def array(self, element, n=None):
        n = self.choice([0, 1, 1, 2, 2, 3, 5]) if n is None else n
        return '[' + ','.join([element()] * n if self.random() < 0.2 else [element() for _ in range(n)]) + ']'

    def record(self):
        values = f',"v":{self.element()}' * self.choice([0, 1, 1, 1, 2])
        return f'{{"k":"a"{values},"w":{self.array(self.element)}}}'

    def as_json(self):
        members = {
            's': self.string(self.value()),
            't': self.choice([self.string(self.value()), self.element()]),
            'n': self.element(),
            'l': self.array(self.element, self.choice([None] * 30 + [256, 257])),
            'm': self.array(lambda: self.array(self.element)),
            'o': self.array(self.record),
        }
        if self.random() < 0.1:
            members['l'] = self.element()
        whole = '{' + ','.join(f'"{name}":{value}' for name, value in members.items() if self.random() < 0.85) + '}'
        odd = [self.array(self.element), self.value(), whole[:-1], '', whole[:-1] + ',"s":"ab","l":[1]}']
        return (whole if self.random() < 0.75 else self.choice(odd)).encode()

    def as_protobuf(self):
        texts = [
            (1, self.value()),
            (2, self.value()),
            *((3, word) for word in self.choices(WORDS, k=self.randrange(4))),
        ]
        fields = [proto_wire.f(number, text.encode()) for number, text in texts] + [proto_wire.f(4, self.randrange(3))]
        broken_end = b'\x0a' if self.random() < 0.05 else b''
        return b''.join(field for field in fields if self.random() < 0.85) + broken_end

    def message(self, number, is_protobuf):
        properties = [('i', str(number)), *(('u', self.value()) for _ in range(self.choice([0, 1, 1, 1, 1, 2])))]
        payload = self.as_protobuf() if is_protobuf else self.as_json()
        return mqtt.publication('t/' + self.text(self.randrange(5)), payload, properties)


def play(indexed, is_protobuf, expressions, messages):
    """For each expression that is accepted: the numbers of its messages, and its row of listFilters."""
    settings = {'formats': [PROTOBUF]} if is_protobuf else {}
    files = {'m.desc': proto_wire.compiled(SCHEMA)} if is_protobuf else {}
    with Fleet(indexed=indexed, settings=settings, files=files) as fleet:
        clients = [fleet.worker(f'c{k}', expiry_s=0) for k in range(len(expressions))]
        for client, expression in zip(clients, expressions):
            client.ask(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription(['t/%23?' + expression])), mqtt.SUBACK)
        fleet.publisher.ping(b''.join(messages))
        rows = {name: row for (name, _), row in fleet.rows().items()}
        return {
            expression: ([int(message.properties[b'i']) for message in client.messages()], rows[client.name])
            for client, expression in zip(clients, expressions)
            if client.name in rows
        }


@pytest.mark.history
@pytest.mark.parametrize('seed', seeds(2))
@pytest.mark.parametrize('payloads', ['json', 'protobuf'])
def test_the_index_changes_no_delivery(payloads, seed):
    history, is_protobuf = History(f'{payloads} {seed}'), payloads == 'protobuf'
    expressions = [history.expression() for _ in range(N_FILTERS)]
    messages = [history.message(number, is_protobuf) for number in range(N_MESSAGES)]
    wanted = play([], is_protobuf, expressions, messages)
    found = play(['t/#'], is_protobuf, expressions, messages)
    assert found.keys() == wanted.keys()
    for expression, (numbers, row) in found.items():
        wanted_numbers, wanted_row = wanted[expression]
        assert (numbers, row['dropped'], row['indexed']) == (wanted_numbers, wanted_row['dropped'], True), expression
        surplus = row['unknown'] - wanted_row['unknown']
        assert surplus == 0 or (surplus > 0 and row.get('unknownInexact')), expression
    assert len(found) > N_FILTERS / 2 and sum(len(numbers) for numbers, _ in found.values()) > 5 * N_MESSAGES
