/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Subscription strings and topic filters as text.
 */
'use strict';

/**
 * MQTT allows '+' and '#' only as whole levels, and the first '?' begins the filter.
 * @type {Record<string, string>}
 */
const ESCAPES = {'#': '%23', '+': '%2B', '?': '%3F', '%': '%25'};

/** @param {string} topic */
function escapeTopic(topic) {
    return [...topic].map((c, i, characters) => {
        const isLevel = c == '+' && characters[i + 1] == '/';
        const isPercent = c == '%' && !/^(23|2b|3f|25)/i.test(characters.slice(i + 1, i + 3).join(''));
        return isLevel || isPercent ? c : (ESCAPES[c] ?? c);
    });
}

/**
 * Escape the wildcards in a filter. Tabs and line ends become spaces, because the broker refuses them.
 * @param {string} filter
 */
const escapeFilter = (filter) =>
    [...filter].map((c) => (c == '+' || c == '#' ? ESCAPES[c] : c.replace(/[\t-\r]/, ' ')));

/** @typedef {ReturnType<typeof subscriptionOf>} Subscription */

/**
 * `pieces` has one item for each typed character: how it is written in the subscription string `text`.
 * @param {string} topic
 * @param {string} filter
 */
function subscriptionOf(topic, filter) {
    const isPlain = filter.trim() == '';
    const escaped = isPlain ? [openFilter] : escapeFilter(filter);
    const pieces = [...escapeTopic(topic), '?', ...escaped];
    return {topic, filter, isPlain, pieces, expression: escaped.join(''), text: pieces.join('')};
}

/**
 * @param {string} text
 * @returns {[topic: string, filter: string] | undefined} undefined: there is no filter, or it is in the share name
 */
function splitSubscription(text) {
    const [, topic, filter] = /^(?!\$share\/[^/]*\?)([^?]*)\?(.*)$/s.exec(text) ?? [];
    return topic === undefined ? undefined : [topic.replace(/%(23|2b|3f|25)/gi, decodeURIComponent), filter];
}

/** Rewrite $share/?filter/topic as topic?filter. @param {string} text */
function withFilterAtEnd(text) {
    const [, group, filter, topic] = /^\$share\/([^/?]*)\?([^/]*)\/(.+)$/s.exec(text) ?? [];
    return topic === undefined ? text : `${group && `$share/${group}/`}${topic}?${filter.replace(/%2f/gi, '/')}`;
}

/**
 * Write topic?filter as $share/group?filter/topic.
 * @param {Subscription} subscription
 * @param {string} group for a subscription that has none
 */
function withFilterInFront({topic, expression}, group) {
    const [, ownGroup = group] = /^\$share\/([^/]*)\//.exec(topic) ?? [];
    /* In SQL, %2F is not an escape, so it must not become a slash. */
    const kept = expression.replace(/(^|&)\s*sql:.*/is, (sql) => sql.replace(/%(?=2f)/gi, '%25'));
    return `$share/${ownGroup}?${kept.replaceAll('/', '%2F')}/${withoutGroup(topic).replace(/^#$/, '+/#')}`;
}

/** @param {string} topicFilter */
const withoutGroup = (topicFilter) => topicFilter.replace(/^\$share\/[^/]*\//, '');

/** @param {string} topicFilter */
const isShared = (topicFilter) => topicFilter != withoutGroup(topicFilter);

/** A canonical filter as people write it: kv: is not needed. @param {string} expression */
const readableFilter = (expression) => expression.replace(/^((?:(?!sql:|tag:)[^&=<>]*&)*)kv:/, '$1');

/**
 * A link that tries a filter.
 * @param {string} topic
 * @param {string} filter
 * @param {string} [client]
 */
const addressOf = (topic, filter, client) => '#' + new URLSearchParams({topic, filter, ...(client && {client})});

/**
 * The API locates an error in bytes. Returns the index of its first piece, and of the one after its last.
 * @param {string[]} pieces
 * @param {Spot} spot
 */
function spotOf(pieces, {offset, length}) {
    let at = 0;
    let from = pieces.length;
    let to = pieces.length;
    pieces.forEach((piece, i) => {
        const end = at + bytesOf(piece).length;
        if (at <= offset && offset < end) from = i;
        if (at < offset + length && offset + length <= end) to = i + 1;
        at = end;
    });
    return [from, Math.max(to, from + 1)];
}

/**
 * The characters, with a wavy line under some, or after the last.
 * @param {string[]} characters
 * @param {number[]} spot
 */
const underline = (characters, [from, to]) => [
    characters.slice(0, from).join(''),
    make('mark', characters.slice(from, to).join('') || '  '),
    characters.slice(to).join(''),
];

/** Whether a topic filter is valid. The broker closes the connection for an invalid one. @param {string} topic */
function isTopicFilter(topic) {
    const levels = topic.split('/');
    return (
        topic != '' &&
        levels.length <= 200 &&
        levels.every((level, i) => level == '+' || (level == '#' && i == levels.length - 1) || !/[+#]/.test(level)) &&
        levels[0] != '$share' &&
        isMqttString(topic)
    );
}

/**
 * Whether a topic filter matches a topic.
 * @param {string} topicFilter
 * @param {string} topic
 */
function isFor(topicFilter, topic) {
    const levels = withoutGroup(topicFilter).split('/');
    const parts = topic.split('/');
    const isOpen = levels.at(-1) == '#';
    if (isOpen) levels.pop();
    return (
        !(topic.startsWith('$') && '+#'.includes(topicFilter[0])) &&
        (isOpen ? parts.length >= levels.length : parts.length == levels.length) &&
        levels.every((level, i) => level == '+' || level == parts[i])
    );
}

/**
 * Whether a topic filter matches all topics of another one.
 * @param {string} wide
 * @param {string} narrow
 */
const covers = (wide, narrow) => isFor(wide, narrow) && (wide.endsWith('#') || !narrow.endsWith('#'));
