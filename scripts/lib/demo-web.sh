# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash disable=SC2154 # variables of scripts/demo
#
# scripts/demo --web: the page in web/, served by the broker, with clients that keep it busy.

# Print what the broker needs for the page, which has the two ports after $1. The broker serves no links that lead out of the
# folder, such as that to the manual, so it gets a copy.
web_configuration() {
    local manual=${DEMO_BUILD:-$root/build}/web/manual.html
    cp -rL "$root/web" "$work/"
    [ ! -e "$manual" ] || cp "$manual" "$work/web/"
    printf '%b' "$(fleet_schema)" > "$work/fleet.desc"
    cat > "$work/settings.json" <<'JSON'
{"rules": [{"name": "plausible", "topic": "home/+/climate", "write": ".temperature BETWEEN -40 AND 60"}],
 "formats": [{"topic": "spBv1.0/#", "format": "sparkplug"},
             {"topic": "fleet/+/up", "format": "protobuf", "schema": "fleet.desc", "message": "fleet.Report"}],
 "subscriptions": [{"name": "panel", "for": "$clientid = 'panel'", "topic": "home/#", "filter": "every:10s&get:.temperature"}]}
JSON
    cat <<CONF
plugin_opt_control true
plugin_opt_control_users *
plugin_opt_config_file $work/settings.json
listener $(($1 + 1)) 127.0.0.1
protocol websockets
websockets_origin http://localhost:$(($1 + 2))
websockets_origin http://127.0.0.1:$(($1 + 2))
listener $(($1 + 2)) 127.0.0.1
protocol http_api
http_dir $work/web
CONF
}

# <client> | <subscription>
web_subscriptions=(
    'heating | home/+/climate?.temperature<19'
    'bathroom-fan | home/bathroom/climate?.humidity>65'
    'window-alarm | home/+/climate?floor=0&.temperature<18'
    'upstairs | home/%23?floor=1'
    'greenhouse | home/+/climate?sql:.temperature > 24 OR .humidity < 45'
    'old-display | home/+/climate?location=kitchen'
    'shop-berlin | orders/created?region=Berlin'
    'big-orders | orders/created?sql:.amount > 150 AND region <> '\''Oslo'\'
    'accounting | orders/created?tag:paid||refunded'
    'database | home/+/climate?every:1m&changed:.temperature'
    'oil-alarm | spBv1.0/%23?becomes&get:.metrics.Temp&.metrics.Temp>80'
    'dispatcher | fleet/+/up?.battery<20&.mode=DRIVING'
    'panel | home/+/climate'
    'night-light | stat/+/POWER?$payload=ON'
    'freezer-pager | freezer/%2B?becomes&resolve&.temperature>-10'
    'door-alarm | zigbee2mqtt/door?becomes&.contact=false'
    'washroom-fan | home/bathroom/climate?humidity>65'
    'new-app | home/+/climate?.temperature=>25'
)

# Print the JSON payloads of a sensor or a shop, about one a second. $1: printf's format for two numbers, which are below $2 and $3.
web_payloads() {
    while sleep "0.$((RANDOM % 9 + 1))"; do
        # shellcheck disable=SC2059 # a format
        printf "$1\n" $((RANDOM % $2)) $((RANDOM % $3))
    done
}

# Print the payloads $1 and $2 in turn, as a switch or a door does.
web_states() {
    while printf '%s\n' "$1" && sleep "$((RANDOM % 4 + 2))"; do
        set -- "$2" "$1"
    done
}

# Publish them on topic $1 with the User Properties that follow.
web_publish() {
    local topic=$1 property options=()
    shift
    for property in "$@"; do
        options+=(-D publish user-property "${property%%=*}" "${property#*=}")
    done
    exec "$bin/mosquitto_pub" -V 5 -h 127.0.0.1 -p "$port" -q 1 -l -t "$topic" "${options[@]}" 2> /dev/null
}

# Payloads that are not JSON objects: a number, a list, broken JSON, long text, binary data, and nothing.
web_oddities() {
    local publish=("$bin/mosquitto_pub" -h 127.0.0.1 -p "$port" -q 1)
    "${publish[@]}" -r -t meter/power -m 412.5
    "${publish[@]}" -r -t zigbee2mqtt/bridge/groups -m '["ground floor","garden"]'
    "${publish[@]}" -r -t garden/soil -m '{"moisture":nan,"battery":'
    "${publish[@]}" -r -t garden/log -m "$(printf 'Watered bed %d for ten minutes. ' {1..100})"
    printf '\xff\xd8\xff\xe0\x00\x10JFIF\x00' | "${publish[@]}" -r -t door/camera -s
    while "${publish[@]}" -t door/bell -n; do
        sleep 10
    done
}

# Print a Protobuf varint, as escapes for printf.
varint() {
    local n
    for ((n = $1; n > 127; n >>= 7)); do
        printf '\\x%02x' $((n & 127 | 128))
    done
    printf '\\x%02x' "$n"
}

# Print field $1 of a Protobuf message with the number $2, as escapes.
number_field() {
    varint $(($1 << 3))
    varint "$2"
}

# The same for a field that holds a message. $2 is its fields, as escapes.
message_field() {
    varint $(($1 << 3 | 2))
    varint $((${#2} / 4))
    printf %s "$2"
}

# The same for a field with the ASCII text $2.
text_field() {
    local i escapes=
    for ((i = 0; i < ${#2}; i++)); do
        printf -v escapes '%s\\x%02x' "$escapes" "'${2:i:1}"
    done
    message_field "$1" "$escapes"
}

# Print the schema of docs/how-to/protobuf.md as escapes, so that the demo needs no protoc. It is a FileDescriptorSet, and
# google/protobuf/descriptor.proto defines the numbers.
fleet_schema() {
    local int32=5 enum=14 mode report file
    mode=$(
        text_field 1 Mode
        message_field 2 "$(text_field 1 PARKED)$(number_field 2 0)"
        message_field 2 "$(text_field 1 DRIVING)$(number_field 2 1)"
    )
    report=$(
        text_field 1 Report
        message_field 2 "$(schema_field battery 1 $int32)"
        message_field 2 "$(schema_field mode 2 $enum)$(text_field 6 .fleet.Mode)"
    )
    file=$(
        text_field 1 fleet.proto
        text_field 2 fleet
        message_field 4 "$report"
        message_field 5 "$mode"
        text_field 12 proto3
    )
    message_field 1 "$file"
}

# Print the description of a field that is not repeated, with the name $1, the number $2 and the type $3.
schema_field() {
    text_field 1 "$1"
    number_field 3 "$2"
    number_field 4 1
    number_field 5 "$3"
}

# A van that reports in Protobuf. Its battery runs down, and it parks for 4 of every 12 reports.
protobuf_device() {
    local i
    for ((i = 0; ; i++)); do
        printf '%b' "$(number_field 1 $((40 - i % 36)))$(number_field 2 $((i % 12 < 8)))" |
            "$bin/mosquitto_pub" -h 127.0.0.1 -p "$port" -q 1 -s -t fleet/van7/up 2> /dev/null || return 0
        sleep 1
    done
}

# Publish a Sparkplug B message with topic $1, seq $2 and the metrics $3.
sparkplug_publish() {
    printf '\x08%b%b\x18%b' "$(varint "${EPOCHSECONDS}000")" "$3" "$(varint "$2")" |
        "$bin/mosquitto_pub" -h 127.0.0.1 -p "$port" -q 1 -s -t "spBv1.0/plant/$1" 2> /dev/null
}

# A Sparkplug device. Its birth defines Temp (a Float with alias 1) and Strokes (a UInt32 with alias 2); its data has only the aliases.
sparkplug_device() {
    local seq temp strokes
    sparkplug_publish NBIRTH/gw1 0 '\x12\x0b\x0a\x05bdSeq\x20\x04\x58\x00'
    sparkplug_publish DBIRTH/gw1/press1 1 \
        '\x12\x0f\x0a\x04Temp\x10\x01\x20\x09\x65\x00\x00\x90\x42\x12\x0f\x0a\x07Strokes\x10\x02\x20\x07\x50\x00'
    for ((seq = 2; ; seq++)); do
        printf -v temp '\\x12\\x07\\x10\\x01\\x65\\x00\\x00\\x%02x\\x42' $((0x90 + RANDOM % 25)) # 72 to 84
        strokes='\x12\x04\x10\x02\x50'$(varint $((40 + RANDOM % 9)))
        sparkplug_publish DDATA/gw1/press1 $((seq % 256)) "$temp$strokes" || return 0
        sleep 1
    done
}

show_page() {
    local row order='{"amount":%d,"items":%d}'
    local detections='{"objects":[{"label":"person","score":0.%d},{"label":"car","score":0.%d}]}'
    for row in "${web_subscriptions[@]}"; do
        "$bin/mosquitto_sub" -V 5 -h 127.0.0.1 -p "$port" -i "${row%% | *}" -t "${row#* | }" > /dev/null 2>&1 &
        pids+=($!)
    done
    web_publish home/kitchen/climate floor=0 room=kitchen < <(web_payloads '{"temperature":1%d.%d,"humidity":47}' 10 10) &
    pids+=($!)
    web_publish home/bathroom/climate floor=1 room=bathroom < <(web_payloads '{"temperature":22.%d,"humidity":%d}' 10 99) &
    pids+=($!)
    web_publish home/office/climate floor=1 room=office < <(web_payloads '{"temperature":2%d.%d,"humidity":41}' 10 10) &
    pids+=($!)
    web_publish home/attic/climate floor=2 room=attic < <(web_payloads '{"temperature":9%d%d.0,"humidity":0}' 10 10) &
    pids+=($!) # its sensor is broken: the rule denies what it says
    web_publish orders/created region=Berlin TAGS=paid < <(web_payloads "$order" 300 9) &
    pids+=($!)
    web_publish orders/created region=Oslo TAGS=open < <(web_payloads "$order" 300 9) &
    pids+=($!)
    web_publish freezer/cellar < <(web_payloads '{"temperature":-%d.%d}' 5 10) &
    pids+=($!) # it stays in alarm
    web_publish camera/porch < <(web_payloads "$detections" 10 10) &
    pids+=($!)
    web_publish stat/lamp/POWER < <(web_states ON OFF) &
    pids+=($!)
    web_publish zigbee2mqtt/door < <(web_states '{"contact":true}' '{"contact":false}') &
    pids+=($!)
    web_oddities 2> /dev/null &
    pids+=($!)
    protobuf_device &
    pids+=($!)
    sparkplug_device &
    pids+=($!)
    cat <<TEXT

Open this address in your browser:

    http://localhost:$((port + 2))/#topic=home/%2B/climate&filter=.temperature%3E22

The tab Alarms lists a freezer that is too warm.
The topic # shows all messages. You can also try these topics and filters:

    Protobuf             fleet/+/up      .battery<20&.mode=DRIVING
    Sparkplug B          spBv1.0/#       .metrics.Temp>80
    a list of objects    camera/porch    sql:ANY(.objects[*].label = 'person' AND .objects[*].score > 0.6)

If your browser is on another computer, run this there first:

    ssh -N -L $((port + 1)):localhost:$((port + 1)) -L $((port + 2)):localhost:$((port + 2)) $(id -un)@$(uname -n)

The page offers commands to copy. They need mosquitto_sub, which is in $bin.
The broker and its clients run until you press Ctrl-C.
TEXT
    trap 'exit 0' INT
    cat <&"$broker_output" > /dev/null &
    wait $!
}
