# SPDX-License-Identifier: BSD-3-Clause
"""PYTHON is an interpreter that has Paho 2. Without one, importing this skips the file of tests."""

import shutil
import subprocess
import sys

import pytest
from stage import ROOT

PYTHON = next(
    (
        python
        for python in (str(ROOT / '.deps/paho/bin/python'), '/usr/bin/python3', sys.executable)
        if shutil.which(python)
        and subprocess.run([python, '-c', 'import paho.mqtt.enums'], capture_output=True).returncode == 0
    ),
    '',
)
if not PYTHON:
    pytest.skip('it needs Paho 2, which scripts/setup installs if micromamba is there', allow_module_level=True)
