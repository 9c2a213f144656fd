# SPDX-License-Identifier: BSD-3-Clause
"""The tabs of "Use this subscription". Their snippets run in the real programs, on a broker that restarts."""

import contextlib
import json
import os
import re
import signal
import subprocess
import time
import tomllib
from pathlib import Path
from urllib.parse import urlencode

import manual
import pytest
from broker import ANONYMOUS, CONTROL, LISTENERS, WEBSOCKETS, Client
from cases import not_installed, to_close
from page import (
    await_counts,
    browser,
    check_accessibility,
    choose_target,
    copy,
    has_value,
    open_page,
    open_snippets,
    says,
    snippet,
    start,
    texts,
    try_filter,
)
from programs import PROGRAMS, installed, works
from webdriver import END, HOME, LEFT, RIGHT, TAB

pytestmark = pytest.mark.usefixtures('console')

API = '$CONTROL/subscription-filter/v1'
CODE = ['mosquitto_sub', 'Python', 'MQTT.js']
PATIENCE_S = 120  # only a failure waits this long


def offer(topic, filter, joins=True):
    try_filter(topic, filter)
    browser.wait(f'offered?.topic == {topic!r} && offered.filter == {filter!r}')
    if joins and topic.startswith('$share/'):
        browser.run('input("joins").checked = true; showSnippets(offered)')


class Program:
    def __init__(self, command):
        self.process = subprocess.Popen(
            ['timeout', str(PATIENCE_S), *command],
            env=PROGRAMS | {'MQTT_PASSWORD': 'wrong'},
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        to_close.append(self.kill)

    def signal(self, number):
        os.killpg(self.process.pid, number)

    def kill(self):
        if self.process.returncode is None:
            self.signal(signal.SIGKILL)
            self.process.communicate()

    def prints(self, pattern):
        assert any(re.search(pattern, line) for line in self.process.stdout), self.process.args


@contextlib.contextmanager
def paused(programs):
    for program in programs:
        program.signal(signal.SIGSTOP)
    yield
    for program in programs:
        program.signal(signal.SIGCONT)


def await_filters(broker, number, word=''):
    client = Client(broker)
    client.subscribe(API + '/response')
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        client.publish([(API, '{"commands":[{"command":"listFilters"}]}')])
        for _, text in client.received():
            if json.loads(text)['responses'][0]['data']['totalCount'] == number and word in text:
                return
        time.sleep(0.05)  # another client's SUBSCRIBE causes no event
    pytest.fail('not all programs have subscribed')


@pytest.mark.parametrize(
    'group, filter',
    [('', 'becomes&.leak=true'), ('', 'silent:1s'), ('$share/workers/', '.leak=true')],
    ids=['alarm', 'watchdog', 'worker'],
)
def test_restarts_lose_nothing(group, filter):
    def publish(device):
        client = Client(broker)
        client.publish([(f'{i}/{device}', '{"leak":true}') for i in range(len(commands))], qos=1)
        client.wait(2)

    plugin = 'persistence_location {folder}/\nglobal_plugin {plugin}\nplugin_opt_state_file {folder}/state\n'
    broker = start(text=ANONYMOUS + WEBSOCKETS + LISTENERS + manual.recommended_lines() + plugin + CONTROL)
    open_page(broker.address)
    commands = []
    for i, (name, interpreter) in enumerate(installed()):
        offer(f'{group}{i}/+', filter)
        commands.append([*interpreter, snippet(name)])
    browser.leave()
    programs = [Program(command) for command in commands]
    await_filters(broker, len(programs))

    with paused(programs):
        broker.stop()
        broker.start()
        publish('cellar')
    for program in programs:
        program.prints('/cellar {"leak":true}')
        program.kill()

    publish('bath')
    programs = [Program(command) for command in commands]
    for program in programs:
        program.prints('/bath {"leak":true}')

    # The sessions are still there, but only a new SUBSCRIBE brings their filters back.
    with paused(programs):
        broker.stop()
        Path(broker.folder, 'state').unlink()
        broker.start()
    await_filters(broker, len(programs))


@pytest.mark.parametrize(
    'setting, complaint',
    [
        ('plugin_opt_delivery_options stateless', 'The filter was refused|requests were denied'),
        ('password_file {folder}/nobody', '(login was refused|Connection (refused|error)): Not authorized'),
    ],
    ids=['filter', 'login'],
)
def test_refusal_is_printed(setting, complaint):
    broker = start(files=[('nobody', '')])
    open_page(broker.address + '#topic=t&filter=changed')
    open_snippets()
    browser.type('#snippet-user', 'stranger')
    says('#uses', 'MQTT_PASSWORD')
    commands = [[*interpreter, snippet(name)] for name, interpreter in installed()]
    browser.leave()
    broker.stop()
    broker.text = broker.text.replace(ANONYMOUS, '' if 'password' in setting else ANONYMOUS) + setting + '\n'
    broker.start()
    for command in commands:
        Program(command).prints(complaint)


def test_each_program_prints_the_messages_that_the_console_has_marked():
    pythons = [interpreter for name, interpreter in installed() if name == 'Python']
    if not any(works(*python, 'import paho.mqtt.enums') for python in pythons):
        not_installed.add('Paho 2')
    broker = start()
    open_page(broker.address)
    offer('küche/#', r"""changed:.t&by:1&sql:.note <> 'a "b" \ #1 + $x'""")
    await_counts()
    programs = [Program([*interpreter, snippet(name)]) for name, interpreter in installed()]
    await_filters(broker, len(programs))
    readings = [(20, 'ü'), (20.5, ''), (25, 'a "b" \\ #1 + $x'), (21, '°C'), (21, ''), (30, 'last')]
    Client(broker).publish(
        [('küche/1', json.dumps({'t': t, 'note': note}, ensure_ascii=False)) for t, note in readings]
    )
    browser.wait(f'replay.live.all == {len(readings)}')
    marked = browser.run('return [...replay.delivered.values()].map(({topic, payload}) => `${topic} ${payload}\\n`)')
    assert len(marked) == 3
    for program in programs:
        printed = (line for line in program.process.stdout if line.startswith('küche'))
        assert [next(printed) for _ in marked] == marked, program.process.args


def test_each_program_tells_the_start_of_an_alarm_from_its_end():
    broker = start()
    open_page(broker.address)
    programs = []
    for i, (name, interpreter) in enumerate(installed()):
        offer(f'{i}/cellar', 'becomes&resolve&.leak=true')  # each subscription gets its own client ID
        programs.append(Program([*interpreter, snippet(name)]))
    await_filters(broker, len(programs))
    sensors = Client(broker)
    sensors.publish(
        [(f'{i}/cellar', json.dumps({'leak': leak})) for i in range(len(programs)) for leak in (True, False)]
    )
    sensors.wait(1)
    for program in programs:
        printed = (line for line in program.process.stdout if 'cellar {' in line)
        begun, ended = next(printed), next(printed)
        assert 'firing' in begun and 'resolved' in ended and 'recovered' in ended, (begun, ended)
        assert re.search(r'\b[0-9a-f]{16}\b', begun)[0] in ended
    open_snippets()
    for target, advice in (
        ('Node-RED', 'MQTT V5, and read'),
        ('Telegraf', 'Remove resolve'),
        ('Home Assistant', 'Remove resolve'),
    ):
        choose_target(target)
        says('#uses', advice)


def test_after_a_refused_login_a_program_goes_on_or_fails():
    broker = start()
    open_page(broker.address)
    offer('t', '.v>1')
    commands = [[*interpreter, snippet(name)] for name, interpreter in installed()]
    browser.leave()
    broker.stop()
    text, broker.text = broker.text, broker.text.replace(ANONYMOUS, '')
    broker.start()
    programs = [Program(command) for command in commands]
    for program in programs:
        program.prints('Not authorized')
    broker.stop()
    broker.text = text
    broker.start()
    for (name, _), program in zip(installed(), programs):
        if name == 'MQTT.js':
            await_filters(broker, 1)
        else:
            assert program.process.wait() != 0, name


def names_in_all_tabs():
    names = [re.search(r'(-i |client_?[iI]d\W+)([\w-]+)', snippet(target))[2] for target in (*CODE, 'Telegraf')]
    session = {'qos': 1, 'persistent_session': True, 'client_id': names[-1]}
    assert tomllib.loads(snippet('Telegraf')).items() > session.items()
    choose_target('Node-RED')
    says('#uses', 'give the node QoS 1 and its own broker node')
    return names + re.findall(r'Client ID is ([\w-]+)', browser.text('#uses'))


def test_each_alarm_has_its_own_name():
    open_page(start().address)
    open_snippets()
    names = []
    for filter in 'becomes&.v>1', 'becomes&.v>2':
        offer('t', filter)
        names += names_in_all_tabs()
    assert len(set(names)) == len(names)
    assert 'Leave the group' not in browser.text('#target') and 'second worker' not in browser.text('#target')
    offer('t', '.v>1')
    assert ' -c ' not in snippet('mosquitto_sub'), 'a plain filter leaves no session behind'


def test_a_group_keeps_one_name():
    def name_for(topic, filter):
        offer(topic, filter)
        names = names_in_all_tabs()
        assert names == 5 * names[:1]
        return names[0]

    address = start().address + '#topic=t&filter=.v>0'
    open_page(address)
    open_snippets()
    first = name_for('$share/g/t', '.v>1')
    has_value('#worker-name', first)
    assert name_for('$share/g/t', '.v>2') == first
    browser.type('#worker-name', 'second')
    assert name_for('$share/g/t', '.v>3') == 'second'
    assert len({first, 'second', name_for('$share/h/t', '.v>3'), name_for('$share/g/u', '.v>3')}) == 4
    assert name_for('$share/g/t', '.v>3') == 'second'
    browser.type('#worker-name', ' ')
    assert name_for('$share/g/t', '.v>4') == first
    check_accessibility()

    open_page(address)
    open_snippets()
    assert name_for('$share/g/t', '.v>1') == first, 'after a reload'
    browser.run('localStorage.clear()')
    open_page(address)
    open_snippets()
    assert name_for('$share/g/t', '.v>1') != first, 'in another browser'


def publish_jobs(broker, jobs):
    Client(broker).publish([('orders', f'{{"amount":500,"job":"{job}"}}') for job in jobs], qos=1)


def jobs_in(text):
    return re.findall('"job":"(.)"', str(text))


def test_trials_cost_no_jobs():
    broker = start()
    worker = Client(broker)
    worker.subscribe('$share/workers/orders?.amount>100')
    open_page(broker.address)
    offer('$share/other/orders', '.amount>100')
    offer('$share/workers/orders', '.amount>100', joins=False)
    programs = [Program([*interpreter, snippet(name)]) for name, interpreter in installed()]
    await_filters(broker, 1 + len(programs))
    publish_jobs(broker, 'abcd')
    assert jobs_in(worker.received()) == list('abcd')
    for program in programs:
        program.prints('"job":"d"')
        program.kill()
    await_filters(broker, 1)


def test_a_worker_that_is_tried_again_stays_one_member():
    broker = start()
    open_page(broker.address + '#topic=$share/workers/orders&filter=.amount>0')
    open_snippets()
    browser.click('#joins')
    says('#uses', 'Add the real work')
    browser.type('#worker-name', """Zoë's "trial" \\ $1""")
    for i, (name, interpreter) in enumerate(installed()):
        offer('$share/workers/orders', f'.amount>{100 - i}')
        program = Program([*interpreter, snippet(name)])
        await_filters(broker, 1, f'.amount>{100 - i}')
        publish_jobs(broker, 'ab')
        program.prints('"job":"a"')
        program.prints('"job":"b"')
        program.kill()


@pytest.mark.parametrize('target', ['Subscription', 'Node-RED', 'Telegraf'])
def test_leaving_the_group_loses_no_job(target):
    broker = start()
    open_page(broker.address)
    offer('$share/workers/orders', '.amount>100')
    choose_target('Python')
    text = tomllib.loads(snippet(target))['topics'][0] if target == 'Telegraf' else snippet(target)
    broker.subscribe(browser.run('return input("worker-name").value'), text)
    worker = Client(broker)
    worker.subscribe(text)
    publish_jobs(broker, 'abcd')
    Program(['sh', '-c', f'cd {broker.folder}; ' + texts('[data-name="Leave the group"] pre')[0]])
    await_filters(broker, 1)
    publish_jobs(broker, 'efgh')
    saved = Program(['tail', '-f', f'{broker.folder}/unfinished-jobs.txt'])
    unfinished = sorted(set('abcdefgh') - set(jobs_in(worker.received())))
    assert len(unfinished) == 2
    for job in unfinished:
        saved.prints(f'"job":"{job}"')


def test_says_what_a_target_cannot_do():
    open_page(start().address)
    open_snippets()
    for target, topic, filter, text in (
        ('Python', '$share/g/t', '', 'A restart of the broker ends this group'),
        ('Python', '$share/g/t', 'silent:1h', 'A crash can lose the alarms of a share group'),
        ('Home Assistant', '$share/g/t', '.v>1', 'cannot have a default filter'),
        ('Home Assistant', 't', '', 'nothing to set up'),
        ('Node-RED', 'what?', '.v>1', 'would not recognize these topics'),
        ('Node-RED', 't', '.id=a{2}', 'Write { as %7B'),
        ('Telegraf', 'what?', '.v>1', 'would not recognize these topics'),
    ):
        offer(topic, filter)
        choose_target(target)
        says('#uses', text)


def test_trigger_warns_of_a_template():
    open_page(start().address)
    open_snippets()
    choose_target('Trigger or entity')
    for topic, filter, is_template in (
        ('t', "sql:$payload LIKE '{%'", True),
        ('t', '.id={{', True),
        ('t', '.id={+', True),  # the + is written as %2B
        ('t/{{', '.v>1', True),
        ('t', '.id=%7B%7B', False),
        ('t', '.id={a}', False),
    ):
        offer(topic, filter)
        assert ('as a template' in browser.text('[data-name="Trigger or entity"]')) == is_template, (topic, filter)


def test_programs_with_the_filter_first():
    broker = start()
    open_page(broker.address + '#topic=a/%23&filter=.unit=m/s&first=true')
    says('#result', '?.unit=m%2Fs/a/#')
    assert json.loads(snippet('Trigger or entity')) == '?.unit=m%2Fs/a/#'
    programs = [Program([*interpreter, snippet(name)]) for name, interpreter in installed()]
    await_filters(broker, len(programs))
    Client(broker).publish([('a/b', '{"unit":"m/s"}')])
    for program in programs:
        program.prints(re.escape('?.unit=m%2Fs/a/b {"unit":"m/s"}'))


@pytest.mark.parametrize('mistake', ['.id=12,56,78&.unit=km/h', '.id === 56 and .unit === "km/h"'])
def test_a_proposal_for_a_prefix_can_be_pasted_into_the_filter_field(mistake):
    broker = start()
    client = Client(broker)
    message = ('t', '{"id":56,"unit":"km/h"}')
    client.publish([message], retain=True)
    open_page(broker.address + '#' + urlencode({'topic': 't', 'filter': mistake, 'first': 'true'}))
    says('#summary', '; write ')
    [proposal] = re.findall("; write (sql:.*?')(?: ·|$)", browser.text('#summary'))
    open_page(broker.address + '#' + urlencode({'topic': 't', 'filter': proposal, 'first': 'true'}))
    says('#result', "'km%2Fh'/t")
    client.subscribe(json.loads(snippet('Trigger or entity')))
    client.publish([message])
    assert client.received()


def test_rows_that_need_the_prefix_say_where_it_is_refused():
    open_page(start().address)
    open_snippets()
    for filter, links in ('.v>1', ['refuse this spelling']), ('', []):
        offer('t', filter)
        choose_target('Node-RED')
        assert texts('[data-name="Node-RED"] a[href$="#client-libraries.md#where-a-prefix-is-refused"]') == links


def test_only_a_copy_with_the_filter_last_is_replaced():
    open_page(start().address)
    open_snippets()
    offer('t', '.v>1')
    copy('Node-RED')
    offer('t', '.v>2')
    assert browser.text('#replaces') == ''
    copy('Python')
    offer('t', '.v>3')
    says('#replaces', 'would replace t?.v>2, which you copied before. To have both, choose "Filter as topic prefix".')
    browser.click('#prefix')
    says('#result', '?.v>3/t')
    assert browser.text('#replaces') == ''


def test_no_prefix_is_offered_if_the_broker_allows_only_conditions():
    open_page(start(plugin_options=CONTROL + 'plugin_opt_delivery_options none\n').address)
    open_snippets()
    offer('t', '.v>1')
    for target, row in ('Node-RED', 'Node-RED'), ('Home Assistant', 'Trigger or entity'):
        choose_target(target)
        says(f'[data-name="{row}"]', '(plugin_opt_delivery_options none); ask the operator for the value stateless')
        assert texts(f'[data-name="{row}"] pre') == []
    assert '"$share/?.v>1/t"' in snippet('Telegraf')
    copy('Python')
    offer('t', '.v>2')
    says('#replaces', 'which you copied before. Use a second connection.')
    offer('t', '')
    assert snippet('Node-RED') == 't'


@pytest.mark.parametrize('topic, row', [('$share/g/orders/+', 'Python'), ('$SYS/#', 'Node-RED')])
def test_two_filters_on_a_dollar_topic_need_two_connections(topic, row):
    open_page(start().address)
    open_snippets()
    offer(topic, '.v>1')
    earlier = snippet('Subscription' if row == 'Python' else row)
    copy(row)
    assert browser.text('#replaces') == ''
    offer(topic, '.v>2')
    warning = f'One connection cannot have both this and {earlier}, which you copied before. Use a second connection.'
    assert browser.text('#replaces') == warning
    browser.click('#prefix')
    says('#result', '?.v>2/')
    assert browser.text('#replaces') == warning
    copy('Python')
    offer(topic, '.v>3')
    says('#replaces', '?.v>2/')


def test_one_target_at_a_time():
    address = start().address + '#topic=orders&filter=.amount>100'
    browser.command('Storage.clearDataForOrigin', origin=address.split('/#')[0], storageTypes='local_storage')
    open_page(address)
    assert texts('#targets [aria-selected=true]') == ['mosquitto_sub']
    open_snippets()
    owners = {
        'User name, if': CODE,
        'global message handler': ['Python', 'MQTT.js'],
        'Home Assistant': ['Home Assistant'],
        "Home Assistant's user name": ['Home Assistant'],
        'smoke': ['Home Assistant'],
        'mqtt in': ['Node-RED'],
        'mqtt_consumer': ['Telegraf'],
    }
    for keys, target in (
        (TAB * 2, 'mosquitto_sub'),
        (LEFT, 'Home Assistant'),
        (RIGHT * 2, 'Python'),
        (END + LEFT, 'Telegraf'),
        (LEFT, 'Node-RED'),
        (HOME + RIGHT * 2, 'MQTT.js'),
    ):
        browser.press(keys)
        assert texts('#targets :focus[aria-selected=true]') == [target]
        shown = browser.text('#target')
        assert [text for text in owners if text in shown] == [text for text in owners if target in owners[text]]
    browser.press(TAB)
    browser.find('#snippet-user:focus')
    choose_target('Home Assistant')
    check_accessibility()
    open_page(address)
    assert texts('#targets [aria-selected=true]') == ['Home Assistant']
