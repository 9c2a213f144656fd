# SPDX-License-Identifier: BSD-3-Clause
"""A broker with the plugin that serves the page, and the clients of Mosquitto."""
import contextlib
import os
import pwd
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading
import uuid

LISTENERS = '''
listener {port} 127.0.0.1
listener {http} 127.0.0.1
protocol http_api
http_dir {page}
'''
REST = '''
user {user}
log_type error
log_type warning
log_type notice
log_type information
global_plugin {plugin}
plugin_opt_state_file none
'''
WEBSOCKETS = 'listener {websockets} 127.0.0.1\nprotocol websockets\n'
CONTROL = 'plugin_opt_control true\n'
ANONYMOUS = 'allow_anonymous true\n'


def reserve_port() -> socket.socket:
    """While the socket is open, Linux gives its port to nobody else. A server with SO_REUSEADDR can still listen there."""
    reserved = socket.socket()
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(('127.0.0.1', 0))
    return reserved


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


class Broker:
    """`options` stand before the lines of the plugin, `plugin_options` after them; `text` replaces it all. {folder} is the broker's own folder."""

    def __init__(self, options=ANONYMOUS + WEBSOCKETS, plugin_options=CONTROL, listeners=LISTENERS, files=(), text=None):
        self.folder = tempfile.mkdtemp(prefix='subfilter-page-')
        self.text = 'user {user}\n' + text if text else options + listeners + REST + plugin_options
        for name, text in files:
            with open(os.path.join(self.folder, name), 'w', encoding='utf-8') as file:
                file.write(text)
        self.log = []
        self.login = []  # arguments of the clients
        self.reserved = [reserve_port() for _ in range(3)]
        self.port, self.websockets, self.http = (reserved.getsockname()[1] for reserved in self.reserved)
        self.start()

    def start(self):
        with open(os.path.join(self.folder, 'mosquitto.conf'), 'w', encoding='utf-8') as file:
            file.write(self.text.format(
                port=self.port, websockets=self.websockets, http=self.http, folder=self.folder, page=os.path.join(os.environ['TEST_SOURCE_DIR'], 'web'),
                user=pwd.getpwuid(os.getuid()).pw_name, plugin=os.environ['TEST_PLUGIN']))
        self.process = subprocess.Popen([os.environ['MOSQUITTO'], '-c', 'mosquitto.conf'], cwd=self.folder, text=True,
                                        stderr=subprocess.PIPE, restore_signals=False)  # it survives a limit on file sizes
        for line in self.process.stderr:
            self.log.append(line)
            if line.endswith(' running\n'):
                self.reader = threading.Thread(target=self.read_log)
                self.reader.start()
                self.await_main_loop()
                return
        self.process.wait()
        raise AssertionError('the broker does not start:\n' + ''.join(self.log))

    def await_main_loop(self):
        """Mosquitto loses a SIGTERM that comes between its line "running" and its main loop."""
        with socket.create_connection(('127.0.0.1', self.port), timeout=60) as connection, contextlib.suppress(ConnectionResetError):
            connection.shutdown(socket.SHUT_WR)
            connection.recv(100)

    def read_log(self):
        for line in self.process.stderr:
            self.log.append(line)

    def stop(self):
        self.process.terminate()
        self.process.wait()
        self.reader.join()
        self.process.stderr.close()

    def close(self):
        self.stop()
        shutil.rmtree(self.folder)
        for reserved in self.reserved:
            reserved.close()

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


def packet(first: int, body: bytes) -> bytes:
    head, left = [first], len(body)
    while left >= 128:
        head.append(left % 128 + 128)
        left //= 128
    return bytes([*head, left]) + body


def string(text: str) -> bytes:
    return len(text.encode()).to_bytes(2, 'big') + text.encode()


class Client:
    """An anonymous client of MQTT 5 for thousands of messages. Each call returns when the broker has dealt with it."""

    def __init__(self, broker: Broker, persistent: bool = False) -> None:
        self.socket = socket.create_connection(('127.0.0.1', broker.port), timeout=60)
        self.file = self.socket.makefile('rb')
        self.n_retained = self.n_live = 0  # messages received
        self.send(packet(0x10, string('MQTT') + bytes([5, 0, 0, 0, 5, 0x11, 0, 0, persistent, 0]) + string(uuid.uuid4().hex)))

    def send(self, packets: bytes = b'') -> None:
        """Send them and a PINGREQ, and read up to the PINGRESP or the end of the connection."""
        self.socket.sendall(packets + packet(0xc0, b''))
        first = b''
        with contextlib.suppress(ConnectionResetError):
            while first != b'\xd0' and (first := self.file.read(1)):
                length = shift = 0
                while (byte := self.file.read(1)[0]) >= 128:
                    length, shift = length + (byte - 128 << shift), shift + 7
                self.file.read(length + (byte << shift))
                self.n_live += first == b'\x30'
                self.n_retained += first == b'\x31'

    def subscribe(self, subscription: str) -> None:
        self.send(packet(0x82, b'\0\1\0' + string(subscription) + b'\0'))

    def publish(self, messages: list[tuple[str, str]], retain: bool = False, qos: int = 0) -> None:
        for start in range(0, len(messages), 500):
            self.send(b''.join(packet(0x30 | qos << 1 | retain, string(topic) + i.to_bytes(2, 'big') * qos + b'\0' + payload.encode())
                               for i, (topic, payload) in enumerate(messages[start:start + 500], 1)))
