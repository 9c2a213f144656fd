#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# The release's modules for the other processor filter in a broker under qemu, and its tool needs no other file.
# The tests of the JSON reader run there too.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"
. "$root/tests/install/small_broker.sh"

[ -n "${TEST_LONG:-}" ] || skip_all 'only in long runs'
other=arm64
[ "$(uname -m)" != aarch64 ] || other=amd64

# Try the module for libc $1.
# shellcheck disable=SC2154 # build_small_broker sets cpu and sysroot
try_module() {
    local module
    module=$root/$("$root/scripts/portable" "$1-$other")
    readelf -d "$module" | grep -F '[libc.so'
    build_small_broker "$1-$other" mosquitto
    printf '%s\n' "global_plugin $module" 'plugin_opt_mqtt3 filter' 'persistence true' "persistence_location $PWD" \
        "user $(id -un)" 'listener 0 socket' 'allow_anonymous true' > mosquitto.conf

    start "qemu-$cpu" -L "$sysroot" ./mosquitto -c mosquitto.conf
    add_filter
    stop
    start "qemu-$cpu" -L "$sysroot" ./mosquitto -c mosquitto.conf
    check_filter

    subscribe -c -i watch -t 'door?silent:1s&get:.state' -E
    publish -t door -m '{"state":"open"}'
    expect "$(subscribe -c -i watch -t other -C 1)" open
}

test_glibc() { try_module glibc; }
test_musl() { try_module musl; }

test_static_tool() {
    local tool
    tool=$root/$("$root/scripts/portable" --tool "glibc-$other")
    use_target "glibc-$other"
    expect "$(printf '{"t":%s}\n' 19 26 | "qemu-$cpu" "$tool" grep '.t>25')" '{"t":26}'
    expect "$(readelf -dl "$tool" | grep -c 'NEEDED\|INTERP')" 0
}

# The JSON reader has code of its own for each processor, and `char` is unsigned on ARM.
# shellcheck disable=SC2154 # use_target sets these
test_json_reader() {
    local package names=(filter-json filter-json-plain filter-batches filter-elements filter-payload filter-read)
    use_target "glibc-$other"
    debian_binaries "$other" "$PWD/packages" libcunit1 libcunit1-dev libjansson4 libjansson-dev
    for package in packages/*_"$other".deb; do
        dpkg-deb --extract "$package" libraries
    done
    cat > machine.ini << INI
[binaries]
c = '$compiler'
ar = '${cross}ar'
pkgconfig = 'pkg-config'
exe_wrapper = ['qemu-$cpu', '-L', '$sysroot']
[properties]
sys_root = '$PWD/libraries'
pkg_config_libdir = '$PWD/libraries/usr/lib/$cpu-linux-gnu/pkgconfig'
[built-in options]
c_args = ['-idirafter', '/usr/include'] # for uthash.h
[host_machine]
system = 'linux'
cpu_family = '$cpu'
cpu = '$cpu'
endian = 'little'
INI
    meson setup build "$root" --cross-file machine.ini --werror -Dplugin=false -Dtests=true
    # Their short forms are long enough under qemu.
    unset TEST_LONG
    run_meson_tests "${names[@]}"
}

run_cases "$@"
