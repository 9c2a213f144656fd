# SPDX-License-Identifier: BSD-3-Clause
"""What one would write without the plugin, for alternatives.py: a client that reads in/# and publishes to out/.

republisher.py PORT route       each message goes to out/<its id>
republisher.py PORT throttle    as every:1s&get:.temperature
republisher.py PORT mean        as every:1s&mean:.temperature
"""

import json
import socket
import sys
import time
from dataclasses import dataclass
from typing import Any

import paho.mqtt.client as mqtt

free_at: dict[str, float] = {}  # by topic
waiting: dict[str, bytes] = {}


def route(client: mqtt.Client, _: object, message: mqtt.MQTTMessage) -> None:
    client.publish('out/' + json.loads(message.payload)['id'], message.payload)


def send_if_due(client: mqtt.Client, topic: str, now: float) -> None:
    if now >= free_at.get(topic, 0):
        free_at[topic] = now + 1
        client.publish('out' + topic.removeprefix('in'), json.loads(waiting.pop(topic))['temperature'])


def throttle(client: mqtt.Client, _: object, message: mqtt.MQTTMessage) -> None:
    waiting[message.topic] = message.payload
    send_if_due(client, message.topic, time.monotonic())


@dataclass
class Interval:
    newest: dict[str, Any]
    start: float
    counted: float  # until this time
    area: float = 0
    is_news: bool = False

    def count(self, now: float) -> None:
        self.area += self.newest['temperature'] * (now - self.counted)
        self.counted = now


intervals: dict[str, Interval] = {}


def mean(client: mqtt.Client, _: object, message: mqtt.MQTTMessage) -> None:
    now, reading = time.monotonic(), json.loads(message.payload)
    interval = intervals.get(message.topic)
    if interval is None:
        intervals[message.topic] = Interval(reading, now, now)
        client.publish('out' + message.topic.removeprefix('in'), message.payload)
        return
    if not interval.is_news and now >= interval.start + 1:  # after a pause
        interval.start = interval.counted = now
    interval.count(now)
    interval.newest, interval.is_news = reading, True


def send_means(client: mqtt.Client, now: float) -> None:
    for topic, interval in intervals.items():
        if interval.is_news and now >= interval.start + 1:
            interval.count(now)
            result = {**interval.newest, 'temperature': round(interval.area / (now - interval.start), 3)}
            client.publish('out' + topic.removeprefix('in'), json.dumps(result))
            interval.start, interval.area, interval.is_news = now, 0, result != interval.newest


def main(port: str, job: str) -> None:
    client = mqtt.Client()
    client.on_message = {'route': route, 'throttle': throttle, 'mean': mean}[job]
    client.on_socket_open = lambda _, __, connection: connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    client.on_subscribe = lambda *_: print('subscribed', flush=True)
    client.connect('127.0.0.1', int(port))
    client.subscribe('in/#')
    checked_at = 0.0
    while client.loop(0.1) == mqtt.MQTT_ERR_SUCCESS:
        if (now := time.monotonic()) >= checked_at + 0.1:
            checked_at = now
            for topic in list(waiting):
                send_if_due(client, topic, now)
            send_means(client, now)


if __name__ == '__main__':
    main(*sys.argv[1:])
