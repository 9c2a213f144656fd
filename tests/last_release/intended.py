# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. A key hides every difference that it covers, so it names one effect on
one shape of input.
"""

from broker_histories import RECOMMENDED
from difference import REFUSED, Intended, Key
from log_forms import TABLES
from on_brokers import History
from through_grep import Grep

INTENDED: list[Intended] = [
    Intended(
        'corrected',
        'a late alarm did not say that it had ended',
        History(
            RECOMMENDED,
            [
                ('subscribe', 'c', ['t?becomes:1s&$payload=open']),
                ('leave', 'c'),
                ('publish', 't', b'open'),
                ('wait', 2000),
                ('publish', 't', b'closed'),
                ('connect', 'c'),
            ],
        ),
        'granted 1 | open',
        'granted 1 | open (ended)',
        [Key('.*', r'.*(becomes|silent).*', 'connect|subscribe', 'marked')],
    ),
    Intended(
        'new',
        'spike: drops single false readings',
        Grep('spike:$payload:5', ['a 20', 'a 85', 'a 21']),
        REFUSED,
        'a 20 | a 21',
        [Key('grep', r'(.*&)?spike:\.t:5&.*', 'options', 'accepted')],
    ),
    Intended(
        'corrected',
        'ON and OFF counted as two devices',
        Grep('changed', TABLES['ON and OFF among fields']),
        '1,ON,30,1 | 2,OFF,20,1',
        '1,ON,30,1 | 2,OFF,20,1 | 3,ON,30,1',
        [Key('grep', r'changed', 'ON and OFF among fields', 'more')],
    ),
    Intended(
        'corrected',
        'a row replaced the header',
        Grep('.t>25', TABLES['nan in the first row']),
        'exit 1',
        'hall,30,1',
        [Key('grep', r'\.t>25|changed(&per:\$topic)?', 'nan in the first row', 'more')],
    ),
    Intended(
        'corrected',
        'units replaced the header',
        Grep('.t>25', TABLES['units below unknown titles']),
        'exit 1',
        '08:00:00;30;1',
        [Key('grep', r'\.t>25', 'units below unknown titles', 'more')],
    ),
    Intended(
        'corrected',
        'a row was left out for lack of a guessed time',
        Grep('changed', TABLES['a row without its guessed time']),
        'a,20,08:00:00 | exit 65',
        'a,20,08:00:00 | a,30',
        [
            Key('grep', r'changed(&per:\$topic)?', 'a row without its guessed time', 'more'),
            Key('grep', r'\.t>25', 'a row without its guessed time', 'other'),
        ],
    ),
    Intended(
        'corrected',
        'a guessed time cost rows without a timer',
        Grep('changed', TABLES['an unreadable guessed time']),
        'a,20,23:00:00 | exit 65',
        'a,20,23:00:00 | a,30,24:00:00',
        [Key('grep', r'changed(&per:\$topic)?', 'an unreadable guessed time', 'more')],
    ),
    Intended(
        'corrected',
        'changed needs no time of day',
        Grep('changed', TABLES['dates without times']),
        'exit 65',
        '2026-01-05,30,1',
        [Key('grep', r'changed(&per:\$topic)?', 'dates without times', 'more')],
    ),
    Intended(
        'corrected',
        'a filter without a timer needs no time',
        Grep('.t>25', TABLES['an empty time column']),
        'exit 65',
        ',30,1',
        [Key('grep', r'\.t>25|changed(&per:\$topic)?', 'an empty time column', 'more')],
    ),
    Intended(
        'corrected',
        'a message was taken for a header',
        Grep('changed', TABLES['a topic with a comma']),
        'data,raw ON',
        'data,raw ON | data,raw OFF',
        [Key('grep', r'changed(&per:\$topic)?', 'a topic with a comma', 'more')],
    ),
]
