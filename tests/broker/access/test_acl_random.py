# SPDX-License-Identifier: BSD-3-Clause
"""The plugin reads random ACL files as the broker does, and gives random tenants and workers their jobs."""

import json
from random import Random

import mqtt
import pytest
from plugin_broker import CONTROL, Client, PluginBroker
from work_queue import SKIP, WorkQueue, seeds

N_FILES = 30
DEEP = 'a/' * 20
LEVELS = ['ann', 'bob', 'c1', 'read', 'a b', '', '%u', 'ann%u']
USERS = ['ann', 'bob', 'a b', 'b#', 'ann/bob', 'Ann']
KINDS = ['topic'] * 4 + ['pattern'] * 3 + ['user'] * 2 + ['#']
CLIENTS = [('c1', 'ann'), ('c2', 'bob'), ('c3', ''), ('c+4', 'ann'), ('c5', 'a b'), ('c6', 'b#'), ('ann', 'ann/bob')]
TOPICS = [f'{a}/{b}' for a in LEVELS for b in LEVELS] + ['read', 'ann/bob/c1', 'c1/ann/', DEEP + 'ann', DEEP + 'bob']


def random_line(random, kinds=KINDS):
    kind = random.choice(kinds)
    if kind == '#':
        return random.choice(['# topic read #', '', '#user ann', '\t'])
    if kind == 'user':
        return 'user' + random.choice([' ', '  ', ' \t']) + random.choice(USERS)
    access = random.choice(['read', 'read', 'readwrite', 'write', 'deny', ''])
    levels = [level for level in LEVELS if access or ' ' not in level] + ['+', '+', '+', '%u', '%c', '%c']
    first, second = random.choice(levels), random.choice(levels)
    topic = random.choice([f'{first}/{second}'] * 4 + [f'{first}/#', f'{first}/{second}/#', DEEP + second])
    topic = random.choice([topic, topic, 'm/' + topic, '+/' + topic] * 4 + ['#', 'm/#', 'read'])
    gap = random.choice([' ', '  ', ' \t']) if access else random.choice(['', ' ', '\t' * topic[0].isalpha()])
    return random.choice(['', ' ']) + f'{kind} {access}{gap}{topic}'


def random_file(random):
    """The last line may lack its end."""
    lines = [random_line(random) for _ in range(random.randrange(40))]
    lines += ['user device', 'topic #', 'topic $CONTROL/#', f'user {random.choice(USERS)}', random_line(random)]
    lines += [random_line(random, ['topic']) for _ in range(random.choice([0, 20]))]  # many lines get an index
    end = random.choice(['\n', '\r\n'])
    return end.join(line + random.choice(['', '', ' ', '\t', '\f', '\v']) for line in lines) + random.choice(['', end])


def n_passed(broker):
    """For each client, how many copies its filter has given to the broker's own check."""
    return {each['clientid']: each['passed'] for each in broker.control('listFilters')['filters']}


@pytest.mark.history
@pytest.mark.parametrize('seed', seeds(1))
def test_the_plugin_reads_the_file_as_the_broker_does(seed):
    """Each client has a plain subscription, which shows what the broker allows. Its filter must deliver the same, and
    must not have passed any other message."""
    random = Random(seed)
    lines = CONTROL + 'listener 0 {folder}/mounted\nmount_point m/\n'
    broker = PluginBroker(lines, acl=random_file(random), user='device')
    clients = [broker.add_client(name, user=user) for name, user in CLIENTS]
    mounted = [Client(f'{broker.folder}/mounted', name, user) for name, user in [('bob', 'ann'), ('read', '')]]
    broker.added_clients += mounted
    clients += mounted
    for client in clients:
        client.subscribe('#', identifier=1)
        client.subscribe('%2B/%23?changed&per:$payload,$topic[0]', identifier=2)
    topics = [mount + topic for mount in ('', 'm/') for topic in TOPICS]
    n_readable = dict.fromkeys((client.name for client in clients), 0)
    for turn in range(N_FILES):
        acl = random_file(random)
        broker.write('acl', acl)
        broker.reload_files()
        broker.publisher.ping(b''.join(mqtt.publication(topic, f'{turn} {topic}'.encode()) for topic in topics))
        for client in clients:
            messages = client.messages()
            plain, filtered = ([m.topic for m in messages if m.subscription_id == n] for n in (1, 2))
            assert filtered == plain, (client.name, acl)
            n_readable[client.name] += len(plain)
        assert n_passed(broker) == n_readable, acl
    assert 0 < sum(n_readable.values()) < N_FILES * len(topics) * len(clients) / 2


TENANTS = 'pattern write #\npattern read %u/#\nuser boss\ntopic read #\n'
LEAST_VALUES = {'': 0, '?.v>1': 2, '?.v>2': 3, '?.v>3': 4}


@pytest.mark.history
@pytest.mark.parametrize('seed', seeds(8))
def test_a_job_runs_once_if_all_members_of_a_matching_filter_may_read_it(seed):
    random = Random(seed)
    queue = WorkQueue(SKIP * (seed % 3 == 0), acl=TENANTS)
    users = {f'w{i}': random.choice(['ann', 'bob', 'boss', 'eve']) for i in range(random.randrange(3, 7))}
    filters = {name: random.choice(list(LEAST_VALUES)) for name in users} | {'w0': '?.v>1'}
    for name, text in filters.items():
        queue.worker(name, '$share/g/' + ('%2B' if text else '+') + '/jobs' + text, user=users[name]).leave()
    for step in 'start', 'login', 'reload', 'restart', 'crash', 'other file':
        if step == 'login':
            users['w1'] = random.choice(['ann', 'bob', 'boss'])
        elif step in ('restart', 'crash'):
            queue.save()
            queue.restart(crashes=step == 'crash')
        elif step != 'start':
            if step == 'other file':  # the plugin no longer knows the ACL, so a job may run twice
                queue.write('mosquitto.conf', queue.configuration.replace('/acl\n', '/./acl\n'))
            queue.reload_files()
        workers = {name: queue.worker(name, user=user) for name, user in users.items()}
        away = [name for name in users if random.random() < 0.3]
        for name in away:
            workers[name].leave()
        queue.settle()
        jobs = [(random.choice(['ann', 'bob']), random.randrange(1, 5)) for _ in range(16)]
        for n, (tenant, v) in enumerate(jobs):
            queue.publisher.publish(f'{tenant}/jobs', json.dumps({'n': n, 'v': v}).encode(), qos=1)
        workers |= {name: queue.worker(name, user=users[name]) for name in away}
        done = queue.collect(*workers.values())
        for n, (tenant, v) in enumerate(jobs):
            rights = {(filters[name], user in (tenant, 'boss')) for name, user in users.items()}
            is_sure = any(v >= LEAST_VALUES[text] and (text, False) not in rights for text, _ in rights)
            most = 1 if (is_sure or not away) and step != 'other file' else len(LEAST_VALUES)
            assert is_sure <= done.count(n) <= most, (step, tenant, v, users, filters, away)
        for worker in workers.values():
            worker.leave()
