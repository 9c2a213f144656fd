# SPDX-License-Identifier: BSD-3-Clause
"""The manual's rules for AppArmor. Debian's profile for Mosquitto only logs, so this test enforces it, as Ubuntu does."""

import manual
from steps import (
    BROKER_CONF,
    LOG,
    PLUGIN_CONF,
    PREFIX,
    PUBLISH,
    SUBSCRIBE,
    add_filter,
    add_prefix,
    add_schema,
    check_console,
    check_protobuf,
    control,
    figure,
    first_delivery,
    first_with_prefix,
    install,
    read_column,
)

PROFILE = '/etc/apparmor.d/mosquitto'
RESTART = 'sudo systemctl restart mosquitto'


def enforce_profile(machine):
    """The packages are only unpacked, so that no other profile is compiled."""
    machine.run('for package in ../apparmor/*.deb; do sudo dpkg-deb --extract $package /; done')
    machine.edit(PROFILE, ' flags=(complain)', '')
    machine.run(f'sudo apparmor_parser -r {PROFILE}')
    machine.run('sudo sysctl kernel.printk_ratelimit=0')  # or the kernel would leave out some denials


def denials(machine):
    """The kernel's reports. Their absence proves something only if the broker is confined."""
    assert machine.run('cat /proc/$(systemctl show -P MainPID mosquitto)/attr/current') == 'mosquitto (enforce)'
    return machine.run('sudo dmesg | sed -n /DENIED/p')


def check_refusal(machine):
    assert 'denied' in machine.run(f"{SUBSCRIBE} -t 'home?.t>25' -E || true")
    machine.run(f'sudo grep "cannot be written: Permission denied.*AppArmor" {LOG}')
    assert 'name="/var/lib/mosquitto/subscription-filter.jsonl' in denials(machine)


def check_restart(machine):
    add_filter(machine)
    add_prefix(machine)
    machine.run(f"{SUBSCRIBE} -c -i alarms -t 'freezer?silent:10s' -E; {PUBLISH} -t freezer -m cold; {RESTART}")
    assert first_delivery(machine) == '26'
    assert first_with_prefix(machine) == f'{PREFIX}home/hall 26'
    assert machine.run(f'{SUBSCRIBE} -c -i alarms -t other -v -C 1') == 'freezer cold'


def add_console_and_config_file(machine):
    [config_file], [setting, _] = read_column('config-file-steps', 'Debian')
    machine.append(config_file, '{}')
    machine.append(
        PLUGIN_CONF, f'{setting}\nplugin_opt_control true\nplugin_opt_control_users *\nplugin_opt_sys_interval 1'
    )
    machine.append(BROKER_CONF, manual.example('console-listeners') + 'listener 1883 127.0.0.1\nallow_anonymous true')
    machine.run(RESTART)


def check_off_switch(machine):
    """The manual's commands switch filters off. The control API switches them on, and so rewrites the config_file."""
    machine.run(manual.examples('operations-switch')[0])
    machine.wait_for(f"[ $({SUBSCRIBE} -C 1 -t '$SYS/broker/subscription-filter/enabled') != 1 ]")
    assert 'error' not in control(machine, {'command': 'setEnabled', 'enabled': True})


def check_production(machine):
    """With logins and an ACL, across a backup and its restore. The plugin is where `meson install` puts it."""
    machine.run('cd /usr; sudo cp --parents lib/*/mosquitto/mosquitto_subscription_filter.so local')
    machine.run(f'sudo rm {BROKER_CONF}')
    machine.append(BROKER_CONF, manual.example('operations-configuration').replace('/usr/', '/usr/local/', 1))
    machine.append('/etc/mosquitto/acl', manual.example('operations-acl'))
    files = manual.example('operations-files').replace('mosquitto_passwd', 'mosquitto_passwd -b')
    machine.run(files.replace('$user;', '$user PASSWORD;'))

    subscribe, publish = (commands.strip() for commands in manual.examples('operations-try'))
    machine.run(f'{subscribe} -E')
    machine.run(manual.example('operations-backup'))
    machine.run(
        manual.example('operations-restore').replace('/root/mosquitto-DATE.tar', '$(sudo find /root -name "*.tar")')
    )
    machine.run(publish)
    assert machine.run(f'{subscribe} -C 1 -W 180') == '{"amount":500}'


def check_acl_trial(machine):
    machine.run(manual.example('access-check').replace('sudo mosquitto', 'sudo systemd-run --unit check mosquitto'))
    machine.wait_for('sudo journalctl -u check | grep running$')


def check_sqlite_and_dynamic_security(machine):
    """Each creates its files, changes them, and reads them after a restart."""
    ours, sqlite, security = (
        machine.run(f'find /usr/lib -name mosquitto_{name}.so')
        for name in ('subscription_filter', 'persist_sqlite', 'dynamic_security')
    )
    file = '/var/lib/mosquitto/dynamic-security.json'
    machine.run(f'sudo systemctl stop mosquitto; sudo rm {BROKER_CONF} /var/lib/mosquitto/subscription-filter.jsonl')
    machine.append(
        BROKER_CONF,
        f'global_plugin {ours}\nglobal_plugin {sqlite}\nglobal_plugin {security}\nplugin_opt_config_file {file}\n'
        'persistence_location /var/lib/mosquitto/\nlistener 1883 127.0.0.1',
    )
    machine.run(RESTART)
    password = machine.run(f"sudo sed -n 's/^admin //p' {file}.pw")
    login = f"-u admin -P '{password}'"
    machine.run(f"mosquitto_ctrl {login} dynsec createRole kept; {SUBSCRIBE} {login} -c -i kept -t 'home?.t>25' -E")
    machine.run(RESTART)
    assert 'kept' in machine.run(f'mosquitto_ctrl {login} dynsec listRoles')
    assert 'kept' in machine.run('sudo cat /var/lib/mosquitto/subscription-filter.jsonl')


def test_filters_are_refused_until_the_profile_has_the_rules_of_the_manual(machine):
    enforce_profile(machine)
    install(machine)
    check_refusal(machine)

    machine.run('sudo systemctl stop mosquitto; sudo dmesg --clear')
    machine.run(manual.example('install-apparmor'))
    check_restart(machine)
    add_console_and_config_file(machine)
    check_console(machine)
    check_off_switch(machine)
    add_schema(machine, 'Debian')
    machine.wait_for(f'sudo grep "in force: .*1 format" {LOG}')
    check_protobuf(machine)
    assert figure(machine, 'problems') == '0'
    check_production(machine)
    check_acl_trial(machine)
    check_sqlite_and_dynamic_security(machine)
    assert denials(machine) == ''
