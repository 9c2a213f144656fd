# SPDX-License-Identifier: BSD-3-Clause
"""A bridge fetches the retained messages again at each connection. They must not keep a dead device's watchdog quiet."""

import itertools
import time

import brokers
import pytest
from cases import to_close
from connection import PATIENCE_S, publish_packets
from plugin_broker import PluginBroker

WATCHDOG = 'f/%2B?silent:100s'


class Site:
    """A hub fetches f/# from an edge broker, where the device f/1 has retained `online`."""

    def __init__(self, watchdog=WATCHDOG, line='f/# in 1', edge_lines='', bridge_lines='', qos=1):
        port, reservation = brokers.reserve_port()
        to_close.append(reservation.close)
        self.edge = PluginBroker(f'log_type all\n{edge_lines}listener {port} 127.0.0.1\n')
        self.hub = PluginBroker(
            f'log_type all\nconnection edge\naddress 127.0.0.1:{port}\nbridge_protocol_version mqttv50\nremote_clientid hub\n'
            f'remote_username ann\nkeepalive_interval 6000\nnotifications false\nrestart_timeout 1\ntopic {line}\n'
            + bridge_lines
        )
        self.qos, self.n_connections, self.numbers = qos, 0, itertools.count(1)
        self.pager = self.hub.add_client('pager', *[watchdog] * bool(watchdog))
        self.hub.save()
        self.await_bridge()
        self.report()

    def await_log(self, broker, text, times, step_s=0):
        deadline = time.monotonic() + PATIENCE_S
        while broker.log().count(text) < times:
            assert time.monotonic() < deadline, text
            broker.wait(step_s)

    def await_bridge(self):
        self.n_connections += 1
        self.await_log(self.hub, 'sending CONNECT', self.n_connections, step_s=0.5)
        self.await_log(self.edge, 'Sending SUBACK to hub', self.n_connections)
        self.await_link()

    def await_link(self):
        """Until the hub has all that the edge has sent."""
        witness = self.hub.add_client('witness', 'f/last/+', qos=0, expiry_s=0)
        self.publish(f'f/last/{next(self.numbers)}', 'last', retain=False)
        while not witness.inbox:
            witness.read()
        witness.leave()

    def publish(self, topic, payload, retain):
        self.edge.publisher.ping(publish_packets(topic, payload.encode(), self.qos, retain, next(self.numbers)))

    def report(self, payload='online', topic='f/1'):
        self.publish(topic, payload, retain=True)
        self.await_link()

    def cut(self):
        """Take the bridge's connection over, and wait until the hub knows."""
        n_before = self.hub.log().count('Client local.hub ')
        self.edge.add_client('hub').leave()
        self.await_log(self.hub, 'Client local.hub ', n_before + 1)

    def fires(self, story):
        """A step is a number of seconds, an event, or the payload of a report. A reconnect takes about two seconds."""
        for step in story.split():
            if step.isdigit():
                self.edge.wait(int(step))
                self.hub.wait(int(step))
            elif step == 'reconnect':
                self.cut()
                self.await_bridge()
            elif step in ('restart', 'crash'):
                self.hub.settle()
                self.hub.restart(crashes=step == 'crash')
                self.pager = self.hub.add_client('pager')
                self.await_bridge()
            else:
                self.report(step)
        return self.pager.messages() != []


@pytest.mark.parametrize('bridge_lines', ['cleansession true\n', 'bridge_session_expiry_interval 9999\n'])
@pytest.mark.parametrize(
    'story, fires',
    [
        ('40 reconnect 40 reconnect 21', True),
        ('70 online 70 online 70', False),
        ('40 reconnect 30 online 80', False),
        ('40 reconnect 30 online 40 reconnect 61', True),
        ('40 restart 60 restart 41', True),
    ],
)
def test_a_resent_message_is_no_sign_of_life_but_an_equal_heartbeat_is(story, fires, bridge_lines):
    assert Site(bridge_lines=bridge_lines).fires(story) == fires


def test_a_crash_does_not_turn_the_resent_message_into_a_sign_of_life():
    site = Site()
    assert not site.fires('crash 60 restart')
    assert site.fires('41')


def test_the_same_holds_with_qos_2_and_several_topics():
    site = Site(line='f/# in 2', qos=2)
    site.report(topic='f/2')
    site.fires('60 reconnect')
    site.hub.wait(41)
    assert sorted(message.topic for message in site.pager.messages()) == ['f/1', 'f/2']


def test_a_report_during_the_outage_counts_if_it_differs():
    site = Site(bridge_lines='cleansession true\n')
    site.fires('60')
    site.cut()
    site.publish('f/1', 'later', retain=True)
    site.await_bridge()
    assert not site.fires('90')
    assert site.fires('11')


def test_a_watchdog_that_starts_with_the_retained_message_counts_the_first_heartbeat():
    site = Site(watchdog='')
    site.fires('reconnect')
    site.pager.subscribe(WATCHDOG, 1)
    assert not site.fires('70 online 70')
    assert site.fires('31')


@pytest.mark.parametrize('condition', ['$payload=online', 'where:$payload=online'])
def test_a_heartbeat_counts_if_the_filter_has_held_the_resent_message_back(condition):
    assert not Site(f'{WATCHDOG}&{condition}').fires('offline 30 reconnect 30 online 80')


def test_a_heartbeat_at_the_hub_itself_counts():
    site = Site()
    site.fires('40 reconnect 30')
    site.hub.publisher.publish('f/1', b'online', retain=True)
    assert not site.fires('80')


def test_a_resent_message_resolves_no_incident_however_often_it_comes():
    site = Site(WATCHDOG + '&resolve')
    assert site.fires('101')
    for _ in range(4):
        site.fires('40')
        site.cut()
        site.await_bridge()
        assert all(message.properties[b'alarm_state'] == b'firing' for message in site.pager.messages())


@pytest.mark.parametrize('line', ['f/%23?changed&refresh:1s in 1', 'f/# in 1 "" ?changed&refresh:1s/'])
def test_the_first_heartbeat_counts_if_the_bridge_fetches_retained_messages_only_once(line):
    site = Site(
        line=line, edge_lines='plugin_opt_bridge_retained once\n', bridge_lines='bridge_session_expiry_interval 9999\n'
    )
    assert not site.fires('40 reconnect 30 online 80')
    assert site.fires('reconnect 21')


def test_behind_a_line_with_a_filter_changed_ignores_resent_messages():
    assert Site(WATCHDOG + '&changed', line='f/%23?$payload!=x in 1').fires('60 reconnect 41')
