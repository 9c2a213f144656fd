// SPDX-License-Identifier: BSD-3-Clause
//
// Keeps tables of retained JSON states right, for several widgets on one subscription. page.js draws them, and
// docs/how-to/dashboards.md explains the rules.
/* global mqtt */
/* exported openDashboard */
'use strict';

/** @typedef {Record<string, string>} Where fields that never change for a device, such as {site: 'north'} */
/** @typedef {Record<string, unknown>} State */

/** Quotes a user's text. @param {string} text */
const sqlString = (text) => `'${text.replace(/'/g, "''").replace(/[%#+]/g, encodeURIComponent)}'`;

/** @param {Where} where its names are not escaped, so they must not come from users */
function conditionFor(where) {
    const tests = Object.entries(where).map(([name, text]) => `.${name} = ${sqlString(text)}`);
    return tests.join(' AND ') || 'TRUE';
}

/** @param {string} topic @param {Where[]} wheres */
function subscriptionFor(topic, wheres) {
    const condition = [...new Set(wheres.map(conditionFor))].sort().join(' OR ') || '$payload_bytes = 0';
    // IS NOT FALSE also delivers the messages that lack these fields, such as deletions. Even a tab without
    // widgets needs deletions, because an older state may still be on its way when it adds a widget.
    return `${topic.replace(/[%?]|[#+]$/g, encodeURIComponent)}?sql:(${condition}) IS NOT FALSE`;
}

/** Such a subscription would end the connection, again after each reconnect. @param {string} text */
const isUnsendable = (text) => /[\p{Cc}\p{NChar}]/u.test(text) || text.split('/').length > 200 || text.length > 10000;

/** @param {Uint8Array} payload @returns {State | null} null for a deletion, and for all but JSON objects */
function parseState(payload) {
    try {
        const value = JSON.parse(new TextDecoder().decode(payload));
        return typeof value === 'object' && !Array.isArray(value) ? value : null;
    } catch {
        return null;
    }
}

/** @param {State} state @param {Where} where */
const matches = (state, where) => Object.entries(where).every(([name, text]) => state[name] === text);

/** @param {{url: string, topic: string, onChange: () => void} & import('mqtt').IClientOptions} options */
function openDashboard({url, topic, onChange, ...options}) {
    const widgets = /** @type {Map<unknown, Where>} */ (new Map());
    const states = /** @type {Map<string, State>} */ (new Map()); // by topic
    let status = 'Connecting';
    let subscription = ''; // the last one that was tried on this connection
    let awaitsSuback = false;

    const client = mqtt.connect(url, {
        protocolVersion: 5,
        clean: true, // the retained messages replace a queue
        keepalive: 20, // notices a silent broker after 30 seconds
        resubscribe: false,
        reconnectOnConnackError: true,
        reconnectPeriod: 1000 + Math.random() * 9000, // or all tabs return at once, and stall the broker
        ...options,
    });

    /** @param {string} text */
    function setStatus(text) {
        status = text;
        onChange();
    }

    /** Each SUBSCRIBE replaces the last one. Clicks that come before its SUBACK share the next one. */
    async function subscribe() {
        const wanted = subscriptionFor(topic, [...widgets.values()]);
        if (awaitsSuback || !client.connected || wanted === subscription) return;
        subscription = wanted;
        states.clear(); // the broker sends all states again, but not the deletions that we have missed
        if (isUnsendable(wanted)) return setStatus('A text is too long, or has a control character');
        awaitsSuback = true;
        setStatus('Loading');
        try {
            await client.subscribeAsync(wanted, {qos: 0, rap: true}); // QoS 0 keeps the order, and rap the retain flag
            setStatus('Live');
        } catch {
            if (client.connected) setStatus('The broker refused the filter. Its log has the reason');
        }
        awaitsSuback = false;
        subscribe();
    }

    client.on('connect', () => {
        subscription = '';
        subscribe();
    });
    client.on('error', (error) => setStatus(`Offline. ${error.message}`));
    client.on('close', () => status.startsWith('Offline') || setStatus('Offline'));
    client.on('message', (name, payload, {retain}) => {
        if (!retain) return; // a new tab would not get this message
        const state = parseState(payload);
        if (state) states.set(name, state);
        else states.delete(name);
        onChange();
    });

    return {
        /** The rows are up to date only while this is 'Live'. */
        status: () => status,
        /** Sets a widget's filter. Without one, it removes the widget. @param {unknown} widget @param {Where} [where] */
        select(widget, where) {
            if (where) widgets.set(widget, where);
            else widgets.delete(widget);
            subscribe();
            onChange();
        },
        /** Tests the fields again, because other widgets and a bypass bring other devices. @param {unknown} widget */
        rows(widget) {
            const where = widgets.get(widget);
            return where ? [...states].filter(([, state]) => matches(state, where)) : [];
        },
    };
}
