# SPDX-License-Identifier: BSD-3-Clause
#
# Subscriptions whose filter comes first: <name> stands for test_<name>.py.

foreach name : ['subscriptions', 'queues', 'retained', 'dropped', 'alarms', 'crashes', 'mount_points', 'state_file', 'what_holds']
    test('prefix-' + name, pytest,
        args: files('test_' + name + '.py'),
        env: promises_env + {
            'TEST_SCARCE_MEMORY': scarce_memory.full_path(),
            'TEST_PLUGINS_DIR': meson.project_build_root() / 'tests/broker/plugins',
        },
        suite: name == 'subscriptions' ? 'broker' : ['broker', 'extra', 'sanitized'],
        protocol: 'tap',
        depends: broker_test_depends + [scarce_memory],
        timeout: 300,
    )
endforeach
