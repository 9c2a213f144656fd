# SPDX-License-Identifier: BSD-3-Clause
"""A broker with the plugin that serves the page, and the clients of Mosquitto."""
import contextlib
import os
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading
import uuid
from pathlib import Path

import mqtt
from brokers import Mosquitto, reserve_port
from connection import Connection
from stopped_clocks import StoppedClocks

LISTENERS = '''
listener {port} 127.0.0.1
listener {http} 127.0.0.1
protocol http_api
http_dir {page}
'''
REST = '''
log_type error
log_type warning
log_type notice
log_type information
global_plugin {plugin}
plugin_opt_state_file none
'''
WEBSOCKETS = 'listener {websockets} 127.0.0.1\nprotocol websockets\n'
CONTROL = 'plugin_opt_control true\nplugin_opt_control_users *\n'
ANONYMOUS = 'allow_anonymous true\n'


def accepts_origin(port: int, origin: str, certificate: str | None = None) -> bool:
    """Whether a page of this origin can open a WebSocket."""
    connection = socket.create_connection(('127.0.0.1', port), timeout=60)
    if certificate:
        connection = ssl.create_default_context(cafile=certificate).wrap_socket(connection, server_hostname='localhost')
    with connection, contextlib.suppress(ConnectionResetError):
        connection.sendall(f'GET / HTTP/1.1\r\nHost: localhost\r\nOrigin: {origin}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n'
                           f'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: mqtt\r\nSec-WebSocket-Key: {"A" * 22}==\r\n\r\n'.encode())
        return connection.recv(100).startswith(b'HTTP/1.1 101')
    return False


def check_other_sites_are_refused(port, own, certificate=None):
    accepted = [origin for origin in (own, 'https://other.example', own + '.other.example', 'null') if accepts_origin(port, origin, certificate)]
    assert accepted == [own], accepted


class Broker:
    """`options` stand before the lines of the plugin, `plugin_options` after them; `text` replaces it all. {folder} is the broker's own folder."""

    def __init__(self, options=ANONYMOUS + WEBSOCKETS, plugin_options=CONTROL, listeners=LISTENERS, files=(), text=None):
        self.folder = tempfile.mkdtemp(prefix='subfilter-page-')
        self.text = text or options + listeners + REST + plugin_options
        for name, text in files:
            with open(os.path.join(self.folder, name), 'w', encoding='utf-8') as file:
                file.write(text)
        self.clocks = StoppedClocks(Path(self.folder))
        self.log = []
        self.login = []  # arguments of the clients
        self.reserved = [reserve_port() for _ in range(3)]
        self.port, self.websockets, self.http = (port for port, _ in self.reserved)
        self.start()

    def start(self):
        self.process = Mosquitto(Path(self.folder), self.text.format(
            port=self.port, websockets=self.websockets, http=self.http, folder=self.folder, page=os.path.join(os.environ['TEST_SOURCE_DIR'], 'web'),
            plugin=os.environ['TEST_PLUGIN']))
        self.log += self.process.log
        if not self.process.has_started:
            self.process.wait()
            raise AssertionError('the broker does not start:\n' + ''.join(self.log))
        self.reader = threading.Thread(target=self.read_log)
        self.reader.start()
        self.await_main_loop()

    def await_main_loop(self):
        """Mosquitto loses a SIGTERM that comes between its line "running" and its main loop."""
        with socket.create_connection(('127.0.0.1', self.port), timeout=60) as connection, contextlib.suppress(ConnectionResetError):
            connection.shutdown(socket.SHUT_WR)
            connection.recv(100)

    def read_log(self):
        for line in self.process.stdout:
            self.log.append(line)

    def stop(self):
        self.process.stop()
        self.reader.join()
        self.process.stdout.close()

    def close(self):
        self.stop()
        shutil.rmtree(self.folder)
        for _, lock in self.reserved:
            lock.close()

    @property
    def address(self):
        return f'http://localhost:{self.http}/'

    def run(self, program, *arguments):
        """Run a client until it has finished, and return what it prints."""
        command = [os.path.join(os.environ['MOSQUITTO_BIN'], program), '-V', '5', '-p', str(self.port), *self.login, *arguments]
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60).stdout.decode()

    def subscribe(self, client, *subscriptions):
        """The client's session stays when the program ends."""
        topics = [word for subscription in subscriptions for word in ('-t', subscription)]
        self.run('mosquitto_sub', '-i', client, '-q', '1', '-c', '-x', '3600', '-E', *topics)

    def publish(self, topic, payload=b'', **properties):
        path = os.path.join(self.folder, 'payload')
        with open(path, 'wb') as file:
            file.write(payload if isinstance(payload, bytes) else payload.encode())
        options = [word for pair in properties.items() for word in ('-D', 'publish', 'user-property', *pair)]
        self.run('mosquitto_pub', '-q', '1', '-t', topic, *(['-f', path] if payload else ['-n']), *options)


class Client(Connection):
    """An anonymous connection for thousands of messages. Each call returns when the broker has dealt with it."""

    def __init__(self, broker: Broker, persistent: bool = False) -> None:
        super().__init__(broker.port, uuid.uuid4().hex, '', expiry_s=256 * persistent)
        self.broker = broker

    @property
    def n_retained(self) -> int:
        return sum(message.retain for message in self.inbox)

    @property
    def n_live(self) -> int:
        return len(self.inbox) - self.n_retained

    def wait(self, seconds: int) -> None:
        """Move the broker's stopped clocks. A deferred message needs one turn of its loop to become due, and one to be sent."""
        self.broker.clocks.pass_time(1000 * seconds)
        for _ in range(3):
            self.ping()

    def received(self) -> list[tuple[str, str]]:
        """The topics and payloads of the live messages since the last call."""
        self.ping()
        return [(message.topic, message.payload.decode()) for message in self.take(set()) if not message.retain]

    def publish(self, messages: list[tuple[str, str]], retain: bool = False, qos: int = 0) -> None:
        for start in range(0, len(messages), 500):
            self.ping(b''.join(mqtt.publication(topic, payload.encode(), (), retain, qos, i)
                               for i, (topic, payload) in enumerate(messages[start:start + 500], 1)))
