#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""How long the broker is busy while other clients wait, in ms of its CPU time. stalls.py does the same for many rules.

  filters   one message of 65 KB, if a client has as many expensive filters as the default limits allow
  retained  one SUBSCRIBE whose filter reads 100 MB of retained messages, or as much as its budget allows
  clients   many clients change their subscriptions at once, and a new rule moves 8,000 members of shared subscriptions
"""
import argparse
import signal
import statistics
from collections.abc import Callable, Sequence
from contextlib import ExitStack

from rig import DISCONNECT, SUBACK, SUBSCRIBE, UNSUBSCRIBE, Mosquitto, compact, message, packet, prepare, reading, subscription, text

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


def main() -> None:
    parts = {"filters": filters, "retained": retained, "clients": clients}
    arguments = prepare(__doc__, list(parts))
    for name in arguments.names:
        parts[name](arguments)


if __name__ == "__main__":
    main()
