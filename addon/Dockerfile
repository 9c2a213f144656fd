# SPDX-License-Identifier: BSD-3-Clause
#
# The newest release of the official Mosquitto add-on, with the plugin. scripts/addon adds the compiled files to this folder.
FROM ghcr.io/home-assistant/app-mosquitto:stable
ARG BUILD_ARCH
# The base image changes. Fail here, not at the start, if it has lost something that we need.
RUN for program in nginx jq /usr/local/sbin/mosquitto; do command -v "$program" || \
    { echo "The official add-on no longer has $program. This add-on needs an update." >&2; exit 1; }; done
RUN [ -d /usr/share/zoneinfo/Europe ] || \
    { apt-get update && apt-get install -y --no-install-recommends tzdata && rm -r /var/lib/apt/lists/*; }
RUN mkdir /usr/local/lib/subscription-filter && mv /usr/local/sbin/mosquitto /usr/local/lib/subscription-filter/
COPY ${BUILD_ARCH}/ /
COPY rootfs/ /
# Copying the folder to a network share loses the permissions.
RUN chmod 755 /usr/local/sbin/mosquitto /usr/bin/mosquitto_filter /etc/cont-init.d/subscription-filter /etc/services.d/console/run
