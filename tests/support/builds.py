# SPDX-License-Identifier: BSD-3-Clause
"""Builds the plugin and the tool of a commit, and keeps them in .deps/commits."""

import fcntl
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parent.parent.parent
CACHE = ROOT / '.deps/commits'
TARGETS = ['plugin/mosquitto_subscription_filter.so', 'cli/mosquitto_filter']


class Build(NamedTuple):
    plugin: str
    tool: str


class MissingCommit(Exception):
    pass


def last_release() -> str:
    """The last commit in `released` of scripts/release."""
    commit: str = re.findall(r'\[[0-9.]+\]=([0-9a-f]+)', (ROOT / 'scripts/release').read_text())[-1]
    return commit


def resolve(commit: str) -> str:
    if not shutil.which('git'):
        raise MissingCommit('git is not installed')
    git = subprocess.run(
        ['git', '-C', ROOT, 'rev-parse', '--verify', commit + '^{commit}'], capture_output=True, text=True, check=False
    )
    if git.returncode != 0:
        raise MissingCommit(
            f'git does not find the commit {commit} ({git.stderr.strip().splitlines()[0]}). Use a full clone'
        )
    return git.stdout.strip()


def run(*command: str | Path) -> None:
    environment = os.environ | {'MALLOC_PERTURB_': '0'}  # meson sets it, and it slows the compiler
    done = subprocess.run(
        command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
    )
    if done.returncode != 0:
        raise ChildProcessError(f'{command[0]} has failed:\n{done.stdout[-5000:]}')


def compile_into(folder: Path, commit: str, build_type: str) -> None:
    prefix = Path(os.environ['MOSQUITTO']).resolve().parent.parent
    with tempfile.TemporaryDirectory(prefix='subfilter-commit-') as temporary:
        source = Path(temporary)
        run('git', '-C', ROOT, 'archive', '-o', source / 'source.tar', commit)
        run('tar', '-C', source, '-xf', source / 'source.tar')
        run(
            'meson',
            'setup',
            source / 'build',
            source,
            f'-Dmosquitto_prefix={prefix}',
            f'--buildtype={build_type}',
            '-Dtests=false',
            '-Dbench=false',
            '-Dexamples=false',
        )
        run('ninja', '-C', source / 'build', *TARGETS)
        for target in TARGETS:  # a file appears whole, even if this is interrupted
            Path(shutil.copy(source / 'build' / target, folder / 'new')).rename(folder / Path(target).name)


def build(commit: str, build_type: str = 'plain') -> Build:
    """Tests do without the optimiser, which would take three times as long."""
    commit = resolve(commit)
    folder = CACHE / f'{commit}-{build_type}'
    files = [folder / Path(target).name for target in TARGETS]
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / 'lock', 'w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests that start together would each compile it
        if not all(file.exists() for file in files):
            compile_into(folder, commit, build_type)
    return Build(*map(str, files))


def plugin_or_skip(commit: str) -> str:
    """For a case of pytest. In CI, a missing commit is a failure."""
    import pytest  # other users of this module run without it

    try:
        return build(commit).plugin
    except MissingCommit as missing:
        if 'CI' in os.environ:
            raise
        pytest.skip(str(missing))
