# SPDX-License-Identifier: BSD-3-Clause
"""RocketMQ's consumer groups, moved as docs/how-to/compatibility.md says, and the retry topic of docs/how-to/workers.md."""

import itertools
import json
import shlex
from collections import Counter

import manual
import mqtt
import pytest
from cases import skip_without
from connection import PATIENCE_S
from production import FOR_WORKERS, arrived
from worker import (
    CATCH_ALL,
    END_SESSION,
    LEAVE,
    PROGRAM,
    RERUN,
    STARTS,
    TELLS_IDLE,
    JavaScript,
    Site,
    Worker,
    replaced,
    subscriptions_of,
    with_retry_topic,
)

skip_without('jq')

ACL = manual.example('workers-acl')
COLLECT_FAILURES = manual.example('workers-failures').strip()
RETRY_TOPIC = subscriptions_of(RERUN[RERUN.index('mosquitto_pub') :])[0]
AS_SHOP = replaced(RERUN, '-q 1', '-q 1 -u shop')
SECOND_SERVICE = {
    '$share/workers/': '$share/billing/',
    'retry/workers/orders': 'retry/billing/orders',
    'failed/orders': 'failed/billing/orders',
    'failed.tsv': 'billing-failed.tsv',
    'left.tsv': 'billing-left.tsv',
    'w1': 'b1',
    'w2': 'b2',
    'w3': 'b3',
    'failures': 'billing-failures',
    'unwanted': 'billing-unwanted',
}


def rows(name):
    """The code spans of each row of a table."""
    return [manual.code_spans(row.replace(r'\|', '|')) for row in manual.example(name).splitlines()[2:]]


def for_billing(text):
    """With the names of a second service."""
    for first, second in SECOND_SERVICE.items():
        text = text.replace(first, second)
    return text


def site_with_acl(tmp_path, acl=ACL):
    (tmp_path / 'acl').write_text('topic write orders\n' + acl)
    return Site(f'acl_file {tmp_path}/acl\n')


def send(site, payload, **properties):
    site.shop.ping(mqtt.publication('orders', payload.encode(), list(properties.items()), qos=1))


def payloads(client):
    return [message.payload.decode() for message in arrived(client)]


class Group:
    """Two example workers. `rename` adapts the page's commands. Jobs of the kind "bad" fail until `is_repaired`."""

    def __init__(self, site, rename):
        self.site, self.rename, self.is_repaired = site, rename, False
        self.running, self.started = {}, []
        self.run(f'{COLLECT_FAILURES} -u worker -E')

    def run(self, command):
        self.site.run(self.rename(command))

    def start(self, name, argument, answer='ready'):
        program = replaced(with_retry_topic(PROGRAM), 'port: 11883', "port: 11883, username: 'worker'") + TELLS_IDLE
        if not self.is_repaired:
            program = replaced(program, 'console.log(job)', "if (job.includes('bad')) throw 'bad'; console.log(job)")
        command = shlex.join(['node', 'worker.js', self.rename(name), argument])
        self.running[name] = Worker(self.site, command, self.rename(program), answer)
        self.started.append(self.running[name])

    def stop(self, name):
        """When its queue is empty."""
        worker = self.running.pop(name)
        worker.await_idle(self.site)
        start = len(self.site.log.lines)
        worker.stop()
        worker.job_reader.join()
        self.site.log.await_line(f'Client {self.rename(name)} ', start)

    def jobs(self):
        return Counter(job.strip() for worker in self.started for job in worker.jobs - {'idle\n'})


def test_two_groups_lose_and_double_nothing_in_a_rollout_a_restart_and_a_rerun(tmp_path):
    site, numbers, due = site_with_acl(tmp_path, ACL + for_billing(ACL)), itertools.count(), []
    shipping, billing = Group(site, str), Group(site, for_billing)

    def order(kind='good'):
        for _ in range(4):
            due.append(f'{kind} {next(numbers)}')
            send(site, due[-1], TAGS='PAID')
            send(site, 'unwanted', TAGS='NEW')

    billing.is_repaired = True
    for name in 'w1', 'w2':
        shipping.start(name, 'tag:PAID')
        billing.start(name, "sql:TAGS = 'PAID'")
    order()
    for name in 'w1', 'w2':
        shipping.stop(name)
        order('bad')
        shipping.start(name, 'tag:PAID||SHIPPED')
        order()

    members = list(itertools.product((shipping, billing), ('w1', 'w2')))
    for group, name in members:
        group.stop(name)
    order()
    site.restart()
    order()
    shipping.is_repaired = True
    for group, name in members:
        group.start(name, 'tag:PAID||SHIPPED')

    shipping.run(f'{COLLECT_FAILURES} -u worker -C 8')
    shipping.run(AS_SHOP.replace('left.tsv', 'failed.tsv'))
    for group, name in members:
        group.stop(name)
    assert shipping.jobs() == billing.jobs() == Counter(due)
    assert Counter(line.strip() for line in site.done.lines if line != 'idle\n') == Counter(due * 2)


@pytest.mark.parametrize('stops_first, repeats', [(True, []), (False, ['first\n'])])
def test_a_restart_repeats_the_current_job_unless_the_worker_stops_first(stops_first, repeats):
    site, start = Site(), STARTS[0].replace('.amount>100', 'sql:TRUE')
    gate = "while (!require('fs').existsSync('go')) await new Promise((resolve) => setTimeout(resolve, 10))"
    program = JavaScript().with_work(f'console.log(job); {gate}', '')
    worker = Worker(site, start, program)
    site.publish('first', 'second')
    site.done.await_line('first')
    if stops_first:
        worker.process.terminate()
        worker.log.await_line('stopping')
        (site.folder / 'go').touch()
        assert worker.process.wait(PATIENCE_S) == 0
    site.restart()
    (site.folder / 'go').touch()
    if stops_first:
        Worker(site, start, program)
    site.done.await_line('second')
    assert site.done.lines == ['first\n', *repeats, 'second\n']


def save_jobs(site, *jobs):
    """Remove w3 while it has these jobs, each a payload and its User Properties."""
    w3 = site.connect('w3', 'worker')
    w3.subscribe('$share/workers/orders?.amount>100', 1)
    w3.disconnect()
    for payload, properties in jobs:
        send(site, payload, **properties)
    site.run(f'{END_SESSION} -u worker -C {len(jobs)}')


def test_a_retried_job_waits_for_a_stopped_worker_through_a_restart():
    site, program = Site(), with_retry_topic(PROGRAM)
    save_jobs(site, ('{"amount":500}', {}))
    Worker(site, STARTS[0], program).stop()
    site.restart()
    site.run(RERUN)
    Worker(site, STARTS[0], program)
    site.await_only({'{"amount":500}\n'})


def test_a_removed_worker_gets_no_retried_job():
    site, program = Site(), with_retry_topic(PROGRAM)
    Worker(site, STARTS[2], program).stop()
    Worker(site, LEAVE, program, answer=f'has left ($share/workers/{RETRY_TOPIC})').stop()
    site.shop.ping(mqtt.publication(RETRY_TOPIC, b'{"amount":500}', qos=1))
    assert payloads(site.connect('w3')) == []


def test_the_catch_all_gets_a_retried_job_that_the_filter_no_longer_matches():
    site = Site()
    save_jobs(site, ('{"amount":150}', {}), ('{"amount":500}', {}))
    catch_all = site.connect('unwanted')
    for subscription in subscriptions_of(CATCH_ALL):
        catch_all.subscribe(subscription.replace('100', '200'), 1)
    Worker(site, STARTS[0].replace('100', '200'), with_retry_topic(PROGRAM))
    site.run(RERUN)
    site.await_only({'{"amount":500}\n'})
    assert payloads(catch_all) == ['{"amount":150}']


def test_only_the_publisher_may_write_to_the_retry_topic(tmp_path):
    site = site_with_acl(tmp_path)
    reader = site.connect('w1', 'worker')
    reader.subscribe(f'$share/workers/{RETRY_TOPIC}?sql:1=1', 1)
    for user in 'worker', 'shop':
        site.connect(user + '-retry', user).ping(mqtt.publication(RETRY_TOPIC, user.encode(), qos=1))
    assert payloads(reader) == ['shop']


@pytest.mark.parametrize('topics, tenants', [(['orders', RETRY_TOPIC], ['a']), (['orders'], ['a', 'b'])])
def test_a_rule_covers_retried_jobs_only_if_it_is_copied(topics, tenants):
    site = Site()
    save_jobs(site, *[('{"amount":500}', {'tenant': tenant}) for tenant in 'ab'])
    site.set_rules([{'name': f'tenants {n}', 'topic': t, 'read': 'tenant = $username'} for n, t in enumerate(topics)])
    reader = site.connect('reader', 'a')
    reader.subscribe(RETRY_TOPIC, 1)
    site.run(RERUN)
    assert [message.properties[b'tenant'].decode() for message in arrived(reader)] == tenants


def test_a_member_with_a_new_client_id_leaves_its_backlog_behind():
    site, start = Site(), STARTS[0].replace('.amount>100', 'tag:*')
    site.add_stopped_worker(start)
    site.publish('backlog')
    successor = site.connect('w1-new')
    successor.subscribe('$share/workers/orders?tag:*', 1)
    site.publish('later')
    assert (payloads(successor), payloads(site.connect('w1'))) == (['later'], ['backlog'])


def test_each_key_stays_with_one_member_and_in_order_through_an_absence_and_a_restart():
    site, commands = Site(), manual.example('rocketmq-order').splitlines()
    keys = [0, 1, 2, 7, 2**63 - 1]

    def publish(step):
        for key in keys:
            send(site, json.dumps([key, step]), orderId=str(key))

    for command in commands:
        site.add_stopped_worker(command)
    publish(0)
    site.restart()
    first = site.connect('w1')
    publish(1)
    queues = [payloads(member) for member in (first, site.connect('w2'), site.connect('w3'))]
    for remainder, queue in enumerate(queues):
        assert queue == [json.dumps([key, step]) for step in (0, 1) for key in keys if key % 3 == remainder]


def test_the_catch_all_for_tags_gets_what_the_group_does_not():
    site = Site()
    clients = {
        selector: site.connect(selector[:3]) for selector in manual.code_spans(manual.example('rocketmq-catch-all'))
    }
    for selector, client in clients.items():
        client.subscribe(f'orders?{selector}', 1)
    for tag in 'PAID', 'SHIPPED', 'NEW':
        send(site, tag, TAGS=tag)
    send(site, 'no tag')
    assert [payloads(client) for client in clients.values()] == [['PAID', 'SHIPPED'], ['NEW', 'no tag']]


def test_refused_selectors_and_their_replacements():
    def contains(n):
        return 'sql:' + ' OR '.join(f"a CONTAINS '{value}'" for value in range(n))

    pairs = [spans for spans in rows('rocketmq-refused') if spans]
    pairs += [[contains(17), contains(16)]]
    assert len(pairs) == 4
    client = Site().connect('consumer')
    for refused, replacement in pairs:
        with pytest.raises(ConnectionError, match='is refused'):
            client.subscribe(f'$share/billing/orders?{refused}', 1)
        client.subscribe(f'$share/billing/orders?{replacement}', 1)
    with pytest.raises(ConnectionError, match='has closed'):
        client.subscribe('$share/billing/orders?sql:a > 3\nAND b > 3', 1)


def test_the_limits_of_strict_integers():
    site = Site(configuration=FOR_WORKERS.replace('\n\n', '\nplugin_opt_strict_integers true\n\n', 1))
    client = site.connect('consumer')
    for expression, value, delivered in (
        ('sql:a > 3', '5.5', 0),
        ('sql:a > 3.0', '5.5', 1),
        ('sql:a > 3', '1700000000000', 1),
        ('a>3', '5.5', 1),
        ('sql:.a > 3', '5.5', 1),
    ):
        client.subscribe(f'orders?{expression}', 1)
        send(site, f'{{"a":{value}}}', a=value)
        assert len(payloads(client)) == delivered, (expression, value)
