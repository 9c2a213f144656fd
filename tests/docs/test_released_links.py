# SPDX-License-Identifier: BSD-3-Clause
"""The pages, anchors and sections that a release names still exist. People find them in old logs, notes, settings and
copied examples. Links within docs/ do not count, because each release has its own copy of those pages."""

import os
import re
import subprocess

import pytest
from builds import MissingCommit, resolve
from links import ROOT, anchor_of, anchors

RELEASES = re.findall(r'\[([0-9.]+)\]=([0-9a-f]+)', (ROOT / 'scripts/release').read_text())


def mentions(commit):
    """The lines that name a page, each after the line above it, where a sentence can begin."""
    try:
        resolve(commit)
    except MissingCommit as error:
        (pytest.fail if os.environ.get('CI') else pytest.skip)(str(error))
    search = ['grep', '-hIF', '-B1', '.md', commit, '--', ':!docs/*.md', ':!tests']
    return subprocess.check_output(['git', '-C', ROOT, *search], encoding='utf-8').replace('\\"', '"')


def is_there(page, anchor):
    path = ROOT / 'docs' / page
    return path.exists() and (not anchor or anchor in anchors(path))


@pytest.mark.parametrize('version, commit', [*RELEASES, ('this', 'HEAD')])
def test_what_a_release_names_is_still_there(version, commit):
    text = mentions(commit)
    places = re.findall(r'''(?:docs/|manual\.html#|manualLink\(')([\w-]+\.md)(?:#([\w-]+))?''', text)
    titles = re.findall(r'docs/([\w-]+\.md), "([^"\n]+)"', text)
    titles += [(page, title) for title, page in re.findall(r'"([A-Z][^"\n]+)" in\b[^"]{1,80}?docs/([\w-]+\.md)', text)]
    places += [(page, anchor_of(title)) for page, title in titles]
    assert len(places) > 20
    assert sorted({place for place in places if not is_there(*place)}) == []
