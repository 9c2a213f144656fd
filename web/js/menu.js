/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The menu of a value and of a topic. menu-items.js says what it offers, and answers.js what a click makes.
 */
'use strict';

const MENU_GAP = 8; /* pixels */

const menuDialog = /** @type {HTMLDialogElement} */ ($('menu'));

/** @type {Menu} the one that is open */
let menu;
/** @type {Pick<Boxes, 'scope' | 'isForEach'>} until the user sets them, these two show what the pointed item would do */
let touched = {};

/* ---- the controls above the items ---- */

/** One button of a switch. @param {string} name @param {string} value @param {Child[]} words */
const radio = (name, value, ...words) => make('label', make('input', {type: 'radio', name, value}), ...words);

/** @param {string} name of a switch */
const radiosOf = name => /** @type {HTMLInputElement[]} */ (all(`#menu [name=${name}]`));

/** @param {string} name of a switch @param {string} value */
const setSwitch = (name, value) => radiosOf(name).forEach(button => (button.checked = button.value == value));

function showComparison() {
    const {filter, field, comparison} = menu;
    $('comparison').hidden = !comparison;
    if (!field || !comparison) return;
    const wordsOf = (/** @type {Relation} */ sign) => ({'=': 'equals', '!=': 'is not'})[sign] ?? RELATIONS[sign].slice('is '.length);
    $('relations').replaceChildren(...comparison.relations.map(sign => radio('relation', sign, wordsOf(sign))));
    setSwitch('relation', comparison.relation);
    Object.assign(input('threshold'), {readOnly: comparison.isFixed, value: comparison.value.slice(0, MAX_COMPARED_LENGTH)});
    /* In a range, "above" and "below" each have their threshold. A number that the user has typed stays. */
    $('relations').oninput = ({target}) => {
        const sign = /** @type {HTMLInputElement} */ (target).value;
        const own = comparisonsOf(partsOf(filter), field).find(({relation}) => relation == sign);
        if (!isNaN(numberIn(field))) input('threshold').value = own?.value ?? (isThreshold(sign) ? comparison.value : trimmed(field.value));
    };
    $('threshold').oninput = () => ($('relations').oninput = null);
}

/** The rows "On" and "For each". */
function showScopes() {
    const {field, scopes, identifier} = menu;
    const buttons = scopes.map(({name, label, topic, nTopics, nWithField}) => {
        const n = name == 'all' ? nWithField : nTopics;
        const size = make('span.size', count(n), make('span.only-heard', n == 1 ? ' topic' : ' topics'));
        const button = radio('scope', topic, label, ...(name == 'only' ? [] : [' ', size]));
        return Object.assign(button, {title: topic});
    });
    $('scopes').replaceChildren(...buttons);
    const names = perNamesOf(menu);
    $('each-row').hidden = names == '';
    show($('each-words'), 'For each ', make('code', names), identifier?.path == names ? ` separately: this topic has had ${identifier.nValues}` : ' separately');
    for (const id of ['scope-row', 'each-row']) menuDialog.insertBefore($(id), $(field ? 'comparison' : 'more-choices'));
}

/* ---- opening ---- */

/** @param {Field} field @param {Message} message @param {Element} anchor */
const openValueMenu = (field, message, anchor) => openMenu(valueMenu(editorNow(), message, field), anchor);

/** @param {Menu} opened @param {Element} anchor */
function openMenu(opened, anchor) {
    [menu, touched] = [opened, {}];
    show($('menu-title'), menu.field?.path ?? menu.message.topic);
    showComparison();
    showScopes();
    $('choices').replaceChildren(...menu.groups[0].map(menuRow));
    $('more-choices').replaceChildren(...menu.groups[1].map(menuRow));
    menuDialog.classList.remove('has-question');
    menuDialog.showModal();
    all('#menu form button')[0].focus();
    placeMenu(anchor.getBoundingClientRect());
    if (menu.comparison?.relations.includes('<') && !matchMedia('(pointer: coarse)').matches) {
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

/** An input of the type "number" would drop the comma of 0,5. @param {Item} item */
function controlsOf({box}) {
    if (!box) return [];
    const plain = {autocomplete: 'off', spellcheck: false};
    if (box.kind == 'band') return [make('input', plain, {value: box.text, placeholder: 'any', 'aria-label': 'Smallest change'})];
    if (box.kind == 'end') return [make('input', plain, {value: box.text, 'aria-label': 'Value that ends the alarm'})];
    const units = Object.entries(UNITS).map(([value, name]) => make('option', {value}, box.text.endsWith(value) ? {selected: ''} : {}, name + 's'));
    return [make('input', plain, {value: box.text.slice(0, -1), inputmode: 'numeric', 'aria-label': 'Time'}), make('select', {'aria-label': 'Unit'}, ...units)];
}

/** @param {Item} item */
function menuRow(item) {
    const detail = item.topic === undefined ? [] : [' ', make('span.code.soft', item.topic)];
    const button = make('button', {'aria-describedby': 'menu-hint'}, item.label, ...detail);
    const row = /** @type {HTMLFormElement} */ (make('form', {'data-choice': item.name}, button, ...controlsOf(item)));
    const outcome = outcomeOf(item, row);
    const isPresent = !(outcome instanceof BadBox || outcome.why) && outcome.proposals[0].topic == menu.topic && outcome.proposals[0].filter == menu.filter;
    if (isPresent) button.ariaCurrent = 'true';
    const point = () => showPreview(item, row);
    for (const event of ['focusin', 'pointerenter']) row.addEventListener(event, point);
    row.onsubmit = event => {
        event.preventDefault();
        takeItem(item, row).catch(error => show($('menu-hint'), make('span.bad', textOf(error))));
    };
    return row;
}

/* ---- choosing ---- */

/** What an item would make with the boxes as they are. @param {Item} item @param {Element} row */
function outcomeOf(item, row) {
    const relation = radiosOf('relation').find(({checked}) => checked)?.value ?? '';
    const value = menu.comparison?.isFixed ? menu.comparison.value : input('threshold').value;
    const amount = [.../** @type {NodeListOf<HTMLInputElement>} */ (row.querySelectorAll('input, select'))].map(box => box.value).join('');
    try {
        return proposalsFor(menu, item, {relation, value, amount, ...touched});
    } catch (error) {
        if (error instanceof BadBox) return error;
        throw error;
    }
}

/** @param {Proposal} proposal */
const proposalText = ({topic, filter}) => (filter.trim() ? subscriptionOf(topic, filter).text : topic);

/** @param {Item} item @param {Element} row */
function showPreview(item, row) {
    for (const other of all('#menu form')) other.classList.toggle('pointed', other == row);
    menuDialog.oninput = () => showPreview(item, row);
    const outcome = outcomeOf(item, row);
    if (outcome instanceof BadBox) {
        setSwitch('scope', touched.scope ?? (menu.filter.trim() ? withoutGroup(menu.topic) : proposedScope(menu, item)));
        show($('menu-hint'), item.hint, ' ', make('b.no', outcome.message));
        show($('menu-size'));
        return show($('menu-result'));
    }
    const [proposal] = outcome.proposals;
    const scope = menu.scopes.find(({topic}) => topic == withoutGroup(proposal.topic));
    if (item.choice || touched.scope === undefined) setSwitch('scope', scope?.topic ?? '');
    const hasState = optionIn(proposal.filter, REMEMBERS);
    input('each').checked = touched.isForEach ?? Boolean(hasState ? optionIn(proposal.filter, /^per:/) : menu.identifier?.recurs);
    const isJoined = item.compares && partsOf(proposal.filter).conditions.length > 1;
    show($('menu-hint'), item.hint, make('b', isJoined ? ' All conditions must be true together.' : ''), ' ', make('b.no', cautionFor(menu, item, proposal)));
    show($('menu-result'), proposalText(proposal));
    show($('menu-size'), scope && scope.name != 'only' ? `(${sizeInWords(scope)})` : '');
}

/** @param {Scope} scope */
const sizeInWords = ({nTopics, nWithField}) => counted(nTopics, 'topic') + (nWithField < nTopics ? `, ${count(nWithField)} with this field` : '');

/** Why the plugin refuses a filter; undefined: it does not. @param {string} filter */
async function faultOf(filter) {
    const answer = await ask('testFilter', {expression: subscriptionOf('', filter).expression});
    return answer.valid ? undefined : answer.text;
}

/** @param {Item} item @param {Element} row */
async function takeItem(item, row) {
    const [opened, outcome] = [menu, outcomeOf(item, row)];
    if (outcome instanceof BadBox) {
        (outcome.box == 'value' ? $('threshold') : row.querySelector('input'))?.focus();
        throw outcome;
    }
    const {why, proposals, fresh} = outcome;
    if (!fresh || menu.filter.trim() == '') return takeProposal(proposals[0]);
    const [before, ...faults] = await Promise.all([menu, ...proposals].map(({filter}) => faultOf(filter)));
    if (!menuDialog.open || menu != opened) return;
    const valid = proposals.filter((_, i) => before || !faults[i]);
    if (valid.length == proposals.length) return why ? showQuestion(why, valid, row) : takeProposal(valid[0]);
    showQuestion(`The broker would refuse both together: ${faults.find(Boolean)}`, valid.length ? valid : [fresh], row);
}

/** @param {Proposal} proposal */
function takeProposal({topic, filter}) {
    menuDialog.close();
    goTo(topic, filter);
}

/** @param {string} why @param {Proposal[]} proposals @param {Element} row */
function showQuestion(why, proposals, row) {
    const buttonFor = (/** @type {Proposal} */ proposal) => {
        const attributes = {type: 'button', 'data-answer': proposal.name, 'aria-describedby': 'question-text'};
        return clickable(() => takeProposal(proposal), make('button', attributes, make('b', proposal.label), ' ', make('code', proposalText(proposal))));
    };
    show($('question-text'), why);
    $('answers').replaceChildren(...proposals.map(buttonFor));
    menuDialog.classList.add('has-question');
    $('keep').onclick = () => {
        menuDialog.classList.remove('has-question');
        itemsOf(row)[0].focus();
    };
    $('keep').focus();
}

/* A click also counts on the scope that is already shown. It comes before the event "input". */
$('scopes').onclick = ({target}) => {
    if (target instanceof HTMLInputElement) touched.scope = target.value;
};
$('each').onclick = () => void (touched.isForEach = input('each').checked);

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
$('topic-menu').onclick = () => openMenu(topicMenu(editorNow(), chosen), $('topic-menu'));
