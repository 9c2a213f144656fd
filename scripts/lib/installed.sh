# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=sh
#
# The broker that this machine already has. For scripts that source this file, also where there is no bash.

# Print the path of the first broker in the PATH, or in the folders that a user's PATH may lack; nothing if there is none.
find_broker() { PATH=$PATH:/usr/local/sbin:/usr/sbin sh -c 'command -v mosquitto' || true; }

# The version of a broker program, which prints it in the first line of its help; nothing if it does not run.
# The headers cannot tell it: those of 2.1.2 say 2.1.0.
version_of() { "$1" -h 2> /dev/null | sed -n '1s/^mosquitto version //p'; }

# Warn if the installed version $1 has the hole.
warn_of_installed() {
    case $1 in
    2.1.[012]) cat >&2 << TEXT

WARNING: this machine has Mosquitto $1, whose WebSockets have a critical security hole:
https://mosquitto.org/blog/2026/11/version-2-1-3-released/
Upgrade it to 2.1.4 or later. Until then, bind each listener with "protocol websockets" to 127.0.0.1, and set
websockets_origin. See "Which Mosquitto" in docs/guide/install.md.
TEXT
        ;;
    esac
}
