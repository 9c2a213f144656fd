# SPDX-License-Identifier: BSD-3-Clause
"""A % that has two readings gets a note, and so does a subscription with too many slashes."""

import mqtt
import pytest
from notes_site import Site, tool
from plugin_broker import PluginBroker

SLASH = 'SQL reads %2F as three characters'


def test_a_pattern_with_two_readings():
    site = Site()
    for pattern in '%3F%', '%2B', '%3f', '%230V%', '%250', 'SN-%23%', 'SN%23', '%pump%25%':
        (note,) = site.play(f"sql:.m LIKE '{pattern}'", [])[1]
        assert 'is an escape for one character' in note, pattern


def test_a_pattern_with_one_reading():
    site = Site()
    for pattern in (
        '%2525',
        '%2523%',
        '%252F%',
        '%pump%',
        '%2B49%',
        '%25pump%25',
        'pump%25',
        '%23%25',
        'C%23%25',
        '%20%',
    ):
        assert site.play(f"sql:.m LIKE '{pattern}'", [])[1] == [], pattern
    for expression in "sql:.m = 'a%252Fb'", "sql:.m = '%23'", '.m=a%2Fb', "sql:.m IN ('^GSPC', 'A')":
        assert site.play(expression, [])[1] == [], expression


def test_each_spelling_in_the_note_on_a_slash_works():
    broker = PluginBroker()
    condition = "sql:.pair IN ('EUR%2fUSD', 'x')"
    broker.add_client('wrong', f't?{condition}')
    (note,) = [line for line in broker.new_log().splitlines() if SLASH in line]
    assert all(spelling in note for spelling in ('write /', '$share/?FILTER/TOPIC', 'write %252F'))
    for text, pair in [
        (f't?{condition}'.replace('%2f', '/'), b'EUR/USD'),
        (f'$share/?{condition}/t', b'EUR/USD'),
        (f't?{condition}'.replace('%2f', '%252F'), b'EUR%2FUSD'),
    ]:
        client = broker.add_client('right', text, clean_start=True)
        broker.publisher.publish('t', b'{"pair":"EUR/USD"}', b'{"pair":"EUR%2FUSD"}')
        assert [message.payload for message in client.messages()] == [b'{"pair":"%s"}' % pair]
        assert 'note on' not in broker.new_log()
        client.leave()


@pytest.mark.parametrize('text', ['t?sql:."a%2Fb" > 1', "t?becomes&where:sql:.pair = 'a%2Fb'&.v>1"])
def test_a_slash_in_a_name_or_a_selector(text):
    assert tool('check', '--subscription', text).stderr.count(SLASH) == 1


def test_the_log_names_the_limit_of_slashes():
    broker = PluginBroker()
    text = 't?sql:.pair IN (%s)' % ','.join(f"'C{n}/USD'" for n in range(220))
    client = broker.add_client('c')
    client.socket.sendall(mqtt.packet(mqtt.SUBSCRIBE, mqtt.subscription([text], 1)))
    while client.socket.recv(1 << 16):
        pass
    assert '200 slashes' in broker.new_log()
    broker.add_client('c', '$share/?%s/t' % text[2:].replace('/', '%2F'))
