# SPDX-License-Identifier: BSD-3-Clause
#
# This build beside the last release: see last_release.py. Other tests run the same code with sanitizers.

if get_option('cli') and get_option('b_sanitize') == 'none'
    test('last_release', python,
        args: files('last_release.py'),
        env: python_broker_env + {'TEST_CLI': cli_exe.full_path()},
        suite: ['broker', 'extra'],
        protocol: 'tap',
        depends: [cli_exe, plugin_module, stopped_clocks],
        timeout: 600,
        priority: 1,
    )
endif
