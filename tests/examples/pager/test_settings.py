# SPDX-License-Identifier: BSD-3-Clause
"""pager.ini as people write it, without a broker."""

import pytest
from program import pager

LINE = 'a/%2B?becomes&.b=1'
TEST = 'pagertest/alarm?silent:3s'


@pytest.fixture
def read(tmp_path):
    def read_settings(text, encoding='utf-8'):
        (tmp_path / 'ini').write_text(f'[pager]\ncommand = true\nsubscribe = good\n{text}\n', encoding=encoding)
        return pager.read_settings(tmp_path / 'ini')

    return read_settings


@pytest.mark.parametrize('form', ["'{}'", '"{}"', '`{}`', '“{}”', '" {} "', '{0}\n "{0}"', '; a\n\n # b\n\t{} '])
def test_quotes_and_comment_lines_are_removed(read, form):
    found = read(f' {form.format(LINE)}\nunsubscribe =\n {form.format("old/#")}').subscriptions
    assert (found.wanted, set(found.unwanted)) == (['good', LINE, TEST], {'old/#'})
    assert found.errors + found.warnings == []


@pytest.mark.parametrize(
    'form',
    ['- {}', '* {}', '{},', '{};', '{} ; cellar', '{}; cellar', '{} // cellar', '- "{}", ; x', "-t '{}' \\", '"{}'],
)
def test_a_pasted_line_is_subscribed_with_a_warning_unless_it_is_quoted(read, form):
    line = form.format(LINE)
    found = read(f' {line}').subscriptions
    assert (found.wanted, found.errors) == (['good', line, TEST], [])
    assert found.warnings[0].endswith(f'write {LINE}')
    assert read(f' "{line}"').subscriptions == pager.Subscriptions(found.wanted)


@pytest.mark.parametrize(
    'line',
    [
        "a?sql:.b = 'x ; y'",
        "a?becomes&SQL:.b IN ('x', ' // ')",
        'a?type=text/plain; charset=utf-8',
        'a?url=http://b',
        'a?b=1;2,3',
        'a?size=19"',
        '-18/Kühl raum - links//#',
    ],
)
def test_an_unusual_line_gets_no_warning(read, line):
    assert read(f' {line}').subscriptions == pager.Subscriptions(['good', line, TEST])


@pytest.mark.parametrize(
    'text, reason',
    [
        (f' {LINE} # cellar', f'Write {LINE}'),
        (f' {LINE}\t; cellar', f'Write {LINE}'),
        (' a/#,', 'Write a/#'),
        (' ""', 'nothing between its quotes'),
        (LINE, 'line 4 is not a setting'),
        ('- a/#', 'line 4 is not a setting'),
        (' a?b=1\n a?b=2', 'a?b=2 would replace a?b=1'),
    ],
)
def test_a_refused_line_leaves_the_others(read, text, reason):
    found = read(f'{text}\n later').subscriptions
    assert found.wanted == ['good', 'later', TEST]
    assert reason in found.errors[0]


def test_each_prefix_is_a_subscription_of_its_own(read):
    lines = ['?a=1/t/+', '?a=2/t/+', '?a=%31/t/+', '?a=1/u', 't/%2B?a=3']
    found = read('\n '.join(['', *lines, lines[0]]) + '\nunsubscribe =\n ?a=0/t/+\n ?a=1/u').subscriptions
    assert found == pager.Subscriptions(['good', *lines, TEST], ['?a=0/t/+'])


@pytest.mark.parametrize('successor', [' a?b=#', 'a?b=2', ' a/#?b=1', '\n# not indented\nc?b=1\nd?b=1'])
def test_an_old_filter_stays_while_its_successor_is_refused(read, successor):
    assert read(f'{successor}\nunsubscribe = a?b=1').subscriptions.unwanted == []


@pytest.mark.parametrize(
    'text', ['command = logger alarm\n/etc/pager/page', 'cafile =\n/etc/ssl/ca.crt\ncommand = true']
)
def test_it_does_not_run_with_a_part_of_a_setting(tmp_path, text):
    """It would acknowledge alarms without a page, or send the password without TLS."""
    (tmp_path / 'ini').write_text(f'[pager]\nsubscribe = good\n{text}\n')
    with pytest.raises(ValueError, match='line  4'):
        pager.read_settings(tmp_path / 'ini')


def test_other_sections_are_ignored(read):
    assert read(f'[old]\nsubscribe =\n{LINE}').subscriptions.errors == []


@pytest.mark.parametrize(
    'text',
    [
        'port = "1883"',
        'port = 70000',
        'port = 1883\n password = secret',
        'keepalive = 1.5',
        'keepalive = 70000',
        'timeout = 0',
        'retry = 30s',
        'retry = nan',
        'host = broker ; cellar',
        'host = broker:1883',
        'host = mqtt://pager:secret@broker',
        'host = a..b',
        'test = test/#',
        'cafile = /dev/null',
        'pasword secret=',
    ],
)
def test_an_invalid_value_names_its_setting(read, text):
    with pytest.raises(ValueError, match=f'^{text.split()[0]}') as error:
        read(text)
    assert 'secret' not in str(error.value)


@pytest.mark.parametrize('host', ['::1', 'fe80::1%eth0', 'core_mosquitto-1', 'kühlhaus.example.'])
def test_an_unusual_host_is_accepted(read, host):
    assert read(f'host = {host}').host == host


def test_another_encoding_is_named(read):
    with pytest.raises(ValueError, match='saved as UTF-8'):
        read('', 'utf-16')
