/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Which other members of a share group could get a message.
 */
'use strict';

/* The card asks each second, and sends the message once for each different filter. */
const MAX_MEMBERS = 200;
const MAX_MEMBER_FILTERS = 16;

/**
 * @typedef {object} Rivals the other members whose filters match a message
 * @property {string[]} names
 * @property {boolean} areAll false: the group is too large to try each member
 */

/**
 * Members with a throttle or an alarm share messages only if their filters are equal. All others form one group.
 * @param {Listed} a
 * @param {Listed} b
 */
const shareMessages = (a, b) =>
    a.expression == b.expression || [a, b].every(({expression}) => !optionIn(expression, REMEMBERS));

/**
 * @param {string} clientid
 * @param {Tried} subscription a shared one of that client
 * @param {Message} message
 * @returns {Promise<Rivals>}
 */
async function askRivals(clientid, subscription, message) {
    const {filters, totalCount} = await ask('listFilters', {search: subscription.topic, count: MAX_MEMBERS});
    const members = filters
        .filter((other) => other.clientid != clientid && other.topic == subscription.topic)
        .filter((other) => !subscription.match || shareMessages(subscription, other));
    const expressions = [...new Set(members.map(({expression}) => expression))];
    const matching = new Set();
    for (const expression of expressions.slice(0, MAX_MEMBER_FILTERS)) {
        const answer = await ask('testFilter', {expression, ...describedWhole(message)});
        if (answer.valid && answer.match) matching.add(expression);
    }
    return {
        names: members
            .filter(({expression}) => matching.has(expression))
            .map((member) => member.clientid + (member.offline ? ' (offline)' : ''))
            .sort(byName),
        areAll: filters.length == totalCount && expressions.length <= MAX_MEMBER_FILTERS,
    };
}

/**
 * @param {Rivals} rivals
 * @param {boolean} matches the client's own filter does
 */
function rivalsInWords({names, areAll}, matches) {
    const members = joinPresent(', and ', [someOf(names), !areAll && 'perhaps other members']);
    if (matches)
        return members ? `It takes turns with ${members}.` : 'No other member takes turns with it for this message.';
    return members
        ? `In its share group, the message is for ${members}.`
        : 'No other member of its share group matches.';
}
