# SPDX-License-Identifier: BSD-3-Clause
"""A default filter applies even while the state file cannot be written."""

import resource
import signal

from plugin_broker import PluginBroker

CONFIG = {'subscriptions': [{'name': 'hot', 'topic': 'a/#', 'filter': '.t>30'}]}


def test_it_applies_at_once_and_is_saved_later():
    handler = signal.signal(signal.SIGXFSZ, signal.SIG_IGN)  # inherited: write(2) fails, and the broker lives
    broker = PluginBroker(config=CONFIG)
    signal.signal(signal.SIGXFSZ, handler)

    def check(clients):
        broker.publisher.publish('a/1', b'{"t":10}', b'{"t":40}', qos=1)
        assert [[message.payload for message in client.messages()] for client in clients] == [[b'{"t":40}']] * 2

    unlimited = resource.prlimit(broker.process.pid, resource.RLIMIT_FSIZE)
    resource.prlimit(broker.process.pid, resource.RLIMIT_FSIZE, (1, unlimited[1]))
    try:
        check([broker.add_client(name, 'a/1') for name in ('first', 'after-the-failure')])
    finally:
        resource.prlimit(broker.process.pid, resource.RLIMIT_FSIZE, unlimited)
    while 'can be written again' not in broker.log():
        broker.wait(1)
    broker.save()
    broker.restart(crashes=True)
    check([broker.add_client(name) for name in ('first', 'after-the-failure')])
