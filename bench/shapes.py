#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Looks for cliffs: loads that should cost about as much as a simpler one.

Each shape runs two brokers that differ in one respect, and divides their instructions. Delivered copies are counted. The
exit status is 1 if a ratio is above its limit.

With --times, the loads are ten times as large, and the ratios are of CPU times. They show the kernel and the caches, which
callgrind does not see, and have no limit. Only then does `backlog` run, which fails at ten times its published figures.
"""

import argparse
import itertools
import math
import select
import shutil
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from functools import cached_property, partial
from pathlib import Path
from typing import ClassVar, NamedTuple

from lib.rig import (
    TIMEOUT_S,
    CountedMosquitto,
    Mosquitto,
    Properties,
    StoppedClocks,
    message,
    prepare,
    prepare_counting,
    reading,
)
from lib.times import is_in_time

PROPERTIES = [('location', 'roomA'), ('unit', 'celsius'), ('value', '26.5'), ('region', 'EU'), ('amount', '150')]
PUBLISHED_COPIES_PER_S, PUBLISHED_PAUSE_MS = 127_000, 35  # of the backlog


@dataclass
class Run:
    """Provides the brokers for one side of a shape."""

    stack: ExitStack
    arguments: argparse.Namespace
    is_counted: ClassVar[bool] = False

    def scaled(self, n: int) -> int:
        """A short run has a tenth of the clients, subscriptions and messages, but not fewer than 50."""
        return max(n // 10, min(n, 50)) if self.is_counted or self.arguments.smoke else n

    def broker(
        self,
        subscriptions: Sequence[Sequence[str]] = (),
        config: object = None,
        plugin: bool = True,
        settings: Sequence[str] = (),
    ) -> Mosquitto:
        return Mosquitto(
            self.stack,
            [self.arguments.mosquitto],
            self.arguments.plugin if plugin else None,
            subscriptions,
            config,
            settings,
        )


@dataclass
class CountedRun(Run):
    """A start in callgrind takes two seconds, so all shapes with the same settings use the same broker.

    Its clocks stand still. Otherwise a busy machine would add the work of timers, and empty the cache of get: more often.
    """

    brokers: dict[object, Mosquitto] = field(default_factory=dict)
    is_counted: ClassVar[bool] = True

    @cached_property
    def clocks(self) -> StoppedClocks:
        return StoppedClocks(self.stack)

    def broker(
        self,
        subscriptions: Sequence[Sequence[str]] = (),
        config: object = None,
        plugin: bool = True,
        settings: Sequence[str] = (),
    ) -> Mosquitto:
        key = (plugin, *settings)
        if key not in self.brokers:
            self.brokers[key] = CountedMosquitto(
                self.stack,
                [Path(shutil.which(self.arguments.mosquitto) or self.arguments.mosquitto).absolute()],
                self.arguments.plugin if plugin else None,
                config={} if plugin else None,
                settings=settings,
                launcher=self.clocks.launcher,
            )
        broker = self.brokers[key]
        broker.close_subscribers()
        if plugin:
            broker.reload(config or {})
        broker.add_subscribers(subscriptions)
        return broker


@dataclass
class Load:
    subscriptions: Sequence[Sequence[str]]  # of each client
    messages: Sequence[bytes]
    config: object = None
    copies: int = 0  # of each message, from the second round on
    settings: Sequence[str] = ()


def each(n: int, topic: str) -> list[list[str]]:
    return [[topic.format(i)] for i in range(n)]


def readings(n: int, size: int = 0, properties: Properties = (), topic: str = 't') -> list[bytes]:
    data = {'data': {'text': 'x' * size}} if size else {}
    return [message(topic, reading(i, **data), properties) for i in range(n)]


def orders(n: int) -> list[bytes]:
    items = [{f'field{k}': f'value-{i + k}' for k in range(12)} for i in range(20)]
    return [message('t', {'seq': i, 'items': items}) for i in range(n)]


def default_filter(expression: str) -> object:
    return {'subscriptions': [{'name': 'all', 'topic': 'home/#', 'filter': expression}]}


# ---- loads, each with a hard side and an easy one ----


def get_many(run: Run, hard: bool, topic: str = 'home/d{}/state') -> Load:
    n = run.scaled(2000)
    return Load(
        [[topic.format(i) for i in range(n)]],
        [message(f'home/d{i * 37 % n}/state', reading(i)) for i in range(2000)],
        default_filter('get:.humidity' if hard else '.humidity>1'),
        copies=1,
    )


def get_copy(run: Run, hard: bool) -> Load:
    return Load(
        each(run.scaled(200), 't?get:.temperature' if hard else 't?.humidity>1'), readings(30), copies=run.scaled(200)
    )


def get_elsewhere(run: Run, hard: bool) -> Load:
    topics = [f'home/d{i}/state?.humidity>1' for i in range(run.scaled(999))]
    return Load([topics + ['x?get:.a'] * hard], readings(2000, topic='home/d7/state'), copies=1)


def lists_many(run: Run, hard: bool) -> Load:
    return Load([[f't?.items[*].field{i % 12 if hard else 0}=no{i}'] for i in range(run.scaled(500))], orders(30))


def lists_collide(run: Run, hard: bool) -> Load:
    unrelated = [f'o/{i}?.f{i}=1' for i in range(255 if hard else 0)]
    return Load(
        [['t?.items[*].field0=no'], unrelated] + [[f't?.items[*].field{i % 2}=no{i}'] for i in range(run.scaled(99))],
        orders(60),
    )


def every_properties(run: Run, hard: bool) -> Load:
    return Load(each(run.scaled(500), 't?every:1h'), readings(100, properties=PROPERTIES if hard else ()))


def every_large(run: Run, hard: bool) -> Load:
    return Load(each(run.scaled(500), 't?every:1h'), readings(60, 20000 if hard else 0))


def every_shared(run: Run, hard: bool) -> Load:
    return Load(
        each(run.scaled(1000), 't/%2B?every:1h&get:.temperature' if hard else 't/%2B?.id=d7'),
        [message(f't/{i % 10}', reading(i, temperature=20 + i % 7 / 4)) for i in range(300)],
    )


def mean_counted(run: Run, hard: bool, n_topics: int = 1) -> Load:
    """The field is always equal, so that changed: holds it back."""
    options = 'every:1h&mean:.temperature' if hard else 'changed:.temperature'
    n = run.scaled(1000)
    return Load(
        [[f't/{i % n_topics}?{options}'] for i in range(n)],
        [message(f't/{i % min(n, n_topics)}', reading(i)) for i in range(n_topics * 3 + 300)],
    )


def spike_shared(run: Run, hard: bool) -> Load:
    """Both read each number, and hold its message back."""
    return Load(
        each(
            run.scaled(1000),
            't?spike:.temperature:5&.humidity<0' if hard else 't?changed:.temperature&by:5&.humidity>0',
        ),
        readings(300),
    )


def changed_object(run: Run, hard: bool) -> Load:
    return Load(each(run.scaled(500), 't?changed:.data' if hard else 't?changed:.humidity'), readings(50, 5000))


def except_mixed(run: Run, hard: bool) -> Load:
    return Load(
        [[f't?changed&except:.seq,.f{i % 4}&.seq>{i}'] for i in range(run.scaled(500))],
        readings(50, 5000 if hard else 0),
    )


def rule_readers(run: Run, hard: bool) -> Load:
    rules = [{'name': 'a', 'topic': 't', 'read': 'location = $username'}]
    return Load(
        each(run.scaled(1000), 't' if hard else 't?location=c{}'),
        readings(300, properties=PROPERTIES),
        {'rules': rules} if hard else None,
    )


def publisher(run: Run, hard: bool) -> Load:
    return Load(
        each(1, 't'), readings(3000, properties=PROPERTIES), copies=1, settings=['plugin_opt_publisher true'] * hard
    )


def rule_elsewhere(run: Run, hard: bool) -> Load:
    rules = [{'name': 'a', 'topic': 't', 'read': 'tenant = $username'}] + [
        {'name': 'b', 'topic': 'o', 'write': '.a < 1'}
    ] * hard
    return Load(each(run.scaled(500), 't'), readings(60, 30000, [('tenant', 'x')]), {'rules': rules})


def rules_many(run: Run, hard: bool, n: int = 1000, first: str = 'site') -> Load:
    rules = [
        {'name': f'r{i}', 'topic': f'{first}/t{i}/#', 'write': '.humidity < 101'}
        for i in range(run.scaled(n) if hard else 10)
    ]
    return Load([], [message(f'site/t{i % 10}/x', reading(i)) for i in range(4000)], {'rules': rules})


def lower(run: Run, hard: bool) -> Load:
    operand = 'LOWER(.text)' if hard else '.text'
    sentences = 'the device reported an error at the gate, retry. ' * 40
    return Load(
        each(run.scaled(200), f"t?sql:{operand} LIKE '%25error {{}}%25'"),
        [message('t', {'seq': i, 'text': sentences}) for i in range(50)],
    )


def unrelated_paths(run: Run, hard: bool) -> Load:
    others = [
        [f'o/{client}/{i}?.f{client}_{i}.v>1' for i in range(run.scaled(500))] for client in range(20 if hard else 0)
    ]
    return Load([['t?.humidity>80'], *others], readings(5000))


def ranges(run: Run, hard: bool) -> Load:
    topic = "t?sql:.humidity BETWEEN 10{0} AND 20{0} OR .id LIKE 'd{0}%25'" if hard else 't?.id=d{}'
    return Load(each(run.scaled(500), topic), readings(300))


# ---- measuring ----

Side = Callable[[Run, bool], Callable[[], float]]  # prepares one side, and returns what measures a round


def messages(make: Callable[[Run, bool], Load]) -> Side:
    def side(run: Run, hard: bool) -> Callable[[], float]:
        load = make(run, hard)
        burst = load.messages[: run.scaled(len(load.messages))]
        broker = run.broker([*load.subscriptions, ['alive?a=1']], load.config, settings=load.settings)
        broker.publish([message('alive', 0, [('a', value)]) for value in '12'])
        broker.expect(1)  # the filters must not hold back everything
        broker.publish(burst)
        broker.delivered()

        def measure() -> float:
            cost = broker.publish(burst)
            broker.expect(load.copies * len(burst))
            return cost

        return measure

    return side


def unused(run: Run, hard: bool) -> Callable[[], float]:
    broker = run.broker(each(1, 't'), plugin=hard)
    burst = readings(run.scaled(3000), properties=PROPERTIES)

    def measure() -> float:
        cost = broker.publish(burst)
        broker.expect(len(burst))
        return cost

    return measure


def waiting_note(run: Run, hard: bool) -> Callable[[], float]:
    """Only ten topics get the note on broken JSON in an hour. The plugin's table has no room for all that wait."""
    topics = [f'd/{i}' for i in range(400)]
    expression = "sql:.temp > 30 AND .hum < 40 OR .state IN ('a','b')"
    broker = run.broker(
        [[f'{topic}?{expression}' for topic in topics]], settings=['plugin_opt_notes none'] * (not hard)
    )
    broker.publish([message(topic, {'temp': 31, 'hum': 30}) for topic in topics])
    broker.expect(len(topics))
    burst = [message(topic, {'temp': 21.5, 'hum': 'x'}).replace(b'"x"', b'n/a') for topic in topics]
    broker.publish(burst * 2)
    return partial(broker.publish, burst)


def defer(run: Run, n_clients: int, n_topics: int) -> tuple[float, int]:
    """Let 10 KB wait on each topic. Returns the growth in MB, and all copies that have arrived."""
    broker = run.broker(each(n_clients, 't/%2B?every:1h'))
    broker.publish([message(f't/{i}', 1) for i in range(n_topics)])
    copies = broker.expect(n_clients * n_topics)
    before = broker.memory_mb()
    broker.publish([message(f't/{i}', 'x' * 10000) for i in range(n_topics)])
    return broker.memory_mb() - before, copies + broker.delivered()


def every_memory(run: Run, hard: bool) -> Callable[[], float]:
    return lambda: defer(run, 50 if hard else 1, 200)[0]


def every_limit(run: Run, hard: bool) -> Callable[[], float]:
    return lambda: defer(run, 300, 100)[1] if hard else 300 * 100


def late_copy(run: Run, broker: Mosquitto, burst: Sequence[bytes]) -> float:
    """The cost of each copy, if each subscriber gets each message later."""
    start = broker.cpu_us()
    broker.publish(burst)
    if isinstance(run, CountedRun):
        run.clocks.pass_time(1500)
    else:
        start = broker.cpu_us()
    for client in broker.subscribers:
        client.input.peek()  # wait here: polling the broker's count would cost it more than the copies
    copies = broker.expect(len(burst) * len(broker.subscribers))
    return (broker.cpu_us() - start) / copies


def every_late(run: Run, hard: bool) -> Callable[[], float]:
    topics = [f'home/d{i}/state' for i in range(run.scaled(10000))]
    broker = run.broker([topics if hard else ['home/#']] * 2, default_filter('silent:1s'))
    return partial(late_copy, run, broker, [message(topic, 1) for topic in topics])


def get_late(run: Run, hard: bool) -> Callable[[], float]:
    broker = run.broker(each(run.scaled(300), 't/%2B?silent:1s&get:.temperature'))
    history = [reading(i) for i in range(700 if hard else 0)]
    n_topics = 2 if run.is_counted else 10
    return partial(late_copy, run, broker, [message(f't/{i}', reading(i, history=history)) for i in range(n_topics)])


def late_live(run: Run, hard: bool) -> Callable[[], float]:
    broker = run.broker(each(run.scaled(100), 't/%2B?silent:1s' if hard else 't/%2B?.humidity>1'))
    burst = [message(f't/{i}', reading(i)) for i in range(run.scaled(200))]
    if hard:
        return partial(late_copy, run, broker, burst)
    return lambda: broker.publish(burst) * len(burst) / broker.expect(len(burst) * len(broker.subscribers))


def reload(run: Run, hard: bool) -> Callable[[], float]:
    n = run.scaled(10000 if hard else 1000)
    versions = itertools.count()
    broker = run.broker(config={})

    def measure() -> float:
        version = next(versions)  # the plugin skips a file that has not changed
        start = broker.cpu_us()
        broker.reload(
            {
                'rules': [
                    {'name': f'r{i}', 'topic': f'site/t{i}/#', 'write': f'p{i}_{version} IS NULL'} for i in range(n)
                ],
                'subscriptions': [
                    {'name': f's{i}', 'topic': '#', 'for': f"$username = 'u{i}'", 'filter': 'every:1s'}
                    for i in range(n)
                ],
            }
        )
        return (broker.cpu_us() - start) / (2 * n)

    return measure


def reconnect(run: Run, hard: bool, persistent: bool = False, with_status: bool = False) -> Callable[[], float]:
    n = run.scaled(5000)
    broker = run.broker(plugin=hard)

    def measure() -> float:
        start = broker.cpu_us()
        broker.close_subscribers()
        for i in range(n):
            client = broker.connect(f'c{i}', [f'{topic}?.id=d{i}' if hard else topic for topic in 'abc'], persistent)
            broker.subscribers.append(client)
            if with_status:
                client.socket.sendall(message(f'status/{i}', 'online', retain=True))
        cost = (broker.cpu_us() - start) / n
        broker.publish([message('b', reading(0, id='d7'))])
        broker.expect(1 if hard else n)
        return cost

    measure()
    return measure


def start_watchdogs(run: Run, hard: bool) -> Callable[[], float]:
    n = run.scaled(250)
    broker = run.broker(settings=['persistence true'])
    broker.connect('watcher', ['s/%23?silent:1h'] * hard, persistent=True)
    broker.publish([message(f's/{i}', 'x' * 60000, retain=not hard) for i in range(n)])

    def measure() -> float:
        cost = broker.restart()
        size = (broker.folder / 'subscription-filter.jsonl').stat().st_size
        assert (size > n * 60000) == hard, f'the state file has {size} bytes'
        if hard and not run.is_counted:
            print(
                f"{'':20} {n * 0.06:.0f} MB of watchdogs: a state file of {size / 1e6:.0f} MB, a start of {cost / 1e6:.2f} s"
            )
        return cost

    return measure


def start_members(run: Run, hard: bool) -> Callable[[], float]:
    n = run.scaled(10000)
    broker = run.broker(settings=['persistence true', 'autosave_interval 0'])
    subscription = '$share/w/orders?.amount>100' if hard else 'orders?.amount>100'
    for i in range(n):
        broker.connect(f'worker{i}', [subscription], persistent=True).close()

    def measure() -> float:
        cost = broker.restart()
        restored = (broker.folder / 'subscription-filter.jsonl').read_text().count('amount')
        assert restored == n, f'{restored} filters were restored'
        return cost

    return measure


class Shape(NamedTuple):
    limit: float
    timed_rounds: int
    side: Side
    description: str  # of what is divided
    counted_rounds: int = 3
    is_amount: bool = False  # it measures memory or copies, and needs no callgrind


# fmt: off
SHAPES = {
    'unused': Shape(1.2, 21, unused, 'one subscriber, no filter anywhere: plugin / no plugin'),
    'publisher': Shape(1.8, 21, messages(publisher), 'one subscriber: with / without plugin_opt_publisher'),
    'get_copy': Shape(1.8, 21, messages(get_copy), '200 subscribers: get: / a filter that passes'),
    'get_many': Shape(1.8, 7, messages(get_many), 'one client, 2,000 subscriptions: get: / a filter that passes'),
    'get_wildcards': Shape(1.8, 7, messages(partial(get_many, topic='home/d{}/+')), 'the same with wildcards'),
    'get_elsewhere': Shape(1.7, 7, messages(get_elsewhere), '999 filters: with / without a get: on another topic'),
    'get_late': Shape(12.5, 5, get_late,
                      'a deferred copy with get:, 300 subscribers of ten topics: 60 KB / 100 bytes', counted_rounds=1),
    'lists_many': Shape(4.7, 7, messages(lists_many), '500 filters with [*] on 5 KB: 12 paths / 1'),
    'lists_collide': Shape(1.2, 7, messages(lists_collide), 'two paths with [*]: with / without unrelated fields'),
    'every_properties': Shape(1.8, 7, messages(every_properties), '500 x every:, five User Properties / none'),
    'every_large': Shape(3.2, 7, messages(every_large), '500 x every:, 20 KB / 85 bytes'),
    'every_shared': Shape(1.8, 7, messages(every_shared),
                          '1,000 subscribers of ten topics: every: / a filter holds the message back'),
    'every_memory': Shape(3, 1, every_memory, 'MB for 200 deferred messages of 10 KB: 50 subscribers / 1',
                          is_amount=True),
    'every_limit': Shape(1, 1, every_limit, '300 x every: on 1 MB of messages: copies that arrive / should',
                         is_amount=True),
    'every_late': Shape(1.4, 3, every_late,
                        'a deferred copy, two clients: 10,000 subscriptions each / 1', counted_rounds=1),
    'late_live': Shape(
        11, 3, late_live,
        '100 subscribers of 200 topics: a deferred copy / one that is delivered at once', counted_rounds=1),
    'mean_own': Shape(1.35, 7, messages(partial(mean_counted, n_topics=1000)),
                      '1,000 subscribers of a topic each: mean: counts / changed: holds back'),
    'mean_shared': Shape(1.5, 7, messages(mean_counted), 'the same with one topic for all'),
    'spike_shared': Shape(1.2, 7, messages(spike_shared),
                          '1,000 subscribers of one topic: spike: / changed: with by:'),
    'changed_object': Shape(1.5, 7, messages(changed_object), '500 x changed:, an object of 5 KB / a number'),
    'except_mixed': Shape(4.8, 7, messages(except_mixed),
                          '500 different filters with four lists of except:, 5 KB / 85 bytes'),
    'rule_readers': Shape(3.3, 7, messages(rule_readers),
                          '1,000 readers, five User Properties: a rule denies / their filters hold back'),
    'rule_elsewhere': Shape(1.3, 7, messages(rule_elsewhere),
                            '500 readers of 30 KB: with / without a payload rule on another topic'),
    'rules_many': Shape(1.2, 7, messages(rules_many), 'one rule applies: 1,000 rules / 10'),
    'rules_wildcards': Shape(1.2, 7, messages(partial(rules_many, n=10000, first='+')),
                             'the same with 10,000 that begin with +'),
    'lower': Shape(1.4, 7, messages(lower), '200 searches in 2 KB: with / without LOWER'),
    'unrelated_paths': Shape(1.2, 7, messages(unrelated_paths),
                             'with / without 10,000 other paths on other topics'),
    'ranges': Shape(1.7, 7, messages(ranges), '500 filters: BETWEEN, OR and LIKE / equality'),
    'waiting_note': Shape(1.5, 7, waiting_note, 'broken JSON on 400 topics: their notes wait / notes are off'),
    'reload': Shape(1.2, 5, reload,
                    'SIGHUP, for each entry: 10,000 rules and default filters / 1,000', counted_rounds=1),
    'reconnect_clean': Shape(
        2.5, 1, reconnect,
        '5,000 clients reconnect and subscribe to three topics: filters / no plugin', counted_rounds=1),
    'reconnect_status': Shape(2.5, 1, partial(reconnect, with_status=True),
                              'the same, and each publishes a retained status', counted_rounds=1),
    'reconnect_persistent': Shape(2.2, 1, partial(reconnect, persistent=True),
                                  'the same with persistent sessions', counted_rounds=1),
    'start_watchdogs': Shape(11.5, 3, start_watchdogs,
                             'a start with 250 messages of 60 KB: watchdogs / retained', counted_rounds=1),
    'start_members': Shape(1.2, 5, start_members,
                           'a start with 10,000 filters: members of a share group / unshared', counted_rounds=1),
}
# fmt: on


def clocks(broker: Mosquitto) -> tuple[float, float, float]:
    """In seconds: how long the broker has run, how long it has waited for a free core, and the time."""
    running_ns, waiting_ns, _ = map(int, Path(f'/proc/{broker.processes[0].pid}/schedstat').read_text().split())
    return running_ns / 1e9, waiting_ns / 1e9, time.monotonic()


def backlog(run: Run) -> bool:
    """100,000 deferred copies are due at once, and the broker must not sleep much. Their cost is judged by late_live.

    Another client would wake the broker, so its waits are measured in a second round.
    """
    n_clients, n_topics = (10, 10) if run.arguments.smoke else (500, 200)
    broker = run.broker(each(n_clients, 't/%2B?silent:1s'))
    burst = [message(f't/{i}', reading(i)) for i in range(n_topics)]
    expected = b''.join(message(f't/{i}', reading(i), [('silent', '1')]) for i in range(n_topics))
    first_copy = select.poll()
    for client in broker.subscribers:
        first_copy.register(client.socket, select.POLLIN)
    broker.publish(burst)
    assert first_copy.poll(TIMEOUT_S * 1000), 'no copy has arrived'
    start = clocks(broker)
    for client in broker.subscribers:
        assert client.input.read(len(expected)).count(b'silent') == n_topics
    cpu_s, delayed_s, seconds = (now - before for now, before in zip(clocks(broker), start))
    broker.expect(0)

    broker.share_core()
    start_us = broker.cpu_us()
    broker.publish(burst)
    last_us, longest_us, end = broker.cpu_us(), 0.0, time.monotonic() + 1 + seconds
    while time.monotonic() < end or last_us - start_us < cpu_s * 1e6 / 2:
        broker.publisher.sync()
        before_us, last_us = last_us, broker.cpu_us()
        longest_us = max(longest_us, last_us - before_us)
        time.sleep(0.001)
    n_copies = broker.expect(n_clients * n_topics)
    busy = (cpu_s + delayed_s) / seconds
    print(
        f"{'backlog':20} {n_copies / seconds:,.0f} deferred copies a second, {cpu_s * 1e6 / n_copies:.1f} µs each: "
        f'busy for {busy:.0%} of the time; others wait {longest_us / 1000:.0f} ms'
    )
    # Waiting for a core is the machine's delay.
    is_quick = is_in_time('the backlog', 1000 * (seconds - delayed_s), 1000 * n_copies / PUBLISHED_COPIES_PER_S)
    return is_in_time('its pause', longest_us / 1000, PUBLISHED_PAUSE_MS) and is_quick


def check(name: str, limit: float | None, rounds: int, hard_run: Run, easy_run: Run) -> bool:
    shape = SHAPES[name]
    measure_hard, measure_easy = shape.side(hard_run, True), shape.side(easy_run, False)
    pairs = [(measure_hard(), measure_easy()) for _ in range(rounds)]
    # An idle turn of the broker's loop can only add instructions.
    if hard_run.is_counted:
        pairs = [(min(hard for hard, _ in pairs), min(easy for _, easy in pairs))]
    # The clock of a process that is still running can lag, so a short round may seem to take no time.
    ratio, hard, easy = sorted((hard / easy if easy else math.inf, hard, easy) for hard, easy in pairs)[len(pairs) // 2]
    print(
        f"{name:20} {ratio:5.2f}, limit {limit or '-':<4} {hard:9.1f} / {easy:<9.1f} "
        f"{'instructions: ' * hard_run.is_counted}{shape.description}",
        flush=True,
    )
    return limit is None or ratio <= limit


def passes(arguments: argparse.Namespace, name: str, counted: tuple[CountedRun, CountedRun]) -> bool:
    with ExitStack() as stack:
        run = Run(stack, arguments)
        if name == 'backlog':  # the shape late_live counts the instructions for such copies
            return not arguments.times or backlog(run)
        shape = SHAPES[name]
        if shape.is_amount:
            return check(name, shape.limit, 1, run, run)
        if arguments.times:
            return check(name, None, 1 if arguments.smoke else shape.timed_rounds, run, run)
    return check(name, shape.limit, shape.counted_rounds, *counted)


def main() -> None:
    arguments = prepare(__doc__, [*SHAPES, 'backlog'], times='measure CPU times in place of instructions')
    if not arguments.times:
        prepare_counting()
    with ExitStack() as stack:
        # Use two brokers, so that a hard load cannot affect the count of an easy one.
        counted = CountedRun(stack, arguments), CountedRun(stack, arguments)
        failed = [name for name in arguments.names if not passes(arguments, name, counted)]
    if failed and not arguments.smoke:
        sys.exit('beyond the limit: ' + ', '.join(failed))


if __name__ == '__main__':
    main()
