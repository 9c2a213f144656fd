/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The subscriptions that a click in a menu can make: each filter of choices.js gets its topics, and its field of "For each".
 */
'use strict';

/** @typedef {Answer & {topic: string}} Proposal */

const OF_ANY_DEVICE = /batt/i; /* for these fields and those of DANGER, one alarm should cover all devices */

/* ---- topics and sensors ---- */

/**
 * The topics of a new filter: the narrowest that make sense.
 * @param {Menu} menu
 * @param {Item} item
 * @param {Boxes} boxes
 */
function proposedScope({topic, filter, message, field, scopes}, {compares}, {relation}) {
    const present = withoutGroup(topic);
    const isChosen = filter.trim() == '' && !present.endsWith('#');
    if (isChosen || !seen.latest.has(message.topic)) return present;
    /* "is null" is also true for every device that lacks the field. */
    const hasValue = field && field.json != 'null' && relation != IS_NULL;
    const isWide = compares && hasValue && (DANGER.test(field.name) || OF_ANY_DEVICE.test(field.name));
    return scopes.find(({name}) => name == (isWide ? 'all' : 'only'))?.topic ?? present;
}

/**
 * The per: field for a new filter. The present filter's id is not reused on another topic, where it may only number the
 * messages.
 * @param {Menu} menu
 */
function proposedPer({topic, filter, message, identifiers}) {
    const own = perOf(filter);
    const kind = identifiers.find(({path}) => path == own)?.kind;
    const isDoubtful =
        kind == 'radio' ||
        kind == 'channel' ||
        ((kind == 'id' || kind == 'input') && withoutGroup(topic) != message.topic);
    const fits = own != '' && !isDoubtful && presenceOf(own.split(','), message).missing.length == 0;
    return fits ? own : (identifiers.find(({isProposed}) => isProposed)?.path ?? '');
}

/**
 * What "For each" shows. Until the user touches it, an edit keeps what the filter has.
 * @param {Menu} menu
 * @param {Boxes} boxes
 * @param {Answer} [first]
 */
const shownPer = (menu, {per}, first) =>
    per ?? (optionIn(menu.filter, REMEMBERS) && first?.name != 'new' ? perOf(menu.filter) : proposedPer(menu));

/**
 * Add topics and per: to an answer. The user's choices come first. Otherwise a new filter gets the proposed topics and
 * per:, and a joined filter keeps its per:.
 * @param {Menu} menu
 * @param {Item} item
 * @param {Boxes} boxes
 * @param {string} shown in "For each"
 * @param {Answer} answer
 * @returns {Proposal}
 */
function proposalOf(menu, item, boxes, shown, answer) {
    const isNew = answer.name == 'new';
    const scope = boxes.scope ?? (isNew ? proposedScope(menu, item, boxes) : withoutGroup(menu.topic));
    const topics = item.topic ?? (optionIn(answer.filter, REMEMBERS) ? withBirths(scope) : scope);
    const per = boxes.per ?? (isNew ? proposedPer(menu) : shown || (answer.name == 'both' ? perOf(menu.filter) : ''));
    const chosen = item.choice ? forSparkplug(answer, menu.message) : answer;
    const filter = withPer(
        withResolve(item.compares ? withoutOmissions(chosen, menu) : chosen.filter, boxes.resolves),
        per,
    );
    const label = per != shown && perOf(filter) ? `${answer.label}, for each ${plainText(per)}` : answer.label;
    return {...answer, label, topic: withTopic(menu.topic, topics), filter};
}

/* ---- what could never be true ---- */

/**
 * The fields of a filter's simple conditions, but no elements of lists, and none after [] or [json]: these have
 * several names.
 * @param {string} filter
 */
function comparedNames(filter) {
    const {conditions, dialect} = partsOf(filter);
    return conditions
        .flatMap((condition) => comparisonIn(condition, dialect)?.name ?? [])
        .filter((name) => /^([.[]|\$payload$)/.test(name) && !/\[([-*\d\]]|json])/.test(name));
}

/**
 * An alarm on fields that come in separate messages needs partial.
 * @param {Answer} answer
 * @param {Message} message
 */
function withPartial(answer, message) {
    const {missing, isTogether} = presenceOf(comparedNames(answer.filter), message);
    if (answer.name != 'both' || missing.length || isTogether || !optionIn(answer.filter, /^becomes/)) return answer;
    const parts = partsOf(answer.filter);
    return {...answer, filter: filterOf({...parts, options: withOption(parts.options, 'partial')})};
}

/**
 * Drop the answers that join a choice to a condition on a field that this device does not have.
 * @param {Question} question
 * @param {Menu} menu
 * @param {Choice} choice
 * @returns {Question}
 */
function withoutImpossible({why, answers}, {filter, message, field}, choice) {
    const isJoined = (/** @type {Answer} */ answer) =>
        answer.name == 'both' || (field && !readingOf(filter)(field) && readingOf(answer.filter)(field));
    const missingIn = (/** @type {Answer} */ answer) =>
        answer.name != 'new' && isJoined(answer) ? presenceOf(comparedNames(answer.filter), message).missing : [];
    const missing = new Set(answers.flatMap(missingIn));
    if (missing.size == 0) return {why, answers: answers.map((answer) => withPartial(answer, message))};
    const others = answers.filter((answer) => answer.name != 'new' && missingIn(answer).length == 0);
    return {
        why: `The present filter needs ${someOf([...missing].map(plainText))}, which this topic has not had. Together, both would deliver nothing from it.`,
        answers: [newFilterFor(choice), ...others],
    };
}

/** Whether a filter delivers only values that its condition requires to be null. get: skips those. @param {string} filter */
function getsOnlyNull(filter) {
    const nulls = partsOf(filter).conditions.flatMap(
        (condition) => /^(.*\S)\s+IS\s+NULL$/is.exec(condition)?.[1] ?? [],
    );
    const names = namesIn(optionIn(filter, /^get:/));
    return names.length > 0 && names.every((path) => nulls.some((name) => isNameOf(name, {path})));
}

/**
 * Drop the answers that could deliver nothing but null.
 * @param {Question} question
 * @param {Answer} fresh takes their place if no other is left
 * @returns {Question}
 */
function withoutOnlyNull(question, fresh) {
    const answers = question.answers.filter(({filter}) => !getsOnlyNull(filter));
    if (answers.length == question.answers.length) return question;
    return {
        why: 'Null is never delivered as a single value, so together with "is null" nothing would arrive.',
        answers: answers.length ? answers : [fresh],
    };
}

/* ---- a click ---- */

/**
 * The user has set a condition, but has clicked an item that needs none. Offer each answer with and without the
 * condition.
 * @param {Question} question
 * @param {Menu} menu
 * @param {Condition} condition
 * @param {Answer} fresh
 * @returns {Question}
 */
function withTypedCondition({why, answers}, menu, condition, fresh) {
    const {field, relation} = condition;
    const choice = {options: [], condition};
    const words = `only if ${plainText(field.path)} ${RELATIONS[relation]} ${field.value.slice(0, MAX_COMPARED_LENGTH) || '""'}`;
    const labelOf = (/** @type {unknown[]} */ ...parts) =>
        parts
            .filter(Boolean)
            .join(', ')
            .replace(/^./, (first) => first.toUpperCase());
    const withIf = (/** @type {Answer} */ answer, isNamed = why != '') => {
        const joined = withoutImpossible(questionFor(answer.filter, choice), {...menu, filter: answer.filter}, choice);
        const ways = joined.answers.filter(({name}) => name != 'new');
        return ways.map(({label, filter}) => ({
            ...answer,
            filter,
            hasIf: true,
            label: labelOf(isNamed && answer.label, ways.length > 1 && label[0].toLowerCase() + label.slice(1), words),
        }));
    };
    const kept = answers.flatMap((answer) => withIf(answer));
    if (kept.length == answers.length && kept.every(({filter}, i) => filter == answers[i].filter))
        return {why, answers};
    const others = answers.map((answer) => ({
        ...answer,
        label: labelOf(why && answer.label, 'without this condition'),
    }));
    return {
        why: `${why} Should your condition apply too? It holds back all other messages.`.trim(),
        answers: [...(kept.length ? kept : withIf(fresh, true)), ...others],
    };
}

/**
 * @typedef {object} Outcome
 * @property {string} why as in a Question
 * @property {Proposal[]} proposals
 * @property {string} per what "For each" shows
 * @property {Proposal} [fresh] the way out if the plugin refuses the others
 */

/**
 * What a click on an item can make. Throws BadBox.
 * @param {Menu} menu
 * @param {Item} item
 * @param {Boxes} boxes
 * @returns {Outcome}
 */
function proposalsFor(menu, item, boxes) {
    const choice = choiceOf(menu, item, boxes);
    const condition = typedCondition(menu, item, boxes);
    /** @type {Question} */
    const question = choice
        ? withSelectorAnswer(withoutImpossible(questionFor(menu.filter, choice), menu, choice), menu, choice)
        : {why: '', answers: [{name: 'add', label: '', filter: menu.filter}]};
    const fresh = choice && newFilterFor(choice);
    const askAbout = (/** @type {Question} */ asked) =>
        fresh ? withoutOnlyNull(condition ? withTypedCondition(asked, menu, condition, fresh) : asked, fresh) : asked;
    const {why, answers} = askAbout(question);
    const per = shownPer(menu, boxes, answers[0]);
    const propose = (/** @type {Answer} */ answer) => proposalOf(menu, item, boxes, per, answer);
    const proposals = answers.map(propose);
    const isFirst = (/** @type {Proposal} */ proposal) =>
        proposal == proposals.find(({topic, filter}) => topic == proposal.topic && filter == proposal.filter);
    return {
        why,
        proposals: proposals.filter(isFirst),
        per,
        fresh: fresh && propose(askAbout({why: '', answers: [fresh]}).answers[0]),
    };
}
