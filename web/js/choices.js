/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Adds a choice of the menu to a filter, or takes a part out of one. These functions are pure: menu.js shows them.
 * They know the common conflicts between options. For all others, the menu asks the plugin.
 */
'use strict';

/**
 * @typedef {object} Condition
 * @property {Field} field with the `value` that it is compared with
 * @property {Relation} relation
 * @property {boolean} [needsSql] key-value filters compare 21 and 21.0 as different texts
 */
/** @typedef {{options: string[], condition?: Condition}} Choice */
/**
 * @typedef {object} Outcome
 * @property {string} filter with the choice
 * @property {string[]} replaced the parts that had to go. Then the user must agree
 * @property {string} why they had to go
 */

const ONE_KIND = 'A subscription is either an alarm, a watchdog or a stream of values. For both, subscribe twice.';

/** @type {[chosen: RegExp, present: RegExp, why: string][]} `chosen` is tried on all options of a choice, joined by & */
const CONFLICTS = [
    [/^becomes/, /^(every|changed|silent)/, ONE_KIND],
    [/^silent/, /^(every|changed|becomes)/, ONE_KIND],
    [/^(every|changed)/, /^(becomes|silent)/, ONE_KIND],
    [/^becomes$/, /^becomes:/, 'The alarm either comes at once, or waits.'],
    [/^becomes[^&]*$/, /^skip:/, 'This warning must also come if it applies from the start.'],
    [/^becomes:/, /^by:/, 'An alarm has either a time or a distance.'],
    [/^changed&/, /^(changed:|by:)/, 'Either the named fields count, or all but the ignored ones.'],
    [/^changed:/, /^(changed$|except:)/, 'Either all fields count, or only the named ones.'],
    [/&except:/, /^get:/, 'Fields can only be ignored if the whole payload arrives.'],
    [/^get:/, /^except:/, 'Fields can only be ignored if the whole payload arrives.'],
    [/^get:/, /^get:\.$/, 'Either the whole message arrives, or single values.'],
    [/&mean:/, /^(changed|partial)/, 'A mean needs every message, and arrives for every interval.'],
    [/^changed/, /^(mean|min|max):/, 'A mean needs every message, and arrives for every interval.'],
];

/** @type {[option: RegExp, refined: RegExp][]} an option that refines others goes with the last of them */
const REFINEMENTS = [
    [/^(by|refresh):/, /^(changed|becomes)/],
    [/^except:/, /^changed/],
    [/^(max|mean|min|only):/, /^every/],
    [/^partial/, /^(every|becomes)/],
    [/^per:/, /^(every|changed|becomes|silent)/],
    [/^skip:/, /^becomes/],
    [/^unless:/, /^(every|changed)/],
];

/** These options of a filter, and those that mean nothing without them. @param {string[]} options @param {string[]} removed */
function withRefinements(options, removed) {
    const kept = options.filter(option => !removed.includes(option));
    const has = (/** @type {string[]} */ some, /** @type {RegExp} */ pattern) => some.some(option => pattern.test(option));
    const lost = REFINEMENTS.filter(([, refined]) => has(removed, refined) && !has(kept, refined));
    return options.filter(option => removed.includes(option) || lost.some(([pattern]) => pattern.test(option)));
}

/** @param {Parts} parts @param {string[]} removed @returns {Parts} */
function partsWithout({options, conditions, dialect}, removed) {
    const kept = conditions.filter(condition => !removed.includes(condition));
    return {options: options.filter(option => !removed.includes(option)), conditions: kept, dialect: kept.length ? dialect : ''};
}

/** A filter without one of its options or conditions. @param {string} filter @param {string} part */
function withoutPart(filter, part) {
    const parts = partsOf(filter);
    const isLast = parts.conditions.length == 1 && parts.conditions[0] == part;
    const alarms = isLast ? parts.options.filter(option => option.startsWith('becomes')) : [];
    return filterOf(partsWithout(parts, [part, ...withRefinements(parts.options, [part, ...alarms])]));
}

/* ---- options ---- */

/** The options that cannot stay beside a choice. @param {Parts} parts @param {Choice} choice */
function optionConflicts({options, conditions}, choice) {
    const chosen = choice.options.join('&');
    const found = CONFLICTS.filter(([pattern, present]) => pattern.test(chosen) && options.some(option => present.test(option)));
    const removed = options.filter(option => found.some(([, present]) => present.test(option)));
    const endsAlarm = !chosen.startsWith('becomes') && removed.some(option => option.startsWith('becomes'));
    const isOtherKind = (/** @type {string} */ option) => !chosen.includes(kindOf(option).replace(':', ''));
    const lost = withRefinements(options, removed.filter(isOtherKind));
    const replaced = options.filter(option => removed.includes(option) || lost.includes(option));
    /* Without its alarm, the condition would silently narrow the mean or the watchdog. */
    return {replaced: endsAlarm ? [...replaced, ...conditions] : replaced, why: found[0]?.[2] ?? ''};
}

/** Fields join those of the same option, and a time or a number replaces the earlier one. @param {string[]} options @param {string} added */
function withOption(options, added) {
    const stem = (/** @type {string} */ option) => option.replace(/^(unless:changed|[a-z]+).*?(%?)$/s, '$1$2'); /* by:5 and by:5% differ */
    const present = options.find(option => stem(option) == stem(added));
    if (present === undefined) return [...options, added];
    const fields = new Set([...argumentOf(present).split(','), argumentOf(added)].filter(Boolean));
    return options.map(option => (option != present ? option : TAKES_FIELDS.test(added) ? kindOf(added) + [...fields].join(',') : added));
}

/* ---- conditions ---- */

/** A condition in the dialect of a filter, or else in one that can say it. @param {Condition} condition @param {Parts} parts */
function spellingOf({field, relation, needsSql}, {conditions, dialect}) {
    const [clause, comparison] = [clauseFor(field, relation), comparisonFor(field, relation)];
    const prefersSql = dialect == 'sql' || (needsSql && conditions.length == 0);
    return comparison && (prefersSql || !clause) ? {text: comparison, dialect: 'sql'} : {text: clause, dialect: ''};
}

/**
 * What a new condition does to a comparison of the same field.
 * @param {Condition} condition @param {{relation: string, value: string}} old
 * @returns {'edits' | 'joins' | 'conflicts'}
 */
function meeting({field, relation}, old) {
    if (old.value == '' || (old.relation == relation && /[<>]/.test(relation))) return 'edits';
    if (old.relation == '!=' || relation == '!=') return old.relation == '=' || relation == '=' ? 'conflicts' : 'joins';
    const [low, high] = relation == '<' ? [old.value, field.value] : [field.value, old.value];
    const isRange = /^(<>|><)/.test(relation + old.relation) && Number(low) < Number(high);
    return isRange ? 'joins' : 'conflicts';
}

/** @param {Parts} parts @param {Condition} condition @returns {{parts: Parts, replaced: string[], why: string}} */
function withCondition(parts, condition) {
    const {text, dialect} = spellingOf(condition, parts);
    if (parts.conditions.includes(text)) return {parts, replaced: [], why: ''};
    const effects = parts.conditions.map(present => {
        const old = comparisonIn(present, parts.dialect);
        const effect = old && isNameOf(old.name, condition.field) ? meeting(condition, old) : 'joins';
        return effect == 'joins' && dialect != parts.dialect ? 'differs' : effect;
    });
    const conditions = [...parts.conditions.filter((_, i) => effects[i] == 'joins'), text];
    const replaced = parts.conditions.filter((_, i) => effects[i] == 'conflicts' || effects[i] == 'differs');
    const why = effects.includes('differs')
        ? 'This condition needs another filter language than the present one.'
        : 'The filter has another condition on this field, and both would have to be true.';
    return {parts: {options: parts.options, conditions, dialect}, replaced, why};
}

/** @param {string} filter it may be unfinished @param {Choice} choice @returns {Outcome} */
function withChoice(filter, choice) {
    const before = partsOf(filter);
    const {replaced, why} = optionConflicts(before, choice);
    const kept = partsWithout(before, replaced);
    const added = choice.condition ? withCondition(kept, choice.condition) : {parts: kept, replaced: [], why};
    const options = choice.options.reduce(withOption, kept.options);
    return {filter: filterOf({...added.parts, options}), replaced: [...replaced, ...added.replaced], why: why || added.why};
}

/* ---- topics ---- */

/**
 * A topic filter for the devices that are like one: + replaces the level in which most similar topics differ from it.
 * @param {string} topic @param {string[]} topics all that are known @param {(topic: string) => boolean} isSimilar
 */
function patternFor(topic, topics, isSimilar) {
    const levels = topic.split('/');
    const patterns = levels.map((_, i) => levels.map((level, k) => (k == i ? '+' : level)).join('/')).slice(0, 16);
    const sizes = patterns.map(pattern => topics.filter(other => other != topic && isFor(pattern, other)).slice(0, 20).filter(isSimilar).length);
    const usual = Math.min(1, levels.length - 1); /* as in zigbee2mqtt/door and tele/plug/SENSOR */
    return patterns[sizes[usual] == Math.max(...sizes) ? usual : sizes.indexOf(Math.max(...sizes))];
}

/** Another topic filter, in the same share group. @param {string} present @param {string} topicFilter */
const withTopic = (present, topicFilter) => present.slice(0, present.length - withoutGroup(present).length) + topicFilter;
