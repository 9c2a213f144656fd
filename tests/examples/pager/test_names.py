# SPDX-License-Identifier: BSD-3-Clause
"""Several alarms in one pager: each page has the real topic, and names its subscription and its incident."""

import configparser
import shutil
import signal
import textwrap
from pathlib import Path

import manual
import pytest
from paging import EXAMPLE, LEAKS, Broker, Pager, expect_result, serve_pages
from stage import expect, new_folder

COMMAND = '''
[ "$ALARM_TEXT" != end ] || exit 0
echo "page: $ALARM_TOPIC [$ALARM_SUBSCRIPTION]${ALARM_REASON:+ $ALARM_REASON}"
'''
MARKERS = 'freezer/end/#'  # for Pager.pages
SUFFIXES = 'freezer/%2B?becomes&.a=1', 'freezer/%23?becomes&.b=1'
PREFIXES = '?becomes&.a=1/freezer/+', '?becomes&.b=1/freezer/+'


def start_pager(broker, *lines, command=COMMAND, **settings):
    return Pager(broker, subscribe='\n'.join([*lines, MARKERS]), command=command, **settings)


def stop(pager):
    start = len(pager.broker.log.lines)
    pager.stop()
    pager.broker.log.await_line('Client pager ', start)


def test_the_prefixes_of_the_manual():
    settings = configparser.ConfigParser(interpolation=None)
    settings.read_string('[pager]\n' + textwrap.dedent(manual.example('pager-prefixes')))
    silent, battery, leak = settings['pager']['subscribe'].split()
    broker = Broker(acl='user pager\ntopic read zigbee2mqtt/#\n')
    pager = start_pager(broker, silent, battery, leak, keepalive=0)
    broker.publish('{"battery":3,"water_leak":true}', topic='zigbee2mqtt/attic')
    expect(sorted(pager.pages(2)), [f'zigbee2mqtt/attic [{battery}]', f'zigbee2mqtt/attic [{leak}]'])
    broker.wait(7200)
    expect(pager.pages(1), [f'zigbee2mqtt/attic [{silent}]'])
    broker.publish('{"battery":3,"water_leak":false}', topic='zigbee2mqtt/attic')
    expect(sorted(pager.pages(2)), [f'zigbee2mqtt/attic [{line}] recovered' for line in (leak, silent)])
    broker.write('devices', 'zigbee2mqtt/attic\n')
    expect_result(broker, 'OK: 1 watchdogs', CLIENT='pager', DEVICES=broker.folder / 'devices')


def test_the_service_can_tell_two_faults_apart_and_merge_their_repeats():
    lines = [line.replace('becomes', 'becomes&resolve') for line in SUFFIXES]
    script = Path(shutil.copy(EXAMPLE / 'page', new_folder()))
    service, broker = serve_pages(script), Broker()
    pager = start_pager(broker, *lines, command=script)
    broker.report(1, '{"a":1,"b":1}')
    broker.log.await_line('Received PUBACK from pager', times=2)
    stop(pager)
    pager.start()
    service.log.await_line('/loud alarm on freezer/1', times=4)
    broker.report(1, '{"a":0,"b":0}')
    service.log.await_line('/loud recovery on freezer/1', times=2)
    incidents = {tuple(page.split('\n')[1:]) for page in service.log.lines}
    expect(sorted(name for name, _ in incidents), sorted(f'Subscription: {line}' for line in lines))
    expect(len({alarm_id for _, alarm_id in incidents}), 2)


@pytest.mark.parametrize(
    'lines, how',
    [(SUFFIXES, signal.SIGTERM), (PREFIXES, signal.SIGKILL), ((PREFIXES[0], 'freezer/%2B?.b=1'), signal.SIGTERM)],
    ids=['suffixes', 'prefixes', 'both'],
)
def test_a_queued_alarm_keeps_its_name_when_lines_move(lines, how):
    broker = Broker()
    stop(start_pager(broker, *lines))
    broker.report(1, '{"a":1}')
    broker.report(2, '{"b":1}')
    broker.save()
    broker.stop(how)
    broker.start()
    pager = start_pager(broker, 'freezer/new?.a=1', *reversed(lines))
    expect(set(pager.pages(2)), {f'freezer/1 [{lines[0]}]', f'freezer/2 [{lines[1]}]'})


@pytest.mark.parametrize('failing, other', [PREFIXES, PREFIXES[::-1]], ids=['first', 'second'])
def test_an_alarm_keeps_its_name_after_a_puback_out_of_order(failing, other):
    """Both copies are of one message, so the plugin cannot know which prefix the remaining one needs."""
    broker = Broker()
    command = f"[ -e mended ] || [ \"$ALARM_SUBSCRIPTION\" != '{failing}' ]" + COMMAND
    pager = start_pager(broker, *PREFIXES, command=command)
    broker.report(1, '{"a":1,"b":1}')
    expect(pager.pages(1), [f'freezer/1 [{other}]'])
    stop(pager)
    pager.set('mended')
    pager.start()
    pager.log.await_line(f'page: freezer/1 [{failing}]')


def test_a_removed_line_names_its_queued_alarms_and_an_edited_one_lends_them_no_name():
    broker = Broker()
    stop(start_pager(broker, *SUFFIXES, '?becomes&.c=1/freezer/+'))
    for freezer, field in enumerate('abc'):
        broker.report(freezer, f'{{"{field}":1}}')
    pager = start_pager(broker, SUFFIXES[1].replace('.b', '.d'), unsubscribe=SUFFIXES[0])
    expect(pager.pages(3), [f'freezer/0 [{SUFFIXES[0]}]', 'freezer/1 []', 'freezer/2 [?becomes&.c=1/]'])


def test_an_edited_prefix_keeps_its_watchdogs_and_its_neighbours():
    old, new = '?silent:1h/freezer/+', '?silent:1m/freezer/+'
    broker = Broker()
    pager = start_pager(broker, old, PREFIXES[0])
    broker.report(1, 'ok')
    stop(pager)
    pager = start_pager(broker, new, PREFIXES[0], unsubscribe=old, keepalive=0)
    broker.log.await_line('Sending UNSUBACK')
    broker.wait(3600)
    broker.report(2, '{"a":1}')
    expect(pager.pages(2), [f'freezer/1 [{new}]', f'freezer/2 [{PREFIXES[0]}]'])


def test_a_session_without_subscription_identifiers_keeps_its_queue_and_its_watchdogs():
    """The pager of 4.0.0 has left such a session."""
    program, watchdog = new_folder() / 'pager', 'freezer/%2B?silent:1h&$payload=ok'
    program.write_text((EXAMPLE / 'pager').read_text().replace(', properties=naming', ''))
    broker = Broker()
    stop(start_pager(broker, LEAKS, watchdog, program=program))
    broker.report(1, 'leak')
    broker.report(2, 'ok')
    broker.wait(1800)
    pager = start_pager(broker, LEAKS, watchdog, keepalive=0)
    broker.wait(1800)
    expect(pager.pages(2), ['freezer/1 []', f'freezer/2 [{watchdog}]'])


def test_a_topic_that_only_looks_prefixed_stays_whole():
    broker = Broker(acl='user pager\ntopic read #\n')
    pager = start_pager(broker, '%23?becomes&.b=1', PREFIXES[0])
    broker.publish('{"b":1}', topic='?x/freezer/1')
    expect(pager.pages(1), ['?x/freezer/1 [%23?becomes&.b=1]'])


def test_a_prefixed_wildcard_does_not_page_the_messages_of_the_check():
    broker = Broker()
    pager = start_pager(broker, '?becomes&$payload!=ok/#')
    broker.publish('token', topic='pagertest/alarm')
    broker.wait(3)
    broker.log.await_line("pagertest/done'", times=2)
    expect(pager.pages(1), ['pagertest/alarm [pagertest/alarm?silent:3s]'])


def test_an_edited_prefix_that_reads_another_field_ends_its_incident():
    old, new = (line.replace('becomes', 'becomes&resolve') for line in PREFIXES)
    broker = Broker()
    pager = start_pager(broker, old)
    broker.report(1, '{"a":1}')
    expect(pager.pages(1), [f'freezer/1 [{old}]'])
    stop(pager)
    start_pager(broker, new, unsubscribe=old).log.await_line('] edited')
