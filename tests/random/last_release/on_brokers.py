# SPDX-License-Identifier: BSD-3-Clause
"""Plays the same history on a broker with each of two builds. Compares what each client gets, and in which step."""

import json
import os
import select
import signal
from collections import defaultdict
from collections.abc import Iterator
from itertools import groupby, takewhile
from typing import Any, NamedTuple

import mqtt
from builds import Build
from connection import Connection, Received, publish_packets
from difference import REFUSED, Difference, Effect
from process import STORES, Broker

Step = tuple[Any, ...]  # a method of Player, and its arguments
GRANTED = 'granted'
MARK = (b'alarm_ended', b'true')
AS_WITHOUT_RESTART = 'after a restart, as the last release without it'  # situations
RETAINED_AGAIN = 'the payload of the alarm came again, retained'
REPEATED_DELETION = 'an empty retained message follows another'
NO_READING = 'the sensor became unavailable'
AGAIN_AFTER_RESTART = 'after a restart, on a topic that has had a message'
CONFIGURATION = '''{above}
log_dest stdout
log_dest file {folder}/log
persistence_location {folder}/
global_plugin {plugin}
{lines}
listener 0 {folder}/socket
allow_anonymous true
{listener}
'''


class Setting(NamedTuple):
    name: str
    lines: str = ''  # below global_plugin
    above: str = ''
    listener: str = ''
    config_file: dict[str, Any] | None = None
    store: str | None = 'mosquitto.db'

    def configuration(self, folder: str, plugin: str) -> str:
        lines = [self.lines, 'plugin_opt_config_file config.json' * (self.config_file is not None)]
        if self.store:
            lines.append(STORES[self.store].format(plugins=os.environ['MOSQUITTO_PLUGINS']))
        return CONFIGURATION.format(
            above=self.above, folder=folder, plugin=plugin, lines='\n'.join(lines), listener=self.listener
        )


class Event(NamedTuple):
    """A message, or with only a text: a code of a SUBACK, or the end of the connection."""

    text: str
    topic: str = ''
    qos: int = 0
    retain: bool = False
    properties: tuple[tuple[bytes, bytes], ...] = ()

    def unmarked(self) -> 'Event':
        return self._replace(properties=tuple(pair for pair in self.properties if pair != MARK))

    def __str__(self) -> str:
        properties = ''.join(f' {name.decode()}={value.decode()}' for name, value in self.properties)
        return (
            f'{self.topic} {self.text:.60} (QoS {self.qos}{" retained" * self.retain}{properties})'
            if self.topic
            else self.text
        )


Events = dict[str, list[Event]]  # of one step, for each client


def event_of(received: Received) -> Event:
    return Event(
        received.payload.decode(), received.topic, received.qos, received.retain, tuple(received.properties.items())
    )


class Player:
    def __init__(self, setting: Setting, build: Build):
        self.setting = setting
        self.broker = Broker('', setting.store or 'mosquitto.db')
        self.broker.configuration = setting.configuration(str(self.broker.folder), build.plugin)
        self.broker.write('config.json', json.dumps(setting.config_file))
        self.broker.write('acl', 'user device\ntopic #\nuser reader\ntopic read #\ntopic deny d/1\n')
        self.connections: dict[str, Connection] = {}
        self.unreleased: dict[str, set[bytes]] = defaultdict(set)
        self.events: Events = defaultdict(list)
        self.n_published = 0

    def play(self, steps: list[Step]) -> list[Events]:
        result: list[Events] = []
        try:
            self.start()
            for name, *arguments in steps:
                self.events = defaultdict(list)
                getattr(self, name)(*arguments)
                self.settle()
                result.append(self.events)
        except OSError as error:
            raise ChildProcessError(f'{error}; the log ends with:\n{self.broker.log()[-3000:]}') from error
        finally:
            self.broker.close()
        return result

    def settle(self) -> None:
        """Return when the broker has nothing more to send, as in tests/random/promises/world.py."""
        quiet_turns = 0
        while quiet_turns < 3:
            self.publisher.ping()
            quiet_turns += 1
            readable = select.select(self.connections.values(), [], [], 0)[0]
            for client, connection in list(self.connections.items()):
                if connection in readable or connection.inbox or connection.releases:
                    quiet_turns = 0
                    self.receive(client, connection in readable)

    def receive(self, client: str, is_readable: bool) -> None:
        connection = self.connections[client]
        try:
            if is_readable:
                connection.read()
            self.events[client] += map(event_of, connection.take(self.unreleased[client]))
        except ConnectionError:
            self.events[client].append(Event('disconnected'))
            self.connections.pop(client).socket.close()

    def start(self) -> None:
        self.broker.start()
        self.publisher = Connection(self.broker.address, 'devices', 'device', expiry_s=0)

    # ---- steps ----

    def publish(self, topic: str, payload: bytes, qos: int = 1, retain: bool = False) -> None:
        self.n_published += 1
        self.broker.pass_time(1)  # no two timers begin together
        self.publisher.ping(publish_packets(topic, payload, qos, retain, self.n_published))

    def wait(self, ms: int) -> None:
        self.broker.pass_time(ms)

    def connect(self, client: str, user: str = 'reader') -> None:
        if client not in self.connections:
            self.connections[client] = Connection(self.broker.address, client, user)

    def leave(self, client: str) -> None:
        if client in self.connections:
            self.connections[client].disconnect()
            self.connections.pop(client).socket.close()

    def subscribe(self, client: str, texts: list[str], options: int = 1) -> None:
        self.connect(client)
        self.settle()
        for text in texts:
            code = self.connections[client].ask(
                mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([text], options)), mqtt.SUBACK
            )[-1]
            self.events[client].append(Event(f'{GRANTED} {code}' if code <= 2 else f'{REFUSED} {code:#x}'))

    def unsubscribe(self, client: str, text: str) -> None:
        self.connect(client)
        self.connections[client].unsubscribe(text)

    def write(self, name: str, content: bytes) -> None:
        (self.broker.folder / name).write_bytes(content)

    def reload(self) -> None:
        self.broker.process.send_signal(signal.SIGHUP)

    def leave_all(self) -> None:
        for client in list(self.connections):
            self.leave(client)

    def stop(self) -> None:
        self.leave_all()
        self.broker.process.terminate()
        self.publisher.socket.close()  # wakes a broker that was about to sleep
        self.broker.await_exit()

    def restart(self, other_plugin: str = '') -> None:
        self.stop()
        if other_plugin:
            self.broker.configuration = self.setting.configuration(str(self.broker.folder), other_plugin)
        self.start()

    def fail_with(self, other_plugin: str, words: str) -> None:
        """The broker must not start with that plugin, and must log `words`. Then it starts with the present one."""
        self.stop()
        present = self.broker.configuration
        self.broker.configuration = self.setting.configuration(str(self.broker.folder), other_plugin)
        if self.broker.try_start() or self.broker.process.wait() == 0 or words not in self.broker.log():
            raise ChildProcessError(f'no failed start says "{words}"')
        self.broker.configuration = present
        self.start()


def summary(texts: list[str]) -> str:
    runs = [(text, len(list(run))) for text, run in groupby(texts)]
    return ' | '.join(f'{n} times ' * (n > 1) + text for text, n in runs)


def effect_of(before: list[Event], after: list[Event]) -> Effect:
    if len(before) == len(after) and all(old in (new, new.unmarked()) for old, new in zip(before, after)):
        return 'marked'
    if len(before) == len(after) and all(new in (old, old.unmarked()) for old, new in zip(before, after)):
        return 'unmarked'
    changes = {
        (old.text.split()[0], new.text.split()[0]) for old, new in zip(before, after) if not old.topic and not new.topic
    }
    if (GRANTED, REFUSED) in changes:
        return 'refused'
    if (REFUSED, GRANTED) in changes:
        return 'accepted'
    if set(before) == set(after):
        if len(before) == len(after):
            return 'order'
        return 'more repeats' if len(after) > len(before) else 'fewer repeats'
    if set(before) < set(after):
        return 'more'
    return 'fewer' if set(before) > set(after) else 'other'


def describe_results(before: list[Event], after: list[Event]) -> list[str]:
    equal = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], zip(before, after)))
    return [
        f'the first {equal} events of this step are equal',
        *(
            f'{when} {summary([str(event) for event in events[equal:]]):.500}'
            for when, events in [('before:', before), ('after: ', after)]
        ),
    ]


def number_of(event: Event) -> int:
    """Which published message this is, from 1 on. 0: it is none of them."""
    return int(dict(event.properties).get(b'n', 0))


def first_deletion(event: Event, steps: list[Step]) -> int | None:
    """The number of the deletion that an event repeats. None: it is not a repeated deletion."""
    published = [step for step in steps if step[0] == 'publish'][: number_of(event)]
    on_topic = [(n, step[2]) for n, step in enumerate(published, 1) if step[1] == event.topic]
    run = [n for n, _ in takewhile(lambda message: message[1] == b'', reversed(on_topic))]
    return run[-1] if len(run) > 1 and not event.text else None


def identities(events: set[Event]) -> set[tuple[str, str, int]]:
    return {(event.topic, event.text, number_of(event)) for event in events}


def lacks_only_repeated_deletions(
    before: set[Event], after: set[Event], earlier: set[Event], steps: list[Step]
) -> bool:
    """The client must get the first deletion instead of the repeats, or have it already."""
    firsts = {(event.topic, '', first_deletion(event, steps)) for event in before - after}
    return bool(firsts) and identities(after - before) <= firsts <= identities(after | earlier)


class History(NamedTuple):
    setting: Setting
    steps: list[Step]
    name: str = ''

    def result(self, build: Build) -> str:
        played = Player(self.setting, build).play(self.steps)
        return summary(
            [
                event.text + ' (ended)' * (MARK in event.properties)
                for events in played
                for client in sorted(events)
                for event in events[client]
            ]
        )

    def first_subscription(self, client: str) -> str:
        return next(str(step[2][0]) for step in self.steps if step[:2] == ('subscribe', client))

    def describe(self, client: str, last: int) -> list[str]:
        """The last steps that concern a client."""
        steps = [
            step
            for step in self.steps[: last + 1]
            if step[0] not in ('connect', 'leave', 'subscribe') or step[1] == client
        ]
        return [f'{" ".join(map(str, step)):.150}' for step in steps[-12:]]

    def situation(
        self, old: Build, client: str, last: int, before: set[Event], after: set[Event], earlier: set[Event]
    ) -> str:
        """After a restart, this says what the old build delivers if it is never restarted."""
        steps = self.steps[: last + 1]
        if ('restart',) in steps and before != after:
            played = Player(self.setting, old).play(
                [('leave_all',) if step == ('restart',) else step for step in steps]
            )
            undisturbed = {event for events in played for event in events[client]}
            loses_nothing = not (before - after) & undisturbed
            if loses_nothing and after - before <= undisturbed:
                return AS_WITHOUT_RESTART
            if loses_nothing and {event.topic for event in after - before} <= {event.topic for event in undisturbed}:
                return AGAIN_AFTER_RESTART
        if lacks_only_repeated_deletions(before, after, earlier, steps):
            return REPEATED_DELETION
        return self.name or str(steps[-1][0])

    def what_followed(self, alarm: Event, last: int) -> str:
        """The situation of an alarm whose mark differs: what was published on its topic afterwards."""
        published = [step[1:] for step in self.steps[: last + 1] if step[0] == 'publish']
        own, *later = published[int(dict(alarm.properties)[b'n']) - 1 :]
        later = [message for message in later if message[0] == own[0]]
        if b'silent' in dict(alarm.properties):
            return RETAINED_AGAIN if any(m[1] == own[1] and any(m[3:]) for m in later) else 'other reports'
        return NO_READING if any(b'unavailable' in m[1] for m in later) else 'other reports'

    def differences(self, old: Build, new: Build, old_setting: Setting | None = None) -> Iterator[Difference]:
        """The first of each client. What follows may be its consequence, except after a mark."""
        done: set[str] = set()
        played = Player(old_setting or self.setting, old).play(self.steps), Player(self.setting, new).play(self.steps)
        for i, (before, after) in enumerate(zip(*played)):
            for client in sorted((before.keys() | after.keys()) - done):
                if before[client] != after[client]:
                    details = self.describe(client, i) + describe_results(before[client], after[client])
                    effect = effect_of(before[client], after[client])
                    if effect in ('marked', 'unmarked'):
                        changed = [event for event, other in zip(before[client], after[client]) if event != other]
                        for situation in sorted({self.what_followed(alarm, i) for alarm in changed}):
                            yield Difference(
                                self.setting.name, self.first_subscription(client), situation, effect, details
                            )
                        continue
                    done.add(client)
                    earlier = {event for events in played[1][:i] for event in events[client]}
                    situation = self.situation(old, client, i, set(before[client]), set(after[client]), earlier)
                    yield Difference(self.setting.name, self.first_subscription(client), situation, effect, details)
