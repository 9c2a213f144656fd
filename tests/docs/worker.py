# SPDX-License-Identifier: BSD-3-Clause
"""Runs examples/worker/worker.js with the commands of docs/how-to/workers.md."""

import os
import shlex
import subprocess

import manual
import pytest
from cases import skip_without
from stage import ROOT, Log, Process

MODULES = ROOT / '.deps/mqttjs/node_modules'
PROGRAM = (ROOT / 'examples/worker/worker.js').read_text()
STARTS = manual.example('workers-start').splitlines()
CHANGE = manual.example('workers-change')
ROLL_BACK = manual.example('workers-roll-back')
LEAVE, END_SESSION = manual.examples('workers-remove')

skip_without('node')
if not MODULES.exists():
    pytest.skip('scripts/setup installs MQTT.js where node and npm are', allow_module_level=True)


class Worker(Process):
    """`site` has a `folder`, the broker's `port`, and the Log `done` for the jobs of all workers."""

    def __init__(self, site, command, program=PROGRAM, answer='ready'):
        self.log, self.jobs = Log(), set()
        (site.folder / 'worker.js').write_text(program.replace('11883', str(site.port)))
        process = subprocess.Popen(
            shlex.split(command),
            cwd=site.folder,
            env=os.environ | {'NODE_PATH': str(MODULES)},
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.watch(process, process.stderr)
        self.job_reader = site.done.follow(self.read_jobs())
        self.log.await_line(answer)

    def read_jobs(self):
        for line in self.process.stdout:
            self.jobs.add(line)
            yield line
