# SPDX-License-Identifier: BSD-3-Clause
"""get: swallows no alarm of `becomes`, and shows no whole message in place of an alarm or its end."""

import pytest
from incidents import Site

LEAK, DRY = {'leak': True, 'secret': 1}, {'leak': False, 'secret': 1}


def payloads(site, after_s=0):
    if after_s:
        site.wait(after_s)
    return [message.payload.decode() for message in site.messages()]


@pytest.mark.parametrize('form', ['t/1?{}', '?{}/t/1'])
@pytest.mark.parametrize('fields, null, value', [('.v', 'null', '2'), ('.v,.w', '{}', '{"v":2}')])
def test_starts_and_ends_without_the_fields(form, fields, null, value):
    site = Site(form.format(f'becomes&resolve&get:{fields}&.leak=true'))
    site.say(LEAK, LEAK, DRY, LEAK | {'v': 2})
    site.say('', retain=True)
    assert payloads(site) == [null, null, value, '']


def test_the_first_value_repeats_the_alarm_with_its_id():
    site = Site('t/1?becomes&resolve&get:.v&.leak=true')
    site.say(LEAK, LEAK | {'v': 1}, LEAK, LEAK | {'v': 2})
    assert [(site.word(m), m.payload) for m in site.messages()] == [('firing A', b'null'), ('firing A', b'1')]


def test_a_wait_keeps_the_message_that_has_a_value():
    site = Site('t/%2B?becomes:10s&get:.v&.leak=true')
    site.say(LEAK, LEAK | {'v': 1}, LEAK)
    site.say(LEAK, topic='t/2')
    site.come_back()
    site.say(LEAK)
    assert sorted(payloads(site, after_s=11)) == ['1', 'null']
    site.say(LEAK | {'v': 2}, topic='t/2')
    assert payloads(site, after_s=11) == ['2']


@pytest.mark.parametrize('form', ['t/%2B?{}', '?{}/t/+'])
def test_a_start_that_waits_while_an_edit_ends_its_alarm_is_null(form):
    old, new = (form.format(f'becomes&resolve&get:.v&.t>{limit}') for limit in (10, 20))
    site = Site()
    site.connect(old, window=1)
    for device in range(4):
        site.say({'t': 12, 'secret': 1}, topic=f't/{device}')
    site.pager.subscribe(new, 1)
    if form.startswith('?'):
        site.pager.unsubscribe(old)
    assert payloads(site) == ['null'] * 8


def test_a_queued_alarm_is_null_after_a_restart():
    site = Site('t/1?becomes&get:.v&.leak=true')
    site.pager.leave()
    site.say(LEAK, qos=1)
    site.come_back()
    assert payloads(site) == ['null']


@pytest.mark.parametrize('other', ['t/%2B?get:.v', 't/%2B?get:.w', 't/%2B?.t>99'])
def test_another_subscription_that_does_not_take_the_message_changes_nothing(other):
    site = Site(other, 't/1?becomes&resolve&get:.v&.leak=true')
    site.say(LEAK, DRY)
    assert payloads(site) == ['null', 'null']


def test_silent_starts_no_watchdog_without_a_value_but_ends_with_null():
    site = Site('t/%2B?silent:10s&resolve&while&get:.v&.leak=true')
    site.say(LEAK | {'v': 1})
    site.say(LEAK, topic='t/2')
    assert payloads(site, after_s=11) == ['1']
    site.say(DRY)
    assert payloads(site) == ['null']


def test_without_a_condition_get_selects_the_messages():
    site = Site('t/1?becomes&per:.id&get:.id')
    site.say(LEAK, {'id': 7})
    assert payloads(site) == ['7']
