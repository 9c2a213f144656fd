// SPDX-License-Identifier: BSD-3-Clause
//
// The tabs of dashboard.py. Each has five widgets, and each widget shows one of 100 sites. This program reads the
// lines `loaded` and `offline`, and repeats each as soon as it is true of all tabs.
'use strict';

const fs = require('node:fs');
const path = require('node:path');
const readline = require('node:readline');
const {setTimeout: sleep} = require('node:timers/promises');
const mqtt = require('mqtt');

const topic = 'plant/+/state';

if (process.argv.length !== 6) {
    console.error('Usage: node tabs.js example|prefixes URL TABS ROWS_OF_A_WIDGET');
    process.exit(2);
}
const [kind, url] = process.argv.slice(2);
const [tabCount, rowCount] = process.argv.slice(4).map(Number);

/** @typedef {() => number[]} Tab returns the number of rows in each widget, or nothing while it is offline */

const source = fs.readFileSync(path.join(__dirname, '../../examples/dashboard/dashboard.js'), 'utf8');
const openDashboard = new Function('mqtt', `${source}\nreturn openDashboard;`)(mqtt);

/** @param {string[]} sites @returns {Tab} */
function openExample(sites) {
    const dashboard = openDashboard({url, topic, onChange() {}});
    for (const site of sites) dashboard.select(site, {site});
    return () => (dashboard.status() === 'Live' ? sites.map((site) => dashboard.rows(site).length) : []);
}

/** A subscription for each widget, and the default delay of MQTT.js. @param {string[]} sites @returns {Tab} */
function openWithPrefixes(sites) {
    const client = mqtt.connect(url, {protocolVersion: 5, resubscribe: false});
    const tables = new Map(sites.map((site) => [site, new Set()]));
    client.on('error', () => {}); // the broker is restarting
    client.on('close', () => tables.forEach((table) => table.clear()));
    client.on('connect', () => sites.forEach((site) => client.subscribe(`?.site=${site}/${topic}`)));
    client.on('message', (name, payload) => tables.get(JSON.parse(payload.toString()).site)?.add(name));
    return () => (client.connected ? [...tables.values()].map((table) => table.size) : []);
}

const openTab = kind === 'example' ? openExample : openWithPrefixes;
const tabs = Array.from({length: tabCount}, (_, tab) => openTab([0, 1, 2, 3, 4].map((n) => `s${(5 * tab + n) % 100}`)));

/** @param {Tab} tab */
const hasLoaded = (tab) => tab().filter((rows) => rows === rowCount).length === 5;

/** @param {Tab} tab */
const isOffline = (tab) => tab().length === 0;

async function report() {
    for await (const question of readline.createInterface({input: process.stdin})) {
        const test = question === 'loaded' ? hasLoaded : isOffline;
        for (const tab of tabs) {
            while (!test(tab)) await sleep(50);
        }
        console.log(question);
    }
    process.exit();
}

report();
