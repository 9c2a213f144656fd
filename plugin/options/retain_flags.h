/* SPDX-License-Identifier: BSD-3-Clause
 *
 * retain_flags: a deferred message gets its retain flag only in MESSAGE_OUT (docs/broker.md, F42). If the connection breaks
 * before the client has acknowledged it, the broker sends it again without the flag. Plugins see no acknowledgements, so
 * each outbox remembers the last such copies, by their identity (pending.h).
 */
#ifndef PLUGIN_RETAIN_FLAGS_H
#define PLUGIN_RETAIN_FLAGS_H

#include "plugin/options/pending.h"

/* A copy has left with the flag. Without memory it is not remembered. */
void retain_flags_add(struct outbox *outbox, uintptr_t identity);

bool retain_flags_have(const struct outbox *outbox, uintptr_t identity);

/* Another message has this identity now. */
void retain_flags_remove(struct outbox *outbox, uintptr_t identity);

void retain_flags_free(struct outbox *outbox);

#endif
