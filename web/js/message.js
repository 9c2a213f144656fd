/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Messages and their fields, for display. Only the plugin decides what a filter delivers.
 */
'use strict';

/**
 * @typedef {object} Message
 * @property {string} topic
 * @property {[string, string][]} properties
 * @property {{$qos?: number, $retain?: boolean, $content_type?: string, $response_topic?: string}} attributes
 * @property {string} [payload] if it is text
 * @property {string} [payloadHex] if it is not. Without both, it was too long to keep
 * @property {string} [decoded] the JSON that filters read in a binary payload
 * @property {string} [undecodable] why there is none
 * @property {number} [number] in the order of arrival
 * @property {number} bytes of the payload
 * @property {number} time of its arrival here, in milliseconds
 * @property {boolean} [isStored] the broker had retained it before the subscription
 */
/** @typedef {{path: string, label: string, value: string, isNull?: boolean}} Field `path` is for key-value filters */

const MAX_FIELDS = 1000;
const MAX_DEPTH = 32;
const MAX_PARSED_LENGTH = 100000;
const JSON_TOKEN = /("[^"\\]*(?:\\.[^"\\]*)*"|[^\s"{}[\],:]+)(\s*:)?|[{}[\],]/g;
const HEX = Array.from({length: 256}, (_, byte) => byte.toString(16).padStart(2, '0'));

/** @param {Publish} publish @param {boolean} isStored */
function messageOf({topic, qos, retain, properties: {user, contentType, responseTopic}, payload}, isStored) {
    const attributes = {$qos: qos, $retain: retain, $content_type: contentType, $response_topic: responseTopic};
    /** @type {Message} */
    const message = {topic, properties: user, attributes, bytes: payload.length, time: Date.now(), isStored};
    if (payload.length > MAX_REQUEST_BYTES / 2) return message;
    try {
        message.payload = decoder.decode(payload);
    } catch {
        message.payloadHex = Array.from(payload, byte => HEX[byte]).join('');
    }
    return message;
}

/** A message as the control API takes it. @param {Message} message */
function described({topic, properties, attributes, payload, payloadHex, decoded, undecodable}) {
    return {topic, properties, attributes, payload, payloadHex, decoded, undecodable};
}

/** @param {Message} message */
const isWhole = ({payload, payloadHex}) => (payload ?? payloadHex) !== undefined;

/** About the bytes that a message takes here, with room to decode it. @param {Message} message */
const weightOf = ({topic, properties, attributes: {$content_type = '', $response_topic = ''}, payload = '', payloadHex = ''}) =>
    [topic, payload, $content_type, $response_topic, ...properties.flat()].reduce((sum, text) => sum + 32 + text.length, 3 * payloadHex.length);

/** @param {string} text */
function isJsonDocument(text) {
    try {
        return text.length <= MAX_PARSED_LENGTH && JSON.parse(text.trim()) instanceof Object;
    } catch {
        return false;
    }
}

/** Indent JSON, and change nothing else: 25.0 stays 25.0. @param {string} text */
function readable(text) {
    if (!isJsonDocument(text)) return text;
    let depth = 0;
    let result = '';
    let last = '';
    for (const [token, word, colon] of text.matchAll(JSON_TOKEN)) {
        const isOpening = last == '{' || last == '[';
        const isClosing = token == '}' || token == ']';
        if (isClosing) depth--;
        if (isOpening != isClosing || last == ',') result += '\n' + '  '.repeat(Math.min(depth, MAX_DEPTH));
        result += colon ? word + ': ' : token;
        if (token == '{' || token == '[') depth++;
        last = token;
    }
    return result;
}

/** @typedef {string | {[name: string]: Tree}} Tree JSON whose values are still as they were written */

/** @param {string} text @param {RegExp} special */
const escapeKv = (text, special) => text.replace(special, c => '%' + HEX[c.charCodeAt(0)].toUpperCase());

/** @param {string} name */
const escapeName = name => escapeKv(name, /[\0- .[\]"&=<>%!,:|]|^[${]/g);

/** @param {string} token @returns {string} */
const unquoted = token => (token[0] == '"' ? JSON.parse(token) : token);

/** The steps to the elements of a list: by name if all have their own, as in SenML. @param {Tree[]} list */
function stepsInto(list) {
    for (const key of ['n', 'name', 'id']) {
        const tokens = list.map(element => (typeof element == 'string' ? undefined : element[key]));
        const names = new Set(tokens.flatMap(token => (typeof token == 'string' && /^"[^"]/.test(token) ? unquoted(token) : [])));
        if (names.size == list.length) return [...names].map(name => `[${key}:${escapeName(name).replaceAll('%2E', '.')}]`);
    }
    return list.map((_, i) => `[${i}]`);
}

/** @param {Field[]} fields @param {Tree} tree @param {string} path @param {number} depth */
function addFields(fields, tree, path, depth) {
    if (fields.length >= MAX_FIELDS || depth > MAX_DEPTH) return;
    if (/\[(\w+):[^\]]*]\.\1$/.test(path)) return; /* [n:temp].n says nothing new */
    if (typeof tree == 'string') {
        fields.push({path, label: decodeURIComponent(path).replace(/^\./, ''), value: unquoted(tree), isNull: tree == 'null'});
        return;
    }
    const steps = Array.isArray(tree) ? stepsInto(tree) : Object.keys(tree).map(name => '.' + escapeName(name));
    Object.values(tree).forEach((value, i) => addFields(fields, value, path + steps[i], depth + 1));
}

/** The fields of the payload, or the payload itself, and then the User Properties. @param {Message} message */
function fieldsOf({properties, payload = '', undecodable, decoded = undecodable ? '' : payload}) {
    /** @type {Field[]} */
    const fields = [];
    if (isJsonDocument(decoded)) {
        const quoted = decoded.trim().replace(JSON_TOKEN, (token, word, colon) => (word && !colon ? JSON.stringify(word) : token));
        addFields(fields, JSON.parse(quoted), '', 0);
    }
    if (fields.length == 0 && decoded != '') fields.push({path: '$payload', label: '', value: decoded});
    return fields.concat(properties.slice(0, MAX_FIELDS).map(([name, value]) => ({path: escapeName(name), label: name, value})));
}

/** Without the quotes, escapes and list indexes in which spellings of a path differ. @param {string} text */
const looseSpelling = text => text.replace(/%[0-7][\da-f]/gi, decodeURIComponent).replace(/["']|\$payload(?=[.[])|(?<=\[)(\d+|\*)(?=])/g, '');

/** The fields of a message; those that a filter names come first. @param {Message} message @param {string} filter */
function fieldsFor(message, filter) {
    const text = looseSpelling(filter);
    const fields = fieldsOf(message).map(field => {
        const around = text.split(looseSpelling(field.path));
        return {...field, isRead: around.slice(1).some((after, i) => !/[\w.\]]$/.test(around[i]) && !/^[\w.[]/.test(after))};
    });
    return fields.sort((a, b) => Number(b.isRead) - Number(a.isRead));
}

/** NaN if the field is not a number. @param {Field} field */
const numberIn = ({value}) => (/^\s*-?\d+(\.\d+)?(e[+-]?\d\d?)?\s*$/i.test(value) && value.length < 40 ? Number(value) : NaN);

/** A filter that a field satisfies; '' if there is no short one. @param {Field} field */
function filterFor(field) {
    const {path, value, isNull} = field;
    if (isNull || value == '' || value.length > 60 || value.includes('\0')) return '';
    if (/%00|^$|\.($|[.[])/.test(path)) return ''; /* a name with NUL, or an empty one */
    return isNaN(numberIn(field)) ? `${path}=${escapeKv(value, /[\0- &=<>%]/g)}` : `${path}>=${value.trim()}`;
}

/** A message in one line. @param {Message} message @param {string} filter @returns {Child[]} */
function summaryOf(message, filter) {
    const parts = fieldsFor(message, filter).slice(0, 12).map(({label, value, isRead}) => {
        const text = ((label && label + ': ') + value).slice(0, 200).replace(/\s+/g, ' ');
        return isRead ? make('b', text) : text;
    });
    if (message.undecodable) parts.push(`not decoded: ${message.undecodable}`);
    else if (!message.payload && !message.decoded) parts.push(counted(message.bytes, 'byte'));
    return parts.flatMap((part, i) => (i ? [', ', part] : [part]));
}
