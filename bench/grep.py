#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The CPU time of `mosquitto_filter grep` against GNU grep, on a log of 30,000 lines that all match.

They take turns, and the median ratio counts. budget.py limits the instructions.
"""

import argparse
import resource
import statistics
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from lib.devices import room_state
from lib.rig import ROOT, compact, instructions

LINES, ROUNDS = 30_000, 15
COUNTED = {'grep/plain': '.battery>=0', 'grep/resolve': 'becomes&resolve&.battery<50', 'grep/properties': 'site=north'}


def cpu_of_children_ms() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return 1000 * (usage.ru_utime + usage.ru_stime)


def measure_ms(command: list[str], log: Path) -> float:
    """The output goes to a file, because GNU grep stops at the first match if it writes to /dev/null."""
    output = log.with_suffix('.out')
    before = cpu_of_children_ms()
    with output.open('wb') as out:
        subprocess.run([*command, log], stdout=out, check=True)
    assert output.read_bytes() == log.read_bytes(), f'{command[0]} has not printed each line'
    return cpu_of_children_ms() - before


def record(number: int) -> object:
    """As mosquitto_sub -F %j prints it, with three User Properties."""
    properties = [{'site': 'north'}, {'tenant': 'acme'}, {'device': f'd{number}'}]
    payload = compact(room_state(number)).decode()
    return {'topic': 't', 'payloadlen': len(payload), 'properties': {'user-properties': properties}, 'payload': payload}


def write_log(folder: str, n_lines: int, line: Callable[[int], object] = room_state) -> Path:
    log = Path(folder, 'log')
    log.write_bytes(b''.join(compact(line(i)) + b'\n' for i in range(n_lines)))
    return log


def count(tool: str) -> dict[str, float]:
    """For budget.py: the instructions for each line."""
    n_lines, counted = 5000, {}
    with tempfile.TemporaryDirectory() as folder:
        report = Path(folder, 'report')
        for name, expression in COUNTED.items():
            log = write_log(folder, n_lines, record if name == 'grep/properties' else room_state)
            callgrind = ['valgrind', '--tool=callgrind', f'--callgrind-out-file={report}']
            subprocess.run([*callgrind, tool, 'grep', expression, log], capture_output=True, check=True)
            counted[name] = instructions(report) / n_lines
    return counted


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--tool', default=str(ROOT / 'build/cli/mosquitto_filter'))
    commands = [parser.parse_args().tool, 'grep', '.battery>=0'], ['grep', '-F', 'battery']
    with tempfile.TemporaryDirectory() as folder:
        log = write_log(folder, LINES)
        rounds = [[measure_ms(command, log) for command in commands] for _ in range(ROUNDS)]
    ours_ms, theirs_ms = (statistics.median(times) for times in zip(*rounds))
    ratio = statistics.median(ours / theirs for ours, theirs in rounds)
    print(f'{ours_ms:.0f} ms, GNU grep {theirs_ms:.0f} ms: {ratio:.1f} times')


if __name__ == '__main__':
    main()
