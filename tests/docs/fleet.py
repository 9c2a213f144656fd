# SPDX-License-Identifier: BSD-3-Clause
"""The examples of docs/how-to/fleet.md, and the broker of Production with that page's ACL."""

import re
import signal

import manual
import mqtt
from production import Site, arrived

CAMPAIGN = manual.example('fleet-campaign')
PUBLISH, CANCEL = manual.example('fleet-publish'), manual.example('fleet-cancel')
SYNC, FILTER = manual.example('fleet-subscriptions').splitlines()
ZONE = manual.example('fleet-properties').strip()
ZONE_AND_PERCENTAGE = manual.example('fleet-properties-sql').strip()
UP_TO_THE_AUDIENCE = FILTER[: FILTER.index('.models')]
ROWS = [manual.code_spans(row) for row in manual.example('fleet-audiences').splitlines()[2:]]
ALL_CONDITIONS = UP_TO_THE_AUDIENCE + ' AND '.join(condition for _, condition in ROWS)
CONTROL = '$CONTROL/subscription-filter/v1'


class Fleet(Site):
    def __init__(self, setting=''):
        super().__init__(setting)
        self.add_rights(manual.example('fleet-acl') + f'user monitor\ntopic readwrite {CONTROL}/#\n')
        for user in 'backend', 'acme':
            self.run(manual.example('access-login').replace('admin', user))
        self.reload()
        (self.folder / 'campaign.json').write_text(CAMPAIGN)

    def publish(self, topic, payload, properties=(), retain=True):
        backend = self.connect('backend', expiry_s=0)
        backend.ping(mqtt.publication(topic, payload.encode(), properties, retain, qos=1))
        backend.disconnect(0)

    def save(self):
        """Does what the page's systemctl command would."""
        [name] = re.findall(r'systemctl kill --signal=(\w+) mosquitto', manual.example('fleet-save'))
        monitor = self.connect('monitor', expiry_s=0)
        self.broker.process.send_signal(signal.Signals[name])
        arrived(monitor)

    def device(self, subscription=FILTER, options=0, name='d1'):
        device = self.connect('acme', name)
        device.subscribe(subscription, options)
        return device

    def wake(self, subscription=FILTER, options=0):
        """With a persistent session. Returns the messages that came before the device's own."""
        device = self.device(SYNC)
        device.subscribe(subscription, options)
        device.ping(mqtt.publication(SYNC, b'.'))
        *messages, last = arrived(device)
        assert last.topic == SYNC
        device.disconnect()
        return names(messages)


def names(messages):
    return [message.topic.split('/')[-1] + ('' if message.payload else ' deleted') for message in messages]
