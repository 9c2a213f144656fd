# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. A key hides every difference that it covers, so it names one effect on
one shape of input.
"""

from broker_histories import PLAIN
from difference import REFUSED, Intended
from on_brokers import History
from through_grep import Grep

INTENDED: list[Intended] = [
    Intended(
        'corrected',
        'a valid subscription whose filter comes first was read as a condition on a User Property that begins with ?',
        Grep('?a=1/t', ['{"topic":"t","payload":"1","properties":{"user-properties":[{"a":"1"}]}}'], ('-c',)),
        '0 | exit 1',
        '1',
        [],
    ),
    Intended(
        'corrected',
        "a time in Go's spelling was unknown, although it has an offset",
        Grep("sql:.t >= '2023-01-01'", ['{"t":"2023-10-22 14:58:58 +0000 UTC"}'], ('-c',)),
        '0 | exit 1',
        '1',
        [],
    ),
    Intended(
        'new',
        'such a time can stand in quotes',
        Grep("sql:.t >= '2023-10-22 14:58:58 -0500 CDT'", ['{"t":"2026-01-03"}'], ('-c',)),
        REFUSED,
        '1',
        [],
    ),
    Intended(
        'new',
        'FLOOR takes EPOCH and AGE',
        Grep('sql:FLOOR(EPOCH(.t)) MOD 60 = 7', ['{"t":"2026-01-01T08:00:07.250Z"}'], ('-c',)),
        REFUSED,
        '1',
        [],
    ),
    Intended(
        'new',
        'the filter can come first',
        History(PLAIN, [('subscribe', 'c', ['?$payload=on/t']), ('publish', 't', b'off'), ('publish', 't', b'on')]),
        f'{REFUSED} 0x87',
        'granted 1 | on',
        [],
    ),
]
