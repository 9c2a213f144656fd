# SPDX-License-Identifier: BSD-3-Clause
"""Takes the steps of examples/worker/README.md with the programs of examples/worker. Cases that judge only the broker use
worker.js. The broker has the page's configuration, with other paths and listeners, and without logins."""

import json
import os
import re
import shlex
import signal
import subprocess
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import manual
import mqtt
import pytest
from cases import to_close
from connection import PATIENCE_S
from production import PATH
from seed import IS_LONG
from worker import (
    CATCH_ALL,
    CHANGE,
    END_SESSION,
    LEAVE,
    MODULES,
    PROGRAM,
    ROLL_BACK,
    STARTS,
    Python,
    Site,
    Worker,
    in_both_languages,
    replaced,
    subscriptions_of,
    with_retry_topic,
)

BAD_JOB = '{"amount":666}'


def throwing(language):
    return language.with_work(
        f"if (job.trim() === '{BAD_JOB}') throw new Error('bad job'); console.log(job)",
        f"assert job.strip() != '{BAD_JOB}'; print(job, flush=True)",
    )


def hanging(language):
    return language.with_work(
        f"if (job === '{BAD_JOB}') await new Promise(() => {{}}); console.log(job)",
        f"job == '{BAD_JOB}' and threading.Event().wait(); os.write(1, job.encode() + b'\\n')",
    )


def two_steps(language):
    """It prints a job at its beginning and at its end, and uses the network in between."""
    return language.with_work(
        "console.log(job); await client.publishAsync('step', '', { qos: 1 }); console.log(job)",
        "print(job, flush=True); client.publish('step', '', qos=1).wait_for_publish(); print(job, flush=True)",
    )


@pytest.fixture
def site():
    return Site()


@in_both_languages
def test_300_jobs_with_a_dead_worker_new_names_a_restart_and_a_bad_job(site, language):
    site.collect_failures('-E')
    first, second, idle = (Worker(site, command, throwing(language)) for command in STARTS)
    idle.stop(signal.SIGKILL)
    site.log.await_line('Client w3 ')
    jobs = site.order(100)
    site.await_only(jobs)

    first.stop()
    second.stop()
    site.restart()
    queued = site.order(30)
    for command in STARTS[:2]:
        Worker(site, command.replace('.js ', '.js new-'), throwing(language))
    site.publish('{"amount":10}', '{"amount":20}', BAD_JOB)
    jobs |= site.order(169)
    site.await_only(jobs)
    assert site.collect_failures('-C 1') == [BAD_JOB]

    for name in 'w1', 'w2', 'w3':
        Worker(site, LEAVE.replace('w3', name), language.plain, answer=f'{name} has left')
    site.await_only(jobs | queued)
    assert len(jobs | queued | {BAD_JOB}) == 300


@in_both_languages
def test_three_workers_share_the_jobs_through_a_restart(site, language):
    workers = [Worker(site, command, language.plain) for command in STARTS]
    jobs = site.order(150)
    site.restart()
    site.await_only(jobs | site.order(30))
    assert min(len(worker.jobs) for worker in workers) >= 30


# The filters of a rollout, as the page writes them, and the amounts that each wants.
FIRST_FILTER, NEW_FILTER, ANY_JOB = (shlex.split(command)[-1] for command in (STARTS[0], CHANGE, ROLL_BACK))
NAMES = ('w1', 'w2', 'w3') if IS_LONG else ('w1', 'w2')
AMOUNTS = {10, 70, 500}
WANTED = {None: AMOUNTS, FIRST_FILTER: {500}, NEW_FILTER: {70, 500}, ANY_JOB: AMOUNTS}


def with_node(site, name, expression):
    return Worker(site, shlex.join(['node', 'worker.js', name, expression or 'sql:TRUE']))  # in a group, no filter


def with_paho(site, name, expression):
    program = Python.plain if expression else replaced(Python.plain, " + '?' + expression", '')
    return Worker(site, shlex.join(['python3', 'worker.py', name, expression or 'unused']), program)


class Rollout:
    """Workers, which begin without a filter, and a shop that never pauses."""

    def __init__(self, site, start):
        self.site, self.start = site, start
        self.filters = {name: [None] for name in NAMES}  # while a worker changes, it has one of two
        self.workers = {name: [start(site, name, None)] for name in self.filters}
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
        while not self.is_over.wait(0.02 if IS_LONG else 0.1):
            with self.lock:
                self.order()

    def change(self, name, expression):
        """Restart a worker, and let it do some jobs beside the others."""
        with self.lock:
            self.filters[name].append(expression)
            self.order()
        self.workers[name][-1].stop()
        worker = self.start(self.site, name, expression)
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


@pytest.mark.parametrize('start', [with_node, with_paho])
def test_a_filter_is_adopted_changed_and_rolled_back_under_traffic(site, start):
    rollout = Rollout(site, start)
    for expression in FIRST_FILTER, NEW_FILTER, FIRST_FILTER, ANY_JOB:
        for name in NAMES:
            rollout.change(name, expression)
            if (expression, name) in [(NEW_FILTER, 'w1'), (ANY_JOB, NAMES[-1])]:
                rollout.restart_broker()
    runs = Counter(job for jobs in rollout.end() for job in jobs)  # QoS 1 may repeat a job on one worker
    assert rollout.due - set(site.done.lines) == set()
    assert set(site.done.lines) - rollout.allowed == set()
    assert [job for job, n in runs.items() if n > 1] == []


def test_a_stopped_worker_has_the_only_copy_of_jobs_that_only_its_old_filter_wants(site):
    site.add_stopped_worker(CHANGE)
    Worker(site, STARTS[1])
    small, large = site.order(10, amount=70), site.order(10)
    site.await_only(large)
    late = Worker(site, STARTS[0])
    site.await_only(small | large)
    assert late.jobs == small


def test_without_a_setting_a_job_runs_once_while_the_filters_differ():
    site = Site(configuration=manual.recommended_configuration())
    Worker(site, STARTS[1])
    Worker(site, CHANGE)
    site.await_only(site.order(20))
    site.run(manual.example('workers-publish'))
    site.done.await_line('{"amount":500}')


@in_both_languages
def test_a_narrower_filter_keeps_the_queue(site, language):
    site.add_stopped_worker(CHANGE)
    jobs = site.order(30, amount=70)
    Worker(site, STARTS[0], language.plain).stop()
    site.restart()
    Worker(site, STARTS[0], language.plain)
    site.await_only(jobs)


def test_unsubscribing_from_the_old_filter_keeps_the_new_one(site):
    client = site.connect('w1')
    old, new = (f'$share/workers/orders?{shlex.split(command)[-1]}' for command in (STARTS[0], CHANGE))
    client.subscribe(old, 1)
    client.subscribe(new, 1)
    client.ask(mqtt.packet(mqtt.UNSUBSCRIBE, b'\0\1' + mqtt.with_length(b'') + mqtt.text(old)), mqtt.UNSUBACK)
    (job,) = site.order(1, amount=70)  # only the new filter matches it
    client.ping()
    assert [message.payload for message in client.inbox] == [job.strip().encode()]


@pytest.mark.parametrize('interrupt', [Site.restart, Site.crash_after_a_save])
def test_a_dead_worker_keeps_its_queue_until_it_is_removed(site, interrupt):
    site.add_stopped_worker(STARTS[0])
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


def test_a_log_of_bare_payloads_runs_again(site):
    jobs = site.order(30)  # nobody gets them
    (site.folder / 'left.log').write_text(''.join(jobs))
    Worker(site, STARTS[0], with_retry_topic(PROGRAM))
    site.run(manual.example('workers-rerun-payloads'))
    site.await_only(jobs)


def test_a_member_that_wants_every_job_survives_a_restart(site):
    site.add_stopped_worker(ROLL_BACK)
    site.restart()
    site.shop.ping(mqtt.publication('orders', b'any job', [('a', 'b')] * 257, qos=1))  # too many for other filters
    Worker(site, ROLL_BACK)
    site.await_only({'any job\n'})


@in_both_languages
def test_with_the_rights_of_the_page_a_failed_job_is_kept_and_blocks_nothing(tmp_path, language):
    rights = replaced(manual.example('workers-acl'), 'user worker', 'user w1')
    (tmp_path / 'acl').write_text('topic write orders\n' + rights)
    site = Site(f'acl_file {tmp_path}/acl\n')
    site.collect_failures('-u w1 -E')
    Worker(site, STARTS[0], language.with_login(throwing(language)))
    site.publish(BAD_JOB)
    site.await_only(site.order(3))
    assert site.collect_failures('-u w1 -C 1') == [BAD_JOB]


@in_both_languages
def test_a_job_that_never_ends_counts_as_failed(site, language):
    site.collect_failures('-E')
    Worker(site, STARTS[0], language.with_time_limit(hanging(language), 0.001))
    site.publish(BAD_JOB)
    site.await_only(site.order(20))
    assert site.collect_failures('-C 1') == [BAD_JOB]


@in_both_languages
def test_jobs_run_one_after_the_other(site, language):
    site.add_stopped_worker(STARTS[0])
    jobs = site.order(3)
    site.restart()
    Worker(site, STARTS[0], two_steps(language))
    jobs |= site.order(3)
    site.done.await_line('amount', times=12)
    assert site.done.lines == sorted([*jobs, *jobs], key=lambda job: json.loads(job)['id'])


@in_both_languages
def test_jobs_with_qos_0_are_queued_and_run_one_after_the_other(site, language):
    jobs = [json.dumps({'id': i, 'amount': 500}) for i in range(40)]
    queued, live = (
        b''.join(mqtt.publication('orders', job.encode(), []) for job in half) for half in (jobs[:20], jobs[20:])
    )
    site.add_stopped_worker(STARTS[0])
    site.shop.ping(queued)
    Worker(site, STARTS[0], two_steps(language))
    site.shop.ping(live)
    site.done.await_line(jobs[-1], times=2)
    assert site.done.lines == [job + '\n' for job in jobs for _ in range(2)]


def test_the_page_names_the_version_of_paho_that_setup_installs():
    [package] = re.findall(r'`pip install (\S+)`', manual.example('workers-library'))
    assert f"'{package}'" in (manual.ROOT / 'scripts/setup').read_text()


def test_the_page_names_the_version_of_mqtt_js_that_runs_here():
    version = json.loads((MODULES / 'mqtt/package.json').read_text())['version']
    assert f'npm install mqtt@{version}' in manual.code_spans(manual.example('workers-library'))


@in_both_languages
def test_a_job_with_qos_0_gets_no_puback(language):
    site = Site('log_type all\nupgrade_outgoing_qos false\n')
    Worker(site, STARTS[0], language.plain)
    site.shop.ping(mqtt.publication('orders', b'{"amount":500}', []))
    site.done.await_line('500')
    site.order(1)
    site.log.await_line('Received PUBACK from w1 (Mid: 1,')
    assert len(site.log.having('Sending CONNACK to w1')) == 1


@in_both_languages
def test_jobs_of_100_kb_run_or_are_reported(site, language):
    site.collect_failures('-E')
    Worker(site, STARTS[0].replace('.amount>100', '$qos>=0'), throwing(language))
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
@in_both_languages
def test_a_login_that_is_tied_to_one_client_identifier(lines, tmp_path, language):
    site = Site(lines(tmp_path))
    failures = site.connect('failures')
    failures.subscribe('failed/orders', 1)
    Worker(site, STARTS[0], language.with_login(throwing(language))).stop()
    site.publish(BAD_JOB)
    jobs = site.order(100)
    Worker(site, STARTS[0], language.with_login(throwing(language)))
    site.await_only(jobs)
    failures.ping()
    assert [message.payload.decode() for message in failures.inbox] == [BAD_JOB]


@in_both_languages
def test_a_refused_login_is_tried_again(site, language):
    worker = Worker(site, STARTS[0], language.plain)
    site.more_lines = 'listener_allow_anonymous false\n'
    site.restart()
    worker.log.await_line('Not authorized')
    jobs = site.order(3)
    site.more_lines = ''
    site.restart()
    site.await_only(jobs)


@in_both_languages
def test_leaving_under_a_wrong_name_says_so(site, language):
    site.add_stopped_worker(STARTS[2])
    Worker(site, LEAVE.replace('w3', 'w33'), language.plain, answer='w33 was not a member')
    Worker(site, LEAVE, language.plain, answer='w3 has left').stop()
    Worker(site, LEAVE, language.plain, answer='w3 was not a member')


@in_both_languages
def test_a_refused_filter_stops_the_worker(site, language):
    worker = Worker(site, STARTS[0].replace('>', '=>'), language.plain, answer='Not authorized')
    assert worker.log.having("broker's log")
    assert worker.process.wait(PATIENCE_S) == 1


@in_both_languages
def test_a_filter_that_the_library_refuses_stops_the_worker(site, language):
    worker = Worker(site, STARTS[0].replace('>', '+1>'), language.plain, answer='%2B')
    assert worker.process.wait(PATIENCE_S) == 1


@in_both_languages
def test_a_worker_without_a_filter_does_not_join(site, language):
    assert Worker(site, 'node worker.js w1', language.plain, answer='Usage').process.wait(PATIENCE_S) == 2
    assert not site.connect('w1').is_resumed


def test_the_jobs_that_no_filter_wants(site):
    auditor = site.connect('auditor')
    auditor.subscribe(subscriptions_of(CATCH_ALL)[0], 1)
    job = '{"amount":500}'
    unwanted = [
        '{"amount":100}',
        '{"amount":',
        '{"amount":null}',
        '{"amount":"many"}',
        '{}',
        'text',
        '',
    ]
    for payload in job, job.ljust(100_000), *unwanted:
        site.publish(payload)
    auditor.ping()
    assert [message.payload.decode() for message in auditor.inbox] == unwanted
