/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The chosen message: why the filter delivers it or not, and what the filters of a client do with it.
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
/** @typedef {'placeholder' | 'clicked' | 'edited'} Choice a placeholder is the example or the first message: the user has not chosen it */
/** @type {Choice} */
let chosenAs = 'placeholder';
/** @type {Verdict | undefined} of the filter, for the chosen message alone */
let verdict;

/** Give the example a topic that a topic filter matches. @param {string} topicFilter */
function adaptExample(topicFilter) {
    if (!isTopicFilter(topicFilter)) return;
    example.topic = topicFilter.replace(/^#$/, 'sensor/1/temperature').replace(/[+#]/g, '1');
    if (chosen == example) input('message-topic').value = example.topic;
}

/** @param {Message} message @param {Choice} how */
function choose(message, how) {
    chosen = message;
    chosenAs = how;
    verdict = undefined;
    refreshSoon();
}

/** Show the first message of the feed, until the user chooses one or opens the editor. */
function choosePlaceholder() {
    const fits = chosen != example && (feed.topic == '' || isFor(feed.topic, chosen.topic));
    if (fits || isEditing() || chosenAs == 'edited') return;
    const first = [...feed.log.values()].find(message => !replay || replay.fates.has(message)) ?? example;
    if (first != chosen) choose(first, 'placeholder');
}

/** The user has chosen a message. On a phone its card is below the list. @param {Message} message */
function inspect(message) {
    showEditor(false);
    choose(message, 'clicked');
    showMessages();
    const card = $('message-card');
    const {top} = card.getBoundingClientRect();
    const isByKeyboard = $('messages').querySelector(':focus-visible') != null;
    const edge = Math.max(0, card.parentElement?.getBoundingClientRect().top ?? 0); /* its column may have scrolled */
    if (top < edge || (top > innerHeight - 100 && !isByKeyboard)) card.scrollIntoView({behavior: 'smooth'});
}

function chosenTitle() {
    if (chosen == example) return 'An example';
    return chosenAs == 'edited' ? 'Your message' : 'Message';
}

/** What the broker has said about a message. @param {Message} message */
function factsOf({attributes: {$qos, $retain}, isStored, time, bytes, decoded}) {
    const size = (decoded ? 'decoded from ' : '') + counted(bytes, 'byte');
    if (chosen == example || chosenAs == 'edited') return size;
    return joinPresent(' · ', [!isStored && clockOf(time), `QoS ${$qos}`, $retain ? 'retained' : 'not\u00a0retained', size]);
}

/** The part of the card that the tab "Rules" has too. */
function showMessage() {
    const isPlain = input('filter').value.trim() == '';
    const filter = isPlain || $('filter').ariaInvalid == 'true' ? '' : input('filter').value;
    show($('message-title'), chosenTitle());
    show($('shown-topic'), chosen.topic);
    show($('facts'), factsOf(chosen));
    show($('edit'), editLabel());
    show($('viewer-hint'), `Click a value to ${filter ? 'add it to the filter' : 'filter by it'}.`);
    if (!isEditing()) showViewer(chosen, viewNow() == 'try' ? filter : undefined);
}

/** @returns {Fate | undefined} */
function chosenFate() {
    const fate = replay?.fates.get(chosen);
    if (fate || verdict?.match === undefined) return fate;
    const {arrives, payload, optionsReason} = verdict;
    if (arrives === undefined) return {state: 'held back', optionsReason};
    return arrives * 1000 > Date.now() + 1 ? {state: 'waits', arrives, payload, optionsReason} : {state: 'delivered', payload};
}

function showChosen() {
    const topicFilter = input('topic').value;
    showMessage();
    $('value').hidden = true;
    if (isTopicFilter(topicFilter) && !isFor(topicFilter, chosen.topic)) {
        showVerdict('verdict', false, '– another topic');
        return showSentences('reason', [`The topic filter ${topicFilter} is not for ${chosen.topic}.`]);
    }
    const fate = chosenFate();
    const {sign, text} = wordsFor(fate, chosen);
    showVerdict('verdict', fate?.state == 'delivered', `${sign} ${text}`);
    showSentences('reason', [
        fate?.optionsReason ?? ((input('filter').value.trim() && verdict?.reason) || chosen.undecodable),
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

$('client').onfocus = () =>
    ask('listFilters', {sort: 'clientid'}).then(({filters}) => suggest('clients', new Set(filters.map(({clientid}) => clientid))), textOf);
