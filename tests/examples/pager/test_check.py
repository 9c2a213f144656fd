# SPDX-License-Identifier: BSD-3-Clause
"""The check passes under the manual's ACL, and fails for each fault."""

import shutil
import signal

from paging import LEAKS, WATCHDOG, Broker, expect_result, start, together
from stage import expect


def healthy():
    broker, pager = start(subscribe=WATCHDOG)
    broker.report(1, 'ok')
    broker.report(2, 'ok')
    expect_result(broker, 'OK: 2 watchdogs', 2)
    pager.log.await_line('page: test pagertest/alarm')


def a_dead_pager():
    broker, pager = start()
    pager.stop(signal.SIGKILL)
    broker.publish('check-1-1 ok', topic='pagertest/done', retain=True)
    expect_result(broker, 'CRITICAL: the test alarm', WAIT='8')


def a_frozen_pager():
    broker, pager = start()
    pager.process.send_signal(signal.SIGSTOP)
    expect_result(broker, 'CRITICAL: the test alarm: the pager does not answer', WAIT='8')


def a_failing_command():
    broker, pager = start()
    pager.set('down')
    expect_result(broker, 'CRITICAL: the test alarm: the command failed with status 1')
    pager.clear('down')
    expect_result(broker, 'OK')
    expect(len(pager.log.having('begin pagertest')), 2)


def a_command_that_fails_for_one_alarm():
    broker, _ = start(retry=3600)
    broker.report(1, 'bad')
    expect_result(broker, 'CRITICAL: the test alarm: alarms whose command fails: 1')


def filters_that_are_switched_off():
    broker, _ = start('plugin_opt_enabled deliver\n')
    expect_result(broker, 'CRITICAL: the test alarm', WAIT='8')


def test_the_test_alarm():
    together(
        healthy,
        a_dead_pager,
        a_frozen_pager,
        a_failing_command,
        a_command_that_fails_for_one_alarm,
        filters_that_are_switched_off,
    )


def a_frozen_dead_and_restarted_broker():
    broker = Broker()
    broker.process.send_signal(signal.SIGSTOP)
    expect_result(broker, 'CRITICAL: the broker is down or frozen.*no answer', WAIT='1')
    broker.stop(signal.SIGKILL)
    expect_result(broker, 'CRITICAL: the broker is down.*Error: (cannot connect|Connection refused)$')
    broker.start()
    expect_result(broker, 'CRITICAL: the broker started', MIN_UPTIME='', TEST='')


def a_missing_plugin():
    expect_result(Broker(plugin=''), 'CRITICAL: .*lacks the plugin', WAIT='1')


def a_lost_file(name, pattern):
    broker, pager = start(subscribe=WATCHDOG)
    broker.report(1, 'ok')
    pager.stop()
    broker.stop()
    (broker.folder / name).unlink()
    if name.endswith('.jsonl'):  # or the broker would not start
        broker.write(name, '{"subscription-filter":4}\n')
    broker.start()
    expect_result(broker, pattern, 1, TEST='')


def a_watchdog_that_has_fired():
    broker, pager = start(subscribe=f'{WATCHDOG}\nfreezer/2?silent:1s')
    broker.report(2, 'ok')
    broker.wait(1)
    pager.log.await_line(': paged')
    expect_result(broker, 'CRITICAL: 1 of 2 watchdogs', 2, TEST='')


def warnings():
    broker, _ = start(
        'plugin_opt_max_topics_per_client 2\nplugin_opt_max_payload_bytes 65536\n', subscribe=f'{LEAKS}\n{WATCHDOG}'
    )
    broker.report(1, 'x' * 70_000)
    expect_result(broker, 'WARNING: messages/payloadTooLong', TEST='')
    for number in range(5):
        broker.report(number, 'ok')
    expect_result(broker, 'WARNING: messages/beyondLimit', TEST='')
    broker.client.subscribe('door?silent:1h', 1, 0)
    broker.client.subscribe('door?becomes&.open=true', 1, 0)
    expect_result(broker, 'WARNING: alarms/replaced', TEST='')


def test_the_broker_and_its_figures():
    together(
        a_frozen_dead_and_restarted_broker,
        a_missing_plugin,
        lambda: a_lost_file('mosquitto.db', 'CRITICAL: problems is 1'),
        lambda: a_lost_file('subscription-filter.jsonl', 'CRITICAL: problems is 1'),
        a_watchdog_that_has_fired,
        warnings,
    )


def test_the_result_has_no_bar():
    """Nagios takes all that follows a | for performance data."""
    broker, _ = start(subscribe=WATCHDOG)
    broker.write('devices', 'freezer/hall|left\nfreezer/cellar\n')
    variables = {'CLIENT': 'pager', 'TEST': ''}
    expect_result(broker, 'UNKNOWN: cannot read the list of devices, a%7Cb%7Cc', DEVICES='a|b|c', **variables)
    names = 'freezer/hall%7Cleft, freezer/cellar'
    expect_result(broker, f'CRITICAL: 2 of 2 .*: {names}$', DEVICES=broker.folder / 'devices', **variables)


def test_wrong_use():
    broker = Broker()
    expect_result(broker, 'UNKNOWN: usage', 'many')
    expect_result(broker, 'UNKNOWN: WAIT', WAIT='0')
    for tool in 'paste', 'sed':
        (broker.folder / tool).symlink_to(shutil.which(tool))
    expect_result(broker, 'UNKNOWN: mosquitto_sub is missing', PATH=broker.folder)


def test_a_broker_with_a_low_max_keepalive():
    """It refuses an MQTT 3 client that asks for more, and mosquitto_sub asks for 60 seconds."""
    broker, _pager = start('max_keepalive 10\n')
    expect_result(broker, 'OK')
