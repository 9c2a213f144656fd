# SPDX-License-Identifier: BSD-3-Clause
"""lives.py TOOL FILE: mosquitto_filter grep on the lives of devices. tests/broker/alarms/test_lives.c plays them on a broker.

Each line of FILE has a "subscription", its "messages", the second at which the life has its "end", and the indexes of the
messages to "expect", in the order of their arrival. The payloads follow those of real devices; the expectations are
model-labelled. A "reason" says why a life expects a repeat or a miss: the same messages mean the opposite from another device.
"""

import json
import subprocess
import sys
from datetime import datetime, timedelta, timezone
from typing import Any

START = datetime(2026, 1, 1, tzinfo=timezone.utc)


def write_record(message: dict[str, Any]) -> str:
    time = (START + timedelta(seconds=message['at'])).strftime('%Y-%m-%dT%H:%M:%S.%f+0000')
    payload = {'payloadHex': message['hex']} if 'hex' in message else {'payload': message['payload']}
    return (
        json.dumps({'tst': time, 'topic': message['topic'], 'retain': int(message.get('retain', False))} | payload)
        + '\n'
    )


def play(tool: str, life: dict[str, Any]) -> list[int]:
    clock = {'at': life['end'], 'topic': '$clock', 'payload': 'no subscription matches this'}
    log = ''.join(write_record(message) for message in [*life['messages'], clock])
    options = ['--format', life['format']] if 'format' in life else []
    run = subprocess.run(
        [tool, 'grep', '-n', *options, life['subscription']], input=log, capture_output=True, text=True, check=False
    )
    assert run.returncode == (0 if run.stdout else 1), run.stderr
    return [int(line.partition(':')[0]) - 1 for line in run.stdout.splitlines()]


def main(tool: str, path: str) -> int:
    with open(path, encoding='utf-8') as file:
        lives = [json.loads(line) for line in file]
    wrong = [(life, got) for life in lives if (got := play(tool, life)) != life['expect']]
    for life, got in wrong:
        print(f'# {life["id"]}: {life["subscription"]}: expected {life["expect"]}, got {got}')
    print(f'{"not ok" if wrong else "ok"} 1 - {len(lives)} lives\n1..1')
    return 1 if wrong else 0


if __name__ == '__main__':
    sys.exit(main(sys.argv[1], sys.argv[2]))
