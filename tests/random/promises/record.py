# SPDX-License-Identifier: BSD-3-Clause
"""What was published, what went wrong and what arrived, as seen from outside the broker. No two steps have the same time."""

from dataclasses import dataclass, field
from enum import Enum
from typing import ClassVar, Hashable, NamedTuple

from jobs import Job, Message

NEVER = 1 << 60
MODEL = ''  # in place of an excuse: the promises, or the meaning of the options, allow it
REPEAT, SWAP = 'repeat-after-fault', 'swap-after-fault'  # these excuses need only a fault as their cause


class Fault(Enum):
    AWAY = 'the client is away'
    SLOW = 'the client does not read'
    BROKEN = 'the connection is dead'
    FULL = 'the queue may be full'
    DROPPED = 'the queue may be full, and the broker has logged that it drops messages'
    UNSAVED = 'the broker will crash without having saved what it writes to this connection'
    TRUNCATED = 'the queue may be full, and persist-sqlite will not restore its end'
    DENIED = 'the ACL denies the topic'
    SUBSCRIBE = 'the client subscribes again'
    RELOAD = 'SIGHUP'
    RESTART = 'the broker is restarted'
    KILL = 'the broker is killed'


@dataclass(eq=False)
class Trouble:
    fault: Fault
    start: int
    end: int = NEVER
    topic: str | None = None  # None: all
    in_flight: frozenset[int] = (
        frozenset()
    )  # BROKEN: the messages with a copy that was sent, but not fully acknowledged


class Offer(NamedTuple):
    """A message that the subscription would get without its filter."""

    time: int
    number: int  # counts the published messages
    message: Message
    is_replay: bool = False  # a retained message that was offered before
    is_for_subscribe: bool = False  # a retained message, offered before or not
    is_known_hidden: bool = False  # the plugin has read in the acl_file that it is denied


class Copy(NamedTuple):
    """A message that a client has received and acknowledged."""

    time: int
    offer: Offer
    client: str
    topic: str
    payload: bytes
    qos: int
    retain: bool
    place: int  # counts the copies of all clients
    is_marked: bool  # alarm_ended=true
    prefix: str = ''  # such as ?filter/. It is not part of `topic`


class Edit(NamedTuple):
    """A client gets a filter, loses one, or both at once (edits.py)."""

    time: int
    client: str
    added: Job | None
    dropped: Job | None


class Excuses:
    """Counts the uses of the excuses in excuses.py. Ask only about what would otherwise be a breach."""

    refused: ClassVar[list[str]] = []  # --refuse

    def __init__(self) -> None:
        self.uses: list[tuple[str, Hashable]] = []

    def grant(self, subject: Hashable, causes: dict[str, object]) -> bool:
        """Whether one of the causes is true. The first counts, once for each subject."""
        name = next((name for name, is_true in causes.items() if is_true and name not in self.refused), None)
        if name:
            self.uses.append((name, subject))
        return name is not None


@dataclass(eq=False)
class Subscription:
    name: str
    job: Job
    qos: int
    role: str
    as_published: bool  # Retain As Published
    troubles: list[Trouble]
    session: list['Subscription']  # this one, and the others that the subscriber has at the same time
    excuses: Excuses  # of the record
    is_upgraded: bool  # upgrade_outgoing_qos: each copy has the subscription's QoS
    end: int = NEVER
    resumed: list[int] = field(default_factory=list)  # when its client has connected again
    offers: list[Offer] = field(default_factory=list)
    copies: list[Copy] = field(default_factory=list)
    edits: list[Edit] = field(default_factory=list)  # if there are any, `job` is only the first filter

    def copies_elsewhere(self, number: int) -> list[Copy]:
        """The copies of a message that have come through the session's other subscriptions."""
        return [copy for s in self.session if s is not self for copy in s.copies if copy.offer.number == number]


@dataclass
class Record:
    subscriptions: list[Subscription] = field(default_factory=list)
    notes: list[tuple[str, bytes]] = field(default_factory=list)
    events: list[tuple[int, str]] = field(default_factory=list)  # for the reader of a failure
    excuses: Excuses = field(default_factory=Excuses)
    has_needless_writes: bool = False
    published: int = 0
    delivered: int = 0
    index_matches: int = 0  # since the last start
