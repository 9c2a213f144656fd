# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. Keep the keys narrow: they hide every difference that they cover.
"""
from broker_histories import EMPTY_FILE, TWO_RESTARTS, UPGRADE
from difference import REFUSED, Intended, Key
from on_brokers import History
from through_grep import Grep


def accepted(*parts: str) -> list[Key]:
    """The filters that have all these parts, and were refused."""
    return [Key('.*', ''.join(f'(?=.*{part})' for part in parts) + '.*', '.*', {'accepted'})]


WAIT = r'.*becomes:\d+s.*'
NO_READING = r'\S+ is "?(?i:nan|unavailable|unknown)"?, compared as .*(number|truth).*'

INTENDED = [
    Intended('corrected', 'With upgrade_outgoing_qos, an absent client lost changes that the broker would have queued, or got them out of order or twice.',
             History(UPGRADE, [('subscribe', 'c', ['$share/g/t?changed']), ('leave', 'c'),
                               ('publish', 't', b'open', 0), ('publish', 't', b'shut', 0), ('connect', 'c')]),
             'granted 1 | shut', 'granted 1 | open | shut',
             [Key(UPGRADE.name, r'.*\?.*(every|changed|becomes|silent).*', 'connect|subscribe|wait', {'more', 'order', 'fewer repeats'})]),
    Intended('corrected', 'With upgrade_outgoing_qos, an alarm with QoS 0 was kept out of the queue of an absent client, and lost its place in the order. '
             'It is now queued like one with QoS 1. Like that one, it arrives twice if the client is away for two restarts.',
             TWO_RESTARTS, 'granted 1 | 1', 'granted 1 | 2 times 1',
             [Key(UPGRADE.name, '.*becomes.*', 'connect|subscribe', {'more repeats'})]),
    Intended('corrected', 'If a restart fell into the wait of becomes:<time>, null or a word did not end that alarm, so the next one was lost.',
             History(UPGRADE, [('subscribe', 'c', ['t?becomes:10s&.e=jam']), ('publish', 't', b'{"e":"jam"}'), ('restart',), ('connect', 'c'), ('wait', 11_000),
                               ('publish', 't', b'{"e":null}'), ('publish', 't', b'{"e":"jam"}'), ('wait', 11_000)]),
             'granted 1 | {"e":"jam"}', 'granted 1 | 2 times {"e":"jam"}', []),
    Intended('corrected', 'null ended the wait of becomes:<time>, so the alarm was lost.',
             Grep('becomes:10s&.s=OPEN', ['08:00:00 t {"s":"OPEN"}', '08:00:05 t {"s":null}', '08:01:00 u {}']),
             'exit 1', '08:00:00 t {"s":"OPEN"}',
             [Key('grep', WAIT, r'\.\w+ is null, compared as .*string.*', {'more', 'other'})]),
    Intended('corrected', 'nan, unavailable and unknown counted as readings. They ended the wait of becomes:<time>, so the alarm was lost.',
             Grep('becomes:10s&$payload=0', ['08:00:00 t 0', '08:00:05 t nan', '08:01:00 u 1']),
             'exit 1', '08:00:00 t 0',
             [Key('grep', WAIT, NO_READING, {'more', 'other'})]),
    Intended('corrected', 'The same words ended an alarm, so it came again although nothing had changed.',
             Grep('becomes&$payload=0', ['t 0', 't nan', 't 0']),
             't 0 | t 0', 't 0',
             [Key('grep', '.*becomes.*', NO_READING, {'fewer'})]),
    Intended('corrected', 'grep gave a forwarded record the topic inside it, if the topic of its line began with that.',
             Grep('a/b?sql:TRUE', ['a/b {"tst":"","topic":"a","payload":1}']),
             'exit 1', 'a/b {"tst":"","topic":"a","payload":1}',
             [Key('grep', '.*', '.*, a record that was forwarded to a longer topic, .*', {'more', 'fewer', 'other'})]),
    Intended('corrected', 'Below a header, grep took Unix times for topics, or could not read their lines.',
             Grep('a?$payload=1', ['time topic payload', '1767600000\ta\t1']),
             'exit 65', '1767600000\ta\t1',
             [Key('grep', '.*', 'a header, a Unix time.*, tabs', {'more', 'other'})]),
    Intended('new', 'With a config_file, a shared subscription without a filter is accepted beyond the limits, unless a rule needs its group.',
             History(EMPTY_FILE, [('subscribe', 'c', ['$share/g/' + 'a/' * levels + '#' for levels in range(17)])]),
             '16 times granted 1 | refused 0x87', '17 times granted 1',
             [Key('empty config_file|rules that do not overlap|default filter', r'\$share/[^?]*',
                  '(arrangements of a client|arrangements of a user|bytes of a client), shared|arrangements of all users', {'accepted'})]),
    Intended('new', 'becomes&partial',
             Grep('becomes&partial&.a=1&.b=1', ['t {"a":1}', 't {"b":1}']), REFUSED, 't {"b":1}', accepted('becomes', 'partial')),
    Intended('new', 'becomes&skip:first',
             Grep('becomes&skip:first&$payload<5', ['t 0', 't 9', 't 2']), REFUSED, 't 2', accepted('becomes', 'skip:first')),
    Intended('new', 'becomes&refresh:',
             Grep('becomes&refresh:1h&$payload>30', ['08:00:00 t 31', '10:00:00 t 32']), REFUSED, '08:00:00 t 31 | 10:00:00 t 32',
             accepted('becomes', 'refresh:')),
    Intended('new', 'silent&changed',
             Grep('silent:10m&changed', ['08:00:00 t 1', '08:06:00 t 1', '08:12:00 t 1']), REFUSED, '08:00:00 t 1', accepted('silent:', 'changed')),
    Intended('new', '$topic[n]',
             Grep('$topic[0]=a', ['a/b 1', 'b/a 2']), REFUSED, 'a/b 1', accepted(r'\$topic\[')),
    Intended('new', 'every with mean:, min: or max:',
             Grep('every:1m&max:$payload', ['08:00:00 t 1', '08:00:10 t 9', '08:00:20 t 2']), REFUSED,
             '08:00:00 t 1 | 08:00:20 t 9 | 08:00:20 t 2',
             accepted('every:', r'(mean|min|max):[.$]')),
]
