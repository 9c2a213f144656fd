# SPDX-License-Identifier: BSD-3-Clause
"""The alarms of `resolve` through absences, full queues, denials, restarts and crashes."""

import pytest
from incidents import HOT, Site, pairs
from mqtt import publication

STORES = ['mosquitto.db', 'sqlite']


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('crashes', [False, True])
def test_repeat_keeps_its_id_through_a_restart(store, crashes):
    site = Site(HOT, store=store)
    site.say(20)
    assert site.hear() == ['firing A']
    site.save()
    site.come_back(crashes=crashes)
    site.say(20)
    assert set(site.hear()) == {'firing A'}
    site.say(5)
    assert site.hear() == ['recovered A']


@pytest.mark.parametrize('store', STORES)
@pytest.mark.parametrize('others', [[], ['?.t>100/t/+']], ids=['alone', 'beside a condition'])
def test_unacknowledged_end_keeps_its_prefix_and_its_get_through_a_crash(store, others):
    prefix = '?becomes&resolve&get:.t&.t>10/'
    site = Site(prefix + 't/+', *others, store=store)
    site.say(20, qos=1)
    assert site.hear() == ['firing A']
    site.say(5, qos=1)  # the pager does not acknowledge this end
    site.wait(2)
    site.save()
    site.come_back(crashes=True)
    ends = {(m.topic, m.payload) for m in site.messages() if site.word(m) == 'recovered A'}
    assert ends == {(prefix + 't/1', b'5')}


@pytest.mark.parametrize('qos', [0, 1, 2])
def test_absent_client_gets_each_pair_in_order(qos):
    site = Site(HOT, 'noise', qos=qos, lines='max_queued_messages 5\n')
    site.pager.leave()
    for _ in range(10):
        site.say('x', topic='noise', qos=1)
        site.say(11, 5)
    site.restart()
    site.restart(crashes=True)
    site.connect(window=1)
    assert [word for word in site.hear() + site.hear(after_s=5) if word != 'x'] == pairs(0, 10)


def test_slow_client_gets_each_pair_in_order_through_a_full_queue():
    site = Site(lines='max_queued_messages 3\n')
    site.connect(HOT, 'noise', window=1)
    for _ in range(10):
        site.say('x', topic='noise', qos=1)
        site.say(11, 5)
    assert [word for word in site.hear() + site.hear(after_s=5) if word != 'x'] == pairs(0, 10)


def test_start_that_a_crash_may_have_lost_comes_before_its_end():
    site = Site(HOT)
    site.save()
    site.say(11)
    site.settle()
    site.restart(crashes=True)
    site.say(5)
    site.connect()
    assert site.hear() == ['firing A', 'recovered A']


def test_crash_at_the_first_start_of_a_burst_leaves_no_id_open():
    site = Site('t/%2B?silent:10s&resolve')
    site.save()
    topics = [f't/{i}' for i in range(300)]
    for topic in topics:
        site.publisher.publish(topic, b'on')
    site.wait(1)
    site.pass_time(10_000)
    while not site.pager.inbox:
        site.pager.read()
    site.kill()
    words = [site.word(message) for message in site.pager.inbox]
    site.start()
    site.connect()
    for topic in topics:
        site.publisher.publish(topic, b'', retain=True)
    last_words = {name: word for word, name in map(str.split, words + site.hear(after_s=1))}
    assert set(last_words.values()) == {'retired'}


def test_faults_that_end_in_one_round_after_a_crash_stall_nothing():
    site = Site(HOT)
    site.say(11, topic='t/0')
    site.say(11, topic='t/2')
    site.hear()
    site.save()
    site.say(11)
    site.hear()
    site.restart(crashes=True)
    site.publisher.ping(b''.join(publication(f't/{i}', b'{"t":5}') for i in range(3)))
    site.connect()
    assert site.hear() == ['recovered A', 'firing C', 'recovered C', 'recovered B']


def test_both_causes_must_end_although_a_crash_lies_between():
    site = Site('t/1?becomes&resolve&sql:.smoke = TRUE OR .leak = TRUE')
    site.say({'smoke': True}, {'leak': True})
    assert site.hear() == ['firing A', 'firing B', 'replaced A']
    site.save()
    site.come_back(crashes=True)
    site.say({'leak': False})
    assert site.hear() == []
    site.say({'smoke': False})
    assert site.hear() == ['recovered B']


def test_stuck_value_is_no_change_after_a_restart():
    site = Site('t/1?silent:10s&changed:.t&resolve')
    site.say(1)
    assert site.hear(after_s=11) == ['firing A']
    site.come_back()
    site.say(1)
    assert site.hear(after_s=11) == ['firing A']
    site.say(2)
    assert site.hear() == ['recovered A']


# ---- retained messages that a crash has rolled back ----


def test_rolled_back_recovery_resolves_nothing():
    site = Site(HOT)
    site.say(5, retain=True)
    site.save()
    site.say(11, retain=True)
    assert site.hear() == ['firing A']
    site.come_back(HOT, crashes=True)
    assert set(site.hear()) == {'firing A'}


@pytest.mark.parametrize('crashes', [True, False])
@pytest.mark.parametrize('t', [0, 25])
def test_outdated_retained_message_hides_no_new_fault(crashes, t):
    """It is outdated because the crash has brought it back, or because the newer report was not retained."""
    text = 't/1?becomes&resolve&sql:.t > 20 OR .u > 20'
    site = Site(text)
    site.say({'t': 0, 'u': 25}, retain=True)
    assert site.hear() == ['firing A']
    site.save()
    site.say({'t': 25, 'u': 0}, retain=crashes)
    assert site.hear() == ['firing B', 'replaced A']
    site.come_back(text, crashes=crashes)
    assert set(site.hear()) <= {'firing B', 'replaced A'}
    site.say({'t': t, 'u': 25})
    assert site.hear() == ['firing C', 'replaced B']


def test_second_replay_brings_no_refuted_fault_back():
    text = 't/1?becomes&resolve&sql:.t > 20 OR .u > 20'
    site = Site(text)
    site.say({'t': 25, 'u': 25}, retain=True)
    site.say({'t': 25, 'u': 0})
    site.come_back(text)
    site.say({'u': 0})
    site.pager.subscribe(text, 1)
    assert set(site.hear()) == {'firing A'}
    site.say({'t': 0})
    assert site.hear() == ['recovered A']


@pytest.mark.parametrize('end, word', [(5, 'recovered A'), ('', 'retired A')])
def test_rolled_back_fault_reopens_nothing_even_after_another_restart(end, word):
    site = Site(HOT)
    site.say(11, retain=True)
    site.hear()
    site.save()
    site.say(end, retain=True)
    assert site.hear() == [word]
    site.come_back(HOT, crashes=True)
    assert site.hear() == [word]
    site.come_back(HOT)
    assert site.hear() == []
    site.say(11, retain=True)
    assert site.hear() == ['firing B']


@pytest.mark.parametrize('text', ['t/1?silent:10s&while&.t>10', 't/1?becomes:10s&resolve&.t>10'])
def test_rolled_back_message_starts_no_timer_that_has_stopped(text):
    site = Site(text)
    site.say(11, retain=True)
    site.save()
    site.say(5, retain=True)
    site.come_back(text, crashes=True)
    assert site.hear(after_s=11) == []


# ---- denials ----


def test_denied_end_is_tried_without_a_deadline():
    site = Site(HOT, has_backend=True)
    site.say(11)
    assert site.hear() == ['firing A']
    site.deny()
    site.say(5)
    for _ in range(12):
        assert site.hear(after_s=360) == []
    site.deny(False)
    assert site.hear(after_s=360) == ['recovered A']


def test_denied_start_arrives_later_with_its_id():
    site = Site(HOT, has_backend=True)
    site.deny()
    site.say(11)
    [row] = site.alarms()
    site.deny(False)
    assert (row['phase'], site.hear(after_s=5), site.ids) == ('raised', ['firing A'], [row['id']])


@pytest.mark.parametrize('is_at_once', [False, True])
def test_end_of_a_denied_start_does_not_come_alone(is_at_once):
    site = Site(HOT, has_backend=True)
    site.deny()
    if is_at_once:
        site.publisher.publish('t/1', b'{"t":11}', b'{"t":5}')
    else:
        site.say(11, 5)
    site.settle()
    site.deny(False)
    site.say(11, topic='t/2')
    assert [(site.word(m), m.topic) for m in site.messages()] == [('firing A', 't/2')]
    assert (site.hear(after_s=60), site.counter('denied')) == ([], 1)
