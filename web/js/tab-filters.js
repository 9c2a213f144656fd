/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The tab "Filters": the subscriptions that have a filter, with their counters.
 */
'use strict';

let order = 'dropped';
/** @type {Map<string, number>} by client and topic: the messages that a filter had decided at the last refresh */
let decided = new Map();
let decidedAt = 0;

/** Messages a second, since the last call. @param {ListedFilter[]} filters */
function ratesOf(filters) {
    const [before, seconds] = [decided, (performance.now() - decidedAt) / 1000];
    decided = new Map();
    decidedAt = performance.now();
    return filters.map(({clientid, topic, passed, dropped}) => {
        const key = JSON.stringify([clientid, topic]);
        decided.set(key, passed + dropped);
        return Math.max(0, passed + dropped - (before.get(key) ?? Infinity)) / seconds;
    });
}

/** @param {number} shown @param {number} total @param {string} search */
function howMany(shown, total, search) {
    if (total == 0) return search ? 'No filter contains this.' : 'No client has subscribed with a filter yet.';
    return shown < total ? `The first ${shown} of ${count(total)}` : counted(total, 'filter');
}

async function showFilters() {
    const search = input('search').value;
    const {filters, totalCount} = await ask('listFilters', {sort: order, search, count: 100});
    const rates = ratesOf(filters);
    const direction = /passed|dropped/.test(order) ? 'descending' : 'ascending';
    show($('shown'), howMany(filters.length, totalCount, search));
    $('filters-table').hidden = totalCount == 0;
    for (const cell of all('[data-order]')) cell.ariaSort = cell.dataset.order == order ? direction : null;
    if (!isInUse($('filters'))) show($('filters'), ...filters.map((filter, i) => filterRow(filter, rates[i])));
}

/** @param {ListedFilter} filter */
function shareCell({passed, dropped, waiting}) {
    const share = passed / (passed + dropped);
    if (passed + dropped == 0) return make('td.soft.whole', 'no messages');
    if (passed == 0 && waiting) return make('td.soft.whole', 'nothing yet');
    if (passed == 0) return make('td.never.whole', 'never matched');
    return make('td.whole', shareBar(share), `${(100 * share).toFixed(share < 0.1 ? 1 : 0)} %`);
}

/** Who gave a filter to the client, and what its options have done. @param {ListedFilter} filter */
const detailsOf = ({given, waiting, late, unchanged, beyondLimit}) =>
    [
        given && `given by ${given}`,
        waiting && `${count(waiting)} waiting`,
        late && `${count(late)} came late`,
        unchanged && `${count(unchanged)} unchanged`,
        beyondLimit && `${count(beyondLimit)} beyond a limit`,
    ]
        .filter(Boolean)
        .join(' · ');

/** @param {ListedFilter} row @param {number} rate */
function filterRow(row, rate) {
    const {clientid, topic, expression, passed, dropped} = row;
    const filter = readableFilter(expression);
    return make(
        'tr',
        make('td', make('a', {href: addressOf(topic, filter, clientid), title: 'Does this client get a message?'}, clientid)),
        make('td.code', topic),
        make('td.code', make('a', {href: addressOf(topic, filter)}, filter), make('p.soft', detailsOf(row))),
        make('td.number', {'data-name': 'passed'}, count(passed)),
        make('td.number', {'data-name': 'held back'}, count(dropped)),
        shareCell(row),
        make('td.number.soft', {'data-name': 'messages/s'}, rate ? rate.toFixed(rate < 10 ? 1 : 0) : ''),
    );
}

$('search').oninput = () => refreshSoon();
for (const cell of all('[data-order]')) {
    cell.onclick = () => {
        order = cell.dataset.order ?? order;
        refreshSoon();
    };
}
