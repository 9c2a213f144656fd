# SPDX-License-Identifier: BSD-3-Clause
#
# The official Mosquitto add-on with the plugin. scripts/addon adds the compiled files to this folder.
ARG BUILD_ARCH
FROM docker.io/homeassistant/${BUILD_ARCH}-addon-mosquitto:7.1.0
ARG BUILD_ARCH
RUN mkdir /usr/local/lib/subscription-filter && mv /usr/local/sbin/mosquitto /usr/local/lib/subscription-filter/
COPY ${BUILD_ARCH}/ /
COPY rootfs/ /
# Copying the folder to a network share loses the permissions.
RUN chmod 755 /usr/local/sbin/mosquitto /usr/bin/mosquitto_filter /etc/cont-init.d/subscription-filter /etc/services.d/console/run
