# SPDX-License-Identifier: BSD-3-Clause
"""A broker beside a client that pings, which shows what an event costs and how long others wait."""

import argparse
import os
import signal
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

from lib.rig import CountedMosquitto, Mosquitto, instructions

SWEEP_S = 1.1  # the plugin cleans up once a second


@dataclass(frozen=True, order=True)
class Cost:
    """In ms of the broker's CPU time, or in millions of instructions."""

    total: float
    pause: float  # the most between two answers to a client that pings
    lost: int = 0  # alarms or watchdogs
    remark: str = ''


class Probed(Mosquitto):
    patience_s = 5  # for a broker that stays busy

    def __init__(
        self,
        stack: ExitStack,
        arguments: argparse.Namespace,
        has_plugin: bool = True,
        config: object = None,
        settings: Sequence[str] = (),
    ) -> None:
        self.has_plugin = has_plugin
        self.settle_s = 0 if arguments.smoke else SWEEP_S
        self.last_us = self.pause_us = 0.0
        self.cost = Cost(0, 0)
        super().__init__(
            stack, [arguments.mosquitto], arguments.plugin if has_plugin else None, config=config, settings=settings
        )

    def last_cpu_us(self) -> float:
        """Stops the broker in an orderly way, and returns all the CPU time of its life."""
        self.processes[0].terminate()
        _, status, usage = os.wait4(self.processes[0].pid, 0)
        assert status == 0, f'the broker has ended with status {status}'
        return (usage.ru_utime + usage.ru_stime) * 1e6

    def ping(self) -> None:
        self.publisher.sync()
        before, self.last_us = self.last_us, self.cpu_us()
        self.pause_us = max(self.pause_us, self.last_us - before)

    def wait(self, seconds: float) -> None:
        """Keep pinging, without a rest while the broker has work."""
        end, n_idle = time.monotonic() + seconds, 0
        while n_idle < 3 or time.monotonic() < end:
            before = self.last_us
            self.ping()
            n_idle = n_idle + 1 if self.last_us - before < 2000 or time.monotonic() > end + self.patience_s else 0
            if n_idle >= 3:
                time.sleep(0.05)

    @contextmanager
    def one_turn(self) -> Iterator[None]:
        """The broker finds all that happens meanwhile in one turn of its loop, as it does when it is busy."""
        self.ping()  # so that no socket is left in the broker's list of ready ones
        self.processes[0].send_signal(signal.SIGSTOP)
        os.waitpid(self.processes[0].pid, os.WUNTRACED)
        yield
        self.processes[0].send_signal(signal.SIGCONT)
        self.ping()

    @contextmanager
    def measured(self) -> Iterator[None]:
        """Sets `cost`. It includes the work that the plugin puts off."""
        self.wait(0)
        start, self.pause_us = self.last_us, 0
        yield
        self.wait(self.settle_s)
        self.cost = Cost((self.last_us - start) / 1000, self.pause_us / 1000)


class Counting(Probed, CountedMosquitto):
    """Runs in callgrind. A thousand instructions stand for a µs."""

    # Callgrind is about 50 times slower. With a shorter wait, unfinished work would be counted in the next event.
    patience_s = 50 * Probed.patience_s

    def cpu_us(self) -> float:
        return super().cpu_us() / 1000

    def last_cpu_us(self) -> float:
        before = self.cpu_us()
        super().last_cpu_us()
        return before + instructions(self.reports / str(self.processes[0].pid)) / 1000
