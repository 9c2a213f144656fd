# SPDX-License-Identifier: BSD-3-Clause
"""Two filters and an unfiltered subscription on the same topics, each with its own callback.

    pip install paho-mqtt && python3 callbacks.py

It runs with Paho 1 and 2.1. If your broker has logins, remove the # before username_pw_set. For the tutorial's broker,
change the port to 11883. When you change a filter, unsubscribe from exactly the old string, or the session keeps both.
"""

from typing import Any

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties


def on_hot(client: mqtt.Client, userdata: None, message: mqtt.MQTTMessage) -> None:
    print('hot', message.topic.split('/', 1)[1], message.payload.decode())


def on_cold(client: mqtt.Client, userdata: None, message: mqtt.MQTTMessage) -> None:
    print('cold', message.topic.split('/', 1)[1], message.payload.decode())


def on_any(client: mqtt.Client, userdata: None, message: mqtt.MQTTMessage) -> None:
    print('any', message.topic, message.payload.decode())


# Keep the unfiltered subscription first. Otherwise, a new prefix can be refused after a restart of the broker.
CALLBACKS = {
    'sensor/+/temperature': on_any,
    '?.value>25/sensor/+/temperature': on_hot,
    '?.value<10/sensor/+/temperature': on_cold,
}


def on_connect(client: mqtt.Client, userdata: None, flags: object, code: Any, properties: object) -> None:
    if code.value >= 128:
        raise SystemExit(f'The connection was refused: {code}')
    client.subscribe([(subscription, 1) for subscription in CALLBACKS])


def on_subscribe(client: mqtt.Client, userdata: None, mid: int, codes: list[Any], properties: object) -> None:
    if any(code.value >= 128 for code in codes):
        raise SystemExit('A subscription was refused')


session = Properties(PacketTypes.CONNECT)
session.SessionExpiryInterval = 4294967295  # never expires

client = mqtt.Client(client_id='callbacks', protocol=mqtt.MQTTv5)
# client.username_pw_set('user', 'PASSWORD')
# Add the callbacks before connecting, because a persistent session gets its queued messages at once.
for subscription, callback in CALLBACKS.items():
    client.message_callback_add(subscription, callback)
client.on_connect = on_connect
client.on_subscribe = on_subscribe
client.connect('127.0.0.1', 1883, clean_start=False, properties=session)
client.loop_forever()
