name: Mosquitto with filters
description: An MQTT broker that filters messages by their content. Replaces the Mosquitto add-on.
slug: mosquitto_filters
version: "@VERSION@"
stage: experimental
arch: [aarch64, amd64]

# The web console.
ingress: true
panel_title: MQTT filters
panel_icon: mdi:filter

# The base image's start scripts need these.
init: false
startup: system
auth_api: true
services: ["mqtt:provide"]
discovery: [mqtt]

watchdog: "tcp://[HOST]:1883"
# The WebSockets ports are not published: the base image may have a broker with a security hole there (DOCS.md).
ports: {1883/tcp: 1883, 1884/tcp: null, 8883/tcp: 8883, 8884/tcp: null}
# addon_config: older Supervisors do not know its new name, app_config.
map: ["addon_config:rw", share, ssl]

# All but admins, acl_file and per_topic are read by the base image.
schema:
  admins: [str]
  acl_file: str?
  per_topic: list(true|device|false)?
  logins: [{username: str, password: password, password_pre_hashed: "bool?"}]
  cafile: str?
  certfile: str
  keyfile: str
  require_certificate: bool
  customize: {active: bool, folder: str}
  debug: bool?
  log_dest: ["list(none|stderr|stdout|topic)?"]
  log_type: ["list(all|debug|error|information|none|notice|subscribe|unsubscribe|warning|websockets)?"]
options:
  admins: []
  logins: []
  certfile: fullchain.pem
  keyfile: privkey.pem
  require_certificate: false
  customize: {active: false, folder: mosquitto}
  log_dest: []
  log_type: []
