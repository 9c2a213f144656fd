# SPDX-License-Identifier: BSD-3-Clause
"""Changes and removes workers under traffic, as examples/worker/README.md advises. Each step has a control, which shows what
goes wrong without it. The controls run only in long runs."""

import itertools
import json
import shlex
import threading
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor

import manual
import mqtt
import pytest
from cases import to_close
from production import FOR_WORKERS
from seed import IS_LONG
from worker import CATCH_ALL, PROGRAM, TELLS_IDLE, Site, Worker

SMALL, SMALL_WIDENED, LARGE, LARGE_NARROWED = manual.code_spans(manual.example('workers-divide'))
PREFIXED = '$share/workers/?.amount>100/orders'
GROUP = '$share/workers/orders'
AMOUNTS = 50, 150, 500

only_long = pytest.mark.skipif(not IS_LONG, reason='only in long runs')


def control(*values):
    return pytest.param(*values, marks=only_long)


def with_groups(*groups):
    return PROGRAM.replace(f"['{GROUP}']", json.dumps(groups))


def with_check(condition, action='return'):
    return PROGRAM.replace('console.log(job)', f'if (JSON.parse(job){condition}) {action}; console.log(job)')


class Fleet:
    """Workers, and a shop that publishes all the time, and also after each step."""

    def __init__(self, topics=('orders',), configuration=FOR_WORKERS):
        self.site = Site(configuration=configuration)
        self.topics, self.is_paused = topics, True
        self.jobs, self.numbers = [], itertools.count()
        self.running, self.processes = {}, defaultdict(list)
        self.lock, self.is_over = threading.Lock(), threading.Event()
        to_close.append(self.is_over.set)
        self.shop = ThreadPoolExecutor().submit(self.keep_ordering)

    def order(self, rounds=20):
        with self.lock:
            if self.is_paused:
                return
            kinds = list(itertools.product(self.topics, AMOUNTS)) * rounds
            jobs = [{'id': next(self.numbers), 'topic': topic, 'amount': amount} for topic, amount in kinds]
            self.jobs += jobs
            self.site.shop.ping(b''.join(mqtt.publication(job['topic'], json.dumps(job).encode()) for job in jobs))

    def keep_ordering(self):
        while not self.is_over.wait(0.02):
            self.order(1)

    def pause(self):
        with self.lock:
            self.is_paused = True

    def resume(self):
        self.is_paused = False
        self.order()

    def start(self, name, argument, program=PROGRAM, answer='ready'):
        """A worker that is running is stopped first."""
        if name in self.running:
            self.stop(name)
        worker = Worker(self.site, shlex.join(['node', 'worker.js', name, argument]), program + TELLS_IDLE, answer)
        self.running[name] = worker
        self.processes[name].append(worker)
        self.order()

    def stop(self, name):
        start = len(self.site.log.lines)
        self.running.pop(name).stop()
        self.site.log.await_line(f'Client {name} ', start)
        self.order()

    def await_idle(self, name):
        self.running[name].await_idle(self.site)

    def leave(self, name, program=PROGRAM, answer='has left'):
        self.start(name, '--leave', program, answer)
        with self.lock:
            self.await_idle(name)
        self.stop(name)

    def run(self, command):
        """Until the broker has answered its SUBSCRIBE."""
        self.site.run(f'{command.strip()} -E')
        self.order()

    def finish(self):
        """Count the workers that have done each job. One that is stopped during a job may repeat it, as QoS 1 allows."""
        self.is_over.set()
        self.shop.result()
        for name in self.running:
            self.await_idle(name)
        self.runs = Counter()
        for name, processes in self.processes.items():
            for stopped in processes[: -1 if name in self.running else None]:
                stopped.job_reader.join()
            self.runs.update(ids(line for process in processes for line in process.jobs if line != 'idle\n'))

    def queue_of(self, name):
        client, payloads = self.site.connect(name), []
        client.ping()
        while client.inbox:
            payloads += [message.payload for message in client.take(set())]
            client.ping()
        return ids(payloads)

    def saved_in(self, file):
        return ids((self.site.folder / file).read_text().splitlines())

    def undone(self, apart_from=(), key='amount'):
        """The amounts of the jobs that no worker has done."""
        return {job[key] for job in self.jobs if not self.runs[job['id']] and job['id'] not in apart_from}

    def doubled(self):
        return {job['amount'] for job in self.jobs if self.runs[job['id']] > 1}


def ids(payloads):
    return {json.loads(payload)['id'] for payload in payloads}


def fleet_of(*filters, program=PROGRAM, **options):
    fleet = Fleet(**options)
    for number, expression in enumerate(filters, 1):
        fleet.start(f'w{number}', expression, program)
    fleet.resume()
    return fleet


@pytest.mark.parametrize(
    'steps, lost',
    [
        ([('w1', SMALL_WIDENED), ('w2', LARGE_NARROWED), ('w2', LARGE), ('w1', SMALL)], set()),
        control([('w2', LARGE_NARROWED), ('w1', SMALL_WIDENED)], {150}),
    ],
    ids=['widened first and rolled back', 'narrowed first'],
)
def test_a_boundary_moves(steps, lost):
    fleet = fleet_of(SMALL, LARGE)
    for name, expression in steps:
        fleet.start(name, expression)
    fleet.finish()
    assert (fleet.undone(), fleet.doubled()) == (lost, set())


@pytest.mark.parametrize(
    'action, lost', [('throw new Error()', set()), control('return', {150})], ids=['passed on', 'ignored']
)
def test_a_queued_job_that_only_the_old_filter_accepts(action, lost):
    fleet = fleet_of(SMALL, LARGE)
    fleet.site.collect_failures('-E')
    fleet.stop('w2')
    fleet.start('w1', SMALL_WIDENED)
    fleet.start('w2', LARGE_NARROWED, with_check('.amount <= 200', action))
    fleet.finish()
    assert fleet.undone(apart_from=fleet.queue_of('failures')) == lost


@only_long
def test_the_old_check_loses_the_jobs_that_a_wider_filter_adds():
    fleet = fleet_of(SMALL, LARGE)
    fleet.start('w1', SMALL_WIDENED, with_check('.amount > 100'))
    fleet.finish()
    assert fleet.undone() == {150}


@pytest.mark.parametrize('keeps_check', [True, control(False)])
def test_the_last_worker_gets_jobs_that_nobody_wants(keeps_check):
    checking = with_check('.amount <= 100')
    fleet = fleet_of('$qos>=0', '$qos>=0', program=checking)
    for name in 'w1', 'w2':
        fleet.start(name, LARGE, checking if keeps_check else PROGRAM)
    fleet.finish()
    assert fleet.undone() == {50}
    assert bool(fleet.site.done.having('"amount": 50}')) != keeps_check


@pytest.mark.parametrize('is_widened_first, lost', [(True, set()), control(False, {150})])
def test_a_catch_all_gets_what_the_workers_give_up(is_widened_first, lost):
    fleet, command = Fleet(), CATCH_ALL + ' >> unwanted.log'
    fleet.run(command)
    fleet.start('w1', LARGE)
    fleet.resume()
    if is_widened_first:
        fleet.run(command.replace('100', '200'))
    fleet.start('w1', LARGE_NARROWED)
    fleet.run(command.replace('100', '200'))
    fleet.finish()
    assert fleet.undone(apart_from=fleet.saved_in('unwanted.log') | fleet.queue_of('unwanted')) == lost


@only_long
def test_a_catch_all_inside_the_group_takes_jobs():
    fleet = fleet_of(LARGE)
    fleet.start('unwanted', 'sql:(.amount > 200) IS NOT TRUE', with_check('.amount'))
    fleet.finish()
    assert fleet.undone() == {50, 150}


@only_long
def test_the_last_worker_for_large_orders_must_stay():
    fleet = fleet_of(SMALL, LARGE)
    fleet.leave('w2')
    fleet.finish()
    assert fleet.undone() == {150, 500}


@pytest.mark.parametrize('pauses', [True, control(False)])
@pytest.mark.parametrize(
    'group, login, option',
    [('$share/workers/orders/#', 'bob', ''), (GROUP, 'ann', 'changed&')],
    ids=['wildcard and two logins', 'throttle'],
)
def test_other_groups_need_a_pause(group, login, option, pauses):
    programs = {
        name: with_groups(group).replace('port: 11883', f"port: 11883, username: '{user}'")
        for name, user in [('w1', 'ann'), ('w2', login)]
    }
    fleet = Fleet()
    for name, program in programs.items():
        fleet.start(name, option + LARGE, program)
    fleet.resume()
    if pauses:
        fleet.pause()
    for name, program in programs.items():
        fleet.start(name, option + '.amount>60', program)
    fleet.resume()
    fleet.finish()
    assert (fleet.undone(), fleet.doubled()) == ({50}, set() if pauses else {150, 500})


TWO_TOPICS = with_groups(GROUP, '$share/workers/returns/+/#')


def test_a_topic_is_added_its_filter_changed_and_a_worker_removed():
    fleet = fleet_of(LARGE, LARGE)
    for name in 'w1', 'w2':
        fleet.start(name, LARGE, TWO_TOPICS)
        fleet.topics = 'orders', 'returns/eu'
    for name in 'w1', 'w2':
        fleet.start(name, '.amount>60', TWO_TOPICS)
    fleet.leave('w2', TWO_TOPICS)
    fleet.start('w1', '.amount>60', TWO_TOPICS)
    fleet.finish()
    assert (fleet.undone(), fleet.doubled(), fleet.queue_of('w2')) == ({50}, set(), set())


@only_long
def test_a_wider_topic_filter_runs_jobs_twice():
    fleet = fleet_of(LARGE, LARGE)
    fleet.start('w1', LARGE, with_groups(GROUP + '/#'))
    fleet.finish()
    assert fleet.doubled() == {150, 500}


@only_long
def test_a_change_that_omits_a_topic_leaves_its_filter():
    fleet = Fleet(topics=('orders', 'returns/eu'))
    fleet.start('w1', LARGE, TWO_TOPICS)
    fleet.start('w1', '$qos>=0')
    fleet.resume()
    fleet.finish()
    assert fleet.undone(key='topic') == {'returns/eu'}


@only_long
def test_a_removal_that_omits_a_topic_strands_its_jobs():
    fleet = fleet_of(LARGE, LARGE, program=TWO_TOPICS, topics=('orders', 'returns/eu'))
    fleet.leave('w2')
    fleet.start('w1', LARGE, TWO_TOPICS)
    fleet.finish()
    stranded = fleet.queue_of('w2')
    assert {job['topic'] for job in fleet.jobs if job['id'] in stranded} == {'returns/eu'}


@pytest.mark.parametrize('leaves', [True, control(False)])
def test_a_scale_down_and_a_later_restart(leaves):
    fleet = fleet_of('$qos>=0', '$qos>=0')
    fleet.stop('w2')
    if leaves:
        fleet.leave('w2')
    fleet.start('w1', '$qos>=0')
    fleet.finish()
    assert bool(fleet.undone()) != leaves
    assert fleet.undone(apart_from=fleet.queue_of('w2')) == set()


@only_long
def test_a_new_name_leaves_the_queue_behind():
    fleet = fleet_of('$qos>=0')
    fleet.stop('w1')
    fleet.start('new', '$qos>=0')
    fleet.finish()
    assert fleet.undone() == set(AMOUNTS)


@pytest.mark.parametrize('string, has_left', [(PREFIXED, True), control(GROUP, False)])
def test_a_worker_with_a_prefix_leaves(string, has_left):
    prefixed = with_groups(PREFIXED).replace('groups.map(withFilter)', 'groups')
    fleet = fleet_of('unused', 'unused', program=prefixed)
    fleet.leave('w2', with_groups(string), 'has left' if has_left else 'was not a member')
    fleet.start('w1', 'unused', prefixed)
    fleet.finish()
    assert (fleet.undone() == {50}) == has_left


def test_a_denied_job_stalls_a_worker_until_it_reconnects(tmp_path):
    """A bug of Mosquitto, from docs/reference/known-issues.md."""
    acl = tmp_path / 'acl'
    acl.write_text('topic #\n')
    fleet = Fleet(topics=['returns/eu'])
    fleet.site.more_lines += f'acl_file {acl}\n'
    fleet.site.restart()
    fleet.start('w1', LARGE, TWO_TOPICS)
    fleet.stop('w1')
    fleet.site.shop.ping(mqtt.publication('returns/eu', b'{"amount":500}'))
    acl.write_text('topic orders\n')
    fleet.site.restart()
    fleet.topics = ['orders']
    fleet.start('w1', LARGE, TWO_TOPICS)
    fleet.resume()
    with fleet.lock:
        fleet.await_idle('w1')
    assert not fleet.site.done.having('amount')
    fleet.start('w1', LARGE, TWO_TOPICS)
    fleet.finish()
    assert fleet.undone() == {50}
