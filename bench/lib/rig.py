# SPDX-License-Identifier: BSD-3-Clause
"""Processes and MQTT clients for all benchmarks with a real broker. Everything listens on loopback."""

import argparse
import contextlib
import json
import os
import re
import resource
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / 'tests' / 'support'))
import stopped_clocks  # noqa: E402
from brokers import USER_LINE, reserve_port  # noqa: E402
from mqtt import (  # noqa: E402, F401
    CONNACK,
    CONNECT,
    DISCONNECT,
    PINGREQ,
    PINGRESP,
    PUBACK,
    PUBLISH,
    RECEIVE_MAXIMUM,
    SUBACK,
    SUBSCRIBE,
    UNSUBACK,
    UNSUBSCRIBE,
    Properties,
    connection,
    packet,
    publication,
    read_packets,
    session_expiry,
    subscription,
    text,
    with_length,
)

ROOT = Path(__file__).resolve().parents[2]
TIMEOUT_S = 300
SKIPPED = 77  # the exit status of a test that cannot run here

os.environ.pop('MALLOC_PERTURB_', None)  # meson sets it, and then malloc and free fill their memory


def exit_in_order(*_: object) -> None:
    """Stops the brokers. A second SIGTERM, as from timeout(1), must not interrupt that."""
    signal.signal(signal.SIGTERM, lambda *_: None)
    sys.exit(1)


def allow_many_connections() -> None:
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 20000), most))


def cpu_us(pid: int) -> float:
    """The clock of a process with all its threads, as clock_getcpuclockid makes it."""
    return time.clock_gettime_ns((~pid << 3) | 2) / 1000


def memory_mb(pid: int) -> float:
    pages = int(Path(f'/proc/{pid}/statm').read_text().split()[1])
    return pages * resource.getpagesize() / 2**20


def prepare(
    description: str,
    names: Sequence[str],
    numbers: Mapping[str, str] | None = None,
    paths: Mapping[str, str] | None = None,
    **switches: str,
) -> argparse.Namespace:
    """Read the command line, and let this process have many connections. `numbers`, `paths` and `switches` are further flags, with their help."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('names', nargs='*', default=names, metavar='NAME', help='run only these: ' + ', '.join(names))
    parser.add_argument('--mosquitto', default=ROOT / '.deps/mosquitto/sbin/mosquitto')
    parser.add_argument('--plugin', default=ROOT / 'build/plugin/mosquitto_subscription_filter.so')
    parser.add_argument('--floor', default=ROOT / 'build/bench/bench_one_in.so', help='the empty plugin')
    parser.add_argument('--smoke', action='store_true', help='a short run that checks the deliveries, but no times')
    for number, explanation in (numbers or {}).items():
        parser.add_argument('--' + number, type=int, help=explanation)
    for path, explanation in (paths or {}).items():
        parser.add_argument('--' + path, help=explanation)
    for switch, explanation in switches.items():
        parser.add_argument('--' + switch, action='store_true', help=explanation)
    arguments = parser.parse_args()
    for name in set(arguments.names) - set(names):
        parser.error(f"{name} is not one of {', '.join(names)}")
    allow_many_connections()
    signal.signal(signal.SIGTERM, exit_in_order)
    return arguments


def broker_module(name: str) -> Path:
    """A plugin that comes with the broker."""
    return Path(os.environ.get('BROKER_PLUGIN_DIR', ROOT / '.deps/mosquitto/lib')) / f'mosquitto_{name}.so'


def compact(value: object) -> bytes:
    return json.dumps(value, separators=(',', ':')).encode()


def message(topic: str, payload: object, properties: Properties = (), retain: bool = False) -> bytes:
    """A PUBLISH with QoS 0."""
    return publication(topic, compact(payload), properties, retain)


def reading(number: int, **fields: object) -> dict[str, object]:
    """About 85 bytes of JSON."""
    return {
        'id': 'none',
        'temperature': 21.5,
        'humidity': 40,
        'battery': 90,
        'state': 'ON',
        'seq': 100000 + number,
        **fields,
    }


class Connection:
    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(('127.0.0.1', port), TIMEOUT_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # Leave no port in TIME_WAIT.
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
        self.input = self.socket.makefile('rb')
        self.received = 0

    def sync(self) -> None:
        """Wait until the broker has handled all that was sent, and count the messages that have arrived."""
        raise NotImplementedError

    def close(self) -> None:
        self.input.close()
        self.socket.close()


class Client(Connection):
    def __init__(self, port: int, name: str, persistent: bool, user: str = '', properties: bytes = b'') -> None:
        super().__init__(port)
        body = connection(name, user or name, not persistent, session_expiry(0xFFFFFFFF) * persistent + properties)
        assert self.request(CONNECT, body, CONNACK)[1] == 0, 'connection refused'

    def request(self, kind: int, body: bytes, answer: int) -> bytes:
        self.socket.sendall(packet(kind, body))
        return self.receive(answer)

    def receive(self, answer: int) -> bytes:
        """The body of the next packet of this kind. Messages before it are counted."""
        for first_byte, body in read_packets(self.input):
            if first_byte == answer:
                return body
            self.received += first_byte & 0xF0 == PUBLISH
        raise SystemExit('the broker has closed a connection')

    def subscribe(self, topics: Sequence[str], qos: int = 0) -> None:
        for i in range(0, len(topics), 100):
            assert set(self.request(SUBSCRIBE, subscription(topics[i : i + 100], qos), SUBACK)[3:]) == {
                qos
            }, f'refused: {topics[i]}'

    def sync(self) -> None:
        self.request(PINGREQ, b'', PINGRESP)


class System:
    """A broker, perhaps with other processes, and its clients. They end with `stack`."""

    publisher: Connection

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.stack = stack
        self.port, lock = reserve_port()
        stack.enter_context(lock)
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.processes: list[subprocess.Popen[bytes]] = []
        self.subscribers: list[Connection] = []

    def start(self, command: Sequence[object], ready: str = '') -> None:
        """Start a process, and wait until it has printed `ready` and the broker listens."""
        log = self.folder / f'{len(self.processes)}.log'
        with log.open('wb') as out:
            process = self.stack.enter_context(
                subprocess.Popen([str(word) for word in command], stdout=out, stderr=out)
            )
        self.stack.callback(process.kill)
        self.processes.append(process)
        end = time.monotonic() + TIMEOUT_S
        while ready not in log.read_text(errors='replace') or not self.is_listening():
            if process.poll() is not None or time.monotonic() > end:
                raise SystemExit(f'{command[0]} does not start:\n{log.read_text()}')
            time.sleep(0.01)

    def write_config(self, lines: Sequence[str]) -> Path:
        """For a Mosquitto on this port."""
        path = self.folder / 'mosquitto.conf'
        # fmt: off
        path.write_text(
            '\n'.join(
                [
                    'connection_messages false', 'sys_interval 0', 'max_queued_messages 0', 'set_tcp_nodelay true',
                    USER_LINE, *lines, f'listener {self.port} 127.0.0.1', 'allow_anonymous true', '',
                ]
            )
        )
        # fmt: on
        return path

    def is_listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(('127.0.0.1', self.port)) == 0

    def cpu_us(self) -> float:
        return sum(cpu_us(process.pid) for process in self.processes)

    def memory_mb(self) -> float:
        return sum(memory_mb(process.pid) for process in self.processes)

    def publish(self, messages: Sequence[bytes]) -> float:
        """Returns the CPU time for each message."""
        start = self.cpu_us()
        self.publisher.socket.sendall(b''.join(messages))
        self.publisher.sync()
        return (self.cpu_us() - start) / len(messages)

    def delivered(self) -> int:
        """The copies that have arrived since the last call."""
        total = 0
        for subscriber in self.subscribers:
            subscriber.sync()
            total += subscriber.received
            subscriber.received = 0
        return total

    def expect(self, least: int, most: int = 0) -> int:
        """Wait for this many copies, and return how many have come."""
        end = time.monotonic() + TIMEOUT_S
        total = self.delivered()
        while total < least and time.monotonic() < end:
            time.sleep(0.05)
            total += self.delivered()
        assert least <= total <= max(least, most), f'{total} copies instead of {least}'
        return total


class Mosquitto(System):
    """It has a subscriber for each list in `subscriptions`. `settings` are further lines of its configuration."""

    publisher: Client

    def __init__(
        self,
        stack: contextlib.ExitStack,
        command: Sequence[object],
        plugin: str | None,
        subscriptions: Sequence[Sequence[str]] = (),
        config: object = None,
        settings: Sequence[str] = (),
    ) -> None:
        super().__init__(stack)
        lines = [f'persistence_location {self.folder}']
        if plugin:
            lines += [f'global_plugin {os.path.abspath(plugin)}']
        if config is not None:
            (self.folder / 'config.json').write_bytes(compact(config))
            lines += [f'plugin_opt_config_file {self.folder}/config.json']
        self.command = [*command, '-c', self.write_config([*lines, *settings])]
        self.start(self.command)
        self.publisher = self.connect('publisher')
        self.add_subscribers(subscriptions)

    def add_subscribers(self, subscriptions: Sequence[Sequence[str]]) -> None:
        self.subscribers += [self.connect(f'c{i}', topics) for i, topics in enumerate(subscriptions)]

    def close_subscribers(self) -> None:
        while self.subscribers:
            self.subscribers.pop(0).close()

    def begin_reload(self, config: object) -> Callable[[], bool]:
        """Replace the config_file, and send SIGHUP. The result tells whether the plugin has read the file."""
        (self.folder / 'config.json').write_bytes(compact(config))
        log = self.folder / '0.log'
        start = log.stat().st_size
        self.processes[0].send_signal(signal.SIGHUP)
        return lambda: b"' read: " in log.read_bytes()[start:]

    def reload(self, config: object) -> None:
        has_ended = self.begin_reload(config)
        end = time.monotonic() + TIMEOUT_S
        while not has_ended():
            assert time.monotonic() < end, 'the plugin has not read its config_file'
            time.sleep(0.01)
        self.publisher.sync()

    def share_core(self) -> None:
        """Run on the broker's core until `stack` ends. On another core, the broker could work on while a busy machine delays the next
        ping, and that would look like a pause."""
        cores = os.sched_getaffinity(0)
        core = sorted(cores)[os.getpid() % len(cores)]  # benchmarks that run side by side take different ones
        self.stack.callback(os.sched_setaffinity, 0, cores)
        for pid in 0, self.processes[0].pid:
            os.sched_setaffinity(pid, {core})

    def stop(self, signal_number: int = signal.SIGTERM) -> None:
        process = self.processes.pop()
        process.send_signal(signal_number)
        process.wait()

    def restart(self, crashes: bool = False) -> float:
        """Returns the CPU time until it answers again."""
        self.stop(signal.SIGKILL if crashes else signal.SIGTERM)
        self.start(self.command)
        self.publisher = self.connect('publisher')
        return self.cpu_us()

    def connect(self, name: str, topics: Sequence[str] = (), persistent: bool = False) -> Client:
        client = Client(self.port, name, persistent)
        self.stack.callback(client.close)
        client.subscribe(topics)
        return client


def instructions(report: Path) -> int:
    """The total in a file that callgrind has written."""
    return int(re.findall(rb'^totals: (\d+)', report.read_bytes(), re.MULTILINE)[0])


def skip(reason: str) -> None:
    print('skipped:', reason)
    sys.exit(SKIPPED)


def prepare_counting() -> None:
    if shutil.which('valgrind') is None:
        skip('valgrind is not installed')


class StoppedClocks(stopped_clocks.StoppedClocks):
    """Clocks that stand still for a program that `launcher` starts."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        library = Path(os.environ.get('STOPPED_CLOCKS', ROOT / 'build/tests/support/libstopped_clocks.so')).resolve()
        if not library.exists():
            skip(f'counting needs {library}. Run scripts/setup, or set STOPPED_CLOCKS to its path')
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        (folder / library.name).symlink_to(library)  # LD_PRELOAD cannot take a path with a space
        self.launcher = ['env', f'--chdir={folder}', f'LD_PRELOAD={folder / library.name}']
        super().__init__(folder, has_fixed_date=True)


class CountedMosquitto(Mosquitto):
    """Runs in callgrind, and reports instructions in place of µs. Options for callgrind can precede the program in `command`."""

    def __init__(
        self,
        stack: contextlib.ExitStack,
        command: Sequence[object],
        plugin: str | None,
        subscriptions: Sequence[Sequence[str]] = (),
        config: object = None,
        settings: Sequence[str] = (),
        launcher: Sequence[object] = (),  # a command that starts callgrind
    ) -> None:
        self.reports = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.totals: Counter[int] = Counter()  # by process
        callgrind = [
            *launcher,
            'valgrind',
            '--tool=callgrind',
            '--vgdb=no',
            '--read-inline-info=no',
            '--dump-line=no',
            '--dump-before=handle__unsubscribe',
            f'--callgrind-out-file={self.reports}/%p',
        ]
        # With the timer, the count of one load could include the $SYS topics of another.
        no_timer = ['plugin_opt_sys_interval 86400'] if plugin else []
        super().__init__(stack, [*callgrind, *command], plugin, subscriptions, config, [*no_timer, *settings])

    def cpu_us(self) -> float:
        """At each UNSUBSCRIBE, callgrind reports the instructions since the one before."""
        self.publisher.request(UNSUBSCRIBE, b'\0\1\0' + text('count'), UNSUBACK)
        pid = self.processes[0].pid
        for report in self.reports.glob(f'{pid}.*'):
            # A report without totals is for another client, and callgrind is still writing it.
            if re.search(rb'^totals: \d+\n', report.read_bytes(), re.MULTILINE):
                self.totals[pid] += instructions(report)
                report.unlink()
        if pid not in self.totals:
            skip('callgrind cannot count in a broker without symbols')
        return self.totals[pid]
