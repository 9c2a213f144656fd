# SPDX-License-Identifier: BSD-3-Clause
"""Runs an example of the manual with the real MQTT.js."""

import os
import subprocess

import manual
import pytest
from cases import skip_without
from stage import Log, Process

MODULES = manual.ROOT / '.deps/mqttjs/node_modules'
REMOTE_CONTROL = "require('readline').createInterface(process.stdin).on('line', (line) => eval(line));"


class Script(Process):
    """`log` has what the code prints."""

    def __init__(self, code: str) -> None:
        skip_without('node')
        if not MODULES.exists():
            pytest.skip('scripts/setup installs MQTT.js where node and npm are')
        self.log = Log()
        node = subprocess.Popen(
            ['node', '-e', f"const mqtt = require('mqtt');\n{code}\n{REMOTE_CONTROL}"],
            env=os.environ | {'NODE_PATH': str(MODULES)},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        self.watch(node, node.stdout)

    def run(self, *statements: str) -> None:
        print(*statements, sep=';', file=self.process.stdin, flush=True)
