# SPDX-License-Identifier: BSD-3-Clause
"""What the machine's user does in several cases."""

import re

import manual

BROKER_CONF = '/etc/mosquitto/mosquitto.conf'
PLUGIN_CONF = '/etc/mosquitto/00-subscription-filter.conf'
SUBSCRIBE = 'mosquitto_sub -q 1 -W 180'
PUBLISH = 'mosquitto_pub -q 1'
BUILD = 'sudo apt update.*\ndpkg-buildpackage.*'  # build.sh has run these lines of the manual


def install(machine):
    """With the recommended configuration. Returns what apt has printed."""
    machine.append(BROKER_CONF, manual.example('recommended-configuration'))
    return machine.run(re.sub(BUILD, '', manual.example('install-debian-plugin')))


def figure(machine, name):
    return machine.run(f"{SUBSCRIBE} -C 1 -t '$SYS/broker/subscription-filter/{name}'")


def add_filter(machine):
    machine.run(f"{SUBSCRIBE} -c -i reader -t 'home/%23?$payload>25' -E")


def first_delivery(machine):
    """Publishes 19 and 26. The client of add_filter then returns, without sending its filter again."""
    machine.run(f'{PUBLISH} -t home/hall -m 19; {PUBLISH} -t home/hall -m 26')
    return machine.run(f'{SUBSCRIBE} -c -i reader -t other -C 1')


def read_column(table, system):
    """The code in each cell of this system's column, in a table of the manual."""
    head, _, *rows = [line.split('|') for line in manual.example(table).splitlines()]
    (column,) = [i for i, title in enumerate(head) if system in title]
    return [manual.code_spans(row[column]) for row in rows]


def add_rule(machine, config_file):
    machine.edit(config_file, '{}', '{"rules": [{"name": "r", "topic": "secret", "read": "FALSE"}]}')
