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
/** @typedef {{path: string, value: string, isNull?: boolean, isProperty?: boolean}} Field `path` is as in key-value filters */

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

/** Without the white space that the plugin ignores. trim() knows more kinds. @param {string} text */
const trimmed = text => /[^ \t-\r](.*[^ \t-\r])?/s.exec(text)?.[0] ?? '';

/**
 * The JSON object or list in a payload. Like the plugin, this accepts a byte order mark, NULs at the end, NaN and Infinity.
 * @param {string} text
 * @returns {string | undefined} undefined: there is none, or it is too long
 */
function jsonIn(text) {
    if (text.length > MAX_PARSED_LENGTH) return undefined;
    const [, json] = /^\ufeff?[ \t\n\r]*([{[].*[}\]])[ \t\n\r\0]*$/s.exec(text) ?? [];
    try {
        return json && JSON.parse(json.replace(/\b(NaN|Infinity)\b/g, '0')) && json;
    } catch {
        return undefined;
    }
}

/** Indent JSON, and change nothing else: 25.0 stays 25.0. @param {string} text */
function readable(text) {
    const json = jsonIn(text);
    if (!json) return text;
    let depth = 0;
    let result = '';
    let last = '';
    for (const [token, word, colon] of json.matchAll(JSON_TOKEN)) {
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
const escapeKv = (text, special) => text.replace(special, c => Array.from(bytesOf(c), byte => '%' + HEX[byte].toUpperCase()).join(''));

/* \p{C} and \p{Z} are control characters, other invisible ones, and spaces. */
/** @param {string} name */
const escapeName = name => escapeKv(name, /[\p{C}\p{Z}.[\]"&=<>%!,:|]|^[${]/gu);

/** @param {string} value */
const escapeValue = value => escapeKv(value, /[\p{C}\p{Z}&=<>%]/gu);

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
        fields.push({path, value: unquoted(tree), isNull: tree == 'null'});
        return;
    }
    const steps = Array.isArray(tree) ? stepsInto(tree) : Object.keys(tree).map(name => '.' + escapeName(name));
    Object.values(tree).forEach((value, i) => addFields(fields, value, path + steps[i], depth + 1));
}

/** The fields of the payload, or the payload itself, and then the User Properties. @param {Message} message */
function fieldsOf({properties, payload = '', undecodable, decoded = undecodable ? '' : payload}) {
    /** @type {Field[]} */
    const fields = [];
    const json = jsonIn(decoded);
    if (json) {
        const quoted = json.replace(JSON_TOKEN, (token, word, colon) => (word && !colon ? JSON.stringify(word) : token));
        addFields(fields, JSON.parse(quoted), '', 0);
    }
    if (fields.length == 0 && decoded != '') fields.push({path: '$payload', value: trimmed(decoded)});
    return fields.concat(properties.slice(0, MAX_FIELDS).map(([name, value]) => ({path: escapeName(name), value, isProperty: true})));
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
const numberIn = ({value}) => (value.length < 40 && /^-?\d+(\.\d+)?(e[+-]?\d\d?)?$/i.test(trimmed(value)) ? Number(value) : NaN);

/** A filter that a field satisfies; '' if there is no short one. @param {Field} field */
function filterFor(field) {
    const {path, value, isNull} = field;
    if (isNull || value == '' || value.length > 60 || value.includes('\0')) return '';
    if (/%00|^$|\.($|[.[])/.test(path)) return ''; /* a name with NUL, or an empty one */
    return isNaN(numberIn(field)) ? `${path}=${escapeValue(value)}` : `${path}>=${value.trim()}`;
}

/** What to say instead of a payload that cannot be shown; '' if it can. @param {Message} message */
function payloadRemark({payload, payloadHex, decoded, undecodable, bytes}) {
    if (undecodable) return `not decoded: ${undecodable}`;
    if (payload || decoded) return '';
    if (payloadHex) return `${counted(bytes, 'byte')}, not text: ${payloadHex.slice(0, 32).replace(/..(?!$)/g, '$& ')}${bytes > 16 ? ' …' : ''}`;
    return bytes ? `${counted(bytes, 'byte')}, too large to show` : 'empty';
}

/** A message in one line, with its fields as a filter names them. @param {Message} message @param {string} filter @returns {Child[]} */
function summaryOf(message, filter) {
    const parts = fieldsFor(message, filter).slice(0, 12).map(({path, value, isRead, isProperty}) => {
        const text = [make('span.soft', path.slice(0, 200) + '='), value.slice(0, 200).replace(/\s+/g, ' ')];
        const name = isRead ? 'b' : 'span';
        return isProperty ? make(name + '.property', {title: 'User Property'}, ...text) : make(name, ...text);
    });
    const remark = payloadRemark(message);
    if (remark) parts.unshift(make('i', remark));
    return parts.flatMap((part, i) => (i ? ['  ', part] : [part]));
}
