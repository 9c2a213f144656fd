#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# The scripts still work after the checkout was moved with everything that they have built.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"
. "$root/scripts/lib/systems.sh"

[ -n "${TEST_LONG:-}" ] || skip_all 'only in long runs'

# Run a script of a new checkout, move that, change a file as a new commit would, and run the script again. The broker is
# outside the checkout, so its path does not show the move.
run_before_and_after_a_move() {
    copy_tree before
    export PATH=${TEST_BROKER%/*}:$PATH
    before/"$1" "${@:2}"
    mv before after
    touch after/meson.build after/plugin/plugin.c
    after/"$1" "${@:2}"
}

test_demo() { CFLAGS=-O0 run_before_and_after_a_move scripts/demo; }

test_one_test() { CFLAGS=-O0 run_before_and_after_a_move scripts/test broker-spelling; }

test_portable() { MOSQUITTO_SOURCE=$("$root/scripts/broker" --source) run_before_and_after_a_move scripts/portable glibc; }

run_cases "$@"
