# SPDX-License-Identifier: BSD-3-Clause
"""Clocks that only a test or a benchmark moves: see stopped_clocks.h."""

import mmap
import struct
import time
from pathlib import Path

UPTIME_MS = 30_000
FIXED_DATE_S = 1_800_000_000  # for runs that must not depend on the date
MONOTONIC, WALL_AHEAD, STARTED, STEP = range(4)  # the members of struct stopped_clocks


class StoppedClocks:
    """Those of the programs that run in `folder`. If it has none yet, they show the present time."""

    def __init__(self, folder: Path, has_fixed_date: bool = False) -> None:
        path = folder / 'clocks'
        if not path.exists():
            wall_s = FIXED_DATE_S if has_fixed_date else int(time.time())
            path.write_bytes(struct.pack('qqqq', UPTIME_MS, 1000 * wall_s - UPTIME_MS, 0, 0))
        with open(path, 'r+b') as file:
            self.times_ms = memoryview(mmap.mmap(file.fileno(), 0)).cast('q')

    def wall_s(self) -> int:
        """The date, while the clocks are stopped."""
        return (self.times_ms[MONOTONIC] + self.times_ms[WALL_AHEAD]) // 1000

    def pass_time(self, ms: int) -> None:
        self.times_ms[MONOTONIC] += ms

    def step_wall_clock(self, ms: int) -> None:
        self.times_ms[WALL_AHEAD] += ms

    def step_each_reading(self, us: int) -> None:
        self.times_ms[STEP] = us

    def reboot(self) -> None:
        """The monotonic clock begins anew, and the wall clock stays."""
        self.step_wall_clock(self.times_ms[MONOTONIC] - UPTIME_MS)
        self.times_ms[MONOTONIC] = UPTIME_MS

    def start(self) -> None:
        """Let them run in real time from now on. The case must not need to be fast."""
        if not self.times_ms[STARTED]:
            self.times_ms[STARTED] = time.monotonic_ns() // 1_000_000
