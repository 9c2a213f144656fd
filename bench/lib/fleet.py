# SPDX-License-Identifier: BSD-3-Clause
"""A broker with a fleet of clients in one of several shapes, for events.py."""

import argparse
import base64
import hashlib
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from lib.probe import Counting, Probed
from lib.rig import (
    CONNACK,
    CONNECT,
    SUBACK,
    SUBSCRIBE,
    Client,
    Connection,
    broker_module,
    compact,
    connection,
    message,
    packet,
    session_expiry,
    subscription,
    text,
)

CLEAN, FOREVER = 0, 0xFFFFFFFF  # session expiry intervals
PASSWORD = 'secret'
BATCH = 50  # connections that wait for their answers together


@dataclass(frozen=True)
class Shape:
    description: str
    size: int  # N, in subscriptions
    client: Callable[[int], int]  # who has subscription i
    topic: Callable[[int], str]
    threshold: Callable[[int], int] = lambda i: i  # subscriptions with equal thresholds have equal filters
    has_tenants: bool = False

    def user(self, client: int) -> str:
        return f'user{client if self.has_tenants else client % 4}'


SHAPES = {
    'one-topic': Shape('clients on one topic filter', 1000, lambda i: i, lambda i: 't/all'),
    'own-topics': Shape(
        'clients with 40 topics of their own', 10000, lambda i: i // 40, lambda i: f't/{i // 40}/{i}', lambda i: i % 40
    ),
    'one-client': Shape('one client with all subscriptions', 2000, lambda i: 0, lambda i: f't/{i}'),
    'groups': Shape(
        'share groups of 8 clients, 10 for each client',
        2000,
        lambda i: i // 80 * 8 + i % 8,
        lambda i: f'$share/g/t/{i // 8}',
        lambda i: i // 8,
    ),
    'one-group': Shape('clients in one share group', 1000, lambda i: i, lambda i: '$share/g/t/all', lambda i: 0),
    'one-member': Shape('one client in all share groups', 2000, lambda i: 0, lambda i: f'$share/g/t/{i}'),
    'tenants': Shape(
        'a share group that a rule divides into one for each client',
        500,
        lambda i: i,
        lambda i: '$share/g/t/+',
        lambda i: 0,
        has_tenants=True,
    ),
}


@dataclass(frozen=True)
class Setup:
    shape: str
    n: int
    has_plugin: bool = True
    has_options: bool = False


def hundreds(topics: Sequence[str]) -> list[Sequence[str]]:
    """The broker limits the size of a packet."""
    return [topics[i : i + 100] for i in range(0, len(topics), 100)]


class Device(Client):
    """Sends its CONNECT and SUBSCRIBEs without waiting. `finish` reads the answers."""

    def __init__(
        self, port: int, name: str, user: str, expiry_s: int, topics: Sequence[str], has_will: bool = False
    ) -> None:
        Connection.__init__(self, port)
        will = (f'status/{name}', compact({'state': 'lost'}), 0, ()) if has_will else None
        body = bytearray(connection(name, user, expiry_s == CLEAN, session_expiry(expiry_s), will) + text(PASSWORD))
        body[7] |= 0x40  # the Password Flag
        self.requests = [packet(SUBSCRIBE, subscription(part)) for part in hundreds(topics)]
        self.socket.sendall(packet(CONNECT, bytes(body)) + b''.join(self.requests))

    def finish(self) -> None:
        assert self.receive(CONNACK)[1] == 0, 'connection refused'
        for _ in self.requests:
            assert not any(self.receive(SUBACK)[3:]), 'subscription refused'


def dynamic_security(users: set[str]) -> object:
    """The users have the role "fleet"."""
    salt = bytes(12)
    digest = hashlib.pbkdf2_hmac('sha512', PASSWORD.encode(), salt, 1)
    secret: dict[str, object] = {
        'password': base64.b64encode(digest).decode(),
        'salt': base64.b64encode(salt).decode(),
        'iterations': 1,
    }
    roles = {'operator': 'admin', **dict.fromkeys(users, 'fleet')}
    return {
        'defaultACLAccess': dict.fromkeys(
            ['publishClientSend', 'publishClientReceive', 'subscribe', 'unsubscribe'], True
        ),
        'clients': [dict(secret, username=user, roles=[{'rolename': role}]) for user, role in roles.items()],
        'roles': [
            {'rolename': 'fleet', 'acls': []},
            {'rolename': 'admin', 'acls': [{'acltype': 'publishClientSend', 'topic': '$CONTROL/#', 'allow': True}]},
        ],
    }


class Fleet(Probed):
    """Without the plugin, the subscriptions have no filters. With `has_defaults`, those that are not shared get a default filter."""

    def __init__(
        self,
        stack: ExitStack,
        arguments: argparse.Namespace,
        setup: Setup,
        has_defaults: bool,
        has_roles: bool,
        saves_groups: bool,
    ) -> None:
        self.setup, self.shape, self.has_defaults = setup, SHAPES[setup.shape], has_defaults
        self.has_roles = has_roles
        self.has_sqlite = saves_groups and self.shape.topic(0).startswith('$share/')  # mosquitto.db lacks them
        self.devices: dict[int, Device] = {}
        self.topics: dict[int, list[str]] = {}  # by client
        for i in range(setup.n):
            self.topics.setdefault(self.shape.client(i), []).append(self.entry(i))
        limits = (
            ['plugin_opt_max_filters_per_client 0', 'plugin_opt_max_operators_per_client 0'] if setup.has_plugin else []
        )
        super().__init__(stack, arguments, setup.has_plugin, self.config(0) if setup.has_plugin else None, limits)
        stack.callback(self.close_devices)

    def write_config(self, lines: Sequence[str]) -> Path:
        if self.has_sqlite:
            lines = [*lines, f"global_plugin {broker_module('persist_sqlite')}", 'plugin_opt_sync off']
        else:
            lines = [*lines, 'persistence true']
        if self.has_roles:
            (self.folder / 'roles.json').write_bytes(compact(dynamic_security(set(map(self.shape.user, self.topics)))))
            lines = [
                *lines,
                f"global_plugin {broker_module('dynamic_security')}",
                f'plugin_opt_config_file {self.folder}/roles.json',
            ]
        return super().write_config(lines)

    def expression(self, threshold: int) -> str:
        options = (
            ['&every:1h', '&silent:1h'][(threshold + self.shape.has_tenants) % 2] if self.setup.has_options else ''
        )
        return f'.level>{threshold}{options}'

    def entry(self, i: int) -> str:
        topic = self.shape.topic(i)
        if not self.setup.has_plugin or (self.has_defaults and not topic.startswith('$share/')):
            return topic
        return topic.replace('+', '%2B') + '?' + self.expression(self.shape.threshold(i))

    def config(self, version: int) -> object:
        """Version 1 has other default filters, and a rule that divides share groups by user."""
        rules = [{'name': 'tenant', 'topic': 't/#', 'read': '.tenant = $username'}] * self.shape.has_tenants
        rules += [{'name': 'user', 'topic': 't/#', 'read': '.user = $username'}] * version
        defaults = [
            {'name': 'fleet', 'topic': 't/#', 'filter': self.expression(2 * version)},
            {'name': 'slow', 'topic': 'slow', 'filter': f'every:{1 + version}h'},
        ]
        return {'rules': rules, 'subscriptions': defaults * self.has_defaults}

    def connect(self, name: str, topics: Sequence[str] = (), persistent: bool = False) -> Client:
        """A client beside the fleet."""
        client = Device(self.port, name, 'operator', FOREVER if persistent else CLEAN, topics)
        self.stack.callback(client.close)
        client.finish()
        return client

    def join(self, numbers: Sequence[int], expiry_s: int, subscribes: bool = True, has_wills: bool = False) -> None:
        """Connect these clients. A new connection takes over from an old one."""
        for first in range(0, len(numbers), BATCH):
            batch = {
                i: Device(
                    self.port, f'c{i}', self.shape.user(i), expiry_s, self.topics[i] if subscribes else (), has_wills
                )
                for i in numbers[first : first + BATCH]
            }
            for i, device in batch.items():
                device.finish()
                if i in self.devices:
                    self.devices[i].close()
            self.devices.update(batch)
            self.ping()

    def populate(self, expiry_s: int, has_wills: bool = False) -> None:
        """Connect all clients. Then each filter gets a message, and one with options has a deferred message or a watchdog."""
        self.join(list(self.topics), expiry_s, has_wills=has_wills)
        if self.setup.has_plugin:
            self.publish(self.readings(self.setup.n, level=10**9) * (1 + self.setup.has_options))
        self.ping()

    def readings(self, n: int, level: int) -> list[bytes]:
        """A message for each topic of the first `n` subscriptions."""
        users = {
            self.shape.topic(i).removeprefix('$share/g/').replace('+', str(i)): self.shape.user(self.shape.client(i))
            for i in range(n)
        }
        return [message(topic, {'level': level, 'tenant': user, 'user': user}) for topic, user in users.items()]

    def close_devices(self) -> None:
        while self.devices:
            self.devices.popitem()[1].close()


class CountedFleet(Fleet, Counting):
    pass
