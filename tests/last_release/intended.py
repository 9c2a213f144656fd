# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. A key hides every difference that it covers, so it names one effect on
one shape of input.
"""
from difference import Intended, Key
from means import NO_NUMBERS, SHARED_FIELD, Mean

MEAN = 'every:[0-9]+s&(mean|min|max):.*'

INTENDED: list[Intended] = [
    Intended('corrected', 'A message without numbers arrived twice, so a button press switched twice.',
             Mean('.p', {0: '{"p":0}', 30: '{"p":8}', 40: '{"press":1}'}),
             '{"p":0} {"p":4} {"press":1} {"p":8} {"press":1}',
             '{"p":0} {"p":4} {"p":8} {"press":1}',
             [Key('grep', MEAN, NO_NUMBERS, 'fewer repeats')]),
    Intended('corrected', 'An older message arrived again after one without numbers, and its state stayed.',
             Mean('.p', {0: '{"p":0}', 30: '{"p":8,"on":1}', 40: '{"on":0}', 70: '{"rssi":7}'}),
             '{"p":0} {"p":4,"on":1} {"on":0} {"p":8,"on":1} {"rssi":7}',
             '{"p":0} {"p":4,"on":1} {"p":8,"on":1} {"on":0} {"rssi":7}',
             [Key('grep', MEAN, NO_NUMBERS, 'order')]),
    Intended('corrected', 'An older message arrived again, and the newer one with the same field was dropped. That one has no numbers.',
             Mean('.p', {0: '{"p":0}', 30: '{"p":8,"on":1}', 70: '{"on":0}', 80: '{"rssi":7}'}),
             '{"p":0} {"p":4,"on":1} {"p":8,"on":1} {"rssi":7}',
             '{"p":0} {"p":4,"on":1} {"p":8,"on":1} {"on":0} {"rssi":7}',
             [Key('grep', MEAN, NO_NUMBERS, 'more')]),
    Intended('corrected', 'The same, but the newer one has numbers.',
             Mean('.p,.v', {0: '{"p":0,"v":5}', 30: '{"p":8,"on":1}', 70: '{"v":5,"on":0}', 80: '{"v":5}'}),
             '{"p":0,"v":5} {"p":4,"on":1} {"p":8,"on":1} {"v":5}',
             '{"p":0,"v":5} {"p":4,"on":1} {"p":8,"on":1} {"v":5,"on":0} {"v":5}',
             [Key('grep', MEAN, SHARED_FIELD, 'more')]),
    Intended('corrected', 'The same, but the newer one had already arrived.',
             Mean('.p,.v', {0: '{"p":0,"v":5}', 30: '{"p":8,"on":1}', 40: '{"v":5,"on":0}', 80: '{"v":5}'}),
             '{"p":0,"v":5} {"p":4,"on":1} {"v":5,"on":0} {"p":8,"on":1} {"v":5}',
             '{"p":0,"v":5} {"p":4,"on":1} {"v":5,"on":0} {"p":8,"on":1} {"v":5,"on":0} {"v":5}',
             [Key('grep', MEAN, SHARED_FIELD, 'more repeats')]),
]
