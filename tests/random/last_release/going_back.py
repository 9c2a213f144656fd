# SPDX-License-Identifier: BSD-3-Clause
"""An operator goes back, and forward again. 1.5.0 skips the lines with what alarms have learnt. 1.10.0 has other names for
share groups, and no $correlation_data. 1.12.0 lacks some forms of SQL, 1.13.0 Protobuf, and 1.14.0 prefixes.
1.20.0 skips the names of queued Sparkplug messages."""

import json
from collections.abc import Iterator
from itertools import product

import builds
from broker_histories import PLAIN, RECOMMENDED
from builds import Build
from on_brokers import History, Step
from process import STORES
from sparkplug_wire import FORMATS, birth, metric, payload

VERSION_1_5_0, VERSION_1_10_0, VERSION_1_12_0, VERSION_1_13_0 = '92079e5d', 'd16ed0f4', '0792dba8', '273adec9'
VERSION_1_14_0, VERSION_1_20_0 = 'e507a085', '0331fa9f'
SUBSCRIPTIONS = [
    'washer?becomes&skip:first&$payload<5',
    'motor?becomes&partial&.t>80&.mode=run',
    'freezer?silent:10s',
    'tank?silent:10s&changed',
    'door?becomes:10s&sql:.a = 1 OR .b = 1',
]
LEARN: list[Step] = [
    ('subscribe', 'c', SUBSCRIPTIONS),
    ('publish', 'washer', b'900'),
    ('publish', 'motor', b'{"mode":"run"}'),
    ('publish', 'freezer', b'-18'),
    ('publish', 'tank', b'7'),
    ('publish', 'door', b'{"a":1}'),
]
END: list[Step] = [('connect', 'c'), ('wait', 11_000)]


def faults_of_alarms(new: Build) -> Iterator[str]:
    old = builds.build(VERSION_1_5_0)
    back, forward = ('restart', old.plugin), ('restart', new.plugin)
    rows: list[tuple[str, list[Step], set[str]]] = [
        ('1.5.0 keeps filters, watchdogs and waits', [back, ('publish', 'washer', b'800')], {'-18', '7', '{"a":1}'}),
        (
            'the memory serves one start only: 1.5.0 has seen the motor stop',
            [
                back,
                ('publish', 'motor', b'{"mode":"off"}'),
                forward,
                ('publish', 'motor', b'{"t":90}'),
                ('publish', 'washer', b'2'),
            ],
            {'-18', '7', '{"a":1}'},
        ),
        (
            'without 1.5.0 in between, it is used',
            [forward, ('publish', 'motor', b'{"t":90}'), ('publish', 'washer', b'2')],
            {'-18', '7', '{"a":1}', '{"t":90}', '2'},
        ),
        (
            'a wait that 1.5.0 has saved gets the results of its message',
            [back, forward, ('publish', 'door', b'{"a":0}')],
            {'-18', '7'},
        ),
    ]
    for name, steps, expected in rows:
        granted, *alarms = History(RECOMMENDED, LEARN + steps + END).result(new).split(' | ')
        if granted != f'{len(SUBSCRIPTIONS)} times granted 1' or sorted(alarms) != sorted(expected):
            yield f'{name}: {granted}, and then {alarms}'


def faults_of_filters(new: Build) -> Iterator[str]:
    back, forward = ('restart', builds.build(VERSION_1_10_0).plugin), ('restart', new.plugin)
    members: list[Step] = [('subscribe', 'c', ['$share/g/t?n>0&n<9']), ('subscribe', 'd', ['$share/g/t?n<9&n>0'])]
    job: list[Step] = [('connect', 'c'), ('connect', 'd'), ('publish', 't', b'job')]
    deferred: list[Step] = [
        ('subscribe', 'c', ['$share/g/t?every:1h&n<9&n>0']),
        ('publish', 't', b'first'),
        ('publish', 't', b'deferred'),
    ]
    due: list[Step] = [('connect', 'c'), ('wait', 3_600_000)]
    rows: list[tuple[str, list[Step], str]] = [
        ('1.10.0 splits the group', [*members, back, *job], '2 times granted 1 | 2 times job'),
        ('the upgrade joins it', [back, *members, forward, *job], '2 times granted 1 | job'),
        ('1.10.0 finds a deferred message', [*deferred, back, *due], 'granted 1 | first | deferred'),
        ('the upgrade finds one', [back, *deferred, forward, *due], 'granted 1 | first | deferred'),
        (
            '1.10.0 delivers nothing for $correlation_data',
            [('subscribe', 'c', ['t?$correlation_data=a']), back, *job],
            'granted 1',
        ),
    ]
    for name, steps, expected in rows:
        if (result := History(PLAIN._replace(store='sqlite'), steps).result(new)) != expected:
            yield f'{name}: {result}'


def faults_of_sql(new: Build) -> Iterator[str]:
    back, forward = ('restart', builds.build(VERSION_1_12_0).plugin), ('restart', new.plugin)
    conditions = [
        'AGE(.t) > 60',
        ".t < '2020-01-01'",
        'FLOOR(.t) = 5',
        '."" IS NULL',
        'ANY(.d[*] = 1) IS NULL',
        '.t = 5',
    ]
    subscribe: Step = ('subscribe', 'c', [f'{i}?sql:{condition}' for i, condition in enumerate(conditions)])
    publish: list[Step] = [('publish', str(i), b'{"t":5}') for i in range(len(conditions))]
    rows: list[tuple[str, list[Step], str]] = [
        ('a restart keeps all filters', [forward], f'{len(conditions)} times '),
        ('1.12.0 keeps only the one that it knows', [back], ''),
        ('the upgrade does not restore the others', [back, forward], ''),
    ]
    for name, restarts, how_often in rows:
        result = History(PLAIN._replace(store='sqlite'), [subscribe, *restarts, ('connect', 'c'), *publish]).result(new)
        if result != f'{len(conditions)} times granted 1 | {how_often}{{"t":5}}':
            yield f'{name}: {result}'


def faults_of_protobuf(new: Build) -> Iterator[str]:
    back, forward = ('restart', builds.build(VERSION_1_13_0).plugin), ('restart', new.plugin)
    # syntax = "proto3"; message M { int32 n = 4; }. The payload " 5" then has n = 53, and " 9" has n = 57.
    schema = bytes.fromhex('0a210a07782e70726f746f220e0a014d12090a016e180420012805620670726f746f33')
    entry = {'topic': '+', 'format': 'protobuf', 'schema': 'x.desc', 'message': 'M'}
    rules = [{'name': 'small', 'topic': 'ruled', 'read': '.n IS NULL OR .n < 55'}]
    add: Step = ('write', 'config.json', json.dumps({'rules': rules, 'formats': [entry]}).encode())
    remove: Step = ('write', 'config.json', json.dumps({'rules': rules}).encode())
    subscribe: Step = ('subscribe', 'c', ['compared?.n=53', 'value?get:.n', 'ruled'])
    publish: list[Step] = [('publish', 'compared', b' 5'), ('publish', 'value', b' 5'), ('publish', 'ruled', b' 9')]

    def result(*steps: Step) -> str:
        history = [('write', 'x.desc', schema), add, forward, subscribe, *steps, ('connect', 'c'), *publish]
        try:
            return History(PLAIN._replace(config_file={}), history).result(new).removeprefix('3 times granted 1 | ')
        except ChildProcessError as error:
            return 'no start' if 'format 1' in str(error) else str(error)

    for name, found, expected in [
        ('1.13.0 refuses the entry', result(back), 'no start'),
        ('without it, all fields are missing', result(remove, back), ' 9'),
        ('the upgrade finds the subscriptions', result(remove, back, add, forward), ' 5 | 53'),
    ]:
        if found != expected:
            yield f'{name}: {found}'


def faults_of_prefixes(new: Build) -> Iterator[str]:
    old = builds.build(VERSION_1_14_0).plugin
    back, forward = ('restart', old), ('restart', new.plugin)
    without: Step = ('subscribe', 'c', ['plain', 'last?$payload=yes'])
    first: Step = ('subscribe', 'c', ['?$payload=yes/plain', '?get:.v/first'])
    ended: list[Step] = [('unsubscribe', 'c', text) for text in first[2]]
    publish: list[Step] = [
        ('publish', 'plain', b'yes'),
        ('publish', 'plain', b'other'),
        ('publish', 'last', b'no'),
        ('publish', 'first', b'{"v":7}'),
        ('publish', 'last', b'yes'),
    ]
    rows: list[tuple[str, list[Step], str]] = [
        ('1.14.0 starts if there is no prefix', [without, back], '2 times granted 1 | yes | other | yes'),
        (
            'it refuses a prefix, and loses nothing',
            [without, first, ('fail_with', old, 'it has version 4')],
            '4 times granted 1 | 2 times yes | other | 7 | yes',
        ),
        (
            'it starts after the last UNSUBSCRIBE and a restart',
            [without, first, *ended, forward, back],
            '4 times granted 1 | yes | other | yes',
        ),
        (
            'after the upgrade, a client adds prefixes',
            [back, without, forward, without, first, forward],
            '6 times granted 1 | 2 times yes | other | 7 | yes',
        ),
    ]
    for (name, steps, expected), store in product(rows, STORES):
        try:
            result = History(PLAIN._replace(store=store), [*steps, ('connect', 'c'), *publish]).result(new)
        except ChildProcessError as error:
            result = str(error)
        if result != expected:
            yield f'{name}, with {store}: {result}'


def faults_of_names(new: Build) -> Iterator[str]:
    back, forward = ('restart', builds.build(VERSION_1_20_0).plugin), ('restart', new.plugin)
    data = payload([metric(0, 5)], timestamp=7)
    queue: list[Step] = [
        ('subscribe', 'c', ['spBv1.0/g/NDATA/n?get:.metrics', '?silent:10s&get:.metrics.Temp/spBv1.0/g/NDATA/+']),
        ('leave', 'c'),
        ('publish', 'spBv1.0/g/NBIRTH/n', birth(['Temp'])),
        ('publish', 'spBv1.0/g/NDATA/n', data),
    ]
    rows: list[tuple[str, list[Step], str]] = [
        ('a restart keeps the names', [forward], '{"Temp":5}'),
        ('1.20.0 starts without them, and keeps the watchdog', [back], data.decode()),
        ('they do not return with the upgrade', [back, forward], data.decode()),
    ]
    for name, restarts, expected in rows:
        result = History(PLAIN._replace(config_file={'formats': FORMATS}), [*queue, *restarts, *END]).result(new)
        if result != f'2 times granted 1 | {expected} | 5':
            yield f'{name}: {result!r}'


def faults(new: Build) -> Iterator[str]:
    yield from faults_of_alarms(new)
    yield from faults_of_filters(new)
    yield from faults_of_sql(new)
    yield from faults_of_protobuf(new)
    yield from faults_of_prefixes(new)
    yield from faults_of_names(new)
