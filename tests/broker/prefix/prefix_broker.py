# SPDX-License-Identifier: BSD-3-Clause
"""A broker whose messages are {"v":<number>}, and clients that say under which topics they have got them."""

import json
import signal

import mqtt
from connection import YEAR_S, Connection
from work_queue import CONTROL, WorkQueue

REFUSED = 0x87
NO_SUBSCRIPTION = 0x11


def value_of(message):
    payload = json.loads(message.payload)
    return payload.get('v', payload) if isinstance(payload, dict) else payload


def named(messages):
    return [(message.topic, value_of(message)) for message in messages]


class Client(Connection):
    def __init__(self, address, name='c', window=65535, **options):
        super().__init__(address, name, name, window, **options)

    def codes(self, *entries, options=1, identifier=0):
        """Subscribe with one packet."""
        request = mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription(entries, options, identifier))
        return list(self.ask(request, mqtt.SUBACK)[3:])

    def unacknowledged(self):
        self.ping()
        taken, self.inbox = self.inbox, []
        return taken

    def acknowledge(self, message):
        self.ping(mqtt.packet(mqtt.PUBACK, message.packet_id))

    def messages(self):
        """Take all that the broker has for this client."""
        taken = []
        self.ping()
        while self.inbox or self.releases:
            taken += self.take(set())
            self.ping()
        return taken

    def got(self):
        return sorted(named(self.messages()), key=repr)

    def leave(self):
        self.disconnect(YEAR_S)
        self.socket.close()


class PrefixBroker(WorkQueue):
    """`lines` follow those of the plugin. `config` is the content of its config_file."""

    def __init__(self, lines='', config=None, files=None, **options):
        self.files = {**(files or {}), **({} if config is None else {'rules.json': json.dumps(config)})}
        super().__init__(CONTROL + 'plugin_opt_retained filter\nplugin_opt_mqtt3 filter\n' + lines, **options)

    def use(self, plugin):
        while self.files:
            self.write(*self.files.popitem())
        super().use(plugin)

    def client(self, *entries, name='c', qos=1, address=None, **options):
        """A persistent session. Each entry has a Subscription Identifier, from 1."""
        client = Client(address or self.address, name, **options)
        self.workers.append(client)
        for identifier, entry in enumerate(entries, 1):
            client.subscribe(entry, qos, identifier)
        if client.is_resumed:
            self.settle()
        return client

    def send(self, topic, *values, **options):
        self.publish([{'v': value} for value in values], topic, **options)

    def retain(self, numbers, qos=1):
        """Publish each number on the topic s/<number>."""
        self.publisher.ping(b''.join(mqtt.publication(f's/{n}', b'{"v":%d}' % n, (), True, qos) for n in numbers))

    def crash(self):
        """Directly after a save."""
        self.save()
        self.restart(crashes=True)

    def reload_files(self):
        self.signal(signal.SIGHUP)

    def counter(self, name):
        return self.control('getStats')['messages'][name]

    def state_format(self):
        with open(self.folder / 'subscription-filter.jsonl') as file:
            return json.loads(file.readline())['subscription-filter']


def restricted(allowed, lines=''):
    """A broker on which clients may read only the topics with these numbers. The user ann may do everything."""
    rights = ''.join(f'pattern read s/{n}\n' for n in allowed) + 'user ann\ntopic #\ntopic $CONTROL/#\n'
    return PrefixBroker('acl_file {folder}/rights\n' + lines, files={'rights': rights})
