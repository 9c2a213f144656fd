#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Forwards messages between two MQTT brokers, the edge and the cloud. Usage: uplink.py uplink.ini

It stores nothing. It acknowledges a message only after the other broker has, so messages wait in the broker that they
came from. It sends one message at a time in each direction. That keeps the order, and shows which one a broker refuses.
"""
import os
import signal
import sys
import time

from uplink_broker import QUOTA_EXCEEDED, REFUSED_PAUSE_S, Broker, Message, ReasonCode, log, wait
from uplink_settings import read_settings

MAX_INBOX = 10000  # for messages with QoS 0, which a broker hands over without limit
MAX_BREAKS = 3  # this many broken connections without an accepted message count as a refusal
FIRST_REPORT_S = 10.0  # for the line that says what was forwarded
REPORT_S = 60.0


def describe(message: Message) -> str:
    return f'{message.topic[:200]!r} ({len(message.payload)} bytes)'


class Route:
    """Forwards what `source` delivers to `target`, and acknowledges it in order.

    A refused message stays in the inbox, and the next one is tried. If the target accepts that one, its policy may just
    have been corrected. The refused messages therefore get a last try, and are dropped only if they fail it.
    """

    def __init__(self, source: Broker, target: Broker) -> None:
        self.source = source
        self.target = target
        self.inbox: list[Message] = []  # not yet acknowledged, the oldest first
        self.position = 0  # of the message to send; the target has refused those before it
        self.refusals: list[str] = []  # the reasons for the first messages of the inbox
        self.retry_at = 0.0  # when to begin again, if the target has refused them all
        self.overtaker: Message | None = None  # accepted; the messages before it have their last try
        self.sent: Message | None = None  # awaits its PUBACK
        self.breaks = 0
        self.messages = self.bytes = 0  # forwarded so far
        source.on_message = self.receive

    def receive(self, message: Message) -> None:
        if message.qos == 0 and len(self.inbox) >= MAX_INBOX:
            log(f'dropped {describe(message)}: too many messages with QoS 0 wait. '
                f'Set upgrade_outgoing_qos true at the {self.source.name}')
        else:
            self.inbox.append(message)

    def next_message(self) -> Message | None:
        return self.inbox[self.position] if self.position < len(self.inbox) else None

    def step(self) -> None:
        if self.sent and (reason := self.target.take_puback()):
            if self.sent is self.next_message():  # otherwise it has left the inbox meanwhile
                self.handle_answer(reason)
            self.sent = None
        if not self.next_message() and time.monotonic() >= self.retry_at:
            self.position = 0
        if not self.sent and self.target.is_ready() and (message := self.next_message()):
            self.sent = message
            self.target.publish(message)

    def handle_answer(self, reason: ReasonCode) -> None:
        if reason.value == QUOTA_EXCEEDED:
            self.target.pause(f'the {self.target.name} says: {reason}. If it limits messages a second, set rate')
        elif reason.is_failure:
            self.handle_refusal(str(reason))
        else:
            self.handle_success()

    def handle_success(self) -> None:
        self.breaks = 0
        self.target.reset_pause()
        if self.position == 0:
            self.acknowledge_oldest()
            self.start_over()  # an overtaker is sent again, so that the newest value arrives last
        else:
            self.start_over()
            self.overtaker = self.sent

    def handle_refusal(self, reason: str) -> None:
        if self.overtaker:
            self.target.reset_pause()
            self.acknowledge_oldest(reason)
            if self.inbox[0] is self.overtaker:
                self.acknowledge_oldest()
                self.overtaker = None
            return
        self.refusals[self.position:self.position + 1] = [reason]
        self.position += 1
        if not self.next_message():
            self.retry_at = time.monotonic() + REFUSED_PAUSE_S
            log(f'the {self.target.name} refuses every waiting message ({len(self.inbox)}), '
                f'first {describe(self.inbox[0])}: {self.refusals[0]}. They are tried again every '
                f'{REFUSED_PAUSE_S:g} s. To discard them, run: sudo kill -USR1 {os.getpid()}')

    def acknowledge_oldest(self, refusal: str = '') -> None:
        """It was forwarded, or else is dropped for this refusal."""
        message = self.inbox.pop(0)
        if refusal:
            log(f'dropped {describe(message)}, which the {self.target.name} refuses: {refusal}')
        else:
            self.messages += 1
            self.bytes += len(message.payload)
        self.source.client.ack(message.mid, message.qos)

    def start_over(self) -> None:
        self.position = 0
        self.refusals = []
        self.overtaker = None

    def discard_refused(self) -> None:
        for reason in self.refusals:
            self.acknowledge_oldest(reason)
        if self.refusals:
            self.start_over()

    def handle_lost_target(self) -> None:
        """Some brokers refuse a message by closing the connection. A silent link is not the message's fault."""
        if self.sent and self.sent is self.next_message() and not self.target.is_loss_temporary:
            self.breaks += 1
            if self.breaks >= MAX_BREAKS:
                self.handle_refusal('the connection ends')
        self.sent = None

    def handle_lost_source(self) -> None:
        """The source will deliver its messages again, except those with QoS 0."""
        self.inbox = [message for message in self.inbox if message.qos == 0]
        self.start_over()

    def report(self) -> str:
        return f'to the {self.target.name} {self.messages} messages, {self.bytes} bytes'


def serve(broker: Broker, to_it: Route, from_it: Route) -> None:
    try:
        broker.serve()
    except OSError as error:
        to_it.handle_lost_target()
        from_it.handle_lost_source()
        broker.close(error)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit('Usage: uplink.py uplink.ini')
    edge, cloud = map(Broker, read_settings(sys.argv[1]))
    up, down = Route(edge, cloud), Route(cloud, edge)
    signals: list[int] = []
    signal.signal(signal.SIGUSR1, lambda number, _frame: signals.append(number))
    signal.signal(signal.SIGINT, signal.SIG_DFL)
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
        report = f'forwarded since the start: {up.report()}; {down.report()}'
        if report != reported and now >= report_at:
            log(report)
            reported, report_at = report, now + REPORT_S
        times = edge.resume_at, cloud.resume_at, up.retry_at, down.retry_at, now + 1
        clients = [broker.client for broker in (edge, cloud) if broker.is_connected]
        wait(clients, min(at - now for at in times if at > now))


if __name__ == '__main__':
    main()
