/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The tab "Alarms": the broker's active alarms, a page at a time, and all that may be missing from that list.
 */
'use strict';

const ALARMS_A_PAGE = 50;
const MAX_UNLISTED = 50; /* rows of subscriptions that lack resolve */
const MAX_TOPIC_LENGTH = 400; /* a longer one would push the other alarms out of view */

let alarmsOffset = 0;
/** The places of the rows. They stay while the user is in the table, unless the question to the broker changes. */
let alarmsLayout = {question: '', alarms: /** @type {ActiveAlarm[]} */ ([])};

/** A link to the tab. @param {string} [client] show only its alarms */
const alarmsAddress = (client) => '#alarms' + (client ? '&' + new URLSearchParams({of: client}) : '');

/** The client whose alarms the address asks for. */
const alarmsClient = () => new URLSearchParams(location.hash.slice(1)).get('of') ?? undefined;

let listedClient = alarmsClient(); /* to whom `alarmsOffset` belongs */

/** Subscriptions with equal filters give an alarm the same ID. @param {ActiveAlarm} alarm */
const alarmKey = ({clientid, subscription, prefix, id}) => JSON.stringify([clientid, subscription, prefix, id]);

/** "45 s", "12 min", "3 h 5 min", "2 d 4 h". @param {number} seconds */
function durationOf(seconds) {
    const [minutes, hours, days] = [60, 3600, 86400].map((unit) => Math.floor(seconds / unit));
    if (days > 0) return `${count(days)} d ${hours % 24} h`;
    if (hours > 0) return `${hours} h ${minutes % 60} min`;
    return minutes > 0 ? `${minutes} min` : `${Math.max(0, seconds)} s`;
}

/** @param {Promise<void>} knowsRestarts no all-clear may be shown before it has resolved */
async function showAlarms(knowsRestarts) {
    const [clientid, search, offset] = [alarmsClient(), input('alarm-search').value.trim(), alarmsOffset];
    const [{alarms, totalCount, now, knownSince, runId}, unlisted, listable] = await Promise.all([
        ask('listAlarms', {clientid, search, offset, count: ALARMS_A_PAGE}),
        ask('listFilters', {clientid, withoutResolve: true, sort: 'clientid', count: MAX_UNLISTED}),
        ask('listFilters', {clientid, search: '&resolve', count: 0}),
        knowsRestarts,
    ]);
    const question = JSON.stringify([
        clientid,
        search,
        offset,
        runId,
    ]); /* an alarm that a restart has lost has not ended */
    const keepsPlaces = isInUse($('active')) && question == alarmsLayout.question;
    if (offset > 0 && offset >= totalCount && !keepsPlaces) return turnTo(lastPageOf(totalCount));
    if (!keepsPlaces) {
        alarmsLayout = {question, alarms};
        /* These are above the table, and can change their height. */
        if (!isInUse($('unlisted'))) showUnlisted(unlisted);
        showRestarts();
        showAlarmsPager(offset, alarms.length, totalCount);
    }
    $('alarms-of').hidden = clientid === undefined;
    show($('alarms-client'), clientid ?? '');
    show($('no-active'), whyNoAlarms(search, listable.totalCount, unlisted.totalCount, knownSince));
    showAlarmRows(alarms, now, offset == 0);
}

/**
 * @param {string} search
 * @param {number} nListable subscriptions with resolve
 * @param {number} nUnlisted alarm subscriptions without it
 * @param {number} knownSince the last start of the broker, or of a subscription with resolve
 */
function whyNoAlarms(search, nListable, nUnlisted, knownSince) {
    const whose = alarmsClient() === undefined ? '' : ' of this client';
    if (nListable == 0) return `No subscription${whose} has resolve, so the broker cannot say what is in alarm.`;
    const scope = nUnlisted ? ' among the subscriptions that have resolve' : '';
    const answer = search ? 'No active alarm contains this' : 'No alarm is known';
    return `${answer}${scope}. A fault last reported before ${dateAndClockOf(1000 * knownSince)} may be missing.`;
}

/** The offset of the last page. @param {number} total */
const lastPageOf = (total) => ALARMS_A_PAGE * Math.floor((total - 1) / ALARMS_A_PAGE);

/** @param {number} offset */
function turnTo(offset) {
    alarmsOffset = Math.max(0, offset);
    refreshSoon();
}

/**
 * The buttons are never disabled, because they would lose the focus.
 * @param {number} offset
 * @param {number} nShown fewer than a page if the rows are too long for one answer
 * @param {number} total
 */
function showAlarmsPager(offset, nShown, total) {
    const isPaged = total > nShown;
    const range = isPaged && nShown > 0 ? `${count(offset + 1)}–${count(offset + nShown)} of ` : '';
    show($('alarms-shown'), total ? range + counted(total, 'active alarm') : '');
    $('alarm-pages').hidden = !isPaged;
    const newer = offset + nShown;
    const targets = {oldest: 0, older: offset - ALARMS_A_PAGE, newer, newest: Math.max(newer, lastPageOf(total))};
    for (const [name, target] of Object.entries(targets)) {
        const button = $(name + '-alarms');
        const isAtEnd = name.startsWith('old') ? offset == 0 : newer >= total;
        button.ariaDisabled = String(isAtEnd);
        button.onclick = isAtEnd ? null : () => turnTo(target);
    }
}

/**
 * Show the present alarms in the places of `alarmsLayout`.
 * @param {ActiveAlarm[]} alarms
 * @param {number} now by the broker's clock
 * @param {boolean} isFirstPage
 */
function showAlarmRows(alarms, now, isFirstPage) {
    const present = new Map(alarms.map((alarm) => [alarmKey(alarm), alarm]));
    /* New alarms come last. So an active one can leave only by the top of a later page, together with all before it. */
    let mayHaveMoved = !isFirstPage;
    const rows = alarmsLayout.alarms.map((placed) => {
        const alarm = present.get(alarmKey(placed));
        mayHaveMoved &&= !alarm;
        if (alarm) return make('tr', ...alarmCells(alarm), sinceCell(alarm, now));
        const why = mayHaveMoved ? 'Ended, or on an older page' : 'No longer active';
        return make('tr.departed', ...alarmCells(placed), make('td.since.no', why, make('p', '\u00a0')));
    });
    showRows('active', rows);
    $('about-unconfirmed').hidden = !alarmsLayout.alarms.some(({phase}) => phase == 'unconfirmed');
    const nDeparted = alarmsLayout.alarms.filter((placed) => !present.has(alarmKey(placed))).length;
    showWaitingRows('waiting-alarms', present.size - (rows.length - nDeparted), nDeparted);
}

/** The device, the subscription and the client. @param {ActiveAlarm} alarm */
function alarmCells({topic, per = {}, subscription, expression, prefix, clientid, offline}) {
    const listed = {topic: subscription, expression, prefix};
    const values = Object.entries(per).map(([name, value]) => make('div', `${plainText(name)}=${value}`));
    const device = topic.length > MAX_TOPIC_LENGTH ? topic.slice(0, MAX_TOPIC_LENGTH) + '…' : topic;
    return [
        make('td.code.device', make('b', ...breakable(device)), ...values),
        make('td.code', make('a', {href: addressOfListed(listed)}, ...breakableText(writtenSubscription(listed)))),
        alarmClientCell(isTopicFilter(topic) ? {...listed, topic} : listed, clientid, offline) /* for this device */,
    ];
}

/**
 * @param {Listed} subscription
 * @param {string} clientid
 * @param {boolean} [isOffline]
 */
const alarmClientCell = (subscription, clientid, isOffline) =>
    make('td', {'data-name': 'client'}, ...clientLink(subscription, clientid, isOffline));

/**
 * @param {ActiveAlarm} alarm
 * @param {number} now
 */
const sinceCell = ({since, phase}, now) =>
    make(
        'td.since',
        make('b', durationOf(now - since)),
        ...(phase == 'unconfirmed' ? [' ', make('span.unconfirmed', 'unconfirmed')] : []),
        make('p.soft', `since ${dateAndClockOf(1000 * since)}`),
    );

/** The alarm subscriptions that lack resolve. @param {Answers['listFilters']} answer */
function showUnlisted({filters, totalCount}) {
    $('unlisted-card').hidden = totalCount == 0;
    show($('n-unlisted'), counted(totalCount, 'subscription'));
    show($('unlisted-shown'), filters.length < totalCount ? `These are the first ${filters.length}.` : '');
    $('add-resolve').hidden = filters.every(({topic}) => isShared(topic));
    const rows = filters.map((filter) =>
        make(
            'tr',
            make(
                'td.code',
                make('a', {href: addressOfListed(filter)}, ...breakableText(writtenSubscription(filter))),
                make(
                    'p.soft',
                    isShared(filter.topic)
                        ? 'A share group cannot have resolve. Subscribe without $share/ and its name.'
                        : '',
                ),
            ),
            alarmClientCell(filter, filter.clientid, filter.offline),
        ),
    );
    show($('unlisted'), ...rows);
}

/** The badge, and the alarms that the broker itself has lost track of. @param {Answers['getStats']} stats */
function showAlarmCounts({alarms: {active, untracked, forgotten, lostAtStart}}) {
    show($('n-alarms'), (active ? count(active) : '') + (restarts.lostAt ? '?' : ''));
    if (isInUse($('active'))) return;
    showSentences('alarms-missing', [
        untracked + forgotten > 0 &&
            `This list may lack ${counted(untracked + forgotten, 'alarm')}, because a client has reached its limit of active alarms. The broker's log names it.`,
        lostAtStart > 0 &&
            'This list may lack alarms, because the broker\'s last start could not restore them all. See "Problems".',
    ]);
}

$('alarm-search').oninput = () => turnTo(0);
/* The page stays the same while the user looks at another tab, so that Back returns to it. */
addEventListener('hashchange', () => {
    if (viewNow() != 'alarms') return;
    if (alarmsClient() !== listedClient) alarmsOffset = 0;
    listedClient = alarmsClient();
    if (listedClient !== undefined) input('alarm-search').value = ''; /* it would hide some of that client's alarms */
});
/* In a narrow window these links are far down, and a new fragment does not scroll. */
for (const link of all('#client-alarms, #only-preview a')) link.onclick = () => scrollTo(0, 0);
