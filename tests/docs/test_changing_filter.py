# SPDX-License-Identifier: BSD-3-Clause
"""What docs/guide/clients.md says of a filter that changes often, with its code in the real MQTT.js."""

import os

import manual
import pytest
from mqttjs import Script
from stage import Broker, new_port

SETTINGS = f'global_plugin {os.environ["TEST_PLUGIN"]}\nplugin_opt_retained filter\n'
LONGITUDES = {'west': -20, 'middle': 0, 'east': 20}
PRINTING = '''
client.options.reconnectPeriod = 10;
client.on('message', (topic, _, {qos}) => console.log(topic, qos));
'''


class Map(Script):
    def __init__(self, port: int) -> None:
        super().__init__(manual.example('client-js-map').replace('localhost:9001', f'127.0.0.1:{port}') + PRINTING)

    def next_message_after(self, *statements: str) -> str:
        n_earlier = len(self.log.lines)
        self.run(*statements)
        return self.log.await_line('', n_earlier).strip()


def pan_to(vehicle: str) -> str:
    return f'onPan({LONGITUDES[vehicle] - 5}, 45, {LONGITUDES[vehicle] + 5}, 55)'


def test_a_map_gets_the_vehicles_of_its_last_view() -> None:
    port = new_port()
    broker = Broker(f'{SETTINGS}listener {port} 127.0.0.1\nprotocol websockets\n', 'user', '')
    broker.start()
    for vehicle, longitude in LONGITUDES.items():
        broker.publish(f'{{"lon":{longitude},"lat":50}}', topic=f'vehicles/{vehicle}', retain=True)
    page = Map(port)
    assert page.next_message_after(pan_to('west')) == 'vehicles/west 0'
    assert page.next_message_after(pan_to('middle'), pan_to('east')) == 'vehicles/east 0', 'it waits for the last pan'
    assert page.next_message_after(pan_to('west')) == 'vehicles/west 0', 'it returns to an earlier view'
    assert page.next_message_after('client.stream.destroy()') == 'vehicles/west 0', 'it reconnects'


@pytest.mark.parametrize('retain, expected', [(False, [b'10']), (True, [b'10', b'20'])])
def test_a_change_drops_the_deferred_value_unless_it_is_retained(retain: bool, expected: list[bytes]) -> None:
    broker = Broker(SETTINGS, 'user', '')
    broker.start()
    page = broker.connect('map')
    page.subscribe('van?every:2s&$payload<100', 0, 0)
    broker.publish('10', '20', topic='van', retain=retain)
    page.subscribe('van?every:2s&$payload<101', 0, 0)
    broker.wait(3)
    page.ping()
    assert [message.payload for message in page.inbox] == expected
