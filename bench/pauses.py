#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""How long the broker is busy while other clients wait, in ms of its CPU time. stalls.py does the same for many rules.

  filters   one message of 65 KB, if a client has as many expensive filters as the default limits allow
  retained  one SUBSCRIBE whose filter reads 100 MB of retained messages, or as much as its budget allows
  clients   many clients change their subscriptions at once, and a new rule moves 8,000 members of shared subscriptions
  tenants   a greedy user takes all that it can, mostly with an identifier of 65,535 bytes. Another user must lose nothing, and
            wait at most 50 ms or twice as long as without the plugin. Otherwise the exit status is 1
"""
import argparse
import signal
import statistics
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from functools import partial

from rig import DISCONNECT, Client, SUBACK, SUBSCRIBE, UNSUBSCRIBE, Mosquitto, compact, message, packet, prepare, reading, subscription, text

LONG = "x" * 245


def many(n: int, part: str, between: str = "&") -> str:
    """{0} will be the number of the filter."""
    return between.join(part.replace("@", f"{{0}}0{i}") for i in range(n))


def repeated(letter: str) -> bytes:
    return message("t", 0, [("p", letter * 250)] * 250)


COSTLY = {
    "LIKE with _": (f"sql:p LIKE '%25{'a' * 57}_b{{0}}%25'", message("t", 0, [("p", "a" * 64000)])),
    "LOWER($payload) LIKE": (f"sql:LOWER($payload) LIKE '%25{'a' * 40}_b{{0}}%25'", message("t", "A" * 65000)),
    "CONTAINS": (f"sql:p CONTAINS '{'a' * 60}b{{0}}'", message("t", 0, [("p", "a" * 64000)])),
    "480 equalities, 250 properties of one name": (many(480, "p=@"), repeated("z")),
    "10 equalities with long texts, the same": (many(10, f"p={LONG}@"), repeated("x")),
    "400 comparisons with numbers, the same": (many(400, "p<1@"), repeated("9")),
    "140 paths that the payload lacks": ("sql:" + many(140, ".a@.b = 1", " OR "), message("t", [{"a101": {"b": 7}}] * 3800)),
}


def filters(arguments: argparse.Namespace) -> None:
    for description, (expression, costly) in COSTLY.items():
        with ExitStack() as stack:
            broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin)
            client, n = broker.connect("costly"), 0
            while n < (2 if arguments.smoke else 1000) and \
                    client.request(SUBSCRIBE, subscription([f"$share/g{n}/t?" + expression.format(n)]), SUBACK)[3] == 0:
                n += 1
            assert n > 0, f"refused: {description}"
            print(f"{statistics.median(broker.publish([costly]) for _ in range(11)) / 1000:7.1f}  {n} x {description}", flush=True)


def retained(arguments: argparse.Namespace) -> None:
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, config={"retained": "filter"})
        for description, payload, expression in [
            ("an equality, one long string", reading(0, text="x" * 60000), ".id=d7"),
            ("an equality, 700 readings", {"id": "none", "all": [reading(i) for i in range(700)]}, ".id=d7"),
            ("an equality, 6,000 names", {f"f{i}": 1 for i in range(6000)}, ".id=d7"),
            ("16 x LIKE", {"text": "a" * 60000}, "sql:" + " OR ".join(f".text LIKE '%25{'a_' * 20}{i}%25'" for i in range(16))),
            ("16 paths with [*]", {"all": [1] * 30000}, "sql:" + " OR ".join(f".all[*].f{i} = 1" for i in range(16))),
            ("only:, 30,000 numbers", {"all": [1] * 30000}, "every:1h&only:.id&partial&get:.all[0]"),
        ]:
            first = message("t/0000", payload, retain=True)
            broker.publish([first.replace(b"t/0000", b"t/%04d" % i, 1) for i in range(10 if arguments.smoke else 1700)])
            client = broker.connect("reader")
            start = broker.cpu_us()
            client.subscribe(["t/%23?" + expression])
            client.sync()
            print(f"{(broker.cpu_us() - start) / 1000:7.1f}  {description}; {client.received} copies", flush=True)
            client.close()


def busy_ms(broker: Mosquitto, start: float) -> float:
    """The CPU time from `start` until the broker has nothing more to do."""
    last, n_idle = start, 0
    while n_idle < 5:
        broker.publisher.sync()
        before, last = last, broker.cpu_us()
        n_idle = n_idle + 1 if last - before < 300 else 0
    return (last - start) / 1000


def topics(client: int, value: int | None) -> list[str]:
    return [f"{client}/{i}" + ("" if value is None else f"?r={value}") for i in range(1000)]


def at_once(arguments: argparse.Namespace, has_plugin: bool, n_clients: int, request: Callable[[int], bytes]) -> float:
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin if has_plugin else None,
                           [topics(i, 0 if has_plugin else None) for i in range(2 if arguments.smoke else n_clients)])
        start = broker.cpu_us()
        for i, client in enumerate(broker.subscribers):
            client.socket.sendall(request(i))
        cost = busy_ms(broker, start)
    return cost


def new_rule(arguments: argparse.Namespace) -> float:
    def config(name: str) -> object:
        return {"rules": [{"name": "r", "topic": "#", "read": f"{name} = $username"}]}

    with ExitStack() as stack:
        members: Sequence[list[str]] = [[f"$share/g{i % 8}/jobs?size>1"] for i in range(16 if arguments.smoke else 8000)]
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, members, config("old"))
        (broker.folder / "config.json").write_bytes(compact(config("new")))
        start = broker.cpu_us()
        broker.processes[0].send_signal(signal.SIGHUP)
        cost = busy_ms(broker, start)
    return cost


def clients(arguments: argparse.Namespace) -> None:
    for has_plugin in False, True:
        values = range(1, 8) if has_plugin else [None] * 7
        rows: dict[str, tuple[int, Callable[[int], bytes]]] = {
            "end their sessions": (40, lambda i: packet(DISCONNECT, b"")),
            "unsubscribe": (40, lambda i: packet(UNSUBSCRIBE, b"\0\1\0" + b"".join(map(text, topics(i, None))))),
            "change them 7 times": (10, lambda i: packet(SUBSCRIBE, subscription([topic for value in values for topic in topics(i, value)]))),
        }
        for description, (n, request) in rows.items():
            median = statistics.median(at_once(arguments, has_plugin, n, request) for _ in range(1 if arguments.smoke else 3))
            print(f"{median:7.1f}  {'plugin' if has_plugin else 'no plugin'}: {n} clients with 1,000 subscriptions {description}", flush=True)
    print(f"{new_rule(arguments):7.1f}  a new rule for 8,000 members of shared subscriptions")


LONG_ID = "g" * 65535
TENANT_RULES = {"rules": [{"name": "own", "topic": "sensors/#", "read": "tenant = $username"}],
                "subscriptions": [{"name": "slow", "topic": "d/#", "filter": "every:1s"}]}
GROUPS = [f"$share/{i}/t" for i in range(5000)]


def arrangement(number: int) -> str:
    return "/".join("%2B" if number >> bit & 1 else "a" for bit in range(11)) + "?x=1"


# what it does: the config_file, and its connections, each with its identifier and one SUBSCRIBE
GREEDY: dict[str, tuple[object, list[tuple[str, list[str]]]]] = {
    "5,000 shared subscriptions": (None, [(LONG_ID, GROUPS)]),
    "the same with rules": (TENANT_RULES, [(LONG_ID, GROUPS)]),
    "2,000 times the same shared subscription": (TENANT_RULES, [(LONG_ID, GROUPS[:1] * 2000)]),
    "10,000 subscriptions with a default filter": (TENANT_RULES, [(LONG_ID, [f"d/{i}" for i in range(10000)])]),
    "200 changes of a filter": (TENANT_RULES, [(LONG_ID, [f"t?a={i}" for i in range(200)])]),
    "63 sessions with 16 arrangements of wildcards each": (TENANT_RULES, [
        (f"g{client}", [arrangement(1024 + 16 * client + i) for i in range(16)]) for client in range(63)]),
}


def beside_greedy(broker: Mosquitto, connections: list[tuple[str, list[str]]], has_rules: bool) -> tuple[float, float]:
    """The longest wait of another tenant while the greedy client subscribes and leaves, and the largest state file in MB."""
    acme, globex = broker.connect("acme"), broker.connect("globex")
    waits, sizes = [], []

    def turn(action: Callable[[], object]) -> None:
        start = broker.cpu_us()
        action()
        acme.sync()
        waits.append((broker.cpu_us() - start) / 1000)
        sizes.append((broker.folder / "subscription-filter.jsonl").stat().st_size / 1e6)

    for name, entries in connections:
        greedy = Client(broker.port, name, name != LONG_ID, "greedy")
        broker.stack.callback(greedy.close)
        turn(partial(greedy.request, SUBSCRIBE, subscription(entries), SUBACK))
    turn(partial(acme.subscribe, ["sensors/%2B/temp?.v>1", "$share/w/sensors/#"]))
    if has_rules:
        globex.subscribe(["$share/w/sensors/#"])
    broker.publish([message("sensors/1/temp", {"v": i % 2 + 1}, [("tenant", "acme")]) for i in range(20)])
    broker.subscribers = [acme, globex]
    broker.expect(20 + 10)
    turn(greedy.close)
    end = time.monotonic() + 1.2  # the plugin cleans up once a second
    while time.monotonic() < end:
        turn(partial(time.sleep, 0.002))
    return max(waits), max(sizes)


def without_plugin(arguments: argparse.Namespace, name: str, entries: list[str]) -> float:
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], None)
        greedy = stack.enter_context(closing(Client(broker.port, name, False, "greedy")))
        start = broker.cpu_us()
        greedy.request(SUBSCRIBE, subscription(entries), SUBACK)
        cost = (broker.cpu_us() - start) / 1000
    return cost


def tenants(arguments: argparse.Namespace) -> None:
    failed = []
    for description, (config, connections) in GREEDY.items():
        runs, floors = [], []
        for _ in range(1 if arguments.smoke else 3):
            with ExitStack() as stack:
                broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, config=config)
                runs.append(beside_greedy(broker, connections, config is not None))
            floors.append(without_plugin(arguments, *connections[0]))
        (wait_ms, file_mb), floor_ms = statistics.median_low(runs), statistics.median(floors)
        print(f"{wait_ms:7.1f}  {description}; state file {file_mb:.1f} MB; {floor_ms:.1f} without the plugin", flush=True)
        if wait_ms > max(50, 2 * floor_ms):  # the broker searches a client's subscriptions for each new one
            failed.append(description)
    if failed and not arguments.smoke:
        sys.exit("another tenant waits too long: " + "; ".join(failed))


def main() -> None:
    parts = {"filters": filters, "retained": retained, "clients": clients, "tenants": tenants}
    arguments = prepare(__doc__, list(parts))
    for name in arguments.names:
        parts[name](arguments)


if __name__ == "__main__":
    main()
