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

# Give the real apt-get a system of its own in this folder, with one package, and a dpkg that only notes its call.
make_own_apt() {
    mkdir -p var/{lib/apt/lists,cache/apt/archives}/partial var/{lib/dpkg,log/apt} etc/apt/{apt.conf,preferences}.d archive
    touch var/lib/dpkg/status
    echo x > archive/a.deb
    printf '%s\n' 'Package: uthash-dev' 'Version: 1' 'Architecture: all' 'Filename: ./a.deb' 'Size: 2' \
        "SHA256: $(sha256sum < archive/a.deb | cut -d ' ' -f 1)" 'Description: a' > archive/Packages
    echo "deb [trusted=yes] file:$PWD/archive ./" > etc/apt/sources.list
    printf '%s "%s";\n' Dir "$PWD/" Dir::State::status "$PWD/var/lib/dpkg/status" Dir::Bin::dpkg "$PWD/dpkg" \
        APT::Sandbox::User root > apt.conf
    printf '#!/bin/sh\ncase "$*" in *--unpack*) touch "%s/installed";; esac\n' "$PWD" > dpkg
    chmod +x dpkg
}

# The stand-in for sleep ends the holder of the lock. That for meson ends the script after the packages.
test_setup_waits_for_each_lock_of_apt() {
    local lock holder said
    command -v apt-get || skip 'not installed: apt'
    cp -r "$root/scripts" .
    make_own_apt
    mkdir bin
    printf '#!/bin/sh\necho 0\n' > bin/id
    touch bin/sleep
    cat > bin/dpkg-query << 'SH'
#!/bin/sh
for name; do [ "$name" = uthash-dev ] || echo "$name:installed"; done
SH
    cat > bin/meson << 'SH'
#!/bin/sh
[ "$1" = --version ] && echo 1.0
SH
    chmod +x bin/*
    for lock in var/lib/dpkg/lock-frontend var/lib/apt/lists/lock var/cache/apt/archives/lock; do
        rm -f installed
        exec {holder}< <(exec python3 -c 'import fcntl, signal, sys
fcntl.lockf(lock := open(sys.argv[1], "w"), fcntl.LOCK_EX)
print(flush=True)
signal.pause()' "$lock")
        printf '#!/bin/sh\nkill %s 2> /dev/null || true\n' $! > bin/sleep
        read -r <&"$holder"
        said=$(APT_CONFIG=$PWD/apt.conf PATH=$PWD/bin:$PATH MOSQUITTO=/bin/false scripts/setup --demo 2>&1) || true
        [ -e installed ] || { bin/sleep; die "nothing is installed: $said"; }
        expect "$(grep -c "^waiting for another apt to finish: .*$lock" <<< "$said")" 1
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
