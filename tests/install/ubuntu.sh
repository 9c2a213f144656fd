#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# A user with sudo types the commands of "Ubuntu and Raspberry Pi OS" in docs/install.md. The system is a minimal Debian
# whose apt says that it is Ubuntu. Instead of the download, it gets Mosquitto 2.1.2 from Debian's source package.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"
. "$root/scripts/systems.sh"

[ -n "${TEST_LONG:-}" ] || skip_all 'only in long runs'
unshare --mount true 2> /dev/null || skip_all 'it needs root, and namespaces'
pinned=2.1.2
quietly debian_source mosquitto "$pinned" "$work"
archive=$work/mosquitto_$pinned.orig.tar.gz
[ -e "$archive" ] || skip_all "Debian has a later Mosquitto than $pinned: this test needs another copy of it"

system=$work/system
clone=$system/home/user/clone
as_user=(unshare --mount-proc "--root=$system" --wd=/home/user/clone --setuid=1000 --setgid=1000
    env -i HOME=/home/user PATH=/usr/local/bin:/usr/bin MOSQUITTO_URL=file:///mosquitto.tar.gz bash -e -c)

make_system() {
    unshare --mount mmdebstrap --variant=apt --include=passwd,sudo --dpkgopt=force-unsafe-io trixie "$system" "$(debian_mirror)"
    chroot "$system" useradd --create-home --uid 1000 user
    echo 'user ALL=NOPASSWD: ALL' > "$system/etc/sudoers.d/user"
    printf '#!/bin/bash\nset -o pipefail\n/usr/bin/apt-get "$@" | sed s/Debian/Ubuntu/g\n' > "$system/usr/local/bin/apt-get"
    chmod +x "$system/usr/local/bin/apt-get"
    install -m 644 "$archive" "$system/mosquitto.tar.gz"
    copy_tree "$clone"
    chown -R 1000:1000 "$clone"
}

test_the_commands_of_the_manual_start_a_broker_with_filters() {
    make_system
    sed -n '/^## Ubuntu/,/^```$/p' "$root/docs/install.md" | sed '1,/^```sh/d; $d' > commands
    "${as_user[@]}" "$(sed '$d' commands)" 2> said || { cat said; false; }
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
