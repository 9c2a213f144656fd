# SPDX-License-Identifier: BSD-3-Clause
"""An edit keeps the timers and undelivered alarms that still apply: with topic?filter, with a default filter, in a share
group and with a prefix. test_filter_changes.py has what only a subscription that stays in place keeps."""

import json

import mqtt
import pytest
from plugin_broker import ALLOW_ALL, PluginBroker
from process import ACCESS_PLUGIN

FORMS = {
    'suffix': '{topic}/%2B?{text}',
    'default': '{topic}/+',
    'worker': '$share/g/{topic}/%2B?{text}',
    'workers': '$share/g/{topic}/%2B?{text}',
    'prefix': '?{text}/{topic}/+',
}
HOT, HOTTER = 'becomes&.t>30', 'becomes&.t>35'
DEVICES = [f't/{i}' for i in range(30)]


def group(text):
    return f'$share/g/t/%2B?{text}'


def prefix(text):
    return f'?{text}/t/+'


class Site(PluginBroker):
    def report(self, *topics, qos=0, retain=False, **fields):
        for topic in topics:
            self.publisher.publish(topic, json.dumps(fields).encode(), qos=qos, retain=retain)

    def take(self, *clients):
        taken = []
        self.settle()
        while more := [message for client in clients for message in client.messages()]:
            taken += more
            self.settle()
        return taken

    def devices(self, *clients):
        return [message.topic[message.topic.rindex('t/') :] for message in self.take(*clients)]


class Subscribers(Site):
    """Each topic has a subscriber of its own, or two workers."""

    def __init__(self, form, filters, **options):
        self.form, self.filters = form, filters
        super().__init__(config=self.defaults(), **options)
        self.connect()
        for topic, clients in self.clients.items():
            for client in clients:
                client.subscribe(self.entry(topic), 1)

    def defaults(self):
        entries = [{'name': topic, 'topic': f'{topic}/+', 'filter': text} for topic, text in self.filters.items()]
        return {'subscriptions': entries if self.form == 'default' else []}

    def entry(self, topic):
        return FORMS[self.form].format(topic=topic, text=self.filters[topic])

    def connect(self, **options):
        names = 'ab' if self.form == 'workers' else 'a'
        self.clients = {topic: [self.add_client(topic + name, **options) for name in names] for topic in self.filters}

    def edit(self, filters):
        old = {topic: self.entry(topic) for topic in filters}
        self.filters = filters
        if self.form == 'default':
            self.write_config(self.defaults())
            return self.reload_files()
        for topic, clients in self.clients.items():
            for client in clients:
                client.subscribe(self.entry(topic), 1)
                if self.form == 'prefix':
                    client.unsubscribe(old[topic])


# ---- all forms ----

WAIT, WATCH = 'becomes:20s&.t>30', 'silent:20s'
WARM, COLD = {'t': 40, 'id': 'a'}, {'t': 0, 'id': 'a'}

# The old filter, the new one from second 10 on, the reports by second, and the seconds at which alarms arrive.
# fmt: off
HISTORIES = [
    # A fault that is under way
    (WAIT, 'becomes:20s&.t>35', {0: WARM}, [20]),
    (WAIT, 'becomes:20s&.t>25', {0: WARM, 5: WARM, 15: WARM, 25: WARM}, [20]),
    (WAIT, 'becomes:30s&.t>30&.id=a', {0: WARM}, [30]),
    (WAIT, 'becomes:20s&get:.t&.t>30', {0: WARM, 25: WARM}, [20]),
    (WAIT, 'becomes:20s&per:.id&.t>35', {0: WARM}, [20]),
    (WAIT, 'becomes:20s&skip:first&.t>35', {0: WARM}, [20]),
    (WAIT, 'becomes:20s&.t>35', {0: WARM, 15: COLD}, []),
    ('becomes:20s&.e[*]=7', 'becomes:20s&.e[*]>5', {0: {'e': [7], 't': 0}, 15: {'t': 0}}, []),
    ('becomes:1h&.t>30', 'becomes:20s&.t>35', {0: WARM}, [30]),
    ('becomes:1h&.t>30', HOT, {0: WARM, 15: WARM}, [10]),
    ('becomes:20s&partial&.t>30&.on=1', 'becomes:30s&partial&.t>30&.on=1', {0: {'on': 1}, 5: WARM}, [35]),
    ('becomes:20s&partial&.t>30&.on=1', 'becomes:30s&partial&.t>30&.on=1',
     {0: {'on': 1}, 5: WARM, 15: {'on': 0}}, []),
    ('becomes:20s&partial&.t>30&.on=1', 'becomes:30s&partial&.t>30&.on=1',
     {0: {'on': 1}, 5: WARM, 40: COLD, 45: WARM}, [35, 75]),
    ('becomes:20s&per:.id&.t>30', WAIT, {0: WARM, 5: {'t': 40, 'id': 'b'}}, [20]),
    # A device that has died
    (WATCH, 'silent:20s&get:.t', {0: WARM}, [20]),
    (WATCH, 'silent:20s&.id!=spare', {0: WARM}, [20]),
    (WATCH, 'silent:20s&changed:.t', {0: WARM, 15: WARM}, [20]),
    (WATCH, 'silent:30s&per:.id', {0: WARM}, [30]),
    (WATCH, 'silent:20s&.t>1', {0: WARM, 15: WARM}, [35]),
    ('silent:1h', 'silent:20s&.t>1', {0: WARM}, [30]),
    ('silent:20s&per:.id&.t>1', 'silent:20s&per:.id&get:.t&.t>1', {0: WARM}, [20]),
    # The old filter may have ignored a sign of life
    ('silent:20s&.t>1', WATCH, {0: WARM, 5: COLD}, [30]),
    ('silent:20s&changed:.id', WATCH, {0: WARM, 5: COLD}, [30]),
    ('silent:20s&get:.t', WATCH, {0: WARM, 5: {}}, [30]),
    ('silent:20s&per:.id', WATCH, {0: WARM, 5: {'id': 'b'}}, [30]),
    # The message does not satisfy the new filter
    (WAIT, 'becomes:20s&.t>50', {0: WARM}, []),
    (WATCH, 'silent:20s&.t>50', {0: WARM}, []),
    (WATCH, 'silent:20s&get:.other', {0: WARM}, []),
    ('becomes:20s&partial&.t>30&.on=1', 'becomes:20s&.t>30&.on=1', {0: {'on': 1}, 5: WARM}, []),
    # Another kind of alarm, or none
    (WAIT, 'becomes:20s&.id=a', {0: WARM}, []),
    (WAIT, WATCH, {0: WARM}, []),
    (WATCH, WAIT, {0: WARM}, []),
    (WATCH, 'every:20s', {0: WARM}, []),
    # No earlier alarm hides a fault
    (HOT, HOTTER, {0: WARM, 15: WARM, 20: WARM, 25: COLD, 30: WARM}, [0, 15, 30]),
    ('becomes&.e!=none', 'becomes&.e=fire', {0: {'e': 'dust'}, 5: {'e': 'fire'}, 15: {'e': 'fire'}}, [0, 15]),
    ('becomes&by:10&.t>30', 'becomes&by:2&.t>30', {0: WARM, 5: {'t': 22}, 15: WARM}, [0, 15]),
    # Nor does a wait that has outlasted a null
    (WAIT, 'becomes:20s&get:.t&.t>30', {0: WARM, 5: {'t': None}, 40: WARM}, [20, 60]),
    (WAIT, 'becomes:25s&.t>30', {0: WARM, 5: {'t': None}, 40: WARM}, [25, 65]),
    (WAIT, HOT, {0: WARM, 5: {'t': None}, 40: WARM}, [10, 40]),
    # Nor does a wait that the new filter would have ended
    ('becomes:20s&.e=1', 'becomes:20s&sql:.e IS NOT NULL AND .e = 1', {0: {'e': 1}, 5: {}, 40: {'e': 1}}, [20, 60]),
    ('becomes:20s&.e=1', 'becomes&sql:.e IS NOT NULL AND .e = 1', {0: {'e': 1}, 5: {}, 40: {'e': 1}}, [10, 40]),
]
# fmt: on


@pytest.mark.parametrize('form', FORMS)
def test_the_timers_that_still_apply_go_on(form):
    rows = {f'r{i}': row for i, row in enumerate(HISTORIES)}
    site = Subscribers(form, {topic: row[0] for topic, row in rows.items()})
    arrivals = {topic: [] for topic in rows}
    for second in range(0, 90, 5):
        if second == 10:
            site.edit({topic: row[1] for topic, row in rows.items()})
        for topic, row in rows.items():
            if second in row[2]:
                site.report(f'{topic}/0', **row[2][second])
        site.settle()
        for topic, clients in site.clients.items():
            arrivals[topic] += [second for client in clients for _ in client.messages()]
        site.wait(5.1)  # a timer can be a little late
    if form == 'workers':  # the first has raised an alarm before the second follows
        arrivals = {topic: sorted(set(seconds)) for topic, seconds in arrivals.items()}
    assert [(row, arrivals[topic]) for topic, row in rows.items() if arrivals[topic] != row[3]] == []


@pytest.mark.parametrize('end', [None, 'stop', 'crash'])
@pytest.mark.parametrize('form', FORMS)
def test_timers_and_undelivered_alarms_survive_an_edit_and_a_restart(form, end):
    site = Subscribers(form, {'t': HOT, 'wait': WAIT, 'quiet': WATCH})
    site.save()
    for clients in site.clients.values():
        for client in clients:
            client.leave()
    site.report(*DEVICES, 'wait/0', 'quiet/0', t=33 if form == 'suffix' else 40)
    site.report('wait/0', t=40)
    site.connect(window=1)
    site.edit({'t': HOTTER, 'wait': 'becomes:20s&.t>35', 'quiet': 'silent:25s&get:.t'})
    if end is not None:
        site.save()
        site.wait(1)
        site.restart(crashes=end == 'crash')
        site.connect()
    site.wait(26)
    devices = site.devices(*site.clients['t'])
    assert sorted(set(devices) if end else devices) == sorted(DEVICES)
    assert len(site.take(*site.clients['wait'])) == 1
    assert [(m.payload, m.properties[b'silent']) for m in site.take(*site.clients['quiet'])] == [
        (b'33' if form == 'suffix' else b'40', b'25')
    ]


@pytest.mark.parametrize('form', ['suffix', 'worker', 'prefix'])
def test_a_crash_after_an_edit_repeats_an_unacknowledged_alarm(form):
    site = Subscribers(form, {'t': HOT})
    site.save()
    site.report('t/0', t=40, qos=1)
    site.edit({'t': HOTTER})
    site.wait(1)
    site.restart(crashes=True)
    site.connect()
    site.wait(1)
    assert set(site.devices(*site.clients['t'])) == {'t/0'}


@pytest.mark.parametrize('has_left', [False, True])
@pytest.mark.parametrize(
    'form, edited, battery',
    [
        ('suffix', 'becomes&.battery<20', 90),
        ('suffix', 'becomes&.battery<20', 5),
        ('suffix', 'silent:1h', 90),
        ('worker', 'becomes&.battery<20', 90),
        ('prefix', 'becomes&.leak=true&.battery<20', 90),
    ],
)
def test_the_new_filter_does_not_keep_a_crash_from_repeating_an_unacknowledged_alarm(form, edited, battery, has_left):
    site = Subscribers(form, {'t': 'becomes&.leak=true'})
    site.save()
    site.clients['t'][0].leave()
    site.connect(window=1)
    [client] = site.clients['t']
    site.report(*([] if has_left else ['t/first']), 't/0', leak=True, battery=50, qos=1)
    site.edit({'t': edited})
    if not has_left:
        client.take(set())
        client.ping()
    site.report('t/0', leak=True, battery=battery, qos=1)
    site.wait(1)
    site.restart(crashes=True)
    site.connect()
    site.wait(1)
    alarms = [json.loads(m.payload)['battery'] for m in site.take(*site.clients['t']) if m.topic.endswith('t/0')]
    assert set(alarms) == {50} | {battery} - {90}


@pytest.mark.parametrize('form', FORMS)
def test_a_client_at_its_limit_keeps_all_watchdogs(form):
    site = Subscribers(form, {'t': WATCH}, lines=f'plugin_opt_max_topics_per_client {len(DEVICES)}')
    site.report(*DEVICES, t=1)
    site.edit({'t': 'silent:20s&.t>0'})
    site.wait(21)
    assert sorted(site.devices(*site.clients['t'])) == sorted(DEVICES)


@pytest.mark.parametrize('form', ['suffix', 'worker', 'workers', 'prefix'])
def test_alarms_in_the_queue_of_the_broker_arrive_once(form):
    site = Subscribers(form, {'t': HOT})
    for client in site.clients['t']:
        client.leave()
    site.report(*DEVICES, t=40, qos=1)
    site.connect(window=1)
    site.edit({'t': HOTTER})
    devices = site.devices(*site.clients['t'])
    site.wait(60)
    assert sorted(devices + site.devices(*site.clients['t'])) == sorted(DEVICES)


@pytest.mark.parametrize('form', ['suffix', 'worker', 'workers', 'prefix'])
def test_alarms_that_a_full_queue_has_dropped_arrive(form):
    site = Subscribers(form, {'t': HOT}, lines='max_queued_messages 5')
    site.wait(1)
    for client in site.clients['t']:
        client.leave()
    site.report(*DEVICES, t=40, qos=1)
    site.connect(window=1)
    site.edit({'t': HOTTER})
    devices = site.devices(*site.clients['t'])
    site.wait(60)
    assert set(devices + site.devices(*site.clients['t'])) == set(DEVICES)


@pytest.mark.parametrize('form', ['suffix', 'worker', 'prefix'])
def test_a_denied_alarm_is_still_tried_again(form):
    site = Subscribers(form, {'t': WATCH}, acl=ALLOW_ALL)
    site.report('t/0', t=1)
    site.write('acl', 'pattern write #\n')
    site.reload_files()
    site.wait(21)
    site.edit({'t': 'silent:20s&.t>0'})
    assert site.devices(*site.clients['t']) == []
    site.write('acl', ALLOW_ALL)
    site.reload_files()
    site.wait(20)
    assert site.devices(*site.clients['t']) == ['t/0']


@pytest.mark.parametrize('form', ['suffix', 'prefix'])
def test_a_retained_message_neither_delays_nor_doubles_an_alarm(form):
    site = Subscribers(form, {'t': WAIT, 'quiet': WATCH}, lines='plugin_opt_retained filter')
    site.report('t/0', 'quiet/0', t=40, retain=True)
    site.wait(10)
    site.edit({'t': 'becomes:20s&.t>35', 'quiet': 'silent:20s&get:.t'})
    clients = site.clients['t'] + site.clients['quiet']
    site.wait(11)
    assert len(site.take(*clients)) == 2
    site.wait(60)
    assert site.take(*clients) == []


def test_keys_that_become_one_keep_the_newest_message():
    site = Subscribers('suffix', {'t': 'silent:20s&per:.id'})
    for i in range(30):
        site.report('t/0', id=i)
    site.edit({'t': WATCH})
    site.wait(21)
    assert [message.payload for message in site.take(*site.clients['t'])] == [b'{"id": 29}']


def test_watchdogs_that_begin_again_fire_in_the_order_of_their_messages():
    site = Subscribers('suffix', {'t': 'silent:20s&.t>0'})
    site.report(*DEVICES, t=1)
    site.edit({'t': WATCH})
    site.wait(21)
    assert site.devices(*site.clients['t']) == DEVICES


@pytest.mark.parametrize('n_edits, n_alarms', [(2, 1000), (100, 0)])
@pytest.mark.parametrize('form', ['suffix', 'worker'])
def test_a_packet_full_of_edits_does_not_read_all_messages_for_each(form, n_edits, n_alarms):
    """It loses their timers instead, so that it cannot pause the broker."""
    site = Subscribers(form, {'t': WATCH})
    site.publisher.ping(b''.join(mqtt.publication(f't/{i}', b'{"t":1}' + b' ' * 200) for i in range(1000)))
    texts = [FORMS[form].format(topic='t', text=f'silent:20s&.t>-{i}') for i in range(1, n_edits + 1)]
    site.clients['t'][0].ask(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription(texts, 1)), mqtt.SUBACK)
    site.wait(21)
    assert len(site.take(*site.clients['t'])) == n_alarms


# ---- share groups ----


def test_both_groups_of_a_rollout_keep_the_timers():
    """The other workers may never follow."""
    site = Site()
    old, new = (site.add_client(name, group(WATCH)) for name in ('old', 'new'))
    site.report('t/0', t=1)
    new.subscribe(group('silent:20s&.t>0'), 1)
    site.wait(21)
    assert (site.devices(old), site.devices(new)) == (['t/0'], ['t/0'])


def test_the_second_worker_brings_no_timer_that_the_new_group_knows_better():
    site = Site()
    first, second = (site.add_client(name, group(WAIT)) for name in ('first', 'second'))
    site.report('t/0', t=0)
    first.subscribe(group('becomes:20s&.t>50'), 1)
    site.report('t/0', t=40)
    site.wait(10)
    site.report('t/0', t=60)
    second.subscribe(group('becomes:20s&.t>50'), 1)
    site.wait(15)
    assert site.devices(first, second) == []
    site.wait(6)
    assert site.devices(first, second) == ['t/0']


def stopped_workers(site, users=('ann', 'ann')):
    """The alarms have QoS 0, so they wait in the plugin."""
    for name, user in zip(('new', 'old'), users):
        site.add_client(name, group(HOT), user=user).leave()
    site.report(*DEVICES, t=40)


def test_one_worker_that_returns_with_another_filter_gets_all_alarms():
    site = Site()
    stopped_workers(site)
    assert site.devices(site.add_client('new', group(HOTTER), window=1)) == DEVICES
    assert site.devices(site.add_client('old')) == []


def test_a_worker_with_another_kind_of_alarm_leaves_them_to_the_old_group():
    site = Site()
    stopped_workers(site)
    first = site.devices(site.add_client('new', group('becomes&.leak=true'), window=1))
    rest = site.devices(site.add_client('old'))
    assert first + rest == DEVICES and len(first) <= 2


@pytest.mark.parametrize('end', ['disconnects', 'unsubscribes'])
def test_the_new_group_takes_the_backlog_when_the_last_old_worker_goes(end):
    site = Site()
    stopped_workers(site)
    old = site.add_client('old', window=1)
    new = site.add_client('new', group(HOTTER), window=1)
    if end == 'unsubscribes':
        old.unsubscribe(group(HOT))
    else:
        old.leave()
    devices = site.devices(new)
    devices += site.devices(old if end == 'unsubscribes' else site.add_client('old', group(HOTTER)))
    assert len(set(devices)) == len(DEVICES) and len(set(devices[: len(DEVICES) - 4])) == len(DEVICES) - 4


def test_a_stopped_worker_keeps_the_alarms_of_its_own_filter():
    """The other one has moved to the critical level for good."""
    site = Site()
    warning, critical = (site.add_client(name, group(WAIT), window=1) for name in ('warning', 'critical'))
    site.report('t/0', t=0)
    critical.subscribe(group('becomes:20s&.t>50'), 1)
    site.report(*DEVICES, t=40)
    site.wait(21)
    warning.leave()
    assert site.devices(critical) == []
    assert site.devices(site.add_client('warning')) == DEVICES


def test_a_stopped_new_worker_takes_no_alarms():
    site = Site()
    stopped_workers(site)
    old = site.add_client('old', window=1)
    site.add_client('new', group(HOTTER), window=1).leave()
    old.leave()
    assert len(site.devices(site.add_client('old'))) >= len(DEVICES) - 2


def test_a_new_worker_that_returns_first_takes_the_backlog():
    site = Site()
    stopped_workers(site)
    old = site.add_client('old', window=1)
    site.add_client('new', group(HOTTER), window=1).leave()
    old.leave()
    assert len(site.devices(site.add_client('new'))) >= len(DEVICES) - 2


@pytest.mark.parametrize('end', ['stops', 'stops later', 'unsubscribes'])
def test_the_old_worker_gets_the_backlog_back_if_the_rollout_is_given_up(end):
    site = Site()
    stopped_workers(site)
    new = site.add_client('new', group(HOTTER), window=1)
    site.report('t/later', t=40)
    if end == 'unsubscribes':
        new.unsubscribe(group(HOTTER))
    if end != 'stops later':
        new.leave()
    old = site.add_client('old')
    if end == 'stops later':
        new.leave()
    devices = site.devices(old)
    assert devices.count('t/later') == 1 and set(devices) >= set(DEVICES[4:])


def test_an_old_worker_gets_the_repeat_of_an_alarm_in_the_queue_of_a_stopped_one():
    """The new filter does not raise it."""
    site = Site()
    for name in ('new', 'old', 'gone'):
        site.add_client(name, group(HOT)).leave()
    site.report(*DEVICES, t=33, qos=1)
    new = site.add_client('new', group(HOTTER))
    old = site.add_client('old')
    site.report(*DEVICES, t=33, qos=1)
    assert set(site.devices(new, old)) == set(DEVICES)


def test_an_old_worker_gets_the_repeat_of_an_alarm_that_a_failed_new_one_has_taken():
    site = Site()
    stopped_workers(site)
    new = site.add_client('new', group(HOTTER), window=5)
    site.settle()
    new.drop()
    old = site.add_client('old')
    site.report(*DEVICES, t=40)
    assert set(site.devices(old)) == set(DEVICES)


@pytest.mark.parametrize('removed', [['gone'], ['gone', 'old'], ['old', 'gone']])
def test_the_new_group_gets_the_queues_of_the_workers_that_are_removed(removed):
    site = Site()
    for name in ('new', 'old', 'gone'):
        site.add_client(name, group(HOT)).leave()
    site.report(*DEVICES, t=40, qos=1)
    new = site.add_client('new', group(HOTTER))
    for name in removed:
        site.add_client(name, expiry_s=0, clean_start=True).leave()
    assert len(set(site.devices(new))) == 10 + 10 * len(removed)


TENANTS = 'user ann\ntopic write t/#\nuser bob\ntopic read t/0\ntopic read t/29\nuser eve\ntopic read t/#\n'


@pytest.mark.parametrize('has_stopped_reader', [False, True])
def test_a_worker_with_its_own_login_takes_only_the_alarms_that_it_may_read(has_stopped_reader):
    site = Site(acl=TENANTS)
    if has_stopped_reader:
        site.add_client('reader', group(HOTTER), user='eve').leave()
    stopped_workers(site, users=('bob', 'eve'))
    new = site.add_client(
        'new', user='bob', packets_after=mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([group(HOTTER)], 1))
    )
    assert site.devices(new) == ['t/0', 't/29'] * (1 + has_stopped_reader)  # the new filter has raised them too
    assert site.devices(site.add_client('old', user='eve')) == DEVICES[1:29]


def test_beside_an_access_plugin_another_login_takes_no_alarms():
    site = Site(ACCESS_PLUGIN, acl=ALLOW_ALL)
    stopped_workers(site, users=('bob', 'eve'))
    first = site.devices(site.add_client('new', group(HOTTER), user='bob', window=1))
    assert first + site.devices(site.add_client('old', user='eve')) == DEVICES and len(first) <= 2


def test_the_last_worker_brings_the_watchdogs_that_only_its_login_may_read():
    site = Site(acl=TENANTS)
    bob, eve = (site.add_client(user, group(WATCH), user=user) for user in ('bob', 'eve'))
    site.report('t/1', t=1)
    bob.subscribe(group('silent:20s&.t>0'), 1)
    site.report('t/2', t=1)
    bob.leave()
    eve.subscribe(group('silent:20s&.t>0'), 1)
    site.wait(21)
    assert site.devices(eve) == ['t/1', 't/2']


@pytest.mark.parametrize('is_early', [True, False], ids=['before the rollout', 'during it'])
def test_a_later_worker_brings_the_watchdogs_that_only_its_login_may_read(is_early):
    """The third worker keeps the old group alive, but may not read the topic."""
    site = Site(acl=TENANTS)
    first, eve, _ = (site.add_client(f'w{i}', group(WATCH), user=user) for i, user in enumerate(['bob', 'eve', 'bob']))
    if is_early:
        site.report('t/1', t=1)
    first.subscribe(group('silent:20s&.t>0'), 1)
    if not is_early:
        site.report('t/1', t=1)
    first.leave()
    eve.subscribe(group('silent:20s&.t>0'), 1)
    site.wait(21)
    assert site.devices(eve) == ['t/1']


def test_a_later_worker_brings_the_watchdogs_that_its_group_has_inherited_meanwhile():
    site = Site()
    oldest = site.add_client('oldest', group('silent:20s&.t>1'))
    site.report('t/0', t=5)
    first, second, _ = (site.add_client(f'w{i}', group(WATCH)) for i in range(3))
    first.subscribe(group('silent:20s&.t>0'), 1)
    oldest.subscribe(group(WATCH), 1)
    second.subscribe(group('silent:20s&.t>0'), 1)
    site.wait(21)
    assert site.devices(first, second) == ['t/0']


@pytest.mark.parametrize('users', [['ann'] * 3, ['ann', 'bob', 'eve']], ids=['one login', 'several'])
@pytest.mark.parametrize(
    'text, before, during', [('partial&.t>30&.on=1', {'on': 1}, {'t': 35}), ('skip:first&.t>30', {'t': 1}, {'t': 35})]
)
def test_a_later_worker_brings_the_waits_that_need_a_report_from_before_the_rollout(text, before, during, users):
    site = Site()
    first, second, last = (
        site.add_client(f'w{i}', group(f'becomes:10s&{text}'), user=user) for i, user in enumerate(users)
    )
    site.report('t/0', **before)
    first.subscribe(group(f'becomes:20s&{text}'), 1)
    site.report('t/0', **during)
    second.subscribe(group(f'becomes:20s&{text}'), 1)
    last.disconnect(0)
    site.wait(21)
    assert site.devices(first, second) == ['t/0']


def test_a_topic_that_has_become_hidden_joins_no_watchdog():
    site = Site(acl=ALLOW_ALL)
    client = site.add_client('c', f't/%23?{WATCH}')
    site.report('t/0/open', 't/0/secret', t=1)
    site.write('acl', f'{ALLOW_ALL}pattern deny t/0/secret\n')
    site.reload_files()
    client.subscribe(f't/%23?{WATCH}&per:$topic[1]', 1)
    site.wait(21)
    assert [message.topic for message in site.take(client)] == ['t/0/open']


@pytest.mark.parametrize('text', [HOT, WATCH])
def test_a_crash_repeats_the_active_alarms_of_a_group(text):
    site = Site()
    site.add_client('worker', group(text))
    site.save()
    site.report(*DEVICES[:5], t=40, qos=1)
    site.wait(21)
    site.report(DEVICES[0], t=0)
    site.wait(2)
    site.restart(crashes=True)
    site.report(DEVICES[1], t=0)
    worker = site.add_client('worker')
    assert sorted(site.devices(worker)) == DEVICES[2:5]
    site.restart()
    worker = site.add_client('worker')
    site.wait(0.4)
    assert site.devices(worker) == []


# ---- prefixes ----


@pytest.mark.parametrize('seconds, alarms', [(59, ['t/0']), (61, [])])
def test_a_prefix_replaces_one_that_is_dropped_within_a_minute(seconds, alarms):
    site = Site()
    client = site.add_client('c', prefix('silent:1h'))
    site.report('t/0')
    client.subscribe(prefix('silent:2h'), 1)
    site.wait(seconds)
    client.unsubscribe(prefix('silent:1h'))
    site.wait(7200)
    assert site.devices(client) == alarms


def test_a_report_between_the_two_steps_does_not_restart_a_wait():
    site = Site()
    client = site.add_client('c', prefix(WAIT))
    site.report('t/0', t=40)
    site.wait(15)
    client.subscribe(prefix('becomes:20s&.t>35'), 1)
    site.report('t/0', t=41)
    client.unsubscribe(prefix(WAIT))
    site.wait(6)
    assert [message.payload for message in site.take(client)] == [b'{"t": 41}']


@pytest.mark.parametrize('other', [prefix('silent:1h'), '?silent:1h/t/#'])
def test_an_older_prefix_or_another_topic_filter_takes_nothing(other):
    site = Site()
    client = site.add_client('c', *([other] if other.endswith('+') else []), prefix(WATCH))
    site.report('t/0')
    site.wait(5)
    client.subscribe(other, 1)
    client.unsubscribe(prefix(WATCH))
    site.wait(3600)
    assert len(site.take(client)) == other.endswith('+')


@pytest.mark.parametrize('escalation', ['becomes:1h&.t>30', 'becomes:1s&.t>50'])
def test_a_warning_that_the_new_prefix_has_seen_does_not_arrive_as_its_alarm(escalation):
    site = Site()
    warning = prefix('becomes:1s&.t>30')
    site.add_client('c', warning, prefix(escalation)).leave()
    site.report(*DEVICES, t=40)
    site.wait(2)
    client = site.add_client('c', window=1)
    client.unsubscribe(warning)
    assert [message.topic for message in site.take(client) if escalation in message.topic] == []


def test_each_part_of_a_split_prefix_takes_its_own_alarms():
    site = Site()
    both, leak, battery = (prefix(f'becomes&{text}') for text in ('sql:.leak = 1 OR .low = 1', '.leak=1', '.low=1'))
    site.add_client('c', both).leave()
    for i, device in enumerate(DEVICES):
        site.report(device, leak=i % 2, low=1 - i % 2)
    client = site.add_client('c', leak, battery, window=1)
    client.unsubscribe(both)
    topics = [message.topic for message in site.take(client)]
    assert topics[2:] == [(leak if i % 2 else battery)[:-3] + device for i, device in enumerate(DEVICES)][2:]


def test_the_alarms_of_both_prefixes_keep_their_order():
    site = Site()
    old, new = prefix('becomes:1s&.t>30'), prefix('becomes:1s&.t<0')
    site.add_client('c', old).leave()
    site.report(*DEVICES[:20], t=40)
    site.wait(2)
    client = site.add_client('c', new, window=1)
    site.report(*DEVICES[20:], t=-1)
    site.wait(2)
    client.unsubscribe(old)
    assert site.devices(client) == DEVICES
