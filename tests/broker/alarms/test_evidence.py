# SPDX-License-Identifier: BSD-3-Clause
"""What resolves an alarm or disarms `while`, where it depends on the broker: wills, decoded payloads, the index,
restarts and crashes. tests/common/throttle/test_recovery.c has the rule itself."""

import json

import pytest
from cases import skip_without
from plugin_broker import PluginBroker
from proto_wire import SCHEMA, compiled, f

RUN, STOP = {'state': 'run'}, {'state': 'stop'}


class Site(PluginBroker):
    """A pager with one subscription, and a device on the topic t."""

    def __init__(self, subscription, **options):
        super().__init__(**options)
        self.subscription, self.ids = subscription, []
        self.pager = self.add_client('pager', subscription)

    def report(self, *payloads, **options):
        encoded = [each if isinstance(each, bytes) else json.dumps(each).encode() for each in payloads]
        self.publisher.publish('t', *encoded, qos=1, **options)

    def die(self, will, **options):
        self.add_client('device', expiry_s=0, will=('t', will, 1, 1), **options).drop()

    def restart_with_pager(self, crashes=False, subscribes=False):
        self.restart(crashes)
        self.pager = self.add_client('pager', *([self.subscription] if subscribes else []))

    def heard(self, seconds=0):
        """As in ['firing A', 'recovered A']. IDs get letters in the order in which they appear."""
        self.wait(seconds)
        self.wait(6)  # for the state file
        words = []
        for message in self.pager.messages():
            properties = message.properties
            if properties[b'alarm_id'] not in self.ids:
                self.ids.append(properties[b'alarm_id'])
            word = properties.get(b'alarm_reason', properties[b'alarm_state']).decode()
            words.append(f'{word} {"ABCDEF"[self.ids.index(properties[b"alarm_id"])]}')
        return words


@pytest.mark.parametrize('will, retains', [(b'offline', False), (b'{"ts":0}', False), (b'', True)])
def test_a_will_frees_no_trapped_passenger(will, retains):
    site = Site('t?becomes&resolve&sql:.trapped IS NOT NULL')
    site.report({'ts': 1, 'trapped': True})
    site.die(will, retains_will=retains)
    assert site.heard() == ['firing A']
    site.report({'ts': 0})
    assert site.heard() == ['recovered A']


@pytest.mark.parametrize('restarts', [False, True])
def test_a_repeat_of_the_retained_report_from_before_the_will_revives_no_sensor(restarts):
    site = Site('t?silent:1m&resolve')
    site.report({'t': 1}, retain=True)
    site.die(b'offline')
    assert site.heard(60) == ['firing A']
    if restarts:
        site.restart_with_pager()
    site.report({'t': 1}, retain=True)  # as from a bridge that reconnects
    assert site.heard() == []
    site.report({'t': 2}, retain=True)
    assert site.heard() == ['recovered A']


def test_a_will_disarms_no_watchdog():
    site = Site('t?silent:1m&resolve&while&.state=run')
    site.report(RUN)
    site.die(json.dumps(STOP).encode())
    assert site.heard(60) == ['firing A']
    site.die(json.dumps(STOP).encode())
    assert site.heard() == []
    site.report(STOP)
    assert site.heard() == ['recovered A']


@pytest.mark.parametrize('subscription', ['t?{}', '?{}/t', '$share/g/t?{}'])
@pytest.mark.parametrize('config', [None, {'indexed': ['t']}], ids=['plain', 'indexed'])
def test_while_sees_the_messages_that_its_condition_rejects(subscription, config):
    site = Site(subscription.format('silent:1m&while&.state=run'), config=config)
    site.wait(1)
    site.report(RUN, STOP)
    site.wait(70)
    assert site.pager.messages() == []
    site.report(RUN)
    site.wait(70)
    assert len(site.pager.messages()) == 1


def test_a_watchdog_stays_disarmed_although_a_crash_brings_the_old_retained_message_back():
    site = Site('t?silent:1m&changed:.wh&while&.state=run')
    site.report({**RUN, 'wh': 1}, retain=True)
    site.save()
    site.report({**STOP, 'wh': 2}, retain=True)
    site.wait(6)
    site.restart_with_pager(crashes=True, subscribes=True)
    site.wait(70)
    assert site.pager.messages() == []


def test_a_meter_that_reports_by_exception_is_still_stuck_after_restarts():
    site = Site('t?silent:1m&changed:.wh&resolve&while&.state=run')
    site.report({**RUN, 'wh': 1})
    site.wait(50)
    site.report({'wh': 2})
    assert site.heard(20) == []
    site.restart_with_pager()
    assert site.heard(60) == ['firing A']
    site.restart_with_pager()
    site.report({**RUN, 'wh': 2})
    assert site.heard() == []
    site.report({**RUN, 'wh': 3})
    assert site.heard() == ['recovered A']


def test_the_hysteresis_of_an_alarm_with_a_wait_survives_a_restart():
    site = Site('t?becomes:1m&by:5&resolve&.t>90')
    site.report({'t': 91}, {'t': 89})
    assert site.heard(60) == []
    site.report({'t': 91})
    assert site.heard(60) == ['firing A']
    site.restart_with_pager()
    site.report({'t': 91}, {'t': 89})
    assert site.heard(60) == []
    site.report({'t': 84})
    assert site.heard() == ['recovered A']


def test_a_new_threshold_forgets_no_cause_from_another_message():
    site = Site('t?becomes&resolve&sql:.leak OR .smoke OR .battery < 20')
    site.report({'leak': True}, {'battery': 10})
    assert site.heard() == ['firing A', 'firing B', 'replaced A']
    site.pager.subscribe('t?becomes&resolve&sql:.leak OR .smoke OR .battery < 15', 1)
    site.report({'leak': True}, {'battery': 99})
    assert set(site.heard()) == {'firing B'}
    site.report({'leak': False})
    assert site.heard() == ['recovered B']


@pytest.mark.parametrize('restarts', [False, True])
@pytest.mark.parametrize(
    'alarm, fault',
    [
        ('becomes&resolve&.sub.list[*]=7', f(11, f(10, 7))),
        ('becomes:1m&resolve&sql:.level IS NOT NULL', f(14, 3)),
        ('silent:1m&resolve&while&sql:.level IS NOT NULL', f(14, 3)),
    ],
    ids=['list', 'wait', 'while'],
)
def test_decoded_protobuf_resolves_by_omission_in_the_same_kind_of_report(alarm, fault, restarts):
    skip_without('protoc')
    entry = {'topic': 't', 'format': 'protobuf', 'schema': 'x.desc', 'message': 't.M'}
    site = Site(f't?{alarm}', config={'formats': [entry]}, files={'x.desc': compiled(SCHEMA)})
    site.report(f(2, 1) + fault)
    assert site.heard(60) == ['firing A']
    if restarts:
        site.restart_with_pager()
    site.report(f(18, f(4, b'another kind')), b'\x10', b'offline')
    assert site.heard() == []
    site.report(f(2, 2))
    assert site.heard() == ['recovered A']
