#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
#     build.sh FOLDER COMMIT
#
# Puts the machine into FOLDER: kernel, initrd, disk, and the second disk "home". There the user has a clone, its package,
# its Docker image, the package of COMMIT in old/, and AppArmor's packages in apparmor/.
# If $TEST_PACKAGE names a .deb file, that replaces the clone's package.
#
# The parts that do not depend on this tree are kept in .deps/machine. Remove that folder to get a newer Debian.
set -o pipefail

# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/../cases.sh"
. "$root/scripts/lib/systems.sh"
. "$root/tests/install/official_image.sh"
. "$root/tests/install/machine/base.sh"

result=$1
old_commit=$2
kept=$root/.deps/machine/$(sha256sum < "$root/tests/install/machine/base.sh" | head -c 12)
home=$work/home/user

# Let function $2 fill the folder $kept/$1, unless an earlier run has done so.
keep() {
    [ ! -d "$kept/$1" ] || return 0
    rm -rf --one-file-system "$kept/unfinished"
    mkdir "$kept/unfinished"
    "$2" "$kept/unfinished"
    mv "$kept/unfinished" "$kept/$1"
}

# Build a package into folder $1, from the clone that function $2 adds. The machine runs the manual's remaining commands.
build_package() {
    use_system "$kept/builder"
    rm -rf "$system"/home/user/*
    "$2"
    "${as_user[@]}" "PATH=/usr/lib/ccache:\$PATH; $(manual_example 'install-debian-plugin' | sed '/^dpkg-buildpackage/q')"
    cp "$system"/home/user/mosquitto-subscription-filter_*.deb "$1"
}

add_old_clone() {
    git -C "$root" archive --prefix clone/ "$old_commit" | tar -C "$system/home/user" -x
    chown -R 1000:1000 "$clone"
}

make_old_package() { build_package "$1" add_old_clone; }

# compose.yaml needs HTTP and WebSockets, which our broker for musl lacks. This image therefore has Debian's broker, and
# the package's files replace the Dockerfile's first stage. tests/install/images.sh builds that stage.
build_image() {
    local out=$work/context/out
    cp -a "$kept/guest/image" "$work/official"
    import_official_image "$work/official"
    mkdir -p "$out"
    dpkg-deb --extract "$home"/*.deb "$out"
    mv "$out"/usr/lib/*/mosquitto/*.so "$out/usr/lib"
    install -D -t "$out/usr/sbin" "$root/docker/mosquitto"
    install -D -m 644 -t "$out/usr/lib/subscription-filter" "$root"/docker/*.conf
    sed -n 's/--from=build //; /^ARG BROKER=/p; /^FROM $BROKER/,$p' "$root/Dockerfile" > "$work/context/Dockerfile"
    buildah build --pull=never -t image "$work/context"
    buildah push image "docker-archive:$home/image.tar:clone-mosquitto:latest" # the name that Compose would give it
}

mkdir -p "$kept" "$home"
chmod 700 "$kept" # the builder has a sudo that asks for no password
exec {lock}> "$kept/lock"
flock "$lock"
keep guest make_guest
keep builder make_builder
keep apparmor make_apparmor
keep "$old_commit" make_old_package

if [ -n "${TEST_PACKAGE:-}" ]; then
    cp "$TEST_PACKAGE" "$home"
else
    build_package "$home" add_clone
fi
build_image
cp -r "$kept/$old_commit" "$home/old"
cp -r "$kept/apparmor" "$home"
copy_tree "$home/clone"
chown -R 1000:1000 "$home"
mkfs.ext4 -q -E lazy_itable_init=0 -d "$work/home" "$result/home" 256M
ln -s "$kept"/guest/{kernel,initrd,disk} "$result"
