# SPDX-License-Identifier: BSD-3-Clause
"""The list of active alarms, and their limits."""

import json

import pytest
from incidents import HOT, Site, letter, pairs
from mqtt import publication
from plugin_broker import CONTROL_TOPIC

PER = 'p?becomes&resolve&per:.id&.t>10'
LIMITS = ['max_waiting_bytes_per_client', 'max_waiting_bytes']


def large(**fields):
    return {'t': 11, 'pad': 'x' * 900, **fields}


def topics(rows):
    return [row['topic'] for row in rows]


# ---- listAlarms ----


def test_row_describes_the_alarm_without_its_payload():
    text = 'becomes&resolve&per:.id,zone&kv:.t>10'
    site = Site(f'?{text}/t/+')
    site.say({'id': 7, 't': 11, 'secret': 'hush'}, properties=[('zone', 'north')])
    site.hear()
    site.pager.leave()
    site.wait(30)
    data = site.control('listAlarms')
    assert 'hush' not in json.dumps(data) and data['totalCount'] == site.counter('active') == 1
    assert data['alarms'] == [
        {
            'clientid': 'pager',
            'subscription': 't/+',
            'expression': site.control('listFilters')['filters'][0]['expression'],
            'prefix': f'?{text}/',
            'topic': 't/1',
            'id': site.ids[0],
            'since': data['now'] - 30,
            'phase': 'delivered',
            'per': {'.id': '7', 'zone': 'north'},
            'offline': True,
        }
    ]


@pytest.mark.parametrize('crashes', [False, True])
def test_restart_keeps_the_rows_and_their_order_but_unconfirms_them(crashes):
    site = Site(HOT)
    for name in 'abc':
        site.say(11, topic=f't/{name}')
        site.wait(1)
    site.say({'t': 'unavailable'}, 12, topic='t/a')
    site.hear()
    site.save()
    before = site.alarms()
    site.come_back(crashes=crashes)
    site.say(12, topic='t/b')
    assert site.alarms() == [
        {**row, 'phase': phase} for row, phase in zip(before, ['unconfirmed', 'delivered', 'unconfirmed'])
    ]


def test_list_is_paged_and_searched():
    site = Site(HOT)
    site.add_client('second', PER)
    for name in 'abc':
        site.say(11, topic=f't/{name}')
    site.say({'id': 'PumpÜ9', 't': 11}, topic='p')
    page = site.control('listAlarms', offset=1, count=2)
    assert (page['totalCount'], page['offset'], topics(page['alarms'])) == (4, 1, ['t/b', 't/c'])
    page = site.control('listAlarms', clientid='pager', offset=2)
    assert (page['totalCount'], topics(page['alarms'])) == (3, ['t/c'])
    for search, found in (
        ('T/B', 't/b'),
        ('pumpü9', 'p'),
        ('.id=pump', 'p'),
        ('second', 'p'),
        ('per:', 'p'),
        (page['alarms'][0]['id'], 't/c'),
    ):
        assert topics(site.alarms(search=search)) == [found]
    assert site.alarms(search=page['alarms'][0]['id'][:4]) == [], 'a number in a name would find arbitrary alarms'
    for wrong in {'count': -1}, {'offset': 'a'}, {'search': 1}:
        assert 'error' in site.response('listAlarms', **wrong)


@pytest.mark.parametrize('arguments', [{}, {'search': 'pager'}], ids=['all', 'searched'])
def test_alarms_that_end_between_the_slices_of_a_list(arguments):
    site = Site(HOT, PER)
    site.publisher.ping(b''.join(publication('p', b'{"id":%d,"t":11}' % i) for i in range(200)))
    site.say(11)
    site.hear()
    site.clocks.step_each_reading(3000)  # a slice is over after three rows
    command = json.dumps({'commands': [{'command': 'listAlarms', 'count': 1000, **arguments}]}).encode()
    site.publisher.subscribe(CONTROL_TOPIC + '/response')
    site.publisher.publish(CONTROL_TOPIC, command)
    site.publisher.publish('p', b'', retain=True)
    while not site.publisher.inbox:
        site.publisher.ping()
    *ended, last = json.loads(site.publisher.inbox[0].payload)['responses'][0]['data']['alarms']
    assert 0 < len(ended) < 200 and last['topic'] == 't/1'
    assert [row['per']['.id'] for row in ended] == [str(i) for i in range(len(ended))]


def test_long_rows_fill_the_answer_early():
    site = Site(HOT, lines='max_queued_messages 0\n')
    site.publisher.ping(b''.join(publication(f't/{i:030000}', b'{"t":11}') for i in range(50)))
    data = site.control('listAlarms')
    assert data['totalCount'] == 50 and 30 < len(data['alarms']) < 40


def test_listfilters_names_the_alarms_that_cannot_be_listed():
    site = Site(HOT, 'a?becomes&.t>1', 'b?silent:1h', 'c?every:1s', 'd?.t>1')
    data = site.control('listFilters', withoutResolve=True, count=1, offset=1)
    assert (data['totalCount'], len(data['filters'])) == (2, 1)
    assert sorted(topics(site.control('listFilters', withoutResolve=True)['filters'])) == ['a', 'b']


def test_a_board_can_tell_that_a_restart_has_lost_alarms():
    site = Site(HOT)
    site.add_client('board', 'a?becomes&resolve&.t>1', clean_start=True)
    assert topics(site.control('listFilters', unsaved=True)['filters']) == ['a']
    assert site.control('listFilters', unsaved=False)['totalCount'] == 2
    assert 'error' in site.response('listFilters', unsaved='yes')
    before = site.control('listAlarms')['runId']
    assert site.control('listAlarms')['runId'] == before
    site.come_back(crashes=False)
    assert site.control('listAlarms')['runId'] != before


def test_the_list_says_since_when_it_knows_the_faults():
    site = Site()

    def age_after(*subscriptions, **options):
        site.wait(100)
        site.connect(*subscriptions, **options)
        data = site.control('listAlarms')
        return data['now'] - data['knownSince']

    assert age_after('a?becomes&.t>1', 'b?.t>1', 'c') == 100, 'the start of the broker'
    assert age_after(HOT) == 0
    assert age_after(HOT) == 100, 'a resumed session has missed nothing'
    assert age_after(HOT, clean_start=True) == 0
    assert age_after(HOT.replace('10', '5')) == 0, 'a lower threshold'
    assert age_after('?silent:1h&resolve/t/+') == 0
    site.wait(100)
    site.restart()
    assert age_after() == 100


def test_a_default_filter_with_resolve_counts_as_a_new_subscription():
    def config(limit):
        return {
            'subscriptions': [{'name': 'hot', 'for': 'TRUE', 'topic': 't/+', 'filter': f'becomes&resolve&.t>{limit}'}]
        }

    site = Site('t/+', config=config(10))
    for limit, age in (10, 100), (5, 0):
        site.wait(100)
        site.write_config(config(limit))
        site.reload_files()
        data = site.control('listAlarms')
        assert data['now'] - data['knownSince'] == age


def test_unsubscribe_and_clean_start_take_their_alarms_off_the_list():
    site = Site(HOT, PER)
    site.say(11)
    site.say({'id': 1, 't': 11}, topic='p')
    site.pager.unsubscribe(HOT)
    assert topics(site.alarms()) == ['p']
    site.connect(clean_start=True)
    assert site.alarms() == []


# ---- limits ----


@pytest.mark.parametrize('limit', LIMITS)
def test_alarm_beyond_the_limit_is_untracked_and_has_an_id_of_its_own(limit):
    site = Site(HOT, lines=f'plugin_opt_{limit} 20000\n')
    for i in range(25):
        site.say(large(), topic=f't/{i}')
    states = [word.split()[0] for word in site.hear()]
    n_active = site.counter('active')
    assert 10 < n_active < 20 and states == ['firing'] * n_active + ['untracked'] * (25 - n_active)
    assert site.counter('untracked') == 25 - n_active
    assert f'will not be listed or resolved, because plugin_opt_{limit} allows 20000' in site.new_log()
    site.say(11, 5, 12, topic='t/late')
    assert site.hear() == [f'untracked {letter(25)}', f'untracked {letter(26)}']


@pytest.mark.parametrize('limit', LIMITS)
def test_oldest_alarm_with_per_is_forgotten_at_the_limit(limit):
    site = Site(HOT, PER, lines=f'plugin_opt_{limit} 20000\n')
    site.say(11)
    site.say(*(large(id=i) for i in range(25)), topic='p')
    site.say(large(), topic='t/2')
    words = site.hear()
    forgotten = [word for word in words if not word.startswith('firing')]
    assert forgotten == [f'forgotten {letter(i + 1)}' for i in range(site.counter('forgotten'))] != []
    assert len(words) - len(forgotten) == 27 and 'Their faults may go on' in site.new_log()
    site.say(large(id=0), topic='p')
    assert site.hear()[-1] == f'firing {letter(27)}'


def test_limit_spans_the_subscriptions_of_one_client_only():
    site = Site(HOT, 'u?becomes&resolve&.t>10', lines='plugin_opt_max_waiting_bytes_per_client 20000\n')
    other = site.add_client('other', 'u?becomes&resolve&.t>10')
    for i in range(25):
        site.say(large(), topic=f't/{i}')
    site.say(11, topic='u')
    assert (site.hear()[-1].split()[0], site.hear(client=other)[0].split()[0]) == ('untracked', 'firing')


def test_active_alarms_and_their_backlog_displace_no_watchdog():
    site = Site(HOT, 'q/%2B?silent:10s', lines='plugin_opt_max_waiting_bytes_per_client 20000\n')
    site.pager.leave()
    for i in range(40):
        site.say(large(), topic=f't/{i}')
    for i in range(10):
        site.say('x' * 900, topic=f'q/{i}')
    assert site.counter('watchdogs') == 10


def test_full_backlog_drops_whole_pairs_but_no_needed_end_or_active_alarm():
    site = Site(HOT, lines='plugin_opt_max_waiting_bytes_per_client 20000\n')
    site.say(11)
    assert site.hear() == ['firing A']
    site.pager.leave()
    site.say(*[11, 5] * 60, 11, topic='t/2')
    site.say(5)
    site.connect()
    words = site.hear()
    n = len(words) // 2
    assert 10 < n < 60 and words == [*pairs(1, n), f'firing {letter(n)}', 'recovered A']
    assert 'undelivered' in site.new_log()
