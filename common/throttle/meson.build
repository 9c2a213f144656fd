# SPDX-License-Identifier: BSD-3-Clause
#
#   throttle_dep   delivery options, for the plugin and the command line

throttle_sources = files(
    'aggregate.c',
    'alarm_memory.c',
    'becomes.c',
    'carrier.c',
    'deletions.c',
    'evidence.c',
    'filter_cache.c',
    'inherit.c',
    'levels.c',
    'lists.c',
    'merge.c',
    'names.c',
    'pace.c',
    'peers.c',
    'reason.c',
    'records.c',
    'recovery.c',
    'restart.c',
    'results.c',
    'rewrite.c',
    'sample.c',
    'silent.c',
    'spike.c',
    'throttle.c',
)
throttle_dep = declare_dependency(
    link_with: static_library('throttle', throttle_sources,
        # Protects functions with arrays of characters. The strong form also takes those that run for each copy.
        c_args: cc.get_supported_arguments('-fstack-protector'),
        dependencies: [subfilter_dep, formats_dep],
        gnu_symbol_visibility: 'hidden',
        pic: true,
    ),
    dependencies: [subfilter_dep, formats_dep],
)
