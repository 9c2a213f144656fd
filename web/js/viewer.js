/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The payload and the properties of a message, as a tree that folds. A click on a value opens its menu.
 */
'use strict';

const OPEN_ROWS = 150; /* objects and lists are open at first, as long as the tree stays this short */
const PAGE_MEMBERS = 100;
const MAX_HEX_BYTES = 256;
const MAX_EARLIER_LENGTH = 20; /* of a value that is shown beside the new one */
const MAX_VALUE_LENGTH = 500; /* "Copy payload" and the editor have the rest */

/** @type {Map<string, number>} by path: how many members are shown, where the user has chosen that; 0: it is folded */
const memberRows = new Map();
/** @type {{message?: Message, text?: string, filter?: string}} what the tree shows. Drawing it each second would be too slow */
let viewed = {};

/**
 * @param {Message} message
 * @param {string | undefined} filter undefined: values have no menu
 */
function showViewer(message, filter) {
    const text = textIn(message);
    if (message == viewed.message && text === viewed.text && filter === viewed.filter) return;
    if (message.topic != viewed.message?.topic) memberRows.clear();
    viewed = {message, text, filter};
    const root = payloadField(text);
    showTree('payload', text == '' ? [] : [root], message, filter);
    showTree('properties', [...propertyFields(message), ...attributeFields(message)], message, filter);
    showSentences('payload-remark', [text == '' && payloadRemark(message, MAX_HEX_BYTES)]);
    $('properties-title').hidden = $('properties').hidden;
}

/**
 * @param {Message} message
 * @returns {Field[]}
 */
function attributeFields({
    attributes: {$content_type, $response_topic, $correlation_data},
    correlationDataHex,
    details = [],
}) {
    const rows = [
        ['Content Type', $content_type, '$content_type'],
        ['Response Topic', $response_topic, '$response_topic'],
        correlationDataHex
            ? ['Correlation Data', binaryRemark(correlationDataHex, MAX_HEX_BYTES)]
            : ['Correlation Data', $correlation_data, '$correlation_data'],
        ...details,
    ];
    return rows.flatMap(([name = '', value, path = '']) => (value === undefined ? [] : {name, value, path, sql: path}));
}

/**
 * @param {string} id
 * @param {Field[]} fields
 * @param {Message} message
 * @param {string | undefined} filter
 */
function showTree(id, fields, message, filter) {
    const reading = readingOf(filter ?? '');
    const changed = differences(message, message.previous?.deref());
    /** @type {Element[]} */
    const rows = [];

    /**
     * @param {Field} field
     * @param {number} depth -1 for the payload's own object or list, which has no row
     */
    function add(field, depth) {
        const size = sizeOf(field.json);
        const isRead = reading(field);
        const isOpenAtFirst = depth < 0 || isRead == 'inside' || rows.length + size <= OPEN_ROWS;
        const nShown = memberRows.get(field.path) ?? (isOpenAtFirst ? PAGE_MEMBERS : 0);
        if (size == 0) {
            rows.push(valueRow(field, depth, isRead, changed, filter === undefined ? undefined : message));
            const inner = innerOf(field);
            return void (inner && add(inner, depth + 1));
        }
        if (depth >= 0) {
            const cells = [nameCell(field), make('span.soft', nShown ? '' : previewOf(field))];
            const attributes = {
                'aria-expanded': nShown > 0,
                'data-read': isRead == 'itself' || (isRead == 'inside' && !nShown),
            };
            rows.push(treeRow(depth, () => showMembers(field, nShown ? 0 : PAGE_MEMBERS), attributes, cells));
        }
        for (const member of membersOf(field, nShown)) add(member, depth + 1);
        if (nShown && nShown < size)
            rows.push(
                treeRow(depth + 1, () => showMembers(field, 2 * nShown), {}, [
                    make('span.late', `Show more of ${count(size)}`),
                ]),
            );
    }

    for (const field of fields) add(field, sizeOf(field.json) ? -1 : 0);
    showItems($(id), rows);
    $(id).hidden = rows.length == 0;
}

/**
 * @param {Field} field
 * @param {number} n
 */
function showMembers({path}, n) {
    memberRows.set(path, n);
    viewed.text = undefined;
    if (viewed.message) showViewer(viewed.message, viewed.filter);
}

/** What stands for a folded object or list. @param {Field} field */
const previewOf = ({json}) =>
    json instanceof Map ? `{${counted(json.size, 'field')}}` : `[${counted(sizeOf(json), 'element')}]`;

/** @param {Field} field */
const nameCell = ({name, path}) => make('span.key', path == '$payload' ? '' : name + ': ');

/** @param {Field} field */
function valueCell(field) {
    const {json, value} = field;
    if (typeof json == 'object') return make('span.soft', json instanceof Map ? '{}' : '[]');
    const text = json?.[0] == '"' ? `"${value}"` : value;
    if (value.length <= MAX_VALUE_LENGTH) return make('span.' + colourOf(field), text);
    const rest = make('span.soft', ` … (${counted(value.length, 'character')})`);
    return make('span.' + colourOf(field), text.slice(0, MAX_VALUE_LENGTH), rest);
}

/**
 * Says how a field differs from the topic's previous message.
 * @param {Field} field
 * @param {string | undefined} before
 */
function changeCell(field, before) {
    if (before === undefined) return make('span.was', 'new');
    return make(
        'span.was',
        before.length > MAX_EARLIER_LENGTH || isTimestamp(field) ? 'changed' : `was ${before || '""'}`,
    );
}

/**
 * @param {Field} field
 * @param {number} depth
 * @param {string | undefined} use what the filter does with it
 * @param {Map<string, string | undefined>} changed
 * @param {Message | undefined} message for its menu
 */
function valueRow(field, depth, use, changed, message) {
    const cells = [
        nameCell(field),
        valueCell(field),
        make('span.only-heard', use == 'itself' ? ', read by the filter' : ''),
    ];
    if (use == 'ignored') cells.push(make('span.ignored', 'ignored'));
    else if (changed.has(field.path)) cells.push(changeCell(field, changed.get(field.path)));
    const attributes = {'data-read': use == 'itself'};
    if (!message || !hasMenu(field)) return treeRow(depth, () => {}, attributes, cells);
    return treeRow(
        depth,
        (row) => openValueMenu(field, message, row),
        {...attributes, 'aria-haspopup': 'dialog'},
        cells,
    );
}

/**
 * @param {number} depth
 * @param {(row: Element) => void} action
 * @param {Attributes} attributes
 * @param {Child[]} cells
 */
function treeRow(depth, action, attributes, cells) {
    const place = {type: 'button', role: 'treeitem', 'aria-level': depth + 1, style: `--depth: ${Math.min(depth, 10)}`};
    const row = make('button', place, attributes, ...cells);
    /* Selecting a value, to copy it, also ends with a click. */
    row.onclick = ({detail, currentTarget}) => {
        const [selection, shown] = [getSelection(), /** @type {Element} */ (currentTarget)];
        if (!(detail && selection?.type == 'Range' && selection.containsNode(shown, true))) action(shown);
    };
    return row;
}

$('payload').onkeydown = $('properties').onkeydown = (event) => void moveFocus(event);
