/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Lists and trees of buttons that are one stop for the Tab key. Arrow keys move within them.
 */
'use strict';

const PAGE_ITEMS = 10;

/** @param {Element} list */
const itemsOf = (list) => /** @type {HTMLElement[]} */ ([...list.querySelectorAll('button')]);

/** Let Tab stop at the item that has the focus, or else at the selected one, or the first. @param {Element} list */
function setTabStop(list) {
    const items = itemsOf(list);
    const stop =
        items.find((item) => item == document.activeElement) ??
        items.find((item) => item.ariaSelected == 'true') ??
        items[0];
    for (const item of items) item.tabIndex = item == stop ? 0 : -1;
}

/**
 * @param {Element} list
 * @param {Element[]} children
 */
function showItems(list, children) {
    show(list, ...children);
    setTabStop(list);
}

/**
 * Right opens a branch. Left closes it, or goes to the branch above.
 * @param {Element} tree
 * @param {HTMLElement} row
 * @param {boolean} isRight
 */
function moveInTree(tree, row, isRight) {
    if (row.ariaExpanded == String(!isRight)) return row.click();
    const rows = itemsOf(tree);
    const above = rows.slice(0, rows.indexOf(row)).filter(({ariaLevel}) => Number(ariaLevel) < Number(row.ariaLevel));
    if (!isRight) above.at(-1)?.focus();
    setTabStop(tree);
}

/**
 * Handle a key that was pressed in a list.
 * @param {KeyboardEvent} event
 * @returns {HTMLElement | undefined} the item that has the focus now; undefined: the key does not move it
 */
function moveFocus(event) {
    if (event.altKey || event.ctrlKey || event.metaKey) return undefined;
    const list = /** @type {Element} */ (event.currentTarget);
    if (/^Arrow(Left|Right)$/.test(event.key))
        moveInTree(list, /** @type {HTMLElement} */ (event.target), event.key == 'ArrowRight');
    const step = {ArrowUp: -1, ArrowDown: 1, PageUp: -PAGE_ITEMS, PageDown: PAGE_ITEMS, Home: -Infinity, End: Infinity}[
        event.key
    ];
    if (!step) return undefined;
    event.preventDefault();
    const items = itemsOf(list);
    const item = items[Math.max(0, Math.min(items.length - 1, items.findIndex((item) => item == event.target) + step))];
    item.focus();
    setTabStop(list);
    return item;
}
