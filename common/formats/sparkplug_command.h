/* SPDX-License-Identifier: BSD-3-Clause
 *
 * sparkplug_command: finds the parts of a command (NCMD or DCMD) that a device may act on, but that its JSON leaves
 * out.
 *
 * The operator's rules judge a command by its JSON, so a client could get such a part past them. We therefore make the
 * command unreadable. These *hidden parts* are a metric's properties and metadata, a template's parameters and its mark
 * as a definition, and fields that Sparkplug 3.0 does not define. A defined field does not count if it is empty or
 * false, because many encoders write all fields. An undefined one always counts.
 */
#ifndef FORMATS_SPARKPLUG_COMMAND_H
#define FORMATS_SPARKPLUG_COMMAND_H

#include "common/formats/fault.h"

/* Set `fault` if the command has such a part. Call this after decoding, with the same `fault`: this function relies on
 * the decoder to report damage, and to limit the depth of templates. */
void sparkplug_refuse_hidden_parts(struct sf_text payload, struct fault *fault);

#endif
