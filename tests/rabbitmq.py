# SPDX-License-Identifier: BSD-3-Clause
"""RabbitMQ 4 in the middle, with the configuration of docs/rabbitmq.md: when one of its nodes is lost, no message is.

RABBITMQ names the folder of its programs, if it is not where Debian's package has them. Their Erlang must be in the PATH.
"""
import glob
import os
import re
import secrets
import signal
import subprocess
import sys
import tempfile
import threading

from support import manual
from support.brokers import reserve_port
from web.broker import ANONYMOUS, Broker

# Of Debian's package. Those in the PATH are for root and the user rabbitmq only.
PROGRAMS = os.environ.get('RABBITMQ', '/usr/lib/rabbitmq/bin')
SERVER = os.path.join(PROGRAMS, 'rabbitmq-server')
CONTROL = os.path.join(PROGRAMS, 'rabbitmqctl')
NODES = ['r1@localhost', 'r2@localhost', 'r3@localhost']
TOPIC = 'load?kind=counted'
N_MESSAGES = 900  # an edge queues 1000 for its bridge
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
    if os.environ.get('TEST_LONG', '0') in ('', '0'):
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
        self.nodes = []
        with open(f'{folder}/.erlang.cookie', 'x', encoding='ascii') as file:  # or each node makes one, and reads that of another half-written
            file.write(secrets.token_hex())
            os.chmod(file.name, 0o600)
        with open(f'{folder}/plugins', 'w', encoding='ascii') as file:
            file.write('[rabbitmq_mqtt].\n')
        for node, port, cluster_port in zip(NODES, self.ports, ports[len(NODES):]):
            with open(f'{folder}/{node}.conf', 'w', encoding='ascii') as file:
                file.write(config + CLUSTER.format(port=port))
            self.nodes.append(self.start(folder, node, cluster_port))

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

    def close(self):
        for node in self.nodes:
            if node.returncode is None:
                self.kill(node)
        self.epmd.kill()
        self.epmd.wait()


class Edge(Broker):
    def __init__(self, name, bridge, ports):
        self.is_subscribed = threading.Event()  # at RabbitMQ
        bridge = re.sub(r'rabbit-(\d)\.example\.net:1883', lambda match: f'127.0.0.1:{ports[int(match[1]) - 1]}', bridge)
        super().__init__(options=ANONYMOUS + 'log_type debug\n' + bridge.replace('edge-a', name), plugin_options='',
                         listeners='listener {port} 127.0.0.1\n')

    def read_log(self):
        for line in self.process.stdout:
            self.log.append(line)
            if 'Received SUBACK' in line:
                self.is_subscribed.set()

    def open(self, program, *arguments, **pipes):
        command = [os.path.join(os.environ['MOSQUITTO_BIN'], program), '-V', '5', '-p', str(self.port), '-q', '1', *arguments]
        return subprocess.Popen(command, text=True, **pipes)


def lose_node(cluster, a, b):
    """Publish at one edge while the node that both use is killed. Returns what has not arrived at the other."""
    b.subscribe('reader', TOPIC)
    reader = b.open('mosquitto_sub', '-i', 'reader', '-c', '-x', '3600', '-t', TOPIC, '-W', '300', stdout=subprocess.PIPE)
    publisher = a.open('mosquitto_pub', '-t', 'load', '-l', '-D', 'publish', 'user-property', 'kind', 'counted', stdin=subprocess.PIPE)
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
    node, bridge = manual.example('rabbitmq-node'), manual.example('rabbitmq-bridge')
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        cluster = Cluster(folder, node)
        edges = []
        try:
            cluster.await_nodes(folder)
            for name in 'edge-a', 'edge-b':
                edges.append(Edge(name, bridge, cluster.ports))
                assert edges[-1].is_subscribed.wait(60), f'{name} does not reach RabbitMQ:\n' + ''.join(edges[-1].log)
            missing = lose_node(cluster, *edges)
        finally:
            for edge in edges:
                edge.close()
            cluster.close()
    if missing:
        sys.exit(f'{len(missing)} messages were lost: {sorted(missing)}')


if __name__ == '__main__':
    main()
