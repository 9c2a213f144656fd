# SPDX-License-Identifier: BSD-3-Clause
"""A plain `meson test` is the short run, and no script or workflow passes because its tests did not run.

The real scripts/test and the workflow's commands run in a small project, which has our setups and planted tests."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import manual
import pytest

ROOT = Path(__file__).resolve().parents[2]
SETUPS = re.findall(r'^add_test_setup\(.*\)$', (ROOT / 'tests/meson.build').read_text(), re.MULTILINE)
PASSES = "find_program('true')"
LACKS_A_TOOL = "from cases import skip_without\ndef test_it():\n    skip_without('no-such-tool')\n"


def run(folder, command, **variables):
    environment = {name: value for name, value in os.environ.items() if not name.startswith(('CI', 'MOSQUITTO'))}
    return subprocess.run(
        ['sh', '-ec', command],
        cwd=folder,
        env=environment | variables,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )


def make_project(folder, *lines):
    shutil.copytree(ROOT / 'scripts', folder / 'scripts')
    (folder / 'scripts/setup').write_text('#!/bin/sh\n')
    (folder / 'meson.build').write_text('\n'.join(["project('planted')", *SETUPS, *lines]))
    subprocess.run(['meson', 'setup', 'build'], cwd=folder, check=True)
    return folder


def passed_tests(folder, command):
    result = run(folder, command)
    assert result.returncode == 0, result.stdout
    return set(re.findall(r'^\d+/\d+ .*?([\w-]+) +OK ', result.stdout, re.MULTILINE))


def workflow_commands(step):
    """The step's lines from its first `meson test` on."""
    lines = (ROOT / '.github/workflows/ci.yml').read_text().partition(f'- name: {step}\n')[2].partition('\n\n')[0]
    return lines[re.search('^.*meson test', lines, re.MULTILINE).start() :]


@pytest.fixture(scope='module')
def complete(tmp_path_factory):
    return make_project(
        tmp_path_factory.mktemp('complete'),
        f"test('quick', {PASSES}, suite: 'broker')",
        f"test('pager-slow', {PASSES}, suite: ['broker', 'extra'])",
        f"test('figure', {PASSES}, suite: 'bench')",
    )


@pytest.fixture(scope='module')
def only_short(tmp_path_factory):
    """Three of its four tests skip."""
    folder = tmp_path_factory.mktemp('only_short')
    (folder / 'test_tool.py').write_text(LACKS_A_TOOL)
    runner = f"find_program('{ROOT}/tests/support/run_pytest.py')"
    return make_project(
        folder,
        f"test('quick', {PASSES}, suite: 'unit')",
        f"test('tool', {runner}, args: files('test_tool.py'), suite: 'unit', protocol: 'tap')",
        "test('status', find_program('sh'), args: ['-c', 'echo it needs a library; exit 77'], suite: 'unit')",
        "test('long', find_program('echo'), args: '1..0 # SKIP only in long runs', suite: 'unit', protocol: 'tap')",
    )


def test_plain_meson_test_lists_the_short_run_of_this_build():
    """meson starts each test in the build's folder."""
    tests = json.loads(Path('meson-info/intro-tests.json').read_text())
    short = {test['name'] for test in tests if not any(name.endswith((':extra', ':bench')) for name in test['suite'])}
    listed = subprocess.check_output(['meson', 'test', '--no-rebuild', '--list'], text=True)
    assert set(re.findall(r'[^ :\n]+$', listed, re.MULTILINE)) == short
    assert 0 < len(short) < len(tests)


@pytest.mark.parametrize(
    'command, expected',
    [
        ('meson test -C build', {'quick'}),
        ('scripts/test', {'quick'}),
        ('scripts/test --extra', {'pager-slow', 'figure'}),
        ('scripts/test --all', {'quick', 'pager-slow', 'figure'}),
        ('scripts/test pager-slow', {'pager-slow'}),
    ],
)
def test_what_a_command_runs(complete, command, expected):
    assert passed_tests(complete, command) == expected


@pytest.mark.parametrize('program', ['true', 'false'])
def test_the_meson_commands_of_the_readme_run_the_tests_after_the_demo(tmp_path, program):
    """The demo leaves a folder build/ without tests."""
    shutil.copy(ROOT / 'meson_options.txt', tmp_path)
    ours = re.search(r"(?ms)^if get_option\('tests'\)$.*?^endif$", (ROOT / 'meson.build').read_text())[0]
    make_project(
        tmp_path,
        "add_languages('c', native: false)",
        "cc = meson.get_compiler('c')",
        f"run_target('config-lines', command: {PASSES})",
        ours.replace("subdir('tests')", f"test('quick', find_program('{program}'))"),
    )
    result = run(tmp_path, manual.example('readme-meson').replace('sudo ', ''))
    assert re.search(r'(?m)^1/1 .*quick +(OK|FAIL) ', result.stdout), result.stdout
    assert (result.returncode == 0) == (program == 'true')


def test_meson_compiles_only_what_it_installs(tmp_path):
    options = json.loads(Path('meson-info/intro-buildoptions.json').read_text())
    value = {option['name']: option['value'] for option in options}
    needed = [f'-Dmosquitto_prefix={value["mosquitto_prefix"]}', f'-Dplugin={json.dumps(value["plugin"])}']
    subprocess.run(['meson', 'setup', tmp_path, ROOT, *needed], check=True)
    targets = json.loads((tmp_path / 'meson-info/intro-targets.json').read_text())
    others = [target for target in targets if not target['installed'] and target['type'] != 'run']
    assert [t['name'] for t in others if t['type'] != 'static library' or f'{ROOT}/tests/' in t['defined_in']] == []


@pytest.mark.parametrize('arguments', ['missing', 'quic.', '--long missing', '--sanitizers missing', '--extra'])
def test_our_script_fails_if_it_selects_nothing(only_short, arguments):
    result = run(only_short, f'scripts/test {arguments}')
    assert result.returncode != 0
    assert re.search('there is no test |0 passed, 1 failed', result.stdout)


@pytest.mark.parametrize(
    'step, expected',
    [
        ('The tests of the pager and the uplink', {'pager-slow'}),
        ('Broker tests with the newest Mosquitto', {'quick', 'pager-slow'}),
    ],
)
def test_a_step_of_the_workflow_runs_its_tests_or_fails(complete, only_short, step, expected):
    assert passed_tests(complete, workflow_commands(step)) == expected
    shutil.rmtree(only_short / 'build/meson-logs')  # as in a new checkout
    (only_short / 'build/meson-logs').mkdir()
    assert run(only_short, workflow_commands(step)).returncode != 0


def test_a_test_that_lacks_a_tool_skips_and_says_why(only_short):
    result = run(only_short, 'scripts/test')
    assert result.returncode == 0
    assert 'Skipped in tool: not installed: no-such-tool\n' in result.stdout
    assert 'Skipped in status: it needs a library\n' in result.stdout


def test_in_ci_it_fails(only_short):
    result = run(only_short, 'scripts/test', CI='true')
    assert result.returncode != 0 and result.stdout.endswith('1 passed, 2 failed\n')
    assert set(re.findall(r'Failed: .*?(\w+) may not skip', result.stdout)) == {'tool', 'status'}
    assert 'Skipped in long: only in long runs\n' in result.stdout
