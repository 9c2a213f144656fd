# SPDX-License-Identifier: BSD-3-Clause
"""What CHECK and REQUIRE of support/runner.h report for the cases of failing_checks.c."""

import os
import re
import subprocess


def run():
    return subprocess.run([os.environ['TEST_FAILING_CHECKS']], capture_output=True, text=True, check=False)


def test_a_failure_shows_the_values_after_its_condition():
    texts = re.findall(r'^# FAILED .*: (.*)$', run().stdout, re.MULTILINE)
    assert texts == ['CHECK has 1', 'REQUIRE has 2']


def test_a_failure_fails_only_its_case_and_the_program():
    result = run()
    assert re.findall(r'^(?:not )?ok .*', result.stdout, re.MULTILINE) == [
        'not ok 1 - test_fails',
        'ok 2 - test_passes',
    ]
    assert result.returncode != 0
