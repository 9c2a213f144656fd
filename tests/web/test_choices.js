// SPDX-License-Identifier: BSD-3-Clause
//
// The menus of the web console without a browser. Prints TAP.
//
//     node test_choices.js PATH_OF_mosquitto_filter [SEED [NUMBER_OF_CLICKS]]
'use strict';

const assert = require('assert');
const console = require('console');
const {spawnSync} = require('child_process');
const fs = require('fs');
const path = require('path');
const vm = require('vm');

const [tool, firstSeed = '1', nClicks = '3000'] = process.argv.slice(2);
const N_CHECKED = 60; /* filters that the tool is asked about */

const page = Object.assign(globalThis, {setInterval() {}}); /* a context of its own would be much slower */
for (const name of 'dom mqtt subscription fields conditions choices changes message feed history scopes menu-items answers'.split(' ')) {
    const filename = path.join(path.dirname(module.filename), `../../web/js/${name}.js`);
    vm.runInThisContext(fs.readFileSync(filename, 'utf8'), {filename});
}
const {seen, BadBox} = vm.runInThisContext('({seen, BadBox})');

/* The last message of each topic is the one that is clicked. */
const HOUSE = {
    'z/door': ['{"battery":14,"contact":true,"linkquality":90}'],
    'z/climate': ['{"battery":80,"t":21.5,"h":40,"mode":"a&b"}'],
    'z/leak': ['{"battery":100,"water_leak":false}', '{"battery":100,"water_leak":null}'],
    'z/new': ['{"water_leak":null,"error":null}'],
    'z/oven': ['{"t":90}', '{"mode":"run"}'],
    'tele/washer/SENSOR': ['{"ENERGY":{"Power":1840}}'],
    'tele/fridge/SENSOR': ['{"ENERGY":{"Power":88}}'],
    'cellar/temperature': ['18.2', 'unavailable'],
    'rtl': ['{"id":77,"t":11.5}', '{"id":12,"t":3}', '{"id":77,"t":11.6}'],
    'counter': ['{"id":1,"t":5}', '{"id":2,"t":5}'],
};
for (const [topic, payloads] of Object.entries(HOUSE))
    for (const payload of payloads) seen.add({topic, payload, properties: [], attributes: {}, bytes: payload.length, time: 0});

/** `place` is a topic, and perhaps a blank and a field. */
function menuAt({topic, filter}, place) {
    const [clicked, name] = place.split(' ');
    const [editor, message] = [{topic, filter, browsed: '#'}, seen.latest.get(clicked)];
    return name ? page.valueMenu(editor, message, page.fieldsOf(message).find(field => field.path == name)) : page.topicMenu(editor, message);
}

/** Change some boxes of a menu, and click an item. */
function click(menu, name, changes) {
    const item = menu.groups.flat().find(item => item.name == name);
    assert(item, `the menu has no ${name}`);
    return page.proposalsFor(menu, item, {...menu.comparison, amount: item.box?.text ?? '', ...changes});
}

const textOf = ({topic, filter}) => `${topic}?${filter}`;
const subscriptionIn = text => ({topic: text.split('?')[0], filter: text.split('?')[1]});

/* ---- examples ---- */

/** The subscription, or the answers of the question, or why a box is refused. */
function outcomeOf(present, place, name, changes) {
    try {
        const {why, proposals} = click(menuAt(subscriptionIn(present), place), name, changes);
        return why ? proposals.map(proposal => `${proposal.label}: ${textOf(proposal)}`) : textOf(proposals[0]);
    } catch (error) {
        if (error instanceof BadBox) return error.message;
        throw error;
    }
}

function checkExamples(rows) {
    for (const [present, place, name, changes, wanted] of rows) {
        const got = outcomeOf(present, place, name, changes);
        assert.deepStrictEqual(got, wanted, `${present}, ${place}, ${name}: ${JSON.stringify(got)}`);
    }
}

const [LEAK, POWER, T, H, BARE] = ['z/leak .water_leak', 'tele/washer/SENSOR .ENERGY.Power', 'z/climate .t', 'z/climate .h', 'cellar/temperature $payload'];
const NEW_LEAK = 'New alarm: #?becomes&.water_leak=true';

const cases = {
    'a second alarm is a question': () => checkExamples([
        ['#?becomes&.battery<20', LEAK, 'once', {}, [NEW_LEAK, 'Both at once: #?becomes&.battery<20&.water_leak=true']],
        ['#?becomes:3m&skip:first&.ENERGY.Power<5', LEAK, 'once', {}, [NEW_LEAK]],
        ['#?becomes:3m&skip:first&.battery<5', LEAK, 'condition', {},
            ['New filter: #?.water_leak=true', 'Both at once: #?becomes:3m&skip:first&.battery<5&.water_leak=true']],
        ['#?becomes&.battery<20', T, 'once', {}, ['New alarm: z/climate?becomes&.t<21.5', 'Both at once: #?becomes&.battery<20&.t<21.5']],
        ['z/oven?becomes&.t>80', 'z/oven .mode', 'once', {}, ['New alarm: z/oven?becomes&.mode=run', 'Both at once: z/oven?becomes&partial&.t>80&.mode=run']],
        ['z/climate?becomes&.h>90&.t<5', T, 'finished', {},
            ['New alarm: z/climate?becomes:3m&skip:first&.t<5', 'Both at once: z/climate?becomes:3m&skip:first&.h>90&.t<5']],
        ['#?.battery<20', POWER, 'condition', {}, ['New filter: tele/washer/SENSOR?.ENERGY.Power<1840']],
        ['#?.battery<20', POWER, 'mean', {}, ['New filter: tele/washer/SENSOR?every:1m&mean:.ENERGY.Power']],
        ['#?every:5m', T, 'once', {}, ['New alarm: z/climate?becomes&.t<21.5', 'Replace it: #?becomes&.t<21.5']],
        ['z/climate?becomes:3m&skip:first&get:.t&.t<5', 'z/climate', 'quiet', {}, ['New alarm: z/climate?silent:15m', 'Replace it: z/climate?get:.t&silent:15m']],
        ['z/climate?becomes:3m&skip:first&per:.id&.t<5', T, 'once', {}, ['Replace it: z/climate?per:.id&becomes&.t<5', 'New alarm: z/climate?becomes&.t<5']],
    ]),
    'editing keeps the rest': () => checkExamples([
        ['z/door?becomes:10m&.contact!=true', 'z/door .contact', 'lasted', {amount: '5m'}, 'z/door?becomes:5m&.contact!=true'],
        ['z/leak?becomes&.water_leak=true', LEAK, 'condition', {scope: 'z/+'}, 'z/+?becomes&.water_leak=true'],
        ['$share/g/#?.t<9&.h=1', T, 'condition', {value: '5', scope: 'z/+'}, '$share/g/z/+?.t<5&.h=1'],
        ["#?sql:.t <= 9 OR .s = 'a OR .t < 1'", T, 'condition', {value: '5'}, "#?sql:.t <= 5 OR .s = 'a OR .t < 1'"],
        ['#?becomes&refresh:1h&.t<5', T, 'finished', {}, '#?becomes:3m&refresh:1h&skip:first&.t<5'],
        ['z/climate?.t>1', T, 'condition', {relation: '<', value: '5'}, ['Replace it: z/climate?.t<5', 'Both at once: z/climate?.t>1&.t<5']],
        ['z/climate?.t>9', T, 'condition', {relation: '<', value: '5'}, ['Replace it: z/climate?.t<5']],
        ['z/climate?.t>9&.t<20', T, 'condition', {value: '5'}, ['Replace it: z/climate?.t<5']],
    ]),
    'choices add to a filter': () => checkExamples([
        ['#?every:1m&changed:', T, 'changed', {}, '#?every:1m&changed:.t'],
        ['#?changed&except:', T, 'ignore', {}, '#?changed&except:.t'],
        ['#?get:.h', T, 'get', {}, '#?get:.h,.t'],
        ['#?room=a&.t', T, 'condition', {}, '#?room=a&.t<21.5'],
        ['#?sql:.a < 9 OR .h > 1', 'z/climate .mode', 'condition', {}, "#?sql:(.a < 9 OR .h > 1) AND .mode = 'a&b'"],
        ['#?sql:.t BETWEEN 1 AND 99', T, 'condition', {}, '#?sql:.t BETWEEN 1 AND 99 AND .t < 21.5'],
        ['#?tag:a', T, 'mean', {}, '#?every:1m&mean:.t&tag:a'],
        ['z/climate?tag:a', T, 'condition', {}, ['Replace it: z/climate?.t<21.5']],
        ['#?every:5m&max:.h&.h>0', T, 'mean', {amount: '1m'}, '#?every:1m&max:.h&mean:.t&.h>0'],
        ['z/climate?changed:.t&by:1&refresh:1h', H, 'ignore', {}, ['Replace it: z/climate?refresh:1h&changed&except:.h', 'New filter: z/climate?changed&except:.h']],
        ['z/climate?changed&except:.h', T, 'get', {}, ['Replace it: z/climate?changed&get:.t', 'New filter: z/climate?get:.t']],
        ['z/climate?every:1m&changed:.t', T, 'mean', {}, ['Replace it: z/climate?every:1m&mean:.t']],
    ]),
    'a filter has one dead band': () => checkExamples([
        ['z/climate?changed:.t&by:0.5', H, 'changed', {amount: '5'},
            ['By 5 for all: z/climate?changed:.t,.h&by:5', 'By 0.5 for all: z/climate?changed:.t,.h&by:0.5', 'New filter: z/climate?changed:.h&by:5']],
        ['z/climate?changed:.t&by:0.5', H, 'changed', {},
            ['Any change for all: z/climate?changed:.t,.h', 'By 0.5 for all: z/climate?changed:.t,.h&by:0.5', 'New filter: z/climate?changed:.h']],
        ['#?changed:.t&by:0.5', H, 'changed', {amount: '0.5'}, '#?changed:.t,.h&by:0.5'],
        ['#?changed:.t&by:0.5', T, 'changed', {amount: ''}, '#?changed:.t'],
        ['#?changed:.t&by:0.5', T, 'changed', {amount: '10 %'}, '#?changed:.t&by:10%'],
        ['#?changed:.t&by:10%&by:5', T, 'changed', {amount: '2'}, '#?changed:.t&by:10%&by:2'],
    ]),
    'the menu starts from the field': () => checkExamples([
        ['#?', LEAK, 'once', {}, '#?becomes&.water_leak=true'],
        ['#?', 'z/new .water_leak', 'once', {}, '#?becomes&.water_leak=true'],
        ['#?', 'z/new .error', 'once', {}, 'Type the value to compare with.'],
        ['#?', 'z/new .error', 'once', {value: 'jam'}, 'z/new?becomes&.error=jam'],
        ['#?', 'z/new .error', 'condition', {relation: '!=', value: 'null'}, 'z/new?sql:.error IS NOT NULL'],
        ['#?', BARE, 'once', {}, 'cellar/temperature?becomes&$payload<18.2'],
        ['#?', BARE, 'once', {relation: '=', value: 'unavailable'}, 'cellar/temperature?becomes&$payload=unavailable'],
        ['#?', BARE, 'mean', {}, 'cellar/temperature?every:1m&mean:$payload'],
        ['#?', 'z/door .battery', 'once', {}, '#?becomes&.battery<14'],
        ['#?', 'z/door .battery', 'mean', {}, 'z/door?every:1m&mean:.battery'],
        ['tele/+/SENSOR?', POWER, 'mean', {}, 'tele/+/SENSOR?every:1m&mean:.ENERGY.Power'],
        ['#?', 'rtl .id', 'condition', {}, 'rtl?.id=77'],
    ]),
    'reminders, hysteresis and shared topics': () => checkExamples([
        ['#?', LEAK, 'remind', {amount: '2h'}, '#?becomes&refresh:2h&.water_leak=true'],
        ['#?becomes:10m&.t>30', T, 'remind', {}, '#?becomes:10m&refresh:1h&.t>30'],
        ['#?becomes&.t>0.3', T, 'ends', {amount: '0,1'}, '#?becomes&by:0.2&.t>0.3'],
        ['#?becomes&.t<20', T, 'ends', {amount: '18'}, 'Type a number above 20, at which all is well again.'],
        ['#?', 'rtl .t', 'mean', {}, 'rtl?every:1m&mean:.t&per:.id'],
        ['#?', 'rtl .t', 'changed', {amount: '1'}, 'rtl?changed:.t&by:1&per:.id'],
        ['#?', 'rtl .t', 'mean', {isForEach: false}, 'rtl?every:1m&mean:.t'],
        ['#?', 'counter', 'every', {}, 'counter?every:1m'],
        ['#?', 'counter', 'every', {isForEach: true}, 'counter?every:1m&per:.id'],
    ]),
    'numbers as people type them': () => checkExamples([
        ['#?', T, 'changed', {amount: '0,5'}, 'z/climate?changed:.t&by:0.5'],
        ['#?', T, 'condition', {value: ' \u221215,5 '}, 'z/climate?.t<-15.5'],
        ['#?', T, 'condition', {relation: '=', value: ',5'}, 'z/climate?sql:.t = 0.5'],
        ['#?', T, 'condition', {value: '1,500'}, 'Write 1500 or 1.500.'],
        ['#?', T, 'condition', {value: '1.000,5'}, 'Type a number, such as 20 or -0.5.'],
        ['#?', T, 'mean', {amount: '0,5h'}, 'Type a whole number. For a half, choose a smaller unit.'],
        ['#?', LEAK, 'once', {value: 'True '}, '#?becomes&.water_leak=true'],
        ['#?', LEAK, 'once', {value: 'yes'}, 'This field is true or false.'],
    ]),
    'typed filters stay as they are'() {
        for (const [filter, place, name] of [
            ['becomes & kv:.t <= 5', T, 'once'], ['.t<5&becomes:90s', T, 'lasted'], ['becomes&by:0.1&.t>0.3', T, 'ends'],
            ["becomes&sql:.mode <> 'it''s' or .t>1", 'z/climate .mode', 'once'], ['becomes&sql:.water_leak = TRUE', LEAK, 'condition'],
            ['sql:.error IS NOT NULL', 'z/new .error', 'condition'], ['.mode=K%C3%BCche', 'z/climate .mode', 'condition'],
            ['every:1min&mean:.h,.t', T, 'mean'], ['changed:.t&by:10%', T, 'changed'], ['silent:10m&changed:.t', 'z/climate', 'quiet'],
        ]) assert.strictEqual(outcomeOf('#?' + filter, place, name, {}), '#?' + filter);
    },
    'random clicks': clickAtRandom,
};

/* ---- random clicks ---- */

let seed = Number(firstSeed);

function pick(list) {
    seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0;
    return list[(seed >>> 12) % list.length];
}

/** A reader of its own, for the simple filters that the menus write. */
function read(filter) {
    const [head, sql] = filter.split(/(?:^|&)sql:/);
    const clauses = head.split('&').filter(Boolean);
    const conditions = [...clauses.filter(clause => /[<=>]/.test(clause)), ...(sql?.split(' AND ') ?? [])].map(text => {
        const [, name, sign, value] = /^(.*?) ?(<>|!=|[<=>]|IS NOT|IS) ?(.*)$/.exec(text);
        const relation = {'<>': '!=', 'IS NOT': '!=', 'IS': '='}[sign] ?? sign;
        return {name, relation, text: name + relation + decodeURIComponent(value.replaceAll("'", '').toLowerCase())};
    });
    const options = clauses.filter(clause => !/[<=>]/.test(clause));
    const has = word => options.some(option => option.startsWith(word));
    return {options, conditions, has, isAlarm: has('becomes') || has('silent'), parts: [...options, ...conditions.map(({text}) => text)]};
}

/** What a click may do without a question. */
function checkUnasked(present, next, field, item) {
    const [before, after] = [read(present.filter), read(next.filter)];
    const isKept = old => after.conditions.some(({text}) => text == old.text);
    const hasNewThreshold = old => old.name == field?.path && /[<>]/.test(old.relation) && after.conditions.some(now => now.name == old.name && now.relation == old.relation);
    assert(before.conditions.every(old => isKept(old) || hasNewThreshold(old)), 'a condition is dropped or inverted');
    const hasOthers = before.conditions.some(({name}) => !item.compares || name != field.path);
    assert(!(before.isAlarm && after.conditions.length > before.conditions.length), 'a condition has joined an alarm');
    assert(!(hasOthers && after.isAlarm && !before.isAlarm), 'a condition has become part of an alarm');
    assert(!(after.has('skip') && !before.has('skip') && (hasOthers || item.name != 'finished')), 'a condition is under skip:first');
    const kinds = before.options.map(option => option.split(':')[0]).filter(kind => kind != 'per' && !(kind == 'by' && item.name == 'changed'));
    assert(kinds.every(after.has), 'an option is dropped');
    const bandOf = ({options}) => options.filter(option => option.startsWith('by:')).join();
    assert(!(after.options.some(option => /^changed:.*,/.test(option)) && bandOf(before) != bandOf(after)), 'the dead band of another field has changed');
}

const OPTION_OF_BOX = {ends: 'by', remind: 'refresh', lasted: 'becomes', finished: 'becomes', changed: 'by', every: 'every', mean: 'every', quiet: 'silent'};

/** The menu that has made a subscription is opened again. */
function checkEditing(made, place, {name, box, compares, topic}) {
    const menu = menuAt(made, place);
    const again = changes => click(menu, name, changes);
    const changedParts = ({proposals: [next]}) => {
        const [before, after] = [read(made.filter).parts, read(next.filter).parts];
        assert.strictEqual(next.topic, made.topic, 'the topics have changed');
        return [...before.filter(part => !after.includes(part)), ...after.filter(part => !before.includes(part))];
    };
    const checkOnly = (changes, beginning) => {
        const parts = changedParts(again(changes));
        assert(parts.length > 0 && parts.every(part => part.startsWith(beginning)), `${JSON.stringify(changes)} has changed [${parts}]`);
    };
    const {why, proposals} = again({});
    assert.deepStrictEqual([why, textOf(proposals[0])], ['', textOf(made)], `unchanged, it gives ${textOf(proposals[0])} ${why}`);
    if (topic) return;
    assert.strictEqual(textOf(again({scope: 'x/#'}).proposals[0]), 'x/#?' + made.filter, 'a new scope has changed the filter');
    const {field, comparison: {relation, value} = {}} = menu;
    const sign = relation == '<' ? 1 : -1;
    if (box) checkOnly({amount: {time: '77s', band: '7.7', end: String(Number(value) + 7.7 * sign)}[box.kind]}, OPTION_OF_BOX[name]);
    if (compares && name != 'ends' && /[<>]/.test(relation)) checkOnly({value: String(Number(value) + 0.25 * sign)}, field.path + relation);
}

function randomChanges(menu, item) {
    const isNumber = menu.comparison?.relations.includes('<');
    const amounts = {time: ['5m', '30s', '2h'], band: ['', '0.5', '5', '10%'], end: ['-50', '5000']};
    return {
        ...pick([{}, menu.comparison && {relation: pick(menu.comparison.relations)}]),
        ...pick([{}, {value: pick(isNumber ? ['5', '20', '-1.5', 'null'] : ['true', 'false', 'null'])}]),
        ...pick([{}, item.box && {amount: pick(amounts[item.box.kind])}]),
        ...pick([{}, {}, {scope: pick(menu.scopes).topic}]),
        ...pick([{}, {}, menu.identifier && {isForEach: pick([true, false])}]),
    };
}

function clickAtRandom() {
    console.log(`# seed ${firstSeed}`);
    const placesOf = topic => [topic, ...page.fieldsOf(seen.latest.get(topic)).map(field => `${topic} ${field.path}`)];
    const made = new Set();
    let [present, topic, last] = [subscriptionIn('#?'), 'z/door', ''];
    for (let i = 0; i < Number(nClicks); i++) {
        topic = pick([topic, topic, topic, pick(Object.keys(HOUSE))]);
        const place = pick(placesOf(topic));
        const menu = menuAt(present, place);
        const items = menu.groups.flat();
        const item = pick([pick(items), items.find(({name}) => name == last) ?? pick(items)]); /* the second use matters most */
        last = item.name;
        const changes = randomChanges(menu, item);
        let next;
        try {
            const {why, proposals} = click(menu, item.name, changes);
            next = why ? pick(proposals) : proposals[0];
            if (!why) checkUnasked(present, next, menu.field, item);
            if (next.name == 'new') assert(read(next.filter).conditions.length <= 1, 'a new filter has an old condition');
            checkEditing(next, place, item);
        } catch (error) {
            if (error instanceof BadBox && !next) continue;
            throw new Error(`${textOf(present)}, ${place}, ${item.name} ${JSON.stringify(changes)} gives ${next && textOf(next)}`, {cause: error});
        }
        const isLeftToPlugin = read(next.filter).has('partial') && read(next.filter).has('get');
        if (next.filter && !isLeftToPlugin) made.add(next.filter);
        present = pick([...Array(15).fill(next), subscriptionIn('#?')]);
    }
    assert(made.size > Number(nClicks) / 10, `only ${made.size} filters`);
    for (const filter of [...made].sort((a, b) => b.length - a.length).slice(0, N_CHECKED)) {
        const {status, stdout, stderr} = spawnSync(tool, ['check', filter], {encoding: 'utf8'});
        assert.strictEqual(status, 0, `${filter}: ${stdout}${stderr}`);
    }
}

console.log(`1..${Object.keys(cases).length}`);
Object.entries(cases).forEach(([name, run], i) => {
    try {
        run();
        console.log(`ok ${i + 1} - ${name}`);
    } catch (error) {
        console.log(`${error.message}\n${error.cause?.stack ?? ''}`.replace(/^/gm, '# '));
        console.log(`not ok ${i + 1} - ${name}`);
        process.exitCode = 1;
    }
});
