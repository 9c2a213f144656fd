# SPDX-License-Identifier: BSD-3-Clause
"""A broker and a pager as examples/pager/README.md sets them up."""

import http.server
import os
import re
import shutil
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import manual
import stage
from paho_python import PYTHON

EXAMPLE = stage.ROOT / 'examples/pager'
PATH = os.environ['MOSQUITTO_BIN'] + ':/usr/bin:/bin'
PASSWORD = 'pager #password%'
PLUGIN = f'global_plugin {os.environ["TEST_PLUGIN"]}\nplugin_opt_sys_interval 1\nplugin_opt_per_topic true\n'
PLUGIN += manual.example('pager-settings')
STATES = ['OK', 'WARNING', 'CRITICAL', 'UNKNOWN']
WATCHDOG = 'freezer/%2B?silent:1h'
LEAKS = 'freezer/%23?becomes&$payload!=ok'

# The command fails while the file `down` exists, and hangs while `slow` exists. For the payload "bad", it fails until
# `mended` exists.
COMMAND = '''
[ "$ALARM_TEXT" != end ] || exit 0
echo "begin $ALARM_TOPIC as $$"
while [ -e slow ]; do sleep 0.02; done
[ ! -e down ]
[ "$ALARM_TEXT" != bad ] || [ -e mended ]
echo "page: $ALARM_KIND $ALARM_TOPIC $ALARM_TEXT${ALARM_ENDED:+ ended}${ALARM_OVERTAKEN:+ overtaken}"
'''


def together(*cases):
    """For cases that mostly wait for the broker's clock."""
    with ThreadPoolExecutor(len(cases)) as pool:
        list(pool.map(lambda case: case(), cases))


class Broker(stage.Broker):
    """It saves only when it is told to, or stops."""

    def __init__(self, lines='', plugin=PLUGIN, acl=''):
        super().__init__(
            plugin + manual.recommended_lines() + 'autosave_interval 0\n' + lines,
            'pager',
            acl + manual.example('pager-acl'),
        )
        subprocess.run(
            ['mosquitto_passwd', '-b', self.folder / 'passwords', 'check', PASSWORD],
            env={'PATH': PATH},
            check=True,
            capture_output=True,
        )
        self.start()

    def report(self, freezer, *payloads):
        self.publish(*payloads, topic=f'freezer/{freezer}', qos=0)

    def crash(self):
        self.stop(signal.SIGKILL)
        self.start()


class Pager(stage.Process):
    def __init__(self, broker, until='subscribed to pagertest', program=EXAMPLE / 'pager', **settings):
        self.program = program
        self.broker, self.folder, self.log, self.seen = broker, stage.new_folder(), stage.Log(), 0
        self.file = Path(shutil.copy(EXAMPLE / 'pager.ini', self.folder))
        usual = {'port': broker.port, 'password': PASSWORD, 'subscribe': LEAKS, 'command': COMMAND, 'retry': 0.05}
        stage.write_settings(self.file, {'pager': usual | settings})
        self.start(until)

    def start(self, until='subscribed to pagertest'):
        start = len(self.log.lines)
        process = subprocess.Popen(
            [PYTHON, self.program, self.file],
            cwd=self.folder,
            env={'PATH': PATH},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.watch(process, process.stdout)
        self.log.await_line(until, start)

    def set(self, state):
        (self.folder / state).touch()

    def clear(self, state):
        (self.folder / state).unlink()

    def pages(self, count):
        """Await this many further pages, and return all further ones that come before a marker."""
        if count:
            self.log.await_line('page: ', self.seen, count)
        marker = f'end/{next(stage.markers)}'
        self.broker.report(marker, 'end')
        self.log.await_line(f"{marker}': paged")
        lines, self.seen = self.log.having('page: ', self.seen), len(self.log.lines)
        return [line[len('page: ') : -1] for line in lines]


def start(lines='', **settings):
    broker = Broker(lines)
    return broker, Pager(broker, **settings)


def expect_result(broker, pattern, watchdogs=0, **variables):
    """Run the check. It waits for figures and for its test alarm, so it needs real time."""
    broker.clocks.start()
    login = (EXAMPLE / 'check.conf').read_text().replace('1883', str(broker.port)).replace('PASSWORD', PASSWORD)
    for name in 'mosquitto_sub', 'mosquitto_rr':
        broker.write(name, login)
    usual = {'PATH': PATH, 'XDG_CONFIG_HOME': broker.folder, 'MIN_UPTIME': '0', 'WAIT': str(stage.PATIENCE_S)}
    result = subprocess.run([EXAMPLE / 'check', str(watchdogs)], env=usual | variables, capture_output=True, text=True)
    assert re.fullmatch(f'{pattern}.*\n', result.stdout), result
    stage.expect((STATES[result.returncode], result.stderr), (pattern.split(':')[0], ''))


def serve_pages(script):
    """Enter a web service on loopback in a copy of `page`. The service has a `log`, and answers with its `status`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            service.log.add(f'{self.path} {self.rfile.read(int(self.headers["Content-Length"])).decode()}')
            self.send_response_only(service.status)
            self.end_headers()

    service = http.server.HTTPServer(('127.0.0.1', 0), Handler)
    service.log, service.status = stage.Log(), 200
    threading.Thread(target=service.serve_forever, daemon=True).start()
    stage.to_close.extend([service.server_close, service.shutdown])
    script.write_text(re.sub("(loud|quiet)=''", rf'\1=http://127.0.0.1:{service.server_port}/\1', script.read_text()))
    return service
