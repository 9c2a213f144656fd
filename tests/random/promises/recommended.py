# SPDX-License-Identifier: BSD-3-Clause
"""The recommended configuration of broker and client, as docs/guide/operations.md and docs/how-to/alarms.md print it."""

import getopt
import re
import shlex

import manual

BROKER_LINES = manual.recommended_lines()
(QUEUE,) = map(int, re.findall(r'^max_queued_messages (\d+)$', BROKER_LINES, re.MULTILINE))
UPGRADES = 'upgrade_outgoing_qos true' in BROKER_LINES.splitlines()

COMMAND = manual.example('recommended-client').removeprefix('mosquitto_sub ')
OPTIONS = dict(getopt.getopt(shlex.split(COMMAND), 'p:V:vq:ci:t:')[0])
QOS = int(OPTIONS.get('-q', 0))
assert OPTIONS.get('-V') == '5' and {'-c', '-i'} <= set(
    OPTIONS
), 'the clients of world.py have MQTT 5 and persistent sessions'
