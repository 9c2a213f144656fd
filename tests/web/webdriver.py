# SPDX-License-Identifier: BSD-3-Clause
"""A browser for tests: Chromium without a window, driven over WebDriver."""
import base64
import json
import os
import shutil
import subprocess
import tempfile
import urllib.error
import urllib.request

from brokers import reserve_port

PROGRAMS = ['chromium', 'chromedriver']
DEADLINE_S = 30  # only a failure waits for it

# Without the background services, which look for hosts on the internet, and without /dev/shm, which is small in containers.
ARGUMENTS = ['--headless', '--disable-gpu', '--disable-dev-shm-usage', '--disable-quic', '--no-first-run',
             '--disable-background-networking', '--disable-component-update', '--disable-sync', '--hide-scrollbars',
             '--host-resolver-rules=MAP *:9001 ~NOTFOUND']  # the console's default port may belong to another broker
# These save processor time: Chromium then draws no toolbar, and starts no new process for each page.
ARGUMENTS += ['--kiosk', '--disable-site-isolation-trials',
              '--disable-features=BackForwardCache,SpareRendererForSitePerProcess,RenderDocument,'
              'WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI,WebUIReloadButton']

ESCAPE = '\ue00c'
TAB, ENTER, END, HOME, LEFT, UP, RIGHT, DOWN = list('\ue004\ue007\ue010\ue011\ue012\ue013\ue014\ue015')


class Browser:
    def __init__(self):
        self.profile = tempfile.TemporaryDirectory(prefix='subfilter-browser-')
        port, lock = reserve_port()
        with lock:
            self.driver = subprocess.Popen(['chromedriver', f'--port={port}'], stdout=subprocess.PIPE, text=True)
            assert any('started successfully' in line for line in self.driver.stdout), 'chromedriver does not start'
        self.url = f'http://127.0.0.1:{port}'
        # Chromium's sandbox does not start as root.
        arguments = ARGUMENTS + ['--user-data-dir=' + self.profile.name] + ['--no-sandbox'] * (os.geteuid() == 0)
        options = {'binary': shutil.which('chromium'), 'args': arguments}
        session = self.send('POST', '/session', {'capabilities': {'alwaysMatch': {
            'acceptInsecureCerts': True,  # the self-signed one of a test's own broker
            'goog:chromeOptions': options, 'goog:loggingPrefs': {'browser': 'ALL'},
            'timeouts': {'script': DEADLINE_S * 1000}}}})
        self.url += '/session/' + session['sessionId']

    def close(self):
        self.send('DELETE', '')
        self.driver.terminate()
        self.driver.wait()
        self.driver.stdout.close()
        self.profile.cleanup()

    def send(self, method, path, body=None):
        data = None if method != 'POST' else json.dumps(body or {}).encode()
        request = urllib.request.Request(self.url + path, data, {'Content-Type': 'application/json'}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=2 * DEADLINE_S) as answer:
                return json.load(answer)['value']
        except urllib.error.HTTPError as error:
            raise AssertionError(json.load(error)['value']['message'].split('\n')[0]) from None

    def open(self, address):
        self.send('POST', '/url', {'url': 'about:blank'})  # a new fragment alone would not load the page again
        self.send('POST', '/url', {'url': address})

    def run(self, script, *arguments):
        """The value that the body of a JavaScript function returns."""
        return self.send('POST', '/execute/sync', {'script': script, 'args': arguments})

    def wait(self, condition):
        """Wait until a JavaScript expression is true, and return its value. It is looked at in each frame, because values of
        fields, sizes and scroll positions change without an event."""
        script = '''const done = arguments[0], look = () => { const value = (%s); value ? done(value) : requestAnimationFrame(look); };
            look();'''
        try:
            return self.send('POST', '/execute/async', {'script': script % condition, 'args': []})
        except AssertionError as error:
            raise AssertionError(f'{condition}: {error}; the page says: {self.text("body")[:2000]}') from None

    def find(self, selector):
        """The first element that matches, as soon as the page has one."""
        return list(self.wait(f'document.querySelector({json.dumps(selector)})').values())[0]

    def click(self, selector):
        self.send('POST', f'/element/{self.find(selector)}/click')

    def type(self, selector, text):
        """Type a text in place of the one that is there."""
        self.send('POST', f'/element/{self.find(selector)}/clear')
        self.send('POST', f'/element/{self.find(selector)}/value', {'text': text})

    def press(self, keys):
        """Press keys, wherever the focus is."""
        actions = [{'type': kind, 'value': key} for key in keys for kind in ('keyDown', 'keyUp')]
        self.send('POST', '/actions', {'actions': [{'type': 'key', 'id': 'keyboard', 'actions': actions}]})

    def paste(self, selector):
        self.click(selector)
        self.command('Input.dispatchKeyEvent', type='keyDown', commands=['paste'])

    def text(self, selector):
        """What a user can read there."""
        return self.send('GET', f'/element/{self.find(selector)}/text')

    def errors(self, but=None):
        """What the page has written to the browser's console since the last call. `but` is a source to leave out."""
        return [line['message'] for line in self.send('POST', '/se/log', {'type': 'browser'}) if line['source'] != but]

    def look(self, width, height, theme='light'):
        """Give the page this size and colour scheme."""
        self.command('Emulation.setDeviceMetricsOverride', width=width, height=height, deviceScaleFactor=1, mobile=False)
        self.command('Emulation.setEmulatedMedia', features=[{'name': 'prefers-color-scheme', 'value': theme}])

    def command(self, name, **parameters):
        return self.send('POST', '/goog/cdp/execute', {'cmd': name, 'params': parameters})

    def save_picture(self, path):
        with open(path, 'wb') as file:
            file.write(base64.b64decode(self.send('GET', '/screenshot')))
