# SPDX-License-Identifier: BSD-3-Clause
"""Steady traffic through the cluster of examples/cluster while nodes, lines and readers fail: no acknowledged message is lost.

The exception is the last message that a killed node has read from each connection. Mosquitto, also without the plugin, acknowledges a
message and saves it in the next turn of its loop; with packet_buffer_size 1 it reads one packet of a connection in each turn.

    TEST_SEED=7 TEST_SECONDS=600 meson test -C build --setup long -v cluster_faults
"""

import asyncio
import os
import pwd
import random
import re
import signal
import struct
import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from seed import IS_LONG, SEED
from support.brokers import reserve_port

NAMES = 'abc'
PACE_S = 0.05  # between two messages of one publisher
QUIET_S = 60  # nothing happens for so long: it never will


class Relay:
    """The line from one node to another one. It can be cut, or fall silent."""

    def __init__(self, port: int, target: int) -> None:
        self.port, self.target = port, target
        self.is_cut = False
        self.is_open = asyncio.Event()  # not silent
        self.is_open.set()
        self.writers: set[asyncio.StreamWriter] = set()

    async def start(self) -> None:
        self.server = await asyncio.start_server(self.connect, '127.0.0.1', self.port)

    async def connect(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            if self.is_cut:
                return
            there = await asyncio.open_connection('127.0.0.1', self.target)
            self.writers |= {writer, there[1]}
            await asyncio.gather(self.copy(reader, there[1]), self.copy(there[0], writer))
        except OSError:
            pass
        finally:
            writer.close()

    async def copy(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while data := await reader.read(65536):
                await self.is_open.wait()
                writer.write(data)
                await writer.drain()
        except OSError:
            pass
        finally:
            self.writers.discard(writer)
            writer.close()

    def drop(self) -> None:
        for writer in self.writers.copy():
            writer.close()


@dataclass
class Node:
    name: str
    port: int
    folder: Path
    process: asyncio.subprocess.Process | None = None
    runs: asyncio.Event = field(default_factory=asyncio.Event)  # it takes connections and signals
    # The last message since this node's start, by the node where it was published.
    last: dict[str, str] = field(default_factory=dict)

    async def start(self) -> None:
        self.process = await asyncio.create_subprocess_exec(
            os.environ['MOSQUITTO'], '-c', str(self.folder / 'mosquitto.conf'), stderr=asyncio.subprocess.PIPE
        )
        self.log = asyncio.create_task(self.read_log(self.process))
        await asyncio.wait_for(self.runs.wait(), QUIET_S)

    async def read_log(self, process: asyncio.subprocess.Process) -> None:
        assert process.stderr is not None
        self.last.clear()
        async for line in process.stderr:
            if re.search(rb'mosquitto version \S+ running', line):
                self.runs.set()
            elif message := re.search(rb"Received PUBLISH .*'load/(\w+)'", line):
                text = message[1].decode()
                self.last[text[0]] = text

    async def end(self, how: signal.Signals) -> None:
        assert self.process is not None
        self.runs.clear()
        self.process.send_signal(how)
        await asyncio.wait_for(self.process.wait(), QUIET_S)
        await self.log
        assert how == signal.SIGKILL or self.process.returncode == 0, f'node {self.name} has not stopped in order'


@dataclass
class Publisher:
    """Sends one message after the other. What is not acknowledged is sent again."""

    node: Node
    acknowledged: set[str] = field(default_factory=set)
    is_done: bool = False

    async def run(self) -> None:
        n = 0
        while not self.is_done:
            await self.node.runs.wait()
            try:
                reader, writer = await asyncio.open_connection('127.0.0.1', self.node.port)
                try:
                    client = f'publisher-{self.node.name}'.encode()
                    body = b'\0\4MQTT\5\2\0\x3c\0' + struct.pack('>H', len(client)) + client
                    writer.write(b'\x10' + bytes([len(body)]) + body)
                    await self.read_packet(reader)
                    while not self.is_done:
                        text = f'{self.node.name}{n}'
                        topic = f'load/{text}'.encode()
                        body = (
                            struct.pack('>H', len(topic))
                            + topic
                            + struct.pack('>H', n % 65535 + 1)
                            + b'\0'
                            + text.encode()
                        )
                        writer.write(b'\x32' + bytes([len(body)]) + body)
                        if await self.read_packet(reader) == 4:  # PUBACK
                            self.acknowledged.add(text)
                            n += 1
                        await asyncio.sleep(PACE_S)
                finally:
                    writer.close()
            except (OSError, EOFError):  # the node has ended
                pass

    @staticmethod
    async def read_packet(reader: asyncio.StreamReader) -> int:
        kind, size = await reader.readexactly(2)  # all of them are short
        await reader.readexactly(size)
        return kind >> 4


@dataclass
class Reader:
    """A kept session that reads everything."""

    node: Node
    got: Counter[str] = field(default_factory=Counter)
    excused: set[str] = field(default_factory=set)  # the last messages of killed nodes on their way to this reader
    is_away: bool = False
    news: asyncio.Event = field(default_factory=asyncio.Event)

    async def start(self) -> None:
        self.is_away = False
        self.process = await self.open()
        self.task = asyncio.create_task(self.read())

    async def open(self) -> asyncio.subprocess.Process:
        program = os.path.join(os.environ['MOSQUITTO_BIN'], 'mosquitto_sub')
        return await asyncio.create_subprocess_exec(
            program,
            '-V',
            '5',
            '-p',
            str(self.node.port),
            '-i',
            f'reader-{self.node.name}',
            '-c',
            '-x',
            '3600',
            '-q',
            '1',
            '-t',
            'load/+',
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.DEVNULL,
        )

    async def read(self) -> None:
        while True:
            assert self.process.stdout is not None
            async for line in self.process.stdout:
                self.got[line.decode().strip()] += 1
                self.news.set()
            await self.process.wait()
            if self.is_away:
                return
            # When the node is killed, mosquitto_sub 2.1.2 may end, for the same reason as a bridge (docs/internals/broker.md, F34).
            await self.node.runs.wait()
            self.process = await self.open()
            if self.is_away:
                self.process.terminate()

    async def end(self) -> None:
        self.is_away = True
        if self.process.returncode is None:
            self.process.terminate()
        await asyncio.wait_for(self.task, QUIET_S)


class Cluster:
    def __init__(self, folder: Path) -> None:
        self.port_locks = dict(reserve_port() for _ in range(len(NAMES) * (len(NAMES) + 1)))
        ports = list(self.port_locks)
        self.nodes = {name: Node(name, ports.pop(), folder / name) for name in NAMES}
        self.lines = {(a, b): Relay(ports.pop(), self.nodes[b].port) for a in NAMES for b in NAMES if a != b}
        self.publishers = [Publisher(node) for node in self.nodes.values()]
        self.readers = [Reader(node) for node in self.nodes.values()]

    def configure(self, node: Node) -> None:
        """The package's and the example's configuration, with other names, ports and folders."""
        source = Path(os.environ['TEST_SOURCE_DIR'])
        head, rest = (source / 'examples/cluster/node.conf').read_text(encoding='utf-8').split('# One such part')
        head = (
            f'persistence_location {node.folder}/\n'
            + (source / 'mosquitto.conf.example').read_text(encoding='utf-8')
            + head
        )
        bridge = rest[rest.index('connection b') :].split('\n\n')[0]
        persist = Path(os.environ['MOSQUITTO_PLUGINS']) / 'mosquitto_persist_sqlite.so'
        for pattern, line in (
            ('global_plugin .*', f'global_plugin {os.environ["TEST_PLUGIN"]}'),
            ('plugin /.*', f'plugin {persist}'),
            ('#plugin_opt_cluster .*', f'plugin_opt_cluster {node.name}'),
            ('listener .*', f'listener {node.port} 127.0.0.1'),
        ):
            head, n = re.subn(f'^{pattern}$', line, head, flags=re.MULTILINE)
            assert n == 1, pattern
        for other in NAMES.replace(node.name, ''):
            head += (
                re.sub(
                    '^address .*', f'address 127.0.0.1:{self.lines[node.name, other].port}', bridge, flags=re.MULTILINE
                )
                .replace('connection b', f'connection {other}')
                .replace('cluster.b', f'cluster.{other}')
                .replace('node.a', f'node.{node.name}')
                + '\n'
            )
        node.folder.mkdir()
        (node.folder / 'mosquitto.conf').write_text(
            f'user {pwd.getpwuid(os.getuid()).pw_name}\nlog_type all\n{head}', encoding='utf-8'
        )

    async def start(self) -> None:
        for node in self.nodes.values():
            self.configure(node)
            await node.start()
        for line in self.lines.values():
            await line.start()
        for reader in self.readers:
            await reader.start()

    async def close(self) -> None:
        for reader in self.readers:
            await reader.end()
        for node in self.nodes.values():
            await node.end(signal.SIGTERM)


# ---- faults: each is over when it returns ----


async def outage(choose: random.Random, least_s: float, most_s: float) -> None:
    """How long something is away is the fault itself: there is no event to wait for."""
    await asyncio.sleep(choose.uniform(least_s, most_s))


async def end_node(cluster: Cluster, choose: random.Random, how: signal.Signals) -> str:
    node = cluster.nodes[choose.choice(NAMES)]
    await node.end(how)
    if how == signal.SIGKILL:
        for reader in cluster.readers:
            reader.excused |= {text for origin, text in node.last.items() if node.name in (origin, reader.node.name)}
    await outage(choose, 0, 8)
    await node.start()
    return node.name


async def kill_node(cluster: Cluster, choose: random.Random) -> str:
    return await end_node(cluster, choose, signal.SIGKILL)


async def stop_node(cluster: Cluster, choose: random.Random) -> str:
    return await end_node(cluster, choose, signal.SIGTERM)


async def reload_node(cluster: Cluster, choose: random.Random) -> str:
    node = cluster.nodes[choose.choice(NAMES)]
    assert node.process is not None
    node.process.send_signal(signal.SIGHUP)
    return node.name


async def cut_line(cluster: Cluster, choose: random.Random) -> str:
    names, line = choose.choice(sorted(cluster.lines.items(), key=lambda item: item[0]))
    line.is_cut = True
    line.drop()
    await outage(choose, 1, 12)
    line.is_cut = False
    return '-'.join(names)


async def silence_line(cluster: Cluster, choose: random.Random) -> str:
    names, line = choose.choice(sorted(cluster.lines.items(), key=lambda item: item[0]))
    line.is_open.clear()
    await outage(choose, 1, 12)
    line.is_open.set()
    return '-'.join(names)


async def drop_line(cluster: Cluster, choose: random.Random) -> str:
    names, line = choose.choice(sorted(cluster.lines.items(), key=lambda item: item[0]))
    line.drop()
    return '-'.join(names)


async def leave(cluster: Cluster, choose: random.Random) -> str:
    reader = choose.choice(cluster.readers)
    await reader.end()
    await outage(choose, 0, 5)
    await reader.start()
    return reader.node.name


FAULTS: list[Callable] = [kill_node, stop_node, reload_node, cut_line, silence_line, drop_line, leave]


async def await_everybody(cluster: Cluster) -> None:
    """Return when all lines work: each reader has heard each publisher."""
    for reader in cluster.readers:
        while {text[0] for text in reader.got} != set(NAMES):
            reader.news.clear()
            await asyncio.wait_for(reader.news.wait(), QUIET_S)
    for publisher in cluster.publishers:
        publisher.acknowledged.clear()


async def await_rest(readers: list[Reader], expected: set[str]) -> None:
    """Return when everybody has everything, or when nothing new comes any more."""
    for reader in readers:
        while expected - reader.excused - reader.got.keys():
            reader.news.clear()
            try:
                await asyncio.wait_for(reader.news.wait(), QUIET_S)
            except asyncio.TimeoutError:
                break


async def run(folder: Path, seed: int, seconds: float) -> bool:
    choose = random.Random(seed)
    cluster = Cluster(folder)
    faults: Counter[str] = Counter()
    try:
        await cluster.start()
        traffic = [asyncio.create_task(publisher.run()) for publisher in cluster.publishers]
        await await_everybody(cluster)
        end = asyncio.get_running_loop().time() + seconds
        while asyncio.get_running_loop().time() < end:
            await asyncio.sleep(choose.uniform(1, 6))  # traffic without a fault
            fault = choose.choice(FAULTS)
            where = await fault(cluster, choose)
            faults[fault.__name__] += 1
            print(f'# {fault.__name__} {where}', flush=True)
        for publisher in cluster.publishers:
            publisher.is_done = True
        await asyncio.wait_for(asyncio.gather(*traffic), QUIET_S)
        acknowledged = set().union(*(publisher.acknowledged for publisher in cluster.publishers))
        await await_rest(cluster.readers, acknowledged)
    finally:
        await cluster.close()
    print(
        f'# seed {seed}, {seconds:g} s: {len(acknowledged)} messages acknowledged, {faults.total()} faults: {dict(sorted(faults.items()))}'
    )
    lost = 0
    for reader in cluster.readers:
        missing = acknowledged - reader.excused - reader.got.keys()
        lost += len(missing)
        doubled = sum(reader.got.values()) - len(reader.got)
        unsaved = acknowledged & reader.excused - reader.got.keys()
        print(
            f'# reader {reader.node.name}: {len(missing)} lost, {len(unsaved)} more of the {len(reader.excused)} last messages of killed nodes,',
            f'{doubled} doubled',
            *sorted(missing)[:20],
        )
    return len(acknowledged) > 0 and lost == 0


def main() -> None:
    if not IS_LONG:
        print('skipped: runs only with TEST_LONG=1')
        sys.exit(77)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        good = asyncio.run(run(Path(folder), SEED, float(os.environ.get('TEST_SECONDS', '60'))))
    sys.exit(None if good else 'acknowledged messages were lost')


if __name__ == '__main__':
    main()
