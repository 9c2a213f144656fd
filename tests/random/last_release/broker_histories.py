# SPDX-License-Identifier: BSD-3-Clause
"""Histories for real brokers: random ones under each setting that the manual recommends, and subscriptions beyond each limit."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import product
from random import Random

import jobs
import recommended
from builds import Build
from connection import NO_LOCAL, RETAIN_AS_PUBLISHED
from difference import Difference
from history import Devices
from on_brokers import History, Setting, Step
from process import STORES
from seed import IS_LONG

USUAL = 'plugin_opt_mqtt3 filter\nplugin_opt_retained filter\n'  # as in mosquitto.conf.example
PLAIN = Setting('persistence', USUAL)
UPGRADE = Setting(
    'upgrade_outgoing_qos', USUAL, 'persistence true\nautosave_interval 10\nupgrade_outgoing_qos true', store=None
)
RECOMMENDED = Setting('recommended', USUAL, recommended.BROKER_LINES, store=None)
SMALL_QUEUE = UPGRADE._replace(
    name='upgrade_outgoing_qos and a small queue', above=UPGRADE.above + '\nmax_queued_messages 20'
)
EMPTY_FILE = Setting('empty config_file', USUAL, config_file={})
RULE = Setting(
    'read rule',
    USUAL,
    config_file={'rules': [{'name': 'r', 'topic': '#', 'read': "n NOT LIKE '%7' OR $username = 'admin'"}]},
)
OTHER_RULES = Setting(
    'rules that do not overlap',
    USUAL,
    config_file={
        'rules': [
            {'name': 'r', 'topic': 'other/#', 'read': 'n = $username'},
            {'name': 'w', 'topic': '#', 'write': 'n > 0'},
        ]
    },
)
DEFAULT_FILTER = Setting(
    'default filter', USUAL, config_file={'subscriptions': [{'name': 'd', 'topic': '#', 'filter': 'changed'}]}
)
SETTINGS = [
    Setting('only the plugin', store=None),
    PLAIN,
    Setting('persist-sqlite', USUAL, store='sqlite'),
    RECOMMENDED,
    UPGRADE,
    Setting('queue_qos0_messages', USUAL, 'queue_qos0_messages true'),
    Setting(
        'packet_buffer_size and bridge_retained', USUAL + 'plugin_opt_bridge_retained once', 'packet_buffer_size 1'
    ),
    Setting('per_listener_settings', USUAL, 'per_listener_settings true'),
    Setting('acl_file and per_topic', USUAL + 'plugin_opt_per_topic true', 'acl_file acl'),
    Setting('mount_point', USUAL, listener='mount_point site/'),
    Setting(
        'publisher and control',
        USUAL + 'plugin_opt_publisher true\nplugin_opt_control true\nplugin_opt_control_users admin',
    ),
    Setting('few topics', USUAL + 'plugin_opt_max_topics_per_client 2'),
    Setting('little memory', USUAL + 'plugin_opt_max_waiting_bytes_per_client 2000'),
    EMPTY_FILE,
    RULE,
    DEFAULT_FILTER,
]

# ---- random histories ----

# .hot and .level have odd values. Those are for through_grep.py, which can say what value has made a difference.
ALARMS = [job for job in jobs.ALARMS if '&.hot=' not in job.filter and '&.level=' not in job.filter]
WEIGHTS = {'publish': 30, 'log': 8, 'wait': 20, 'leave': 6, 'connect': 8, 'subscribe': 4, 'reload': 1, 'restart': 1}


def choose_subscriptions(random: Random, chosen: list[jobs.Job]) -> list[Step]:
    """Each client has one subscription to the devices, and `log` without a filter, which shows the order between the two."""
    steps: list[Step] = []
    for i, job in enumerate(chosen):
        if job.time or 'refresh' in job.filter:
            # Use one timer, because timers that end together have no order.
            job = replace(job, topics=random.choice(['d/0', 'd/1', 'd/2', 'd/3']))
        share = random.choice(['', '', f'$share/g{i}/'])
        as_bridge = random.choice([0, 0, 0 if share else NO_LOCAL | RETAIN_AS_PUBLISHED])
        steps.append(
            ('subscribe', f'client{i}', [share + job.text(), 'log'], random.choice([0, 1, 1, 1, 2]) | as_bridge)
        )
    return steps


def choose_steps(random: Random, n_values: int = 5, n_alarms: int = 4) -> Iterator[Step]:
    chosen = [
        jobs.PLAIN,
        jobs.CHANGED,
        jobs.BECOMES,
        *random.sample(jobs.VALUES, n_values),
        *random.sample(ALARMS, n_alarms),
    ]
    subscriptions = choose_subscriptions(random, chosen)
    devices = Devices(random, burst=3)
    devices.states[0] = replace(devices.states[0], qos=0)
    yield from subscriptions
    for name in random.choices(list(WEIGHTS), list(WEIGHTS.values()), k=80):
        some = random.sample(subscriptions, random.randint(1, len(subscriptions)))
        if name == 'publish':
            devices.active = random.sample(range(len(devices.states)), 2) + [0]
            yield from ((name, m.topic, m.payload, m.qos, m.retain) for m in devices.burst())
        elif name == 'log':
            yield 'publish', 'log', b'line', random.choice([0, 1])
        elif name == 'wait':
            yield name, random.choice([1_500, 4_500, 10_500, 70_500])
        elif name in ('leave', 'connect'):
            yield from ((name, step[1]) for step in some)
        elif name == 'subscribe':
            yield from some
        else:
            yield (name,)
    yield from (('connect', step[1]) for step in subscriptions)
    yield 'wait', 70_500


# Random histories are rarely away for two restarts.
TWO_RESTARTS = History(
    UPGRADE,
    [
        ('subscribe', 'c', ['t?becomes&$payload>0']),
        ('leave', 'c'),
        ('restart',),
        ('publish', 't', b'1', 0),
        ('restart',),
        ('connect', 'c'),
    ],
)

# They rarely have a sensor that becomes unavailable while its alarm waits.
UNAVAILABLE = History(
    RECOMMENDED,
    [
        ('subscribe', 'c', ['t?becomes:1s&$payload=on']),
        ('leave', 'c'),
        ('publish', 't', b'on'),
        ('wait', 2000),
        ('publish', 't', b'unavailable'),
        ('connect', 'c'),
    ],
)

# Nor is a topic often deleted twice, with a client away for one deletion or both.
TWO_DELETIONS = History(
    PLAIN,
    [
        ('subscribe', 'c', ['$share/g/t?changed']),
        ('leave', 'c'),
        ('publish', 't', b'', 0, True),
        ('publish', 't', b'', 0, True),
        ('publish', 't', b'1', 0, True),
        ('connect', 'c'),
    ],
)
SECOND_DELETION = History(
    PLAIN,
    [
        ('subscribe', 'c', ['t?changed']),
        ('publish', 't', b'', 1, True),
        ('leave', 'c'),
        ('publish', 't', b'', 1, True),
        ('connect', 'c'),
    ],
)


def two_members(one: str, two: str) -> History:
    """Two jobs for two members of one share name."""
    steps: list[Step] = [
        ('subscribe', 'one', ['$share/g/t?' + one]),
        ('subscribe', 'two', ['$share/g/t?' + two]),
        ('publish', 't', b'{"a":1,"b":2,"job":1}'),
        ('publish', 't', b'{"a":1,"b":2,"job":2}'),
    ]
    return History(PLAIN, steps, f'members with {one} and {two}')


GROUP_RESTART = History(
    PLAIN,
    [
        ('subscribe', 'c', ['$share/g/t?.a=1']),
        ('leave', 'c'),
        ('restart',),
        ('publish', 't', b'{"a":1}'),
        ('connect', 'c'),
    ],
)

# Random histories have one member in each share group, and read no new attribute.
REORDERED = two_members('.a=1&.b=2', '.b=2&.a=1')
CORRELATION = History(PLAIN, [('subscribe', 'c', ['t?$correlation_data=a'])], 'a new attribute')
RARE = [
    TWO_RESTARTS,
    UNAVAILABLE,
    TWO_DELETIONS,
    SECOND_DELETION,
    GROUP_RESTART,
    REORDERED,
    two_members('sql:.a IN (1, 3) OR .b = 1', 'sql:.b = 1 OR .a IN (3, 1)'),
    two_members('.a=1&.b=2', 'sql:.b = 2 AND .a = 1'),
    two_members('changed&.a=1&.b=2', 'changed&.b=2&.a=1'),
    two_members('get:.job&.a=1&.b=2', 'get:.job&.b=2&.a=1'),
    CORRELATION,
]


def long_absence() -> Iterator[Step]:
    """Devices with QoS 0 send more than a queue holds, and then a message comes that the clients must not miss. They are away all the time."""
    texts = [
        share + 'd/%2B?' + text
        for text in ['every:10s', 'changed', 'becomes&$payload<1']
        for share in ('', '$share/g/')
    ]
    for text in texts:
        yield 'subscribe', text, [text, 'door']
        yield 'leave', text
    for turn in range(60):
        yield 'publish', 'd/0', b'%d' % (turn % 2 * turn), 0
        yield 'wait', 10_500
    yield 'publish', 'door', b'open'
    yield from (('connect', text) for text in texts)
    yield 'wait', 70_500


def with_new_user_names(random: Random) -> Iterator[Step]:
    """Clients with alarms reconnect under changing names. None is admin: if rules deny a part of a queue, the plugin ends the
    connection, which races with the client's acknowledgements."""
    for step in choose_steps(random, n_values=0, n_alarms=9):
        if step[0] == 'connect':
            yield 'leave', step[1]
            yield *step, random.choice(['token1', 'token2', 'token3'])
        else:
            yield step


def new_user_names(old: Build, new: Build, random: Random) -> Iterator[Difference]:
    for store in STORES:
        yield from History(RULE._replace(store=store), list(with_new_user_names(random)), 'new user names').differences(
            old, new
        )
        # Rules on other topics change nothing, so the last release is the judge without them.
        history = History(OTHER_RULES._replace(store=store), list(with_new_user_names(random)), 'new user names')
        yield from history.differences(old, new, EMPTY_FILE._replace(store=store))


def settings(old: Build, new: Build, random: Random) -> Iterator[Difference]:
    for history in RARE:
        yield from history.differences(old, new)
    yield from History(SMALL_QUEUE, list(long_absence())).differences(old, new)
    for setting in SETTINGS * 2 + [UPGRADE] * 6:  # UPGRADE changes only what absent clients get
        yield from History(setting, list(choose_steps(random))).differences(old, new)
    yield from new_user_names(old, new, random)


# ---- beyond the limits ----


def arrangement(number: int) -> str:
    """Each number has its wildcards in other places, and all match d/a/a/…"""
    return 'd/' + '/'.join('a+'[number >> bit & 1] for bit in range(14))


def filtered(topic: str, text: str = '.v>30') -> str:
    return topic.replace('+', '%2B') + '?' + text


def shared(topic: str) -> str:
    return '$share/g/' + topic


def sets_of_subscriptions() -> Iterator[tuple[str, dict[str, list[str]]]]:
    """For each limit in docs/reference/limits.md, what the clients subscribe to."""
    yield 'limits of an expression', {
        'c': [
            filtered('d/0', text)
            for more in (0, 1)
            for text in [
                '.v!=' + 'x' * (16381 if more else 4092),
                'tag:' + '||'.join(['a'] * (512 + more)),
                'sql:' + '(' * (200 + more) + '.v>30' + ')' * (200 + more),
                'sql:.v IN (' + ','.join(['31'] * 256) + ')',
                "sql:.v LIKE '%" + '_' * (64 + more) + "%'",
                'sql:' + ' OR '.join(f".v LIKE '%{i}%'" for i in range(16 + more)),
                '.v' * (32 + more) + '=1',
                'changed:' + ','.join(f'.f{i}' for i in range(64 + more)),
                f'every:{30 + more}d',
            ]
        ]
    }
    yield 'a filter of 16,384 bytes', {'c': [filtered('d/0', '.v!=' + 'x' * 16380)]}
    yield 'a list of 257 values', {'c': [filtered('d/0', 'sql:.v IN (' + ','.join(['31'] * 257) + ')')]}
    yield 'filters of a client', {'c': [filtered(f'd/{i}') for i in range(1010)]}
    yield 'searches of a client', {'c': [filtered(f'd/{i}', f"sql:.v LIKE '%1%' OR .v = {i}") for i in range(70)]}
    yield 'operators of a client', {
        'c': [filtered(f'd/{i}', '&'.join(f'.v!={i}.{k}' for k in range(300))) for i in range(40)]
    }
    kinds: dict[str, Callable[[str], str]] = {'filtered': filtered, 'shared': shared, 'plain': str}
    for kind, write in kinds.items():
        yield f'arrangements of a client, {kind}', {'c': [write(arrangement(i)) for i in range(1, 131)]}
        yield f'arrangements of a user, {kind}', {
            f'c{c}': [write(arrangement(16 * c + i)) for i in range(1, 17)] for c in range(65)
        }
        yield f'bytes of a long identifier, {kind}', {'c' * 60_000: [write(f'd/{i}') for i in range(40)]}
        if kind != 'filtered':
            yield f'bytes of a client, {kind}', {
                'c': [write(f'd/{i}' + 'x' * 60_000 * (i % 10 > 0)) for i in range(170)]
            }


def take_all_arrangements() -> Iterator[Step]:
    for c in range(630):
        yield 'connect', f'c{c}', f'user{c}'
        yield 'subscribe', f'c{c}', [filtered(arrangement(16 * c + i)) for i in range(1, 17)]
        yield 'leave', f'c{c}'
    yield 'subscribe', 'last', [shared(arrangement(16_000))]


def limits(old: Build, new: Build, _: Random) -> Iterator[Difference]:
    topics = ['d/0', 'd/30', 'd/160', 'd/1005', arrangement(0)]
    messages: list[Step] = [
        ('publish', topic, payload) for topic in topics for payload in (b'{"v":20}', b'{"v":31}', b'{"v":31}')
    ]
    for (name, clients), setting in product(
        sets_of_subscriptions(), [PLAIN, EMPTY_FILE, OTHER_RULES, RULE, DEFAULT_FILTER]
    ):
        steps: list[Step] = [('subscribe', client, texts) for client, texts in clients.items()]
        yield from History(setting, steps + messages, name).differences(old, new)
    if IS_LONG:  # it takes a minute
        yield from History(EMPTY_FILE, [*take_all_arrangements(), *messages], 'arrangements of all users').differences(
            old, new
        )
