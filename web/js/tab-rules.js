/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The tab "Rules": what is in force, what they have denied, and whether they allow the chosen message.
 */
'use strict';

/**
 * @param {string} name
 * @param {string | undefined} condition
 * @param {number} denied
 */
const conditionCells = (name, condition, denied) => [
    make(condition ? 'td.code' : 'td.soft', {'data-name': name}, condition ?? 'always'),
    make('td.number', {'data-name': 'denied'}, condition ? count(denied) : ''),
];

/** @param {Rule} rule */
const ruleRow = ({name, topic, read, write, judged, deniedReads, deniedWrites, notes = []}) =>
    make(
        'tr',
        make(
            'td',
            name,
            judged ? '' : make('p.soft', 'It has judged no message yet.'),
            ...notes.map((note) => make('p.no', note)),
        ),
        make('td.code', ...breakable(topic)),
        ...conditionCells('read if', read, deniedReads),
        ...conditionCells('publish if', write, deniedWrites),
    );

/** @param {Answers['getStats']} stats */
function describeInForce({configFile, rules, defaultFilters, formats}) {
    if (!configFile)
        return 'The plugin has no config_file. For rules, set plugin_opt_config_file directly below the line that loads it, and restart.';
    const where = defaultFilters ? ' The tab "Clients" shows who has got a default filter, and which are unused.' : '';
    return `In force: ${counted(rules, 'rule')}, ${counted(defaultFilters, 'default filter')} and ${counted(formats, 'format')}.${where}`;
}

async function showRules() {
    const search = input('rule-search').value;
    const [{rules, totalCount}, stats] = await Promise.all([
        ask('listRules', {search, count: 100}),
        ask('getStats'),
        showAccess(),
    ]);
    show($('in-force'), describeInForce(stats));
    showRows('rules', rules.map(ruleRow));
    $('no-rules').hidden ||= search != '';
    $('rules-bar').hidden = !$('no-rules').hidden;
    show($('rules-shown'), totalCount ? howMany(rules.length, totalCount, 'rule') : 'No rule contains this.');
}

async function showAccess() {
    const [access, username, clientid, condition] = ['access', 'access-user', 'access-client', 'access-rule'].map(
        (id) => input(id).value,
    );
    const message = chosen;
    try {
        const {
            allowed,
            rule,
            reason = '',
            notes = [],
        } = await ask('testRules', {
            access,
            clientid,
            username: username || undefined,
            rules: condition ? [{name: 'new', topic: message.topic, [access]: condition}] : undefined,
            ...describedWhole(message),
        });
        if (isInvented(message)) {
            showVerdict('access-verdict', false, '');
            showSentences('access-reason', [whyNotJudged(), ...notes]);
        } else {
            showVerdict('access-verdict', allowed, allowed ? '✓ allowed by the rules' : '– denied');
            const why = withBareNumbers(reason, message);
            showSentences('access-reason', [!allowed && (condition ? why : `Rule ${rule}: ${why}`), ...notes]);
        }
    } catch (error) {
        showVerdict('access-verdict', false, '');
        showSentences('access-reason', [textOf(error)]);
    }
    judgedMessages.set('access-card', message);
    showMessage();
}

$('access-card').oninput = $('rule-search').oninput = () => refreshSoon();
