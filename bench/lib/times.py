# SPDX-License-Identifier: BSD-3-Clause
"""What becomes of a measured time. Machines vary too much for a close limit, so counts decide wherever they can."""

import json
import os

PATIENCE = 10
RECORD = 'BENCH_RECORD'  # the variable that names the file for record()


def is_in_time(name: str, ms: float, published_ms: float) -> bool:
    """For a delay or a pause, because counts do not see sleep. `published_ms` is its figure in the manual or the README."""
    if ms > PATIENCE * published_ms:
        print(f'{name}: {ms:.1f} ms is over {PATIENCE} times the published {published_ms:g} ms', flush=True)
        return False
    return True


def ratio_of(time: float, base: float) -> float:
    """A short round can seem to take no CPU time, if the kernel has not yet updated the broker's clock."""
    return time / max(base, 1e-9)


def record(row: str, time: float) -> None:
    """For a time in the manual's tables, which bench/figures compares with that of the last release."""
    if RECORD in os.environ:
        with open(os.environ[RECORD], 'a', encoding='utf-8') as file:
            print(json.dumps([row, time]), file=file)
