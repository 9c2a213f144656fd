/* SPDX-License-Identifier: BSD-3-Clause
 *
 * A numeric field of the chosen topic over time, with marks on the messages that would arrive.
 */
'use strict';

const MAX_POINTS = 150;
const PLOT_HEIGHT = 130;
const MARGIN = {left: 56, right: 8, top: 8, bottom: 24};
const axisNumber = new Intl.NumberFormat('en', {notation: 'compact', maximumSignificantDigits: 4}).format;

let wantedPath = ''; /* the user's choice */
/** @type {WeakMap<Message, {path: string, value: number}>} so that each payload is parsed once */
const plotted = new WeakMap();

/** @param {Message} message @param {string} path */
function valueAt(message, path) {
    const known = plotted.get(message);
    if (known?.path == path) return known.value;
    const field = fieldsOf(message).find(field => field.path == path);
    const value = field ? numberIn(field) : NaN;
    plotted.set(message, {path, value});
    return value;
}

function showPlot() {
    const paths = fieldsFor(chosen, input('filter').value).filter(field => !isNaN(numberIn(field))).map(({path}) => path);
    $('plot-card').hidden ||= paths.length == 0;
    if (paths.length == 0) return;
    const path = paths.includes(wantedPath) ? wantedPath : paths[0];
    const points = [...feed.log.values()]
        .filter(message => message.topic == chosen.topic && replay?.fates.has(message))
        .slice(-MAX_POINTS)
        .map(message => ({message, value: valueAt(message, path)}))
        .filter(({value}) => !isNaN(value));
    $('plot-card').hidden = points.length < 2;
    if (points.length < 2) return;
    show($('plot-topic'), chosen.topic);
    show($('plot-field'), ...paths.map(value => make('option', {value}, value)));
    if (input('plot-field').value != path) input('plot-field').value = path;
    show($('plot'), ...drawPlot(points, $('plot').clientWidth));
}

/** Maps the range of some numbers to pixels. @param {number[]} numbers @param {number} from @param {number} to */
function scaleOf(numbers, from, to) {
    const [min, max] = [Math.min(...numbers), Math.max(...numbers)];
    return {min, max, at: (/** @type {number} */ number) => from + (to - from) * (max > min ? (number - min) / (max - min) : 0.5)};
}

/** @param {{message: Message, value: number}[]} points @param {number} width */
function drawPlot(points, width) {
    const right = width - MARGIN.right;
    const x = scaleOf(points.map(({message}) => message.time), MARGIN.left, right);
    const y = scaleOf(points.map(({value}) => value), PLOT_HEIGHT - MARGIN.bottom, MARGIN.top);
    const dots = points.map(({message, value}) => {
        const fate = replay?.fates.get(message);
        const place = {cx: x.at(message.time), cy: y.at(value), r: fate?.state == 'held back' ? 2 : 4};
        const title = make('svg:title', `${clockOf(message.time)}: ${value}, ${wordsFor(fate, message).text}`);
        return clickable(() => inspect(message), make('svg:circle', place, {'data-state': fate?.state ?? ''}, title));
    });
    return [
        ...[y.min, y.max].flatMap(value => [
            make('svg:line', {x1: MARGIN.left, x2: right, y1: y.at(value), y2: y.at(value)}),
            make('svg:text', {x: MARGIN.left - 10, y: y.at(value) + 4, 'text-anchor': 'end'}, axisNumber(value)),
        ]),
        make('svg:text', {x: MARGIN.left, y: PLOT_HEIGHT - 4}, clockOf(x.min)),
        make('svg:text', {x: right, y: PLOT_HEIGHT - 4, 'text-anchor': 'end'}, clockOf(x.max)),
        make('svg:polyline', {points: points.map(({message, value}) => `${x.at(message.time)},${y.at(value)}`).join(' ')}),
        ...dots,
    ];
}

$('plot-field').oninput = () => {
    wantedPath = input('plot-field').value;
    showPlot();
};
