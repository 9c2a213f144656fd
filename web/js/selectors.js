/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Where the menus write where:, so that an alarm or a throttle ignores the other messages of its topics.
 */
'use strict';

/**
 * Whether some recent message of a topic lacks a field.
 * @param {Field} field
 * @param {Message} message
 */
const isOmitted = ({path}, message) => historyOf(message).some((other) => isWhole(other) && !fieldIn(other, path));

/**
 * Whether a number names a sensor or a kind of message. In doubt it is a reading: to select one value of that would
 * silence the alarm.
 * @param {Field} field
 */
const isLabel = (field) => isIdentifier(field) || /^(f?_?port|type|kind|probe|ch|idx|index)$/i.test(field.name);

/**
 * What the messages "like this one" have in common: the value of a field, or, for a reading, that it has one.
 * '' if the field is of no use for that.
 * @param {string} filter
 * @param {Field} field as it was clicked
 */
function likeSelector(filter, field) {
    const parts = partsOf(filter);
    const options = parts.options.filter((option) => !/^(where|per):/i.test(option));
    const isJudged = readingOf(filterOf({...parts, options}))(field) !== undefined;
    const isNumber = !isNaN(numberIn(field));
    /* A selector on a word that the condition judges would ignore the messages that end the alarm. */
    if (isUnknown(field) || isTimestamp(field) || (isJudged && !isNumber)) return '';
    const isReading = isNumber && (isJudged || !isLabel(field));
    return selectorFor(isReading ? {field: {...field, json: 'null'}, relation: '!='} : {field, relation: '='});
}

/**
 * Only a filter that remembers takes a selector. In Sparkplug, most messages lack most metrics.
 * @param {string} filter
 * @param {Field} field as it was clicked
 * @param {Message} message
 * @returns {Item[]}
 */
function selectorItems(filter, field, message) {
    const selector = optionIn(filter, REMEMBERS) && !isSparkplug(message) && likeSelector(filter, field);
    if (!selector) return [];
    return [
        {
            name: 'where',
            heading: HEADINGS.condition,
            label: 'Only look at messages like this one',
            hint: 'For one of several sensors or kinds of message on a topic. All others are ignored: they neither raise nor end an alarm.',
            selects: true,
            choice: () => ({options: [selector], needs: [REMEMBERS, 'changed']}),
        },
    ];
}

/**
 * The selector for what the user has set in the row "If". Throws BadBox.
 * @param {string} filter
 * @param {Condition} condition
 */
function typedSelector(filter, condition) {
    const {field, relation} = condition;
    const ignores = (/** @type {Comparison} */ {value}) =>
        relation == '=' ||
        value == field.value ||
        (isThreshold(relation) &&
            (relation[0] == '<' ? Number(value) > numberIn(field) : Number(value) < numberIn(field)));
    if (optionIn(filter, NEEDS_CONDITION) && comparisonsOf(partsOf(filter), field).some(ignores))
        throw new BadBox('value', 'That would also ignore messages which raise or end the alarm.');
    return selectorFor(condition);
}

/**
 * The user has narrowed the messages to one sensor, and now adds an alarm. If both were its condition, each message of
 * another sensor would end the alarm. So also offer the present conditions as selectors.
 * @param {Question} question
 * @param {Menu} menu
 * @param {Choice} choice
 * @returns {Question}
 */
function withSelectorAnswer({why, answers}, {filter, message}, choice) {
    const before = partsOf(filter);
    const picksSensor = (/** @type {string} */ condition) => {
        const {name = '', relation, value = ''} = comparisonIn(condition, before.dialect) ?? {};
        const field = fieldsOf(message).find((field) => isNameOf(name, field));
        const differs = (/** @type {Message} */ other) => field && valueIn(other, field.path) != field.value;
        const isOwn = choice.condition && isNameOf(name, choice.condition.field);
        return (
            relation == '=' &&
            !isOwn &&
            field?.value == constantIn(value, before.dialect) &&
            historyOf(message).some(differs)
        );
    };
    const both = answers.findIndex((answer) => answer.name == 'both' && optionIn(answer.filter, /^becomes/));
    if (both < 0 || optionIn(filter, ALARM) || isSparkplug(message) || !before.conditions.every(picksSensor))
        return {why, answers};
    const selectors = before.conditions.map(
        (text) => 'where:' + filterOf({...before, options: [], conditions: [text]}),
    );
    const rest = partsWithout(partsOf(answers[both].filter), before.conditions);
    const label = selectors.map(selectorInWords).join(', and ').replace(/^o/, 'O');
    /** @type {Answer} */
    const answer = {
        name: 'where',
        label,
        filter: filterOf({...rest, options: selectors.reduce(withOption, rest.options)}),
    };
    return {why, answers: [...answers.slice(0, both), answer, ...answers.slice(both)]};
}

/**
 * IS NULL is also true for a missing field. On a topic whose other messages lack it, they would all raise the alarm.
 * An alarm that the user only edits keeps its meaning: it may be there to detect the missing field.
 * @param {Answer} answer
 * @param {Menu} menu
 */
function withoutOmissions({name, filter}, {field, message, filter: present}) {
    const isNullAlarm = (/** @type {string} */ text) =>
        optionIn(text, /^becomes/) && partsOf(text).expression == `${field?.sql} IS NULL`;
    const isEdit = name != 'new' && isNullAlarm(present);
    if (!field || !isNullAlarm(filter) || isEdit || !isOmitted(field, message)) return filter;
    const parts = partsOf(filter);
    return filterOf({...parts, options: withOption(parts.options, presenceSelector(field))});
}

/** @param {Field} field */
const presenceSelector = ({sql}) => `where:sql:EXISTS(${sql})`;

/**
 * Whether a filter looks at only one value of a field.
 * @param {string} filter
 * @param {{path: string}} field
 */
const isSelectedBy = (filter, field) =>
    partsOf(filter)
        .options.map(comparisonOfSelector)
        .some((comparison) => comparison?.relation == '=' && isNameOf(comparison.name, field));
