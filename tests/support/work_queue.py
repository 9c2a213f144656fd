# SPDX-License-Identifier: BSD-3-Clause
"""A broker with a publisher of jobs, and its workers."""

import json
import os
import signal
import socket
import struct

import mqtt
from connection import YEAR_S, Connection
from process import Broker

PLUGIN = os.environ['TEST_PLUGIN']
SCARCE_MEMORY = os.environ['TEST_SCARCE_MEMORY']
COMMANDS = f"plugin {os.environ['TEST_PLUGINS_DIR']}/test_command.so\n"
CONTROL = 'plugin_opt_control true\n'
SKIP = 'plugin_opt_offline_members skip\n'
UNSHARED = 'orders?.amount>100'
GROUP = '$share/workers/' + UNSHARED
UNFILTERED = '$share/workers/orders'
TENANTS = [{'name': 'tenants', 'topic': '#', 'read': '.tenant = $username'}]
JOBS = list(range(10))  # those of send_jobs
WILL = ('orders', b'{"n":-1,"amount":500}', 1, 0)


def seeds(n):
    """The same ones in each short run. A long run has twenty times as many, and new ones."""
    is_long = 'TEST_LONG' in os.environ
    first = int(os.environ.get('TEST_SEED', int.from_bytes(os.urandom(3), 'big') if is_long else 1))
    return range(first, first + (20 * n if is_long else n))


def orders(pattern):
    """Each 1 in the text is a job for GROUP, and each 0 is an order that it holds back."""
    return [{'n': n, 'amount': 500 if digit == '1' else 5, 'tenant': 'ann'} for n, digit in enumerate(pattern)]


class Worker(Connection):
    def __init__(self, address, name, user, expiry_s=YEAR_S, **options):
        self.expiry_s = expiry_s
        super().__init__(address, name, user, 65535, expiry_s, **options)

    def messages(self):
        """Take all that the broker has for this client."""
        taken = []
        self.ping()
        while self.inbox or self.releases:
            taken += self.take(set())
            self.ping()
        return taken

    def numbers(self):
        return [json.loads(message.payload)['n'] for message in self.messages()]

    def leave(self):
        self.disconnect(self.expiry_s)
        self.socket.close()

    def drop(self):
        """Lose the connection, and wait until the broker knows."""
        self.socket.shutdown(socket.SHUT_WR)
        while self.socket.recv(1 << 16):
            pass

    def command(self, text):
        """See tests/broker/plugins/command.c."""
        self.ping(mqtt.publication('$CONTROL/test/v1', text.encode()))


class WorkQueue(Broker):
    """`lines` follow those of the plugin. With `rules`, it has a config_file."""

    def __init__(self, lines='', rules=None, plugin=PLUGIN, store='mosquitto.db', user='ann', **options):
        super().__init__('max_queued_messages 0\nPLUGIN\n' + lines, store, **options)
        self.user = user  # of clients that name no other
        self.template = self.configuration.replace(f'acl_file {self.folder}/acl\n', '')
        self.workers = []  # keeps their sockets open
        if rules is not None:
            self.set_rules(rules)
        self.use(plugin)
        self.start()

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        try:
            if kind is None:
                self.stop()  # sanitizers report leaks here
        finally:
            print(self.log()[-3000:])
            self.close()

    def use(self, plugin):
        """From the next start on. None: no plugin."""
        lines = f'global_plugin {plugin}\n' if plugin else ''
        if plugin and (self.folder / 'rules.json').exists():
            lines += f'plugin_opt_config_file {self.folder}/rules.json\n'
        self.configuration = self.template.replace('PLUGIN\n', lines)

    def set_rules(self, rules):
        self.write('rules.json', json.dumps({'rules': rules}))

    def start(self):
        super().start()
        self.publisher = self.worker('publisher', expiry_s=0)
        self.settle()

    def stop(self, crashes=False):
        if crashes:
            self.kill()
        else:
            self.process.terminate()
            self.publisher.socket.close()  # wakes a broker that was about to sleep
            self.await_exit()
        while self.workers:
            self.workers.pop().socket.close()

    def restart(self, crashes=False):
        self.stop(crashes)
        self.start()

    def switch_to(self, plugin):
        self.use(plugin)
        self.restart()

    def settle(self):
        """Each ping takes a round of the broker's loop."""
        for _ in range(8):
            self.publisher.ping()

    def wait(self, seconds):
        self.pass_time(1000 * seconds)
        self.settle()

    def signal(self, number):
        self.settle()
        self.process.send_signal(number)
        self.settle()

    def save(self):
        self.signal(signal.SIGUSR1)

    def reload(self, rules):
        self.set_rules(rules)
        self.signal(signal.SIGHUP)

    def freeze(self):
        """Until the next publish, so that the broker reads everything in one round."""
        self.process.send_signal(signal.SIGSTOP)
        self.await_frozen()

    def await_frozen(self):
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)

    def worker(self, name, *subscriptions, qos=1, user=None, **options):
        worker = Worker(self.address, name, user or self.user, **options)
        self.workers.append(worker)
        for text in subscriptions:
            worker.subscribe(text, qos)
        return worker

    def add_offline(self, n, text=GROUP, **options):
        """Returns the names of the new members."""
        names = [f'offline{i}' for i in range(n)]
        for name in names:
            self.worker(name, text, **options).leave()
        self.settle()
        return names

    def publish(self, payloads, topic='orders', qos=1, run=20, retain=False):
        """In one write. With QoS 2, the PUBRELs follow each `run` of messages."""
        packets = []
        for at in range(0, len(payloads), run):
            releases = []
            for number, payload in enumerate(payloads[at : at + run], 1):
                packet = mqtt.publication(topic, json.dumps(payload).encode(), (), retain, qos, number)
                releases.append(mqtt.packet(mqtt.PUBREL, struct.pack('!H', number)) if qos == 2 else b'')
                packets.append(packet.removesuffix(releases[-1]))
            packets += releases
        self.publisher.socket.sendall(b''.join(packets))
        self.process.send_signal(signal.SIGCONT)
        self.publisher.ping()

    def command(self, text):
        self.publisher.command(text)

    def control(self, command, **arguments):
        """The data of the answer. This needs the line CONTROL."""
        topic = '$CONTROL/subscription-filter/v1'
        operator = self.worker('operator', topic + '/response', expiry_s=0)
        operator.ping(mqtt.publication(topic, json.dumps({'commands': [{'command': command, **arguments}]}).encode()))
        while not operator.inbox:
            operator.read()
        operator.leave()
        return json.loads(operator.inbox[0].payload)['responses'][0].get('data')

    def send_jobs(self, n=10, topic='orders'):
        """As many orders follow that are not jobs."""
        self.publish(orders('1' * n + '0' * n), topic)

    def collect(self, *workers):
        """Take the jobs of these workers. For a name, resume that session meanwhile."""
        resumed = {name: self.worker(name) for name in workers if isinstance(name, str)}
        numbers = sorted(number for worker in workers for number in resumed.get(worker, worker).numbers())
        for worker in resumed.values():
            worker.leave()
        return numbers

    def deal(self, *workers):
        self.send_jobs()
        return self.collect(*workers)

    def queued(self, name, **options):
        """Take and count the messages of a session."""
        worker = self.worker(name, **options)
        n = len(worker.messages())
        worker.leave()
        return n

    def is_group_empty(self):
        """Whether a new member of GROUP gets every job."""
        worker = self.worker('newcomer', GROUP, expiry_s=0)
        self.send_jobs()
        numbers = worker.numbers()
        worker.leave()
        self.settle()
        return numbers == list(range(10))

    def saved_witnesses(self):
        self.save()
        return (self.folder / 'mosquitto.db').read_bytes().count(b'$subscription-filter\x02/')
