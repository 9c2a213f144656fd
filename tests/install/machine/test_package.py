# SPDX-License-Identifier: BSD-3-Clause
"""The Debian package, beside Debian's broker and its unit."""

import re

import manual
import pytest
from steps import (
    BUILD,
    LOG,
    PLUGIN_CONF,
    PREFIX,
    PUBLISH,
    SUBSCRIBE,
    add_filter,
    add_prefix,
    add_rule,
    add_schema,
    check_protobuf,
    figure,
    first_delivery,
    first_with_prefix,
    install,
    read_column,
)


def test_a_filter_survives_a_reload_and_a_reboot(machine):
    said = install(machine)
    has_hole = re.search(r'version 2\.1\.[012]\b', machine.run('/usr/sbin/mosquitto -h | grep version'))
    assert ('critical security hole' in said) == bool(has_hole)
    add_filter(machine)

    _, [conf], [restart], [log] = read_column('install-places', 'Debian')
    [config_file], [setting, above] = read_column('config-file-steps', 'Debian')
    [reload], _ = read_column('reload-commands', 'Debian')
    machine.append(config_file, '{}')
    machine.edit(conf, f'^{above} .*', rf'&\n{setting}')
    machine.run(restart)
    add_rule(machine, config_file)
    machine.run(reload)
    machine.wait_for(f'sudo grep "in force: 1 rule" {log}')
    assert first_delivery(machine) == '26'

    machine.reboot()
    assert first_delivery(machine) == '26'
    assert figure(machine, 'problems') == '0'

    add_schema(machine, 'Debian')
    machine.wait_for(f'sudo grep "in force: .*1 format" {log}')
    check_protobuf(machine)


def test_a_prefix_works_except_behind_a_mount_point(machine):
    """Under the unit, the plugin must be able to read the broker's configuration, with its include_dir."""
    install(machine)
    listeners = 'allow_anonymous true\nlistener 1883 127.0.0.1\nlistener 1884 127.0.0.1\nmount_point site/'
    machine.append('/etc/mosquitto/conf.d/listeners.conf', listeners)
    machine.run('sudo systemctl restart mosquitto')
    add_prefix(machine)
    machine.run('sudo systemctl restart mosquitto')
    assert first_with_prefix(machine) == f'{PREFIX}home/hall 26'

    assert 'denied' in machine.run(f"{SUBSCRIBE} -p 1884 -t '{PREFIX}home/#' -E || true")
    machine.wait_for(f'sudo grep "refused.*mount_point" {LOG}')
    machine.run(f'{PUBLISH} -t home/hall -m 27')
    machine.run(f'{SUBSCRIBE} -p 1884 -c -i callbacks -t other -E')  # the session moves behind the mount point
    machine.run(f'{PUBLISH} -t home/hall -m 28')
    assert machine.run('systemctl show -P NRestarts mosquitto') == '0'


def test_an_upgrade_keeps_an_armed_watchdog(machine):
    version = machine.run('. scripts/lib/common.sh; project_version')
    if f'_{version}_' in machine.run('ls ../old'):
        pytest.skip('this tree still has the version of the last release')
    machine.run('mkdir ../new; mv ../*.deb ../new; mv ../old/*.deb ..')
    install(machine)
    machine.append(PLUGIN_CONF, 'plugin_opt_sys_interval 1')  # dpkg must not ask about an edited file
    add_filter(machine)
    machine.run(f"{SUBSCRIBE} -c -i alarms -t 'freezer?silent:45s' -E; {PUBLISH} -t freezer -m cold")

    machine.run(re.sub(BUILD, 'mv ../new/*.deb ..', manual.example('upgrade-package')))
    machine.wait_for(f'sudo grep "subscription-filter version {version} loaded" {LOG}')
    assert figure(machine, 'alarms/watchdogs') == '1'
    assert first_delivery(machine) == '26'
    assert machine.run(f'{SUBSCRIBE} -c -i alarms -t other -v -C 1') == 'freezer cold'


def test_after_the_removal_a_session_gets_everything_until_it_unsubscribes(machine):
    reader = f'{SUBSCRIBE} -c -i reader -t end'
    install(machine)
    add_filter(machine)
    machine.run('sudo apt remove mosquitto-subscription-filter; sudo systemctl restart mosquitto')

    machine.run(f"{reader} -U 'home/%23?$payload>25' -E; {PUBLISH} -t home/hall -m 19")
    assert machine.run(f'{reader} -C 1') == '19'
    machine.run(f"{reader} -U 'home/#' -E; {PUBLISH} -t home/hall -m 26; {PUBLISH} -t end -m end")
    assert machine.run(f'{reader} -C 1') == 'end'


def test_with_the_drop_in_the_broker_outlasts_a_busy_port(machine):
    install(machine)
    add_filter(machine)
    machine.append('/etc/mosquitto/conf.d/port.conf', 'listener 1883 127.0.0.1\nallow_anonymous true')
    machine.run('sudo systemctl stop mosquitto')
    machine.run('sudo systemd-run --unit busy --socket-property ListenStream=127.0.0.1:1883 true')
    machine.run('sudo systemctl start --no-block mosquitto')
    machine.wait_for('sudo journalctl -u mosquitto | grep "repeated too quickly"')

    machine.run(manual.example('restart-drop-in'))
    machine.run('sudo systemctl reset-failed mosquitto; sudo systemctl start --no-block mosquitto')
    machine.wait_for('[ $(systemctl show -P NRestarts mosquitto) -gt 5 ]')
    machine.run('sudo systemctl stop busy.socket')
    machine.wait_for('systemctl -q is-active mosquitto')
    assert first_delivery(machine) == '26'


def test_a_watchdog_survives_a_jump_of_the_clock(machine):
    client = manual.example('recommended-client').strip().replace(' -p 11883', '').replace('silent:15m', 'silent:10s')
    install(machine)
    machine.run(f'{client} -E; {client} -i week -x 604800 -E')
    machine.run(f'{PUBLISH} -t freezer/1 -m cold; sudo date -s "+1 year"')
    machine.wait_for(f'sudo grep "Expiring client week" {LOG}')
    assert machine.run(f'{client} -C 1 -W 180').endswith('cold')
