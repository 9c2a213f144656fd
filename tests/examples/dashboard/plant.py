# SPDX-License-Identifier: BSD-3-Clause
"""The broker of examples/dashboard/README.md with the lines for untrusted subscribers, its devices, and tabs without a browser."""

import itertools
import json
import os
import re
import select
import shutil
import signal
import socket
import subprocess
from pathlib import Path

import manual
import mqtt
import pytest
from cases import skip_without, to_close
from connection import PATIENCE_S
from production import PASSWORD, PLAIN, Site, arrived
from stage import ROOT, new_port

EXAMPLE = ROOT / 'examples/dashboard'
MODULES = ROOT / '.deps/mqttjs/node_modules'
TOPIC = 'plant/+/state'
ALL_RIGHTS = 'user dashboard\ntopic read #\nuser device\ntopic write #\n'

skip_without('node', 'patch')
if not MODULES.exists():
    pytest.skip('scripts/setup installs MQTT.js where node and npm are', allow_module_level=True)


class Plant(Site):
    """`page` is the user's copy of the example."""

    def __init__(self, acl=manual.example('dashboard-acl')):
        self.port, self.page_port = new_port(), new_port()
        self.origin = f'http://127.0.0.1:{self.page_port}'
        listener = self.with_own_ports(manual.example('dashboard-listener'))
        super().__init__(manual.example('untrusted-subscribers'), f'{PLAIN}set_tcp_nodelay true\n{listener}')
        self.add_rights(acl)
        self.run('for user in dashboard device; do mosquitto_passwd /etc/mosquitto/passwords $user; done')
        self.restart()
        self.page = shutil.copytree(EXAMPLE, self.folder / 'dashboard')

    def with_own_ports(self, text):
        ports = {'9002': self.port, '8090': self.page_port}
        return re.sub('|'.join(ports), lambda port: str(ports[port[0]]), text)

    def edit(self, name, old, new):
        text = (self.page / name).read_text()
        assert text.count(old) == 1, old
        (self.page / name).write_text(text.replace(old, new))

    def publish(self, states, retain=True, properties=()):
        """`states` has the payloads by topic."""
        packets = [mqtt.publication(topic, encode(payload), properties, retain) for topic, payload in states.items()]
        self.connect('device', expiry_s=0).ping(b''.join(packets))

    def follow_rows(self):
        output = self.run('cd dashboard; patch < follow.patch')
        assert b'Hunk' not in output, 'follow.patch no longer fits the example exactly'

    def switch(self, enabled):
        self.settings.write_text(json.dumps({'enabled': enabled}))
        self.reload()

    def save(self):
        client = self.connect('monitor', expiry_s=0)
        self.broker.process.send_signal(signal.SIGUSR1)
        arrived(client)

    def crash(self):
        self.broker.kill()
        self.start()

    def retained(self):
        """The payloads by topic, as a client without a filter gets them."""
        client = self.connect('dashboard', expiry_s=0)
        client.subscribe(TOPIC)
        return {message.topic: message.payload for message in arrived(client)}


class Device:
    def __init__(self, plant, name, will=b''):
        self.topic = TOPIC.replace('+', name)
        self.client = plant.connect(
            'device', name, expiry_s=0, will=(self.topic, encode(will), 1, 0), retains_will=True, clean_start=True
        )

    def publish(self, payload, retain=True, qos=0):
        self.client.ping(mqtt.publication(self.topic, encode(payload), retain=retain, qos=qos))

    def die(self):
        """Returns when the broker has published the will."""
        self.client.socket.shutdown(socket.SHUT_WR)
        while self.client.socket.recv(1 << 16):
            pass


def encode(payload):
    return payload if isinstance(payload, bytes) else json.dumps(payload, ensure_ascii=False).encode()


class Tabs:
    """The process of tabs.js, which runs the plant's copy of dashboard.js."""

    def __init__(self, plant, port=None, origin=None):
        """`port` is that of a relay, and `origin` the address of another copy of the page."""
        self.numbers = itertools.count()
        place = str(port or plant.port), origin or plant.origin
        self.process = subprocess.Popen(
            ['node', Path(__file__).with_name('tabs.js'), plant.page / 'dashboard.js', *place],
            env=os.environ | {'NODE_PATH': str(MODULES)},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        to_close.extend([self.process.communicate, self.process.kill])

    def ask(self, *command):
        print(json.dumps(command), file=self.process.stdin, flush=True)
        if not select.select([self.process.stdout], [], [], PATIENCE_S)[0]:
            raise TimeoutError(f'no answer to {command}')
        return json.loads(self.process.stdout.readline())

    def open(self, wheres, **options):
        tab = Tab(self, next(self.numbers))
        tab.ask('open', {'topic': TOPIC, 'username': 'dashboard', 'password': PASSWORD, **options})
        for widget, where in wheres.items():
            tab.select(widget, where)
        return tab


class Tab:
    def __init__(self, tabs, number):
        self.tabs, self.number = tabs, number
        self.wheres = {}  # by widget

    def ask(self, command, *values):
        return self.tabs.ask(command, self.number, *values)

    def select(self, widget, where):
        """None removes the widget."""
        self.wheres[widget] = where
        if where is None:
            del self.wheres[widget]
        self.ask('select', widget, where)

    def look(self):
        return self.ask('look')

    def tables(self):
        seen = self.look()
        if seen['status'] != 'Live':
            raise ConnectionError(f'the tab says: {seen["status"]}')
        return seen['tables']
