# SPDX-License-Identifier: BSD-3-Clause
"""An operator goes back to 1.5.0, and forward again. That version skips the lines with what alarms have learnt."""

from collections.abc import Iterator

import builds
from broker_histories import RECOMMENDED
from builds import Build
from on_brokers import History, Step

VERSION_1_5_0 = '92079e5d'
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


def faults(new: Build) -> Iterator[str]:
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
