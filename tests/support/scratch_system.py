# SPDX-License-Identifier: BSD-3-Clause
"""Runs installation steps in namespaces without a network, where they change only scratch copies of folders.

pip gets a wheel that is made from our Paho. sudo and systemctl are stand-ins.
"""

import ctypes
import fcntl
import os
import socket
import struct
import subprocess
import tempfile
import zipfile
from pathlib import Path

import pytest
from cases import to_close
from paho_python import PYTHON

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
SIOCSIFFLAGS, IFF_UP = 0x8914, 1


def enter_namespaces() -> None:
    """The process stays in them, so all later cases of the file run there too."""
    if os.getuid() != 0 or ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        pytest.skip('it needs root, and the right to make namespaces')
    # Otherwise our mounts would also appear outside.
    if subprocess.run(['mount', '--make-rprivate', '/']).returncode != 0:
        pytest.skip('it needs the right to mount')


def mount(kind: str, path: object, *options: str) -> None:
    subprocess.run(['mount', '-t', kind, *options, 'scratch', str(path)], check=True)
    to_close.append(lambda: subprocess.run(['umount', '--lazy', str(path)]))


def make_scratch_system(folder: Path) -> None:
    enter_namespaces()
    mount('tmpfs', folder)
    for path in '/etc', '/opt', '/var/log':
        changes, work = tempfile.mkdtemp(dir=folder), tempfile.mkdtemp(dir=folder)
        os.chmod(changes, 0o755)
        mount('overlay', path, '-o', f'lowerdir={path},upperdir={changes},workdir={work}')
    for name in 'mosquitto/conf.d', 'systemd/system':
        Path('/etc', name).mkdir(parents=True, exist_ok=True)
    with socket.socket() as control:
        fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack('16sH22x', b'lo', IFF_UP))


def make_wheel(folder: Path) -> None:
    paho = Path(
        subprocess.check_output([PYTHON, '-c', 'import paho.mqtt; print(paho.mqtt.__path__[0])'], text=True).strip()
    ).parent
    # pip would prefer the newer version. It is empty, so a command that admits an untested Paho installs one that fails.
    for version, files in {'2.1.0': paho.rglob('*.py'), '2.2.0': []}.items():
        with zipfile.ZipFile(folder / f'paho_mqtt-{version}-py3-none-any.whl', 'w') as wheel:
            for file in files:
                wheel.write(file, file.relative_to(paho.parent))
            for name, text in {
                'METADATA': f'Metadata-Version: 2.1\nName: paho-mqtt\nVersion: {version}\n',
                'RECORD': '',
                'WHEEL': 'Wheel-Version: 1.0\nRoot-Is-Purelib: true\n',
            }.items():
                wheel.writestr(f'paho_mqtt-{version}.dist-info/{name}', text)


def run_steps(commands: str, example: Path, folder: Path) -> str:
    environment = {
        'PATH': '/usr/sbin:/usr/bin:/sbin:/bin',
        'HOME': str(folder),
        'PIP_NO_INDEX': '1',
        'PIP_FIND_LINKS': str(folder),
    }
    return subprocess.check_output(
        ['sh', '-ec', 'sudo() { "$@"; }; systemctl() { echo "$@"; }\n' + commands],
        cwd=example,
        env=environment,
        text=True,
    )
