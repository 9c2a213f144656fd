/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Switches filters off and on, between the values true and "bypass" of the setting "enabled". There is no switch from
 * "deliver" or false: leaving those changes what a ? means, and clients that subscribed meanwhile must subscribe again.
 */
'use strict';

/** @typedef {'off' | 'on'} Direction */

const switchDialog = /** @type {HTMLDialogElement} */ ($('switch'));

/** @param {Answers['getStats']} stats */
function showSwitch({enabled, bypass, configFile}) {
    const hadFocus = switchDialog.open || document.activeElement?.matches('#switch-off, #switch-on');
    $('switch-off').hidden = !enabled;
    $('bypass').hidden = !bypass;
    $('switch-is-saved').hidden = !configFile;
    $('switch-is-temporary').hidden = configFile;
    /* The setting can change while the dialog is open. */
    const isOffered = switchDialog.dataset.direction == 'off' ? enabled : bypass;
    if (!isOffered) switchDialog.close();
    if (hadFocus && !switchDialog.open) focusSwitch();
}

/** A switch hides its own button. The focus goes to the opposite one, or to the open tab's link if that has none. */
function focusSwitch() {
    const isShown = (/** @type {HTMLElement} */ element) => element.offsetParent != null;
    (all('#switch-off, #switch-on').find(isShown) ?? all('nav [aria-current]')[0])?.focus({preventScroll: true});
}

/** @param {Direction} direction */
function askToSwitch(direction) {
    switchDialog.dataset.direction = direction;
    show($('switch-title'), `Switch filters ${direction}?`);
    show($('switch-confirm'), `Switch filters ${direction}`);
    $('switch-confirm').onclick = () => switchFilters(direction);
    $('switch-failure').hidden = true;
    switchDialog.showModal();
    $('switch-cancel').focus();
}

/** @param {Direction} direction */
async function switchFilters(direction) {
    $('switch-failure').hidden = true;
    try {
        showSwitch(await ask('getStats')); /* the last refresh may be old */
        if (switchDialog.open) await ask('setEnabled', {enabled: direction == 'on' ? true : 'bypass'});
        switchDialog.close();
    } catch (error) {
        show($('switch-error'), textOf(error));
        $('switch-failure').hidden = false;
    }
    refresh();
}

$('switch-off').onclick = () => askToSwitch('off');
$('switch-on').onclick = () => askToSwitch('on');
$('switch-cancel').onclick = () => switchDialog.close();
