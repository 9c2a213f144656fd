# SPDX-License-Identifier: BSD-3-Clause
#
# The routes of docs/install.md. images and processors run only in long runs; scripts/release checks the Debian packages.

if get_option('b_sanitize') == 'none'
    foreach name : ['images', 'other_systems', 'processors', 'subproject', 'wrapper']
        test('install-' + name, find_program(name + '.sh'),
            env: {'MOSQUITTO_BIN': broker_bin, 'TEST_PLUGIN': plugin_module.full_path()},
            suite: 'broker',
            protocol: 'tap',
            depends: plugin_module,
            is_parallel: name not in ['images', 'processors'], # they share build/portable
            timeout: 600,
            priority: 1,
        )
    endforeach
endif
