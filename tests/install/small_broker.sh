# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash disable=SC2154 # the variables of cases.sh
#
# Brokers for other C libraries and processors.
. "$root/scripts/lib/targets.sh"

# Build a broker for target $1 as file $2: with make, and without TLS, WebSockets and HTTP.
build_small_broker() {
    local folder=$work/broker-$1 part
    use_target "$1"
    [ -d "$work/cjson" ] || { quietly debian_source cjson 1.7 "$work" && mv "$work"/cjson-*/ "$work/cjson"; }
    cp -r "$("$root/scripts/broker" --source)/." "$folder"
    "$compiler" -fPIC -c "$work/cjson/cJSON.c" -o "$folder/cjson.o"
    "${cross}ar" cr "$folder/libcjson.a" "$folder/cjson.o"
    for part in libcommon src; do
        quietly make -s -C "$folder/$part" -j "$(nproc)" "CC=$compiler" "AR=${cross}ar" CFLAGS=-w "LDFLAGS=-L$folder" \
            "CPPFLAGS=-I$work -D_GNU_SOURCE -DHAVE_GETRANDOM -include sys/random.h" \
            WITH_TLS=no WITH_WEBSOCKETS=no WITH_HTTP_API=no WITH_EDITLINE=no
    done
    install -D "$folder/src/mosquitto" "$2"
}
