# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. Keep the keys narrow: they hide every difference that they cover.
"""
from broker_histories import RECOMMENDED, RULE
from difference import Intended, Key
from on_brokers import AGAIN_AFTER_RESTART, AS_WITHOUT_RESTART, History, Step


def across_restart(text: str, before: list[bytes], after: list[bytes | None]) -> History:
    """The payloads before and after an orderly restart. None lets the timers end."""
    def steps(payloads: list[bytes] | list[bytes | None]) -> list[Step]:
        return [('publish', 't', payload) if payload else ('wait', 11_000) for payload in payloads]

    return History(RECOMMENDED, [('subscribe', 'c', ['t?' + text]), *steps(before), ('restart',), ('connect', 'c'), *steps(after)])


INTENDED: list[Intended] = [
    Intended('corrected', 'An orderly restart forgot the results of partial, so an alarm was lost or came with a later message.',
             across_restart('becomes&partial&.t>80&.mode=run', [b'{"mode":"run"}'], [b'{"t":90}']),
             'granted 1', 'granted 1 | {"t":90}',
             [Key('.*', '.*becomes&partial.*', AS_WITHOUT_RESTART, {'more'})]),
    Intended('corrected', 'For the same reason, a standing alarm of partial came again only when all its fields had been reported again. It now comes with '
             'the next true report, like any other: it may have ended and begun anew while the broker was down.',
             across_restart('becomes&partial&.t>80&.mode=run', [b'{"mode":"run"}', b'{"t":90}'], [b'{"t":91}', b'{"mode":"run"}']),
             'granted 1 | {"t":90} | {"mode":"run"}', 'granted 1 | {"t":90} | {"t":91}',
             [Key('.*', '.*becomes&partial.*', AGAIN_AFTER_RESTART, {'more', 'other'})]),
    Intended('corrected', 'An orderly restart forgot that skip:first had seen a healthy message, so the next alarm was lost.',
             across_restart('becomes&skip:first&$payload<5', [b'900'], [b'2']),
             'granted 1', 'granted 1 | 2',
             [Key('.*', '.*becomes&skip:first.*', AS_WITHOUT_RESTART, {'more'})]),
    Intended('corrected', 'A restart forgot the results of a wait. With OR, a door that closed in time raised an alarm, and the next open one did not.',
             across_restart('becomes:10s&sql:.a = 1 OR .b = 1', [b'{"a":1,"n":1}'], [b'{"a":0}', None, b'{"a":1,"n":2}', None]),
             'granted 1 | {"a":1,"n":1}', 'granted 1 | {"a":1,"n":2}', []),
    Intended('corrected', 'After a restart, an alarm that came only because its wait had overlooked a null hid the next one.',
             across_restart('becomes:10s&.e=jam', [b'{"e":"jam"}'], [b'{"e":null}', None, b'{"e":"jam"}', None]),
             'granted 1 | {"e":"jam"}', 'granted 1 | 2 times {"e":"jam"}', []),
    Intended('corrected', 'A message that a read rule hid from the next user of a session raised an alarm for that user, against promise 5.',
             History(RULE, [('connect', 'c', 'admin'), ('subscribe', 'c', ['t?becomes&partial&.t>80&.mode=run']), *[('publish', 'other', b'')] * 6,
                            ('publish', 't', b'{"t":90}'), ('leave', 'c'), ('connect', 'c'), ('publish', 't', b'{"mode":"run"}')]),
             'granted 1 | {"mode":"run"}', 'granted 1', []),
]
