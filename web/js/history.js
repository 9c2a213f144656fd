/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What a topic's recent messages say about a field, where one message would mislead.
 */
'use strict';

const HISTORY_MESSAGES = 60;
const HISTORY_BYTES = 200000;
const MAX_OTHER_TOPICS = 10; /* that are asked for the type of a field */

/** A message, and the last ones of its topic, the newest first. @param {Message} message */
function historyOf(message) {
    const history = new Set([message]);
    let room = HISTORY_BYTES;
    for (let other = seen.latest.get(message.topic); other && history.size < HISTORY_MESSAGES && room > 0; other = other.previous?.deref()) {
        history.add(other);
        room -= other.bytes;
    }
    return [...history];
}

/** The last message of each topic that has a field. Most payloads need not be parsed for that. @param {Field} field */
const messagesWith = ({name, path, isProperty}) =>
    [...seen.latest.values()].filter(message => (isProperty || /\W|^\d+$/.test(name) || textIn(message).includes(name)) && valuesOf(message).has(path));

/** The first of these messages in which a field has a value of its usual type. @param {Message[]} messages @param {Field} field */
function usualAmong(messages, {path}) {
    const known = messages.map(message => ({message, value: valuesOf(message).get(path) ?? ''})).filter(sample => !isUnknown(sample));
    const numbers = known.filter(sample => !isNaN(numberIn(sample)));
    return (2 * numbers.length > known.length ? numbers : known).at(0);
}

/** Whether a field is a number, now or usually. @param {Field} field @param {Message} message */
const isNumeric = (field, message) => !isNaN(numberIn(field)) || !isNaN(numberIn(usualAmong(historyOf(message), field) ?? field));

/** For a new device: a number, true or false that other devices have in this field. Their strings are ignored. @param {Field} field */
function usualElsewhere(field) {
    const usual = field.path == '$payload' ? undefined : usualAmong(messagesWith(field).slice(-MAX_OTHER_TOPICS).flatMap(historyOf), field);
    return usual && (!isNaN(numberIn(usual)) || /^(true|false)$/.test(usual.value)) ? usual : undefined;
}

/** A field with its last usual value, in place of null or "unavailable". @param {Field} field @param {Message} message */
function withUsualValue(field, message) {
    if (!isNaN(numberIn(field))) return field;
    const usual = usualAmong(historyOf(message), field) ?? usualElsewhere(field);
    if (!usual || usual.message == message) return field;
    return fieldsOf(usual.message).find(({path}) => path == field.path) ?? field;
}

/** @typedef {{path: string, nValues: number, recurs: boolean}} Identifier one that never recurs may only number the messages */

/** The field that tells the sensors of one topic apart. @param {Message} message @returns {Identifier | undefined} */
function identifierOf(message) {
    const history = historyOf(message);
    const identifiers = fieldsOf(message).filter(field => isIdentifier(field) && hasKey(field)).map(({path}) => {
        const values = history.flatMap(other => valuesOf(other).get(path) ?? []);
        return {path, nValues: new Set(values).size, recurs: new Set(values).size < values.length};
    });
    return identifiers.filter(({nValues}) => nValues > 1).sort((a, b) => Number(b.recurs) - Number(a.recurs) || b.nValues - a.nValues).at(0);
}

/**
 * The fields among `names` that no recent message of a topic has.
 * @param {string[]} names as a filter has them @param {Message} message
 * @returns {{missing: string[], isTogether: boolean}} `isTogether`: one message has had them all
 */
function presenceOf(names, message) {
    const lacking = historyOf(message).map(other => {
        const paths = new Set([...valuesOf(other).keys()].map(looseSpelling));
        return names.filter(name => !paths.has(looseSpelling(name)));
    });
    return {missing: names.filter(name => lacking.every(some => some.includes(name))), isTogether: lacking.some(some => some.length == 0)};
}
