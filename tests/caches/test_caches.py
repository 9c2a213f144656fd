# SPDX-License-Identifier: BSD-3-Clause
"""The same random history must give the same deliveries with and without the plugin's caches."""

import contextlib
import json
import os
import random
import signal

import mqtt
import pytest
from connection import Connection
from process import Broker
from proto_wire import compiled
from steps import CLIENTS, MAX_PAYLOAD_BYTES, History

IS_LONG = bool(os.environ.get('TEST_LONG'))
SEED = int(os.environ.get('TEST_SEED', random.randrange(10**9) if IS_LONG else 1))
N_HISTORIES, N_STEPS = 300 if IS_LONG else 16, 250
SETTINGS = f'''
plugin_opt_config_file {{folder}}/config.json
plugin_opt_retained filter
plugin_opt_max_payload_bytes {MAX_PAYLOAD_BYTES}
plugin_opt_notes messages
plugin {os.environ['TEST_PLUGINS_DIR']}/test_command.so
'''


class Site:
    """A broker and its clients. The methods after `play` are the steps of a history."""

    def __init__(self, plugin):
        self.broker = Broker(f'global_plugin {plugin}' + SETTINGS, 'mosquitto.db')
        self.broker.write('acl', 'pattern readwrite #\npattern write $CONTROL/#\n')
        self.device = None
        self.clients = {}

    def close(self):
        self.broker.close()

    def connect(self, name):
        return Connection(self.broker.address, name, name, window=1000)

    def start(self, names):
        self.broker.start()
        self.device = self.connect('device')
        self.device.subscribe('t/#')  # kick_in_delivery counts its messages
        self.clients = {name: self.connect(name) for name in names}

    def command(self, text):
        self.device.ping(mqtt.publication('$CONTROL/test/v1', text.encode()))

    def received(self, name):
        """The plugin disconnects a client if rules have denied a part of its queue, so it may have to return."""
        messages = []
        for is_last_try in False, False, True:
            try:
                self.clients[name].ping()
                self.clients[name].ping()
                messages += self.clients[name].take(set())
                self.clients[name].ping()
                break
            except ConnectionError:
                if is_last_try:
                    raise
                self.clients[name] = self.connect(name)
        return sorted((m.topic, m.payload, m.retain, m.qos) for m in messages)

    def play(self, step):
        """Returns what each connected client has received."""
        getattr(self, step[0])(*step[1:])
        for _ in range(4):
            self.device.ping()
        self.device.inbox.clear()
        return {name: self.received(name) for name in sorted(self.clients)}

    def configure(self, schema, config):
        (self.broker.folder / 'x.desc').write_bytes(compiled(schema))
        self.broker.write('config.json', json.dumps(config))
        if self.device is None:
            self.start(CLIENTS)
            return
        self.broker.unread_log.read()
        self.broker.process.send_signal(signal.SIGHUP)
        log = ''
        while 'in force:' not in log:
            self.device.ping()
            log += self.broker.unread_log.read()
        assert 'settings are unchanged' not in log

    def subscribe(self, name, text, options):
        if name in self.clients:
            self.clients[name].ask(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([text], options)), mqtt.SUBACK)

    def unsubscribe(self, name, text):
        if name in self.clients:
            self.clients[name].unsubscribe(text)

    def toggle(self, name):
        if name in self.clients:
            self.clients.pop(name).disconnect()
        else:
            self.clients[name] = self.connect(name)

    def wait(self, ms):
        self.broker.pass_time(ms)

    def publish(self, messages):
        self.device.ping(b''.join(mqtt.publication(*message) for message in messages))

    def kick(self, name, denied):
        self.command(f'kick {name} 0 {denied}')

    def kick_in_delivery(self, name, denied):
        """The plugin gets no event between this kick and the next copies."""
        self.command(f'deny {denied}')
        self.command(f'kick-at 1 {name} 0')

    def restart(self):
        for client in self.clients.values():
            client.disconnect()
        self.device.disconnect()
        self.broker.process.terminate()
        self.broker.await_exit()
        self.start(list(self.clients))


@pytest.mark.parametrize('seed', range(SEED, SEED + N_HISTORIES))
def test_caches_change_no_delivery(seed):
    n_copies = 0
    with (
        contextlib.closing(Site(os.environ['TEST_PLUGIN'])) as cached,
        contextlib.closing(Site(os.environ['TEST_WITHOUT_CACHES'])) as uncached,
    ):
        for number, step in enumerate(History(seed).steps(N_STEPS)):
            received = cached.play(step)
            assert received == uncached.play(step), f'step {number}: {step!r:.300}'
            n_copies += sum(map(len, received.values()))
    assert n_copies > 0
