# SPDX-License-Identifier: BSD-3-Clause
"""A saved filter keeps the meaning that `tag_key` and `strict_integers` give it, although its client does not resubscribe."""

import pytest
from plugin_broker import PluginBroker


@pytest.mark.parametrize('crashes', [False, True], ids=['restart', 'crash'])
@pytest.mark.parametrize(
    'setting, expression, wanted, unwanted',
    [
        ('tag_key kind', 'tag:A', ('kind', 'A'), ('TAGS', 'A')),
        ('strict_integers true', 'sql:a > 4', ('a', '5'), ('a', '5.5')),
    ],
    ids=['tag_key', 'strict_integers'],
)
def test_a_restored_filter_follows_the_setting(setting, expression, wanted, unwanted, crashes):
    broker = PluginBroker(f'plugin_opt_{setting}')
    subscriptions = {'plain': f't?{expression}', 'prefix': f'?{expression}/t', 'member': f'$share/g/t?{expression}'}
    for name, text in subscriptions.items():
        broker.add_client(name, text).leave()
    broker.save()
    broker.restart(crashes)

    broker.publisher.publish('t', b'wanted', properties=[wanted], qos=1)
    broker.publisher.publish('t', b'unwanted', properties=[unwanted], qos=1)
    for name in subscriptions:
        assert [message.payload for message in broker.add_client(name).messages()] == [b'wanted'], name
