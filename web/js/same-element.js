/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Two conditions on "any element" of a list can be true for different elements. This offers ANY, which asks for one.
 */
'use strict';

/* ---- from key-value to SQL, because only SQL has ANY ---- */

/** A key-value constant that is compared with a JSON value. @param {string} text without escapes */
const jsonConstantInSql = (text) =>
    /^(true|false|-?(0|[1-9]\d{0,14})(\.\d+)?)$/.test(text) ? text.toUpperCase() : inSql(text);

/** @param {string} key of a key-value clause */
const isPathKey = (key) => /^(\$payload|\$)?[.[]/.test(key);

/** @param {string} key of a key-value clause */
function keyInSql(key) {
    if (!isPathKey(key)) return key.startsWith('$') ? key : inSql(unescapeKv(key), '"');
    return key.replace(/\.([^.[]+)|\[([^:\]]+):([^\]]*)]/g, (_, member, by, value) => {
        if (member) return '.' + memberInSql(unescapeKv(member));
        return `[${memberInSql(unescapeKv(by))}:${jsonConstantInSql(unescapeKv(value))}]`;
    });
}

/** '' if SQL cannot have its characters. @param {string} clause */
function clauseInSql(clause) {
    const {name = '', relation = '', value = ''} = comparisonIn(clause, '') ?? {};
    const text = unescapeKv(value);
    let constant = isPathKey(name) ? jsonConstantInSql(text) : inSql(text);
    if (isThreshold(relation) || /^\$(qos|payload_bytes|retain)$/.test(name)) constant = text;
    const comparison = `${keyInSql(name)} ${relation.replace('!=', '<>')} ${constant}`;
    return relation && !/\p{C}|%2[3b5]/iu.test(comparison) ? comparison : '';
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

/**
 * A filter in which one element must meet all conditions on the list. '' if none could, or SQL cannot say it.
 * @param {Parts} parts
 * @param {Condition} added
 */
function withSameElement(parts, added) {
    const conditions = parts.dialect ? parts.conditions : parts.conditions.map(clauseInSql);
    const onList = conditionsOnList({...parts, conditions, dialect: 'sql'}, added.field);
    const inside = onList.flatMap((condition) => insideAny(condition) ?? condition);
    const clashes = comparisonsOf({options: [], conditions: inside, dialect: 'sql'}, added.field).filter(
        (old) => !goesWith(added, old) && !(old.relation == added.relation && old.value == added.field.value),
    );
    if (conditions.includes('') || onList.length < 2 || clashes.length) return '';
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
            {...answer, label: `${start} the same element`, filter, isSameElement: true},
            {...answer, label: `${start} any elements`},
        ];
    });
    if (offered.length == answers.length) return {why, answers};
    return {why: `${why} Must the same element of the list meet the conditions?`.trim(), answers: offered};
}
