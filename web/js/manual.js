/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The sidebar of manual.html, and its search. It finds headings and the terms that scripts/render_manual.py has marked,
 * and then the text.
 */
'use strict';

/** @typedef {{id: string, title: string, page: string, words: string}} Place */

const MAX_FOUND = 50;

/** In lower case, with a blank before each word, and without punctuation. An escape keeps its %. @param {string} text */
const searchable = (text) =>
    (text.toLowerCase().match(/(%(?=\d))?[\p{L}\p{N}]+/gu) ?? []).map((word) => ' ' + word).join('');

/** @param {Element | null | undefined} page */
const sidebarLinkTo = (page) => all('#pages a').find((link) => link.getAttribute('href') == '#' + page?.id);

/**
 * @param {HTMLElement} page
 * @returns {Place[]}
 */
function placesIn(page) {
    const heading = page.querySelector('h1')?.textContent ?? '';
    const name = sidebarLinkTo(page)?.textContent ?? heading;
    const whole = {
        id: page.id,
        title: heading,
        page: name,
        words: searchable(name == heading ? name : `${name} ${heading}`),
    };
    /* Each version in the changelog has the same headings. */
    const parts = page.querySelectorAll(page.id.endsWith('CHANGELOG.md') ? 'h2' : 'h2, h3, h4, [data-term]');
    return [
        whole,
        ...Array.from(parts, (part) => {
            const title = part.getAttribute('data-term') ?? part.textContent ?? '';
            return {id: part.id, title, page: name, words: searchable(title)};
        }),
    ];
}

/**
 * Each heading with the words of its section.
 * @param {HTMLElement} page
 * @returns {Place[]}
 */
function sectionsIn(page) {
    const [whole] = placesIn(page);
    const sections = [{...whole, words: ''}];
    for (const part of page.querySelectorAll('main > *')) {
        const text = part.textContent ?? '';
        if (part.matches('h2, h3, h4')) sections.push({...whole, id: part.id, title: text, words: ''});
        sections[sections.length - 1].words += searchable(text);
    }
    return sections;
}

const places = all('.page').flatMap(placesIn);
/** @type {Place[] | undefined} made at the first search, so that the page opens quickly */
let sections;

/**
 * Each typed word must begin a word. Headings come first, an exact one before the others. Then come the sections with
 * the words side by side, and then those that have them anywhere. Otherwise the order is the sidebar's.
 * @param {string} query
 */
function findPlaces(query) {
    const wanted = searchable(query.replace(/(?<=\w)\(.*/, '')); /* AGE(.time) finds AGE */
    if (wanted == '') return [];
    const beginnings = wanted.split(/(?= )/);
    const hasAll = (/** @type {Place} */ {words}) => beginnings.every((beginning) => words.includes(beginning));
    sections ??= all('.page:not([id$="CHANGELOG.md"])').flatMap(sectionsIn);
    const found = [
        ...places.filter(({words}) => words == wanted),
        ...places.filter(hasAll),
        ...sections.filter(({words}) => words.includes(wanted)),
        ...sections.filter(hasAll),
    ];
    return [...new Map(found.map((place) => [place.id, place])).values()];
}

function showFound() {
    const query = input('query').value.trim();
    const found = findPlaces(query);
    const links = found
        .slice(0, MAX_FOUND)
        .map(({id, title, page}) => make('a', {href: '#' + id}, title, make('small', page == title ? '' : page)));
    let summary = howMany(links.length, found.length, 'result');
    if (searchable(query) == '') summary = 'The search ignores punctuation. Type a word.';
    else if (found.length == 0) summary = 'No page has these words.';
    show($('n-found'), query && summary);
    show($('found'), ...links);
    $('pages').hidden = query != '';
}

/** End the search. @param {boolean} isUnfolded whether a narrow window then shows the list of pages */
function resetSidebar(isUnfolded) {
    input('query').value = '';
    $('toggle').ariaExpanded = String(isUnfolded);
    showFound();
}

function markCurrentPage() {
    const current = sidebarLinkTo(document.querySelector(':target')?.closest('.page') ?? all('.page')[0]);
    for (const link of all('#pages a')) link.ariaCurrent = link == current ? 'page' : null;
    current?.scrollIntoView({block: 'nearest'});
}

$('finder').hidden = places.length == 0; /* the manual was not rendered */
$('query').oninput = showFound;
$('finder').onsubmit = (event) => {
    event.preventDefault();
    all('#found a')[0]?.click();
};
$('toggle').onclick = () => resetSidebar($('toggle').ariaExpanded != 'true');
$('pages').onclick = $('found').onclick = ({target}) => {
    const coversPage = $('toggle').offsetWidth > 0;
    if (coversPage && target instanceof Element && target.closest('a')) resetSidebar(false);
};
onload = onhashchange = markCurrentPage;
