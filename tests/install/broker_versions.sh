#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# Nobody gets the WebSockets of Mosquitto 2.1.0 to 2.1.2 without a warning, or loses a working 2.1 by following our advice.
# apt, the downloads and the builds are stand-ins: a source of Mosquitto is a folder that names its version.
# shellcheck source=tests/install/cases.sh
. "$(dirname "$0")/cases.sh"

warning='WebSockets have a critical security hole'

# Make program $1 in bin/, with the commands on stdin.
stand_in() { mkdir -p bin && { echo '#!/bin/bash' && cat; } > "bin/$1" && chmod +x "bin/$1"; }

# Make the source of version $1 as folder $2.
make_source() {
    mkdir -p "$2"/{include/mosquitto,debian/patches}
    touch "$2/include/mosquitto/broker_plugin.h" "$2/debian/libmosquitto1.symbols"
    echo "VERSION=$1" > "$2/config.mk"
    printf 'mosquitto (%s-3) unstable; urgency=low\n\n  * New.\n\n -- A <a@b.invalid>  Thu, 14 May 2026 11:43:33 +0200\n' "$1" > "$2/debian/changelog"
}

# dpkg says $1 about its package of the broker, and the program in the PATH has version $2.
has_broker() {
    stand_in dpkg-query <<< "[ -n '$1' ] && echo '$1'"
    stand_in mosquitto <<< "[ -n '$2' ] && echo 'mosquitto version $2'"
}

# A copy of the scripts. Debian's suites have the versions $1, in their order, and the versions $2 can be downloaded.
make_world() {
    command -v dpkg-parsechangelog || skip 'not installed: dpkg-parsechangelog'
    cp -r "$root/scripts" .
    PATH=$PWD/bin:$PATH
    export SUITES=$1 DOWNLOADS=$2
    export -f make_source
    cat >> scripts/lib/common.sh << 'SH'
debian_mirror() { printf %s "${SUITES:+mirror}"; }
debian_source() {
    local version
    for version in $SUITES; do
        if at_least "$2" "$version"; then
            make_source "$version" "$3/mosquitto-$version"
            return
        fi
    done
    false
}
SH
    stand_in download <<< '[[ " $DOWNLOADS " = *" $1 "* ]] && make_source "$1" "$2"'
    cp bin/download scripts/mosquitto-source
    stand_in cmake <<< 'echo "building $(cat "$2/config.mk")"; false'
    has_broker '' ''
    cat >> scripts/lib/systems.sh << 'SH'
install_tools() { :; }
copy_tree() { :; }
run_system() {
    local version
    version=$(dpkg-parsechangelog -l "$work/build/mosquitto/debian/changelog" -S Version)
    echo "building $version" >&2
    [ "$version" != "${BROKEN:-}" ] || die failed
    mkdir "$work/packages" && touch "$work/packages/mosquitto_$version.deb"
}
SH
}

# Print the steps and warnings of script $1, in their order.
steps() { "scripts/$1" 2>&1 | sed -n "s/.*$warning.*/warning/p; s/^building \(VERSION=\)\?\([0-9]\)/\2/p" | xargs; }

test_packages_of_an_old_broker_come_after_a_warning() {
    make_world '2.0.21 2.1.2' ''
    expect "$(steps package)" 'warning 2.1.2-3'
}

test_packages_prefer_a_later_suite_to_a_download() {
    make_world '2.0.21 2.1.2 2.1.5' 2.1.4
    expect "$(steps package)" 2.1.5-3
}

test_packages_prefer_a_download_to_an_old_broker() {
    make_world 2.1.2 2.1.4
    expect "$(steps package)" 2.1.4-0.1
    [ -e build/packages/mosquitto_2.1.4-0.1.deb ]
}

test_packages_do_not_depend_on_the_download() {
    make_world 2.1.2 2.1.4
    expect "$(BROKEN=2.1.4-0.1 steps package)" '2.1.4-0.1 warning 2.1.2-3'
    [ -e build/packages/mosquitto_2.1.2-3.deb ]
}

test_packages_of_a_given_source() {
    make_world 2.1.2 2.1.4
    make_source 2.1.7 given
    expect "$(MOSQUITTO_SOURCE=given steps package)" 2.1.7-0.1
    expect "$(MOSQUITTO_SOURCE=given BROKEN=2.1.7-0.1 steps package)" 2.1.7-0.1
    MOSQUITTO_SOURCE=missing refused 'is not a folder with the source' scripts/package
}

test_packages_end_with_the_command_for_this_machine() {
    local row package program last warnings all='apt install ./build/packages/*.deb'
    local plugin='apt install ./build/packages/mosquitto-subscription-filter_*.deb'
    make_world 2.1.4 ''
    for row in "||$all|0" "installed 2.0.21|2.0.21|$all|0" "config-files 2.1.2||$all|0" "installed 2.1.4|2.1.4|$plugin|0" \
        "installed 2.1.2|2.1.2|$plugin|1" '|2.1.4|"Another Linux"|0' 'installed 2.0.21|2.1.0|"Another Linux"|1'; do
        IFS='|' read -r package program last warnings <<< "$row"
        has_broker "$package" "$program"
        scripts/package > said 2>&1
        tail -n 1 said | grep -F "$last"
        expect "$(grep -c "$warning" said)" "$warnings"
    done
}

test_packages_offer_to_replace_only_an_older_broker() {
    make_world 2.1.4 ''
    has_broker 'installed 2.1.2' 2.1.2
    scripts/package | grep -A 1 'To replace Mosquitto 2.1.2 with our build of 2.1.4' | grep -F '/*.deb'
    has_broker 'installed 2.1.4' 2.1.4
    expect "$(scripts/package | grep -c 'apt install')" 1
    expect "$(scripts/package another-release | grep -c 'apt install')" 2
}

test_config_lines_warn_of_the_broker_in_their_prefix() {
    local row
    ln -s bin sbin
    for row in 2.1.2:1 2.1.4:0 2.1.20:0; do
        has_broker '' "${row%:*}"
        "$root/scripts/config-lines" /usr/lib/mosquitto_subscription_filter.so "$PWD" > said 2>&1
        expect "$(grep -c "$warning" said)" "${row#*:}"
        expect "$(tail -n 3 said)" "$(manual_example 'install-image-conf')"
    done
}

test_a_broker_from_source() {
    local row suites downloads expected
    make_world '' ''
    sed -i 's/^elif ! installed_broker; then/else/' scripts/broker
    for row in '2.1.2||warning 2.1.2' '2.1.2|2.1.4|2.1.4' '2.1.2 2.1.5|2.1.4|2.1.5' '|2.1.2 2.1.4|2.1.4' '|2.1.2|warning 2.1.2'; do
        IFS='|' read -r suites downloads expected <<< "$row"
        rm -rf .deps
        expect "$(SUITES=$suites DOWNLOADS=$downloads steps broker)" "$expected"
    done
    make_source 2.1.4 given
    MOSQUITTO_SOURCE=given refused 'rm -rf .deps/mosquitto*' scripts/broker
    rm -rf .deps/mosquitto*
    expect "$(MOSQUITTO_SOURCE=given steps broker)" 2.1.4
}

test_only_the_setup_sees_the_users_choice_of_a_broker() {
    local show='echo "${0##*/}: ${MOSQUITTO:-} ${MOSQUITTO_SOURCE:-}"'
    install -D -t scripts "$root/scripts/test"
    install -D -t scripts/lib "$root/scripts/lib/common.sh"
    install -D /dev/null build/build.ninja
    install -D /dev/null sbin/mosquitto
    stand_in setup <<< "$show \$MOSQUITTO_URL"
    stand_in meson <<< "[[ \$* = *--list ]] && echo name || $show"
    stand_in ninja < /dev/null
    mv bin/setup scripts
    export PATH=$PWD/bin:$PATH MOSQUITTO=sbin/mosquitto MOSQUITTO_SOURCE=given MOSQUITTO_URL=file:///copy
    bash scripts/test name > said
    expect "$(xargs < said)" 'setup: sbin/mosquitto given file:///copy meson:'
    MOSQUITTO=src/mosquitto refused 'set MOSQUITTO_SOURCE' scripts/test name
    # Without scripts/test, as with "meson test".
    "$root/tests/install/broker_versions.sh" a_broker_from_source | grep '^ok'
}

test_the_warning_names_its_source_and_the_origin() {
    make_source 2.1.2 old
    warn_of_websockets old 2> said
    grep 'mosquitto.org/blog/.*2-1-3' said
    grep websockets_origin said
}

test_a_download_that_stalls_is_given_up() {
    local port
    exec 3< <(exec python3 -uc 'import socket, signal; s = socket.create_server(("127.0.0.1", 0)); print(s.getsockname()[1]); signal.pause()')
    read -r port <&3
    no_proxy=127.0.0.1 MOSQUITTO_URL=http://127.0.0.1:$port/ refused 'the download failed' "$root/scripts/mosquitto-source" 2.1.4 source
    kill $!
}

# The server closes the first connection, and lets the second wait. Only a complete download gets as far as the checksum.
test_a_download_without_a_fallback_waits_and_tries_again() {
    local port
    make_source 2.1.2 other
    tar -cf archive other
    exec 3< <(exec python3 -uc '
import socket, time
server = socket.create_server(("127.0.0.1", 0))
server.settimeout(20)
print(server.getsockname()[1])
server.accept()[0].close()
client = server.accept()[0]
client.recv(4096)
time.sleep(6)
client.sendall(b"HTTP/1.0 200 OK\r\n\r\n" + open("archive", "rb").read())')
    read -r port <&3
    no_proxy=127.0.0.1 MOSQUITTO_URL=http://127.0.0.1:$port/ refused 'its checksum is' "$root/scripts/mosquitto-source" 2.1.2 source
}

test_downloads_can_be_switched_off() {
    stand_in curl <<< 'touch called'
    PATH=$PWD/bin:$PATH MOSQUITTO_URL=none refused 'is not downloaded' "$root/scripts/mosquitto-source" 2.1.4 source
    [ ! -e called ]
}

test_the_newest_release_is_the_highest_tag() {
    local tag
    git init -q upstream
    for tag in v2.1.10 v2.1.9 v2.2.0rc1; do
        echo "$tag" > upstream/tag
        git -C upstream add tag
        git -C upstream -c user.name=a -c user.email=a@b.invalid -c commit.gpgsign=false commit -qm "$tag"
        git -C upstream tag --no-sign "$tag"
    done
    MOSQUITTO_URL=file://$PWD/upstream "$root/scripts/mosquitto-source" newest source
    expect "$(cat source/tag)" v2.1.10
}

# Print the maintainer script $1 of our package, with its folders below the current one.
script_for_here() {
    sed "s|/etc/mosquitto|$PWD/etc|g; s|/var/lib|$PWD&|g; s|/usr/share/mosquitto-subscription-filter/|'$root/debian/'|" \
        "$root/debian/mosquitto-subscription-filter.$1"
}

# Print what our package says when it is installed beside version $1 of Debian's mosquitto, over its own version $2.
installing() {
    stand_in dpkg-query <<< "printf $1"
    script_for_here postinst | PATH=$PWD/bin:$PATH sh -s configure "${2:-}"
}

test_apt_names_the_hole_and_the_listeners() {
    command -v dpkg || skip 'not installed: dpkg'
    mkdir -p etc/conf.d
    printf 'listener 9001\r\nprotocol websockets\r\n' > etc/conf.d/web.conf
    echo '#protocol websockets' > etc/mosquitto.conf
    installing 2.1.2-3~bookworm > said
    grep 'WebSockets of Mosquitto 2.1.2-3~bookworm have a critical security hole' said
    expect "$(sed -n 's/^WARNING: \(.*\) has such a listener.$/\1/p' said)" "$PWD/etc/conf.d/web.conf"
    expect "$(installing 2.1.4-0.1~bookworm | grep -c WARNING)" 0
}

test_apt_asks_for_the_link_until_it_is_there() {
    command -v dpkg || skip 'not installed: dpkg'
    mkdir -p etc/conf.d
    installing 2.1.4 | grep '^    ln -s ' | sh
    expect "$(installing 2.1.4)" ''
    installing 2.1.4 1.2.0 | grep 'still uses version 1.2.0'
}

# The real dpkg, on the current folder. It cannot get an answer, so a question makes it fail.
dpkg_here() {
    mkdir -p database
    stand_in dpkg-query <<< 'printf 2.1.4'
    PATH=$PWD/bin:$PATH:/usr/sbin:/sbin dpkg --admindir database --instdir "$PWD" --log /dev/null --force-not-root \
        --force-script-chrootless "$@" < /dev/null
}

# Make $1.deb of version $1. Up to 1.17.0 the settings were a conffile, and later versions have today's scripts.
make_package() {
    local script
    install -d "$1/DEBIAN"
    printf 'Package: filter\nVersion: %s\nArchitecture: all\nMaintainer: a <a@b.invalid>\nDescription: a test\n' "$1" > "$1/DEBIAN/control"
    if [ "$1" = 1.17.0 ]; then
        install -D -m 644 /dev/stdin "$1/etc/00-subscription-filter.conf" <<< '# The settings of 1.17.0'
        echo /etc/00-subscription-filter.conf > "$1/DEBIAN/conffiles"
    else
        for script in postinst prerm postrm; do
            script_for_here $script | install /dev/stdin "$1/DEBIAN/$script"
        done
    fi
    dpkg-deb --root-owner-group --build "$1" "$1.deb"
}

test_an_upgrade_keeps_the_settings_and_asks_nothing() {
    local first version settings=etc/00-subscription-filter.conf
    command -v dpkg || skip 'not installed: dpkg'
    expect "$(grep -c '^etc/' "$root/debian/mosquitto-subscription-filter.install")" 0
    for version in 1.17.0 1.18.0 1.19.0; do
        make_package $version
    done
    for first in 1.17.0 1.18.0; do
        dpkg_here --install $first.deb
        [ $first = 1.17.0 ] || cmp "$root/debian/00-subscription-filter.conf" $settings
        printf 'plugin_opt_control true\nplugin_opt_control_users *\n' >> $settings
        cp $settings edited
        dpkg_here --install 1.19.0.deb
        cmp edited $settings
        dpkg_here --remove filter
        dpkg_here --install 1.19.0.deb
        cmp edited $settings
        dpkg_here --purge filter
        [ ! -e $settings ]
    done
}

test_a_removal_says_that_rules_no_longer_apply() {
    local row link=etc/conf.d/00-subscription-filter.conf
    command -v dpkg || skip 'not installed: dpkg'
    make_package 1.19.0
    mkdir -p etc/conf.d
    for row in 'plugin_opt_config_file /rules.json|1' $' auth_opt_config_file /rules.json\r|1' '#plugin_opt_config_file /rules.json|0'; do
        dpkg_here --install 1.19.0.deb | grep '^    ln -s ' | sh
        echo "${row%|*}" >> $link
        dpkg_here --remove filter > said
        [ ! -L $link ]
        expect "$(grep -c 'rules no longer apply, even after' said)" "${row#*|}"
        dpkg_here --install 1.19.0.deb | grep 'does not load the subscription filter yet'
        dpkg_here --purge filter
    done
}

test_an_image_warns_if_it_has_such_a_listener() {
    local row version line count
    install -D -t sbin "$root/docker/mosquitto"
    stand_in mosquitto <<< '[ "$1" != -h ] || { echo "mosquitto version $VERSION"; exit 3; }'
    install -D -t lib/subscription-filter bin/mosquitto
    for row in '2.1.0|protocol websockets|1' '2.1.2|protocol websockets|1' '2.1.2|#protocol websockets|0' '2.1.4|protocol websockets|0' \
        '2.1.20|protocol websockets|0'; do
        IFS='|' read -r version line count <<< "$row"
        echo "$line" > mosquitto.conf
        VERSION=$version sbin/mosquitto -c mosquitto.conf 2> said
        expect "$(grep -c 'critical security hole' said)" "$count"
    done
}

# compose.yaml is checked in wrapper.sh.
test_nothing_opens_websockets_to_the_network() {
    expect "$(awk '/^listener / { address = $NF } /^protocol websockets/ { print address }' "$root"/examples/*/*.conf "$root/scripts/lib/demo-web.sh" |
        sort -u)" 127.0.0.1
    grep '^ports: .*1884/tcp: null.*8884/tcp: null' "$root/addon/config.yaml"
}

run_cases "$@"
