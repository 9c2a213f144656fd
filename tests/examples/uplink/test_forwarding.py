# SPDX-License-Identifier: BSD-3-Clause
"""The uplink between an edge and a plain Mosquitto: what arrives, also after outages, restarts and crashes."""

import itertools
import json
import signal
import time

from edge import SHORT_PAUSES, VERSIONS, Edge, PlainCloud, Uplink, start, start_with_backlog
from mock_cloud import ACCEPT, IGNORE
from stage import expect, make_certificates, numbers


def begin_outage(uplink: Uplink, cloud: PlainCloud) -> None:
    start = len(uplink.log.lines)
    cloud.stop()
    uplink.log.await_line('cannot connect to the cloud', start)


def test_measurements_wait_and_events_do_not() -> None:
    edge, uplink, _ = start()
    edge.publish('{"power":1}', '{"power":2}', topic='home/meter', qos=0)
    edge.publish('{"leak":true}', '{"leak":false}', topic='home/sink', qos=0)
    edge.publish('{"action":1}', '{"action":1}', topic='home/button')
    edge.publish('no', topic='private')
    expect(uplink.payloads(), ['{"power":1}', '{"leak":true}', '{"leak":false}', '{"action":1}', '{"action":1}'])
    uplink.log.await_line('to the cloud 6 messages, 65 bytes; to the edge 0 messages, 0 bytes')


def test_several_topics() -> None:
    edge, uplink, _ = start(at_edge={'subscribe': 'home/a?.n>1\nhome/end/#'})
    edge.publish('{"n":1}', '{"n":2}', topic='home/a')
    expect(uplink.payloads(), ['{"n":2}'])


def test_logins_that_are_tied_to_client_identifiers() -> None:
    line = 'use_username_as_clientid true\n'
    edge, uplink, _ = start(line, Edge(line))
    expect(uplink.payloads(), [])
    uplink.stop()
    edge.publish(*numbers(30))
    uplink.start()
    expect(uplink.payloads(), numbers(30))


def test_messages_arrive_unchanged() -> None:
    edge, uplink, _ = start()
    edge.publish('x' * 1_000_000, topic='home/küche', properties=[('unit', '\ufeff°C')])
    (message,) = uplink.messages()
    expect(
        (message.topic, message.payload, message.properties),
        ('home/küche', b'x' * 1_000_000, {b'unit': '\ufeff°C'.encode()}),
    )


def test_a_subscription_identifier_stays_behind() -> None:
    """The session can have one from an earlier client. A broker closes the connection of a client that publishes one."""
    edge = Edge()
    expect(
        edge.run_client(
            'mosquitto_sub -V 5 -c -q 1 -i uplink -u uplink -P PASSWORD -t home/old -D subscribe subscription-identifier 7 -E'
        ),
        0,
    )
    edge, uplink, _ = start(edge=edge, at_edge={'subscribe': 'home/end/#'})
    edge.publish('on', topic='home/old')
    expect(uplink.payloads(), ['on'])


def test_a_shared_subscription() -> None:
    edge, uplink, _ = start(at_edge={'subscribe': '$share/uplinks/home/%23?changed'})
    edge.publish('on', 'on', 'off')
    expect(uplink.payloads(), ['on', 'off'])


def test_an_outage() -> None:
    edge, uplink, cloud = start()
    begin_outage(uplink, cloud)
    for number in range(1200):  # more than Mosquitto queues by default
        edge.publish(str(number), qos=number % 2)
    cloud.start()
    expect(uplink.payloads(), numbers(1200))


def test_a_first_start_without_the_cloud() -> None:
    edge, cloud = Edge(), PlainCloud()
    cloud.start()
    cloud.stop()
    uplink = Uplink(edge, cloud)
    edge.publish(*numbers(5))
    for pause in '0.01', '0.02', '0.04', '0.05':
        uplink.log.await_line(f'Next attempt in {pause} s')
    cloud.start()
    expect(uplink.payloads(), numbers(5))


def test_intervals_go_on_through_an_outage() -> None:
    edge, uplink, cloud = start()
    edge.publish('{"power":0}', topic='home/meter')
    expect(uplink.payloads(), ['{"power":0}'])
    begin_outage(uplink, cloud)
    edge.run_client('mosquitto_pub -i uplink -c -u uplink -P PASSWORD -t none -n')  # the uplink loses the edge too
    uplink.log.await_line('connected to the edge', times=2)
    edge.publish('{"power":1}', topic='home/meter')
    cloud.start()
    expect(uplink.payloads(), [])


def test_sighup_before_and_during_an_outage() -> None:
    edge, uplink, cloud = start()
    edge.reload()
    begin_outage(uplink, cloud)
    edge.publish(*numbers(150))
    edge.reload()
    edge.publish(*numbers(160, 150))
    cloud.start()
    expect(uplink.payloads(), numbers(160))


def test_a_restart_and_a_crash_of_the_edge_and_the_uplink() -> None:
    edge, uplink, cloud = start()
    for process, how in itertools.product([edge, uplink], [signal.SIGTERM, signal.SIGKILL]):
        begin_outage(uplink, cloud)
        edge.publish(*numbers(150))
        if process is edge and how == signal.SIGKILL:
            edge.save()
        process.stop(how)
        process.start()
        edge.publish(*numbers(160, 150))
        cloud.start()
        expect(uplink.payloads(), numbers(160))


def test_a_crash_of_the_cloud() -> None:
    edge, uplink, cloud = start()
    cloud.save()
    cloud.process.send_signal(signal.SIGSTOP)  # the first message is sent, but never read
    edge.publish(*numbers(30))
    cloud.stop(signal.SIGKILL)
    cloud.start()
    expect(uplink.payloads(), numbers(30))


def test_crashes_while_a_message_is_on_its_way() -> None:
    edge, uplink, cloud = start_with_backlog(
        [], lambda payload, attempt: IGNORE if attempt == 1 and payload in ('10', '20') else ACCEPT
    )
    edge.publish(*numbers(30))
    cloud.log.await_line(': 10 is not accepted')
    uplink.stop(signal.SIGKILL)
    uplink.start()
    cloud.log.await_line(': 20 is not accepted')
    uplink.stop(signal.SIGKILL)
    uplink.start()
    expect(list(dict.fromkeys(uplink.payloads())), numbers(30))


def test_the_edge_restarts_while_a_message_is_on_its_way() -> None:
    edge, uplink, cloud = start()
    cloud.process.send_signal(signal.SIGSTOP)
    edge.publish(*numbers(5))
    edge.stop()
    uplink.log.await_line('cannot connect to the edge')
    cloud.process.send_signal(signal.SIGCONT)
    edge.start()
    assert uplink.payloads() in (numbers(5), ['0', *numbers(5)]), 'only the first may come twice'


def test_a_message_from_before_a_crash_does_not_acknowledge_a_later_one() -> None:
    """The edge gives both the same packet identifier."""
    edge, uplink, cloud = start()
    edge.save()
    cloud.process.send_signal(signal.SIGSTOP)
    line = len(edge.log.lines)
    edge.publish('before')
    edge.log.await_line('Sending PUBLISH to uplink', line)
    edge.client.ping()
    edge.stop(signal.SIGKILL)
    uplink.log.await_line('cannot connect to the edge')
    line = len(edge.log.lines)
    edge.start()
    edge.publish('after')
    uplink.log.await_line('connected to the edge', times=2)
    cloud.process.send_signal(signal.SIGCONT)
    expect(uplink.payloads(), ['before', 'after'])
    edge.stop()
    acknowledged = [text.partition('Mid: ')[2] for text in edge.log.having('Received PUBACK from uplink', line)]
    expect(acknowledged.count(acknowledged[0]), 1)


def test_an_edge_that_has_lost_the_session() -> None:
    edge, uplink, _ = start()
    edge.stop(signal.SIGKILL)
    (edge.folder / 'mosquitto.db').unlink(missing_ok=True)
    edge.start()
    uplink.log.await_line('connected to the edge', times=2)
    edge.publish('{"power":1}', '{"power":2}')
    expect(uplink.payloads(), ['{"power":1}'])
    expect(len(uplink.log.having('the edge has lost the session')), 1)


def test_retained_messages_and_their_deletion() -> None:
    edge = Edge()
    edge.publish('on', topic='home/lamp', retain=True)
    edge, uplink, cloud = start(edge=edge)
    edge.publish('there', topic='home/old', retain=True)
    edge.publish('ring', topic='home/bell', retain=True)
    edge.publish('passing')
    expect(uplink.payloads(), ['on', 'there', 'ring', 'passing'])
    begin_outage(uplink, cloud)
    edge.publish('off', topic='home/lamp', retain=True)
    edge.publish('', topic='home/old', retain=True)
    for process in edge, uplink:
        process.stop()
        process.start()
    cloud.start()
    expect(uplink.payloads(), ['off', ''])
    expect(cloud.retained('home/#'), {'home/lamp': b'off', 'home/bell': b'ring'})


def test_a_cloud_without_retained_messages() -> None:
    for mqtt3 in False, True:  # only MQTT 5 can announce it
        edge, uplink, _ = start('retain_available false\n', mqtt3=mqtt3, retain=not mqtt3)
        edge.publish('on', retain=True, properties=[('a', 'b')])
        expect(uplink.payloads(), ['on'])


def test_rate() -> None:
    edge, uplink, _ = start(mqtt3=True, rate=50)
    began = time.monotonic()
    edge.publish(*numbers(20))
    expect(uplink.payloads(), numbers(20))
    assert time.monotonic() - began >= 20 / 50, 'it sends too fast'  # load can only make it slower


def test_commands_also_during_an_outage() -> None:
    for settings in VERSIONS:
        edge, uplink, cloud = start(subscribe='commands/#', **settings)
        edge.client.subscribe('commands/#', 1, 0)
        uplink.stop()
        cloud.publish('while away', topic='commands/lamp')
        uplink.start()
        cloud.publish('later', topic='commands/lamp')
        cloud.publish('', topic='commands/end')
        expect([message.payload for message in edge.receive_until('commands/end')], [b'while away', b'later'])


def test_messages_do_not_come_back() -> None:
    _, uplink, cloud = start(subscribe='home/#')
    expect(uplink.payloads(), [])
    cloud.log.await_line('Sending PUBACK to edge-1')
    expect(cloud.log.having('Sending PUBLISH to edge-1'), [])


def test_rules_and_the_acl_hold_in_both_directions() -> None:
    rules = [
        {'name': 'lock', 'topic': 'home/lock', 'read': "$username <> 'uplink'"},
        {'name': 'heat', 'topic': 'commands/heat', 'write': '.to < 30'},
    ]
    edge, uplink, cloud = start(
        edge=Edge(config=json.dumps({'rules': rules})), subscribe='commands/#\nadmin/#', at_edge={'subscribe': '#'}
    )
    edge.publish('denied by a rule', topic='home/lock')
    edge.publish('denied by the ACL', topic='private')
    edge.publish('allowed')
    expect(uplink.payloads(), ['allowed'])
    expect(cloud.log.having("'private'"), [])
    edge.client.subscribe('#', 1, 0)
    cloud.publish('{"to":90}', '{"to":20}', topic='commands/heat')
    cloud.publish('denied by the ACL', topic='admin/reset')
    cloud.publish('', topic='commands/end')
    expect([message.payload for message in edge.receive_until('commands/end')], [b'{"to":20}'])
    uplink.log.await_line("dropped 'admin/reset' (17 bytes), which the edge refuses: Not authorized")


def test_messages_with_qos_0_are_bounded() -> None:
    edge, uplink, cloud = start(edge=Edge('persistence true\n'), constants=SHORT_PAUSES | {'MAX_INBOX': 3})
    begin_outage(uplink, cloud)
    edge.publish(*numbers(5), qos=0)
    uplink.log.await_line('Set upgrade_outgoing_qos true at the edge', times=2)
    edge.stop()
    edge.start()
    cloud.start()
    expect(uplink.payloads(), numbers(3))


def test_tls_with_a_private_ca() -> None:
    lines, files = make_certificates()
    edge, uplink, cloud = start(lines, **files)
    edge.publish(*numbers(150), 'x' * 100_000)
    expect(uplink.payloads(), [*numbers(150), 'x' * 100_000])
    uplink.stop()
    for wrong in {'cafile': ''}, {'host': 'localhost'}:
        untrusting = Uplink(edge, cloud, {}, None, **files | wrong)
        assert 'Check host and cafile. Next attempt in 300 s' in untrusting.log.await_line('is not trusted')
        untrusting.stop()
