# SPDX-License-Identifier: BSD-3-Clause
"""Alarm filters, and random lives of the devices that they watch, for interruptions.py.

Time goes in slots, and every time in a filter ends within the tenth. A life has phases: a burst of reports, and then a pause. The pause is longer than
two waits, because a start can set timers back.
"""

import json
import random
from typing import Any, NamedTuple

SLOT_MS = 10_000
WAIT = 10  # slots, as are the following
BURST = 6
PHASE = BURST + 2 * WAIT + 2
N_PHASES = 4
PAYLOAD = '$payload'
ODD = [None, None, None, 'unavailable', 'nan', '']

# For each field: values that make its comparison true, and values that make it false.
VALUES: dict[str, tuple[list[Any], list[Any]]] = {
    'water_leak': ([True], [False]),
    'battery': ([10, 19], [20, 21, 22, 90]),
    'contact': ([False], [True]),
    'power': ([0, 2], [900]),
    'temperature': ([85, 90], [20]),
    'state': (['run'], ['stop']),
    'error': (['jam'], ['none']),
    'errors': ([['overtemp']], [[], ['fan']]),
    'status': ([8, 9], [0, 1]),
    'result': (['ok'], ['failed']),
    'depth': ([1, 2], [4, 7]),
    'level': ([1], [2]),
    'a': ([1], [0]),
    'door': (['OPEN'], ['CLOSED']),
    PAYLOAD: ([40, 50], [20]),
}


class Filter(NamedTuple):
    text: str
    fields: list[str]

    def has(self, *options: str) -> bool:
        return any(option in self.text for option in options)

    def is_timed(self) -> bool:
        return self.has('silent:', 'becomes:')

    def branches(self) -> list[list[str]]:
        """The fields of each branch of the OR."""
        parts = self.text.split(' OR ')
        return [[field for field in self.fields if len(parts) == 1 or f'.{field} ' in part] for part in parts]


FILTERS = [
    Filter(text, fields.split())
    for text, fields in [
        ('becomes&.water_leak=true', 'water_leak'),
        ('becomes&by:2&.battery<20', 'battery'),
        ('becomes&refresh:95s&.temperature>30', 'temperature'),
        ('becomes&$payload>30', PAYLOAD),
        ("becomes&sql:.errors IS NOT NULL AND .errors[*] = 'overtemp'", 'errors'),
        ('becomes&sql:BIT(.status, 3) = 1', 'status'),
        ('becomes&per:.id&.temperature>30', 'temperature'),
        ('becomes&per:.id&.state=run', 'state'),
        ("becomes&sql:.water_leak = TRUE OR .error = 'jam'", 'water_leak error'),
        ('becomes&.temperature>80&.state=run', 'temperature state'),
        ('becomes:95s&.contact=false', 'contact'),
        ('becomes:95s&.error=jam', 'error'),
        ('becomes:95s&sql:.a = 1', 'a'),
        ('becomes:95s&per:.id&.error=jam', 'error'),
        ('becomes:95s&.temperature>80&.state=run', 'temperature state'),
        ("becomes:95s&sql:.contact = FALSE OR .door = 'OPEN'", 'contact door'),
        ("becomes:95s&sql:.error = 'jam' OR (.temperature > 80 AND .state = 'run')", 'error temperature state'),
        ('becomes:95s&skip:first&.power<5', 'power'),
        ('becomes&skip:first&.state=run', 'state'),
        ('becomes&skip:first&by:2&.battery<20', 'battery'),
        ("becomes&skip:first&sql:.a = 1 OR .error = 'jam'", 'a error'),
        ('becomes&partial&.temperature>80&.state=run', 'temperature state'),
        ('becomes&partial&per:.id&.temperature>80&.state=run', 'temperature state'),
        ('becomes:95s&partial&.temperature>80&.state=run', 'temperature state'),
        ("becomes&partial&skip:first&sql:.a = 1 OR (.temperature > 80 AND .state = 'run')", 'a temperature state'),
        ('silent:95s', 'depth'),
        ('silent:95s&.result=ok', 'result'),
        ('silent:95s&per:$topic[1]', 'depth'),
        ('silent:95s&changed:.depth', 'depth'),
        ('silent:95s&changed:.depth,.level', 'depth level'),
        ('silent:95s&changed:.depth&by:3', 'depth'),
    ]
]


class Report(NamedTuple):
    slot: int
    values: dict[str, Any]
    last_level: str = 'a'  # of the topic


class Life(NamedTuple):
    filter: Filter
    retains: bool
    reports: list[Report]

    def topic(self, device: int, report: Report) -> str:
        return f'{FILTERS.index(self.filter)}/{"all" if self.filter.has("per:.id") else device}/{report.last_level}'

    def payload(self, device: int, report: Report) -> bytes:
        if PAYLOAD in report.values:
            return json.dumps(report.values[PAYLOAD] or None).strip('"').encode()
        return json.dumps(report.values | {'id': device}).encode()

    def true_reports(self, slot: int) -> list[Report]:
        """One for each branch."""
        return [Report(slot, {field: VALUES[field][0][0] for field in fields}) for fields in self.filter.branches()]


def random_life(chance: random.Random, its_filter: Filter) -> Life:
    """It is hard on purpose: fields are missing or odd, one filter serves several makes of device, and some say "no fault" with null or ""."""
    odd, missing = chance.choice([0, 0.15, 0.3]), chance.choice([0, 0.3, 0.5])
    fields = its_filter.fields if chance.random() < 0.8 else [chance.choice(its_filter.fields)]
    own_healthy: list[Any] = chance.choice([[], [], [], [None], [None], ['']])

    def value(field: str) -> Any:
        alarming, healthy = VALUES[field]
        if chance.random() < odd:
            return chance.choice(ODD)
        return chance.choice(alarming if chance.random() < 0.55 else own_healthy or healthy)

    def report(slot: int) -> Report:
        values = {field: value(field) for field in fields if field == PAYLOAD or chance.random() >= missing}
        return Report(slot, values, chance.choice('ab') if its_filter.has('$topic') else 'a')

    reports = [report(slot) for slot in range(N_PHASES * PHASE) if slot % PHASE < BURST and chance.random() < 0.5]
    return Life(its_filter, chance.random() < 0.4 and not its_filter.has('per:.id'), reports)
