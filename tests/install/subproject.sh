#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# Another meson project gets the library from a git URL, and nothing else.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"
. "$root/scripts/lib/systems.sh"

test_a_wrap_builds_and_installs_only_the_library() {
    copy_tree upstream
    git -C upstream init -q
    git -C upstream add .
    git -C upstream -c user.name=test -c user.email=test@example.invalid -c commit.gpgsign=false commit -q -m all

    mkdir -p user/subprojects
    cp "$root/examples/lines.c" user
    printf '%s\n' '[wrap-git]' "url = file://$PWD/upstream" 'revision = head' '[provide]' 'dependency_names = subfilter' \
        > user/subprojects/subfilter.wrap
    cat > user/meson.build << 'MESON'
project('user', 'c')
executable('lines', 'lines.c', dependencies: dependency('subfilter', version: '>= 1.2'))
executable('by_variable', 'lines.c', dependencies: subproject('subfilter').get_variable('subfilter_dep'))
MESON
    PKG_CONFIG_LIBDIR=/nonexistent meson setup build user --prefix "$PWD/prefix" --libdir lib --buildtype plain --werror
    meson install -C build
    expect "$(printf '{"t":19}\n{"t":26}\n' | build/lines '.t>25')" '{"t":26}'
    expect "$(find prefix -type f -printf '%P\n' | LC_ALL=C sort | xargs)" \
        "include/subfilter.h lib/libsubfilter.a lib/libsubfilter.so.$(project_version) lib/pkgconfig/subfilter.pc"
}

run_cases "$@"
