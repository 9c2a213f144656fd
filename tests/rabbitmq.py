# SPDX-License-Identifier: BSD-3-Clause
"""RabbitMQ 4 in the middle, as in docs/how-to/star.md: restarts and outages lose and invent no message.

RABBITMQ names the folder of its programs, if it is not where Debian's package has them. Their Erlang must be in the PATH.
"""
import glob
import os
import queue
import re
import secrets
import signal
import subprocess
import sys
import tempfile
import threading

import manual
from brokers import reserve_port
from seed import IS_LONG
from web.broker import ANONYMOUS, Broker, Client

# Of Debian's package. Those in the PATH are for root and the user rabbitmq only.
PROGRAMS = os.environ.get('RABBITMQ', '/usr/lib/rabbitmq/bin')
SERVER = os.path.join(PROGRAMS, 'rabbitmq-server')
CONTROL = os.path.join(PROGRAMS, 'rabbitmqctl')
NODES = ['r1@localhost', 'r2@localhost', 'r3@localhost']
TOPIC = 'edge-a/load?kind=counted'
N_MESSAGES = 900
N_IN_OUTAGE = 1100  # more than the default of max_queued_messages
CLUSTER = '''
listeners.tcp = none
distribution.listener.interface = 127.0.0.1
mqtt.listeners.tcp.1 = 127.0.0.1:{port}
cluster_formation.peer_discovery_backend = classic_config
''' + ''.join(f'cluster_formation.classic_config.nodes.{i} = {node}\n' for i, node in enumerate(NODES, 1))


def skip(why):
    print('skipped:', why)
    sys.exit(77)


def check_requirements():
    if not IS_LONG:
        skip('runs only with TEST_LONG=1')
    if not os.path.exists(SERVER):
        skip('rabbitmq-server is not installed')
    # Its own commands would start a server that stays.
    (core,) = glob.glob(os.path.join(PROGRAMS, '../**/plugins/rabbit-[0-9]*'), recursive=True)
    version = core.rpartition('-')[2]
    if int(version.split('.')[0]) < 4:
        skip(f'RabbitMQ is {version}, which is older than 4')


class Cluster:
    """Three nodes of RabbitMQ. Everything they write is in `folder`."""

    def __init__(self, folder, config):
        self.port_locks = dict(reserve_port() for _ in range(1 + 2 * len(NODES)))
        epmd, *ports = self.port_locks
        self.ports = ports[:len(NODES)]
        self.environment = {**os.environ, 'HOME': folder, 'ERL_EPMD_PORT': str(epmd), 'ERL_CRASH_DUMP': f'{folder}/erl_crash.dump'}
        # Where the nodes find each other. They start one that stays, if it does not listen yet.
        self.epmd = subprocess.Popen(['epmd', '-d', '-d', '-address', '127.0.0.1', '-port', str(epmd)], stderr=subprocess.PIPE)
        assert any(b'select() loop' in line for line in self.epmd.stderr), 'epmd does not start'
        threading.Thread(target=self.epmd.stderr.read).start()
        self.cluster_ports = ports[len(NODES):]
        with open(f'{folder}/.erlang.cookie', 'x', encoding='ascii') as file:  # or each node makes one, and reads that of another half-written
            file.write(secrets.token_hex())
            os.chmod(file.name, 0o600)
        with open(f'{folder}/plugins', 'w', encoding='ascii') as file:
            file.write('[rabbitmq_mqtt].\n')
        for node, port in zip(NODES, self.ports):
            with open(f'{folder}/{node}.conf', 'w', encoding='ascii') as file:
                file.write(config + CLUSTER.format(port=port))
        self.start_all(folder)

    def start_all(self, folder):
        self.nodes = [self.start(folder, node, port) for node, port in zip(NODES, self.cluster_ports)]

    def start(self, folder, node, cluster_port):
        environment = {
            'RABBITMQ_NODENAME': node,
            'RABBITMQ_DIST_PORT': str(cluster_port),
            'RABBITMQ_CONFIG_FILE': f'{folder}/{node}.conf',
            'RABBITMQ_ENABLED_PLUGINS_FILE': f'{folder}/plugins',
            'RABBITMQ_PID_FILE': f'{folder}/{node}.pid',
            'RABBITMQ_MNESIA_BASE': f'{folder}/data',
            'RABBITMQ_LOG_BASE': f'{folder}/log',
        }
        return subprocess.Popen([SERVER], env=self.environment | environment, start_new_session=True)

    def await_nodes(self, folder):
        for node in NODES:
            for command in ['wait', f'{folder}/{node}.pid', '--timeout', '120'], ['await_online_nodes', str(len(NODES))]:
                subprocess.run([CONTROL, '-n', node, *command], env=self.environment, check=True)

    def kill(self, node):
        os.killpg(node.pid, signal.SIGKILL)  # the server is a child of a shell script
        node.wait()

    def kill_all(self):
        for node in self.nodes:
            if node.returncode is None:
                self.kill(node)

    def close(self):
        self.kill_all()
        self.epmd.kill()
        self.epmd.wait()


class Edge(Broker):
    def __init__(self, name, ports):
        self.name = name
        self.news = queue.Queue()  # the lines of the log that await_log has not read
        bridge = manual.example('rabbitmq-bridge') + manual.example('star-sparkplug')
        bridge = re.sub(r'rabbit-(\d)\.example\.net:1883', lambda match: f'127.0.0.1:{ports[int(match[1]) - 1]}', bridge)
        if name == 'edge-b':
            bridge = re.sub('edge-[ab]', lambda match: 'edge-a' if match[0] == name else name, bridge)
        else:  # the edge of the Sparkplug host
            bridge = bridge.replace('STATE/+ in', 'STATE/+ out')
        self.n_subscriptions = len(re.findall(r'^topic \S+ (in|both) ', bridge, re.M))
        saving = manual.recommended_lines() + 'persistence_location {folder}/\n'
        super().__init__(options=ANONYMOUS + 'log_type debug\n' + saving + bridge, plugin_options='',
                         listeners='listener {port} 127.0.0.1\n')
        self.clocks.start()  # the bridge reconnects by its timer

    def read_log(self):
        for line in self.process.stdout:
            self.log.append(line)
            self.news.put(line)

    def await_log(self, text):
        try:
            while text not in self.news.get(timeout=120):
                pass
        except queue.Empty:
            sys.exit(f'{self.name} does not log "{text}":\n' + ''.join(self.log[-50:]))

    def await_bridge(self):
        for _ in range(self.n_subscriptions):
            self.await_log('Received SUBACK')

    def client(self, *subscriptions):
        client = Client(self)
        for subscription in subscriptions:
            client.subscribe(subscription)
        return client

    def open(self, program, *arguments, **pipes):
        command = [os.path.join(os.environ['MOSQUITTO_BIN'], program), '-V', '5', '-p', str(self.port), '-q', '1', *arguments]
        return subprocess.Popen(command, text=True, **pipes)


def crossed(source, target, topic_filter, messages=()):
    """Publish at one edge. Returns what arrives at the other, until it has all that the first has sent."""
    end = (f'{source.name}/end', secrets.token_hex())
    reader = target.client(topic_filter, end[0])
    source.client().publish([*messages, end], qos=1)
    return read_until(reader, end)


def read_until(reader, end):
    got = reader.received()
    while end not in got:
        reader.read()
        got += reader.received()
    return [message for message in got if message[0] != end[0]]


def check_sparkplug(a, b):
    messages = [('spBv1.0/g/NDATA/n', 'node'), ('spBv1.0/g/DDATA/n/d', 'device'), ('spBv1.0/STATE/host', 'online')]
    got = crossed(a, b, 'spBv1.0/#', messages)
    assert got == messages, got


def check_restart(a, b, old, new):
    """A leak at one edge begins or ends while the other is away with the old value."""
    sensor = a.client()
    sensor.publish([('edge-a/leak', old)], retain=True, qos=1)
    crossed(a, b, 'nothing')
    b.stop()
    sensor.publish([('edge-a/leak', new)], retain=True, qos=1)
    alarms = a.client('+/leak?becomes&$payload=wet')
    b.start()
    b.await_bridge()
    crossed(b, a, 'nothing')
    crossed(a, b, 'nothing')
    assert alarms.received() == [], f'a false alarm after {old} and {new}'
    for edge in a, b:
        retained = edge.run('mosquitto_sub', '-t', 'edge-a/leak', '-C', '1')
        assert retained == new + '\n', f'{edge.name} retains {retained!r} after {old} and {new}'


def check_outage(cluster, folder, a, b):
    """Publish with QoS 0 while all nodes are down."""
    reader = b.client('edge-a/data?$payload>=0', 'edge-a/end')
    a.news = queue.Queue()
    cluster.kill_all()
    a.await_log('Connecting bridge')
    messages, end = [('edge-a/data', str(i)) for i in range(N_IN_OUTAGE)], ('edge-a/end', 'of the outage')
    a.client().publish(messages, qos=0)
    a.client().publish([end], qos=1)
    cluster.start_all(folder)
    cluster.await_nodes(folder)
    missing = set(messages) - set(read_until(reader, end))
    assert not missing, f'{len(missing)} messages with QoS 0 were lost'


def lose_node(cluster, a, b):
    """Publish at one edge while the node that both use is killed. Returns what has not arrived at the other."""
    b.subscribe('reader', TOPIC)
    reader = b.open('mosquitto_sub', '-i', 'reader', '-c', '-x', '3600', '-t', TOPIC, '-W', '300', stdout=subprocess.PIPE)
    publisher = a.open('mosquitto_pub', '-t', 'edge-a/load', '-l', '-D', 'publish', 'user-property', 'kind', 'counted', stdin=subprocess.PIPE)
    missing = set(range(N_MESSAGES))
    print(*range(N_MESSAGES // 2), sep='\n', file=publisher.stdin, flush=True)
    for _ in range(50):
        missing.discard(int(reader.stdout.readline()))
    cluster.kill(cluster.nodes[0])
    print(*range(N_MESSAGES // 2, N_MESSAGES), sep='\n', file=publisher.stdin, flush=True)
    while missing and (line := reader.stdout.readline()):
        missing.discard(int(line))
    publisher.stdin.close()  # not before: mosquitto_pub 2.1.2 may leave out the rest
    publisher.wait()
    reader.terminate()
    reader.wait()
    return missing


def main():
    check_requirements()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that everything is stopped
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        cluster = Cluster(folder, manual.example('rabbitmq-node'))
        edges = []
        try:
            cluster.await_nodes(folder)
            for name in 'edge-a', 'edge-b':
                edges.append(Edge(name, cluster.ports))
                edges[-1].await_bridge()
            check_sparkplug(*edges)
            check_restart(*edges, 'wet', 'dry')
            check_restart(*edges, 'dry', 'wet')
            missing = lose_node(cluster, *edges)
            check_outage(cluster, folder, *edges)
        finally:
            for edge in edges:
                edge.close()
            cluster.close()
    if missing:
        sys.exit(f'{len(missing)} messages were lost: {sorted(missing)}')


if __name__ == '__main__':
    main()
