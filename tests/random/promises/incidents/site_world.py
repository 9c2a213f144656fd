# SPDX-License-Identifier: BSD-3-Clause
"""Plays a history of a site against a real broker. Records what each pager must see, and what it has received."""

import json
import select
import signal
from dataclasses import dataclass, field, replace
from itertools import count, groupby
from typing import NamedTuple

import mqtt
from connection import Connection, Received, publish_packets
from ledger import Incident, Ledger
from process import Broker
from site_history import SMALL_QUEUE, STRIDE_S, TIME_S, Alarm, History, Pager, Report, Says

REST_STRIDES = 27  # longer than the plugin may take to recover from a full queue
WHOLE_TIME_STRIDES = TIME_S // STRIDE_S + 1
CONTROL = '$CONTROL/subscription-filter/v1'


class Arrival(NamedTuple):
    time: int
    alarm: str  # the name of the one whose Subscription Identifier it has
    topic: str
    number: int  # of the message that it carries; 0 if it has none
    qos: int
    state: str
    alarm_id: str
    reason: str
    has_right_payload: bool


@dataclass
class Record:
    """Of one pager."""

    pager: Pager
    incidents: list[Incident] = field(default_factory=list)
    arrivals: list[Arrival] = field(default_factory=list)
    crashes: list[int] = field(default_factory=list)
    rests: dict[int, set[str]] = field(default_factory=dict)  # when nothing was on its way, with the IDs of listAlarms


@dataclass
class Client:
    record: Record
    ledgers: dict[str, Ledger]
    connection: Connection | None = None
    is_stalled: bool = False
    has_session: bool = False
    is_saved: bool = False  # mosquitto.db has its session
    unreleased: set[bytes] = field(default_factory=set)  # Connection.take


class Site:
    def __init__(self, history: History, plugin: str):
        self.history = history
        self.now = 0
        self.numbers = count(1)
        self.reports: dict[int, Report] = {}  # by number
        self.retained: dict[str, tuple[int, Report]] = {}  # as devices have left them
        self.saved: dict[str, tuple[int, Report]] = {}  # those in mosquitto.db
        self.rolled_back: dict[str, Report] = {}  # the last report of each topic whose retained message is older
        self.has_edit_since_save = False
        self.are_timers_vague = False
        self.clients = {
            pager.name: Client(Record(pager), {alarm.name: Ledger(alarm) for alarm in pager.alarms})
            for pager in history.pagers
        }
        lines = f'max_queued_messages {history.queue}\n' + 'upgrade_outgoing_qos true\n' * history.upgrades_qos
        lines += f'global_plugin {plugin}\nplugin_opt_control true\nplugin_opt_control_users device\n'
        self.broker = Broker(lines, history.store)
        self.broker.write('acl', f'user device\ntopic #\ntopic {CONTROL}/#\nuser reader\ntopic read #\n')

    def play(self) -> list[Record]:
        try:
            self.start()
            self.all_come_back()
            for name, *arguments in [*self.history.steps, ('rest',)]:
                self.now += 1
                getattr(self, name)(*arguments)
                self.settle()
            self.stop()
        except OSError as error:
            raise ChildProcessError(f'{error}; the log ends with:\n{self.broker.log()[-5000:]}') from error
        finally:
            self.broker.close()
        for client in self.clients.values():
            client.record.incidents = [each for ledger in client.ledgers.values() for each in ledger.incidents]
        return [client.record for client in self.clients.values()]

    def ledgers(self) -> list[Ledger]:
        return [ledger for c in self.clients.values() if c.has_session for ledger in c.ledgers.values()]

    # ---- recording ----

    def read_pagers(self) -> bool:
        """Those that are not stalled acknowledge what has arrived. Returns whether anything has happened."""
        readers = {c.connection: c for c in self.clients.values() if c.connection}
        is_busy = False
        for connection in select.select(readers, [], [], 0)[0]:
            connection.read()
            is_busy = True
        for connection, client in readers.items():
            if (connection.inbox or connection.releases) and not client.is_stalled:
                is_busy = True
                for received in connection.take(client.unreleased):
                    self.receive(client, received)
        return is_busy

    def settle(self) -> None:
        """Return when the broker has sent nothing for four turns of its loop. Each ping takes one."""
        quiet_turns = 0
        while quiet_turns < 4:
            self.publisher.ping()
            quiet_turns = 0 if self.read_pagers() else quiet_turns + 1

    def receive(self, client: Client, received: Received) -> None:
        if received.topic != 'noise':
            topic = '/'.join(received.topic.split('/')[-2:])  # without a prefix
            labels = [received.properties.get(b'alarm_' + name, b'').decode() for name in (b'state', b'id', b'reason')]
            number = int(received.properties.get(b'n', 0))
            alarm = ['', *client.ledgers][received.subscription_id]
            state, alarm_id, reason = labels
            is_known = alarm in client.ledgers and number in self.reports
            is_right = not is_known or received.payload == client.ledgers[alarm].alarm.payload_of(self.reports[number])
            client.record.arrivals.append(
                Arrival(self.now, alarm, topic, number, received.qos, state, alarm_id, reason, is_right)
            )

    def listed_ids(self, name: str) -> set[str]:
        command = {'command': 'listAlarms', 'clientid': name}
        self.publisher.ping(mqtt.publication(CONTROL, json.dumps({'commands': [command]}).encode()))
        while not self.publisher.inbox:
            self.publisher.read()
        return {row['id'] for row in json.loads(self.publisher.inbox.pop().payload)['responses'][0]['data']['alarms']}

    # ---- steps of devices and clocks ----

    def enter(self, reports: tuple[Report, ...]) -> list[tuple[int, Report]]:
        """Number the reports, and enter them in the ledgers."""
        numbered = [(next(self.numbers), report) for report in reports]
        self.reports.update(numbered)
        for number, report in numbered:
            for ledger in self.ledgers():
                ledger.read(self.now, number, report)
            if report.retain:
                self.retained[report.topic] = number, report
                self.rolled_back.pop(report.topic, None)
        return numbered

    def send(self, numbered: list[tuple[int, Report]]) -> None:
        """Reports go in one write, so the broker has no pause between them. Only a will needs a connection of its own."""
        for is_will, run in groupby(numbered, key=lambda each: each[1].is_will):
            if not is_will:
                self.publisher.ping(b''.join(publish_packets(r.topic, r.payload, r.qos, r.retain, n) for n, r in run))
                continue
            for number, report in run:
                will = report.topic, report.payload, report.qos, number
                device = Connection(self.broker.address, 'dying', 'device', expiry_s=0, will=will)
                with device.socket:
                    device.disconnect(expiry_s=0, with_will=True)

    def publish(self, *reports: Report) -> None:
        self.send(self.enter(reports))

    def noise(self) -> None:
        """It fills the small queue of a pager that does not read."""
        self.publisher.ping(b''.join(publish_packets('noise', b'x', 1, False, n) for n in range(12)))

    def wait(self, n_strides: int) -> None:
        """A restart or an edit can give a timer its full time again, so the wait after one is long enough for that."""
        if self.are_timers_vague:
            n_strides = max(n_strides, WHOLE_TIME_STRIDES)
            self.are_timers_vague = False
        for ledger in self.ledgers():
            ledger.pass_time(self.now, n_strides * STRIDE_S)
        for _ in range(n_strides):
            self.broker.pass_time(1000 * STRIDE_S)
            self.settle()
            while self.broker.is_rewriting():  # or chance would decide what a crash finds
                self.settle()

    def rest(self) -> None:
        self.all_come_back()
        self.wait(REST_STRIDES)
        for name, client in self.clients.items():
            client.record.rests[self.now] = self.listed_ids(name)

    # ---- steps of pagers ----

    def send_subscription(self, client: Client, ledger: Ledger) -> None:
        assert client.connection
        identifier = list(client.ledgers).index(ledger.alarm.name) + 1
        client.connection.subscribe(str(ledger.alarm), client.record.pager.qos, identifier)
        for number, report in self.retained.values():
            if report.topic not in self.rolled_back and report.says is not Says.RETIREMENT:
                ledger.replay(self.now, number, report)

    def subscribe(self, name: str) -> None:
        client = self.clients[name]
        for ledger in client.ledgers.values() if client.connection else []:
            self.send_subscription(client, ledger)

    def repair_retained(self) -> None:
        """A new filter or session cannot know that a retained message is outdated, so its device reports first."""
        self.publish(*(replace(report, stamp=report.stamp + 1) for report in self.rolled_back.values()))

    def edit(self, name: str, alarm: Alarm) -> None:
        client = self.clients[name]
        ledger = client.ledgers[alarm.name]
        old = ledger.alarm
        if client.connection and alarm != old:
            self.repair_retained()
            self.publish(*ledger.needed_for_edit(alarm))
            ledger.edit(self.now, alarm)
            self.has_edit_since_save = self.are_timers_vague = True
            self.send_subscription(client, ledger)
            if alarm.is_prefix:
                client.connection.unsubscribe(str(old))

    def stall(self, name: str) -> None:
        self.clients[name].is_stalled = True

    def leave(self, name: str) -> None:
        if connection := self.clients[name].connection:
            connection.disconnect()
            self.cut(name)

    def cut(self, name: str) -> None:
        """What a stalled pager has not acknowledged is lost with its connection."""
        client = self.clients[name]
        if client.connection:
            client.connection.socket.close()
            client.connection = None

    def come_back(self, name: str) -> None:
        client = self.clients[name]
        pager = client.record.pager
        client.is_stalled = False
        if client.connection:
            return
        client.connection = Connection(self.broker.address, name, 'reader', pager.window)
        if not client.has_session:
            self.repair_retained()
            client.has_session = True
            client.connection.subscribe('noise', 1)
            self.subscribe(name)
        elif pager.subscribes_again:
            self.subscribe(name)

    def all_come_back(self) -> None:
        for name in self.clients:
            self.come_back(name)
        self.settle()

    # ---- steps of the operator ----

    def start(self) -> None:
        self.broker.start()
        self.publisher = Connection(self.broker.address, 'devices', 'device', expiry_s=0)
        self.publisher.subscribe(CONTROL + '/response')
        self.settle()

    def stop(self) -> None:
        self.broker.process.terminate()
        self.publisher.socket.close()  # wakes a broker that was about to sleep
        self.broker.await_exit()

    def start_again(self) -> None:
        """The pagers return only with their next step."""
        for name in self.clients:
            self.cut(name)
        for ledger in self.ledgers():
            ledger.interrupt()
        self.are_timers_vague = True
        self.start()

    def note_save(self) -> None:
        self.has_edit_since_save = False
        self.saved |= {topic: each for topic, each in self.retained.items() if topic not in self.rolled_back}
        for client in self.clients.values():
            client.is_saved = client.has_session

    def save(self) -> None:
        self.broker.process.send_signal(signal.SIGUSR1)
        self.note_save()

    def reload(self) -> None:
        self.broker.process.send_signal(signal.SIGHUP)

    def empty_small_queues(self) -> None:
        """A start with persist-sqlite cuts a full queue, also without the plugin (docs/internals/broker.md, F69)."""
        if self.history.store == 'sqlite' and self.history.queue == SMALL_QUEUE:
            self.all_come_back()

    def restart(self) -> None:
        self.empty_small_queues()
        self.stop()
        self.note_save()
        self.start_again()

    def crash(self, *reports: Report) -> None:
        """The broker dies just after it has read the reports. Their devices send them again, as MQTT asks."""
        self.empty_small_queues()
        numbered = self.enter(reports)
        self.send(numbered)
        self.read_pagers()
        self.broker.kill()
        self.publisher.socket.close()
        self.note_crash()
        self.start_again()
        self.send(numbered)
        for report in reports:
            self.rolled_back.pop(report.topic, None)
        if self.has_edit_since_save:
            self.repair_retained()

    def note_crash(self) -> None:
        has_lost_unsaved = self.history.store == 'mosquitto.db'
        if has_lost_unsaved:
            self.rolled_back = {t: each[1] for t, each in self.retained.items() if self.saved.get(t) != each}
        for client in self.clients.values():
            client.record.crashes.append(self.now)
            # The broker can have lost a packet identifier of QoS 2, and will then use it again (tests/rare-cases.md).
            client.unreleased.clear()
            for ledger in client.ledgers.values():
                ledger.crash()
                if has_lost_unsaved and not client.is_saved:
                    ledger.lose_session(self.now)
                    client.has_session = False
