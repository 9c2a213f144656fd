# SPDX-License-Identifier: BSD-3-Clause
"""Random histories with restarts and crashes. A broker without the plugin ends all share groups, so it cannot judge them.

Instead, each member is alone in its group, and a second client does the same without $share. Both must get the same.
One difference is intended. A crash brings back an unshared subscription that its client has given up, but no shared one.
"""

import itertools
import signal
from random import Random

import pytest
from connection import YEAR_S
from work_queue import TENANTS, WorkQueue, seeds

TOPICS = {'a': 'a', 'b/1': 'b/%2B', 'c/1/2': 'c/%23'}  # with the topic filter for each
FILTERS = ['.v>1', '.v>2', '.v<3', '.v=2&.tenant=ann', '.tenant=ann&.v=2', '.v>0&get:.n']
RULES = [[], TENANTS, [{'name': 'v', 'topic': 'b/#', 'read': '.v <> 3'}]]
NO_SUBSCRIPTION = 0x11
SHORT_S = 5


class Pair:
    def __init__(self, queue, number):
        self.queue = queue
        self.prefixes = {f'shared{number}': f'$share/g{number}/', f'unshared{number}': ''}
        self.workers = []  # while they are connected
        self.user = 'ann'
        self.is_saved = False
        self.topics = set()  # to which the clients believe that they subscribe

    def connect_one(self, name, **options):
        worker = self.queue.worker(name, user=self.user, **options)
        self.queue.settle()
        try:
            worker.ping()
        except ConnectionError:  # if rules deny a part of its queue, the plugin disconnects a client once
            is_resumed = worker.is_resumed
            worker = self.queue.worker(name, user=self.user, **options)
            self.queue.settle()
            worker.is_resumed &= is_resumed
        return worker

    def connect(self, clean_start=False, expiry_s=YEAR_S):
        self.workers = [self.connect_one(name, clean_start=clean_start, expiry_s=expiry_s) for name in self.prefixes]
        assert self.workers[0].is_resumed == self.workers[1].is_resumed
        if not self.workers[0].is_resumed:
            self.topics.clear()
        self.is_saved = not clean_start

    def leave(self):
        for worker in self.workers:
            worker.leave()
        if self.workers and self.workers[0].expiry_s <= SHORT_S:
            self.queue.wait(SHORT_S + 1)
            self.queue.wait(1)  # the plugin looks for expired sessions once a second
            self.topics.clear()
        self.workers = []

    def texts(self, topic, expression='.v>0'):
        return zip(self.workers, [f'{prefix}{TOPICS[topic]}?{expression}' for prefix in self.prefixes.values()])

    def subscribe(self, topic, expression, qos=0, identifier=0):
        for worker, text in self.texts(topic, expression):
            worker.subscribe(text, qos, identifier)
        self.topics.add(topic)

    def unsubscribe(self, topic):
        self.topics.discard(topic)
        return [worker.unsubscribe(text) for worker, text in self.texts(topic)]

    def compare(self, given_up=()):
        """Where only the unshared subscription is back, only its get: shortens the queued payloads."""
        got = [
            sorted((m.topic, m.qos, m.subscription_id, m.topic in given_up or m.payload) for m in worker.messages())
            for worker in self.workers
        ]
        assert got[:1] == got[1:]

    def check_given_up(self):
        given_up = sorted(TOPICS.keys() - self.topics)
        self.connect()
        self.compare(given_up)
        for topic in given_up:
            assert self.unsubscribe(topic)[0] == NO_SUBSCRIPTION, 'a group that was left is back'
            # The crash may have brought back the witness (tests/rare-cases.md). Joining and leaving removes it.
            self.subscribe(topic, '.v>0')
            self.unsubscribe(topic)
        self.leave()


class History:
    def __init__(self, queue, random):
        self.queue = queue
        self.random = random
        self.pairs = [Pair(queue, number) for number in range(3)]
        self.numbers = itertools.count()

    def connect(self, pair):
        if self.random.random() < 0.5:  # otherwise it is a takeover
            pair.leave()
        pair.user = self.random.choice([pair.user] * 6 + ['ann', 'bob'])
        pair.connect(self.random.random() < 0.2, self.random.choice([YEAR_S] * 10 + [0, SHORT_S]))

    def subscribe(self, pair):
        if not pair.workers:
            self.connect(pair)
            pair.compare()
        pair.subscribe(*map(self.random.choice, [list(TOPICS), FILTERS, [0, 1, 1, 2], [0, 1, 2]]))

    def unsubscribe(self, pair):
        codes = pair.unsubscribe(self.random.choice(list(TOPICS))) if pair.workers else []
        assert codes[:1] == codes[1:]

    def leave(self, pair):
        pair.leave()

    def publish(self, _=None):
        for topic in TOPICS:
            kinds = itertools.product([1, 2, 3], ['ann', 'bob'])
            self.queue.publish([{'n': next(self.numbers), 'v': v, 'tenant': tenant} for v, tenant in kinds], topic)

    def save(self, _):
        self.queue.save()

    def reload(self, _):
        self.queue.set_rules(self.random.choice(RULES))
        self.queue.signal(signal.SIGHUP)

    def restart(self, _):
        crashes = self.random.random() < 0.5
        if self.random.random() < 0.3:
            self.queue.set_rules(self.random.choice(RULES))
        self.queue.settle()
        self.queue.restart(crashes)
        for pair in self.pairs:
            pair.workers = []
            if not pair.is_saved:
                pair.topics.clear()
            if crashes and pair.topics != TOPICS.keys():
                pair.check_given_up()
        self.publish()


WEIGHTS = {
    'connect': 3,
    'subscribe': 8,
    'unsubscribe': 2,
    'leave': 1,
    'publish': 2,
    'save': 2,
    'reload': 1,
    'restart': 3,
}


@pytest.mark.history
@pytest.mark.parametrize('seed', seeds(10))
def test_a_lone_member_gets_what_an_unshared_subscription_gets(seed):
    random = Random(seed)
    with WorkQueue(rules=random.choice([None, [], []])) as queue:
        history = History(queue, random)
        for step in random.choices(list(WEIGHTS), list(WEIGHTS.values()), k=80):
            getattr(history, step)(random.choice(history.pairs))
            for pair in history.pairs:
                pair.compare()
        history.publish()
        for pair in history.pairs:
            if not pair.workers:
                pair.connect()
            pair.compare()
