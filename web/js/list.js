/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The messages of the feed, as a tree of topics with their last values, or as a list with the newest first.
 */
'use strict';

const PAGE_ROWS = 50;
const OPEN_TOPICS = 12; /* a branch with no more than these is open at first */
const HOUSE_TOPICS = 300; /* up to this many in all, each top branch that fits on a page is open at first */
const CHARACTER_PIXELS = 7.9; /* in a row */
const TWO_LINES = '(max-width: 560px)'; /* as in console.css */
const byName = new Intl.Collator('en', {numeric: true}).compare;

let nRows = PAGE_ROWS;
let nameRoom = 0; /* characters that a topic may have in its row */
let nameWidth = 0; /* of the longest topic so far. It only grows, so that the column does not jump */
/** @type {Message[]} */
let listed = [];
/** @type {Map<string, number>} how many children a branch shows, where the user has chosen that; 0: it is closed */
const branchRows = new Map();

function resetList() {
    nRows = PAGE_ROWS;
    nameWidth = 0;
    showList(true);
}

/** @param {boolean} [mayMove] also if the user is reading the list */
function showList(mayMove) {
    const isTree = input('as-tree').checked;
    const isPaused = !isTree && listed.length > 0 && (isInUse($('messages')) || $('messages').scrollTop > 0);
    if (!isTree && (mayMove || !isPaused))
        listed = candidates()
            .slice(-nRows - 1)
            .reverse();
    const width = $('list-card').clientWidth;
    nameRoom = Math.floor((matchMedia(TWO_LINES).matches ? width - 150 : 0.5 * (width - 130)) / CHARACTER_PIXELS);
    const rows = isTree ? treeRows() : listRows();
    $('messages').style.setProperty('--name', `${Math.min(nameWidth, nameRoom) * CHARACTER_PIXELS}px`);
    showItems($('messages'), rows);
    $('messages').role = isTree ? 'tree' : 'listbox';
    $('messages').hidden = rows.length == 0;
    showSentences('no-messages', rows.length ? [] : whyEmpty());
    let hint = isPaused ? 'Paused while you read' : '';
    if (isTree && feed.latest.hasForgotten) hint = 'Only recent topics';
    show($('list-hint'), rows.length ? hint : '');
}

/** The other topics seen so far that have the most levels in common with a topic filter. @param {string} topicFilter */
function similarTopics(topicFilter) {
    const levels = new Set(topicFilter.toLowerCase().split('/').filter(Boolean));
    const topics = [...seen.latest.keys()].filter((topic) => !isFor(topicFilter, topic));
    const shared = topics.map(
        (topic) =>
            topic
                .toLowerCase()
                .split('/')
                .filter((level) => levels.has(level)).length,
    );
    const most = shared.reduce((a, b) => Math.max(a, b), 1);
    return topics.filter((_, i) => shared[i] == most);
}

function whyEmpty() {
    if (replay?.isCounting) return ['Loading …'];
    if (feed.latest.size == 0) {
        const similar = someOf(similarTopics(feed.topic), 3);
        const advice = similar && `Check the topic: the console has seen messages on ${similar}.`;
        return [
            'No message has arrived yet.',
            advice || 'Check the topic, wait for your devices, or publish an example.',
        ];
    }
    if (matchingSearch([...feed.latest.values()]).length == 0) return ['No topic or payload contains this.'];
    return [input('unknown-only').checked ? 'No message counts as unknown.' : 'No message would pass.'];
}

/** The messages that have each word of the search in their topic or payload. @param {Message[]} messages */
function matchingSearch(messages) {
    const words = input('topic-search')
        .value.split(' ')
        .filter(Boolean)
        .map((word) => new RegExp(word.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'i'));
    return words.length
        ? messages.filter((message) => words.every((word) => word.test(message.topic) || word.test(textIn(message))))
        : messages;
}

/** The messages that "Passed only" or "Unknown only" selects, the oldest first. Undefined: neither is checked. */
function selection() {
    if (input('delivered-only').checked) return [...(replay?.delivered.values() ?? [])];
    if (input('unknown-only').checked) return [...(replay?.unknown.values() ?? [])];
    return undefined;
}

/** The messages that the list can show, the oldest first. */
function candidates() {
    const selected = selection();
    if (selected) return matchingSearch(selected);
    /* Leave out messages that the plugin has not judged yet. On a busy broker they would fill the list. */
    const nAnswered = Math.max(0, (replay ?? feed).end - feed.first);
    const older = [...feed.latest.values()].filter(({number = 0}) => number < feed.first);
    return matchingSearch(older.concat([...feed.log.values()].slice(0, nAnswered)));
}

function listRows() {
    const rows = listed.slice(0, nRows).map((message) => messageRow(message, message.topic, 0));
    return listed.length > nRows ? [...rows, actionRow(() => (nRows *= 2), {}, 'Show more', [], 0)] : rows;
}

/** The previous message of a topic stays until the plugin has answered for the new one. @param {Message} message */
const lastAnswered = (message) =>
    (replay && (message.number ?? 0) >= replay.end && replay.latest.get(message.topic)) || message;

/**
 * The first `n` entries by name. Sorting thousands for each drawing is too slow.
 * @param {Map<string, Message[]>} children
 * @param {number} n
 */
function firstByName(children, n) {
    /** @type {[string, Message[]][]} */
    const first = [];
    const trim = () => first.sort(([a], [b]) => byName(a, b)).splice(n);
    let bound;
    for (const child of children) {
        if (bound !== undefined && byName(child[0], bound) >= 0) continue;
        if (first.push(child) == 2 * n) [[bound]] = trim();
    }
    trim();
    return first;
}

/** The newest message of a topic that the tree can show. @param {string} topic */
function lastOf(topic) {
    const selected = selection();
    if (selected) return selected.filter((message) => message.topic == topic).at(-1);
    const message = feed.latest.get(topic);
    return message && lastAnswered(message);
}

/**
 * The card takes a new message only together with the plugin's reasons, and not while a menu is open.
 * The card's row waits too.
 * @param {Message} message
 */
const inStepWithCard = (message) => (message.topic == chosen.topic && followsItsTopic() ? chosen : message);

function treeRows() {
    const selected = selection();
    if (!selected)
        return branchOf(
            matchingSearch([...feed.latest.values()])
                .map(lastAnswered)
                .map(inStepWithCard),
            '',
            0,
        );
    const present = matchingSearch(selected).filter((message) => !feed.isGone(message));
    const last = [...new Map(present.map((message) => [message.topic, message])).values()];
    return branchOf(present.includes(chosen) ? last.map(inStepWithCard) : last, '', 0);
}

/** Whether the user has not asked for particular topics. Discovery then stays out of the way. */
const isBrowsing = () => feed.topic == '#' && input('topic-search').value.trim() == '';

/**
 * "3 of 12 topics would pass", by the messages in their rows, and what becomes of the others. A closed branch must also
 * reveal an alarm that is no longer its topic's last message.
 * @param {Message[]} messages the last one of each topic
 * @returns {Element[]}
 */
function arrivalsAmong(messages) {
    const topics = counted(messages.length, 'topic');
    if (!replay || input('filter').value.trim() == '') return [make('span', topics)];
    const fates = messages.flatMap((message) => replay?.fates.get(message) ?? []);
    const nWith = (/** @type {(fate: Fate) => unknown} */ test) => fates.filter(test).length;
    const nPassing = nWith((fate) => passes(fate) && !fate.isUnfiltered);
    const nUnfiltered = nWith(({isUnfiltered}) => isUnfiltered);
    const nWaiting = nWith(({state}) => state == 'waits');
    const nEarlier = nWith((fate) => !passes(fate) && !fate.unknown && fate.ofTopic?.arrived);
    const nInAlarm = nWith(({ofTopic}) => ofTopic?.active);
    const nUnknown = nWith(({unknown}) => unknown);
    const summary = joinPresent(' · ', [
        `${count(nPassing)} of ${topics} would pass`,
        nUnfiltered > 0 && `${count(nUnfiltered)} not filtered`,
        nWaiting > 0 && `${count(nWaiting)} ${replay.timer ? 'watched' : 'would wait'}`,
        nEarlier > 0 && `${count(nEarlier)} passed earlier`,
    ]);
    return [
        ...(nInAlarm ? [make('span.flag.in-alarm', `${count(nInAlarm)} in alarm`)] : []),
        ...(nUnknown ? [make('span.flag', `${count(nUnknown)} unknown`)] : []),
        make('span', summary),
    ];
}

/**
 * @param {Message[]} messages one for each topic that begins with `prefix`
 * @param {string} prefix
 * @param {number} depth
 * @returns {Element[]}
 */
function branchOf(messages, prefix, depth) {
    /** @type {Map<string, Message[]>} by the next level, which ends with '/' if more follow */
    const children = new Map();
    for (const message of messages) {
        const name = message.topic.slice(prefix.length, message.topic.indexOf('/', prefix.length) + 1 || undefined);
        if (!children.get(name)?.push(message)) children.set(name, [message]);
    }
    const limit = branchRows.get(prefix) ?? PAGE_ROWS;
    const isHouse = depth == 0 && messages.filter((message) => !isDiscovery(message)).length <= HOUSE_TOPICS;
    const shown = firstByName(children, limit).map(([name, below]) => ({
        name,
        below,
        isAside: below.every(isDiscovery),
    }));
    const rows = shown
        .sort((a, b) => Number(a.isAside) - Number(b.isAside))
        .flatMap(({name, below, isAside}) => {
            if (below.length == 1 && !(isAside && depth == 0 && name.endsWith('/') && isBrowsing()))
                return [messageRow(below[0], below[0].topic.slice(prefix.length), depth)];
            const path = prefix + name;
            const isSmall =
                Math.max(children.size, below.length) <= OPEN_TOPICS || (isHouse && below.length <= PAGE_ROWS);
            const isOpen = Boolean(
                branchRows.get(path) ?? (isAside && isBrowsing() ? false : children.size == 1 || isSmall),
            );
            const toggle = () => branchRows.set(path, isOpen ? 0 : PAGE_ROWS);
            const row = actionRow(
                toggle,
                {'aria-expanded': isOpen},
                (isOpen ? '▾ ' : '▸ ') + name,
                arrivalsAmong(below),
                depth,
            );
            return isOpen ? [row, ...branchOf(below, path, depth + 1)] : [row];
        });
    if (children.size > limit)
        rows.push(actionRow(() => branchRows.set(prefix, 2 * limit), {}, 'Show more', [], depth));
    return rows;
}

/** The indentation of a row, in characters. @param {number} depth */
const indentOf = (depth) => 2 * Math.min(depth, 8);

/**
 * Topics differ at their end, so a long one loses its first levels.
 * @param {string} name
 * @param {number} depth
 */
function nameIn(name, depth) {
    const indent = indentOf(depth);
    const cut =
        name.length + indent > nameRoom ? name.slice(0, -1).indexOf('/', name.length + indent - nameRoom + 1) : -1;
    const shown = cut < 0 ? name.slice(-200) : '…' + name.slice(cut);
    nameWidth = Math.max(nameWidth, shown.length + indent);
    return make('span.code.name', cut < 0 ? {} : {title: name}, make('bdi', {dir: 'ltr'}, shown));
}

/**
 * @param {number} depth
 * @param {Element} button
 * @param {number} [indented] the depth that it looks like
 */
function rowOf(depth, button, indented = depth) {
    const isTree = input('as-tree').checked;
    button.role = isTree ? 'treeitem' : 'option';
    if (isTree) button.ariaLevel = String(depth + 1);
    return make('li', {role: 'none', style: `--indent: ${indentOf(indented)}ch`}, button);
}

/**
 * A row that changes what the list shows.
 * @param {() => void} action
 * @param {Attributes} attributes
 * @param {string} name
 * @param {Element[]} details
 * @param {number} depth
 */
function actionRow(action, attributes, name, details, depth) {
    const cells = [nameIn(name, depth), make('span.code.soft.content', ...details)];
    const button = make('button.branch', {type: 'button', ...attributes}, ...cells);
    return rowOf(
        depth,
        clickable(() => (action(), showList(true)), button),
    );
}

/**
 * @param {Message} message
 * @param {string} name
 * @param {number} depth
 */
function messageRow(message, name, depth) {
    const fate = replay?.fates.get(message);
    const {sign, text, isLate} = wordsFor(fate, message);
    const isTree = input('as-tree').checked;
    const indented = isTree ? depth + 1 : 0; /* one more, to leave room for a branch's arrow */
    const content = contentOf(message, fate);
    if (isLate) content.splice(1, 0, ' ', make('span.late', `(${text})`));
    const button = make(
        passes(fate) ? 'button' : 'button.dropped',
        {type: 'button', 'aria-selected': message == chosen},
        make(
            passes(fate) ? 'span.sign.' + colourOfFate(fate) : 'span.sign',
            make('span', {'aria-hidden': true}, sign),
            make('span.only-heard', text),
        ),
        make('span.code.soft.time', message.isStored ? 'retained' : clockOf(message.time)),
        nameIn(name, indented),
        make('span.code.content', ...content),
    );
    if (fate?.unknown) button.classList.add('unknown');
    if (fate?.ignored) button.classList.add('is-ignored');
    if (isTree && fate?.ofTopic && input('filter').value.trim()) button.append(...talliesOf(fate.ofTopic));
    return rowOf(
        depth,
        clickable(() => inspect(message, 'clicked'), button),
        indented,
    );
}

/**
 * What the client gets of a message, or the message itself.
 * @param {Message} message
 * @param {Fate | undefined} fate
 * @returns {Child[]}
 */
function contentOf(message, fate) {
    const filter = input('filter').value;
    const payload = passes(fate) || fate?.state == 'waits' ? fate?.payload : undefined;
    if (payload === undefined || optionIn(filter, /^get:/) == WHOLE_JSON) return summaryOf(message, filter);
    return optionIn(filter, /^get:/) ? [make('span', payload.slice(0, 200))] : summaryOf({...message, payload}, filter);
}

/**
 * The last message of a topic does not tell whether an earlier one was an alarm, or unknown.
 * @param {TopicTally} counts
 */
function talliesOf({all, arrived, unknown, active}) {
    const tally = make(
        arrived && !optionIn(input('filter').value, RESOLVE) ? 'span.tally.yes' : 'span.tally.soft',
        `${count(arrived)} of ${count(all)}`,
        make('span.only-heard', ' passed'),
    );
    if (active) return [make('span.flag.in-alarm', 'in alarm'), tally];
    return unknown ? [make('span.flag', `${count(unknown)} unknown`), tally] : [tally];
}

$('messages').onkeydown = (event) => {
    const row = moveFocus(event);
    if (row?.ariaSelected == 'false') row.click();
};

$('list-options').oninput = ({target}) => {
    if (target == $('delivered-only')) input('unknown-only').checked = false;
    if (target == $('unknown-only')) input('delivered-only').checked = false;
    $('messages').scrollTop = 0;
    if (followed() != chosen) choose(followed(), chosenAs);
    resetList();
    showChosen();
    refreshSoon();
};
