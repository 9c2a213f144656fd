# SPDX-License-Identifier: BSD-3-Clause
"""What the machine's user does in several cases."""

import base64
import json
import re
import subprocess
import tempfile
from pathlib import Path

import manual

BROKER_CONF = '/etc/mosquitto/mosquitto.conf'
PLUGIN_CONF = '/etc/mosquitto/00-subscription-filter.conf'
LOG = '/var/log/mosquitto/mosquitto.log'
SUBSCRIBE = 'mosquitto_sub -q 1 -W 180'
PUBLISH = 'mosquitto_pub -q 1'
PREFIX = '?$payload>25/'
BUILD = 'sudo apt update.*\ndpkg-buildpackage.*'  # build.sh has run these lines of the manual


def install(machine):
    """With the recommended configuration. Returns what apt has printed."""
    machine.append(BROKER_CONF, manual.recommended_lines())
    return machine.run(re.sub(BUILD, '', manual.example('install-debian-plugin')))


def figure(machine, name):
    return machine.run(f"{SUBSCRIBE} -C 1 -t '$SYS/broker/subscription-filter/{name}'")


def add_filter(machine):
    machine.run(f"{SUBSCRIBE} -c -i reader -t 'home/%23?$payload>25' -E")


def first_delivery(machine):
    """Publishes 19 and 26. The client of add_filter then returns, without sending its filter again."""
    machine.run(f'{PUBLISH} -t home/hall -m 19; {PUBLISH} -t home/hall -m 26')
    return machine.run(f'{SUBSCRIBE} -c -i reader -t other -C 1')


def add_prefix(machine):
    machine.run(f"{SUBSCRIBE} -c -i callbacks -t '{PREFIX}home/#' -E")


def first_with_prefix(machine):
    """As first_delivery, for the client of add_prefix. Returns the topic too."""
    machine.run(f'{PUBLISH} -t home/hall -m 19; {PUBLISH} -t home/hall -m 26')
    return machine.run(f'{SUBSCRIBE} -c -i callbacks -t other -v -C 1')


def control(machine, command):
    """The answer of the control API."""
    topic, request = '$CONTROL/subscription-filter/v1', json.dumps({'commands': [command]})
    return machine.run(f"mosquitto_rr -W 180 -t '{topic}' -e '{topic}/response' -m '{request}'")


def check_console(machine):
    """The page, its WebSockets, and the list of filters, which has that of add_filter."""
    tools = 'root=. deadline_s=180; . tests/install/console.sh'
    machine.run(f'{tools}; has_console localhost:8080')
    assert machine.run(f'{tools}; handshake 127.0.0.1:9001 http://localhost:8080') == '101'
    assert machine.run(f'{tools}; handshake 127.0.0.1:9001 http://other.invalid').endswith('closed')
    assert 'reader' in control(machine, {'command': 'listFilters'})


def read_column(table, system):
    """The code in each cell of this system's column, in a table of the manual."""
    head, _, *rows = [line.split('|') for line in manual.example(table).splitlines()]
    (column,) = [i for i, title in enumerate(head) if system in title]
    return [manual.code_spans(row[column]) for row in rows]


def add_rule(machine, config_file):
    machine.edit(config_file, '{}', '{"rules": [{"name": "r", "topic": "secret", "read": "FALSE"}]}')


def add_schema(machine, system):
    """Follows docs/how-to/protobuf.md, but runs protoc outside the machine. This replaces the config_file."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, 'fleet.proto').write_text(manual.example('protobuf-schema'))
        subprocess.run(manual.example('protobuf-compile'), shell=True, check=True, cwd=folder)
        schema = base64.b64encode(Path(folder, 'fleet.desc').read_bytes()).decode()
    [config_file], _ = read_column('config-file-steps', system)
    [reload], _ = read_column('reload-commands', system)
    machine.run(f'echo {schema} | base64 -d > /tmp/fleet.desc; sudo cp /tmp/fleet.desc {Path(config_file).parent}')
    machine.run(f'sudo rm {config_file}')
    machine.append(config_file, manual.example('protobuf-formats'))
    machine.run(reload)


def check_protobuf(machine):
    """Only the second van's battery is low."""
    reader = f'{SUBSCRIBE} -c -i fleet'
    machine.run(f"{reader} -t 'fleet/+/up?get:.&.battery<20' -E")
    for battery in 80, 15:
        machine.run(rf"printf '\x08\x{battery:02x}\x10\x01' | {PUBLISH} -t fleet/van{battery}/up -s")
    assert machine.run(f'{reader} -t other -C 1') == '{"battery":15,"mode":"DRIVING"}'
