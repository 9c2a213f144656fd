/* SPDX-License-Identifier: BSD-3-Clause
 *
 * How the messages of a topic differ from each other, and so which of their fields matter most.
 */
'use strict';

const MAX_EARLIER = 4; /* messages that are compared for one row */
const MAX_CHANGING = 20; /* fields that are remembered for a topic */
const MAX_COMPARED_BYTES = 10000; /* of a payload, for a row */
const CLEAR_CHANGE = 0.01; /* a meter's total changes too, but by less than this share */
const NOISE = /^(linkquality|lqi|rssi|signal|snr|seq|uptime(sec)?|heap|elapsed)$/i; /* they change with every message */

/** @type {WeakMap<Message, Map<string, number>>} each message inherits from the previous one, so that a row keeps its order */
const knownChanges = new WeakMap();

/**
 * The fields of a message that were different in an earlier one.
 * @param {Message} message
 * @param {Message | undefined} earlier
 * @returns {Map<string, string | undefined>} by path, the earlier value; undefined: the field is new
 */
function differences(message, earlier) {
    const {values: before, isComplete} = contentsOf(earlier ?? message);
    return new Map(
        [...valuesOf(message)]
            .filter(([path, value]) => before.get(path) !== value && (isComplete || before.has(path)))
            .map(([path]) => [path, before.get(path)]),
    );
}

/**
 * By path: 2 if a field has clearly changed in the topic's recent messages, 1 if slightly.
 * @param {Message} message
 * @returns {Map<string, number>}
 */
function changesUpTo(message, depth = MAX_EARLIER) {
    const earlier = message.previous?.deref();
    if (!earlier || Math.max(message.bytes, earlier.bytes) > MAX_COMPARED_BYTES) return new Map();
    const known = knownChanges.get(message);
    if (known || depth == 0) return known ?? new Map();
    const changes = new Map(changesUpTo(earlier, depth - 1));
    for (const [path, old] of differences(message, earlier)) {
        const isSlight =
            Math.abs(Number(valuesOf(message).get(path)) - Number(old)) < CLEAR_CHANGE * Math.abs(Number(old));
        if (old !== undefined && (changes.has(path) || changes.size < MAX_CHANGING))
            changes.set(path, Math.max(changes.get(path) ?? 0, isSlight ? 1 : 2));
    }
    knownChanges.set(message, changes);
    return changes;
}

/**
 * The fields of a message: first those that a filter reads, then those that change. Times, noise and strings
 * that hold JSON come last.
 * @param {Message} message
 * @param {string} filter
 * @param {Field[]} [unsorted]
 */
function fieldsFor(message, filter, unsorted = fieldsOf(message)) {
    const reading = readingOf(filter);
    const changes = changesUpTo(message);
    const fields = unsorted.map((field) => {
        const use = reading(field);
        const isLast = use == 'ignored' || field.holdsJson || isTimestamp(field) || NOISE.test(field.name);
        const interest = isLast ? -1 : (changes.get(field.path) ?? 0);
        return {...field, isRead: use == 'itself', isIgnored: use == 'ignored', interest};
    });
    return fields.sort((a, b) => Number(b.isRead) - Number(a.isRead) || b.interest - a.interest);
}
