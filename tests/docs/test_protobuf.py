# SPDX-License-Identifier: BSD-3-Clause
"""Follows docs/how-to/protobuf.md with protoc, Mosquitto's clients, and the encoders of Python and JavaScript."""

import json
import os
import shlex
import shutil
import signal
import subprocess
import sys

import manual
import mqtt
import pytest
from cases import skip_without, to_close
from connection import PATIENCE_S, RETAIN_AS_PUBLISHED, Connection
from process import STORES, Broker
from proto_wire import f

skip_without('protoc')
pytest.importorskip('google.protobuf')

NODE_MODULES = manual.ROOT / '.deps/sparkplug/node_modules'
# Each reads a list of reports as JSON, and prints each of them in hexadecimal.
ENCODERS = {
    'python': [
        sys.executable,
        '-Bc',
        'import json, sys, fleet_pb2\n'
        'for report in json.load(sys.stdin): print(fleet_pb2.Report(**report).SerializeToString().hex())',
    ],
    'javascript': [
        'node',
        '-e',
        '''const Report = require('protobufjs').loadSync('fleet.proto').lookupType('fleet.Report');
        for (const report of JSON.parse(require('fs').readFileSync(0)))
            console.log(Report.encode(Report.fromObject(report)).finish().toString('hex'));''',
    ],
}


def command_and_output(name):
    command, *output = manual.example(name).splitlines()
    return command.removeprefix('$ '), output


class Fleet:
    """The user works in one folder. The config_file is in another, and the broker runs in a third."""

    def __init__(self, config='protobuf-formats', store='mosquitto.db'):
        plugin = f'global_plugin {os.environ["TEST_PLUGIN"]}\nplugin_opt_config_file {{folder}}/config/settings.json\n'
        self.broker = Broker(plugin, store)
        self.home = self.broker.folder / 'home'
        self.home.mkdir()
        (self.broker.folder / 'config').mkdir()
        self.broker.write('acl', 'topic #\npattern #\n')
        self.broker.write('config/settings.json', '{}')
        self.start()
        to_close.append(self.broker.close)
        self.broker.write('config/settings.json', manual.example(config))
        self.install(manual.example('protobuf-schema'))

    def start(self):
        self.broker.start()
        self.device = Connection(self.broker.address, 'van7', 'van7', expiry_s=0)

    def restart(self):
        self.broker.process.terminate()
        self.device.socket.close()
        self.broker.await_exit()
        self.start()

    def shell(self, command):
        clients = ''.join(
            f'{name}() {{ exec stdbuf -oL "$MOSQUITTO_BIN/{name}" --unix {self.broker.address} "$@"; }}\n'
            for name in ('mosquitto_sub', 'mosquitto_pub')
        )
        script = f'set -o pipefail\n{clients}mosquitto_filter() {{ "$TEST_CLI" "$@"; }}\n{command}'
        process = subprocess.Popen(
            ['bash', '-c', script], cwd=self.home, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        to_close.extend([process.wait, process.kill])
        return process

    def run(self, command):
        process = self.shell(command)
        output = process.communicate(timeout=PATIENCE_S)[0]
        assert process.returncode == 0, output
        return output.splitlines()

    def new_log(self):
        for _ in range(4):  # each takes a turn of the broker's loop
            self.device.ping()
        return self.broker.unread_log.read()

    def install(self, schema):
        """Returns the log of the reload."""
        (self.home / 'fleet.proto').write_text(schema)
        self.run(manual.example('protobuf-compile'))
        self.run('protoc --python_out=. fleet.proto')
        shutil.copy(self.home / 'fleet.desc', self.broker.folder / 'config')
        self.new_log()
        self.broker.process.send_signal(signal.SIGHUP)
        log = self.new_log()
        assert 'formats changed' in log
        return log

    def change(self, schema, edit=lambda settings: settings):
        """Follows "Change the schema". Returns whether the broker was reloaded, and what the commands print."""
        (self.home / 'fleet.proto').write_text(schema)
        self.run(manual.example('protobuf-compile'))
        copy, check_and_install = (
            block.replace('sudo ', '')
            .replace('/var/lib/mosquitto', '../config')
            .replace('subscription-filter-', '')
            .replace('systemctl reload mosquitto', f'kill -HUP {self.broker.process.pid}')
            for block in manual.examples('protobuf-change')
        )
        self.run(copy)
        settings = self.home / 'settings.json'
        settings.write_text(edit(settings.read_text()))
        self.new_log()
        output = self.shell(check_and_install).communicate(timeout=PATIENCE_S)[0]
        return 'in force' in self.new_log(), output

    def set_rules(self, rules, topic='fleet/+/up'):
        """They apply from the next reload."""
        formats = manual.example('protobuf-formats').replace('fleet/+/up', topic)
        self.broker.write('config/settings.json', json.dumps(json.loads(formats) | {'rules': rules}))

    def encode(self, encoder, *reports):
        done = subprocess.run(
            ENCODERS[encoder],
            cwd=self.home,
            env=os.environ | {'NODE_PATH': str(NODE_MODULES)},
            input=json.dumps(reports),
            stdout=subprocess.PIPE,
            text=True,
            check=True,
        )
        return [bytes.fromhex(line) for line in done.stdout.splitlines()]

    def publish(self, *payloads, retain=False):
        for payload in payloads:
            self.device.ping(mqtt.publication('fleet/van7/up', payload, qos=1, retain=retain))

    def connect(self, name, *subscriptions):
        client = Connection(self.broker.address, name, name)
        to_close.append(client.socket.close)
        for text in subscriptions:
            client.subscribe(text, 1)
        return client


def arrived(client):
    client.ping()
    payloads = [message.payload for message in client.take(set())]
    client.ping()
    return payloads


def test_the_commands():
    fleet = Fleet()
    command, output = command_and_output('protobuf-subscribe')
    subscriber = fleet.shell(command + ' -d -C 1')
    assert any(line.startswith('Subscribed') for line in subscriber.stdout)
    publish = manual.example('protobuf-publish')
    fleet.run(publish.replace('15', '20'))
    fleet.run(publish.replace('DRIVING', 'PARKED'))
    fleet.run(publish)
    assert [line.rstrip() for line in subscriber.stdout if not line.startswith('Client ')] == output
    assert 'note' not in fleet.new_log()
    command, output = command_and_output('protobuf-check')
    assert fleet.run(command) == output


@pytest.mark.parametrize('encoder, store', zip(ENCODERS, STORES))
def test_real_encoders_through_a_new_schema_and_a_restart(encoder, store):
    if encoder == 'javascript' and not (shutil.which('node') and NODE_MODULES.exists()):
        pytest.skip('protobufjs is not installed')
    fleet = Fleet(store=store)
    subscription = shlex.split(command_and_output('protobuf-subscribe')[0])[-1]
    as_json = fleet.connect('as_json', subscription)
    as_bytes = fleet.connect('as_bytes', subscription.replace('get:.&', ''))
    low, full, parked, flat = old = fleet.encode(
        encoder,
        {'battery': 15, 'mode': 'DRIVING'},
        {'battery': 90, 'mode': 'DRIVING'},
        {'battery': 15, 'mode': 'PARKED'},
        {'battery': 0, 'mode': 'DRIVING'},
    )
    fleet.publish(*old)
    assert arrived(as_bytes) == [low, flat]
    assert arrived(as_json) == [b'{"battery":15,"mode":"DRIVING"}', b'{"battery":0,"mode":"DRIVING"}']

    schema = manual.example('protobuf-schema').rstrip().removesuffix('}') + manual.example('protobuf-new-field') + '}'
    assert 'note' not in fleet.install(schema)
    dry = fleet.connect('dry', 'fleet/+/up?.humidity<30')
    new = fleet.encode(encoder, *({'battery': 9, 'mode': 'DRIVING', 'humidity': humidity} for humidity in (0, 80)))

    for _ in 'before the restart', 'after it':
        fleet.publish(full, parked, low, *new)
        assert arrived(dry) == new[:1]
        assert arrived(as_bytes) == [low, *new]
        assert [json.loads(text).get('humidity') for text in arrived(as_json)] == [None, 0, 80]
        fleet.restart()
        as_json, as_bytes, dry = map(fleet.connect, ('as_json', 'as_bytes', 'dry'))

    assert 'fleet.Report has no field battery' in fleet.install(schema.replace('battery', 'charge'))
    fleet.publish(low)
    assert arrived(as_bytes) == []


def test_what_else_can_match():
    fleet = Fleet()
    low = fleet.connect('low', 'fleet/+/up?.battery<20')
    not_empty = fleet.connect('not_empty', 'fleet/+/up?.battery<20&$payload_bytes>0')
    wide = fleet.connect('wide', 'fleet/%23?.battery<20')
    (without_battery,) = fleet.encode('python', {'mode': 'DRIVING'})
    fleet.publish(without_battery, b'85', b'{"battery":5}', without_battery[:-1])
    fleet.publish(b'', retain=True)
    assert arrived(low) == arrived(wide) == [without_battery, b'85', b'']
    assert arrived(not_empty) == [without_battery, b'85']


def test_get_and_a_deletion():
    fleet = Fleet()
    value = fleet.connect('value', 'fleet/+/up?get:.battery')
    not_empty = fleet.connect('not_empty', 'fleet/+/up?get:.battery&$payload_bytes>0')
    mirror = fleet.connect('mirror')
    mirror.subscribe('fleet/+/up?get:.battery', RETAIN_AS_PUBLISHED)
    fleet.publish(*fleet.encode('python', {'battery': 15}), b'', retain=True)
    assert [arrived(client) for client in (value, not_empty, mirror)] == [[b'15', b'0'], [b'15'], [b'15', b'']]


def test_where_protoc_runs():
    fleet = Fleet()
    (fleet.home / 'acme').mkdir()
    (fleet.home / 'acme/units.proto').write_text('syntax = "proto3";')
    (fleet.home / 'acme/fleet.proto').write_text(manual.example('protobuf-schema') + 'import "acme/units.proto";')
    command = manual.example('protobuf-compile').strip()
    assert 'not found' in fleet.run(f'cd acme && ! {command}')[0]
    fleet.run('rm fleet.desc && ' + command.replace('fleet.proto', 'acme/fleet.proto'))
    assert fleet.run("mosquitto_filter check --format fleet.desc:fleet.Report '.battery<20'") == ['valid']


def test_a_message_inside_bytes():
    fleet = Fleet()
    reader = fleet.connect('reader', 'fleet/+/up?.report.battery<20')
    low, full = (f(1, report) for report in fleet.encode('python', {'battery': 15}, {'battery': 90}))
    fleet.broker.write('config/settings.json', manual.example('protobuf-formats').replace('Report', 'Envelope'))
    for line, expected in zip(manual.example('protobuf-bytes').splitlines(), ([], [low]), strict=True):
        fleet.install(manual.example('protobuf-schema') + line[1:])
        fleet.publish(low, full)
        assert arrived(reader) == expected


def test_the_rule():
    fleet = Fleet('protobuf-rules')
    reader = fleet.connect('reader', 'fleet/#')
    good, bad = fleet.encode('python', {'battery': 100}, {'battery': 101})
    fleet.publish(bad, bad + good, good[:-1], good)
    assert arrived(reader) == [good]
    assert fleet.run('mosquitto_filter rules ../config/settings.json') == ['valid, 1 rule']


# ---- rules that must not open ----

WITHOUT_DRIVER = f(1, 15)
WITH_DRIVER = WITHOUT_DRIVER + f(4, f(1, b'Ann'))
IS_NULL = {'name': 'private', 'topic': 'fleet/+/up', 'read': '.driver IS NULL'}


def schema_with(fields):
    start = manual.example('protobuf-schema').rstrip().removesuffix('}')
    return start + fields + '} message Driver { string name = 1; }'


def delivered(fleet, reader, *payloads):
    fleet.publish(*payloads)
    return arrived(reader)


def test_the_check_stops_a_rename_that_would_open_a_rule():
    fleet = Fleet()
    fleet.set_rules([IS_NULL])
    fleet.install(schema_with('Driver driver = 4;'))
    is_reloaded, output = fleet.change(schema_with('Driver crew = 4;'))
    assert not is_reloaded and 'fleet.Report has no field driver' in output
    fleet.restart()
    reader = fleet.connect('reader', 'fleet/#')
    assert delivered(fleet, reader, WITH_DRIVER, WITHOUT_DRIVER) == [WITHOUT_DRIVER]

    is_reloaded, output = fleet.change(schema_with('Driver crew = 4;'), lambda text: text.replace('.driver', '.crew'))
    assert is_reloaded and output == 'valid, 1 rule\n'
    assert delivered(fleet, reader, WITH_DRIVER, WITHOUT_DRIVER) == [WITHOUT_DRIVER]


def test_a_rule_denies_if_the_schema_has_none_of_its_fields():
    fleet = Fleet()
    reader = fleet.connect('reader', 'fleet/#')
    for read, name, wanted in ('.driver IS NULL', 'team', []), (
        '.driver IS NULL AND .crew IS NULL',
        'crew',
        [WITHOUT_DRIVER],
    ):
        fleet.set_rules([IS_NULL | {'read': read}])
        fleet.install(schema_with(f'Driver {name} = 4;'))
        assert delivered(fleet, reader, WITH_DRIVER, WITHOUT_DRIVER) == wanted


def test_a_wider_rule_must_be_checked_by_hand():
    fleet = Fleet()
    fleet.set_rules([IS_NULL | {'topic': 'fleet/#'}])
    assert fleet.change(schema_with('Driver crew = 4;')) == (True, 'valid, 1 rule\n')
    assert (
        'no field driver'
        in fleet.run("mosquitto_filter check --format fleet.desc:fleet.Report 'sql:.driver IS NULL'")[1]
    )


def test_the_recipe_fails_closed():
    fleet = Fleet()
    rules = json.loads(manual.example('rule-protobuf'))['rules']
    schema = schema_with('Driver driver = 4;')
    reader = fleet.connect('reader', 'fleet/#')
    messages = WITH_DRIVER, WITH_DRIVER + f(4, b''), WITHOUT_DRIVER
    fleet.set_rules(rules)
    assert fleet.change(schema) == (True, 'valid, 1 rule\n')
    assert delivered(fleet, reader, *messages) == [WITHOUT_DRIVER]
    fleet.install(schema.replace('driver', 'crew'))
    assert delivered(fleet, reader, *messages) == []
    fleet.set_rules(rules, 'flet/+/up')
    fleet.install(schema)
    assert delivered(fleet, reader, *messages) == []


def test_an_unknown_field_passes_a_read_rule_but_no_second_member_of_a_oneof():
    fleet = Fleet()
    reader = fleet.connect('reader', 'fleet/#')
    unknown, both = WITHOUT_DRIVER + f(9, b'licence'), WITH_DRIVER + f(5, 1)
    fleet.set_rules([IS_NULL])
    assert fleet.change(schema_with('oneof who { Driver driver = 4; bool anonymous = 5; }'))[0]
    assert delivered(fleet, reader, unknown, both) == [unknown]
