/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What a subscription needs so that it loses nothing of a Sparkplug device (docs/how-to/sparkplug.md). The menus add it.
 */
'use strict';

/** The level that tells the births of a node or device from its data. Both carry values. */
const REPORT_LEVEL = /(?<=(?:^|\/)spBv1\.0\/[^/]*\/)[ND](?:BIRTH|DATA)(?=\/)/;

/** A topic filter that covers births and data together. Others stay as they are. @param {string} topicFilter */
const withBirths = (topicFilter) => topicFilter.replace(REPORT_LEVEL, '+');

/**
 * Whether a filter would lose updates without `partial`, because a message has only the metrics that have changed.
 * @param {string} filter
 */
function needsPartial(filter) {
    const values = optionIn(filter, /^get:/);
    if (optionIn(filter, /^every:/)) return namesIn(values).length != 1 || values == WHOLE_JSON;
    const metrics = new Set(comparedNames(filter).filter((name) => name.startsWith('.metrics.')));
    return optionIn(filter, /^becomes/) !== undefined && metrics.size > 1;
}

/**
 * A new filter delivers the JSON that the user has clicked on, in place of the original bytes.
 * @param {Answer} answer
 * @param {Message} message
 * @returns {Answer}
 */
function forSparkplug(answer, {topic, decoded}) {
    if (decoded === undefined || !/(^|\/)spBv1\.0\//.test(topic)) return answer;
    const parts = partsOf(answer.filter);
    const added = [
        ...(needsPartial(answer.filter) && !expectsMissing(answer.filter) ? ['partial'] : []),
        ...(answer.name == 'new' && !optionIn(answer.filter, /^(get|except):/) ? [WHOLE_JSON] : []),
    ];
    return added.length ? {...answer, filter: filterOf({...parts, options: [...parts.options, ...added]})} : answer;
}
