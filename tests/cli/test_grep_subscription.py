# SPDX-License-Identifier: BSD-3-Clause
"""grep --subscription ignores the topic, and says so once if it selects a line from another topic."""

import re

import pytest
from test_prefix import tool

HALL, SHED, POOL = 'home/hall {"t":30}\n', 'yard/shed {"t":20}\n', 'yard/pool {"t":30}\n'
LOG = HALL + SHED + POOL + POOL


def noted_lines(result):
    return [int(n) for n in re.findall(r'note: line (\d+) is outside the topic filter', result.stderr)]


@pytest.mark.parametrize('subscription', ['home/%23?.t>25', '?.t>25/home/#', '$share/g/home/%2B?.t>25'])
def test_the_first_selected_line_from_another_topic_gets_the_note(subscription):
    result = tool('grep', '--subscription', subscription, text=LOG)
    assert (result.returncode, result.stdout, noted_lines(result)) == (0, HALL + POOL + POOL, [3])
    result = tool('grep', subscription, text=LOG)
    assert (result.stdout, result.stderr) == (HALL, '')


def test_the_advice_for_a_topic_alone_works():
    result = tool('grep', '--subscription', 'home/#', text=LOG)
    assert (result.stdout, noted_lines(result)) == (LOG, [2])
    assert tool('grep', re.search('a topic alone as in (.*)', result.stderr)[1], text=LOG).stdout == HALL


@pytest.mark.parametrize('flags, lines', [(['-c'], [3]), (['-v'], [2]), (['-m', '1'], [])])
def test_only_selected_lines_count(flags, lines):
    assert noted_lines(tool('grep', '--subscription', *flags, 'home/%23?.t>25', text=LOG)) == lines


def test_a_deferred_line_counts_when_it_arrives():
    result = tool(
        'grep', '--subscription', 'home/%23?silent:1s', text=f'2027-01-04T08:00:00Z {POOL}2027-01-04T08:00:09Z {HALL}'
    )
    assert noted_lines(result) == [1]


def test_several_files_get_one_note(tmp_path):
    (tmp_path / 'log').write_text(LOG)
    assert noted_lines(tool('grep', '--subscription', 'home/#', tmp_path / 'log', tmp_path / 'log')) == [2]


def test_lines_without_a_topic_and_an_inverted_search_without_the_flag_get_no_note():
    assert noted_lines(tool('grep', '--subscription', 'home/%23?.t>25', text='{"t":30}\n')) == []
    assert noted_lines(tool('grep', '-v', 'home/%23?.t>25', text=LOG)) == []


def test_the_help_says_that_the_topic_is_ignored():
    assert 'grep then ignores the topic' in tool('grep', '--help').stdout
