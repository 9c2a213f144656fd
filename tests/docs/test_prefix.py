# SPDX-License-Identifier: BSD-3-Clause
"""Follows docs/how-to/prefixes.md and docs/guide/clients.md: examples/clients/callbacks.py, the spellings, and the real topic."""

import sys

import manual
import pytest
from cases import skip_without
from routing import CALLS, PAYLOADS, REAL_TOPIC, TOPIC, Program, by_callback, check_calls, start_broker, table
from stage import ROOT

# Debian 12 has Paho 1, and scripts/setup installs Paho 2 beside it.
PYTHONS = [sys.executable, ROOT / '.deps/paho/bin/python']


def start_program(broker, python, changes=(), awaited='Sending SUBACK to callbacks'):
    skip_without(str(python))
    code = (ROOT / 'examples/clients/callbacks.py').read_text()
    for old, new in [('1883', str(broker.port)), *changes]:
        assert old in code
        code = code.replace(old, new)
    path = broker.folder / 'callbacks.py'
    path.write_text(code)
    program = Program(python, '-u', path)
    program.start()
    broker.log.await_line(awaited)
    return program


def restart(broker):
    """Returns where the new broker's log begins."""
    broker.stop()
    start = len(broker.log.lines)
    broker.start()
    return start


@pytest.mark.parametrize('python', PYTHONS, ids=['debian', 'paho2'])
def test_each_callback_gets_its_messages_through_a_restart(python):
    broker = start_broker()
    program = start_program(broker, python)
    broker.publish('{"value":30}', topic=TOPIC)
    assert sorted(program.calls(broker)) == [f'{name} {TOPIC} {{"value":30}}' for name in ('any', 'hot')]
    check_calls(broker, program, rounds=10)
    broker.log.await_line('Received PUBACK from callbacks', times=3 + 10 * len(CALLS) + 1)

    broker.log.await_line('Sending SUBACK to callbacks', restart(broker))
    check_calls(broker, program)


@pytest.mark.parametrize('python', PYTHONS, ids=['debian', 'paho2'])
def test_messages_that_were_queued_across_a_restart_reach_their_callbacks(python):
    broker = start_broker()
    program = start_program(broker, python)
    program.stop()
    broker.log.await_line('Client callbacks [')
    broker.publish(*PAYLOADS, topic=TOPIC)
    restart(broker)
    broker.publish(*PAYLOADS, topic=TOPIC)
    program.start()
    assert by_callback(program.calls(broker)) == by_callback(CALLS * 2)


@pytest.mark.parametrize('python', PYTHONS, ids=['debian', 'paho2'])
def test_a_callback_for_the_bare_topic_gets_the_queue_after_an_edit(python):
    broker = start_broker()
    add_callback, subscribe = manual.example('client-bare-callback').splitlines()

    def deploy(limit):
        changes = [
            ('client.subscribe([(subscription, 1) for subscription in CALLBACKS])', subscribe.replace('25', limit)),
            ('client.message_callback_add(subscription, callback)', add_callback),
        ]
        broker.log.lines.clear()
        return start_program(broker, python, changes)

    deploy('25').stop()
    broker.log.await_line('Client callbacks [')
    broker.publish(*PAYLOADS, topic=TOPIC)
    program = deploy('10')
    broker.publish('{"value":5}', '{"value":11}', topic=TOPIC)
    program.log.await_line('{"value":11}')
    assert [line.split()[-1] for line in program.log.having('hot ')] == ['{"value":30}', '{"value":11}']


def test_filters_can_be_added_to_a_session_from_before_a_restart():
    broker = start_broker()
    before = broker.connect('callbacks')
    before.subscribe('sensor/+/temperature', 1)
    before.disconnect()
    restart(broker)
    broker.log.lines.clear()
    program = start_program(broker, sys.executable)
    assert not broker.log.having('refused')
    check_calls(broker, program)


@pytest.mark.parametrize('python', PYTHONS, ids=['debian', 'paho2'])
def test_the_program_logs_in_or_says_that_it_is_refused(python):
    broker = start_broker()
    login = ('# client.username_pw_set', 'client.username_pw_set')
    program = start_program(broker, python, [login], awaited='not authorised')
    program.log.await_line('The connection was refused: Not authorized')
    start_program(broker, python, [login, ('PASSWORD', 'user #password%')])


def test_a_callback_for_all_topics_also_gets_the_messages_with_a_prefix():
    broker = start_broker()
    program = start_program(broker, sys.executable, [("'sensor/+/temperature': on_any", '"#": on_any')])
    broker.publish('{"value":30}', topic=TOPIC)
    program.calls(broker)
    topics = sorted(line.split()[1] for line in program.log.having('{"value":30}') if line.startswith('any'))
    assert topics == [f'?.value>25/{TOPIC}', TOPIC]


def test_the_callback_of_a_shared_subscription_is_added_without_its_group():
    broker = start_broker()
    program = start_program(
        broker,
        sys.executable,
        [
            ('(subscription, 1)', '("$share/workers/" + subscription, 1)'),
            ("    '?.value<10/sensor/+/temperature': on_cold,\n", ''),
            ("'sensor/+/temperature': on_any", '"sensor/end/+": on_any'),
        ],
    )
    broker.publish(*PAYLOADS, topic=TOPIC)
    assert program.calls(broker) == [f'hot {TOPIC} {{"value":30}}']


def arrivals(broker, subscription, messages):
    reader = broker.connect(f'reader{len(broker.log.lines)}')
    reader.subscribe(subscription)
    for topic, payload in messages:
        broker.publish(payload, topic=topic)
    reader.ping()
    reader.unsubscribe(subscription)
    return [(message.topic, message.payload.decode()) for message in reader.inbox]


def test_a_message_arrives_on_the_topic_that_the_table_names():
    broker = start_broker()
    for _, subscription, topic in table('client-spellings')[1:]:
        assert arrivals(broker, subscription, [(TOPIC, payload) for payload in PAYLOADS]) == [(topic, '{"value":30}')]


def test_both_spellings_deliver_the_same():
    payloads = ['{"on":true,"unit":"m/s","a":5,"b":6,"amount":101}', '{"on":false,"unit":"m","a":5,"b":5,"amount":1}']
    messages = [(topic, payload) for topic in ('home/a/b', 'wind', 'meter', 'plug', 'orders/1') for payload in payloads]
    broker = start_broker()
    for first, last in [
        ('?.on=true/home/#', 'home/%23?.on=true'),
        ('?.unit=m%2Fs/wind', 'wind?.unit=m/s'),
        ('?sql:.a %2B .b > 10/meter', 'meter?sql:.a %2B .b > 10'),
        ('?every:1m/plug', 'plug?every:1m'),
        ('$share/workers/?.amount>100/orders/+', '$share/workers/orders/%2B?.amount>100'),
    ]:
        [(topic, payload)] = arrivals(broker, last, messages)
        prefix = first[first.index('?') :].split('/')[0]
        assert arrivals(broker, first, messages) == [(f'{prefix}/{topic}', payload)]


def test_the_real_topic():
    assert eval(REAL_TOPIC['Python'], {'topic': '?.unit=m%2Fs/wind/roof'}) == 'wind/roof'
