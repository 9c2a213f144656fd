#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Compares the plugin with version 1.0.0: runs a benchmark with each in turn, five times, and prints the medians.

    bench/versions.py OLD/mosquitto_subscription_filter.so build/bench/broker --filters 1000
    bench/versions.py OLD/mosquitto_subscription_filter.so build/bench/pauses
"""
import json
import statistics
import subprocess
import sys

RUNS = 5
FIGURES = ('least', 'median', 'most', 'ratio')

Results = dict[str, dict[str, list[float]]]  # by row and figure, a value from each run


def run(command: list[str], results: Results) -> None:
    for row in json.loads(subprocess.check_output([*command, '--json'])):
        figures = results.setdefault(row['name'], {})
        values = row['min'], row.get('ns', row.get('bytes')), row['max'], row.get('ratio')
        for figure, value in zip(FIGURES, values):
            if value is not None:
                figures.setdefault(figure, []).append(value)


def medians(figures: dict[str, list[float]]) -> str:
    return ''.join(f'{statistics.median(values):18,.2f}' for values in figures.values())


def main(old_plugin: str, command: list[str]) -> None:
    old: Results = {}
    new: Results = {}
    for _ in range(RUNS):
        run([*command, '--filter', old_plugin, '--released'], old)
        run(command, new)
    print('ns, bytes' + ''.join(f'{figure:>18}' for figure in FIGURES))
    for name, figures in new.items():
        print(name, '    1.0.0' + medians(old.get(name, {})), '      now' + medians(figures), sep='\n')


if __name__ == '__main__':
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    main(sys.argv[1], sys.argv[2:])
