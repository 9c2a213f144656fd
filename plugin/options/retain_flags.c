/* SPDX-License-Identifier: BSD-3-Clause */
#include "plugin/options/retain_flags.h"

#include <stdlib.h>

enum { N_FLAGS = 256 }; /* a bridge has 20 unacknowledged messages by default */

/* A ring. outboxes.by_identity maps (ring, identity) to the place in it, so MESSAGE_OUT is watched while any are left. */
struct retain_flags {
    uintptr_t identities[N_FLAGS];
    size_t next;
};

static uintptr_t *find(const struct outbox *outbox, uintptr_t identity) {
    return map_get(&outbox->outboxes->by_identity, outbox->retain_flags, (const void *)identity);
}

static void clear(struct outbox *outbox, const uintptr_t *place) {
    if (find(outbox, *place) == place) {
        retain_flags_remove(outbox, *place);
    }
}

void retain_flags_add(struct outbox *outbox, uintptr_t identity) {
    if (outbox->retain_flags == NULL && (outbox->retain_flags = calloc(1, sizeof *outbox->retain_flags)) == NULL) {
        return;
    }
    struct retain_flags *flags = outbox->retain_flags;
    uintptr_t *place = &flags->identities[flags->next];
    clear(outbox, place);
    if (map_put(&outbox->outboxes->by_identity, flags, (const void *)identity, place)) {
        *place = identity;
        flags->next = (flags->next + 1) % N_FLAGS;
    }
}

bool retain_flags_have(const struct outbox *outbox, uintptr_t identity) {
    return outbox->retain_flags != NULL && find(outbox, identity) != NULL;
}

void retain_flags_remove(struct outbox *outbox, uintptr_t identity) {
    if (retain_flags_have(outbox, identity)) {
        map_remove(&outbox->outboxes->by_identity, outbox->retain_flags, (const void *)identity);
    }
}

void retain_flags_free(struct outbox *outbox) {
    for (size_t i = 0; outbox->retain_flags != NULL && i < N_FLAGS; i++) {
        clear(outbox, &outbox->retain_flags->identities[i]);
    }
    free(outbox->retain_flags);
    outbox->retain_flags = NULL;
}
