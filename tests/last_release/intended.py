# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. A key hides every difference that it covers, so it names one effect on
one shape of input.
"""

from broker_histories import GROUP_RESTART
from difference import Intended, Key
from on_brokers import AGAIN_AFTER_RESTART, AS_WITHOUT_RESTART
from through_grep import Grep, Jsonl

INTENDED: list[Intended] = [
    Intended(
        'corrected',
        'with mosquitto.db, a restart ended the filtered shared subscriptions of a session that it kept',
        GROUP_RESTART,
        'granted 1',
        'granted 1 | {"a":1}',
        [
            Key('(?!persist-sqlite|only the plugin).*', r'\$share/\w+/.*\?.*', situation, 'more')
            for situation in (AS_WITHOUT_RESTART, AGAIN_AFTER_RESTART)
        ],
    ),
    Intended(
        'corrected',
        'the tool took orders?sql:a for the name of a User Property',
        Grep('orders?sql:.a = 1', ['orders {"a":1}']),
        'exit 1',
        'orders {"a":1}',
        [],
    ),
    Intended(
        'corrected',
        'match --jsonl took the topic of a subscription for a part of a name',
        Jsonl('{"expr":"orders/new?.amount>100","payload":{"amount":500}}'),
        'nomatch',
        'match',
        [],
    ),
    Intended(
        'corrected',
        'grep took the start of an InfluxDB query for the time of each row',
        Grep(
            'silent:10m',
            ['_start,_time,_value', *(f'2026-03-14T00:00:00Z,2026-03-14T08:{m}:00Z,1' for m in (10, 40))],
            ('-c',),
        ),
        '0 | exit 1',
        '1',
        [],
    ),
    Intended(
        'corrected',
        'grep took the topic - between tabs for punctuation',
        Grep('$topic=-', ['2026-03-14T08:00:00Z\t-\t{"_type":"lwt"}'], ('-c',)),
        '0 | exit 1',
        '1',
        [],
    ),
]
