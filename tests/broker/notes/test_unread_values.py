# SPDX-License-Identifier: BSD-3-Clause
"""A filter that cannot read its value says so: an argument of a function, a number with a unit, and a payload that is not JSON."""

import json
import re

import pytest
from test_times import FRESH, HOT, NOTES, Site, received

LOCAL = '2026-01-01T08:00:00'
NO_ZONE = '.t has no time zone'
DEFAULT = {'name': 'fresh', 'topic': 't/+', 'filter': FRESH}
CBOR = b'\xa1\x64temp\x18\x1a'
INFLUX = b'air,room=a humidity=40,temp=26 1767268800000000000'
JPEG, PNG, WEBP = b'\xff\xd8\xff\xe0\0\x10JFIF\0', b'\x89PNG\r\n\x1a\n\0\0', b'RIFF\x10\0\0\0WEBPVP8 '
NOT_JSON = 'not a JSON object or list'


def notes(site):
    """Those in the log, without the one that each alarm with AGE gets."""
    site.wait(1)
    return re.findall("note on subscription '.*?': (?!becomes does not)(.*)", site.log())


def the_note(site):
    (note,) = notes(site)
    return note


# ---- times ----


@pytest.mark.parametrize('expression', [FRESH, HOT, f'becomes&{HOT}', f'silent:1h&{FRESH}', f'get:.v&{FRESH}'])
def test_a_device_that_joins_late(expression):
    site = Site()
    site.connect('a', f't/%2B?{expression}')
    site.publish(*[site.report(1, v=90), b'online', b'{}', site.report(2, v=20)] * 110, topic='t/good')
    assert notes(site) == []
    site.publish(site.report(3, t=LOCAL, v=90), topic='t/late')
    assert the_note(site).startswith(f'in a message on t/late, {NO_ZONE}')
    site.publish(*[site.report(4, t=LOCAL, v=90)] * 30, topic='t/other')
    assert len(notes(site)) == 1


@pytest.mark.parametrize('expression, n_before', [(HOT, 0), (f'becomes&{HOT}', 300), (f'{FRESH} OR .v = 20', 0)])
def test_the_note_comes_before_a_message_is_lost(expression, n_before):
    site = Site()
    site.connect('a', f't?{expression}')
    site.publish(*[site.report(1, v=20)] * n_before, site.report(2, t=LOCAL, v=20))
    assert NO_ZONE in the_note(site)


@pytest.mark.parametrize('expression', [FRESH, HOT, f'becomes&{HOT}'])
def test_each_of_a_crowd_gets_the_note_at_once(expression):
    """By then, guards hold back the copies without a time."""
    site = Site()
    clients = [site.connect(str(n), f't/%2B?{expression.replace("60", str(60 + n))}') for n in range(5)]
    site.publish(*[site.report(1, v=90), b'{}', b'{"t":"unavailable"}', site.report(2, v=20)] * 110, topic='t/good')
    site.publish(site.report(3, t=LOCAL, v='unavailable'), topic='t/late')
    assert [NO_ZONE in note for note in notes(site)] == [True] * len(clients)


def test_times_of_other_forms():
    site = Site()
    javascript = 'Thu Jan 01 2026 08:00:00 GMT+0100 (Central European Standard Time)'
    for n, time in enumerate(['08:00', javascript, [2026, 1, 1]]):
        site.connect(str(n), f't/{n}?{FRESH}')
        site.publish(site.report(1, t=time), topic=f't/{n}')
        assert notes(site)[n].startswith(f'in a message on t/{n}, .t is not a time')


def test_a_user_property_of_a_retained_message():
    site = Site()
    site.publish(b'1', topic='r', retain=True, properties=[('t', LOCAL)])
    site.connect('a', 'r?sql:AGE(t) < 60')
    assert the_note(site).startswith('in a message on r, t has no time zone')
    site.connect('b', 't?sql:AGE(t) < 60')
    site.publish(b'', properties=[('t', LOCAL)])
    assert notes(site)[1].startswith('in a message on t, t has no time zone')


def test_gaps_and_other_kinds_of_message_get_no_note():
    site = Site()
    clients = [site.connect('a', f't/a?{FRESH}'), site.connect('b', f"t/%2B?{FRESH} AND .kind = 'fix'")]
    gaps = [
        site.report(1, t=gap, kind='fix') for gap in ('unavailable', 'error 404', '1 failed. ' * 20, '', None, False)
    ]
    site.publish(*[*gaps, b'offline', site.report(2, kind='fix')] * 5, topic='t/a')
    site.publish(*[site.report(3, t='21.5 C', kind='air'), site.report(4, t='21.5 C')] * 15, topic='t/b')
    assert [len(received(client)) for client in clients] == [5, 5] and notes(site) == []


@pytest.mark.parametrize('expression', [HOT, f'becomes&{HOT}', f'{HOT} AND (.a IS NULL OR .b = 1)'])
def test_a_device_without_the_measurement_does_not_use_up_the_note(expression):
    site = Site()
    site.connect('a', f't/%2B?{expression}')
    site.publish(site.report(1, t=LOCAL), topic='t/door')
    assert notes(site) == []
    site.publish(site.report(2, t=LOCAL, v=90), topic='t/oven')
    assert the_note(site).startswith('in a message on t/oven')


def test_a_time_does_not_hide_a_misspelt_field():
    site = Site()
    site.connect('a', f't?{FRESH} AND .tmp > 5')
    site.publish(site.report(1, t=LOCAL, temp=9), *[site.report(2, temp=9)] * 25)
    assert 'it has .temp' in the_note(site)


def test_each_client_gets_the_note_but_not_the_topic():
    site = Site('plugin_opt_notes messages')
    clients = [site.connect(name, NOTES + name, f't/%2B?{FRESH}') for name in 'ab']
    site.publish(*[site.report(1), b'{}'] * 2, site.report(2, t=LOCAL), topic='t/secret')
    assert len(notes(site)) == 2
    for client in clients:
        (note,) = [json.loads(message.payload)['text'] for message in received(client) if message.topic[0] == '$']
        assert note.startswith(NO_ZONE) and 'secret' not in note


def test_a_default_filter_gets_one_note_for_all_its_clients():
    site = Site(subscriptions=[DEFAULT, DEFAULT | {'name': 'other', 'topic': 'u'}])
    clients = [site.connect(str(n), 't/+') for n in range(100)] + [site.connect('other', 'u')]
    for topic in ['t/a'] * 4 + ['u']:
        site.publish(site.report(1, t=LOCAL), topic=topic)
        site.wait(1)
    assert [note.split(',')[0] for note in notes(site)] == ['in a message on t/a', 'in a message on u']
    site.pass_time(3600_000)
    clients.append(site.connect('new', 't/+'))
    site.publish(site.report(1, t=LOCAL), topic='t/b')
    assert 't/b' in notes(site)[2]


def test_a_restored_subscription():
    site = Site()
    site.connect('a', f't?{FRESH}')
    site.restart()
    site.publish(site.report(1, t=LOCAL))
    assert NO_ZONE in the_note(site)


# ---- numbers with a unit ----


@pytest.mark.parametrize('config', [{}, {'indexed': ['t/+']}], ids=['ordinary', 'indexed'])
@pytest.mark.parametrize('options', ['', 'becomes&'])
def test_each_of_a_crowd_is_told_of_an_ambiguous_number(options, config):
    site = Site(**config)
    clients = [site.connect(str(n), f't/%2B?{options}sql:NUMBER($payload) > {30 + n}') for n in range(5)]
    site.publish(*[b'40,25 W', b'unavailable', b'error 404', b'20 W'] * 110, topic='t/good')
    assert notes(site) == []
    site.publish(b'40,125 W', topic='t/late')
    assert [len(received(client)) for client in clients] == [110] * 5
    assert [note.startswith('in a message on t/late, $payload has a comma') for note in notes(site)] == [True] * 5


def test_an_unread_number_does_not_end_a_restored_alarm():
    site = Site()
    site.connect('a', 't?becomes&sql:NUMBER($payload) < 12').disconnect()
    site.restart()
    site.publish(b'11.7 V', b'unavailable', b'1 250 mV', b'11.5 V', b'12.6 V', b'9,9 V')
    assert [message.payload for message in received(site.connect('a'))] == [b'11.7 V', b'9,9 V']
    assert '$payload is not a number like' in the_note(site)


@pytest.mark.parametrize('config', [{}, {'indexed': ['t/+']}], ids=['ordinary', 'indexed'])
def test_each_of_a_crowd_is_told_of_a_late_comma(config):
    site = Site(**config)
    clients = [site.connect(str(n), f't/%2B?$payload>{n + 1}') for n in range(5)]
    site.restart()
    clients = [site.connect(client.name) for client in clients]
    site.publish(b'0', *[b'7', b'unavailable', b'2026-01-01', b'0'] * 110, topic='t/good')
    assert notes(site) == []
    site.publish(*[b'7,5'] * 30, topic='t/late')
    assert [len(received(client)) for client in clients] == [110] * 5
    assert [note.startswith('in a message on t/late, $payload has a unit') for note in notes(site)] == [True] * 5


def send_values(site, topic, *values):
    """Each is in a field, in a list, and in a User Property."""
    for value in values:
        payload = {'v': value, 'limit': 5, 'net': '4G', 'list': [{'k': 'a', 'v': value}]}
        site.publish(json.dumps(payload).encode(), topic=topic, properties=[('my-v', str(value))])


HISTORIES = pytest.mark.parametrize('before', [[], ['unavailable'], [7, 'unavailable', 1, None] * 9], ids=len)


@HISTORIES
def test_the_advised_function_reads_the_number(before):
    site = Site()
    cases = [
        ('.v>5', '7,5', 'sql:{} > 5'),
        ('.v<3.1', '2,950 V', 'sql:{} < 3.1'),
        ('my-v>5', '7 A', 'sql:{} > 5'),
        ('.list[k:a].v>5', '7 A', 'sql:{} > 5'),
        ('.list[*].v>5', '7 A', 'sql:ANY({} > 5)'),
        ('sql:5 < .v * 2', '7 A', 'sql:5 < {} * 2'),
        ('sql:.v > .limit', '7 A', 'sql:{} > .limit'),
        ('sql:.v * 2 = 14', '7 A', 'sql:{} * 2 = 14'),
        ('becomes&partial&.v<0', '-43dBm', 'becomes&partial&sql:{} < 0'),
    ]
    for n, (mistake, value, mended) in enumerate(cases):
        site.connect(f'wrong{n}', f'{n}?{mistake}')
        send_values(site, str(n), *before, value)
        (call,) = re.findall(r'(\S+) reads it', ''.join(notes(site)[n:]))
        client = site.connect(f'right{n}', f'{n}?{mended.format(call)}')
        send_values(site, str(n), *[value] * 22)
        assert received(client) and len(notes(site)) == n + 1, mistake
        site.wait(10)


def test_number_helps_inside_another_function():
    site = Site()
    site.connect('wrong', 't?sql:FLOOR(.v) > 5')
    client = site.connect('right', 't?sql:FLOOR(NUMBER(.v)) > 5')
    send_values(site, 't', '7,5 A')
    assert 'NUMBER(.v) reads it' in the_note(site) and received(client)


@HISTORIES
def test_where_only_a_bare_number_helps(before):
    site = Site()
    options = ['spike:.v:5', 'changed:.v&by:5', 'every:1m&changed:my-v&by:5%', 'every:1m&mean:.v', 'every:1m&max:.v']
    conditions = ['spike:.v:5&.v>3', 'becomes&by:1&.v<9']
    for n, mistake in enumerate(options + conditions):
        site.connect(str(n), f'{n}?{mistake}')
        send_values(site, str(n), *before, *['7 A'] * 22)
        assert ['bare number' in note and 'NUMBER' not in note for note in notes(site)[n:]] == [True], mistake
        site.wait(10)


@pytest.mark.parametrize('payload', ['1,234.5', '-1.234,5 W', '1 250', '1 250 W', '1,234,567', '$7.50', '-$1,200'])
def test_thousands_and_currencies(payload):
    site = Site()
    site.connect('a', 't?$payload>5')
    site.publish(b'999.5', b'192.168.1.1', b'255,255,0', b'52.520,13.405', b'10.100.100.100', b'255,255,255')
    site.publish(b'08:00', b'2026-01-01 08:00', b'1.1.2026', b'2026 123', b'1.100.2', b'unavailable', b'error 404')
    assert notes(site) == []
    site.publish(payload.encode())
    assert 'bare number' in the_note(site)


def test_a_list_of_times_does_not_hide_a_unit_in_another_list():
    site = Site()
    site.connect('a', 't?.times[*]>5')
    site.connect('b', 't?.amps[*]>5')
    site.publish(b'{"times":[9],"amps":[9]}', *[b'{"times":["12:30","12:45"],"amps":[1,2]}'] * 250)
    assert notes(site) == []
    site.publish(b'{"times":["12:30","12:45"],"amps":[1,"7,5 A","7,6 A"]}')
    assert '.amps[*] has a unit' in the_note(site)


def test_right_filters_get_no_note_on_a_unit():
    site = Site()
    right = ['.net=4G', '.net!=5', 'changed:.net', 'changed:.v,.net&by:1', 'spike:.v:5&per:.net', 'becomes&.v>5']
    right += ['sql:NUMBER(.net) > 3 AND .v > 5', '.limit=6&.net>3', 'spike:.net:1&.limit=6']
    for n, expression in enumerate(right):
        site.connect(str(n), f't?{expression}')
    send_values(site, 't', *[7, 'unavailable', 1, None] * 9)
    assert notes(site) == []


# ---- payloads that are not JSON ----


def play(site, subscription, payloads, topic='t/a'):
    site.connect('a', subscription)
    site.publish(*payloads * 30, topic=topic)
    return notes(site)


@pytest.mark.parametrize('topic, payload', [('t/a', CBOR), ('t/a', b'26;40'), ('t/%23', CBOR), ('t/%23', INFLUX)])
def test_a_payload_that_is_not_json(topic, payload):
    site = Site()
    (note,) = play(site, f'{topic}?.temp>25', [payload])
    assert NOT_JSON in note and '"formats"' in note and '.temp is missing' in note


def test_a_single_value():
    site = Site()
    (field,) = re.findall(r'single value, compare (\S+)\.', play(site, 't/a?.temp>25', [b'26.5'])[0])
    client = site.connect('b', f't/a?{field}>25')
    site.publish(b'24', b'26.5', topic='t/a')
    assert [message.payload for message in received(client)] == [b'26.5']


def test_other_payloads_beside_json():
    site = Site()
    cases = [
        ('%23?.temp>25', [b'online']),
        ('%23?.temp>25', [b'online\0']),
        ('%23?.temp>25', [b'air max_temp=30']),
        ('%23?.temp>25', [b'{"door":1}', CBOR]),
        ('%23?.temp>25&.rain>0', [b'{"temp":20}', INFLUX]),
        ('a?room=a', [CBOR]),
        ('a?.temp>25', [b'']),
        ('a?.temp>25', [b'{}']),
    ]
    for n, (subscription, payloads) in enumerate(cases):
        assert NOT_JSON not in str(play(site, f'{n}/{subscription}', payloads, f'{n}/a')), (subscription, payloads)
        site.wait(10)


@pytest.mark.parametrize('image', [JPEG, PNG, WEBP], ids=['JPEG', 'PNG', 'WebP'])
def test_twenty_retained_images(image):
    site = Site('plugin_opt_retained filter')
    for n in range(20):
        site.publish(image, topic=f'cam/{n}/image', retain=True)
    right, wrong = site.connect('a', 'cam/%23?.label=person'), site.connect('b', 'cam/%23?.lable=person')
    site.publish(b'{"label":"person"}', topic='cam/1/event')
    assert [len(received(client)) for client in (right, wrong)] == [1, 0]
    assert the_note(site) == 'the payload has no .lable; it has .label'


@pytest.mark.parametrize('subscription', ['t/%23', 't/a', '%23'])
def test_a_note_on_the_format_does_not_end_the_search_for_a_name(subscription):
    site = Site(formats=[{'topic': 'spBv1.0/#', 'format': 'sparkplug'}])
    topic, words = ('spBv1.0/g/NDATA/n', 'could not be decoded') if subscription == '%23' else ('t/a', NOT_JSON)
    before = play(site, f'{subscription}?.lable=person', [CBOR] * 3, topic)
    assert sum(words in note for note in before) == 1
    site.publish(b'{"door":1}', *[b'{"label":"car"}'] * 2, topic='t/a')
    assert notes(site) == [*before, 'the payload has no .lable; it has .label']


def test_a_topic_with_a_format():
    site = Site(formats=[{'topic': 'spBv1.0/#', 'format': 'sparkplug'}])
    for topic in 'spBv1.0/g/NDATA/n', 'spBv1.0/STATE/host':
        assert NOT_JSON not in str(play(site, f'{topic}?.temp>25', [b'\x18\x01', CBOR], topic))
