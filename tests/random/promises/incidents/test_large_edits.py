# SPDX-License-Identifier: BSD-3-Clause
"""Random histories that kill the broker during edits of many incidents. In the end, the pager must have none open.

The state file takes 8 MB in a second, and the clocks stand still. So with large payloads the file falls behind in the
middle of an edit, and stays there until the kill. With assertions, the journal also checks each line that it forgets.
"""

import json
from random import Random

import mqtt
import pytest
from plugin_broker import CONTROL, PluginBroker
from seed import IS_LONG, SEED

N_DEVICES, PADDING, N_KILLS = 150, 'x' * 12_000, 4
FORMS = ['suffix', 'prefix', 'prefix beside another', 'default filter']
ALARMS = ['becomes&resolve&.t>10', 'becomes&resolve&.t>20', 'becomes&resolve&.u>10']
WITHOUT_ALARMS = ['.t>99', 'changed&.t>99']


class Site(PluginBroker):
    def __init__(self, form, store):
        self.form, self.filter, self.open_ids = form, ALARMS[0], set()
        super().__init__(CONTROL, config=self.settings(), store=store)
        self.connect()
        self.save()

    def settings(self):
        entries = [{'name': 'hot', 'topic': 't/+', 'filter': self.filter}]
        return {'subscriptions': entries if self.form == 'default filter' and self.filter else []}

    def text(self):
        return {'suffix': f't/%2B?{self.filter}', 'default filter': 't/+'}.get(self.form, f'?{self.filter}/t/+')

    def connect(self):
        neighbours = ['?becomes&.leak=true/t/+'] * (self.form == 'prefix beside another')
        self.pager = self.add_client('pager', self.text(), *neighbours, window=20)

    def edit(self, new_filter):
        old_text, self.filter = self.text(), new_filter
        if self.form == 'default filter':
            self.write_config(self.settings())
            self.reload_files()
            return
        self.pager.subscribe(self.text(), 1)
        if self.form != 'suffix' and self.text() != old_text:
            self.pager.unsubscribe(old_text)

    def report(self, values, padding=PADDING):
        payloads = {device: json.dumps({'t': t, 'u': t, 'pad': padding}).encode() for device, t in values.items()}
        self.publisher.ping(b''.join(mqtt.publication(f't/{n}', payload, qos=1) for n, payload in payloads.items()))

    def read(self):
        """Returns whether anything has arrived."""
        self.settle(4)
        messages = self.pager.messages()
        for labels in (message.properties for message in messages):
            if labels.get(b'alarm_state') == b'firing':
                self.open_ids.add(labels[b'alarm_id'])
            elif labels.get(b'alarm_state') == b'resolved':
                self.open_ids.discard(labels[b'alarm_id'])
        return bool(messages)

    def catch_up(self):
        """A copy waits up to 5 seconds for its line."""
        self.wait(6)
        while self.read():
            self.wait(6)


def random_step(site, random):
    step = random.choice(['edit', 'edit', 'report', 'report', 'read'])
    if step == 'edit':
        others = WITHOUT_ALARMS + [None] * (site.form == 'default filter')
        site.edit(random.choice(others if random.random() < 0.2 else ALARMS))
    elif step == 'report':
        site.report({n: random.choice([0, 15, 25]) for n in random.sample(range(N_DEVICES), N_DEVICES // 2)})
    else:
        site.read()


@pytest.mark.history
@pytest.mark.parametrize('seed', range(SEED, SEED + (200 if IS_LONG else 4)))
def test_every_incident_ends(seed):
    random = Random(f'large edits {seed}')
    site = Site(FORMS[seed % len(FORMS)], random.choice(['mosquitto.db', 'sqlite']))
    for _ in range(N_KILLS):
        site.edit(ALARMS[0])
        site.connect()
        site.report({n: random.choice([15, 25]) for n in range(N_DEVICES)})
        site.catch_up()
        site.save()
        for _ in range(random.randint(2, 6)):
            random_step(site, random)
        site.restart(crashes=True)
        site.connect()
    site.edit(ALARMS[0])
    site.connect()
    for value, n_open in (25, N_DEVICES), (0, 0):
        site.report(dict.fromkeys(range(N_DEVICES), value), padding='')
        site.catch_up()
        assert (len(site.open_ids), site.control('listAlarms')['totalCount']) == (n_open, n_open)
