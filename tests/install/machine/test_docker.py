# SPDX-License-Identifier: BSD-3-Clause
"""compose.yaml in Debian's Docker engine. build.sh says how the image differs from the real one."""

import manual
import pytest
from steps import (
    PREFIX,
    PUBLISH,
    add_filter,
    add_prefix,
    add_rule,
    add_schema,
    check_console,
    check_protobuf,
    first_delivery,
    first_with_prefix,
    read_column,
)


@pytest.fixture(autouse=True)
def container(machine):
    machine.run('sudo systemctl disable --now mosquitto; sudo systemctl enable --now docker')
    machine.run('docker load --input ../image.tar')
    machine.run(manual.example('install-docker').strip() + ' --detach')
    await_broker(machine)
    add_filter(machine)


def await_broker(machine):
    assert machine.run('docker compose ps --all --format "{{.State}}"') == 'running'
    machine.wait_for(f'{PUBLISH} -t ready -n')


def test_docker_starts_a_reloaded_broker_at_the_next_boot(machine):
    check_console(machine)
    [conf], _, [restart], [logs] = read_column('docker-places', 'docker')
    [config_file], [setting, above] = read_column('config-file-steps', 'docker')
    [reload], _ = read_column('reload-commands', 'docker')
    machine.append(config_file, '{}')
    machine.edit(conf, f'^{above} .*', rf'&\n{setting}')
    machine.run(restart)
    await_broker(machine)
    add_rule(machine, config_file)
    machine.run(reload)
    machine.wait_for(f'{logs} | grep "in force: 1 rule"')

    machine.reboot()
    await_broker(machine)
    assert first_delivery(machine) == '26'

    add_schema(machine, 'docker')
    machine.wait_for(f'{logs} | grep "in force: .*1 format"')
    check_protobuf(machine)


def test_a_prefix_works_in_the_container(machine):
    add_prefix(machine)
    machine.run('docker compose restart')
    await_broker(machine)
    assert first_with_prefix(machine) == f'{PREFIX}home/hall 26'


def test_docker_starts_the_broker_after_the_advice_for_upgraders(machine):
    machine.run('docker compose kill -s HUP mosquitto')
    machine.run('docker compose restart mosquitto')
    await_broker(machine)

    machine.reboot()
    await_broker(machine)
    assert first_delivery(machine) == '26'
