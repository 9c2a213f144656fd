# SPDX-License-Identifier: BSD-3-Clause
"""The bridge of examples/prometheus between a real broker and Debian's Alertmanager. All servers listen on loopback."""

import http.server
import itertools
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import threading
import time
import urllib.request
from pathlib import Path

import manual
import mqtt
import pytest
import sparkplug_wire
import stage
from cases import skip_without
from paho_python import PYTHON

os.environ['PATH'] = f'{stage.ROOT}/.deps/prometheus/usr/bin:' + os.environ['PATH']
os.environ['no_proxy'] = '127.0.0.1'
skip_without('prometheus-alertmanager')

TEMPLATES = b'/usr/share/prometheus/alertmanager'
WARM, COLD = '{"t":-5}', '{"t":-18}'
JSON = {'Content-Type': 'application/json'}
SITE_WATCHDOG = 'becomes:5m&resolve&.t>-10', 'silent:5m&resolve&per:$topic[0]'  # an edit of the manual's command


def serve(handle):
    """A web server on loopback. Returns its address."""

    class Handler(http.server.BaseHTTPRequestHandler):
        do_GET = do_POST = handle

    server = http.server.HTTPServer(('127.0.0.1', 0), Handler)
    threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
    stage.to_close.extend([server.server_close, server.shutdown])
    return f'http://127.0.0.1:{server.server_port}'


class Alertmanager(stage.Process):
    """It notifies without delay. `pages` has a line for each alert that it sends to a person."""

    def __init__(self, group_interval='50ms'):
        self.folder, self.port, self.log, self.pages = stage.new_folder(), stage.new_port(), stage.Log(), stage.Log()
        self.url = f'http://127.0.0.1:{self.port}'
        webhook = {'url': serve(lambda request: self.take_page(request))}
        route = {'receiver': 'person', 'group_by': ['...'], 'group_wait': '0s', 'group_interval': group_interval}
        receivers = [{'name': 'person', 'webhook_configs': [webhook]}]
        settings = {'global': {'resolve_timeout': '1h'}, 'route': route, 'receivers': receivers}
        (self.folder / 'alertmanager.yml').write_text(json.dumps(settings))
        # Debian's build has the path of its templates compiled in. In this copy, it is relative to the unpacked package.
        original = Path(shutil.which('prometheus-alertmanager')).resolve()
        self.root, self.program = original.parents[2], self.folder / 'alertmanager'
        self.program.write_bytes(original.read_bytes().replace(TEMPLATES, TEMPLATES.replace(b'/usr/', b'usr//')))
        self.program.chmod(0o700)
        self.start()

    def take_page(self, request):
        for alert in json.loads(request.rfile.read(int(request.headers['Content-Length'])))['alerts']:
            reason = alert['annotations'].get('reason', '')
            self.pages.add(f'{alert["status"]} {alert["labels"]["topic"]} {reason} since {alert["startsAt"]}')
        request.send_response_only(200)
        request.end_headers()

    def start(self):
        start = len(self.log.lines)
        flags = [f'--config.file={self.folder}/alertmanager.yml', f'--storage.path={self.folder}']
        flags += [f'--web.listen-address=127.0.0.1:{self.port}', '--cluster.listen-address=']
        process = subprocess.Popen([self.program, *flags], cwd=self.root, stderr=subprocess.PIPE, text=True)
        self.watch(process, process.stderr)
        self.log.await_line('Listening on', start)

    def post(self, path, value):
        request = urllib.request.Request(self.url + path, json.dumps(value).encode(), JSON)
        urllib.request.urlopen(request).close()

    def await_open(self, *topics):
        """Wait until it has exactly one alert for each topic, and return the alerts in that order."""
        deadline = time.monotonic() + stage.PATIENCE_S
        while True:
            with urllib.request.urlopen(f'{self.url}/api/v2/alerts') as response:
                alerts = sorted(json.load(response), key=lambda alert: alert['labels']['topic'])
            found = tuple(alert['labels']['topic'] for alert in alerts)
            if found == topics:
                return alerts
            assert time.monotonic() < deadline, found
            time.sleep(0.02)  # Alertmanager has no event for this


class Proxy:
    """Gives each request to the next Alertmanager, or refuses it. `posts` has the alerts that it has passed on."""

    def __init__(self, *alertmanagers, methods=('GET', 'POST')):
        self.turns, self.methods, self.posts = itertools.cycle(alertmanagers), methods, stage.Log()
        self.url = serve(lambda request: self.handle(request))

    def handle(self, request):
        body = request.rfile.read(int(request.headers.get('Content-Length', 0)))
        status, answer = 503, b''
        if request.command in self.methods:
            url = next(self.turns).url + request.path
            with urllib.request.urlopen(urllib.request.Request(url, body or None, JSON)) as response:
                status, answer = response.status, response.read()
            for alert in json.loads(body or '[]'):
                self.posts.add(f'{alert["annotations"]["state"]} {alert["labels"]["topic"]}')
        request.send_response_only(status)
        request.end_headers()
        request.wfile.write(answer)


class Bridge(stage.Process):
    """The manual's command, with the test's addresses."""

    def __init__(self, broker, url, *flags, edit=('', ''), repeat_ends_s=300):
        self.log = stage.Log()
        words = shlex.split(manual.example('alertmanager-bridge').replace('\\\n', '').replace(*edit))
        program, *arguments = words[words.index('/opt/bridge/bin/python') + 1 :]
        copy = stage.new_folder() / 'bridge'
        source = (stage.ROOT / 'examples/prometheus' / Path(program).name).read_text()
        source = source.replace('REPEAT_ENDS_S = 300', f'REPEAT_ENDS_S = {repeat_ends_s}')
        copy.write_text(source.replace('RETRY_PAUSE_S = 2', 'RETRY_PAUSE_S = 0.1'))
        self.command = [PYTHON, copy, *arguments, '--port', str(broker.port), '--alertmanager', url, *flags]
        self.start()

    def start(self):
        variables = {'MQTT_PASSWORD': 'bridge #password%'}
        output = {'stdout': subprocess.PIPE, 'stderr': subprocess.STDOUT}
        process = subprocess.Popen(self.command, env=variables, text=True, **output)
        self.watch(process, process.stdout)


class Broker(stage.Broker):
    def __init__(self, lines=''):
        plugin = f'global_plugin {os.environ["TEST_PLUGIN"]}\n{lines}'
        super().__init__(plugin + manual.recommended_lines(), 'bridge', 'user bridge\ntopic read #\n')
        self.start()

    def warm_up(self, *freezers, payload=WARM, **options):
        for freezer in freezers:
            self.publish(payload, topic=f'freezer/{freezer}', qos=0, **options)
        self.wait(300)

    def cool_down(self, freezer):
        self.publish(COLD, topic=f'freezer/{freezer}', qos=0)


def start(*flags, lines='', **options):
    broker, alertmanager = Broker(lines), Alertmanager()
    bridge = Bridge(broker, alertmanager.url, *flags, **options)
    broker.log.await_line('Sending SUBACK to alertmanager-')
    return broker, bridge, alertmanager


def test_a_person_hears_of_the_start_and_the_end():
    broker, _, alertmanager = start()
    broker.warm_up(1, 2, properties=[('note', '\ufeffa byte order mark')])
    first, second = alertmanager.await_open('freezer/1', 'freezer/2')
    assert (first['labels']['alertname'], first['annotations']['payload']) == ('FreezerWarm', WARM)
    assert first['labels']['alarm_id'] != second['labels']['alarm_id']
    assert int(first['endsAt'][:4]) > time.gmtime().tm_year + 1, 'an outage of the bridge would close it'
    alertmanager.pages.await_line('firing freezer/1')
    broker.cool_down(1)
    alertmanager.pages.await_line('resolved freezer/1 recovered')
    alertmanager.await_open('freezer/2')


def test_a_restarted_alertmanager_gets_the_open_incidents_back():
    """Nothing is posted during the outage, so only the repeated SUBSCRIBE can bring them."""
    broker, bridge, alertmanager = start('--interval', '0.2')
    broker.warm_up(1, 2)
    before = alertmanager.await_open('freezer/1', 'freezer/2')
    n_subscriptions = len(broker.log.having('Sending SUBACK'))
    bridge.process.send_signal(signal.SIGSTOP)
    alertmanager.stop(signal.SIGKILL)
    alertmanager.start()
    alertmanager.await_open()
    bridge.process.send_signal(signal.SIGCONT)
    after = alertmanager.await_open('freezer/1', 'freezer/2')
    assert [alert['labels'] for alert in after] == [alert['labels'] for alert in before]
    broker.log.await_line('Sending SUBACK', times=n_subscriptions + 1)


def test_what_happens_while_alertmanager_is_down_arrives_later():
    broker, bridge, alertmanager = start()
    broker.warm_up(1, 2)
    alertmanager.pages.await_line('firing', times=2)
    alertmanager.stop()
    broker.cool_down(1)
    broker.warm_up(3)
    bridge.log.await_line('trying again', times=2)
    alertmanager.start()
    alertmanager.await_open('freezer/2', 'freezer/3')
    alertmanager.pages.await_line('firing freezer/3')


def test_a_crash_and_a_new_threshold_keep_the_alert():
    broker, bridge, alertmanager = start()
    broker.save()
    broker.warm_up(1)
    broker.warm_up(2, payload='{"t":-9}')
    hottest, _ = alertmanager.await_open('freezer/1', 'freezer/2')
    bridge.stop(signal.SIGKILL)
    Bridge(broker, alertmanager.url, edit=('>-10', '>-8'))
    alertmanager.await_open('freezer/1')
    broker.stop(signal.SIGKILL)
    broker.start()
    broker.warm_up(1, 3)
    assert alertmanager.await_open('freezer/1', 'freezer/3')[0]['labels'] == hottest['labels']
    broker.cool_down(1)
    alertmanager.await_open('freezer/3')


def test_a_forgotten_alarm_stays_open():
    broker, _, alertmanager = start(lines='plugin_opt_max_waiting_bytes 100000\n', edit=(':5m', '&per:.id'))
    for sensor in range(40):
        broker.publish(json.dumps({'id': sensor, 't': 0, 'padding': 'x' * 5000}), topic='freezer/1')
        broker.log.await_line('Received PUBACK from alertmanager-', times=sensor + 1)
        broker.wait(1)
    broker.publish('{"id":99,"t":0}', topic='freezer/2')
    alerts = alertmanager.await_open(*['freezer/1'] * 40, 'freezer/2')
    assert any(alert['annotations'].get('reason') == 'forgotten' for alert in alerts)


def test_a_refused_filter_ends_the_bridge():
    _, bridge, _ = start(edit=('resolve', 'resolve&every:nonsense'))
    bridge.log.await_line('the broker refuses freezer/')
    assert bridge.process.wait(stage.PATIENCE_S) == 1


def test_a_redirect_is_not_a_success():
    def redirect(request):
        request.rfile.read(int(request.headers.get('Content-Length', 0)))
        request.send_response_only(200 if request.path == '/login' else 302)
        request.send_header('Location', '/login')
        request.end_headers()

    broker = Broker()
    bridge = Bridge(broker, serve(redirect))
    broker.log.await_line('Sending SUBACK to alertmanager-')
    broker.warm_up(1)
    broker.log.await_line('Sending PUBLISH to alertmanager-')
    bridge.log.await_line('redirects', len(bridge.log.lines), times=3)
    assert broker.log.having('Received PUBACK from alertmanager-') == []


def test_a_site_watchdog_ends_on_another_topic():
    """Only Alertmanager knows the labels: the bridge is killed, and comes back after the end. The alert is silenced."""
    name = 'Site "Süd", {a|b}\\'
    broker, bridge, alertmanager = start(edit=SITE_WATCHDOG)
    bridge.stop()
    bridge.command[bridge.command.index('FreezerWarm')] = name
    bridge.command += ['--client-id', 'alertmanager-FreezerWarm']
    bridge.start()
    broker.warm_up(1)
    (alert,) = alertmanager.await_open('freezer/1')
    alertmanager.pages.await_line('firing freezer/1')
    broker.log.await_line('Received PUBACK from alertmanager-')
    matchers = [{'name': 'topic', 'value': 'freezer/1', 'isRegex': False}]
    silence = {'startsAt': alert['startsAt'], 'endsAt': alert['endsAt'], 'createdBy': 'test', 'comment': 'test'}
    alertmanager.post('/api/v2/silences', silence | {'matchers': matchers})
    bridge.stop(signal.SIGKILL)
    broker.cool_down(2)
    bridge.start()
    alertmanager.await_open()


def test_a_sparkplug_node_returns_with_a_birth(tmp_path):
    (tmp_path / 'config.json').write_text(json.dumps({'formats': sparkplug_wire.FORMATS}))
    edit = 'freezer/%2B?becomes:5m&resolve&.t>-10', 'spBv1.0/plant/%23?silent:5m&resolve'
    broker, _, alertmanager = start(lines=f'plugin_opt_config_file {tmp_path}/config.json\n', edit=edit)
    birth = mqtt.publication('spBv1.0/plant/NBIRTH/gw', sparkplug_wire.birth(['Temp']))
    broker.client.ping(birth)
    broker.client.ping(
        mqtt.publication('spBv1.0/plant/NDATA/gw', sparkplug_wire.payload([sparkplug_wire.metric(0, 21)]))
    )
    broker.wait(300)
    alertmanager.pages.await_line('firing spBv1.0/plant/NDATA/gw')
    broker.client.ping(birth)
    alertmanager.pages.await_line('resolved spBv1.0/plant/NDATA/gw recovered')
    alertmanager.await_open()


def test_a_repeat_on_another_topic_keeps_the_labels_across_a_restart_of_alertmanager():
    broker, _, alertmanager = start('--interval', '0.2', edit=(':5m', '&per:$topic[0]'))
    broker.warm_up(1)
    alertmanager.await_open('freezer/1')
    alertmanager.stop()
    broker.warm_up(2, payload='{"t":-1}')
    alertmanager.start()
    broker.log.await_line("'freezer/2'", times=3)  # the device's message, and two repeats
    alertmanager.await_open('freezer/1')


def test_an_end_closes_each_alert_with_its_id_and_keeps_the_time_of_the_start():
    broker, _, alertmanager = start()
    broker.warm_up(1, 2)
    first, _ = alertmanager.await_open('freezer/1', 'freezer/2')
    twin = {'labels': first['labels'] | {'topic': 'freezer/3'}, 'startsAt': '2020-01-02T03:04:05Z'}
    other_alarm = {'labels': first['labels'] | {'topic': 'freezer/4', 'alertname': 'Other'}}
    alertmanager.post('/api/v2/alerts', [twin, other_alarm])
    alertmanager.pages.await_line('firing freezer/3')
    broker.cool_down(1)
    alertmanager.await_open('freezer/2', 'freezer/4')
    alertmanager.pages.await_line('resolved freezer/3 recovered since 2020-01-02T03:04:05')


def test_alertmanager_restarts_before_it_has_notified_of_an_end():
    broker, alertmanager = Broker(), Alertmanager(group_interval='1h')
    Bridge(broker, alertmanager.url, '--interval', '0.2', edit=SITE_WATCHDOG)
    broker.log.await_line('Sending SUBACK to alertmanager-')
    broker.warm_up(1)
    alertmanager.pages.await_line('firing freezer/1')
    broker.cool_down(2)
    alertmanager.await_open()
    alertmanager.stop()
    assert alertmanager.pages.having('resolved') == []
    alertmanager.start()
    alertmanager.pages.await_line('resolved freezer/1 recovered')


def test_an_end_is_retried_at_a_member_after_its_repeats_are_over():
    broker, first, second = Broker(), Alertmanager(), Alertmanager()
    near, far = Proxy(first), Proxy(second)
    Bridge(broker, far.url, '--alertmanager', near.url, '--interval', '0.2', repeat_ends_s=0)
    broker.log.await_line('Sending SUBACK to alertmanager-')
    broker.warm_up(1, 2)
    for member in first, second:
        member.await_open('freezer/1', 'freezer/2')
    far.methods = ()
    broker.cool_down(1)
    first.await_open('freezer/2')
    broker.log.await_line('Sending SUBACK', len(broker.log.lines), times=3)
    near.posts.await_line('firing freezer/2', len(near.posts.lines), times=2)
    n_posts = len(near.posts.lines)
    near.posts.await_line('firing freezer/2', n_posts, times=3)
    assert near.posts.having('resolved', n_posts) == []
    second.await_open('freezer/1', 'freezer/2')
    far.methods = near.methods
    second.await_open('freezer/2')


def test_no_end_is_kept_for_a_member_that_has_missed_the_whole_incident():
    """Otherwise the bridge would grow for as long as the member is down."""
    broker, near, far = Broker(), Proxy(Alertmanager()), Proxy(Alertmanager())
    bridge = Bridge(broker, far.url, '--alertmanager', near.url, '--interval', '0.2', repeat_ends_s=0)
    broker.log.await_line('Sending SUBACK to alertmanager-')
    broker.warm_up(1)
    far.posts.await_line('firing freezer/1')
    far.methods = ()
    bridge.log.await_line('trying again')
    broker.warm_up(2, 3)
    near.posts.await_line('firing freezer/2')
    broker.cool_down(2)
    near.posts.await_line('resolved freezer/2', times=2)  # the second is its last repeat
    broker.cool_down(1)
    near.posts.await_line('resolved freezer/1')
    far.methods = near.methods
    far.posts.await_line('resolved freezer/1')
    assert far.posts.having('firing freezer/3') and not far.posts.having('freezer/2')


@pytest.mark.parametrize('fault', [signal.SIGKILL, signal.SIGSTOP], ids=['dead', 'frozen'])
def test_one_member_is_enough_for_more_alarms_than_the_window(fault):
    broker, first, second = Broker(), Alertmanager(), Alertmanager()
    first.process.send_signal(fault)
    Bridge(broker, second.url, '--alertmanager', first.url, edit=(':5m', ''))
    broker.log.await_line('Sending SUBACK to alertmanager-')
    freezers = range(100, 210)
    broker.warm_up(*freezers)
    broker.log.await_line('Received PUBACK from alertmanager-', times=len(freezers))
    second.await_open(*(f'freezer/{freezer}' for freezer in freezers))


def test_a_load_balancer_that_passes_only_posts():
    broker, pair = Broker(), [Alertmanager(), Alertmanager()]
    bridge = Bridge(broker, Proxy(*pair, methods=['POST']).url, '--interval', '0.2', edit=SITE_WATCHDOG)
    broker.log.await_line('Sending SUBACK to alertmanager-')
    broker.warm_up(1)
    for member in pair:
        member.await_open('freezer/1')
    broker.cool_down(2)
    for member in pair:
        member.await_open()
    bridge.log.await_line('Allow GET')


def test_a_returning_alertmanager_gets_the_open_alerts_before_an_end():
    """With only the end, it would report the whole group as resolved."""
    broker, proxy = Broker(), Proxy(Alertmanager())
    # Without a wait: a jump of the broker's clock can end the connection, and the next one repeats the alarms.
    bridge = Bridge(broker, proxy.url, '--interval', '3600', edit=(':5m', ''))
    broker.log.await_line('Sending SUBACK to alertmanager-')
    broker.publish(WARM, topic='freezer/1', qos=0)
    broker.log.await_line('Received PUBACK from alertmanager-')
    proxy.methods = ()
    broker.cool_down(1)
    broker.publish(WARM, topic='freezer/2', qos=0)
    broker.log.await_line('Sending PUBLISH to alertmanager-', times=3)
    bridge.log.await_line('trying again', len(bridge.log.lines), times=3)
    proxy.methods = 'GET', 'POST'
    proxy.posts.await_line('resolved')
    assert proxy.posts.lines[:2] == ['firing freezer/1', 'firing freezer/2']
    broker.log.await_line('Sending SUBACK to alertmanager-', times=2)


def test_the_manual_clears_a_stuck_alert():
    """A repeat of the alarm would open the alert again. So the filter has no wait, and the test stops the broker."""
    broker, _, alertmanager = start('--interval', '3600', edit=(':5m', ''))
    broker.publish(WARM, topic='freezer/1', qos=0)
    broker.log.await_line('Received PUBACK from alertmanager-')
    broker.stop()
    (alert,) = alertmanager.await_open('freezer/1')
    alertmanager.pages.await_line('firing freezer/1')
    command = manual.example('alertmanager-clear').replace('http://127.0.0.1:9093', alertmanager.url)
    subprocess.run(re.sub(r'alarm_id=\w+', f'alarm_id={alert["labels"]["alarm_id"]}', command), shell=True, check=True)
    alertmanager.pages.await_line('resolved freezer/1')
    alertmanager.await_open()


# ---- prefixes and edits ----

MANUAL = 'freezer/%2B?becomes:5m&resolve&.t>-10'
PREFIXED = '?becomes&resolve&.t>-10/freezer/+'


def start_with(subscription, **options):
    return start(edit=(MANUAL, subscription), **options)


def replace(bridge, broker, alertmanager, subscription, *flags):
    """Stop a bridge, and start one with another subscription."""
    bridge.stop()
    n_lines = len(broker.log.lines)
    successor = Bridge(broker, alertmanager.url, *flags, edit=(MANUAL, subscription))
    broker.log.await_line('Sending SUBACK to alertmanager-', n_lines)
    return successor


def heat(broker, freezer, payload=WARM):
    broker.publish(payload, topic=f'freezer/{freezer}', qos=0)


def test_the_label_is_the_topic_without_its_prefix():
    broker, _, alertmanager = start_with(PREFIXED)
    heat(broker, 1)
    alertmanager.await_open('freezer/1')
    broker.cool_down(1)
    alertmanager.await_open()


def test_a_topic_that_only_looks_like_a_prefix_stays_whole():
    broker, _, alertmanager = start_with('%23?becomes&resolve&.t>-10')
    broker.publish(WARM, topic='?odd/freezer/1', qos=0)
    alertmanager.await_open('?odd/freezer/1')


def test_an_alert_with_the_prefix_in_its_label_still_closes():
    """The bridge of 4.1.0 has opened such alerts."""
    broker, bridge, alertmanager = start_with(PREFIXED)
    heat(broker, 1)
    (alert,) = alertmanager.await_open('freezer/1')
    bridge.stop()
    alertmanager.stop()
    alertmanager.start()
    old_topic = PREFIXED.replace('+', '1')
    alertmanager.post('/api/v2/alerts', [{'labels': alert['labels'] | {'topic': old_topic}, 'endsAt': alert['endsAt']}])
    bridge.start()
    heat(broker, 2)
    alertmanager.await_open(old_topic, 'freezer/2')
    broker.cool_down(1)
    alertmanager.await_open('freezer/2')


def test_an_edited_prefix_keeps_the_alerts_that_still_apply():
    broker, bridge, alertmanager = start_with(PREFIXED)
    heat(broker, 1)
    heat(broker, 2, '{"t":-9}')
    hottest, _ = alertmanager.await_open('freezer/1', 'freezer/2')
    bridge = replace(bridge, broker, alertmanager, PREFIXED.replace('-10', '-8'), '--unsubscribe', PREFIXED)
    bridge.log.await_line(f'unsubscribed from {PREFIXED}')
    heat(broker, 3, '{"t":-9}')
    heat(broker, 4)
    assert alertmanager.await_open('freezer/1', 'freezer/4')[0]['labels'] == hottest['labels']
    broker.cool_down(1)
    alertmanager.await_open('freezer/4')


@pytest.mark.parametrize('old', ['freezer/%2B?becomes&resolve&.t>-10', '$share/?becomes&resolve&.t>-10/freezer/+'])
def test_an_edited_topic_ends_the_old_alarm_and_closes_no_alert(old):
    broker, bridge, alertmanager = start_with(old)
    heat(broker, 1)
    alertmanager.await_open('freezer/1')
    bridge = replace(bridge, broker, alertmanager, 'freezer/3?becomes&resolve&.t>-10', '--unsubscribe', old)
    bridge.log.await_line(f'unsubscribed from {old}')
    broker.cool_down(1)
    heat(broker, 2)
    heat(broker, 3)
    alertmanager.await_open('freezer/1', 'freezer/3')


def test_without_unsubscribe_the_old_topic_still_closes_its_alerts():
    broker, bridge, alertmanager = start_with('freezer/1?becomes&resolve&.t>-10')
    heat(broker, 1)
    alertmanager.await_open('freezer/1')
    replace(bridge, broker, alertmanager, 'freezer/%2B?becomes&resolve&.t>-10')
    heat(broker, 2)
    alertmanager.await_open('freezer/1', 'freezer/2')
    broker.cool_down(1)
    alertmanager.await_open('freezer/2')


def test_a_new_name_with_the_old_client_id_keeps_the_timers():
    broker, bridge, alertmanager = start()
    broker.warm_up(1)
    alertmanager.await_open('freezer/1')
    broker.publish(WARM, topic='freezer/2', qos=0)
    broker.wait(200)
    bridge.stop()
    flags = ['--client-id', 'alertmanager-FreezerWarm']
    Bridge(broker, alertmanager.url, *flags, edit=('FreezerWarm', 'Thawing')).log.await_line('connected')
    broker.wait(100)
    alertmanager.await_open('freezer/1', 'freezer/1', 'freezer/2')
    broker.cool_down(1)
    alerts = alertmanager.await_open('freezer/1', 'freezer/2')
    assert [alert['labels']['alertname'] for alert in alerts] == ['FreezerWarm', 'Thawing']


def test_unsubscribe_never_ends_the_subscription_in_use():
    wanted = 'freezer/%2B?becomes&resolve&.t>-10'
    broker, bridge, alertmanager = start_with(wanted)
    heat(broker, 1)
    alertmanager.await_open('freezer/1')
    same = [wanted, 'freezer/+', 'freezer/%2b?becomes&resolve&.t>0', '$share/?becomes&resolve&.t>-10/freezer/+']
    flags = [f'--unsubscribe={old}' for old in [*same, '?becomes&.t>0/freezer/+']]
    bridge = replace(bridge, broker, alertmanager, wanted, *flags)
    bridge.log.await_line('not unsubscribed from ?becomes&.t>0/freezer/+: No subscription')
    broker.cool_down(1)
    alertmanager.await_open()


def test_a_refused_edit_keeps_the_old_subscription():
    broker, bridge, alertmanager = start_with(PREFIXED)
    wrong = replace(bridge, broker, alertmanager, PREFIXED.replace('-10', 'warm'), '--unsubscribe', PREFIXED)
    assert wrong.process.wait(stage.PATIENCE_S) == 1
    heat(broker, 1)
    bridge.start()
    alertmanager.await_open('freezer/1')


@pytest.mark.parametrize('old', ['', '?.t>#/freezer', 'freezer/#/x?becomes&.t>1', 'a\tb'])
def test_a_malformed_old_subscription_is_refused(old):
    command = [PYTHON, stage.ROOT / 'examples/prometheus/alertmanager-bridge', '--unsubscribe', old, '--help']
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 2 and 'is not valid in MQTT' in result.stderr


def test_what_happens_while_the_bridge_is_down_arrives_later():
    broker, bridge, alertmanager = start_with(PREFIXED)
    heat(broker, 1)
    heat(broker, 2)
    alertmanager.await_open('freezer/1', 'freezer/2')
    bridge.stop()
    broker.cool_down(2)
    heat(broker, 3)
    bridge.start()
    alertmanager.await_open('freezer/1', 'freezer/3')


def test_the_bridge_pings_as_often_as_the_broker_asks():
    """The broker's clocks stand still, so it drops nobody. At one ping a minute, the test runs out of patience."""
    broker, _, _ = start('--interval', '3600', lines='max_keepalive 1\n')
    broker.log.await_line('Received PINGREQ from alertmanager-', times=3)
