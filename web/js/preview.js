/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What a menu shows while the user points at an item: its subscription, the controls that count, and a caution.
 */
'use strict';

/**
 * @typedef {object} Preview
 * @property {Outcome | BadBox} outcome a click builds its first proposal, or asks with that one first
 * @property {string} scope
 * @property {string} per
 * @property {string[]} lit 'scope', 'per', 'if', 'resolve', and the items whose boxes count. All other controls are dimmed
 * @property {string} caution
 */

/**
 * The choices of "For each": none, the fields that may name a sensor, and what the filter has.
 * @param {Menu} menu
 * @returns {{per: string, label: string, nValues?: number}[]}
 */
function perChoices({filter, identifiers}) {
    const own = perOf(filter);
    const isUnique = (/** @type {string} */ name) => identifiers.filter((other) => other.name == name).length == 1;
    const fields = identifiers.map(({name, path, nValues}) => ({
        per: path,
        label: isUnique(name) ? name : plainText(path),
        nValues,
    }));
    return [
        {per: '', label: 'none'},
        ...fields,
        ...(own && !fields.some(({per}) => per == own) ? [{per: own, label: plainText(own)}] : []),
    ];
}

/** @param {Identifier} identifier */
const isNestedChannel = ({kind}) => kind == 'input' || kind == 'channel';

/**
 * Whether `other` may tell sensors apart that `chosen` does not.
 * @param {Message} message
 * @param {Identifier | undefined} chosen
 * @param {Identifier} other
 */
function mayMix(message, chosen, other) {
    if (other.kind == 'radio' || (other.kind == 'channel' && !other.recurs)) return false;
    if (!chosen || chosen.kind == 'radio') return other.nValues > 1;
    /* Each device numbers its own channels, so the counts say nothing. */
    if (isNestedChannel(chosen) || isNestedChannel(other)) return !determines(historyOf(message), chosen, other);
    const isTrusted = chosen.kind == 'name' && chosen.isProposed && !(isBareName(chosen) && other.recurs);
    return !isTrusted && other.nValues > chosen.nValues;
}

/**
 * Whether a filter has one state for several sensors of the topic.
 * @param {Menu} menu
 * @param {string} filter
 */
function mixingCaution({message, identifiers}, filter) {
    const per = perOf(filter);
    const chosen = identifiers.find(({path}) => path == per);
    const isUsersOwn =
        per != '' && !chosen && (per.includes('$') || presenceOf(per.split(','), message).missing.length == 0);
    if (!optionIn(filter, REMEMBERS) || isUsersOwn) return '';
    const mixed = identifiers.find((other) => mayMix(message, chosen, other) && !isSelectedBy(filter, other));
    if (!mixed) return '';
    const mayBeRight = chosen?.isProposed && (chosen.kind == 'name' || isNestedChannel(mixed));
    return mixed.isProposed && !mayBeRight
        ? `It mixes the ${mixed.nValues} sensors of this topic.`
        : `If ${plainText(mixed.path)} names a sensor, it mixes ${mixed.nValues} of them.`;
}

/**
 * @param {Comparison} comparison
 * @param {string} dialect
 */
const isWithString = ({value, condition}, dialect) =>
    dialect ? condition.includes(inSql(value)) : isNaN(numberIn({value})) && !/^(true|false)$/i.test(value);

/**
 * Where null does not do what the hint of an item suggests (docs/reference/how-an-alarm-works.md).
 * @param {Field} field as the filter compares it
 * @param {string} filter
 * @returns {(string | false | undefined)[]}
 */
function nullCautions(field, filter) {
    const parts = partsOf(filter);
    const comparisons = comparisonsOf(parts, field).filter(({value}) => value != 'null');
    if (comparisons.length == 0) return [];
    const isAlarm = optionIn(filter, /^becomes/);
    return [
        comparisons.some(({relation}) => relation == '!=') &&
            !optionIn(filter, /^while/) &&
            (isAlarm
                ? 'Null raises no alarm.'
                : `Messages in which ${plainText(field.path)} is null are held back too.`),
        isAlarm && optionIn(filter, /^(by:|resolve)/) && 'Null does not end this alarm.',
        optionIn(filter, /^becomes:/) &&
            !comparisons.every((comparison) => isWithString(comparison, parts.dialect)) &&
            'Null does not cancel the wait.',
        optionIn(filter, /^skip:/) && 'Null counts as false, so it begins a new cycle.',
    ];
}

/**
 * What may surprise in a proposal.
 * @param {Menu} menu
 * @param {Item} item
 * @param {Proposal} proposal
 */
function cautionFor(menu, item, {topic, filter}) {
    const {field, comparison, scopes} = menu;
    const {nTopics = 0, nWithField = 0} = scopes.find((scope) => scope.topic == withoutGroup(topic)) ?? {};
    const passesOthers =
        item.passesOthers && !optionIn(filter, /^(changed|get):/) && partsOf(filter).conditions.length == 0;
    const ofAny = comparison?.any ? comparisonsOf(partsOf(filter), comparison.any) : [];
    const excluded = ofAny.some(({relation, condition}) => relation == '!=' && !insideAny(condition));
    const isApart = comparison?.any && conditionsOnList(partsOf(filter), comparison.any).length > 1;
    const compared = field && comparison && comparedField(field, comparison, ofAny.length > 0);
    const mayBeNull = compared && item.compares && comparison.relations.includes(IS_NULL);
    return [
        field &&
            passesOthers &&
            nTopics > nWithField &&
            `It also delivers ${counted(nTopics - nWithField, 'topic')} without ${plainText(field.path)}.`,
        field &&
            item.compares &&
            filter.includes(`${field.sql} IS NULL`) &&
            !filter.includes(presenceSelector(field)) &&
            `A message without ${plainText(field.path)} counts as null too.`,
        ...(mayBeNull ? nullCautions(compared, filter) : []),
        excluded && 'With "is not", no element may have this value.',
        isApart && 'Different elements of the list can meet these conditions.',
        mixingCaution(menu, filter),
    ]
        .filter(Boolean)
        .join(' ');
}

/**
 * Whether a filter has what the row "If" shows.
 * @param {Menu} menu
 * @param {Boxes} boxes
 * @param {string} filter
 */
function hasComparison({field, comparison}, {relation, value, isAny}, filter) {
    const own = field && comparison ? comparisonsOf(partsOf(filter), comparedField(field, comparison, isAny)) : [];
    const [sign, constant] = relation == IS_NULL ? ['=', 'null'] : [relation, value];
    return own.some((old) => old.relation == sign && old.value == constant);
}

/**
 * @param {Menu} menu
 * @param {Item} item
 * @param {Boxes} boxes
 * @returns {Outcome | BadBox}
 */
function outcomeOf(menu, item, boxes) {
    try {
        return proposalsFor(menu, item, boxes);
    } catch (error) {
        if (error instanceof BadBox) return error;
        throw error;
    }
}

/**
 * @param {Menu} menu
 * @param {Item} item
 * @param {Boxes} boxes
 * @returns {Preview}
 */
function previewFor(menu, item, boxes) {
    const outcome = outcomeOf(menu, item, boxes);
    const {changed, kept} = editedItems(menu, item, boxes);
    const isEdit = outcome instanceof BadBox || outcome.proposals[0].name != 'new';
    const lit = [item, ...changed, ...(isEdit ? kept : [])].filter(({box}) => box).map(({name}) => name);
    if (outcome instanceof BadBox) {
        const isNew = menu.filter.trim() == '';
        const scope = boxes.scope ?? (isNew ? proposedScope(menu, item, boxes) : withoutGroup(menu.topic));
        const rows = ['scope', 'per', ...(item.compares || boxes.isTyped ? ['if'] : [])];
        if (item.heading == HEADINGS.alarm) rows.push('resolve');
        return {outcome, scope, per: shownPer(menu, boxes), lit: [...lit, ...rows], caution: ''};
    }
    const {proposals, per} = outcome;
    const [first] = proposals;
    if (item.choice) lit.push('scope');
    if (proposals.some(({filter}) => optionIn(filter, REMEMBERS))) lit.push('per');
    if (proposals.some(({filter}) => optionIn(filter, ALARM))) lit.push('resolve');
    if (item.compares || (item.selects && boxes.isTyped) || first.hasIf || hasComparison(menu, boxes, first.filter))
        lit.push('if');
    return {outcome, scope: boxes.scope ?? withoutGroup(first.topic), per, lit, caution: cautionFor(menu, item, first)};
}
