# SPDX-License-Identifier: BSD-3-Clause
"""examples/pager/README.md from top to bottom, with logins and an ACL. The check runs on the pager's machine."""

import shlex

import manual
from steps import BROKER_CONF, PLUGIN_CONF, PUBLISH, SUBSCRIBE, install

PAGES = '/var/log/pages'
PAGING_SERVICE = f'''[Service]
ExecStart=/home/user/clone/tests/install/machine/guest/paging-service
StandardOutput=append:{PAGES}
[Install]
WantedBy=multi-user.target'''


def set_up_broker(machine):
    install(machine)
    machine.append(PLUGIN_CONF, manual.example('pager-settings'))
    machine.append('/etc/mosquitto/acl', manual.example('pager-acl') + '\nuser freezer\ntopic write freezer/#')
    machine.append('/etc/mosquitto/passwords', 'pager:secret\ncheck:secret\nfreezer:secret')
    machine.run('cd /etc/mosquitto; sudo mosquitto_passwd -U passwords; sudo chown mosquitto: passwords')
    machine.append(BROKER_CONF, 'password_file /etc/mosquitto/passwords\nallow_anonymous false')
    machine.append(BROKER_CONF, 'acl_file /etc/mosquitto/acl')
    machine.run('sudo systemctl restart mosquitto')


def set_up_pager(machine):
    machine.append('/etc/systemd/system/paging.service', PAGING_SERVICE)
    machine.run('sudo systemctl enable --now paging')
    machine.run('cd examples/pager\n' + manual.example('pager-install'))
    machine.edit('/etc/pager/pager.ini', '^password =', '& secret')
    machine.edit('/etc/pager/pager.ini', 'becomes:5m', 'becomes:1s')
    machine.edit('/etc/pager/page', r"^\([a-z]*\)=''", r'\1=http://127.0.0.1:8000/\1')
    machine.run(manual.example('pager-enable'))
    machine.wait_for('sudo journalctl -u pager | grep "subscribed to pagertest"')


def set_up_check(machine):
    machine.edit('/etc/pager/check.conf', 'PASSWORD', 'secret')
    machine.edit('/etc/systemd/system/pager-check.service', r'^\[Service]', r'&\nEnvironment=MIN_UPTIME=0')
    machine.run(f"{SUBSCRIBE} -u check -P secret -R -C 2 -t '$SYS/broker/subscription-filter/uptime'")
    machine.run(manual.example('pager-devices'))
    machine.run(manual.example('pager-check-enable'))


def report(machine, freezer, temperature):
    machine.run(f'''{PUBLISH} -u freezer -P secret -t freezer/{freezer} -m '{{"temperature":{temperature}}}' ''')


def await_page(machine, pattern):
    machine.wait_for(f'sudo grep {shlex.quote("^/loud " + pattern)} {PAGES}')


def first_check(machine):
    """The result of the timer's first run since the boot."""
    command = 'sudo journalctl -b -o cat -u pager-check | grep -m 1 -E "^(OK|WARNING|CRITICAL|UNKNOWN)"'
    machine.wait_for(command)
    return machine.run(command)


def test_the_pager_and_its_check_run_as_units(machine):
    set_up_broker(machine)
    set_up_pager(machine)
    for freezer in 1, 2, 3:
        report(machine, freezer, -20)
    set_up_check(machine)
    assert first_check(machine).startswith('OK: 3 watchdogs')
    report(machine, 1, -1)
    await_page(machine, 'alarm on freezer/1')

    machine.run('sudo systemctl kill --signal KILL pager')
    report(machine, 2, -2)
    await_page(machine, 'alarm on freezer/2')

    machine.run('sudo systemctl stop pager')
    report(machine, 3, -3)
    await_page(machine, 'failure on pager-check: .*the pager does not answer')
    machine.reboot()
    await_page(machine, 'alarm on freezer/3')
    assert first_check(machine).startswith('OK: 3 watchdogs')

    machine.append('/etc/pager/devices', 'freezer/4')
    machine.run('sudo systemctl start --no-block pager-check')
    await_page(machine, 'failure on pager-check: .*not watched: freezer/4')

    # A line without a unit. The check names the reason, and the same process goes on paging.
    machine.edit('/etc/pager/pager.ini', '^subscribe =', r'&\n    freezer/door?silent:15')
    machine.run('sudo systemctl restart pager')
    await_page(machine, 'failure on pager-check: .*refuses freezer/door?silent:15: .*unit')
    report(machine, 4, -4)
    await_page(machine, 'alarm on freezer/4')
    assert machine.run('systemctl show --value -p NRestarts pager').strip() == '0'
