/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fields that are sometimes null. A null does not cancel the wait of becomes:10m&.error=jam, so a fault that has long
 * ended would raise the alarm. The menus therefore put a guard before such a condition: .error IS NOT NULL.
 */
'use strict';

const WAITS = /^becomes:/;

/** A missing field counts as null, so a guard would defeat partial. @param {string} filter */
const takesGuards = (filter) => Boolean(optionIn(filter, WAITS)) && !optionIn(filter, /^partial/);

/**
 * Whether a field has been null on a message's topic, or is null on another.
 * @param {Field} field
 * @param {Message} message
 */
function hasBeenNull(field, message) {
    const isNull = (/** @type {Message} */ other) =>
        valuesOf(other).get(field.path) == 'null' &&
        fieldsOf(other).some(({path, json}) => path == field.path && json == 'null');
    return historyOf(message).some(isNull) || (field.json !== undefined && messagesWith(field).some(isNull));
}

/** The field that a condition compares with constants, perhaps joined by OR; otherwise ''. @param {string} condition of SQL */
function subjectOf(condition) {
    const alternatives = comparisonIn(condition, 'sql')
        ? [condition]
        : condition.replace(/^\((.*)\)$/s, '$1').split(' OR ');
    const names = alternatives.map((text) => comparisonIn(text, 'sql')?.name ?? '');
    return names.every((name) => name == names[0]) ? names[0] : '';
}

/** @param {string} name of a field in SQL */
const guardOf = (name) => name && `${name} IS NOT NULL`;

/** The guards of an alarm that waits. @param {string} filter */
function guardsIn(filter) {
    const {conditions, dialect} = partsOf(filter);
    const possible = dialect == 'sql' && takesGuards(filter) ? conditions.map(subjectOf).map(guardOf) : [];
    return conditions.filter((condition) => possible.includes(condition));
}

/** A guard is no condition of its own, so the menus edit a filter without them. @param {string} filter */
function withoutGuards(filter) {
    const guards = guardsIn(filter);
    return guards.length ? filterOf(partsWithout(partsOf(filter), guards)) : filter;
}

/**
 * A key-value clause of an alarm in SQL. There `<> 0` would miss the fault "E12", so it compares text, unless the
 * devices spell that number differently.
 * @param {string} clause
 */
function alarmClauseInSql(clause) {
    const {name = '', value = ''} = comparisonIn(clause, '') ?? {};
    const isRespelt = (/** @type {Field} */ field) => numberIn(field) == Number(value) && field.value != value;
    return isNarrowerInSql(clause) && !seenValuesOf(name).some(isRespelt)
        ? clauseInSql(clause).replace(/\S+$/, () => inSql(unescapeKv(value)))
        : clauseInSql(clause);
}

/**
 * The guards that the fields of a message's topic need in an alarm that waits.
 * @param {string} filter
 * @param {Message} message
 */
function neededGuards(filter, message) {
    if (!takesGuards(filter)) return [];
    const parts = partsOf(filter);
    const reading = readingOf(filter);
    const documents = historyOf(message).filter((other) => !valuesOf(other).has('$payload') && textIn(other) != '');
    /* If the topic also has messages without the field, each would cancel the wait, and the alarm would never come. */
    const isInAll = (/** @type {Field} */ {path}) => documents.every((other) => valuesOf(other).has(path));
    /* A guard makes null count as false. With skip:first, an idle machine would finish a cycle after each null. */
    const isCycle = (/** @type {Field} */ field) =>
        optionIn(filter, /^skip:/) && comparisonsOf(parts, field).some(({relation}) => isThreshold(relation));
    return fieldsOf(message)
        .filter(
            (field) => reading(field) == 'itself' && isInAll(field) && !isCycle(field) && hasBeenNull(field, message),
        )
        .map(({sql}) => guardOf(sql));
}

/**
 * Add those of `guards` that belong to a condition of an alarm that waits.
 * @param {string} filter without guards
 * @param {string[]} guards
 */
function withGuards(filter, guards) {
    const parts = partsOf(filter);
    if (guards.length == 0 || !takesGuards(filter) || parts.dialect == 'tag') return filter;
    const plain = parts.dialect ? parts.conditions : parts.conditions.map(alarmClauseInSql);
    const guarded = plain.flatMap((condition) => {
        const guard = guardOf(subjectOf(condition));
        return guards.some((wanted) => looseSpelling(wanted) == looseSpelling(guard)) ? [guard, condition] : condition;
    });
    if (plain.includes('') || guarded.length == plain.length) return filter;
    return filterOf({...parts, conditions: [...new Set(guarded)], dialect: 'sql'});
}
