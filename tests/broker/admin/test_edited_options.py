# SPDX-License-Identifier: BSD-3-Clause
"""SIGHUP warns of edited plugin_opt_ lines, and does not apply them."""

import re
import signal

from work_queue import COMMANDS, JOBS, UNSHARED, WorkQueue

LINES = 'plugin_opt_enabled true\nplugin_opt_max_topics 5\n'


def warned_of(broker):
    before = len(broker.log())
    broker.signal(signal.SIGHUP)
    return re.findall(r'Warning: .* the line plugin_opt_(\w+) .* needs a restart', broker.log()[before:])


def test_each_edit_is_named_until_it_is_undone():
    with WorkQueue(LINES) as broker:
        client = broker.worker('c', UNSHARED)
        text = (broker.folder / 'mosquitto.conf').read_text()
        for lines, expected in [
            (LINES, []),
            (LINES.replace('true', 'bypass'), ['enabled']),
            (LINES + 'plugin_opt_mqtt3 filter\n', ['mqtt3']),
            (LINES + 'plugin_opt_enabled bypass\n', ['enabled']),
            ('#' + LINES.replace('5', '6'), ['max_topics', 'enabled']),
            ('plugin_opt_max_topics   5 \r\n\r\n#plugin_opt_mqtt3 filter\r\nplugin_opt_enabled true\r\n', []),
            (LINES + 'max_inflight_messages 30\n', []),
        ]:
            broker.write('mosquitto.conf', text.replace(LINES, lines))
            assert warned_of(broker) == warned_of(broker) == expected, lines
            assert broker.deal(client) == JOBS


def test_an_included_line_of_another_plugin_is_named_without_its_value(tmp_path):
    (tmp_path / 'other.conf').write_text(COMMANDS + 'plugin_opt_password secret1\n')
    with WorkQueue(f'include_dir {tmp_path}\n') as broker:
        (tmp_path / 'other.conf').write_text(COMMANDS + 'plugin_opt_password secret2\n')
        assert warned_of(broker) == ['password']
        assert 'secret' not in broker.log()
        broker.restart()
        assert warned_of(broker) == []
