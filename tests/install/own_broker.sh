#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# A user types the commands of "If you run Mosquitto 2.1" in docs/install.md, on Debian testing with its package of the broker.
# The test starts the broker in systemd's place. containers.sh has the route for the official image.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"
# shellcheck source=tests/install/user_system.sh
. "$root/tests/install/user_system.sh"

# Each case gets a copy.
{
    make_system testing --include=mosquitto
    add_clone
    printf '%s\n' 'listener 0 /run/mosquitto/socket' 'allow_anonymous true' 'log_dest stderr' > "$system/etc/mosquitto/conf.d/local.conf"
    chroot "$system" install -d -o mosquitto /run/mosquitto
    mv "$system" "$work/clean"
} >&2

fresh_system() {
    rm -rf "$system"
    cp -a "$work/clean" "$system"
    ln -s "$system/run/mosquitto/socket" socket
}

start_service() { start chroot "$system" /usr/sbin/mosquitto -c /etc/mosquitto/mosquitto.conf; }

# Run the commands on stdin. They leave the broker as it is, and warn if it has the hole. What they print is in the file "said".
type_commands() {
    "${as_user[@]}" "$(cat)" > said 2>&1 < /dev/null || { tail -n 30 said; false; }
    cmp "$work/clean/usr/sbin/mosquitto" "$system/usr/sbin/mosquitto"
    if chroot "$system" mosquitto -h | grep -x 'mosquitto version 2\.1\.[012]'; then
        grep '^WARNING: .* critical security hole' said
    fi
}

test_a_debian_package() {
    fresh_system
    manual_example 'install-debian-plugin' > commands
    expect "$(tail -n 1 commands)" 'sudo systemctl restart mosquitto'
    sed '$d' commands | type_commands
    start_service
    add_filter
    stop
    start_service
    check_filter
    check_removing
}

# What "Removing" says: a session gets everything, until it unsubscribes without the expression.
check_removing() {
    local session=(-c -i leaver -t end -C 1)
    subscribe -c -i leaver -t 'home/%23?.t>25' -E
    stop
    "${as_user[@]}" 'sudo apt remove mosquitto-subscription-filter'
    start_service
    subscribe "${session[@]}" -U 'home/%23?.t>25' -E
    publish -t home/hall -m '{"t":19}'
    expect "$(subscribe "${session[@]}")" '{"t":19}'
    subscribe -c -i leaver -t end -U 'home/#' -E
    publish -t home/hall -m '{"t":26}'
    publish -t end -m end
    expect "$(subscribe "${session[@]}")" end
}

test_another_linux() {
    fresh_system
    {
        echo 'sudo apt update'
        manual_example 'install-meson-packages' | sed -n 's/^| `\(apt install\)` | `\(.*\)` |$/sudo \1 \2/p'
        manual_example 'install-meson'
    } | type_commands
    tail -n 3 said > "$system/etc/mosquitto/conf.d/filter.conf"
    start_service
    filters
    "${as_user[@]}" 'mosquitto_filter match "value>25" value=26'
}

run_cases "$@"
