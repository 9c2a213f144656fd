# SPDX-License-Identifier: BSD-3-Clause
"""What one would write without the plugin, for alternatives.py: a client that reads in/# and publishes to out/.

    republisher.py PORT route       each message goes to out/<its id>
    republisher.py PORT throttle    as every:1s&get:.temperature
"""
import json
import socket
import sys
import time

import paho.mqtt.client as mqtt

free_at: dict[str, float] = {}  # by topic
waiting: dict[str, bytes] = {}


def route(client: mqtt.Client, _: object, message: mqtt.MQTTMessage) -> None:
    client.publish("out/" + json.loads(message.payload)["id"], message.payload)


def send_if_due(client: mqtt.Client, topic: str, now: float) -> None:
    if now >= free_at.get(topic, 0):
        free_at[topic] = now + 1
        client.publish("out" + topic.removeprefix("in"), json.loads(waiting.pop(topic))["temperature"])


def throttle(client: mqtt.Client, _: object, message: mqtt.MQTTMessage) -> None:
    waiting[message.topic] = message.payload
    send_if_due(client, message.topic, time.monotonic())


def main(port: str, job: str) -> None:
    client = mqtt.Client()
    client.on_message = route if job == "route" else throttle
    client.on_socket_open = lambda _, __, connection: connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    client.on_subscribe = lambda *_: print("subscribed", flush=True)
    client.connect("127.0.0.1", int(port))
    client.subscribe("in/#")
    checked_at = 0.0
    while client.loop(0.1) == mqtt.MQTT_ERR_SUCCESS:
        if (now := time.monotonic()) >= checked_at + 0.1:
            checked_at = now
            for topic in list(waiting):
                send_if_due(client, topic, now)


if __name__ == "__main__":
    main(*sys.argv[1:])
