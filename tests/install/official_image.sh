# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash disable=SC2154 # the variables of cases.sh
#
# A stand-in for the official image of Mosquitto. buildah keeps its images in $work.

export BUILDAH_ISOLATION=chroot CONTAINERS_STORAGE_CONF=$work/storage.conf
printf '[storage]\ndriver = "vfs"\ngraphroot = "%s/images"\nrunroot = "%s/run"\n' "$work" "$work" > "$CONTAINERS_STORAGE_CONF"

# Make image $1 of folder $2. Further arguments are for buildah config.
import_image() {
    local container
    container=$(buildah from scratch)
    buildah add -q "$container" "$2" /
    buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "${@:3}" "$container"
    buildah commit -q --rm "$container" "docker.io/$1"
}

# Folder $1 has a broker and its libraries. Add busybox, the time zones, and the official user, entry point and command.
import_official_image() {
    local image=$1 applet
    install -D -t "$image/bin" "$(command -v busybox)"
    for applet in $(busybox --list | grep -vx busybox); do
        ln -s busybox "$image/bin/$applet"
    done
    install "$("$root/scripts/broker" --source)/docker/2.1-alpine/docker-entrypoint.sh" "$image"
    mkdir -p "$image"/{etc,usr/{lib,share},mosquitto/{config,data}}
    cp -r /usr/share/zoneinfo "$image/usr/share"
    printf '%s\n' root:x:0:0::/: mosquitto:x:1883:1883::/: > "$image/etc/passwd"
    printf '%s\n' root:x:0: mosquitto:x:1883: > "$image/etc/group"
    import_image library/eclipse-mosquitto:2.1-alpine "$image" --entrypoint '["/docker-entrypoint.sh"]' \
        --cmd '/usr/sbin/mosquitto -c /mosquitto/config/mosquitto.conf'
}
