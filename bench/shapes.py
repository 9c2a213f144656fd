#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Looks for cliffs: loads that should cost about as much as a simpler one.

Each shape runs two brokers that differ in one respect. They take turns, and the median ratio of their CPU times is
compared with a limit. Delivered copies are counted. The exit status is 1 if a ratio is above its limit.
"""
import argparse
import signal
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial

from rig import Mosquitto, Properties, message, prepare, reading

PROPERTIES = [("location", "roomA"), ("unit", "celsius"), ("value", "26.5"), ("region", "EU"), ("amount", "150")]


@dataclass
class Load:
    subscriptions: Sequence[Sequence[str]]  # of each client
    messages: Sequence[bytes]
    config: object = None
    copies: int = 0  # of each message, from the second round on
    settings: Sequence[str] = ()

    def start(self, stack: ExitStack, command: Sequence[object], plugin: str) -> Mosquitto:
        """Start a broker, and run the first round. One more client shows that filters do let something through."""
        broker = Mosquitto(stack, command, plugin, [*self.subscriptions, ["alive?a=1"]], self.config, self.settings)
        broker.publish([message("alive", 0, [("a", value)]) for value in "12"])
        broker.expect(1)
        broker.publish(self.messages)
        broker.delivered()
        return broker


def each(n: int, topic: str) -> list[list[str]]:
    return [[topic.format(i)] for i in range(n)]


def readings(n: int, size: int = 0, properties: Properties = (), topic: str = "t") -> list[bytes]:
    data = {"data": {"text": "x" * size}} if size else {}
    return [message(topic, reading(i, **data), properties) for i in range(n)]


def orders(n: int) -> list[bytes]:
    items = [{f"field{field}": f"value-{i + field}" for field in range(12)} for i in range(20)]
    return [message("t", {"seq": i, "items": items}) for i in range(n)]


def default_filter(expression: str) -> object:
    return {"subscriptions": [{"name": "all", "topic": "home/#", "filter": expression}]}


# ---- loads, each with a hard side and an easy one ----

def get_many(hard: bool, topic: str = "home/d{}/state") -> Load:
    return Load([[topic.format(i) for i in range(2000)]], [message(f"home/d{i * 37 % 2000}/state", reading(i)) for i in range(400)],
                default_filter("get:.humidity" if hard else ".humidity>1"), copies=1)


def get_copy(hard: bool) -> Load:
    return Load(each(200, "t?get:.temperature" if hard else "t?.humidity>1"), readings(30), copies=200)


def get_elsewhere(hard: bool) -> Load:
    topics = [f"home/d{i}/state?.humidity>1" for i in range(999)]
    return Load([topics + ["x?get:.a"] * hard], readings(400, topic="home/d7/state"), copies=1)


def lists_many(hard: bool) -> Load:
    return Load([[f"t?.items[*].field{i % 12 if hard else 0}=no{i}"] for i in range(500)], orders(30))


def lists_collide(hard: bool) -> Load:
    unrelated = [f"o/{i}?.f{i}=1" for i in range(255 if hard else 0)]
    return Load([["t?.items[*].field0=no"], unrelated] + [[f"t?.items[*].field{i % 2}=no{i}"] for i in range(99)], orders(60))


def every_properties(hard: bool) -> Load:
    return Load(each(500, "t?every:1h"), readings(100, properties=PROPERTIES if hard else ()))


def every_large(hard: bool) -> Load:
    return Load(each(500, "t?every:1h"), readings(60, 20000 if hard else 0))


def every_shared(hard: bool) -> Load:
    return Load(each(1000, "t/%2B?every:1h&get:.temperature" if hard else "t/%2B?.id=d7"),
                [message(f"t/{i % 10}", reading(i, temperature=20 + i % 7 / 4)) for i in range(300)])


def changed_object(hard: bool) -> Load:
    return Load(each(500, "t?changed:.data" if hard else "t?changed:.humidity"), readings(50, 5000))


def except_mixed(hard: bool) -> Load:
    return Load([[f"t?changed&except:.seq,.f{i % 4}&.seq>{i}"] for i in range(500)], readings(50, 5000 if hard else 0))


def rule_readers(hard: bool) -> Load:
    rules = [{"name": "a", "topic": "t", "read": "location = $username"}]
    return Load(each(1000, "t" if hard else "t?location=c{}"), readings(300, properties=PROPERTIES), {"rules": rules} if hard else None)


def publisher(hard: bool) -> Load:
    return Load(each(1, "t"), readings(3000, properties=PROPERTIES), copies=1, settings=["plugin_opt_publisher true"] * hard)


def rule_elsewhere(hard: bool) -> Load:
    rules = [{"name": "a", "topic": "t", "read": "tenant = $username"}] + [{"name": "b", "topic": "o", "write": ".a < 1"}] * hard
    return Load(each(500, "t"), readings(60, 30000, [("tenant", "x")]), {"rules": rules})


def rules_many(hard: bool, n: int = 1000, first: str = "site") -> Load:
    rules = [{"name": f"r{i}", "topic": f"{first}/t{i}/#", "write": ".humidity < 101"} for i in range(n if hard else 10)]
    return Load([], [message(f"site/t{i % 10}/x", reading(i)) for i in range(4000)], {"rules": rules})


def lower(hard: bool) -> Load:
    field = "LOWER(.text)" if hard else ".text"
    sentences = "the device reported an error at the gate, retry. " * 40
    return Load(each(200, f"t?sql:{field} LIKE '%25error {{}}%25'"), [message("t", {"seq": i, "text": sentences}) for i in range(50)])


def unrelated_paths(hard: bool) -> Load:
    others = [[f"o/{client}/{i}?.f{client}_{i}.v>1" for i in range(500)] for client in range(20 if hard else 0)]
    return Load([["t?.humidity>80"], *others], readings(5000))


def ranges(hard: bool) -> Load:
    return Load(each(500, "t?sql:.humidity BETWEEN 10{0} AND 20{0} OR .id LIKE 'd{0}%25'" if hard else "t?.id=d{}"), readings(300))


# ---- measuring ----

@dataclass
class Run:
    stack: ExitStack
    arguments: argparse.Namespace

    def broker(self, subscriptions: Sequence[Sequence[str]] = (), config: object = None, plugin: bool = True) -> Mosquitto:
        return Mosquitto(self.stack, [self.arguments.mosquitto], self.arguments.plugin if plugin else None, subscriptions, config)


Side = Callable[[Run, bool], Callable[[], float]]  # prepares one side, and returns what measures a round


def messages(make: Callable[[bool], Load]) -> Side:
    def side(run: Run, hard: bool) -> Callable[[], float]:
        load = make(hard)
        broker = load.start(run.stack, [run.arguments.mosquitto], run.arguments.plugin)

        def measure() -> float:
            cost = broker.publish(load.messages)
            broker.expect(load.copies * len(load.messages))
            return cost
        return measure
    return side


def unused(run: Run, hard: bool) -> Callable[[], float]:
    broker = run.broker(each(1, "t"), plugin=hard)
    burst = readings(3000, properties=PROPERTIES)

    def measure() -> float:
        cost = broker.publish(burst)
        broker.expect(len(burst))
        return cost
    return measure


def defer(run: Run, n_clients: int, n_topics: int) -> tuple[float, int]:
    """Let 10 KB wait on each topic. Returns the growth in MB, and all copies that have arrived."""
    broker = run.broker(each(n_clients, "t/%2B?every:1h"))
    broker.publish([message(f"t/{i}", 1) for i in range(n_topics)])
    copies = broker.expect(n_clients * n_topics)
    before = broker.memory_mb()
    broker.publish([message(f"t/{i}", "x" * 10000) for i in range(n_topics)])
    return broker.memory_mb() - before, copies + broker.delivered()


def every_memory(run: Run, hard: bool) -> Callable[[], float]:
    return lambda: defer(run, 50 if hard else 1, 200)[0]


def every_limit(run: Run, hard: bool) -> Callable[[], float]:
    return lambda: defer(run, 300, 100)[1] if hard else 300 * 100


def every_late(run: Run, hard: bool) -> Callable[[], float]:
    topics = [f"home/d{i}/state" for i in range(10000)]
    broker = run.broker([topics if hard else ["home/#"]] * 2, default_filter("silent:2s"))

    def measure() -> float:
        broker.publish([message(topic, 1) for topic in topics])
        start = broker.cpu_us()
        copies = broker.expect(2 * len(topics))
        return (broker.cpu_us() - start) / copies
    return measure


def get_late(run: Run, hard: bool) -> Callable[[], float]:
    broker = run.broker(each(300, "t/%2B?silent:1s&get:.temperature"))
    history = [reading(i) for i in range(700 if hard else 0)]

    def measure() -> float:
        broker.publish([message(f"t/{i}", reading(i, history=history)) for i in range(10)])
        start = broker.cpu_us()
        for client in broker.subscribers:
            client.input.peek()  # wait here: polling the broker's count would cost it more than the copies
        copies = broker.expect(10 * len(broker.subscribers))
        return (broker.cpu_us() - start) / copies
    return measure


def reload(run: Run, hard: bool) -> Callable[[], float]:
    n = 10000 if hard else 1000
    broker = run.broker(config={
        "rules": [{"name": f"r{i}", "topic": f"site/t{i}/#", "write": f"p{i} IS NULL"} for i in range(n)],
        "subscriptions": [{"name": f"s{i}", "topic": "#", "for": f"$username = 'u{i}'", "filter": "every:1s"} for i in range(n)]})

    def measure() -> float:
        start = broker.cpu_us()
        broker.processes[0].send_signal(signal.SIGHUP)
        for _ in range(3):  # the broker handles the signal at the end of a turn of its loop
            broker.publisher.sync()
        return (broker.cpu_us() - start) / (2 * n)
    return measure


def reconnect(run: Run, hard: bool, persistent: bool = False, with_status: bool = False) -> Callable[[], float]:
    n = 50 if run.arguments.smoke else 5000
    broker = run.broker(plugin=hard)

    def measure() -> float:
        start = broker.cpu_us()
        for client in broker.subscribers:
            client.close()
        broker.subscribers = []
        for i in range(n):
            client = broker.connect(f"c{i}", [f"{topic}?.id=d{i}" if hard else topic for topic in "abc"], persistent)
            broker.subscribers.append(client)
            if with_status:
                client.socket.sendall(message(f"status/{i}", "online", retain=True))
        cost = (broker.cpu_us() - start) / n
        broker.publish([message("b", reading(0, id="d7"))])
        broker.expect(1 if hard else n)
        return cost
    measure()
    return measure


# name: limit, rounds, side, what is divided
SHAPES: dict[str, tuple[float, int, Side, str]] = {
    "unused": (1.3, 21, unused, "one subscriber, no filter anywhere: plugin / no plugin"),
    "publisher": (1.3, 21, messages(publisher), "one subscriber: with / without plugin_opt_publisher"),
    "get_copy": (1.3, 21, messages(get_copy), "200 subscribers: get: / a filter that passes"),
    "get_many": (2, 7, messages(get_many), "one client, 2,000 subscriptions: get: / a filter that passes"),
    "get_wildcards": (2, 7, messages(partial(get_many, topic="home/d{}/+")), "the same with wildcards"),
    "get_elsewhere": (2, 7, messages(get_elsewhere), "999 filters: with / without a get: on another topic"),
    "get_late": (2, 5, get_late, "a deferred copy with get:, 300 subscribers of ten topics: 60 KB / 100 bytes"),
    "lists_many": (2.5, 7, messages(lists_many), "500 filters with [*] on 5 KB: 12 paths / 1"),
    "lists_collide": (1.6, 7, messages(lists_collide), "two paths with [*]: with / without unrelated fields"),
    "every_properties": (1.6, 7, messages(every_properties), "500 x every:, five User Properties / none"),
    "every_large": (2, 7, messages(every_large), "500 x every:, 20 KB / 85 bytes"),
    "every_shared": (2, 7, messages(every_shared), "1,000 subscribers of ten topics: every: / a filter holds the message back"),
    "every_memory": (3, 1, every_memory, "MB for 200 deferred messages of 10 KB: 50 subscribers / 1"),
    "every_limit": (1, 1, every_limit, "300 x every: on 1 MB of messages: copies that arrive / should"),
    "every_late": (2.5, 1, every_late, "a deferred copy, two clients: 10,000 subscriptions each / 1"),
    "changed_object": (1.6, 7, messages(changed_object), "500 x changed:, an object of 5 KB / a number"),
    "except_mixed": (1.6, 7, messages(except_mixed), "500 different filters with four lists of except:, 5 KB / 85 bytes"),
    "rule_readers": (4, 7, messages(rule_readers), "1,000 readers, five User Properties: a rule denies / their filters hold back"),
    "rule_elsewhere": (1.6, 7, messages(rule_elsewhere), "500 readers of 30 KB: with / without a payload rule on another topic"),
    "rules_many": (3, 7, messages(rules_many), "one rule applies: 1,000 rules / 10"),
    "rules_wildcards": (3, 7, messages(partial(rules_many, n=10000, first="+")), "the same with 10,000 that begin with +"),
    "lower": (1.6, 7, messages(lower), "200 searches in 2 KB: with / without LOWER"),
    "unrelated_paths": (1.8, 7, messages(unrelated_paths), "with / without 10,000 other paths on other topics"),
    "ranges": (3, 7, messages(ranges), "500 filters: BETWEEN, OR and LIKE / equality"),
    "reload": (2.5, 5, reload, "SIGHUP, for each entry: 10,000 rules and default filters / 1,000"),
    "reconnect_clean": (1.5, 3, reconnect, "5,000 clients reconnect and subscribe to three topics: filters / no plugin"),
    "reconnect_status": (1.5, 3, partial(reconnect, with_status=True), "the same, and each publishes a retained status"),
    "reconnect_persistent": (1.5, 3, partial(reconnect, persistent=True), "the same with persistent sessions"),
}


def backlog(run: Run) -> bool:
    """100,000 deferred copies are due at once. Another client would wake the broker, so its waits are measured in a second round."""
    n_clients, n_topics = (10, 10) if run.arguments.smoke else (500, 200)
    broker = run.broker(each(n_clients, "t/%2B?silent:1s"))
    burst = [message(f"t/{i}", reading(i)) for i in range(n_topics)]
    expected = b"".join(message(f"t/{i}", reading(i), [("silent", "1")]) for i in range(n_topics))
    due = time.monotonic() + 1
    broker.publish(burst)
    for client in broker.subscribers:
        assert client.input.read(len(expected)).count(b"silent") == n_topics
    seconds = time.monotonic() - due
    broker.expect(0)

    broker.publish(burst)
    end = time.monotonic() + 1 + seconds
    longest = 0.0
    while (start := time.monotonic()) < end:
        broker.publisher.sync()
        longest = max(longest, time.monotonic() - start)
        time.sleep(0.001)
    rate = broker.expect(n_clients * n_topics) / seconds
    print(f"{'backlog':20} {rate:,.0f} deferred copies a second (at least 50,000); others wait {longest * 1000:.0f} ms (at most 50)")
    return rate >= 50000 and longest <= 0.05


def check(run: Run, name: str) -> bool:
    limit, rounds, side, description = SHAPES[name]
    measure_hard, measure_easy = side(run, True), side(run, False)
    pairs = [(measure_hard(), measure_easy()) for _ in range(1 if run.arguments.smoke else rounds)]
    if run.arguments.smoke:
        return True
    ratio, hard, easy = sorted((hard / easy, hard, easy) for hard, easy in pairs)[rounds // 2]
    print(f"{name:20} {ratio:5.2f}, limit {limit:<3} {hard:8.1f} / {easy:<8.1f} {description}", flush=True)
    return ratio <= limit


def main() -> None:
    arguments = prepare(__doc__, [*SHAPES, "backlog"])
    failed = []
    for name in arguments.names:
        with ExitStack() as stack:
            run = Run(stack, arguments)
            if not (backlog(run) if name == "backlog" else check(run, name)):
                failed.append(name)
    if failed and not arguments.smoke:
        sys.exit("beyond the limit: " + ", ".join(failed))


if __name__ == "__main__":
    main()
