# SPDX-License-Identifier: BSD-3-Clause
"""Each copy reaches its own callback, also if the client acknowledges only a part of its queue.

The clients of the twin acknowledge all or nothing, because filters make the queues of the two brokers differ. So these random histories
need only one broker. It keeps the Subscription Identifier with each copy, and the plugin must add the prefix of that SUBSCRIBE.
"""

import json
import os
import random
import signal
from collections import Counter
from typing import NamedTuple

import pytest

import mqtt
from connection import NO_LOCAL, RETAIN_AS_PUBLISHED, Connection, publish_packets
from process import Broker
from seed import IS_LONG, SEED

N_HISTORIES, N_STEPS, WINDOW = 200 if IS_LONG else 8, 80, 3
SEEDS = range(SEED, SEED + N_HISTORIES)
GUESSED = '$SYS/broker/subscription-filter/messages/guessed'

CONDITIONS = {
    '': lambda m: True,
    '?.v>3/': lambda m: m['v'] > 3,
    '?.v<7/': lambda m: m['v'] < 7,
    '?sql:.v > 3/': lambda m: m['v'] > 3,
    '?.u=a%2Fb/': lambda m: m['u'] == 'a/b',
}
TOPICS = ['s/1', 's/1', 's/2', 's/3/x', 'o/1']
OVERLAPPING = [(prefix, topic) for prefix in [*CONDITIONS, ''] for topic in ['s/1', 's/+', 's/#', '+/1']]
APART = [('?.v>3/', 's/+'), ('?.v<7/', 's/3/#'), ('', 'o/1')]

# A guess gets this filter wrong, because a queued message grows old.
FRESH = '?sql:AGE(.t) < 30/'
CONDITIONS[FRESH] = lambda m: True
QUEUE, N_OVERFLOWING = 200, 800


class Kind(NamedTuple):
    steps: tuple[str, ...] = ()  # beside the usual ones
    lines: str = ''
    store: str = 'mosquitto.db'
    denied: str = 'nothing'


ORDINARY = {
    'queue': Kind(),
    'denial': Kind(denied='s/2'),
    'upgrade': Kind(lines='upgrade_outgoing_qos true\n'),
    'restart': Kind(('restart',)),
    'earlier overflow': Kind(('overflow',), f'max_queued_messages {QUEUE}\n'),
}
FAULTS = {
    'full queue': Kind(lines='max_queued_messages 4\n'),
    'disorder': Kind(('acknowledge_any', 'acknowledge_any')),
    'cut handshake': Kind(('cut_handshake',)),
    'crash': Kind(('crash',)),
    'persist-sqlite': Kind(('restart',), store='sqlite'),
}


class History:
    """One client with a small window. Each step is a method."""

    def __init__(self, kind, seed, entries):
        self.kind, self.random, self.entries = kind, random.Random(seed), entries
        lines = f'global_plugin {os.environ["TEST_PLUGIN"]}\nplugin_opt_retained filter\n'
        self.broker = Broker(kind.lines + lines, kind.store)
        rights = 'topic #\ntopic $SYS/#\n'
        self.broker.write('acl', f'user device\n{rights}user reader\n{rights}topic deny {kind.denied}\n')
        self.prefixes = {}  # of each Subscription Identifier
        self.held = set()
        self.client = None
        self.unanswered = []
        self.n_published = 0
        self.n_in_doubt = 0  # the messages up to this number may have met a fault
        self.n_before_prefix = 0  # those up to this number are older than the first prefix, so a restart guesses
        self.is_recovering = False  # the queue has copies from before a crash, whose guesses can spoil later ones
        self.n_exact = self.n_guessed = self.n_counted = 0
        self.can_count = True
        self.log = [f'seed {seed}']

    def play(self):
        steps = ['publish'] * 10 + ['acknowledge'] * 3 + ['leave', 'leave', *self.kind.steps]
        steps += ['subscribe', 'subscribe', 'subscribe', 'unsubscribe'] * (self.entries is OVERLAPPING)
        try:
            self.start()
            self.connect()
            for entry in self.random.sample(self.entries, 3):
                self.subscribe(entry)
            for step in self.random.choices(steps, k=N_STEPS):
                if not self.client and step not in ('publish', 'restart', 'crash'):
                    step = 'connect'
                self.log.append(step)
                getattr(self, step)()
                self.read()
            self.finish()
            self.stop()  # sanitizers report leaks here
        except AssertionError:
            print('', *self.log, sep='\n')
            raise
        finally:
            self.broker.close()

    # ---- judging ----

    def read(self):
        if self.broker.newly_dropping():
            self.n_in_doubt = N_STEPS  # the broker does not say when it stops dropping
        if self.is_recovering:
            self.n_in_doubt = self.n_published
        if self.client:
            self.client.ping()
            while self.client.releases:
                self.client.ping(mqtt.packet(mqtt.PUBCOMP, self.client.releases.pop(0)))
                self.client.ping()
            self.client.ping()
            copies, self.client.inbox = self.client.inbox, []
            for copy in copies:
                self.judge(copy)
            self.unanswered += [copy for copy in copies if copy.qos]
            self.is_recovering &= bool(self.unanswered)

    def judge(self, copy):
        own = self.prefixes[copy.subscription_id]
        prefix = copy.topic[: copy.topic.index('/') + 1] if copy.topic.startswith('?') else ''
        message, number = json.loads(copy.payload), int(copy.properties[b'n'])
        self.log.append(f'  gets {number} on {copy.topic}, QoS {copy.qos}, for s{copy.subscription_id}')
        event = self.log[-1].strip()
        assert CONDITIONS[own](message), f'the filter of the subscription does not hold: {event}'
        assert CONDITIONS[prefix](message), f'the filter of the callback does not hold: {event}'
        if prefix == own:
            self.n_exact += own != ''
        else:
            may_guess = self.entries is OVERLAPPING and number <= self.n_in_doubt
            assert may_guess, f'the prefix must be "{own}": {event}'
            self.n_guessed += 1

    def finish(self):
        if not self.client:
            self.connect()
        self.acknowledge_all()
        self.read_counter()
        assert self.n_counted or not self.n_guessed or not self.can_count, 'a guess is not counted'

    def read_counter(self):
        """It begins anew with each start."""
        self.broker.pass_time(60_000)
        self.publisher.ping()
        self.publisher.subscribe(GUESSED)
        self.publisher.ping()
        self.n_counted += int(self.publisher.inbox[-1].payload)

    # ---- the client ----

    def connect(self):
        self.client = Connection(self.broker.address, 'client', 'reader', WINDOW)

    def leave(self):
        if self.client:
            self.client.disconnect()
            self.client.socket.close()
        self.client, self.unanswered = None, []

    def subscribe(self, entry=None):
        prefix, topic = entry or self.random.choice(self.entries)
        options = self.random.choice([0, 1, 1, 2]) | self.random.choice(
            [0, 0, 0, NO_LOCAL, RETAIN_AS_PUBLISHED, 16, 32]
        )
        identifier = len(self.prefixes) + 1
        self.prefixes[identifier] = prefix
        request = mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([prefix + topic], options, identifier))
        code = self.client.ask(request, mqtt.SUBACK)[-1]
        self.log.append(f'  s{identifier}: {prefix}{topic} with options {options} gives {code}')
        # A first prefix can be refused beside a restored subscription without a filter.
        may_collide = prefix and ('', topic) in self.held and {'restart', 'crash'} & set(self.log)
        assert code == options & 3 or may_collide, self.log[-1]
        if code <= 2:
            if prefix and not any(other for other, _ in self.held):
                self.n_before_prefix = self.n_published
                if not self.can_count:  # a restart has ended its model, so older copies are unknown
                    self.n_in_doubt = max(self.n_in_doubt, self.n_published)
            self.held.add((prefix, topic))

    def unsubscribe(self):
        entry = self.random.choice(sorted(self.held) or self.entries)
        self.log.append(f'  {"".join(entry)}')
        assert (self.client.unsubscribe(''.join(entry)) == 0) == (entry in self.held), self.log[-1]
        self.held.discard(entry)

    def answer(self, place):
        copy = self.unanswered.pop(place)
        self.log.append(f'  answers {int(copy.properties[b"n"])} for s{copy.subscription_id}')
        self.client.ping(mqtt.packet(mqtt.PUBACK if copy.qos == 1 else mqtt.PUBREC, copy.packet_id))

    def acknowledge(self):
        for _ in range(self.random.choice([1, 1, 2, 5])):
            if self.unanswered:
                self.answer(0)
                self.read()

    def acknowledge_all(self):
        self.read()
        while self.unanswered:
            self.acknowledge()

    def overflow(self):
        """Retained messages overflow the queue. The client empties it and leaves, so later messages find room."""
        self.subscribe((FRESH, 's/#'))
        self.acknowledge_all()
        flood = [mqtt.publication(f'many/m{n}', b'1', (), True, 1) for n in range(N_OVERFLOWING)]
        for at in range(0, N_OVERFLOWING, QUEUE // 2):  # the publisher's acknowledgements must not overflow
            self.publisher.ping(b''.join(flood[at : at + QUEUE // 2]))
        self.client.subscribe('many/#', 1)
        self.client.unsubscribe('many/#')
        while self.client.take(set()):
            self.client.ping()
            self.client.ping()  # the next copies can follow the first PINGRESP
        assert self.broker.newly_dropping() == ['client']
        self.leave()
        for _ in range(self.random.randrange(8)):
            self.publish()
        self.broker.pass_time(60_000)

    def acknowledge_any(self):
        if len(self.unanswered) > 1:
            self.answer(self.random.randrange(1, len(self.unanswered)))
            self.read()
            self.n_in_doubt = self.n_published

    def cut_handshake(self):
        """PUBREL gets no answer."""
        if self.unanswered and self.unanswered[0].qos == 2:
            self.answer(0)
            self.n_in_doubt = self.n_published
        self.leave()

    # ---- the others ----

    def publish(self):
        self.n_published += 1
        message = {
            'v': self.random.randrange(10),
            'u': self.random.choice(['a/b', 'c']),
            't': self.broker.clocks.wall_s(),
        }
        topic, qos, retain = self.random.choice(TOPICS), self.random.choice([0, 1, 1, 2]), self.random.random() < 0.3
        self.log.append(f'  {self.n_published} on {topic}, QoS {qos}{", retained" * retain}: {message}')
        self.publisher.ping(publish_packets(topic, json.dumps(message).encode(), qos, retain, self.n_published))

    def start(self):
        if self.n_published and not any(prefix for prefix, _ in self.held):
            # The state file has no prefix then, so nothing shows that a queued copy had one.
            self.n_in_doubt, self.can_count = self.n_published, False
        self.n_in_doubt = max(self.n_in_doubt, self.n_before_prefix)
        self.broker.start()
        self.publisher = Connection(self.broker.address, 'devices', 'device', expiry_s=0)

    def stop(self):
        self.broker.process.terminate()
        self.publisher.socket.close()  # wakes a broker that was about to sleep
        self.broker.await_exit()

    def restart(self):
        self.leave()
        self.read_counter()
        self.stop()
        if self.kind.store == 'sqlite':  # the first acknowledgement deletes all of the client's copies of a message
            self.n_in_doubt = self.n_published
        self.start()

    def crash(self):
        self.leave()
        self.read_counter()
        before = self.broker.last_save()
        self.broker.process.send_signal(signal.SIGUSR1)
        while self.broker.last_save() == before:
            self.publisher.ping()
        self.publisher.ping()
        self.broker.kill()
        self.publisher.socket.close()
        self.is_recovering = True
        self.start()


exact_copies = Counter()  # with a prefix, for each kind of history that was played


def play(kind, seed, entries):
    history = History(kind, seed, entries)
    history.play()
    exact_copies[kind, entries is APART] += history.n_exact


@pytest.mark.history
@pytest.mark.parametrize('seed', SEEDS)
@pytest.mark.parametrize('name', ORDINARY)
def test_prefixes_are_exact_in_ordinary_use(name, seed):
    play(ORDINARY[name], seed, OVERLAPPING)


def test_a_restart_keeps_the_order_of_sent_copies():
    """A retained message has one copy that was acknowledged long ago, and others that are yet to be sent."""
    History(ORDINARY['restart'], 103, OVERLAPPING).play()


def test_queued_copies_keep_their_prefix_after_the_last_unsubscribe():
    History(ORDINARY['queue'], 172, OVERLAPPING).play()


@pytest.mark.history
@pytest.mark.parametrize('seed', SEEDS[: N_HISTORIES // 2])
@pytest.mark.parametrize('name', FAULTS)
def test_prefixes_are_exact_without_overlaps(name, seed):
    play(FAULTS[name], seed, APART)


@pytest.mark.history
@pytest.mark.parametrize('seed', SEEDS)
@pytest.mark.parametrize('name', FAULTS)
def test_a_guess_is_counted_and_keeps_the_condition(name, seed):
    play(FAULTS[name], seed, OVERLAPPING)


def test_each_kind_has_had_copies_with_a_prefix():
    assert all(exact_copies.values()), exact_copies
