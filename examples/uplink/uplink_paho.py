# SPDX-License-Identifier: BSD-3-Clause
"""Paho's client, with what its public interface lacks. Only this file uses Paho's private names."""

import contextlib
import logging
import sys
from typing import Any

try:
    from paho.mqtt import client as mqtt, properties
    from paho.mqtt.client import MQTTMessage as Message
    from paho.mqtt.enums import CallbackAPIVersion
    from paho.mqtt.packettypes import PacketTypes
    from paho.mqtt.properties import Properties
    from paho.mqtt.reasoncodes import ReasonCode
    from paho.mqtt.subscribeoptions import SubscribeOptions
except ImportError:
    sys.exit('this Python lacks Paho 2: see step 1 of README.md')

from uplink_reasons import KEEP_ALIVE_TIMEOUT, PACKET_TOO_LARGE

__all__ = ['Client', 'Message', 'PacketTypes', 'Properties', 'ReasonCode', 'SubscribeOptions']


def require(owner: object, *names: str) -> None:
    for name in names:
        if not hasattr(owner, name):
            sys.exit(
                f"this version of Paho lacks {name}, which the uplink needs. Run: {sys.executable} -m pip install 'paho-mqtt==2.1.0'"
            )


def read_string(data: bytes, _limit: int) -> tuple[str, int]:
    end = 2 + int.from_bytes(data[:2], 'big')
    return data[2:end].decode(errors='replace'), end


require(
    mqtt.Client(CallbackAPIVersion.VERSION2),
    '_handle_disconnect',
    '_handle_pingresp',
    '_handle_pubackcomp',
    '_in_packet',
    '_send_simple_command',
)
require(properties, 'readUTF')

# Paho rejects a property that contains a byte order mark. MQTT allows it, and one such message would block the queue.
setattr(properties, 'readUTF', read_string)


def name_of(code: int) -> str:
    for packet_type in PacketTypes.DISCONNECT, PacketTypes.CONNACK:
        with contextlib.suppress(KeyError, ValueError):
            return str(ReasonCode(packet_type, identifier=code))
    return f'reason code {code:#x}'


class Client(mqtt.Client):
    """One connection with a persistent session. It can send a ping at any time, and knows why it has ended."""

    def __init__(self, client_id: str, mqtt3: bool) -> None:
        super().__init__(
            CallbackAPIVersion.VERSION2,
            client_id,
            clean_session=False if mqtt3 else None,
            protocol=mqtt.MQTTv311 if mqtt3 else mqtt.MQTTv5,
            manual_ack=True,
            reconnect_on_failure=False,
        )
        self.awaits_pingresp = False
        self.end_code: int | None = None
        self.end_text = ''
        self.on_disconnect = self.note_disconnect
        errors = logging.Logger('paho', logging.ERROR)
        errors.addFilter(self.note_error)
        self.enable_logger(errors)

    def ping(self) -> None:
        """Paho's own pings go on, and they alone decide when the link counts as dead."""
        self.awaits_pingresp = True
        self._send_simple_command(mqtt.PINGREQ)

    def _handle_pingresp(self) -> Any:
        self.awaits_pingresp = False
        return super()._handle_pingresp()

    def _handle_disconnect(self) -> Any:
        """Paho discards a reason code that comes without properties."""
        self.note_code(self._in_packet['packet'][0] if self._in_packet['packet'] else 0)
        return super()._handle_disconnect()

    def _handle_pubackcomp(self, cmd: Any) -> Any:
        """Mosquitto's message_size_limit answers with a code that MQTT does not allow here. Paho raises, and the connection ends."""
        if self._in_packet['packet'][2:3] == bytes([PACKET_TOO_LARGE]):
            self.note_code(PACKET_TOO_LARGE)
        return super()._handle_pubackcomp(cmd)

    def note_code(self, code: int) -> None:
        self.end_code, self.end_text = code, name_of(code)

    def note_disconnect(self, _client: object, _data: object, _flags: object, reason: ReasonCode, more: object) -> None:
        if reason.value == KEEP_ALIVE_TIMEOUT:  # also if Paho has given up waiting
            self.note_code(reason.value)
        if words := getattr(more, 'ReasonString', ''):
            self.end_text += f' ({words[:200]!r})'

    def note_error(self, record: logging.LogRecord) -> bool:
        """Paho only logs the errors of the socket, such as an alert of TLS."""
        self.end_text = self.end_text or record.getMessage().removeprefix('failed to receive on socket: ')
        return False
