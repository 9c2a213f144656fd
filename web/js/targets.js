/* SPDX-License-Identifier: BSD-3-Clause
 *
 * "Use this subscription": a tab for each target, and the buttons that copy. snippets.js and home-assistant.js write the texts.
 */
'use strict';

/** @type {Record<string, (subscription: Subscription) => Element[]>} the rows of each tab */
const TARGETS = {
    mosquitto_sub: (wanted) => [programRow('mosquitto_sub', 'sh', shellSnippet, wanted)],
    Python: (wanted) => [programRow('Python', 'py', pythonSnippet, wanted)],
    'MQTT.js': (wanted) => [programRow('MQTT.js', 'js', nodeSnippet, wanted)],
    'Node-RED': (wanted) => [nodeRedRow(wanted)],
    Telegraf: (wanted) => [telegrafRow(wanted)],
    'Home Assistant': homeAssistantRows,
};
const TARGET_NAMES = Object.keys(TARGETS);
const ALWAYS_PREFIXED = ['Node-RED', 'Trigger or entity']; /* names of rows */
const PRINTING_TARGETS = ['mosquitto_sub', 'Python', 'MQTT.js'];
const TARGET_KEY = 'snippet target';

let chosenTarget = TARGET_NAMES.find((name) => name == storage('localStorage')?.getItem(TARGET_KEY)) ?? TARGET_NAMES[0];

/** @param {string} name */
function chooseTarget(name) {
    chosenTarget = name;
    storage('localStorage')?.setItem(TARGET_KEY, name);
    if (offered) showSnippets(offered);
}

/** @param {string} name */
function targetTab(name) {
    const attributes = {type: 'button', role: 'tab', name, 'aria-selected': name == chosenTarget};
    return clickable(() => chooseTarget(name), make('button', attributes, name));
}

/** @param {Subscription} subscription */
function showSnippets(subscription) {
    if (offered?.topic != subscription.topic) input('joins').checked = false;
    offered = subscription;
    show($('result'), snippetRow('Subscription', stringToCopy(subscription)));
    showItems($('targets'), TARGET_NAMES.map(targetTab));
    $('target').ariaLabel = chosenTarget;
    for (const part of all('[data-targets]')) part.hidden = !part.dataset.targets?.split(',').includes(chosenTarget);
    const onlyPrints = PRINTING_TARGETS.includes(chosenTarget);
    const joins = onlyPrints ? input('joins').checked : chosenTarget != 'Home Assistant';
    const isWorker = isShared(subscription.topic) && joins;
    $('joins-label').hidden = !(isShared(subscription.topic) && onlyPrints);
    show($('uses'), ...TARGETS[chosenTarget](subscription), ...(isWorker ? [removalRow(subscription)] : []));
    if (isWorker) $('snippet-user-label').hidden = false;
    $('worker-name-label').hidden = !isWorker;
    showWorkerName(subscription);
    $('entry-user-label').hidden = !$('uses').querySelector('[data-name="Default filter"]');
}

/** The field is written only for another group, because the user may be typing. @param {Subscription} subscription */
function showWorkerName(subscription) {
    const field = input('worker-name');
    const proposed = proposedWorkerName(subscription);
    if (field.placeholder == proposed) return;
    field.placeholder = proposed;
    field.value = typedWorkerNames.get(subscription.topic) ?? proposed;
}

$('worker-name').oninput = () => {
    if (offered) typedWorkerNames.set(offered.topic, input('worker-name').value);
};

$('targets').onkeydown = (event) => {
    const at = TARGET_NAMES.indexOf(chosenTarget);
    const next = {ArrowLeft: at - 1, ArrowRight: (at + 1) % TARGET_NAMES.length, Home: 0, End: -1}[event.key];
    if (next === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    const tab = itemsOf($('targets')).at(next);
    tab?.focus();
    tab?.click();
};

/* ---- rows, and copying them ---- */

/** @param {string} page */
const manualLink = (page, text = 'Manual') => make('a', {href: 'manual.html#' + page, target: 'manual'}, text);

let copied = '';
/** @type {Subscription | undefined} the subscription that the snippets show */
let offered;
/** @type {Subscription[]} the subscriptions that were copied in this visit, in any form */
const copiedBefore = [];

/** Why the broker refuses every prefix, or '' if it does not. */
let prefixRefusal = '';

/** Ask at each refresh, because a reload of the broker can change plugin_opt_delivery_options. */
async function findPrefixRefusal() {
    const answer = await ask('testFilter', {subscription: subscriptionOf('t', openFilter, true).text});
    prefixRefusal = answer.valid ? '' : answer.text;
}

/** Whether a client can have two filters on a topic filter, as prefixes. @param {string} topic */
const takesTwoFilters = (topic) => !topic.startsWith('$') && !prefixRefusal;

/**
 * Warn if an earlier copy has the same topic filter, because a client can have only one of the two.
 * @param {Subscription | undefined} subscription undefined: it is not valid
 */
function showReplaced(subscription) {
    const isReplaced = (/** @type {Subscription} */ {topic, expression}) =>
        subscription?.isPlain == false &&
        !(subscription.hasPrefix && takesTwoFilters(topic)) &&
        topic == subscription.topic &&
        expression != subscription.expression;
    const earlier = copiedBefore.filter(isReplaced).at(-1);
    $('replaces').hidden = !earlier;
    if (!earlier) return;
    const [problem, advice] = takesTwoFilters(earlier.topic)
        ? ['On one connection, this would replace ', 'To have both, choose "Filter as topic prefix".']
        : ['One connection cannot have both this and ', 'Use a second connection.'];
    const code = make('code', earlier.isPlain ? earlier.topic : earlier.text);
    show($('replaces'), problem, code, `, which you copied before. ${advice}`);
}

/**
 * @param {string} name
 * @param {string} text
 * @param {Child[]} [help]
 */
function snippetRow(name, text, help = [], warning = '') {
    const button = make(
        'button',
        {type: 'button'},
        text == copied ? 'Copied' : 'Copy',
        make('span.only-heard', ` ${name}`),
    );
    const pieces = text.split(/(?<=\/)/).flatMap((piece) => [new Text(piece), make('wbr')]); /* break at a slash */
    const value = make('dd', make('p.caution', warning), make('p.label', ...help), make('pre', ...pieces), button);
    return make('div', {'data-name': name}, make('dt', name), value);
}

/**
 * A row with nothing to copy.
 * @param {string} name
 * @param {string} warning
 * @param {Child[]} advice
 */
const adviceRow = (name, warning, advice) =>
    make('div', {'data-name': name}, make('dt', name), make('dd', make('p.caution', warning), make('p', ...advice)));

/**
 * Takes the place of a row that needs a prefix, if the broker refuses those.
 * @param {string} name
 * @param {string} page of the manual
 */
const refusedPrefixRow = (name, page) =>
    adviceRow(name, `The broker would refuse the prefix that this needs: ${prefixRefusal}.`, [
        'Do not write topic?filter instead, because this program silently loses those messages. ',
        manualLink(page),
    ]);

/**
 * Remember a copy, unless it has a prefix and so leaves room for another.
 * @param {Subscription} subscription
 * @param {string} row the name of the row that was copied
 */
function rememberCopy({topic, filter, hasPrefix}, row) {
    const written = subscriptionOf(topic, filter, (hasPrefix && row != 'Telegraf') || ALWAYS_PREFIXED.includes(row));
    if (!(written.hasPrefix && takesTwoFilters(topic))) copiedBefore.push(written);
}

$('result').onclick = $('uses').onclick = ({target}) => {
    if (!(target instanceof HTMLButtonElement && target.previousSibling)) return;
    copied = target.previousSibling.textContent ?? '';
    copy(target, copied);
    if (offered) rememberCopy(offered, target.closest('div')?.dataset.name ?? '');
    refresh();
};
