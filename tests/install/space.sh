#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# Both commands of the README pass in a new checkout whose path has a space.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"
. "$root/scripts/lib/systems.sh"

[ -n "${TEST_LONG:-}" ] || skip_all 'only in long runs'

test_the_demo_and_the_short_run() {
    unset "${!TEST_@}" MOSQUITTO_BIN MALLOC_PERTURB_ LD_LIBRARY_PATH # meson has set them for this test
    copy_tree 'my projects'
    cd 'my projects'
    git init -q
    git add .
    mkdir .deps
    cp -a "$("$root/scripts/broker" --source)/." .deps/mosquitto-source
    scripts/demo
    scripts/test
}

run_cases "$@"
