# SPDX-License-Identifier: BSD-3-Clause
"""MQTT forbids an empty share name, but Mosquitto grants $share//t. The plugin leaves such a group to the broker."""

import pytest
from plugin_broker import CONTROL, PluginBroker


def jobs_of_two_members(broker):
    for name in 'a', 'b':
        broker.add_client(name, '$share//t')
    broker.restart()
    members = [broker.add_client(name) for name in ('a', 'b')]
    broker.publisher.publish('t', b'1', b'2', b'3', b'4', qos=1)
    return sorted([message.payload for message in member.messages()] for member in members)


@pytest.mark.parametrize('setting', ['', 'plugin_opt_offline_members skip'])
def test_it_gets_its_jobs_and_is_not_listed_as_a_filter(setting):
    broker = PluginBroker(CONTROL + setting, config={})
    assert jobs_of_two_members(broker) == jobs_of_two_members(PluginBroker(plugin=None))
    broker.add_client('c', '$share//t')
    assert broker.control('listFilters')['filters'] == []
