#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# Builds the real Dockerfile and the real add-on with buildah. Nothing is pulled: the base images are stand-ins with the
# same names and paths. containers.sh then runs the results, in a network of their own.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"
. "$root/scripts/lib/systems.sh"
. "$root/tests/install/official_image.sh"
. "$root/tests/install/small_broker.sh"

[ -n "${TEST_LONG:-}" ] || skip_all 'only in long runs'
unshare --net --mount true 2> /dev/null || skip_all 'it needs root, and namespaces'

source=$("$root/scripts/broker" --source)

make_debian() {
    unshare --mount mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io trixie "$work/debian" "$(debian_mirror)"
    import_image library/debian:13-slim "$work/debian"
}

make_official_image() {
    build_small_broker musl "$work/alpine/usr/sbin/mosquitto"
    install -D -t "$work/alpine/lib" /lib/ld-musl-*.so.1
    import_official_image "$work/alpine"
}

# Debian with nginx and a broker, but without go-auth and the start scripts.
make_official_addon() {
    local container broker
    broker=$("$root/scripts/broker" --make)
    container=$(buildah from --pull=never debian:13-slim)
    buildah run "$container" sh -c 'apt-get update && mkdir /data /config &&
        apt-get install -y --no-install-recommends jq nginx libargon2-1 libcjson1 libmicrohttpd12 && rm -r /etc/nginx/*'
    buildah add -q "$container" "${broker%/*/*}" /usr/local
    buildah commit -q --rm "$container" "$(sed -n 's/^FROM //p' "$root/addon/Dockerfile")"
}

build_image() {
    make_official_image
    copy_tree "$work/clone"
    cp -r "$source/." "$work/clone/local-source"
    time buildah build --layers --pull=never --build-arg MOSQUITTO_SOURCE=local-source -t image "$work/clone"
}

# The command of the manual, with buildah for Docker. It finds its steps in the layers of the image.
build_plugin_file() (
    cd "$work/clone"
    manual_example 'install-image-build' |
        sed 's/^docker build/buildah build --layers --pull=never --build-arg MOSQUITTO_SOURCE=local-source/' | sh -e
)

build_addon() {
    local arch folder
    arch=$(uname -m | sed s/x86_64/amd64/)
    make_official_addon
    folder=$("$root/scripts/addon")
    cp -r --no-preserve=mode "$root/$folder" "$work/addon"
    buildah build --pull=never --build-arg "BUILD_ARCH=$arch" -t addon "$work/addon"
}

{
    make_debian
    build_image
    build_plugin_file
    build_addon
} >&2
TEST_BUILT=$work/clone/build unshare --net --mount "$root/tests/install/containers.sh" "$@"
