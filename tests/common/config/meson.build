# SPDX-License-Identifier: BSD-3-Clause
#
# Tests of common/config/: <name> stands for test_<name>.c.

foreach name : [
    'default_filters',
    'fingerprint',
    'lookup',
    'rules_file',
    'settings',
    'settings_file',
]
    test('config-' + name,
        executable('test_' + name, 'test_' + name + '.c', dependencies: [test_support_dep, config_dep, libmosquitto_dep]),
        suite: 'unit',
        protocol: 'tap',
        timeout: 120,
    )
endforeach
