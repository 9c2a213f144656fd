# SPDX-License-Identifier: BSD-3-Clause
"""Finds events whose cost grows faster than the fleet, without a clock.

Each case runs at two sizes in callgrind, which counts the instructions in the plugin's callbacks, with the functions of the broker that they
call. Four times the size may take MOST_GROWTH times the instructions: linear work takes 4 times as many, and quadratic work 16.
"""

import argparse
import contextlib
import os
import signal
import sys
from collections.abc import Callable, Sequence
from typing import NamedTuple

from lib import rig

MOST_GROWTH = 5.5

# Callgrind counts from the entry of such a function. If one of them calls another, it does not count that call.
# That leaves out store_tick, whose work depends on the clock.
# fmt: off
CALLBACKS = (
    'on_acl_check', 'on_message_in', 'on_connect', 'on_disconnect', 'on_client_offline', 'on_reload', 'on_tick',
    'store_tick',
)
# fmt: on
BROKER_SEARCHES = ('mosquitto_subscription_add', 'mosquitto_subscription_delete')

Start = Callable[..., rig.CountedMosquitto]  # takes `subscriptions`, `config` and `settings`, as that class does


def command(broker: rig.Mosquitto, texts: Sequence[str]) -> None:
    """For tests/broker/plugins/command.c."""
    broker.publisher.socket.sendall(b''.join(rig.publication('$CONTROL/test/v1', text.encode()) for text in texts))
    broker.publisher.sync()


def turn(broker: rig.Mosquitto, n: int) -> None:
    """Let the broker's loop turn."""
    for _ in range(n):
        broker.publisher.sync()


def arrangement(number: int, n_levels: int) -> str:
    """A topic filter for t/t/…/t, with a wildcard for each bit of the number."""
    return ''.join('+/' if number >> level & 1 else 't/' for level in range(n_levels)) + 't'


def mass_disconnect(start: Start, n: int) -> float:
    """Half the clients on one topic lose their connections, and a message comes before the broker has removed their subscriptions."""
    broker = start([[f'cmd/all?.id=d{i}'] for i in range(n)])
    before, pid, writer = broker.cpu_us(), broker.processes[0].pid, broker.subscribers[0]
    os.kill(pid, signal.SIGSTOP)  # so that the broker reads all of it in one turn
    os.waitpid(pid, os.WUNTRACED)
    for client in broker.subscribers[n // 2 :]:
        client.close()
    writer.socket.sendall(rig.message('cmd/all', {'id': 'd0'}))
    os.kill(pid, signal.SIGCONT)
    writer.sync()
    assert writer.received == 1
    return broker.cpu_us() - before


def every(interval: str) -> object:
    """A config_file with this default filter."""
    return {'subscriptions': [{'name': 'slow', 'topic': 't/#', 'filter': f'every:{interval}'}]}


def default_change(start: Start, n: int) -> float:
    """A default filter has changed while clients were away, each with a deferred message. They return one by one."""
    broker = start(config=every('1h'))
    for i in range(n):
        client = broker.connect(f'c{i}', [f't/{i}/{k}' for k in range(100)], persistent=True)
        broker.publish([rig.message(f't/{i}/0', value) for value in (1, 2)])
        client.close()
    broker.reload(every('2h'))
    before = broker.cpu_us()
    for i in range(n):
        client = broker.connect(f'c{i}', persistent=True)
        client.receive(rig.PUBLISH)
        turn(broker, 8)
    return broker.cpu_us() - before


def absent_client(start: Start, n: int) -> float:
    """The same for the subscriptions of a client that stays away. They cost nothing meanwhile."""
    broker = start(config=every('1h'))
    client = broker.connect('c', [f't/{i}' for i in range(n)], persistent=True)
    broker.publish([rig.message(f't/{i}', value) for i in range(n) for value in (1, 2)])
    client.close()
    broker.reload(every('2h'))
    turn(broker, 20)
    before = broker.cpu_us()
    turn(broker, 3000)
    return broker.cpu_us() - before


def stop(start: Start, n: int) -> float:
    """The broker stops. Each topic filter has wildcards in other places, so that a few of them need many hidden sessions."""
    filters = [f'{arrangement(i, 10)}?.a=1' for i in range(n)]
    broker = start([filters[i : i + 10] for i in range(0, n, 10)])
    broker.publish([rig.message(arrangement(0, 10), {})])  # places all end markers
    broker.cpu_us()
    pid = broker.processes[0].pid
    broker.stop()
    return rig.instructions(broker.reports / str(pid))


def tenants_start(start: Start, n: int) -> float:
    """The broker starts with a share group for each user on one topic filter, and each has watchdogs."""
    sqlite = [f"global_plugin {rig.broker_module('persist_sqlite')}", 'plugin_opt_sync off']
    broker = start(config={'rules': [{'name': 'own', 'topic': 't/#', 'read': '.user = $username'}]}, settings=sqlite)
    for i in range(n):
        broker.connect(f'c{i}', ['$share/g/t/%2B?silent:1h'], persistent=True)
    broker.publish([rig.message(f't/{i}', {'user': f'c{i}'}) for i in range(n)])
    return broker.restart()


def role_change(start: Start, n: int) -> float:
    """All clients on one topic are kicked, and each loses another subscription."""
    broker = start()
    for i in range(n):
        broker.connect(f'c{i}', [f'own/{i}?.a=1', f'cmd/all?.id=d{i}'], persistent=True)
    before = broker.cpu_us()
    command(broker, [f'kick c{i} 0 own/{i}' for i in range(n)])
    return broker.cpu_us() - before


def kick_of_one(start: Start, n: int) -> float:
    """One client with many shared subscriptions is kicked."""
    broker = start(config={})
    broker.connect('c', [f'$share/g/t/{i}' for i in range(n)], persistent=True)
    before = broker.cpu_us()
    command(broker, ['kick c 0'])
    return broker.cpu_us() - before


def unsubscribe_of_one(start: Start, n: int) -> float:
    """One client leaves many share groups with filters."""
    broker = start(settings=['persistence true'])
    texts = [f'$share/g/t/{i}?.a={i}' for i in range(n)]
    client = broker.connect('c', texts, persistent=True)
    before = broker.cpu_us()
    request = b'\0\1\0' + b''.join(map(rig.text, texts))
    assert not any(client.request(rig.UNSUBSCRIBE, request, rig.UNSUBACK)[3:]), 'no such subscription'
    return broker.cpu_us() - before


def groups_of_one(start: Start, n: int) -> float:
    """One client joins many share groups of one topic filter, without filters."""
    return start([[f'$share/g{i}/t' for i in range(n)]]).cpu_us()


def group_alarms(start: Start, n: int) -> float:
    """A large share group gets one alarm for each member."""
    broker = start([['$share/g/t/%2B?silent:1s']] * n)
    before = broker.cpu_us()
    broker.publish([rig.message(f't/{i}', 1) for i in range(n)])
    broker.expect(n)
    return broker.cpu_us() - before


def absent_group(start: Start, n: int) -> float:
    """All members of a large share group are away while there is an alarm for each. Then one of them returns."""
    broker = start()
    for i in range(n):
        broker.connect(f'c{i}', ['$share/g/t/%2B?becomes&.a=1'], persistent=True).close()
    before = broker.cpu_us()
    broker.publish([rig.message(f't/{i}', {'a': 1}) for i in range(n)])
    member = broker.connect('c0', persistent=True)
    while member.received < n:
        member.sync()
    return broker.cpu_us() - before


def nested_fields(start: Start, n: int) -> float:
    """One client has many filters on the same 30 nested objects, and all of these contain one long text."""
    paths = ','.join('.a' * depth for depth in range(1, 31))
    broker = start([[f'{arrangement(i, 4)}?changed:{paths},.b{i}' for i in range(n)]])
    payload: object = 'x' * 2000 * n
    for _ in range(30):
        payload = {'a': payload}
    broker.publish([rig.message('t/t/t/t/t', payload)])
    return broker.publish([rig.message('t/t/t/t/t', payload)])


class Case(NamedTuple):
    run: Callable[[Start, int], float]  # returns the instructions
    size: int
    counted: Sequence[str] = CALLBACKS
    most_growth: float = MOST_GROWTH


CASES = {
    case.run.__name__: case
    for case in (
        Case(mass_disconnect, 200),
        Case(default_change, 5),
        Case(absent_client, 200, ['defaults_tick'], most_growth=1.5),
        Case(stop, 100, ['on_disconnect']),
        Case(tenants_start, 60, ['deferred_state_restore']),
        Case(role_change, 150),
        # The broker's searches stay quadratic (docs/internals/broker.md, F97).
        Case(kick_of_one, 500, CALLBACKS + BROKER_SEARCHES),
        Case(unsubscribe_of_one, 200, (*CALLBACKS, 'on_unsubscribe', *BROKER_SEARCHES)),
        Case(groups_of_one, 400, ['unfiltered_add']),
        Case(group_alarms, 50, ['turns_enlist', 'turns_receiver', 'pending_publish_qos']),
        Case(absent_group, 50, ['turns_enlist', 'turns_receiver', 'turns_is_anybody_online']),
        Case(nested_fields, 4),
    )
}


def count(arguments: argparse.Namespace, case: Case, size: int) -> float:
    with contextlib.ExitStack() as stack:

        def start(
            subscriptions: Sequence[Sequence[str]] = (), config: object = None, settings: Sequence[str] = ()
        ) -> rig.CountedMosquitto:
            program = [*(f'--toggle-collect={function}' for function in case.counted), arguments.mosquitto]
            others = [
                f"global_plugin {os.environ.get('COMMAND_PLUGIN', rig.ROOT / 'build/tests/broker/plugins/test_command.so')}"
            ]
            return rig.CountedMosquitto(stack, program, arguments.plugin, subscriptions, config, [*settings, *others])

        instructions = case.run(start, size)
    assert instructions > 10 * size, f'{case.run.__name__}: callgrind has not seen the event'
    return instructions


def main() -> int:
    arguments = rig.prepare(__doc__, list(CASES))
    rig.prepare_counting()
    has_failed = False
    for name in arguments.names:
        case = CASES[name]
        small, large = (count(arguments, case, size) for size in (case.size, 4 * case.size))
        is_too_much = large > case.most_growth * small
        has_failed |= is_too_much
        print(
            f"{name:18} {small:12,.0f} {large:12,.0f} instructions, {large / small:4.1f} times{'  too many' * is_too_much}",
            flush=True,
        )
    return int(has_failed)


if __name__ == '__main__':
    sys.exit(main())
