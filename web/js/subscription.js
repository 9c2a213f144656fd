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
 * Escape the wildcards in a filter. Control characters, such as a pasted tab, become spaces.
 * @param {string} filter
 */
const escapeFilter = (filter) => [...withoutControls(filter)].map((c) => (c == '+' || c == '#' ? ESCAPES[c] : c));

/**
 * The same for a prefix, where a slash would end it.
 * @param {string} filter
 */
function escapePrefix(filter) {
    const characters = [...filter];
    const blank = (/** @type {string} */ text) => ' '.repeat([...text].length);
    const withoutSql = filter
        .replace(SELECTORS, (selector) => (partsOfSelector(selector).dialect ? blank(selector) : selector))
        .replace(/(^|&)\s*sql:.*/is, blank);
    const outsideSql = [...withoutSql];
    return escapeFilter(filter).map((piece, i) => {
        /* In SQL, a typed %2F is not an escape, so it must not become a slash. */
        const looksLikeSlash = outsideSql[i] == ' ' && /^%2f$/i.test(characters.slice(i, i + 3).join(''));
        return looksLikeSlash ? '%25' : piece.replace('/', '%2F');
    });
}

/**
 * The plugin's advice on a subscription, for the filter field. That takes a slash as it is, because escapePrefix follows.
 * The sentence "write %2F for a /" stays.
 * @param {string} advice
 * @param {Subscription} subscription
 */
const forFilterField = (advice, {hasPrefix}) => (hasPrefix ? advice.replace(/%2F(?! for a )/g, '/') : advice);

/** @typedef {ReturnType<typeof subscriptionOf>} Subscription */

/**
 * `pieces` has one item for each typed character: how it is written in the subscription string `text`. Those of the
 * filter begin at `filterAt`.
 * @param {string} topic
 * @param {string} filter
 * @param {boolean} [wantsPrefix] write ?filter/topic, not topic?filter
 */
function subscriptionOf(topic, filter, wantsPrefix = false) {
    const isPlain = filter.trim() == '';
    const hasPrefix = wantsPrefix && !isPlain;
    const escaped = isPlain ? [openFilter] : escapeFilter(filter);
    const before = hasPrefix ? [...groupOf(topic)] : escapeTopic(topic);
    const after = hasPrefix ? [...escapePrefix(filter), '/', ...withoutGroup(topic)] : escaped;
    const pieces = [...before, '?', ...after];
    const filterAt = before.length + 1;
    return {topic, filter, isPlain, hasPrefix, pieces, filterAt, expression: escaped.join(''), text: pieces.join('')};
}

/** @typedef {[topic: string, filter: string, hasPrefix: boolean]} Split */

/** Whether a text begins like [$share/group/]?filter/topic. @param {string} text */
const beginsWithFilter = (text) => withoutGroup(text).startsWith('?');

/**
 * @param {string} text
 * @returns {Split | undefined} undefined: there is no filter, or it is in the share name
 */
function splitSubscription(text) {
    if (/^\$share\/[^/]*\?/.test(text)) return undefined;
    const [, first, rest] = /^\?([^/]*)\/(.*)$/s.exec(withoutGroup(text)) ?? [];
    if (first !== undefined) return [groupOf(text) + rest, first.replace(/%2f/gi, '/'), true];
    const [, topic, filter] = /^([^?]*)\?(.*)$/s.exec(text) ?? [];
    return topic === undefined ? undefined : [topic.replace(/%(23|2b|3f|25)/gi, decodeURIComponent), filter, false];
}

/** Rewrite $share/?filter/topic as topic?filter. @param {string} text */
function withFilterAtEnd(text) {
    const [, group, filter, topic] = /^\$share\/([^/?]*)\?([^/]*)\/(.+)$/s.exec(text) ?? [];
    return topic === undefined ? text : `${group && `$share/${group}/`}${topic}?${filter.replace(/%2f/gi, '/')}`;
}

/** The string for clients that compare each message's topic with it. @param {Subscription} subscription */
const withPrefix = ({topic, filter, isPlain}) => (isPlain ? topic : subscriptionOf(topic, filter, true).text);

/**
 * The topic filter of a client's subscription. With a prefix, it is the whole string as the client wrote it.
 * @param {Listed} subscription
 */
const writtenTopic = ({topic, prefix = ''}) => groupOf(topic) + prefix + withoutGroup(topic);

/** A client's subscription as people write it. @param {Listed} subscription */
const writtenSubscription = (subscription) =>
    subscription.prefix || subscription.noFilter
        ? writtenTopic(subscription)
        : `${subscription.topic}?${readableFilter(subscription.expression)}`;

/** "$share/<group>/", or ''. @param {string} topicFilter */
const groupOf = (topicFilter) => /^\$share\/[^/]*\//.exec(topicFilter)?.[0] ?? '';

/** @param {string} topicFilter */
const withoutGroup = (topicFilter) => topicFilter.slice(groupOf(topicFilter).length);

/** @param {string} topicFilter */
const isShared = (topicFilter) => topicFilter != withoutGroup(topicFilter);

/** A canonical filter as people write it: kv: is not needed. @param {string} expression */
function readableFilter(expression) {
    const [, options] = /^((?:(?!sql:|tag:)[^&=<>]*&)*)kv:/.exec(withoutSelectors(expression)) ?? [];
    return options === undefined
        ? expression
        : expression.slice(0, options.length) + expression.slice(options.length + 'kv:'.length);
}

/**
 * A link that tries a filter.
 * @param {string} topic
 * @param {string} filter
 * @param {boolean} [hasPrefix]
 * @param {string} [client]
 */
const addressOf = (topic, filter, hasPrefix, client) =>
    '#' + new URLSearchParams({topic, filter, ...(hasPrefix && {first: 'true'}), ...(client && {client})});

/** A client's filter for the editor. A prefix keeps the client's spelling. @param {Listed} subscription */
const filterOfListed = ({expression, prefix = '', noFilter}) =>
    noFilter ? '' : (splitSubscription(prefix)?.[1] ?? readableFilter(expression));

/**
 * A link that tries a client's subscription.
 * @param {Listed} subscription
 * @param {string} [client]
 */
const addressOfListed = (subscription, client) =>
    addressOf(subscription.topic, filterOfListed(subscription), subscription.prefix !== undefined, client);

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
