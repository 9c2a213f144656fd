/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The warnings about the broker's security. The browser remembers which of them the user has closed.
 */
'use strict';

const BROKER_VERSION = '$SYS/broker/version';

/** @type {Set<string>} for browsers that forbid storage */
const closedWarnings = new Set();

/** A warning comes again if its text changes, as with another version of the broker. @param {HTMLElement} warning */
const warningKey = (warning) => `closed ${input('address').value} ${warning.textContent}`;

/**
 * @param {string} id
 * @param {boolean} applies
 */
function showWarning(id, applies) {
    const key = warningKey($(id));
    $(id).hidden = !applies || closedWarnings.has(key) || storage('localStorage')?.getItem(key) == 'yes';
}

/** @param {string} text that ends with the broker's version */
function showVersion(text) {
    const [version = ''] = /(?<![\d.])2\.1\.[0-2]$/.exec(text.trim()) ?? [];
    show($('version'), version);
    showWarning('vulnerable', version != '');
}

/** $SYS may be off, or hidden from this user. A broker that serves the console also tells its version over HTTP. */
function askVersion() {
    mqtt?.subscribe(BROKER_VERSION, 0);
    if (findListener('httpapi', false))
        fetch('api/v1/version')
            .then((answer) => answer.text())
            .then(showVersion, () => {});
}

for (const warning of all('.warning')) {
    warning.querySelector('button')?.addEventListener('click', () => {
        warning.hidden = true;
        closedWarnings.add(warningKey(warning));
        storage('localStorage')?.setItem(warningKey(warning), 'yes');
    });
}
