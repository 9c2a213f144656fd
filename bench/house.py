#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A day of a house with 100 devices: how many messages does a subscriber with options get, and how late?

    bench/house.py build/cli/mosquitto_filter        the figures of docs/how-to/throttling.md
    bench/house.py --log > house.jsonl               the day, to try other filters

How often devices publish, from public sources:

- Zigbee: Zigbee2MQTT publishes a device's whole state with each report. Its defaults (zigbee-herdsman-converters, src/lib/reporting.ts):
  power, current and voltage at most every 5 s for each change by 1 unit; temperature, humidity at most every 10 s for each change by 1;
  illuminance at most every 10 s; on/off, brightness, occupancy at once; everything once an hour.
- Three-phase meters: every 5 s (Zigbee2MQTT issue 18561). Air quality sensors: every 2 s (the log in its issue 9683).

How often people switch lamps, open doors and press buttons is assumed: see DEVICES.
"""

import json
import random
import subprocess
import sys
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta, timezone
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / 'tests/common/throttle'))
from model import Memory, Message, Options, Subscriber, Value  # noqa: E402

DAY_S = 86400
START = datetime(2026, 1, 1, tzinfo=timezone.utc)
FILTER = 'every:1m&unless:.action&unless:changed:.state,.brightness,.contact,.occupancy'
# The model counts whole milliseconds here, so that rounding does not decide about a message at the very end of an interval.
OPTIONS = Options(every=60000, unless=('.action',), unless_changed=('.state', '.brightness', '.contact', '.occupancy'))
AT_ONCE = {'action', 'state', 'brightness', 'contact', 'occupancy'}

State = dict[str, str | float]
Event = tuple[float, str, State]
Device = Callable[[random.Random, str], Iterator[Event]]


def times(
    choose: random.Random, n_a_day: float, start_s: float = 6 * 3600, end_s: float = 23 * 3600
) -> Iterator[float]:
    """Random moments while people are awake."""
    at = start_s
    while (at := at + choose.expovariate(n_a_day / (end_s - start_s))) < end_s:
        yield at


def plug(choose: random.Random, name: str) -> Iterator[Event]:
    """Half of the plugs have a load that runs for some hours; the others report once an hour."""
    state: State = {'state': 'ON', 'power': 0, 'current': 0.0, 'voltage': 230}
    has_load = choose.random() < 0.5
    begin = choose.uniform(0, DAY_S / 2)
    end = begin + choose.uniform(2, 12) * 3600 if has_load else begin
    next_hour, at = 0.0, 0.0
    while (at := at + 5) < DAY_S:
        power = round(choose.gauss(80, 1.5)) if begin <= at < end else 0
        voltage = state['voltage'] if choose.random() < 0.9 else choose.randint(228, 233)
        for key, value in (('power', power), ('current', round(power / 230, 2)), ('voltage', voltage)):
            if state[key] != value or at >= next_hour:
                state[key] = value
                next_hour = at + 3600
                yield at + choose.random(), name, dict(state)


def lamp(choose: random.Random, name: str) -> Iterator[Event]:
    state: State = {'state': 'OFF', 'brightness': 200}
    moments = [(at, True) for at in times(choose, 8)] + [
        (hour * 3600 + choose.uniform(0, 3600), False) for hour in range(24)
    ]
    for at, is_switched in sorted(moments):
        if is_switched:
            state['state'] = 'OFF' if state['state'] == 'ON' else 'ON'
        yield at, name, dict(state)


def climate(choose: random.Random, name: str) -> Iterator[Event]:
    state: State = {'temperature': 20, 'humidity': 50, 'battery': 90}
    for at in sorted([*times(choose, 40, 0, DAY_S), *(hour * 3600.0 + 7 for hour in range(24))]):
        key = choose.choice(['temperature', 'humidity'])
        state[key] = int(str(state[key])) + choose.choice([-1, 1])
        yield at, name, dict(state)


def motion(choose: random.Random, name: str) -> Iterator[Event]:
    state: State = {'occupancy': False, 'illuminance': 0}
    events: list[tuple[float, str, int]] = [
        (at, 'occupancy', value) for moment in times(choose, 40) for at, value in ((moment, True), (moment + 60, False))
    ]
    events += [(at, 'illuminance', choose.randint(1, 900)) for at in times(choose, 300, 7 * 3600, 20 * 3600)]
    for at, key, value in sorted(events, key=lambda event: event[0]):
        state[key] = value
        yield at, name, dict(state)


def door(choose: random.Random, name: str) -> Iterator[Event]:
    for moment in times(choose, 10):
        yield moment, name, {'contact': False, 'battery': 80}
        yield moment + choose.uniform(3, 60), name, {'contact': True, 'battery': 80}


def button(choose: random.Random, name: str) -> Iterator[Event]:
    for moment in times(choose, 8):
        yield moment, name, {'action': 'single', 'battery': 70}
        yield moment + 0.1, name, {'action': '', 'battery': 70}


def meter(choose: random.Random, name: str, every_s: float = 5) -> Iterator[Event]:
    energy, at = 1000.0, 0.0
    while (at := at + every_s) < DAY_S:
        power = choose.randint(200, 3000)
        energy += power * every_s / 3.6e6
        yield at + choose.random(), name, {'power': power, 'energy': round(energy, 3)}


def air(choose: random.Random, name: str) -> Iterator[Event]:
    at = 0.0
    while (at := at + 2) < DAY_S:
        yield at + choose.random(), name, {'co2': choose.randint(500, 900), 'pm25': choose.randint(1, 20)}


# fmt: off
DEVICES: list[tuple[Device, int]] = [
    (plug, 20), (lamp, 25), (climate, 20), (motion, 15), (door, 10), (button, 5), (meter, 3), (air, 2),
]
# fmt: on


def make_day(seed: int = 1) -> list[Event]:
    choose = random.Random(seed)
    events = [
        event for make, n in DEVICES for i in range(n) for event in make(choose, f'zigbee2mqtt/{make.__name__} {i + 1}')
    ]
    return sorted(events, key=lambda event: event[0])


def write_day(events: list[Event]) -> str:
    lines = [
        json.dumps(
            {
                'tst': (START + timedelta(seconds=round(at, 3))).strftime('%Y-%m-%dT%H:%M:%S.%f+0000'),
                'topic': topic,
                'mid': number,
                'payload': state,
            }
        )
        for number, (at, topic, state) in enumerate(events)
    ]
    return '\n'.join(lines) + '\n'


class Clock(Subscriber):
    """A subscriber that also notes when each message arrives."""

    def __init__(self, options: Options) -> None:
        super().__init__(options)
        self.arrivals: dict[int, float] = {}

    def deliver(self, message: Message, memory: Memory, at: float) -> None:
        super().deliver(message, memory, at)
        self.arrivals[message.number] = at / 1000


def judge(events: list[Event], arrivals: dict[int, float]) -> tuple[float, float]:
    """How late a state is at most, and an event that must arrive at once."""
    latest = urgent = 0.0
    newest: dict[str, float] = {}  # when the next message of the topic arrives, seen from the end of the day
    is_urgent = [False] * len(events)
    before: dict[str, State] = {}
    for number, (_, topic, state) in enumerate(events):
        old = before.get(topic, {})
        is_urgent[number] = any(state.get(key) != old.get(key) and state.get(key) != '' for key in AT_ONCE)
        before[topic] = state
    for number in range(len(events) - 1, -1, -1):
        at, topic, _ = events[number]
        newest[topic] = min(arrivals.get(number, float('inf')), newest.get(topic, float('inf')))
        latest = max(latest, newest[topic] - at)
        if is_urgent[number]:
            urgent = max(urgent, arrivals.get(number, float('inf')) - at)
    return latest, urgent


def main() -> None:
    if sys.argv[1:] == ['--help']:
        print(__doc__)
        return
    events = make_day()
    log = write_day(events)
    if sys.argv[1:] == ['--log']:
        sys.stdout.write(log)
        return
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    clock = Clock(OPTIONS)
    for number, (at, topic, state) in enumerate(events):
        fields: dict[str, Value] = {f'.{key}': str(value) for key, value in state.items()}
        message = Message(
            number, round(round(at, 3) * 1000), topic, json.dumps(state), is_readable=True, fields=fields, verdict=True
        )
        clock.wake_until(message.at)
        clock.take(message)
    clock.end()
    got = subprocess.run([sys.argv[1], 'grep', FILTER], input=log, stdout=subprocess.PIPE, text=True, check=True).stdout
    # Sort, because messages that are due at the same time have no order.
    if sorted(json.loads(line)['mid'] for line in got.splitlines()) != sorted(clock.arrivals):
        sys.exit('mosquitto_filter and the model do not agree')
    latest, urgent = judge(events, clock.arrivals)
    print(
        f'{FILTER}\n{len(events)} messages, {len(clock.got)} arrive: {100 - 100 * len(clock.got) / len(events):.1f} % fewer\n'
        f'a state is at most {latest:.1f} s late, a switched lamp or a pressed button {urgent:.1f} s'
    )


if __name__ == '__main__':
    main()
