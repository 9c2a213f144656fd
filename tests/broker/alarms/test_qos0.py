# SPDX-License-Identifier: BSD-3-Clause
"""An alarm that was published with QoS 0 leaves like any such message. It is sent again only if the broker drops it."""

import select
import signal
from pathlib import Path

import mqtt
import pytest
from plugin_broker import PluginBroker

ALARM, LEAK, DRY = 't/%2B?becomes&.leak=true', b'{"leak":true}', b'{"leak":false}'


@pytest.mark.parametrize('qos', [0, 1])
def test_a_slow_client_gets_dropped_alarms_in_order_once_it_reads(qos):
    broker = PluginBroker('max_queued_messages 50')
    client = broker.add_client('slow', ALARM, qos=qos, window=20)
    topics = [f't/{i}' for i in range(400)]
    broker.publisher.ping(b''.join(mqtt.publication(topic, LEAK + b' ' * 2000) for topic in topics))
    assert broker.newly_dropping() == ['slow']
    received = []
    for _ in range(15):
        broker.wait(0.1)
        while select.select([client], [], [], 0)[0]:  # a full buffer would drop the answer to a ping
            client.read()
            received += client.take(set())
            broker.settle()
    assert [each.topic for each in received] == topics


def test_it_keeps_its_place_among_other_messages():
    """Neither the all-clear nor a deletion overtakes, marks or cancels it, and it does not wait behind a backlog."""
    broker = PluginBroker()
    client = broker.add_client('c', ALARM, 't/%23?.leak=false', 'job', window=1)
    broker.publisher.publish('job', b'1', b'2', qos=1)
    broker.publisher.publish('t/1', LEAK, DRY, LEAK, b'', retain=True)
    assert [(each.payload, each.properties) for each in client.messages()] == [
        (payload, {}) for payload in [b'1', LEAK, DRY, LEAK, b'2']
    ]


@pytest.mark.parametrize('end', ['disconnect', 'broken', 'stop', 'crash'])
def test_only_the_next_report_repeats_it(end):
    """A button press that the client has read must not arrive twice."""
    broker = PluginBroker()
    client = broker.add_client('c', ALARM)
    broker.save()
    broker.publisher.publish('t/1', LEAK)
    assert len(client.messages()) == 1
    broker.wait(1)
    if end == 'broken':
        client.drop()
    elif end == 'disconnect':
        client.leave()
    else:
        broker.restart(crashes=end == 'crash')
    client = broker.add_client('c')
    broker.wait(1)
    assert client.messages() == []
    broker.publisher.publish('t/1', LEAK)
    assert len(client.messages()) == (end != 'disconnect')


def test_two_reloads_in_a_row_do_not_hide_upgrade_outgoing_qos():
    """The plugin would take the queued alarms for dropped ones, and send them again."""
    broker = PluginBroker('upgrade_outgoing_qos true')
    broker.new_log()
    for _ in range(2):  # without a packet in between, which would begin another round of the broker's loop
        broker.process.send_signal(signal.SIGHUP)
        logged = ''
        while 'in force' not in logged and broker.process.poll() is None:
            logged += broker.unread_log.read()
        while 'State:\tS' not in Path(f'/proc/{broker.process.pid}/status').read_text():
            pass
    client = broker.add_client('c', ALARM, window=1)
    topics = [f't/{i}' for i in range(5)]
    for topic in topics:
        broker.publisher.publish(topic, LEAK)
    broker.wait(1)
    assert [each.topic for each in client.messages()] == topics
