# SPDX-License-Identifier: BSD-3-Clause
"""The dry runs of the control API show the starts and ends of `resolve`. tests/common/throttle has what resolves."""

from plugin_broker import CONTROL, PluginBroker


def timed(*payloads):
    """One message a minute."""
    return [{'topic': 't', 'payload': payload, 'time': 60 * (1 + at)} for at, payload in enumerate(payloads)]


def events(result):
    return [(each.get('reason', each['state']), each['id'], each['arrives']) for each in result.get('alarms', [])]


def test_test_filter():
    broker = PluginBroker(CONTROL)
    messages = timed('{"a":true}', '{"b":true}', 'offline', '{"a":false,"b":false}')
    results = broker.control('testFilter', expression='becomes&resolve&get:.b,.a&sql:.a OR .b', messages=messages)
    first, second, will, end = results['results']
    assert events(first) == [('firing', 1, 60)]
    assert events(second) == [('firing', 2, 120), ('replaced', 1, 120)]
    assert 'arrives' not in will and 'stays active' in will['optionsReason']
    assert end['alarms'] == [{'state': 'resolved', 'id': 2, 'reason': 'recovered', 'arrives': 240}]
    assert (end['match'], end['arrives'], end['payload']) == (False, 240, '{"b":false,"a":false}')


def test_a_start_and_an_end_without_the_field_of_get_are_null():
    command = {'expression': 'becomes&resolve&get:.v&.t>1', 'messages': timed('{"t":2}', '{"t":2,"v":7}', '{"t":0}')}
    broker = PluginBroker(CONTROL)
    for name in 'testFilter', 'replayFilter':
        assert [result['payload'] for result in broker.control(name, **command)['results']] == ['null', '7', 'null']


def test_a_sign_of_life_is_an_end_and_the_next_start():
    broker = PluginBroker(CONTROL)
    command = {'expression': 'silent:10s&resolve', 'messages': timed('1', '2')}
    second = broker.control('testFilter', **command)['results'][1]
    assert events(second) == [('recovered', 1, 120), ('firing', 2, 130)]
    assert second['arrives'] == 120 and 'arrivesAgain' not in second

    results = broker.control('replayFilter', **command, until=999)['results']
    assert [(result['index'], result['state'], events(result)) for result in results] == [
        (0, 'waits', []),
        (0, 'delivered', [('firing', 1, 70)]),
        (1, 'waits', [('recovered', 1, 120)]),
        (1, 'delivered', [('firing', 2, 130)]),
    ]


def test_a_replay_says_what_while_does():
    broker = PluginBroker(CONTROL)
    messages = timed('{"s":"run"}', '{"t":1}', '{"s":"stop"}')
    results = broker.control('replayFilter', expression='silent:90s&while&.s=run', messages=messages)['results']
    reasons = {result['index']: result['optionsReason'] for result in results}
    assert 'ended in time' in reasons[0] and 'restarts' in reasons[1] and 'stops watching' in reasons[2]


def test_a_replay_keeps_no_more_active_alarms_than_a_client_has_topics():
    broker = PluginBroker(CONTROL + 'plugin_opt_max_topics_per_client 2')
    messages = timed(*(f'{{"id":{number},"t":2}}' for number in range(3)), '')
    messages[-1]['attributes'] = {'$retain': True}
    results = broker.control('replayFilter', expression='becomes&resolve&per:.id&.t>1', messages=messages)['results']
    assert [[event[:2] for event in events(result)] for result in results] == [
        [('firing', 1)],
        [('firing', 2)],
        [('untracked', 3)],
        [('retired', 1), ('retired', 2)],
    ]
    assert results[-1]['state'] == 'delivered' and 'retires' in results[-1]['deliveryReason']
