# SPDX-License-Identifier: BSD-3-Clause
"""Each allocation of grep fails in turn (short_memory.c). It must print the right lines, or say what has happened."""

import itertools
import json
import os
import subprocess

import pytest

LOG = ''.join(json.dumps({'tst': 1767600000 + 2 * i, 'topic': 't', 'payload': {'v': i * i}}) + '\n' for i in range(4))


def grep(arguments, **variables):
    command = [os.environ['TEST_CLI'], 'grep', *arguments.split()]
    return subprocess.run(command, input=LOG, text=True, capture_output=True, env=os.environ | variables)


@pytest.mark.parametrize('arguments', ['every:1m&mean:.v', 'silent:1s&get:.v', '--payload-column .payload.v every:1m'])
def test_no_result_is_silently_wrong(arguments):
    wanted = grep(arguments).stdout
    assert wanted.count('\n') > 1
    for n in itertools.count():
        result = grep(arguments, TEST_ALLOCATIONS=str(n))
        if 'no allocation has failed' in result.stderr:
            break
        is_reported = result.returncode == os.EX_OSERR and 'memory' in result.stderr
        assert is_reported or (result.returncode, result.stdout) == (0, wanted), f'allocation {n}: {result}'
    assert n > 0
