#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# The scripts and the tests do nothing to a developer's machine that was not asked for.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"

# Make ./bin a PATH with only the programs $@, so that a faulty script can install and start nothing.
only_programs() {
    local name
    mkdir bin
    for name; do
        ln -s "$(PATH=/usr/bin:$PATH command -v "$name")" bin/
    done
}

test_each_script_answers_help_and_changes_nothing() {
    local script before said scripts
    cp -r "$root"/{.ci,bench,examples,scripts} .
    ln -s "$root"/{docs,tests} .
    only_programs bash dirname python3 sed
    mapfile -t scripts < <(find .ci bench examples scripts -name node_modules -prune -o -type f -executable -print)
    [[ ${scripts[*]} = *scripts/setup* ]]
    before=$(find . -printf '%p %T@\n')
    for script in "${scripts[@]}"; do
        said=$(env -i HOME="$PWD" TMPDIR="$PWD" PATH="$PWD/bin" PYTHONDONTWRITEBYTECODE=1 "$script" --help 2>&1 < /dev/null) ||
            die "$script --help fails: $said"
        [[ $said = *' '* && $said != *'not found'* ]] || die "$script --help says: $said"
    done
    expect "$(find . -printf '%p %T@\n')" "$before"
}

# The stand-in for dpkg-query notes which packages scripts/setup wants. Without apt-get's success, the script ends there.
test_the_short_run_installs_no_service_and_no_user() {
    local package
    command -v dpkg-query || skip 'not installed: dpkg'
    cp -r "$root/scripts" .
    only_programs bash dirname head id meson sed sort tr
    printf '#!/bin/sh\nshift 3\necho "$@" > wanted\n' > bin/dpkg-query
    printf '#!/bin/sh\nexit 1\n' > bin/apt-get
    chmod +x bin/{dpkg-query,apt-get}
    env PATH="$PWD/bin" scripts/setup --short || true
    grep -w libcunit1-dev wanted
    for package in $(< wanted); do
        if { dpkg-query --listfiles "$package" && dpkg-query --control-show "$package" postinst; } 2> /dev/null |
            grep -E '/systemd/system/|/sysusers\.d/|^/etc/init\.d/|adduser|useradd'; then
            die "$package brings a service or a user"
        fi
    done
}

test_a_test_without_its_broker_is_skipped() {
    mkdir tests
    cp -r "$root/scripts" .
    cp -r "$root/tests/install" tests
    only_programs bash dirname mktemp rm
    env PATH="$PWD/bin" TEST_WITH_MAKE=1 tests/install/wrapper.sh | grep '^1\.\.0 # SKIP .*scripts/broker --make'
}

test_a_failed_check_in_c_prints_its_reason_for_meson_and_for_the_long_run() {
    cat > fails.c << 'C'
#include "tests/support/runner.h"
static void test_fails(void) { CHECK(1 == 2, "the reason"); }
int main(int argc, char **argv) {
    static const struct test_case cases[] = {TEST(test_fails)};
    return run_tests(argc, argv, cases, 1);
}
C
    # shellcheck disable=SC2046 # one word each
    cc -I "$root" fails.c "$root/tests/support/runner.c" $(pkg-config --cflags --libs cunit) -o fails
    ./fails > tap 2> errors || true
    grep '^fails.c:2: .*the reason' errors
    grep '^# FAILED fails.c:2: .*the reason' tap
}

run_cases "$@"
