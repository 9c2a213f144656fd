# SPDX-License-Identifier: BSD-3-Clause
#
# subfilter.h as it was released. Programs that were built with it run with each later library of the same major version.

if get_option('b_sanitize') == 'none'
    test('released-1.0.0',
        executable('released_program', '1.0.0/program.c',
            include_directories: '1.0.0',
            link_with: [
                subfilter_shared,
                static_library('constants_then', 'constants.c', c_args: '-DCONSTANTS=constants_then', include_directories: '1.0.0'),
                static_library('constants_now', 'constants.c',
                    c_args: '-DCONSTANTS=constants_now',
                    include_directories: subfilter_inc,
                    implicit_include_directories: false,
                ),
            ],
        ),
        suite: 'unit',
    )
    # 1.2.0 and 1.3.0 added no function.
    foreach version, number : {'1.1.0': '10100', '1.2.0': '10200', '1.3.0': '10300'}
        test('released-' + version,
            executable('released_program_' + version.underscorify(), '1.1.0/program.c',
                c_args: '-DRELEASED_NUMBER=' + number, include_directories: version, link_with: subfilter_shared),
            suite: 'unit',
        )
    endforeach
endif
