#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# A user with sudo types the commands of "Ubuntu and Raspberry Pi OS" in docs/how-to/other-installs.md. The system is a minimal Debian
# whose apt says that it is Ubuntu. Instead of the download, it gets Mosquitto 2.1.2 from Debian's source package.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"
# shellcheck source=tests/install/user_system.sh
. "$root/tests/install/user_system.sh"

pinned=2.1.2
quietly debian_source mosquitto "$pinned" "$work"
archive=$work/mosquitto_$pinned.orig.tar.gz
[ -e "$archive" ] || skip_all "Debian has a later Mosquitto than $pinned: this test needs another copy of it"

make_ubuntu() {
    make_system trixie
    add_clone
    printf '#!/bin/bash\nset -o pipefail\n/usr/bin/apt-get "$@" | sed s/Debian/Ubuntu/g\n' > "$system/usr/local/bin/apt-get"
    chmod +x "$system/usr/local/bin/apt-get"
    install -m 644 "$archive" "$system/mosquitto.tar.gz"
}

test_the_commands_of_the_manual_start_a_broker_with_filters() {
    make_ubuntu
    manual_example 'install-ubuntu' > commands
    "${as_user[@]}" "export MOSQUITTO_URL=file:///mosquitto.tar.gz; $(sed '$d' commands)" 2> said || { cat said; false; }
    grep "WARNING: this builds Mosquitto $pinned" said
    "$root/scripts/hardened" "$system/opt/mosquitto/sbin/mosquitto"
    printf '%s\n' 'listener 0 socket' 'allow_anonymous true' >> "$clone/mosquitto.conf" # this machine may use port 1883
    ln -s "$clone/socket" socket
    start "${as_user[@]}" "$(sed -n '$s/^/exec env /p' commands)"
    filters
    "${as_user[@]}" 'mosquitto_filter match "value>25" value=26'
    refused 'come from Ubuntu' "${as_user[@]}" scripts/package
}

run_cases "$@"
