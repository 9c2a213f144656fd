/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The advice beside a throttle: every: also delays switches, leaks and buttons, until the user names fields.
 */
'use strict';

const MAX_EXAMINED_TOPICS = 50; /* the latest ones, in which changing fields are looked for */
const MAX_OFFERED_FIELDS = 16;

const DELAYS = [
    {
        effect: 'hide a short alarm',
        preventedBy: /^only:/,
        remedy: 'only:',
        label: 'Name what may wait …',
    },
    {
        effect: 'delay switches',
        preventedBy: /^(only|unless:changed):/,
        remedy: 'unless:changed:',
        label: 'Exempt a switch …',
    },
    {
        effect: 'lose presses of a button',
        preventedBy: ALWAYS_DELIVERS,
        remedy: 'unless:',
        label: 'Exempt a button …',
    },
];

/** Whether the user can name fields that wait or pass. @param {string} filter */
const takesAdvice = (filter) => optionIn(filter, /^every:/) !== undefined && takesOnly(partsOf(filter).options);

/** @param {string} filter */
const delaysOf = (filter) => DELAYS.filter(({preventedBy}) => takesAdvice(filter) && !optionIn(filter, preventedBy));

/** What a filter does to switches, leaks and buttons; '' if there is nothing to say. @param {string} filter */
function delayWarning(filter) {
    const effects = delaysOf(filter).map(({effect}) => effect);
    return effects.length ? `This throttle can ${new Intl.ListFormat('en').format(effects)}.` : '';
}

/**
 * Whether a field has had a number other than 0 and 1. With only these two, it may be a switch or an alarm.
 * @param {string} path
 * @param {Message} message
 */
function hasReadings(path, message) {
    const isReading = (/** @type {Message} */ other) =>
        ![NaN, 0, 1].includes(numberIn({value: valuesOf(other).get(path) ?? ''}));
    return isReading(message) || historyOf(message).some(isReading);
}

/**
 * Whether a field of a JSON payload is a time or a reading, and so may wait.
 * @param {Field} field
 * @param {Message} message
 */
function isMeasurement(field, message) {
    if (
        field.json === undefined ||
        isInString(field) ||
        !hasKey(field) ||
        isIdentifier(field) ||
        DANGER.test(field.path)
    )
        return false;
    return isTimestamp(field) || hasReadings(field.path, message);
}

/**
 * The measurements that have changed, and that only: does not name. Each such change ends the wait.
 * @param {string} filter
 */
function unnamedMeasurements(filter) {
    const only = optionIn(filter, /^only:/);
    if (!only || !takesAdvice(filter)) return [];
    const urgent = optionIn(filter, /^unless:changed:/);
    const reading = readingOf('except:' + [...namesIn(only), ...namesIn(urgent)].join(','));
    const paths = [...feed.latest.values()].slice(-MAX_EXAMINED_TOPICS).flatMap((message) => {
        const changes = changesUpTo(message);
        return (changes.size ? fieldsOf(message) : [])
            .filter((field) => changes.has(field.path) && !reading(field) && isMeasurement(field, message))
            .map(({path}) => path);
    });
    return [...new Set(paths)].sort().slice(0, MAX_OFFERED_FIELDS);
}

/**
 * Type an option into the filter, so that completion.js offers its fields. Unlike the chosen message, that list has a
 * button's field even between its presses.
 * @param {string} option
 */
function askForField(option) {
    const editor = input('filter');
    const parts = partsOf(editor.value);
    const options = [...parts.options, option];
    const cursor = options.join('&').length;
    /* So that the browser's Back button undoes it. */
    history.pushState(null, '', tryAddress());
    editor.value = filterOf({...parts, options});
    editor.focus();
    editor.setSelectionRange(cursor, cursor);
    editor.dispatchEvent(new Event('input'));
}

/**
 * @param {string} filter
 * @param {string[]} paths
 */
function letWait(filter, paths) {
    const parts = partsOf(filter);
    const options = paths.map((path) => 'only:' + path).reduce(withOption, parts.options);
    goTo(input('topic').value, filterOf({...parts, options}));
}

/** @param {string} filter a valid one */
function showDelays(filter) {
    const buttons = delaysOf(filter).map(({remedy, label}) =>
        clickable(() => askForField(remedy), make('button', {type: 'button'}, label)),
    );
    $('delays').hidden = buttons.length == 0;
    show($('delays'), make('span.no', delayWarning(filter)), ...buttons);
    const paths = unnamedMeasurements(filter);
    $('unnamed').hidden = paths.length == 0;
    show(
        $('unnamed'),
        make('span.no', `Each change of ${paths.map(plainText).join(', ')} arrives at once.`),
        clickable(() => letWait(filter, paths), make('button', {type: 'button'}, 'Let these changes wait')),
    );
}
