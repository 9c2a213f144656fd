/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Builds and updates elements. Strings become text, never markup.
 */
'use strict';

/** @typedef {Node | string} Child */
/** @typedef {Record<string, string | number | boolean>} Attributes */

/** @param {string} id */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {string} id of a form control */
const input = (id) => /** @type {HTMLInputElement} */ ($(id));

/** @param {string} selector */
const all = (selector) => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);

/* Characters that control a terminal, are invisible or incomplete, or reverse the text around them. */
const HIDDEN = /[\p{Cc}\p{Cs}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu;

/** As JSON, JavaScript and Python write it. @param {string} character one of HIDDEN */
const spelledOut = (character) => '\\u' + character.charCodeAt(0).toString(16).padStart(4, '0');

/** @param {Child} child */
const nodeOf = (child) =>
    typeof child == 'string' ? new Text(child.replace(HIDDEN, (c) => (/[\t\n\r]/.test(c) ? c : spelledOut(c)))) : child;

/**
 * A new element: make('td.number', {title: 'x'}, child, …), or make('svg:circle').
 * @param {string} name
 * @param {...(Child | Attributes)} parts
 */
function make(name, ...parts) {
    const [tag, ...classes] = name.split('.');
    const element = tag.startsWith('svg:')
        ? document.createElementNS('http://www.w3.org/2000/svg', tag.slice(4))
        : document.createElement(tag);
    if (classes.length) element.classList.add(...classes);
    for (const part of parts) {
        if (typeof part == 'string' || part instanceof Node) element.append(nodeOf(part));
        else for (const [key, value] of Object.entries(part)) element.setAttribute(key, String(value));
    }
    return element;
}

/**
 * @param {() => void} action
 * @param {HTMLElement | SVGElement} element
 */
function clickable(action, element) {
    element.onclick = action;
    return element;
}

/**
 * Give an element these children. Existing elements are changed, not replaced, so that focus and selection stay.
 * @param {Element} parent
 * @param {...Child} children
 */
function show(parent, ...children) {
    const before = [...parent.childNodes];
    children.map(nodeOf).forEach((now, i) => {
        const old = before[i];
        if (!old) parent.append(now);
        else if (old.nodeName != now.nodeName) old.replaceWith(now);
        else if (old instanceof Element) update(/** @type {HTMLElement} */ (old), /** @type {HTMLElement} */ (now));
        else if (old.nodeValue != now.nodeValue) old.nodeValue = now.nodeValue;
    });
    before.slice(children.length).forEach((old) => old.remove());
}

/**
 * @param {HTMLElement} old
 * @param {HTMLElement} now
 */
function update(old, now) {
    for (const {name} of [...old.attributes]) if (!now.hasAttribute(name)) old.removeAttribute(name);
    for (const {name, value} of now.attributes) if (old.getAttribute(name) != value) old.setAttribute(name, value);
    old.onclick = now.onclick;
    show(old, ...now.childNodes);
}

/**
 * Show the sentences that apply, or hide the element.
 * @param {string} id
 * @param {unknown[]} sentences
 */
function showSentences(id, sentences) {
    const shown = sentences.filter(Boolean);
    $(id).hidden = shown.length == 0;
    show($(id), ...shown.map((sentence) => make('p', String(sentence))));
}

/**
 * Show a table, or the text that stands for an empty one.
 * @param {string} id
 * @param {Element[]} rows
 */
function showRows(id, rows) {
    $('no-' + id).hidden = rows.length > 0;
    $(id + '-table').hidden = rows.length == 0;
    show($(id), ...rows);
}

/**
 * @param {string} id
 * @param {boolean} isGood
 * @param {string} text
 */
const showVerdict = (id, isGood, text) =>
    show($(id), ...(text.trim() ? [make(isGood ? 'span.yes' : 'span.no', text)] : []));

const AFTER_TOUCH_MS = 4000; /* time to aim at a row after scrolling */

/** The elements under the last finger. It counts as pointing at them until some time after it has left. */
let lastTouch = {path: /** @type {EventTarget[]} */ ([]), until: 0};

/** @param {TouchEvent} event */
function followTouch(event) {
    const touch = (lastTouch = {path: event.composedPath(), until: Infinity});
    /* Only the target gets the end, if a refresh has removed it from the page. */
    for (const end of ['touchend', 'touchcancel'])
        event.target?.addEventListener(end, () => (touch.until = performance.now() + AFTER_TOUCH_MS), {once: true});
}

/** Whether the user points at a list, touches it, or is there with the keyboard: rows should not move. @param {Element} list */
const isInUse = (list) =>
    (list.matches(':hover') && !matchMedia('(pointer: coarse)').matches) ||
    (lastTouch.path.includes(list) && performance.now() < lastTouch.until) ||
    list.querySelector(':focus-visible') != null;

/**
 * Scroll to an element, and follow it while late content moves it, until the user does something.
 * @param {Element} element
 */
function keepInView(element) {
    const observer = new ResizeObserver(() => element.scrollIntoView({block: 'nearest'}));
    const listening = new AbortController();
    const end = () => {
        observer.disconnect();
        listening.abort();
    };
    for (const event of ['pointerdown', 'wheel', 'keydown', 'hashchange'])
        addEventListener(event, end, {capture: true, passive: true, signal: listening.signal});
    for (const part of [element, document.body]) observer.observe(part);
}

/**
 * A function that calls `action` after `ms`, once for all calls until then.
 * @param {number} ms
 * @param {() => void} action
 */
function soon(ms, action) {
    let timer = 0;
    return () => {
        timer ||= setTimeout(() => {
            timer = 0;
            action();
        }, ms);
    };
}

/**
 * Copy a text, and mark the button until the user leaves it.
 * @param {HTMLElement} button
 * @param {string} text
 */
function copy(button, text) {
    /* navigator.clipboard is missing on pages that come over plain HTTP. */
    const put = (/** @type {ClipboardEvent} */ event) => {
        event.clipboardData?.setData('text/plain', text);
        event.preventDefault();
    };
    document.addEventListener('copy', put);
    button.classList.toggle('copied', document.execCommand('copy'));
    document.removeEventListener('copy', put);
    button.onblur = button.onpointerleave = () => button.classList.remove('copied');
}

/** Undefined if the browser forbids it. @param {'sessionStorage' | 'localStorage'} name */
function storage(name) {
    try {
        return window[name];
    } catch {
        return undefined;
    }
}

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** An error that the console expects, with a text for the user. */
class Failure extends Error {}

/** Any other error than a Failure is a bug, and also goes to the browser's log. @param {unknown} error */
function textOf(error) {
    if (error instanceof Failure) return error.message;
    reportError(error);
    return `The console has a bug, so what it shows may be wrong: ${error}`;
}

const count = new Intl.NumberFormat('en').format;
const clockOf = new Intl.DateTimeFormat('en-GB', {timeStyle: 'medium'}).format;
const dateAndClockOf = new Intl.DateTimeFormat('en-GB', {dateStyle: 'medium', timeStyle: 'medium'}).format;

/**
 * "1 topic", "2,000 topics".
 * @param {number} n
 * @param {string} noun
 */
const counted = (n, noun) => `${count(n)} ${noun}${n == 1 ? '' : 's'}`;

/** "a, b, c and 7 more". @param {string[]} names */
const someOf = (names, n = 4) =>
    names
        .slice(0, n)
        .map((name) => name.slice(0, 100))
        .join(', ') + (names.length > n ? ` and ${count(names.length - n)} more` : '');

/**
 * The size of a list, of which a part may be shown.
 * @param {number} shown
 * @param {number} total
 * @param {string} noun
 */
const howMany = (shown, total, noun) =>
    shown < total ? `The first ${shown} of ${count(total)}` : counted(total, noun);

const MAX_SHORT_LEVEL = 32; /* so many characters fit into a line on a phone */
const MAX_BREAKS = 20;

/**
 * A topic whose lines break after a slash. Only a long level breaks within itself.
 * @param {string} topic
 * @returns {Child[]}
 */
function breakable(topic, joints = /(?<=\/)/) {
    const levels = topic.split(joints, MAX_BREAKS);
    const rest = topic.slice(levels.join('').length);
    const spans = levels.map((level) => make(level.length <= MAX_SHORT_LEVEL ? 'span.level' : 'span', level));
    return [...spans.flatMap((span) => [span, make('wbr')]), rest];
}

/** The same for a filter or a client ID, whose lines break between words. @param {string} text */
const breakableText = (text) => breakable(text, /(?<=[ &,/_:]|\w-)|(?<=[^\s<>!=])(?=[<>!=])|(?<=\w)(?=\.\D)/);

/** @param {number} share from 0 to 1 */
const shareBar = (share) => make('span.share', make('i', {style: `width: ${100 * share}%`}));
