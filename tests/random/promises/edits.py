# SPDX-License-Identifier: BSD-3-Clause
"""Histories in which clients edit their alarms: a subscription's filter, a share group member's filter, and a prefix.
edited_alarms.py judges them.

All copies have QoS 1 and no queue fills up, so no loss has an excuse. Each device retains all its reports or none.
"""

from dataclasses import dataclass, replace
from random import Random
from typing import Iterator

import jobs
from history import MOMENT, History, Step, Subscriber
from jobs import Job, Message
from record import Edit
from world import Client, World

MIX = 'edits'
# How often each step is taken.
WEIGHTS = {
    'publish': 35,
    'wait': 30,
    'edit': 45,
    'leave': 6,
    'stall': 4,
    'cut': 2,
    'come_back': 10,
    'subscribe': 3,
    'reload': 1,
    'restart': 1,
    'kill': 1,
}


@dataclass(frozen=True, repr=False)
class Alarm(Job):
    subject: str = ''  # alarms of one subject are of the same kind
    condition: str = ''  # what else decides whether a message counts

    def __repr__(self) -> str:
        return self.filter


def alarm(kind: str, seconds: int, above: int | None = None, gets: bool = False) -> Alarm:
    condition = f'&.v>{above}' * (above is not None) + '&get:.v' * gets

    def truth(m: Message) -> bool | None:
        return True if not condition else None if m.v is None else above is None or m.v > above

    text = kind + f':{seconds}s' * (seconds > 0) + condition
    return Alarm(text, kind, 1000 * seconds, truth, subject=kind, condition=condition)


WEAK_SIGNAL = Alarm('becomes:10s&.rssi=1', 'becomes', jobs.TIME, lambda m: m.rssi == 1, subject='signal')
WAITS = [alarm('becomes', s, above, gets) for s in (10, 10, 5) for above in (26, 30, 33) for gets in (False, True)]
WATCHDOGS = [alarm('silent', s, above, gets) for s in (10, 10, 5) for above in (None, 30) for gets in (False, True)]
AT_ONCE = [alarm('becomes', 0, above) for above in (26, 30, 33)]
FORMS = ['suffix', 'group', 'prefix']


def subscriber(name: str, form: str, job: Alarm, window: int) -> Subscriber:
    role = 'group' if form == 'group' else 'client'
    return Subscriber(name, (job.prefixed() if form == 'prefix' else job,), window=window, role=role)


def history(store: str, subscribers: list[Subscriber], steps: list[Step]) -> History:
    return History(store, subscribers, steps, upgrades=True, has_edits=True)


def random_history(seed: int, store: str) -> History:
    random = Random(f'{MIX} {seed}')
    families = {'wait': WAITS, 'watchdog': WATCHDOGS, 'alarm': AT_ONCE + WAITS[:2]}
    choices = {
        subscriber(form + name, form, random.choice(family), random.choice([1, 1, 20])): family
        for form in FORMS
        for name, family in families.items()
    }
    states = [Message(f'd/{i}', retain=i == 0) for i in range(5)]
    n_reports = 0

    def report(i: int) -> Message:
        nonlocal n_reports
        n_reports += 1
        if random.random() < 0.4:
            states[i] = replace(states[i], v=random.choice([20, 28, 31, 34, 40, 40]), rssi=random.randrange(2))
        unique = replace(states[i], padding=n_reports)  # as a timestamp would make it
        return replace(unique, v=None) if random.random() < 0.08 else unique

    def edit(each: Subscriber) -> Iterator[Step]:
        """Other steps can come between the members of a group, and between the two halves of a prefix's edit."""
        is_other_kind = random.random() < 0.08
        job = random.choice([WEAK_SIGNAL, WAITS[0], WATCHDOGS[0]] if is_other_kind else choices[each])
        first, *others = random.sample(each.clients(), len(each.clients()))
        yield 'edit', job, first
        while (others or each.jobs[0].has_prefix) and random.random() < 0.4:
            yield from step()
        yield from (('edit', job, name) for name in others if random.random() < 0.8)
        if each.jobs[0].has_prefix:
            yield 'drop_old_prefix', first

    def step() -> Iterator[Step]:
        [name] = random.choices(list(WEIGHTS), list(WEIGHTS.values()))
        each = random.choice(list(choices))
        if name == 'publish':
            yield name, *map(report, random.sample(range(len(states)), random.choice([1, 1, 2, 3])))
        elif name == 'wait':
            yield name, MOMENT * random.choice([1, 3, 10, 10, 15, 24, 45])
        elif name == 'edit':
            yield from edit(each)
        elif name in ('reload', 'restart', 'kill'):
            yield name,
        else:
            yield name, random.choice(each.clients())

    return history(store, list(choices), [each for _ in range(300) for each in step()])


def fixed_history(store: str) -> History:
    """In each form, the client returns with a new filter. Three alarms are undelivered then, and the timer of d/4 runs.
    One member of the second group never returns."""
    changes = {
        subscriber(form + old.kind, form, old, 1): new
        for form in FORMS
        for old, new in [(alarm('becomes', 10, 30), alarm('becomes', 10, 33)), (WATCHDOGS[0], WATCHDOGS[1])]
    }
    names = {name: new for each, new in changes.items() for name in each.clients()}
    steps: list[Step] = [*(('leave', name) for name in names), ('retire', 'groupsilentb')]
    del names['groupsilentb']
    steps += [('publish', *[Message(f'd/{i}', v=40) for i in (1, 2, 3)]), ('wait', 12_000)]
    steps += [('publish', Message('d/4', v=40)), ('wait', 6000)]
    steps += [step for name, new in names.items() for step in (('edit', new, name), ('drop_old_prefix', name))]
    # All recover, so that no later report can raise a lost alarm again.
    steps += [('wait', 13_500), ('publish', *[Message(f'd/{i}', v=20) for i in (1, 2, 3, 4)])]
    return history(store, list(changes), steps)


class Editing(World):
    """A subscriber has one Subscription in the record, whatever its filters are."""

    def __init__(self, history: History, plugin: str | None):
        super().__init__(history, plugin)
        self.filters: dict[str, list[Job]] = {}  # of each client; two while it has an old prefix and a new one

    def note(self, client: Client, added: Job | None, dropped: Job | None) -> None:
        client.subscriptions[0].edits.append(Edit(self.now, client.name, added, dropped))

    def send_subscriptions(self, client: Client, is_replay: bool) -> None:
        if client.name not in self.filters:
            self.filters[client.name] = [client.subscriber.jobs[0]]
            self.note(client, client.subscriber.jobs[0], None)
        for job in self.filters[client.name]:
            self.send_subscription(client, client.subscriptions[0], job, is_replay)

    def edit(self, job: Job, name: str) -> None:
        """An absent client connects for this, but does not read yet."""
        client, filters = self.clients[name], self.filters[name]
        job = replace(job, has_prefix=filters[0].has_prefix)
        if any(each.filter == job.filter for each in filters):
            return
        if not client.connection:
            self.connect(client)
        self.drop_old_prefix(name)
        keeps_old = job.has_prefix and client.subscriber.role != 'group'
        self.note(client, job, None if keeps_old else filters.pop())
        filters.append(job)
        self.send_subscription(client, client.subscriptions[0], job, is_replay=True)

    def drop_old_prefix(self, name: str) -> None:
        client, filters = self.clients[name], self.filters[name]
        if len(filters) > 1:
            old = filters.pop(0)
            self.note(client, None, old)
            (client.connection or self.connect(client)).unsubscribe(old.text())

    def retire(self, name: str) -> None:
        """An absent member never returns, but its session stays."""
        del self.clients[name]
