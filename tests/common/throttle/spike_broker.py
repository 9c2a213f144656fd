# SPDX-License-Identifier: BSD-3-Clause
"""spike: on a broker. A dropped message counts as never published, so a subscriber must get the same as its twin without spike:, from
whose topics the model has removed the spikes. Both go away and subscribe again; the broker gets SIGHUP and restarts.

    TEST_SEED=<number> TEST_LONG=1 scripts/test broker-spike_random
"""

import json
import os
import random
import signal
import sys

from conditions import Value
from connection import Connection, publish_packets
from model import Options, Spikes
from process import Broker
from seed import IS_LONG, SEED

# fmt: off
OTHERS = [
    '$qos=1', '.t>21', 'get:.h', 'changed', 'changed:.t&by:2', 'every:9s', 'every:9s&partial',
    'every:9s&mean:.t&max:.h', 'every:9s&min:.t&.h<50',
]
# fmt: on
READINGS = ['20', '20.5', '21', '22', '23', '25'] * 3 + ['0', '85', 'nan', None]
READERS = {'first': 'raw', 'second': 'raw', 'twin': 'clean'}  # and their topics. Equal filters share their work
TURNS = 4  # of the broker's loop, in which it sends what is due


class History:
    def __init__(self, broker: Broker, choose: random.Random, others: str) -> None:
        self.broker, self.choose = broker, choose
        has_per = others.startswith(('every', 'changed')) and choose.random() < 0.4
        options = Options(spike=(('.t', 4), ('.h', 10))[: choose.randint(1, 2)], per=('$topic', '.id') * has_per)
        others = 'per:$topic,.id&' * has_per + others
        self.filters = {
            'clean': others,
            'raw': 'spike:' + ','.join(f'{name}:{limit}' for name, limit in options.spike) + '&' + others,
        }
        self.spikes = Spikes(options)
        self.n_spikes = 0
        self.got: dict[str, list[tuple[str, bytes]]] = {name: [] for name in READERS}
        self.steps: list[str] = []
        self.writer = Connection(broker.address, 'writer', 'writer', expiry_s=0)
        self.readers: dict[str, Connection] = {}
        self.subscribe()

    def settle(self) -> None:
        for _ in range(TURNS):
            self.writer.ping()

    def connect(self) -> None:
        self.readers = self.readers or {
            name: Connection(self.broker.address, name, 'reader', window=1000) for name in READERS
        }

    def subscribe(self) -> None:
        self.connect()
        for name, level in READERS.items():
            self.readers[name].subscribe(f'{level}/%2B?{self.filters[level]}', 1, 1)

    def send(self, levels: list[str], topic: str, payload: str) -> None:
        self.steps[-1] += f' {levels} {topic} {payload}'
        for level in levels:
            self.writer.ping(publish_packets(f'{level}/{topic}', payload.encode(), 1, payload == '', len(self.steps)))

    def publish(self) -> None:
        topic = self.choose.choice('aab')
        fields: dict[str, Value] = {
            name: self.choose.choice(READINGS) for name in ('.t', '.h') if self.choose.random() < 0.8
        }
        fields['.id'] = self.choose.choice('ppq')
        is_spike = self.spikes.drops(topic, fields)
        self.n_spikes += is_spike
        self.send(
            ['raw'] if is_spike else ['raw', 'clean'],
            topic,
            json.dumps({name[1:]: value for name, value in fields.items()}),
        )

    def retire(self) -> None:
        self.spikes.past = [each for each in self.spikes.past if each.topic != 'a']
        self.send(['raw', 'clean'], 'a', '')

    def wait(self) -> None:
        self.broker.pass_time(4000)

    def read(self) -> None:
        self.connect()
        self.settle()
        for name, reader in self.readers.items():
            reader.ping()
            self.got[name] += [(message.topic.partition('/')[2], message.payload) for message in reader.take(set())]
            reader.ping()

    def leave(self) -> None:
        self.disconnect(expiry_s=9999)

    def disconnect(self, expiry_s: int) -> None:
        self.read()
        for reader in self.readers.values():
            reader.disconnect(expiry_s)
            reader.socket.close()
        self.readers = {}

    def reload(self) -> None:
        self.broker.process.send_signal(signal.SIGHUP)

    def restart(self) -> None:
        self.leave()
        self.broker.process.terminate()
        self.broker.await_exit()
        self.spikes.past = []
        self.broker.start()
        self.writer.socket.close()
        self.writer = Connection(self.broker.address, 'writer', 'writer', expiry_s=0)

    def holds(self) -> bool:
        weights = {
            self.publish: 70,
            self.wait: 15,
            self.read: 4,
            self.leave: 3,
            self.subscribe: 3,
            self.retire: 2,
            self.reload: 2,
            self.restart: 1,
        }
        for step in self.choose.choices(list(weights), list(weights.values()), k=100) + [self.wait, self.read] * 8:
            self.steps.append(step.__name__)
            step()
            self.settle()
        self.disconnect(expiry_s=0)
        self.writer.disconnect(expiry_s=0)
        return self.got['first'] == self.got['second'] == self.got['twin'] != []


def main() -> int:
    print(f'1..1\n# seed {SEED}')
    choose = random.Random(SEED)
    broker = Broker(f'global_plugin {os.environ["TEST_PLUGIN"]}\n', 'mosquitto.db')
    broker.write('acl', 'pattern readwrite #\n')
    broker.start()
    try:
        n_spikes = 0
        for others in OTHERS * (30 if IS_LONG else 1):
            history = History(broker, choose, others)
            if not history.holds():
                print(f'not ok 1 - {history.filters["raw"]}', *history.steps, *history.got.items(), sep='\n# ')
                return 1
            n_spikes += history.n_spikes
        broker.process.terminate()
        broker.await_exit()
    finally:
        broker.close()
    print(f'ok 1 - {n_spikes} spikes' if n_spikes > 20 else f'not ok 1 - only {n_spikes} spikes')
    return int(n_spikes <= 20)


if __name__ == '__main__':
    sys.exit(main())
