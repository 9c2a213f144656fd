# SPDX-License-Identifier: BSD-3-Clause
#
# The page in a real browser. Without Chromium and its driver the test is skipped; scripts/setup installs them. The module
# of a sanitizer build needs more than the broker has.

if get_option('b_sanitize') == 'none'
    web_env = {
        'MOSQUITTO': broker_path,
        'MOSQUITTO_BIN': broker_bin,
        'DEMO_BUILD': meson.project_build_root(),
        'TEST_PLUGIN': plugin_module.full_path(),
        'TEST_SOURCE_DIR': meson.project_source_root(),
        'TEST_PICTURES': meson.current_build_dir(),
        'PYTHONDONTWRITEBYTECODE': '1',
    }
    test('web-page',
        import('python').find_installation('python3'),
        args: files('test_page.py'),
        env: web_env,
        suite: 'broker',
        protocol: 'tap',
        depends: plugin_module,
        priority: 2,
        timeout: 600,
    )
    test('web-reading',
        import('python').find_installation('python3'),
        args: files('test_reading.py'),
        env: web_env,
        suite: 'broker',
        protocol: 'tap',
        depends: plugin_module,
        priority: 2,
        timeout: 300,
    )
    test('web-jobs',
        import('python').find_installation('python3'),
        args: files('test_jobs.py'),
        env: web_env + {'TEST_PRELOAD': stopped_clocks.full_path()},
        suite: 'broker',
        protocol: 'tap',
        depends: [plugin_module, stopped_clocks],
        priority: 2,
        timeout: 300,
    )
    if node.found()
        test('web-choices', node, args: [files('test_choices.js'), cli_exe], suite: 'unit', protocol: 'tap', timeout: 120)
    endif
    test('web-manual',
        import('python').find_installation('python3'),
        args: files('test_manual.py'),
        env: web_env,
        suite: 'broker',
        protocol: 'tap',
        depends: [plugin_module, manual],
        timeout: 300,
    )
    test('web-monitoring',
        import('python').find_installation('python3'),
        args: files('test_monitoring.py'),
        env: web_env + {'TEST_CHANGED_BROKER': changed_broker.full_path()},
        suite: 'broker',
        protocol: 'tap',
        depends: [plugin_module, changed_broker],
        priority: 2,
        timeout: 300,
    )
endif
