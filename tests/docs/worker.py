# SPDX-License-Identifier: BSD-3-Clause
"""Runs the programs of examples/worker with the commands of examples/worker/README.md, and a broker for them."""

import json
import os
import re
import shlex
import signal
import subprocess
import textwrap

import manual
import mqtt
import pytest
from brokers import Mosquitto
from cases import skip_without, to_close
from connection import PATIENCE_S, Connection
from production import FOR_WORKERS, PATH, with_local_plugins, without_access_control
from stage import ROOT, Log, Process, new_folder, new_port

MODULES = ROOT / '.deps/mqttjs/node_modules'
PROGRAM = (ROOT / 'examples/worker/worker.js').read_text()
PYTHON_PROGRAM = (ROOT / 'examples/worker/worker.py').read_text()
STARTS = manual.example('workers-start').splitlines()
CHANGE = manual.example('workers-change')
ROLL_BACK = "node worker.js w1 'sql:TRUE'\n"
LEAVE, SAVE_QUEUE = manual.examples('workers-remove')
RERUN = manual.example('workers-rerun')
CATCH_ALL = manual.example('workers-unwanted').strip()
END_SESSION = f'{SAVE_QUEUE.strip()} {manual.code_spans(manual.example("workers-end-session"))[0]}'
# With these lines, SIGUSR2 makes the worker print "idle" when the broker has all its PUBACKs, and no further job for it.
TELLS_IDLE = """
let quietRounds = 0;
client.on('connect', () => client.stream.setNoDelay());
client.on('packetreceive', ({cmd}) => cmd === 'unsuback' || (quietRounds = 0));
process.on('SIGUSR2', async () => {
    for (quietRounds = 0; quietRounds < 3; quietRounds++) {
        await client.unsubscribeAsync('none');
        if (runningJobs.size) quietRounds = 0;
    }
    console.log('idle');
});"""

skip_without('node')
if not MODULES.exists():
    pytest.skip('scripts/setup installs MQTT.js where node and npm are', allow_module_level=True)


def replaced(text, old, new):
    assert old in text
    return text.replace(old, new)


def with_retry_topic(program):
    return replaced(program, "['$share/workers/orders']", manual.example('workers-groups').strip())


def subscriptions_of(command):
    words = shlex.split(command)
    return [topic for option, topic in zip(words, words[1:]) if option == '-t']


def saved_jobs(file):
    return [bytes.fromhex(line.split('\t')[2]).decode() for line in file.read_text().splitlines()]


class JavaScript:
    """Edits of worker.js, as a user would make them. It reconnects at once, so that no test waits for that."""

    plain = replaced(PROGRAM, 'clean: false,', 'clean: false, reconnectPeriod: 20,')

    def with_work(self, javascript, python):
        return replaced(self.plain, 'console.log(job)', javascript)

    def with_login(self, program):
        return replaced(program, 'port: 11883', "port: 11883, username: 'w1', password: 'secret'")

    def with_keepalive(self, program, seconds):
        return replaced(program, 'port: 11883', f'port: 11883, keepalive: {seconds}')

    def with_time_limit(self, program, seconds):
        return replaced(program, '60000', str(1000 * seconds))


class Python:
    """The same for worker.py."""

    plain = replaced(PYTHON_PROGRAM, 'reconnect_delay_set(1, 1)', 'reconnect_delay_set(0.02, 0.02)')
    plain = replaced(plain, '    worker.connect()', "    globals()['client'] = worker.client\n    worker.connect()")

    def with_work(self, javascript, python):
        return replaced(self.plain, '    print(job, flush=True)', textwrap.indent(textwrap.dedent(python), '    '))

    def with_login(self, program):
        return replaced(program, 'PASSWORD = None, None', "PASSWORD = 'w1', 'secret'")

    def with_keepalive(self, program, seconds):
        return replaced(program, 'KEEPALIVE_S = 60', f'KEEPALIVE_S = {seconds}')

    def with_time_limit(self, program, seconds):
        return replaced(program, 'TIME_LIMIT_S = 60', f'TIME_LIMIT_S = {seconds}')


in_both_languages = pytest.mark.parametrize('language', [JavaScript(), Python()], ids=['worker.js', 'worker.py'])


def install(program, command, folder):
    """Save the program. Returns the arguments that start it, for a command of the page."""
    if program.startswith('//'):
        (folder / 'worker.js').write_text(program)
        return shlex.split(command)
    from paho_python import PYTHON  # skips the case if Paho 2 is missing

    (folder / 'worker.py').write_text(program)
    return [PYTHON, 'worker.py', *shlex.split(command)[2:]]


class Site(Process):
    """The broker, a publisher, and the jobs that all workers have printed."""

    def __init__(self, more_lines='', configuration=FOR_WORKERS):
        self.folder, self.port, self.log, self.done = new_folder(), new_port(), Log(), Log()
        self.n_orders, self.more_lines, self.configuration = 0, more_lines, configuration
        (self.folder / 'subscription-filter-settings.json').write_text('{}')
        self.start()

    def start(self):
        lines = with_local_plugins(self.configuration.replace('/var/lib/mosquitto', str(self.folder)))
        lines = re.sub('(?m)^(listener|allow_anonymous) .*', '', without_access_control(lines))
        lines += f'allow_anonymous true\nset_tcp_nodelay true\nlistener 0 socket\nlistener {self.port} 127.0.0.1\n'
        broker = Mosquitto(self.folder, lines + self.more_lines)
        self.watch(broker, broker.stdout)
        assert broker.has_started, broker.log
        self.shop = self.connect('shop')

    def connect(self, name, user=''):
        client = Connection(str(self.folder / 'socket'), name, user)
        to_close.append(client.socket.close)
        return client

    def add_stopped_worker(self, command):
        """Leave the session that this command would leave, without the cost of starting a program."""
        *_, name, expression = shlex.split(command)
        client = self.connect(name)
        client.subscribe(f'$share/workers/orders?{expression}', 1)
        client.disconnect()

    def restart(self):
        self.stop()
        self.start()

    def set_rules(self, rules):
        (self.folder / 'subscription-filter-settings.json').write_text(json.dumps({'rules': rules}))
        start = len(self.log.lines)
        self.process.send_signal(signal.SIGHUP)
        self.log.await_line(f'in force: {len(rules)} rule', start)

    def save(self):
        start = len(self.log.lines)
        self.process.send_signal(signal.SIGUSR1)
        self.log.await_line('Saving in-memory database', start)
        self.shop.ping()

    def crash_after_a_save(self):
        self.save()
        self.stop(signal.SIGKILL)
        self.start()

    def start_shell(self, command):
        script = re.sub('^mosquitto_', r'exec \g<0>', command).replace('-p 11883', f'-h 127.0.0.1 -p {self.port}')
        shell = subprocess.Popen(['sh', '-c', script], cwd=self.folder, env=os.environ | {'PATH': PATH})
        to_close.extend([shell.wait, shell.kill])
        return shell

    def run(self, command):
        assert self.start_shell(command).wait(PATIENCE_S) == 0

    def collect_failures(self, until):
        self.run(f'{manual.example("workers-failures").strip()} {until}')
        return saved_jobs(self.folder / 'failed.tsv')

    def publish(self, *payloads):
        self.shop.ping(b''.join(mqtt.publication('orders', payload.encode(), [], qos=1) for payload in payloads))

    def order(self, n_jobs, amount=500):
        """Publish jobs, each after two small orders: strict turns would give all to one of three workers."""
        payloads = []
        for value in [10, 20, amount] * n_jobs:
            self.n_orders += 1
            payloads.append(json.dumps({'id': self.n_orders, 'amount': value}) + '\n')
        self.publish(*map(str.strip, payloads))
        return set(payloads[2::3])

    def await_only(self, jobs):
        with self.done.changed:
            self.done.changed.wait_for(lambda: jobs <= set(self.done.lines), PATIENCE_S / 4)
            assert set(self.done.lines) == jobs


class Worker(Process):
    """`site` has a `folder`, the broker's `port`, and the Log `done` for the jobs of all workers."""

    def __init__(self, site, command, program=PROGRAM, answer='ready'):
        self.log, self.jobs = Log(), set()
        process = subprocess.Popen(
            install(program.replace('11883', str(site.port)), command, site.folder),
            cwd=site.folder,
            env=os.environ | {'NODE_PATH': str(MODULES), 'NODE_EXTRA_CA_CERTS': ''},  # certificates slow Node's start
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.watch(process, process.stderr)
        self.job_reader = site.done.follow(self.read_jobs())
        self.log.await_line(answer)

    def await_idle(self, site):
        """The program must have the lines of TELLS_IDLE."""
        start = len(site.done.lines)
        self.process.send_signal(signal.SIGUSR2)
        site.done.await_line('idle', start)

    def read_jobs(self):
        for line in self.process.stdout:
            self.jobs.add(line)
            yield line
