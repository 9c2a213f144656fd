/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Fields that are sometimes null. A null does not cancel the wait of becomes:10m&.error=jam, so a fault that has long
 * ended would raise the alarm. The menus therefore put a guard before such a condition: .error IS NOT NULL.
 * That guard takes a missing field for null, so on a topic that also has other messages the alarm would never come.
 * There the guard reads the payload's text instead: $payload NOT CONTAINS '"error":null'.
 */
'use strict';

const WAITS = /^becomes:/;
const TEXT_GUARD = /^\$payload NOT CONTAINS '"([^"]+)" ?: ?null'$/;
const MAX_WATCHED_TOPICS = 20; /* of an alarm, whose histories decide on the guard */

/**
 * @param {Field} field
 * @param {Message} message
 */
const isNullIn = (field, message) =>
    valuesOf(message).get(field.path) == 'null' &&
    fieldsOf(message).some(({path, json}) => path == field.path && json == 'null');

/**
 * Whether a field has been null on a message's topic, or is null on another.
 * @param {Field} field
 * @param {Message} message
 */
function hasBeenNull(field, message) {
    const isNull = (/** @type {Message} */ other) => isNullIn(field, other);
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
const guardOf = (name) => `${name} IS NOT NULL`;

/**
 * Whether a condition is a guard of a field in this filter.
 * @param {string} condition of SQL
 * @param {string} name of the field in SQL
 * @param {string} filter
 */
function isGuardOf(condition, name, filter) {
    if (name == '' || !optionIn(filter, WAITS)) return false;
    const [, key] = TEXT_GUARD.exec(condition) ?? [];
    if (key) return looseSpelling(name).endsWith('.' + key);
    return looseSpelling(condition) == looseSpelling(guardOf(name)) && !expectsMissing(filter);
}

/** The guards of an alarm that waits. @param {string} filter */
function guardsIn(filter) {
    const {conditions, dialect} = partsOf(filter);
    const names = dialect == 'sql' ? conditions.map(subjectOf) : [];
    return conditions.filter((condition) => names.some((name) => isGuardOf(condition, name, filter)));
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
 * The guard that reads the payload's text. '': no text is in exactly those of the messages in which the field is null.
 * @param {Field} field
 * @param {Message[]} messages
 */
function textGuardOf(field, messages) {
    const isNull = (/** @type {Message} */ message) => isNullIn(field, message);
    const fits = (/** @type {string} */ text) =>
        messages.every((message) => (message.payload ?? '').includes(text) == isNull(message));
    const spellings = [':', ': ', ' : '].map((colon) => `"${field.name}"${colon}null`);
    const text = /^[\p{L}\p{N}_ -]+$/u.test(field.name) && messages.some(isNull) && spellings.find(fits);
    return text ? `$payload NOT CONTAINS '${text}'` : '';
}

/**
 * The guards that the fields of a message need in an alarm that waits.
 * @param {{topic: string, filter: string}} alarm
 * @param {Message} message
 */
function neededGuards({topic, filter}, message) {
    if (!optionIn(filter, WAITS)) return [];
    const parts = partsOf(filter);
    const reading = readingOf(filter);
    /* A guard makes null count as false. With skip:first, an idle machine would finish a cycle after each null. */
    const isCycle = (/** @type {Field} */ field) =>
        optionIn(filter, /^skip:/) && comparisonsOf(parts, field).some(({relation}) => isThreshold(relation));
    const guardFor = (/** @type {Field} */ field) => {
        const watched = messagesWith(field).filter((other) => isFor(topic, other.topic));
        const documents = [message, ...watched.slice(0, MAX_WATCHED_TOPICS)]
            .flatMap(historyOf)
            .filter((other) => !valuesOf(other).has('$payload') && textIn(other) != '');
        return documents.every((other) => valuesOf(other).has(field.path)) && !expectsMissing(filter)
            ? guardOf(field.sql)
            : textGuardOf(field, documents);
    };
    return fieldsOf(message)
        .filter((field) => reading(field) == 'itself' && !isCycle(field) && hasBeenNull(field, message))
        .map(guardFor);
}

/**
 * Add those of `guards` that belong to a condition of an alarm that waits.
 * @param {string} filter without guards
 * @param {string[]} guards
 */
function withGuards(filter, guards) {
    const parts = partsOf(filter);
    if (guards.length == 0 || parts.dialect == 'tag') return filter;
    const plain = parts.dialect ? parts.conditions : parts.conditions.map(alarmClauseInSql);
    const guarded = plain.flatMap((condition) => {
        const guard = guards.find((guard) => isGuardOf(guard, subjectOf(condition), filter));
        return guard ? [guard, condition] : condition;
    });
    if (plain.includes('') || guarded.length == plain.length) return filter;
    return filterOf({...parts, conditions: [...new Set(guarded)], dialect: 'sql'});
}
