# SPDX-License-Identifier: BSD-3-Clause
"""SIGHUP warns of edited plugin_opt_ lines, and does not apply them."""

import signal

from work_queue import COMMANDS, JOBS, UNSHARED, WorkQueue

LINES = 'plugin_opt_enabled true\nplugin_opt_max_topics 5\n'


def warnings(broker):
    before = len(broker.log())
    broker.signal(signal.SIGHUP)
    return broker.log()[before:].count('Warning: subscription-filter: a plugin_opt_ line')


def test_each_edit_gets_a_warning_until_it_is_undone():
    with WorkQueue(LINES) as broker:
        client = broker.worker('c', UNSHARED)
        text = (broker.folder / 'mosquitto.conf').read_text()
        for lines, expected in [
            (LINES, 0),
            (LINES.replace('true', 'bypass'), 1),
            (LINES + 'plugin_opt_mqtt3 filter\n', 1),
            (LINES + 'plugin_opt_enabled bypass\n', 1),
            ('#' + LINES, 1),
            ('plugin_opt_max_topics   5 \r\n\r\n#plugin_opt_mqtt3 filter\r\nplugin_opt_enabled true\r\n', 0),
            (LINES + 'max_inflight_messages 30\n', 0),
        ]:
            broker.write('mosquitto.conf', text.replace(LINES, lines))
            assert warnings(broker) == warnings(broker) == expected, lines
            assert broker.deal(client) == JOBS


def test_an_included_line_of_another_plugin_gets_a_warning_too(tmp_path):
    (tmp_path / 'other.conf').write_text(COMMANDS + 'plugin_opt_password secret1\n')
    with WorkQueue(f'include_dir {tmp_path}\n') as broker:
        (tmp_path / 'other.conf').write_text(COMMANDS + 'plugin_opt_password secret2\n')
        assert warnings(broker) == 1
        assert 'secret' not in broker.log()
        broker.restart()
        assert warnings(broker) == 0
