#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# "meson setup" and "meson test" find a Mosquitto outside /usr through pkg-config alone.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"

home=$(dirname "$MOSQUITTO_BIN")
if [ "$home" = /usr ] || [ ! -e "$home/lib/pkgconfig/libmosquitto.pc" ]; then
    skip_all 'the broker is in /usr, or pkg-config does not know it'
fi

# These tests need the broker, its headers, its clients, its plugins and its library.
test_the_tests_build_and_pass() {
    unset MALLOC_PERTURB_ # meson sets it, and it slows the compiler
    PKG_CONFIG_PATH=$home/lib/pkgconfig meson setup build "$root" --buildtype plain -Dtests=true -Dexamples=true
    run_meson_tests plugin-message broker-harness install-examples examples
}

test_a_missing_mosquitto_is_explained() {
    ! pkg-config --exists 'libmosquitto >= 2.1' || skip 'this machine has Mosquitto 2.1'
    refused 'Run scripts/setup' meson setup build "$root"
}

run_cases "$@"
