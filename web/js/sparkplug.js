/* SPDX-License-Identifier: BSD-3-Clause
 *
 * What a subscription needs so that it loses nothing of a Sparkplug device (docs/how-to/sparkplug.md). The menus add it.
 */
'use strict';

/** The level that tells the births of a node or device from its data. Both carry values. */
const REPORT_LEVEL = /(?<=(?:^|\/)spBv1\.0\/[^/]*\/)[ND](?:BIRTH|DATA)(?=\/)/;

/** A topic filter that covers births and data together. Others stay as they are. @param {string} topicFilter */
const withBirths = (topicFilter) => topicFilter.replace(REPORT_LEVEL, '+');

/** @param {Message} message */
const isSparkplug = ({topic, decoded}) => decoded !== undefined && /(^|\/)spBv1\.0\//.test(topic);

/**
 * The alarm for a broken sensor. It takes the place of "is null", which each message without the metric would satisfy.
 * @param {Field} field
 * @param {Message} message
 * @returns {Item[]}
 */
function qualityItems({sql}, message) {
    const [, name] = /^\.(?:metrics|quality)(\.(?:\w+|(?:"[^"]*")+))$/.exec(sql) ?? [];
    if (!name || !isSparkplug(message) || !fitsInSql(name)) return [];
    return [
        {
            name: 'quality',
            heading: HEADINGS.alarm,
            label: 'Warn when its quality is bad',
            hint: 'One message when the sensor fails. The alarm ends with the next good reading of this metric.',
            choice: () => ({options: ['becomes'], sql: `.quality${name} NOT BETWEEN 192 AND 255`}),
        },
    ];
}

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
function forSparkplug(answer, message) {
    if (!isSparkplug(message)) return answer;
    const parts = partsOf(answer.filter);
    const added = [
        ...(needsPartial(answer.filter) && !expectsMissing(answer.filter) ? ['partial'] : []),
        ...(answer.name == 'new' && !optionIn(answer.filter, /^(get|except):/) ? [WHOLE_JSON] : []),
    ];
    return added.length ? {...answer, filter: filterOf({...parts, options: [...parts.options, ...added]})} : answer;
}
