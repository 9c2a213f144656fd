# SPDX-License-Identifier: BSD-3-Clause
"""The plugin probes whether access control has denied a copy that has not left. A probe is no delivery."""

from plugin_broker import CONTROL, PluginBroker


def test_a_probe_is_not_counted():
    broker = PluginBroker(CONTROL)
    client = broker.add_client('c', 't?changed', window=1)
    broker.publisher.publish('t', b'in flight', b'queued', b'queued', qos=1)
    broker.wait(5)
    assert [message.payload for message in client.messages()] == [b'in flight', b'queued']
    assert broker.control('getStats')['messages']['passed'] == 2
