# SPDX-License-Identifier: BSD-3-Clause
"""Equivalent filters get the same messages, also through restarts. sql:TRUE is the hard case: in a share group it takes
turns with members that have no filter, but must survive like a filter."""

import pytest
from plugin_broker import PLUGIN, PluginBroker

MESSAGES = [b'{"v":1}', b'{"v":9}', b'{"v":']
# Each class of filters, with the messages that it lets through.
CLASSES = [
    (['sql:1=1', 'sql:TRUE', 'sql:True', 'SQL: ((true))', 'sql:NOT FALSE', 'tag:*', '$qos>=0'], MESSAGES),
    (['sql:1=0', 'sql:FALSE', 'sql:NOT TRUE', '$qos>2'], []),
    (['.v>5', 'sql:5 < .v', 'sql:TRUE AND .v>5'], [b'{"v":9}']),
]
# The subscription of each client. Together they get each message once.
SHAPES = [['{t}?{f}'], ['?{f}/{t}'], ['$share/g/{t}?{f}'] * 2, ['$share/g/?{f}/{t}'] * 2]
SKIP = 'plugin_opt_offline_members skip'
SETTINGS = {
    'default': {},
    'skip': {'lines': SKIP},
    'rules': {'config': {'rules': [{'name': 'r', 'topic': '#', 'read': "$username = 'ann'"}]}},
}
each_setting = pytest.mark.parametrize('setting', SETTINGS)
each_stop = pytest.mark.parametrize('crashes', [False, True])
TRUE, NONE, SOME = '$share/g/t?sql:TRUE', '$share/g/t', '$share/g/t?.v>5'


def payloads(broker, *names):
    return sorted(message.payload for name in names for message in broker.add_client(name).messages())


@each_setting
@each_stop
def test_equivalent_filters_get_the_same(setting, crashes):
    broker = PluginBroker(**SETTINGS[setting])
    cells = [(text, shape, wanted) for texts, wanted in CLASSES for text in texts for shape in SHAPES]
    for i, (text, shape, _) in enumerate(cells):
        for j, form in enumerate(shape):
            broker.add_client(f'{i}.{j}', form.format(t=f't/{i}', f=text)).leave()
    broker.save()
    broker.restart(crashes)
    broker.restart(crashes)
    for i, (text, shape, wanted) in enumerate(cells):
        broker.publisher.publish(f't/{i}', *MESSAGES, qos=1)
        assert payloads(broker, *(f'{i}.{j}' for j in range(len(shape)))) == sorted(wanted), (text, shape)


@each_setting
def test_true_takes_turns_with_a_member_without_a_filter(setting):
    broker = PluginBroker(**SETTINGS[setting])
    broker.add_client('true', TRUE).leave()
    broker.restart()
    members = [broker.add_client('true'), broker.add_client('none', NONE)]
    broker.publisher.publish('t', b'1', b'2', b'3', b'4', qos=1)
    assert [len(member.messages()) for member in members] == [2, 2]


# What each worker does before and after the broker's last save, and whether a restart must keep it in its group.
HISTORIES = [
    ([SOME], [TRUE], True),
    ([NONE, TRUE], [], True),
    ([TRUE], [SOME], True),
    ([TRUE], [TRUE], True),
    ([NONE], [], False),
    ([TRUE, NONE], [], False),
    ([TRUE], [NONE], False),
    ([TRUE], ['leave'], False),
]


def play(worker, steps):
    for step in steps:
        if step == 'leave':
            worker.unsubscribe(f'$share/{worker.name}/t')
        else:
            worker.subscribe(step.replace('/g/', f'/{worker.name}/'), 1)


@each_setting
@each_stop
def test_the_last_subscription_counts(setting, crashes):
    broker = PluginBroker(**SETTINGS[setting])
    workers = [broker.add_client(f'w{i}') for i in range(len(HISTORIES))]
    for worker, (before, _, _) in zip(workers, HISTORIES):
        play(worker, before)
    broker.save()
    for worker, (_, after, _) in zip(workers, HISTORIES):
        play(worker, after)
    broker.restart(crashes)
    broker.publisher.publish('t', b'{"v":9}', qos=1)
    assert [len(payloads(broker, worker.name)) for worker in workers] == [stays for _, _, stays in HISTORIES]


@pytest.mark.parametrize('before, after', [('', SKIP), (SKIP, '')])
def test_true_survives_a_change_of_the_settings(before, after):
    broker = PluginBroker(f'# settings\n{before}\n# end')
    broker.add_client('w', TRUE).leave()
    broker.template = broker.template.replace(f'# settings\n{before}\n', f'{after}\n')
    broker.use(PLUGIN)
    broker.restart()
    broker.restart()
    broker.publisher.publish('t', b'job', qos=1)
    assert payloads(broker, 'w') == [b'job']


def test_true_takes_no_room_from_a_client_with_a_long_identifier():
    broker = PluginBroker()
    client = broker.add_client('c' * 30_000, *(f'$share/g/t/{i}?sql:TRUE' for i in range(120)), 'u?.v>5')
    broker.publisher.publish('u', *MESSAGES, qos=1)
    assert len(client.messages()) == 1
