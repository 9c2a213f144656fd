# SPDX-License-Identifier: BSD-3-Clause
"""What the tool does and says about subscriptions whose filter comes first."""

import json
import os
import re
import subprocess

import pytest

LOG = 'home/hall {"t":30}\nhome/bath {"t":20}\nyard/pool {"t":30}\n'
HALL = 'home/hall {"t":30}\n'


def tool(*arguments, text=''):
    return subprocess.run([os.environ['TEST_CLI'], *arguments], input=text, capture_output=True, text=True)


@pytest.mark.parametrize('subscription', ['?.t>25/home/#', '?.t>25/home/+', '$share/g/?sql:.t %2F 5 > 5/home/#'])
def test_each_command_reads_it(subscription):
    checked = tool('check', subscription)
    assert (checked.stdout, checked.stderr) == ('valid\n', '')
    assert 'payload     .t\n' in tool('explain', subscription).stdout
    assert [tool('match', subscription, '--payload', f'{{"t":{t}}}').returncode for t in (30, 20)] == [0, 1]
    lines = ''.join(json.dumps({'expr': subscription, 'payload': {'t': t}}) + '\n' for t in (30, 20))
    assert tool('match', '--jsonl', text=lines).stdout == 'match\nnomatch\n'
    assert tool('grep', subscription, text=LOG).stdout == HALL


def test_split_shows_the_prefix_as_it_was_written():
    assert tool('split', '$share/g/?unit=m%2Fs/wind/#').stdout.splitlines() == [
        'topic       wind/#',
        'group       g',
        'prefix      ?unit=m%2Fs/',
        'dialect     kv',
        'expression  unit=m/s',
        'canonical   kv:unit=m/s',
    ]


def test_topic_in_a_filter_is_the_published_one():
    assert tool('grep', '?$topic[1]=hall/#', text=LOG).stdout == HALL


def test_a_user_property_can_still_begin_with_a_question_mark():
    assert tool('match', '?a=1', '?a=1').returncode == 0
    assert tool('match', 'kv:?a=1/t', '?a=1/t').returncode == 0


@pytest.mark.parametrize('text', ['?a=1/', '?a=/t', '?a/b=1', '?a=1/t?b', '?a=1/x#', '?a=1/$share/g/t'])
def test_an_expression_that_is_not_a_valid_subscription_stays_an_expression(text):
    matched = tool('match', text, text)
    assert matched.returncode == 0
    assert '--subscription' in matched.stderr
    assert tool('check', '--subscription', text).returncode == 1


@pytest.mark.parametrize(
    'subscription, spot, words',
    [
        ('?.t=>25/home/#', '>', 'a second operator'),
        ('$share/g/?u=m%2Fs&.t=>25/home/#', '>', 'a second operator'),
        ('?.t=a+b/home/#', '+', 'ends the connection; write %2B\n'),
        ('?.t=1/home+', '+', 'ends the connection\n'),
        ('?.t=1/$share/g/home', '$', 'expected $share/<group>/?<expression>/<topic filter>'),
    ],
)
def test_an_error_points_into_the_text_as_it_was_written(subscription, spot, words):
    result = tool('check', subscription)
    assert result.returncode == 1 and f'at offset {subscription.index(spot)}: ' in result.stderr
    assert words in result.stderr


@pytest.mark.parametrize('escape', ['%23', '%2B'])
def test_the_advice_for_an_escaped_wildcard_works(escape):
    mistake = tool('grep', f'?.t>25/home/{escape}', text=LOG)
    wildcard = re.search(rf'(\S) for {escape}', mistake.stderr)[1]
    assert mistake.stdout == '' and tool('grep', f'?.t>25/home/{wildcard}', text=LOG).stdout == HALL


def test_the_advice_for_a_slash_works():
    note = tool('check', '?$topic=home/hall&.t>25/#').stderr
    slash = re.search(r'comes first, so write (\S+) for a /', note)[1]
    assert tool('grep', f'?$topic=home{slash}hall&.t>25/#', text=LOG).stdout == HALL


@pytest.mark.parametrize('front', ['?', '$share/?'])
def test_an_advised_filter_can_be_pasted(front):
    note = tool('check', f"{front}sql:.t > 25 AND $topic LIKE 'home%2F*'/#").stderr
    advice = re.search('; write (.*)', note)[1]
    assert tool('grep', f'{front}{advice}/#', text=LOG).stdout == HALL
