# SPDX-License-Identifier: BSD-3-Clause
"""Takes the steps of docs/workers.md with its own settings, program and commands. Only the paths and the port differ."""

import json
import os
import re
import shlex
import signal
import subprocess
from pathlib import Path

import manual
import mqtt
import pytest
from brokers import Mosquitto
from cases import skip_without, to_close
from connection import PATIENCE_S, Connection
from stage import ROOT, Log, Process, new_folder, new_port

MODULES = ROOT / '.deps/mqttjs/node_modules'
PATH = f'{Path(os.environ["MOSQUITTO"]).parents[1]}/bin:{os.environ["PATH"]}'
PROGRAM = manual.example('workers-program')
STARTS = manual.example('workers-start').splitlines()
CHANGE = manual.example('workers-change')
LEAVE, END_SESSION = manual.examples('workers-remove')

skip_without('node')
if not MODULES.exists():
    pytest.skip('scripts/setup installs MQTT.js where node and npm are', allow_module_level=True)


class Site(Process):
    """The broker, a publisher, and the jobs that all workers have printed."""

    def __init__(self):
        self.folder, self.port, self.log, self.done = new_folder(), new_port(), Log(), Log()
        self.n_orders = 0
        self.start()

    def start(self):
        lines = re.sub(r'/usr/\S+', os.environ['TEST_PLUGIN'], manual.example('configuration-loading'))
        lines += manual.example('workers-settings').replace('/var/lib/mosquitto', str(self.folder))
        broker = Mosquitto(self.folder, f'{lines}listener {self.port} 127.0.0.1\nallow_anonymous true\n')
        self.watch(broker, broker.stdout)
        assert broker.has_started, broker.log
        self.shop = self.connect('shop')

    def connect(self, name):
        client = Connection(self.port, name, '')
        to_close.append(client.socket.close)
        return client

    def restart(self):
        self.stop()
        self.start()

    def crash_after_a_save(self):
        start = len(self.log.lines)
        self.process.send_signal(signal.SIGUSR1)
        self.log.await_line('Saving in-memory database', start)
        self.shop.ping()
        self.stop(signal.SIGKILL)
        self.start()

    def run(self, command):
        arguments = [*shlex.split(command), '-h', '127.0.0.1', '-p', str(self.port)]
        subprocess.run(arguments, env=os.environ | {'PATH': PATH}, check=True, timeout=PATIENCE_S)

    def publish(self, payload):
        self.shop.ping(mqtt.publication('orders', payload.encode(), [], qos=1))

    def order(self, n_jobs, amount=500):
        """Publish jobs, each after two small orders: strict turns would give all to one of three workers."""
        payloads = []
        for value in [10, 20, amount] * n_jobs:
            self.n_orders += 1
            payloads.append(json.dumps({'id': self.n_orders, 'amount': value}) + '\n')
            self.publish(payloads[-1].strip())
        return set(payloads[2::3])

    def await_only(self, jobs):
        with self.done.changed:
            self.done.changed.wait_for(lambda: jobs <= set(self.done.lines), PATIENCE_S / 4)
            assert set(self.done.lines) == jobs


class Worker(Process):
    def __init__(self, site, command, program=PROGRAM, answer='ready'):
        self.log, self.jobs = Log(), set()
        (site.folder / 'worker.js').write_text(program.replace('1883', str(site.port)))
        process = subprocess.Popen(
            shlex.split(command),
            cwd=site.folder,
            env=os.environ | {'NODE_PATH': str(MODULES)},
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.watch(process, process.stderr)
        site.done.follow(self.read_jobs())
        self.log.await_line(answer)

    def read_jobs(self):
        for line in self.process.stdout:
            self.jobs.add(line)
            yield line


@pytest.fixture
def site():
    return Site()


def test_three_workers_share_300_jobs_through_a_restart_and_a_changed_filter(site):
    workers = [Worker(site, command) for command in STARTS]
    jobs = site.order(90)
    site.restart()
    jobs |= site.order(90)
    site.await_only(jobs)
    assert min(len(worker.jobs) for worker in workers) >= 30

    for worker in workers:
        worker.stop()
        jobs |= site.order(30)
        Worker(site, CHANGE.replace('w1', worker.process.args[2]))
    jobs |= site.order(30, amount=70)
    site.await_only(jobs)
    assert (len(jobs), site.n_orders) == (300, 900)


def test_a_job_runs_twice_while_the_filters_differ(site):
    Worker(site, STARTS[1])
    Worker(site, CHANGE)
    site.run(manual.example('workers-publish'))
    site.done.await_line('{"amount":500}', times=2)
    site.log.await_line('docs/workers.md')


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
def test_a_dead_worker_keeps_its_turns_until_it_is_removed(site, interrupt):
    Worker(site, STARTS[0])
    Worker(site, STARTS[2]).stop(signal.SIGKILL)
    interrupt(site)
    jobs = site.order(60)
    leaver = Worker(site, LEAVE)
    later = site.order(30)
    site.await_only(jobs | later)
    assert leaver.jobs and leaver.jobs <= jobs

    leaver.stop()
    site.run(END_SESSION)
    interrupt(site)
    site.await_only(jobs | later | site.order(30))


def test_a_member_that_wants_every_job_survives_a_restart(site):
    command = STARTS[0].replace('.amount>100', '$qos>=0')
    Worker(site, command).stop()
    site.restart()
    site.publish('any job')
    Worker(site, command)
    site.await_only({'any job\n'})


def test_a_job_that_throws_comes_again(site):
    failing = Worker(site, STARTS[0], PROGRAM.replace('console.log(job)', 'throw new Error(job)'))
    jobs = site.order(3)
    assert failing.process.wait(PATIENCE_S) == 1
    Worker(site, STARTS[0])
    site.await_only(jobs)


def test_a_refused_filter_stops_the_worker(site):
    worker = Worker(site, STARTS[0].replace('>', '=>'), answer='Not authorized')
    assert worker.process.wait(PATIENCE_S) == 1


def test_the_jobs_that_no_filter_wants(site):
    auditor = site.connect('auditor')
    auditor.subscribe(shlex.split(manual.example('workers-unwanted'))[-1], 1)
    job, broken = '{"amount":500}', '{"amount":'
    unwanted = ['{"amount":100}', '{"amount":null}', '{"amount":"many"}', '{}', 'text', '', job.ljust(65537)]
    for payload in job, job.ljust(65536), broken, *unwanted:
        site.publish(payload)
    auditor.ping()
    assert [message.payload.decode() for message in auditor.inbox] == unwanted
