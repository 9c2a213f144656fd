# SPDX-License-Identifier: BSD-3-Clause
"""`where:` in a broker: edits, restarts, prefixes, groups, wills and notes. throttle-where has the single rules."""

import json

import pytest
from incidents import NO_RETAINED, Site
from sparkplug_wire import FORMATS, birth, metric, payload

TEMP = 'where:.type=temp'
HAS_POWER = 'where:sql:.power IS NOT NULL'
WATCHDOG = 't/%2B?silent:10s&resolve'


def reading(kind, value):
    return {'type': kind, 'value': value}


def crash(site, topic='t/1', will='offline'):
    """A device connects, and loses its connection."""
    site.add_client('device', expiry_s=0, will=(topic, will.encode(), 0, 0)).drop()
    site.settle()


def test_battery_report_neither_cancels_the_wait_nor_closes_the_incident():
    site = Site(f't/1?becomes:5s&resolve&{TEMP}&.value>30')
    site.say(reading('temp', 35), reading('battery', 3))
    assert site.hear(after_s=6) == ['firing A']
    site.come_back()
    site.say(reading('battery', 3))
    assert 'recovered A' not in site.hear()
    site.say(reading('temp', 20))
    assert site.hear() == ['recovered A']


def test_backfill_closes_nothing():
    site = Site('t/1?becomes&by:2&resolve&.t>55&where:sql:AGE(.ts) < 300')
    now = site.clocks.wall_s()
    site.say({'ts': now, 't': 60}, {'ts': now - 900, 't': 20}, {'ts': now, 't': 54})
    assert site.hear() == ['firing A']
    site.say({'ts': now, 't': 50})
    assert site.hear() == ['recovered A']


@pytest.mark.parametrize(
    'text',
    [
        "becomes&where:sql:.k = 'a&b'&where:.id=1&.v>5",
        'where:.id=1&becomes&.v>5&where:.k=a%26b',
        "where:sql:.id = 1 AND .k = 'a&b'&becomes&sql:.v > 5",
    ],
)
def test_where_stands_anywhere_and_is_saved(text):
    site = Site('t/1?' + text)
    site.come_back()
    site.say(*({'k': k, 'id': id, 'v': v} for k, id, v in [('a&b', 1, 9), ('a&b', 2, 0), ('c', 1, 0), ('a&b', 1, 8)]))
    site.say({'k': 'a&b', 'id': 1, 'v': 0}, {'k': 'a&b', 'id': 1, 'v': 7})
    assert [json.loads(each)['v'] for each in site.hear()] == [9, 7]


def test_user_property_named_where_is_escaped_and_saved():
    site = Site('t/1?a=1&where%3Ax=1')
    site.come_back()
    for value in '1', '2':
        site.say(value, properties=[('a', '1'), ('where:x', value)])
    assert site.hear() == ['1']


def test_retained_message_is_selected_too():
    site = Site()
    site.say(reading('temp', 35), retain=True)
    site.say(reading('humidity', 90), topic='t/2', retain=True)
    site.pager.subscribe(f't/%2B?becomes&get:.value&{TEMP}&.value>30', 1)
    assert site.hear() == ['35']


def test_prefixes_that_differ_only_in_where_stay_apart_in_a_queue():
    prefixes = [f'?becomes&.value>30&where:.type={kind}/t/1' for kind in ('temp', 'hum')]
    site = Site(*prefixes)
    site.pager.leave()
    site.say(reading('hum', 90), reading('temp', 35), reading('hum', 91), qos=1)
    site.connect()
    assert [each.topic for each in site.messages()] == prefixes[::-1]


def test_share_groups_that_differ_only_in_where_stay_apart():
    site = Site(f'$share/g/t/1?becomes&get:.value&{TEMP}&.value>30')
    other = site.add_client('other', '$share/g/t/1?becomes&get:.value&where:.type=hum&.value>30')
    site.say(reading('temp', 35), reading('hum', 90), reading('battery', 3), reading('temp', 36), reading('hum', 91))
    assert (site.hear(), site.hear(client=other)) == (['35'], ['90'])


def test_default_filter():
    site = Site(
        't/1', config={'subscriptions': [{'name': 'temp', 'topic': 't/1', 'filter': f'changed&get:.value&{TEMP}'}]}
    )
    site.say(reading('temp', 20), reading('battery', 3), reading('temp', 20), reading('temp', 21))
    assert site.hear() == ['20', '21']


def test_fast_path_of_every_defers_only_what_is_selected():
    site = Site()
    clients = [site.add_client(name, f't/1?every:10s&get:.value&{TEMP}') for name in 'abc']
    site.say(reading('temp', 20), reading('temp', 21), reading('temp', 22), reading('battery', 3))
    site.wait(11)
    assert [site.hear(client=each) for each in clients] == [['20', '22']] * 3


# ---- edits ----


@pytest.mark.parametrize(
    'text', ['becomes&resolve&where:sql:AGE(.ts) < 60&.t>{}', 'becomes&resolve&sql:AGE(.ts) < 60 AND .t > {}']
)
def test_incident_outlives_the_age_of_its_message(text):
    site = Site('t/1?' + text.format(30))
    site.say({'ts': site.clocks.wall_s(), 't': 60})
    assert site.hear(after_s=100) == ['firing A']
    site.pager.subscribe('t/1?' + text.format(40), 1)
    assert site.hear() == ['firing A']
    site.come_back()
    site.say('', retain=True)
    assert site.hear()[-1:] == ['retired A']


def test_watchdogs_outlive_the_age_of_their_messages():
    text = 't/%2B?silent:100s&resolve&sql:AGE(.ts) < '
    site = Site(text + '60')
    site.say({'ts': site.clocks.wall_s()})
    assert site.hear(after_s=101) == ['firing A']
    site.say({'ts': site.clocks.wall_s()}, topic='t/2')
    site.wait(90)
    site.pager.subscribe(text + '50', 1 | NO_RETAINED)
    assert [each for each in site.hear(after_s=101) if each != 'firing A'] == ['firing B']


@pytest.mark.parametrize('restarts', [False, True])
@pytest.mark.parametrize('before', ['', '&where:$topic!=x'])
def test_new_where_keeps_every_watchdog_and_incident(before, restarts):
    site = Site(WATCHDOG + before)
    site.say({'power': 5})
    crash(site)
    assert site.hear(after_s=11) == ['firing A']
    site.say({'power': 5}, {'battery': 90}, topic='t/2')
    site.pager.subscribe(f'{WATCHDOG}&{HAS_POWER}', 1)
    assert site.hear() == ['firing A']
    if restarts:
        site.come_back()
    assert [each for each in site.hear(after_s=11) if each != 'firing A'] == ['firing B']
    site.say({'battery': 80})
    site.say({'power': 6}, topic='t/2')
    assert site.hear() == ['recovered B']
    site.say({'power': 6})
    assert site.hear() == ['recovered A']


def test_new_where_of_a_prefix_keeps_every_watchdog():
    old = '?silent:10s&resolve/t/+'
    site = Site(old)
    site.say({'battery': 90})
    site.pager.subscribe(f'?silent:10s&resolve&{HAS_POWER}/t/+', 1)
    site.pager.unsubscribe(old)
    assert site.hear(after_s=11) == ['firing A']


def test_watchdog_begins_again_if_the_old_where_may_have_hidden_a_sign_of_life():
    site = Site(f'{WATCHDOG}&{HAS_POWER}')
    site.say({'power': 5})
    site.wait(8)
    site.say({'battery': 90})
    site.pager.subscribe(WATCHDOG, 1)
    assert site.hear(after_s=8) == []
    assert site.hear(after_s=3) == ['firing A']


def test_new_where_ends_what_becomes_has_raised_for_another_kind_of_message():
    text = 't/%2B?becomes:10s&resolve&.value>30'
    site = Site(text)
    for topic, kind in ('t/1', 'temp'), ('t/2', 'hum'):
        site.say(reading(kind, 90), topic=topic)
    assert site.hear(after_s=11) == ['firing A', 'firing B']
    for topic, kind in ('t/3', 'temp'), ('t/4', 'hum'):
        site.say(reading(kind, 90), topic=topic)
    site.pager.subscribe(f'{text}&{TEMP}', 1)
    assert sorted(site.hear()) == ['edited B', 'firing A']
    site.wait(11)
    assert [each.topic for each in site.messages()] == ['t/3']


def test_deletion_retires_no_watchdog_that_topics_share():
    text = 't/%23?silent:10s&resolve&per:$topic[1]&where:.n>0'
    site = Site(text)
    for topic in 't/north/inverter', 't/north/battery':
        site.say({'n': 1}, topic=topic)
    site.come_back()
    site.say('', topic='t/north/battery', retain=True)
    assert site.hear(after_s=11) == ['firing A']
    site.pager.subscribe(text + '&where:$topic[1]!=north', 1)
    assert site.hear() == ['firing A']
    site.pager.subscribe(text + '&$topic[1]!=north', 1)
    assert site.hear() == ['edited A']


# ---- wills ----


@pytest.mark.parametrize('options', ['silent:10s', 'silent:10s&resolve'])
def test_device_in_a_crash_loop_raises_its_alarm(options):
    site = Site('t/1?' + options)
    site.say({'power': 5})
    for _ in range(3):
        site.wait(3)
        crash(site)
    assert site.hear() == []
    site.wait(2)
    assert [each.payload for each in site.messages()] == [b'offline']


@pytest.mark.parametrize('options', ['while&.state=run', 'resolve&changed:.n', 'where:.id=1'])
def test_will_in_json_postpones_no_watchdog(options):
    site = Site('t/1?silent:10s&' + options)
    site.say({'id': 1, 'n': 5, 'state': 'run'})
    site.wait(8)
    crash(site, will='{"id":1,"n":0}')
    assert len(site.hear(after_s=3)) == 1


def test_retained_will_that_a_bridge_repeats_is_no_recovery():
    site = Site(WATCHDOG)
    will = '{"online":false}'
    site.say({'online': True, 'ts': 1}, retain=True)
    site.add_client('device', will=('t/1', will.encode(), 1, 1), retains_will=True).drop()
    site.settle()
    assert site.hear(after_s=11) == ['firing A']
    site.say(will, retain=True)  # a bridge sends it as an ordinary message
    assert 'recovered A' not in site.hear(after_s=11)


def test_will_during_a_wait_still_rearms_becomes():
    site = Site('t/1?becomes:10s&.t>30', 'other?silent:1h')
    site.say(40)
    crash(site, will='{"t":null}')
    assert len(site.hear(after_s=11)) == 1
    site.say(40)
    assert len(site.hear(after_s=11)) == 1


# ---- Sparkplug ----


def sparkplug(site, kind, content):
    site.publisher.publish(f'spBv1.0/plant/{kind}/gw/press', content)
    site.settle()


def test_birth_that_is_not_selected_still_gives_the_names():
    text = 'spBv1.0/%23?becomes&resolve&where:$topic[2]=DDATA&.metrics.Temp>80'
    site = Site(text, config={'formats': FORMATS})
    sparkplug(site, 'DBIRTH', birth(['Temp']))
    sparkplug(site, 'DDATA', payload([metric(0, 95)]))
    assert site.hear() == ['firing A']
    sparkplug(site, 'DDEATH', payload([]))
    sparkplug(site, 'DBIRTH', birth(['Temp']))
    assert site.hear() == []
    sparkplug(site, 'DDATA', payload([metric(0, 20)]))
    assert site.hear() == ['recovered A']


def test_watchdog_for_one_metric_survives_a_death_and_ends_at_the_birth():
    text = 'spBv1.0/%23?silent:10s&resolve&where:sql:.metrics.Temp IS NOT NULL'
    site = Site(text, config={'formats': FORMATS})
    sparkplug(site, 'DBIRTH', birth(['Temp', 'Speed']))
    site.wait(6)
    sparkplug(site, 'DDATA', payload([metric(1, 95)]))
    sparkplug(site, 'DDEATH', payload([]))
    assert site.hear(after_s=5) == ['firing A']
    sparkplug(site, 'DBIRTH', birth(['Temp', 'Speed']))
    assert site.hear() == ['recovered A']


# ---- notes. tests/data/answers.txt has their words ----


def log_after(text, *payloads):
    site = Site('t/%2B?' + text)
    site.new_log()
    site.publisher.publish('t/1', *(json.dumps(each).encode() for each in payloads))
    site.wait(1)
    return site.new_log()


def test_misspelt_where_gets_one_note_after_twenty_messages():
    text, fault = 'becomes&where:.tpye=temp&.value>30', reading('temp', 35)
    assert 'where:' not in log_after(text, *[fault] * 19)
    assert log_after(text, *[fault] * 50).count('where: has selected no message so far') == 1


@pytest.mark.parametrize(
    'selector, reason',
    [
        ('.powr IS NOT NULL', 'the payload has no .powr; it has .power'),
        ('EXISTS(.watts)', '.watts is missing'),
        ('.power = TRUE', 'a value is not a number'),
        ('.power & 4 = 4', 'a value is not a number'),  # the & ends the selector
    ],
)
def test_sql_that_selects_nothing_gets_a_note(selector, reason):
    site = Site(f't/1?becomes&where:sql:{selector}&.t>30')
    site.say(*[{'power': 4, 't': 35}] * 21)
    site.wait(1)
    assert f'where: has selected no message so far: {reason}' in site.new_log()


def test_right_where_gets_no_note_however_many_messages_it_ignores():
    others = [{'Type': 'Temp', 'values': 3}] * 40
    assert 'pager' not in log_after(f'becomes&{TEMP}&.value>30', reading('temp', 20), *others)


def test_where_gets_no_note_on_a_field_that_some_messages_have():
    site = Site('t/1?becomes&where:sql:.t BETWEEN -100 AND 100&.t>55')
    site.say(*[500, {'b': 1}] * 15)
    site.wait(1)
    assert 'where:' not in site.new_log()


def test_ignored_messages_do_not_hide_a_misspelt_condition():
    both = [reading('battery', 3) | {'valeu': 1}, reading('temp', 35)] * 25
    assert 'it has .value' in log_after(f'becomes&{TEMP}&.valeu>30', *both)


def test_replay_has_a_hint_until_where_selects_a_message():
    site = Site()

    def hint(*payloads):
        messages = [{'topic': 't/1', 'payload': json.dumps(each)} for each in payloads]
        return site.control('replayFilter', expression=f'becomes&{TEMP}&.value>30', offset=0, messages=messages).get(
            'hint'
        )

    assert hint({'tpye': 'temp'}) == 'in where:, the payload has no .type; it has .tpye'
    assert hint({'tpye': 'temp', 'valeu': 1}, reading('temp', 20)) is None


def test_time_that_where_cannot_read_gets_a_note_however_late():
    reports = [{'ts': 4e9, 't': 1}] * 40 + [{'ts': '31.12.2026', 't': 99}]
    assert 'in where:, in a message on t/1' in log_after('becomes&where:sql:AGE(.ts) < 300&.t>30', *reports)
