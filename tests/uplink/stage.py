# SPDX-License-Identifier: BSD-3-Clause
"""An edge with the files of examples/uplink, the uplink, and two kinds of cloud. All are on loopback, and end with the case."""

import configparser
import contextlib
import itertools
import os
import re
import select
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import manual
import pytest

ROOT = Path(__file__).resolve().parents[2]
EXAMPLE = ROOT / 'examples/uplink'
sys.path.append(str(ROOT / 'tests/promises'))
import mqtt  # noqa: E402
from brokers import Mosquitto, reserve_port  # noqa: E402
from cases import to_close  # noqa: E402
from connection import PATIENCE_S, RETAIN_AS_PUBLISHED, Connection, Received, read_publish  # noqa: E402

PYTHON = next(
    (
        python
        for python in (str(ROOT / '.deps/paho/bin/python'), '/usr/bin/python3', sys.executable)
        if shutil.which(python)
        and subprocess.run([python, '-c', 'import paho.mqtt.enums'], capture_output=True).returncode == 0
    ),
    '',
)
if not PYTHON:
    pytest.skip('it needs Paho 2, which scripts/setup installs if micromamba is there', allow_module_level=True)

SHORT_PAUSES = {
    'FIRST_PAUSE_S': 0.01,
    'MAX_PAUSE_S': 0.05,
    'REFUSED_PAUSE_S': 0.2,
    'PATIENCE_S': 0.065,
    'FIRST_REPORT_S': 0,
    'REPORT_S': 0,
}
NO_RETRY = SHORT_PAUSES | {'REFUSED_PAUSE_S': 3600}
Settings = dict[str, Any]
VERSIONS: list[Settings] = [{}, {'mqtt3': True}]
markers = itertools.count()


def expect(found: object, wanted: object) -> None:
    assert found == wanted, f'{found!r:.2000} instead of {wanted!r:.2000}'


def numbers(end: int, start: int = 0) -> list[str]:
    return [str(number) for number in range(start, end)]


def new_folder() -> Path:
    folder = tempfile.TemporaryDirectory(prefix='subfilter-uplink-')
    to_close.append(folder.cleanup)
    return Path(folder.name)


def new_port() -> int:
    port, lock = reserve_port()
    to_close.append(lock.close)
    return port


def make_certificates() -> tuple[str, Settings]:
    """Lines for a cloud that asks for a certificate, and the uplink's settings for it. The folder also has `expired` and `unknown` ones."""
    folder, signer = new_folder(), '-CA ca.crt -CAkey ca.key'
    new_key = 'req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN={0} -keyout {0}.key -out {0}.crt'
    for command in [
        new_key.format('ca') + ' -x509',
        new_key.format('unknown') + ' -x509',
        new_key.format('edge') + f' -x509 {signer}',
        new_key.format('cloud') + f' -x509 {signer} -addext subjectAltName=IP:127.0.0.1',
        new_key.format('expired'),
    ]:
        subprocess.run(['openssl', *command.split()], cwd=folder, check=True, capture_output=True)
    (folder / 'index').touch()
    (folder / 'ca.conf').write_text('[ca]\ndatabase = index\nserial = serial\npolicy = names\n[names]\nCN = supplied\n')
    subprocess.run(
        'openssl ca -batch -config ca.conf -name ca -cert ca.crt -keyfile ca.key -md sha256 -rand_serial -outdir . '
        '-startdate 20200101000000Z -enddate 20200102000000Z -in expired.crt -out expired.crt'.split(),
        cwd=folder,
        check=True,
        capture_output=True,
    )
    return (
        f'certfile {folder}/cloud.crt\nkeyfile {folder}/cloud.key\ncafile {folder}/ca.crt\nrequire_certificate true\n',
        {'tls': '', 'cafile': folder / 'ca.crt', 'certfile': folder / 'edge.crt', 'keyfile': folder / 'edge.key'},
    )


class Log:
    """The lines of a process, over all its starts."""

    def __init__(self) -> None:
        self.lines: list[str] = []
        self.changed = threading.Condition()

    def follow(self, lines: Iterable[str]) -> threading.Thread:
        def read() -> None:
            for line in lines:
                self.add(line)

        thread = threading.Thread(target=read, daemon=True)
        thread.start()
        return thread

    def add(self, line: str) -> None:
        with self.changed:
            self.lines.append(line)
            self.changed.notify_all()

    def having(self, text: str, start: int = 0) -> list[str]:
        return [line for line in self.lines[start:] if text in line]

    def await_line(self, text: str, start: int = 0, times: int = 1) -> str:
        with self.changed:
            has_come = self.changed.wait_for(lambda: len(self.having(text, start)) >= times, PATIENCE_S)
            assert has_come, f'no {text!r} in {self.lines[-20:]}'
        return self.having(text, start)[times - 1]


class Process:
    log: Log

    def start(self) -> None:
        raise NotImplementedError

    def watch(self, process: subprocess.Popen[str], output: Iterable[str]) -> None:
        self.process, self.reader = process, self.log.follow(output)
        to_close.extend([process.wait, process.kill])

    def stop(self, how: int = signal.SIGTERM) -> None:
        self.process.send_signal(how)
        self.reader.join(PATIENCE_S)
        self.process.wait(PATIENCE_S)


class Broker(Process):
    """It has a login for the uplink. The test's own `client` is anonymous, and has a persistent session."""

    def __init__(self, lines: str, user: str, acl: str) -> None:
        self.folder, self.port, self.log = new_folder(), new_port(), Log()
        self.lines = (
            'log_type all\nallow_anonymous true\npassword_file passwords\nacl_file acl\nlistener 0 socket\n'
            f'listener {self.port} 127.0.0.1\npersistence_location {self.folder}/\n{lines}'
        )
        self.write('acl', f'topic #\n{acl}')
        self.set_password(user, f'{user} #password%')

    def write(self, name: str, text: str) -> None:
        (self.folder / name).touch(0o600)
        (self.folder / name).write_text(text)

    def set_password(self, user: str, password: str) -> None:
        self.write('passwords', '')
        subprocess.run(
            [os.environ['MOSQUITTO_BIN'] + '/mosquitto_passwd', '-b', self.folder / 'passwords', user, password],
            check=True,
            capture_output=True,
        )

    def start(self) -> None:
        broker = Mosquitto(self.folder, self.lines)
        self.watch(broker, broker.stdout)
        assert broker.has_started, ''.join(broker.log)
        self.client = self.connect('test')

    def connect(self, name: str) -> Connection:
        client = Connection(str(self.folder / 'socket'), name, '')
        to_close.append(client.socket.close)
        return client

    def signal(self, number: int, answer: str) -> None:
        start = len(self.log.lines)
        self.process.send_signal(number)
        self.log.await_line(answer, start)
        self.client.ping()

    def reload(self) -> None:
        self.signal(signal.SIGHUP, 'Reloading config')

    def save(self) -> None:
        self.signal(signal.SIGUSR1, 'Saving in-memory database')

    def publish(
        self,
        *payloads: str,
        topic: str = 'home/event',
        qos: int = 1,
        retain: bool = False,
        properties: mqtt.Properties = (),
    ) -> None:
        for payload in payloads:
            self.client.ping(mqtt.publication(topic, payload.encode(), properties, retain, qos))

    def receive_until(self, topic: str) -> list[Received]:
        messages: list[Received] = []
        while True:
            while not self.client.inbox:
                self.client.read()
            for message in self.client.take(set()):
                if message.topic == topic:
                    self.client.ping()
                    return messages
                messages.append(message)

    def retained(self, topic: str) -> dict[str, bytes]:
        late = self.connect(f'late{next(markers)}')
        late.subscribe(topic, 0, 0)
        late.ping()
        return {message.topic: message.payload for message in late.inbox}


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


ACCEPT, CLOSE, IGNORE, FALL_SILENT = 0, -1, -2, -3
IMPLEMENTATION_ERROR, NOT_AUTHORIZED, QUOTA_EXCEEDED = 0x83, 0x87, 0x97


class Disconnect(NamedTuple):
    body: bytes
    first: int | None = None  # the reason code of a PUBACK or SUBACK that comes before it


Answer = int | Disconnect  # a number is one of the above, or another reason code
Policy = Callable[[str, int], Answer]  # from a payload and the number of its attempt


def listen(port: int, take_link: Callable[[socket.socket], None]) -> None:
    """Serve one connection after the other, in a thread, until the case ends."""
    listener = socket.create_server(('127.0.0.1', port))
    to_close.extend([listener.close, lambda: listener.shutdown(socket.SHUT_RDWR)])

    def accept() -> None:
        with contextlib.suppress(OSError):
            while link := listener.accept()[0]:
                with contextlib.suppress(OSError), link:
                    take_link(link)

    threading.Thread(target=accept, daemon=True).start()


class MockCloud:
    """It keeps no sessions, and treats each message as its `policy` says. `offer` has the properties of its CONNACK."""

    def __init__(self, policy: Policy, offer: bytes = b'') -> None:
        self.policy, self.offer, self.port, self.log = policy, offer, new_port(), Log()
        self.subscription_policy: Callable[[str], Answer] = lambda _topic: ACCEPT
        self.connacks: list[bytes | None] = []  # the bodies of the next ones; None closes the connection instead
        self.attempts: list[str] = []
        self.accepted: list[Received] = []
        listen(self.port, self.take_link)

    def take_link(self, link: socket.socket) -> None:
        with link.makefile('rb') as file:
            self.serve(link, mqtt.read_packets(file))

    def serve(self, link: socket.socket, packets: Iterator[tuple[int, bytes]]) -> None:
        answer: Answer = ACCEPT
        for first_byte, body in packets:
            if first_byte == mqtt.CONNECT:
                self.link = link
                connack = self.connacks.pop(0) if self.connacks else bytes(2) + mqtt.with_length(self.offer)
                if connack is None:
                    return
                link.sendall(mqtt.packet(mqtt.CONNACK, connack))
            elif first_byte == mqtt.PINGREQ:
                self.log.add('ping')
                link.sendall(b'' if answer == FALL_SILENT else mqtt.packet(mqtt.PINGRESP))
            elif first_byte == mqtt.SUBSCRIBE:
                topic = body[5:-1].decode()
                answer = self.subscription_policy(topic)
                self.log.add(f'subscription {topic} is {"granted" if answer == ACCEPT else "refused"}')
                self.send(link, packets, answer, mqtt.SUBACK, body[:2] + b'\0')
            elif first_byte & 0xF0 == mqtt.PUBLISH:
                message = read_publish(first_byte, body)
                answer = self.judge(message)
                self.send(link, packets, answer, mqtt.PUBACK, message.packet_id)

    def send(
        self, link: socket.socket, packets: Iterator[tuple[int, bytes]], answer: Answer, kind: int, head: bytes
    ) -> None:
        if isinstance(answer, Disconnect):
            if answer.first is not None:
                link.sendall(mqtt.packet(kind, head + bytes([answer.first])))
                first_byte, _ = next(packets, (0, b''))  # as on a real link, the client has time to send one more
                self.log.add(
                    'a message is lost in the closing connection' if first_byte & 0xF0 == mqtt.PUBLISH else 'closing'
                )
            link.sendall(mqtt.packet(mqtt.DISCONNECT, answer.body))
        elif answer >= 0:
            link.sendall(mqtt.packet(kind, head + bytes([answer])))
        if isinstance(answer, Disconnect) or answer == CLOSE:
            raise ConnectionAbortedError

    def judge(self, message: Received) -> Answer:
        payload = message.payload.decode()
        self.attempts.append(payload)
        answer = ACCEPT if message.topic.startswith('home/end/') else self.policy(payload, self.attempts.count(payload))
        if answer == ACCEPT:
            self.accepted.append(message)
        self.log.add(f'{message.topic}: {payload} is {"accepted" if answer == ACCEPT else "not accepted"}')
        return answer

    def receive_until(self, topic: str) -> list[Received]:
        self.log.await_line(f'{topic}: end is accepted')
        messages, self.accepted = self.accepted, []
        return messages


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


def write_settings(path: Path, changes: dict[str, Settings]) -> None:
    """Edit a copy of uplink.ini."""
    settings = configparser.ConfigParser(interpolation=None)
    settings.read(path)
    settings.read_dict(changes)
    with open(path, 'w') as file:
        settings.write(file)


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
