# SPDX-License-Identifier: BSD-3-Clause
"""An upgrade from the last release delivers what a restart of that release does."""

import builds
import pytest
from plugin_broker import PLUGIN, PluginBroker

ACL = 'user ann\ntopic readwrite #\n\nuser bob\ntopic read site/a/#\n'
DEFAULT_FILTER = {'name': 'given', 'for': "$clientid = 'given'", 'topic': 'site/+/t', 'filter': 'silent:10m'}
RULES = [
    {'name': 'plausible', 'topic': 'site/+/t', 'write': '.t IS NULL OR .t < 100'},
    {'name': 'frost', 'topic': 'site/a/t', 'read': "$username = 'ann' OR .t > 0"},
]
CLIENTS = {
    'condition': ['site/+/t?.t>0'],
    'prefixes': ['?.t>0/site/+/t', '?get:.t/site/+/t', '?silent:10m/site/+/t'],
    'given': ['site/+/t'],
    'alarm': ['site/+/t?becomes&.t>0'],
    'wait': ['site/+/t?becomes:10m&.t>0'],
    'watchdog': ['site/+/t?silent:10m'],
    'device': ['site/%23?silent:10m&per:$topic[1]'],
    'stuck': ['site/+/t?silent:10m&changed:.t'],
    'partial': ['site/+/t?becomes&partial&.t>0&.door=open'],
    'deferred': ['site/+/t?every:10m'],
    'mean': ['site/+/t?every:10m&mean:.t'],
    'small': ['$share/jobs/site/+/t?.t<=0'],
    'large': ['$share/jobs/site/+/t?.t>0'],
    'pager': ['$share/pagers/site/+/t?silent:10m'],
    'waiter': ['$share/waiters/site/+/t?becomes:10m&.t>0'],
    # A saved timer has the hash of its filter's canonical text, so another spelling would lose it.
    'functions': ["site/+/t?becomes:10m&sql:number(.t)*0.50 > 1e-1 OR floor(epoch(.at)) < 0 OR lower(.door) = 'Ö'"],
    'list': [f'site/+/t?silent:10m&sql:.t IN {tuple(range(100, -100, -1))}'],
    'names': ['site/+/t?silent:10m&sql:abs IS NULL AND extract IS NULL AND "a[]" IS NULL AND "a[json]" IS NULL'],
    'raised': ['site/+/t?silent:30s'],  # these three are due before the upgrade
    'waited': ['site/+/t?becomes:30s&.t>0'],
    'paged': ['$share/paged/site/+/t?silent:30s'],
    'tenant': ['site/+/t?silent:10m'],
    'tenant without a filter': ['site/+/t'],
}


def user_of(name):
    return 'bob' if name.startswith('tenant') else 'ann'


def received(client):
    return sorted((m.topic, m.payload, m.qos, sorted(m.properties.items())) for m in client.messages())


def deliveries(new_plugin, store, acl, crashes):
    """What each client gets, if it stays offline from its SUBSCRIBE until all timers have run out."""
    old_plugin = builds.plugin_or_skip(builds.last_release())
    config = {'subscriptions': [DEFAULT_FILTER], 'rules': RULES}
    with PluginBroker(config=config, acl=acl, store=store, plugin=old_plugin) as broker:
        for name, subscriptions in CLIENTS.items():
            broker.add_client(name, *subscriptions, user=user_of(name)).leave()
        broker.wait(2)
        for site, readings in {'a': (-18, -17, 4), 'b': (5, 6), 'c': (-20,)}.items():
            broker.publisher.publish(f'site/{site}/t', *(b'{"t":%d}' % t for t in readings), qos=1)
        broker.wait(2)
        broker.save()
        broker.wait(60)
        broker.wait(2)  # the plugin saves the alarms that it has raised
        broker.use(new_plugin or old_plugin)
        broker.restart(crashes)
        broker.publisher.publish('site/b/t', b'{"door":"open"}', qos=1)
        broker.publisher.publish('site/d/t', b'{"t":-1}', b'{"t":1}', b'{"t":850}', qos=1)
        for _ in range(12):
            broker.wait(60)
        assert 'Error: subscription-filter' not in broker.log()
        clients = {name: broker.add_client(name, user=user_of(name)) for name in CLIENTS}
        return {name: received(client) for name, client in clients.items()}


@pytest.mark.parametrize('crashes', [False, True], ids=['stop', 'crash'])
@pytest.mark.parametrize('acl', [None, ACL], ids=['open', 'acl'])
@pytest.mark.parametrize('store', ['mosquitto.db', 'sqlite'])
def test_an_upgrade_is_like_a_restart(store, acl, crashes):
    restarted = deliveries(None, store, acl, crashes)
    # A crash loses the earlier reports of `partial`.
    assert {name for name, got in restarted.items() if not got} <= ({'partial'} if crashes else set())
    assert deliveries(PLUGIN, store, acl, crashes) == restarted


@pytest.mark.parametrize('crashes', [False, True], ids=['stop', 'crash'])
@pytest.mark.parametrize('store', ['mosquitto.db', 'sqlite'])
def test_a_saved_filter_on_a_property_named_where_keeps_its_meaning_and_its_timers(store, crashes):
    """4.0.0 has saved the key as where:x, however the client had written it."""
    subscriptions = {
        'condition': 't?.t>0&where%3Ax=1',
        'watchdog': 't?silent:10m&where%3Ax=1',
        'wait': 't?becomes:10m&.t>0&WHERE:x=1&where:x=1',
        'prefix': '?silent:10m&where:x=1/t',
        'group': '$share/g/t?silent:10m&where:x=1',
    }
    properties = [('where:x', '1'), ('WHERE:x', '1')]
    with PluginBroker(store=store, plugin=builds.plugin_or_skip('e8b3c551')) as broker:
        broker.add_client('first member, who does not return', subscriptions['group'], expiry_s=0)
        for name, subscription in subscriptions.items():
            broker.add_client(name, subscription).leave()
        broker.publisher.publish('t', b'{"t":1}', properties=properties, qos=1)
        broker.save()
        broker.wait(2)
        broker.use(PLUGIN)
        broker.restart(crashes)
        broker.wait(2)
        broker.restart(crashes)  # this reads what the new version has saved
        clients = {name: broker.add_client(name) for name in subscriptions}
        broker.publisher.publish('t', b'{"t":2}', properties=[('x', '1')], qos=1)
        for _ in range(12):
            broker.wait(60)
        got = {name: [m.payload for m in client.messages()] for name, client in clients.items()}
        assert got == dict.fromkeys(subscriptions, [b'{"t":1}'])
        assert 'not valid now' not in broker.log()
