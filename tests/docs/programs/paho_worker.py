# SPDX-License-Identifier: BSD-3-Clause
"""paho_worker.py PORT NAME [FILTER]: a worker as docs/how-to/workers.md describes it, with a callback for the bare topic."""

import os
import sys

import paho.mqtt.client as mqtt
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

port, name, *expression = sys.argv[1:]
subscription = '?'.join(['$share/workers/orders', *expression])

session = Properties(PacketTypes.CONNECT)
session.SessionExpiryInterval = 4294967295
session.ReceiveMaximum = 1

client = mqtt.Client(client_id=name, protocol=mqtt.MQTTv5)
client.message_callback_add('orders', lambda _client, _user, job: os.write(1, job.payload + b'\n'))
client.on_connect = lambda *_: client.subscribe(subscription, qos=1)
client.on_subscribe = lambda *_: print('ready', file=sys.stderr)
client.connect('127.0.0.1', int(port), clean_start=False, properties=session)
client.loop_forever()
