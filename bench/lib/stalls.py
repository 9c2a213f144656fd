# SPDX-License-Identifier: BSD-3-Clause
"""The events of events.py that need a history of their own: timers, full queues, retained messages and crashes."""

import argparse
import json
import signal
import struct
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace

from lib.fleet import Setup
from lib.probe import SWEEP_S, Cost, Counting, Probed
from lib.rig import PUBLISH, RECEIVE_MAXIMUM, Client, compact, message, publication, reading

QUEUE, N_METERS = 20000, 2000
LOST_AFTER_S = 30  # without progress, however busy the machine is
CONTROL = '$CONTROL/subscription-filter/v1'


def entry(broker: Probed, topic: str, expression: str) -> str:
    return topic.replace('+', '%2B') + '?' + expression if broker.has_plugin else topic


def report(broker: Probed, messages: Sequence[bytes]) -> None:
    """In small parts, so that publishing is not the longest pause."""
    for first in range(0, len(messages), 20):
        broker.publisher.socket.sendall(b''.join(messages[first : first + 20]))
        broker.ping()


def missing(broker: Probed, n_copies: int) -> int:
    """Wait for the copies, and return how many are lost."""
    last = time.monotonic()
    while n_copies > 0 and time.monotonic() < last + LOST_AFTER_S:
        broker.wait(0)
        if n_new := broker.delivered():
            n_copies, last = n_copies - n_new, time.monotonic()
    return n_copies


def n_waiting(broker: Probed) -> int:
    """The deferred messages and watchdogs."""
    client = broker.connect('operator', [CONTROL + '/response'])
    client.socket.sendall(message(CONTROL, {'commands': [{'command': 'getStats'}]}))
    body = client.receive(PUBLISH)
    client.close()
    return int(json.loads(body[body.index(b'{') :])['responses'][0]['data']['messages']['waiting'])


def save(broker: Probed) -> None:
    """As at an autosave."""
    broker.processes[0].send_signal(signal.SIGUSR1)
    broker.wait(broker.settle_s)


def megabytes(broker: Probed, name: str) -> str:
    return f'{(broker.folder / name).stat().st_size / 1e6:.0f} MB in {name}, {broker.memory_mb():.0f} MB of memory'


def timers(broker: Probed, n: int) -> Cost:
    """The broker is stopped until all watchdogs are due. Without the plugin, nobody gets the reports."""
    broker.add_subscribers([['t/%2B?silent:2s' if broker.has_plugin else 'nobody']] * 20)
    with broker.measured():
        report(broker, [message(f't/{i}', reading(i)) for i in range(n // 20)])
        with broker.one_turn():
            time.sleep(2 * broker.has_plugin)
        broker.wait(0)
    return replace(broker.cost, lost=missing(broker, n // 20 * 20 * broker.has_plugin))


def full_queues(broker: Probed, n: int) -> Cost:
    """Each meter reports twice at a time. The first report has QoS 0, so that only the deferred one is queued, however busy the machine is."""
    for i in range(max(n // QUEUE, 1)):
        client = broker.connect(f'c{i}', persistent=True)
        client.subscribe([entry(broker, 'm/+', 'every:1s')], qos=1)
        client.close()
    for number in range(0, min(n, QUEUE), N_METERS):
        payload = compact(reading(number, text='x' * 75))  # 170 bytes
        broker.publish([publication(f'm/{i}', payload, qos=qos) for i in range(min(n, N_METERS)) for qos in (0, 1)])
        while broker.has_plugin and n_waiting(broker):
            broker.wait(0.1)
    with broker.measured():
        save(broker)
    assert (broker.folder / 'mosquitto.db').stat().st_size > 20 * n, 'the queues are not full'
    return replace(broker.cost, remark=megabytes(broker, 'mosquitto.db'))


def many_retained(broker: Probed, n: int) -> Cost:
    """Each retained message is a standing alarm."""
    broker.publish([message(f't/{i}', reading(i), retain=True) for i in range(n)])
    with broker.measured():
        broker.add_subscribers([[entry(broker, 't/+', 'becomes&.state=ON')]])
    return replace(broker.cost, lost=missing(broker, n))


def crash(broker: Probed, n: int) -> Cost:
    """Dashboards subscribe at different times, so each has saved other reports of the devices."""
    n_devices = min(n, 5000)
    for number in range(n // n_devices):
        client = broker.connect(f'c{number}', [entry(broker, 't/+', 'silent:1h')], persistent=True)
        if not broker.has_plugin:
            client.close()  # this client would get all reports
        broker.publish([message(f't/{i}', reading(number, text='x' * 1400)) for i in range(n_devices)])
    save(broker)
    size = 0
    # The plugin writes its file in small parts. Wait until the file stops growing.
    while size != (size := sum(file.stat().st_size for file in broker.folder.glob('*.jsonl'))):
        broker.wait(SWEEP_S)
    assert not broker.has_plugin or n_waiting(broker) == n // n_devices * n_devices
    total = broker.restart(crashes=True) / 1000
    if not broker.has_plugin:
        return Cost(total, total)
    return Cost(
        total, total, n // n_devices * n_devices - n_waiting(broker), megabytes(broker, 'subscription-filter.jsonl')
    )


def stalled_group(broker: Probed, n: int) -> Cost:
    """The stalled members acknowledge nothing. The alarms that they cannot take wait for a member that works."""
    topic = '$share/g/' + entry(broker, 't/+', 'silent:1s')
    for i in range(n):
        client = Client(broker.port, f'stalled{i}', False, properties=struct.pack('!BH', RECEIVE_MAXIMUM, 1))
        broker.stack.callback(client.close)
        client.subscribe([topic], qos=1)
    broker.publish([publication(f't/{i}', compact(reading(i)), qos=1) for i in range(4 * n)])
    broker.wait(2)
    with broker.measured():
        broker.add_subscribers([[topic]])
        broker.wait(0)
        n_alarms, last = 0, time.monotonic()
        while (n_left := broker.has_plugin and n_waiting(broker)) and time.monotonic() < last + LOST_AFTER_S:
            broker.wait(SWEEP_S)
            if n_new := broker.delivered():
                n_alarms, last = n_alarms + n_new, time.monotonic()
    return replace(broker.cost, lost=n_left, remark=f'{n_alarms + broker.delivered()} alarms')


def removed_rule(broker: Probed, n: int) -> Cost:
    """Each user has a share group with 40 watchdogs, until the rule that divides them is removed."""
    n_users = max(n // 40, 2)
    if broker.has_plugin:
        broker.reload({'rules': [{'name': 'tenant', 'topic': 't/#', 'read': '.tenant = $username'}]})
    broker.add_subscribers([['$share/g/' + entry(broker, 't/+', 'silent:1h')]] * n_users)
    broker.publish([message(f't/{i}', {'tenant': f'c{i % n_users}'}) for i in range(n)])
    with broker.measured():
        if broker.has_plugin:
            broker.reload({})
    return replace(broker.cost, lost=n - n_waiting(broker) if broker.has_plugin else 0)


@dataclass(frozen=True)
class Stall:
    description: str
    size: int  # N
    run: Callable[[Probed, int], Cost]
    settings: tuple[str, ...] = ()
    is_quadratic: bool = False  # bench/README.md says so

    def measure(self, arguments: argparse.Namespace, setup: Setup, is_counted: bool) -> Cost:
        with ExitStack() as stack:
            settings = ['plugin_opt_control true', 'plugin_opt_control_users *'] * setup.has_plugin + list(
                self.settings
            )
            broker = (Counting if is_counted else Probed)(
                stack, arguments, setup.has_plugin, {} if setup.has_plugin else None, settings
            )
            broker.share_core()
            cost = self.run(broker, setup.n)
        return cost


STALLS = {
    'timers': Stall('watchdogs of 20 clients fall due together', 25000, timers),
    'full-queues': Stall(
        'an autosave with deferred copies in full queues of 20,000',
        200000,
        full_queues,
        ('persistence true', f'max_queued_messages {QUEUE}'),
    ),
    'many-retained': Stall('a SUBSCRIBE over retained topics, whose alarms must all arrive', 25000, many_retained),
    'crash': Stall(
        'a start after kill -9, with watchdogs for 5,000 devices of 1.5 KB', 50000, crash, ('persistence true',)
    ),
    'stalled-group': Stall(
        'stalled members of a share group, beside one that takes the alarms', 1000, stalled_group, is_quadratic=True
    ),
    'removed-rule': Stall('watchdogs in share groups that a removed rule joins', 5000, removed_rule, is_quadratic=True),
}
