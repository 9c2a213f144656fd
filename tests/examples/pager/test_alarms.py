# SPDX-License-Identifier: BSD-3-Clause
"""What the command learns, and that no fault of the command, the pager or the broker loses an alarm."""

import configparser
import os
import shutil
import signal
from pathlib import Path

import mqtt
from mock_cloud import MockCloud
from paging import EXAMPLE, LEAKS, Pager, serve_pages, start
from stage import expect, new_folder


def test_alarms_and_silences():
    broker, pager = start(subscribe=f'{LEAKS}\nfreezer/%2B?silent:1s&$payload=ok')
    broker.report(1, 'leak', 'still')
    broker.report(2, 'ok')
    broker.wait(1)
    expect(pager.pages(2), ['alarm freezer/1 leak', 'silence freezer/2 ok'])
    pager.stop()
    pager.start()
    expect(pager.pages(0), [])


def test_the_sample_pages_each_start_before_its_end():
    """The paging service is down while both faults begin and end."""
    sample = configparser.ConfigParser(interpolation=None)
    sample.read(EXAMPLE / 'pager.ini')
    script = Path(shutil.copy(EXAMPLE / 'page', new_folder()))
    service = serve_pages(script)
    command = f'[ ! -e down ]; {script}; echo "page: $ALARM_ID $ALARM_KIND $ALARM_STATE $ALARM_REASON"'
    broker, pager = start(subscribe=sample['pager']['subscribe'], command=command, keepalive=0)
    pager.set('down')
    broker.report(1, '{"temperature":-3}')
    for seconds in 300, 600:
        broker.wait(seconds)
    pager.log.await_line('silence on')
    broker.report(1, '{"temperature":-18}')
    broker.log.await_line('Sending PUBLISH to pager (d0, q1', times=4)
    pager.clear('down')
    pager.log.await_line('page: ', times=4)
    incidents = {}
    for _, name, *words in map(str.split, pager.log.having('page: ')):
        incidents.setdefault(name, []).append(' '.join(words))
    expect(
        sorted(incidents.values()),
        [['alarm firing', 'alarm resolved recovered'], ['silence firing', 'silence resolved recovered']],
    )
    # Either incident can be retried first, and its pages then overtake the other's.
    recoveries = [page.replace(' (older than the last page)', '') for page in service.log.having('/loud recovery')]
    expect([page.split('\n')[0] for page in recoveries], ['/loud recovery on freezer/1: {"temperature":-18}'] * 2)


def test_after_an_absence_ended_alarms_are_marked_and_old_tests_skipped():
    broker, pager = start(subscribe=f'{LEAKS}\nfreezer/%2B?silent:1s&$payload=ok')
    pager.stop()
    broker.log.await_line('Client pager ')
    broker.report(1, 'ok')
    broker.publish('old', topic='pagertest/alarm')
    broker.wait(4)
    broker.report(1, 'ok')
    broker.publish('new', topic='pagertest/alarm')
    pager.start()
    broker.wait(1)
    broker.wait(2)
    expect(pager.pages(3), ['silence freezer/1 ok ended', 'silence freezer/1 ok', 'test pagertest/alarm new'])


def test_a_wildcard_does_not_page_the_messages_of_the_check():
    broker, pager = start(subscribe='%23?becomes&$payload!=ok')
    broker.publish('token', topic='pagertest/alarm')
    broker.wait(3)
    broker.log.await_line("'pagertest/done'", times=2)
    expect(pager.pages(1), ['test pagertest/alarm token'])


def test_payloads_and_topics_stay_text():
    command = 'cat > payload; printf %s "$ALARM_TEXT" > text; printf %s "$ALARM_TOPIC" > topic'
    broker, pager = start(subscribe='freezer/%23?becomes&alarm=yes', command=command)
    shell = '$(touch run) `touch run`; "\' \\ %s ü'
    texts = {
        f'-n {shell}\r\nmore\n'.encode(): f'-n {shell}\r\nmore\n',
        b'': '',
        b'a\0b\xff': 'a\ufffdb\ufffd',
        '€'.encode() * 500_000: '€' * 333 + '\ufffd',
    }
    for number, (payload, text) in enumerate(texts.items(), 1):
        topic = f'freezer/{number} {shell}'
        broker.client.ping(mqtt.publication(topic, payload, [('alarm', 'yes'), ('note', '\ufeffa byte order mark')]))
        pager.log.await_line(': paged', times=number)
        found = [(pager.folder / name).read_bytes() for name in ('topic', 'text', 'payload')]
        expect(found, [topic.encode(), text.encode(), payload])
    assert not (pager.folder / 'run').exists(), 'the shell has run a payload'


def test_the_pager_is_killed_while_its_command_runs():
    broker, pager = start()
    pager.set('slow')
    broker.report(1, 'a', 'ok', 'b')
    command = int(pager.log.await_line('begin').split()[-1])
    pager.process.kill()
    os.killpg(command, signal.SIGKILL)
    pager.stop()
    pager.clear('slow')
    pager.start()
    expect(pager.pages(2), ['alarm freezer/1 a', 'alarm freezer/1 b'])


def test_both_are_killed_before_the_broker_saves_the_alarms():
    broker, pager = start(subscribe=f'{LEAKS}\nfreezer/%2B?silent:1s&$payload=ok')
    broker.save()
    pager.set('down')
    broker.report(1, 'leak')
    broker.report(2, 'ok')
    broker.wait(1)
    pager.log.await_line("'freezer/2': the command failed", times=3)
    broker.stop(signal.SIGKILL)
    pager.stop(signal.SIGKILL)
    pager.clear('down')
    broker.start()
    pager.start()
    expect(set(pager.pages(2)), {'alarm freezer/1 leak', 'silence freezer/2 ok'})


def test_a_slow_command_keeps_the_connection():
    broker, pager = start(keepalive=10)  # Paho waits this long for an answer, which must cover a stall
    pager.set('slow')
    broker.report(1, 'leak')
    pager.log.await_line('begin')
    broker.log.await_line('Received PINGREQ from pager', len(broker.log.lines))
    pager.clear('slow')
    expect(pager.pages(1), ['alarm freezer/1 leak'])
    expect(len(pager.log.having('connected')), 1)


def test_a_command_that_hangs_is_killed_with_its_children():
    broker, pager = start(command='[ "$ALARM_TEXT" != bad ] || [ -e mended ] || sleep 200 | cat', timeout=0.5)
    broker.report(1, 'bad')
    broker.report(2, 'leak')
    pager.log.await_line("'freezer/1': the command timed out")
    pager.log.await_line("'freezer/2': paged")
    pager.set('mended')
    pager.log.await_line("'freezer/1': paged")
    pager.stop()
    assert not pager.reader.is_alive(), 'a child still has the log open'


def test_alarms_that_always_fail_block_nothing_and_are_kept():
    """They are more than Mosquitto's default window of 20."""
    broker, pager = start(retry=3600)
    broker.report(1, *['bad', 'ok'] * 30, 'leak')
    expect(pager.pages(1), ['alarm freezer/1 leak'])
    expect(len(pager.log.having('failed with status 1')), 30)
    pager.stop(signal.SIGKILL)
    pager.set('mended')
    pager.start()
    expect(pager.pages(30), ['alarm freezer/1 bad'] * 30)


def test_an_overtaken_alarm_says_so():
    broker, pager = start()
    broker.report(2, 'bad')
    broker.report(1, 'bad', 'ok', 'leak')
    expect(pager.pages(1), ['alarm freezer/1 leak'])
    pager.set('mended')
    expect(sorted(pager.pages(2)), ['alarm freezer/1 bad overtaken', 'alarm freezer/2 bad'])


def test_an_outage_with_more_alarms_than_the_window():
    broker, pager = start(command='[ ! -e down ]; echo "page: $ALARM_TEXT"')
    pager.set('down')
    for number in range(1020):
        broker.report(number, str(number))
    pager.log.await_line("'freezer/999': the command failed")
    pager.clear('down')
    expect(sorted(map(int, set(pager.pages(1020)) - {'end'})), list(range(1020)))


def test_a_restart_of_the_broker_repeats_no_waiting_alarm():
    broker, pager = start()
    pager.set('slow')
    broker.report(1, 'a', 'ok', 'b', 'ok', 'a')
    pager.log.await_line('begin')
    broker.stop()
    pager.log.await_line('cannot connect')
    broker.start()
    pager.log.await_line('subscribed to pagertest', times=2)
    pager.clear('slow')
    expect(pager.pages(3), [f'alarm freezer/1 {text}' for text in 'aba'])
    pager.stop()
    pager.start()
    expect(pager.pages(0), [])


def test_a_crash_gives_a_packet_identifier_to_another_alarm():
    """The broker forgets the session. The old alarm is still paged, but that must not acknowledge the new one."""
    broker, pager = start()
    pager.set('slow')
    broker.report(1, 'leak', 'ok')
    pager.log.await_line('begin')
    broker.crash()
    pager.log.await_line('subscribed to pagertest', times=2)
    expect(len(pager.log.having('a new session')), 2)
    broker.report(2, 'bad')
    broker.log.await_line('Sending PUBLISH to pager (d0, q1, r0, m1,', times=2)
    pager.clear('slow')
    expect(pager.pages(1), ['alarm freezer/1 leak'])
    pager.stop(signal.SIGKILL)
    pager.set('mended')
    pager.start()
    expect(pager.pages(1), ['alarm freezer/2 bad'])


def test_a_crash_keeps_the_order_of_saved_and_unsaved_alarms():
    broker, pager = start()
    pager.set('slow')
    broker.report(1, 'a', 'ok', 'b', 'ok')
    broker.save()
    broker.report(1, 'c', 'ok')
    broker.crash()
    pager.log.await_line('subscribed to pagertest', times=2)
    pager.clear('slow')
    expect(pager.pages(3), [f'alarm freezer/1 {text}' for text in 'abc'])


def test_after_a_crash_a_new_alarm_comes_last_although_it_equals_an_old_one():
    broker, pager = start()
    pager.set('slow')
    broker.report(1, 'a', 'ok', 'b', 'ok', 'c')
    pager.log.await_line('begin')
    broker.crash()
    pager.log.await_line('subscribed to pagertest', times=2)
    broker.report(1, 'b')
    pager.clear('slow')
    expect(pager.pages(3)[-1], 'alarm freezer/1 b')


def test_a_packet_identifier_that_is_used_twice():
    """Mosquitto does this after 65,535 messages."""

    class Repeater(MockCloud):
        def serve(self, link, packets):
            link.sendall(mqtt.packet(mqtt.CONNACK, bytes(3)))
            for payload, packet_id in (b'bad', 1), (b'a', 1), (b'b', 2):
                link.sendall(mqtt.publication('freezer/1', payload, qos=1, packet_id=packet_id))
            for first_byte, body in packets:
                if first_byte == mqtt.PUBACK:
                    self.log.add(f'PUBACK {body[1]}')

    broker = Repeater(None)
    Pager(broker, until='page: alarm freezer/1 a')
    expect(broker.log.await_line('PUBACK'), 'PUBACK 2')
