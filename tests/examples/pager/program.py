# SPDX-License-Identifier: BSD-3-Clause
"""The pager as a module, for tests of the parts that use no network. The tests' own Python may lack Paho 2."""

import runpy
import sys
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

with mock.patch.dict(sys.modules, {'paho': mock.Mock(), 'paho.mqtt': mock.Mock()}):
    pager = SimpleNamespace(**runpy.run_path(str(Path(__file__).resolve().parents[3] / 'examples/pager/pager')))
