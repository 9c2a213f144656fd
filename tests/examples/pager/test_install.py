# SPDX-License-Identifier: BSD-3-Clause
"""The installation steps of examples/pager/README.md, as printed. The test then runs what the unit files say."""

import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import manual
from cases import not_installed, to_close
from connection import PATIENCE_S
from paging import EXAMPLE, PASSWORD, PATH, Broker, expect_result, serve_pages
from scratch_system import make_scratch_system, make_wheel, run_steps
from stage import Log, expect, new_folder

UNITS = Path('/etc/systemd/system')


def start_unit(name, log):
    def words(key):
        return shlex.split(' '.join(re.findall(f'^{key}=(.*)', (UNITS / name).read_text(), re.MULTILINE)))

    (user,) = words('User')
    variables = {'PATH': '/opt/clients/bin:/usr/bin:/bin', 'LD_LIBRARY_PATH': '/opt/clients/lib', 'MIN_UPTIME': '0'}
    process = subprocess.Popen(
        [word.replace('$$', '$') for word in words('ExecStart')],
        user=user,
        group=user,
        extra_groups=[],
        cwd='/',
        env=variables | dict(word.split('=') for word in words('Environment')),
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    to_close.extend([process.wait, process.kill])
    log.follow(process.stdout)
    return process


def edit(path, old, new):
    Path(path).write_text(Path(path).read_text().replace(old, new))


def test_the_steps_of_the_manual():
    folder, log = new_folder(), Log()
    make_scratch_system(folder)
    make_wheel(folder)
    clients = Path(os.environ['MOSQUITTO_BIN']).parent
    for file in [*clients.glob('bin/mosquitto_*'), *clients.glob('lib/libmosquitto*')]:  # for another user
        subprocess.run(['install', '-D', file, '/opt/clients' / file.relative_to(clients)], check=True)
    run_steps(manual.example('pager-install'), EXAMPLE, folder)
    for file in Path('/etc/pager').iterdir():
        expect((file, file.owner(), file.stat().st_mode & 0o027), (file, 'root', 0))
    if shutil.which('systemd-analyze'):
        subprocess.run(['systemd-analyze', 'verify', *UNITS.glob('pager*')], check=True)
    else:
        not_installed.add('systemd-analyze')

    edit('/etc/pager/pager.ini', 'password =', f'password = {PASSWORD}')
    edit('/etc/pager/pager.ini', 'becomes:5m', 'becomes:1s')
    edit('/etc/pager/check.conf', 'PASSWORD', PASSWORD)
    service, broker = serve_pages(Path('/etc/pager/page')), Broker('listener 1883 127.0.0.1\n')
    broker.clocks.start()
    expect(run_steps(manual.example('pager-enable'), EXAMPLE, folder), 'enable --now pager\n')
    start_unit('pager.service', log)
    log.await_line('subscribed to pagertest')
    broker.report(1, '{"temperature":-3}')
    expect_result(broker, 'OK: 1 watchdogs', TEST='')
    steps = f'PATH={PATH}\n' + manual.example('pager-devices') + manual.example('pager-check-enable')
    expect(run_steps(steps, EXAMPLE, folder), 'freezer/1\nenable --now pager-check.timer\n')
    expect((start_unit('pager-check.service', log).wait(PATIENCE_S), log.lines), (0, log.lines))
    service.log.await_line('/quiet test on pagertest/alarm')
    (page,) = service.log.having('/loud')
    printed = manual.example('pager-page').strip().replace('becomes:5m', 'becomes:1s')
    expect(re.sub('ID: [0-9a-f]{16}$', '', page), '/loud ' + re.sub('ID: .*', '', printed))
    expect(log.having('the broker says'), [])

    Path('/etc/pager/devices').write_text(manual.example('pager-device-list'))
    expect(start_unit('pager-check.service', log).wait(PATIENCE_S), 2)
    service.log.await_line('/loud failure on pager-check: CRITICAL: 1 of 2 devices are not watched: freezer/2')

    broker.stop()
    expect(start_unit('pager-check.service', log).wait(PATIENCE_S), 2)
    service.log.await_line('/loud failure on pager-check: CRITICAL: the broker is down')
