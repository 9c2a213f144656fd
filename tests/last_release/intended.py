# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. A key hides every difference that it covers, so it names one effect on
one shape of input.
"""

import re

from broker_histories import CORRELATION, REORDERED
from difference import Intended, Key

INTENDED: list[Intended] = [
    Intended(
        'corrected',
        'members of a shared subscription each got every job if their clauses were in another order',
        REORDERED,
        '2 times granted 1 | 2 times {"a":1,"b":2,"job":1} | 2 times {"a":1,"b":2,"job":2}',
        '2 times granted 1 | {"a":1,"b":2,"job":1} | {"a":1,"b":2,"job":2}',
        [
            Key('persistence', r'\$share/g/t\?.*', re.escape(f'members with {pair}'), 'fewer')
            for pair in ['.a=1&.b=2 and .b=2&.a=1', 'sql:.a IN (1, 3) OR .b = 1 and sql:.b = 1 OR .a IN (3, 1)']
        ],
    ),
    Intended(
        'new',
        'the attribute $correlation_data',
        CORRELATION,
        'refused 0x87',
        'granted 1',
        [Key('persistence', r't\?\$correlation_data=a', 'a new attribute', 'accepted')],
    ),
]
