# SPDX-License-Identifier: BSD-3-Clause
"""Counts the whole broker's instructions for each message, with 100 subscribers whose filters have AGE.

    ages.py MOSQUITTO PLUGIN [SUBSCRIBERS]

The search for times that AGE cannot read never ends, so it must be cheap for all other messages.
"""

import contextlib
import sys
from pathlib import Path
from typing import NamedTuple

from lib import rig

NOW = rig.stopped_clocks.FIXED_DATE_S
FRESH = 'AGE(.ts) < 3600'
ROUNDS = 7  # the last one counts. By then, all notes are written, and the other searches for mistakes have ended


class Load(NamedTuple):
    expression: str  # {} is the subscriber's number
    payload: object  # it is held back


LOADS = {
    'missing': Load(f'sql:{FRESH}', {'state': 'ON'}),
    'missing-and': Load(f'sql:.v > 8{{}} AND {FRESH}', {'state': 'ON'}),
    'no-zone': Load(f'sql:{FRESH}', {'ts': '2026-01-01T08:00:00'}),
    'alarms': Load(f'becomes&sql:.v > 80 AND {FRESH}', {'v': 20, 'ts': NOW}),
    'other-alarms': Load(f'becomes&sql:.v > 8{{}} AND {FRESH}', {'v': 20, 'ts': NOW}),
}


def count(mosquitto: str, plugin: str, n_subscribers: int = 100) -> dict[str, float]:
    counted = {}
    with contextlib.ExitStack() as stack:
        clocks = rig.StoppedClocks(stack)
        broker = rig.CountedMosquitto(stack, [Path(mosquitto).absolute()], plugin, launcher=clocks.launcher)
        for name, load in LOADS.items():
            broker.add_subscribers([[f't/%2B?{load.expression.format(i)}'] for i in range(n_subscribers)])
            broker.publish([rig.message('t/a', {'v': 10**6, 'ts': NOW})])
            broker.expect(n_subscribers)
            for _ in range(ROUNDS):
                clocks.pass_time(200)
                broker.publisher.sync()
                counted[name] = broker.publish([rig.message('t/b', load.payload)] * 40)
            broker.expect(0)
            broker.close_subscribers()
    return counted


if __name__ == '__main__':
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    rig.prepare_counting()
    for row, instructions in count(sys.argv[1], sys.argv[2], *map(int, sys.argv[3:])).items():
        print(f'{row:15} {instructions:8.0f}')
