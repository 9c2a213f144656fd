/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The editor of a message, and its button "Publish", which sends it to the broker's subscribers without the retain flag.
 * The editor has the example or a message that the user has chosen, never one that has merely arrived.
 */
'use strict';

const MAX_HEADER_BYTES = 9; /* of a PUBLISH, without topic and properties */

/** @type {Record<number, string>} by the reason code of PUBACK */
const REFUSALS = {
    0x87: 'Access control or a rule does not let this user publish the message.',
    0x95: 'The message is too large for this broker.',
};

const isEditing = () => !$('editor').hidden;

function editLabel() {
    if (isEditing()) return 'Close the editor';
    if (chosenAs == 'placeholder' && chosen != example) return 'Write a message …';
    return viewNow() == 'try' ? 'Edit or publish …' : 'Edit …';
}

/** @param {boolean} isOpen */
function showEditor(isOpen) {
    $('editor').hidden = !isOpen;
    $('viewer').hidden = isOpen;
    if (!isOpen) return;
    if (chosenAs == 'placeholder') choose(example, 'placeholder');
    input('message-topic').value = chosen.topic;
    input('message-properties').value = chosen.properties.map((pair) => pair.join('=')).join('\n');
    input('message-payload').value = readable(chosen.decoded ?? chosen.payload ?? '');
    input('message-payload').placeholder = payloadRemark(chosen, 16);
    show($('published'));
}

/** Only what was edited changes: the editor cannot show everything as it is. @param {Event} event */
function editMessage({target}) {
    const {id, value} = /** @type {HTMLInputElement} */ (target);
    chosen = {...chosen};
    if (id == 'message-topic') chosen.topic = value;
    else if (id == 'message-properties')
        chosen.properties = [...value.matchAll(/^(.*?)=(.*)$/gm)].map(([, name, text]) => [name, text]);
    else if (chosen.decoded !== undefined) chosen.decoded = value;
    else
        Object.assign(chosen, {
            payload: value,
            payloadHex: undefined,
            undecodable: undefined,
            bytes: bytesOf(value).length,
        });
    chosenAs = 'edited';
    show($('published'));
    refreshSoon();
}

/** @param {Message} message */
function payloadBytes({payload = '', payloadHex}) {
    return payloadHex ? Uint8Array.from(payloadHex.match(/../g) ?? [], (pair) => parseInt(pair, 16)) : bytesOf(payload);
}

/** Throws a Failure, also instead of sending what would make the broker close the connection. */
async function publishChosen() {
    const {topic, properties: user, attributes} = chosen;
    const properties = {user, contentType: attributes.$content_type, responseTopic: attributes.$response_topic};
    const payload = payloadBytes(chosen);
    if (!mqtt) throw new Failure(LOST);
    if (!isWhole(chosen)) throw new Failure('The console has not kept this payload, because it is too large.');
    if (chosen.decoded !== undefined) throw new Failure('The console does not publish Sparkplug messages.');
    if (!isTopicFilter(topic) || /[+#]/.test(topic))
        throw new Failure('Write a topic without #, + and control characters.');
    if (!user.flat().every(isMqttString))
        throw new Failure('A User Property is too long, or has a control character such as a tab.');
    if (
        MAX_HEADER_BYTES + bytesOf(topic).length + publishProperties(properties).length + payload.length >
        mqtt.maxPacketBytes
    )
        throw new Failure(REFUSALS[0x95]);
    const code = await mqtt.publish(topic, payload, properties);
    if (code >= 128)
        throw new Failure(REFUSALS[code] ?? `The broker refuses the message (reason code 0x${code.toString(16)}).`);
}

$('editor').oninput = editMessage;
$('edit').onclick = () => {
    showEditor(!isEditing());
    showChosen();
};
$('publish').onclick = async () => {
    show($('published'));
    try {
        await publishChosen();
        show($('published'), make('span.soft', `Published at ${clockOf(Date.now())}.`));
    } catch (error) {
        show($('published'), make('span.bad', textOf(error)));
    }
};
