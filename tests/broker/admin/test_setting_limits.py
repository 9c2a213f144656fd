# SPDX-License-Identifier: BSD-3-Clause
"""What counts towards a limit, where docs/reference/limits.md names a number or an exception."""

import pytest
from plugin_broker import PluginBroker

NO_PAYLOAD = 'plugin_opt_max_payload_bytes 0'


def payloads(client):
    return [message.payload for message in client.messages()]


def publish_zones(broker):
    for zones in 'b', 'ab':
        broker.publisher.publish('t', zones.encode(), properties=[('zone', zone) for zone in zones])


def test_a_saved_filter_on_all_values_survives_a_limit_of_no_payload():
    broker = PluginBroker()
    broker.add_client('c', "t?sql:zone[*] = 'a'")
    broker.configuration += NO_PAYLOAD + '\n'
    broker.restart()
    client = broker.add_client('c')
    publish_zones(broker)
    assert payloads(client) == [b'ab']


def test_a_rule_on_all_values_needs_no_payload():
    broker = PluginBroker(NO_PAYLOAD, config={'rules': [{'name': 'r', 'topic': 't', 'read': "zone[*] <> 'a'"}]})
    client = broker.add_client('c', 't')
    publish_zones(broker)
    assert payloads(client) == [b'b']


def test_changed_compares_the_bytes_of_payloads_that_filters_may_not_read():
    broker = PluginBroker(NO_PAYLOAD)
    client = broker.add_client('c', 't?changed')
    broker.publisher.publish('t', b'A', b'A', b'B', b'B')
    assert payloads(client) == [b'A', b'B']


def test_every_delivery_option_counts_the_payload_of_retained_messages():
    broker = PluginBroker('plugin_opt_retained filter\nplugin_opt_max_retained_bytes 110000')
    for n in range(5):
        broker.publisher.publish(f't/{n}', b'[]'.ljust(58000), properties=[('zone', 'a')], retain=True, qos=1)
    wanted = {'zone=a': 5, 'becomes&zone=a': 2, 'every:1m': 2, 'get:zone': 2}
    clients = ((text, broker.add_client(f'c{n}', f't/%23?{text}')) for n, text in enumerate(wanted))
    assert {text: len(client.messages()) for text, client in clients} == wanted


@pytest.mark.parametrize('publisher, most', [('false', 256), ('true', 253)])
def test_publisher_uses_three_of_the_user_properties(publisher, most):
    broker = PluginBroker(f'plugin_opt_publisher {publisher}')
    client = broker.add_client('c', 't?k0=v')
    for n in most, most + 1:
        broker.publisher.publish('t', b'%d' % n, properties=[(f'k{i}', 'v') for i in range(n)])
    assert payloads(client) == [b'%d' % most]


def test_an_operator_inside_any_counts_eight_times():
    text = "t?sql:ANY(.e[*].k = 'a' AND .e[*].v > 1)"
    PluginBroker('plugin_opt_max_operators_per_client 25').add_client('c', text)
    with pytest.raises(ConnectionError, match='is refused'):
        PluginBroker('plugin_opt_max_operators_per_client 24').add_client('c', text)
