# SPDX-License-Identifier: BSD-3-Clause
"""The disks are built once for each file. Each case gets a new machine, which has Debian's broker, but not the plugin."""

import platform
import subprocess
import tempfile
from pathlib import Path

import pytest
from builds import last_release
from machine import Machine
from seed import IS_LONG


@pytest.fixture(scope='session')
def built():
    if not IS_LONG:
        pytest.skip('only in long runs')
    if platform.machine() != 'x86_64' or subprocess.run(['unshare', '--mount', 'true']).returncode != 0:
        pytest.skip('it needs amd64, root, and namespaces')
    with tempfile.TemporaryDirectory() as folder:
        command = [Path(__file__).with_name('build.sh'), folder, last_release()]
        build = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if build.returncode != 0:
            pytest.fail(f'build.sh has failed:\n{build.stdout[-5000:]}')
        yield Path(folder)


@pytest.fixture
def machine(built):
    with tempfile.TemporaryDirectory() as folder:
        machine = Machine(built, Path(folder))
        try:
            machine.boot()
            yield machine
        finally:
            machine.cut_power()
