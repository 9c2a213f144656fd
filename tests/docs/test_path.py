# SPDX-License-Identifier: BSD-3-Clause
"""The guide's five pages lead from one to the next."""

from itertools import pairwise

from manual import ROOT

GUIDE = [ROOT / f'docs/guide/{name}.md' for name in ('install', 'filters', 'clients', 'operations', 'rely-on')]


def test_each_page_ends_with_a_link_to_the_next():
    for page, following in pairwise(GUIDE):
        assert page.read_text(encoding='utf-8').endswith(f']({following.name}).\n'), page.name
