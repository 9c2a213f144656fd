# SPDX-License-Identifier: BSD-3-Clause
"""What SECURITY.md says of a broker whose seccomp filter forbids child processes, or threads too."""

import os
import platform
import signal
import sys

import pytest
from brokers import Mosquitto
from plugin_broker import PLUGIN, PluginBroker

CLONE = {'x86_64': 56, 'aarch64': 220}.get(platform.machine())
if CLONE is None:
    pytest.skip('the number of clone on this processor is unknown', allow_module_level=True)

REFUSE, KILL = 0x50001, 0x80000000  # SECCOMP_RET_ERRNO with EPERM, and SECCOMP_RET_KILL_PROCESS
CLONE_THREAD = 0x10000
LAUNCHER = '''#!{python}
import ctypes, os, resource, struct, sys
rows = [
    (0x20, 0, 0, 0),  # load the number of the system call
    (0x15, 0, 1, 435),  # clone3 gets ENOSYS, so that the C library uses clone
    (0x06, 0, 0, 0x50026),
    (0x15, 0, 3, {clone}),  # allow all others but clone
    (0x20, 0, 0, 16),  # load its flags
    (0x45, 1, 0, {flags}),  # allow it with one of these
    (0x06, 0, 0, {action}),
    (0x06, 0, 0, 0x7FFF0000),
]
code = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *row) for row in rows))
prctl = ctypes.CDLL(None).prctl
assert prctl(38, *map(ctypes.c_ulong, (1, 0, 0, 0))) == 0  # PR_SET_NO_NEW_PRIVS
assert prctl(22, ctypes.c_ulong(2), struct.pack('HP', len(rows), ctypes.addressof(code))) == 0  # PR_SET_SECCOMP
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
os.execv({broker!r}, [{broker!r}, *sys.argv[1:]])
'''


@pytest.fixture
def forbid_children(tmp_path, monkeypatch):
    """Returns a function that applies the filter to each later start."""

    def forbid(action, allowed_flags=CLONE_THREAD):
        launcher = tmp_path / 'mosquitto'
        broker = os.environ['MOSQUITTO']
        launcher.write_text(
            LAUNCHER.format(python=sys.executable, clone=CLONE, flags=allowed_flags, action=action, broker=broker)
        )
        launcher.chmod(0o755)
        monkeypatch.setenv('MOSQUITTO', str(launcher))

    return forbid


def test_filters_work_without_the_index_and_without_new_prefixes_for_saved_sessions(forbid_children):
    broker = PluginBroker(config={'indexed': ['t']})
    broker.add_client('saved', 't?.a>5', 'plain').leave()
    forbid_children(REFUSE)
    broker.restart()
    saved, new = broker.add_client('saved'), broker.add_client('new', '?.a>5/t')
    with pytest.raises(ConnectionError, match='is refused'):
        saved.subscribe('?.a>5/u')
    broker.publisher.publish('t', b'{"a":1}', b'{"a":9}')
    for client in saved, new:
        assert [message.payload for message in client.messages()] == [b'{"a":9}']
    assert 'the index is off' in broker.log()


def test_forbidden_threads_are_not_blamed_on_the_disk(forbid_children):
    forbid_children(REFUSE, allowed_flags=0)
    broker = PluginBroker()
    client = broker.add_client('c', 't?.a>5')
    broker.wait(2)
    with pytest.raises(ConnectionError, match='is refused'):
        client.subscribe('u?.a>5')
    broker.publisher.publish('t', b'{"a":1}', b'{"a":9}')
    assert [message.payload for message in client.messages()] == [b'{"a":9}']
    assert 'or allow threads in its seccomp filter' in broker.log()
    assert '(no thread can be started)' in broker.log()
    assert 'Make room' not in broker.log()


def test_a_filter_that_kills_ends_the_start(forbid_children, tmp_path):
    forbid_children(KILL)
    broker = Mosquitto(tmp_path, f'global_plugin {PLUGIN}\nlistener 0 socket\n')
    assert not broker.has_started and broker.wait() == -signal.SIGSYS
