/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The menu of a value and of a topic. menu-items.js says what it offers, and choices.js writes the filter.
 */
'use strict';

const MENU_GAP = 8; /* pixels */

const menuDialog = /** @type {HTMLDialogElement} */ ($('menu'));

/* ---- the controls above the items ---- */

/** The row "below, above, equals". It begins with the threshold that the filter has. @param {Field} field */
function showComparison(field) {
    const isNumber = !isNaN(numberIn(field));
    const thresholds = isNumber ? thresholdsOf(input('filter').value, field) : [];
    const {relation = isNumber ? '<' : '=', value = field.value} = thresholds.at(-1) ?? {};
    const relations = isNumber ? {'<': 'below', '>': 'above', '=': 'equals'} : {'=': 'equals', '!=': 'is not'};
    const radio = (/** @type {string} */ sign) => make('input', {type: 'radio', name: 'relation', value: sign}, sign == relation[0] ? {checked: ''} : {});
    $('relations').replaceChildren(...Object.entries(relations).map(([sign, words]) => make('label', radio(sign), words)));
    const readOnly = !isNumber && (!clauseFor(field, '=') || /\p{C}/u.test(value)); /* a text field would change it */
    Object.assign(input('threshold'), {type: isNumber ? 'number' : 'text', readOnly, value: isNumber ? value.trim() : value.slice(0, MAX_COMPARED_LENGTH)});
    /* The threshold of "above" is not the one of "below". A number that the user has typed stays. */
    $('relations').oninput = ({target}) => {
        const sign = /** @type {HTMLInputElement} */ (target).value;
        if (isNumber) input('threshold').value = (thresholds.find(({relation}) => relation[0] == sign) ?? field).value.trim();
    };
    $('threshold').oninput = () => ($('relations').oninput = null);
}

/** @param {Field} field @returns {Condition} */
function conditionOn(field) {
    const relation = /** @type {Relation} */ (/** @type {HTMLInputElement} */ (menuDialog.querySelector('[name=relation]:checked')).value);
    const {readOnly, type, value} = input('threshold');
    const needsSql = type == 'number' && relation == '=' && value != field.value && /\D/.test(value + field.value);
    return {field: readOnly ? field : {...field, value}, relation, needsSql};
}

/** The list "On". @param {Message} message @param {string} selected a topic filter */
function showScopes(message, selected) {
    const labels = new Map([[withoutGroup(input('topic').value), 'As now']]);
    for (const {topic = '', label} of scopeItems(message).reverse()) labels.set(topic, label);
    $('scope').replaceChildren(...[...labels].reverse().map(([value, label]) => make('option', {value}, `${label}: ${value}`)));
    input('scope').value = selected;
}

/* ---- opening ---- */

/** @param {Field} field @param {Message} message @param {Element} anchor */
function openValueMenu(field, message, anchor) {
    const compares = Boolean(clauseFor(field, '=') || comparisonFor(field, '='));
    const hasOptions = hasKey(field) && !/^\$(?!payload$)/.test(field.path);
    if (compares) showComparison(field);
    $('comparison').hidden = !compares;
    showScopes(message, withoutGroup(input('topic').value));
    menuDialog.insertBefore($('scope-row'), $('comparison'));
    openMenu(field.path, anchor, compares ? conditionItems(field, message) : [], hasOptions ? optionItems(field, message) : []);
}

/** @param {Message} message @param {Element} anchor */
function openTopicMenu(message, anchor) {
    const present = withoutGroup(input('topic').value);
    $('comparison').hidden = true;
    showScopes(message, present.endsWith('#') ? message.topic : present); /* few houses want a watchdog on everything */
    menuDialog.insertBefore($('scope-row'), $('more-choices'));
    openMenu(message.topic, anchor, scopeItems(message), [quietItem()]);
}

/** @param {string} title @param {Element} anchor @param {(Item | false)[]} first @param {(Item | false)[]} second */
function openMenu(title, anchor, first, second) {
    show($('menu-title'), title);
    $('choices').replaceChildren(...first.flatMap(item => (item ? menuRow(item) : [])));
    $('more-choices').replaceChildren(...second.flatMap(item => (item ? menuRow(item) : [])));
    menuDialog.classList.remove('has-conflict');
    menuDialog.showModal();
    placeMenu(anchor.getBoundingClientRect());
    itemsOf($('choices')).concat(itemsOf($('more-choices')))[0].focus();
    if (input('threshold').type == 'number' && !$('comparison').hidden && !matchMedia('(pointer: coarse)').matches) {
        $('threshold').focus();
        input('threshold').select();
    }
}

/** Beside the card, so that its values and the plot stay in view, and if possible below the subscription. @param {DOMRect} anchor */
function placeMenu(anchor) {
    const within = (/** @type {number} */ wanted, /** @type {number} */ room) => `${Math.max(MENU_GAP, Math.min(wanted, room - MENU_GAP))}px`;
    const beside = $('message-card').getBoundingClientRect().left - menuDialog.offsetWidth + MENU_GAP;
    const [left, top] = beside > 0 ? [beside, Math.max(anchor.top - 2 * MENU_GAP, $('outcome').getBoundingClientRect().bottom)] : [anchor.left, anchor.bottom];
    menuDialog.style.setProperty('--left', within(left, innerWidth - menuDialog.offsetWidth));
    menuDialog.style.setProperty('--top', within(top, innerHeight - menuDialog.offsetHeight));
}

/** @param {Item} item */
function menuRow(item) {
    const detail = item.topic === undefined ? [] : [' ', make('span.code.soft', item.topic)];
    const button = make('button', {'aria-describedby': 'menu-hint'}, item.label, ...detail);
    const row = /** @type {HTMLFormElement} */ (make('form', {'data-choice': item.name}, button, ...(item.controls ?? [])));
    const point = () => showPreview(item, row);
    for (const event of ['focusin', 'pointerenter']) row.addEventListener(event, point);
    row.onsubmit = event => {
        event.preventDefault();
        takeItem(item, row).catch(error => show($('menu-hint'), make('span.bad', textOf(error))));
    };
    return row;
}

/* ---- choosing ---- */

/** @param {Element} row */
const amountIn = row =>
    [.../** @type {NodeListOf<HTMLInputElement>} */ (row.querySelectorAll('input, select'))]
        .map(({type, value}) => (type == 'number' && value ? Number(value) : value))
        .join('');

/** The subscription that an item would make. @param {Item} item @param {Element} row */
function outcomeOf(item, row) {
    const filter = input('filter').value;
    const choice = item.choice?.(amountIn(row));
    const outcome = choice ? withChoice(filter, choice) : {filter, replaced: [], why: ''};
    return {...outcome, choice, topic: withTopic(input('topic').value, item.topic ?? input('scope').value)};
}

/** @param {{topic: string, filter: string}} subscription */
const showOutcome = ({topic, filter}) => show($('menu-result'), filter.trim() ? subscriptionOf(topic, filter).text : topic);

/** @param {Item} item @param {Element} row */
function showPreview(item, row) {
    const outcome = outcomeOf(item, row);
    const isJoined = outcome.choice?.condition && partsOf(outcome.filter).conditions.length > 1;
    for (const other of all('#menu form')) other.classList.toggle('pointed', other == row);
    show($('menu-hint'), item.hint, isJoined ? make('b', ' All conditions must be true together.') : '');
    showOutcome(outcome);
    menuDialog.oninput = () => showPreview(item, row);
}

/** Why the plugin refuses a filter; undefined: it does not. @param {string} filter */
async function faultOf(filter) {
    const answer = await ask('testFilter', {expression: subscriptionOf('', filter).expression});
    return answer.valid ? undefined : answer.text;
}

/** @param {Item} item @param {Element} row */
async function takeItem(item, row) {
    const present = input('filter').value;
    const outcome = outcomeOf(item, row);
    if (outcome.choice?.condition && !input('threshold').reportValidity()) return;
    if (outcome.choice && present.trim()) {
        const [before, after] = await Promise.all([present, outcome.filter].map(faultOf));
        if (after && !before) Object.assign(outcome, withChoice('', outcome.choice), {replaced: [present], why: `The broker would refuse both together: ${after}`});
    }
    if (!menuDialog.open) return;
    if (outcome.replaced.length) return showConflict(outcome, row);
    takeOutcome(outcome);
}

/** @param {{topic: string, filter: string}} subscription */
function takeOutcome({topic, filter}) {
    menuDialog.close();
    goTo(topic, filter);
}

/** @param {Outcome & {topic: string}} outcome @param {Element} row */
function showConflict(outcome, row) {
    show($('conflict-why'), outcome.why);
    show($('conflict-parts'), outcome.replaced.join('&'));
    showOutcome(outcome);
    menuDialog.classList.add('has-conflict');
    $('replace').onclick = () => takeOutcome(outcome);
    $('keep').onclick = () => {
        menuDialog.classList.remove('has-conflict');
        itemsOf(row)[0].focus();
    };
    $('keep').focus();
}

/** @param {KeyboardEvent} event */
menuDialog.onkeydown = event => {
    const buttons = all('#menu form button');
    const at = buttons.findIndex(button => button == event.target);
    const step = event.target == $('threshold') ? {Enter: 1}[event.key] : at >= 0 && {ArrowDown: 1, ArrowUp: -1}[event.key];
    if (!step) return;
    event.preventDefault();
    buttons.at((at + step) % buttons.length)?.focus();
};

/** A click beside the dialog closes it, but not the end of a text selection. @param {PointerEvent} event */
menuDialog.onpointerdown = ({target, clientX, clientY}) => {
    const {left, right, top, bottom} = menuDialog.getBoundingClientRect();
    const isBeside = target == menuDialog && (clientX < left || clientX > right || clientY < top || clientY > bottom);
    menuDialog.onclick = isBeside ? () => menuDialog.close() : null;
};
$('menu-close').onclick = () => menuDialog.close();
$('topic-menu').onclick = () => openTopicMenu(chosen, $('topic-menu'));
