// SPDX-License-Identifier: BSD-3-Clause
//
// Runs dashboard.js as several tabs, for plant.py. Each line of its input is a command, [name, tab, arguments…], and
// gets one line as its answer.
//
//   node tabs.js DASHBOARD_JS PORT ORIGIN
'use strict';

const {once} = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const readline = require('node:readline');
const mqtt = require('mqtt');

if (process.argv.length !== 5) {
    process.stderr.write('Usage: node tabs.js DASHBOARD_JS PORT ORIGIN\n');
    process.exit(2);
}
const [file, brokerPort, origin] = process.argv.slice(2);
const load = new Function('mqtt', `${fs.readFileSync(file, 'utf8')}\nreturn openDashboard;`);

/** A tab's network, which can delay one direction for as long as the test wants. */
class Network {
    sockets = new Map(); // to the direction of what is read from each
    held = '';
    server = net.createServer((tab) => {
        const broker = net.connect(brokerPort, '127.0.0.1');
        this.forward(tab, broker, 'up');
        this.forward(broker, tab, 'down');
        this.hold(this.held);
    });

    forward(from, to, direction) {
        this.sockets.set(from, direction);
        from.setNoDelay(true);
        from.on('data', (data) => to.write(data));
        from.on('error', () => {}); // 'close' follows
        from.on('close', () => {
            this.sockets.delete(from);
            to.destroy();
        });
    }

    hold(held) {
        this.held = held;
        for (const [socket, direction] of this.sockets) {
            if (direction === held) socket.pause();
            else socket.resume();
        }
    }

    cut() {
        for (const socket of this.sockets.keys()) socket.destroy();
        this.hold('up');
    }
}

class Tab {
    network = new Network();
    widgets = new Set();
    packets = {publish: 0, subscribe: 0, all: 0}; // received and sent

    async open(options) {
        await once(this.network.server.listen(0, '127.0.0.1'), 'listening');
        const count = ({cmd}) => {
            this.packets.all++;
            if (cmd in this.packets) this.packets[cmd]++;
        };
        const connect = (url, chosen) => {
            this.reconnectPeriod = chosen.reconnectPeriod;
            this.client = mqtt.connect(url, {...chosen, reconnectPeriod: 20, wsOptions: {origin}});
            return this.client.on('packetsend', count).on('packetreceive', count);
        };
        const url = `ws://127.0.0.1:${this.network.server.address().port}`;
        this.dashboard = load({connect})({url, onChange: () => this.onChange?.(), ...options});
    }

    select(widget, where) {
        if (where) this.widgets.add(widget);
        else this.widgets.delete(widget);
        this.dashboard.select(widget, where ?? undefined);
    }

    hold(direction) {
        this.network.hold(direction);
    }

    cut() {
        this.network.cut();
    }

    /** Stops reading when the tab subscribes, so that the broker's socket backs up. */
    async select_and_stall(widget, where) {
        this.select(widget, where);
        await this.await_status('Loading');
        this.network.hold('down');
    }

    /** Publishes behind the tab's requests, if it is connected, and returns whether it is. */
    publish_mark() {
        // An empty payload would go out as an empty WebSocket frame, which Mosquitto takes for a protocol error.
        if (this.client.connected) this.client.publish('mark', 'x');
        return this.client.connected;
    }

    async await_status(text) {
        while (!this.dashboard.status().includes(text)) await new Promise((resolve) => (this.onChange = resolve));
    }

    /** Asks the broker something, and tells whether the question and its answer were the only packets. */
    async isQuiet() {
        if (!this.client.connected) await new Promise((resolve) => this.client.once('connect', resolve));
        const before = this.packets.all;
        try {
            await this.client.unsubscribeAsync('nothing');
        } catch {
            return false; // the connection was already broken
        }
        return this.packets.all === before + 2;
    }

    /** What the tab shows once the broker has nothing more for it. */
    async look() {
        this.network.hold('');
        for (let quiet = 0; quiet < 2;) quiet = (await this.isQuiet()) ? quiet + 1 : 0;
        const tables = [...this.widgets].map((widget) => [widget, Object.fromEntries(this.dashboard.rows(widget))]);
        return {
            status: this.dashboard.status(),
            tables: Object.fromEntries(tables),
            offline: [...new Set(tables.flatMap(([, rows]) => Object.keys(rows)))].filter(this.dashboard.availability),
            hints: this.dashboard.hints(),
            messages: this.packets.publish,
            subscribes: this.packets.subscribe,
            delay_ms: this.reconnectPeriod,
        };
    }

    async close() {
        await this.client.endAsync(true);
        this.network.cut();
        this.network.server.close();
    }
}

async function main() {
    const tabs = [];
    for await (const line of readline.createInterface({input: process.stdin})) {
        const [command, number, ...values] = JSON.parse(line);
        tabs[number] ??= new Tab();
        process.stdout.write(JSON.stringify((await tabs[number][command](...values)) ?? null) + '\n');
    }
    process.exit();
}

main();
