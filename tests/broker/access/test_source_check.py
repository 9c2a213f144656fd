# SPDX-License-Identifier: BSD-3-Clause
"""check_retain_source: the broker withholds a retained message whose publisher may no longer write it. Such a message
hides no alarm, rules do not withhold what they have accepted, and the plugin grants nothing that the ACL denies."""

import json

import mqtt
import pytest
from brokers import reserve_port
from cases import to_close
from plugin_broker import ALLOW_ALL, PLUGIN, PluginBroker
from process import ACCESS_PLUGIN

ALARMS = ['t?becomes&.leak=true', 't?changed:.leak']
ONLY_ANN = {'rules': [{'name': 'r', 'topic': 't', 'write': "$username = 'ann'"}]}
ACCESS = {'rule': '', 'acl_file': '', 'unknown plugin': ACCESS_PLUGIN}


def report(client, topic='t', leak=True, **options):
    client.publish(topic, json.dumps({'leak': leak, 'by': client.name}).encode(), qos=1, **options)


def senders(client):
    return [json.loads(message.payload)['by'] for message in client.messages()]


def with_revoked_publisher(access, lines=''):
    """The client `old` has left a retained leak. Only the user ann may write now."""
    broker = PluginBroker(lines + ACCESS[access], config={}, acl=None if access == 'rule' else ALLOW_ALL)
    report(broker.add_client('old', user='old'), retain=True)
    if access == 'rule':
        broker.write_config(ONLY_ANN)
    else:
        broker.write('acl', 'pattern read #\nuser ann\ntopic write #\n')
    broker.reload_files()
    return broker


def wait_long(broker):
    for _ in range(10):
        broker.wait(3)


# ---- alarms ----


@pytest.mark.parametrize('is_report_late', [False, True])
@pytest.mark.parametrize(
    'access, qos', [('rule', 0), ('rule', 1), ('acl_file', 0), ('acl_file', 1), ('unknown plugin', 1)]
)
def test_a_withheld_message_holds_no_report_back(access, qos, is_report_late):
    broker = with_revoked_publisher(access)
    clients = [broker.add_client(f'c{n}', text, qos=qos) for n, text in enumerate(ALARMS)]
    if is_report_late:
        wait_long(broker)
    report(broker.publisher)
    report(broker.publisher)
    wait_long(broker)
    assert [senders(client) for client in clients] == [['publisher'], ['publisher']]


@pytest.mark.parametrize('access', ACCESS)
def test_a_withheld_message_hides_no_alarm_from_an_offline_client(access):
    broker = with_revoked_publisher(access)
    broker.add_client('pager', ALARMS[0]).leave()
    report(broker.publisher)
    wait_long(broker)
    pager = broker.add_client('pager')
    wait_long(broker)
    assert senders(pager) == ['publisher']


@pytest.mark.parametrize('event', ['reconnect', 'other message'])
def test_a_message_that_an_unknown_plugin_has_withheld_is_not_sent_again(event):
    broker = with_revoked_publisher('unknown plugin')
    pager = broker.add_client('pager', 'other', ALARMS[0])
    if event == 'reconnect':
        pager.leave()
        pager = broker.add_client('pager')
    report(broker.publisher, 'other')
    wait_long(broker)
    assert senders(pager) == ['publisher']
    report(broker.publisher)
    assert senders(pager) == ['publisher']


@pytest.mark.parametrize('options', ['becomes&resolve', 'becomes:1s'])
def test_an_alarm_that_the_plugin_sends_itself_is_not_lost(options):
    """No source check follows its READ, so the withheld message can be the one that raises it."""
    broker = with_revoked_publisher('acl_file')
    pager = broker.add_client('pager', f't?{options}&.leak=true')
    report(broker.publisher)
    wait_long(broker)
    assert len(pager.messages()) == 1


def with_retained_leaks(access, n, lines=''):
    broker = PluginBroker(lines + ACCESS[access], acl=ALLOW_ALL)
    for number in range(n):
        report(broker.publisher, f'd/{number}', retain=True)
    return broker, sorted(f'd/{number}' for number in range(n))


def take_all(broker, client):
    taken = []
    for _ in range(30):
        taken += client.messages()
        broker.wait(1)
    return sorted(message.topic for message in taken if message.topic != 'bulk')


@pytest.mark.parametrize('access', ['acl_file', 'unknown plugin'])
def test_a_retained_alarm_that_a_full_queue_has_dropped_is_sent_again(access):
    broker, topics = with_retained_leaks(access, 20, 'max_queued_messages 5\n')
    pager = broker.add_client('pager', 'd/%2B?becomes&.leak=true', window=1)
    assert take_all(broker, pager) == topics


@pytest.mark.parametrize('access', ['acl_file', 'unknown plugin'])
def test_a_retained_alarm_with_qos_0_arrives_behind_a_backlog(access):
    broker, topics = with_retained_leaks(access, 20, 'max_queued_messages 100\n')
    pager = broker.add_client('pager', 'bulk', qos=0)
    broker.publisher.publish('bulk', *[b'x' * 8000] * 300)
    pager.socket.sendall(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription(['d/%2B?becomes&.leak=true'], 0, 0)))
    broker.settle()
    for _ in range(100):  # the broker would drop a PINGRESP too, so make room first
        pager.read()
        broker.settle(1)
        if len(pager.inbox) > 50:
            break
    assert 'Outgoing messages are being dropped for client pager' in broker.log()
    assert take_all(broker, pager) == topics


@pytest.mark.parametrize('access', ['acl_file', 'unknown plugin'])
def test_a_slow_client_gets_each_retained_alarm_once(access):
    broker, topics = with_retained_leaks(access, 10)
    pager = broker.add_client('pager', 'd/%2B?becomes&.leak=true', window=1)
    wait_long(broker)
    assert take_all(broker, pager) == topics
    for topic in topics:
        report(broker.publisher, topic)
    assert take_all(broker, pager) == []


# ---- rules ----


def test_a_new_rule_blames_no_publisher():
    broker = with_revoked_publisher('rule', 'plugin_opt_sys_interval 1\n')
    reader = broker.add_client('reader', 't')
    broker.wait(2)
    assert reader.messages() == []
    assert 'rule "r" hides the retained message on \'t\'' in broker.log()
    assert 'from client old' not in broker.log()
    reader.subscribe('$SYS/broker/subscription-filter/rules/r/deniedWrites')
    assert [message.payload for message in reader.messages()] == [b'0']


# ---- bridges ----


def listening_broker(lines='', **options):
    port, lock = reserve_port()
    to_close.append(lock.close)
    return PluginBroker(f'{lines}listener {port} 127.0.0.1\n', **options), port


def seen_by_a_late_subscriber(remote, local):
    """A device of `remote` has left a retained message, which the bridge of `local` fetches."""
    early = local.add_client('early', 't')
    report(remote.publisher, retain=True)
    while not early.inbox:
        early.read()
    return senders(local.add_client('late', 't'))


def bridge_to(port, *lines):
    return '\n'.join(['connection c', f'address 127.0.0.1:{port}', 'bridge_protocol_version mqttv50', *lines, ''])


def test_a_rule_judges_a_bridge_by_its_local_username():
    remote, port = listening_broker()
    local = PluginBroker(bridge_to(port, 'local_username ann', 'remote_username far', 'topic t in 1'), ONLY_ANN)
    assert seen_by_a_late_subscriber(remote, local) == ['publisher']
    local.restart()
    assert senders(local.add_client('later', 't')) == ['publisher']


def cluster(lines='', **options):
    a, port = listening_broker('plugin_opt_cluster a\n' + lines, **options)
    names = 'local_clientid cluster.a', 'remote_clientid node.b', 'remote_username node.b'
    bridge = bridge_to(port, *names, 'notifications false', 'topic "%23?sql:cluster IS NULL" in 2')
    return a, PluginBroker('plugin_opt_cluster b\n' + lines + bridge, **options)


def test_a_rule_does_not_hide_the_message_of_another_node():
    assert seen_by_a_late_subscriber(*cluster(config=ONLY_ANN)) == ['publisher']


@pytest.mark.parametrize('line, expected', [('', []), ('check_retain_source false\n', ['publisher'])])
def test_the_acl_hides_the_message_of_another_node(line, expected):
    nodes = cluster(line, acl='user node.b\ntopic read #\nuser ann\ntopic t\n')
    assert seen_by_a_late_subscriber(*nodes) == expected


@pytest.mark.parametrize('plugin', [PLUGIN, None], ids=['with the plugin', 'without'])
@pytest.mark.parametrize('writer, expected', [('near', []), ('far', ['publisher'])])
def test_the_acl_judges_a_bridge_by_its_remote_username(writer, expected, plugin):
    remote, port = listening_broker()
    bridge = bridge_to(port, 'local_username near', 'remote_username far', 'topic t in 1')
    local = PluginBroker(bridge, acl=f'user ann\ntopic read t\nuser {writer}\ntopic write t\n', plugin=plugin)
    assert seen_by_a_late_subscriber(remote, local) == expected
