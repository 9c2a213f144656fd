/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The topic filters that a menu offers for a message.
 */
'use strict';

/**
 * @typedef {object} Scope
 * @property {'only' | 'like' | 'below' | 'all' | 'now'} name
 * @property {string} label
 * @property {string} topic a topic filter
 * @property {number} nTopics that the console has seen
 * @property {number} nWithField
 */

/** @typedef {{topic: string, filter: string, browsed: string}} Editor the present subscription, and the topics in which the user looks for devices */

/**
 * A topic filter for the devices that are like one: + replaces the level in which most similar topics differ from it.
 * @param {string} topic
 * @param {string[]} topics those of all other devices
 * @param {(topic: string) => boolean} isSimilar
 */
function patternFor(topic, topics, isSimilar) {
    const levels = topic.split('/');
    const patterns = levels.map((_, i) => levels.map((level, k) => (k == i ? '+' : level)).join('/')).slice(0, 16);
    const sizes = patterns.map(
        (pattern) =>
            topics
                .filter((other) => isFor(pattern, other))
                .slice(0, 20)
                .filter(isSimilar).length,
    );
    const usual = Math.min(1, levels.length - 1); /* as in zigbee2mqtt/door and tele/plug/SENSOR */
    return patterns[sizes[usual] == Math.max(...sizes) ? usual : sizes.indexOf(Math.max(...sizes))];
}

/**
 * Whether two messages have mostly the same fields.
 * @param {Message} message
 * @param {Message | undefined} other
 */
function isLike(message, other) {
    const [own, others] = [valuesOf(message), other && valuesOf(other)];
    return [...own.keys()].filter((path) => others?.has(path)).length >= own.size / 2;
}

/**
 * The topic filters to offer: the narrowest first, and the present one last.
 * @param {Editor} editor
 * @param {Message} message
 * @param {Field} [field]
 * @returns {Scope[]}
 */
function scopesOf(editor, message, field) {
    const {topic} = message;
    const present = withoutGroup(editor.topic);
    const topics = [...seen.latest.keys()];
    const hasName = field && /^[^$]/.test(field.path);
    const withField = hasName ? messagesWith(field).map((other) => other.topic) : topics;
    const own = withBirths(topic);
    const others = topics.filter((other) => !isFor(own, other));
    const everything = field && isFor(editor.browsed, topic) ? editor.browsed : '#';
    /** @type {[Scope['name'], string, string][]} */
    const offered = [
        ['only', own == topic ? 'This topic' : 'This device', own],
        ['like', 'Similar topics', patternFor(own, others, (other) => isLike(message, seen.latest.get(other)))],
        ['below', 'All below', field ? '' : topic.split('/')[0] + '/#'],
        ['all', hasName ? 'Any topic with this field' : 'All topics', everything],
    ];
    const fitting = offered.filter(([, , filter]) => isTopicFilter(filter) && isFor(filter, topic));
    if (!fitting.some(([, , filter]) => filter == present)) fitting.push(['now', 'As now', present]);
    const among = (/** @type {string[]} */ some, /** @type {string} */ filter) =>
        some.filter((other) => isFor(filter, other)).length;
    return fitting.map(([name, label, filter]) => ({
        name,
        label,
        topic: filter,
        nTopics: among(topics, filter),
        nWithField: among(withField, filter),
    }));
}

/**
 * Another topic filter, in the same share group.
 * @param {string} present
 * @param {string} topicFilter
 */
const withTopic = (present, topicFilter) =>
    present.slice(0, present.length - withoutGroup(present).length) + topicFilter;
