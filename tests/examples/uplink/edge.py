# SPDX-License-Identifier: BSD-3-Clause
"""An edge with the files of examples/uplink, the uplink, and its cloud. All are on loopback, and end with the case."""

import os
import re
import select
import shlex
import signal
import socket
import subprocess
from collections.abc import Sequence
from typing import Any

import manual
from connection import RETAIN_AS_PUBLISHED, Received
from mock_cloud import MockCloud, Policy, listen
from paho_python import PYTHON
from stage import ROOT, Broker, Log, Process, Settings, markers, new_folder, new_port, write_settings

EXAMPLE = ROOT / 'examples/uplink'
SHORT_PAUSES = {
    'FIRST_PAUSE_S': 0.01,
    'MAX_PAUSE_S': 0.05,
    'REFUSED_PAUSE_S': 0.2,
    'PATIENCE_S': 0.065,
    'FIRST_REPORT_S': 0,
    'REPORT_S': 0,
}
NO_RETRY = SHORT_PAUSES | {'REFUSED_PAUSE_S': 3600}
VERSIONS: list[Settings] = [{}, {'mqtt3': True}]


class Edge(Broker):
    PLUGIN = (
        f'global_plugin {os.environ["TEST_PLUGIN"]}\nplugin_opt_retained filter\nplugin_opt_config_file config.json\n'
    )

    def __init__(self, lines: str = (EXAMPLE / 'edge.conf').read_text(), config: str = '{}') -> None:
        super().__init__(self.PLUGIN + lines, 'uplink', manual.example('uplink-acl'))
        self.write('config.json', config)
        self.start()

    def run_client(self, command: str) -> int:
        program, *arguments = (word.replace('PASSWORD', 'uplink #password%') for word in shlex.split(command))
        return subprocess.run(
            [f'{os.environ["MOSQUITTO_BIN"]}/{program}', '-h', '127.0.0.1', '-p', str(self.port), *arguments],
            capture_output=True,
        ).returncode


class PlainCloud(Broker):
    """Mosquitto without the plugin."""

    def __init__(self, lines: str = '') -> None:
        super().__init__(f'persistence true\nmax_queued_messages 0\n{lines}', 'edge-1', 'user edge-1\ntopic #\n')

    def start(self) -> None:
        super().start()
        self.client.subscribe('home/#', 1 | RETAIN_AS_PUBLISHED | 2 << 4, 0)  # without retained messages


class Relay:
    """A link to a real broker that can lose a CONNACK."""

    def __init__(self, broker: Broker) -> None:
        self.broker, self.port, self.loses_connack = broker, new_port(), False
        listen(self.port, self.take_link)

    def take_link(self, link: socket.socket) -> None:
        with socket.create_connection(('127.0.0.1', self.broker.port)) as to_broker:
            self.serve(link, to_broker)

    def serve(self, link: socket.socket, to_broker: socket.socket) -> None:
        loses_connack, self.loses_connack = self.loses_connack, False
        while True:
            source = select.select([link, to_broker], [], [])[0][0]
            data = source.recv(1 << 16)
            if not data or (source is to_broker and loses_connack):
                return
            (to_broker if source is link else link).sendall(data)


PROGRAM = '''
import select, signal, socket, sys, time
skips, real_time, real_select = [], time.monotonic, select.select
time.monotonic = lambda: real_time() + 60 * len(skips)
wake, woken = socket.socketpair()
signal.signal(signal.SIGUSR2, lambda *_: (skips.append(1), wake.send(b'.')))
select.select = lambda links, *rest: woken in real_select([*links, woken], *rest)[0] and woken.recv(1)
import uplink
for name, module in sys.modules.items():
    if name.startswith('uplink'):
        vars(module).update({})
uplink.main()
'''


class Uplink(Process):
    """The example, with `constants` in place of its own. `settings` are for the cloud."""

    def __init__(
        self,
        edge: Edge,
        cloud: PlainCloud | MockCloud,
        constants: dict[str, float] = SHORT_PAUSES,
        at_edge: Settings | None = None,
        **settings: object,
    ) -> None:
        self.edge, self.cloud, self.constants, self.log = edge, cloud, constants, Log()
        self.file = new_folder() / 'uplink.ini'
        self.file.write_text((EXAMPLE / 'uplink.ini').read_text().replace('every:1m', 'every:1h'))
        write_settings(
            self.file,
            {
                'edge': {'port': edge.port, 'password': 'uplink #password%', **(at_edge or {})},
                'cloud': {
                    'host': '127.0.0.1',
                    'port': cloud.port,
                    'tls': False,
                    'username': 'edge-1',
                    'password': 'edge-1 #password%',
                    **settings,
                },
            },
        )
        self.start()

    def start(self) -> None:
        start = len(self.log.lines)
        process = subprocess.Popen(
            [PYTHON, '-c', PROGRAM.format(self.constants), self.file], cwd=EXAMPLE, stderr=subprocess.PIPE, text=True
        )
        self.watch(process, process.stderr or ())
        self.log.await_line('the edge', start)

    def pauses(self) -> list[float]:
        return [float(line.split()[-2]) for line in self.log.having('Next attempt in')]

    def skip_a_minute(self) -> None:
        self.process.send_signal(signal.SIGUSR2)

    def messages(self) -> list[Received]:
        """What reaches the cloud before a marker. Afterwards the edge has all acknowledgements."""
        marker = f'home/end/{next(markers)}'
        self.edge.publish('end', topic=marker)
        messages = self.cloud.receive_until(marker)
        sent = self.edge.log.await_line(f"'{marker}'", times=2)  # received, and sent on
        packet_id = re.findall(r' m(\d+),', sent)[0]
        self.edge.log.await_line(f'Received PUBACK from uplink (Mid: {packet_id},', self.edge.log.lines.index(sent))
        return [message for message in messages if not message.topic.startswith('home/end/')]

    def payloads(self) -> list[str]:
        return [message.payload.decode() for message in self.messages()]


def start(cloud_lines: str = '', edge: Edge | None = None, **settings: Any) -> tuple[Edge, Uplink, PlainCloud]:
    edge, cloud = edge or Edge(), PlainCloud(cloud_lines)
    cloud.start()
    uplink = Uplink(edge, cloud, **settings)
    uplink.log.await_line('connected to the cloud')
    return edge, uplink, cloud


def start_with_backlog(
    payloads: Sequence[str], policy: Policy, offer: bytes = b'', **settings: Any
) -> tuple[Edge, Uplink, MockCloud]:
    edge, cloud = Edge(), MockCloud(policy, offer)
    uplink = Uplink(edge, cloud, **settings)
    uplink.stop()
    edge.publish(*payloads)
    uplink.start()
    return edge, uplink, cloud
