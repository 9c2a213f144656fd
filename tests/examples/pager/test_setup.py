# SPDX-License-Identifier: BSD-3-Clause
"""Settings and mistakes in them, the example of a command, and `try`."""

import os
import re
import shutil
import subprocess
from functools import partial
from pathlib import Path
from urllib.parse import quote

import pytest
from connection import PATIENCE_S
from mock_cloud import MockCloud
from paging import EXAMPLE, LEAKS, Broker, Pager, expect_result, serve_pages, start, together
from paho_python import PYTHON
from stage import ROOT, expect, make_certificates, new_folder, new_port


def test_try():
    settings = {'PORT': str(new_port()), 'PLUGIN': os.environ['TEST_PLUGIN']}
    said = subprocess.check_output([EXAMPLE / 'try'], env=os.environ | settings, text=True)
    expect(re.findall(r'check: (\w+)', said), ['CRITICAL', 'CRITICAL', 'OK'])
    assert 'page: alarm on cellar/1' in said and 'page: silence on freezer/1' in said, said
    assert re.search(r'check: OK: 2 watchdogs are armed, .* for ([2-9]|\d\d+) seconds\n$', said), said


def test_a_refused_subscription_is_logged_with_the_reason():
    _, pager = start(subscribe=f'{LEAKS}\nfreezer/1?becomes&.t=>5', until='refuses freezer/1?becomes&.t=>5')
    pager.log.await_line('a second operator')


def test_a_note_is_logged_and_not_paged():
    _, pager = start(subscribe=f'{LEAKS}\nfreezer/1?becomes&temperature>5')
    pager.log.await_line('write .temperature')
    expect(pager.pages(0), [])


def test_wrong_settings_stop_it_and_only_good_lines_are_subscribed():
    def try_mistake(settings, reason):
        broker = Broker()
        pager = Pager(broker, until=reason, **settings)
        if settings.get('subscribe') or settings.get('unsubscribe'):
            pager.log.await_line('subscribed to pagertest')
        else:
            expect(pager.process.wait(PATIENCE_S), 1)
        expect(pager.log.having('Traceback'), [])
        expect(broker.log.having('silent:1m'), broker.log.having('b?silent:1m'))

    mistakes = [
        ({'subscribe': 'a/%2B?silent:1m\n\na/%2b?becomes&.t>5'}, 'a/%2b?becomes&.t>5 would replace a/%2B?silent:1m'),
        ({'subscribe': 'a/%23?silent:1m\na/#'}, 'a/# would replace a/%23?silent:1m'),
        ({'subscribe': '$share/g/a?silent:1m'}, 'other members of a shared subscription'),
        ({'subscribe': 'a/#?silent:1m'}, 'Write %23 for #'),
        ({'subscribe': 'b?silent:1m\na/+?silent:1m'}, 'a/+?silent:1m is invalid'),
        ({'unsubscribe': 'a?.colour=#'}, 'Write %23 for #'),
        ({'subscribe': ''}, 'must be set'),
        ({'command': ''}, 'must be set'),
        ({'pasword': 'x'}, 'pasword is not a setting'),
        ({'timeout': '1m'}, "'1m'"),
        ({'cafile': 'missing'}, 'cafile: '),
    ]
    together(*(partial(try_mistake, *mistake) for mistake in mistakes))


def test_without_paho_2():
    result = subprocess.run([PYTHON, '-S', EXAMPLE / 'pager'], capture_output=True, text=True)
    expect(result.stderr, 'this Python lacks Paho 2: see examples/pager/README.md\n')


def test_a_paho_without_the_function_that_is_replaced():
    program = 'import runpy, sys, paho.mqtt.properties as p; del p.readUTF; runpy.run_path(sys.argv[1], {}, "__main__")'
    result = subprocess.run([PYTHON, '-c', program, EXAMPLE / 'pager'], capture_output=True, text=True)
    assert result.stderr.startswith('this version of Paho lacks readUTF')


def test_notes_reach_a_client_identifier_that_needs_escapes():
    broker = Broker(acl='pattern read $SYS/#\n')
    Pager(broker, client_id='pager:2', subscribe='freezer/1?becomes&temperature>5', until='write .temperature')


def test_a_syntax_error_does_not_show_the_password():
    text = '[pager]\npassword secret\n'
    result = subprocess.run([PYTHON, EXAMPLE / 'pager', '/dev/stdin'], input=text, capture_output=True, text=True)
    expect(('line  2' in result.stderr, 'secret' in result.stderr), (True, False))


def test_a_file_from_windows():
    broker, pager = start()
    pager.stop()
    pager.file.write_bytes(pager.file.read_text().replace('\n', '\r\n').encode('utf-8-sig'))
    pager.start()
    broker.report(1, 'leak')
    expect(pager.pages(1), ['alarm freezer/1 leak'])


def test_a_refused_login_is_tried_again():
    broker, pager = start(password='new', until='refuses the login')
    broker.set_password('pager', 'new')
    broker.reload()
    pager.log.await_line('subscribed to')


def test_logins_that_are_tied_to_client_identifiers():
    broker, pager = start('use_username_as_clientid true\n')
    pager.stop()
    broker.report(1, 'leak')
    pager.start()
    expect(pager.pages(1), ['alarm freezer/1 leak'])
    expect_result(broker, 'OK', CLIENT='pager')
    assert not pager.log.having('the connection has ended')


@pytest.mark.parametrize('own_s, server_s', [(3600, 1), (0, 1), (1, 3600), (1, 0)])
def test_it_pings_as_often_as_the_settings_and_the_broker_ask(own_s, server_s):
    server_keep_alive = b'\x13' + server_s.to_bytes(2, 'big')
    broker = MockCloud(None, offer=server_keep_alive)
    Pager(broker, until='connected', keepalive=own_s)
    broker.log.await_line('ping', times=2)


def test_tls():
    lines, files = make_certificates()
    broker, pager = start(lines.replace('require_certificate true', ''), cafile=files['cafile'])
    broker.report(1, 'leak')
    expect(pager.pages(1), ['alarm freezer/1 leak'])
    Pager(broker, cafile=files['cafile'].with_name('unknown.crt'), until='certificate verify failed')


def test_removing_a_subscription_keeps_the_queued_alarms():
    old = 'freezer/%2B?becomes&$payload=ok'
    broker, pager = start(subscribe=f'{LEAKS}\n{old}')
    pager.stop()
    broker.report(1, 'ok', 'leak')
    pager = Pager(broker, unsubscribe=old)
    broker.log.await_line('Sending UNSUBACK')
    broker.report(2, 'ok', 'leak')
    expect(pager.pages(3), ['alarm freezer/1 ok', 'alarm freezer/1 leak', 'alarm freezer/2 leak'])


def test_a_line_removes_its_subscription_although_the_broker_has_another_filter():
    broker, pager = start(subscribe=f'{LEAKS}\nfreezer/%2B?becomes&$payload=ok')
    pager.stop()
    pager = Pager(broker, unsubscribe='freezer/%2B?becomes&$payload=fine')
    broker.log.await_line('Sending UNSUBACK')
    broker.report(1, 'ok', 'leak')
    expect(pager.pages(1), ['alarm freezer/1 leak'])


def test_removing_an_old_filter_keeps_its_successor():
    broker, pager = start(unsubscribe='freezer/%23?silent:1m\nother')
    broker.log.await_line('Sending UNSUBACK')
    broker.report(1, 'leak')
    expect(pager.pages(1), ['alarm freezer/1 leak'])


def test_page_succeeds_only_if_the_service_has_the_alarm():
    script = Path(shutil.copy(EXAMPLE / 'page', new_folder()))
    broker, pager = start(command=script)
    broker.report(1, '@file "$(id)"\nü')
    pager.log.await_line('enter an address')
    pager.stop()
    service = serve_pages(script)
    service.status = 503
    pager.start()
    for service.status in 503, 301:
        pager.log.await_line(f'HTTP status {service.status}')
    service.status = 204
    pager.log.await_line(': paged')
    expect(set(service.log.lines), {f'/loud alarm on freezer/1: @file "$(id)"\nü\nSubscription: {LEAKS}'})


def test_users_learn_how_many_test_alarms_their_service_must_take():
    minutes = int(re.search(r'OnUnitActiveSec=(\d+)min', (EXAMPLE / 'pager-check.timer').read_text())[1])
    for path in EXAMPLE / 'page', EXAMPLE / 'README.md':
        assert re.search(f'{24 * 60 // minutes:,} .*quota', path.read_text()), path


@pytest.mark.parametrize('path', ['examples/pager/pager-check.service', 'examples/pager/README.md'])
def test_systemd_keeps_the_example_of_an_escaped_client(path):
    (value,) = re.findall(r'CLIENT=(site[%\w]+)', (ROOT / path).read_text())
    expect(value.replace('%%', '%'), quote('site:pager'))
    if not shutil.which('systemd-analyze'):
        pytest.skip('it needs systemd-analyze')
    unit = new_folder() / 'pager-check.service'
    unit.write_text((EXAMPLE / unit.name).read_text().replace('CLIENT=pager\n', f'CLIENT={value}\n'))
    result = subprocess.run(['systemd-analyze', 'verify', unit], capture_output=True, text=True)
    assert 'specifier' not in result.stderr
