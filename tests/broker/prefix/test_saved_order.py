# SPDX-License-Identifier: BSD-3-Clause
"""A device repeats its payload, so a saved queue has equal messages. After an orderly restart, the alarm has its prefix,
and the repeats have none."""

import itertools
import re

import builds
import pytest
from plugin_broker import PLUGIN
from prefix_broker import PrefixBroker
from seed import IS_LONG

ALARM = '?becomes&.v>5000/'
WET, DRY = 9000, 0
OF_ALARM, OF_REPORTS = 1, 2  # Subscription Identifiers
# These have format 4, but not the mark of saved_queues.h. Each takes a minute to build, so a short run has only the last.
UNMARKED = {'1.15.0': '882bc3d5', '1.16.0': 'bc1eeb07', '1.17.0': '5c5dbad0'}
OLD_VERSIONS = list(UNMARKED) if IS_LONG else ['1.17.0']


def of_cellar(messages, identifier):
    return [m.topic for m in messages if m.subscription_id == identifier and m.topic.endswith('s/cellar')]


def builds_of(direction, version):
    """The plugins before and after a restart."""
    if direction == 'restart':
        return PLUGIN, PLUGIN
    old = builds.plugin_or_skip(UNMARKED[version])
    return (old, PLUGIN) if direction == 'upgrade' else (PLUGIN, old)


@pytest.mark.parametrize(
    'retain, before, after, n_alarms',
    [(True, [WET, DRY], [WET, WET, DRY], 2), (True, [WET], [WET], 1), (False, [WET], [WET], 1)],
    ids=['ended', 'standing', 'not_retained'],
)
def test_an_alarm_before_a_full_queue_keeps_its_prefix(retain, before, after, n_alarms):
    with PrefixBroker('max_queued_messages 1000\nupgrade_outgoing_qos true\n') as broker:
        broker.client(ALARM + 's/+', 's/#').leave()
        broker.send('s/cellar', *before, retain=retain)
        for first in range(0, 1500, 20):
            if retain:
                broker.retain(range(first, first + 20))
            else:
                broker.send('s/hall', *range(first, first + 20))
        broker.send('s/cellar', *after, retain=retain)
        broker.restart()
        got = broker.client().messages()
        assert of_cellar(got, OF_ALARM) == [ALARM + 's/cellar'] * n_alarms
        assert of_cellar(got, OF_REPORTS) == ['s/cellar'] * len(before)


@pytest.mark.parametrize(
    'direction, version', [('restart', None), *itertools.product(['upgrade', 'going_back'], OLD_VERSIONS)]
)
@pytest.mark.parametrize(
    'n_before, n_after, again, qos',
    [(0, 60, 's/+', 1), (0, 3, 's/cellar', 0), (3, 60, 's/+', 1), (0, 60, '?.v>5000/s/cellar', 1)],
    ids=['full_queue', 'qos_0', 'report_waits', 'new_prefix'],
)
def test_an_acknowledged_alarm_does_not_come_again(n_before, n_after, again, qos, direction, version):
    """The repeat waits in a backlog. The client subscribes again, and its queue does not get the retained message."""
    first, second = builds_of(direction, version)
    with PrefixBroker('max_queued_messages 50\n', plugin=first) as broker:
        client = broker.client(window=2)
        client.subscribe('s/+', 1, OF_REPORTS)
        client.subscribe(ALARM + 's/#', 1, OF_ALARM)
        broker.send('s/cellar', WET, retain=True)
        assert of_cellar(client.messages(), OF_ALARM) == [ALARM + 's/cellar']
        for n in range(n_before):
            broker.send(f's/a-sensor-in-another-part-of-the-house-{n}', 1)
        broker.send('s/cellar', WET, retain=True)
        for n in range(n_after):
            broker.send(f's/a-sensor-in-another-part-of-the-house-{n}', DRY)
        client.subscribe(again, qos, OF_REPORTS if again == 's/+' else 3)
        client.leave()
        broker.switch_to(second)
        [topic] = of_cellar(broker.client().messages(), OF_REPORTS)
        assert not topic.startswith(ALARM)


@pytest.mark.parametrize('version', OLD_VERSIONS)
def test_an_older_version_reads_a_marked_message_without_guessing(version):
    first, second = builds_of('going_back', version)
    with PrefixBroker(plugin=first) as broker:
        broker.client(ALARM + 's/+', 's/#').leave()
        broker.send('s/cellar', WET, WET)
        broker.stop()
        assert re.search(r'\[\d+(,\d+){6},1\]', (broker.folder / 'subscription-filter.jsonl').read_text()), 'the mark'
        broker.use(second)
        broker.start()
        assert broker.client().got() == [(ALARM + 's/cellar', WET), ('s/cellar', WET), ('s/cellar', WET)]
        assert broker.counter('guessed') == 0
