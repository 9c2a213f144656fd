/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The advice beside a throttle: every: also delays switches and buttons, until the user names their fields.
 */
'use strict';

const DELAYS = [
    {
        effect: 'also delays switches',
        preventedBy: /^(only|unless:changed):/,
        remedy: 'unless:changed:',
        label: 'Exempt a switch …',
    },
    {
        effect: 'can lose presses of a button',
        preventedBy: ALWAYS_DELIVERS,
        remedy: 'unless:',
        label: 'Exempt a button …',
    },
];

/** @param {string} filter */
function delaysOf(filter) {
    /* get: delivers only the named values, and spike: cannot be combined with unless:. */
    if (!optionIn(filter, /^every:/) || optionIn(filter, /^(get|spike):/)) return [];
    return DELAYS.filter(({preventedBy}) => !optionIn(filter, preventedBy));
}

/** What a filter does to switches and buttons; '' if there is nothing to say. @param {string} filter */
function delayWarning(filter) {
    const effects = delaysOf(filter).map(({effect}) => effect);
    return effects.length ? `This throttle ${effects.join(', and ')}.` : '';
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

/** @param {string} filter a valid one */
function showDelays(filter) {
    const buttons = delaysOf(filter).map(({remedy, label}) =>
        clickable(() => askForField(remedy), make('button', {type: 'button'}, label)),
    );
    $('delays').hidden = buttons.length == 0;
    show($('delays'), make('span.no', delayWarning(filter)), ...buttons);
}
