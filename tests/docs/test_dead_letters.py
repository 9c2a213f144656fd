# SPDX-License-Identifier: BSD-3-Clause
"""Runs the blocks of docs/how-to/dead-letters.md on the broker of docs/guide/operations.md, while a publisher changes its payloads.
It also moves that broker to dynamic security, as docs/reference/access-control.md says."""

import itertools
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys

import manual
import mqtt
import pytest
from cases import skip_without, to_close
from production import FILTER, SWITCH_OFF, SYS, Site, arrived
from relay import Relay
from stage import ROOT, Log

skip_without('jq')

[WHEN_IN_DOUBT] = manual.code_spans(manual.example('letters-ways'))
*DYNAMIC_RIGHTS, ADMISSION, _ = manual.code_spans(manual.example('letters-rights'))
SERVICE, ALERT, TRIAL = map(manual.example, ('letters-subscriber', 'letters-alert', 'letters-trial'))
SELECT = manual.example('letters-select')
PRINT, SAVE_PAYLOAD = manual.examples('letters-read')
MIGRATE = ROOT / '.deps/mosquitto-source/plugins/dynamic-security/migrate_to_dynsec.py'
CONTROL = '$CONTROL/subscription-filter/v1'

ORDER = b'{"id":%d,"amount":%d}'
CHANGES = {
    'renamed': b'{"id":%d,"total":%d}',
    'text': b'{"id":%d,"amount":"%d EUR"}',
    'object': b'{"id":%d,"amount":{"value":%d}}',
    'binary': b'\x82\0\n%d\xff%d',
    'broken': b'{"id":%d,"amount":%d,}',
}


def payloads(client):
    taken = []
    while messages := arrived(client):
        taken += [message.payload for message in messages]
    return taken


class Shop(Site):
    def __init__(self, setting=''):
        super().__init__(setting)
        self.script, self.file, self.numbers = SERVICE, self.folder / 'unread.jsonl', itertools.count()
        self.add_user('unread', manual.example('letters-acl'))

    def add_user(self, name, rights):
        self.run(manual.example('access-login').replace('admin', name))
        self.add_rights(rights)
        self.reload()

    def start_service(self):
        if not self.file.exists():
            self.run(self.script.strip() + ' -E')  # ends when it has subscribed
        self.service = self.start_shell(self.script)
        to_close.append(self.stop_service)

    def stop_service(self):
        self.service.kill()
        self.service.wait()

    def publish(self, *payloads, name='shop', **options):
        publisher = self.connect('shop', name, expiry_s=0)
        publisher.ping(b''.join(mqtt.publication('orders/new', payload, qos=1, **options) for payload in payloads))
        publisher.disconnect(0)

    def kept(self):
        """The payloads in the file, once a mark has followed them."""
        mark, lines = b'mark %d' % next(self.numbers), Log()
        self.publish(mark)
        tail = subprocess.Popen(['tail', '-fn+1', self.file], stdout=subprocess.PIPE, encoding='latin1')
        to_close.extend([tail.wait, tail.kill])
        lines.follow(tail.stdout)
        lines.await_line(mark.hex())
        arrived(self.connect('monitor', expiry_s=0))  # the broker has now read the acknowledgements
        found = (bytes.fromhex(line.split('"')[-2]) for line in lines.lines)
        return [payload for payload in found if not payload.startswith(b'mark')]

    def alerts(self):
        return self.run(f'{ALERT.strip()} || echo alert') != b''


@pytest.fixture
def shop():
    shop = Shop()
    shop.start_service()
    return shop


def test_no_order_is_lost_when_one_publisher_of_three_changes(shop):
    filters = {'plain': FILTER, 'in-doubt': WHEN_IN_DOUBT}
    got = {name: [] for name in filters}
    large, changed = [], []

    def connect():
        return {name: shop.connect('billing', name) for name in filters}

    def publish_orders():
        for change in CHANGES.values():
            for name, form in ('a', ORDER), ('b', ORDER), ('c', change):
                orders = [form % (next(shop.numbers), amount) for amount in (20, 500) * 10]
                shop.publish(*orders, name=name)
                large.extend(orders[1::2])
                if form != ORDER:
                    changed.extend(orders)

    def collect(clients):
        assert shop.kept() == changed
        for name, client in clients.items():
            got[name] += [payload for payload in payloads(client) if not payload.startswith(b'mark')]
            client.disconnect()

    clients = connect()
    for name, client in clients.items():
        client.subscribe(filters[name], 1)
    publish_orders()
    collect(clients)

    shop.restart()  # the service reconnects by itself
    publish_orders()
    collect(connect())

    shop.stop_service()
    publish_orders()
    shop.restart()
    shop.start_service()
    collect(connect())

    assert (len(large), len(got['plain'])) == (450, 300)
    assert got['plain'] == [order for order in large if order not in changed]
    assert sorted(got['in-doubt']) == sorted({*large, *changed})
    assert shop.alerts()
    assert len(shop.run(PRINT).splitlines()) == len(shop.file.read_bytes().splitlines())


def test_no_order_is_lost_when_the_connection_is_cut_and_the_broker_reloads():
    shop, orders = Shop(), []
    relay = Relay(shop.broker.address)
    shop.run(SERVICE.strip() + ' -E')
    service = shop.start_shell(f'while :; do ({SERVICE}) || :; done', f'-h 127.0.0.1 -p {relay.port}')  # Restart=always
    to_close.extend([service.wait, lambda: os.killpg(service.pid, signal.SIGKILL)])
    for to_broker, n_bytes in (False, 500), (True, 30):  # inside a message, and inside an acknowledgement
        shop.kept()
        relay.cut_after(n_bytes, to_broker)
        orders += [CHANGES['renamed'] % (next(shop.numbers), 500) for _ in range(50)]
        shop.publish(*orders[-50:])
        relay.await_cut()
        shop.reload()
    assert list(dict.fromkeys(shop.kept())) == orders


def test_a_crash_loses_only_what_was_queued_after_the_last_save(shop):
    shop.publish(b'written')
    shop.kept()
    shop.stop_service()
    shop.publish(b'saved')
    shop.broker.pass_time(11_000)  # more than autosave_interval
    arrived(shop.connect('monitor', expiry_s=0))
    shop.publish(b'lost')
    shop.broker.kill()
    shop.start()
    shop.publish(ORDER % (1, 500), b'after the crash')
    shop.start_service()
    assert shop.kept() == [b'written', b'saved', b'after the crash']


def test_a_copy_of_the_subscriber_watches_a_user_property(shop):
    """Both get the broken order, although a message goes to only one member of a share name."""
    shop.broker.configuration = shop.broker.configuration.replace(
        '\n\n', f'\n{manual.example("operations-workers")}\n', 1
    )
    shop.kept()
    shop.stop_service()
    shop.restart()
    first = shop.script, shop.file
    shop.script = SERVICE.replace('.amount', 'amount').replace('-i unread', '-i copy').replace('/unread/', '/copy/')
    shop.script, shop.file = shop.script.replace('unread.jsonl', 'copy.jsonl'), shop.folder / 'copy.jsonl'
    shop.start_service()
    for number, pair in enumerate([('amount', '20'), ('amount', '500'), ('total', '500'), ('amount', '500 EUR')]):
        shop.publish(ORDER % (number, 500), properties=[pair])
    shop.publish(b'broken')
    assert shop.kept() == [ORDER % (2, 500), ORDER % (3, 500), b'broken']
    select = SELECT.replace('unread.jsonl', 'copy.jsonl').replace('.total', 'total').replace('.amount', 'amount')
    assert [line[:2] for line in shop.run(select).splitlines()] == [b'1:', b'2:']
    shop.stop_service()
    shop.script, shop.file = first
    shop.start_service()
    assert shop.kept() == [b'broken']


def test_the_trial_raises_the_alert_and_renaming_the_file_clears_it(shop):
    assert not shop.alerts()
    shop.run(TRIAL)
    assert len(shop.kept()) == 1 and shop.alerts()
    assert shop.file.stat().st_mode & 0o077 == 0
    shop.stop_service()
    shop.file.rename(shop.folder / 'old.jsonl')
    shop.start_service()
    assert not shop.alerts() and shop.kept() == []


def test_good_orders_and_deletions_raise_no_alert_and_no_note(shop):
    good = [ORDER % (1, 20), ORDER % (2, 500), b'']
    shop.publish(*good * 100, retain=True)
    shop.broker.pass_time(11_000)
    assert payloads(shop.subscriber('monitor', SYS + 'notes/count'))[-1] == b'0'
    assert shop.kept() == []
    shop.run(SWITCH_OFF)
    shop.publish(*good, retain=True)
    assert shop.kept() == []


def test_empty_retained_and_crowded_messages_are_kept_once(shop):
    shop.publish(b'')
    shop.publish(b'retained', retain=True)
    shop.publish(ORDER % (1, 500), properties=[('a', 'b')] * 257)
    for _ in range(2):
        assert shop.kept() == [b'', b'retained', ORDER % (1, 500)]
        shop.stop_service()
        shop.start_service()


def test_read_the_kept_messages(shop):
    binary, renamed = bytes(reversed(range(256))) * 2, CHANGES['renamed'] % (1234567890123456789, 500)
    shop.publish(binary)
    shop.publish(renamed, properties=[('class', 'secret'), ('class', 'a "b": c')])
    shop.kept()
    assert rb' orders/new [{"class":"secret"},{"class":"a \"b\": c"}] ' + renamed + b'\n' in shop.run(PRINT)
    shop.run(SAVE_PAYLOAD)
    assert (shop.folder / 'payload').read_bytes() == binary


def test_a_message_with_an_empty_property_keeps_its_payload_and_hides_no_other(shop):
    orders = [CHANGES['renamed'] % (number, 500) for number in (1, 2)]
    shop.publish(orders[0], properties=[('note', '')])
    shop.publish(orders[1])
    assert shop.kept() == orders
    shop.run(manual.example('letters-mend'))
    printed, selected, _ = (shop.run(each.replace('unread', 'repaired')) for each in (PRINT, SELECT, SAVE_PAYLOAD))
    assert printed.startswith(b'null') and orders[1] in printed
    assert [line[:2] for line in selected.splitlines()] == [b'2:']
    assert (shop.folder / 'payload').read_bytes() == orders[0]


def test_a_mended_condition_selects_the_missed_orders(shop):
    orders = {(name, amount): form % (2**63 - 1, amount) for name, form in CHANGES.items() for amount in (20, 500)}
    shop.publish(*orders.values())
    kept = shop.kept()

    def select(command):
        lines = [line.split(b':', 1) for line in shop.run(command).splitlines()]
        return {kept[int(n) - 1]: json.loads(message)['payload'] for n, message in lines if int(n) <= len(kept)}

    missed = [orders[name, 500] for name in ('renamed', 'text')]
    assert select(SELECT) == {order: order.decode() for order in missed}
    assert list(select(SELECT.replace(' -n ', ' -n -v '))) == [order for order in kept if order not in missed]


def test_the_shell_leaves_the_condition_as_it_is():
    shop = Shop()
    shop.script = SERVICE.replace('.amount > 100', '''."pm2.5" > 100 AND $topic <> '`a` \\b' ''')
    shop.start_service()
    shop.publish(b'{"pm2.5":500}', b'{"pm25":500}')
    assert shop.kept() == [b'{"pm25":500}']


def test_a_bypass_is_first_aid_for_connected_clients():
    shop = Shop()
    connected, offline = shop.subscriber(), shop.connect('billing', 'offline')
    offline.subscribe(FILTER, 1)
    offline.disconnect()
    shop.run(SWITCH_OFF)
    renamed = CHANGES['renamed'] % (1, 500)
    shop.publish(renamed)
    assert payloads(connected) == [renamed]
    assert payloads(shop.connect('billing', 'offline')) == []


def test_change_the_condition_for_a_mixed_topic_and_remove_the_subscriber(shop):
    [condition] = manual.code_spans(manual.example('letters-mixed'))
    shop.stop_service()
    shop.file.unlink()
    shop.script = SERVICE.replace('.amount > 100', condition)
    shop.start_service()
    unreadable = [b'{"type":"order","total":500}', b'{']
    shop.publish(b'{"type":"ping"}', b'{"type":"order","amount":500}', *unreadable)
    assert shop.kept() == unreadable
    shop.stop_service()
    shop.run(shop.script.strip().replace(' -c ', ' ') + ' -E')
    assert not shop.connect('unread', 'unread-orders').is_resumed


def test_a_filter_on_both_names():
    shop = Shop()
    client = shop.subscriber(subscription=manual.code_spans(manual.example('both-names'))[0])
    orders = [form % (1, amount) for form in (ORDER, CHANGES['renamed']) for amount in (20, 500)]
    shop.publish(*orders)
    assert payloads(client) == orders[1::2]


@pytest.mark.parametrize('read', ['tenant = $username', '.tenant = $username'])
def test_a_read_rule_must_admit_the_user(shop, read):
    def set_rule(text):
        shop.settings.write_text(json.dumps({'rules': [{'name': 'tenants', 'topic': 'orders/#', 'read': text}]}))
        shop.reload()

    guest = shop.subscriber(subscription=WHEN_IN_DOUBT)
    set_rule(read)
    shop.run(TRIAL)
    set_rule(f'{read} {ADMISSION}')
    orders = [form % (1, 500) for form in CHANGES.values()]
    shop.publish(*orders, properties=[('tenant', 'shop')])
    assert shop.kept() == orders
    assert payloads(guest) == []


def use_dynamic_security(shop, allow=True, **rights):
    """Convert the ACL with Mosquitto's script. Each named user also gets its rights: a type, a topic, and so on."""
    if not MIGRATE.exists():
        pytest.skip("Mosquitto's source is missing")
    path = shop.folder / 'dynamic-security.json'
    shutil.copy(MIGRATE, shop.folder)  # it writes beside itself
    as_settings = re.sub(r'global_plugin .*_file.so\nplugin_opt_', '', shop.broker.configuration)
    (shop.etc / 'mosquitto.conf').write_text(as_settings)
    plugin = os.environ['MOSQUITTO_PLUGINS'] + '/mosquitto_dynamic_security.so'
    shop.run(
        f'{shlex.quote(sys.executable)} {MIGRATE.name} --acl-file /etc/mosquitto/acl --pw-file /etc/mosquitto/passwords '
        '--conf /etc/mosquitto/mosquitto.conf '
        f'--dynsec-lib {shlex.quote(plugin)}'
    )
    settings = json.loads(path.read_text())
    for role in settings['roles']:
        words = rights.get(role['rolename'].removeprefix('client-role-'), [])
        role['acls'] += [
            {'acltype': kind, 'topic': topic, 'allow': allow} for kind, topic in zip(words[::2], words[1::2])
        ]
    path.write_text(json.dumps(settings))
    shop.broker.configuration = (shop.etc / 'mosquitto.conf').read_text()
    shop.restart()


def test_dynamic_security_needs_a_right_for_the_share_name():
    shop = Shop()
    use_dynamic_security(shop)
    assert b'denied' in shop.run(f'exec 2>&1\n{SERVICE}')
    shop.file.unlink()
    use_dynamic_security(shop, unread=DYNAMIC_RIGHTS)
    shop.start_service()
    shop.publish(ORDER % (1, 500))
    shop.run(TRIAL)
    assert len(shop.kept()) == 1


def test_the_two_rights_that_the_migration_leaves_out():
    rights = manual.code_spans(manual.example('access-migration'))
    jobs = rights[1] + '?.amount>100'
    shop = Shop('plugin_opt_control true\nplugin_opt_control_users *')
    shop.add_user('admin', manual.example('console-acl'))

    def answers():
        admin = shop.subscriber('admin', CONTROL + '/response')
        admin.ping(mqtt.publication(CONTROL, b'{"commands":[{"command":"listFilters"}]}'))
        return payloads(admin)

    use_dynamic_security(shop)
    with pytest.raises(ConnectionError, match='is refused'):
        shop.subscriber(subscription=jobs)
    assert answers() == []

    use_dynamic_security(shop, billing=rights[:2], admin=rights[2:])
    shop.subscriber(subscription=jobs)
    assert b'"billing"' in answers()[0]


def test_the_migration_needs_help_with_a_denied_topic():
    shop = Shop()
    shop.add_user('guest', 'user guest\ntopic read orders/#\ntopic deny orders/new\n')
    use_dynamic_security(shop)
    assert shop.amounts(shop.subscriber('guest', 'orders/#')) == [20, 500]
    use_dynamic_security(shop, allow=False, guest=['publishClientReceive', 'orders/new'])
    assert shop.amounts(shop.subscriber('guest', 'orders/#')) == []
