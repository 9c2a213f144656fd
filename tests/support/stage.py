# SPDX-License-Identifier: BSD-3-Clause
"""Folders, ports, certificates, processes and a broker with logins. All are on loopback, and end with the case."""

import configparser
import itertools
import os
import signal
import subprocess
import tempfile
import threading
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import mqtt
from brokers import Mosquitto, reserve_port
from cases import to_close
from connection import PATIENCE_S, Connection, Received
from stopped_clocks import StoppedClocks

ROOT = Path(__file__).resolve().parents[2]
Settings = dict[str, Any]
markers = itertools.count()


def expect(found: object, wanted: object) -> None:
    assert found == wanted, f'{found!r:.2000} instead of {wanted!r:.2000}'


def numbers(end: int, start: int = 0) -> list[str]:
    return [str(number) for number in range(start, end)]


def new_folder() -> Path:
    folder = tempfile.TemporaryDirectory(prefix='subfilter-stage-')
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
        if isinstance(process, Mosquitto):
            to_close.append(process.stop)

    def stop(self, how: int = signal.SIGTERM) -> None:
        if isinstance(self.process, Mosquitto) and how == signal.SIGTERM:
            self.process.stop()
        else:
            self.process.send_signal(how)
        self.reader.join(PATIENCE_S)
        self.process.wait(PATIENCE_S)


class Broker(Process):
    """It has a login for `user`. The test's own `client` is anonymous, and has a persistent session."""

    def __init__(self, lines: str, user: str, acl: str) -> None:
        self.folder, self.port, self.log = new_folder(), new_port(), Log()
        self.clocks = StoppedClocks(self.folder)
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

    def wait(self, seconds: int) -> None:
        """Move the clocks, and let the broker send what is due. Each ping takes a round of its loop."""
        self.clocks.pass_time(1000 * seconds + 20)  # timers are rounded up
        for _ in range(4):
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


def write_settings(path: Path, changes: dict[str, Settings]) -> None:
    """Edit an INI file."""
    settings = configparser.ConfigParser(interpolation=None)
    settings.read(path)
    settings.read_dict(changes)
    with open(path, 'w') as file:
        settings.write(file)
