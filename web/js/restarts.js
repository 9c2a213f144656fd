/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Whether a restart of the broker would lose alarms, or has lost some. The broker forgets the alarms of a session that it
 * does not save. Afterwards it knows nothing of them, so only a page that was open can tell that some are lost.
 */
'use strict';

const NAMED_UNSAVED = 4; /* clients */

class Restarts {
    /** @type {Answers['listFilters']} the subscriptions with resolve whose sessions are not saved */
    unsaved = {filters: [], totalCount: 0};
    /** @type {number | undefined} when the page noticed the last restart, unless the user has dismissed it since */
    #noticedAt;
    #hasLost = false;
    #runId = '';
    /** @type {Mqtt | undefined} on which `#runId` was learnt */
    #connection;
    #askedAt = -Infinity;

    /** When a restart has probably lost alarms. Undefined: the page knows of none. */
    get lostAt() {
        return this.#hasLost ? this.#noticedAt : undefined;
    }

    /** Call this at each refresh. A restart must also be noticed while another tab is open. */
    async update() {
        const connection = mqtt;
        const isFresh = connection == this.#connection && performance.now() - this.#askedAt < RECOUNT_MS;
        if (isFresh && viewNow() != 'alarms') return;
        const [{runId}, unsaved] = await Promise.all([
            ask('listAlarms', {count: 0}),
            ask('listFilters', {unsaved: true, search: '&resolve', sort: 'clientid', count: NAMED_UNSAVED}),
        ]);
        if (this.#runId && runId != this.#runId) this.#noticedAt = Date.now();
        /* The new list counts too: a client may have left before the broker stopped, or while the page was hidden. */
        this.#hasLost ||= this.#noticedAt !== undefined && this.unsaved.totalCount + unsaved.totalCount > 0;
        [this.unsaved, this.#runId, this.#connection, this.#askedAt] = [unsaved, runId, connection, performance.now()];
    }

    dismiss() {
        this.#noticedAt = undefined;
        this.#hasLost = false;
    }
}

const restarts = new Restarts();

/** The cards above the list of alarms. */
function showRestarts() {
    const {lostAt, unsaved} = restarts;
    $('restarted').hidden = lostAt === undefined;
    show($('restarted-at'), lostAt === undefined ? '' : dateAndClockOf(lostAt));
    const clients = [...new Set(unsaved.filters.map(({clientid}) => clientid))];
    $('unsaved').hidden = unsaved.totalCount == 0;
    show($('n-unsaved'), counted(unsaved.totalCount, 'subscription'));
    show($('unsaved-clients'), someOf(clients) + (unsaved.totalCount > unsaved.filters.length ? ', …' : ''));
}

$('devices-checked').onclick = () => {
    restarts.dismiss();
    refreshSoon();
};
