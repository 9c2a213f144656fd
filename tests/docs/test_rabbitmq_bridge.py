# SPDX-License-Identifier: BSD-3-Clause
"""The bridge to RabbitMQ of docs/how-to/star.md. Mosquittos stand in for the nodes, because they also disconnect a
client that uses an unknown Topic Alias."""

import re
import time

import manual
from connection import PATIENCE_S
from stage import Broker


def send_through(edge, node, start=0):
    """Let the edge's time pass until its bridge is at this node. Then a message must arrive there, with no disconnect."""
    deadline = time.monotonic() + PATIENCE_S
    while not node.log.having('Sending SUBACK to edge-a', start):
        assert time.monotonic() < deadline, edge.log.lines[-20:]
        edge.wait(1)
        node.client.ping()
    start = len(node.log.lines)
    edge.publish('1', topic='edge-a/temperature')
    with node.log.changed:
        outcomes = 'Received PUBLISH from edge-a', 'Client edge-a'
        assert node.log.changed.wait_for(lambda: any(node.log.having(text, start) for text in outcomes), PATIENCE_S)
    assert node.log.having('Client edge-a', start) == []


def test_the_bridge_keeps_its_link_when_the_first_node_returns():
    first, second = Broker('', 'user', ''), Broker('', 'user', '')
    addresses = f'address 127.0.0.1:{first.port} 127.0.0.1:{second.port}'
    edge = Broker(re.sub('address .*', addresses, manual.example('rabbitmq-bridge')), 'user', '')
    for broker in first, second, edge:
        broker.start()
    send_through(edge, first)
    first.stop()
    send_through(edge, second)
    start = len(first.log.lines)
    first.start()
    send_through(edge, first, start)
