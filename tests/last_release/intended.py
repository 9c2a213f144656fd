# SPDX-License-Identifier: BSD-3-Clause
"""The intended differences from the last release. Empty the list when a release is added to scripts/release.

An entry is `new` if its input was refused before, and `corrected` if the old result was wrong. Anything else is a break, even if the
changelog announces it. The test runs each example with both builds. A key hides every difference that it covers, so it names one effect on
one shape of input.
"""
from broker_histories import OTHER_RULES
from difference import Intended, Key
from means import NO_NUMBERS, SHARED_FIELD, Mean
from on_brokers import History, Step

MEAN = 'every:[0-9]+s&(mean|min|max):.*'
NEW_USER: list[Step] = [('leave', 'c'), ('connect', 'c', 'token')]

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
    Intended('corrected', 'With a read rule on other topics, a new user name began a wait again, so its alarm was late or never came.',
             History(OTHER_RULES, [('subscribe', 'c', ['t?becomes:10s&$payload=open']), ('publish', 't', b'open'), ('wait', 6000), *NEW_USER, ('wait', 6000)]),
             'granted 1', 'granted 1 | open', []),
    Intended('corrected', 'For the same reason, a standing alarm came again.',
             History(OTHER_RULES, [('subscribe', 'c', ['t?becomes&$payload=open']), ('publish', 't', b'open'), *NEW_USER, ('publish', 't', b'open')]),
             'granted 1 | 2 times open', 'granted 1 | open', []),
    Intended('corrected', 'For the same reason, the running interval lost its numbers, and so its peak.',
             History(OTHER_RULES, [('subscribe', 'c', ['t?every:10s&max:$payload']), ('publish', 't', b'0'), ('publish', 't', b'9'), ('publish', 't', b'1'),
                                   *NEW_USER, ('wait', 11_000)]),
             'granted 1 | 0 | 1', 'granted 1 | 0 | 9', []),
]
