#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The CPU time of `mosquitto_filter grep` against GNU grep, on a log of 30,000 lines that all match.

They take turns, and the median ratio counts. The exit status is 1 if it is beyond its limit.
"""

import argparse
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from lib.devices import room_state
from lib.rig import ROOT, compact

LINES, ROUNDS, LIMIT = 30_000, 15, 3.5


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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--tool', default=str(ROOT / 'build/cli/mosquitto_filter'))
    commands = [parser.parse_args().tool, 'grep', '.battery>=0'], ['grep', '-F', 'battery']
    with tempfile.TemporaryDirectory() as folder:
        log = Path(folder, 'log')
        log.write_bytes(b''.join(compact(room_state(i)) + b'\n' for i in range(LINES)))
        rounds = [[measure_ms(command, log) for command in commands] for _ in range(ROUNDS)]
    ours_ms, theirs_ms = (statistics.median(times) for times in zip(*rounds))
    ratio = statistics.median(ours / theirs for ours, theirs in rounds)
    print(f'{ours_ms:.0f} ms, GNU grep {theirs_ms:.0f} ms: {ratio:.1f} times, limit {LIMIT}')
    sys.exit(ratio > LIMIT)


if __name__ == '__main__':
    main()
