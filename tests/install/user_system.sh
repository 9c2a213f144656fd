# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash disable=SC2154 # the variables of cases.sh
#
# A minimal Debian in $system, where a user with sudo has a clone of this repository. Only long runs as root have it.
. "$root/scripts/lib/systems.sh"

[ -n "${TEST_LONG:-}" ] || skip_all 'only in long runs'
unshare --mount true 2> /dev/null || skip_all 'it needs root, and namespaces'

system=$work/system
clone=$system/home/user/clone
# Followed by commands for the shell.
# shellcheck disable=SC2034 # for the callers
as_user=(unshare --mount-proc "--root=$system" --wd=/home/user/clone --setuid=1000 --setgid=1000
    env -i HOME=/home/user PATH=/usr/local/bin:/usr/bin bash -e -c)

# Make the system of release $1, with the further arguments for mmdebstrap. It uses this machine's mirror, so it also gets
# this machine's settings for that. The user answers yes to apt, and no service starts.
make_system() {
    {
        apt-config dump Acquire::{Check-Valid-Until,Check-Date,http::Proxy,https::Proxy}
        echo 'APT::Get::Assume-Yes "true";'
    } > "$work/apt.conf"
    unshare --mount mmdebstrap --variant=apt --include=passwd,sudo --dpkgopt=force-unsafe-io "--aptopt=$work/apt.conf" "${@:2}" \
        "$1" "$system" "$(debian_mirror)"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$system/usr/sbin/policy-rc.d"
    chroot "$system" useradd --create-home --uid 1000 user
    echo 'user ALL=NOPASSWD: ALL' > "$system/etc/sudoers.d/user"
    copy_tree "$clone"
    chown -R 1000:1000 "$clone"
}
