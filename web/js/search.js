/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Ranks the sections of the manual for a query. A section gets points for each word of the query that it has: more for a
 * rare word, and more in its heading or keywords than in its text. It need not have all of the words.
 */
'use strict';

/**
 * @typedef {object} Section
 * @property {string} id
 * @property {string} title
 * @property {string} page the name of its page
 * @property {string[]} keywords words and phrases
 * @property {string} text
 * @property {number} weight by which its points are multiplied
 */

/** @typedef {{stems: string[], points: number}} Label a keyword, a heading, or one thing that a heading lists */
/** @typedef {{section: Section, labels: Label[], page: string[], counts: Map<string, number>, length: number}} IndexEntry */
/** @typedef {{stem: string, weight: number}} Reading what a word of the query can mean */

/* ---- words ---- */

/* These words count only in capitals, such as OR of SQL, or if a query has no others. */
const STOP_WORDS = new Set(
    `a about also am an and any are as at be been but by can could did do does for from get gets got had happen happens has
    have how i if in into is it its just let make me my need of on our please possible s should so some than that the
    their them then there these they this to us use used using want was way we what when where whether which why
    will with would you your`.split(/\s+/),
);

/* Everyday words that mean the same in a query. Terms that lead to one section belong into its keywords. */
const SYNONYMS = [
    'refuse reject deny',
    'remove delete',
    'list array',
    'alarm alert warn notify notification',
    'field key attribute',
    'maximum max limit',
    'payload body content',
    'arrive receive deliver',
    'setting configuration config configure',
    'several multiple many two',
    'text string',
    'error mistake wrong invalid',
    'lose lost loss',
    'device sensor',
    'client subscriber consumer',
    'console ui gui dashboard',
    'test try check',
].map((line) => line.split(' '));

/** The words of a text, without punctuation. An escape keeps its %. @param {string} text */
const wordsIn = (text) => text.replace(/n['’]t\b/g, ' not').match(/%2[\dA-F]|%3F|\bC(#|\+\+)|\p{L}+|\p{N}+/giu) ?? [];

/** What the forms of a word share: "validate", "validates" and "validation" become "valid". @param {string} word */
const wordStem = (word) =>
    word
        .toLowerCase()
        .replace(/(?<=..[^su])s$/, '')
        .replace(/(?<=[aeiouy].*)(?<=...)(ing|(?<!e)ed)$/, '')
        .replace(/(?<=scri)ption$/, 'b')
        .replace(/(?<=.{4})(ation|ate?|(?<=[st])ion|ment|ly)$/, '')
        .replace(/(?<=...)(ie?|e|y)$/, '')
        .replace(/(?<=..)(\p{L})\1$/u, '$1');

/** @param {string} word */
const isStopWord = (word) => STOP_WORDS.has(word.toLowerCase()) && !/^[A-Z]{2,}$/.test(word);

/** The words that say what a text is about. @param {string} text */
function mainWordsIn(text) {
    const words = wordsIn(text);
    return words.every(isStopWord) ? words : words.filter((word) => !isStopWord(word));
}

/** Each two neighbours, as one word. @param {string[]} stems */
const pairsIn = (stems) => stems.slice(1).map((stem, i) => `${stems[i]} ${stem}`);

/* ---- ranking ---- */

/* What a word gets in each place. Keywords beat headings, because many pages have a heading such as "Limits". */
const POINTS = {keyword: 1, heading: 0.85, page: 0.3, text: 0.6, pair: 0.4};
/* How much another word counts in place of the typed one. */
const LIKENESS = {synonym: 0.7, completion: 0.6};

class SearchIndex {
    /** @param {Section[]} sections */
    constructor(sections) {
        /** @type {Map<string, string>} the stem of each word in the manual */
        this.stems = new Map();
        this.entries = sections.map((section) => this.entryFor(section));
        this.meanLength = this.entries.reduce((sum, {length}) => sum + length, 0) / sections.length;
    }

    /** @param {string} text */
    learnStems(text) {
        return mainWordsIn(text).map((written) => {
            const word = written.toLowerCase();
            const stem = this.stems.get(word) ?? wordStem(word);
            this.stems.set(word, stem);
            return stem;
        });
    }

    /**
     * @param {Section} section
     * @returns {IndexEntry}
     */
    entryFor(section) {
        const label = (/** @type {string} */ words, /** @type {number} */ points) => ({
            stems: this.learnStems(words),
            points,
        });
        const labels = [
            ...section.title.split(/[,:] | and /).map((part) => label(part, POINTS.heading)),
            ...section.keywords.map((keyword) => label(keyword, POINTS.keyword)),
        ];
        const text = this.learnStems(section.text);
        const counts = new Map();
        for (const stems of [text, ...labels.map(({stems}) => stems)])
            for (const stem of [...stems, ...pairsIn(stems)]) counts.set(stem, (counts.get(stem) ?? 0) + 1);
        return {section, labels, page: this.learnStems(section.page), counts, length: text.length};
    }

    /** The inverse document frequency of BM25, for the sections that have one of these stems. @param {string[]} stems */
    rarityOf(stems) {
        const n = this.entries.filter(({counts}) => stems.some((stem) => counts.has(stem))).length;
        return Math.log(1 + (this.entries.length - n + 0.5) / (n + 0.5));
    }

    /**
     * The word itself, its synonyms, and the words that begin with it.
     * @param {string} word
     * @param {boolean} isLast the reader may still be typing it
     * @returns {Reading[]}
     */
    readingsOf(word, isLast) {
        const own = wordStem(word);
        const synonyms = SYNONYMS.map((words) => words.map(wordStem)).find((stems) => stems.includes(own)) ?? [];
        const beginning = word.toLowerCase();
        const longer =
            isLast || word.length > 3 ? [...this.stems].filter(([known]) => known.startsWith(beginning)) : [];
        const completions = [...new Set(longer.map(([, stem]) => stem))];
        const weighted = (/** @type {string[]} */ stems, /** @type {number} */ likeness) => {
            const weight = likeness * this.rarityOf([own, ...stems]);
            return stems.map((stem) => ({stem, weight}));
        };
        return [
            ...weighted([own], 1),
            ...weighted(synonyms, LIKENESS.synonym),
            ...weighted(completions, LIKENESS.completion),
        ];
    }

    /**
     * From 0 to 1, as in BM25: each repeat adds less, and a long text needs more of them.
     * @param {IndexEntry} entry
     * @param {string} stem
     */
    frequencyIn({counts, length}, stem) {
        const n = counts.get(stem) ?? 0;
        return n / (n + 0.6 + (0.6 * length) / this.meanLength);
    }

    /**
     * A heading or keyword counts in full only if the query has all of its words.
     * @param {IndexEntry} entry
     * @param {string} stem
     * @param {Set<string>} asked the stems of all readings
     */
    pointsFor(entry, stem, asked) {
        const shareAsked = (/** @type {string[]} */ stems) =>
            stems.filter((word) => asked.has(word)).length / stems.length;
        const labels = entry.labels.filter(({stems}) => stems.includes(stem));
        const inLabel = Math.max(0, ...labels.map(({stems, points}) => points * (0.3 + 0.7 * shareAsked(stems))));
        return inLabel + POINTS.page * Number(entry.page.includes(stem)) + POINTS.text * this.frequencyIn(entry, stem);
    }

    /** The sections that have a word of the query, the best first. @param {string} query */
    find(query) {
        const words = [...new Set(mainWordsIn(query))];
        const readings = words.map((word, i) => this.readingsOf(word, i == words.length - 1));
        const asked = new Set(readings.flat().map(({stem}) => stem));
        const pairs = pairsIn(words.map(wordStem)).map((stem) => ({stem, weight: POINTS.pair * this.rarityOf([stem])}));
        const scored = this.entries.map((entry) => {
            const ofWords = readings.map((ofWord) =>
                Math.max(...ofWord.map(({stem, weight}) => weight * this.pointsFor(entry, stem, asked))),
            );
            const ofPairs = pairs.map(({stem, weight}) => weight * this.frequencyIn(entry, stem));
            const points = [...ofWords, ...ofPairs].reduce((sum, part) => sum + part, 0);
            const shareFound = ofWords.filter(Boolean).length / words.length;
            return {section: entry.section, score: entry.section.weight * points * Math.sqrt(shareFound)};
        });
        return scored
            .filter(({score}) => score > 0)
            .sort((a, b) => b.score - a.score)
            .map(({section}) => section);
    }
}
