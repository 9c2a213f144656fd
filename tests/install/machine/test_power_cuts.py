# SPDX-License-Identifier: BSD-3-Clause
"""The power fails while clients are busy. docs/reference/guarantees.md says how much of their work may be lost.

The seed chooses the steps and the times of the cuts. It cannot repeat the timing of the machine's kernel.
"""

import json
import random

import manual
from seed import SEED
from steps import install

CUTS = 10
DEVICES = 'tests/install/machine/guest/devices'
STATE_FILE_S, SESSION_S = (float(row.split('|')[2]) for row in manual.example('power-failures').splitlines()[2:])
SAFE_AFTER_S = {'session': SESSION_S} | dict.fromkeys(['filter', 'watchdog', 'wait', 'alarm'], STATE_FILE_S)


def act_until_cut(machine, draw, first_number):
    """Returns the acknowledged steps, with their ages at the cut. All times are those of the machine's clock."""
    duration_s, times = draw.uniform(2, 35), {}
    machine.start(f'{DEVICES} act {draw.random()} {first_number}')
    while not times or max(times.values()) - min(times.values()) < duration_s:
        step, time = machine.read_line().split()
        times[step] = float(time)
    machine.cut_power()
    end = max(times.values())
    return {step: end - time for step, time in times.items()}


def test_power_cuts_lose_only_what_the_guarantees_allow(machine):
    draw = random.Random(SEED)
    install(machine)
    machine.run(f'sync; {DEVICES} subscribe; sleep {SESSION_S}')
    for cut in range(1, CUTS + 1):
        ages = act_until_cut(machine, draw, cut * 10000)
        machine.boot()
        losses = json.loads(machine.run(f'{DEVICES} inspect {" ".join(ages)}'))

        oldest = {}
        for (step, age_s), lost in zip(ages.items(), losses, strict=True):
            if lost:
                assert age_s <= SAFE_AFTER_S[lost], f'cut {cut} has lost the {lost} of step {step}'
                oldest.setdefault(lost, round(age_s, 2))
        print(f'cut {cut}, after {len(ages)} steps. The oldest losses, in seconds: {oldest}')
