// SPDX-License-Identifier: BSD-3-Clause
//
// What mqtt.min.js defines for the scripts of examples/dashboard.
declare const mqtt: typeof import('mqtt');
