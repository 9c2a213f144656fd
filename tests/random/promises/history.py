# SPDX-License-Identifier: BSD-3-Clause
"""Histories: who subscribes to what, and what happens then. A history with any of its steps left out is valid too."""

from dataclasses import dataclass, replace
from itertools import groupby
from random import Random
from typing import Any, Iterator

import jobs
import recommended
from jobs import Job, Message

SECRET = 'd/secret'  # no subscriber may ever read it
REVOCABLE = 'd/0'
SMALL_QUEUE = 16
# Random histories wait multiples of this time. A timer of 10 s may be 0.2 s late, and still ends in the same step.
MOMENT = 300
# The messages of a step 'kill' come this long before its crash. The broker has saved all earlier ones.
UNSAVED_TIME = jobs.TIME + 6 * MOMENT

Step = tuple[Any, ...]  # a method of World, and its arguments


@dataclass(frozen=True)
class Subscriber:
    name: str
    jobs: tuple[Job, ...]
    qos: int = 1
    window: int = 20
    # 'group' is two clients with a shared subscription. 'bridge' subscribes as Mosquitto's bridges do.
    role: str = 'client'
    as_published: bool = False  # Retain As Published

    def clients(self) -> list[str]:
        return [self.name + 'a', self.name + 'b'] if self.role == 'group' else [self.name]

    def kept_apart(self) -> 'Subscriber':
        """Its per:$topic[n] joins no topics."""
        keys = {jobs.device: jobs.topic_and_device, jobs.gateways: jobs.PLAIN.key}
        return replace(self, jobs=tuple(replace(job, key=keys.get(job.key, job.key)) for job in self.jobs))


@dataclass(frozen=True)
class History:
    store: str
    subscribers: list[Subscriber]
    steps: list[Step]
    queue: int = 1000
    per_topic: bool = False  # that setting has its default, and is not false
    upgrades: bool = False  # upgrade_outgoing_qos
    is_recommended: bool = False  # recommended.py
    is_busy: bool = False  # clients get other messages all the time
    is_plant: bool = False  # the devices speak Sparkplug (plant.py)
    has_access_plugin: bool = False  # it checks the ACL, so our plugin cannot tell what that hides
    has_edits: bool = False  # the clients change their filters (edits.py)

    def only(self, name: str) -> 'History':
        """Without the other subscribers, but at the same times."""
        others = [client for s in self.subscribers if s.name != name for client in s.clients()]
        return replace(
            self,
            subscribers=[s for s in self.subscribers if s.name == name],
            steps=[('wait', 0) if step[-1] in others else step for step in self.steps],
        )

    def beside_access_plugin(self) -> 'History':
        subscribers = [s.kept_apart() if self.per_topic else s for s in self.subscribers]
        return replace(self, subscribers=subscribers, has_access_plugin=True)

    def prefixed(self) -> 'History':
        """All filters are written as ?filter/topic."""
        return replace(self, subscribers=[replace(s, jobs=tuple(map(Job.prefixed, s.jobs))) for s in self.subscribers])

    def parts(self) -> list[tuple[int, int]]:
        """All that can be left out: the places of the steps, and of each message in them."""
        return [
            (i, j)
            for i, step in enumerate(self.steps)
            for j, x in enumerate(step)
            if isinstance(x, Message) or j == len(step) - 1
        ]

    def with_parts(self, parts: list[tuple[int, int]]) -> 'History':
        steps = []
        for i, places in groupby(parts, key=lambda place: place[0]):
            step = self.steps[i]
            steps.append((step[0], *(step[j] for _, j in places)) if isinstance(step[-1], Message) else step)
        return replace(self, steps=steps)


# How often each step is taken.
CALM = {'publish': 40, 'wait': 25, 'step_clock': 2, 'new_session': 2}
CLIENTS = {
    'leave': 5,
    'stall': 5,
    'cut': 3,
    'leave_midway': 3,
    'take_over': 2,
    'come_back': 12,
    'subscribe': 5,
    'recover': 3,
}
RACES = {'race': 15}  # their results vary, so they do not go with comparing two runs
QUEUES = {'noise': 2}
ACCESS = {'secret': 15, 'deny': 1, 'allow': 2, 'reload': 1}
RESTARTS = {'reload': 1, 'restart': 1, 'failed_start': 1, 'kill': 1, 'subscribe': 5, 'recover': 2}
MIXES = {
    'clients': CALM | RACES | CLIENTS,
    'queues': CALM | CLIENTS | QUEUES,
    'busy': CALM | CLIENTS | QUEUES,
    'access': CALM | ACCESS,
    'restarts': CALM | RESTARTS,
    'absences': CALM | CLIENTS | RESTARTS,
    'everything': CALM | CLIENTS | QUEUES | ACCESS | RESTARTS,
    'crowd': CALM | CLIENTS | QUEUES | ACCESS | RESTARTS,  # several subscribers have the same `every`
    'recommended': CALM | CLIENTS | ACCESS | RESTARTS,
}


class Devices:
    """Four have topics of their own, and two are heard by two gateways. Each keeps its QoS: MQTT orders nothing else."""

    SOMETIMES_RETAINED = 'd/3'

    def __init__(self, random: Random, burst: int):
        self.random = random
        self.states = [Message(f'd/{i}', i, random.choice([0, 1, 1, 2]), random.random() < 0.6) for i in range(4)]
        self.states += [Message(topic, i) for topic in ('d/4', 'd/5') for i in (7, 8)]
        self.active = [0]
        self.burst_sizes = [1, 1, 2, 3, 5, 8, 8, burst]

    def chance(self, percent: float) -> bool:
        return self.random.random() * 100 < percent

    def report(self, i: int) -> Message:
        m = self.states[i]
        if self.chance(35):
            m = replace(m, v=self.random.choice([20, 21, 22, 27, 28, 30, 31, 32, 34, 40]))
        if self.chance(20):
            m = replace(m, rssi=1 - m.rssi, state=m.state ^ self.chance(30))
        if m.topic == self.SOMETIMES_RETAINED:
            m = replace(m, retain=self.chance(30))
        self.states[i] = m
        return self.unusual(m) if self.chance(15) else m

    def unusual(self, m: Message) -> Message:
        if self.chance(1):
            return replace(m, padding=jobs.MAX_PAYLOAD_BYTES)
        changes: list[dict[str, Any]] = [
            {'action': True},
            {'v': None},
            {'v': None},
            {'v': None, 'action': True},
            {'is_cut': True},
            {'is_empty': m.retain},
        ]
        return replace(m, **self.random.choice(changes))

    def burst(self) -> list[Message]:
        if self.chance(15):
            self.active = self.random.sample(range(len(self.states)), self.random.randint(1, len(self.states)))
        return [self.report(self.random.choice(self.active)) for _ in range(self.random.choice(self.burst_sizes))]


def random_subscribers(random: Random, values: list[Job], alarms: list[Job]) -> Iterator[Subscriber]:
    def subscriber(name: str, *its_jobs: Job, role: str = 'client') -> Subscriber:
        return Subscriber(
            name,
            its_jobs,
            random.choice([0, 1, 1, 2]),
            random.choice([1, 3, 20]),
            role,
            role == 'bridge' or random.random() < 0.3,
        )

    for i, job in enumerate(random.sample(values, 3) + random.sample(alarms, 3)):
        yield subscriber(f'client{i}', job)
    first, second = random.sample([job for job in values + alarms if 'get:' not in job.filter], 2)
    yield subscriber('overlap', first, replace(second, topics='d/#'))
    yield subscriber('door', jobs.BECOMES, jobs.ALL_CLEAR)
    yield subscriber('group', random.choice(random.choice([values, alarms])), role='group')
    yield subscriber('bridge', random.choice(jobs.FOR_BRIDGES), role='bridge')
    yield subscriber('plain', jobs.PLAIN)


def colliding_subscribers(random: Random, values: list[Job], alarms: list[Job]) -> Iterator[Subscriber]:
    """They have several subscriptions to one topic filter, which only prefixes allow."""
    for name, its_jobs in {
        'several': [random.choice(alarms), random.choice(values), jobs.PLAIN],
        'pair': random.sample(values + alarms, 2),
    }.items():
        random.shuffle(its_jobs)
        yield Subscriber(
            name,
            tuple(its_jobs),
            random.choice([0, 1, 1, 2]),
            random.choice([1, 3, 20]),
            as_published=random.random() < 0.3,
        )


def random_steps(random: Random, weights: dict[str, int], clients: list[str], devices: Devices) -> Iterator[Step]:
    for name in random.choices(list(weights), list(weights.values()), k=250):
        if name == 'publish':
            burst = devices.burst()
            at_once = SMALL_QUEUE // 2 if 'noise' in weights and devices.chance(80) else 80
            yield from ((name, *burst[first : first + at_once]) for first in range(0, len(burst), at_once))
        elif name == 'race':
            yield name, *devices.burst()[:8]
        elif name == 'kill' and devices.chance(50):
            yield name, *(replace(m, retain=False) for m in devices.burst()[:8] if not m.is_empty)
        elif name == 'secret':
            yield 'publish', replace(random.choice(devices.states), topic=SECRET, v=random.choice([20, 40]))
        elif name == 'noise':
            yield 'publish', *[Message('noise')] * 60
        elif name == 'wait':
            yield name, MOMENT * random.choice([1, 2, 3, 10, 10, 24, 32, 45])
        elif name == 'step_clock':
            yield name, random.choice([-3_600_000, -8000, 8000, 3_600_000])
        elif name in ('leave', 'stall', 'cut', 'leave_midway', 'take_over', 'come_back', 'subscribe', 'new_session'):
            yield name, random.choice(clients)
        else:
            yield name,


def random_history(
    mix: str, seed: int, store: str, upgrades: bool, left_out: list[str], largest_burst: int, collides: bool = False
) -> History:
    random = Random(f'{mix} {seed}')
    weights = MIXES[mix]
    has_secrets = 'secret' in weights

    has_access_plugin = has_secrets and seed % 4 == 3

    def usable(candidates: list[Job]) -> list[Job]:
        return [job for job in candidates if not any(text in job.filter for text in left_out)]

    subscribers = list(random_subscribers(random, usable(jobs.VALUES), usable(jobs.ALARMS)))
    if collides:
        subscribers[1:5] = colliding_subscribers(random, usable(jobs.VALUES), usable(jobs.ALARMS))
    if mix == 'crowd':
        its_jobs = [jobs.EVERY, random.choice(usable(jobs.UNCOMPARED))]
        subscribers = [
            replace(s, jobs=(random.choice(its_jobs),)) if s.name.startswith('client') else s for s in subscribers
        ]
    if has_secrets:
        subscribers.append(Subscriber('curious', (Job('.vv>30', truth=lambda m: None, topics=SECRET),)))
    if mix == 'recommended':
        subscribers = [
            replace(s, qos=recommended.QOS, window=20, role='client', as_published=False) for s in subscribers
        ]
    if has_secrets:  # with the default settings
        subscribers = [s.kept_apart() if has_access_plugin or s.role == 'group' else s for s in subscribers]
    steps = list(
        random_steps(
            random, weights, [name for s in subscribers for name in s.clients()], Devices(random, largest_burst)
        )
    )
    if mix == 'recommended':
        return History(
            'mosquitto.db',
            subscribers,
            steps,
            recommended.QUEUE,
            per_topic=True,
            upgrades=recommended.UPGRADES,
            is_recommended=True,
            has_access_plugin=has_access_plugin,
        )
    return History(
        store,
        subscribers,
        steps,
        SMALL_QUEUE if 'noise' in weights else 1000,
        has_secrets,
        upgrades,
        is_busy=mix == 'busy',
        has_access_plugin=has_access_plugin,
    )


def fixed_histories(store: str) -> dict[str, History]:
    """Sizes and durations that the random ones do not reach, and orders of steps that they seldom draw."""

    def history(its_jobs: list[Job], *steps: Step) -> History:
        return History(store, [Subscriber(f'client{i}', (job,)) for i, job in enumerate(its_jobs)], list(steps))

    def fleet(size: int, **fields: Any) -> list[Step]:
        return [
            ('publish', *[Message(f'd/{i}', **fields) for i in range(first, first + 100)])
            for first in range(0, size, 100)
        ]

    new_sessions = [('new_session', 'client0'), ('new_session', 'client1')]
    stalls = [('stall', f'client{i}') for i in range(3)]
    chatter = [('publish', *[Message('d/1', v=40)] * 5), ('wait', 1000)] * 200

    def one(its_jobs: list[Job], *steps: Step, window: int = 20) -> History:
        return History(store, [Subscriber('client', tuple(its_jobs), 2, window, as_published=True)], list(steps))

    def report(*values: int | None, topic: str = 'd/1', qos: int = 2, **fields: Any) -> Step:
        return 'publish', *[Message(topic, v=v, qos=qos, **fields) for v in values]

    def beside_denied(job: Job) -> History:
        """A denied copy looks lost for a moment. Messages of other topics do not wait for it."""
        hidden, hot = Message(REVOCABLE, 0, 2, v=40), Message('d/1', 1, 2, v=40)
        return one(
            [job, replace(jobs.CHANGED, topics='d/#')],
            ('deny',),
            ('publish', hidden, hidden, Message('d/2', 2, 2), hot, replace(hot, is_cut=True), hot),
        )

    def denied_while_away(job: Job, qos: int) -> History:
        """The alarm waits in the plugin until the client has the right, and returns."""
        first, second = (report(v, topic=REVOCABLE, qos=qos) for v in (40, 41))
        steps = ('deny',), leave, first, wait, ('allow',), wait, second, wait, ('restart',)
        return one([job], *steps).beside_access_plugin()

    def beside_hot(job: Job, *steps: Step) -> History:
        """The queue has the message of each alarm, but for another subscription."""
        return one([job, replace(jobs.HOT, topics='d/#')], leave, *steps)

    def around_restart(before: list[Step], after: list[Step]) -> History:
        """All subscribe again, and get a retained message that may be outdated."""
        its_jobs = [*jobs.ALARMS, jobs.CHANGED, jobs.CHANGED_PER_DEVICE]
        again = [('subscribe', f'client{i}') for i in range(len(its_jobs))]
        return history(
            its_jobs, *before, ('restart',), *after, *again, ('wait', 6000), retained_alarm, wait, report(20)
        )

    def upgraded(subscriber: Subscriber, *steps: Step) -> History:
        return History(store, [subscriber], list(steps), upgrades=True)

    quick_changes = [('publish', Message('d/1', qos=0, v=v)) for v in (1, 2, 1)]
    readings: list[list[int | None]] = [[40], [40], [20], [None], [40, None], [40], [None], [40], [20]]
    life = [step for values in readings for step in (report(*values), ('wait', 12_600))]
    retained_alarm = report(40, retain=True)
    leave, back, wait = ('leave', 'client'), ('come_back', 'client'), ('wait', 12_000)
    state = replace(jobs.CHANGED, topics='d/#')
    door = [jobs.BECOMES, jobs.ALL_CLEAR]
    two_waits = [report(40), wait, report(20, 41), wait]
    # fmt: off
    return {
        'presses': one([jobs.BUTTONS], leave, report(1, 2), wait, report(3, 4, 5, action=True), ('restart',)),
        'all-clear': one(door, leave, report(40, 20, 40, 20)),
        'all-clear-after-restart': one(door, leave, ('restart',), report(40, 20, 41)),
        'all-clear-after-two-restarts': one(door, leave, ('restart',), report(40), ('restart',), report(20, 41)),
        'all-clear-after-crash': one(door, leave, report(40), ('kill',), report(20, 41)),
        'all-clear-behind-watchdog': one(
            [*door, replace(jobs.SILENT, topics='d/1')], leave, report(40), wait, report(20, 41)
        ),
        'closed-door': one([jobs.STAYS, state], leave, report(40), wait, report(20), back, report(41), wait),
        'unseen-relapse': one([jobs.STAYS, state], leave, report(40), wait, report(20), report(41, is_cut=True)),
        'returned-sensor': one([jobs.SILENT, state], leave, report(1), wait, report(2), ('restart',)),
        'repeated-retained': one([jobs.SILENT, state], leave, report(1, retain=True), wait, report(1, retain=True)),
        'unavailable-sensor': one([jobs.STAYS_HIGH, state], leave, report(40), wait, report(None, state=1)),
        'near-threshold': one([jobs.WITH_HYSTERESIS], leave, report(40, 28, qos=0)),
        # The restart makes the plugin write the alarm again after its end.
        'mark-in-crash': one([jobs.STAYS], leave, report(40), wait, report(20), ('restart',), wait, ('kill',)),
        'restored-changes': one(
            [jobs.CHANGED], leave, ('restart',), report(20, retain=True), report(28, 27), ('restart',)
        ),
        'restored-changes-with-qos-0': upgraded(
            Subscriber('client', (jobs.CHANGED,), as_published=True),
            leave,
            ('restart',),
            report(20, qos=0, retain=True),
            report(28, 27, qos=0),
            ('restart',),
        ),
        'queued-retained': one(
            [jobs.EVERY], leave, report(1, 2, retain=True), wait, report(3, retain=True), wait, ('restart',)
        ),
        'no-pubcomp': one(
            [jobs.CHANGED], ('stall', 'client'), report(1), ('leave_midway', 'client'), report(2, retain=True), window=1
        ),
        'remembered-value': one(
            [jobs.CHANGED], report(40), leave, back, report(40), ('cut', 'client'), back, report(40)
        ),
        'remembered-alarm': one(
            [jobs.BECOMES],
            report(40),
            ('reload',),
            report(40),
            ('subscribe', 'client'),
            report(40),
            leave,
            back,
            report(40),
        ),
        'doubted-first-alarm': one(
            [jobs.SKIPS_FIRST],
            ('publish', *[Message('d/1', qos=0, v=v) for v in (20, 40)]),
            ('cut', 'client'),
            back,
            ('restart',),
        ),
        # A stop disconnects the members, but is not a broken connection (docs/internals/broker.md, F8).
        'first-alarm-in-group': History(
            store, [Subscriber('group', (jobs.SKIPS_FIRST,), role='group')], [report(20, 40), ('restart',), report(40)]
        ),
        'forgotten-first-alarm': one(
            [jobs.SKIPS_FIRST], report(20, retain=True), report(40), ('kill',), ('subscribe', 'client'), ('restart',)
        ),
        'unread-in-crash': history(
            [jobs.BECOMES, jobs.STAYS, jobs.SILENT], *stalls, ('kill', Message('d/1', v=40))
        ),
        'unsent-in-crash': beside_hot(jobs.STAYS, *two_waits, ('kill',)),
        'unsent-in-two-crashes': beside_hot(jobs.STAYS, *two_waits, ('kill',), ('kill',)),
        'unsent-after-restart': beside_hot(jobs.BECOMES, ('restart',), report(40, 20, 34, 20, 41), ('kill',)),
        'equal-after-crash': beside_hot(
            jobs.STAYS, report(40), wait, ('kill',), ('restart',), report(20, 40, 41), wait
        ),
        'silence-after-replay': History(
            store,
            [Subscriber('client', (jobs.SILENT,), role='bridge')],
            [report(20, retain=True), report(21), wait, ('kill',), leave, wait, report(22, retain=True)],
        ),
        'denied-first-alarm': one(
            [jobs.SKIPS_FIRST],
            ('deny',),
            ('publish', *[Message(REVOCABLE, qos=2, v=v) for v in (20, 31)]),
            ('allow',),
            ('restart',),
        ),
        'nulls-after-restart': one(
            [jobs.STAYS_HIGH], report(40), wait, ('restart',), report(40), ('wait', 3000), report(None, 40, None, 40)
        ),
        'replay-between-silences': History(
            store,
            [Subscriber('client', (jobs.SILENT,), 0)],
            [
                report(1, retain=True), report(2), wait, report(3), wait, ('take_over', 'client'),
                ('subscribe', 'client'), leave, wait, report(4), wait,
            ],
        ),
        'overtaken-retained': one([jobs.CHANGES_AND_PRESSES], report(32, 32, retain=True), report(None, action=True)),
        'lost-retained-press': one(
            [jobs.CHANGES_AND_PRESSES],
            leave,
            ('publish', Message('d/1', qos=0, retain=True, v=None, action=True)),
            wait,
            ('publish', Message('d/1', qos=0, retain=True)),
        ),
        'stuck-in-two-restarts': one([jobs.STUCK], leave, report(1), wait, ('restart',), report(1), ('restart',)),
        'stuck-in-crash': one(
            [jobs.STUCK], report(20), ('wait', 6000), ('kill', Message('noise')), report(20), wait, report(21)
        ),
        'reminder-in-absence': one([jobs.REMINDS], leave, report(40), wait, report(41, 20)),
        # One member reads the reminder before the other reads the alarm.
        'reminder-in-group': History(
            store,
            [Subscriber('group', (jobs.REMINDS,), role='group')],
            [('stall', 'groupa'), report(40), wait, report(41), wait, report(42)],
        ),
        'queued-in-crash': one([jobs.CHANGED], leave, report(1, 2, 3), ('kill',)),
        'fault-after-return': one([jobs.BECOMES, state], leave, report(40, 20, 41, topic=REVOCABLE), back, ('deny',)),
        'quiet-absence': one([jobs.CHANGED], report(1, qos=0), leave, back, report(2, qos=0)),
        'devices-in-restart': one([jobs.CHANGED_PER_DEVICE], leave, report(1), report(2, id=1), ('restart',)),
        'reminder-behind-timer': one(
            [jobs.REMINDS, replace(jobs.SILENT, topics='d/#')], leave, report(20), wait, report(40), ('wait', 6000),
            back, ('wait', 6000), report(41),
        ),
        'equal-in-overlap': replace(
            one(
                [jobs.BECOMES, state], report(41), leave, report(40), ('publish', *[Message('noise')] * SMALL_QUEUE),
                report(20, 40, 20), ('restart',), report(42), window=1,
            ),
            queue=SMALL_QUEUE,
        ),
        'reminder-after-restart': one([jobs.REMINDS], leave, ('restart',), report(40, 20, 34), wait, back, report(40)),
        'retained-in-two-restarts': one(
            [jobs.CHANGED], leave, ('kill',), report(21), report(21, retain=True), report(31), ('restart',), window=1
        ),
        'delayed-reminder': replace(
            one(
                [jobs.REMINDS],
                ('stall', 'client'),
                ('publish', *[Message('noise')] * 2 * SMALL_QUEUE),
                report(40),
                wait,
                back,
                report(41),
                ('wait', 10_500),
                report(42),
                window=1,
            ),
            queue=SMALL_QUEUE,
        ),
        'reminder-before-replay': one(
            [jobs.SILENT, replace(jobs.REMINDS, topics='d/#')],
            leave,
            ('publish', Message('d/2', qos=2)),
            report(30),
            wait,
            report(32, retain=True),
            wait,
            report(32),
            ('come_back_slowly', 'client'),
            ('subscribe', 'client'),
            window=1,
        ),
        'lost-press': History(
            store,
            [Subscriber('client', (jobs.CHANGES_AND_PRESSES,), 0)],
            [leave, report(None, action=True), report(34), report(22, action=True), back, wait, report(22)],
        ),
        'outdated-retained-alarm': around_restart([retained_alarm, wait], [report(20), wait]),
        'ended-before-restart': around_restart([retained_alarm, wait, report(20)], []),
        'standing-retained-alarm': around_restart([retained_alarm, wait], []),
        'unknown-queue-retained': one([jobs.CHANGED], leave, ('restart',), report(40, retain=True), ('restart',)),
        'upgraded-changes': upgraded(
            Subscriber('client', (jobs.CHANGED,), role='group'),
            ('leave', 'clienta'),
            ('leave', 'clientb'),
            *quick_changes,
        ),
        'upgraded-order': upgraded(
            Subscriber('client', (jobs.BECOMES, replace(jobs.PLAIN, topics='log'))),
            leave,
            *[('publish', Message(topic, qos=0, v=40)) for topic in ('d/1', 'log', 'd/2', 'log')],
        ),
        'upgraded-repeat': upgraded(
            Subscriber('client', (jobs.CHANGED,), window=1),
            leave,
            ('publish', *[Message('noise')] * 3),
            quick_changes[0],
            ('come_back_slowly', 'client'),
            quick_changes[1],
            back,
            quick_changes[1],
        ),
        'alarm-lives': history(jobs.ALARMS, *life, ('restart',), *life),
        'retired-in-burst': one(
            [jobs.BECOMES], ('publish', Message('d/1', retain=True, v=40), Message('d/1', retain=True, is_empty=True))
        ),
        'retired-gateway': history(
            [jobs.SILENT_GATEWAYS],
            *[
                step
                for topic in ('d/4', 'd/5')
                for step in (
                    ('publish', Message('d/4'), Message('d/5'), Message(topic, retain=True, is_empty=True)),
                    wait,
                )
            ],
        ),
        'denied-alarm': beside_denied(jobs.BECOMES_PER_DEVICE),
        'denied-timed-alarm': denied_while_away(jobs.STAYS, 2),
        'denied-alarm-with-qos-0': denied_while_away(jobs.BECOMES, 0),
        'denied-value': beside_denied(jobs.CHANGED_PER_DEVICE),
        # The turn of the absent member gives an alarm the subscription's QoS. The next one must not overtake it.
        'group-alarms': History(
            store,
            [Subscriber('group', (jobs.BECOMES,), 1, 1, 'group')],
            [
                ('leave', 'groupb'),
                ('stall', 'groupa'),
                *[('publish', Message('d/1', qos=0, v=v)) for v in [40, 20] * 3 + [20, 40, 20, 40, 20, 20, 40]],
            ],
        ),
        # A deferred value follows a newer one of another device on its topic. It is no leftover of persist-sqlite.
        'deferred-behind-other-device': History(
            store,
            [Subscriber('client', (jobs.EVERY_PER_DEVICE,))],
            [report(*range(SMALL_QUEUE + 1), id=1), ('restart',), report(20, id=2), ('restart',)],
            SMALL_QUEUE,
        ),
        'many-alarms': history([jobs.SILENT, jobs.STAYS], *fleet(1500, v=40), ('restart',)),
        # The queue is empty when the broker stops. At the restart, the broker fills it with the unacknowledged messages.
        'unacknowledged-at-restart': one(
            [jobs.BECOMES],
            ('stall', 'client'),
            ('publish', *[Message('noise')] * 1100),
            ('cut', 'client'),
            ('restart',),
            report(40, 20, 41),
            window=2000,
        ),
        'many-retained': history([jobs.CHANGED, jobs.BECOMES], *fleet(1500, v=40, retain=True), *new_sessions),
        'large-retained': history([jobs.HOT, jobs.BECOMES], *fleet(300, retain=True, padding=40_000), *new_sessions),
        'long-stall': history(
            [jobs.CHANGED, jobs.BECOMES, jobs.STAYS], *stalls, ('publish', *[Message('noise')] * 30), *chatter
        ),
        'healthy': history([jobs.SILENT, jobs.STAYS, jobs.EVERY, jobs.CHANGED], ('stay_healthy',), ('kill',)),
    }
    # fmt: on
