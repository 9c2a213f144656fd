# SPDX-License-Identifier: BSD-3-Clause
"""A browser for tests: Chromium without a window, driven over WebDriver."""
import base64
import http.client
import json
import os
import shutil
import subprocess

from brokers import reserve_port

PROGRAMS = ['chromium', 'chromedriver']
DEADLINE_S = 90  # only a failure waits for it
MAX_AIMS = 5

# Without the background services, which look for hosts on the internet, and without /dev/shm, which is small in containers.
ARGUMENTS = ['--headless', '--disable-gpu', '--disable-dev-shm-usage', '--disable-quic', '--no-first-run',
             '--disable-background-networking', '--disable-component-update', '--disable-sync', '--hide-scrollbars',
             '--host-resolver-rules=MAP *:9001 ~NOTFOUND']  # the console's default port may belong to another broker
# These save processor time: Chromium then draws no toolbar, and starts no new process for each page.
ARGUMENTS += ['--kiosk', '--disable-site-isolation-trials',
              '--disable-features=BackForwardCache,SpareRendererForSitePerProcess,RenderDocument,'
              'WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI,WebUIReloadButton']
# Chromium without its user interface needs much less time still. Not every system has a package of it.
SHELL = '/usr/lib/chromium/chromium-headless-shell'
SHELL_ARGUMENTS = ['--font-render-hinting=slight']
ONE_PROCESS = ['--single-process', '--no-zygote']  # faster, but only possible without the sandbox

# ChromeDriver's own clicks and typing send large scripts each time. These make the same checks.
CLICKABLE_POINT = '''(element => {
    const point = () => {
        const box = element.getClientRects()[0] ?? new DOMRect(), x = box.x + box.width / 2, y = box.y + box.height / 2;
        return element.contains(document.elementFromPoint(x, y)) && {x, y};
    };
    return element && (point() || (element.scrollIntoView({block: 'center'}), point()));
})'''
# The page can move between aiming and clicking. Such a click reaches no other element, and `endAim` says 'moved'.
# A click is 'lost' if its element stays in place without getting it, or is replaced while it is pressed.
AIM = '''(element => {
    const point = %s(element), aiming = new AbortController();
    if (!point || element.disabled) return false;
    let outcome = 'lost';
    window.endAim = () => (aiming.abort(), outcome);
    for (const type of ['pointerdown', 'mousedown', 'click'])
        addEventListener(type, event => {
            if (!element.contains(event.target)) {
                event.preventDefault();
                event.stopPropagation();
                if (type == 'pointerdown' || element.isConnected) outcome = 'moved';
            } else if (type == 'click') {
                outcome = 'clicked';
                endAim();
            }
        }, {capture: true, signal: aiming.signal});
    return point;
})''' % CLICKABLE_POINT
FOCUS_AND_CLEAR = '''(field => {
    field?.focus();
    if (field != document.activeElement || field.readOnly) return false;
    field.value = '';
    return true;
})'''

ESCAPE = '\ue00c'
TAB, ENTER, END, HOME, LEFT, UP, RIGHT, DOWN = list('\ue004\ue007\ue010\ue011\ue012\ue013\ue014\ue015')


class Browser:
    def __init__(self):
        port, lock = reserve_port()
        with lock:
            self.driver = subprocess.Popen(['chromedriver', f'--port={port}'], stdout=subprocess.PIPE, text=True)
            assert any('started successfully' in line for line in self.driver.stdout), 'chromedriver does not start'
        self.connection = http.client.HTTPConnection('127.0.0.1', port, timeout=2 * DEADLINE_S)
        self.url = ''
        self.is_blank = True
        # Chromium's sandbox does not start as root.
        arguments = ARGUMENTS + ['--no-sandbox'] * (os.geteuid() == 0)
        name, options = 'chrome', {'binary': shutil.which('chromium'), 'args': arguments}
        if os.path.exists(SHELL):
            arguments += SHELL_ARGUMENTS + ONE_PROCESS * ('--no-sandbox' in arguments)
            name, options = 'chrome-headless-shell', {'binary': SHELL, 'args': arguments}
        session = self.send('POST', '/session', {'capabilities': {'alwaysMatch': {
            'browserName': name,
            'acceptInsecureCerts': True,  # the self-signed one of a test's own broker
            'goog:chromeOptions': options, 'goog:loggingPrefs': {'browser': 'ALL'},
            'timeouts': {'script': DEADLINE_S * 1000}}}})
        self.url += '/session/' + session['sessionId']

    def close(self):
        self.send('DELETE', '')
        self.driver.terminate()
        self.driver.wait()
        self.driver.stdout.close()
        self.connection.close()

    def send(self, method, path, body=None):
        data = None if method != 'POST' else json.dumps(body or {}).encode()
        self.connection.request(method, self.url + path, data, {'Content-Type': 'application/json'})
        answer = self.connection.getresponse()
        value = json.load(answer)['value']
        if answer.status != 200:
            raise AssertionError(value['message'].split('\n')[0])
        return value

    def leave(self):
        if not self.is_blank:
            self.send('POST', '/url', {'url': 'about:blank'})
        self.is_blank = True

    def open(self, address):
        self.leave()  # a new fragment alone would not load the page again
        self.is_blank = False
        self.send('POST', '/url', {'url': address})

    def run(self, script, *arguments):
        """The value that the body of a JavaScript function returns."""
        return self.send('POST', '/execute/sync', {'script': script, 'args': arguments})

    def wait(self, condition):
        """Wait until a JavaScript expression is true, and return its value. It is polled, because values of
        fields, sizes and scroll positions change without an event. Polling in each frame would make the browser draw."""
        script = '''const done = arguments[0], look = () => { const value = (%s); value ? done(value) : setTimeout(look, 30); };
            look();'''
        try:
            return self.send('POST', '/execute/async', {'script': script % condition, 'args': []})
        except AssertionError as error:
            raise AssertionError(f'{condition}: {error}; the page says: {self.text("body")[:2000]}') from None

    def find(self, selector):
        """The first element that matches, as soon as the page has one."""
        return list(self.wait(f'document.querySelector({json.dumps(selector)})').values())[0]

    def point_at(self, element):
        """Move the mouse to the value of a JavaScript expression, as soon as it is visible and not covered."""
        self.command('Input.dispatchMouseEvent', type='mouseMoved', **self.wait(f'{CLICKABLE_POINT}({element})'))

    def click_on(self, element):
        for _ in range(MAX_AIMS):
            point = self.wait(f'{AIM}({element})')
            self.command('Input.dispatchMouseEvent', type='mouseMoved', **point)
            for kind in ('mousePressed', 'mouseReleased'):
                self.command('Input.dispatchMouseEvent', type=kind, button='left', clickCount=1, **point)
            outcome = self.run('return window.endAim?.()')  # None: the click has opened another page
            assert outcome != 'lost', f'{element} has lost a click'
            if outcome != 'moved':
                return
        raise AssertionError(f'{element} keeps moving')

    def touch(self, selector):
        """Put a finger on an element. It cannot point first."""
        point = self.wait(f'{CLICKABLE_POINT}(document.querySelector({json.dumps(selector)}))')
        self.command('Input.dispatchTouchEvent', type='touchStart', touchPoints=[point])

    def lift_finger(self):
        self.command('Input.dispatchTouchEvent', type='touchEnd', touchPoints=[])

    def tap(self, selector):
        self.touch(selector)
        self.lift_finger()

    def click(self, selector):
        self.click_on(f'document.querySelector({json.dumps(selector)})')

    def type(self, selector, text):
        """Type a text in place of the one that is there. It comes at once, because the page would be drawn after each key."""
        self.wait(f'{FOCUS_AND_CLEAR}(document.querySelector({json.dumps(selector)}))')
        self.command('Input.insertText', text=text)

    def type_keys(self, selector, text):
        """The same, key by key."""
        self.type(selector, '')
        self.press(text)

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

    def look(self, width, height, theme='light', has_touch=False):
        """Give the page this size and colour scheme."""
        self.command('Emulation.setTouchEmulationEnabled', enabled=has_touch)
        self.command('Emulation.setDeviceMetricsOverride', width=width, height=height, deviceScaleFactor=1, mobile=False)
        self.command('Emulation.setEmulatedMedia', features=[{'name': 'prefers-color-scheme', 'value': theme}])

    def command(self, name, **parameters):
        return self.send('POST', '/goog/cdp/execute', {'cmd': name, 'params': parameters})

    def save_picture(self, path):
        with open(path, 'wb') as file:
            file.write(base64.b64decode(self.send('GET', '/screenshot')))
