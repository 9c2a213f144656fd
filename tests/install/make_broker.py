#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Home Assistant builds Mosquitto with make, which exports fewer functions. A read rule costs at most twice as much there."""

import contextlib
import os
import shutil
import subprocess

from lib.rig import ROOT, CountedMosquitto, Properties, message, prepare_counting, reading
from shapes import Load, each

FIELDS = {f'field{i}': i for i in range(40)}
CASES: list[tuple[str, Properties]] = [
    ('.tenant = $username', []),
    ('.tenant = $username', [('tenant', 'c0')]),
    ('tenant = $username', [('tenant', 'c0')]),
]


def broker(*arguments: str) -> str:
    return subprocess.check_output([ROOT / 'scripts/broker', *arguments], text=True).strip()


def count_load(load: Load, mosquitto: str, plugin: str) -> float:
    """Instructions in the access checks, for each message."""
    with contextlib.ExitStack() as stack:
        counted = CountedMosquitto(
            stack, ['--toggle-collect=on_acl_check', mosquitto], plugin, load.subscriptions, load.config
        )
        counted.publish(load.messages)
        instructions = counted.publish(load.messages)
        counted.expect(2 * load.copies * len(load.messages))
    assert instructions > 1000, 'no instruction was seen in on_acl_check'
    return instructions


def main() -> None:
    if shutil.which('valgrind') is None or not (ROOT / '.deps/mosquitto-make').exists():
        print('1..0 # SKIP it needs valgrind, and scripts/broker --make')
        return
    prepare_counting()
    brokers = [broker('--make'), broker()]
    for number, (rule, properties) in enumerate(CASES, 1):
        load = Load(
            each(100, 't'),
            [message('t', reading(i, **FIELDS, tenant='c0'), properties) for i in range(20)],
            {'rules': [{'name': 'own', 'topic': 't', 'read': rule}]},
            copies=1,
        )
        make, cmake = (count_load(load, program, os.environ['TEST_PLUGIN']) for program in brokers)
        print(f'# instructions for each copy: {make / 100:.0f} with make, {cmake / 100:.0f} with CMake')
        print(f"{'ok' if make <= 2 * cmake else 'not ok'} {number} - {rule}, User Properties: {len(properties)}")
    print(f'1..{len(CASES)}')


main()
