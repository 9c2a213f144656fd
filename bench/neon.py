#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Instructions of the engine on aarch64 for the payloads of payloads.py, with and without NEON, counted by qemu.

It needs Debian's qemu-user and crossbuild-essential-arm64, and says nothing about times on real hardware.
It fails if verdicts differ, or if NEON saves less than 15 % in the median.
"""

import os
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import median

from payloads import LOADS, Load
from lib.rig import ROOT

LEAST_SAVING = 0.15
ONE_AT_A_TIME = {'QEMU_SINGLESTEP': '1', 'QEMU_ONE_INSN_PER_TB': '1'}  # the names before and since qemu 8.1
# qemu logs a line for each instruction, which ends with the name of its function.
COUNT_IN_MEASURE_US = '$NF ~ /^measure_us/ { if (!first) first = NR; last = NR } END { print last - first }'


def build(program: Path, *flags: str) -> Path:
    sources = [ROOT / 'bench/reader.c', *sorted(ROOT.glob('filter/*/*.c'))]
    options = ['-O2', '-std=c11', '-static', '-D_POSIX_C_SOURCE=200809L', '-DSF_VERSION=""', f'-I{ROOT}', *flags]
    subprocess.run(['aarch64-linux-gnu-gcc', *options, '-o', program, *sources, '-lm'], check=True)
    return program


def count(reader: Path, load: Load) -> tuple[float, int]:
    """The instructions for each payload, and the number of matches."""
    payloads = load.payloads(4000)
    with subprocess.Popen(['awk', COUNT_IN_MEASURE_US], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as counter:
        command = ['qemu-aarch64', '-d', 'exec,nochain', str(reader), *load.filters]
        output = subprocess.check_output(
            command, input=b'\0'.join(payloads), stderr=counter.stdin, env=os.environ | ONE_AT_A_TIME
        )
        return int(counter.communicate()[0]) / len(payloads), int(output.split()[1])


def main() -> int:
    if sys.argv[1:] == ['--help']:
        print(__doc__)
        return 0
    usual = [name for name, load in LOADS.items() if 'engine' in load.readers and not name.endswith(('-x10', '-60k'))]
    savings = []
    with tempfile.TemporaryDirectory() as folder:
        readers = build(Path(folder, 'neon')), build(Path(folder, 'portable'), '-U__ARM_NEON')
        print(f'{"":16} {"NEON":>10} {"portable":>10} {"saved":>6}')
        for name in sys.argv[1:] or usual:
            (neon, matches), (portable, portable_matches) = (count(reader, LOADS[name]) for reader in readers)
            assert matches == portable_matches, f'{name}: {matches} and {portable_matches} matches'
            savings.append(1 - neon / portable)
            print(f'{name:16} {neon:10.0f} {portable:10.0f} {savings[-1]:6.1%}', flush=True)
    print(f'{"median":38} {median(savings):6.1%}')
    return int(median(savings) < LEAST_SAVING)


if __name__ == '__main__':
    sys.exit(main())
