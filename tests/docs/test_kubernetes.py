# SPDX-License-Identifier: BSD-3-Clause
"""The pod of docs/how-to/docker.md, without Kubernetes. A folder stands for /mosquitto, and has the Secret's files as the
kubelet lays them out: symbolic links into `..data`, which is itself a link that each update replaces."""

import os
import signal
import subprocess
from pathlib import Path

import manual
import mqtt
import pytest
from cases import to_close
from connection import Connection
from process import Broker
from production import FILTER, PASSWORD, PATH, arrived, with_local_plugins

yaml = pytest.importorskip('yaml', reason='not installed: python3-yaml')
SPEC = yaml.safe_load(manual.example('kubernetes-pod'))
[CONTAINER] = SPEC['containers']
MOUNTS = {mount['name']: Path(mount['mountPath']).name for mount in CONTAINER['volumeMounts']}
SECRET_MODE = SPEC['volumes'][0]['secret']['defaultMode']


class Pod:
    def __init__(self):
        self.broker = Broker('', 'mosquitto.db')
        folder = self.broker.folder
        self.config, self.data = folder / MOUNTS['config'], folder / MOUNTS['data']
        self.config.mkdir()
        self.data.mkdir()
        lines = manual.example('install-image-conf') + manual.example('docker-production')
        lines = lines.replace('/data/passwords', '/config/passwords') + manual.recommended_lines()
        lines += f'persistence_location /mosquitto/data/\nlistener 0 {self.broker.address}\nlog_dest stdout\n'
        lines = with_local_plugins(lines.replace(' /mosquitto/', f' {folder}/'))
        self.broker.configuration = f'include_dir {self.config}\n'
        self.secret = {
            'mosquitto.conf': lines,
            'settings.json': '{}',
            'acl': manual.example('operations-acl'),
            'passwords': self.hashed_passwords(),
        }
        self.n_updates = 0
        self.update()
        for name in self.secret:
            (self.config / name).symlink_to(f'..data/{name}')

    def hashed_passwords(self):
        self.broker.write('passwords', f'shop:{PASSWORD}\nbilling:{PASSWORD}\n')
        subprocess.run(
            ['mosquitto_passwd', '-U', 'passwords'], cwd=self.broker.folder, env=os.environ | {'PATH': PATH}, check=True
        )
        return (self.broker.folder / 'passwords').read_text()

    def update(self):
        self.n_updates += 1
        version = self.config / f'..{self.n_updates}'
        version.mkdir()
        for name, text in self.secret.items():
            (version / name).write_text(text)
            (version / name).chmod(SECRET_MODE)
        (self.config / '..new').symlink_to(version.name)
        (self.config / '..new').rename(self.config / '..data')

    def connect(self, user):
        return Connection(self.broker.address, user, user, password=PASSWORD)

    def amounts(self, client):
        shop = self.connect('shop')
        for amount in 20, 500:
            shop.ping(mqtt.publication('orders/new', b'{"amount":%d}' % amount, [], qos=1))
        return [message.payload for message in arrived(client)]


@pytest.fixture
def pod(monkeypatch):
    for variable in CONTAINER['env']:
        monkeypatch.setenv(variable['name'], variable['value'])
    pod = Pod()
    pod.broker.start()
    to_close.append(pod.broker.close)
    return pod


def test_a_filter_survives_a_new_pod_and_nothing_is_written_beside_the_configuration(pod):
    files = set(pod.config.rglob('*'))
    client = pod.connect('billing')
    client.subscribe(FILTER, 1)
    client.disconnect()
    pod.broker.process.stop()
    pod.broker.start()
    assert pod.amounts(pod.connect('billing')) == [b'{"amount":500}']
    assert set(pod.config.rglob('*')) == files
    assert {'mosquitto.db', 'subscription-filter.jsonl'} <= {file.name for file in pod.data.iterdir()}


def test_the_off_switch(pod):
    client = pod.connect('billing')
    client.subscribe(FILTER, 1)
    for enabled, n_orders in ('"bypass"', 2), ('true', 1):
        pod.secret['settings.json'] = f'{{"enabled": {enabled}}}'
        pod.update()
        pod.broker.process.send_signal(signal.SIGHUP)
        arrived(client)
        assert len(pod.amounts(client)) == n_orders


def test_the_broker_needs_the_variable():
    pod = Pod()
    assert not pod.broker.try_start()
    pod.broker.close()
