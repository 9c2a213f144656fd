# SPDX-License-Identifier: BSD-3-Clause
"""The pager's queue, without a broker or a clock: whose turn it is, and which PUBACK may be sent."""

from program import pager


def new_queue():
    return pager.AlarmQueue(retry_s=30, now=0)


def add(queue, text, packet_id=0, topic='freezer', has_dup_flag=False, **marks):
    alarm = pager.Alarm(topic, text.encode(), marks.pop('kind', pager.Kind.ALARM), packet_id, **marks)
    queue.add(alarm, has_dup_flag)
    return alarm


def fail_next(queue, now):
    alarm = queue.next_due(now)
    if alarm is None:
        return None
    queue.record_attempt(alarm, has_failed=True, now=now)
    return alarm.text


def page_all(queue, now=0):
    """The texts in the order of their pages, each with its PUBACK."""
    pages = []
    while alarm := queue.next_due(now):
        queue.record_attempt(alarm, has_failed=False, now=now)
        pages.append((alarm.text, queue.remove(alarm)))
    return pages


def test_equal_alarms_of_one_connection_are_all_paged_in_order():
    queue = new_queue()
    for packet_id, text in enumerate('aba', 1):
        add(queue, text, packet_id)
    assert page_all(queue) == [('a', 1), ('b', 2), ('a', 3)]


def test_the_pause_begins_when_a_round_of_retries_ends():
    queue = new_queue()
    add(queue, 'a', 1)
    add(queue, 'b', 2)
    assert [fail_next(queue, now) for now in (0, 1, 29, 30, 50, 79)] == ['a', 'b', None, 'a', 'b', None]
    assert queue.count_failed() == 2
    assert page_all(queue, 80) == [('a', 1), ('b', 2)]
    assert queue.count_failed() == 0


def test_a_new_alarm_interrupts_a_round():
    queue = new_queue()
    add(queue, 'a')
    add(queue, 'b')
    assert [fail_next(queue, 30) for _ in range(3)] == ['a', 'b', 'a']
    add(queue, 'new')
    assert [fail_next(queue, 30) for _ in range(3)] == ['new', 'b', None]


def test_new_alarms_do_not_postpone_a_round():
    queue = new_queue()
    add(queue, 'a', 1)
    fail_next(queue, 0)
    add(queue, 'new', 2)
    assert page_all(queue, 29) == [('new', 2)]
    assert page_all(queue, 30) == [('a', 1)]


def test_only_older_alarms_of_the_topic_are_overtaken():
    queue = new_queue()
    older, other, paged, newer = (add(queue, 'a', topic=topic) for topic in ('door', 'cellar', 'door', 'door'))
    queue.remove(paged)
    assert [alarm.is_overtaken for alarm in (older, other, newer)] == [True, False, False]


def test_qos_0_gets_no_puback():
    queue = new_queue()
    add(queue, 'a', 0)
    assert page_all(queue) == [('a', None)]


def test_a_repeat_keeps_its_place_and_a_forgotten_alarm_gets_no_puback():
    queue = new_queue()
    repeated = add(queue, 'a', 1)
    add(queue, 'forgotten', 2)
    queue.forget_packet_ids()
    add(queue, 'a', 2, has_dup_flag=True, has_ended=True)
    assert repeated.has_ended
    assert page_all(queue) == [('a', 2), ('forgotten', None)]


def test_a_repeat_without_the_dup_flag_is_the_newest_alarm():
    queue = new_queue()
    repeated = add(queue, 'a', 1, is_overtaken=True)
    add(queue, 'b', 2)
    queue.forget_packet_ids()
    add(queue, 'a', 7)
    assert not repeated.is_overtaken
    assert page_all(queue) == [('b', None), ('a', 7)]


def test_another_topic_payload_kind_or_subscription_is_not_a_repeat():
    queue = new_queue()
    add(queue, 'a', 1)
    queue.forget_packet_ids()
    add(queue, 'a', 1, topic='door')
    add(queue, 'b', 2)
    add(queue, 'a', 3, kind=pager.Kind.SILENCE)
    add(queue, 'a', 4, subscription='other')
    assert page_all(queue) == [('a', None), ('a', 1), ('b', 2), ('a', 3), ('a', 4)]


def test_a_reused_identifier_does_not_acknowledge_the_older_alarm():
    queue = new_queue()
    add(queue, 'old', 1)
    fail_next(queue, 0)
    add(queue, 'new', 1)
    assert page_all(queue, 30) == [('new', None), ('old', 1)]


def add_to_incident(queue, text, packet_id, name='x'):
    return add(queue, text, packet_id, incident=pager.Incident(name, text))


def test_an_end_waits_for_its_failed_start_but_other_incidents_do_not():
    queue = new_queue()
    add_to_incident(queue, 'firing', 1)
    add_to_incident(queue, 'resolved', 2)
    add_to_incident(queue, 'other', 3, name='y')
    assert fail_next(queue, 0) == 'firing'
    assert page_all(queue, 1) == [('other', 3)]
    assert [fail_next(queue, 30) for _ in range(2)] == ['firing', None]
    assert page_all(queue, 60) == [('firing', 1), ('resolved', 2)]


def test_a_repeated_start_is_followed_by_its_end_although_that_is_being_paged():
    queue = new_queue()
    running = add_to_incident(queue, 'resolved', 2)
    queue.forget_packet_ids()
    add_to_incident(queue, 'firing', 1)
    add_to_incident(queue, 'resolved', 2)
    assert queue.remove(running) is None
    assert page_all(queue) == [('firing', 1), ('resolved', 2)]


def test_an_equal_payload_with_another_id_is_not_a_repeat():
    queue = new_queue()
    add_to_incident(queue, 'firing', 1)
    queue.forget_packet_ids()
    add_to_incident(queue, 'firing', 1, name='y')
    add_to_incident(queue, 'firing', 2)
    assert page_all(queue) == [('firing', 1), ('firing', 2)]
