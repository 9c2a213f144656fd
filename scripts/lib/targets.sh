# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash disable=SC2154,SC2034 # the caller's variables
#
# Compilers for other C libraries and processors. The script that sources this file also sources common.sh, defines die,
# and sets $root and a temporary folder $work.

# Unpack Debian's musl for $arch into $sysroot, with a compiler for it, once.
fetch_musl() {
    local package
    [ ! -x "$sysroot/cc" ] || return 0
    quietly debian_binaries "$arch" "$work/musl" musl musl-dev
    mkdir -p "$sysroot/usr/lib"
    ln -sfn usr/lib "$sysroot/lib" # Debian 12 has libc.so there. Without it, the linker silently takes libc.a.
    for package in "$work"/musl/*_"$arch".deb; do
        dpkg-deb --fsys-tarfile "$package" | tar -C "$sysroot" --keep-directory-symlink -x
    done
    sed -E 's|/usr/[^ }]*|%:getenv(MUSL_ROOT &)|g' "$sysroot/usr/lib/$cpu-linux-musl/musl-gcc.specs" > "$sysroot/specs"
    printf '#!/bin/sh\nMUSL_ROOT=${0%%/*} exec %s "$@" -specs "${0%%/*}/specs"\n' "${cross}gcc" > "$sysroot/cc"
    chmod +x "$sysroot/cc"
}

# Choose target $1: glibc or musl, optionally followed by -amd64 or -arm64. Sets
#
#   target      its name, without the processor if that is this machine's
#   compiler
#   cross       the prefix of tools such as strip; empty for this machine's processor
#   cpu, sysroot    for another processor: its name in qemu and meson, and where its C library is
use_target() {
    local arch=${1#*-}
    target=${1%"-$(dpkg --print-architecture)"}
    cross=
    case $target in
    glibc) compiler=cc ;;
    musl) compiler=musl-gcc ;;
    glibc-amd64 | glibc-arm64 | musl-amd64 | musl-arm64)
        cpu=$(dpkg-architecture -A "$arch" -q DEB_TARGET_GNU_CPU)
        cross=$cpu-linux-gnu-
        compiler=${cross}gcc
        sysroot=/usr/$cpu-linux-gnu
        ;;
    *) die "there is no target $1. Write glibc or musl, optionally followed by -amd64 or -arm64." ;;
    esac
    if ! command -v "$compiler" > /dev/null; then
        [ -n "$cross" ] || die "$compiler is missing. Run: sudo apt install build-essential musl-tools"
        die "$compiler is missing. Run: sudo apt install crossbuild-essential-$arch"
    fi
    if [[ $target = musl-* ]]; then
        sysroot=$root/.deps/$target
        compiler=$sysroot/cc
        fetch_musl
    fi
}
