# SPDX-License-Identifier: BSD-3-Clause
"""The cases of events.py that have a fixed size: the most that the limits allow. Each prints its pauses, and returns the longest in ms."""

import argparse
import json
import select
import statistics
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from functools import partial
from itertools import product
from pathlib import Path
from typing import Any, NamedTuple

from lib.probe import Counting, Probed
from lib.rig import PUBLISH, SUBACK, SUBSCRIBE, Client, Mosquitto, message, packet, publication, reading, subscription

import manual  # rig has added its folder

LONG = 'x' * 245


def many(n: int, part: str, between: str = '&') -> str:
    """{0} will be the number of the filter."""
    return between.join(part.replace('@', f'{{0}}0{i}') for i in range(n))


def repeated(letter: str) -> bytes:
    return message('t', 0, [('p', letter * 250)] * 250)


def either(n: int, part: str) -> str:
    return 'sql:' + many(n, part, ' OR ')


def unparsed(**members: object) -> bytes:
    """A message with a JSON object, whose values are written as they are given."""
    return publication('t', ('{' + ','.join(f'"{name}":{value}' for name, value in members.items()) + '}').encode())


ONES = [1] * 256
LONG_REAL = '1' + '0' * 30 + '.' + '1' * 60000
HUGE = '9' * 240
TINY_KEYS = message('t', {'a': [{'k': 1e-99}] * 5000 + [1] * 600})  # more elements than the index holds

# A filter should not match: sending 1,000 copies takes longer than filtering them.
COSTLY = {
    'LIKE with _': (f"sql:p LIKE '%25{'a' * 57}_b{{0}}%25'", message('t', 0, [('p', 'a' * 64000)])),
    'LOWER($payload) LIKE': (f"sql:LOWER($payload) LIKE '%25{'a' * 40}_b{{0}}%25'", message('t', 'A' * 65000)),
    'CONTAINS': (f"sql:p CONTAINS '{'a' * 60}b{{0}}'", message('t', 0, [('p', 'a' * 64000)])),
    '480 equalities, 250 properties of one name': (many(480, 'p=@'), repeated('z')),
    '10 equalities with long texts, the same': (many(10, f'p={LONG}@'), repeated('x')),
    '10 inequalities that need all 250 bytes, the same': (
        many(9, f'p!={LONG}{{0:05}}') + f'&p!={LONG}xxxxx',
        repeated('x'),
    ),
    '10 long tags, 250 tags': ('tag:' + many(10, f'{LONG}@', '||'), message('t', 0, [('TAGS', 'x' * 250)] * 250)),
    '400 comparisons with numbers, the same': (many(400, 'p<1@'), repeated('9')),
    '140 paths that the payload lacks': (
        'sql:' + many(140, '.a@.b = 1', ' OR '),
        message('t', [{'a101': {'b': 7}}] * 3800),
    ),
    '[*] beside a number of 60,000 digits': (either(16, '.a[*] > .x') + ' OR p = {0}', unparsed(a=ONES, x=LONG_REAL)),
    '[*] beside a LIKE': (
        either(8, ".a[*] = (.s LIKE '%25a_b@%25')"),
        message('t', {'a': [True] * 256, 's': 'a' * 63000}),
    ),
    '[*] beside 150 operators': ('sql:.a[*] < ' + '.x * ' * 150 + '.x - {0}', unparsed(a=ONES, x=1)),
    '[*] beside LOWER of a long text': (
        "sql:UPPER($payload) = '{0}' OR UPPER(.s) CONTAINS 'x' OR UPPER($payload) CONTAINS 'x' OR .a[*] = LOWER(.s) OR .a[*] = LOWER($payload)",
        message('t', {'a': ['a'] * 256, 's': 'a' * 63000}),
    ),
    '[*] in a LIKE with 120 parts': (
        f"sql:.a[*] LIKE '{'%25a_' * 120}%25b{{0}}'",
        message('t', {'a': ['a' * 250] * 256}),
    ),
    '[*] in a LIKE with 250 parts': (
        f"sql:.a[*] LIKE '{'%25_' * 249}%25b{{0}}'",
        message('t', {'a': ['a' * 250] * 256}),
    ),
    '[*] in a LIKE whose parts nearly match': (
        f"sql:.a[*] LIKE '{'%25a_aab' * 27}%25c{{0}}'",
        message('t', {'a': ['aaaaaaaab' * 27] * 256}),
    ),
    '[*] in 256 numbers': (f"sql:.a[*] IN ({many(256, '2@', ',')})", unparsed(a=ONES)),
    'becomes, [*] with long numbers': ('becomes&' + either(16, '.a[*] < @'), unparsed(a=f'[{LONG_REAL},null]')),
    'ANY with 60 operators': ('sql:ANY(.a[*]' + ' - .x' * 60 + ' = {0})', unparsed(a=ONES, x=HUGE)),
    'ANY with 30 BITs': ('sql:ANY(.a[*]' + ' * BIT(.x,63)' * 30 + ' = 2{0})', unparsed(a=ONES, x=HUGE)),
    'ANY with 16 members that 32,000 elements lack': (
        f"sql:ANY({many(16, '.a[*].k@ = 1', ' OR ')})",
        message('t', {'a': [1] * 32000}),
    ),
    '16 members that 32,000 elements lack': (either(16, '.a[*].k@ = 1'), message('t', {'a': [1] * 32000})),
    'a long name after [*]': (f'.a[*].{LONG * 16}{{0}}=1', message('t', {'a': [1] * 32000})),
    'a long number in a selector after [*]': (f'.a[*][k:1.{HUGE * 16}{{0}}]=1', message('t', {'a': [[]] * 21000})),
    'a selector on 21,000 empty lists': ('.a[*][k:a{0}].v>1', message('t', {'a': [[]] * 21000})),
    'selectors with texts, keys like 1e-99': ('.a[k:a{0}].v>1', TINY_KEYS),
    'selectors with numbers, the same': ('.a[k:{0}].v>1', TINY_KEYS),
    'selectors with integers of 240 digits': (
        either(8, f".a[k:'{HUGE}@'] = 1"),
        message('t', {'a': [{'k': 1}] * 8000}),
    ),
    '500 operators on a number of 60,000 digits': ('sql:' + '.x - ' * 499 + '1 = {0}', unparsed(x=LONG_REAL)),
    '160 BITs of an integer after 60,000 zeros': (
        either(160, 'BIT(p,63)=2@'),
        message('t', 0, [('p', '0' * 60000 + HUGE)]),
    ),
    '100 comparisons beyond 64 bits, 250 properties': (
        many(99, f"p<{'9' * 25}@") + f"&p<-{'9' * 25}",
        message('t', 0, [('p', '1')] + [('p', '9' * 250)] * 249),
    ),
    '250 IS NULL, broken JSON after 65,000 blanks': (
        either(249, '.a IS NULL') + ' OR p = {0}',
        publication('t', b' ' * 65000 + b'{'),
    ),
    '10 comparisons that need all 240 digits, 250 properties': (
        many(9, f'p<{HUGE}@') + f'&p>{HUGE}99999',
        message('t', 0, [('p', '1')] + [('p', HUGE + '99999')] * 249),
    ),
    '150 levels that a long topic lacks': (either(150, '$topic[-999] < @'), message('t' + f'/{LONG}' * 199, 0)),
}


def costly_filters(arguments: argparse.Namespace) -> float:
    """One message of 65 KB, if a client has as many expensive filters as the default limits allow."""
    pauses = []
    for description, (expression, costly) in COSTLY.items():
        with ExitStack() as stack:
            broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin)
            client, n = broker.connect('costly'), 0
            while (
                n < (2 if arguments.smoke else 1000)
                and client.request(SUBSCRIBE, subscription([f'$share/g{n}/t/%23?' + expression.format(n)]), SUBACK)[3]
                == 0
            ):
                n += 1
            assert n > 0, f'refused: {description}'
            pauses.append(statistics.median(broker.publish([costly]) for _ in range(11)) / 1000)
            print(f'{pauses[-1]:7.1f}  {n} x {description}', flush=True)
    return max(pauses)


def retained(arguments: argparse.Namespace) -> float:
    """One SUBSCRIBE whose filter reads 100 MB of retained messages, or as much as its budget allows."""
    pauses = []
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, config={'retained': 'filter'})
        for description, payload, expression in [
            ('an equality, one long string', reading(0, text='x' * 60000), '.id=d7'),
            ('an equality, 700 readings', {'id': 'none', 'all': [reading(i) for i in range(700)]}, '.id=d7'),
            ('an equality, 6,000 names', {f'f{i}': 1 for i in range(6000)}, '.id=d7'),
            (
                '16 x LIKE',
                {'text': 'a' * 60000},
                'sql:' + ' OR '.join(f".text LIKE '%25{'a_' * 20}{i}%25'" for i in range(16)),
            ),
            ('16 paths with [*]', {'all': [1] * 30000}, 'sql:' + ' OR '.join(f'.all[*].f{i} = 1' for i in range(16))),
            ('only:, 30,000 numbers', {'all': [1] * 30000}, 'every:1h&only:.id&partial&get:.all[0]'),
        ]:
            first = message('t/0000', payload, retain=True)
            broker.publish([first.replace(b't/0000', b't/%04d' % i, 1) for i in range(10 if arguments.smoke else 1700)])
            client = broker.connect('reader')
            start = broker.cpu_us()
            client.subscribe(['t/%23?' + expression])
            client.sync()
            pauses.append((broker.cpu_us() - start) / 1000)
            print(f'{pauses[-1]:7.1f}  {description}; {client.received} copies', flush=True)
            client.close()
    return max(pauses)


def likes(number: int) -> str:
    return either(16, f".s LIKE '%25{'a' * 40}_b@%25'").format(number)


def in_groups(n: int, expression: Callable[[int], str], topic: str = 't') -> list[list[str]]:
    """Share groups let one client have many subscriptions to one topic."""
    return [[f'$share/g{i}/{topic}?{expression(i)}'] for i in range(n)]


class OneClient(NamedTuple):
    subscribes: list[list[str]]  # the entries of each SUBSCRIBE
    live: list[bytes] = []  # each is published twice
    retained: tuple[int, object] = (0, None)  # how many messages, and their payload


FIELDS = [f'.f{i}' for i in range(64)]
PADDING = publication('t', b'\xff' * 1000000)
LETTERS = message('t', {'s': 'a' * 64000})
QUOTES = message('t', 1, [('p', '"' * 65000)])
LONG_AS_TEXT = message('t', {'x': '1.' + '1' * 64000})
SHORT_LIKES = 'sql:' + ' OR '.join(f"s LIKE '%25a_{i}%25'" for i in range(16))
LONG_TOPIC = 't' * 2000


def fields_with(n_digits: int) -> bytes:
    return unparsed(**{field[1:]: f"1.{'1' * n_digits}e-300" for field in FIELDS})


def subtractions(n: int) -> OneClient:
    return OneClient([[f"t/%23?sql:ANY(.a[*]{' - .x' * n} = 7)"]], [], (10000, {'a': ONES, 'x': 3}))


# Work that depends only on the message must be done once for it, not for each subscription or clause.
ONE_CLIENT = {
    'note-number': OneClient(in_groups(19, lambda i: '.x!=1&' * 511 + f'.x!=2{i}'), [LONG_AS_TEXT]),
    'note-searches': OneClient(in_groups(1000, lambda i: f'silent:1h&{likes(0)} OR .y=1'), [LETTERS]),
    'subscribe-notes': OneClient([[f't{i}?{SHORT_LIKES}' for i in range(266)]]),
    'padding': OneClient(in_groups(1000, lambda i: f'.x>{i}'), [PADDING]),
    'padding-get': OneClient(in_groups(1000, lambda i: f'get:.x&silent:{i + 100}s'), [PADDING]),
    'get': OneClient(in_groups(1000, lambda i: f'get:p,q&silent:{i + 100}s'), [QUOTES]),
    'changed-get': OneClient(in_groups(1000, lambda i: f'silent:1h&changed&get:p,q{i % 64}'), [QUOTES]),
    'get-topic': OneClient(in_groups(1000, lambda i: 'get:.x', LONG_TOPIC), [message(LONG_TOPIC, {'x': 1})]),
    'except': OneClient(in_groups(1000, lambda i: f'changed&except:.f{i % 64}'), [message('t', {'a': [1] * 32000})]),
    'by': OneClient(in_groups(1000, lambda i: f"changed:{','.join(FIELDS)}&by:{i % 100 + 1}"), [fields_with(900)]),
    'spike': OneClient(in_groups(1000, lambda i: f"spike:{':1,'.join(FIELDS)}:1&.f0>{i % 2 + 1}"), [fields_with(240)]),
    'becomes': OneClient(in_groups(1000, lambda i: f'becomes&partial&{likes(i % 2)}'), [LETTERS]),
    'retained-any': subtractions(48),
    'retained-any, too few steps to be charged': subtractions(7),  # so no setting shortens it
    'retained-keys': OneClient([['t/%23?.a[k:1].v>1']], [], (1500, {'a': [{'k': 1e-99}] * 5000})),
    'get-nested': OneClient(
        in_groups(100, lambda i: 'get:' + ','.join('.a' * depth for depth in range(1, 33))),
        [unparsed(a='{"a":' * 31 + f'"{"x" * 64000}"' + '}' * 31)],
    ),
}

# The settings for untrusted subscribers refuse some of those. These are the largest that they accept.
WITHIN_SETTINGS = {
    'note-number, 191 clauses': OneClient(in_groups(19, lambda i: '.x!=1&' * 190 + '.x!=2'), [LONG_AS_TEXT]),
    'padding-get, no alarm': OneClient(in_groups(20, lambda i: f'get:.x{i}'), [PADDING]),
    'get, no alarm': OneClient(in_groups(20, lambda i: f'get:p,q{i}'), [QUOTES]),
    'keys like 5e-324': OneClient(
        in_groups(16, lambda i: f'.a[k:{i}].v>1'), [message('t', {'a': [{'k': 5e-324}] * 4900 + [1] * 600})]
    ),
    'retained-any, 23 operators': subtractions(22),
}


def longest_pause(arguments: argparse.Namespace, case: OneClient, settings: list[str]) -> tuple[float, int]:
    """In ms, and the number of subscriptions that were accepted."""
    most = 2 if arguments.smoke else None
    with ExitStack() as stack:
        broker = Mosquitto(
            stack, [arguments.mosquitto], arguments.plugin, settings=['plugin_opt_retained filter', *settings]
        )
        first = message('t/00000', case.retained[1], retain=True)
        for i in range(case.retained[0])[:most]:
            broker.publisher.socket.sendall(first.replace(b't/00000', b't/%05d' % i, 1))
        broker.publisher.sync()
        client, pauses, n_accepted = broker.connect('costly'), [], 0
        for entries in case.subscribes[:most]:
            start = broker.cpu_us()
            codes = client.request(SUBSCRIBE, subscription(entries), SUBACK)[3:]
            client.sync()
            pauses.append(broker.cpu_us() - start)
            n_accepted += codes.count(0)
            if any(codes):
                break
        pauses += [broker.publish([each]) for each in case.live * 2]
    return max(pauses) / 1000, n_accepted


def shared_work(arguments: argparse.Namespace) -> float:
    """One client's subscriptions meet one message, or the retained ones, under the default limits."""
    pauses = []
    for name, case in ONE_CLIENT.items():
        pause_ms, n = longest_pause(arguments, case, [])
        assert arguments.smoke or n == sum(map(len, case.subscribes)), f'refused: {name}'
        print(f'{pause_ms:7.1f}  {n} x {name}', flush=True)
        pauses.append(pause_ms)
    return max(pauses)


def untrusted(arguments: argparse.Namespace) -> float:
    """The same with the manual's settings for untrusted subscribers."""
    pauses = []
    for name, case in (ONE_CLIENT | WITHIN_SETTINGS).items():
        pause_ms, n = longest_pause(arguments, case, manual.example('untrusted-subscribers').splitlines())
        print(f'{pause_ms:7.1f}  {n} x {name}, untrusted', flush=True)
        pauses.append(pause_ms)
    return max(pauses)


def filter_changes(arguments: argparse.Namespace) -> float:
    """Ten clients with 1,000 subscriptions change each of them seven times. Without the plugin, they repeat them.
    The pause is that of one change."""
    n = 10 if arguments.smoke else 1000
    for plugin in None, arguments.plugin:
        rounds = [
            [[f'{client}/{i}' + f'?r={value}' * bool(plugin) for i in range(n)] for client in range(10)]
            for value in range(8)
        ]
        with ExitStack() as stack:
            broker = Mosquitto(stack, [arguments.mosquitto], plugin)
            clients = [broker.connect(f'c{i}', topics) for i, topics in enumerate(rounds[0])]
            start = broker.cpu_us()
            for changed in rounds[1:]:
                for client, topics in zip(clients, changed):
                    client.subscribe(topics)
            us = (broker.cpu_us() - start) / (70 * n)
            print(f"{us:7.1f}  µs to {'change a filter' if plugin else 'repeat a plain subscription'}", flush=True)
    return us / 1000


def peak_mb(broker: Mosquitto) -> float:
    status = Path(f'/proc/{broker.processes[0].pid}/status').read_text()
    return int(status.split('VmHWM:')[1].split()[0]) / 1024


def long_filters(arguments: argparse.Namespace) -> float:
    """The cost of each filter with the longest IN list. The pause is for one SUBSCRIBE, or one message and filter."""
    n_filters, pauses = 2 if arguments.smoke else 100, []
    lists = {'symbols': "'{0}'" + ''.join(f",'S{i}'" for i in range(2180)), 'digits': '{0}' + ',1' * 8180}
    for (name, values), is_indexed in product(lists.items(), (False, True)):
        with ExitStack() as stack:
            config = {'indexed': [f't/{i}' for i in range(n_filters)]} if is_indexed else None
            broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, (), config, ['persistence true'])
            client = broker.connect('reader', persistent=True)
            before_mb, start = broker.memory_mb(), broker.cpu_us()
            for i in range(n_filters):
                client.subscribe([f't/{i}?sql:.s IN ({values.format(i + 2)})'])
            subscribe_ms = (broker.cpu_us() - start) / 1000 / n_filters
            kb = (broker.memory_mb() - before_mb) * 1024 / n_filters
            message_ms = max(broker.publish([message('t/0', {'s': 0})]) for _ in range(30)) / 1000
            pauses.append(max(subscribe_ms, message_ms))
            print(
                f"{pauses[-1]:7.1f}  {name}{', indexed' * is_indexed}: SUBSCRIBE {subscribe_ms:.1f} ms, {kb:.0f} kB, "
                f'{broker.restart() / 1000 / n_filters:.1f} ms at a restart',
                flush=True,
            )
    return max(pauses)


def large_mean(arguments: argparse.Namespace) -> float:
    """An interval ends for 4,000 subscribers, and each gets its mean in a message of 60 KB."""
    n, every = (20, '1s') if arguments.smoke else (4000, '3s')
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], arguments.plugin, [[f't?every:{every}&mean:.p']] * n)
        broker.share_core()
        broker.subscribers = broker.subscribers[:: -n // 20]  # to ask all of them could take longer than the interval
        broker.publish([message('t', {'p': 1000})] * 2)  # the first arrives, and the second keeps the interval open
        broker.expect(20, 40)  # on a busy machine, the interval can have ended
        waits = [broker.publish([message('t', {'p': 1, 'text': 'x' * 60000})])]
        watched, cpu = select.poll(), broker.cpu_us()
        for subscriber in broker.subscribers:
            watched.register(subscriber.socket, select.POLLIN)
        while len(watched.poll(0)) < 20:
            broker.publisher.sync()
            before, cpu = cpu, broker.cpu_us()
            waits.append(cpu - before)
        print(
            f'{max(waits) / 1000:7.1f}  {peak_mb(broker):3.0f} MB: {n} subscribers of a mean in 60 KB',
            flush=True,
        )
    return max(waits) / 1000


def new_rule(arguments: argparse.Namespace) -> float:
    """A rule divides a share group of 160 users, which watches 10,000 topics. All alarms must arrive."""
    n_users, n_topics, silent = (4, 20, '1s') if arguments.smoke else (160, 10000, '10s')
    with ExitStack() as stack:
        broker = Mosquitto(
            stack, [arguments.mosquitto], arguments.plugin, [[f'$share/g/t/%2B?silent:{silent}']] * n_users, config={}
        )
        broker.publish([message(f't/{i}', {'tenant': f'c{i % n_users}'}) for i in range(n_topics)])
        start, peak = broker.cpu_us(), peak_mb(broker)
        broker.reload({'rules': [{'name': 'tenant', 'topic': 't/#', 'read': '.tenant = $username'}]})
        pause_ms, n_alarms, end = (broker.cpu_us() - start) / 1000, 0, time.monotonic() + 60
        while n_alarms < n_topics and time.monotonic() < end:
            time.sleep(0.2)
            n_alarms += broker.delivered()
        print(
            f'{pause_ms:7.1f}  {peak_mb(broker) - peak:.0f} MB more: a new rule for {n_users} users; {n_alarms} of {n_topics} alarms',
            flush=True,
        )
    assert n_alarms == n_topics, 'alarms are lost or repeated'
    return pause_ms


LONG_ID = 'g' * 65535
TENANT_RULES = {
    'rules': [{'name': 'own', 'topic': 'sensors/#', 'read': 'tenant = $username'}],
    'subscriptions': [{'name': 'slow', 'topic': 'd/#', 'filter': 'every:1s'}],
}
GROUPS = [f'$share/{i}/t' for i in range(5000)]


def arrangement(number: int) -> str:
    return '/'.join('%2B' if number >> bit & 1 else 'a' for bit in range(11)) + '?x=1'


class Greedy(NamedTuple):
    config: object
    connections: list[tuple[str, list[str]]]  # each with its identifier and one SUBSCRIBE
    counted_limit: float | None = None  # in millions of instructions


GREEDY = {
    '5,000 shared subscriptions': Greedy(None, [(LONG_ID, GROUPS)], 140),
    'the same with rules': Greedy(TENANT_RULES, [(LONG_ID, GROUPS)], 320),
    '2,000 times the same shared subscription': Greedy(TENANT_RULES, [(LONG_ID, GROUPS[:1] * 2000)], 275),
    '10,000 subscriptions with a default filter': Greedy(
        TENANT_RULES, [(LONG_ID, [f'd/{i}' for i in range(10000)])], 600
    ),
    '200 changes of a filter': Greedy(TENANT_RULES, [(LONG_ID, [f't?a={i}' for i in range(200)])], 110),
    '63 sessions with 16 arrangements of wildcards each': Greedy(
        TENANT_RULES, [(f'g{client}', [arrangement(1024 + 16 * client + i) for i in range(16)]) for client in range(63)]
    ),
}


def beside_greedy(broker: Mosquitto, connections: list[tuple[str, list[str]]], has_rules: bool) -> tuple[float, float]:
    """The longest wait of another tenant while the greedy client subscribes and leaves, and the largest state file in MB."""
    acme, globex = broker.connect('acme'), broker.connect('globex')
    waits, sizes = [], []

    def turn(action: Callable[[], object]) -> None:
        start = broker.cpu_us()
        action()
        acme.sync()
        waits.append((broker.cpu_us() - start) / 1000)
        sizes.append((broker.folder / 'subscription-filter.jsonl').stat().st_size / 1e6)

    for name, entries in connections:
        greedy = Client(broker.port, name, name != LONG_ID, 'greedy')
        broker.stack.callback(greedy.close)
        turn(partial(greedy.request, SUBSCRIBE, subscription(entries), SUBACK))
    turn(partial(acme.subscribe, ['sensors/%2B/temp?.v>1', '$share/w/sensors/#']))
    if has_rules:
        globex.subscribe(['$share/w/sensors/#'])
    broker.publish([message('sensors/1/temp', {'v': i % 2 + 1}, [('tenant', 'acme')]) for i in range(20)])
    broker.subscribers = [acme, globex]
    broker.expect(20 + 10)
    turn(greedy.close)
    end = time.monotonic() + 1.2  # the plugin cleans up once a second
    while time.monotonic() < end:
        turn(partial(time.sleep, 0.002))
    return max(waits), max(sizes)


def without_plugin(arguments: argparse.Namespace, name: str, entries: list[str]) -> float:
    with ExitStack() as stack:
        broker = Mosquitto(stack, [arguments.mosquitto], None)
        greedy = stack.enter_context(closing(Client(broker.port, name, False, 'greedy')))
        start = broker.cpu_us()
        greedy.request(SUBSCRIBE, subscription(entries), SUBACK)
        cost = (broker.cpu_us() - start) / 1000
    return cost


def run_greedy(arguments: argparse.Namespace, greedy: Greedy, kind: type[Probed] = Probed) -> tuple[float, float]:
    with ExitStack() as stack:
        broker = kind(stack, arguments, config=greedy.config)
        broker.share_core()
        figures = beside_greedy(broker, greedy.connections, greedy.config is not None)
    return figures


def greedy_user(arguments: argparse.Namespace) -> float:
    """A user takes all that it can. Another must lose nothing."""
    waits = []
    for description, greedy in GREEDY.items():
        (wait_ms, file_mb), floor_ms = run_greedy(arguments, greedy), without_plugin(arguments, *greedy.connections[0])
        print(
            f'{wait_ms:7.1f}  {description}; state file {file_mb:.1f} MB; {floor_ms:.1f} without the plugin', flush=True
        )
        waits.append(wait_ms)
    return max(waits)


CONTROL = '$CONTROL/subscription-filter/v1'
READS = {
    'equal': 'tenant = $username',
    'different': "$username IN ('admin', 'user{0}') OR level > {0}",
}


class RulesRun:
    """A broker with 10,000 rules. One client pings all the time."""

    def __init__(self, stack: ExitStack, arguments: argparse.Namespace, read: str, kind: type[Probed]) -> None:
        self.n_rules, self.n_users = (200, 5) if arguments.smoke else (10000, 300)
        self.rules = [{'name': f'r{i}', 'topic': f'z/{i}/#', 'read': read.format(i)} for i in range(self.n_rules)]
        self.broker = kind(
            stack,
            arguments,
            config={'rules': self.rules},
            settings=['plugin_opt_control true', 'plugin_opt_control_users *'],
        )
        self.broker.share_core()
        self.client = self.broker.connect('user7', [CONTROL + '/response'])
        self.pause_ms = self.grown_mb = 0.0

    def watch(self, begin: Callable[[], Callable[[], object]]) -> None:
        """`begin` returns what tells the end. A ping before the end may still overtake, so a few more follow."""
        peak, further, cpu = peak_mb(self.broker), 3, self.broker.cpu_us()
        has_ended = begin()
        while further > 0:
            further -= bool(has_ended())
            self.broker.publisher.sync()
            before, cpu = cpu, self.broker.cpu_us()
            self.pause_ms = max(self.pause_ms, (cpu - before) / 1000)
        self.grown_mb = peak_mb(self.broker) - peak

    def send(self, request: bytes, answer: int) -> bytes:
        def begin() -> Callable[[], object]:
            self.client.socket.sendall(request)
            return lambda: select.select([self.client.socket], [], [], 0)[0]

        self.watch(begin)
        return self.client.receive(answer)

    def ask(self, commands: list[dict[str, object]]) -> Any:
        body = self.send(message(CONTROL, {'commands': commands}), PUBLISH)
        return json.loads(body[body.index(b'{') :])['responses']

    def reload(self, rules: list[dict[str, str]]) -> None:
        self.watch(lambda: self.broker.begin_reload({'rules': rules}))


def subscribe(run: RulesRun, topic: str) -> None:
    request = packet(SUBSCRIBE, subscription([topic.format(i) for i in range(100)]))
    assert run.send(request, SUBACK)[3:] == bytes(100), 'refused'


def list_rules(run: RulesRun, n: int) -> None:
    responses = run.ask([{'command': 'listRules'}] * n)
    assert len(responses) == n and len(responses[0]['data']['rules']) == run.n_rules


def search(run: RulesRun) -> None:
    for i in range(10):  # the broker limits the size of a SUBSCRIBE
        run.client.subscribe([f"{i}{'a' * 60000}?x=1"])
    assert run.ask([{'command': 'listFilters', 'search': 'A' * 30000 + 'b'}])[0]['data']['totalCount'] == 0


def set_enabled(run: RulesRun) -> None:
    assert run.ask([{'command': 'setEnabled', 'enabled': 'deliver'}])[0]['data'] == {'enabled': 'deliver'}


def reload(run: RulesRun, n_changed: int, has_users: bool = False) -> None:
    run.client.subscribe([f'$share/g{i}/z/#' for i in range(100)])
    for i in range(run.n_users if has_users else 0):
        run.broker.connect(f'user{10 + i}', ['$share/g/z/#'])
    run.reload([{**rule, 'read': 'owner = $username'} for rule in run.rules[:n_changed]] + run.rules[n_changed:])


class WithRules(NamedTuple):
    act: Callable[[RulesRun], None]
    description: str
    counted_limits: dict[str, float] = {}  # in millions of instructions, by the names of READS


WITH_RULES = [
    WithRules(
        lambda run: subscribe(run, '$share/g{}/z/#'),
        'one SUBSCRIBE of 100 share groups on all rules',
        {'different': 175},
    ),
    WithRules(lambda run: subscribe(run, '$share/g/z/+/t{}'), 'the same with 100 topic filters', {'different': 620}),
    WithRules(lambda run: list_rules(run, 1), 'listRules'),
    WithRules(lambda run: list_rules(run, 100), '100 listRules in one message'),
    WithRules(search, 'listFilters: 30 KB that nearly match ten topics of 60 KB'),
    WithRules(set_enabled, 'setEnabled'),
    WithRules(lambda run: reload(run, 0), 'SIGHUP with these share groups, the file is unchanged'),
    WithRules(lambda run: reload(run, 1), 'the same, a rule has changed', {'equal': 850}),
    WithRules(lambda run: reload(run, 1, True), 'the same with 300 more members, all different users'),
]


def run_with_rules(arguments: argparse.Namespace, case: WithRules, read: str, kind: type[Probed] = Probed) -> RulesRun:
    with ExitStack() as stack:
        run = RulesRun(stack, arguments, read, kind)
        case.act(run)
    return run


def many_rules(arguments: argparse.Namespace) -> float:
    pauses = []
    for case, (name, read) in product(WITH_RULES, READS.items()):
        run = run_with_rules(arguments, case, read)
        print(f'{run.pause_ms:7.1f}  {run.grown_mb:3.0f} MB more, {name} rules: {case.description}', flush=True)
        pauses.append(run.pause_ms)
    return max(pauses)


def count_pauses(arguments: argparse.Namespace) -> Iterator[tuple[str, float, float]]:
    """The longest pauses of greedy_user and many_rules: a description, the millions of instructions, and their limit."""
    for description, greedy in GREEDY.items():
        if greedy.counted_limit is not None:
            yield description, run_greedy(arguments, greedy, Counting)[0], greedy.counted_limit
    for case in WITH_RULES:
        for name, limit in case.counted_limits.items():
            run = run_with_rules(arguments, case, READS[name], Counting)
            yield f'{name} rules: {case.description}', run.pause_ms, limit


# Each case, and its longest pause in bench/README.md or docs/reference/limits.md, in ms.
EXTREMES = {
    'costly-filters': (costly_filters, 60),
    'retained': (retained, 2500),
    'shared-work': (shared_work, 1200),
    'untrusted': (untrusted, 470),
    'filter-changes': (filter_changes, 0.013),
    'long-filters': (long_filters, 7),
    'large-mean': (large_mean, 33),
    'new-rule': (new_rule, 130),
    'greedy-user': (greedy_user, 110),
    'many-rules': (many_rules, 280),
}
