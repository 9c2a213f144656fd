# SPDX-License-Identifier: BSD-3-Clause
"""Both programs of examples/worker keep the rules of examples/worker/README.md for long jobs, failed jobs and stopping.
Each job here lasts until the test ends it."""

import json
import signal

import mqtt
import pytest
from cases import to_close
from connection import PATIENCE_S
from worker import LEAVE, STARTS, JavaScript, Site, Worker, in_both_languages, replaced

SUCCEEDS, FAILS, HANGS = 500, 666, 777  # amounts. A job that hangs first publishes "over", behind any PUBACK


def gated(language, time_limit_s=10 * PATIENCE_S):
    """It prints a job at its beginning, and goes on when there is a file with the job's number."""
    program = language.with_work(
        f"""
        console.log(job);
        const {{id, amount}} = JSON.parse(job);
        while (!require('fs').existsSync(`${{id}}`)) await new Promise((resolve) => setTimeout(resolve, 10));
        console.error(`finished ${{id}}.`);
        if (amount === {FAILS}) throw new Error('bad job');
        if (amount === {HANGS}) await new Promise(() => client.publish('over', ''))""",
        f"""
        print(job, flush=True)
        number, amount = __import__('json').loads(job).values()
        wait_until(lambda: os.path.exists(str(number)))
        log(f'finished {{number}}.')
        assert amount != {FAILS}
        if amount == {HANGS}:
            client.publish('over', '')
            threading.Event().wait()""",
    )
    return language.with_time_limit(program, time_limit_s)


class Shop(Site):
    def __init__(self, more_lines=''):
        super().__init__('log_type all\n' + more_lines)

    def send(self, *numbers, amount=SUCCEEDS, qos=1):
        jobs = (json.dumps({'id': number, 'amount': amount}).encode() for number in numbers)
        self.shop.ping(b''.join(mqtt.publication('orders', job, [], qos=qos) for job in jobs))

    def await_start(self, number, times=1):
        self.done.await_line(f'"id": {number},', times=times)

    def end(self, *numbers):
        for number in numbers:
            (self.folder / str(number)).touch()

    def started(self):
        return [json.loads(job)['id'] for job in self.done.lines]

    def queue(self):
        """The jobs that the broker still has for w1."""
        heir, jobs = self.connect('w1'), []
        heir.ping()
        while heir.inbox:
            jobs += [json.loads(message.payload)['id'] for message in heir.take(set())]
            heir.ping()
        return jobs


def busy_worker(site, program, **job):
    worker = Worker(site, STARTS[0], program)
    site.send(1, **job)
    site.await_start(1)
    return worker


def ask_to_stop(worker, how=signal.SIGTERM):
    worker.process.send_signal(how)
    worker.log.await_line('stopping')


def exit_status(worker):
    status = worker.process.wait(PATIENCE_S)
    worker.reader.join()
    worker.job_reader.join()
    return status


@in_both_languages
def test_a_job_outlasts_the_keepalive(language):
    site = Shop()
    busy_worker(site, language.with_keepalive(gated(language), 2))
    site.log.await_line('Received PINGREQ from w1', len(site.log.lines))
    assert not site.log.having('Received PUBACK from w1')
    site.end(1)
    site.log.await_line('Received PUBACK from w1')


def test_jobs_wait_behind_a_long_job_while_another_worker_is_idle():
    site = Shop()
    busy = busy_worker(site, gated(JavaScript()))
    idle = site.connect('w2')
    idle.subscribe('$share/workers/orders?.amount>100', 1)
    site.send(*range(2, 12))
    idle.ping()
    busy.stop(signal.SIGKILL)
    waiting, taken = site.queue()[1:], [json.loads(job.payload)['id'] for job in idle.inbox]
    assert waiting and sorted(waiting + taken) == list(range(2, 12))


@in_both_languages
def test_an_overdue_job_is_reported_and_keeps_running(language):
    site = Shop()
    worker = busy_worker(site, gated(language, time_limit_s=0.001))
    site.log.await_line('Received PUBLISH from w1')
    site.end(1)
    worker.log.await_line('finished 1.')


@pytest.mark.parametrize('ends_offline', [True, False])
@in_both_languages
def test_a_job_from_before_a_crash_does_not_acknowledge_a_later_one(language, ends_offline):
    site = Shop()
    worker = Worker(site, STARTS[0], gated(language))
    site.save()
    site.send(1)
    site.await_start(1)
    site.stop(signal.SIGKILL)
    if ends_offline:
        site.end(1)
        worker.log.await_line('finished 1.')
    site.start()
    worker.log.await_line('ready', times=2)
    site.send(2, amount=HANGS)
    site.log.await_line('Sending PUBLISH to w1 (d0, q1, r0, m1,', times=2)  # both have the same packet identifier
    site.end(1)
    worker.log.await_line('finished 1.')
    site.end(2)
    site.log.await_line('Received PUBLISH from w1')
    worker.stop(signal.SIGKILL)
    assert site.queue() == [2]


@in_both_languages
def test_a_failed_job_stays_queued_if_its_report_is_denied(language, tmp_path):
    (tmp_path / 'acl').write_text('topic orders\n')
    site = Shop(f'acl_file {tmp_path}/acl\n')
    worker = busy_worker(site, gated(language), amount=FAILS)
    site.send(2)
    site.end(1, 2)
    assert exit_status(worker) == 1
    assert 'Not authorized' in worker.log.await_line('Cannot report a failed job on failed/orders')
    assert (site.started(), site.queue()) == ([1], [1, 2])


@pytest.mark.parametrize('how, amount, queue', [(signal.SIGINT, SUCCEEDS, [2, 3]), (signal.SIGTERM, FAILS, [1, 2, 3])])
@in_both_languages
def test_a_stopping_worker_finishes_its_job_and_leaves_the_others_queued(language, how, amount, queue):
    """A job that fails now stays queued too, because the signal may have ended a program that it started."""
    site = Shop()
    worker = busy_worker(site, gated(language), amount=amount)
    site.send(2, 3)
    ask_to_stop(worker, how)
    site.end(3, 2, 1)
    assert exit_status(worker) == 0
    assert (site.started(), site.queue()) == ([1], queue)
    site.log.await_line('Received PINGREQ from w1')  # of queue(), so the log is complete
    assert site.log.having('Received DISCONNECT from w1')
    assert not site.log.having('Received PUBLISH from w1')


@pytest.mark.parametrize('amount, queue', [(SUCCEEDS, [2]), (FAILS, [1, 2])])
def test_a_signal_comes_while_a_job_blocks_node_js(amount, queue):
    site = Shop()
    work = f"""
        console.log(job);
        while (!require('fs').existsSync('1'));
        if (JSON.parse(job).amount === {FAILS}) throw new Error('bad job')"""
    # The worker waits after each PUBACK, so that the next job and the signal are ready in one turn of its event loop.
    program = replaced(
        JavaScript().with_work(work, None),
        'messageId & 255]));',
        "messageId & 255])); while (!require('fs').existsSync('2'));",
    )
    worker = busy_worker(site, program, amount=amount)
    site.send(2)
    worker.process.send_signal(signal.SIGINT)
    site.end(1)
    if amount == SUCCEEDS:
        site.log.await_line('Sending PUBLISH to w1', times=2)
        site.shop.ping()
    site.end(2)
    assert exit_status(worker) == 0
    assert (site.started(), site.queue()) == ([1], queue)


@in_both_languages
def test_a_worker_stops_although_the_broker_does_not_answer(language):
    site = Shop()
    worker = Worker(site, STARTS[0], language.plain.replace('closeLimitMs = 5000', 'closeLimitMs = 1'))
    site.process.send_signal(signal.SIGSTOP)
    to_close.append(lambda: site.process.send_signal(signal.SIGCONT))
    ask_to_stop(worker)
    assert exit_status(worker) == 0


@in_both_languages
def test_a_stopping_worker_finishes_the_jobs_with_qos_0_that_it_has(language):
    """The broker has no copy of them, also of those that come during the last job."""
    site = Shop('upgrade_outgoing_qos false\n')
    # This log line shows that a job has reached the worker.
    program = gated(language).replace('readOn(new Error());', "readOn(new Error()); console.error('has come');")
    program = program.replace(
        'put(Job(message, self.connection))', "put(Job(message, self.connection)); log('has come')"
    )
    worker = busy_worker(site, program, qos=0, amount=FAILS)
    site.send(2, 3, qos=0)
    worker.log.await_line('has come', times=3)
    ask_to_stop(worker)
    site.send(4, qos=0)
    worker.log.await_line('has come', times=4)
    site.end(1, 2, 3)
    site.log.await_line('Received DISCONNECT from w1')  # or steady traffic would never let it stop
    site.end(4)
    assert exit_status(worker) == 0
    assert len(worker.log.having('finished')) == 4
    assert len(site.log.having('Received PUBLISH from w1')) == 1  # the report of the first job


@in_both_languages
def test_a_second_signal_ends_a_worker_at_once(language):
    site = Shop()
    worker = busy_worker(site, gated(language))
    ask_to_stop(worker)
    worker.process.send_signal(signal.SIGINT)
    assert exit_status(worker) == 1
    assert site.queue() == [1]


@in_both_languages
def test_a_stopping_worker_does_not_undo_leave(language):
    site = Shop()
    old = busy_worker(site, gated(language))
    ask_to_stop(old)
    leaver = Worker(site, LEAVE.replace('w3', 'w1'), gated(language), answer='w1 has left')
    site.await_start(1, times=2)
    leaver.stop(signal.SIGKILL)
    site.restart()  # the old worker has had many chances to reconnect when this is over
    site.end(1)
    assert exit_status(old) == 0
    site.send(2)
    assert (len(old.log.having('ready')), site.queue()) == (1, [1])


@pytest.mark.parametrize('fails_first', [True, False])
@in_both_languages
def test_a_worker_that_is_offline_stops_without_reconnecting(language, fails_first):
    """Its job fails, and it must not wait for ever to report that."""
    site = Shop()
    # This log line shows that the worker has decided to report the job.
    program = gated(language).replace(
        'await client.publishAsync(', "console.error('reports'); await client.publishAsync("
    )
    program = program.replace('self.answers.clear()', "self.answers.clear(); log('reports')")
    worker = busy_worker(site, program, amount=FAILS)
    site.stop()
    if fails_first:
        site.end(1)
        worker.log.await_line('reports')
    ask_to_stop(worker)
    site.start()
    site.restart()
    site.end(1)
    assert exit_status(worker) == (1 if fails_first else 0)
    assert bool(worker.log.having('Cannot report a failed job')) == fails_first
    assert (len(worker.log.having('ready')), site.queue()) == (1, [1])
