#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""What does it cost that the plugin reads the acl_file? In the broker's instructions for each message. The baseline
has the same file in the broker's ACL plugin under another name, so that ours does not read it. The exit status is 1 if
a row is beyond its limit.

healthy  a message that raises no alarm of becomes, while another device has one. The user has 1,000 lines
repeat   a message that changed holds back, beside the same file
workers  a job for twenty workers with two filters. Each has its own login, with one line. The job matches both
         filters, or only one
patterns a job for 500 workers with two filters and one login, beside 1 or 100 patterns with %c for other topics. Here
         the baseline is the same acl_file without the patterns
"""

import argparse
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from lib.rig import Client, CountedMosquitto, broker_module, message, prepare, prepare_counting

N_LINES = 1000
N_MESSAGES = 200
ONE_USER = 'user w0\n' + ''.join(f'topic read site/{i}/#\n' for i in range(N_LINES - 1)) + 'topic read t/#\n'
WORKERS = ''.join(f'user w{i}\ntopic read t/#\n' for i in range(20))
TEAM = [f'$share/w/t/%23?.v>{-1 - i % 2}' for i in range(500)]
TEAM_MAY_READ = 'pattern read t/#\n'


def other_patterns(n: int) -> str:
    return ''.join(f'pattern readwrite devices{i}/%c/#\n' for i in range(n))


class Load(NamedTuple):
    acl: str
    subscriptions: list[str]  # of the users w0, w1 and so on
    limit: float  # times the baseline
    login: str = ''  # of all subscribers, in place of w0, w1 and so on
    baseline_acl: str | None = None  # None: `acl`, in the broker's ACL plugin


LOADS = {
    'healthy': [
        Load(ONE_USER, ['t/%23?becomes&.v>5'], 1.05),
        Load(ONE_USER, ['t/%23?becomes&per:$topic[1]&.v>5'], 1.15),
    ],
    'repeat': [Load(ONE_USER, ['t/%23?changed'], 1.05), Load(ONE_USER, ['t/%23?changed&per:$topic[1]'], 1.15)],
    'workers': [
        Load(WORKERS, [f'$share/w/t/%23?.v>{-1 - i % 2}' for i in range(20)], 5),
        Load(WORKERS, [f'$share/w/t/%23?.v={i % 2}' for i in range(20)], 1.15),
    ],
    'patterns': [Load(TEAM_MAY_READ + other_patterns(n), TEAM, 1.05, 'team', TEAM_MAY_READ) for n in (1, 100)],
}


def count(arguments: argparse.Namespace, load: Load, is_baseline: bool) -> float:
    messages = [message('t/healthy/state', {'v': 0})] * N_MESSAGES
    with ExitStack() as stack:
        acl = Path(stack.enter_context(tempfile.TemporaryDirectory()), 'acl')
        lines = load.baseline_acl if is_baseline and load.baseline_acl else load.acl
        acl.write_text('user publisher\ntopic write #\n' + lines)
        unknown_plugin = acl.with_name('unknown_acl_file.so')
        unknown_plugin.symlink_to(broker_module('acl_file').absolute())
        by_plugin = [f'plugin {unknown_plugin}', f'plugin_opt_acl_file {acl}']
        settings = by_plugin if is_baseline and not load.baseline_acl else [f'acl_file {acl}']
        broker = CountedMosquitto(stack, [arguments.mosquitto], arguments.plugin, settings=settings)
        for i, text in enumerate(load.subscriptions):
            client = Client(broker.port, f'w{i}', persistent=False, user=load.login)
            stack.callback(client.close)
            client.subscribe([text])
            broker.subscribers.append(client)
        broker.publish([message('t/faulty/state', {'v': 9}), *messages])
        assert broker.delivered() > 0, 'the subscribers get nothing'
        instructions = broker.publish(messages)
    return instructions


def is_within_limit(arguments: argparse.Namespace, load: Load) -> bool:
    baseline, own = (count(arguments, load, is_baseline) for is_baseline in (True, False))
    name = load.subscriptions[0]
    print(f'{name:36} {baseline:6.0f} baseline, {own:6.0f}: {own / baseline:.3f} times, limit {load.limit}', flush=True)
    return own <= load.limit * baseline


def main() -> int:
    arguments = prepare(__doc__, list(LOADS))
    prepare_counting()
    results = [is_within_limit(arguments, load) for name in arguments.names for load in LOADS[name]]
    return int(not all(results))


if __name__ == '__main__':
    sys.exit(main())
