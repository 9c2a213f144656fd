// SPDX-License-Identifier: BSD-3-Clause
//
// Prints the messages that have the User Property room=A, and a JSON value above 25.
// It also publishes one such message. Remove that in a worker, or each connection adds a job.
//
//   npm install mqtt@5.16.0 && node subscriber.js
//
// For a persistent session, add these options:
//   clientId: 'mqttjs-example', clean: false, properties: {sessionExpiryInterval: 4294967295}

const mqtt = require('mqtt');
const client = mqtt.connect('mqtt://127.0.0.1:1883', {
    protocolVersion: 5,
    resubscribe: false, // or MQTT.js skips subscribe() after a reconnect
    reconnectOnConnackError: true,
});

/** @param {Error | null} error */
function onSubscribed(error) {
    if (error && client.connected) {
        console.error('The subscription failed:', error.message);
        process.exit(1);
    }
    client.publish('sensor/9/temperature', '{"value":30}', {qos: 1, properties: {userProperties: {room: 'A'}}});
}

client.on('message', (topic, payload) => console.log(topic, payload.toString()));
client.on('error', (error) => console.error(error.message));
client.on('connect', () => client.subscribe('sensor/+/temperature?room=A&.value>25', {qos: 1}, onSubscribed));
