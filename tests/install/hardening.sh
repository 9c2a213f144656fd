#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# The default build is hardened, and scripts/hardened notices each missing flag. scripts/portable and scripts/release run
# that script on the files that they ship.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"

hardened=$root/scripts/hardened
build=${TEST_PLUGIN%/*/*}

test_the_default_build() {
    local libc=()
    # Without the optimiser, as with musl, there is no _FORTIFY_SOURCE.
    getconf GNU_LIBC_VERSION && grep -qE -e ' -O[123s] .* -o plugin/' "$build/compile_commands.json" || libc=(--musl)
    "$hardened" "${libc[@]}" "$TEST_PLUGIN" "$build/cli/mosquitto_filter" "$build/filter/libsubfilter.so"
}

# With the flags that CMake gets, and then $@.
compile() {
    echo 'int main(int n, char **words) { char text[8]; strcpy(text, words[n - 1]); return puts(text); }' |
        cc -x c - -include stdio.h -include string.h -o program -O2 -fPIE -pie "${flags[@]}" "$@"
}

test_each_missing_flag_is_named() {
    local flags
    getconf GNU_LIBC_VERSION || skip 'it needs glibc'
    read -ra flags <<< "${cmake_hardening[0]#*=} ${cmake_hardening[1]#*=}"
    compile
    "$hardened" program
    compile -fno-stack-protector
    refused 'lacks the stack protector' "$hardened" program
    compile -U_FORTIFY_SOURCE
    refused 'lacks _FORTIFY_SOURCE' "$hardened" program
    "$hardened" --musl program
    compile -no-pie
    refused 'lacks position-independent code' "$hardened" program
    compile -Wl,-z,norelro
    refused 'lacks RELRO' "$hardened" program
    compile -Wl,-z,lazy
    refused 'lacks immediate binding' "$hardened" program
    compile -Wl,-z,execstack
    refused 'lacks a stack that is not executable' "$hardened" program
}

run_cases "$@"
