# SPDX-License-Identifier: BSD-3-Clause
"""Under dynamic security, the commands of docs/reference/access-control.md cut off a client that loses its role while offline."""

import json
import os
import shlex
import subprocess

import manual
import pytest
from plugin_broker import PluginBroker
from production import PATH

PASSWORD = 'PASSWORD'
SUBSCRIPTIONS = ['orders/new', 'orders/new?.a>5', '?.a>5/orders/new', '$share/{}/orders/new?.a>5']
ORDER = b'{"a":9}'


def run(command):
    subprocess.run(command, shell=True, env=os.environ | {'PATH': PATH}, check=True, stdout=subprocess.DEVNULL)


class Site(PluginBroker):
    """The users `kept` and `revoked` have the role `app`, which may subscribe. The publisher is anonymous."""

    def __init__(self, folder):
        path = folder / 'permissions.json'
        run(f'mosquitto_ctrl dynsec init {shlex.quote(str(path))} admin {PASSWORD}')
        settings = json.loads(path.read_text())
        settings['defaultACLAccess']['publishClientSend'] = True
        acls = [{'acltype': 'subscribePattern', 'topic': topic, 'allow': True} for topic in ('#', '$share/#')]
        settings['roles'].append({'rolename': 'app', 'acls': acls})
        admin = settings['clients'][0]
        settings['clients'] += [admin | {'username': n, 'roles': [{'rolename': 'app'}]} for n in ('kept', 'revoked')]
        path.write_text(json.dumps(settings))
        lines = f'global_plugin {{plugins}}/mosquitto_dynamic_security.so\nplugin_opt_config_file {path}'
        super().__init__(lines, user='')

    def administer(self, commands):
        run(commands.replace('mosquitto_ctrl', f'mosquitto_ctrl --unix {self.address}'))

    def connect(self, user, number, *subscriptions):
        return self.add_client(f'{user}{number}', *subscriptions, user=user, password=PASSWORD)


@pytest.mark.parametrize('is_revoked_first', [False, True])
def test_a_revoked_client_gets_neither_its_queue_nor_new_messages(tmp_path, is_revoked_first):
    site = Site(tmp_path)
    for user in 'kept', 'revoked':
        for number, text in enumerate(SUBSCRIPTIONS):
            site.connect(user, number, text.format(user)).leave()
    site.publisher.publish('orders/new', ORDER, qos=1)

    remedy = manual.example('access-revocation')
    revocation = f'mosquitto_ctrl -u admin -P {PASSWORD} dynsec removeClientRole revoked app'
    for commands in (revocation, remedy) if is_revoked_first else (remedy, revocation):
        site.administer(commands)

    for user, expected in ('kept', [ORDER, ORDER]), ('revoked', []):
        clients = [site.connect(user, number) for number in range(len(SUBSCRIPTIONS))]
        site.publisher.publish('orders/new', ORDER, qos=1)
        assert all(client.is_resumed for client in clients)
        assert [[message.payload for message in client.messages()] for client in clients] == [expected] * len(clients)
