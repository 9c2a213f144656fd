/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Lists of buttons or links that are one stop for the Tab key. Arrow keys move within them.
 */
'use strict';

const PAGE_ITEMS = 10;

/** @param {Element} list */
const itemsOf = list => /** @type {HTMLElement[]} */ ([...list.querySelectorAll('button, a')]);

/** The stop is the item that has the focus, or else the selected one, or the first. @param {Element} list */
function setTabStop(list) {
    const items = itemsOf(list);
    const stop = items.find(item => item == document.activeElement) ?? items.find(item => item.ariaSelected == 'true') ?? items[0];
    for (const item of items) item.tabIndex = item == stop ? 0 : -1;
}

/** @param {Element} list @param {Element[]} children */
function showItems(list, children) {
    show(list, ...children);
    setTabStop(list);
}

/**
 * Handle a key that was pressed in a list.
 * @param {KeyboardEvent} event @param {string} back @param {string} forward
 * @returns {HTMLElement | undefined} the item that has the focus now; undefined: the key does not move it
 */
function moveFocus(event, back, forward) {
    const step = {[back]: -1, [forward]: 1, PageUp: -PAGE_ITEMS, PageDown: PAGE_ITEMS, Home: -Infinity, End: Infinity}[event.key];
    if (!step || event.altKey || event.ctrlKey || event.metaKey) return undefined;
    event.preventDefault();
    const list = /** @type {Element} */ (event.currentTarget);
    const items = itemsOf(list);
    const item = items[Math.max(0, Math.min(items.length - 1, items.findIndex(item => item == event.target) + step))];
    item.focus();
    setTabStop(list);
    return item;
}
