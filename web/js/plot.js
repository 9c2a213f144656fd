/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A numeric field of the chosen topic over time, with marks on the messages that would arrive. It also has the filter's
 * thresholds, the results of mean:, min: and max:, and the starts and ends of alarms.
 */
'use strict';

/** @typedef {{message: Message, time: number, value: number}} Point */

const MAX_POINTS = 150;
const MAX_PLOTTED_BYTES = 15e6; /* of the payloads, which are parsed again for each field that the user chooses */
const MARGIN = {left: 48, right: 8, top: 10, bottom: 22};
const TICK_PIXELS = 45; /* the least distance of the horizontal lines */
const TIMED_THROTTLE = /^(every|cooldown|refresh):/; /* its intervals depend on when the client has subscribed */
const axisNumber = new Intl.NumberFormat('en', {notation: 'compact', maximumSignificantDigits: 5}).format;

let wantedPath = ''; /* the user's choice */
/** @type {WeakMap<Message, {path: string, value: number}>} so that each payload is parsed once */
const plotted = new WeakMap();

/**
 * @param {Message} message
 * @param {string} path
 */
function valueAt(message, path) {
    const known = plotted.get(message);
    if (known?.path == path) return known.value;
    const value = numberIn({value: valueIn(message, path) ?? ''});
    plotted.set(message, {path, value});
    return value;
}

/**
 * The last numbers of a field in the chosen topic.
 * @param {Field} field
 * @returns {Point[]}
 */
function pointsOf({path}) {
    return [...feed.log.values()]
        .filter((message) => message.topic == chosen.topic && replay?.fates.has(message))
        .slice(-Math.min(MAX_POINTS, Math.ceil(MAX_PLOTTED_BYTES / chosen.bytes)))
        .map((message) => ({message, time: message.time, value: valueAt(message, path)}))
        .filter(({value}) => !isNaN(value));
}

/**
 * What mean:, min: or max: delivers for a field, at the time of its arrival.
 * @param {Point[]} points
 * @param {Field} field
 * @returns {Point[]}
 */
function resultsOf(points, field) {
    return points.flatMap(({message, value}) => {
        const {state, arrives = 0, computed = {}, repeats = 0, computedLater = {}} = replay?.fates.get(message) ?? {};
        const pointAt = (/** @type {number} */ seconds, /** @type {Record<string, number>} */ results) => ({
            message,
            time: 1000 * seconds,
            value: Object.entries(results).find(([name]) => isNameOf(name, field))?.[1] ?? value,
        });
        return state == 'delivered'
            ? [pointAt(arrives, computed), pointAt(repeats, computedLater)].filter((point) => point.time)
            : [];
    });
}

/** The starts and ends of alarms, at the times of their arrival. @param {Point[]} points */
const eventsOf = (points) =>
    points.flatMap((point) =>
        turnsOf(replay?.fates.get(point.message)).map((event) => ({
            ...point,
            time: 1000 * event.arrives,
            event,
        })),
    );

/** The listed fields of the chosen message, and any others that a filter names. @param {string} filter */
function fieldsToPlot(filter) {
    const {options, conditions, dialect} = partsOf(filter);
    const compared = conditions.flatMap((condition) => comparisonIn(condition, dialect)?.name ?? []);
    const unlisted = [...new Set([...compared, ...options.flatMap(namesIn)])]
        .filter((name) => /^[.[]/.test(name) && !fieldsOf(chosen).some((field) => isNameOf(name, field)))
        .flatMap((name) => searchField(chosen, name) ?? []);
    return [...fieldsOf(chosen), ...unlisted];
}

function showPlot() {
    const filter = input('filter').value;
    const fields = fieldsFor(chosen, filter, fieldsToPlot(filter)).filter(
        (field) => !isNaN(numberIn(field)) || (isUnknown(field) && isNumeric(field, chosen)),
    );
    const field =
        fields.find(({path}) => path == wantedPath) ?? fields.find((field) => !isIdentifier(field)) ?? fields.at(0);
    const points = field ? pointsOf(field) : [];
    $('plot-card').hidden = points.length < 2;
    if (!field || points.length < 2) return;
    const statistic = partsOf(filter).options.find(
        (option) => /^(mean|min|max):/.test(option) && namesIn(option).some((name) => isNameOf(name, field)),
    );
    show($('plot-field'), ...fields.map(({path}) => make('option', {value: path}, plainText(path))));
    if (input('plot-field').value != field.path) input('plot-field').value = field.path;
    show($('plot-result'), statistic ? `◆ ${kindOf(statistic).slice(0, -1)}` : '');
    $('plot-card').classList.toggle('has-alarms', optionIn(filter, RESOLVE) !== undefined);
    $('plot-ignored').hidden = !optionIn(filter, SELECTOR);
    $('plot-caveat').hidden = !optionIn(filter, TIMED_THROTTLE);
    show($('plot'), ...drawPlot(points, statistic ? resultsOf(points, field) : [], thresholdsOf(filter, field)));
}

/**
 * Maps the range of some numbers to pixels.
 * @param {number[]} numbers
 * @param {number} from
 * @param {number} to
 */
function scaleOf(numbers, from, to) {
    const [min, max] = [Math.min(...numbers), Math.max(...numbers)];
    return {
        min,
        max,
        at: (/** @type {number} */ number) => from + (to - from) * (max > min ? (number - min) / (max - min) : 0.5),
    };
}

/**
 * About `n` round numbers that span all the given ones.
 * @param {number[]} numbers
 * @param {number} n
 */
function ticksFor(numbers, n) {
    const [min, max] = [Math.min(...numbers), Math.max(...numbers)];
    if (max - min <= 1e-12 * Math.abs(max)) return [min];
    const power = 10 ** Math.floor(Math.log10((max - min) / n));
    const step = power * ([1, 2, 5].find((factor) => factor * power * n >= max - min) ?? 10);
    const first = Math.floor(min / step);
    return Array.from({length: Math.ceil(max / step) - first + 1}, (_, i) => (first + i) * step);
}

/**
 * The line through some points, one for each sensor. It breaks where the console has not listened.
 * @param {Point[]} points
 * @param {(point: Point) => string} place
 */
function lineThrough(points, place) {
    const gaps = seen.gapEnds(chosen.topic);
    const identifier = identifiersOf(chosen).find(({isProposed}) => isProposed);
    const sensorOf = (/** @type {Point} */ {message}) => identifier && valuesOf(message).get(identifier.path);
    const lines = [...new Set(points.map(sensorOf))].map((sensor) =>
        points.filter((point) => sensorOf(point) == sensor),
    );
    const isJoined = (/** @type {Point[]} */ line, /** @type {number} */ i) =>
        i > 0 && !gaps.some((end) => line[i - 1].time < end && end <= line[i].time);
    return {
        d: lines.flatMap((line) => line.map((point, i) => (isJoined(line, i) ? 'L' : 'M') + place(point))).join(''),
    };
}

/**
 * @param {Point[]} points
 * @param {Point[]} results
 * @param {{relation: string, value: string}[]} thresholds
 */
function drawPlot(points, results, thresholds) {
    const {clientWidth, clientHeight} = $('plot');
    const [right, bottom] = [clientWidth - MARGIN.right, clientHeight - MARGIN.bottom];
    const values = [...points, ...results, ...thresholds].map(({value}) => Number(value));
    const ticks = ticksFor(values, Math.max(2, Math.floor(bottom / TICK_PIXELS)));
    const events = eventsOf(points);
    const x = scaleOf(
        [...points, ...results, ...events].map(({time}) => time),
        MARGIN.left,
        right,
    );
    const y = scaleOf(ticks, bottom, MARGIN.top);
    const place = (/** @type {Point} */ {time, value}) => `${x.at(time)},${y.at(value)}`;
    const across = (/** @type {number} */ value) => ({x1: MARGIN.left, x2: right, y1: y.at(value), y2: y.at(value)});
    const mark = (
        /** @type {Point} */ {message, time, value},
        /** @type {string} */ text,
        /** @type {SVGElement | HTMLElement} */ shape,
    ) => {
        shape.append(make('svg:title', `${clockOf(time)}: ${value}, ${text}`));
        return clickable(() => inspect(message, 'pinned'), shape);
    };
    return [
        ...ticks.flatMap((value) => [
            make('svg:line', across(value)),
            make('svg:text', {x: MARGIN.left - 8, y: y.at(value) + 4, 'text-anchor': 'end'}, axisNumber(value)),
        ]),
        make('svg:text', {x: MARGIN.left, y: clientHeight - 3}, clockOf(x.min)),
        make('svg:text', {x: right, y: clientHeight - 3, 'text-anchor': 'end'}, clockOf(x.max)),
        make(
            'svg:path.raw',
            lineThrough(
                points.filter(({message}) => !replay?.fates.get(message)?.ignored),
                place,
            ),
        ),
        make('svg:path.results', lineThrough(results, place)),
        ...thresholds.map(({value}) => make('svg:line.threshold', across(Number(value)))),
        ...points.map((point) => {
            const fate = replay?.fates.get(point.message);
            /* If a message arrives with a result, such as a mean, its own number does not arrive. */
            const state = results.some(({message}) => message == point.message) ? 'held back' : (fate?.state ?? '');
            const shape = make('svg:circle', {
                cx: x.at(point.time),
                cy: y.at(point.value),
                r: state == 'held back' ? 2.5 : 4,
                'data-state': fate?.ignored ? 'ignored' : state,
            });
            return mark(point, wordsFor(fate, point.message).text, shape);
        }),
        ...results.map((point) =>
            mark(point, 'passes', make('svg:path.result', {d: `M${place(point)}m0,-6l6,6l-6,6l-6,-6z`})),
        ),
        ...events.map(({event, ...point}) => {
            const d = `M${place(point)}${isStart(event) ? 'm0,-9l8,14h-16z' : 'm0,9l8,-14h-16z'}`;
            const {name, text} = meaningOf(event);
            return mark(point, text, make('svg:path', {d, 'data-alarm': name}));
        }),
        /* The labels come last, so that no dot covers a digit. */
        ...thresholds.map(({relation, value}) =>
            make(
                'svg:text.threshold',
                {x: MARGIN.left + 6, y: y.at(Number(value)) + (y.at(Number(value)) < 24 ? 17 : -7)},
                `${RELATIONS[relation].slice(3)} ${value}`,
            ),
        ),
    ];
}

$('plot-field').oninput = () => {
    wantedPath = input('plot-field').value;
    showPlot();
};
