# SPDX-License-Identifier: BSD-3-Clause
"""Random histories of a site: its alarms with `resolve`, the pagers that subscribe to them, and what happens to both."""

import json
from dataclasses import dataclass, replace
from enum import Enum
from random import Random
from typing import Any, Iterator, NamedTuple

TIME_S = 10  # of waits and watchdogs
STRIDE_S = 4  # the clocks move this far at a time, so they never stop where a timer ends
VALUES = [0, 0, 0, 12, 18, 25, 25]  # none is a threshold, or the edge of a band
SMALL_QUEUE = 8
N_DEVICES = 3  # for each alarm. Device 0 retains its reports


class Says(Enum):
    READING, NULL, UNAVAILABLE, WILL, HEALTHY_WILL, RETIREMENT = range(6)
    OTHER_KIND = 6  # another sensor on the topic sends healthy values, but no stamp
    NEW_FIRMWARE = 7  # a healthy report with a new field


@dataclass(frozen=True)
class Report:
    topic: str
    says: Says = Says.READING
    t: int = 0
    u: int = 0
    sensor: int = 0
    qos: int = 0
    stamp: int = 0  # most reports have 0, so two faults can have equal payloads
    lists_faults: bool = False  # it has an array of faults, but only while t is too high

    @property
    def is_will(self) -> bool:
        return self.says in (Says.WILL, Says.HEALTHY_WILL)

    @property
    def retain(self) -> bool:
        return (
            self.says is Says.RETIREMENT
            or self.topic.endswith('/0')
            and not self.is_will
            and self.says is not Says.OTHER_KIND
        )

    @property
    def payload(self) -> bytes:
        words = {Says.UNAVAILABLE: b'unavailable', Says.WILL: b'offline', Says.RETIREMENT: b''}
        t, u = {Says.NULL: (None, None), Says.HEALTHY_WILL: (0, 0)}.get(self.says, (self.t, self.u))
        fields: dict[str, object] = {'id': self.sensor, 't': t, 'u': u, 'stamp': self.stamp} | (
            {'note': self.note} if self.note else {}
        )
        if self.lists_faults:
            fields = {'stamp': self.stamp} | ({'faults': [1]} if self.t > 10 else {})
        if self.says is Says.NEW_FIRMWARE:
            fields = {'stamp': self.stamp, 'firmware': 2}
        if self.says is Says.OTHER_KIND:
            fields = {'id': self.sensor, 't': 0, 'u': 0}
        return words.get(self.says, json.dumps(fields).encode())

    @property
    def note(self) -> int:
        """A field that only some reports have."""
        return self.u if self.says is Says.READING else 0

    def __str__(self) -> str:
        return f'{self.topic} {self.payload.decode()} QoS {self.qos}' + ' will' * self.is_will


@dataclass(frozen=True)
class Alarm:
    name: str
    tree: str = ''  # the first level of its topics, if it shares those of another alarm. Otherwise that is its name
    is_watchdog: bool = False
    time_s: int = 0
    fields: str = 't'  # the condition holds if one of these is above the limit. With `silent`, it belongs to `while`
    limit: int = 10
    band: int = 0
    has_per: bool = False
    is_prefix: bool = False
    gets_note: bool = False
    has_where: bool = False  # it selects the messages with a stamp
    reads_faults: bool = False  # in place of t
    oddities: tuple[Says, ...] = ()  # what its devices send besides readings

    @property
    def level(self) -> str:
        return self.tree or self.name

    def ignores(self, report: Report) -> bool:
        return self.has_where and report.says in (Says.UNAVAILABLE, Says.WILL, Says.OTHER_KIND)

    def true_branches(self, report: Report) -> set[str]:
        return {name for name in self.fields if report.says is Says.READING and getattr(report, name) > self.limit}

    def is_healthy(self, report: Report) -> bool:
        if report.says is Says.NEW_FIRMWARE:
            return self.has_where
        return report.says is Says.READING and all(
            getattr(report, name) <= self.limit - self.band for name in self.fields
        )

    def payload_of(self, report: Report) -> bytes:
        """In a start or an end."""
        if self.gets_note and report.says is not Says.RETIREMENT:
            return json.dumps(report.note or None).encode()
        return report.payload

    def __str__(self) -> str:
        parts = [('silent' if self.is_watchdog else 'becomes') + f':{self.time_s}s' * bool(self.time_s), 'resolve']
        parts += [f'by:{self.band}'] * bool(self.band) + ['per:.id'] * self.has_per + ['get:.note'] * self.gets_note
        parts += ['where:.stamp>=0'] * self.has_where
        if self.reads_faults:
            parts += ['.faults[*]=1']
        elif self.fields:
            parts += ['while'] * self.is_watchdog
            parts += ['sql:' + ' OR '.join(f'.{name} > {self.limit}' for name in self.fields)]
        text = '&'.join(parts)
        if self.is_prefix:
            return f'?{text}/{self.name}/+'
        return f'{self.tree}/+/%23?{text}' if self.tree else f'{self.name}/%2B?{text}'


NO_READINGS = (Says.NULL, Says.UNAVAILABLE, Says.WILL)
HOT = Alarm('hot', oddities=(*NO_READINGS, Says.HEALTHY_WILL))
ALARMS = [
    HOT,
    Alarm('band', limit=20, band=5, gets_note=True, oddities=(Says.UNAVAILABLE, Says.WILL)),
    Alarm('either', fields='tu', limit=20, has_where=True, oddities=(Says.UNAVAILABLE, Says.WILL, Says.OTHER_KIND)),
    Alarm('gateway', has_per=True, is_prefix=True, gets_note=True, oddities=(Says.NULL,)),
    Alarm('stays', time_s=TIME_S, oddities=NO_READINGS),
    Alarm('hovers', time_s=TIME_S, limit=20, band=5, gets_note=True, oddities=(Says.UNAVAILABLE, Says.WILL)),
    Alarm('quiet', is_watchdog=True, time_s=TIME_S, fields='', oddities=(Says.WILL,)),
    Alarm('works', is_watchdog=True, time_s=TIME_S, oddities=(Says.UNAVAILABLE, Says.WILL)),
    Alarm('lists', time_s=TIME_S, reads_faults=True, oddities=(Says.UNAVAILABLE, Says.WILL)),
    Alarm('chosen', time_s=TIME_S, reads_faults=True, has_where=True, oddities=(Says.OTHER_KIND, Says.WILL)),
]
# As in the sample of examples/pager, its subscription overlaps with that of a watchdog.
OVERLAPPING = Alarm('warm', tree='quiet', time_s=TIME_S, oddities=(Says.WILL,))
EDITS: dict[str, list[dict[str, Any]]] = {
    'hot': [{'fields': 't', 'limit': 10}, {'fields': 't', 'limit': 20}, {'fields': 'u', 'limit': 10}],
    'gateway': [{'limit': 10}, {'limit': 20}],
    'stays': [{'limit': 10}, {'limit': 20}],
    'quiet': [{'time_s': TIME_S}, {'time_s': TIME_S + 1}, {'has_where': True}],
}


class Pager(NamedTuple):
    name: str
    alarms: list[Alarm]
    qos: int
    window: int  # its Receive Maximum
    subscribes_again: bool  # on each connection


Step = tuple[Any, ...]  # the name of a method of site_world.Site, and its arguments


class History(NamedTuple):
    store: str
    queue: int
    upgrades_qos: bool
    pagers: list[Pager]
    steps: list[Step]


# fmt: off
WEIGHTS = {
    'publish': 40, 'burst': 12, 'wait': 14, 'noise': 4, 'rest': 2,
    'subscribe': 4, 'edit': 6, 'stall': 3, 'leave': 3, 'cut': 3, 'come_back': 10,
    'save': 2, 'reload': 1, 'restart': 1, 'crash': 1, 'crash_during': 1,
    'raise_threshold': 2, 'crash_unread': 1, 'new_firmware': 1,
}
# fmt: on


def random_report(random: Random, alarm: Alarm) -> Report:
    (says,) = random.choices([Says.READING, random.choice(alarm.oddities), Says.RETIREMENT], [82, 15, 3])
    device = random.randrange(alarm.has_per, N_DEVICES)  # a topic can retain only one of its sensors
    sensor = random.randrange(2) if alarm.has_per else 0
    t, u = random.choice(VALUES), random.choice(VALUES)
    # A retained report may be a bridge's repeat if it equals the last, or follows a will that is not retained. A watchdog
    # does not take it for a recovery. broker/alarms/test_evidence.py and common/throttle/test_recovery.c have both cases.
    stamp = random.randrange(1, 10**9) if (alarm.is_watchdog or alarm.tree) and device == 0 else 0
    says = Says.READING if stamp and says is Says.WILL else says
    return Report(f'{alarm.level}/{device}', says, t, u, sensor, random.randrange(3), stamp, alarm.reads_faults)


def raise_threshold(random: Random, pager: Pager) -> Iterator[Step]:
    """Faults change, the broker starts again, and the pager comes back with a higher threshold."""
    yield 'come_back', pager.name
    yield 'edit', pager.name, HOT
    for values in [0, 0, 0], random.choices([12, 12, 25], k=N_DEVICES), random.choices([12, 25, 25], k=N_DEVICES):
        yield 'publish', *(Report(f'hot/{device}', t=t) for device, t in enumerate(values))
    yield (random.choice(['crash', 'crash', 'restart']),)
    yield 'come_back', pager.name
    yield 'edit', pager.name, replace(HOT, limit=20)


def crash_unread(random: Random, pager: Pager) -> Iterator[Step]:
    """Starts and ends are on their way to the pager when the broker dies."""
    yield 'come_back', pager.name
    yield 'stall', pager.name
    yield 'publish', *(random_report(random, random.choice(pager.alarms)) for _ in range(12))
    yield ('crash',)


def new_firmware(alarm: Alarm) -> Iterator[Step]:
    """A device recovers with a report that has a new field, and then fails again."""
    healthy = Report(f'{alarm.level}/1', lists_faults=True)
    for report in healthy, replace(healthy, says=Says.NEW_FIRMWARE):
        yield 'publish', report, replace(healthy, t=25)
        yield 'wait', 3


def random_steps(random: Random, pagers: list[Pager], n_steps: int) -> Iterator[Step]:
    alarms = [alarm for pager in pagers for alarm in pager.alarms]
    for name in random.choices(list(WEIGHTS), list(WEIGHTS.values()), k=n_steps):
        pager = random.choice(pagers)
        if name == 'publish':
            yield name, *(random_report(random, random.choice(alarms)) for _ in range(random.randint(1, 3)))
        elif name == 'burst':
            alarm = random.choice(alarms)
            yield 'publish', *(random_report(random, alarm) for _ in range(random.randint(5, 30)))
        elif name == 'crash_during':
            reports = [replace(random_report(random, alarm), says=Says.READING) for alarm in alarms]
            yield 'crash', *{report.topic: report for report in reports}.values()
        elif name == 'wait':
            yield name, random.choice([1, 1, 3])
        elif name == 'edit':
            alarm = random.choice(pager.alarms)
            yield name, pager.name, replace(alarm, **random.choice(EDITS.get(alarm.name, [{}])))
        elif name in ('subscribe', 'stall', 'leave', 'cut', 'come_back'):
            yield name, pager.name
        elif name == 'raise_threshold':
            yield from raise_threshold(random, random.choice([each for each in pagers if HOT in each.alarms]))
        elif name == 'new_firmware':
            yield from new_firmware(random.choice([each for each in alarms if each.reads_faults]))
        elif name == 'crash_unread':
            yield from crash_unread(random, pager)
        else:
            yield (name,)


def random_history(seed: int, n_steps: int) -> History:
    """In four seeds, each store meets a small and a large queue. Some pagers have one alarm, and some have several."""
    random = Random(f'incidents {seed}')
    alarms = random.sample(ALARMS, len(ALARMS))
    shares = [
        alarms[:4],
        alarms[4:-1],
        alarms[-1:],
        [HOT],
        [a for a in [*ALARMS, OVERLAPPING] if a.level == 'quiet'],
    ]
    pagers = [
        Pager(f'pager{i}', share, 1 + (seed // 4 + i) % 2, random.choice([1, 3, 20]), random.random() < 0.7)
        for i, share in enumerate(shares)
    ]
    # With mosquitto.db, an early crash loses the sessions.
    steps: list[Step] = [*crash_unread(random, pagers[0])] if seed % 8 == 6 else [('save',)]
    steps += random_steps(random, pagers, n_steps)
    store, queue = ['mosquitto.db', 'sqlite'][seed % 2], [SMALL_QUEUE, 1000][seed // 2 % 2]
    return History(store, queue, random.random() < 0.5, pagers, steps)
