# SPDX-License-Identifier: BSD-3-Clause
#
# Debian in qemu, only in long runs. The tests build their own package.

if get_option('b_sanitize') == 'none'
    foreach name : ['power_cuts', 'package', 'docker', 'pager']
        test('machine-' + name, pytest,
            args: files('test_' + name + '.py'),
            suite: ['broker', 'extra', 'machine'],
            protocol: 'tap',
            depends: subfilter_static, # for a test that depends on nothing, meson builds everything
            timeout: 3600,
            priority: 2,
        )
    endforeach
endif
