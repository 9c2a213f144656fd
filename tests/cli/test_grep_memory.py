# SPDX-License-Identifier: BSD-3-Clause
"""Each allocation of grep fails in turn (short_memory.c). It must print the right lines, or say what has happened."""

import itertools
import json
import os
import subprocess

import pytest

LOG = ''.join(json.dumps({'tst': 1767600000 + 2 * i, 'topic': 't', 'payload': {'v': i * i}}) + '\n' for i in range(4))
TABLE = 'Exported by,Ann\ntime,topic,v\n' + ''.join(f'{1767600000 + i},t,{i}\n' for i in range(4))


def grep(arguments, log, **variables):
    command = [os.environ['TEST_CLI'], 'grep', *arguments.split()]
    return subprocess.run(command, input=log, text=True, capture_output=True, env=os.environ | variables)


@pytest.mark.parametrize(
    'arguments, log',
    [
        ('every:1m&mean:.v', LOG),
        ('silent:1s&get:.v', LOG),
        ('--payload-column .payload.v every:1m', LOG),
        ('$payload>1', TABLE),
    ],
    ids=['mean', 'silent', 'column', 'table'],
)
def test_no_result_is_silently_wrong(arguments, log):
    wanted = grep(arguments, log).stdout
    assert wanted.count('\n') > 1
    for n in itertools.count():
        result = grep(arguments, log, TEST_ALLOCATIONS=str(n))
        if 'no allocation has failed' in result.stderr:
            break
        is_reported = result.returncode == os.EX_OSERR and 'memory' in result.stderr
        assert is_reported or (result.returncode, result.stdout) == (0, wanted), f'allocation {n}: {result}'
    assert n > 0
