# SPDX-License-Identifier: BSD-3-Clause
"""The broker of docs/guide/operations.md, set up from that page's text. A folder stands for /, the listener is a Unix socket,
and the test does what systemctl would."""

import getpass
import json
import os
import re
import shlex
import signal
import subprocess
from pathlib import Path

import manual
from cases import to_close
from connection import PATIENCE_S, Connection
from process import Broker

PASSWORD = 'PASSWORD'
SYS = '$SYS/broker/subscription-filter/'
PLUGIN = os.environ['TEST_PLUGIN']
PATH = f'{Path(os.environ["MOSQUITTO"]).parents[1]}/bin:{Path(PLUGIN).parents[1]}/cli:{os.environ["PATH"]}'
PLAIN, RECOMMENDED = manual.example('operations-configuration'), manual.recommended_configuration()
FOR_WORKERS = manual.workers_configuration()
SUBSCRIBE, PUBLISH = manual.examples('operations-try')
WATCH, FIGURES = manual.examples('operations-figures')
FILTER = shlex.split(SUBSCRIBE)[-1]
SWITCH_OFF, WAY_BACK = manual.examples('operations-switch')
ON, OFF = manual.code_spans(WAY_BACK)
SWITCH_ON = SWITCH_OFF.replace(OFF, ON)


def with_local_plugins(configuration, plugin=PLUGIN):
    lines = re.sub(r'/usr/\S+/mosquitto_subscription_filter.so', plugin, configuration)
    return re.sub(r'(?<=global_plugin )/usr/\S+(?=/mosquitto_\w+_file.so)', os.environ['MOSQUITTO_PLUGINS'], lines)


def without_access_control(configuration):
    return re.sub(r'(?m)^global_plugin .*_file.so\nplugin_opt_.*\n', '', configuration)


def without_our_plugin(configuration):
    return re.sub(r'(?m)^global_plugin .*subscription_filter.so\n(plugin_opt_.*\n)*', '', configuration)


class Site:
    def __init__(self, setting='', configuration=PLAIN, plugin=PLUGIN):
        self.broker = Broker('', 'mosquitto.db')
        self.folder = self.broker.folder
        self.etc, self.data = self.folder / 'etc/mosquitto', self.folder / 'var/lib/mosquitto'
        self.settings = self.data / 'subscription-filter-settings.json'
        for folder in self.etc, self.data, self.folder / 'root':
            folder.mkdir(parents=True)
        lines = with_local_plugins(self.localize(configuration), plugin)
        lines = lines.replace('listener 1883\n', f'listener 0 {self.broker.address}\n', 1)
        self.broker.configuration = lines.replace('\n\n', f'\n{setting}\n', 1) + 'log_dest stdout\nlog_dest stderr\n'
        self.add_rights(manual.example('operations-acl'))
        self.run(manual.example('operations-files').replace('systemctl restart', 'systemctl start'))
        to_close.append(self.broker.close)

    def localize(self, text):
        return re.sub('/etc/mosquitto|/var/lib/mosquitto|/root/(?=mosquitto)|(?<=-C )/', rf'{self.folder}\g<0>', text)

    def add_rights(self, lines):
        with open(self.etc / 'acl', 'a') as acl:
            acl.write(lines)

    def run(self, commands, address=''):
        """Returns what the commands print."""
        actions = {'start': self.start, 'stop': self.stop, 'restart': self.restart, 'reload': self.reload}
        output = b''
        for part in re.split(r'(?:sudo )?systemctl (\w+) mosquitto\n', commands):
            if part in actions:
                actions[part]()
            elif part:
                output += self.run_in_shell(part.rstrip().removesuffix('&&') + '\n', address)
        return output

    def start_shell(self, commands, address=''):
        address = address or f'--unix {self.broker.address}'
        script = self.localize(commands.replace('sudo ', '').replace(' -p 11883', ''))
        script = script.replace('chown mosquitto:', f'chown {getpass.getuser()}')
        script = script.replace('mosquitto_passwd', f"printf '{PASSWORD}\\n{PASSWORD}\\n' | mosquitto_passwd")
        script = re.sub('mosquitto_[ps]ub', rf'\g<0> {address}', script)
        return subprocess.Popen(
            ['sh', '-ec', script],
            cwd=self.folder,
            env=os.environ | {'PATH': PATH},
            stdout=subprocess.PIPE,
            start_new_session=True,
        )

    def run_in_shell(self, commands, address):
        with self.start_shell(commands, address) as shell:
            try:
                output, _ = shell.communicate(timeout=PATIENCE_S)
            except subprocess.TimeoutExpired:
                os.killpg(shell.pid, signal.SIGKILL)  # mosquitto_sub would reconnect for ever
                raise
        if shell.returncode != 0:
            raise subprocess.CalledProcessError(shell.returncode, shell.args, output)
        return output

    def connect(self, user, name='', **options):
        return Connection(self.broker.address, name or user, user, password=PASSWORD, **options)

    def subscriber(self, user='billing', subscription=FILTER):
        client = self.connect(user)
        client.subscribe(subscription, 1)
        return client

    def amounts(self, client):
        """Publish the two orders. Returns the amounts that the client gets."""
        self.run(PUBLISH)
        return [json.loads(message.payload)['amount'] for message in arrived(client)]

    def reload(self):
        client = self.connect('monitor', expiry_s=0)
        self.broker.process.send_signal(signal.SIGHUP)
        arrived(client)

    def start(self):
        self.broker.start()

    def restart(self):
        self.stop()
        self.start()

    def stop(self):
        client = self.connect('monitor', expiry_s=0)  # Mosquitto forgets a SIGTERM that directly follows its start
        self.broker.process.terminate()
        client.socket.close()  # wakes a broker that was about to sleep
        self.broker.await_exit()

    def troubles(self):
        """Those of the figures that call for an alert."""
        self.broker.pass_time(11_000)
        monitor = self.connect('monitor', expiry_s=0)
        monitor.subscribe(shlex.split(WATCH)[-1], 0)
        values = {message.topic: message.payload for message in arrived(monitor)}
        monitor.disconnect()
        names = re.findall(r'(?m)^\| `(.+?)`', FIGURES)
        return [name for name in names if values.get(SYS + name) != (b'1' if name == 'enabled' else b'0')]


def arrived(client):
    for _ in range(3):  # the broker handles its timers and signals between two packets
        client.ping()
    return client.take(set())
