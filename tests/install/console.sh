# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash disable=SC2154 # the caller sets $root and $deadline_s
#
# Requests to the listeners of the web console.

http() { curl --noproxy '*' --fail --silent --show-error --max-time "$deadline_s" "$@"; }

# host:port $1 serves the web console, with the rendered manual.
has_console() {
    http "$1/" | cmp - "$root/web/index.html"
    http "$1/manual.html" | grep -c 'id="rules.md"'
}

# Print the status with which host:port $1 answers a WebSocket request from origin $2.
handshake() {
    local socket status
    exec {socket}<> "/dev/tcp/${1/://}"
    printf '%s\r\n' 'GET /mqtt HTTP/1.1' "Host: $1" "Origin: $2" 'Connection: Upgrade' 'Upgrade: websocket' \
        'Sec-WebSocket-Version: 13' 'Sec-WebSocket-Protocol: mqtt' 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==' '' |
        dd bs=4096 iflag=fullblock status=none >&"$socket" # in one piece
    read -r -t "$deadline_s" _ status _ <&"$socket" || status=closed
    echo "$status"
}
