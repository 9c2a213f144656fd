# SPDX-License-Identifier: BSD-3-Clause
"""The marked examples of the manual, as tests/README.md describes them. `python3 manual.py NAME` prints one."""

import re
import sys
import textwrap
from collections.abc import Iterator
from functools import cache
from itertools import takewhile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PATTERNS = ('README.md', 'docs/**/*.md', 'docs/man/*.scd', 'addon/*.md', 'examples/*/README.md', 'CHANGELOG-1.x.md')
PAGES = [page for pattern in PATTERNS for page in sorted(ROOT.glob(pattern))]
MARKER = re.compile(r';? *<!-- test: (.+) -->$')


def is_fence(line: str) -> bool:
    return line.lstrip().startswith('```')


def read_block(lines: Iterator[str]) -> str:
    first = next(lines)
    if is_fence(first):
        block = list(takewhile(lambda line: not is_fence(line), lines))
    else:
        block = [first, *takewhile(str.strip, lines)]
    return textwrap.dedent(''.join(block))


@cache
def marked() -> dict[str, list[str]]:
    """The blocks of each name."""
    blocks: dict[str, list[str]] = {}
    for page in PAGES:
        with page.open(encoding='utf-8') as lines:
            for line in lines:
                if marker := MARKER.match(line):
                    block = read_block(lines)
                    for name in marker[1].split():
                        blocks.setdefault(name, []).append(block)
    return blocks


def examples(name: str) -> list[str]:
    """All blocks with this name, in the order of their page."""
    assert name in marked(), f'the manual has no <!-- test: {name} -->'
    return marked()[name]


def example(name: str) -> str:
    """The only block with this name."""
    blocks = examples(name)
    assert len(blocks) == 1, f'the manual has {len(blocks)} examples named {name}'
    return blocks[0]


def code_spans(text: str) -> list[str]:
    """What a table, list or paragraph has between backquotes."""
    return re.findall('`([^`]+)`', text)


def recommended_configuration() -> str:
    """Production's configuration, with the line for alarms."""
    return example('operations-configuration') + example('operations-addition')


def workers_configuration() -> str:
    """The recommended configuration, with the lines for workers below the plugin's other settings."""
    return recommended_configuration().replace('\n\n', f'\n{example("operations-workers")}\n', 1)


def recommended_lines() -> str:
    """The recommended configuration for a test that has its own plugin settings, listeners, logins and folder."""
    own = ('global_plugin', 'plugin_opt_', 'listener', 'allow_anonymous', '\n')
    lines = recommended_configuration().splitlines(keepends=True)
    return ''.join(line for line in lines if not line.startswith(own) and '/' not in line)


if __name__ == '__main__':
    print(example(sys.argv[1]), end='')
