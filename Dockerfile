# SPDX-License-Identifier: BSD-3-Clause
#
# The official image of Mosquitto with the plugin, mosquitto_filter and the web console (docs/how-to/docker.md).

ARG BUILDER=docker.io/library/debian:13-slim
ARG BROKER=docker.io/library/eclipse-mosquitto:2.1-alpine

FROM $BUILDER AS build
RUN apt-get update && apt-get install -y --no-install-recommends \
    ca-certificates cmake cmark-gfm curl dpkg-dev gcc libc6-dev libcjson-dev mandoc meson musl-tools pkgconf scdoc uthash-dev
WORKDIR /src
COPY . .
# Of Mosquitto's source only the headers are used, and those of 2.1.2 fit each 2.1. MOSQUITTO_SOURCE names a folder in the build
# context to take them from instead.
ARG MOSQUITTO_SOURCE
ARG MOSQUITTO_URL
RUN [ -n "$MOSQUITTO_SOURCE" ] || scripts/mosquitto-source 2.1.2 /mosquitto
RUN MOSQUITTO_SOURCE="${MOSQUITTO_SOURCE:-/mosquitto}" scripts/portable --install /out musl && \
    install -D -t /out/usr/sbin docker/mosquitto && \
    install -D -m 644 -t /out/usr/lib/subscription-filter docker/*.conf

# The plugin alone, to be mounted into the unchanged official image.
FROM scratch AS plugin
COPY --from=build /out/usr/lib/mosquitto_subscription_filter.so /

# The wrapper takes the broker's place. Entry point, command, user and volumes are inherited.
FROM $BROKER
RUN [ -d /usr/share/zoneinfo/Europe ] || apk add --no-cache tzdata
RUN mkdir /usr/lib/subscription-filter && mv /usr/sbin/mosquitto /usr/lib/subscription-filter/
COPY --from=build /out /
