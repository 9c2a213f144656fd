# SPDX-License-Identifier: BSD-3-Clause
"""The README's installation steps, as printed. The test then runs what the unit file says."""

import configparser
import subprocess
from pathlib import Path

import manual
from cases import to_close
from edge import EXAMPLE, Edge, PlainCloud
from scratch_system import make_scratch_system, make_wheel, run_steps
from stage import Log, expect, new_folder, write_settings


def test_the_steps_of_the_readme() -> None:
    folder = new_folder()
    make_scratch_system(folder)
    make_wheel(folder)
    run_steps(manual.example('uplink-install'), EXAMPLE, folder)
    settings = Path('/etc/uplink/uplink.ini')
    expect((settings.owner(), settings.group(), settings.stat().st_mode & 0o777), ('root', 'uplink', 0o640))

    expect(run_steps(manual.example('uplink-start'), EXAMPLE, folder), 'restart mosquitto\nenable --now uplink\n')
    edge, cloud = Edge('listener 1883 127.0.0.1\ninclude_dir /etc/mosquitto/conf.d\n'), PlainCloud()
    cloud.start()
    write_settings(
        settings,
        {
            'edge': {'password': 'uplink #password%'},
            'cloud': {
                'host': '127.0.0.1',
                'port': cloud.port,
                'tls': False,
                'username': 'edge-1',
                'password': 'edge-1 #password%',
            },
        },
    )
    unit = configparser.ConfigParser()
    unit.read('/etc/systemd/system/uplink.service')
    user = unit['Service']['User']
    uplink = subprocess.Popen(
        unit['Service']['ExecStart'].split(),
        user=user,
        group=user,
        extra_groups=[],
        cwd='/',
        env={'LANG': 'C'},
        stderr=subprocess.PIPE,
        text=True,
    )
    to_close.extend([uplink.wait, uplink.kill])
    log = Log()
    log.follow(uplink.stderr or ())
    log.await_line('connected to the cloud')
    edge.publish('on', qos=0)
    edge.publish('', topic='home/end')
    assert [message.payload for message in cloud.receive_until('home/end')] == [b'on'], log.lines
