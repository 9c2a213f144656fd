# SPDX-License-Identifier: BSD-3-Clause
"""The network between clients and a broker, which can fail in the middle of a packet.

relay = Relay(broker.address)  # clients connect to relay.port
relay.cut_after(100)
publish_more_than_100_bytes()
relay.await_cut()
"""

import contextlib
import select
import socket
import threading

from cases import to_close
from connection import PATIENCE_S, open_socket


class Relay:
    def __init__(self, address: str | int) -> None:
        """`address` is the broker's Unix socket, or its port on loopback. The broker may restart."""
        self.address = address
        self.listener = socket.create_server(('127.0.0.1', 0))
        self.port: int = self.listener.getsockname()[1]
        self.bytes_left: dict[bool, int] = {}  # until the cut, by whether they go to the broker
        self.has_cut = threading.Event()
        to_close.append(lambda: self.listener.shutdown(socket.SHUT_RDWR))
        threading.Thread(target=self.accept, daemon=True).start()

    def cut_after(self, n_bytes: int, to_broker: bool = False) -> None:
        """Let so many more bytes pass in this direction, and cut the connection that sends the next. This happens once."""
        self.has_cut.clear()
        self.bytes_left = {to_broker: n_bytes}

    def await_cut(self) -> None:
        assert self.has_cut.wait(PATIENCE_S), 'too few bytes have come for the cut'

    def accept(self) -> None:
        with self.listener, contextlib.suppress(OSError):  # the case has ended
            while True:
                threading.Thread(target=self.serve, args=[self.listener.accept()[0]], daemon=True).start()

    def serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, open_socket(self.address) as broker:
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
            while True:
                for source in select.select([client, broker], [], [])[0]:
                    if not self.carry(source, broker if source is client else client, source is client):
                        return

    def carry(self, source: socket.socket, target: socket.socket, to_broker: bool) -> bool:
        """Returns whether the connection goes on."""
        data = source.recv(1 << 16)
        bytes_left = self.bytes_left
        if to_broker in bytes_left:
            if len(data) > bytes_left[to_broker]:
                target.sendall(data[: bytes_left.pop(to_broker)])
                self.has_cut.set()
                return False
            bytes_left[to_broker] -= len(data)
        target.sendall(data)
        return bool(data)
