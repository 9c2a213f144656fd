/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The editor of a message, and its button "Publish", which sends it to the broker's subscribers.
 * The editor has the example or a message that the user has chosen, never one that has merely arrived.
 */
'use strict';

const MAX_HEADER_BYTES = 9; /* of a PUBLISH, without topic and properties */

/** @type {Record<number, string>} by the reason code of PUBACK or PUBREC */
const REFUSALS = {
    0x87: 'Access control or a rule does not let this user publish the message.',
    0x95: 'The message is too large for this broker.',
};

const DELETES = 'Publish deletes the retained message of this topic, and retires its watchdogs.';

const isEditing = () => !$('editor').hidden;

function editLabel() {
    if (isEditing()) return 'Close the editor';
    if (chosenAs == 'placeholder' && (chosen != example || isCardEmpty())) return 'Write a message …';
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
    input('message-payload').value = chosen.decoded ?? chosen.payload ?? '';
    input('message-payload').placeholder = payloadRemark(chosen, 16);
    /* Never those of the chosen message: a command that is retained by mistake would be repeated. */
    input('message-qos').value = String(Math.min(1, mqtt?.maxQos ?? 1));
    input('message-retain').checked = false;
    show($('published'));
}

const flagsInEditor = () => ({$qos: Number(input('message-qos').value), $retain: input('message-retain').checked});

/** @param {string} payload */
const textPayload = (payload) => ({
    payload,
    payloadHex: undefined,
    decoded: undefined,
    undecodable: undefined,
    bytes: bytesOf(payload).length,
});

/** Put an edited message on the card. @param {Partial<Message>} changes */
function changeMessage(changes) {
    choose({...chosen, ...changes, attributes: {...chosen.attributes, ...flagsInEditor()}}, 'edited');
    const deletes = chosen.attributes.$retain && chosen.bytes == 0;
    show($('published'), ...(deletes ? [make('span.no', DELETES)] : []));
}

/** Only what was edited changes: the editor cannot show everything as it is. @param {Event} event */
function editMessage({target}) {
    const {id, value} = /** @type {HTMLInputElement} */ (target);
    if (id == 'message-topic') changeMessage({topic: value});
    else if (id == 'message-properties')
        changeMessage({properties: [...value.matchAll(/^(.*?)=(.*)$/gm)].map(([, name, text]) => [name, text])});
    else if (id != 'message-payload') changeMessage({});
    else changeMessage(chosen.decoded === undefined ? textPayload(value) : {decoded: value});
}

/** An empty box is not enough for that: it also stands for a payload that is not text. */
function prepareDeletion() {
    Object.assign(input('message-payload'), {value: '', placeholder: 'empty'});
    input('message-retain').checked = true;
    changeMessage(textPayload(''));
}

/** @param {Message} message */
const payloadBytes = ({payload = '', payloadHex}) => (payloadHex ? bytesOfHex(payloadHex) : bytesOf(payload));

/** @param {Message} message */
function correlationBytes({attributes: {$correlation_data}, correlationDataHex}) {
    if (correlationDataHex) return bytesOfHex(correlationDataHex);
    return $correlation_data === undefined ? undefined : bytesOf($correlation_data);
}

/** Throws a Failure, also instead of sending what would make the broker close the connection. */
async function publishChosen() {
    const {topic, properties: user, attributes} = chosen;
    const properties = {
        user,
        contentType: attributes.$content_type,
        responseTopic: attributes.$response_topic,
        correlationData: correlationBytes(chosen),
    };
    const payload = payloadBytes(chosen);
    const {$qos: qos, $retain: retain} = flagsInEditor();
    if (!mqtt) throw new Failure(LOST);
    if (qos > mqtt.maxQos) throw new Failure(`This broker has max_qos ${mqtt.maxQos}. Choose a lower QoS.`);
    if (retain && !mqtt.canRetain) throw new Failure('This broker retains nothing: it has retain_available false.');
    if (!isWhole(chosen)) throw new Failure('The console has not kept this payload, because it is too large.');
    if (chosen.decoded !== undefined) throw new Failure('The console does not publish Sparkplug or Protobuf messages.');
    if (!isTopicFilter(topic) || /[+#]/.test(topic))
        throw new Failure('Write a topic without #, + and control characters.');
    if (!user.flat().every(isMqttString))
        throw new Failure('A User Property is too long, or has a control character such as a tab.');
    if (
        MAX_HEADER_BYTES + bytesOf(topic).length + publishProperties(properties).length + payload.length >
        mqtt.maxPacketBytes
    )
        throw new Failure(REFUSALS[0x95]);
    const code = await mqtt.publish(topic, payload, {qos, retain, properties});
    if (code >= 128)
        throw new Failure(REFUSALS[code] ?? `The broker refuses the message (reason code 0x${code.toString(16)}).`);
}

$('editor').oninput = editMessage;
$('delete-retained').onclick = prepareDeletion;
$('edit').onclick = () => {
    showEditor(!isEditing());
    showChosen();
    refreshSoon();
};
/* A double click or a key that is held down publishes once: a second TOGGLE would undo the first. */
$('publish').onkeydown = (event) => void (event.repeat && event.key == 'Enter' && event.preventDefault());
$('publish').onclick = async ({detail: nClicks}) => {
    if (nClicks > 1) return;
    show($('published'));
    const caveat = flagsInEditor().$qos == 0 ? ' With QoS 0, the broker does not say whether it has accepted it.' : '';
    try {
        await publishChosen();
        show($('published'), make('span.soft', `Published at ${clockOf(Date.now())}.${caveat}`));
    } catch (error) {
        show($('published'), make('span.bad', textOf(error)));
    }
};
