#!/usr/bin/env bash
# SPDX-License-Identifier: BSD-3-Clause
#
# other_build.sh make|jemalloc TEST [CASE]: run a broker test with another build of the broker. On Debian, scripts/setup
# provides both.
set -eu

case $1 in
make)
    needed=$(cd "$(dirname "$0")/../../.." && pwd)/.deps/mosquitto-make
    export TEST_BROKER_PREFIX=$needed
    ;;
jemalloc)
    needed=$(cc -print-file-name=libjemalloc.so.2)
    export TEST_BROKER_ALLOCATOR=$needed
    ;;
esac
if [ ! -e "$needed" ]; then
    echo "1..0 # SKIP $needed is missing"
    exit
fi
exec "${@:2}"
