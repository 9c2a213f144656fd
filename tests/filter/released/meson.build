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
    # The headers of 1.2.0 to 1.6.0 differ from this one only in the version number.
    test('released-1.1.0',
        executable('released_program_1_1_0', '1.1.0/program.c',
            include_directories: '1.1.0', link_with: subfilter_shared),
        suite: 'unit',
    )
endif
