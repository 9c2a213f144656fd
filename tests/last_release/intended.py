# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. A key hides every difference that it covers, so it names one effect on
one shape of input.
"""

from broker_histories import RECOMMENDED, UNAVAILABLE
from difference import REFUSED, Intended, Key
from on_brokers import NO_READING, RETAINED_AGAIN, History
from through_grep import Grep

INTENDED: list[Intended] = [
    Intended(
        'corrected',
        'a repeated retained message marked a silence as ended',
        History(
            RECOMMENDED,
            [
                ('subscribe', 'c', ['t?silent:10s']),
                ('leave', 'c'),
                ('publish', 't', b'20', 1, True),
                ('wait', 11000),
                ('publish', 't', b'20', 1, True),
                ('connect', 'c'),
            ],
        ),
        'granted 1 | 20 (ended)',
        'granted 1 | 20',
        [Key('.*', r'.*silent:.*', RETAINED_AGAIN, 'unmarked')],
    ),
    Intended(
        'corrected',
        'unavailable marked a standing alarm as ended',
        UNAVAILABLE,
        'granted 1 | on (ended)',
        'granted 1 | on',
        [Key('.*', r'.*becomes.*(\.level|\$payload)\b.*', NO_READING, 'unmarked')],
    ),
    Intended(
        'new',
        '--time-column takes a member of JSON',
        Grep('silent:10m', ['{"at":0}', '{"at":3600}'], ('--time-column', 'at')),
        REFUSED,
        '{"at":0}',
        [Key('grep', '.*', 'members of (JSON lines|payloads) --time-column at', 'accepted')],
    ),
    Intended(
        'new',
        '--topic-column takes a member of JSON',
        Grep('$topic=b', ['{"id":"a"}', '{"id":"b"}'], ('--topic-column', 'id')),
        REFUSED,
        '{"id":"b"}',
        [Key('grep', '.*', 'members of (JSON lines|payloads) --topic-column id', 'accepted')],
    ),
]
