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

const defaultSeed = process.env.TEST_SEED ?? (process.env.TEST_LONG ? 1 + (Date.now() % 1e9) : 1);
const [tool, firstSeed = defaultSeed, nClicks = '3000'] = process.argv.slice(2);
const N_OF_A_KIND = 3; /* clicks with the same item, answers and lit controls, for which each control is tried */
const N_CHECKED = 60; /* filters that the tool is asked about */

const page = Object.assign(globalThis, {setInterval() {}}); /* a context of its own would be much slower */
const SCRIPTS =
    'dom mqtt subscription fields conditions choices same-element changes message feed history sparkplug scopes ' +
    'menu-items selectors boxes answers preview';
for (const name of SCRIPTS.split(' ')) {
    const filename = path.join(path.dirname(module.filename), `../../web/js/${name}.js`);
    vm.runInThisContext(fs.readFileSync(filename, 'utf8'), {filename});
}
const {seen, BadBox} = vm.runInThisContext('({seen, BadBox})');

const uplink = (devEui, channel) => JSON.stringify({devEui, t: 4, rxInfo: [{channel}]});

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
    rtl: ['{"id":77,"t":11.5}', '{"id":12,"t":3}', '{"id":77,"t":11.6}'],
    counter: ['{"id":1,"t":5}', '{"id":2,"t":5}'],
    'lora/all': [uplink('a1', 1), uplink('b2', 2), uplink('c3', 1)],
    'lora/one': [uplink('d4', 1), uplink('d4', 2), uplink('d4', 1)],
    'lora/first': [uplink('e5', 1)],
    'lora/flat': ['{"devEUI":"f6","channel":1}', '{"devEUI":"f6","channel":2}', '{"devEUI":"f6","channel":1}'],
    'lora/gateways': ['{"rxInfo":[{"mac":"g1"}]}', '{"rxInfo":[{"mac":"g2"}]}', '{"rxInfo":[{"mac":"g1"}]}'],
    analog: ['{"sensor":512}', '{"sensor":498}'],
    switched: ['{"channel":1}', '{"channel":2}', '{"channel":1}'],
    named: ['{"id":1,"device":"a"}', '{"id":2,"device":"b"}', '{"id":3,"device":"a"}', '{"id":1,"device":"a"}'],
    hub: ['{"device":"hub","id":1}', '{"device":"hub","id":2}', '{"device":"hub","id":1}'],
    pump: [
        '{"state":"running","fault":"E12","bar":2,"on":true,"job":"fill"}',
        '{"state":"running","bar":2.5}',
        '{"state":"unavailable","fault":"none","bar":"jammed","on":"unknown","job":null}',
    ],
    press: ['{"error":"jam","code":0,"power":null}', '{"error":null,"code":null,"power":2}'],
    bms: ['{"cells":[3.3,3.1],"temp °C":20,"alarm":""}'],
};
const publish = (topic, payload) =>
    seen.add({topic, payload, properties: [], attributes: {}, bytes: payload.length, time: 0});
for (const [topic, payloads] of Object.entries(HOUSE)) for (const payload of payloads) publish(topic, payload);

/** `place` is a topic, and perhaps a blank and a field. */
function menuAt({topic, filter}, place) {
    const [clicked, name] = place.split(' ');
    const [editor, message] = [{topic, filter, browsed: '#'}, seen.latest.get(clicked)];
    return name
        ? page.valueMenu(
              editor,
              message,
              page.fieldsOf(message).find((field) => field.path == name),
          )
        : page.topicMenu(editor, message);
}

/** The controls of a menu after some changes. `amount` is for the item's own box, and `amounts` for those of others. */
function boxesOf(menu, {name}, {amount, amounts, ...changes}) {
    const {relation, value = '', isAny} = menu.comparison ?? {};
    const offered = Object.fromEntries(menu.groups.flat().map((item) => [item.name, item.box?.text ?? '']));
    const isTyped = ['relation', 'value', 'isAny'].some((key) => key in changes);
    return {
        relation,
        value,
        isAny,
        isTyped,
        resolves: page.partsOf(menu.filter).options.includes('resolve'),
        ...changes,
        amounts: {...offered, ...amounts, ...(amount !== undefined && {[name]: amount})},
    };
}

function itemOf(menu, name) {
    const item = menu.groups.flat().find((item) => item.name == name);
    assert(item, `the menu has no ${name}`);
    return item;
}

/** Change some boxes of a menu, and click an item. */
const click = (menu, name, changes) => page.proposalsFor(menu, itemOf(menu, name), boxesOf(menu, {name}, changes));

/** The same, but only point at the item. */
const point = (menu, name, changes) => page.previewFor(menu, itemOf(menu, name), boxesOf(menu, {name}, changes));

const textOf = ({topic, filter}) => `${topic}?${filter}`;
const subscriptionIn = (text) => ({topic: text.split('?')[0], filter: text.split('?')[1]});

/* ---- examples ---- */

/** The subscription, or the answers of the question, or why a box is refused. */
function outcomeOf(present, place, name, changes) {
    try {
        const {why, proposals} = click(menuAt(subscriptionIn(present), place), name, changes);
        return why ? proposals.map((proposal) => `${proposal.label}: ${textOf(proposal)}`) : textOf(proposals[0]);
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

const mayMixText = (field, n) => `If ${field} names a sensor, it mixes ${n} of them.`;

/** A row has the payload of the i-th of 12 messages, "For each" and the caution of a new watchdog, and perhaps a present filter or the user's choice. */
function checkForEach(rows) {
    for (const [payloadOf, per, caution, {filter = '', on, ...changes} = {}] of rows) {
        const topic = `shared${seen.latest.size}`;
        for (let i = 0; i < 12; i++) publish(topic, JSON.stringify(payloadOf(i)));
        const got = point(menuAt({topic: on ?? topic, filter}, topic), 'quiet', changes);
        assert.deepStrictEqual([got.per, got.caution], [per, caution], `${payloadOf}: "${got.per}", "${got.caution}"`);
    }
}

const [LEAK, POWER, T, H, BARE] = [
    'z/leak .water_leak',
    'tele/washer/SENSOR .ENERGY.Power',
    'z/climate .t',
    'z/climate .h',
    'cellar/temperature $payload',
];
const NEW_LEAK = 'New alarm: #?becomes&.water_leak=true';

function checkSameElement() {
    publish('cam', '{"id":1,"hour":8,"door":"07","d":[{"label":"person","conf":0.9,"x y":1}],"zones":["porch"]}');
    const [LABEL, CONF] = ['cam .d[0].label', 'cam .d[0].conf'];
    const sure = {isAny: true, relation: '>', value: '0.8'};
    const both = "ANY(.d[*].label = 'person' AND .d[*].conf > 0.8)";
    const apart = '.d[*].label=person&.d[*].conf>0.8';
    const question = [`In the same element: cam?sql:${both}`, `In any elements: cam?${apart}`];
    // prettier-ignore
    checkExamples([
        ['cam?.d[*].label=person', CONF, 'condition', sure, question],
        ['cam?.d[*].label=person', CONF, 'condition', {relation: '>', value: '0.8'}, question],
        // A leading zero makes no string of a number, and no number of a string.
        ['cam?.hour=08&.door=07&.d[*].label=person', CONF, 'condition', sure, [
            `In the same element: cam?sql:.hour = 08 AND .door = '07' AND ${both}`,
            `In any elements: cam?.hour=08&.door=07&${apart}`]],
        ['cam?.d[*].label=person&.d[0].conf>0.8', CONF, 'condition', {isAny: true}, question],
        ['cam?becomes&.d[*].label=person', CONF, 'once', sure, ['New alarm: cam?becomes&.d[*].conf>0.8',
            `Both at once, in the same element: cam?becomes&sql:${both}`, `Both at once, in any elements: cam?becomes&${apart}`]],
        [`cam?sql:${both} AND .id = 1`, 'cam .d[0].x%20y', 'condition', {isAny: true}, [
            `In the same element: cam?sql:.id = 1 AND ${both.slice(0, -1)} AND .d[*]."x y" < 1)`,
            `In any elements: cam?sql:${both} AND .id = 1 AND .d[*]."x y" < 1`]],
        // An edit asks nothing, and neither does another list or "this element".
        [`cam?sql:${both}`, CONF, 'condition', {value: '0.5'}, `cam?sql:${both.replace('0.8', '0.5')}`],
        [`cam?${apart}`, CONF, 'condition', {value: '0.5'}, `cam?${apart.replace('0.8', '0.5')}`],
        ['cam?.zones[*]=porch', CONF, 'condition', sure, 'cam?.zones[*]=porch&.d[*].conf>0.8'],
        ['cam?.d[*].label=person', CONF, 'condition', {isAny: false}, 'cam?.d[*].label=person&.d[0].conf<0.9'],
        [`cam?sql:${both}`, CONF, 'condition', {isAny: false}, `cam?sql:${both} AND .d[0].conf > 0.8`],
        // No element has two labels.
        [`cam?sql:${both}`, LABEL, 'condition', {value: 'car'}, [`Replace it: cam?sql:${both.replace('person', 'car')}`,
            "One or the other: cam?sql:ANY((.d[*].label = 'person' OR .d[*].label = 'car') AND .d[*].conf > 0.8)",
            `Both at once: cam?sql:${both} AND .d[*].label = 'car'`, 'New filter: cam?.d[*].label=car']],
        [`cam?sql:${both} AND .d[*].label = 'car'`, 'cam .d[0].x%20y', 'condition', {isAny: true},
            `cam?sql:${both} AND .d[*].label = 'car' AND .d[*]."x y" < 1`],
        // Only the key-value clause holds for "E12".
        ['cam?.id!=0&.d[*].label=person', CONF, 'condition', sure, [
            `In the same element (".id is not 0" then holds back words): cam?sql:.id <> 0 AND ${both}`,
            `In any elements: cam?.id!=0&${apart}`]],
        ['cam?.id!=x&.d[*].label=person', CONF, 'condition', sure, [
            `In the same element: cam?sql:.id <> 'x' AND ${both}`, `In any elements: cam?.id!=x&${apart}`]],
    ]);
    const cautionOf = (filter, place, changes) =>
        point(menuAt({topic: 'cam', filter}, place), 'condition', changes).caution;
    assert.strictEqual(cautionOf('.d[*].conf>0.8', LABEL, {isAny: true, relation: '!='}), '');
    assert.match(cautionOf(apart, CONF, {}), /Different elements/);
    assert.match(cautionOf('.d[*].label=a%00b', CONF, sure), /Different elements/, 'SQL cannot say this');
}

/** The tool judges both spellings. */
function checkClausesInSql() {
    const values = ['5', '5.0', '"5"', '"008"', '7', 'true', '"it\'s"', '"a&b #+"', '12345678901234567890', 'null'];
    const payloads = values.map((v) => `{"v":${v},"5 .x":${v},"e":[{"n":"a.b","v":${v}},{"n":2,"v":${v}}]}`);
    payloads.push('5', '5.0', '7', '"heating"');
    publish('boiler', '"heating"');
    const matches = (filter) => {
        const expression = page.subscriptionOf('', filter).expression;
        const {stdout, stderr} = spawnSync(tool, ['grep', expression], {
            input: payloads.join('\n') + '\n',
            encoding: 'utf8',
        });
        return stdout || assert.fail(`${filter}: ${stderr}`);
    };
    const clauses = [
        '.v=5',
        '.v==008',
        '.v=0.7e+1',
        '.v=07',
        '.v=+7.',
        '.v=.7e001',
        '.v>=5',
        '.v=true',
        ".v!=it's",
        '.v=a%26b #+',
        '.v=12345678901234567890',
        '.5%20%2Ex=7',
        '$payload.v=7',
        '.e[n:a.b].v=7',
        '.e[n:2].v=7',
        '$payload=5',
        '$payload=heating',
        '$payload_bytes=1',
    ];
    for (const clause of clauses)
        assert.strictEqual(matches('sql:' + page.clauseInSql(clause)), matches(clause), clause);
    assert.strictEqual(page.clauseInSql('device-type=5'), `"device-type" = '5'`);
}

const cases = {
    'a named element stays chosen beside a condition on its list'() {
        publish('senml', '[{"n":"temp","v":20},{"n":"hum","v":40}]');
        checkExamples([['senml?[*].n=temp', 'senml [n:hum].v', 'condition', {}, 'senml?[*].n=temp&[n:hum].v<40']]);
    },
    'a constant with a leading zero gets the type of its field'() {
        for (const [codes, constant] of [
            [['008', '009'], "'007'"],
            [['A1'], "'007'"],
            [['007', 8], "'007'"],
            [[8, 9], '007'],
            [[8, 'jammed'], '007'],
            [['unavailable'], '007'],
        ]) {
            publish('codes', JSON.stringify({d: codes.map((code) => ({code, conf: 1}))}));
            const [same] = outcomeOf('codes?.d[*].code=007', 'codes .d[0].conf', 'condition', {});
            assert.strictEqual(same, `In the same element: codes?sql:ANY(.d[*].code = ${constant} AND .d[*].conf < 1)`);
        }
    },
    'switches and buttons pass a throttle': () =>
        // prettier-ignore
        checkExamples([
            ['z/+?every:5m', LEAK, 'quick', {}, 'z/+?every:5m&unless:changed:.water_leak'],
            ['z/+?every:5m&unless:.action', T, 'quick', {}, 'z/+?every:5m&unless:.action&unless:changed:.t'],
            ['z/+?every:5m&unless:changed:.h', T, 'quick', {}, 'z/+?every:5m&unless:changed:.h,.t'],
            ['z/+?every:5m&unless:changed:.h,.t', T, 'quick', {}, 'z/+?every:5m&unless:changed:.h,.t'],
            ['z/+?every:5m&unless:changed:.h', LEAK, 'unless', {}, 'z/+?every:5m&unless:changed:.h&unless:.water_leak'],
        ]),
    'a cooldown keeps the condition, and replaces another main option': () =>
        // prettier-ignore
        checkExamples([
            ['#?', 'rtl .t', 'cooldown', {}, 'rtl?cooldown:5m&per:.id'],
            ['#?', 'counter', 'cooldown', {amount: '2s'}, 'counter?cooldown:2s'],
            ['z/+?cooldown:5m&.t>6', T, 'cooldown', {amount: '1h'}, 'z/+?cooldown:1h&.t>6'],
            ['z/+?cooldown:5m', LEAK, 'quick', {}, 'z/+?cooldown:5m&unless:changed:.water_leak'],
            ['z/+?cooldown:5m', LEAK, 'unless', {}, 'z/+?cooldown:5m&unless:.water_leak'],
            ['z/climate?every:1m&only:.t&unless:.action', T, 'cooldown', {},
                ['Replace it: z/climate?cooldown:5m']],
        ]),
    'the user names the fields that may wait'() {
        // prettier-ignore
        checkExamples([
            ['z/+?every:5m', T, 'waits', {}, 'z/+?every:5m&only:.t'],
            ['z/+?every:5m&mean:.t&only:.t', H, 'waits', {}, 'z/+?every:5m&mean:.t&only:.t,.h'],
            ['z/+?every:5m&mean:.t&only:.t', H, 'mean', {}, 'z/+?every:5m&mean:.t,.h&only:.t,.h'],
            ['z/+?get:.t', T, 'mean', {}, 'z/+?get:.t&every:1m&mean:.t'],
            ['z/+?every:5m&mean:.t&only:.t', T, 'get', {},
                ['Replace it: z/+?every:5m&mean:.t&get:.t', 'New filter: z/climate?get:.t']],
        ]);
        for (const [filter, place] of [
            ['', T],
            ['every:5m', LEAK],
            ['every:5m', BARE],
            ['spike:.t:5&every:5m', T],
        ])
            assert.throws(() => itemOf(menuAt({topic: '#', filter}, place), 'waits'), /the menu has no/);
    },
    'a second alarm is a question': () =>
        // prettier-ignore
        checkExamples([
            ['#?becomes&.battery<20', LEAK, 'once', {},
                [NEW_LEAK, 'Both at once: #?becomes&.battery<20&.water_leak=true']],
            ['#?becomes:3m&skip:first&.ENERGY.Power<5', LEAK, 'once', {}, [NEW_LEAK]],
            ['#?becomes:3m&skip:first&.battery<5', LEAK, 'condition', {},
                ['New filter: #?.water_leak=true',
                    'Both at once: #?becomes:3m&skip:first&.battery<5&.water_leak=true']],
            ['#?becomes&.battery<20', T, 'once', {},
                ['New alarm: z/climate?becomes&.t<21.5', 'Both at once: #?becomes&.battery<20&.t<21.5']],
            ['z/oven?becomes&.t>80', 'z/oven .mode', 'once', {},
                ['New alarm: z/oven?becomes&.mode=run', 'Both at once: z/oven?becomes&partial&.t>80&.mode=run']],
            ['z/climate?becomes&.h>90&.t<5', T, 'finished', {},
                ['New alarm: z/climate?becomes:3m&skip:first&.t<5',
                 'Both at once: z/climate?becomes:3m&skip:first&.h>90&.t<5']],
            ['#?.battery<20', POWER, 'condition', {}, ['New filter: tele/washer/SENSOR?.ENERGY.Power<1840']],
            ['#?.battery<20', POWER, 'mean', {}, ['New filter: tele/washer/SENSOR?every:1m&mean:.ENERGY.Power&only:.ENERGY.Power']],
            ['#?every:5m', T, 'once', {}, ['New alarm: z/climate?becomes&.t<21.5', 'Replace it: #?becomes&.t<21.5']],
            ['z/climate?becomes:3m&skip:first&get:.t&.t<5', 'z/climate', 'quiet', {},
                ['New alarm: z/climate?silent:15m', 'Replace it: z/climate?get:.t&silent:15m']],
            ['z/climate?becomes:3m&skip:first&per:.id&.t<5', T, 'once', {},
                ['Replace it: z/climate?per:.id&becomes&.t<5', 'New alarm: z/climate?becomes&.t<5']],
        ]),
    'editing keeps the rest': () =>
        // prettier-ignore
        checkExamples([
            ['z/door?becomes:10m&.contact!=true', 'z/door .contact', 'lasted', {amount: '5m'},
                'z/door?becomes:5m&.contact!=true'],
            ['z/leak?becomes&.water_leak=true', LEAK, 'condition', {scope: 'z/+'}, 'z/+?becomes&.water_leak=true'],
            ['$share/g/#?.t<9&.h=1', T, 'condition', {value: '5', scope: 'z/+'}, '$share/g/z/+?.t<5&.h=1'],
            ["#?sql:.t <= 9 OR .s = 'a OR .t < 1'", T, 'condition', {value: '5'},
                "#?sql:.t <= 5 OR .s = 'a OR .t < 1'"],
            ['#?becomes&refresh:1h&.t<5', T, 'finished', {}, '#?becomes:3m&refresh:1h&skip:first&.t<5'],
            ['z/climate?.t>1', T, 'condition', {relation: '<', value: '5'},
                ['Replace it: z/climate?.t<5', 'Both at once: z/climate?.t>1&.t<5']],
            ['z/climate?.t>9', T, 'condition', {relation: '<', value: '5'}, ['Replace it: z/climate?.t<5']],
            ['z/climate?.t>9&.t<20', T, 'condition', {value: '5'}, ['Replace it: z/climate?.t<5']],
        ]),
    'choices add to a filter': () =>
        // prettier-ignore
        checkExamples([
            ['#?every:1m&changed:', T, 'changed', {}, '#?every:1m&changed:.t'],
            ['#?changed&except:', T, 'ignore', {}, '#?changed&except:.t'],
            ['#?get:.h', T, 'get', {}, '#?get:.h,.t'],
            ['#?room=a&.t', T, 'condition', {}, '#?room=a&.t<21.5'],
            ['#?sql:.a < 9 OR .h > 1', 'z/climate .mode', 'condition', {},
                "#?sql:(.a < 9 OR .h > 1) AND .mode = 'a&b'"],
            ['#?sql:.t BETWEEN 1 AND 99', T, 'condition', {}, '#?sql:.t BETWEEN 1 AND 99 AND .t < 21.5'],
            ['#?tag:a', T, 'mean', {}, '#?every:1m&mean:.t&only:.t&tag:a'],
            ['z/climate?tag:a', T, 'condition', {}, ['Replace it: z/climate?.t<21.5']],
            ['#?every:5m&max:.h&.h>0', T, 'mean', {amount: '1m'}, '#?every:1m&max:.h&mean:.t&only:.h,.t&.h>0'],
            ['z/climate?changed:.t&by:1&refresh:1h', H, 'ignore', {},
                ['Replace it: z/climate?refresh:1h&changed&except:.h', 'New filter: z/climate?changed&except:.h']],
            ['z/climate?changed&except:.h', T, 'get', {},
                ['Replace it: z/climate?changed&get:.t', 'New filter: z/climate?get:.t']],
            ['z/climate?spike:.t:5', T, 'mean', {}, 'z/climate?spike:.t:5&every:1m&mean:.t'],
            ['z/climate?spike:.t:5', T, 'once', {}, ['Replace it: z/climate?becomes&.t<21.5']],
            ['z/climate?every:1m&changed:.t', T, 'mean', {}, ['Replace it: z/climate?every:1m&mean:.t&only:.t']],
        ]),
    'a filter has one dead band': () =>
        // prettier-ignore
        checkExamples([
            ['z/climate?changed:.t&by:0.5', H, 'changed', {amount: '5'},
                ['By 5 for all: z/climate?changed:.t,.h&by:5',
                 'By 0.5 for all: z/climate?changed:.t,.h&by:0.5',
                 'New filter: z/climate?changed:.h&by:5']],
            ['z/climate?changed:.t&by:0.5', H, 'changed', {},
                ['Any change for all: z/climate?changed:.t,.h',
                 'By 0.5 for all: z/climate?changed:.t,.h&by:0.5',
                 'New filter: z/climate?changed:.h']],
            ['#?changed:.t&by:0.5', H, 'changed', {amount: '0.5'}, '#?changed:.t,.h&by:0.5'],
            ['#?changed:.t&by:0.5', T, 'changed', {amount: ''}, '#?changed:.t'],
            ['#?changed:.t&by:0.5', T, 'changed', {amount: '10 %'}, '#?changed:.t&by:10%'],
            ['#?changed:.t&by:10%&by:5', T, 'changed', {amount: '2'}, '#?changed:.t&by:10%&by:2'],
        ]),
    'the menu starts from the field': () =>
        // prettier-ignore
        checkExamples([
            ['#?', LEAK, 'once', {}, '#?becomes&.water_leak=true'],
            ['#?', 'z/new .water_leak', 'once', {}, '#?becomes&.water_leak=true'],
            ['#?', 'z/new .error', 'once', {relation: '='}, 'Type the value to compare with.'],
            ['#?', 'z/new .error', 'once', {relation: '=', value: 'jam'}, 'z/new?becomes&.error=jam'],
            ['#?', 'z/new .error', 'condition', {relation: '!=', value: 'null'}, 'z/new?sql:.error IS NOT NULL'],
            ['#?', BARE, 'once', {}, 'cellar/temperature?becomes&$payload<18.2'],
            ['#?', BARE, 'once', {relation: '=', value: 'unavailable'},
                'cellar/temperature?becomes&$payload=unavailable'],
            ['#?', BARE, 'mean', {}, 'cellar/temperature?every:1m&mean:$payload'],
            ['#?', 'z/door .battery', 'once', {}, '#?becomes&.battery<14'],
            ['#?', 'z/door .battery', 'mean', {}, 'z/door?every:1m&mean:.battery&only:.battery'],
            ['tele/+/SENSOR?', POWER, 'mean', {}, 'tele/+/SENSOR?every:1m&mean:.ENERGY.Power&only:.ENERGY.Power'],
            ['#?', 'rtl .id', 'condition', {}, 'rtl?.id=77'],
        ]),
    'reminders, hysteresis and shared topics': () =>
        checkExamples([
            ['#?', LEAK, 'remind', {amount: '2h'}, '#?becomes&refresh:2h&.water_leak=true'],
            ['#?becomes:10m&.t>30', T, 'remind', {}, '#?becomes:10m&refresh:1h&.t>30'],
            ['#?becomes&.t>0.3', T, 'ends', {amount: '0,1'}, '#?becomes&by:0.2&.t>0.3'],
            ['#?becomes&.t<20', T, 'ends', {amount: '18'}, 'Type a number above 20, at which all is well again.'],
            ['#?', 'rtl .t', 'mean', {}, 'rtl?every:1m&mean:.t&only:.t&per:.id'],
            ['#?', 'rtl .t', 'changed', {amount: '1'}, 'rtl?changed:.t&by:1&per:.id'],
            ['#?', 'rtl .t', 'mean', {per: ''}, 'rtl?every:1m&mean:.t&only:.t'],
            ['#?', 'counter', 'every', {}, 'counter?every:1m'],
            ['#?', 'counter', 'every', {per: '.id'}, 'counter?every:1m&per:.id'],
        ]),
    '"For each" begins with the field that names the sensors': () =>
        checkExamples(
            Object.entries({
                'lora/all': '&per:.devEui',
                'lora/one': '',
                'lora/first': '',
                'lora/flat': '',
                'lora/gateways': '',
                counter: '',
                analog: '',
                rtl: '&per:.id',
                switched: '&per:.channel',
                named: '&per:.device',
                hub: '&per:.id',
            }).map(([topic, per]) => ['#?', topic, 'quiet', {}, `${topic}?silent:15m${per}`]),
        ),
    'a type or a gateway is not a sensor': () =>
        checkForEach([
            [(i) => ({sensor: i % 4 ? 'DS18B20' : 'DHT22', id: i % 4}), '.id', ''],
            [(i) => ({device: `gw${i % 2}`, address: i % 6}), '.address', ''],
            [
                (i) => ({Node: `gw${i % 2}`, address: i % 4, id: i % 11}),
                '.address',
                'It mixes the 11 sensors of this topic.',
            ],
            [(i) => ({device: `gw${i % 2}`, address: i > 1 ? i % 4 : undefined}), '.address', ''],
            [(i) => ({device: `gw${i % 2}`, address: i % 6}), '.device', mayMixText('.address', 6), {per: '.device'}],
            [(i) => ({device: `d${i % 2}`, id: i % 3}), '.device', mayMixText('.id', 3)],
            [(i) => ({device: `d${i % 2}`, id: i % 10}), '.device', mayMixText('.id', 10)],
            [(i) => (i < 2 ? {device: `d${i}`} : {device: 'hub', id: i % 4}), '.device', mayMixText('.id', 4)],
            [(i) => ({device: `d${i % 2}`, id: i == 3 ? null : i % 2}), '.device', mayMixText('.id', 3)],
            [(i) => ({device: `d${i % 2}`, id: i}), '.device', ''],
            [(i) => ({device: `d${i % 2}`, id: i % 2}), '.device', ''],
            [(i) => ({sensor: `s${i % 2}`, devEui: `e${i % 2}`, id: i % 4}), '.devEui', ''],
        ]),
    'a channel among the readings is an input': () =>
        checkForEach([
            ...['data', 'payload', 'Values'].map((name) => [
                (i) => ({[name]: {channel: i % 4}}),
                `.${name}.channel`,
                '',
            ]),
            [(i) => ({data: {channel: i % 4}}), '', 'It mixes the 4 sensors of this topic.', {per: ''}],
            [(i) => ({data: {channel: i}}), '', mayMixText('.data.channel', 12)],
            [() => ({data: {channel: 1}}), '', '', {on: '#', filter: 'changed&per:.data.channel'}],
            [(i) => ({devEui: 'a1', data: {channel: i % 4}}), '', ''],
            [(i) => ({id: i % 3, data: {channel: i % 4}}), '.id', mayMixText('.data.channel', 4)],
            [
                (i) => ({id: i % 3, data: {channel: i % 4}}),
                '.data.channel',
                'It mixes the 3 sensors of this topic.',
                {per: '.data.channel'},
            ],
        ]),
    'any other nested channel only gets a caution': () =>
        checkForEach([
            [() => ({Wifi: {Channel: 6}}), '', ''],
            [(i) => ({Wifi: {Channel: i % 2 ? 6 : 11}}), '', mayMixText('.Wifi.Channel', 2)],
            [
                (i) => ({Wifi: {Channel: i % 2 ? 6 : 11}}),
                '',
                mayMixText('.Wifi.Channel', 2),
                {filter: 'changed&per:.Wifi.Channel'},
            ],
            [(i) => ({mac: `m${i % 4}`, Wifi: {Channel: i % 2}}), '.mac', ''],
            [(i) => ({device: `d${i % 2}`, Wifi: {Channel: i % 4}}), '.device', mayMixText('.Wifi.Channel', 4)],
            [(i) => ({mac: `m${i % 3}`, adc: {channel: i % 2}}), '.mac', mayMixText('.adc.channel', 2)],
            [
                (i) => ({mac: 'm', device: 'd', id: 1, serial: 2, adc: {channel: i % 4}}),
                '',
                mayMixText('.adc.channel', 4),
            ],
            [(i) => ({adc: {channel: i % 4}}), '.adc.channel', '', {per: '.adc.channel'}],
            [(i) => ({adc: {channel: i}}), '', ''],
            [(i) => ({dev_eui: 'a1', hotspots: [{channel: i % 4}]}), '', ''],
            [(i) => ({rxInfo: [{channel: i % 4}]}), '', ''],
        ]),
    '"For each" holds for every answer': () =>
        // prettier-ignore
        checkExamples([
            ['lora/all?becomes&per:.devEui&.t>6', 'lora/all', 'quiet', {},
                ['New alarm: lora/all?silent:15m&per:.devEui']],
            ['#?becomes&.t>6', 'lora/all', 'quiet', {},
                ['New alarm: lora/all?silent:15m&per:.devEui', 'Replace it: #?silent:15m&per:.devEui']],
            ['#?becomes&per:.devEui&.t>6', 'lora/all', 'quiet', {per: ''},
                ['New alarm: lora/all?silent:15m', 'Replace it: #?silent:15m']],
            ['#?becomes&per:.devEui&.t>6', 'rtl', 'quiet', {},
                ['New alarm: rtl?silent:15m&per:.id', 'Replace it: #?silent:15m&per:.id']],
            ['lora/first?becomes&per:.devEui&.t>6', 'lora/first', 'quiet', {},
                ['New alarm: lora/first?silent:15m&per:.devEui']],
            ['#?becomes&per:$topic[0]&.battery<20', T, 'once', {},
                ['New alarm: z/climate?becomes&.t<21.5',
                 'Both at once, for each $topic[0]: #?becomes&per:$topic[0]&.battery<20&.t<21.5']],
            ['lora/all?becomes&.t>6', 'lora/all .t', 'condition', {value: '8'}, 'lora/all?becomes&.t>8'],
            ['#?becomes:1m&.t>6', 'lora/all .t', 'once', {per: ''},
                ['Replace it: #?becomes&.t>6', 'New alarm: lora/all?becomes&.t>6']],
        ]),
    'a new alarm gets what the user has set, and nothing of the present one': () =>
        // prettier-ignore
        checkExamples([
            ['#?becomes:1m&.t>6', 'lora/all .t', 'once', {},
                ['Replace it: #?becomes&.t>6', 'New alarm, for each .devEui: lora/all?becomes&per:.devEui&.t>6']],
            ['#?changed:.t&per:.id', 'lora/all .t', 'mean', {},
                ['Replace it: #?every:1m&mean:.t&only:.t&per:.id',
                 'New filter, for each .devEui: lora/all?every:1m&mean:.t&only:.t&per:.devEui']],
            ['#?becomes&per:.id&.t>6', 'counter', 'quiet', {},
                ['New alarm: counter?silent:15m', 'Replace it: #?silent:15m']],
            ['counter?becomes&per:.id&.t>6', 'counter', 'quiet', {}, ['New alarm: counter?silent:15m&per:.id']],
            ['lora/one?becomes&per:.rxInfo[0].channel&.t>6', 'lora/one', 'quiet', {},
                ['New alarm: lora/one?silent:15m']],
            ['#?becomes&by:2&.t>6', T, 'once', {relation: '<', value: '-25'},
                ['Replace it: #?becomes&by:2&.t<-25', 'New alarm: z/climate?becomes&.t<-25']],
            ['#?becomes&by:2&.t>6', T, 'once', {relation: '<', value: '5'},
                ['Replace it: #?becomes&by:2&.t<5', 'New alarm: z/climate?becomes&.t<5']],
            ['#?becomes&by:2&.t>6', T, 'once', {relation: '<', value: '1', amounts: {ends: '2'}},
                ['Replace it: #?becomes&by:1&.t<1', 'New alarm: z/climate?becomes&by:1&.t<1']],
            ['#?becomes:3m&skip:first&.t<5', T, 'remind', {relation: '>', value: '90'},
                ['Replace it: #?becomes:3m&skip:first&refresh:1h&.t>90',
                 'New alarm: z/climate?becomes&refresh:1h&.t>90']],
        ]),
    '"For each" offers its fields, and warns of mixed sensors'() {
        const menuOf = (topic, filter = '') => menuAt({topic: '#', filter}, topic);
        const labelsOf = (...place) => page.perChoices(menuOf(...place)).map(({label}) => label);
        assert.deepStrictEqual(labelsOf('lora/first'), ['none', 'devEui', 'channel']);
        assert.deepStrictEqual(labelsOf('rtl', 'silent:1m&per:$topic[0]'), ['none', 'id', '$topic[0]']);
        for (const [topic, per, caution] of [
            ['lora/all', '', 'It mixes the 3 sensors of this topic.'],
            ['lora/all', '.rxInfo[0].channel', 'It mixes the 3 sensors of this topic.'],
            ['rtl', '.devEui', 'It mixes the 2 sensors of this topic.'],
            ['counter', '', 'If .id names a sensor, it mixes 2 of them.'],
            ['lora/all', '.devEui', ''],
            ['lora/one', '', ''],
            ['lora/first', '', ''],
            ['rtl', '.id,.t', ''],
            ['named', '.device', 'If .id names a sensor, it mixes 3 of them.'],
        ])
            assert.strictEqual(point(menuOf(topic), 'quiet', {per}).caution, caution, `${topic} ${per}`);
    },
    'large messages show their sensors too'() {
        checkForEach([[(i) => ({image: 'x'.repeat(300000), device_id: 'ab'[i % 2]}), '.device_id', '']]);
    },
    'a long list is counted once, however deep it lies'() {
        let payload = Array(2000).fill(0);
        for (let depth = 0; depth < 30; depth++) payload = [payload, ...Array(20).fill([])];
        publish('deep', JSON.stringify(payload));
        const {nValuesIn} = page;
        let nValues = 0;
        page.nValuesIn = (json) => ((nValues += typeof json == 'string'), nValuesIn(json));
        page.fieldsOf(seen.latest.get('deep'));
        page.nValuesIn = nValuesIn;
        assert(nValues < 10000, `${nValues} values were counted`);
    },
    'a typed condition is not dropped without a question': () =>
        // prettier-ignore
        checkExamples([
            ['#?', T, 'every', {relation: '>', value: '6'},
                ['Only if .t is above 6: z/climate?every:1m&.t>6', 'Without this condition: z/climate?every:1m']],
            ['#?', T, 'every', {value: ' '}, 'z/climate?every:1m'],
            ['#?', 'bms .alarm', 'every', {relation: '!='},
                [`Only if .alarm is not "": bms?every:1m&sql:.alarm <> ''`, 'Without this condition: bms?every:1m']],
            ['#?.t>6', T, 'every', {value: '6'}, '#?every:1m&.t>6'],
            ['#?.t>6', T, 'changed', {value: '8', amount: '1'},
                ['Only if .t is above 8: #?changed:.t&by:1&.t>8', 'Without this condition: #?changed:.t&by:1&.t>6']],
            ['#?becomes&.t>6', T, 'every', {value: '8'},
                ['New filter, only if .t is above 8: z/climate?every:1m&.t>8',
                 'Replace it, only if .t is above 8: #?every:1m&.t>8',
                 'New filter, without this condition: z/climate?every:1m',
                 'Replace it, without this condition: #?every:1m']],
            ['#?.battery<20', POWER, 'every', {value: '5'},
                ['New filter, only if .ENERGY.Power is below 5: tele/washer/SENSOR?every:1m&.ENERGY.Power<5',
                 'Without this condition: #?every:1m&.battery<20']],
        ]),
    'an edit uses the boxes as they are shown': () =>
        // prettier-ignore
        checkExamples([
            ['#?becomes&by:2&.t>6', T, 'condition', {value: '8'}, '#?becomes&by:4&.t>8'],
            ['#?becomes&by:2&.t>6', T, 'remind', {value: '8'}, '#?becomes&by:4&refresh:1h&.t>8'],
            ['#?becomes&by:2&.t>6', T, 'condition', {value: '3'}, 'Type a number below 3, at which all is well again.'],
            ['#?becomes&by:2&.t>6', T, 'condition', {amounts: {ends: ''}}, '#?becomes&.t>6'],
            ['#?becomes&.t>6', T, 'condition', {amounts: {ends: '4', remind: '2h'}}, '#?becomes&by:2&refresh:2h&.t>6'],
            ['#?becomes&refresh:15s&.t>6', T, 'condition', {amounts: {remind: '40s'}}, '#?becomes&refresh:40s&.t>6'],
            ['#?becomes:3m&skip:first&.t<5', T, 'condition', {amounts: {finished: '9m'}},
                '#?becomes:9m&skip:first&.t<5'],
            ['#?becomes&skip:first&by:2&.t<5', T, 'condition', {value: '6'}, '#?becomes&skip:first&by:1&.t<6'],
            ['z/climate?becomes&refresh:15s&.t>6', T, 'once', {}, ['Replace it: z/climate?becomes&.t>6']],
            ['z/climate?becomes&by:2&.t>6', T, 'condition', {amounts: {lasted: '5m'}},
                'z/climate?becomes:5m&by:2&.t>6'],
            ['#?becomes&.t>6', T, 'condition', {amounts: {ends: '4', lasted: '5m'}}, '#?becomes:5m&by:2&.t>6'],
            ['#?becomes:5m&.t>6', T, 'ends', {amount: '4'}, '#?becomes:5m&by:2&.t>6'],
        ]),
    'a clicked word stays that word'() {
        checkExamples([
            ['#?', 'pump .state', 'once', {}, 'pump?becomes&.state=unavailable'],
            ['#?', 'pump .fault', 'once', {relation: '!='}, 'pump?becomes&.fault!=none'],
            ['#?', 'pump .on', 'once', {}, 'pump?becomes&.on=unknown'],
            ['#?', 'pump .job', 'once', {}, 'pump?becomes&where:sql:EXISTS(.job)&sql:.job IS NULL'],
            ['#?', 'pump .bar', 'once', {}, 'pump?becomes&.bar=jammed'],
            ['#?', 'pump .bar', 'mean', {}, 'pump?every:1m&mean:.bar&only:.bar'],
        ]);
        const valuesAt = (place) =>
            ((menu) => menu.comparison.relations.map((sign) => sign + (page.valueFor(menu, sign) ?? '')))(
                menuAt(subscriptionIn('#?'), place),
            );
        assert.deepStrictEqual([BARE, 'pump .bar', 'pump .state'].map(valuesAt), [
            ['<18.2', '>18.2', '=unavailable'],
            ['<2.5', '>2.5', '=jammed'],
            ['=', '!='],
        ]);
    },
    'any element of a list': () =>
        // prettier-ignore
        checkExamples([
            ['#?', 'bms .cells[1]', 'once', {value: '3'}, 'bms?becomes&.cells[1]<3'],
            ['#?', 'bms .cells[1]', 'once', {value: '3', isAny: true}, 'bms?becomes&.cells[*]<3'],
            ['bms?becomes&.cells[1]<3', 'bms .cells[1]', 'condition', {isAny: true}, 'bms?becomes&.cells[*]<3'],
            ['bms?becomes&.cells[*]<3', 'bms .cells[0]', 'condition', {value: '2'}, 'bms?becomes&.cells[*]<2'],
            ['bms?.cells[*]=3.3', 'bms .cells[0]', 'condition', {isAny: false}, 'bms?.cells[0]=3.3'],
            ['bms?sql:.alarm = 1', 'bms .cells[0]', 'condition', {isAny: true},
                'bms?sql:.alarm = 1 AND .cells[*] < 3.3'],
            ['bms?becomes&by:1&.cells[1]<3', 'bms .cells[1]', 'condition', {isAny: true},
                ['Replace it: bms?becomes&.cells[*]<3']],
            ['#?', 'bms .cells[1]', 'ends', {isAny: true, amount: '4'}, 'This needs "this element".'],
            ['#?', 'bms .cells[1]', 'once', {isAny: true, relation: '=', value: 'null'},
                'A filter cannot compare any element with null. Choose "this element".'],
        ]),
    'words have names, and filters have escapes'() {
        checkExamples([['#?', 'bms .temp%20°C', 'once', {}, 'bms?becomes&.temp%20°C<20']]);
        for (const [filter, words] of [
            ['.temp%20°C>6', '.temp °C is above 6'],
            ['.mode=a%26b', '.mode is a&b'],
            ['changed:.a%20b,.c', 'only changes of .a b, .c'],
            ['spike:.t:0.5,.switch:0.p:9', 'drop single jumps of .t by more than 0.5, .switch:0.p by more than 9'],
            ['.a%0Ab%E2%80%AE=1', '.a%0Ab%E2%80%AE is 1'],
            ["sql:.a = '%20'", ".a is '%20'"],
        ]) {
            const parts = page.partsOf(filter);
            assert.strictEqual(page.inWords([...parts.options, ...parts.conditions][0], parts), words);
        }
    },
    'numbers as people type them': () =>
        checkExamples([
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
            ['becomes & kv:.t <= 5', T, 'once'],
            ['.t<5&becomes:90s', T, 'lasted'],
            ['becomes&by:0.1&.t>0.3', T, 'ends'],
            ["becomes&sql:.mode <> 'it''s' or .t>1", 'z/climate .mode', 'once'],
            ['becomes&sql:.water_leak = TRUE', LEAK, 'condition'],
            ['sql:.error IS NOT NULL', 'z/new .error', 'condition'],
            ['.mode=K%C3%BCche', 'z/climate .mode', 'condition'],
            ['every:1min&mean:.h,.t', T, 'mean'],
            ['changed:.t&by:10%', T, 'changed'],
            ['silent:10m&changed:.t', 'z/climate', 'quiet'],
        ])
            assert.strictEqual(outcomeOf('#?' + filter, place, name, {}), '#?' + filter);
    },
    'a second value can be an alternative'() {
        const properties = [['status', 'SHIPPED']];
        seen.add({topic: 'order', payload: '{"s":"b","n":1}', properties, attributes: {}, bytes: 15, time: 0});
        for (const [filter, field, wanted] of [
            ['status=PAID', 'status', `sql:"status" = 'PAID' OR "status" = 'SHIPPED'`],
            ['every:1m&.s=a&.n>0', '.s', "every:1m&sql:(.s = 'a' OR .s = 'b') AND .n > 0"],
            ["sql:(.s = 'a' OR .s = 'c') AND .n > 0", '.s', "sql:(.s = 'a' OR .s = 'c' OR .s = 'b') AND .n > 0"],
            ["sql:.n = 5 OR .n = 1 AND .s = 'a'", '.s', "sql:.n = 5 OR .n = 1 AND (.s = 'a' OR .s = 'b')"],
            ['.s!=a', '.s', undefined],
            ["sql:(.s = 'a') IS NOT FALSE", '.s', "sql:(.s = 'a' OR .s = 'b') IS NOT FALSE"],
            ["sql:(.s = 'a') IS NOT TRUE", '.s', undefined],
        ]) {
            const menu = menuAt({topic: 'order', filter}, 'order ' + field);
            const {proposals} = click(menu, 'condition', {relation: '=', value: menu.field.value});
            assert.strictEqual(proposals.find(({name}) => name == 'or')?.filter, wanted);
        }
    },
    'SQL reads all values of a repeated User Property'() {
        const add = (topic, zones) =>
            seen.add({
                topic,
                payload: '',
                properties: zones.map((zone) => ['zone', zone]),
                attributes: {},
                bytes: 0,
                time: 0,
            });
        const offered = (filter, name) => {
            const {proposals} = click(menuAt({topic: '#', filter}, 'hall zone'), 'condition', {
                relation: '=',
                value: 'c',
            });
            return proposals.find((proposal) => proposal.name == name)?.filter;
        };
        add('hall', ['c']);
        assert.strictEqual(offered("sql:zone[*] = 'a'", 'or'), `sql:zone[*] = 'a' OR "zone"[*] = 'c'`);
        assert.strictEqual(offered("sql:zone[*] = 'a'", 'replace'), `sql:"zone"[*] = 'c'`);
        add('stairs', ['a', 'b']);
        const either = offered('zone=a', 'or');
        assert.strictEqual(either, `sql:"zone"[*] = 'a' OR "zone"[*] = 'c'`);
        for (const zones of ['ab', 'cb'])
            assert.strictEqual(spawnSync(tool, ['match', either, ...[...zones].map((z) => 'zone=' + z)]).status, 0);
        assert.strictEqual(page.propertyFields(seen.latest.get('stairs'))[0].sql, '"zone"[*]');

        const reading = page.readingOf(`sql:zone[*] = 'a' AND ."b c"[*] = 1 AND .d[n:'e f'].g[*] = 2`);
        assert.deepStrictEqual(
            ['zone', '.b%20c', '.d[n:e%20f].g'].map((path) => reading({path})),
            ['itself', 'inside', 'inside'],
        );
    },
    'a field that is sometimes null': () => {
        // prettier-ignore
        checkExamples([
            ['#?', 'press .error', 'lasted', {relation: '=', value: 'jam'}, 'press?becomes:10m&.error=jam'],
            ['#?', 'press .error', 'lasted', {}, 'press?becomes:10m&sql:.error IS NULL'],
            ['#?', 'press .code', 'condition', {}, 'press?sql:.code IS NULL'],
            ['#?', LEAK, 'once', {relation: 'null'}, 'z/leak?becomes&sql:.water_leak IS NULL'],
            ['#?', 'press .power', 'lasted', {}, 'press?becomes:10m&.power<2'],
        ]);
    },
    'an alarm can report its end, and a watchdog can depend on a state'() {
        const [MODE, resolves] = ['z/oven .mode', true];
        // prettier-ignore
        checkExamples([
            ['#?', T, 'lasted', {resolves}, 'z/climate?becomes:10m&resolve&.t<21.5'],
            ['#?', 'rtl', 'quiet', {resolves}, 'rtl?silent:15m&resolve&per:.id'],
            ['#?', T, 'every', {resolves}, 'z/climate?every:1m'],
            ['#?becomes&.t>6', T, 'condition', {resolves}, '#?becomes&resolve&.t>6'],
            ['#?becomes&resolve&.t>6', T, 'condition', {value: '8'}, '#?becomes&resolve&.t>8'],
            ['#?becomes&resolve&.t>6', T, 'condition', {resolves: false}, '#?becomes&.t>6'],
            ['#?', MODE, 'while', {resolves}, 'z/oven?silent:15m&while&resolve&.mode=run'],
            ['#?silent:1h&while&resolve&.mode=run', 'z/oven', 'every', {},
                ['New filter: z/oven?every:1m', 'Replace it: #?every:1m']],
        ]);
        assert.strictEqual(page.withoutPart('silent:1h&while&resolve&.on=1', '.on=1'), 'silent:1h&resolve');
        assert.strictEqual(page.withoutPart('silent:1h&while&resolve&.on=1', 'silent:1h'), '.on=1');
    },
    'a value that must be null is not delivered alone': () =>
        // prettier-ignore
        checkExamples([
            ['#?', 'press .code', 'get', {relation: 'null'}, ['Without this condition: press?get:.code']],
            ['press?sql:.code IS NULL', 'press .code', 'get', {}, ['New filter: press?get:.code']],
            ['press?get:.code', 'press .code', 'once', {}, ['New alarm: press?becomes&sql:.code IS NULL']],
            ['press?sql:.code IS NULL', 'press .power', 'get', {}, 'press?get:.power&sql:.code IS NULL'],
        ]),
    'a Sparkplug filter loses no birth and no metric'() {
        const decoded = '{"metrics":{"T":91,"V":2}}';
        for (const topic of ['DBIRTH/n/p1', 'DDATA/n/p1', 'DDATA/n/p2'])
            seen.add({topic: 'spBv1.0/g/' + topic, decoded, properties: [], attributes: {}, bytes: 9, time: 0});
        const [DATA, DEVICE] = ['spBv1.0/g/DDATA/n/p1', 'spBv1.0/g/+/n/p1'];
        const [T, V] = [`${DATA} .metrics.T`, `${DATA} .metrics.V`];
        // prettier-ignore
        checkExamples([
            ['#?', T, 'once', {}, `${DEVICE}?becomes&get:.&.metrics.T<91`],
            ['#?', 'spBv1.0/g/DBIRTH/n/p1 .metrics.T', 'condition', {}, `${DEVICE}?get:.&.metrics.T<91`],
            ['#?', DATA, 'quiet', {}, `${DEVICE}?silent:15m&get:.`],
            ['#?', T, 'every', {}, `${DEVICE}?every:1m&partial&get:.`],
            ['#?', T, 'ignore', {}, `${DEVICE}?changed&except:.metrics.T`],
            [`${DATA}?`, T, 'once', {}, `${DEVICE}?becomes&get:.&.metrics.T<91`],
            [`${DATA}?.metrics.T<91`, T, 'once', {}, `${DEVICE}?becomes&.metrics.T<91`],
            [`${DATA}?.metrics.T<91`, T, 'condition', {value: '5'}, `${DATA}?.metrics.T<5`],
            [`${DEVICE}?get:.metrics.T`, T, 'every', {}, `${DEVICE}?get:.metrics.T&every:1m`],
            [`${DEVICE}?becomes&.metrics.T<91`, V, 'once', {}, [`New alarm: ${DEVICE}?becomes&get:.&.metrics.V<2`,
                `Both at once: ${DEVICE}?becomes&partial&.metrics.T<91&.metrics.V<2`]],
        ]);
        const {scopes} = menuAt(subscriptionIn('#?'), T);
        assert.deepStrictEqual(
            scopes.map(({topic}) => topic),
            [DEVICE, 'spBv1.0/g/+/n/+', '#'],
        );
    },
    'a Sparkplug metric gets an alarm on its quality, and none on null'() {
        const topic = 'spBv1.0/g/NDATA/m';
        for (const decoded of ['{"metrics":{"T":5}}', '{"metrics":{"T":null,"a b":null},"quality":{"T":0}}'])
            seen.add({topic, decoded, properties: [], attributes: {}, bytes: 9, time: 0});
        const alarm = (name) => `spBv1.0/g/+/m?becomes&get:.&sql:.quality.${name} NOT BETWEEN 192 AND 255`;
        // prettier-ignore
        checkExamples([
            ['#?', `${topic} .metrics.T`, 'once', {}, 'spBv1.0/g/+/m?becomes&get:.&.metrics.T<5'],
            ['#?', `${topic} .metrics.T`, 'once', {relation: '=', value: 'null'}, 'Sparkplug sends only changes, and a missing metric would count as null.'],
            ['#?', `${topic} .metrics.a%20b`, 'once', {}, 'Type the value to compare with.'],
            ['#?', `${topic} .metrics.a%20b`, 'quality', {}, alarm('"a b"')],
            [alarm('T'), `${topic} .quality.T`, 'quality', {}, alarm('T')],
            ['#?every:1m', `${topic} .metrics.T`, 'quality', {}, ['New alarm: ' + alarm('T')]],
        ]);
    },
    'an alarm looks only at messages like this one'() {
        for (const payload of [
            '{"type":"battery","port":1,"rssi":-70}',
            '{"type":"temp","port":2,"rssi":-66,"v":9,"e":null}',
        ])
            publish('gw', payload);
        const ALARM = 'gw?becomes&.v>30';
        // prettier-ignore
        checkExamples([
            [ALARM, 'gw .type', 'where', {}, 'gw?becomes&where:.type=temp&.v>30'],
            [ALARM, 'gw .port', 'where', {}, 'gw?becomes&where:.port=2&.v>30'],
            [ALARM, 'gw .v', 'where', {}, 'gw?becomes&where:sql:.v IS NOT NULL&.v>30'],
            [ALARM, 'gw .v', 'where', {value: '-100'}, 'gw?becomes&where:.v>-100&.v>30'],
            [ALARM, 'gw .rssi', 'where', {}, 'gw?becomes&where:sql:.rssi IS NOT NULL&.v>30'],
            [ALARM, 'gw .rssi', 'where', {relation: '='}, 'gw?becomes&where:.rssi=-66&.v>30'],
            [ALARM, 'gw .v', 'where', {relation: '<', value: '100'}, 'gw?becomes&where:.v<100&.v>30'],
            ...[{value: '30'}, {value: '35'}, {relation: '<', value: '-100'}, {relation: '=', value: '9'}].map((typed) =>
                [ALARM, 'gw .v', 'where', typed, 'That would also ignore messages which raise or end the alarm.']),
            ['gw?becomes&.v<=5', 'gw .v', 'where', {value: '100'}, 'gw?becomes&where:.v<=100&.v<=5'],
            ['gw?becomes&.v<=5', 'gw .v', 'where', {value: '-100'}, 'That would also ignore messages which raise or end the alarm.'],
            ['gw?becomes&where:.type=hum&where:.port=2&.v>30', 'gw .type', 'where', {}, 'gw?becomes&where:.type=temp&where:.port=2&.v>30'],
            ["gw?becomes&where:sql:.type <> 'a&b=c'&sql:.v > 30", 'gw .v', 'condition', {value: '5'}, "gw?becomes&where:sql:.type <> 'a&b=c'&sql:.v > 5"],
            ['gw?.type=temp', 'gw .v', 'once', {}, ['New alarm: gw?becomes&.v<9',
                'Only look at messages in which .type is temp: gw?becomes&where:.type=temp&.v<9', 'Both at once: gw?becomes&.type=temp&.v<9']],
            ['#?', 'gw .e', 'once', {}, 'gw?becomes&where:sql:EXISTS(.e)&sql:.e IS NULL'],
            ['gw?becomes&sql:.e IS NULL', 'gw .e', 'remind', {}, 'gw?becomes&refresh:1h&sql:.e IS NULL'],
        ]);
        for (const filter of ['', '.v>30', 'becomes&.type=temp'])
            assert(!menuAt({topic: 'gw', filter}, 'gw .type').groups[0].some(({name}) => name == 'where'), filter);
        assert.strictEqual(page.withoutPart('becomes&where:.type=temp&.v>30', '.v>30'), '');
        assert.strictEqual(
            page.readableFilter("becomes&where:sql:.a = '&kv:'&kv:.v>3"),
            "becomes&where:sql:.a = '&kv:'&.v>3",
        );
        assert.strictEqual(
            page.subscriptionOf('t', "changed&where:sql:.a = '%2F/'&.b=%2F", true).text,
            "?changed&where:sql:.a = '%252F%2F'&.b=%2F/t",
        );
    },
    'a click keeps DISTINCT and EXISTS': () =>
        // prettier-ignore
        checkExamples([
            ['#?sql:EXISTS(.t) AND .h IS DISTINCT FROM 5 AND .t > 3', T, 'condition', {value: '4'}, '#?sql:EXISTS(.t) AND .h IS DISTINCT FROM 5 AND .t > 4'],
            ['#?sql:.t IS NOT DISTINCT FROM .h OR NOT EXISTS(.h)', T, 'condition', {}, '#?sql:(.t IS NOT DISTINCT FROM .h OR NOT EXISTS(.h)) AND .t < 21.5'],
        ]),
    'the same element of a list': checkSameElement,
    'a filter that becomes SQL keeps its meaning': checkClausesInSql,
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
    const [head, sql] = filter.replace(/ANY\(|[()]/g, '').split(/(?:^|&)sql:/);
    const isCondition = (clause) => /[<=>]/.test(clause) && !clause.startsWith('where:');
    const clauses = head.split('&').filter(Boolean);
    const conditions = [...clauses.filter(isCondition), ...(sql?.split(/ AND | OR /) ?? [])].map((text) => {
        const [, name, sign, value] = /^(.*?) ?(<>|!=|[<=>]|IS NOT|IS) ?(.*)$/.exec(text);
        const relation = {'<>': '!=', 'IS NOT': '!=', IS: '='}[sign] ?? sign;
        const plain = (text) => decodeURIComponent(text.replace(/['"]/g, ''));
        const [path, constant] = [plain(name).replaceAll(' ', '%20'), plain(value).toLowerCase()];
        return {name: path, relation, value: constant, text: path + relation + constant, needsNull: sign == 'IS'};
    });
    const options = clauses.filter((clause) => !isCondition(clause));
    const has = (word) => options.some((option) => option.startsWith(word));
    return {
        options,
        conditions,
        has,
        isAlarm: has('becomes') || has('silent'),
        parts: [...options, ...conditions.map(({text}) => text)],
    };
}

const comparisonOf = (relation, value) => (relation == 'null' ? '=null' : relation + value);
const anyPath = (field) => field?.path.replace(/\[\d+]/, '[*]');

/** What a click may do without a question. */
function checkUnasked(present, next, field, item, {amounts, resolves}) {
    const [before, after] = [read(present.filter), read(next.filter)];
    const isKept = (old) => after.conditions.some(({text}) => text == old.text);
    const isOwn = ({name}) => name == field?.path || name == anyPath(field);
    const isEdit = (old, now) =>
        isOwn(old) &&
        isOwn(now) &&
        now.relation == old.relation &&
        (/[<>]/.test(old.relation) || now.value == old.value);
    assert(
        before.conditions.every((old) => isKept(old) || after.conditions.some((now) => isEdit(old, now))),
        'a condition is dropped or inverted',
    );
    const hasOthers = before.conditions.some((old) => !item.compares || !isOwn(old));
    assert(!(before.isAlarm && after.conditions.length > before.conditions.length), 'a condition has joined an alarm');
    assert(!(hasOthers && after.isAlarm && !before.isAlarm), 'a condition has become part of an alarm');
    assert(
        !(after.has('skip') && !before.has('skip') && (hasOthers || item.name != 'finished')),
        'a condition is under skip:first',
    );
    const kinds = before.options
        .map((option) => option.split(':')[0])
        .filter((kind) => kind != 'resolve' || resolves !== false)
        .filter((kind) => kind != 'per' && !(kind == 'by' && (item.name == 'changed' || amounts?.ends === '')));
    assert(kinds.every(after.has), 'an option is dropped');
    const bandOf = ({options}) => options.filter((option) => option.startsWith('by:')).join();
    assert(
        !(after.options.some((option) => /^changed:.*,/.test(option)) && bandOf(before) != bandOf(after)),
        'the dead band of another field has changed',
    );
}

const OPTION_OF_BOX = {
    ends: 'by',
    remind: 'refresh',
    lasted: 'becomes',
    finished: 'becomes',
    changed: 'by',
    cooldown: 'cooldown',
    every: 'every',
    mean: 'every',
    quiet: 'silent',
    while: 'silent',
};

/** The menu that has made a subscription is opened again. */
function checkEditing(made, place, {name, box, compares, topic}) {
    const menu = menuAt(made, place);
    const again = (changes) => click(menu, name, changes);
    const changedParts = ({proposals: [next]}) => {
        const [before, after] = [read(made.filter).parts, read(next.filter).parts];
        assert.strictEqual(next.topic, made.topic, 'the topics have changed');
        return [...before.filter((part) => !after.includes(part)), ...after.filter((part) => !before.includes(part))];
    };
    const checkOnly = (changes, ...beginnings) => {
        const parts = changedParts(again(changes));
        assert(
            parts.length > 0 && parts.every((part) => beginnings.some((beginning) => part.startsWith(beginning))),
            `${JSON.stringify(changes)} has changed [${parts}]`,
        );
    };
    const {why, proposals} = again({});
    assert.deepStrictEqual(
        [why, textOf(proposals[0])],
        ['', textOf(made)],
        `unchanged, it gives ${textOf(proposals[0])} ${why}`,
    );
    if (topic) return;
    assert.strictEqual(
        textOf(again({scope: 'x/#'}).proposals[0]),
        'x/#?' + made.filter,
        'a new scope has changed the filter',
    );
    const {field, comparison: {relation, value, isAny} = {}} = menu;
    const sign = relation == '<' ? 1 : -1;
    if (box)
        checkOnly(
            {amount: {time: '77s', band: '7.7', end: String(Number(value) + 7.7 * sign)}[box.kind]},
            OPTION_OF_BOX[name],
        );
    if (compares && name != 'ends' && /[<>]/.test(relation))
        checkOnly(
            {value: String(Number(value) + 0.25 * sign)},
            (isAny ? anyPath(field) : field.path) + relation,
            'by:',
        );
}

/** Each answer has what the controls show that are not dimmed. A new filter beside the previewed edit has only what the user has set. */
function checkPreview(menu, item, changes, {outcome: {why, proposals}, scope, per, lit}) {
    const {relation, value, isAny, isTyped, amounts} = boxesOf(menu, item, changes);
    const confirmed = click(menu, item.name, {...changes, scope, per});
    assert.strictEqual(textOf(confirmed.proposals[0]), textOf(proposals[0]), 'the preview has another subscription');
    const shown = (isAny ? anyPath(menu.field) : menu.field?.path) + comparisonOf(relation, value.toLowerCase());
    const selected = (filter) =>
        item.selects && isTyped ? read(filter).options.filter((option) => /^where:(?!sql:EXISTS)/.test(option)) : [];
    const hasShown = ({filter}) =>
        [filter, ...selected(filter).map((option) => option.slice('where:'.length))].some((text) =>
            read(text).conditions.some(({text}) => text == shown),
        );
    const getter = read(proposals[0].filter).options.find((option) => option.startsWith('get:'));
    const isImpossible = getter == 'get:' + shown.replace(/=null$/, '');
    if (lit.includes('if') || (isTyped && value != '' && !isImpossible))
        assert(hasShown(proposals[0]), 'the condition is dropped');
    else assert(!hasShown(proposals[0]), 'the row "If" is dimmed');
    for (const proposal of proposals) {
        const {options, has, conditions} = read(proposal.filter);
        const argument = (kind) =>
            options.find((option) => option.startsWith(kind + ':'))?.slice(kind.length + 1) ?? '';
        const lacks = (what) => `"${proposal.label}" lacks ${what}: ${textOf(proposal)}`;
        const onGotten = conditions.filter(({name}) => name == argument('get'));
        const hasAlternative = proposal.filter.includes(' OR ') && onGotten.some(({needsNull}) => !needsNull);
        assert(hasAlternative || !onGotten.some(({needsNull}) => needsNull), lacks('a value to deliver'));
        if (lit.includes('scope') && (proposal == proposals[0] || changes.scope))
            assert.strictEqual(proposal.topic, scope, lacks('the topics'));
        const isBeside = proposal.name == 'new' && proposals[0].name != 'new';
        const hasOwnPer =
            changes.per === undefined &&
            proposal != proposals[0] &&
            (argument('per') ? proposal.label.includes('for each') : isBeside);
        if (['every', 'cooldown', 'changed', 'becomes', 'silent'].some(has))
            assert(lit.includes('per') && (argument('per') == per || hasOwnPer), lacks('"For each"'));
        if (item.compares || proposal.hasIf) assert(hasShown(proposal), lacks('the condition'));
        const keepsReminder =
            item.edits?.length && proposal == proposals[0] && proposal.name != 'new' && has('refresh');
        assert(!keepsReminder || lit.includes('remind'), 'the reminder is dimmed');
        for (const name of lit.filter((name) => name in OPTION_OF_BOX)) {
            if (isBeside && name != item.name && amounts[name] == itemOf(menu, name).box.text) continue;
            const got = argument(OPTION_OF_BOX[name]);
            const isAsked = why && (proposal.name == 'band' || (name == 'ends' && conditions.length > 1));
            const end = got && String(Number(value) + (relation == '<' ? 1 : -1) * Number(got));
            assert(
                isAsked || (name == 'ends' && got ? Math.abs(end - amounts.ends) < 1e-6 : got == amounts[name]),
                lacks(`the box of ${name}`),
            );
        }
    }
}

/** For each control, changes to values that no filter has yet. */
function otherSettings(menu, item, changes, {scope, per}) {
    const {relation, value, isAny, amounts, resolves} = boxesOf(menu, item, changes);
    const {relations = [], any} = menu.comparison ?? {};
    const fresh = {time: '78s', band: '7.8', end: String(Number(value) + (relation == '<' ? 7.8 : -7.8))};
    const otherValue = {true: 'false', false: 'true'}[value] ?? '7.9';
    const inBox = ({name, box}) =>
        name == item.name ? {amount: fresh[box.kind]} : {amounts: {...amounts, [name]: fresh[box.kind]}};
    return [
        ...menu.scopes
            .filter(({topic}) => topic != scope)
            .slice(0, 1)
            .map(({topic}) => ['scope', {scope: topic}]),
        ...page
            .perChoices(menu)
            .filter((other) => other.per != per)
            .map((other) => ['per', {per: other.per}]),
        ...(menu.comparison
            ? [
                  ['if', {value: otherValue, ...(relation == 'null' && {relation: '='})}] /* typing chooses "equals" */,
                  [
                      'if',
                      {
                          relation: relations.find(
                              (other) => comparisonOf(other, value) != comparisonOf(relation, value),
                          ),
                          ...(relation == 'null' && {value: otherValue}),
                      },
                  ],
              ]
            : []),
        ...(any ? [['if', {isAny: !isAny}]] : []),
        ['resolve', {resolves: !resolves}],
        ...menu.groups
            .flat()
            .filter(({box}) => box)
            .map((other) => [other.name, inBox(other)]),
    ];
}

/** A control that is not dimmed changes the subscription, or brings a question. One that stays dimmed changes nothing. */
function checkControls(menu, item, changes, before) {
    const resultOf = ({outcome}) =>
        outcome instanceof BadBox ? outcome.message : [outcome.why, ...outcome.proposals.map(textOf)].join(' ');
    for (const [control, setting] of otherSettings(menu, item, changes, before)) {
        const changed = {...changes, ...setting};
        const after = point(menu, item.name, changed);
        const {relation, value, isAny} = boxesOf(menu, item, changed);
        const wanted = (isAny ? anyPath(menu.field) : menu.field?.path) + comparisonOf(relation, value);
        const isPresent =
            control == 'if' && (value == '' || read(menu.filter).conditions.some(({text}) => text == wanted));
        /* "Both at once" keeps the filter's per: anyway, so choosing that field may change nothing. */
        const isKept =
            read(menu.filter).options.includes(`per:${setting.per}`) &&
            before.outcome.proposals.some(({name}) => name == 'both');
        const what = `${item.name} with ${JSON.stringify(changed)} gives ${resultOf(after)}`;
        if (resultOf(after) == resultOf(before))
            assert(
                isPresent || isKept || !after.lit.includes(control),
                `${control} is lit, but does not count: ${what}`,
            );
        else assert(after.lit.includes(control), `${control} is dimmed, but counts: ${what}`);
    }
}

const ITEMS_AND_ANSWERS =
    'condition once ends remind lasted finished while where changed ignore quick waits unless cooldown every mean get only like below all quiet ' +
    'new add both or replace band new-if add-if replace-if band-if';

function randomChanges(menu, item) {
    const isNumber = menu.comparison?.relations.includes('<');
    const amounts = {time: ['5m', '30s', '2h'], band: ['', '0.5', '5', '10%'], end: ['-50', '5000']};
    const other = pick(menu.groups.flat().filter(({box}) => box));
    const types = item.compares || pick([true, false, false]);
    return {
        ...pick([{}, types && menu.comparison && {relation: pick(menu.comparison.relations)}]),
        ...pick([{}, types && menu.comparison?.any && {isAny: pick([true, false])}]),
        ...pick([{}, {}, other != item && {amounts: {[other.name]: pick([...amounts[other.box.kind], ''])}}]),
        ...pick([
            {},
            types &&
                menu.comparison && {value: pick(isNumber ? ['5', '20', '-1.5', 'null'] : ['true', 'false', 'null'])},
        ]),
        ...pick([{}, item.box && {amount: pick(amounts[item.box.kind])}]),
        ...pick([{}, {}, {scope: pick(menu.scopes).topic}]),
        ...pick([{}, {}, {}, {resolves: pick([true, false])}]),
        ...pick([{}, {}, {per: pick(page.perChoices(menu)).per}]),
    };
}

function clickAtRandom() {
    console.log(`# seed ${firstSeed}`);
    const placesOf = (topic) => [
        topic,
        ...page.fieldsOf(seen.latest.get(topic)).map((field) => `${topic} ${field.path}`),
    ];
    const [made, tried, nOfKind] = [new Set(), new Set(), {}];
    let [present, topic, last] = [subscriptionIn('#?'), 'z/door', ''];
    for (let i = 0; i < Number(nClicks); i++) {
        topic = pick([topic, topic, topic, pick(Object.keys(HOUSE))]);
        const place = pick(placesOf(topic));
        const menu = menuAt(present, place);
        const items = menu.groups.flat();
        /* Prefer the previous item, because its second use edits what the first has made. */
        const item = pick([pick(items), items.find(({name}) => name == last) ?? pick(items)]);
        last = item.name;
        const changes = randomChanges(menu, item);
        let next;
        try {
            const preview = point(menu, item.name, changes);
            if (preview.outcome instanceof BadBox) continue;
            const {why, proposals} = preview.outcome;
            const names = [item.name, ...proposals.map(({name, hasIf}) => name + (hasIf ? '-if' : ''))];
            const kind = [...names, ...preview.lit].join();
            nOfKind[kind] = (nOfKind[kind] ?? 0) + 1;
            checkPreview(menu, item, changes, preview);
            if (nOfKind[kind] <= N_OF_A_KIND) checkControls(menu, item, changes, preview);
            for (const name of names) tried.add(name);
            next = why ? pick(proposals) : proposals[0];
            if (!why) checkUnasked(present, next, menu.field, item, changes);
            if (next.name == 'new')
                assert(read(next.filter).conditions.length <= 1, 'a new filter has an old condition');
            /* The next click on "like this one" means the message's own value again. */
            if (!(item.selects && boxesOf(menu, item, changes).isTyped)) checkEditing(next, place, item);
        } catch (error) {
            throw new Error(
                `${textOf(present)}, ${place}, ${item.name} ${JSON.stringify(changes)} gives ${next && textOf(next)}`,
                {cause: error},
            );
        }
        const {has, options, conditions} = read(next.filter);
        const readsOnlyPer = conditions.every(({name}) => options.includes('per:' + name));
        const isLeftToPlugin = (has('partial') && has('get')) || (has('resolve') && has('becomes') && readsOnlyPer);
        if (next.filter && !isLeftToPlugin) made.add(next.filter);
        present = pick([...Array(15).fill(next), subscriptionIn('#?')]);
    }
    assert.deepStrictEqual([...tried].sort(), ITEMS_AND_ANSWERS.split(' ').sort());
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
