# SPDX-License-Identifier: BSD-3-Clause
"""Everybody reads the README and the guide's five pages, so they must stay short, and lead from one to the next."""

import html
import re
import subprocess
from itertools import pairwise

from cases import skip_without
from manual import ROOT

GUIDE = [ROOT / f'docs/guide/{name}.md' for name in ('install', 'filters', 'clients', 'operations', 'rely-on')]
MAX_WORDS = 6000


def count_words(page):
    """As a reader sees them: code counts, but comments, link targets, image texts and table bars do not."""
    rendered = subprocess.check_output(['cmark-gfm', '--unsafe', '-e', 'table', page], encoding='utf-8')
    return len(html.unescape(re.sub(r'<!--.*?-->|<img .*?">|<[^>]*>', '', rendered, flags=re.DOTALL)).split())


def test_the_path_is_short():
    skip_without('cmark-gfm')
    words = {page.name: count_words(page) for page in (ROOT / 'README.md', *GUIDE)}
    assert sum(words.values()) <= MAX_WORDS, words


def test_each_page_ends_with_a_link_to_the_next():
    for page, following in pairwise(GUIDE):
        assert page.read_text(encoding='utf-8').endswith(f']({following.name}).\n'), page.name
