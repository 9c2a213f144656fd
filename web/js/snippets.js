/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A tested subscription as commands, programs and configuration to copy. They never contain the password.
 */
'use strict';

/** @typedef {{host: string, port: number, tls: boolean, user: string, subscription: string}} Target */

/* No command contains a HIDDEN character: a terminal would act on it while the command is pasted. */

/** A string of JSON, JavaScript and Python. @param {string} text */
const quoted = text => JSON.stringify(text).replace(HIDDEN, spelledOut);

/** One word of a POSIX shell. @param {string} text */
function inShell(text) {
    if (/^[\w.:-]+$/.test(text)) return text;
    const printed = (/** @type {string} */ c) => `'"$(printf '${Array.from(bytesOf(c), byte => '\\' + byte.toString(8)).join('')}')"'`;
    return `'${text.replaceAll("'", "'\\''").replace(HIDDEN, printed)}'`;
}

/** @param {string} separator @param {(string | false)[]} parts */
const joinPresent = (separator, parts) => parts.filter(Boolean).join(separator);

/** @param {Target} target */
const shellSnippet = ({host, port, tls, user, subscription}) =>
    joinPresent(' ', [
        `mosquitto_sub -V 5 -v -h ${inShell(host)}`,
        port != 1883 && `-p ${port}`,
        tls && '--tls-use-os-certs',
        user && `-u ${inShell(user)} -P "\${MQTT_PASSWORD:?}"`,
        `-t ${inShell(subscription)}`,
    ]);

/** @param {Target} target */
const nodeSnippet = ({host, port, tls, user, subscription}) =>
    joinPresent('\n', [
        host === 'localhost' && "require('net').setDefaultAutoSelectFamily?.(true); // or Node.js 18 tries only ::1",
        "const client = require('mqtt').connect({",
        `    protocol: '${tls ? 'mqtts' : 'mqtt'}', host: ${quoted(host)}, port: ${port}, protocolVersion: 5,`,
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
        `client.connect(${quoted(host)}, ${port})`,
        'client.loop_forever()',
    ]);

/** An entry for "subscriptions" in the config_file. @param {Subscription} subscription @param {string} user */
function entrySnippet({topic, expression}, user) {
    const name = `${user} ${topic}`.replace(/[^\w-]+/g, ' ').slice(0, 64).trim() || 'default';
    const who = `$username = ${inSql(user)}`;
    return `{"name": ${quoted(name)}, "for": ${quoted(who)}, "topic": ${quoted(topic)}, "filter": ${quoted(expression)}}`;
}

/* Nodes with one share name would take turns, or replace each other's subscription. So each subscription gets a new name. */
let share = {text: '', name: ''};

/** Node-RED compares topics with its subscription, so the filter must be in the share name. @param {Subscription} subscription */
function nodeRedSnippet(subscription) {
    const {topic, isPlain, text} = subscription;
    if (share.text != text) share = {text, name: 'node-' + randomName().slice(-6)};
    return isPlain ? topic : withFilterInFront(subscription, share.name);
}

/** @param {Subscription} subscription */
const nodeRedHelp = ({expression}) => [
    'For the Topic of an "mqtt in" node, with the protocol MQTT V5. Give each node its own name after $share/. ',
    'A shared subscription gets no retained messages. ',
    /(^|&)\s*get:/i.test(expression) ? make('span.no', 'Give this node its own broker node: get: also affects the other nodes on these topics. ') : '',
    manualLink('clients.md#node-red'),
];

/** Whether a topic filter covers a subscription by which Home Assistant finds its devices. @param {string} topic */
function coversDiscovery(topic) {
    const component = topic.split('/')[1] ?? 'sensor';
    return ['+', '+/+'].some(device => covers(topic, `homeassistant/${component.replace('#', 'sensor')}/${device}/config`));
}

const DISCOVERY = "This topic filter also covers Home Assistant's discovery, so it would lose its devices. Choose a narrower one, such as zigbee2mqtt/+. ";

/** @param {Subscription} subscription */
const entryHelp = ({topic}) => [
    coversDiscovery(topic) ? make('b.bad', DISCOVERY) : '',
    'For Home Assistant and other programs that cannot write a filter. Add it to "subscriptions" in the config_file. ',
    manualLink('subscriptions.md'),
];

/** @param {Subscription} subscription */
function showSnippets(subscription) {
    const {topic, isPlain, text} = subscription;
    const {hostname, protocol} = new URL(input('address').value);
    const isSecure = protocol == 'wss:';
    const {port = 1883, tls = false} = findListener('mqtt', isSecure) ?? (isSecure ? {port: 8883, tls: true} : {});
    const user = input('snippet-user').value;
    const host = hostname.replace(/[[\]]/g, '');
    const target = {host, port: Number(port), tls, user, subscription: isPlain && !topic.includes('?') ? topic : text};
    show($('result'), snippetRow('Subscription', target.subscription));
    const rows = [];
    /* Node-RED would not recognize a topic that has escapes. */
    if (!/\?|%(23|2b|3f|25)/i.test(topic))
        rows.push(snippetRow('Node-RED', nodeRedSnippet(subscription), isPlain ? [] : nodeRedHelp(subscription)));
    if (!isPlain && topic == withoutGroup(topic))
        rows.push(snippetRow('Default filter', entrySnippet(subscription, input('entry-user').value), entryHelp(subscription)));
    rows.push(
        snippetRow('mosquitto_sub', shellSnippet(target)),
        snippetRow('Python', pythonSnippet(target)),
        snippetRow('MQTT.js', nodeSnippet(target)),
    );
    show($('uses'), ...rows);
}

/** @param {string} page */
const manualLink = page => make('a', {href: 'manual.html#' + page, target: 'manual'}, 'Manual');

let copied = '';

/** @param {string} name @param {string} text @param {Child[]} [help] */
function snippetRow(name, text, help = []) {
    const button = make('button', {type: 'button'}, text == copied ? 'Copied' : 'Copy', make('span.only-heard', ` ${name}`));
    const value = make('dd', make('pre', new Text(text)), button, make('p.label', ...help));
    return make('div', {'data-name': name}, make('dt', name), value);
}

/* navigator.clipboard is missing on pages that come over plain HTTP. */
$('result').onclick = $('uses').onclick = ({target}) => {
    if (!(target instanceof HTMLButtonElement && target.previousSibling)) return;
    getSelection()?.selectAllChildren(target.previousSibling);
    if (document.execCommand('copy')) copied = target.previousSibling.textContent ?? '';
    refresh();
};
