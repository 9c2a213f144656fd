# SPDX-License-Identifier: BSD-3-Clause
"""Plays the lives of devices.py on a real broker, with at most one interruption."""

import signal
from collections import defaultdict
from typing import NamedTuple

import mqtt
from connection import Connection
from devices import FILTERS, SLOT_MS, Life
from process import Broker

QOS = 1


class Interruption(NamedTuple):
    kind: str  # a method of Playback
    slot: int  # it follows the reports of this slot


class Alarm(NamedTuple):
    slot: int
    report: int  # the index of the report that it carries
    n_reports: int  # that the device had made when it arrived


class Playback:
    def __init__(self, plugin: str, lives: list[Life], has_reminders: bool = True):
        self.lives = lives
        self.has_reminders = has_reminders
        self.alarms: list[list[Alarm]] = [[] for _ in lives]
        self.n_reports = [0] * len(lives)
        self.slot = 0
        self.broker = Broker(
            f'upgrade_outgoing_qos true\nglobal_plugin {plugin}\nplugin_opt_per_topic false\n', 'mosquitto.db'
        )

    def play(self, n_slots: int, interruption: Interruption | None = None) -> list[list[Alarm]]:
        """Returns the alarms of each life."""
        reporters = defaultdict(list)
        for device, life in enumerate(self.lives):
            for report in life.reports:
                reporters[report.slot].append(device)
        try:
            self.broker.write('acl', 'user all\ntopic #\n')
            self.start()
            for self.slot in range(n_slots):
                self.publish(reporters[self.slot])
                if interruption and interruption.slot == self.slot:
                    getattr(self, interruption.kind)()
                    self.settle()
                self.pass_slot()
            self.stop()
        except OSError as error:
            raise ChildProcessError(f'{error}; the log ends with:\n{self.broker.log()[-5000:]}') from error
        finally:
            self.broker.close()
        return self.alarms

    def pass_slot(self) -> None:
        self.broker.pass_time(SLOT_MS)
        self.slot += 1
        self.settle()

    def settle(self) -> None:
        """Return when the broker has nothing more to send. A deferred message needs one turn of its loop to become due, and one to be sent."""
        quiet_turns = 0
        while quiet_turns < 3:
            self.subscriber.ping()
            quiet_turns = 0 if self.subscriber.inbox else quiet_turns + 1
            for received in self.subscriber.take(set()):
                device = int(received.properties[b'device'])
                self.alarms[device].append(Alarm(self.slot, int(received.properties[b'n']), self.n_reports[device]))

    def publish(self, devices: list[int]) -> None:
        packets = []
        for device in devices:
            life, n = self.lives[device], self.n_reports[device]
            report = life.reports[n]
            packets.append(
                mqtt.publication(
                    life.topic(device, report),
                    life.payload(device, report),
                    [('device', str(device)), ('n', str(n))],
                    life.retains,
                )
            )
            self.n_reports[device] += 1
        if packets:
            self.publisher.ping(b''.join(packets))
            self.settle()

    def subscribe(self) -> None:
        self.subscriber = Connection(self.broker.address, 'alarms', 'all', window=60_000)
        for i, each in enumerate(FILTERS):
            self.subscriber.subscribe(
                f'{i}/%23?' + (each.text if self.has_reminders else each.text.replace('&refresh:95s', '')), QOS, 0
            )

    def start(self) -> None:
        self.broker.start()
        self.publisher = Connection(self.broker.address, 'devices', 'all', expiry_s=0)
        self.subscribe()

    def hang_up(self) -> None:
        self.publisher.socket.close()
        self.subscriber.socket.close()

    def stop(self) -> None:
        self.broker.process.terminate()
        self.hang_up()  # wakes a broker that was about to sleep
        self.broker.await_exit()

    # ---- interruptions ----

    def reconnect(self) -> None:
        self.subscriber.socket.close()
        self.subscribe()

    def reload(self) -> None:
        self.broker.process.send_signal(signal.SIGHUP)

    def restart(self) -> None:
        self.stop()
        self.start()

    def crash(self) -> None:
        """The broker has saved its sessions and retained messages: no plugin can make up for their loss."""
        self.broker.process.send_signal(signal.SIGUSR1)
        self.settle()
        self.broker.kill()
        self.hang_up()
        self.start()
