/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Filters as text: their parts, the fields that they name, and how a condition is written.
 */
'use strict';

/** @typedef {string} Relation a key of RELATIONS */
/** @typedef {{options: string[], conditions: string[], dialect: string}} Parts `dialect` is '' for key-value */

const MAX_COMPARED_LENGTH = 100; /* of a longer text, a condition has only the beginning */

/**
 * The delivery options: what each does, and its words in a filter, where … stands for its value.
 * @type {Record<string, [help: string, words: string]>}
 */
const OPTIONS = {
    becomes: ['once, when the condition becomes true', 'warn once'],
    'becomes:': ['once, when it has been true for this time', 'warn when it has lasted …'],
    'by:': ['by at least this much, as in by:0.5', 'by at least …'],
    changed: ['only when the payload has changed', 'only changes'],
    'changed:': ['only when these fields have changed', 'only changes of …'],
    'cooldown:': ['one message, then none for this time, as in cooldown:5m', 'one message, then none for …'],
    'every:': ['at most one message in this time, as in every:1m', 'one message in …'],
    'except:': ['fields that changed ignores', 'ignore …'],
    'get:': ['only the values of these fields', 'only the value of …'],
    'max:': ['the highest value in the time of every:', 'the maximum of …'],
    'mean:': ['the mean over the time of every:', 'the mean of …'],
    'min:': ['the lowest value in the time of every:', 'the minimum of …'],
    'only:': ['only changes of these fields wait for every:', 'only changes of … wait'],
    partial: ['fields come in separate messages', 'fields come separately'],
    'per:': ['separately for each value of these fields', 'for each …'],
    'refresh:': ['repeat an unchanged value or an alarm after this time', 'again after …'],
    resolve: ['also a message when the alarm is over', 'tell me when it is over'],
    'silent:': ['when no message has come for this time', 'warn when quiet for …'],
    'skip:first': ['becomes raises no alarm at the start', 'not at the start'],
    'spike:': ['drop a single jump, as in spike:.temperature:5', 'drop single jumps of …'],
    'unless:': ['at once if one of these fields is set', 'always deliver …'],
    'unless:changed:': ['at once if one of these fields has changed', 'changes of … at once'],
    'where:': ['look only at these messages, as in where:.type=temp', 'only look at messages in which …'],
    while: ['silent: watches only while the condition is true', 'only while'],
};
const TAKES_FIELDS = /^(changed|except|get|max|mean|min|only|per|spike|unless):/;
const ALWAYS_DELIVERS = /^unless:(?!changed:)/;
const WHOLE_JSON = 'get:.';
const ALARM = /^(becomes|silent)/;
const RESOLVE = /^resolve$/;
const TIMED_ALARM = /^(becomes|silent):/;
const SELECTOR = /^where:/i;
/* Each selector of a filter. It ends at the next &, which in SQL must be outside a string. */
const SELECTORS = /(?<=(?:^|&)\s*)where:\s*(?:sql:(?:'[^']*'?|"[^"]*"?|[^&'"])*|[^&]*)/gi;

/** @type {Record<string, string>} */
const UNITS = {s: 'second', m: 'minute', h: 'hour', d: 'day'};
/** @type {Record<string, string>} */
const RELATIONS = {
    '<': 'is below',
    '>': 'is above',
    '=': 'is',
    '!=': 'is not',
    '<=': 'is at most',
    '>=': 'is at least',
};

/* ---- the parts of a filter ---- */

/** The key of an option in OPTIONS. @param {string} option */
const kindOf = (option) => option.replace(/^(unless:changed|[^:]*):.*/s, '$1:').replace('skip:', 'skip:first');

/** What follows the colon. @param {string} option */
const argumentOf = (option) => option.replace(/^(unless:changed:|[^:]*:?)/, '');

/** @param {string} clause */
const isOption = (clause) => SELECTOR.test(clause) || (!/[=<>]/.test(clause) && Object.hasOwn(OPTIONS, kindOf(clause)));

/** @param {string} text */
const masked = (text) => '_'.repeat(text.length);

/** @param {string} expression of SQL */
const withoutStrings = (expression) => expression.replace(/'[^']*'|"[^"]*"/g, masked);

/** A selector is the only option that can have an operator or an &. @param {string} filter */
const withoutSelectors = (filter) => filter.replace(SELECTORS, masked);

/** The conditions that AND joins. An expression that is not so simple stays whole. @param {string} expression of SQL */
function conjunctsOf(expression) {
    const bare = withoutStrings(expression)
        .replace(/\([^()]*\sOR\s[^()]*\)/gi, masked)
        .replace(/\b(ANY|EXISTS)\s*\([^()]*\)/gi, masked);
    if (/\s(OR|BETWEEN)\s|[()]/i.test(bare)) return [expression];
    const joints = [...bare.matchAll(/\sAND(?=\s|$)/gi)].map(({index = 0}) => index);
    return [-4, ...joints].map((joint, i) => expression.slice(joint + 4, joints[i]));
}

/** The conditions of an ANY that has only AND. Undefined for any other condition. @param {string} condition of SQL */
function insideAny(condition) {
    const bare = withoutStrings(condition);
    if (!/^ANY\s*\([^()]*\)$/i.test(bare) || /\sOR\s/i.test(bare)) return undefined;
    return conjunctsOf(condition.slice(condition.indexOf('(') + 1, -1)).map((text) => text.trim());
}

/**
 * The filter may be unfinished.
 * @param {string} filter
 * @returns {Parts & {expression: string}}
 */
function partsOf(filter) {
    const bare = withoutSelectors(filter);
    const [start = bare, head = bare, prefix = ''] = /^([^=<>]*?)(?:^|&)\s*(sql|tag):/i.exec(bare) ?? [];
    const expression = filter.slice(start.length);
    const present = (/** @type {string[]} */ texts) => texts.map((text) => text.trim()).filter(Boolean);
    const clauses = present(
        [...head.matchAll(/[^&]+/g)].map(({0: {length}, index = 0}) => filter.slice(index, index + length)),
    );
    const dialect = prefix.toLowerCase();
    const others = clauses.filter((clause) => !isOption(clause)).map((clause) => clause.replace(/^kv:/, ''));
    const conditions = present([...others, ...(dialect == 'sql' ? conjunctsOf(expression) : [expression])]);
    return {options: clauses.filter(isOption), conditions, dialect, expression};
}

/** @param {Parts} parts */
function filterOf({options, conditions, dialect}) {
    if (!dialect || conditions.length == 0) return [...options, ...conditions].join('&');
    const closed = (/** @type {string} */ text) =>
        conditions.length > 1 && /\bOR\b/i.test(outsideParentheses(text)) ? `(${text})` : text;
    return [...options, `${dialect}:${conditions.map(closed).join(' AND ')}`].join('&');
}

/** @param {string} expression of SQL */
function outsideParentheses(expression) {
    let depth = 0;
    return withoutStrings(expression).replace(/./gs, (c) =>
        (depth += Number(c == '(') - Number(c == ')')) > 0 ? ' ' : c,
    );
}

/**
 * The first option of a filter that matches.
 * @param {string} filter
 * @param {RegExp} pattern
 */
const optionIn = (filter, pattern) => partsOf(filter).options.find((option) => pattern.test(option));

/** What a selector asks of a message. @param {string} selector */
const partsOfSelector = (selector) => partsOf(argumentOf(selector));

/** The comparison of a selector that has just one. @param {string} option */
function comparisonOfSelector(option) {
    const {conditions, dialect} = partsOfSelector(option);
    return SELECTOR.test(option) && conditions.length == 1 ? comparisonIn(conditions[0], dialect) : undefined;
}

/** With `partial`, devices send their fields in separate messages, so a missing one is no fault. @param {string} filter */
const expectsMissing = (filter) => Boolean(optionIn(filter, /^partial/));

/**
 * @param {string} option
 * @returns {[amount: number, unit: string] | undefined}
 */
function timeIn(option) {
    const [, amount, unit] = /^(?:becomes|cooldown|every|refresh|silent):(\d+)([smhd])/.exec(option) ?? [];
    return unit ? [Number(amount), unit] : undefined;
}

/** @param {Relation} relation */
const isThreshold = (relation) => /^[<>]/.test(relation);

/** A sum without the error of binary fractions. @param {number} number */
const rounded = (number) => String(Number(number.toFixed(9)));

/**
 * A condition that compares one field with a constant. While it is typed, its end is ''.
 * @param {string} condition
 * @param {string} dialect
 */
function comparisonIn(condition, dialect) {
    const [, name, sign = '', value = ''] =
        /^\s*([^=<>!]*[^=<>!\s])\s*(?:(<>|[<>!=]=?)\s*(.*?))?\s*$/s.exec(condition) ?? [];
    const isSimple =
        !dialect ||
        (dialect == 'sql' && /^[^\s()]+$/.test(withoutStrings(name ?? '')) && /^[\w.-]*$/.test(withoutStrings(value)));
    return name && isSimple ? {name, relation: sign.replace('<>', '!=').replace('==', '='), value} : undefined;
}

/** The value at which an alarm with by: ends; '' for other filters. @param {Parts} parts */
function endOfAlarm({options, conditions, dialect}) {
    const distance = Number(argumentOf(options.find((option) => option.startsWith('by:')) ?? '') || NaN);
    const {name = '', relation = '', value} = comparisonIn(conditions[0] ?? '', dialect) ?? {};
    const end = Number(value) + (relation[0] == '<' ? distance : -distance);
    const isAlarm = options.some((option) => option.startsWith('becomes'));
    return isAlarm && isThreshold(relation) && !/\[\*?]/.test(name) && isFinite(end) ? rounded(end) : '';
}

/** @param {string} selector */
function selectorInWords(selector) {
    const parts = partsOfSelector(selector);
    const words = parts.conditions.map((text) =>
        inWords(text, parts).replace(/^(\S+) IS NOT NULL$/i, '$1 has a value'),
    );
    return OPTIONS['where:'][1].replace('…', () => words.join(' and '));
}

/**
 * An option or a condition in plain words.
 * @param {string} part
 * @param {Parts} parts of its filter
 * @returns {string}
 */
function inWords(part, parts) {
    const {options, dialect} = parts;
    if (SELECTOR.test(part)) return selectorInWords(part);
    const [, present] = (dialect == 'sql' && /^EXISTS\s*\(([^()]*)\)$/i.exec(part)) || [];
    if (present) return `${present.trim()} is present`;
    const inside = dialect == 'sql' && insideAny(part);
    if (inside) return 'in the same element, ' + inside.map((condition) => inWords(condition, parts)).join(' and ');
    const alternatives = dialect == 'sql' ? part.replace(/^\((.*)\)$/s, '$1').split(' OR ') : [];
    if (alternatives.length > 1 && alternatives.every((text) => comparisonIn(text, dialect)?.relation == '='))
        return alternatives.map((text) => inWords(text, parts)).join(' or ');
    if (!options.includes(part)) {
        const {name, relation = '', value} = comparisonIn(part, dialect) ?? {};
        const words = RELATIONS[relation] ? `${name} ${RELATIONS[relation]} ${value}` : part;
        return dialect ? words : plainText(words);
    }
    if (part == WHOLE_JSON) return 'as JSON';
    if (kindOf(part) == 'by:' && endOfAlarm(parts)) return `ends only at ${endOfAlarm(parts)}`;
    const time = timeIn(part);
    let [, words] = OPTIONS[kindOf(part)];
    if (kindOf(part) == 'silent:' && options.some((option) => option.startsWith('changed')))
        words = 'warn when unchanged for …';
    const argument =
        kindOf(part) == 'spike:' ? argumentOf(part).replace(/:([\d.]+)(?=,|$)/g, ' by more than $1') : argumentOf(part);
    return words.replace('…', () =>
        time ? counted(time[0], UNITS[time[1]]) : plainText(argument.replaceAll(',', ', ')),
    );
}

/* ---- the fields that a filter names ---- */

/** Without the quotes and escapes in which spellings of a path differ. @param {string} text */
const looseSpelling = (text) =>
    text.replace(/%[0-7][\da-f]/gi, decodeURIComponent).replace(/["']|\$(payload)?(?=[.[])/g, '');

/**
 * @param {string} name as a filter has it
 * @param {{path: string}} field
 */
const isNameOf = (name, {path}) => looseSpelling(name) == looseSpelling(path);

/** In SQL, zone[*] reads the field zone. The [*] of a path stays. @param {string} expression of SQL */
const withoutAllValues = (expression) =>
    expression.replace(/'[^']*'|(?:"[^"]*"|\[[^\]]*]|[^\s'"[(),=<>!&:])+/g, (word) =>
        /^[.[$']/.test(word) ? word : word.replace(/\[\*]$/, ''),
    );

/**
 * A function that says whether a filter reads a field, or something inside it, or ignores it.
 * @param {string} filter
 * @returns {(field: {path: string}) => 'itself' | 'inside' | 'ignored' | undefined}
 */
function readingOf(filter) {
    const except = optionIn(filter, /^except:/) ?? '';
    const ignored = namesIn(except).map(looseSpelling);
    const isSql = partsOf(filter).dialect == 'sql';
    const rest = filter.replace(except, '');
    const text = looseSpelling(isSql ? withoutAllValues(rest) : rest);
    /* In SQL, a hyphen subtracts. In other filters it can be part of a name. */
    const inName = String.raw`\p{L}\p{M}\p{N}_` + (isSql ? '' : '\\-');
    const joinsBefore = new RegExp(`[${inName}.\\]=]$`, 'u');
    const joinsAfter = new RegExp(`^[${inName}.[]`, 'u');
    return ({path}) => {
        const spellings = [path, withAnyElement(path)].map(looseSpelling).filter(Boolean);
        const rests = spellings.flatMap((spelling) =>
            text.split(spelling).filter((_, i, around) => i > 0 && !joinsBefore.test(around[i - 1])),
        );
        if (rests.some((rest) => !joinsAfter.test(rest))) return 'itself';
        if (rests.some((rest) => /^[.[]/.test(rest))) return 'inside';
        const own = looseSpelling(path);
        return ignored.some((name) => own.startsWith(name) && /^($|[.[])/.test(own.slice(name.length)))
            ? 'ignored'
            : undefined;
    };
}

/** The fields after an option such as changed:. @param {string | undefined} option */
const namesIn = (option) =>
    argumentOf(option ?? '')
        .split(',')
        .filter(Boolean);

/** What follows per: in a filter; '' if it has none. @param {string} filter */
const perOf = (filter) => argumentOf(optionIn(filter, /^per:/) ?? '');

/**
 * @typedef {object} Comparison of a field with a constant
 * @property {Relation} relation '' while it is typed
 * @property {string} value without quotes and escapes
 * @property {string} condition that has it
 * @property {string} before the condition's text around it
 * @property {string} after
 */

/**
 * A constant as people read it. Undefined: it is none.
 * @param {string} text
 * @param {string} dialect
 */
function constantIn(text, dialect) {
    if (!dialect) return unescapeKv(text);
    if (/^'.*'$/s.test(text)) return text.slice(1, -1).replaceAll("''", "'");
    return /^(true|false|null)$/i.test(text) || isFinite(Number(text)) ? text.toLowerCase() : undefined;
}

/**
 * The comparisons of a field, also inside an OR.
 * @param {Parts} parts
 * @param {{path: string}} field
 * @returns {Comparison[]}
 */
function comparisonsOf({conditions, dialect}, field) {
    return conditions.flatMap((condition) => {
        const bare = withoutStrings(condition);
        const isSplit = dialect == 'sql' && !/\bNOT\s*\(|\bIS\s+(FALSE|NOT\s+TRUE|(NOT\s+)?UNKNOWN)\b/i.test(bare);
        const pieces = (
            isSplit ? bare.replace(/\s(AND|OR)\s|[()]/gi, (joint) => '\0'.repeat(joint.length)) : bare
        ).matchAll(/[^\0\s]([^\0]*[^\0\s])?/g);
        return [...pieces].flatMap(({0: {length}, index = 0}) => {
            const [before, text, after] = [
                condition.slice(0, index),
                condition.slice(index, index + length),
                condition.slice(index + length),
            ];
            const found = comparisonIn(
                isSplit ? text.replace(/\sIS\s+(NOT\s+)?NULL$/i, (_, not) => (not ? '<>null' : '=null')) : text,
                dialect,
            );
            const name = found && (dialect == 'sql' ? withoutAllValues(found.name) : found.name);
            const value = found && name && isNameOf(name, field) ? constantIn(found.value, dialect) : undefined;
            const isUnfinished = found?.value == '';
            if (!found || value === undefined || (isUnfinished && text != condition)) return [];
            return {relation: isUnfinished ? '' : found.relation, value, condition, before, after};
        });
    });
}

/**
 * The numbers with which a filter compares a field, or any element of its list.
 * @param {string} filter
 * @param {Field} field
 */
const thresholdsOf = (filter, field) =>
    [field, inAnyElement(field)]
        .flatMap((named) => (named ? comparisonsOf(partsOf(filter), named) : []))
        .filter(({relation, value}) => isThreshold(relation) && isFinite(Number(value)));

/* ---- writing a condition ---- */

/** Whether key-value clauses and options can name a field: not if a name is empty or has a NUL. @param {{path: string}} field */
const hasKey = ({path}) => !/%00|^$|\.($|[.[])/.test(path);

/**
 * A key-value clause that compares a field with its `value`; '' if only SQL can say it.
 * @param {Field} field
 * @param {Relation} relation
 */
function clauseFor(field, relation) {
    const {path, value, json} = field;
    if (!hasKey(field) || json == 'null' || value == '' || value.length > MAX_COMPARED_LENGTH || value.includes('\0'))
        return '';
    return path + relation + escapeKv(value, /[\p{C}\p{Z}&=<>%]/gu);
}

/**
 * Whether a subscription can have this SQL as it is. The plugin would take %23, %2B and %25 for escapes.
 * @param {string} text
 */
const fitsInSql = (text) => !/\p{C}|%2[3b5]/iu.test(text);

/**
 * Like clauseFor, in SQL; '' if a subscription cannot have its characters.
 * @param {Field} field
 * @param {Relation} relation
 */
function comparisonFor(field, relation) {
    const {sql, value, json} = field;
    const [sign, not] = relation == '!=' ? ['<>', 'NOT '] : [relation, ''];
    const [beginning = ''] = /^[^\p{C}%]{1,30}/u.exec(value) ?? [];
    if (!fitsInSql(sql) || sql == '""') return '';
    if (json == 'null') return `${sql} IS ${not}NULL`;
    if (/^(true|false)$/.test(String(json)) && /^(true|false)$/.test(value))
        return `${sql} ${sign} ${value.toUpperCase()}`;
    if (Math.abs(numberIn(field)) <= Number.MAX_SAFE_INTEGER) return `${sql} ${sign} ${value.trim()}`;
    if (isThreshold(relation)) return '';
    if (value.length <= MAX_COMPARED_LENGTH && fitsInSql(value)) return `${sql} ${sign} ${inSql(value)}`;
    return beginning && `${not}${sql} STARTSWITH ${inSql(beginning)}`;
}
