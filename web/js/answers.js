/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The subscriptions that a click in a menu can make: it reads the boxes, and gives each filter of choices.js its topics.
 */
'use strict';

/**
 * @typedef {object} Boxes what the user has left in a menu
 * @property {Relation} relation
 * @property {string} value
 * @property {string} amount in the box of the item
 * @property {string} [scope] missing: the user has not touched it, and the console proposes one
 * @property {boolean} [isForEach] the same
 */
/** @typedef {Answer & {topic: string}} Proposal */

const OF_ANY_DEVICE = /batt/i; /* for these fields and those of DANGER, one alarm should cover all devices */

/** A box has something that cannot be used. */
class BadBox extends Failure {
    /** @param {'value' | 'amount'} box @param {string} text */
    constructor(box, text) {
        super(text);
        this.box = box;
    }
}

/* ---- the boxes ---- */

/** A number as filters write it. 0,5 is a half, and 1,500 could be two numbers. @param {'value' | 'amount'} box @param {string} typed */
function typedNumber(box, typed) {
    const text = typed.trim().replace(/^\+/, '').replace(/^\u2212/, '-');
    if (/^-?[1-9]\d{0,2},\d{3}$/.test(text)) throw new BadBox(box, `Write ${text.replace(',', '')} or ${text.replace(',', '.')}.`);
    const value = text.replace(',', '.').replace(/^(-?)\./, (_, sign) => sign + '0.');
    if (isNaN(numberIn({value}))) throw new BadBox(box, 'Type a number, such as 20 or -0.5.');
    return value;
}

/** @param {Field} field @param {Boxes} boxes */
function typedValue(field, {relation, value}) {
    const text = value.trim();
    if (isThreshold(relation) || (!isNaN(numberIn(field)) && /^[-+\u2212]?[\d.,]+$/.test(text))) return typedNumber('value', text);
    if (isBoolean(field) && !/^(true|false|null)$/i.test(text)) throw new BadBox('value', 'This field is true or false.');
    if (text == '') throw new BadBox('value', 'Type the value to compare with.');
    return isBoolean(field) ? text.toLowerCase() : text;
}

/** @param {Menu} menu @param {Boxes} boxes @returns {Condition | undefined} */
function conditionOf({field, comparison}, boxes) {
    if (!field || !comparison) return undefined;
    const {relation} = boxes;
    const isAsOffered = boxes.value == comparison.value && !isThreshold(relation) && (boxes.value != '' || field.json != 'null');
    const value = isAsOffered ? boxes.value : typedValue(field, boxes);
    const isText = field.json === undefined || String(field.json)[0] == '"';
    const compared = {...field, value, json: isText ? field.json : value};
    if (!clauseFor(compared, relation) && !comparisonFor(compared, relation)) throw new BadBox('value', 'A filter cannot compare this field with this value.');
    const needsSql = !isNaN(numberIn(field) + numberIn(compared)) && relation == '=' && value != trimmed(field.value) && /\D/.test(value + field.value);
    return {field: compared, relation, needsSql};
}

/** The distance for by:, from the value at which an alarm ends. @param {string} typed @param {Condition | undefined} condition */
function distanceTo(typed, condition) {
    if (!condition || !isThreshold(condition.relation)) throw new BadBox('amount', 'This needs "below" or "above".');
    const isLow = condition.relation[0] == '<';
    const beyond = typed.trim() == '' ? 0 : Number(typedNumber('amount', typed)) - Number(condition.field.value);
    const distance = rounded(isLow ? beyond : -beyond);
    if (Number(distance) <= 0) throw new BadBox('amount', `Type a number ${isLow ? 'above' : 'below'} ${condition.field.value}, at which all is well again.`);
    return distance;
}

/** @param {string} typed */
function typedBand(typed) {
    if (typed.trim() == '') return '';
    const [, amount = '', percent = ''] = /^(.*?)(%?)\s*$/s.exec(typed) ?? [];
    const number = typedNumber('amount', amount);
    if (Number(number) <= 0) throw new BadBox('amount', 'Type a number above 0, or nothing for any change.');
    return number + percent;
}

/** @param {string} typed with its unit */
function typedTime(typed) {
    const [, amount, unit] = /^\s*0*([1-9]\d*)\s*([smhd])$/.exec(typed) ?? [];
    if (!unit) throw new BadBox('amount', 'Type a whole number. For a half, choose a smaller unit.');
    return amount + unit;
}

/** @param {Menu} menu @param {Item} item @param {Boxes} boxes @returns {Choice | undefined} */
function choiceOf(menu, {box, compares, choice}, boxes) {
    const condition = compares ? conditionOf(menu, boxes) : undefined;
    const readers = {time: typedTime, band: typedBand, end: (/** @type {string} */ typed) => distanceTo(typed, condition)};
    return choice && {...choice(box ? readers[box.kind](boxes.amount) : ''), condition};
}

/* ---- topics and sensors ---- */

/** The topics of a new filter: the narrowest that make sense. @param {Menu} menu @param {Item} item */
function proposedScope({topic, filter, message, field, scopes}, {compares}) {
    const present = withoutGroup(topic);
    const isChosen = filter.trim() == '' && !present.endsWith('#');
    if (isChosen || !seen.latest.has(message.topic)) return present;
    const isWide = compares && field && field.json != 'null' && (DANGER.test(field.name) || OF_ANY_DEVICE.test(field.name));
    return scopes.find(({name}) => name == (isWide ? 'all' : 'only'))?.topic ?? present;
}

/** What follows per: in "For each"; '' if the menu has no such box. @param {Menu} menu */
const perNamesOf = ({filter, identifier}) => argumentOf(optionIn(filter, /^per:/) ?? '') || (identifier?.path ?? '');

/** An answer with its topics and per:. Only a new filter gets what the console proposes. @param {Menu} menu @param {Item} item @param {Boxes} boxes @param {Answer} answer @returns {Proposal} */
function proposalOf(menu, item, {scope, isForEach}, answer) {
    const {identifier} = menu;
    const isNew = answer.name == 'new';
    const topic = withTopic(menu.topic, scope ?? (isNew ? proposedScope(menu, item) : withoutGroup(menu.topic)));
    let {filter} = answer;
    if (isForEach !== undefined) filter = withPer(filter, isForEach ? perNamesOf(menu) : '');
    else if (identifier?.recurs && (isNew || !optionIn(menu.filter, REMEMBERS))) filter = withPer(filter, identifier.path);
    return {...answer, topic, filter};
}

/* ---- what could never be true ---- */

/** The fields of a filter's simple conditions, but no elements of lists: these have several names. @param {string} filter */
function comparedNames(filter) {
    const {conditions, dialect} = partsOf(filter);
    return conditions.flatMap(condition => comparisonIn(condition, dialect)?.name ?? []).filter(name => /^([.[]|\$payload$)/.test(name) && !/\[[*\d]/.test(name));
}

/** An alarm on fields that come in separate messages needs partial. @param {Answer} answer @param {Message} message */
function withPartial(answer, message) {
    const {missing, isTogether} = presenceOf(comparedNames(answer.filter), message);
    if (answer.name != 'both' || missing.length || isTogether || !optionIn(answer.filter, /^becomes/)) return answer;
    const parts = partsOf(answer.filter);
    return {...answer, filter: filterOf({...parts, options: withOption(parts.options, 'partial')})};
}

/** Drop the answers that join a choice to a condition on a field that this device does not have. @param {Question} question @param {Menu} menu @param {Choice} choice @returns {Question} */
function withoutImpossible({why, answers}, {filter, message, field}, choice) {
    const isJoined = (/** @type {Answer} */ answer) => answer.name == 'both' || (field && !readingOf(filter)(field) && readingOf(answer.filter)(field));
    const missingIn = (/** @type {Answer} */ answer) => (answer.name != 'new' && isJoined(answer) ? presenceOf(comparedNames(answer.filter), message).missing : []);
    const missing = new Set(answers.flatMap(missingIn));
    if (missing.size == 0) return {why, answers: answers.map(answer => withPartial(answer, message))};
    const others = answers.filter(answer => answer.name != 'new' && missingIn(answer).length == 0);
    return {why: `The present filter needs ${someOf([...missing])}, which this topic has not had. Together, both would deliver nothing from it.`, answers: [newFilterFor(choice), ...others]};
}

/**
 * What a click on an item can make. Throws BadBox.
 * @param {Menu} menu @param {Item} item @param {Boxes} boxes
 * @returns {{why: string, proposals: Proposal[], fresh?: Proposal}} as in a Question. `fresh` is the way out if the plugin refuses the others
 */
function proposalsFor(menu, item, boxes) {
    const choice = choiceOf(menu, item, boxes);
    if (!choice) return {why: '', proposals: [{name: 'add', label: '', topic: withTopic(menu.topic, item.topic ?? ''), filter: menu.filter}]};
    const {why, answers} = withoutImpossible(questionFor(menu.filter, choice), menu, choice);
    const proposals = answers.map(answer => proposalOf(menu, item, boxes, answer));
    const isFirst = (/** @type {Proposal} */ proposal) => proposal == proposals.find(({topic, filter}) => topic == proposal.topic && filter == proposal.filter);
    return {why, proposals: proposals.filter(isFirst), fresh: proposalOf(menu, item, boxes, newFilterFor(choice))};
}

/** What may surprise in a proposal. @param {Menu} menu @param {Item} item @param {Proposal} proposal */
function cautionFor({field, identifier, scopes}, item, {topic, filter}) {
    const {nTopics = 0, nWithField = 0} = scopes.find(scope => scope.topic == withoutGroup(topic)) ?? {};
    const passesOthers = item.passesOthers && !optionIn(filter, /^(changed|get):/) && partsOf(filter).conditions.length == 0;
    if (field && passesOthers && nTopics > nWithField) return `It also delivers ${counted(nTopics - nWithField, 'topic')} without ${field.path}.`;
    if (identifier?.recurs && optionIn(filter, REMEMBERS) && !optionIn(filter, /^per:/)) return `It mixes the ${identifier.nValues} sensors of this topic.`;
    return '';
}
