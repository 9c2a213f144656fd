# SPDX-License-Identifier: BSD-3-Clause
"""The connection to one broker, with Paho. It connects again after a pause, and needs no threads."""
import select
import socket
import ssl
import sys
import time
from collections.abc import Callable
from typing import Any

from uplink_settings import Settings

try:
    from paho.mqtt import client as mqtt, properties
    from paho.mqtt.client import MQTTMessage as Message
    from paho.mqtt.enums import CallbackAPIVersion
    from paho.mqtt.packettypes import PacketTypes
    from paho.mqtt.reasoncodes import ReasonCode
    from paho.mqtt.subscribeoptions import SubscribeOptions
except ImportError:
    sys.exit('this Python lacks Paho 2: see step 1 of README.md')

SESSION_S = 7 * 86400  # how long a broker keeps the queue
WINDOW = 100  # how many unacknowledged messages a broker hands over
FIRST_PAUSE_S = 1.0  # after a failure; it doubles with each further one
MAX_PAUSE_S = 30.0
REFUSED_PAUSE_S = 300.0  # after a failure that somebody has to correct
QUOTA_EXCEEDED = 0x97
TEMPORARY = {0x88, 0x89, 0x8B, 0x8D, 0x8E, 0x96, QUOTA_EXCEEDED, 0x9F}  # such as "server busy" and "keep alive timeout"


def read_string(data: bytes, _limit: int) -> tuple[str, int]:
    end = 2 + int.from_bytes(data[:2], 'big')
    return data[2:end].decode(errors='replace'), end


# Paho rejects a property that contains a byte order mark. MQTT allows it, and one such message would block the queue.
setattr(properties, 'readUTF', read_string)


def log(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


class Refused(ConnectionError):
    """Trying again soon will not help."""


class Broker:
    client: mqtt.Client
    on_message: Callable[[Message], None]

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.name = settings.name
        self.answers: list[Any] = []  # the arguments of Paho's callbacks for CONNACK, SUBACK and PUBACK
        self.is_connected = self.has_subscribed = self.takes_retained = self.is_loss_temporary = False
        self.connected_at = self.published_at = 0.0
        self.resume_at = 0.0  # it neither connects nor publishes before this time
        self.pause_s = FIRST_PAUSE_S

    def serve(self) -> None:
        """Read and write, and connect when that is due. After an OSError, call close."""
        if not self.is_connected and time.monotonic() >= self.resume_at:
            self.connect()
        if self.is_connected:
            self.poll()

    def new_client(self) -> mqtt.Client:
        """One for each connection, because the old one would repeat its last message by itself."""
        settings = self.settings
        client = mqtt.Client(CallbackAPIVersion.VERSION2, settings.client_id,
                             clean_session=False if settings.mqtt3 else None,
                             protocol=mqtt.MQTTv311 if settings.mqtt3 else mqtt.MQTTv5,
                             manual_ack=True, reconnect_on_failure=False)
        client.on_message = lambda _client, _data, message: self.on_message(message)
        client.on_connect = client.on_subscribe = client.on_publish = self.on_answer
        client.on_disconnect = self.on_disconnect
        client.connect_timeout = 30
        if settings.username:
            client.username_pw_set(settings.username, settings.password or None)
        if settings.tls:
            client.tls_set_context(settings.tls)
        return client

    def on_answer(self, _client: object, _data: object, *answer: object) -> None:
        self.answers.append(answer)

    def on_disconnect(self, _client: object, _data: object, _flags: object, reason: ReasonCode, _more: object) -> None:
        self.is_loss_temporary = reason.value in TEMPORARY

    def send_connect(self) -> Any:
        """Returns the flags, reason code and properties of the CONNACK."""
        settings = self.settings
        session = properties.Properties(PacketTypes.CONNECT)
        session.SessionExpiryInterval = SESSION_S
        session.ReceiveMaximum = WINDOW
        mqtt5: dict[str, Any] = {} if settings.mqtt3 else {'clean_start': False, 'properties': session}
        try:
            self.client.connect(settings.host, settings.port, settings.keepalive, **mqtt5)
            if isinstance(link := self.client.socket(), socket.socket):  # or acknowledgements wait for each other
                link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return self.await_answer()
        except ssl.SSLCertVerificationError as error:
            raise Refused(f'the certificate of the {self.name} is not trusted: {error.verify_message}. '
                          'Check host and cafile')
        except (OSError, ValueError) as error:
            raise ConnectionError(f'cannot connect to the {self.name} at {settings.host}, port {settings.port}, '
                                  f'{"with" if settings.tls else "without"} TLS: {error}')

    def connect(self) -> None:
        self.client = self.new_client()
        self.answers = []
        self.is_loss_temporary = False
        flags, reason, offer = self.send_connect()
        if reason.value in TEMPORARY:
            raise ConnectionError(f'the {self.name} says: {reason}')
        if reason.is_failure:
            raise Refused(f'the {self.name} refuses the login: {reason}. Check the settings in [{self.name}]')
        if getattr(offer, 'MaximumQoS', 1) == 0:
            raise Refused(f'the {self.name} allows only QoS 0, but the uplink needs QoS 1')
        self.takes_retained = self.settings.retain and getattr(offer, 'RetainAvailable', 1) == 1
        if self.has_subscribed and not flags.session_present:
            log(f'the {self.name} has lost the session, and any messages that waited in it')
            self.has_subscribed = False
        # Subscribe only once, because each SUBSCRIBE makes every: and changed forget what they have delivered.
        if self.settings.topics and not self.has_subscribed:
            for topic in self.settings.topics:
                self.subscribe(topic)
            self.has_subscribed = True
        self.is_connected = True
        self.connected_at = time.monotonic()
        log(f'connected to the {self.name}')

    def subscribe(self, topic: str) -> None:
        if self.settings.mqtt3:
            self.client.subscribe(topic, 1)
        else:
            is_shared = topic.startswith('$share/')  # MQTT forbids No Local then
            options = SubscribeOptions(1, noLocal=not is_shared, retainAsPublished=True,
                                       retainHandling=SubscribeOptions.RETAIN_SEND_IF_NEW_SUB)
            self.client.subscribe(topic, options=options)
        _, (reason,), _ = self.await_answer()
        if reason.is_failure:
            raise Refused(f'the {self.name} refuses subscribe = {topic}: {reason}. Its log may say why')

    def is_ready(self) -> bool:
        return self.is_connected and time.monotonic() >= self.resume_at

    def publish(self, message: Message) -> None:
        if hasattr(message.properties, 'SubscriptionIdentifier'):  # only brokers may send one
            delattr(message.properties, 'SubscriptionIdentifier')
        self.published_at = time.monotonic()
        self.resume_at = self.published_at + 1 / self.settings.rate
        self.client.publish(message.topic, message.payload, 1, message.retain and self.takes_retained,
                            None if self.settings.mqtt3 else message.properties)

    def take_puback(self) -> ReasonCode | None:
        """The answer to publish, if it has come. Ends the connection if the broker answers only pings."""
        if self.answers:
            reason: ReasonCode = self.answers.pop()[1]
            return reason
        if time.monotonic() - self.published_at > 3 * self.settings.keepalive:
            self.client.disconnect()
        return None

    def await_answer(self) -> Any:
        while not self.answers:
            wait([self.client], 1)
            self.poll()
        return self.answers.pop()

    def poll(self) -> None:
        try:
            has_failed = self.client.loop_read() or self.client.loop_write() or self.client.loop_misc()
        except Exception as error:  # such as for the reason code with which Mosquitto refuses a large message
            raise ConnectionError(f'Paho cannot read a packet of the {self.name}: {error}')
        if has_failed and not self.answers:
            raise ConnectionError(f'the connection to the {self.name} is lost')

    def pause(self, why: object) -> None:
        seconds = REFUSED_PAUSE_S if isinstance(why, Refused) else self.pause_s
        self.resume_at = time.monotonic() + seconds
        self.pause_s = min(2 * self.pause_s, MAX_PAUSE_S)
        log(f'{why}. Next attempt in {seconds:g} s')

    def reset_pause(self) -> None:
        self.pause_s = FIRST_PAUSE_S

    def close(self, error: OSError) -> None:
        if link := self.client.socket():
            link.close()
        if self.is_connected and time.monotonic() - self.connected_at > MAX_PAUSE_S:
            self.reset_pause()
        self.is_connected = False
        self.pause(error)


def wait(clients: list[mqtt.Client], seconds: float) -> None:
    """Until one of the clients must be polled."""
    links: list[Any] = [client.socket() for client in clients]
    has_read_ahead = any(isinstance(link, ssl.SSLSocket) and link.pending() for link in links)
    if all(links) and not has_read_ahead:
        select.select(links, [link for link, client in zip(links, clients) if client.want_write()], [], seconds)
