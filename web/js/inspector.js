/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The chosen message: its editor, why the filter delivers it or not, and what the filters of a client do with it.
 */
'use strict';

/** @type {Message} shown until there is a real one */
const example = {
    topic: 'sensor/1/temperature',
    properties: [['location', 'roomA']],
    attributes: {},
    payload: '{"temperature":26.5}',
    bytes: 20,
    time: Date.now(),
};
let chosen = example;
/** @type {'placeholder' | 'received' | 'edited'} the next message replaces a placeholder */
let chosenAs = 'placeholder';
/** @type {Verdict | undefined} of the filter, for the chosen message alone */
let verdict;

/** Give the example a topic that a topic filter matches. @param {string} topicFilter */
function adaptExample(topicFilter) {
    if (chosen != example || !isTopicFilter(topicFilter)) return;
    example.topic = topicFilter.replace(/^#$/, 'sensor/1/temperature').replace(/[+#]/g, '1');
    fillEditor();
}

function fillEditor() {
    input('message-topic').value = chosen.topic;
    input('message-properties').value = chosen.properties.map(pair => pair.join('=')).join('\n');
    input('message-payload').value = readable(chosen.decoded ?? chosen.payload ?? '');
}

/** @param {Message} message */
function choose(message) {
    chosen = message;
    chosenAs = 'received';
    verdict = undefined;
    show($('published'));
    fillEditor();
    refreshSoon();
}

/** The user has chosen a message. On a phone its card is below the list. @param {Message} message */
function inspect(message) {
    choose(message);
    showMessages();
    const card = $('message-card');
    const {top} = card.getBoundingClientRect();
    const isByKeyboard = $('messages').querySelector(':focus-visible') != null;
    if (top < 0 || (top > innerHeight - 100 && !isByKeyboard)) card.scrollIntoView({behavior: 'smooth'});
}

/** Only what was edited changes: the editor cannot show everything as it is. @param {Event} event */
function editMessage({target}) {
    const {id, value} = /** @type {HTMLInputElement} */ (target);
    chosen = {...chosen};
    if (id == 'message-topic') chosen.topic = value;
    else if (id == 'message-properties') chosen.properties = [...value.matchAll(/^(.*?)=(.*)$/gm)].map(([, name, text]) => [name, text]);
    else if (chosen.decoded !== undefined) chosen.decoded = value;
    else Object.assign(chosen, {payload: value, payloadHex: undefined, undecodable: undefined, bytes: bytesOf(value).length});
    chosenAs = 'edited';
    show($('published'));
    refreshSoon();
}

/** The fields of the chosen message, each with a filter that it satisfies. */
const suggestions = () =>
    fieldsFor(chosen, input('filter').value)
        .map(field => ({...field, filter: filterFor(field)}))
        .filter(({filter}) => filter);

/** @param {{filter: string}} suggestion */
const filterLink = ({filter}) => make('a.code', {href: addressOf(input('topic').value, filter)}, filter);

function showFields() {
    const found = suggestions();
    const payload = found.filter(({isProperty}) => !isProperty).slice(0, 100);
    const properties = found.filter(({isProperty}) => isProperty).slice(0, 100);
    showItems($('payload-fields'), payload.map(filterLink));
    showItems($('property-fields'), properties.map(filterLink));
    $('payload-group').hidden = payload.length == 0;
    $('property-group').hidden = properties.length == 0;
    $('fields').hidden = found.length == 0;
}

function chosenTitle() {
    if (chosen == example) return 'An example: edit it';
    return chosenAs == 'edited' ? 'Your message' : 'This message';
}

/** @returns {Fate | undefined} */
function chosenFate() {
    const fate = replay?.fates.get(chosen);
    if (fate || verdict?.match === undefined) return fate;
    const {arrives, payload} = verdict;
    if (arrives === undefined) return {state: 'held back'};
    return arrives * 1000 > Date.now() + 1 ? {state: 'waits', arrives, payload} : {state: 'delivered', payload};
}

function showChosen() {
    const topicFilter = input('topic').value;
    show($('message-title'), chosenTitle());
    showFields();
    show($('payload-kind'), chosen.decoded ? `Payload, decoded from ${counted(chosen.bytes, 'byte')}` : 'Payload');
    input('message-payload').placeholder = payloadRemark(chosen);
    $('value').hidden = true;
    if (isTopicFilter(topicFilter) && !isFor(topicFilter, chosen.topic)) {
        showVerdict('verdict', false, '– another topic');
        return showSentences('reason', [`The topic filter ${topicFilter} is not for ${chosen.topic}.`]);
    }
    const fate = chosenFate();
    const {sign, text} = wordsFor(fate, chosen);
    showVerdict('verdict', fate?.state == 'delivered', `${sign} ${text}`);
    showSentences('reason', [
        (input('filter').value.trim() && verdict?.reason) || chosen.undecodable,
        verdict?.match && fate?.state == 'held back' && 'The delivery options hold it back.',
        fate?.isUnfiltered && 'It arrives because it is retained.',
    ]);
    $('value').hidden = fate?.payload === undefined || fate.state == 'held back';
    show($('value'), 'The client gets ', make('code', fate?.payload ?? ''));
}

/** The chosen message, for a command. */
function describeChosen() {
    if (!isWhole(chosen)) throw new Failure('This message is too large to try.');
    return described(chosen);
}

async function showDelivery() {
    const clientid = input('client').value;
    let answer;
    let problem = 'Any client of this broker, also one that is not connected now.';
    try {
        if (clientid != '') answer = await ask('testDelivery', {clientid, ...describeChosen()});
    } catch (error) {
        problem = textOf(error);
    }
    const [title, reason] = answer ? explainDelivery(answer) : ['', problem];
    showVerdict('client-verdict', answer?.result == 'delivered', title);
    showSentences('client-reason', [reason]);
    show($('tried'), ...(answer?.subscriptions ?? []).map(triedItem));
}

/** @param {Answers['testDelivery']} answer */
function explainDelivery({result, rule, reason, unfiltered}) {
    const caveat = 'access control (acl_file, dynamic security) allows the topic. The plugin cannot check that.';
    return {
        delivered: ['✓ passes its filters', `It arrives only if ${caveat}`],
        'held back': ['– held back', 'All of its filters hold the message back.'],
        'not subscribed': ['– not subscribed', 'It has no subscription for this topic.'],
        denied: ['– denied', `Rule ${rule} does not let it read the message: ${reason}`],
        unknown: ['? unknown', `It has ${counted(unfiltered, 'subscription')} without a filter. The message arrives if one matches, and ${caveat}`],
    }[result];
}

/** @param {Answers['testDelivery']['subscriptions'][number]} subscription */
function triedItem({topic, expression, match, reason = '', remembers, notes = []}) {
    const filter = readableFilter(expression);
    return make(
        'li',
        make(match ? 'span.yes' : 'span.no', match ? '✓ ' : '– '),
        make('a.code', {href: addressOf(topic, filter, input('client').value)}, `${topic}?${filter}`),
        make('p.soft', reason, match && remembers ? '\nIts options decide too, by the messages before.' : ''),
        make('p.no', notes.join(' · ')),
    );
}

$('message-card').oninput = editMessage;
$('payload-fields').onkeydown = $('property-fields').onkeydown = event => void moveFocus(event, 'ArrowLeft', 'ArrowRight');
$('client').onfocus = () =>
    ask('listFilters', {sort: 'clientid'}).then(({filters}) => suggest('clients', new Set(filters.map(({clientid}) => clientid))), textOf);
fillEditor();
