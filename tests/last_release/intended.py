# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. A key hides every difference that it covers, so it names one effect on
one shape of input.
"""

from difference import REFUSED, Intended
from through_grep import Grep

CLEAR_ZONES = [' UTC', ' +0100', ' -02', '+01:00[Europe/Berlin]']

INTENDED: list[Intended] = [
    Intended(
        'corrected',
        'a time with a space before its zone, or with the name of its zone in brackets, was unknown',
        Grep("sql:.t >= '2026-01-02'", [f'{{"t":"2026-01-03 08:00:00{zone}"}}' for zone in CLEAR_ZONES], ('-c',)),
        '0 | exit 1',
        '4',
        [],
    ),
    Intended(
        'new',
        'such a time can stand in quotes',
        Grep("sql:.t >= '2026-01-02 08:00 UTC'", ['{"t":"2026-01-03"}'], ('-c',)),
        REFUSED,
        '1',
        [],
    ),
    Intended(
        'corrected',
        'grep found the time column of a table missing, although the condition named it',
        Grep("sql:.time >= '2026-01-02'", ['time,t,h', '2026-01-01,20,50', '2026-01-03,20,50']),
        'exit 1',
        '2026-01-03,20,50',
        [],
    ),
]
