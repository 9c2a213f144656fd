#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""How long other clients wait while a broker with 10,000 rules does something big.

One client pings all the time. A row shows its longest wait, the broker's CPU time during that wait, and how much the
broker's peak memory has grown. The exit status is 1 if the CPU time is above the row's limit: unlike the wait, it does not
depend on what else the machine does.
"""
import argparse
import json
import select
import signal
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from rig import PUBLISH, SUBACK, SUBSCRIBE, Mosquitto, compact, message, packet, prepare, subscription

CONTROL = "$CONTROL/subscription-filter/v1"
READS = {
    "equal": "tenant = $username",
    "different": "$username IN ('admin', 'user{0}') OR level > {0}",
}


class Run:
    def __init__(self, stack: ExitStack, arguments: argparse.Namespace, read: str) -> None:
        self.n_rules, self.n_users = (200, 5) if arguments.smoke else (10000, 300)
        self.rules = [{"name": f"r{i}", "topic": f"z/{i}/#", "read": read.format(i)} for i in range(self.n_rules)]
        self.broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, config={"rules": self.rules},
                                settings=["plugin_opt_control true"])
        self.client = self.broker.connect("user7", [CONTROL + "/response"])
        self.wait_ms = self.cpu_ms = self.grown_mb = 0.0

    def peak_mb(self) -> float:
        status = Path(f"/proc/{self.broker.processes[0].pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) / 1024

    def watch(self, begin: Callable[[], object], has_ended: Callable[[], object]) -> None:
        """Ping from `begin` to the end. A ping before it may still overtake, so a few more follow."""
        peak, further = self.peak_mb(), 3
        wall, cpu = time.monotonic(), self.broker.cpu_us()
        begin()
        while further > 0:
            further -= bool(has_ended())
            self.broker.publisher.sync()
            before, wall, cpu = (wall, cpu), time.monotonic(), self.broker.cpu_us()
            self.cpu_ms, self.wait_ms = max((self.cpu_ms, self.wait_ms), ((cpu - before[1]) / 1000, (wall - before[0]) * 1000))
        self.grown_mb = self.peak_mb() - peak

    def send(self, request: bytes, answer: int) -> bytes:
        self.watch(lambda: self.client.socket.sendall(request), lambda: select.select([self.client.socket], [], [], 0)[0])
        return self.client.receive(answer)

    def ask(self, commands: list[dict[str, object]]) -> Any:
        body = self.send(message(CONTROL, {"commands": commands}), PUBLISH)
        return json.loads(body[body.index(b"{"):])["responses"]

    def reload(self, rules: list[dict[str, str]]) -> None:
        (self.broker.folder / "config.json").write_bytes(compact({"rules": rules}))
        log = self.broker.folder / "0.log"
        start = log.stat().st_size
        self.watch(lambda: self.broker.processes[0].send_signal(signal.SIGHUP), lambda: b"' read: " in log.read_bytes()[start:])


def subscribe(run: Run, topic: str) -> None:
    request = packet(SUBSCRIBE, subscription([topic.format(i) for i in range(100)]))
    assert run.send(request, SUBACK)[3:] == bytes(100), "refused"


def list_rules(run: Run, n: int) -> None:
    responses = run.ask([{"command": "listRules"}] * n)
    assert len(responses) == n and len(responses[0]["data"]["rules"]) == run.n_rules


def search(run: Run) -> None:
    for i in range(10):  # the broker limits the size of a SUBSCRIBE
        run.client.subscribe([f"{i}{'a' * 60000}?x=1"])
    assert run.ask([{"command": "listFilters", "search": "A" * 30000 + "b"}])[0]["data"]["totalCount"] == 0


def set_enabled(run: Run) -> None:
    assert run.ask([{"command": "setEnabled", "enabled": "deliver"}])[0]["data"] == {"enabled": "deliver"}


def reload(run: Run, n_changed: int, has_users: bool = False) -> None:
    run.client.subscribe([f"$share/g{i}/z/#" for i in range(100)])
    for i in range(run.n_users if has_users else 0):
        run.broker.connect(f"user{10 + i}", ["$share/g/z/#"])
    run.reload([{**rule, "read": "owner = $username"} for rule in run.rules[:n_changed]] + run.rules[n_changed:])


ROWS: dict[str, tuple[int, Callable[[Run], None], str]] = {
    "subscribe": (50, lambda run: subscribe(run, "$share/g{}/z/#"), "one SUBSCRIBE of 100 share groups on all rules"),
    "subscribe-topics": (200, lambda run: subscribe(run, "$share/g/z/+/t{}"), "the same with 100 topic filters"),
    "list": (50, lambda run: list_rules(run, 1), "listRules"),
    "list-100": (50, lambda run: list_rules(run, 100), "100 listRules in one message"),
    "search": (50, search, "listFilters: 30 KB that nearly match ten topics of 60 KB"),
    "set-enabled": (50, set_enabled, "setEnabled"),
    "reload": (50, lambda run: reload(run, 0), "SIGHUP with these share groups, the file is unchanged"),
    "reload-changed": (400, lambda run: reload(run, 1), "the same, a rule has changed"),
    "reload-users": (800, lambda run: reload(run, 1, True), "the same with 300 more members, all different users"),
}


def main() -> None:
    arguments = prepare(__doc__, list(ROWS))
    failed = []
    print(f"{'':17} {'rules':9} wait ms  CPU ms  limit     MB")
    for name in arguments.names:
        limit, act, description = ROWS[name]
        for kind, read in READS.items():
            with ExitStack() as stack:
                run = Run(stack, arguments, read)
                act(run)
            print(f"{name:17} {kind:9} {run.wait_ms:7.0f} {run.cpu_ms:7.0f} {limit:6} {run.grown_mb:6.0f}  {description}", flush=True)
            failed += [f"{name} ({kind})"] * (run.cpu_ms > limit)
    if failed and not arguments.smoke:
        sys.exit("beyond the limit: " + ", ".join(failed))


if __name__ == "__main__":
    main()
