#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# A user types the commands of "Another Linux" in docs/guide/install.md, on Debian testing with its package of the broker.
# containers.sh has the route for the official image, and tests/install/machine has that for a Debian package.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"
# shellcheck source=tests/install/user_system.sh
. "$root/tests/install/user_system.sh"

make_debian() {
    make_system testing --include=mosquitto
    add_clone
    printf '%s\n' 'listener 0 /run/mosquitto/socket' 'allow_anonymous true' 'log_dest stderr' > "$system/etc/mosquitto/conf.d/local.conf"
    chroot "$system" install -d -o mosquitto /run/mosquitto
    ln -s "$system/run/mosquitto/socket" socket
}

# Run the commands on stdin. They leave the broker as it is, and warn if it has the hole. What they print is in the file "said".
type_commands() {
    cp "$system/usr/sbin/mosquitto" old-broker
    "${as_user[@]}" "$(cat)" > said 2>&1 < /dev/null || { tail -n 30 said; false; }
    cmp old-broker "$system/usr/sbin/mosquitto"
    if chroot "$system" mosquitto -h | grep -x 'mosquitto version 2\.1\.[012]'; then
        grep '^WARNING: .* critical security hole' said
    fi
}

test_another_linux() {
    make_debian
    {
        echo 'sudo apt update'
        manual_example 'install-meson-packages' | sed -n 's/^| `\(apt install\)` | `\(.*\)` |$/sudo \1 \2/p'
        manual_example 'install-meson'
    } | type_commands
    tail -n 3 said > "$system/etc/mosquitto/conf.d/filter.conf"
    start chroot "$system" /usr/sbin/mosquitto -c /etc/mosquitto/mosquitto.conf
    filters
    "${as_user[@]}" 'mosquitto_filter match "value>25" value=26'
}

run_cases "$@"
