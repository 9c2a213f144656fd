# SPDX-License-Identifier: BSD-3-Clause
"""plugin_opt_sys_clients, and the check with CLIENT and DEVICES."""

import json
import os
import subprocess

import manual
import mqtt
import pytest
from paging import PATH, PLUGIN, WATCHDOG, Broker, Pager, expect_result, together
from stage import markers

SYS = '$SYS/broker/subscription-filter/'
WITHOUT_RETAINED = 2 << 4
LONG = json.dumps({'t': 5, 'id': 1, 'list': [5], 'more': 'x' * 100})


def freezers(n):
    return [f'freezer/{number}' for number in range(1, n + 1)]


class Site(Broker):
    """Anonymous clients may also use $SYS and $CONTROL."""

    def __init__(self, lines='', clients='pager', acl='', per_topic='true'):
        plugin = PLUGIN.replace('sys_clients pager', f'sys_clients {clients}')
        plugin = plugin.replace('per_topic true', f'per_topic {per_topic}')
        super().__init__(lines, plugin, f'topic $SYS/#\ntopic $CONTROL/#\n{acl}\n')
        self.clocks.start()

    def subscribe(self, name, *lines):
        client = self.connect(name)
        for line in lines:
            client.subscribe(line, 1, 0)
        return client

    def send(self, topics, payload='{"t":1}', properties=()):
        self.client.ping(b''.join(mqtt.publication(topic, payload.encode(), properties) for topic in topics))

    def figures(self):
        """The retained topics below clients/, after the next interval."""
        clock = self.connect(f'clock{next(markers)}')
        clock.subscribe(SYS + 'uptime', WITHOUT_RETAINED, 0)
        await_message(clock)
        found = self.retained(SYS + 'clients/#')
        return {topic.removeprefix(SYS + 'clients/'): payload.decode() for topic, payload in found.items()}

    def expect(self, pattern, watchdogs=0, devices=None, encoding='utf-8', **variables):
        if devices is not None:
            variables['DEVICES'] = self.folder / 'devices'
            variables['DEVICES'].write_text('\n'.join(devices), encoding=encoding)
        expect_result(self, pattern, watchdogs, **({'CLIENT': 'pager', 'TEST': ''} | variables))

    def run(self, command):
        command = f'{command.strip()} -h 127.0.0.1 -p {self.port}'
        subprocess.run(command, shell=True, env={'PATH': PATH}, check=True, capture_output=True)

    def expect_ok_after_reset(self):
        self.run(manual.example('pager-clear-warning'))
        self.expect('OK')


def await_message(client):
    while not client.inbox:
        client.read()


def other_watchdogs_do_not_count():
    site = Site()
    site.subscribe('pager', WATCHDOG, 'pagertest/alarm?silent:1h')
    site.subscribe('other', 'door?silent:1h')
    site.send(freezers(2) + ['door', 'pagertest/alarm'])
    site.expect('CRITICAL: 2 of 3', 3)
    site.expect('OK: 4 watchdogs', 3, CLIENT='')
    site.send(freezers(3))
    site.expect('OK: 3 watchdogs', 3)


def only_own_replacements_warn():
    site = Site('plugin_opt_control true\nplugin_opt_control_users *\n', clients='pager,other,pager')
    pager = site.subscribe('pager', WATCHDOG)
    site.subscribe('other', 'door?silent:1h', 'door?silent:2h')
    site.expect('OK')
    site.expect('WARNING: alarms/replaced is 1', CLIENT='')
    # The count outlives the pager's last filter.
    pager.subscribe('freezer/+', 1, 0)
    pager.subscribe('leak?becomes&.t>1', 1, 0)
    site.expect('WARNING: clients/pager/replaced is 1')
    site.expect_ok_after_reset()


def only_own_limits_warn():
    site = Site('plugin_opt_control true\nplugin_opt_control_users *\nplugin_opt_max_topics_per_client 3\n')
    site.subscribe('pager', WATCHDOG)
    site.subscribe('other', 'door/%2B?silent:1h')
    site.send(f'door/{number}' for number in range(5))
    site.expect('OK')
    site.send(freezers(4))
    site.expect('WARNING: clients/pager/beyondLimit is 1')
    site.expect_ok_after_reset()


def a_common_limit_that_another_has_filled_warns():
    site = Site('plugin_opt_max_topics 3\n')
    site.subscribe('pager', WATCHDOG)
    site.subscribe('other', 'door/%2B?silent:1h')
    site.send(['door/1', 'door/2', 'door/3', 'freezer/1'])
    site.expect('WARNING: clients/pager/beyondLimit is 1')


def only_own_long_payloads_warn():
    site = Site('plugin_opt_control true\nplugin_opt_control_users *\nplugin_opt_max_payload_bytes 100\n')
    site.subscribe('other', 'door?becomes&.t>1', 'leak?becomes&.t>1')
    site.subscribe('pager', 'leak?becomes&.t>1')
    site.send(['door'], LONG)
    site.expect('OK')
    site.send(['leak'], LONG)
    site.expect('WARNING: clients/pager/payloadTooLong is 1')
    site.expect_ok_after_reset()


def test_other_clients_change_nothing():
    together(
        other_watchdogs_do_not_count,
        only_own_replacements_warn,
        only_own_limits_warn,
        a_common_limit_that_another_has_filled_warns,
        only_own_long_payloads_warn,
    )


def test_a_long_payload_counts_only_where_an_alarm_is_lost():
    """The judge is a second broker, which can read the payload."""
    # fmt: off
    filters = [
        '.t>1', '.t>2', '.list[*]=5', 'sql:LENGTH(.more)>1', 'kind=a', 'absent=1', 'every:1h', 'changed:.t',
        'becomes&.t>1', 'becomes&$payload!=ok', 'becomes&kind=a', 'becomes&kind=b&.t>1', 'becomes&absent=1',
        "becomes&sql:kind='a' OR .t>1", 'becomes:1s&per:.id&kind=a', 'becomes&get:.t&kind=a', 'get:.t',
        'silent:1s', 'silent:1s&.t>1', 'silent:1s&per:.id', 'silent:1s&per:.id&kind=b', 'silent:1s&per:kind',
        'silent:1s&changed', 'silent:1s&changed:.t', 'silent:1s&changed&except:.t', 'silent:1s&get:.t',
    ]
    # fmt: on
    names = {text: f'c{number}' for number, text in enumerate(filters)}

    def find_paged(limit):
        site = Site(f'plugin_opt_max_payload_bytes {limit}\n', ','.join(names.values()))
        clients = {text: site.subscribe(name, f'leak?{text}') for text, name in names.items()}
        last = site.subscribe('last', 'leak?silent:2s')
        site.send(['leak'] * 100, LONG, [('kind', 'a')])
        await_message(last)
        for client in clients.values():
            client.ping()
        return site, {text for text, client in clients.items() if client.inbox}

    _, expected = find_paged(len(LONG))
    site, paged = find_paged(len(LONG) - 1)
    figures = site.figures()
    counts = {text: int(figures[f'{name}/payloadTooLong']) for text, name in names.items()}
    assert counts == {text: 100 if text in expected - paged else 0 for text in filters}


def a_sensor_that_was_dead_from_the_start():
    site = Site()
    Pager(site, subscribe=WATCHDOG)
    # A stranger makes up the number.
    site.send(set(freezers(51)) - {'freezer/4'})
    site.expect('CRITICAL: 1 of 50 devices are not watched: freezer/4$', 50, freezers(50), TEST='pagertest')
    site.send(['freezer/4'])
    site.expect('OK: 51 watchdogs', 50, freezers(50), TEST='pagertest')


def a_fired_watchdog_also_after_a_crash():
    site = Site()
    pager = site.subscribe('pager', WATCHDOG, 'cellar?silent:1s')
    devices = freezers(3) + ['cellar']
    site.send(devices)
    await_message(pager)
    site.expect('CRITICAL: .*not watched: cellar$', 4, devices)
    site.save()
    site.crash()
    site.expect('CRITICAL: .*not watched: cellar$', 4, devices)
    site.expect('OK', 3, freezers(3))


def a_fired_watchdog_that_the_acl_denies():
    site = Site()
    pager = Pager(site, subscribe='cellar?silent:1s')
    later = site.subscribe('later', 'cellar?silent:2s')
    site.send(['cellar'])
    await_message(later)
    site.expect('CRITICAL: .*not watched: cellar$', 1, ['cellar'])
    assert pager.log.having('page: ') == []


def a_lost_session(end_session):
    site = Site()
    pager = site.subscribe('pager', WATCHDOG)
    site.subscribe('other', WATCHDOG)
    site.send(freezers(2))
    site.expect('OK', 2)
    end_session(site, pager)
    site.expect('CRITICAL: pager has no session')
    assert list(site.figures().values()) == ['0'] * 6
    site.subscribe('pager', WATCHDOG)
    site.expect('CRITICAL: .*: freezer/1, freezer/2$', 2, freezers(2))


def start_clean(site, _pager):
    site.run('mosquitto_pub -i pager -t other -n')


def expire(site, pager):
    pager.disconnect(expiry_s=1)
    site.log.await_line('Expiring client pager')


def several_watchdogs_of_one_topic():
    site = Site()
    site.subscribe(
        'pager', WATCHDOG, 'freezer/1?silent:2h', 'gate?silent:1h&per:.id', 'hot?becomes:1h&.t>0', 'slow?every:1h'
    )
    site.send(['freezer/1', 'hot', 'slow', 'slow'])
    site.send(['gate'], '{"id":1}')
    site.send(['gate'], '{"id":2}')
    assert site.figures()['pager/watched'] == '4\nfreezer/1\nfreezer/1\ngate\ngate'
    site.expect('OK: 4 watchdogs', devices=['gate'] * 2)
    site.expect('CRITICAL: 1 of 3 devices are not watched: gate$', devices=['gate'] * 3)


def odd_identifiers_topics_and_files():
    site = Site(clients='pager , a/+# ,,')
    site.subscribe('a/+#', WATCHDOG)
    topics = ['freezer/kühl raum', 'freezer/*', 'freezer/a\\n%s ']
    site.send(topics)
    lines = [f'{topics[0]}\r', '# from Windows\r', ' \r', '  # indented', f'\t{topics[1]}  # cellar\r', topics[2]]
    site.expect('OK: 3 watchdogs', 3, lines, 'utf-8-sig', CLIENT='a%2F%2B%23')
    site.expect(r'CRITICAL: 12 of 12 .*freezer/10, \.\.\.$', 0, freezers(12), CLIENT='a%2F%2B%23')
    site.expect('UNKNOWN: .*%2F', CLIENT='+')
    site.expect('UNKNOWN: cannot read any topic', devices=['# nothing'])
    site.expect('UNKNOWN: .*Save it as UTF-8', devices=topics, encoding='utf-16')
    site.expect('UNKNOWN: cannot read the list', DEVICES=site.folder / 'absent')
    site.expect('UNKNOWN: DEVICES needs CLIENT', devices=topics, CLIENT='')


def test_the_missing_device_is_named():
    together(
        a_sensor_that_was_dead_from_the_start,
        a_fired_watchdog_also_after_a_crash,
        a_fired_watchdog_that_the_acl_denies,
        lambda: a_lost_session(start_clean),
        lambda: a_lost_session(expire),
        several_watchdogs_of_one_topic,
        odd_identifiers_topics_and_files,
    )


@pytest.mark.parametrize('prefix', ['spBv1.0', 'site/spBv1.0'])
def test_a_sparkplug_device_after_its_rebirth(tmp_path, prefix):
    config = tmp_path / 'config.json'
    config.write_text(json.dumps({'formats': [{'topic': f'{prefix}/#', 'format': 'sparkplug'}]}))
    site = Site(f'plugin_opt_config_file {config}\n', per_topic='device')
    site.subscribe('pager', f'{prefix}/%23?silent:1h')
    devices = [f'{prefix}/g/DDATA/n/d', f'{prefix}/g/NBIRTH/n']
    site.send(devices + [f'{prefix}/g/DBIRTH/n/d', f'{prefix}/g/NDATA/n'], payload='')
    site.expect('OK: 2 watchdogs', devices=devices)


def unchanged_figures_are_not_repeated():
    site = Site()
    site.subscribe('pager', WATCHDOG)
    site.send(freezers(20))
    assert site.figures()['pager/watchdogs'] == '20'
    site.client.subscribe(SYS + 'clients/#', WITHOUT_RETAINED, 0)
    site.send(reversed(freezers(20)), '{"t":2}')
    site.figures()
    site.client.ping()
    assert site.client.inbox == []


def nothing_stays_without_the_setting(lines):
    site = Site(lines)
    site.subscribe('pager', WATCHDOG)
    site.send(freezers(1))
    assert site.figures()['pager/watched'] == '1\nfreezer/1'
    site.stop()
    site.start()
    assert site.figures()['pager/subscriptions'] == '1'
    site.stop()
    site.lines = site.lines.replace('plugin_opt_sys_clients pager', '')
    site.start()
    assert site.figures() == {}


def clients_cannot_write_the_list():
    site = Site()
    site.subscribe('pager', WATCHDOG)
    site.figures()
    site.publish('1\nfreezer/1', topic=SYS + 'clients/pager/watched', retain=True)
    with pytest.raises(ConnectionError):
        site.send(['freezer/x\nfreezer'])
    assert site.figures()['pager/watched'] == '0'


def an_acl_hides_the_list():
    figures = Site(acl=manual.example('hide-watched-topics')).figures()
    assert 'pager/watchdogs' in figures
    assert 'pager/watched' not in figures


def the_longest_list(topics):
    site = Site()
    site.subscribe('pager', WATCHDOG)
    site.send(topics)
    site.expect('OK', devices=topics)
    site.send(['freezer/more'])
    site.expect('UNKNOWN: the broker cannot list', devices=topics)
    site.expect('OK', len(topics) + 1)


def test_the_published_list():
    sqlite = f'persistence false\nplugin {os.environ["MOSQUITTO_PLUGINS"]}/mosquitto_persist_sqlite.so\n'
    together(
        unchanged_figures_are_not_repeated,
        lambda: nothing_stays_without_the_setting(''),
        lambda: nothing_stays_without_the_setting(sqlite),
        lambda: Site(clients='other').expect('UNKNOWN: .*See plugin_opt_sys_clients', WAIT='8'),
        clients_cannot_write_the_list,
        an_acl_hides_the_list,
        lambda: the_longest_list(freezers(20000)),
        lambda: the_longest_list([topic.ljust(1023, 'x') for topic in freezers(1024)]),
    )


def test_an_identifier_that_is_too_long_stops_the_broker():
    with pytest.raises(AssertionError, match='plugin_opt_sys_clients: .* is too long for a topic'):
        Site(clients='x' * 800)
