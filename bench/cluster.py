# SPDX-License-Identifier: BSD-3-Clause
"""What several brokers can carry beside one (examples/cluster/README.md).

    python3 bench/cluster.py MOSQUITTO PLUGIN [--smoke] [--json]

Each set-up gets the same messages and the same subscribers, spread evenly over its brokers. Measured is the CPU time of each broker's
process for each message that was published anywhere; the busiest broker limits the whole, so a set-up carries as many times more than
one broker as its busiest broker needs less time. Other processes do not count, and brokers on machines of their own would not disturb
each other's caches as they do here.
"""
import argparse
import contextlib
import json
import math
import select
import signal
import socket
import statistics
import sys
import time
from typing import Callable

from lib.rig import Client, System, packet, text

N_PUBLISHERS = 50  # at each broker; each sends one message of QoS 1 and waits for the answer
BRIDGE = """packet_buffer_size 1
connection {peer}
address 127.0.0.1:{port}
bridge_protocol_version mqttv50
notifications false
restart_timeout 1
"""
TO_NODE = """local_clientid cluster.{peer}
remote_clientid node.{name}
remote_username node.{name}
topic "%23?sql:cluster IS NULL" in 2
"""
TO_HUB = """remote_clientid edge-{name}
topic # both 2
"""


def publish(topic: str, payload: bytes) -> bytes:
    return packet(0x32, text(topic) + b"\0\1\0" + payload)


class Broker(System):
    def __init__(self, stack: contextlib.ExitStack, name: str) -> None:
        super().__init__(stack)
        self.name = name

    def run(self, mosquitto: str, lines: str) -> None:
        self.start([mosquitto, "-c", self.write_config([lines])])

    def connect(self, name: str, *topics: str) -> socket.socket:
        client = Client(self.port, name, persistent=False)
        self.stack.callback(client.close)
        client.subscribe(topics)
        return client.socket

    def open_clients(self, n_subscribers: int) -> None:
        self.publishers = [self.connect(f"publisher {i}") for i in range(N_PUBLISHERS)]
        self.end = self.connect("end", "end")
        self.readers = [self.connect(f"subscriber {i}", "t") for i in range(n_subscribers)]


def drain(sockets: list[socket.socket]) -> None:
    """Read away what has come to some sockets."""
    for client in select.select(sockets, [], [], 0.001)[0]:
        assert client.recv(1 << 20), "a broker has ended"


def publish_end(brokers: list[Broker], payload: Callable[[Broker], bytes]) -> None:
    for broker in brokers:
        broker.publishers[0].sendall(publish("end", payload(broker)))
    for broker in brokers:
        assert broker.publishers[0].recv(64)[0] == 0x40, "no PUBACK"


def send(brokers: list[Broker], n_messages: int) -> None:
    """Publish this many messages, spread over the brokers, and wait until all have arrived."""
    message = publish("t", b"0123456789abcdef0123456789abcdef")
    subscribers = [client for broker in brokers for client in broker.readers]
    for _ in range(0, n_messages, N_PUBLISHERS * len(brokers)):
        for broker in brokers:
            for client in broker.publishers:
                client.sendall(message)
        for broker in brokers:
            for client in broker.publishers:
                assert client.recv(64)[0] == 0x40, "no PUBACK"
        publish_end(brokers, lambda broker: b"END!")
        for broker in brokers:
            got = b""
            while got.count(b"END!") < len(brokers):
                drain(subscribers)
                if select.select([broker.end], [], [], 0)[0]:
                    new = broker.end.recv(65536)
                    assert new, "a broker has ended"
                    got += new


def await_bridges(brokers: list[Broker]) -> None:
    """Wait until a message from each broker reaches all others."""
    waiting = {(a.name, b.name) for a in brokers for b in brokers}
    while waiting:
        publish_end(brokers, lambda broker: f"<{broker.name}>".encode())
        time.sleep(0.1)
        for broker in brokers:
            while select.select([broker.end], [], [], 0)[0]:
                got = broker.end.recv(65536)
                waiting -= {(a.name, broker.name) for a in brokers if f"<{a.name}>".encode() in got}


def start(stack: contextlib.ExitStack, mosquitto: str, plugin: str, kind: str, n: int) -> tuple[list[Broker], list[Broker]]:
    """Returns the brokers that have clients, and all."""
    brokers = [Broker(stack, name) for name in "abcdef"[:n]]
    hub = [Broker(stack, "hub")] if kind == "star" else []
    for broker in hub:
        broker.run(mosquitto, "")
    for broker in brokers:
        peers = hub or [peer for peer in brokers if peer is not broker]
        lines = "" if hub or n == 1 else f"global_plugin {plugin}\nplugin_opt_state_file none\nplugin_opt_cluster {broker.name}\n"
        broker.run(mosquitto, lines + "".join((BRIDGE + (TO_HUB if hub else TO_NODE)).format(
            peer=peer.name, port=peer.port, name=broker.name) for peer in peers))
    return brokers, brokers + hub


def measure(arguments: argparse.Namespace, kind: str, n: int, deliveries: int) -> list[float]:
    """Nanoseconds of the busiest broker for each message: of several blocks."""
    with contextlib.ExitStack() as stack:
        brokers, everyone = start(stack, arguments.mosquitto, arguments.plugin, kind, n)
        for i, broker in enumerate(brokers):
            broker.open_clients(len(range(i, deliveries, n)))
        await_bridges(brokers)
        n_messages = 300 if arguments.smoke else 30000 // (deliveries + 15) // 300 * 300 + 300
        blocks = []
        for _ in range(2 if arguments.smoke else 5):
            before = [broker.cpu_us() for broker in everyone]
            send(brokers, n_messages)
            blocks.append(max(broker.cpu_us() - was for broker, was in zip(everyone, before)) * 1000 / n_messages)
    return blocks


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("mosquitto")
    parser.add_argument("plugin")
    parser.add_argument("--smoke", action="store_true")
    parser.add_argument("--json", action="store_true")
    arguments = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that the brokers are stopped
    setups = [("cluster", 1), ("cluster", 2)] if arguments.smoke else [
        ("cluster", 1), ("cluster", 2), ("cluster", 3), ("star", 2), ("star", 3)]
    rows = []
    for deliveries in [3] if arguments.smoke else [0, 3, 15, 60]:
        blocks: dict[tuple[str, int], list[float]] = {setup: [] for setup in setups}
        for _ in range(1 if arguments.smoke else 4):  # in turn, so that other work on the machine disturbs all of them
            for kind, n in setups:
                blocks[kind, n] += measure(arguments, kind, n, deliveries)
        for (kind, n), found in blocks.items():
            name = "one broker" if n == 1 else f"{kind} of {n}"
            name += f", {deliveries} deliveries"
            median = statistics.median(found)
            # a short run can measure 0, where the system counts CPU time in ticks
            ratio = min(blocks["cluster", 1]) / min(found) if min(found) > 0 else None
            rows.append({"name": name, "ns": median, "min": min(found), "max": max(found), "ratio": ratio})
            if not arguments.json:
                print(f"{name:32} {min(found):10.0f} {median:10.0f} {max(found):10.0f} ns  "
                      f"carries {ratio or math.nan:.2f}", flush=True)
    if arguments.json:
        print(json.dumps(rows))


if __name__ == "__main__":
    main()
