# SPDX-License-Identifier: BSD-3-Clause
"""A guard against slower code that is not a clock: instructions per decision, evaluation, payload and new filter, counted by callgrind.

    budget.py BUILD DECISION ENGINE THROTTLE MOSQUITTO PLUGIN [--update]

BUILD names compiler and optimisation, for instance "x86_64 gcc 12 -O2". budget.json has, for each such name, how many
instructions each workload may take; for another name they are counted but not checked (exit status 77: skipped), for other
code takes other numbers. More than SLACK above the budget is a failure. --update writes what was counted into budget.json.
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from typing import Callable, Iterator

import crowd
import rig
import shapes
import sparkplug

SLACK = 0.03
SHAPE_SLACK = 0.1  # in a real broker, the same build varies by some percent with the addresses of strings
SKIPPED = 77
BUDGET = pathlib.Path(__file__).with_name("budget.json")
CASES = ("different", "equal", "matching", "three", "beside", "plain")
OPTIONS = {"changed": "held back by changed:.temperature", "elements": "held back by .gateways[*].rssi>-50, 3 elements"}
# Cliffs: a list is searched for each message; work is repeated for each subscriber; one topic makes another expensive.
SHAPES: list[Callable[[bool], shapes.Load]] = [shapes.rules_many, shapes.changed_object, shapes.every_shared, shapes.rule_elsewhere]


def total(out: pathlib.Path) -> int:
    totals = re.search(r"^totals: (\d+)", out.read_text(), re.MULTILINE)
    return int(totals[1]) if totals else 0


def count_in_broker(function: str, start: Callable[[contextlib.ExitStack, list[str]], rig.Mosquitto], run: Callable[[rig.Mosquitto], int]) -> float:
    """Instructions in a callback of the plugin, for each message or copy: `run` says how many there were."""
    with contextlib.ExitStack() as stack:
        out = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()), "callgrind.out")
        broker = start(stack, ["valgrind", "--tool=callgrind", f"--toggle-collect={function}", "--zero-before=on_unsubscribe",
                               f"--callgrind-out-file={out}"])
        broker.connect("start").request(rig.UNSUBSCRIBE, b"\0\1\0" + rig.text("start"), rig.UNSUBACK)
        n = run(broker)
        broker.stop()
        instructions = total(out)
    assert instructions > 0, f"no instruction was seen in {function}"
    return instructions / n


def count_load(load: shapes.Load, mosquitto: str, plugin: str) -> float:
    """In the access checks, for each message."""
    def run(broker: rig.Mosquitto) -> int:
        broker.publish(load.messages)
        broker.expect(load.copies * len(load.messages))
        return len(load.messages)
    return count_in_broker("on_acl_check", lambda stack, valgrind: load.start(stack, [*valgrind, mosquitto], plugin), run)


def ordinary_filters() -> shapes.Load:
    """Each kind of filter in crowd.py has a topic with 100 subscribers. Two kinds depend on the turns of the broker's loop."""
    kinds = [shape for name, shape in crowd.FILTERS.items() if name not in ("churn", "digits as text")]
    topics = [f"t{i}" for i in range(len(kinds))]
    return shapes.Load([[kind.subscription(k, topic) for topic, kind in zip(topics, kinds)] for k in range(100)],
                       [kind.message(k, topic) for topic, kind in zip(topics, kinds) for k in range(10)], copies=1)


def count_get_late(mosquitto: str, plugin: str) -> float:
    """In MESSAGE_OUT, for each copy: late copies of two messages of 60 KB share the work of get:. They come from the queue of a
    session, all in one turn of the broker's loop. Deferred copies would depend on the clock, which empties the cache."""
    def run(broker: rig.Mosquitto) -> int:
        absent = broker.connect("late", persistent=True)
        absent.request(rig.SUBSCRIBE, rig.subscription(["t?get:.temperature"])[:-1] + b"\1", rig.SUBACK)
        absent.socket.sendall(rig.packet(rig.DISCONNECT, b""))
        absent.input.read()  # until the broker has closed the connection
        publisher = broker.connect("qos1")
        for i in range(20):
            payload = rig.compact(rig.reading(i % 2, history=[rig.reading(k) for k in range(700)]))
            publisher.request(rig.PUBLISH | 2, rig.text("t") + b"\0\1\0" + payload, rig.PUBACK)
        broker.subscribers = [broker.connect("late", persistent=True)]
        return broker.expect(20)
    return count_in_broker("on_message_out", lambda stack, valgrind: rig.Mosquitto(stack, [*valgrind, mosquitto], plugin), run)


def count(function: str, command: list[str]) -> float:
    """Instructions in `function` and what it calls, for each call of the workload, which prints how many it made."""
    with tempfile.TemporaryDirectory() as folder:
        out = pathlib.Path(folder, "callgrind.out")
        run = subprocess.run(
            ["valgrind", "--tool=callgrind", f"--toggle-collect={function}", f"--callgrind-out-file={out}", *command],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, universal_newlines=True)
        if run.returncode != 0:
            sys.exit(f"{' '.join(command)}: exit status {run.returncode}\n{run.stdout}{run.stderr}")
        calls = int(run.stdout.split()[0])
        instructions = total(out)
    if instructions < calls:
        sys.exit(f"{' '.join(command)}: no instruction was seen in {function}")
    return instructions / calls


def workloads(decision: str, engine: str, throttle: str) -> Iterator[tuple[str, str, list[str]]]:
    for case in CASES:
        command = [decision, "--count", "--case", case, "--clients", "1000", "--messages", "200"]
        yield f"decision/{case}", "read_copy", command
    yield "evaluation", "sf_eval", [engine, "--count", "evaluations"]
    yield "payload", "bench_payload", [engine, "--count", "payloads"]
    yield "compiling", "bench_compile", [engine, "--count", "filters"]
    for name, row in OPTIONS.items():
        yield name, "bench_message", [throttle, "--count", row]


def main(arguments: list[str], update: bool) -> int:
    build, *programs, mosquitto, plugin = arguments
    budgets = json.loads(BUDGET.read_text())
    os.environ.pop("MALLOC_PERTURB_", None)  # meson sets it, and then malloc and free fill their memory
    if shutil.which("valgrind") is None:
        print("skipped: no valgrind here")
        return SKIPPED
    counted = {name: round(count(function, command), 1) for name, function, command in workloads(*programs)}
    for shape in SHAPES:
        load = shape(True)
        load.subscriptions, load.messages = load.subscriptions[:100], load.messages[:50]
        counted[f"shape/{shape.__name__}"] = round(count_load(load, mosquitto, plugin), 1)
    counted["shape/get_late"] = round(count_get_late(mosquitto, plugin), 1)
    counted["shape/crowd"] = round(count_load(ordinary_filters(), mosquitto, plugin), 1)
    binary, text = (sparkplug.LOADS[name].cost(mosquitto, plugin, 2000) for name in ("sparkplug", "json"))
    counted["sparkplug/100 json"] = round(100 * binary / text, 1)  # for each 100 instructions of the same message as JSON
    if update:
        budgets[build] = counted
        BUDGET.write_text(json.dumps(budgets, indent=4, sort_keys=True) + "\n")
    if build not in budgets:
        for name, instructions in counted.items():
            print(f"{name:20} {instructions:8.1f} instructions")
        print(f"not checked: {BUDGET.name} has no budget for {build}")
        return SKIPPED
    failed = False
    for name, instructions in counted.items():
        budget = budgets[build].get(name, 0)
        slack = SHAPE_SLACK if name.startswith("shape/") else SLACK
        remark = ""
        if instructions > budget * (1 + slack):
            remark = "too many"
            failed = True
        elif instructions < budget * (1 - slack):
            remark = "fewer: --update lowers the budget"
        print(f"{name:20} {instructions:8.1f} instructions, budget {budget:8.1f}  {remark}".rstrip())
    return 1 if failed else 0


if __name__ == "__main__":
    arguments = [argument for argument in sys.argv[1:] if argument != "--update"]
    if len(arguments) != 6:
        sys.exit(__doc__)
    sys.exit(main(arguments, update="--update" in sys.argv))
