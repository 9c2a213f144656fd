# SPDX-License-Identifier: BSD-3-Clause
"""The recommended configuration of broker and client, as docs/paging.md prints it."""

import getopt
import re
import shlex
from pathlib import Path

PAGE = (Path(__file__).resolve().parents[2] / 'docs/paging.md').read_text(encoding='utf-8')

(BROKER_LINES,) = re.findall(r'^```conf\n(.*?)^```', PAGE, re.MULTILINE | re.DOTALL)
(QUEUE,) = map(int, re.findall(r'^max_queued_messages (\d+)$', BROKER_LINES, re.MULTILINE))
UPGRADES = 'upgrade_outgoing_qos true' in BROKER_LINES.splitlines()

(COMMAND,) = re.findall(r'^    mosquitto_sub (.*)', PAGE, re.MULTILINE)
OPTIONS = dict(getopt.getopt(shlex.split(COMMAND), 'V:q:ci:t:')[0])
QOS = int(OPTIONS.get('-q', 0))
assert OPTIONS.get('-V') == '5' and {'-c', '-i'} <= set(
    OPTIONS
), 'the clients of world.py have MQTT 5 and persistent sessions'
