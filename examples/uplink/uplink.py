#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Forwards messages between two MQTT brokers, the edge and the cloud. Usage: uplink.py uplink.ini

It stores nothing. It acknowledges a message only after the other broker has, so messages wait in the broker that they came from.
One message at a time is on its way in each direction. That keeps the order, and shows which message a broker refuses.
"""
import os
import select
import signal
import socket
import ssl
import sys
import time
from collections.abc import Callable
from typing import Any

from uplink_settings import Settings, read_settings

try:
    from paho.mqtt import client as mqtt, properties
    from paho.mqtt.enums import CallbackAPIVersion
    from paho.mqtt.packettypes import PacketTypes
    from paho.mqtt.subscribeoptions import SubscribeOptions
except ImportError:
    sys.exit('this Python lacks Paho 2: see step 1 of README.md')

SESSION_S = 7 * 86400  # how long a broker keeps the queue
FIRST_PAUSE_S = 1.0  # after a failure; it doubles with each further one
MAX_PAUSE_S = 30.0
REFUSED_PAUSE_S = 300.0  # after a failure that somebody has to correct
FIRST_REPORT_S, REPORT_S = 10.0, 60.0  # for the line that says what was forwarded
WINDOW = 100  # how many unacknowledged messages a broker hands over
MAX_INBOX = 10000  # the window does not limit messages with QoS 0
MAX_BREAKS = 3  # this many broken connections without an accepted message count as a refusal
QUOTA_EXCEEDED = 0x97
TEMPORARY = {0x88, 0x89, 0x8B, 0x8D, 0x8E, 0x96, QUOTA_EXCEEDED, 0x9F}  # reason codes such as "server busy" and "keep alive timeout"


def read_string(data: bytes, _limit: int) -> tuple[str, int]:
    end = 2 + int.from_bytes(data[:2], 'big')
    return data[2:end].decode(errors='replace'), end


# Paho rejects a property that contains a byte order mark. MQTT allows it, and one such message would block the queue.
setattr(properties, 'readUTF', read_string)


def log(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def describe(message: mqtt.MQTTMessage) -> str:
    return f'{message.topic[:200]!r} ({len(message.payload)} bytes)'


class Refused(ConnectionError):
    """Trying again soon will not help."""


class Broker:
    """The connection to one broker. Its methods raise OSError if the connection fails."""
    client: mqtt.Client

    def __init__(self, settings: Settings) -> None:
        self.settings, self.name = settings, settings.name
        self.on_message: Callable[[mqtt.MQTTMessage], None]
        self.answers: list[Any] = []  # the arguments of Paho's callbacks for CONNACK, SUBACK and PUBACK
        self.is_connected = self.has_subscribed = self.takes_retained = self.is_loss_temporary = False
        self.connected_at = self.resume_at = 0.0
        self.pause_s = FIRST_PAUSE_S

    def connect(self) -> None:
        """With a new client each time, because the old one would repeat its last message by itself."""
        settings, texts = self.settings, self.settings.texts
        self.answers, self.is_loss_temporary = [], False
        self.client = client = mqtt.Client(CallbackAPIVersion.VERSION2, texts['client_id'], False if settings.mqtt3 else None,
                                           protocol=mqtt.MQTTv311 if settings.mqtt3 else mqtt.MQTTv5, manual_ack=True, reconnect_on_failure=False)
        client.on_message = lambda _client, _data, message: self.on_message(message)
        client.on_connect = client.on_subscribe = client.on_publish = lambda _client, _data, *answer: self.answers.append(answer)
        client.on_disconnect = lambda _client, _data, _flags, reason, _more: setattr(self, 'is_loss_temporary', reason.value in TEMPORARY)
        client.connect_timeout = 30
        if texts['username']:
            client.username_pw_set(texts['username'], texts['password'] or None)
        if settings.tls:
            client.tls_set_context(settings.tls)
        session = properties.Properties(PacketTypes.CONNECT)
        session.SessionExpiryInterval, session.ReceiveMaximum = SESSION_S, WINDOW
        mqtt5: dict[str, Any] = {} if settings.mqtt3 else {'clean_start': False, 'properties': session}
        try:
            client.connect(texts['host'], settings.port, settings.keepalive, **mqtt5)
            if isinstance(link := client.socket(), socket.socket):  # or acknowledgements would wait for each other
                link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            flags, reason, offer = self.await_answer()
        except ssl.SSLCertVerificationError as error:
            raise Refused(f'the certificate of the {self.name} is not trusted: {error.verify_message}. Check host and cafile') from None
        except (OSError, ValueError) as error:
            raise ConnectionError(f'cannot connect to the {self.name} at {texts["host"]}, port {settings.port}: {error}') from None
        if reason.value in TEMPORARY:
            raise ConnectionError(f'the {self.name} says: {reason}')
        if reason.is_failure:
            raise Refused(f'the {self.name} refuses the login: {reason}. Check the settings in [{self.name}]')
        self.takes_retained = settings.retain and getattr(offer, 'RetainAvailable', 1) == 1
        if not (self.has_subscribed and flags.session_present):  # each SUBSCRIBE makes every: and changed forget what they have delivered
            self.subscribe()
        self.is_connected, self.connected_at = True, time.monotonic()
        log(f'connected to the {self.name}')

    def subscribe(self) -> None:
        self.has_subscribed = False
        options = SubscribeOptions(1, noLocal=True, retainAsPublished=True, retainHandling=SubscribeOptions.RETAIN_SEND_IF_NEW_SUB)
        for topic in self.settings.topics:
            if self.settings.mqtt3:
                self.client.subscribe(topic, 1)
            else:
                self.client.subscribe(topic, options=options)
            _, (reason,), _ = self.await_answer()
            if reason.is_failure:
                raise Refused(f'the {self.name} refuses subscribe = {topic}: {reason}. Its log may say why')
        self.has_subscribed = True

    def await_answer(self) -> Any:
        while not self.answers:
            wait([self], 1)
            self.poll()
        return self.answers.pop()

    def poll(self) -> None:
        try:
            has_failed = self.client.loop_read() or self.client.loop_write() or self.client.loop_misc()
        except Exception as error:  # such as for the reason code with which Mosquitto refuses a large message
            raise ConnectionError(f'Paho cannot read a packet of the {self.name}: {error}') from None
        if has_failed and not self.answers:
            raise ConnectionError(f'the connection to the {self.name} is lost')

    def pause(self, why: object) -> None:
        seconds = REFUSED_PAUSE_S if isinstance(why, Refused) else self.pause_s
        self.resume_at, self.pause_s = time.monotonic() + seconds, min(2 * self.pause_s, MAX_PAUSE_S)
        log(f'{why}. Next attempt in {seconds:g} s')

    def close(self, error: OSError) -> None:
        if link := self.client.socket():
            link.close()
        if self.is_connected and time.monotonic() - self.connected_at > MAX_PAUSE_S:
            self.pause_s = FIRST_PAUSE_S
        self.is_connected = False
        self.pause(error)


def wait(brokers: list[Broker], seconds: float) -> None:
    """Until one of the brokers must be polled."""
    links: list[Any] = [broker.client.socket() for broker in brokers]
    if all(links) and not any(isinstance(link, ssl.SSLSocket) and link.pending() for link in links):  # TLS can have read ahead
        select.select(links, [link for link, broker in zip(links, brokers) if broker.client.want_write()], [], seconds)


class Route:
    """Forwards what `source` delivers to `target`, and acknowledges it in order.

    A refused message stays in the inbox, and the next one is tried. If the target accepts that, its policy may just have been
    corrected. The refused messages therefore get a last try, and only those that fail it are dropped.
    """

    def __init__(self, source: Broker, target: Broker) -> None:
        self.source, self.target, source.on_message = source, target, self.receive
        self.inbox: list[mqtt.MQTTMessage] = []  # not yet acknowledged, the oldest first
        self.refusals: list[str] = []  # the reasons for the first messages of the inbox
        self.last_tries = 0  # so many of the first messages have been overtaken
        self.overtaker: mqtt.MQTTMessage | None = None  # it need not be sent again, unless an older message follows it
        self.sent: mqtt.MQTTMessage | None = None  # awaits its PUBACK
        self.sent_at = self.retry_at = 0.0
        self.breaks = self.messages = self.bytes = 0

    def receive(self, message: mqtt.MQTTMessage) -> None:
        if message.qos == 0 and len(self.inbox) >= MAX_INBOX:
            log(f'dropped {describe(message)}: too many messages with QoS 0 wait. Set upgrade_outgoing_qos true at the {self.source.name}')
        else:
            self.inbox.append(message)

    def next_message(self) -> mqtt.MQTTMessage | None:
        return self.inbox[len(self.refusals)] if len(self.refusals) < len(self.inbox) else None

    def step(self) -> None:
        target, now = self.target, time.monotonic()
        if self.sent and target.answers:
            self.handle_answer(target.answers.pop()[1])
        if self.sent and now - self.sent_at > 3 * target.settings.keepalive:  # it answers pings, but ignores the message
            target.client.disconnect()
        if self.sent or not target.is_connected:
            return
        if not self.next_message() and now >= self.retry_at:
            self.refusals.clear()
        if (message := self.next_message()) and now >= target.resume_at:
            self.sent, self.sent_at, target.resume_at = message, now, now + target.settings.gap_s
            target.client.publish(message.topic, message.payload, 1, message.retain and target.takes_retained,
                                  None if target.settings.mqtt3 else message.properties)

    def handle_answer(self, reason: Any) -> None:
        sent, self.sent = self.sent, None
        if sent is not self.next_message():  # the inbox has changed meanwhile
            return
        if reason.value == QUOTA_EXCEEDED:
            self.target.pause(f'the {self.target.name} says: {reason}. If it limits messages a second, set rate')
        elif reason.is_failure:
            self.handle_refusal(str(reason))
        else:
            self.breaks, self.target.pause_s = 0, FIRST_PAUSE_S
            if self.refusals:
                self.last_tries, self.overtaker, self.refusals = len(self.refusals), sent, []
            else:
                self.overtaker = None
                self.acknowledge()

    def handle_refusal(self, reason: str) -> None:
        if self.last_tries:
            self.target.pause_s = FIRST_PAUSE_S
            self.acknowledge(reason)
            if self.inbox[0] is self.overtaker:
                self.acknowledge()
            return
        if not self.refusals:
            self.retry_at = time.monotonic() + REFUSED_PAUSE_S
        self.refusals.append(reason)
        if not self.next_message():
            log(f'the {self.target.name} refuses every waiting message ({len(self.inbox)}), first {describe(self.inbox[0])}: {self.refusals[0]}. '
                f'They are tried again every {REFUSED_PAUSE_S:g} s. To discard them, run: kill -USR1 {os.getpid()}')

    def acknowledge(self, refusal: str = '') -> None:
        """The oldest message: it is forwarded, or else dropped for this refusal."""
        message = self.inbox.pop(0)
        self.last_tries = max(self.last_tries - 1, 0)
        if refusal:
            log(f'dropped {describe(message)}, which the {self.target.name} refuses: {refusal}')
        else:
            self.messages, self.bytes = self.messages + 1, self.bytes + len(message.payload)
        self.source.client.ack(message.mid, message.qos)

    def discard_refused(self) -> None:
        while self.refusals:
            self.acknowledge(self.refusals.pop(0))

    def handle_lost_target(self) -> None:
        """Some brokers refuse a message by closing the connection. A silent link is not the message's fault."""
        sent, self.sent = self.sent, None
        if sent and sent is self.next_message() and not self.target.is_loss_temporary:
            self.breaks += 1
            if self.breaks >= MAX_BREAKS:
                self.handle_refusal('the connection ends')

    def handle_lost_source(self) -> None:
        """The source will deliver its messages again, except those with QoS 0."""
        self.inbox = [message for message in self.inbox if message.qos == 0]
        self.refusals, self.last_tries, self.overtaker = [], 0, None


def serve(broker: Broker, to_it: Route, from_it: Route) -> None:
    """Read from the broker, and connect to it when that is due."""
    try:
        if not broker.is_connected and time.monotonic() >= broker.resume_at:
            broker.connect()
        if broker.is_connected:
            broker.poll()
    except OSError as error:
        to_it.handle_lost_target()
        from_it.handle_lost_source()
        broker.close(error)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit('Usage: uplink.py uplink.ini')
    edge, cloud = map(Broker, read_settings(sys.argv[1]))
    up, down = Route(edge, cloud), Route(cloud, edge)
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    signals: list[int] = []
    signal.signal(signal.SIGUSR1, lambda number, _frame: signals.append(number))
    reported, report_at = '', time.monotonic() + FIRST_REPORT_S
    while True:
        now = time.monotonic()
        if signals:
            signals.clear()
            up.discard_refused()
            down.discard_refused()
        serve(edge, down, up)  # first, so that its queue fills even if the cloud has never answered
        serve(cloud, up, down)
        up.step()
        down.step()
        report = f'forwarded since the start: to the cloud {up.messages} messages, {up.bytes} bytes; to the edge {down.messages} messages, {down.bytes} bytes'
        if report != reported and now >= report_at:
            log(report)
            reported, report_at = report, now + REPORT_S
        times = edge.resume_at, cloud.resume_at, up.retry_at, down.retry_at, now + 1
        wait([broker for broker in (edge, cloud) if broker.is_connected], min(at - now for at in times if at > now))


if __name__ == '__main__':
    main()
