// SPDX-License-Identifier: BSD-3-Clause
// A device with a queue, as docs/how-to/fleet.md describes it. After each wake-up, it prints the topics of the messages that it has kept.
const mqtt = require('mqtt');

const [port, options, sync, campaigns, commands] = process.argv.slice(2);
const client = mqtt.connect(`mqtt://acme:PASSWORD@127.0.0.1:${port}`, {...eval(`(${options})`), reconnectPeriod: 10});
let kept = [];
let awaited;

function awaitSync() {
    return new Promise((resolve) => {
        awaited = {value: String(Math.random()), resolve};
        client.publish(sync, awaited.value);
    });
}

client.on('message', (topic, payload) => {
    if (topic !== sync) {
        kept.push(topic);
    } else if (String(payload) === awaited?.value) {
        awaited.resolve();
    }
});

client.on('connect', async () => {
    await client.subscribeAsync(sync);
    await awaitSync();
    kept = kept.filter((topic) => topic === commands);
    await client.subscribeAsync({[sync]: {qos: 0}, [campaigns]: {qos: 0}, [commands]: {qos: 1}});
    await awaitSync();
    process.stdout.write(JSON.stringify(kept.splice(0)) + '\n');
});
