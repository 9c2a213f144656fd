# SPDX-License-Identifier: BSD-3-Clause
"""Follows each advice on where the plugin's lines go. Another plugin must then still guard the right one of two listeners."""

import os
import re
import subprocess

import manual
import mqtt
import pytest
from brokers import Mosquitto
from connection import Connection

PER_LISTENER = 'per_listener_settings true\n'
INCLUDE = 'include_dir conf.d\n'
GUARDED = f'listener 0 guarded\nallow_anonymous true\nplugin {os.environ["BACKEND_PLUGIN"]}\nplugin_opt_users alice\n'
OPEN = 'listener 0 open\nallow_anonymous true\n'
SETTINGS = '00-subscription-filter.conf'

# mosquitto.conf, and a file in conf.d
LAYOUTS = {
    'one file': (PER_LISTENER + GUARDED + OPEN + INCLUDE, ''),
    'one listener included': (PER_LISTENER + GUARDED + INCLUDE, OPEN),
    'both listeners included': (PER_LISTENER + INCLUDE, GUARDED + OPEN),
    'everything included': (INCLUDE, PER_LISTENER + GUARDED + OPEN),
}


def with_our_path(lines):
    return re.sub(r'/usr/\S+', os.environ['TEST_PLUGIN'], lines)


def start(folder):
    return Mosquitto(folder, (folder / 'mosquitto.conf').read_text())


def follow(folder, advice, lines):
    """Take only the steps that the advice names."""
    words = ' '.join(advice.replace('`', '').split())
    assert re.search(r"(Put these lines at|filter's lines to) the top of \S*mosquitto.conf", words), words
    if re.search('per_listener_settings(, move that line above them| must come before them)', words):
        lines = PER_LISTENER + lines
        for file in folder.rglob('*.conf'):
            file.write_text(file.read_text().replace(PER_LISTENER, ''))
    main = folder / 'mosquitto.conf'
    main.write_text(lines + main.read_text())


def readme(folder):
    follow(folder, manual.example('readme-order'), with_our_path(manual.example('readme-loading')))


def install(folder):
    follow(folder, manual.example('install-order'), with_our_path(manual.example('install-loading')))


def package(folder):
    (folder / SETTINGS).write_text(with_our_path((manual.ROOT / 'debian' / SETTINGS).read_text()))
    script = (manual.ROOT / 'debian/mosquitto-subscription-filter.postinst').read_text()
    script = 'alias dpkg-query=true dpkg=false\n' + script.replace('/etc/mosquitto', str(folder))
    said = subprocess.check_output(['sh', '-s', 'configure'], input=script, text=True)
    if link := re.search('ln -s .*', said):
        subprocess.check_call(link[0], shell=True)
    else:
        follow(folder, said, ''.join(re.findall(r'^    (\w*plugin.*\n)', said, re.MULTILINE)))


def log(folder):
    lines = with_our_path(manual.example('install-loading'))
    main = folder / 'mosquitto.conf'
    before = main.read_text()
    with Mosquitto(folder, before + lines) as broker:
        broker.stop()
    [error] = [line for line in broker.log if 'not loaded' in line]
    main.write_text(before)
    follow(folder, error, lines)


@pytest.mark.parametrize('layout', LAYOUTS)
@pytest.mark.parametrize('advice', [readme, install, package, log])
def test_a_wrong_password_still_fails(advice, layout, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / 'conf.d').mkdir()
    for name, text in zip(['mosquitto.conf', 'conf.d/site.conf'], LAYOUTS[layout]):
        (tmp_path / name).write_text(text)
    advice(tmp_path)
    with start(tmp_path) as broker:
        try:
            assert broker.has_started, broker.log
            with pytest.raises(ConnectionError, match='is refused'):
                Connection('guarded', 'wrong', 'alice', password='wrong')
            for client in Connection('guarded', 'right', 'alice', password='secret'), Connection('open', 'guest', ''):
                client.subscribe('t?x=1')
                client.ping(mqtt.publication('t', b'no', [('x', '2')]) + mqtt.publication('t', b'yes', [('x', '1')]))
                assert [message.payload for message in client.inbox] == [b'yes']
        finally:
            broker.stop()


def test_per_listener_settings_below_include_dir(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / 'conf.d').mkdir()
    (tmp_path / 'mosquitto.conf').write_text(INCLUDE + PER_LISTENER + OPEN)
    package(tmp_path)
    with start(tmp_path) as broker:
        broker.stop()
    assert broker.has_started, broker.log
