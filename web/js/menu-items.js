/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What the menus of a value and of a topic offer, in plain words.
 */
'use strict';

/**
 * @typedef {object} Item a row of the menu
 * @property {string} name
 * @property {string} label
 * @property {string} hint
 * @property {Element[]} [controls]
 * @property {string} [topic] the topic filter that it sets. Missing: the one that is chosen under "On"
 * @property {(amount: string) => Choice} [choice] gets the time or number of its controls
 */

const DANGER = /leak|flood|smoke|fire|gas(?!\w)|monoxide/i; /* such an alarm must also come at the start */

/** Begins with the time that the filter has for this option. @param {string} usual such as 'every:1m' */
function timeControls(usual) {
    const [amount, unit] = timeIn(optionIn(input('filter').value, new RegExp('^' + kindOf(usual))) ?? '') ?? timeIn(usual) ?? [];
    const units = Object.entries(UNITS).map(([value, name]) => make('option', {value}, value == unit ? {selected: ''} : {}, name + 's'));
    return [make('input', {type: 'number', min: 1, required: '', value: String(amount), 'aria-label': 'Time'}), make('select', {'aria-label': 'Unit'}, ...units)];
}

/** Whether a click on a value has anything to offer. @param {Field} field */
const hasMenu = field => typeof field.json != 'object' && field.path != '' && Boolean(hasKey(field) || comparisonFor(field, '='));

/** @param {Field} field @param {Message} message @returns {(Item | false)[]} */
function conditionItems(field, message) {
    const withOptions = (/** @type {string[]} */ ...options) => ({options, condition: conditionOn(field)});
    const [label, hint] = optionIn(input('filter').value, /^becomes/)
        ? ['Use this in the present alarm', 'Only the condition changes.']
        : ['Only such messages', 'All other messages are held back.'];
    return [
        {name: 'condition', label, hint, choice: () => withOptions()},
        {name: 'once', label: 'Warn once', hint: 'One message for each topic when this begins. The next comes only after it has ended.', choice: () => withOptions('becomes')},
        {
            name: 'lasted',
            label: 'Warn when it has lasted',
            hint: 'One message when this has been true for so long, as for a door that was left open.',
            controls: timeControls('becomes:10m'),
            choice: time => withOptions('becomes:' + time),
        },
        !DANGER.test(`${message.topic} ${field.path}`) && {
            name: 'finished',
            label: 'Tell me when it has finished, after',
            hint: 'As for a washing machine: it must have been running first. Never use this for leaks or smoke.',
            controls: timeControls('becomes:3m'),
            choice: time => withOptions('becomes:' + time, 'skip:first'),
        },
    ];
}

/** @param {Field} field @param {Message} message @returns {(Item | false)[]} */
function optionItems(field, message) {
    const {path, isProperty, json} = field;
    const filter = input('filter').value;
    const isNumber = !isNaN(numberIn(field));
    const by = {type: 'number', min: 1e-6, max: 1e15, step: 'any', placeholder: 'any', value: argumentOf(optionIn(filter, /^by:[\d.]+$/) ?? '')};
    return [
        {
            name: 'changed',
            label: isNumber ? 'Only when it changes, by' : 'Only when it changes',
            hint: 'Messages without this field are held back too.',
            controls: isNumber ? [make('input', by, {'aria-label': 'Smallest change'})] : [],
            choice: amount => ({options: ['changed:' + path, ...(amount ? ['by:' + amount] : [])]}),
        },
        json !== undefined && {
            name: 'ignore',
            label: 'Only changes, but ignore this field',
            hint: 'A message arrives if any other field has changed. Ignore times and the link quality, for example.',
            choice: () => ({options: ['changed', 'except:' + path]}),
        },
        !isNumber && optionIn(filter, /^(every|changed)/) !== undefined && {
            name: 'unless',
            label: 'Always deliver it when it is set',
            hint: 'For buttons: a second, equal press is no change, but should arrive.',
            choice: () => ({options: ['unless:' + path]}),
        },
        isNumber && !isProperty && message.decoded === undefined && {
            name: 'mean',
            label: 'The mean over',
            hint: 'One message for each interval, with the mean in this field.',
            controls: timeControls('every:1m'),
            choice: time => ({options: ['every:' + time, 'mean:' + path]}),
        },
        path != '$payload' && {name: 'get', label: 'Only this value', hint: 'The value arrives without the message around it.', choice: () => ({options: ['get:' + path]})},
    ];
}

/** Whether two messages have mostly the same fields. @param {Message} message @param {Message | undefined} other */
function isLike(message, other) {
    const [own, others] = [valuesOf(message), other && valuesOf(other)];
    return [...own.keys()].filter(path => others?.has(path)).length >= own.size / 2;
}

/** The topic filters for a message, the narrowest first. @param {Message} message @returns {Item[]} */
function scopeItems(message) {
    const {topic} = message;
    if (!isTopicFilter(topic)) return [];
    const like = patternFor(topic, [...seen.latest.keys()], other => isLike(message, seen.latest.get(other)));
    const [first] = topic.split('/');
    const items = [
        {name: 'only', label: 'Only this topic', topic},
        {name: 'like', label: 'All like it', topic: like},
        {name: 'below', label: 'All below', topic: first + '/#'},
        {name: 'all', label: 'All topics', topic: '#'},
    ];
    const hintFor = (/** @type {string} */ filter) => `The console has seen ${counted([...seen.latest.keys()].filter(other => isFor(filter, other)).length, 'such topic')}.`;
    return items.filter(item => isFor(item.topic, topic)).map(item => ({...item, hint: hintFor(item.topic)}));
}

/** @returns {Item} */
const quietItem = () => ({
    name: 'quiet',
    label: 'Warn when it goes quiet for',
    hint: 'The last message arrives again, once, if no other has followed in this time.',
    controls: timeControls('silent:15m'),
    choice: time => ({options: ['silent:' + time]}),
});
