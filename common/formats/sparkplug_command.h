/* SPDX-License-Identifier: BSD-3-Clause
 *
 * sparkplug_command: finds the parts of a command that a device may act on, but that its JSON leaves out. A rule
 * cannot judge such a command. */
#ifndef FORMATS_SPARKPLUG_COMMAND_H
#define FORMATS_SPARKPLUG_COMMAND_H

#include "common/formats/fault.h"

/* Set `fault` if the command has such a part. Call this after decoding, which limits the depth of templates. */
void sparkplug_refuse_hidden_parts(struct sf_text payload, struct fault *fault);

#endif
