# SPDX-License-Identifier: BSD-3-Clause
"""The option `resolve`: starts, ends and their IDs, while nothing fails."""

import mqtt
import pytest
from incidents import HOT, NO_RETAINED, OldClient, Site, pairs

SILENT, WAIT = 'q?silent:10s&resolve', 'd?becomes:10s&resolve&.t>10'


@pytest.mark.parametrize('qos', [0, 1, 2])
def test_start_and_end_have_one_id_and_the_qos_of_the_subscription(qos):
    site = Site(HOT, qos=qos)
    site.say(5, 11, 12, 6, 7, 11)
    assert [(site.word(m), m.payload, m.qos) for m in site.messages()] == [
        ('firing A', b'{"t": 11}', qos),
        ('recovered A', b'{"t": 6}', qos),
        ('firing B', b'{"t": 11}', qos),
    ]


def test_faults_within_one_packet_arrive_in_pairs():
    site = Site(HOT)
    site.publisher.publish('t/1', *[b'{"t":11}', b'{"t":5}'] * 20)
    assert site.hear() == pairs(0, 20)


def test_start_and_end_leave_before_the_broker_waits_for_another_packet():
    """A quiet broker waits for 100 ms. The state file must have the line first."""
    site = Site(HOT)
    site.say(11, 5)
    assert site.hear() == pairs(0, 1)
    for payload, word in (b'{"t":11}', 'firing B'), (b'{"t":5}', 'recovered B'):
        site.pager.publish('t/1', payload)
        site.pager.ping()
        assert [site.word(message) for message in site.pager.inbox] == [word]
        state = (site.folder / 'subscription-filter.jsonl').read_text()
        assert f'"id":"{site.ids[1]}","label":"{word.split()[0]}"' in state
        site.hear()


def test_publisher_cannot_forge_the_properties():
    site = Site(HOT)
    site.say(11, properties=[('alarm_state', 'resolved'), ('a', 'b'), ('alarm_id', 'x'), ('alarm_reason', 'z')] * 2)
    [message] = site.messages()
    assert len(message.properties.pop(b'alarm_id')) == 16
    assert message.properties == {b'a': b'b', b'alarm_state': b'firing'}


def test_share_groups_and_mqtt_3_are_refused_with_a_reason():
    site = Site(lines='plugin_opt_mqtt3 filter\n')
    with pytest.raises(ConnectionError):
        site.pager.subscribe('$share/g/' + HOT)
    assert OldClient(site.address, 'old').subscribe(HOT) == 0x80
    log = site.new_log()
    assert 'resolve does not work in a share group' in log and 'resolve needs MQTT 5' in log


def test_two_pagers_get_the_same_ids():
    site = Site(HOT, SILENT, WAIT)
    second = site.add_client('second', HOT, SILENT, WAIT)
    site.say(11, 5, 11)
    site.say('alive', topic='q')
    site.say(11, topic='d')
    heard = sorted(site.hear(after_s=11))
    assert heard == ['firing A', 'firing B', 'firing C', 'firing D', 'recovered A']
    assert sorted(site.hear(client=second)) == heard


def test_new_branch_gets_a_new_id_before_the_old_one_ends():
    site = Site('t/1?becomes&resolve&sql:.leak = TRUE OR .battery < 20')
    site.say({'leak': False, 'battery': 15}, {'leak': True, 'battery': 15}, {'leak': False, 'battery': 15})
    assert site.hear() == ['firing A', 'firing B', 'replaced A']
    site.say({'leak': False, 'battery': 99})
    assert site.hear() == ['recovered B']


def test_fault_after_null_gets_a_new_id_unless_becomes_has_a_time():
    site = Site(HOT, WAIT)
    site.say(13, {'t': None}, 17)
    assert site.hear() == ['firing A', 'firing B', 'replaced A']
    site.say(13, topic='d')
    assert site.hear(after_s=11) == ['firing C']
    site.say({'t': None}, 17, topic='d')
    assert set(site.hear(after_s=11)) <= {'firing C'}


def test_reminder_keeps_the_id():
    site = Site('t/1?becomes&refresh:1m&resolve&.t>10')
    site.say(11)
    site.wait(61)
    site.say(11, 5)
    assert site.hear() == ['firing A', 'firing A', 'recovered A']


def test_get_cuts_the_end_too():
    site = Site('t/1?becomes&resolve&get:.v&.t>10')
    site.say({'t': 11, 'v': 1}, {'t': 5, 'v': 2}, {'t': 11, 'v': 3}, 5)
    assert [m.payload for m in site.messages()] == [b'1', b'2', b'3', b'null']


def test_deletion_retires_all_alarms_of_its_topic_and_no_others():
    site = Site('t/%2B?becomes&per:.id&resolve&.t>10')
    site.say({'id': 1, 't': 11}, {'id': 2, 't': 11}, retain=True)
    site.say({'id': 1, 't': 11}, topic='t/2')
    site.say('', retain=True)
    assert site.hear() == ['firing A', 'firing B', 'firing C', 'retired A', 'retired B']


def test_deletion_retires_an_alarm_with_per_that_has_had_newer_reports():
    site = Site('t/%2B?becomes&per:.id&resolve&.t>10')
    site.say({'id': 1, 't': 11}, {'id': 2, 't': 11}, {'id': 1, 't': 12})
    assert site.hear() == ['firing A', 'firing B']
    site.say('', retain=True)
    assert sorted(site.hear()) == ['retired A', 'retired B']


def test_message_that_a_rule_hides_resolves_nothing():
    site = Site(HOT, config={'rules': [{'name': 'r', 'topic': 't/#', 'read': '.secret=false'}]})
    site.say({'t': 11, 'secret': False}, {'t': 5, 'secret': True})
    assert site.hear() == ['firing A']
    site.say({'t': 5, 'secret': False})
    assert site.hear() == ['recovered A']


# ---- wills and bridges ----


@pytest.mark.parametrize('will, delay_s, is_retained', [(b'{"t":0}', 0, False), (b'{"t":0}', 5, True), (b'', 0, True)])
def test_will_resolves_nothing(will, delay_s, is_retained):
    site = Site(HOT)
    device = site.add_client('d', will=('t/1', will, 1, 1), will_delay_s=delay_s, retains_will=is_retained)
    watcher = site.add_client('watcher', 't/1')
    site.say(11)
    device.drop()
    assert site.hear(after_s=6) == ['firing A']
    assert watcher.messages()[-1].payload == will
    site.say(will.decode(), retain=is_retained, qos=1)
    assert site.hear() == ['recovered A' if will else 'retired A']


def test_message_that_is_released_after_a_will_is_no_will():
    site = Site(HOT)
    site.say(11)
    site.publisher.ask(mqtt.publication('t/1', b'{"t":5}', qos=2)[:-4], mqtt.PUBREC)
    site.add_client('d', will=('t/2', b'{"t":5}', 2, 1)).drop()
    site.publisher.ping(mqtt.packet(mqtt.PUBREL, b'\0\1'))
    assert site.hear() == ['firing A', 'recovered A']


def test_retained_message_that_a_bridge_repeats_revives_no_sensor_but_a_heartbeat_does():
    site = Site(SILENT)
    site.say('alive', topic='q', retain=True)
    assert site.hear(after_s=11) == ['firing A']
    site.say('alive', topic='q', retain=True)
    assert site.hear(after_s=11) == ['firing A']
    for _ in range(4):
        site.say('alive', topic='q', retain=True)
        site.wait(4)
    assert site.hear() == ['recovered A']


# ---- SUBSCRIBE ----


@pytest.mark.parametrize('options, repeats', [(0, ['firing A', 'firing B']), (16, []), (NO_RETAINED, [])])
def test_subscribe_repeats_each_active_alarm_once(options, repeats):
    site = Site(HOT)
    site.say(11)
    site.say(11, topic='t/2', retain=True)
    site.say(11, 5, topic='t/3')
    site.hear()
    for _ in range(2):
        site.pager.subscribe(HOT, 1 | options)
        assert site.hear() == repeats
        site.pager.subscribe(HOT, 1 | options)
        assert site.hear() == repeats
        site.come_back()


def test_packet_that_names_a_subscription_many_times_repeats_its_alarms_once():
    site = Site(HOT)
    site.say(11)
    site.hear()
    site.pager.ask(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([HOT] * 50, 1)), mqtt.SUBACK)
    assert site.hear() == ['firing A']


def test_subscribe_disturbs_no_timer():
    timers = SILENT, WAIT, 's?silent:10s&changed:.t&resolve'
    site = Site(*timers)
    site.say('alive', topic='q', retain=True)
    for _ in range(4):
        site.say(11, topic='d', retain=True)
        site.say(11, topic='s', retain=True)
        for text in timers:
            site.pager.subscribe(text, 1)
        assert site.hear() == []
        site.wait(3)
    assert site.hear() == ['firing A', 'firing B', 'firing C']


def test_replayed_message_resolves_nothing():
    site = Site(HOT)
    site.say(5, retain=True)
    site.say(11)
    site.pager.subscribe(HOT, 1)
    assert set(site.hear()) == {'firing A'}


def test_repeats_write_nothing_to_the_disk():
    site = Site(HOT)
    site.say(11, topic='t/secret')
    site.hear()
    lines = (site.folder / 'subscription-filter.jsonl').read_text().count('"waiting"')
    for _ in range(5):
        site.pager.subscribe(HOT, 1)
        assert site.hear(after_s=1) == ['firing A']
    assert (site.folder / 'subscription-filter.jsonl').read_text().count('"waiting"') == lines


def test_alarms_without_resolve_leave_nothing_behind():
    site = Site('t/1?becomes&per:.id&.t>10', qos=0)
    before = site.state_bytes()
    site.say(*({'id': i, 't': 11} for i in range(10)))
    assert len(site.hear()) == 10
    assert (site.state_bytes(), site.counter('active'), site.alarms()) == (before, 0, [])
