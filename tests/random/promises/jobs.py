# SPDX-License-Identifier: BSD-3-Clause
"""The messages of the devices, and filters with their meaning according to docs/reference/options.md. Times are in milliseconds."""

from dataclasses import dataclass, replace
from functools import cached_property
from typing import Callable, Hashable

TIME = 10_000  # of all delivery options below
MAX_PAYLOAD_BYTES = 50_000


@dataclass(frozen=True)
class Message:
    topic: str
    id: int = 0
    qos: int = 1
    retain: bool = False
    # The measurement. If it is None, "hot" and "level" have no reading, and "mode" has the state.
    v: int | None = 20
    state: int = 0
    action: bool = False
    rssi: int = 0
    padding: int = 0
    is_cut: bool = False
    is_empty: bool = False

    @cached_property
    def payload(self) -> bytes:
        if self.is_empty:
            return b''
        text = f'{{"id":{self.id},"state":{self.state},"rssi":{self.rssi}'
        if self.v is not None:
            elements = [f'{{"n":"t","v":{self.v}}}', f'{{"n":"h","v":{60 - self.v}}}']
            text += f',"v":{self.v},"e":[{elements[self.rssi]},{elements[1 - self.rssi]}]'
            text += ',"hot":1,"level":{"is":"high"}' if self.v > 30 else ',"hot":0,"level":{"is":"low"}'
        else:
            text += f',"hot":"{["nan", "Unavailable", "UNKNOWN"][self.id % 3]}","mode":{self.state},"e":[{{"n":"t"}}]'
            text += ',"level":{"is":"unavailable"}' if self.state else ',"level":null'
        if self.action:
            text += ',"action":"single"'
        if self.padding:
            text += f',"padding":"{"x" * self.padding}"'
        return (text if self.is_cut else text + '}').encode()

    @cached_property
    def is_readable(self) -> bool:
        return not self.is_cut and 0 < len(self.payload) <= MAX_PAYLOAD_BYTES

    @cached_property
    def value(self) -> int | None:
        return self.v if self.is_readable else None

    @property
    def needs_birth(self) -> bool:
        return False

    def __str__(self) -> str:
        fields = (
            f'id={self.id} v={self.v} state={self.state} rssi={self.rssi}'
            + ' action' * self.action
            + ' unreadable' * (not self.is_readable)
        )
        return f'{self.topic} QoS {self.qos}{" retained" * self.retain}: {"empty" if self.is_empty else fields}'


Relation = Callable[[Message, Message], bool]  # of the message that the client has, and a new one


@dataclass(frozen=True)
class Job:
    filter: str
    kind: str = 'values'  # or becomes, or silent
    time: int = 0
    truth: Callable[[Message], bool | None] = lambda m: True  # of the expression; None: unknown
    key: Callable[[Message], Hashable] = lambda m: m.topic
    shape: Callable[[Message], Hashable] = lambda m: None  # a message replaces only those of its shape
    counts: Callable[[Message], bool] = lambda m: True  # false: it says nothing about the value
    same: Relation = lambda old, new: False
    urgent: Relation = lambda old, new: False
    payload: Callable[[Message], bytes] = lambda m: m.payload
    topics: str = 'd/+'
    refresh: int = 0  # becomes: the time between reminders
    skips_first: bool = False
    # With becomes&partial: the comparisons of an AND. `truth` then says what may arrive.
    comparisons: Callable[[Message], list[bool | None]] | None = None
    is_null: Callable[[Message], bool] = lambda m: False  # it ends an alarm, but not its wait
    lacks_reading: Callable[[Message], bool] = lambda m: False  # the expression is false, but that proves no end
    tests_watched: bool = False  # the expression tests what `changed` watches, so rejected messages can change it
    branches: Callable[[Message], set[int]] = lambda m: set()  # those of an OR that are true
    may_remind: Callable[[Message], bool] = lambda m: False  # it is within the hysteresis, and there is refresh:
    has_prefix: bool = False  # it is written as ?filter/topic

    @property
    def has_changed(self) -> bool:
        return 'changed' in self.filter

    @property
    def has_options(self) -> bool:
        return self.kind != 'values' or self.time > 0 or self.has_changed

    def may_deliver(self, m: Message) -> bool:
        return bool(self.truth(m)) or self.may_remind(m)

    def is_rejected_change(self, m: Message) -> bool:
        return self.tests_watched and (self.truth(m) is False or m.is_empty)

    def covers(self, topic: str) -> bool:
        return topic.startswith(self.topics.rstrip('+#'))

    @property
    def prefix(self) -> str:
        return f'?{self.filter}/' * self.has_prefix

    def prefixed(self) -> 'Job':
        return replace(self, has_prefix=bool(self.filter))

    def text(self) -> str:
        if self.has_prefix or not self.filter:
            return self.prefix + self.topics
        return self.topics.replace('+', '%2B').replace('#', '%23') + '?' + self.filter


def is_hot(m: Message) -> bool | None:
    return None if m.value is None else m.value > 30


def is_hot_with_hysteresis(m: Message) -> bool | None:
    return None if m.value is None or 27 < m.value <= 30 else m.value > 30


def extremes(m: Message) -> set[int]:
    return (
        set() if m.value is None else {i for i, holds in enumerate([m.value > 30, m.value > 33, m.value < 21]) if holds}
    )


def is_unavailable(m: Message) -> bool:
    return m.is_readable and m.v is None and m.state == 1


def may_have_value(m: Message) -> bool:
    return m.v is not None or not m.is_readable


def is_hot_and_running(m: Message) -> list[bool | None]:
    return [is_hot(m), m.state == 0 if m.is_readable and m.v is None else None]


def is_from_gateway(m: Message) -> bool:
    return m.topic in ('d/4', 'd/5')


def gateways(m: Message) -> Hashable:
    return 'd' if is_from_gateway(m) else m.topic


def device(m: Message) -> Hashable:
    return m.id if m.is_readable else m.topic


def topic_and_device(m: Message) -> Hashable:
    return m.topic, device(m)


def same_payload(old: Message, new: Message) -> bool:
    return old.payload == new.payload


def same_fields(*names: str) -> Relation:
    return (
        lambda old, new: old.is_readable
        and new.is_readable
        and all(getattr(old, name) == getattr(new, name) for name in names)
    )


def within(band: Callable[[int], float]) -> Relation:
    return (
        lambda old, new: old.value is not None
        and new.value is not None
        and abs(new.value - old.value) < band(old.value)
    )


def differ_in(*names: str) -> Relation:
    same = same_fields(*names)
    return lambda old, new: old.is_readable and not same(old, new)


def only_value(m: Message) -> bytes:
    return str(m.v).encode() if m.is_readable else m.payload


PLAIN = Job('')
HOT = Job('.v>30', truth=is_hot)
EVERY = Job('every:10s', time=TIME)
EVERY_PER_DEVICE = replace(EVERY, filter='every:10s&per:.id,$topic[0]', key=device)
CHANGED = Job('changed', same=same_payload)
EVERY_CHANGE = replace(CHANGED, filter='every:10s&changed', time=TIME)
CHANGED_VALUE = Job('changed:.v', counts=may_have_value, same=same_fields('v'))
CHANGED_PER_DEVICE = replace(CHANGED_VALUE, filter='changed:.v&per:$topic,.id', key=topic_and_device)
BECOMES = Job('becomes&.v>30', 'becomes', truth=is_hot)
BECOMES_PER_DEVICE = replace(BECOMES, filter='becomes&per:.id,$topic[0]&.v>30', key=device)
WITH_HYSTERESIS = replace(BECOMES, filter='becomes&by:3&.v>30', truth=is_hot_with_hysteresis)
SKIPS_FIRST = replace(BECOMES, filter='becomes&skip:first&.v>30', skips_first=True)
REMINDS = replace(BECOMES, filter='becomes&refresh:10s&.v>30', refresh=TIME)
ALL_CLEAR = Job('becomes&.v<=30', 'becomes', truth=lambda m: None if m.value is None else m.value <= 30, topics='d/#')
STAYS = Job('becomes:10s&.v>30', 'becomes', TIME, is_hot)
STAYS_HIGH = replace(
    STAYS,
    filter='becomes:10s&.level.is=high',
    truth=lambda m: not is_unavailable(m) and is_hot(m),
    is_null=lambda m: m.is_readable and m.v is None and not is_unavailable(m),
    lacks_reading=is_unavailable,
)
SILENT = Job('silent:10s', 'silent', TIME)
STUCK = replace(SILENT, filter='silent:10s&changed:.v', truth=lambda m: m.value is not None, same=same_fields('v'))
SILENT_GATEWAYS = replace(SILENT, filter='silent:10s&per:$topic[0]&$topic[-1]>3', key=gateways, truth=is_from_gateway)
HOT_WHILE_RUNNING = Job(
    'becomes&partial&.v>30&.mode=0',
    'becomes',
    truth=lambda m: any(is_hot_and_running(m)),
    comparisons=is_hot_and_running,
)
BUTTONS = Job(
    'every:10s&partial&unless:.action',
    time=TIME,
    shape=lambda m: m.is_readable and (m.v is None, m.action),
    urgent=lambda old, new: new.action,
)
CHANGES_AND_PRESSES = replace(
    CHANGED_VALUE, filter='every:10s&changed:.v&unless:.action', time=TIME, urgent=lambda old, new: new.action
)

FOR_BRIDGES = [EVERY, CHANGED, EVERY_CHANGE]
UNCOMPARED = [  # as with EVERY, no values are remembered
    replace(EVERY, filter='every:10s&.v>30', truth=is_hot),
    replace(EVERY, filter='every:10s&unless:.action', urgent=lambda old, new: new.action),
]
VALUES = FOR_BRIDGES + [
    HOT,
    CHANGED_VALUE,
    *UNCOMPARED,
    replace(EVERY, filter='every:10s&unless:changed:.state', urgent=differ_in('state')),
    replace(EVERY, filter='every:10s&only:.v,.e,.rssi,.hot,.level,.mode', urgent=differ_in('id', 'state', 'action')),
    replace(EVERY, filter='every:10s&partial', shape=BUTTONS.shape),
    BUTTONS,
    EVERY_PER_DEVICE,
    replace(CHANGED, filter='changed&except:.rssi,.e', same=same_fields('id', 'v', 'state', 'action')),
    replace(CHANGED_VALUE, filter='changed:.e[n:t].v'),
    replace(CHANGED_VALUE, filter='changed:.v&get:.v', payload=only_value),
    replace(CHANGED_VALUE, filter='changed:.v&by:3', same=within(lambda old: 3)),
    replace(CHANGED_VALUE, filter='changed:.v&by:10%', same=within(lambda old: old / 10)),
    CHANGED_PER_DEVICE,
    CHANGES_AND_PRESSES,
]
ALARMS = [
    BECOMES,
    STAYS,
    SILENT,
    replace(BECOMES, filter="becomes&sql:.e[n:'t'].v > 30 OR .too_hot = TRUE"),  # no device has .too_hot
    WITH_HYSTERESIS,
    BECOMES_PER_DEVICE,
    replace(STAYS, filter='becomes:10s&get:.v&.v>30', payload=only_value),
    replace(SILENT, filter='silent:10s&.v>30', truth=is_hot),
    replace(SILENT, filter='silent:10s&per:$topic,.id&.v>0', key=topic_and_device, truth=lambda m: m.value is not None),
    replace(BECOMES, filter='becomes&.hot=1'),
    STAYS_HIGH,
    HOT_WHILE_RUNNING,
    replace(HOT_WHILE_RUNNING, filter='becomes:10s&partial&.v>30&.mode=0', time=TIME),
    SKIPS_FIRST,
    replace(STAYS, filter='becomes:10s&skip:first&.v>30', skips_first=True),
    REMINDS,
    STUCK,
    SILENT_GATEWAYS,
]
# For test_conditions.py. A job in the lists above would change the histories of all known seeds.
WITH_SUBTLE_CONDITIONS = [
    replace(CHANGED_VALUE, filter='changed:.v&.v>30', truth=is_hot, tests_watched=True),
    replace(STUCK, filter='silent:10s&changed:.v&.v>30', truth=is_hot, tests_watched=True),
    replace(
        BECOMES,
        filter='becomes&sql:.v > 30 OR .v > 33 OR .v < 21',
        truth=lambda m: None if m.value is None else bool(extremes(m)),
        branches=extremes,
    ),
    replace(
        WITH_HYSTERESIS,
        filter='becomes&by:3&refresh:10s&.v>30',
        refresh=TIME,
        may_remind=lambda m: m.value is not None and 27 < m.value <= 30,
    ),
]
