# SPDX-License-Identifier: BSD-3-Clause
"""Tests of the judge itself. They change the record of a fixed history, so that it shows a fault near an excused case, or lacks one cause
of the excuse. The judge must then report a breach."""

from copy import deepcopy
from dataclasses import replace
from typing import Any, Callable, Iterator, NamedTuple

from excuses import ALL_HOT
from promises import DOUBT, check
from record import Fault, Record


class Forgery(NamedTuple):
    text: str
    apply: Callable[[Record], None]


def without(fault: Fault, nth: int = 0) -> Forgery:
    def apply(record: Record) -> None:
        troubles = record.subscriptions[0].troubles
        troubles.remove([t for t in troubles if t.fault is fault][nth])

    return Forgery(f'without {fault.name}', apply)


def lose(*numbers: int, subscription: int = 0) -> Forgery:
    def apply(record: Record) -> None:
        s = record.subscriptions[subscription]
        s.copies = [c for c in s.copies if c.offer.number not in numbers]

    return Forgery(f'subscription {subscription} loses {list(numbers)}', apply)


def repeat(number: int, times: int = 1) -> Forgery:
    def apply(record: Record) -> None:
        copies = record.subscriptions[0].copies
        at = [c.offer.number for c in copies].index(number)
        copies[at:at] = [copies[at]] * times

    return Forgery(f'{times} more copies of {number}', apply)


def alter(number: int, subscription: int = 0, **fields: Any) -> Forgery:
    def apply(record: Record) -> None:
        s = record.subscriptions[subscription]
        s.copies = [c._replace(**fields) if c.offer.number == number else c for c in s.copies]

    return Forgery(f'subscription {subscription} gets {number} with {fields}', apply)


def repeat_last(number: int) -> Forgery:
    def apply(record: Record) -> None:
        copies = record.subscriptions[0].copies
        at = max(i for i, c in enumerate(copies) if c.offer.number == number)
        copies.insert(at + 1, copies[at]._replace(place=copies[at].place + 1))

    return Forgery(f'a later copy of {number}', apply)


def acknowledge_all(record: Record) -> None:
    for trouble in record.subscriptions[0].troubles:
        trouble.in_flight = frozenset()


def end_alarm(number: int) -> Forgery:
    def apply(record: Record) -> None:
        s = record.subscriptions[0]
        s.offers = [o._replace(message=replace(o.message, v=20)) if o.number == number else o for o in s.offers]

    return Forgery(f'{number} ends the alarm', apply)


def exchange_prefixes(number: int) -> Forgery:
    """Each prefix still gets the message, but with the Subscription Identifier of the other."""

    def apply(record: Record) -> None:
        for i, other in enumerate(reversed(record.subscriptions[:2])):
            alter(number, i, prefix=other.job.prefix).apply(record)

    return Forgery(f'the copies of {number} exchange their prefixes', apply)


def swap(older: int, newer: int) -> Forgery:
    """The older alarm gets the mark, so that only the order is wrong."""

    def apply(record: Record) -> None:
        pair = record.subscriptions[:2]
        places = {c.offer.number: c.place for s in pair for c in s.copies}
        for i in range(len(pair)):
            alter(older, i, place=places[newer], is_marked=True).apply(record)
            alter(newer, i, place=places[older]).apply(record)

    return Forgery(f'alarm {older} follows alarm {newer}', apply)


NO_VALUE, NO_ALARM, SWAPPED, OLDER = (
    'a value does not arrive',
    'an alarm does not arrive',
    'are swapped',
    'an older message follows',
)
LAST = 1000  # a place after all copies

# For each history: the forgery, words of the breach, and the number of the message that the breach must name.
FORGERIES: dict[str, list[tuple[Forgery, str, int]]] = {
    'value-through-overlap': [
        (without(Fault.DROPPED), NO_VALUE, 20),
        (lose(18, subscription=1), NO_VALUE, 20),
        (lose(21), NO_VALUE, 21),
    ],
    'equal-alarms-merge': [(lose(20), NO_ALARM, 20)],
    'guessed-prefix': [
        (without(Fault.KILL), 'the wrong prefix', 2),
        (alter(2, subscription=1, prefix=ALL_HOT.prefixed().prefix), 'that its filter excludes', 2),
    ],
    'standing-alarm-in-crash': [
        (alter(1, prefix=''), 'does not reach its callback', 1),
        (exchange_prefixes(1), 'does not reach its callback', 1),
    ],
    'denied-while-away': [
        (without(Fault.RESTART), NO_ALARM, 2),
        (without(Fault.AWAY), NO_ALARM, 2),
        (without(Fault.DENIED), NO_ALARM, 1),
        (lose(3), NO_ALARM, 3),
    ],
    'old-alarm-in-overlap': [
        (without(Fault.KILL), OLDER, 3),
        (lose(5, subscription=1), OLDER, 3),
        (lose(5), NO_ALARM, 5),
    ],
    'alarm-after-reminder': [(without(Fault.KILL), OLDER, 1), (alter(2, qos=1), OLDER, 1)],
    'doubted-alarm': [
        (Forgery('nothing is in flight', acknowledge_all), 'repeated', 1),
        (lose(1, subscription=1), 'repeated', 1),
        (alter(1, subscription=1, qos=0), 'twice', 1),
        (repeat_last(1), 'repeated', 1),
        (end_alarm(2), 'repeated', 1),
        (lose(1), NO_ALARM, 1),
    ],
    'retained-burst-repeat': [
        (alter(3, retain=False), 'repeated', 4),
        (lose(3), 'repeated', 4),
        (lose(1, 4), NO_VALUE, 4),
    ],
    'all-clear': [(repeat(1), 'repeated', 1), (repeat(1), 'twice', 1), (swap(2, 3), SWAPPED, 2)],
    'edited': [(lose(n, subscription=i), NO_ALARM, n) for n in (3, 4) for i in range(6)],
    'remembered-value': [(repeat(1), 'repeated', 1)],
    'crash-repeat': [(without(Fault.KILL), 'repeated', 1), (repeat(1, times=3), 'repeated', 1)],
    'dead-connection-repeat': [(without(Fault.BROKEN), 'repeated', 2)],
    'stuck-in-crash': [(lose(1), NO_ALARM, 1), (lose(4), NO_ALARM, 4)],
    'reminder-in-absence': [(lose(2), NO_ALARM, 2)],
    'reminder-in-group': [(repeat(2), 'repeated', 2)],
    'equal-alarms-in-crash': [(without(Fault.KILL), OLDER, 1), (lose(1), OLDER, 1)],
    'queued-in-crash': [(lose(2), NO_VALUE, 2), (lose(3), NO_VALUE, 3)],
    'fault-after-return': [(lose(1), NO_ALARM, 1), (lose(2, subscription=1), NO_VALUE, 2)],
    'quiet-absence': [(repeat(2), 'repeated', 2)],
    'devices-in-restart': [(alter(1, place=LAST), SWAPPED, 1)],
    'reminder-behind-timer': [(lose(1, subscription=1), NO_ALARM, 3)],
    'equal-in-overlap': [
        (without(Fault.DROPPED), NO_ALARM, 20),
        (without(Fault.RESTART), NO_ALARM, 20),
        (lose(2, subscription=1), NO_ALARM, 20),
    ],
    'overtaken-in-group': [(lose(5), OLDER, 2), (alter(7, qos=1), OLDER, 2), (lose(2), NO_ALARM, 2)],
    'late-after-denied-burst': [
        (without(Fault.DENIED), NO_VALUE, 13),
        (alter(13, time=2 * DOUBT), NO_VALUE, 13),
        (lose(13), NO_VALUE, 13),
    ],
    'late-after-restart': [
        (without(Fault.RESTART), SWAPPED, 3),
        (alter(1, place=LAST), SWAPPED, 1),
        (alter(3, subscription=1, place=LAST), SWAPPED, 3),
        (lose(3), NO_ALARM, 3),
    ],
    'late-behind-timer': [
        (lose(1, subscription=1), SWAPPED, 3),
        (without(Fault.AWAY), SWAPPED, 3),
        (alter(1, place=LAST), SWAPPED, 1),
        (lose(3), NO_ALARM, 3),
    ],
    'all-clear-after-restart': [(swap(2, 3), SWAPPED, 2)],
    'all-clear-after-two-restarts': [(swap(2, 3), SWAPPED, 2)],
    'all-clear-after-crash': [(swap(2, 3), SWAPPED, 2)],
    'all-clear-behind-watchdog': [(swap(2, 3), SWAPPED, 2)],
    'denied-timed-alarm': [(lose(1), NO_ALARM, 2)],
    'denied-alarm-with-qos-0': [(lose(1), NO_ALARM, 2)],
    'unread-in-crash': [(lose(1, subscription=i), NO_ALARM, 1) for i in range(3)],
    'restored-changes': [(lose(2), NO_VALUE, 2)],
    'restored-changes-with-qos-0': [(lose(2), NO_VALUE, 2), (lose(3), NO_VALUE, 3)],
    'overtaken-retained': [(lose(3), 'a press does not arrive', 3)],
    'retired-in-burst': [(lose(1), NO_ALARM, 1)],
    'mark-in-crash': [(alter(1, is_marked=True), 'a mark survives', 1)],
    'near-threshold': [(alter(1, is_marked=True), 'a mark is false', 1)],
    'repeated-retained': [(alter(1, is_marked=True), 'a mark is false', 1)],
    'unavailable-sensor': [(alter(1, is_marked=True), 'a mark is false', 1)],
    'closed-door': [
        (alter(1, is_marked=False), 'without a mark', 1),
        (alter(3, is_marked=True), 'a mark is false', 3),
        (alter(1, subscription=1, is_marked=True), 'a mark is false', 1),
    ],
    'unseen-relapse': [(alter(1, is_marked=True), 'a mark stays', 1)],
    'returned-sensor': [
        (alter(1, is_marked=False), 'without a mark', 1),
        (alter(2, is_marked=True), 'a mark is false', 2),
    ],
}


def unnoticed_forgeries(name: str, record: Record) -> Iterator[str]:
    for forgery, words, number in FORGERIES.get(name, []):
        forged = deepcopy(record)
        forgery.apply(forged)
        if not any(words in b.what and b.offer and b.offer.number == number for b in check(forged)):
            yield f'the judge misses "{words}" for message {number} in a forged record: {forgery.text}'
