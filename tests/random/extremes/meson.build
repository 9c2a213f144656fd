# SPDX-License-Identifier: BSD-3-Clause
#
# Random lengths in random configurations (extremes.h). By hand:
#
#   TEST_SEED=7 build/tests/random/extremes/extremes         the runs with the seeds 7, 8, …
#   TEST_SEED=7 build/tests/random/extremes/extremes seed_9. only one of them
#   build/tests/random/extremes/extremes prefix_             only those with the spelling ?filter/topic
#   TEST_PLUGIN=other.so …                            another build of the plugin
#   EXTREMES_LOG=1 …                                  the logs of a run that fails have every packet

test('extremes',
    executable('extremes', 'brokers.c', 'draw.c', 'judge.c', 'main.c', 'steps.c', '../twin/wire.c',
        dependencies: broker_test_dep),
    suite: 'broker',
    protocol: 'tap',
    depends: broker_test_depends,
    timeout: 600,
)
