# SPDX-License-Identifier: BSD-3-Clause
#
#   util_dep   small helpers, for the plugin and the command line

util_sources = files(
    'hex.c',
    'json_text.c',
    'log_text.c',
    'map.c',
    'parse_number.c',
    'read_file.c',
    'text_buffer.c',
    'topic_tree.c',
    'topics.c',
    'write_file.c',
)
util_dep = declare_dependency(
    link_with: static_library('util', util_sources,
        dependencies: [subfilter_dep, jansson_dep],
        gnu_symbol_visibility: 'hidden',
        pic: true,
    ),
    dependencies: [subfilter_dep, jansson_dep],
)
