#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# On systems without Debian's archive, the scripts name the cause and a way out. apt is a stand-in here.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"

cp -r "$root/scripts" "$work"
mkdir "$work/bin"
PATH=$work/bin:$PATH
cat > "$work/bin/apt-get" << 'SH'
#!/bin/sh
[ "$1" = indextargets ] && [ -n "$ORIGIN" ] && echo "$3" |
    sed "s/.(ORIGIN)/$ORIGIN/; s/.(LABEL)/$ORIGIN/; s/.(COMPONENT)/main/; s,.(REPO_URI),$URI,"
SH
printf '#!/bin/sh\necho 0.61.2\n' > "$work/bin/meson"
chmod +x "$work"/bin/*

test_scripts_that_need_debian_stop_at_once() {
    local script origin
    for script in package portable; do
        for origin in Ubuntu Raspbian; do
            ORIGIN=$origin refused "come from $origin" "$work/scripts/$script"
        done
        ORIGIN='' refused 'apt-get update' "$work/scripts/$script"
    done
    ORIGIN=Ubuntu refused 'Build the add-on on Debian' "$work/scripts/addon"
}

test_package_explains_its_argument() {
    refused 'such as trixie' "$work/scripts/package" --release
}

test_a_cloud_image_names_its_mirror_in_a_file() {
    printf '# nearest first\nhttps://one.invalid/debian\tpriority:1\nhttps://two.invalid/debian\n' > debian.list
    expect "$(ORIGIN=Debian URI=mirror+file:$PWD/debian.list/ debian_mirror)" https://one.invalid/debian
}

test_an_old_meson_is_named() {
    refused 'meson 0.61.2, but 1.0' "$work/scripts/setup" --demo
}

# The stand-in for meson ends the script after the packages.
test_the_demo_needs_no_root_for_packages_that_it_does_not_use() {
    mkdir bin
    echo 'echo 1000' > bin/id
    echo 'echo no password; false' > bin/sudo
    echo 'echo 1.0; [ "$1" = --version ]' > bin/meson
    echo 'for name; do [ "$name" = "$MISSING" ] || echo "$name:installed"; done' > bin/dpkg-query
    chmod +x bin/*
    export PATH=$PWD/bin:$PATH MOSQUITTO=$TEST_BROKER
    MISSING=musl-tools refused 'configuring and compiling' "$work/scripts/setup" --demo
    MISSING=uthash-dev refused 'no password' "$work/scripts/setup" --demo
}

test_a_download_that_is_not_the_pinned_release_is_refused() {
    command -v curl || skip 'not installed: curl'
    export ORIGIN=Ubuntu MOSQUITTO_URL=file://$PWD/other.tar.gz
    refused 'the download failed' "$work/scripts/broker" --source
    tar -C "$work" -czf other.tar.gz scripts
    refused 'this is not Mosquitto 2.1.4' "$work/scripts/broker" --source
    refused 'this is not Mosquitto 2.1.2' "$work/scripts/broker" --source
    [ ! -e "$work/.deps/mosquitto-source" ]
}

run_cases "$@"
