# SPDX-License-Identifier: BSD-3-Clause
"""The programs that run the snippets of the web console."""

import functools
import os
import shutil
import subprocess

from cases import not_installed

SOURCE = os.environ['TEST_SOURCE_DIR']
PROGRAMS = {
    'PATH': os.environ['MOSQUITTO_BIN'] + ':' + os.environ['PATH'],
    'NODE_PATH': os.path.join(SOURCE, '.deps/mqttjs/node_modules'),
}
INTERPRETERS = [
    ('mosquitto_sub', ['sh', '-c'], 'true'),
    ('MQTT.js', ['node', '-e'], 'require("mqtt")'),
    ('Python', ['python3', '-uc'], 'import paho.mqtt.client'),
    ('Python', ['/usr/bin/python3', '-uc'], 'import paho.mqtt.client'),  # Debian's, which has Debian's library
    ('Python', [f'{SOURCE}/.deps/paho/bin/python', '-uc'], 'import paho.mqtt.client'),  # Paho 2
]


@functools.cache
def works(*command):
    return shutil.which(command[0]) and subprocess.run(command, stderr=subprocess.DEVNULL, env=PROGRAMS).returncode == 0


def installed():
    """The names of snippets, with the interpreters that can run them. The case is skipped if a snippet has none."""
    found = [(name, interpreter) for name, interpreter, library in INTERPRETERS if works(*interpreter, library)]
    not_installed.update(name for name, _, _ in INTERPRETERS if name not in dict(found))
    return found
