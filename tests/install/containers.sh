#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# The second half of images.sh: runs its images "image" and "addon", and the plugin in $TEST_BUILT. The network is empty, so the real ports
# are free.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"
. "$root/tests/install/console.sh"

[ -z "$(ip link show up)" ] || die 'images.sh runs this in a network of its own'
ingress=172.30.32.2
ip link set lo up
ip address add "$ingress" dev lo
connect=(-h 127.0.0.1)
control='$CONTROL/subscription-filter/v1'

# Make a container of image $1; its files are in $files. chroot runs its programs, so that signals reach them.
create() {
    files=$(buildah mount "$(buildah from --pull=never "$1")")
    mkdir -p "$files/dev"
    cp -a /dev/{null,urandom} "$files/dev"
}

# ---- the Docker image --------------------------------------------------------------------------------------------

# The arguments, if any, are a command that runs the rest.
start_image() { start "$@" chroot "$files" /docker-entrypoint.sh /usr/sbin/mosquitto -c /mosquitto/config/mosquitto.conf; }

test_image_keeps_a_filter_with_an_existing_configuration() {
    create image
    printf '%s\r\n' 'per_listener_settings true' 'persistence true' 'persistence_location /mosquitto/data/' 'listener 1883' \
        'allow_anonymous true' > "$files/mosquitto/config/mosquitto.conf"
    start_image
    add_filter
    stop
    expect "$(stat -c %u "$files/mosquitto/data/subscription-filter.jsonl")" 1883
    start_image
    check_filter
}

# The plugin finds the configuration files in /proc, as under Docker, and reads them as the image's user.
test_image_takes_a_prefix_except_behind_a_mount_point() {
    local subscription='?.t>25/room'
    create image
    mkdir -p "$files/proc"
    printf '%s\n' 'persistence true' 'persistence_location /mosquitto/data/' 'allow_anonymous true' 'listener 1883' \
        'listener 1884' 'mount_point site/' > "$files/mosquitto/config/mosquitto.conf"
    start_image unshare --mount-proc="$files/proc"
    subscribe -c -i callbacks -t "$subscription" -E
    stop
    start_image unshare --mount-proc="$files/proc"
    publish -t room -m '{"t":19}'
    publish -t room -m '{"t":26}'
    expect "$(subscribe -c -i callbacks -t other -v -C 1)" "$subscription"' {"t":26}'

    { subscribe -p 1884 -t "$subscription" -E 2>&1 || true; } | grep denied
    publish -t room -m '{"t":27}'
    subscribe -p 1884 -c -i callbacks -t other -E # the session moves behind the mount point
    filters
}

test_image_works_for_any_user_without_a_configuration() {
    create image
    start chroot --userspec 1000:1000 "$files" /docker-entrypoint.sh mosquitto
    filters
    chroot --userspec 1000:1000 "$files" mosquitto_filter match 'value>25' value=26
}

test_image_and_addon_know_time_zones() {
    local image
    for image in image addon; do
        create "$image"
        chroot "$files" mosquitto_filter match "sql:EXTRACT(HOUR FROM t AT TIME ZONE 'Asia/Tokyo') = 9" t=0
    done
}

# compose.yaml mounts docker/config/ as /mosquitto/config. This tries the module for musl, which tests/install/machine lacks.
test_image_reads_protobuf_with_a_schema_beside_the_config_file() {
    local battery
    create image
    cd "$files/mosquitto/config"
    manual_example 'protobuf-schema' > fleet.proto
    manual_example 'protobuf-compile' | sh -e
    manual_example 'protobuf-formats' > settings.json
    printf '%s\n' 'global_plugin /usr/lib/mosquitto_subscription_filter.so' \
        'plugin_opt_config_file /mosquitto/config/settings.json' 'listener 1883' 'allow_anonymous true' > mosquitto.conf
    start_image
    subscribe -V 5 -c -i fleet -t 'fleet/+/up?get:.&.battery<20' -E
    for battery in 80 15; do
        echo "battery: $battery mode: DRIVING" | protoc --encode=fleet.Report fleet.proto | publish -t fleet/van7/up -s
    done
    expect "$(subscribe -V 5 -c -i fleet -t other -C 1)" '{"battery":15,"mode":"DRIVING"}'
}

# With the image, the volume and the lines that docs/how-to/docker.md prints.
test_official_image_loads_the_mounted_file() {
    local file target
    manual_example 'install-image-compose' > compose.yaml
    create "$(sed -n 's/^ *image: //p' compose.yaml)"
    IFS=: read -r file target _ < <(sed -n 's/^ *- //p' compose.yaml)
    touch "$files/$target"
    mount --bind -o ro "$TEST_BUILT/$file" "$files/$target"
    {
        printf '%s\n' 'persistence true' 'persistence_location /mosquitto/data/' 'listener 1883' 'allow_anonymous true'
        manual_example 'install-image-conf'
    } > "$files/mosquitto/config/mosquitto.conf"
    start_image
    add_filter
    stop
    start_image
    check_filter
}

# tests/install/machine serves the console, but from an image that has the Debian package's files.
test_image_has_the_console_that_compose_serves() {
    local folder
    create image
    folder=$files$(sed -n 's/^http_dir //p' "$root/docker/config/mosquitto.conf")
    cmp "$folder/index.html" "$root/web/index.html"
    grep -c 'id="rules.md"' "$folder/manual.html"
}

# ---- the add-on --------------------------------------------------------------------------------------------------

set_options() {
    echo "$1" > "$files/data/options.json"
    chroot "$files" /etc/cont-init.d/subscription-filter
}

# With options $1. As in the base image, a plugin checks the logins, and allows each of them everything.
start_addon() {
    set_options "$1"
    printf '%s:secret\n' anna bob device > "$files/logins"
    "$MOSQUITTO_BIN/mosquitto_passwd" -U "$files/logins"
    printf '%s\n' 'user root' 'auth_plugin /usr/local/lib/mosquitto_password_file.so' 'auth_opt_password_file /logins' \
        'listener 1883' 'listener 1884' 'protocol websockets' > "$files/mosquitto.conf"
    log_in device
    start chroot "$files" mosquitto -c /mosquitto.conf
}

log_in() { connect=(-h 127.0.0.1 -u "$1" -P secret); }

switch_off() { publish -t "$control" -m '{"commands":[{"command":"setEnabled","enabled":false}]}'; }

test_addon_obeys_only_administrators() {
    local options
    create addon
    for options in '{"admins":["anna"]}' '{"admins":[]}'; do
        start_addon "$options"
        refused 'not authorised' publish -P wrong -t room -n
        switch_off
        filters
        stop
    done
    start_addon '{"admins":["anna","bob"]}'
    log_in bob
    switch_off
    grep '"enabled": *false' "$files/config/subscription-filter.json"
}

test_addon_enforces_an_acl_file() {
    create addon
    printf 'user device\ntopic room\n' > "$files/config/acl"
    start_addon '{"admins":[],"acl_file":"/config/acl"}'
    filters
    publish -V 5 -t secret -n 2>&1 | grep 'Not authorized'
}

test_addon_names_wrong_options() {
    create addon
    refused 'admins has "anna,bob"' set_options '{"admins":["anna,bob"]}'
    refused 'admins has ""' set_options '{"admins":[""]}'
    refused 'there is no file acl' set_options '{"acl_file":"acl"}'
}

test_addon_serves_the_console_only_to_the_ingress() {
    local path
    create addon
    start_addon '{"admins":["anna"]}'
    sed -i 's/^daemon off;//' "$files/etc/nginx/console.conf" # it returns when it listens
    chroot "$files" /etc/services.d/console/run
    trap 'kill "$(cat "$files/run/console.pid")"; stop' EXIT
    has_console "$ingress:8099"
    http "$ingress:8099/api/v1/listeners" | grep '"url":"mqtt"'
    expect "$(handshake "$ingress:8099" http://homeassistant.invalid)" 101
    for path in '' api/v1/listeners mqtt; do
        refused 403 http "127.0.0.1:8099/$path"
    done
}

run_cases "$@"
