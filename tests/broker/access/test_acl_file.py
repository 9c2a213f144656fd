# SPDX-License-Identifier: BSD-3-Clause
"""An acl_file does not change what a filter means: topics join, hidden messages start nothing, and workers share jobs."""

import json

import pytest
from plugin_broker import ALLOW_ALL, PluginBroker
from process import ACCESS_PLUGIN, STORES
from work_queue import JOBS, WorkQueue

WRITE_ALL = 'pattern write #\n'
HIDES_SECRET = WRITE_ALL + 'pattern read x/open\nuser boss\ntopic read #\n'


def report(broker, topic, **fields):
    broker.publisher.publish(topic, json.dumps(fields).encode(), qos=1)


def topics(client):
    return [message.topic for message in client.messages()]


def change_acl(broker, acl):
    broker.write('acl', acl)
    broker.reload_files()


def remove_access_plugin(broker):
    broker.configuration = '\n'.join(line for line in broker.configuration.split('\n') if '_acl_file' not in line)
    broker.restart()


# ---- joined topics ----


@pytest.mark.parametrize(
    'event, store', [(event, 'mosquitto.db') for event in ('online', 'reload', 'crash')] + [('stop', s) for s in STORES]
)
def test_the_readable_topics_of_a_device_are_joined(event, store):
    broker = PluginBroker(acl=WRITE_ALL + 'user ann\ntopic read #\ntopic deny dev/+/cmd\n', store=store)
    watchdog, moving, uplinks = 'dev/+/%2B?silent:1m&per:$topic[1]', 'gw/%2B?becomes&.v>1', 'lora/%2B?changed:.n'
    pager = broker.add_client('pager', watchdog, *(text + '&per:.id,$topic[0]' for text in (moving, uplinks)))
    report(broker, 'dev/a/state')
    if event != 'online':
        pager.leave()
    if event == 'reload':
        broker.reload_files()
    elif event != 'online':
        broker.wait(2)
        broker.save()
        broker.restart(crashes=event == 'crash')
    report(broker, 'dev/a/factsheet')
    for gateway, v in ('a', 2), ('b', 0), ('a', 3):
        report(broker, f'gw/{gateway}', id=1, v=v)
    for n, gateway in (0, 'a'), (0, 'b'), (1, 'b'), (1, 'a'):
        report(broker, f'lora/{gateway}', id=1, n=n)
    for _ in range(3):
        broker.wait(40)
        report(broker, 'dev/a/state')
    if event != 'online':
        pager = broker.add_client('pager')
    assert sorted(topics(pager)) == ['gw/a', 'gw/a', 'lora/a', 'lora/b']
    for _ in range(2):  # the device is dead, but it still gets commands
        broker.wait(40)
        report(broker, 'dev/a/cmd')
    assert topics(pager) == ['dev/a/state']


@pytest.mark.parametrize('crashes', [False, True])
def test_a_new_login_learns_nothing_from_the_topics_of_the_old_one(crashes):
    """After the crash, the broker has the session with the login that it had at first."""
    broker = PluginBroker(acl=HIDES_SECRET)
    options = ['becomes:1m'] if crashes else ['becomes', 'changed', 'every:1h', 'cooldown:1h', 'becomes:1m']
    for option in options:
        broker.add_client(option, f'x/%2B?{option}&per:$topic[0]&.v>1').leave()
    broker.save()
    for option in options:
        broker.add_client(option, user='boss').leave()
    report(broker, 'x/secret', v=2)
    broker.wait(40)
    if crashes:
        broker.restart(crashes=True)
    clients = [broker.add_client(option) for option in options]
    broker.wait(10)
    report(broker, 'x/open', v=2)
    assert [topics(client) for client in clients[:-1]] == [['x/open']] * (len(clients) - 1)
    broker.wait(55)
    assert topics(clients[-1]) == []
    broker.wait(10)
    assert topics(clients[-1]) == ['x/open']


def test_a_member_learns_nothing_from_the_topics_of_a_colleague():
    broker = PluginBroker(acl=HIDES_SECRET)
    members = [broker.add_client(u, '$share/g/x/%2B?changed&per:.id,$topic[0]', user=u) for u in ('boss', 'ann')]
    for n in range(10):
        for topic in 'x/secret', 'x/open':
            report(broker, topic, id=n)
    assert sum(topics(member).count('x/open') for member in members) == 10


@pytest.mark.parametrize('order', [1, -1])
def test_what_was_saved_apart_is_not_joined_with_hidden_topics(order):
    """Version 2.0 kept all topics apart, and stored the hidden ones."""
    broker = PluginBroker(ACCESS_PLUGIN, acl=WRITE_ALL + 'pattern read +/+/open\n')
    filters = 'dev/+/%2B?silent:1m&per:$topic[1]', 'job/+/%2B?becomes&skip:first&per:$topic[1]&.v>1'
    broker.add_client('pager', *filters).leave()
    for topic in ['dev/well/open', 'dev/dead/open', 'dev/dead/secret', 'job/a/open', 'job/b/secret'][::order]:
        report(broker, topic, v=0)
    remove_access_plugin(broker)
    pager = broker.add_client('pager')
    for topic in 'job/a/open', 'job/b/open':
        report(broker, topic, v=2)
    for _ in range(2):
        report(broker, 'dev/well/open')
        broker.wait(40)
    assert topics(pager) == ['job/a/open', 'dev/dead/open']


@pytest.mark.parametrize('age', [50, 70], ids=['timer', 'denied alarm'])
def test_a_hidden_message_that_was_saved_apart_neither_hastens_nor_hides_an_alarm(age):
    broker = PluginBroker(ACCESS_PLUGIN, acl=HIDES_SECRET)
    options = 'becomes:1m&.v>1', 'silent:1m&changed:.v'
    for option in options:
        broker.add_client(option, f'x/%2B?{option}&per:$topic[0]').leave()
    report(broker, 'x/secret', v=2)
    broker.wait(age)
    remove_access_plugin(broker)
    clients = [broker.add_client(option) for option in options]
    report(broker, 'x/open', v=2)
    broker.wait(55)
    assert [topics(client) for client in clients] == [[], []]
    broker.wait(10)
    assert [topics(client) for client in clients] == [['x/open'], ['x/open']]


@pytest.mark.parametrize('crashes', [False, True])
def test_a_joined_watchdog_survives_a_start_with_a_mistake_in_the_acl(crashes):
    broker = PluginBroker(acl=ALLOW_ALL)
    broker.add_client('pager', 'x/%2B?silent:1m&per:$topic[0]').leave()
    report(broker, 'x/open')
    broker.wait(2)
    broker.save()
    broker.write('acl', WRITE_ALL)
    broker.restart(crashes)
    change_acl(broker, ALLOW_ALL)
    pager = broker.add_client('pager')
    broker.wait(61)
    assert topics(pager) == ['x/open']


def test_a_hidden_birth_neither_ends_nor_hides_an_alarm():
    formats = {'formats': [{'topic': 'spBv1.0/#', 'format': 'sparkplug'}]}
    broker = PluginBroker(config=formats, acl=WRITE_ALL + 'pattern read spBv1.0/g/NDATA/#\n')
    client = broker.add_client('c', 'spBv1.0/g/%23?becomes&.metrics.T>80')
    for kind, value in ('NBIRTH', 90), ('NDATA', 91), ('NBIRTH', 20), ('NDATA', 92):
        broker.publisher.publish(f'spBv1.0/g/{kind}/n', b'\x12\x07\x0a\x01T\x20\x03\x50' + bytes([value]), qos=1)
    assert [message.payload[-1] for message in client.messages()] == [91]


# ---- which file counts ----

OTHER_FILE, MISTAKE = 'acl_file {folder}/other\n', 'nonsense 1\n'


# fmt: off
@pytest.mark.parametrize('lines, acl, other, edited, change, joins', [
    ('',         ALLOW_ALL,    '',           HIDES_SECRET, ('', ''),                           True),
    ('',         WRITE_ALL,    '',           ALLOW_ALL,    ('', ''),                           True),
    ('',         HIDES_SECRET, '',           ALLOW_ALL,    None,                               True),
    ('',         ALLOW_ALL,    '',           HIDES_SECRET, ('log_ti', 'include_dir no\nlog_ti'), True),
    ('',         ALLOW_ALL,    HIDES_SECRET, ALLOW_ALL,    ('/acl\n', '/other\n'),             False),
    ('',         WRITE_ALL,    ALLOW_ALL,    WRITE_ALL,    ('/acl\n', '/other\n'),             False),
    ('',         HIDES_SECRET, WRITE_ALL,    HIDES_SECRET, ('/acl\n', '/other\n' + MISTAKE),   False),
    ('',         WRITE_ALL,    '',           WRITE_ALL,    ('acl_file', '#'),                  False),
    ('',         HIDES_SECRET, '',           HIDES_SECRET, ('acl_file', MISTAKE + '#'),        False),
    (OTHER_FILE, ALLOW_ALL,    HIDES_SECRET, ALLOW_ALL,    None,                               True),
    (OTHER_FILE, WRITE_ALL,    ALLOW_ALL,    WRITE_ALL,    None,                               True),
], ids=['narrowed', 'widened', 'no reload', 'failed reload', 'narrower file', 'wider file', 'refused file', 'removed',
        'refused removal', 'narrower last line', 'wider last line'])
# fmt: on
def test_the_file_counts_that_the_broker_has(lines, acl, other, edited, change, joins):
    broker = PluginBroker(lines, acl=acl, files={'other': other})
    client, plain = broker.add_client('c', 'x/%2B?changed&per:$topic[0]'), broker.add_client('plain', 'x/+')
    broker.write('acl', edited)
    if change:
        broker.write('mosquitto.conf', broker.configuration.replace(*change))
        broker.reload_files()
    for topic in 'x/secret', 'x/open':
        report(broker, topic, v=1)
    readable = topics(plain)
    assert topics(client) == (readable[:1] if joins else readable) != []


def test_a_file_for_another_listener_hides_nothing():
    broker = PluginBroker('listener 0 {folder}/second\n' + OTHER_FILE, acl=None, files={'other': WRITE_ALL})
    listener = f'listener 0 {broker.address}\n'
    lines = broker.configuration.replace('allow_anonymous true\n', '')
    broker.configuration = 'per_listener_settings true\n' + lines.replace(listener, listener + 'allow_anonymous true\n')
    broker.restart()
    client = broker.add_client('c', 'x?changed')
    report(broker, 'x', v=1)
    assert topics(client) == ['x']


# ---- hidden messages ----


@pytest.mark.parametrize('lines', ['max_topics_per_client 20', 'max_waiting_bytes_per_client 30000', 'per_topic true'])
def test_hidden_topics_use_none_of_the_limits(lines):
    limit = 'plugin_opt_max_topics_per_client 20\n' * lines.startswith('per_topic')
    broker = PluginBroker(f'{limit}plugin_opt_{lines}\n', acl=WRITE_ALL + 'pattern read t/%u/#\n')
    options = [
        'silent:1m',
        'becomes:1m&.v>0',
        'changed',
        'cooldown:1h',
        'becomes&skip:first&.v>0',
        'changed&spike:.v:5',
    ]
    texts = [f'{share}t/%23?{option}' for share in ('', '$share/g/') for option in options]
    clients = {text: broker.add_client(str(i), text) for i, text in enumerate(texts)}
    for v in 0, 1:
        for i in range(40):
            report(broker, f't/bob/{i}', v=v, padding='x' * 1000)
    for v in 0, 1, 1:
        for i in range(3):
            report(broker, f't/ann/{i}', v=v, padding='x' * 1000)
    broker.wait(61)
    got = {text: sorted(topics(client)) for text, client in clients.items()}
    assert got == {text: sorted(['t/ann/0', 't/ann/1', 't/ann/2'] * (1 + ('changed' in text))) for text in texts}
    assert 'limit' not in broker.log()


def test_a_group_watches_what_one_member_may_read():
    """Those members have one login. The first of them has no right."""
    for acl, first in ('pattern read t/%c\n', 'b'), ('pattern read t/#\n', 'b+'):
        with PluginBroker(acl='user device\ntopic write #\n' + acl, user='device') as broker:
            members = [broker.add_client(name, '$share/g/t/%2B?silent:1m', user='ann') for name in (first, 'a')]
            report(broker, 't/a')
            for _ in range(4):
                broker.wait(100)
            assert [topics(member) for member in members] == [[], ['t/a']]


def test_no_job_is_lost_at_a_later_member_to_whom_no_pattern_applies():
    broker = PluginBroker(acl=WRITE_ALL + 'pattern read jobs\npattern read devices/%c\n')
    workers = [broker.add_client(name, f'$share/g/jobs?.v>{n}') for name, n in (('a', 1), ('b+', 1), ('c', 2))]
    for _ in range(40):
        report(broker, 'jobs', v=3)
    assert sum(len(topics(worker)) for worker in workers) == 40


def test_a_known_topic_is_followed_while_it_is_hidden():
    broker = PluginBroker(acl=ALLOW_ALL)
    options = 'becomes&.v>1', 'becomes:1m&.v>1', 'silent:1m', 'becomes&per:.id&.v>1'
    clients = [broker.add_client(option, f'%2B?{option}') for option in options]
    report(broker, 'known', id=1, v=2)
    assert [topics(client) for client in clients] == [['known'], [], [], ['known']]
    change_acl(broker, WRITE_ALL)
    broker.wait(40)
    report(broker, 'known', id=1, v=0)
    report(broker, 'new', id=1, v=2)
    change_acl(broker, ALLOW_ALL)
    broker.wait(40)
    assert [topics(client) for client in clients] == [[], [], [], []]
    for topic in 'known', 'new':
        report(broker, topic, id=1, v=2)
    broker.wait(61)
    assert [sorted(topics(client)) for client in clients] == [['known', 'new']] * 4


def test_a_hidden_deletion_retires_a_known_topic():
    broker = PluginBroker(acl=ALLOW_ALL)
    client = broker.add_client('c', 't?silent:1m&per:.id')
    report(broker, 't', id=1)
    change_acl(broker, WRITE_ALL)
    broker.publisher.publish('t', b'', retain=True)
    change_acl(broker, ALLOW_ALL)
    broker.wait(61)
    assert topics(client) == []


# ---- workers ----


def hire(queue, topic, *members):
    """Each member is a user and a filter."""
    texts = [f'$share/g/{topic.replace("+", "%2B")}?{text}' if text else f'$share/g/{topic}' for _, text in members]
    return [queue.worker(f'w{i}', texts[i], user=user) for i, (user, _) in enumerate(members)]


@pytest.mark.parametrize('acl', [None, ALLOW_ALL, WRITE_ALL + ''.join(f'user {u}\ntopic read +\n' for u in 'abcd')])
def test_workers_with_a_login_each_run_each_job_once(acl):
    queue = WorkQueue(acl=acl)
    workers = hire(queue, '+', ('a', '.amount>50'), ('b', '.amount>50'), ('c', '.amount>60'), ('d', '.amount>70'))
    assert queue.deal(*workers) == JOBS
    queue.restart()
    workers = [queue.worker(f'w{i}', user=user) for i, user in enumerate('abcd')]
    assert queue.deal(*workers) == JOBS
    assert queue.deal(*workers, queue.worker('unfiltered', '$share/g/+', user='a')) == list(range(20))
    assert 'twice' not in queue.log()


@pytest.mark.parametrize('topic', ['+', 'orders'])
def test_a_stranger_with_another_filter_takes_no_job(topic):
    queue = WorkQueue(acl=WRITE_ALL + 'user ann\ntopic read #\n')
    workers = hire(queue, topic, ('eve', '.amount>40'), ('ann', '.amount>50'), ('eve', ''))
    assert queue.deal(*workers) == JOBS


def test_members_with_one_login_can_have_different_rights():
    queue = WorkQueue(acl=WRITE_ALL + 'pattern read %c\nuser boss\ntopic read #\n')
    workers = hire(queue, '+', ('site', '.amount>50'), ('site', '.amount>50'), ('boss', '.amount>60'))
    queue.send_jobs(topic='w0')
    assert [worker.numbers() for worker in workers] == [[], [], JOBS]


def test_a_job_runs_once_if_each_filter_has_a_stranger():
    queue = WorkQueue(acl=WRITE_ALL + 'user ann\ntopic read #\n')
    workers = hire(queue, '+', *((user, f'.amount>{n}') for n in (50, 60) for user in ('ann', 'eve')))
    queue.publish([{'n': n, 'amount': 500} for n in range(40)])
    done = queue.collect(*workers)
    assert len(done) == len(set(done)) >= 20  # as many as on a plain broker
