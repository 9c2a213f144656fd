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
from through_grep import Grep

MEAN = 'every:[0-9]+s&(mean|min|max):.*'
NEW_USER: list[Step] = [('leave', 'c'), ('connect', 'c', 'token')]
TABLE_FILTERS = r'sql:\.t > 25 OR \$payload > 25|a/%2B\?sql:TRUE'
NO_MATCH = r'a/b/log\?get:\.payload'
LINES = 'above lines with (spaces|no time|a time with a comma|a date with a comma|bars)'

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
    Intended('corrected', 'A header made a table of lines that do not fit it, and their messages were lost. 1.5.0 read them.',
             Grep('.t=5', ['time,topic,payload', '08:00:00 a/b {"t":5}']), 'exit 65', '08:00:00 a/b {"t":5}',
             [Key('grep', TABLE_FILTERS, f'(a header with commas|a comment), {LINES}', 'more'),
              Key('grep', NO_MATCH, f'(a header with commas|a comment), {LINES}', 'other')]),
    Intended('corrected', 'A first message that looks like a header made a table of the log, and its messages were lost. 1.5.0 read them.',
             Grep('.t=5', ['fields id,time,payload', 'a/b {"t":5}']), 'exit 65', 'a/b {"t":5}',
             [Key('grep', TABLE_FILTERS, f'a message like a header, {LINES}', 'more'),
              Key('grep', NO_MATCH, f'a message like a header, {LINES}', 'other')]),
    Intended('corrected', 'A header with other titles counted as a damaged line, although no message was left out.',
             Grep('.t=5', ['Timestamp;Topic;Message', '08:00:00 a/b {"t":5}']), '08:00:00 a/b {"t":5} | exit 65', '08:00:00 a/b {"t":5}',
             [Key('grep', f'{TABLE_FILTERS}|{NO_MATCH}', f'a header with (other|unknown) titles, {LINES}', 'other')]),
    Intended('corrected', 'Below the title message, the quotes of CSV were read as part of the payload.',
             Grep('$payload=on', ['time,topic,message', '08:00:00,a/b,"on"']), 'exit 65', '08:00:00,a/b,"on"', []),
    Intended('corrected', 'A payload that begins with an open quote hid the rows below it. 1.5.0 read them.',
             Grep('$payload=5', ['time,topic,payload', '08:00:00,a,"open', '08:00:01,a,5']), 'exit 65', '08:00:01,a,5', []),
    Intended('corrected', 'A column of readings was taken for the topic.',
             Grep('.h>50', ['time,t,h', '08:00:00,21.5,60']), 'exit 65', '08:00:00,21.5,60', []),
    Intended('corrected', 'A column of topics under another title was ignored, so all devices counted as one.',
             Grep('changed', ['time,mqtt_topic,payload', '1,a,1', '2,b,1']), '1,a,1', '1,a,1 | 2,b,1', []),
    Intended('corrected', 'A caption above the header was a message, and could raise an alarm.',
             Grep('changed', ['Shed export,,', 'time,topic,payload', '1,a,1']), 'Shed export,, | 1,a,1', '1,a,1', []),
    Intended('corrected', '1:30:00 pm was read as half past one at night.',
             Grep('silent:15m', ['time,topic,payload', '3/2/2026 12:50:00 pm,a,1', '3/2/2026 1:30:00 pm,a,2']),
             'exit 1', '3/2/2026 12:50:00 pm,a,1', []),
    Intended('corrected', 'The seconds of 19:13.01 were dropped without a word.',
             Grep('changed', ['time,topic,payload', '2026-01-05 19:13.01,a,1']), '2026-01-05 19:13.01,a,1', 'exit 65', []),
]
