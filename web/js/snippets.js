/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A tested subscription as commands, programs and configuration to copy. They never contain the password.
 */
'use strict';

/** @typedef {{host: string, port: number, tls: boolean, user: string, subscription: string}} Target */

const quoted = JSON.stringify;

/** @param {string} text */
const inShell = text => `'${text.replaceAll("'", "'\\''")}'`;

/** @param {string} separator @param {(string | false)[]} parts */
const joinPresent = (separator, parts) => parts.filter(Boolean).join(separator);

/** @param {Target} target */
const shellSnippet = ({host, port, tls, user, subscription}) =>
    joinPresent(' ', [
        `mosquitto_sub -V 5 -v -h ${host}`,
        port != 1883 && `-p ${port}`,
        tls && '--tls-use-os-certs',
        user && `-u ${inShell(user)} -P "\${MQTT_PASSWORD:?}"`,
        `-t ${inShell(subscription)}`,
    ]);

/** @param {Target} target */
const nodeSnippet = ({host, port, tls, user, subscription}) =>
    joinPresent('\n', [
        "const client = require('mqtt').connect({",
        `    protocol: '${tls ? 'mqtts' : 'mqtt'}', host: '${host}', port: ${port}, protocolVersion: 5,`,
        user && `    username: ${quoted(user)}, password: process.env.MQTT_PASSWORD,`,
        '});',
        "client.on('message', (topic, payload) => console.log(topic, payload.toString()));",
        `client.subscribe(${quoted(subscription)});`,
    ]);

/** @param {Target} target */
const pythonSnippet = ({host, port, tls, user, subscription}) =>
    joinPresent('\n', [
        user && 'import os',
        'import paho.mqtt.client as mqtt',
        'client = mqtt.Client(protocol=mqtt.MQTTv5)',
        tls && 'client.tls_set()',
        user && `client.username_pw_set(${quoted(user)}, os.environ['MQTT_PASSWORD'])`,
        `client.on_connect = lambda *_: client.subscribe(${quoted(subscription)})`,
        "client.on_message = lambda client, data, message: print(message.topic, message.payload.decode(errors='replace'))",
        `client.connect('${host}', ${port})`,
        'client.loop_forever()',
    ]);

/** An entry for "subscriptions" in the config_file. @param {Subscription} subscription @param {string} user */
function entrySnippet({topic, expression}, user) {
    const name = `${user} ${topic}`.replace(/[^\w-]+/g, ' ').slice(0, 64).trim() || 'default';
    const who = `$username = '${user.replaceAll("'", "''")}'`;
    return `{"name": ${quoted(name)}, "for": ${quoted(who)}, "topic": ${quoted(topic)}, "filter": ${quoted(expression)}}`;
}

/** @param {Subscription} subscription */
function showSnippets(subscription) {
    const {topic, isPlain, text} = subscription;
    const {hostname, protocol} = new URL(input('address').value);
    const isSecure = protocol == 'wss:';
    const {port = 1883, tls = false} = findListener('mqtt', isSecure) ?? (isSecure ? {port: 8883, tls: true} : {});
    const user = input('snippet-user').value;
    const target = {host: hostname.replace(/[[\]]/g, ''), port, tls, user, subscription: isPlain && !topic.includes('?') ? topic : text};
    const rows = [
        snippetRow('Subscription', target.subscription),
        snippetRow('mosquitto_sub', shellSnippet(target)),
        snippetRow('MQTT.js', nodeSnippet(target)),
        snippetRow('Python', pythonSnippet(target)),
    ];
    $('entry-help').hidden = isPlain || topic != withoutGroup(topic);
    if (!$('entry-help').hidden) rows.push(snippetRow('Default filter', entrySnippet(subscription, user || 'homeassistant')));
    show($('uses'), ...rows);
}

/** @param {string} name @param {string} text */
function snippetRow(name, text) {
    const button = make('button', {type: 'button', 'aria-label': `Copy the text for ${name}`}, 'Copy');
    return make('div', make('dt', name), make('dd', make('pre', new Text(text))), button);
}

/* navigator.clipboard is missing on pages that come over plain HTTP. */
$('uses').onclick = ({target}) => {
    if (!(target instanceof HTMLButtonElement && target.previousSibling?.firstChild)) return;
    getSelection()?.selectAllChildren(target.previousSibling.firstChild);
    if (document.execCommand('copy')) target.textContent = 'Copied';
};
