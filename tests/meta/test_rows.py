# SPDX-License-Identifier: BSD-3-Clause
"""Each test file has a row in a meson.build. Without one it would never run.

This reads the text of these files, because a build has only the tests that its options and the machine allow.
"""

import re
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]


def words_in(build_file):
    """The quoted words, apart from comments and from those that only set up a test, such as its suite."""
    text = build_file.read_text() if build_file.exists() else ''
    return set(re.findall(r"'([^'\n]*)'", re.sub(r'(^|\s)#.*|\b(suite|protocol)\b.*', '', text)))


def has_row(tests, path):
    """A row in C may be short: `admin/sys` in broker/meson.build stands for broker/admin/test_sys.c."""
    if path.suffix == '.py':
        return str(path) in words_in(tests / 'python/meson.build')
    spellings = [path]
    if path.suffix == '.c':
        spellings.append(path.with_name(path.stem.removeprefix('test_')))
    return any(
        str(spelling.relative_to(folder)) in words_in(tests / folder / 'meson.build')
        for folder in path.parents
        for spelling in spellings
    )


def without_row(tests):
    paths = (path.relative_to(tests) for path in tests.rglob('test_*') if path.suffix in ('.c', '.js', '.py', '.sh'))
    return sorted(str(path) for path in paths if not has_row(tests, path))


def test_each_file_has_a_row():
    assert without_row(TESTS) == [], 'tests/README.md says where their rows go'


def test_files_without_a_row_are_found(tmp_path):
    build_files = {
        'python': "['broker-sys', 'broker/test_sys.py', broker],\n# ['old', 'broker/test_old.py', broker],",
        'broker': "names = ['admin/sys']\ntest(name, suite: 'broker')",
    }
    listed = ['broker/admin/test_sys.c', 'broker/test_sys.py']
    unlisted = ['broker/admin/test_sys.py', 'broker/test_broker.c', 'broker/test_old.py', 'broker/test_sys.c']
    (tmp_path / 'broker/admin').mkdir(parents=True)
    (tmp_path / 'python').mkdir()
    for folder, text in build_files.items():
        (tmp_path / folder / 'meson.build').write_text(text)
    for path in listed + unlisted:
        (tmp_path / path).touch()
    assert without_row(tmp_path) == unlisted
