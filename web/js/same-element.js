/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Two conditions on "any element" of a list can be true for different elements. ANY requires the same element.
 */
'use strict';

/* ---- from key-value to SQL, because only SQL has ANY ---- */

/** A key-value constant that is compared with a JSON value. @param {string} text without escapes */
const jsonConstantInSql = (text) =>
    /^(true|false|-?(0|[1-9]\d{0,14})(\.\d+)?([eE][+-]?\d\d?)?)$/.test(text) ? text.toUpperCase() : inSql(text);

/** The values that a field has in the topics' last messages. @param {string} key of a key-value clause */
function seenValuesOf(key) {
    const trace = traceOf(key);
    return [...seen.latest.values()]
        .filter((message) => textIn(message).includes(trace))
        .flatMap((message) => fieldsOf(message).concat(searchField(message, key) ?? []))
        .filter((field) => [field, inAnyElement(field) ?? field].some((f) => isNameOf(key, f)));
}

/**
 * Whether a field has this very string, or has only strings. Words such as "unavailable" say nothing about its type.
 * @param {string} key of a key-value clause
 * @param {string} text
 */
function isSeenAsString(key, text) {
    const known = seenValuesOf(key).filter((field) => !isUnknown(field));
    const strings = known.filter(({json}) => String(json).startsWith('"'));
    return strings.some(({value}) => value == text) || (strings.length > 0 && strings.length == known.length);
}

/**
 * The constant that a JSON field is compared with. `.hour=08` holds for the number 8 and for the string "08", but SQL
 * needs one type. It is a number, unless the messages show that it is a string.
 * @param {string} key of a key-value clause
 * @param {string} text without escapes
 */
function comparedInSql(key, text) {
    const isNumber = /^[-+]?(\d{1,15}(\.\d*)?|\.\d+)(e[-+]?\d+)?$/i.test(text) && isFinite(Number(text));
    const constant = jsonConstantInSql(text);
    return isNumber && constant.startsWith("'") && !isSeenAsString(key, text) ? text.replace(/^\+/, '') : constant;
}

/** @param {string} key of a key-value clause */
const isPathKey = (key) => /^(\$payload|\$)?[.[]/.test(key);

/**
 * Whether a key-value clause compares JSON values rather than texts.
 * @param {string} key
 * @param {string} value
 */
const comparesValue = (key, value) => isPathKey(key) || (key == '$payload' && !isNaN(numberIn({value})));

/** Whether a topic's payload is this text in quotes, which only key-value ignores. @param {string} text */
const isSeenInQuotes = (text) =>
    [...seen.latest.values()].some((message) => trimmed(textIn(message)) == JSON.stringify(text));

/** The User Properties that are repeated in the last message of some topic. */
const seenRepeatedNames = () => new Set([...seen.latest.values()].flatMap((message) => [...repeatedNames(message)]));

/**
 * Let SQL read all values of a User Property if another message repeats it, or if the filter reads them all already.
 * @param {Field} field
 * @param {Parts} parts
 * @returns {Field}
 */
function withAllValues(field, {conditions, dialect}) {
    if (!field.isProperty) return field;
    const isInFilter = dialect == 'sql' && conditions.some((text) => looseSpelling(text).includes(field.name + '[*]'));
    return isInFilter || seenRepeatedNames().has(field.name) ? {...field, sql: inSql(field.name, '"') + '[*]'} : field;
}

/** @param {string} key of a key-value clause */
function keyInSql(key) {
    if (!isPathKey(key)) return key.startsWith('$') ? key : propertyInSql(unescapeKv(key), seenRepeatedNames());
    return key.replace(/\.([^.[]+)|\[([^:\]]+):([^\]]*)]/g, (_, member, by, value) => {
        if (member) return '.' + memberInSql(unescapeKv(member));
        return `[${memberInSql(unescapeKv(by))}:${jsonConstantInSql(unescapeKv(value))}]`;
    });
}

/** A key-value clause in SQL; '' if SQL cannot have its characters. @param {string} clause */
function clauseInSql(clause) {
    const {name = '', relation = '', value = ''} = comparisonIn(clause, '') ?? {};
    const text = unescapeKv(value);
    let constant = comparesValue(name, text) ? comparedInSql(name, text) : inSql(text);
    if (name == '$payload' && isSeenInQuotes(text)) constant = inSql(JSON.stringify(text));
    if (isThreshold(relation) || /^\$(qos|payload_bytes|retain)$/.test(name)) constant = text;
    const comparison = `${keyInSql(name)} ${relation.replace('!=', '<>')} ${constant}`;
    return relation && fitsInSql(comparison) ? comparison : '';
}

/** `.v!=5` holds for a word, but `.v <> 5` of SQL does not. @param {string} clause */
function isNarrowerInSql(clause) {
    const {name = '', relation, value = ''} = comparisonIn(clause, '') ?? {};
    return relation == '!=' && comparesValue(name, value) && !comparedInSql(name, unescapeKv(value)).startsWith("'");
}

/** What changes for the user if a filter becomes SQL; '' if nothing does. @param {Parts} parts */
function warningForSql(parts) {
    const narrower = parts.dialect ? [] : parts.conditions.filter(isNarrowerInSql);
    if (narrower.length == 0) return '';
    const clauses = narrower.map((clause) => `"${inWords(clause, parts)}"`).join(' and ');
    return ` (${clauses} then ${narrower.length == 1 ? 'holds' : 'hold'} back words)`;
}

/* ---- the conditions on one list ---- */

/** A path up to its last [*]; '' if it has none. @param {string} path */
const listIn = (path) => /^.*\[\*]/s.exec(looseSpelling(path))?.[0] ?? '';

/**
 * The conditions that are about any element of a field's list: comparisons, and ANY.
 * @param {Parts} parts
 * @param {Field} field
 */
function conditionsOnList({conditions, dialect}, field) {
    const list = listIn(field.path);
    const isOnList = (/** @type {string} */ text) => listIn(comparisonIn(text, dialect)?.name ?? '') == list;
    return conditions.filter((condition) => list && (insideAny(condition) ?? [condition]).some(isOnList));
}

/** Whether two conditions on one field exclude each other. @param {string[]} conditions of SQL */
function hasClash(conditions) {
    return conditions.some((condition) => {
        const path = comparisonIn(condition, 'sql')?.name ?? '';
        const same = comparisonsOf({options: [], conditions, dialect: 'sql'}, {path});
        return same.some((a) => same.some((b) => a != b && !goesWith({field: a, relation: a.relation}, b)));
    });
}

/**
 * A filter in which one element must meet all conditions on the list. '' if they clash, or SQL cannot say them.
 * @param {Parts} parts
 * @param {Condition} added
 */
function withSameElement(parts, added) {
    const conditions = parts.dialect ? parts.conditions : parts.conditions.map(clauseInSql);
    const onList = conditionsOnList({...parts, conditions, dialect: 'sql'}, added.field);
    const inside = onList.flatMap((condition) => insideAny(condition) ?? condition);
    if (conditions.includes('') || onList.length < 2 || hasClash(inside)) return '';
    const others = conditions.filter((condition) => !onList.includes(condition));
    return filterOf({...parts, conditions: [...others, `ANY(${inside.join(' AND ')})`], dialect: 'sql'});
}

/**
 * If an answer adds a further condition on a list, offer it for the same element too.
 * @param {Question} question
 * @param {Parts} before
 * @param {Condition} added
 * @returns {Question}
 */
function withElementChoice({why, answers}, before, added) {
    const nOnList = (/** @type {Parts} */ parts) => conditionsOnList(parts, added.field).length;
    const offered = answers.flatMap((answer) => {
        const parts = partsOf(answer.filter);
        const filter = nOnList(parts) > nOnList(before) ? withSameElement(parts, added) : '';
        if (!filter) return answer;
        const start = answer.name == 'add' ? 'In' : `${answer.label}, in`;
        return [
            {...answer, label: `${start} the same element${warningForSql(parts)}`, filter, isSameElement: true},
            {...answer, label: `${start} any elements`},
        ];
    });
    if (offered.length == answers.length) return {why, answers};
    return {why: `${why} Must the same element of the list meet the conditions?`.trim(), answers: offered};
}
