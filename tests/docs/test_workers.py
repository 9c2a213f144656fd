# SPDX-License-Identifier: BSD-3-Clause
"""Takes the steps of docs/how-to/workers.md with examples/worker/worker.js, and the rollout also with Paho. The broker has both blocks of docs/guide/operations.md,
with other paths and listeners, and without logins."""

import json
import os
import shlex
import signal
import subprocess
import sys
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import manual
import mqtt
import pytest
from cases import to_close
from connection import PATIENCE_S
from production import FOR_WORKERS, PATH
from worker import CHANGE, END_SESSION, LEAVE, MODULES, PROGRAM, ROLL_BACK, STARTS, Site, Worker

BAD_JOB = '{"amount":666}'
THROWING = PROGRAM.replace('console.log(job)', f"if (job === '{BAD_JOB}') throw new Error('bad job'); console.log(job)")
# Its first job lasts until SIGUSR2, and the others never end. It then publishes "over", behind any PUBACK.
SLOW = PROGRAM.replace('console.log(job)', 'console.log(job); await new Promise((end) => (globalThis.end ??= end))')
SLOW += """process.on('SIGUSR2', () => {
    end();
    setImmediate(() => client.publish('over', ''));
});"""
HANGING = PROGRAM.replace(
    'console.log(job)', f"if (job === '{BAD_JOB}') await new Promise(() => {{}}); console.log(job)"
)
# It prints a job at its beginning and at its end, and uses the network in between.
TWO_STEPS = PROGRAM.replace(
    'console.log(job)', "console.log(job); await client.publishAsync('step', '', { qos: 1 }); console.log(job)"
)
WITH_LOGIN = THROWING.replace('port: 11883', "port: 11883, username: 'w1', password: 'secret'")


@pytest.fixture
def site():
    return Site()


def test_300_jobs_with_a_dead_worker_new_names_a_restart_and_a_bad_job(site):
    site.collect_failures('-E')
    first, second, idle = (Worker(site, command, THROWING) for command in STARTS)
    idle.stop(signal.SIGKILL)
    site.log.await_line('Client w3 ')
    jobs = site.order(100)
    site.await_only(jobs)

    first.stop()
    second.stop()
    site.restart()
    queued = site.order(30)
    for command in STARTS[:2]:
        Worker(site, command.replace('.js ', '.js new-'), THROWING)
    site.publish('{"amount":10}', '{"amount":20}', BAD_JOB)
    jobs |= site.order(169)
    site.await_only(jobs)
    assert site.collect_failures('-C 1') == [BAD_JOB]

    for name in 'w1', 'w2', 'w3':
        Worker(site, LEAVE.replace('w3', name), answer=f'{name} has left')
    site.await_only(jobs | queued)
    assert len(jobs | queued | {BAD_JOB}) == 300


def test_three_workers_share_the_jobs_through_a_restart(site):
    workers = [Worker(site, command) for command in STARTS]
    jobs = site.order(150)
    site.restart()
    site.await_only(jobs | site.order(30))
    assert min(len(worker.jobs) for worker in workers) >= 30


# The filters of a rollout, as the page writes them, and the amounts that each wants.
FIRST_FILTER, NEW_FILTER, ANY_JOB = (shlex.split(command)[-1] for command in (STARTS[0], CHANGE, ROLL_BACK))
AMOUNTS = {10, 70, 500}
WANTED = {None: AMOUNTS, FIRST_FILTER: {500}, NEW_FILTER: {70, 500}, ANY_JOB: AMOUNTS}


def with_node(_site, name, expression):
    return shlex.join(['node', 'worker.js', name, expression or 'sql:TRUE'])  # in a share group, that is no filter


def with_paho(site, name, expression):
    program = str(Path(__file__).with_name('programs') / 'paho_worker.py')
    return shlex.join([sys.executable, program, str(site.port), name, *filter(None, [expression])])


class Rollout:
    """Three workers, which begin without a filter, and a shop that never pauses."""

    def __init__(self, site, command):
        self.site, self.command = site, command
        self.filters = {name: [None] for name in ('w1', 'w2', 'w3')}  # while a worker changes, it has one of two
        self.workers = {name: [Worker(site, command(site, name, None))] for name in self.filters}
        self.due, self.allowed = set(), set()
        self.lock, self.is_over = threading.Lock(), threading.Event()
        to_close.append(self.is_over.set)
        self.shop = ThreadPoolExecutor().submit(self.keep_ordering)

    def order(self):
        """Call this with the lock."""
        wishes = [[WANTED[each] for each in filters] for filters in self.filters.values()]
        for amount in AMOUNTS:
            self.site.n_orders += 1
            job = json.dumps({'id': self.site.n_orders, 'amount': amount})
            self.site.publish(job)
            if any(all(amount in wanted for wanted in wish) for wish in wishes):
                self.due.add(job + '\n')
            if any(amount in wanted for wish in wishes for wanted in wish):
                self.allowed.add(job + '\n')

    def keep_ordering(self):
        while not self.is_over.wait(0.02):
            with self.lock:
                self.order()

    def change(self, name, expression):
        """Restart a worker, and let it do some jobs beside the others."""
        with self.lock:
            self.filters[name].append(expression)
            self.order()
        self.workers[name][-1].stop()
        worker = Worker(self.site, self.command(self.site, name, expression))
        self.workers[name].append(worker)
        with self.lock:
            self.filters[name] = [expression]
            for _ in range(10):
                self.order()
        with self.site.done.changed:
            assert self.site.done.changed.wait_for(lambda: worker.jobs, PATIENCE_S)

    def restart_broker(self):
        with self.lock:
            self.site.restart()
            self.order()  # before the workers are back

    def end(self):
        """Returns the jobs of each worker, with those that are left in its queue."""
        self.is_over.set()
        self.shop.result()
        with self.site.done.changed:
            self.site.done.changed.wait_for(lambda: self.due <= set(self.site.done.lines), PATIENCE_S / 4)
        return [self.jobs_of(name) for name in self.workers]

    def jobs_of(self, name):
        self.workers[name][-1].stop()
        heir = self.site.connect(name)
        heir.ping()
        jobs = {message.payload.decode() + '\n' for message in heir.inbox}
        for worker in self.workers[name]:
            worker.job_reader.join()
            jobs |= worker.jobs
        return jobs


@pytest.mark.parametrize('command', [with_node, with_paho])
def test_a_filter_is_adopted_changed_and_rolled_back_under_traffic(site, command):
    rollout = Rollout(site, command)
    for expression in FIRST_FILTER, NEW_FILTER, FIRST_FILTER, ANY_JOB:
        for name in 'w1', 'w2', 'w3':
            rollout.change(name, expression)
            if (expression, name) in [(NEW_FILTER, 'w1'), (ANY_JOB, 'w3')]:
                rollout.restart_broker()
    runs = Counter(job for jobs in rollout.end() for job in jobs)  # QoS 1 may repeat a job on one worker
    assert rollout.due - set(site.done.lines) == set()
    assert set(site.done.lines) - rollout.allowed == set()
    assert [job for job, n in runs.items() if n > 1] == []


def test_a_stopped_worker_has_the_only_copy_of_jobs_that_only_its_old_filter_wants(site):
    Worker(site, CHANGE).stop()
    site.log.await_line('Client w1 ')
    Worker(site, STARTS[1])
    small, large = site.order(10, amount=70), site.order(10)
    site.await_only(large)
    late = Worker(site, STARTS[0])
    site.await_only(small | large)
    assert late.jobs == small


def test_without_per_name_a_job_runs_twice_while_the_filters_differ():
    site = Site(configuration=FOR_WORKERS.replace('per_name', 'per_filter'))
    Worker(site, STARTS[1])
    Worker(site, CHANGE)
    site.run(manual.example('workers-publish'))
    site.done.await_line('{"amount":500}', times=2)
    site.log.await_line('a job can run twice')


def test_a_narrower_filter_keeps_the_queue(site):
    Worker(site, CHANGE).stop()
    jobs = site.order(30, amount=70)
    Worker(site, STARTS[0]).stop()
    site.restart()
    Worker(site, STARTS[0])
    site.await_only(jobs)


def test_unsubscribing_from_the_old_filter_ends_the_new_one(site):
    client = site.connect('w1')
    old, new = (f'$share/workers/orders?{shlex.split(command)[-1]}' for command in (STARTS[0], CHANGE))
    client.subscribe(old, 1)
    client.subscribe(new, 1)
    client.ask(mqtt.packet(mqtt.UNSUBSCRIBE, b'\0\1' + mqtt.with_length(b'') + mqtt.text(old)), mqtt.UNSUBACK)
    site.order(1)
    client.ping()
    assert client.inbox == []


@pytest.mark.parametrize('interrupt', [Site.restart, Site.crash_after_a_save])
def test_a_dead_worker_keeps_its_queue_until_it_is_removed(site, interrupt):
    Worker(site, STARTS[0]).stop()
    Worker(site, STARTS[2]).stop(signal.SIGKILL)
    interrupt(site)
    jobs = site.order(60)
    Worker(site, STARTS[0])
    leaver = Worker(site, LEAVE, answer='w3 has left')
    later = site.order(30)
    site.await_only(jobs | later)
    assert leaver.jobs and leaver.jobs <= jobs

    leaver.stop()
    site.run(END_SESSION.strip() + ' -t none -E')
    assert not site.connect('w3').is_resumed
    interrupt(site)
    site.await_only(jobs | later | site.order(30))


def test_a_member_that_wants_every_job_survives_a_restart(site):
    command = STARTS[0].replace('.amount>100', '$qos>=0')
    Worker(site, command).stop()
    site.restart()
    site.publish('any job')
    Worker(site, command)
    site.await_only({'any job\n'})


def test_a_failed_job_is_kept_and_blocks_nothing(site):
    site.collect_failures('-E')
    Worker(site, STARTS[0], THROWING)
    site.publish(BAD_JOB)
    site.await_only(site.order(3))
    assert site.collect_failures('-C 1') == [BAD_JOB]


def test_a_failed_job_stays_queued_if_its_publish_is_denied(tmp_path):
    (tmp_path / 'acl').write_text('topic orders\n')
    site = Site(f'acl_file {tmp_path}/acl\n')
    worker = Worker(site, STARTS[0], THROWING)
    site.publish(BAD_JOB)
    assert worker.process.wait(PATIENCE_S) == 1
    worker.log.await_line('Not authorized')
    Worker(site, STARTS[0])
    site.await_only({BAD_JOB + '\n'})


def test_the_rights_of_a_worker(tmp_path):
    (tmp_path / 'acl').write_text('topic write orders\n' + manual.example('workers-acl').replace('worker', 'w1'))
    site = Site(f'acl_file {tmp_path}/acl\n')
    site.collect_failures('-u w1 -E')
    Worker(site, STARTS[0], WITH_LOGIN)
    site.publish(BAD_JOB)
    site.await_only(site.order(3))
    assert site.collect_failures('-u w1 -C 1') == [BAD_JOB]


def test_a_job_that_never_ends_counts_as_failed(site):
    site.collect_failures('-E')
    Worker(site, STARTS[0], HANGING.replace('60000', '1'))
    site.publish(BAD_JOB)
    site.await_only(site.order(20))
    assert site.collect_failures('-C 1') == [BAD_JOB]


def test_jobs_run_one_after_the_other(site):
    Worker(site, STARTS[0]).stop()
    jobs = site.order(3)
    site.restart()
    Worker(site, STARTS[0], TWO_STEPS)
    jobs |= site.order(3)
    site.done.await_line('amount', times=12)
    assert site.done.lines == sorted([*jobs, *jobs], key=lambda job: json.loads(job)['id'])


def test_jobs_with_qos_0_are_queued_and_run_one_after_the_other(site):
    jobs = [json.dumps({'id': i, 'amount': 500}) for i in range(40)]
    queued, live = (
        b''.join(mqtt.publication('orders', job.encode(), []) for job in half) for half in (jobs[:20], jobs[20:])
    )
    Worker(site, STARTS[0]).stop()
    site.log.await_line('Client w1 ')
    site.shop.ping(queued)
    Worker(site, STARTS[0], TWO_STEPS)
    site.shop.ping(live)
    site.done.await_line(jobs[-1], times=2)
    assert site.done.lines == [job + '\n' for job in jobs for _ in range(2)]


def test_the_page_names_the_version_of_mqtt_js_that_runs_here():
    version = json.loads((MODULES / 'mqtt/package.json').read_text())['version']
    assert f'npm install mqtt@{version}' in manual.code_spans(manual.example('workers-library'))


def test_a_job_with_qos_0_gets_no_puback():
    site = Site('log_type all\nupgrade_outgoing_qos false\n')
    Worker(site, STARTS[0])
    site.shop.ping(mqtt.publication('orders', b'{"amount":500}', []))
    site.done.await_line('500')
    site.order(1)
    site.log.await_line('Received PUBACK from w1 (Mid: 1,')
    assert len(site.log.having('Sending CONNACK to w1')) == 1


def test_jobs_of_100_kb_run_or_are_reported(site):
    site.collect_failures('-E')
    Worker(site, STARTS[0].replace('.amount>100', '$qos>=0'), THROWING.replace('job ===', 'job.trim() ==='))
    bad, good = BAD_JOB.ljust(102_400), 'x' * 102_400
    site.publish(bad, good, 'small')
    site.await_only({good + '\n', 'small\n'})
    assert site.collect_failures('-C 1') == [bad]


def with_username_as_clientid(_folder):
    return 'use_username_as_clientid true\n'


def with_clientid_in_dynamic_security(folder):
    path = folder / 'rights.json'
    command = ['mosquitto_ctrl', 'dynsec', 'init', path, 'w1', 'secret']
    subprocess.run(command, env=os.environ | {'PATH': PATH}, check=True, capture_output=True)
    settings = json.loads(path.read_text())
    settings['clients'][0]['clientid'] = 'w1'
    settings['defaultACLAccess'] = dict.fromkeys(settings['defaultACLAccess'], True)
    path.write_text(json.dumps(settings))
    plugin = os.environ['MOSQUITTO_PLUGINS'] + '/mosquitto_dynamic_security.so'
    return f'global_plugin {plugin}\nplugin_opt_config_file {path}\n'


@pytest.mark.parametrize('lines', [with_username_as_clientid, with_clientid_in_dynamic_security])
def test_a_login_that_is_tied_to_one_client_identifier(lines, tmp_path):
    site = Site(lines(tmp_path))
    failures = site.connect('failures')
    failures.subscribe('failed/orders', 1)
    Worker(site, STARTS[0], WITH_LOGIN).stop()
    site.publish(BAD_JOB)
    jobs = site.order(100)
    Worker(site, STARTS[0], WITH_LOGIN)
    site.await_only(jobs)
    failures.ping()
    assert [message.payload.decode() for message in failures.inbox] == [BAD_JOB]


def test_a_refused_login_is_tried_again(site):
    worker = Worker(site, STARTS[0])
    site.more_lines = 'listener_allow_anonymous false\n'
    site.restart()
    worker.log.await_line('Not authorized')
    jobs = site.order(3)
    site.more_lines = ''
    site.restart()
    site.await_only(jobs)


@pytest.mark.parametrize('ends_offline', [True, False])
def test_a_job_from_before_a_crash_does_not_acknowledge_a_later_one(ends_offline):
    site = Site('log_type all\n')
    worker = Worker(site, STARTS[0], SLOW + ("client.on('close', () => end());" if ends_offline else ''))
    site.save()
    jobs = site.order(1)
    site.await_only(jobs)
    site.stop(signal.SIGKILL)
    worker.log.await_line('ECONNREFUSED')
    worker.process.send_signal(signal.SIGSTOP)
    site.start()
    [later] = site.order(1)  # it gets the packet identifier of the first
    worker.process.send_signal(signal.SIGCONT)
    site.done.await_line(later)
    worker.process.send_signal(signal.SIGUSR2)
    site.log.await_line('Received PUBLISH from w1')
    assert not site.log.having('Received PUBACK from w1')

    worker.stop(signal.SIGKILL)
    Worker(site, STARTS[0])
    site.done.await_line(later, times=2)


def test_leaving_under_a_wrong_name_says_so(site):
    Worker(site, STARTS[2]).stop()
    Worker(site, LEAVE.replace('w3', 'w33'), answer='w33 was not a member')
    Worker(site, LEAVE, answer='w3 has left').stop()
    Worker(site, LEAVE, answer='w3 was not a member')


def test_a_refused_filter_stops_the_worker(site):
    worker = Worker(site, STARTS[0].replace('>', '=>'), answer='Not authorized')
    assert worker.process.wait(PATIENCE_S) == 1


def test_a_worker_without_a_filter_does_not_join(site):
    assert Worker(site, 'node worker.js w1', answer='Usage').process.wait(PATIENCE_S) == 2
    assert not site.connect('w1').is_resumed


def test_the_jobs_that_no_filter_wants(site):
    auditor = site.connect('auditor')
    auditor.subscribe(shlex.split(manual.example('workers-unwanted'))[-1], 1)
    job = '{"amount":500}'
    unwanted = [
        '{"amount":100}',
        '{"amount":',
        '{"amount":null}',
        '{"amount":"many"}',
        '{}',
        'text',
        '',
        job.ljust(65537),
    ]
    for payload in job, job.ljust(65536), *unwanted:
        site.publish(payload)
    auditor.ping()
    assert [message.payload.decode() for message in auditor.inbox] == unwanted
