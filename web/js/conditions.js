/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Filters as text: which fields one names, and how a condition is added to it.
 */
'use strict';

const MAX_COMPARED_LENGTH = 100; /* of a longer text, a condition has only the beginning */

/** The delivery options, and what each does. */
const OPTIONS = {
    'becomes': 'once, when the condition becomes true',
    'by:': 'by at least this much, as in by:0.5',
    'changed': 'only when the payload has changed',
    'changed:': 'only when these fields have changed',
    'every:': 'at most one message in this time, as in every:1m',
    'except:': 'fields that changed ignores',
    'get:': 'only the values of these fields',
    'only:': 'only changes of these fields wait for every:',
    'partial': 'fields come in separate messages',
    'per:': 'for each value of these fields, not for each topic',
    'refresh:': 'an unchanged message after this time',
    'silent:': 'when no message has come for this time',
    'unless:': 'at once if one of these fields is set',
};

/** @param {string} clause */
const isOption = clause => Object.hasOwn(OPTIONS, clause.trim().replace(/:.*/s, ':').replace('becomes:', 'becomes'));

/** The options and key-value clauses of a filter, and its expression if that has another dialect. @param {string} filter */
function partsOf(filter) {
    const [, head = filter, dialect = '', expression = ''] = /^(.*?)(?:^|&)\s*(sql|tag):(.*)$/is.exec(filter) ?? [];
    const clauses = head.split('&').filter(clause => clause.trim());
    return {options: clauses.filter(isOption), clauses: clauses.filter(clause => !isOption(clause)), dialect: dialect.toLowerCase(), expression};
}

/** Without the quotes and escapes in which spellings of a path differ. @param {string} text */
const looseSpelling = text => text.replace(/%[0-7][\da-f]/gi, decodeURIComponent).replace(/["']|\$(payload)?(?=[.[])/g, '');

/**
 * A function that says whether a filter names a field, or something inside it.
 * @param {string} filter @returns {(field: Field) => 'itself' | 'inside' | undefined}
 */
function readingOf(filter) {
    const text = looseSpelling(filter);
    const inName = String.raw`\p{L}\p{M}\p{N}_` + (partsOf(filter).dialect == 'sql' ? '' : '\\-'); /* in SQL, - subtracts */
    const joinsBefore = new RegExp(`[${inName}.\\]=]$`, 'u');
    const joinsAfter = new RegExp(`^[${inName}.[]`, 'u');
    return ({path}) => {
        const spellings = [path, path.replace(/\[[^\]]*]/g, '[*]')].map(looseSpelling).filter(Boolean);
        const rests = spellings.flatMap(spelling => text.split(spelling).filter((_, i, around) => i > 0 && !joinsBefore.test(around[i - 1])));
        if (rests.some(rest => !joinsAfter.test(rest))) return 'itself';
        return rests.some(rest => /^[.[]/.test(rest)) ? 'inside' : undefined;
    };
}

/** A key-value clause that a field satisfies; '' if only SQL can say it. @param {Field} field */
function clauseFor(field) {
    const {path, value, json} = field;
    if (json == 'null' || value == '' || value.length > MAX_COMPARED_LENGTH || value.includes('\0')) return '';
    if (/%00|^$|\.($|[.[])/.test(path)) return ''; /* a name with NUL, or an empty one */
    return isNaN(numberIn(field)) ? `${path}=${escapeKv(value, /[\p{C}\p{Z}&=<>%]/gu)}` : `${path}>=${value.trim()}`;
}

/** The same in SQL; '' if a subscription cannot have its characters. @param {Field} field */
function comparisonFor(field) {
    const {sql, value, json} = field;
    const [beginning = ''] = /^[^\p{C}%]{1,30}/u.exec(value) ?? [];
    if (/\p{C}|(^|\.)""(?!")|%2[3b5]/iu.test(sql)) return '';
    if (json == 'null') return `${sql} IS NULL`;
    if (json == 'true' || json == 'false') return `${sql} = ${json.toUpperCase()}`;
    if (Math.abs(numberIn(field)) <= Number.MAX_SAFE_INTEGER) return `${sql} >= ${value.trim()}`;
    if (value.length <= MAX_COMPARED_LENGTH && !/\p{C}|%2[3b5]/iu.test(value)) return `${sql} = ${inSql(value)}`;
    return beginning && `${sql} STARTSWITH ${inSql(beginning)}`;
}

/**
 * A filter with one more condition, which a field satisfies. It replaces key-value clauses on the same field.
 * @param {string} filter a valid one, or '' @param {Field} field
 * @returns {string} '' if the dialect of the filter cannot say it
 */
function withCondition(filter, field) {
    const {options, clauses, dialect, expression} = partsOf(filter);
    if (typeof field.json == 'object' || dialect == 'tag') return '';
    const others = clauses.filter(clause => clause.replace(/^\s*(kv:)?|\s*[!=<>].*/gs, '') != field.path);
    if (!dialect && clauseFor(field)) return [...options, ...others, clauseFor(field)].join('&');
    const comparison = comparisonFor(field);
    if (!comparison || others.length) return '';
    if (expression.includes(comparison)) return filter;
    const before = /\bOR\b/i.test(expression) ? `(${expression.trim()})` : expression.trim();
    return [...options, `sql:${before && before + ' AND '}${comparison}`].join('&');
}
