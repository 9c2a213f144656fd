/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Reads the controls of a menu, and makes a Choice of them.
 */
'use strict';

/**
 * @typedef {object} Boxes what the user has left in a menu
 * @property {Relation} relation
 * @property {string} value
 * @property {boolean} isAny
 * @property {boolean} [isTyped] the user has touched one of these three
 * @property {Record<string, string>} amounts in the boxes of the items, by their names
 * @property {string} [scope] missing: the user has not touched it, and the console proposes one
 * @property {string} [per] the same. '' is "none"
 * @property {boolean} resolves the user wants to hear when an alarm is over
 */

/** A box has something that cannot be used. */
class BadBox extends Failure {
    /**
     * @param {string} box 'value', or the name of an item
     * @param {string} text
     */
    constructor(box, text) {
        super(text);
        this.box = box;
    }
}

/**
 * A number as filters write it. 0,5 is a half, and 1,500 could be two numbers.
 * @param {string} box
 * @param {string} typed
 */
function typedNumber(box, typed) {
    const text = typed
        .trim()
        .replace(/^\+/, '')
        .replace(/^\u2212/, '-');
    if (/^-?[1-9]\d{0,2},\d{3}$/.test(text))
        throw new BadBox(box, `Write ${text.replace(',', '')} or ${text.replace(',', '.')}.`);
    const value = text.replace(',', '.').replace(/^(-?)\./, (_, sign) => sign + '0.');
    if (isNaN(numberIn({value}))) throw new BadBox(box, 'Type a number, such as 20 or -0.5.');
    return value;
}

/**
 * @param {Field} field
 * @param {Boxes} boxes
 */
function typedValue(field, {relation, value}) {
    const text = value.trim();
    if (isThreshold(relation) || (!isNaN(numberIn(field)) && /^[-+\u2212]?[\d.,]+$/.test(text)))
        return typedNumber('value', text);
    if (isBoolean(field) && !/^(true|false|null)$/i.test(text))
        throw new BadBox('value', 'This field is true or false.');
    if (text == '') throw new BadBox('value', 'Type the value to compare with.');
    return isBoolean(field) ? text.toLowerCase() : text;
}

/**
 * What the row "If" compares its field with. Throws BadBox.
 * @param {Field} field
 * @param {IfRow} row
 * @param {Boxes} boxes
 * @returns {Pick<Field, 'value' | 'json'>}
 */
function constantOf(field, row, boxes) {
    const isNullTyped = boxes.value.trim() == 'null' && !isThreshold(boxes.relation) && row.relations.includes(IS_NULL);
    if (boxes.relation == IS_NULL || isNullTyped) return {value: 'null', json: 'null'};
    const isAsOffered =
        boxes.value == row.value &&
        !isThreshold(boxes.relation) &&
        (row.value != '' || field.json == '""' || field.json === undefined);
    const value = isAsOffered ? boxes.value : typedValue(field, boxes);
    const {json} = value == row.word?.value ? row.word : field;
    const isText = json === undefined || String(json)[0] == '"';
    return {value, json: isText ? json : value};
}

/**
 * @param {Menu} menu
 * @param {Boxes} boxes
 * @returns {Condition | undefined}
 */
function conditionOf({field, comparison, message}, boxes) {
    if (!field || !comparison) return undefined;
    const relation = boxes.relation == IS_NULL ? '=' : boxes.relation;
    const {value, json} = constantOf(field, comparison, boxes);
    const compared = {...comparedField(field, comparison, boxes.isAny), value, json};
    if (isSparkplug(message) && compared.json == 'null')
        throw new BadBox('value', 'Sparkplug sends only changes, and a missing metric would count as null.');
    if (boxes.isAny && compared.json == 'null')
        throw new BadBox('value', 'A filter cannot compare any element with null. Choose "this element".');
    if (!clauseFor(compared, relation) && !comparisonFor(compared, relation))
        throw new BadBox('value', 'A filter cannot compare this field with this value.');
    const needsSql =
        !isNaN(numberIn(field) + numberIn(compared)) &&
        relation == '=' &&
        value != trimmed(field.value) &&
        /\D/.test(value + field.value);
    const former = boxes.isAny == comparison.isAny ? undefined : comparedField(field, comparison, comparison.isAny);
    return {field: compared, relation, needsSql, former};
}

/**
 * The distance for by:, from the value at which an alarm ends.
 * @param {string} box
 * @param {string} typed
 * @param {Condition | undefined} condition
 */
function distanceTo(box, typed, condition) {
    if (!condition || !isThreshold(condition.relation)) throw new BadBox(box, 'This needs "below" or "above".');
    if (condition.field.path.includes('[*]')) throw new BadBox(box, 'This needs "this element".');
    const isLow = condition.relation[0] == '<';
    const beyond = typed.trim() == '' ? 0 : Number(typedNumber(box, typed)) - Number(condition.field.value);
    const distance = rounded(isLow ? beyond : -beyond);
    if (Number(distance) <= 0)
        throw new BadBox(
            box,
            `Type a number ${isLow ? 'above' : 'below'} ${condition.field.value}, at which all is well again.`,
        );
    return distance;
}

/**
 * @param {string} box
 * @param {string} typed
 */
function typedBand(box, typed) {
    if (typed.trim() == '') return '';
    const [, amount = '', percent = ''] = /^(.*?)(%?)\s*$/s.exec(typed) ?? [];
    const number = typedNumber(box, amount);
    if (Number(number) <= 0) throw new BadBox(box, 'Type a number above 0, or nothing for any change.');
    return number + percent;
}

/**
 * @param {string} box
 * @param {string} typed with its unit
 */
function typedTime(box, typed) {
    const [, amount, unit] = /^\s*0*([1-9]\d*)\s*([smhd])$/.exec(typed) ?? [];
    if (!unit) throw new BadBox(box, 'Type a whole number. For a half, choose a smaller unit.');
    return amount + unit;
}

/**
 * The other menu items that an edit includes. The user has `changed` the boxes of some. The `kept` ones show options
 * that the alarm already has.
 * @param {Menu} menu
 * @param {Item} item
 * @param {Boxes} boxes
 * @returns {{changed: Item[], kept: Item[]}}
 */
function editedItems({groups, comparison}, {edits = []}, {relation, isAny, amounts}) {
    const named = groups[0].filter(({name}) => edits.includes(name));
    const changed = named.filter(({name, box}) => amounts[name].trim() != box?.text);
    /* The value at which an alarm ends belongs to a single threshold, and to one side of it. */
    const canStay = (/** @type {Item} */ {name}) =>
        name != 'ends' || (relation[0] == comparison?.relation[0] && !isAny);
    return {changed, kept: named.filter((other) => !changed.includes(other) && other.box?.isSet && canStay(other))};
}

/**
 * What an item's box says, for its `choice`.
 * @param {Item} item
 * @param {Boxes} boxes
 * @param {Condition | undefined} condition
 */
function amountOf({name, box}, {amounts}, condition) {
    const readers = {time: typedTime, band: typedBand, end: distanceTo};
    return box ? readers[box.kind](name, amounts[name], condition) : '';
}

/**
 * The Choice that an item makes of the menu's boxes. Throws BadBox.
 * @param {Menu} menu
 * @param {Item} item
 * @param {Boxes} boxes
 * @returns {Choice | undefined}
 */
function choiceOf(menu, item, boxes) {
    const condition = item.compares ? conditionOf(menu, boxes) : undefined;
    const choice = item.choice?.(amountOf(item, boxes, condition));
    const selected = item.selects && boxes.isTyped && conditionOf(menu, boxes);
    if (selected) return {...choice, options: [typedSelector(menu.filter, selected)]};
    const {changed, kept} = editedItems(menu, item, boxes);
    const filled = changed.filter(({name}) => name != 'ends' || boxes.amounts[name].trim() != '');
    const optionsOf = (/** @type {Item} */ other) => other.choice?.(amountOf(other, boxes, condition)).options ?? [];
    const further = filled.map(optionsOf);
    return (
        choice && {...choice, condition, further, kept: kept.map(optionsOf), dropsEnd: filled.length < changed.length}
    );
}

/**
 * The condition that the user has set, for an item that needs none. Throws BadBox.
 * @param {Menu} menu
 * @param {Item} item
 * @param {Boxes} boxes
 */
function typedCondition(menu, {compares, selects}, boxes) {
    const hasValue = boxes.value.trim() != '' || menu.field?.json == '""' || boxes.relation == IS_NULL;
    return !compares && !selects && boxes.isTyped && hasValue ? conditionOf(menu, boxes) : undefined;
}
