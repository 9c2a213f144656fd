# SPDX-License-Identifier: BSD-3-Clause
"""An indexed subscription gets the same messages as an ordinary one."""

import itertools
import json

import mqtt
import pytest
from connection import NO_LOCAL, RETAIN_AS_PUBLISHED
from fleet import ONE, Fleet, got
from plugin_broker import PluginBroker
from process import STORES


def test_only_matches_arrive_and_are_counted():
    with Fleet() as fleet:
        devices = [fleet.worker(f'c{k}', f"cmd?sql:.d IN ('d{k}', 'all')") for k in range(40)]
        plain = fleet.worker('plain', 'cmd')
        fleet.send('d7', 'nobody', 'all')
        fleet.publish([{'other': 1}], 'cmd')
        assert [got(device) for device in devices] == [['d7'] * (k == 7) + ['all'] for k in range(40)]
        assert len(plain.messages()) == 4
        stats, rows = fleet.control('getStats'), fleet.rows()
        assert stats['index'] == {'entries': 1, 'subscriptions': 40, 'matches': 41}
        assert [stats['messages'][name] for name in ('passed', 'dropped', 'unknown')] == [41, 119, 40]
        assert [(rows[name, 'cmd']['passed'], rows[name, 'cmd']['dropped']) for name in ('c7', 'c8')] == [
            (2, 2),
            (1, 3),
        ]
        fleet.control('resetStats')
        fleet.send('d7')
        fleet.reload(indexed=[])
        rows = fleet.rows()
        assert [(rows[name, 'cmd']['passed'], rows[name, 'cmd']['dropped']) for name in ('c7', 'c8')] == [
            (1, 0),
            (0, 1),
        ]


@pytest.mark.parametrize('condition', [".text CONTAINS 'pump {:03}'", ".text[*] = 'pump {:03}'", '.text = {}'])
def test_a_heartbeat_is_not_unknown_but_a_renamed_field_is(condition):
    with Fleet() as fleet:
        for k in range(40):
            fleet.worker(f'c{k}', "cmd?sql:.kind <> 'heartbeat' AND " + condition.format(k))
        fleet.publish([{'kind': 'heartbeat'}] * 10, 'cmd')
        assert fleet.control('getStats')['messages']['unknown'] == 0
        fleet.publish([{'kind': 'log', 'renamed': 'pump 007'}] * 10, 'cmd')
        assert fleet.control('getStats')['messages']['unknown'] == 10 * 40


def test_a_renamed_field_counts_if_only_one_filter_wants_the_message():
    with Fleet() as fleet:
        for k in range(40):
            fleet.worker(f'c{k}', f"cmd?sql:.kind <> '{'log' if k else 'heartbeat'}' AND .text CONTAINS 'pump {k:03}'")
        fleet.publish([{'kind': 'log', 'renamed': 'pump 000'}] * 10, 'cmd')
        assert fleet.control('getStats')['messages']['unknown'] >= 10


def test_which_subscriptions_are_indexed():
    defaults = [{'name': 'own', 'topic': 'ticks/default', 'filter': '.d=one'}]
    with Fleet(indexed=['cmd', 'ticks/#'], settings={'subscriptions': defaults}) as fleet:
        indexed = [ONE, 'ticks/a?.d=one', 'ticks/%2B?.d=one', 'ticks/get?.d=one&get:.d', 'ticks/default']
        fleet.worker('indexed', *indexed)
        fleet.worker('ordinary', '%23?.d=one', 'other?.d=one', '$share/g/cmd?.d=one', 'ticks/a?changed:.d')
        fleet.worker('no-local', ONE, qos=1 | NO_LOCAL)
        rows = fleet.rows()
        assert len(rows) == 10
        assert all(row.get('indexed', False) == (client == 'indexed') for (client, _), row in rows.items())


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('crashes', [False, True])
def test_options_and_odd_topics_survive_a_restart(store, crashes):
    topics = {'/': '/', 'a/': 'a/', '/a': '/a', 'a//b': 'a//b', 'b/+/%23': 'b/c', 'ü' * 9000: 'ü' * 9000}
    with Fleet(indexed=['#'], store=store) as fleet:
        device = fleet.worker('c')
        for number, topic in enumerate(topics, 268435450):
            device.subscribe(topic + '?.d=one', 1 | RETAIN_AS_PUBLISHED, number)
        fleet.save()
        fleet.restart(crashes)
        assert fleet.index()['subscriptions'] == len(topics)
        for topic in topics.values():
            fleet.send('two', 'one', topic=topic, qos=2, retain=True)
        copies = [(m.topic, m.subscription_id, m.qos, m.retain) for m in fleet.worker('c').messages()]
        assert copies == [(topic, number, 1, True) for number, topic in enumerate(topics.values(), 268435450)]


def test_retained_messages_and_retain_handling():
    only_if_new = 1 | 1 << 4
    with Fleet(indexed=['cmd/#'], options='plugin_opt_retained filter\n') as fleet:
        fleet.send('one', topic='cmd/a', retain=True)
        fleet.send('two', topic='cmd/b', retain=True)
        device = fleet.worker('c')
        for options, right in (only_if_new, ['one']), (only_if_new, []), (1, ['one']):
            device.subscribe('cmd/%2B?.d=one', options)
            assert got(device) == right
        assert [device.unsubscribe('cmd/+') for _ in range(2)] == [0, 0x11]
        fleet.send('one', topic='cmd/a')
        assert got(device) == []


def test_no_local_still_holds():
    with Fleet() as fleet:
        device, other = fleet.worker('c', ONE, qos=2 | NO_LOCAL), fleet.worker('other', ONE, qos=2)
        for qos in range(3):
            device.ping(mqtt.publication('cmd', b'{"d":"one"}', qos=qos))
        fleet.send('one', 'two')
        assert (got(device), got(other)) == (['one'], ['one'] * 4)


def test_share_groups_that_come_between_deliveries():
    with Fleet() as fleet:
        device = fleet.worker('c', ONE)
        for text, n_one, n_two in [
            ('$share/a/cmd', 2, 1),
            ('$share/b/cmd?.d=two', 2, 2),
            ('$share/c/%23?.d=one', 3, 2),
            ('$share/d/#', 4, 3),
        ]:
            device.subscribe(text, 1)
            for _ in range(2):
                fleet.send('one', 'two')
                assert got(device) == ['one'] * n_one + ['two'] * n_two, text
        assert fleet.rows()['c', 'cmd']['passed'] == 8


def test_access_control_and_full_queues():
    with Fleet('max_queued_messages 3\n') as fleet:
        fleet.write('rights', 'user ann\ntopic #\nuser guest\ntopic read other\n')
        fleet.template += f'acl_file {fleet.folder}/rights\n'
        fleet.switch_to(fleet.plugin)
        guest = fleet.worker('guest', ONE, user='guest')
        fleet.worker('away', ONE).leave()
        fleet.send(*['two'] * 5, *['one'] * 5, run=1)
        assert (got(guest), got(fleet.worker('away'))) == ([], ['one'] * 3)


def test_a_mount_point():
    with Fleet('listener 0 {folder}/site\nmount_point site/\n', ['site/cmd']) as fleet:
        own, fleet.address = fleet.address, str(fleet.folder / 'site')
        device = fleet.worker('c', ONE)
        fleet.address = own
        fleet.send('one', 'two', topic='site/cmd')
        assert [(message.topic, message.payload) for message in device.messages()] == [('cmd', b'{"d": "one"}')]
        assert fleet.index()['matches'] == 1


# ---- beside the spelling ?filter/topic ----


def named(client):
    return sorted((message.topic, json.loads(message.payload)['d']) for message in client.messages())


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('first, second', [(ONE, '?.d=two/cmd'), ('?.d=two/cmd', ONE)])
def test_a_client_with_a_prefix_has_ordinary_subscriptions(store, first, second):
    right = [('?.d=two/cmd', 'two'), ('cmd', 'one')]
    with Fleet(store=store) as fleet:
        fleet.worker('other', ONE).leave()
        fleet.worker('c', first)
        fleet.save()
        device = fleet.worker('c', second)
        fleet.send('one', 'two', 'three')
        assert named(device) == right and fleet.index()['subscriptions'] == 1
        for crashes in True, False:
            fleet.restart(crashes)
            device = fleet.worker('c')
            fleet.send('one', 'two', 'three')
            assert named(device) == right and fleet.index()['subscriptions'] == 1
        device.unsubscribe('?.d=two/cmd')
        device.subscribe(ONE, 1)
        fleet.send('one', 'two')
        assert named(device) == [('cmd', 'one')] and fleet.index()['subscriptions'] == 2


def test_a_plain_subscription_and_prefixes_beside_an_index():
    with Fleet() as fleet:
        indexed = fleet.worker('indexed', ONE)
        fleet.send('three')
        device = fleet.worker('c', 'cmd', '?.d=one/cmd', '?.d=two/cmd')
        fleet.send('one', 'two')
        assert named(device) == [('?.d=one/cmd', 'one'), ('?.d=two/cmd', 'two'), ('cmd', 'one'), ('cmd', 'two')]
        assert got(indexed) == ['one']


# ---- sessions that end without an event ----


def test_an_expired_session():
    with Fleet() as fleet:
        fleet.worker('c', ONE, expiry_s=1).leave()
        fleet.wait(3)
        fleet.send('one')
        assert fleet.commands_for('c') == []
        assert fleet.rows() == {}


def test_a_new_session_while_the_broker_still_has_the_old_one():
    with Fleet() as fleet:
        fleet.worker('c', ONE, expiry_s=0)
        packets = mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([ONE], 1)) + mqtt.publication('other', b'')
        device = fleet.worker('c', expiry_s=0, packets_after=packets)
        fleet.settle()
        fleet.send('two', 'one')
        assert got(device) == ['one']


# ---- other plugins ----


def test_another_plugin_cannot_remove_it():
    with Fleet() as fleet:
        device = fleet.worker('c', ONE)
        fleet.command('remove c cmd')
        fleet.send('one')
        assert got(device) == ['one']


@pytest.mark.parametrize('other', [[], ['cmd/#'], ['#'], ['$share/{}/cmd']])
@pytest.mark.parametrize('comes_first', [False, True])
def test_it_keeps_its_filter_if_another_plugin_adds_it(other, comes_first):
    """The clients also have another subscription, which the broker serves before or after the added one."""
    with Fleet() as fleet:
        devices = {name: fleet.worker(name, ONE) for name in ('a', 'b', 'untouched')}
        if not comes_first:
            fleet.send('none')  # places the end marker
        for name, text in itertools.product(devices, other):
            devices[name].subscribe(text.format(name), 1)
        for _ in range(2):
            for name in 'a', 'b':
                fleet.command(f'add {name} 5 0 cmd')
            for _ in range(2):
                fleet.send('two', 'one')
                right = ['two'] * len(other) + ['one'] * (1 + len(other))
                assert [got(device) for device in devices.values()] == [right] * 3
            for name in 'a', 'b':
                fleet.command(f'remove {name} cmd')


def test_another_plugin_renews_the_subscriptions_of_all_clients():
    """That moves the ordinary one out of the markers, so the plugin repairs them."""
    with Fleet() as fleet:
        indexed = fleet.worker('indexed', ONE)
        fleet.worker('ordinary', ONE, qos=NO_LOCAL)
        fleet.send('none')
        for name, command in itertools.product(['indexed', 'ordinary'], ['remove {} cmd', 'add {} 5 0 cmd']):
            fleet.command(command.format(name))
        for _ in range(3):
            fleet.send('two', 'one')
            assert got(indexed) == ['one']


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('is_offline', [False, True])
def test_a_kick_shows_the_real_topic_filter(store, is_offline):
    with Fleet(store=store) as fleet:
        for name in 'kept', 'denied':
            device = fleet.worker(name, ONE)
            if is_offline:
                device.leave()
        for command in 'kick kept 1', 'kick kept 0', 'kick denied 1', 'kick denied 1 cmd':
            fleet.command(command)
        assert (fleet.commands_for('kept'), fleet.commands_for('denied')) == (['one'], [])
        assert fleet.index()['subscriptions'] == 1


def test_a_message_directly_after_the_kick_of_an_offline_client():
    """Such a kick has no event at its end, so the broker still has the real subscription."""
    with Fleet() as fleet:
        fleet.worker('c', ONE).leave()
        fleet.send('none')
        packets = [
            mqtt.publication('cmd', b'{"d":"%s"}' % d, qos=2, packet_id=n) for n, d in [(1, b'two'), (2, b'one')]
        ]
        releases = [packet[-4:] for packet in packets]
        fleet.publisher.ping(b''.join(packet[:-4] for packet in packets))
        fleet.publisher.ping(mqtt.publication('$CONTROL/test/v1', b'kick c 1') + b''.join(releases))
        assert got(fleet.worker('c')) == ['one']


def test_a_persistence_plugin_is_told_the_real_topic_filter():
    with Fleet(store='sqlite') as fleet:
        fleet.command('log-deletes')
        fleet.worker('c', ONE).leave()
        fleet.worker('c', clean_start=True)
        assert 'delete cmd of c' in fleet.log()


def test_lost_hidden_sessions():
    with Fleet() as fleet:
        device = fleet.worker('c', ONE, expiry_s=0)
        fleet.send('one')
        for command in 'kick-offline 0', 'end-offline':
            fleet.command(command)
            fleet.send('two', 'one')
        assert got(device) == ['one'] * 3


@pytest.mark.parametrize('at', [0, 9])
def test_a_kick_in_the_middle_of_a_delivery(at):
    with Fleet() as fleet:
        crowd = [fleet.worker(f'c{k}', f"cmd?sql:.d IN ('all', 'd{k}')") for k in range(20)]
        for victim in 0, 1, 9, 10, 19:
            crowd[at].command(f'kick-at 1 c{victim} 0')
            fleet.send('all', 'none')
            crowd[victim] = fleet.worker(f'c{victim}')
            fleet.send('all')
            for device in crowd:
                assert [m.topic for m in device.messages() if m.topic != 'kicked'] == ['cmd', 'cmd'], victim


@pytest.mark.parametrize('victim', [0, 1, 2])
def test_a_denial_in_the_middle_of_a_delivery(victim):
    """The will of the victim is for all, and for one client that the first message is not for."""
    with Fleet() as fleet:
        late = fleet.worker('late', 'cmd?.d=will')
        will = ('cmd', b'{"d":"will"}', 1, 0)
        crowd = [fleet.worker(f'c{k}', "cmd?sql:.d IN ('all', 'will')", will=will) for k in range(4)]
        fleet.command('deny cmd')
        crowd[1].command(f'kick-at 1 c{victim} 1')
        fleet.send('all', 'none', 'all')
        assert got(late) == ['will']
        for device in crowd[:victim] + crowd[victim + 1 :]:
            commands = [json.loads(m.payload)['d'] for m in device.messages() if m.topic == 'cmd']
            assert sorted(commands) == ['all', 'all', 'will']
        assert got(fleet.worker(f'c{victim}')) == ['all'] * (victim < 2)


# ---- what clients can learn ----


@pytest.mark.parametrize('read', [".d = 'public'", "$clientid = 'boss'"])
def test_no_counter_confirms_a_guess_about_a_denied_message(read):
    seen = []
    for guess in 'secret', 'wrong':
        with Fleet(settings={'rules': [{'name': 'r', 'topic': 'cmd', 'read': read}]}) as fleet:
            spy, boss = fleet.worker('spy', f'cmd?.d={guess}'), fleet.worker('boss', 'cmd?.d=secret')
            fleet.send('secret')
            row, stats = fleet.rows()['spy', 'cmd'], fleet.control('getStats')
            assert (got(spy), row['passed'], row['dropped']) == ([], 0, 0)
            assert got(boss) == ['secret'] * ('boss' in read)
            seen.append((stats['messages'], stats['index'], fleet.control('listRules')))
    assert seen[0] == seen[1]


def test_a_message_that_no_subscriber_may_read_is_not_counted():
    rules = [{'name': 'r', 'topic': 'cmd', 'read': "$clientid = 'boss'"}]
    with Fleet(settings={'rules': rules}, options='plugin_opt_max_payload_bytes 100\n') as fleet:
        fleet.worker('spy', ONE)
        fleet.send('one', 'two', 'long' * 100)
        assert not any(fleet.control('getStats')['messages'].values())


def test_the_counts_of_the_broker():
    def count(name):
        fleet.wait(2)
        return int(fleet.worker('reader', f'$SYS/broker/{name}/count', expiry_s=0).messages()[0].payload)

    with Fleet('sys_interval 1\n', indexed=[]) as fleet:
        crowd = [fleet.worker(f'c{k}', ONE, expiry_s=0) for k in range(20)]
        fleet.worker('reader', 'other', expiry_s=0)
        fleet.send('two')  # places the end marker
        ordinary = count('subscriptions')
        fleet.reload(indexed=['cmd'])
        fleet.send('one', 'one')
        assert (count('subscriptions'), count('shared_subscriptions')) == (ordinary, 1)
        for device in crowd:
            device.leave()
        assert count('shared_subscriptions') == 0
        fleet.send('one')
        assert fleet.publisher.answers[mqtt.PUBACK][2] == 0x10  # no matching subscribers


# fmt: off
BARE_VALUES = [
    '0', '-0', '0.0', '7', '2.1', '2.10', '85', '85.00', '21.50', '1E5', '100000', '1e999', '9007199254740992',
    '9007199254740993', '89014103211118510720', '89014103211118510721', '"7"', '"007"', '"85.00"', '"2.10"', '"on"',
    '"o\\u006e"', '""', '" on"', 'true', '"true"', 'NaN', '-Infinity', '[1]', '{"a":1}', ' 85.0\r\n',
]
LITERALS = ['0', '7', '007', '2.10', '85', '21.5', '1E5', '9007199254740992', '89014103211118510720', 'on', 'true', 'NaN']
# fmt: on


@pytest.mark.parametrize('indexed', [[], ['bare']])
def test_a_bare_value_compares_as_in_a_field(indexed):
    tests = [sign + literal for literal in LITERALS for sign in ('=', '!=')] + ['>7', '<=2.1']
    broker = PluginBroker(config={'indexed': indexed})
    clients = {test: broker.add_client(test, f'bare?$payload{test}', f'field?.f{test}', qos=0) for test in tests}
    broker.publisher.publish('bare', *(value.encode() for value in BARE_VALUES))
    broker.publisher.publish('field', *(f'{{"f":{value}}}'.encode() for value in BARE_VALUES))
    for test, client in clients.items():
        messages = client.messages()
        in_field = [message.payload[len('{"f":') : -1] for message in messages if message.topic == 'field']
        assert in_field and [message.payload for message in messages if message.topic == 'bare'] == in_field, test
