// SPDX-License-Identifier: BSD-3-Clause
//
// Encodes Sparkplug payloads for plant.py with Eclipse Tahu: a line of JSON in, a line of hexadecimal digits out.
'use strict';

const {Buffer} = require('buffer');
const readline = require('readline');
const tahu = require('sparkplug-payload').get('spBv1.0');
const {Payload} = require('sparkplug-payload/lib/sparkplugPayloadProto').org.eclipse.tahu.protobuf;

readline.createInterface({input: process.stdin}).on('line', (line) => {
    const {payload, withTypes} = JSON.parse(line);
    const message = Payload.decode(tahu.encodePayload(payload));
    for (const metric of withTypes ? [] : message.metrics) {
        delete metric.datatype; // Tahu always sends it, but other nodes only do so in births
    }
    process.stdout.write(Buffer.from(Payload.encode(message).finish()).toString('hex') + '\n');
});
