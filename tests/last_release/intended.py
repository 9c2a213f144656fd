# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. Keep the keys narrow: they hide every difference that they cover.
"""
from broker_histories import RECOMMENDED, RULE
from difference import Intended, Key
from on_brokers import AGAIN_AFTER_RESTART, AS_WITHOUT_RESTART, History, Step
from through_grep import HELD_BACK_GAP, NO_NUMBER, Grep


def across_restart(text: str, before: list[bytes], after: list[bytes | None]) -> History:
    """The payloads before and after an orderly restart. None lets the timers end."""
    def steps(payloads: list[bytes] | list[bytes | None]) -> list[Step]:
        return [('publish', 't', payload) if payload else ('wait', 11_000) for payload in payloads]

    return History(RECOMMENDED, [('subscribe', 'c', ['t?' + text]), *steps(before), ('restart',), ('connect', 'c'), *steps(after)])


INTENDED: list[Intended] = [
    Intended('corrected', 'An orderly restart forgot the results of partial, so an alarm was lost or came with a later message.',
             across_restart('becomes&partial&.t>80&.mode=run', [b'{"mode":"run"}'], [b'{"t":90}']),
             'granted 1', 'granted 1 | {"t":90}',
             [Key('.*', r'.*becomes(:\d+s)?&partial.*', AS_WITHOUT_RESTART, {'more'})]),
    Intended('corrected', 'For the same reason, a standing alarm of partial came again only when all its fields had been reported again. It now comes with '
             'the next true report, like any other: it may have ended and begun anew while the broker was down.',
             across_restart('becomes&partial&.t>80&.mode=run', [b'{"mode":"run"}', b'{"t":90}'], [b'{"t":91}', b'{"mode":"run"}']),
             'granted 1 | {"t":90} | {"mode":"run"}', 'granted 1 | {"t":90} | {"t":91}',
             [Key('.*', r'.*becomes(:\d+s)?&partial.*', AGAIN_AFTER_RESTART, {'more', 'other'})]),
    Intended('corrected', 'An orderly restart forgot that skip:first had seen a healthy message, so the next alarm was lost.',
             across_restart('becomes&skip:first&$payload<5', [b'900'], [b'2']),
             'granted 1', 'granted 1 | 2',
             [Key('.*', r'.*becomes(:\d+s)?&skip:first.*', AS_WITHOUT_RESTART, {'more'})]),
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
    Intended('corrected', 'If the newest message had no number in a field, that result arrived with a later interval, or never.',
             Grep('every:1m&max:$payload', ['08:00:00 t 0', '08:00:10 t 2000', '08:00:20 t unavailable', '20:00:00 t 0']),
             '08:00:00 t 0 | 08:00:20 t unavailable | 20:00:00 t 2000 | 20:00:00 t 0',
             '08:00:00 t 0 | 08:00:10 t 2000 | 08:00:20 t unavailable | 20:00:00 t 0',
             [Key('grep', 'every:[0-9]+s&(mean|min|max):.*', NO_NUMBER, {'more', 'fewer', 'other'})]),
    Intended('corrected', 'A gap that get: or a comparison held back was no gap, so the number before it held through the outage.',
             Grep('every:1m&mean:$payload&$payload<9000', ['08:00:00 t 0', '08:00:10 t 2000', '08:00:16 t null', '08:00:50 t 0']),
             '08:00:00 t 0 | 08:00:50 t 1333.33 | 08:00:50 t 0', '08:00:00 t 0 | 08:00:50 t 461.54 | 08:00:50 t 0',
             [Key('grep', r'every:[0-9]+s&(mean|min|max):.*&(get:\.p|\.p<9000)', HELD_BACK_GAP, {'more', 'fewer', 'other'})]),
    Intended('corrected', 'After a repeated SUBSCRIBE, the next peak arrived at full height, and counted for a whole interval.',
             History(RECOMMENDED, [('subscribe', 'c', ['t?every:10s&mean:$payload']), ('publish', 't', b'0'), ('wait', 11_000),
                                   ('subscribe', 'c', ['t?every:10s&mean:$payload']), ('publish', 't', b'2000'), ('publish', 't', b'0'), ('wait', 11_000)]),
             'granted 1 | 0 | granted 1 | 2000 | 0.18', 'granted 1 | 0 | granted 1 | 0.18', []),
    Intended('corrected', 'The header of a CSV file was left out as a damaged line, and quotes were read as part of the payload.',
             Grep('.t=5', ['time,topic,payload', '08:00:00,a/b,"{""t"":5}"']), 'exit 65', '08:00:00,a/b,"{""t"":5}"',
             [Key('grep', '.*', 'CSV, .*', {'other'})]),
    Intended('corrected', 'A header was read as a message. Below it, a time before a number was read as a topic, or the line was left out.',
             Grep('changed', ['time payload', '1700000000 5', '1700000010 5']), 'time payload | 1700000000 5 | 1700000010 5', '1700000000 5',
             [Key('grep', '.*', 'a header without a topic, .*, a number, .*', {'more', 'other'})]),
    Intended('corrected', 'The QoS after a topic was read as part of that topic, and the record as its payload. 1.4.0 read the record.',
             Grep('.t>1', ['a/b(0) {"tst":1,"topic":"a/b","payload":{"t":3}}']), 'exit 1', 'a/b(0) {"tst":1,"topic":"a/b","payload":{"t":3}}',
             [Key('grep', '.*', '.*, a record after its topic and QoS, .*', {'more', 'other'})]),
]
